package dev.mpp.node.leasestore.ratis;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.leasestore.RaftMemberIds;
import dev.mpp.node.leasestore.UnreadableLeaseDataException;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.MutualTls;
import dev.mpp.tls.SiteTls;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TransferLeadershipRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Admits only the Ratis calls that members need: votes, appends, snapshots, proposals and a
 * member's request for leadership. Membership and group changes are possible only inside the
 * leader's process, on an operator command. Thread-safe.
 *
 * <p>With TLS, every request must name the site in the sender's certificate. While a leader is
 * reachable, {@link RaftAdmissionPolicy} restricts who may replace it. A compromised member
 * therefore cannot claim a lease for another site or depose a live leader at will.
 */
final class RaftAuthorizationInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(RaftAuthorizationInterceptor.class);

  /** Ratis uses the snapshot request ID as a directory name. */
  private static final Pattern SAFE_SNAPSHOT_ID = Pattern.compile("[A-Za-z0-9-]{1,64}");

  private static final long CHALLENGE_WINDOW_NANOS = 10_000_000_000L;

  /** The interval between a site's proposals once it has used up its burst allowance. */
  private static final long PROPOSAL_INTERVAL_NANOS = 2_000_000L;

  private static final long PROPOSAL_BURST_NANOS = 4_000_000_000L;

  /** The number of rejected votes per window that a normal leadership transfer may cause. */
  private static final int TOLERATED_CHALLENGES = 4;

  private final String localMemberId;
  private final Optional<MutualTls> tls;
  private final RaftAdmissionPolicy policy;
  private final AtomicLong lastWarningNanos = new AtomicLong(System.nanoTime() - 1_000_000_000L);
  private final AtomicLong windowStartNanos = new AtomicLong(System.nanoTime());
  private final AtomicInteger challengeCount = new AtomicInteger();
  private final Map<String, AtomicLong> nextProposalNanosBySite = new ConcurrentHashMap<>();

  RaftAuthorizationInterceptor(
      RaftPeerId localMemberId, Optional<MutualTls> tls, RaftAdmissionPolicy policy) {
    this.localMemberId = localMemberId.toString();
    this.tls = tls;
    this.policy = policy;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {

    String remoteAddress =
        RaftServerSocket.hostAddress(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    Optional<CertificateIdentity> peerIdentity = peerIdentity(call.getAttributes());
    if (peerIdentity.isEmpty() && tls.isPresent()) {
      refuse(call, remoteAddress, "the peer presented no certificate", true);
      return new ServerCall.Listener<>() {};
    }
    return new AuthorizingListener<>(
        next.startCall(call, headers), call, remoteAddress, peerIdentity.orElse(null));
  }

  /** Returns the identity in the caller's TLS certificate, if any. */
  static Optional<CertificateIdentity> peerIdentity(Attributes attributes) {
    return Optional.ofNullable(attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
        .flatMap(SiteTls::findPeerIdentity);
  }

  /**
   * Counts a rejected challenge and returns whether there are enough to report. A transfer between
   * two other members causes one or two, whereas an attacker keeps trying.
   */
  private boolean recordChallengeAndCheckRepeated() {
    long nowNanos = System.nanoTime();
    long since = windowStartNanos.get();
    if (nowNanos - since > CHALLENGE_WINDOW_NANOS
        && windowStartNanos.compareAndSet(since, nowNanos)) {
      challengeCount.set(0);
    }
    return challengeCount.incrementAndGet() > TOLERATED_CHALLENGES;
  }

  private void reportRejection(String remoteAddress, String reason) {
    long nowNanos = System.nanoTime();
    long last = lastWarningNanos.get();
    // Log one warning per second so that an attacker cannot fill the disk. The journal counts all
    // rejections.
    boolean due =
        nowNanos - last >= 1_000_000_000L && lastWarningNanos.compareAndSet(last, nowNanos);
    LOG.atLevel(due ? Level.WARN : Level.DEBUG)
        .log("Lease store: refused {}: {}", remoteAddress, reason);
    tls.ifPresent(t -> t.rejections().onRejected(RaftServerSocket.NAME, remoteAddress, reason));
  }

  /**
   * Ends the call with PERMISSION_DENIED.
   *
   * @param report whether to also log and record the rejection
   */
  private void refuse(ServerCall<?, ?> call, String remoteAddress, String reason, boolean report) {
    if (report) {
      reportRejection(remoteAddress, reason);
    }
    call.close(Status.PERMISSION_DENIED.withDescription(reason), new Metadata());
  }

  private final class AuthorizingListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final ServerCall<Q, ?> call;
    private final String remoteAddress;

    /** The identity in the caller's certificate; null without TLS. */
    private final @Nullable CertificateIdentity peerIdentity;

    private boolean refused;

    /** Whether a request on this call was addressed to a different member ID. */
    private boolean misdirected;

    /** The member that sends entries on this call; empty if none. */
    private String streamLeaderId = "";

    AuthorizingListener(
        ServerCall.Listener<Q> next,
        ServerCall<Q, ?> call,
        String remoteAddress,
        @Nullable CertificateIdentity peerIdentity) {
      super(next);
      this.call = call;
      this.remoteAddress = remoteAddress;
      this.peerIdentity = peerIdentity;
    }

    @Override
    public void onMessage(Q request) {

      refused = refused || !admitOrClose(request);
      if (refused) {
        closeLeaderStream();
        return;
      }
      if (request instanceof AppendEntriesRequestProto rpc) {
        if (streamLeaderId.isEmpty()) {
          streamLeaderId = requestorId(rpc.getServerRequest());
          policy.onStreamOpened(streamLeaderId);
        }
        if (!streamLeaderId.isEmpty()) {
          policy.onAppendFrom(streamLeaderId);
        }
        policy.recordArrivals(rpc.getEntriesList());
      }
      deliverIfAddressedHere(request);
    }

    /** Returns whether the request is admitted, and closes the call if it is not. */
    private boolean admitOrClose(Q request) {
      if (!policy.isAttached()) {
        // The caller retries, so this is not reported as a rejection.
        call.close(Status.UNAVAILABLE.withDescription("the node is starting"), new Metadata());
        return false;
      }
      LeaseCommand proposed = decodeProposal(request);
      Optional<String> violation = checkRequestTypeAndSender(request, proposed);
      Optional<String> reason = violation.or(() -> checkPolicy(request, proposed));
      reason.ifPresent(
          message ->
              refuse(
                  call,
                  remoteAddress,
                  message,
                  violation.isPresent() || recordChallengeAndCheckRepeated()));
      return reason.isEmpty();
    }

    /**
     * Returns why the request is not allowed between nodes or does not match the sender's
     * certificate, or empty.
     */
    private Optional<String> checkRequestTypeAndSender(Q request, @Nullable LeaseCommand proposed) {
      RaftRpcRequestProto header = serverRequestHeader(request);
      String claimedSite;
      if (header != null) {
        if (request instanceof AppendEntriesRequestProto && header.getRequestorId().size() > 255) {
          return Optional.of("the sender's node ID is invalid");
        }
        claimedSite = RaftMemberIds.siteNameOf(requestorId(header));
      } else if (request instanceof RaftClientRequestProto rpc && rpc.hasWrite()) {
        // Pass on an unreadable proposal. The leader rejects it with a reason.
        claimedSite = proposed == null ? null : proposed.origin().site().name();
      } else if (request instanceof TransferLeadershipRequestProto rpc && rpc.hasNewLeader()) {
        claimedSite = RaftMemberIds.siteNameOf(rpc.getNewLeader().getId().toStringUtf8());
      } else {
        return Optional.of(
            "request type not allowed between nodes: " + request.getClass().getSimpleName());
      }
      return claimedSite == null || peerIdentity == null || claimedSite.equals(peerIdentity.name())
          ? Optional.empty()
          : Optional.of(
              "the peer claims to be site %s, but its certificate identifies %s"
                  .formatted(RaftAdmissionPolicy.printable(claimedSite), peerIdentity));
    }

    /**
     * Returns why an authentic request is rejected because another member is the leader or holds
     * the lease, or empty.
     */
    private Optional<String> checkPolicy(Q request, @Nullable LeaseCommand proposed) {
      return switch (request) {
        case RequestVoteRequestProto rpc when !rpc.getPreVote() ->
            policy.checkHigherTerm(
                requestorId(rpc.getServerRequest()),
                rpc.getCandidateTerm(),
                RaftAdmissionPolicy.MAX_VOTE_TERM_JUMP);
        case AppendEntriesRequestProto rpc ->
            policy.checkHigherTerm(
                requestorId(rpc.getServerRequest()),
                rpc.getLeaderTerm(),
                RaftAdmissionPolicy.MAX_LEADER_TERM_JUMP);
        case InstallSnapshotRequestProto rpc ->
            SAFE_SNAPSHOT_ID.matcher(rpc.getSnapshotChunk().getRequestId()).matches()
                ? policy.checkSnapshot(requestorId(rpc.getServerRequest()), rpc.getLeaderTerm())
                : Optional.of("the snapshot has an invalid request ID");
        case StartLeaderElectionRequestProto rpc ->
            policy.checkIsLeader(requestorId(rpc.getServerRequest()));
        case TransferLeadershipRequestProto rpc ->
            policy.checkLeadershipRequest(
                RaftMemberIds.siteNameOf(rpc.getNewLeader().getId().toStringUtf8()));

        case RaftClientRequestProto rpc when proposed != null ->
            checkProposal(proposed, rpc.getMessage().getContent().size());
        default -> Optional.empty();
      };
    }

    /**
     * Throttles authenticated proposals and reports invalid ones, which the state machine rejects
     * later.
     *
     * @param bytes the command's encoded size
     * @return the reason to reject a premature lease claim immediately, otherwise empty
     */
    private Optional<String> checkProposal(LeaseCommand command, int bytes) {
      String proposer = command.origin().site().name();
      if (tls.isPresent()) {
        throttleProposal(proposer);
      }
      // The leader's state machine sends the rejection. This only records who tried.
      Optional<String> refusal = policy.checkProposal(command, bytes);
      refusal.ifPresent(
          reason ->
              reportRejection(
                  remoteAddress, "rejected a proposal from " + proposer + ": " + reason));
      return command instanceof LeaseCommand.Claim claim
          ? policy.checkClaim(claim)
          : Optional.empty();
    }

    /**
     * Forwards a request only if it is addressed to this member ID. Ratis checks only the group, so
     * a replacement with an empty disk at the same address would acknowledge and vote as the lost
     * member. Raft assumes that a server keeps its state or changes its identity (section 6 of the
     * thesis).
     */
    private void deliverIfAddressedHere(Q request) {
      RaftRpcRequestProto header = serverRequestHeader(request);
      if (!misdirected
          && header != null
          && !header.getReplyId().toStringUtf8().equals(localMemberId)) {
        misdirected = true;
        LOG.debug("Lease store: {} rejected a request addressed to another node ID", localMemberId);
        call.close(
            Status.NOT_FOUND.withDescription("this is Raft node " + localMemberId), new Metadata());
      }
      if (!misdirected) {
        super.onMessage(request);
      }
    }

    private void closeLeaderStream() {
      if (!streamLeaderId.isEmpty()) {
        policy.onStreamClosed(streamLeaderId);
        streamLeaderId = "";
      }
    }

    @Override
    public void onHalfClose() {
      closeLeaderStream();
      if (!refused && !misdirected) {
        super.onHalfClose();
      }
    }

    @Override
    public void onCancel() {
      closeLeaderStream();
      super.onCancel();
    }

    @Override
    public void onComplete() {
      closeLeaderStream();
      super.onComplete();
    }
  }

  /** Rate-limits a site's proposals by blocking the thread that serves only that site. */
  private void throttleProposal(String proposer) {
    long nowNanos = System.nanoTime();

    AtomicLong nextSlot =
        nextProposalNanosBySite.computeIfAbsent(
            proposer, site -> new AtomicLong(nowNanos - PROPOSAL_BURST_NANOS));
    long slotNanos =
        nextSlot.getAndUpdate(
            next -> Math.max(next, nowNanos - PROPOSAL_BURST_NANOS) + PROPOSAL_INTERVAL_NANOS);
    if (slotNanos > nowNanos) {
      LockSupport.parkNanos(slotNanos - nowNanos);
    }
  }

  private static String requestorId(RaftRpcRequestProto rpc) {
    return rpc.getRequestorId().toStringUtf8();
  }

  /** Returns the header of a server-to-server request, or null for other messages. */
  static @Nullable RaftRpcRequestProto serverRequestHeader(Object request) {
    return switch (request) {
      case RequestVoteRequestProto rpc -> rpc.getServerRequest();
      case AppendEntriesRequestProto rpc -> rpc.getServerRequest();
      case InstallSnapshotRequestProto rpc -> rpc.getServerRequest();
      case ReadIndexRequestProto rpc -> rpc.getServerRequest();
      case StartLeaderElectionRequestProto rpc -> rpc.getServerRequest();
      default -> null;
    };
  }

  /** Returns the proposed command, or null if the request is not a readable proposal. */
  private static @Nullable LeaseCommand decodeProposal(Object request) {
    try {
      return request instanceof RaftClientRequestProto rpc && rpc.hasWrite()
          ? LeaseStoreCodec.decodeCommand(rpc.getMessage().getContent().toByteArray())
          : null;
    } catch (UnreadableLeaseDataException e) {
      return null;
    }
  }
}
