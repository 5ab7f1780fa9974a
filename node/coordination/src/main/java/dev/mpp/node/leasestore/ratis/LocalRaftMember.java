package dev.mpp.node.leasestore.ratis;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.leasestore.LeaseStoreConfig;
import dev.mpp.node.leasestore.RaftMemberIds;
import dev.mpp.node.leasestore.UnreadableLeaseDataException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SetConfigurationRequest.Arguments;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.protocol.exceptions.SetConfigurationException;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The running local Raft member: its view of the membership, its requests to the leader and its
 * connections. Thread-safe.
 *
 * <p>Each proposal is sent on its own virtual thread, in process if this member leads and otherwise
 * to the leader that the local replica knows. Retries reuse the call ID, so a leader that has seen
 * the proposal returns the first result.
 *
 * <p>Ratis's client is not used. Its ordered variant fails permanently once retries are exhausted,
 * and its blocking variant ignores the local replica's knowledge and contacts dead leaders.
 */
final class LocalRaftMember {
  private static final Logger LOG = LoggerFactory.getLogger(LocalRaftMember.class);
  private static final Duration RETRY_DELAY = Duration.ofMillis(20);
  private static final Duration MEMBERSHIP_CHANGE_TIMEOUT = Duration.ofSeconds(20);

  final RaftServer server;
  final RaftServer.Division division;
  final RaftClientRpc rpc;
  final RollbackDetector rollbackDetector;
  private final RaftGroupId group;
  private final LeaseStoreConfig.Timings timings;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();
  private final Map<RaftPeerId, Long> lastReconnectNanos = new ConcurrentHashMap<>();
  private final Map<RaftPeerId, Long> unansweredSinceNanos = new ConcurrentHashMap<>();
  private final Set<Thread> proposalThreads = ConcurrentHashMap.newKeySet();
  private final ProposalWindow window;
  private volatile boolean closed;
  private volatile Duration pendingDiskWriteTime = Duration.ZERO;

  /** The first index that was not flushed at the last sample, or -1. */
  private long firstUnflushedIndex = -1;

  private long flushWaitStartNanos;

  LocalRaftMember(
      RaftServer.Division division,
      RaftClientRpc rpc,
      RollbackDetector rollbackDetector,
      LeaseStoreConfig.Timings timings) {
    this.server = division.getRaftServer();
    this.division = division;
    this.rpc = rpc;
    this.rollbackDetector = rollbackDetector;
    this.group = division.getMemberId().getGroupId();
    this.timings = timings;
    this.window = new ProposalWindow(timings.electionMin().dividedBy(2));
  }

  DivisionInfo info() {
    return division.getInfo();
  }

  /** Returns the voters of the current Raft configuration. */
  List<RaftPeer> voters() {
    return List.copyOf(division.getRaftConf().getCurrentPeers());
  }

  List<RaftPeer> nonVoters() {
    return List.copyOf(division.getRaftConf().getAllPeers(RaftPeerRole.LISTENER));
  }

  /** Proposes a command without blocking. The future completes within the proposal timeout. */
  CompletableFuture<LeaseCommandResult> propose(LeaseCommand command) {
    long deadlineNanos = System.nanoTime() + timings.proposeTimeout().toNanos();
    CompletableFuture<LeaseCommandResult> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          proposalThreads.add(Thread.currentThread());
          try {
            result.complete(sendThroughWindow(command, deadlineNanos));
          } catch (InterruptedException e) {
            result.completeExceptionally(new IOException("the lease store was closed", e));
          } catch (IOException | TimeoutException | RuntimeException e) {
            result.completeExceptionally(e);
          } finally {
            proposalThreads.remove(Thread.currentThread());
          }
        };
    Thread.ofVirtual().name("lease-store-propose").start(task);
    return result;
  }

  /**
   * Sends site-wide commands that leases depend on immediately, and queues all others in the
   * proposal window.
   */
  private LeaseCommandResult sendThroughWindow(LeaseCommand command, long deadlineNanos)
      throws IOException, TimeoutException, InterruptedException {
    if (command instanceof LeaseCommand.Renew
        || command instanceof LeaseCommand.NoOp
        || command instanceof LeaseCommand.TakeOverInstance) {
      return sendToLeader(command, deadlineNanos);
    }
    window.acquire(command, deadlineNanos - System.nanoTime());
    long sentNanos = System.nanoTime();
    try {
      return sendToLeader(command, deadlineNanos);
    } finally {
      window.release(command, System.nanoTime() - sentNanos);
    }
  }

  private LeaseCommandResult sendToLeader(LeaseCommand command, long deadlineNanos)
      throws IOException, TimeoutException, InterruptedException {
    RaftClientRequest.Builder request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setGroupId(group)
            .setCallId(callIds.incrementAndGet())
            .setMessage(Message.valueOf(ByteString.copyFrom(LeaseStoreCodec.encode(command))))
            .setType(RaftClientRequest.writeRequestType());
    String lastProblem = "no leader is known";
    RaftPeerId leaderHint = null;
    while (!closed) {
      long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
      if (remainingMillis <= 0) {
        throw new TimeoutException(
            "not committed within %d ms, but may still commit: %s"
                .formatted(timings.proposeTimeout().toMillis(), lastProblem));
      }
      RaftPeerId leader = leaderHint != null ? leaderHint : info().getLeaderId();
      leaderHint = null;
      if (leader == null) {
        Thread.sleep(RETRY_DELAY);
        continue;
      }
      try {
        // Use at most half the timeout on one leader, which may be replaced before the deadline.
        long timeoutMillis =
            Math.min(remainingMillis, Math.max(50, timings.proposeTimeout().toMillis() / 2));
        RaftClientRequest attempt = request.setLeaderId(leader).setTimeoutMs(timeoutMillis).build();
        RaftClientReply reply =
            leader.equals(server.getId())
                ? await(server.submitClientRequestAsync(attempt), timeoutMillis)
                : rpc.sendRequest(attempt);
        if (reply.isSuccess()) {
          return LeaseStoreCodec.decodeResult(reply.getMessage().getContent().toByteArray());
        }
        RaftException refusal = reply.getException();
        if (refusal instanceof StateMachineException) {
          throw new UnreadableLeaseDataException(String.valueOf(refusal.getMessage()), refusal);
        }

        lastProblem = leader + " answered " + refusal;
        RaftPeer suggested =
            refusal instanceof NotLeaderException notLeader ? notLeader.getSuggestedLeader() : null;
        leaderHint =
            suggested == null || suggested.getId().equals(leader) ? null : suggested.getId();
      } catch (IOException | TimeoutException e) {
        lastProblem = leader + " did not answer: " + e.getMessage();
        reconnectClient(leader);
      }
      if (leaderHint == null) {
        Thread.sleep(RETRY_DELAY);
      }
    }
    throw new IOException("the lease store is closed");
  }

  /** Waits up to {@code millis} for the Raft reply, rethrowing a failure as {@code IOException}. */
  private static RaftClientReply await(CompletableFuture<RaftClientReply> reply, long millis)
      throws IOException, TimeoutException, InterruptedException {
    try {
      return reply.get(millis, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException io ? io : new IOException(e.getCause());
    }
  }

  /**
   * Replaces the client connection to an unresponsive leader, at most once per minimum election
   * timeout.
   */
  private void reconnectClient(RaftPeerId peer) {
    long nowNanos = System.nanoTime();
    if (closed || peer.equals(server.getId())) {
      return;
    }
    Long previous = lastReconnectNanos.get(peer);
    if (previous == null || nowNanos - previous > timings.electionMin().toNanos()) {
      lastReconnectNanos.put(peer, nowNanos);
      closeWithoutWaiting(() -> rpc.handleException(peer, new IOException("silent"), true));
    }
  }

  /**
   * Asks the leader to transfer leadership to this member. Blocks for at most about two election
   * timeouts.
   *
   * @throws IOException if the leader refuses or does not respond
   */
  void requestLeadership(RaftPeerId leader) throws IOException {
    RaftClientReply reply = rpc.sendRequest(transferRequest(leader, server.getId()));
    if (!reply.isSuccess()) {
      throw new IOException(String.valueOf(reply.getException()));
    }
  }

  /**
   * Gives up leadership without waiting for the result.
   *
   * @param target the successor, or null to let an election decide
   */
  void transferLeadership(@Nullable RaftPeerId target) throws IOException {
    var unused = server.transferLeadershipAsync(transferRequest(server.getId(), target));
  }

  private TransferLeadershipRequest transferRequest(
      RaftPeerId leader, @Nullable RaftPeerId target) {
    return new TransferLeadershipRequest(
        clientId,
        leader,
        group,
        callIds.incrementAndGet(),
        target,
        timings.electionMin().toMillis());
  }

  /**
   * Changes the voters, first becoming leader because {@link RaftAuthorizationInterceptor} rejects
   * remote membership changes. Blocks until the change is committed and the new members can vote,
   * for at most {@link #MEMBERSHIP_CHANGE_TIMEOUT}. Non-voters are kept. Nothing changes if the
   * voters or non-voters were modified concurrently.
   *
   * @param expectedVoters the voters that the caller saw
   * @throws IOException if the change was refused or not confirmed; it may still take effect
   */
  void changeVoters(List<RaftPeer> expectedVoters, List<RaftPeer> newVoters) throws IOException {
    List<RaftPeer> nonVoters = nonVoters();
    Arguments arguments = compareAndSetArguments(expectedVoters, nonVoters, newVoters, nonVoters);
    long deadlineNanos = System.nanoTime() + MEMBERSHIP_CHANGE_TIMEOUT.toNanos();
    try {
      // A reply can be lost, so check the actual configuration. Peers are compared by ID.
      Exception refusal = tryChangeMembership(arguments);
      for (int tries = 1;
          refusal != null && !Set.copyOf(voters()).equals(Set.copyOf(newVoters));
          tries++) {
        if (refusal instanceof SetConfigurationException || System.nanoTime() - deadlineNanos > 0) {
          throw refusal instanceof IOException io ? io : new IOException(refusal);
        }
        // Ratis abandons an earlier change only when no proposals arrive or the term ends.
        if (refusal instanceof ReconfigurationInProgressException && tries % 20 == 0) {
          transferLeadership(null);
        }
        Thread.sleep(100);
        refusal = tryChangeMembership(arguments);
      }
      List<RaftPeer> added = newVoters.stream().filter(p -> !expectedVoters.contains(p)).toList();
      while (!isChangeComplete(newVoters, added)) {
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IOException(
              "the change is not confirmed yet: keep all nodes running, and check that the new"
                  + " node is reachable");
        }
        Thread.sleep(RETRY_DELAY);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /**
   * Returns whether the new voters alone can elect a leader. Ratis lists them as the current voters
   * too early for that: the transitional configuration still needs a majority of the old voters,
   * and the old voters can commit the change before an added member has received it. Such a member
   * refuses to vote, and only a leader can change that.
   */
  private boolean isChangeComplete(List<RaftPeer> newVoters, List<RaftPeer> added) {
    RaftConfiguration agreed = division.getRaftConf();
    List<RaftPeerId> informed =
        division.getCommitInfos().stream()
            .filter(info -> info.getCommitIndex() >= agreed.getLogEntryIndex())
            .map(info -> RaftPeerId.valueOf(info.getServer().getId()))
            .toList();
    return agreed.getPreviousPeers().isEmpty()
        && Set.copyOf(agreed.getCurrentPeers()).equals(Set.copyOf(newVoters))
        && !informed.isEmpty()
        && added.stream().map(RaftPeer::getId).allMatch(informed::contains);
  }

  /**
   * Makes one attempt, requesting leadership if necessary. Returns the failure, or null on success.
   */
  private @Nullable Exception tryChangeMembership(Arguments arguments) throws InterruptedException {
    RaftPeerId leader = info().getLeaderId();
    try {
      if (leader == null) {
        return new IOException("no leader is known: check that a quorum is reachable");
      }
      if (!leader.equals(server.getId())) {
        requestLeadership(leader);
        return new IOException(
            "this node could not become the Raft leader, which a membership change requires");
      }
      return await(setConfiguration(arguments), MEMBERSHIP_CHANGE_TIMEOUT.toMillis())
          .getException();
    } catch (TimeoutException e) {
      return new IOException("a node did not catch up in time: check that it is running", e);
    } catch (IOException e) {
      return e;
    }
  }

  /**
   * Replaces the non-voters without waiting. Leader only. Uses compare-and-set so that it cannot
   * undo an operator's concurrent change.
   */
  void setNonVoters(List<RaftPeer> expectedNonVoters, List<RaftPeer> nonVoters) throws IOException {
    List<RaftPeer> voters = voters();
    var unused =
        setConfiguration(compareAndSetArguments(voters, expectedNonVoters, voters, nonVoters));
  }

  /** Leader only. */
  private CompletableFuture<RaftClientReply> setConfiguration(Arguments members)
      throws IOException {
    return server.setConfigurationAsync(
        new SetConfigurationRequest(
            clientId, server.getId(), group, callIds.incrementAndGet(), members));
  }

  private static Arguments compareAndSetArguments(
      List<RaftPeer> voters,
      List<RaftPeer> nonVoters,
      List<RaftPeer> newVoters,
      List<RaftPeer> newNonVoters) {
    return Arguments.newBuilder()
        .setServersInCurrentConf(voters)
        .setListenersInCurrentConf(nonVoters)
        .setServersInNewConf(newVoters)
        .setListenersInNewConf(newNonVoters)
        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
        .build();
  }

  /**
   * Replaces a leader's connections to unresponsive followers. Blocks for milliseconds. Ratis sets
   * neither keep-alive nor a TCP user timeout, so after a partition TCP's exponential backoff would
   * delay recovery. Reconnecting every election timeout detects a healed network within that time,
   * without host tuning.
   */
  void reconnectUnresponsiveFollowers() {
    unresponsiveFollowers(info().getRoleInfoProto()).forEach(this::reconnect);
  }

  /**
   * Returns the followers that have not answered this leader within the maximum election timeout.
   * Time before it became leader does not count.
   */
  private List<RaftPeerId> unresponsiveFollowers(RoleInfoProto role) {
    long timeoutMillis = timings.electionMax().toMillis();
    return role.getLeaderInfo().getFollowerInfoList().stream()
        .filter(
            follower ->
                Math.min(role.getRoleElapsedTimeMs(), follower.getLastRpcElapsedTimeMs())
                    > timeoutMillis)
        .map(follower -> RaftPeerId.valueOf(follower.getId().getId()))
        .toList();
  }

  /**
   * Keeps a non-leader's connections to other voters ready for an election, without waiting for
   * replies. They are otherwise unused, so a dead one would be found only after losing the leader.
   * gRPC also backs off to two minutes on an address that was down, and fails all calls meanwhile.
   */
  void probeVoters() {
    RaftPeerId leader = info().getLeaderId();
    boolean mayStartElection = info().isFollower() || info().isCandidate();
    var voters =
        otherVoters().stream().filter(id -> mayStartElection && !id.equals(leader)).toList();
    unansweredSinceNanos.keySet().retainAll(voters);
    long nowNanos = System.nanoTime();
    for (RaftPeerId peer : voters) {
      if (nowNanos - unansweredSinceNanos.computeIfAbsent(peer, _ -> nowNanos)
          > timings.electionMax().toNanos()) {
        unansweredSinceNanos.remove(peer);
        reconnect(peer);
        continue;
      }
      var unused = rollbackDetector.probe(peer).thenRun(() -> unansweredSinceNanos.remove(peer));
    }
  }

  private void reconnect(RaftPeerId peer) {
    LOG.debug("Lease store: {} is not responding, reconnecting", peer);
    closeWithoutWaiting(
        () -> server.getServerRpc().handleException(peer, new IOException("silent"), true));
  }

  private List<RaftPeerId> otherVoters() {
    return voters().stream().map(RaftPeer::getId).filter(id -> !id.equals(server.getId())).toList();
  }

  /**
   * Returns whether this member is the leader but no majority has responded within the election
   * timeout. Ratis checks this only when no proposals arrive. An isolated leader that kept renewing
   * would accumulate entries that later cost one round trip each to roll back.
   */
  boolean hasLostMajority() {
    RoleInfoProto role = info().getRoleInfoProto();
    List<RaftPeerId> others = otherVoters();
    long unresponsive = unresponsiveFollowers(role).stream().filter(others::contains).count();
    return role.hasLeaderInfo() && 2 * (others.size() - unresponsive + 1) <= others.size() + 1;
  }

  /** Updates {@link #pendingDiskWriteTime()}. Call frequently, from one thread. */
  void sampleDiskProgress() {
    long lastIndex = division.getRaftLog().getNextIndex() - 1;
    long flushed = division.getRaftLog().getFlushIndex();
    long nowNanos = System.nanoTime();
    flushWaitStartNanos = flushed + 1 == firstUnflushedIndex ? flushWaitStartNanos : nowNanos;
    firstUnflushedIndex = flushed < lastIndex ? flushed + 1 : -1;
    pendingDiskWriteTime = Duration.ofNanos(nowNanos - flushWaitStartNanos);
  }

  /** Returns the value for {@link LeaseStore#pendingDiskWriteTime} as of the last sample. */
  Duration pendingDiskWriteTime() {
    return pendingDiskWriteTime;
  }

  /** Returns whether a disk write has been pending for longer than the minimum election timeout. */
  boolean isDiskStalled() {
    return pendingDiskWriteTime.compareTo(timings.electionMin()) > 0;
  }

  /**
   * On a leader, returns the voters that responded within the minimum election timeout, and have
   * written an entry that this leader's disk has not. A transfer to any other voter would stall.
   */
  Stream<SiteId> votersAheadOfDisk() {
    var followers = info().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
    long[] written = info().getFollowerMatchIndices(); // In the same order; null unless leading.
    long flushed = division.getRaftLog().getFlushIndex();
    return IntStream.range(0, written == null ? 0 : Math.min(written.length, followers.size()))
        .filter(position -> written[position] > flushed)
        .mapToObj(followers::get)
        .filter(follower -> follower.getLastRpcElapsedTimeMs() < timings.electionMin().toMillis())
        .map(follower -> follower.getId().getId().toStringUtf8())
        .filter(RaftMemberIds::isVoter)
        .map(id -> new SiteId(RaftMemberIds.siteNameOf(id)));
  }

  /**
   * Returns whether a reachable leader is committing nothing. Ratis commits only entries on the
   * leader's own disk, and none before its first entry. The threshold exceeds the cost of an
   * election, so that a merely slow leader is kept.
   */
  boolean isUnableToCommit() {
    long leaderForMillis = info().getRoleInfoProto().getRoleElapsedTimeMs();
    long blockedMillis = info().isLeaderReady() ? pendingDiskWriteTime.toMillis() : leaderForMillis;
    return blockedMillis > 2 * timings.electionMax().toMillis();
  }

  /**
   * Closes a channel on a new, already interrupted thread. A normal close waits seconds for streams
   * that never end on a dead connection. The interrupt skips that wait and fails the streams, after
   * which the log appender opens new ones.
   */
  private static void closeWithoutWaiting(Runnable close) {
    Thread.startVirtualThread(
        () -> {
          Thread.currentThread().interrupt();
          try {
            close.run();
          } catch (RuntimeException e) {
            LOG.debug("Lease store: closing a channel failed", e);
          }
        });
  }

  /**
   * Fails in-flight proposals and drops connections to unresponsive peers, which would delay
   * closing.
   */
  void stop() {
    closed = true;
    proposalThreads.forEach(Thread::interrupt);
    unansweredSinceNanos.keySet().forEach(this::reconnect);
    try {
      reconnectUnresponsiveFollowers();
    } catch (RuntimeException e) {
      LOG.debug("Lease store: the Raft node has already stopped", e);
    }
  }
}
