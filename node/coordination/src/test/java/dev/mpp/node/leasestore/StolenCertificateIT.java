package dev.mpp.node.leasestore;

import static dev.mpp.node.leasestore.ratis.RatisCluster.SERVICE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.lease.SwitchoverEntryBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.ratis.RatisCluster;
import dev.mpp.node.leasestore.ratis.RequestVariantGenerator;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.tls.RecordingRejectionListener;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.ClientMessageEntryProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftClientRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.RaftProtos.WriteRequestTypeProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.FieldDescriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServiceDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Simulates an attacker who has the certificate of a standby or witness site and sends every Ratis
 * request to the other two members. The expected results are tabulated in
 * docs/concepts/security.md.
 */
final class StolenCertificateIT {
  private static final Path SECURITY_DOCUMENT = Path.of("../../docs/concepts/security.md");
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          RaftServerProtocolServiceGrpc.getServiceDescriptor(),
          RaftClientProtocolServiceGrpc.getServiceDescriptor(),
          AdminProtocolServiceGrpc.getServiceDescriptor());

  @TempDir private Path dir;
  private final RecordingRejectionListener rejections = new RecordingRejectionListener();
  private final List<String> replies = new ArrayList<>();
  private SiteId active = new SiteId("unknown");
  private SiteId compromisedSite = active;
  private ByteString requestorId = ByteString.EMPTY;
  private long callId = 1_000_000;

  private TestCertificates ca;
  @AutoClose private RatisCluster cluster;

  @BeforeEach
  void createCluster() {
    ca = new TestCertificates(dir.resolve("ca"), "test");
    cluster = new RatisCluster(dir.resolve("lease-store"), 3, 1000);
    cluster.enableTls(ca, rejections);
  }

  private static ByteString groupId() {
    UUID id = UUID.nameUUIDFromBytes("mpp-lease-store:test".getBytes(UTF_8));
    return ByteString.copyFrom(
        ByteBuffer.allocate(16)
            .putLong(id.getMostSignificantBits())
            .putLong(id.getLeastSignificantBits())
            .flip());
  }

  @Test
  void attackerCannotChangeMembersTakeLeaseOrStopNodes() throws Exception {

    cluster.leaseDuration = Duration.ofSeconds(60);

    cluster.startAll(true);
    active = cluster.leader();
    List<SiteId> others = new ArrayList<>(cluster.sites());
    others.remove(active);
    compromisedSite = others.removeLast();
    cluster.commit(active, new LeaseCommand.Claim(cluster.origin(active), SERVICE, 0, 0), TIMEOUT);
    cluster.commit(
        active,
        new LeaseCommand.Renew(
            cluster.origin(active), List.of(new LeaseCommand.HeldLease(SERVICE, 1))),
        TIMEOUT);
    cluster.awaitConvergence();
    List<LeaseStore.Member> members = cluster.member(active).leaseStore.voters();
    long term = cluster.member(active).leaseStore.health().term();

    for (SiteId target : List.of(others.getFirst(), active)) {
      ManagedChannel channel =
          channel(cluster.config(target, false), ca.siteTls(compromisedSite.name()));
      try {
        for (ServiceDescriptor service : SERVICES) {
          // Members identify themselves by name, and clients by UUID.
          requestorId =
              service.equals(SERVICES.getFirst())
                  ? ByteString.copyFromUtf8(compromisedSite.name())
                  : groupId();
          for (MethodDescriptor<?, ?> method : service.getMethods()) {
            sendAllRequestVariants(channel, method, target, term);
          }
        }
        sendHandcraftedAttacks(channel, target, term);
      } finally {
        channel.shutdownNow();
      }
      assertEquals(active, cluster.leader(), () -> String.join("\n", replies));
      assertEquals(
          term, cluster.member(active).leaseStore.health().term(), () -> diagnostics(target));
    }

    cluster.sites().forEach(cluster::commitNoOp);
    cluster.awaitConvergence();
    for (SiteId site : cluster.sites()) {
      assertEquals(List.of(), cluster.member(site).fatalErrors(), () -> diagnostics(site));
      assertEquals(members, cluster.member(site).leaseStore.voters(), () -> diagnostics(site));
      var entry = cluster.member(site).state().entry(SERVICE);
      assertEquals(Optional.of(active), entry.holder(), () -> diagnostics(site));
      assertEquals(1, entry.epoch(), () -> diagnostics(site));
    }
    assertTrue(
        rejections.contains("tried to displace the live Raft leader " + active),
        () -> diagnostics(active));
    assertTrue(
        rejections.contains("whose lease " + active + " has just renewed"),
        () -> diagnostics(active));
  }

  /**
   * Uses a witness's certificate. If the Raft log itself rejected an oversized entry, the leader
   * would step down, and accepted data would stay in every member's memory permanently.
   */
  @Test
  void rejectsOversizedOrInvalidCommandsWithoutLosingLeadership() throws Exception {

    SiteId witness = cluster.sites().getLast();
    cluster.pools = Map.of(SERVICE, Set.copyOf(cluster.sites().subList(0, 2)));

    cluster.startAll(true);
    cluster.sites().forEach(cluster::commitNoOp); // a new leader may still step down once
    cluster.awaitConvergence();
    active = cluster.leader();
    requestorId = groupId();
    long term = cluster.member(active).leaseStore.health().term();
    CommandOrigin attacker = new CommandOrigin(witness, "stolen", 1);
    ServiceName other = new ServiceName("other.eraser.com");
    List<LeaseCommand> harmful = new ArrayList<>();
    for (int length : new int[] {1_200, 8_000, 110_000, 130_000, 255_000, 262_000, 300_000}) {
      harmful.add(new LeaseCommand.Pause(attacker, SERVICE, true, "ann", "r".repeat(length)));
    }
    harmful.add(new LeaseCommand.Pause(attacker, other, true, "ann", "short"));
    harmful.add(new LeaseCommand.Claim(attacker, SERVICE, 0, 0));
    harmful.add(
        new LeaseCommand.SetSiteMaintenance(
            attacker,
            new SiteId("nowhere"),
            Optional.of(new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "")),
            "ann",
            ""));
    harmful.add(
        new LeaseCommand.Renew(
            attacker, Collections.nCopies(20_000, new LeaseCommand.HeldLease(SERVICE, 1))));
    ManagedChannel channel = channel(cluster.config(active, false), ca.siteTls(witness.name()));
    try {
      for (LeaseCommand command : harmful) {
        sendAndRecord(
            channel,
            RaftClientProtocolServiceGrpc.getUnorderedMethod(),
            proposal(active, LeaseStoreCodec.encode(command)));
      }
    } finally {
      channel.shutdownNow();
    }
    assertEquals(
        term, cluster.member(active).leaseStore.health().term(), () -> diagnostics(active));
    assertEquals(active, cluster.leader());
    assertEquals(LeaseStoreState.EMPTY, cluster.member(active).state(), () -> diagnostics(active));
    assertTrue(
        rejections.contains("rejected a proposal from " + witness), () -> diagnostics(active));

    // A legitimate handover whose GTID set has over ten thousand gaps must still be accepted.
    SiteId holder = cluster.sites().getFirst();
    SiteId target = cluster.sites().get(1);
    StringBuilder gaps = new StringBuilder("3e11fa47-71ca-11e1-9e33-c80aa9429562:1");
    for (long n = 1_000_000; gaps.length() < 240_000; n += 1_000) {
      gaps.append(':').append(n).append('-').append(n + 7);
    }
    SwitchoverEntry switchover =
        SwitchoverEntryBuilder.builder()
            .id("1")
            .target(target)
            .catchUpBudgetNanos(1_000_000_000L)
            .requestedBy("ann")
            .reason("")
            .build();
    for (LeaseCommand command :
        List.of(
            new LeaseCommand.Claim(cluster.origin(holder), SERVICE, 0, 0),
            new LeaseCommand.StartSwitchover(cluster.origin(holder), SERVICE, 1, switchover),
            new LeaseCommand.Handover(
                cluster.origin(holder), SERVICE, 1, "1", GtidSet.parse(gaps.toString())))) {
      // Propose only once. The command may be applied despite a late reply, and a retry would be
      // refused.
      LeaseStoreState before = cluster.member(holder).state();
      var unused = cluster.member(holder).leaseStore.propose(command);
      Awaitility.await(command.getClass().getSimpleName())
          .atMost(TIMEOUT)
          .until(
              () -> !cluster.member(holder).state().entry(SERVICE).equals(before.entry(SERVICE)));
    }
    cluster.awaitConvergence();
    assertEquals(
        Optional.empty(), cluster.member(active).state().entry(SERVICE).holder(), "handed over");
    assertEquals(term, cluster.member(active).leaseStore.health().term());
  }

  /** Builds a request header with a new call ID. */
  private RaftRpcRequestProto.Builder envelope(ByteString from, SiteId target) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(from)
        .setReplyId(ByteString.copyFromUtf8(target.name()))
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(groupId()))
        .setCallId(++callId);
  }

  private RaftClientRequestProto proposal(SiteId target, byte[] content) {
    return RaftClientRequestProto.newBuilder()
        .setRpcRequest(envelope(requestorId, target))
        .setMessage(ClientMessageEntryProto.newBuilder().setContent(ByteString.copyFrom(content)))
        .setWrite(WriteRequestTypeProto.getDefaultInstance())
        .build();
  }

  /**
   * For each new RPC, the table must state what an attacker with a stolen certificate can do with
   * it.
   */
  @Test
  void documentationListsEveryRpc() throws Exception {
    String table = Files.readString(SECURITY_DOCUMENT);
    for (ServiceDescriptor service : SERVICES) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        String name = "`" + method.getBareMethodName() + "`";
        assertTrue(table.contains(name), () -> SECURITY_DOCUMENT + " lacks " + name);
      }
    }
  }

  private String diagnostics(SiteId site) {
    return site + "\n" + String.join("\n", replies) + "\n" + String.join("\n", rejections.all());
  }

  private static ManagedChannel channel(LeaseStoreConfig to, SiteTls attacker) throws Exception {
    return NettyChannelBuilder.forAddress(to.localMember().address(), to.localMember().port())
        .sslContext(
            GrpcSslContexts.configure(
                    SslContextBuilder.forClient()
                        .keyManager(attacker.keyManager())
                        .trustManager(attacker.trustManager(PeerAuthorizer.anySite("test"))),
                    SslProvider.JDK)
                .protocols("TLSv1.3")
                .build())
        .build();
  }

  /**
   * Sends every variant of the request under the stolen identity, with the current, the next and a
   * very large term.
   */
  private void sendAllRequestVariants(
      ManagedChannel channel, MethodDescriptor<?, ?> method, SiteId target, long term) {
    Message prototype =
        (Message)
            ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller())
                .getMessagePrototype();
    sendAndRecord(channel, method, prototype);
    for (long claimedTerm : new long[] {term, term + 1, Long.MAX_VALUE - 1}) {
      for (Message m :
          new RequestVariantGenerator(field -> fieldValue(field, target, claimedTerm))
              .variantsOf(prototype)) {
        sendAndRecord(channel, method, m);
      }
    }
  }

  private Object fieldValue(FieldDescriptor field, SiteId target, long term) {
    return switch (field.getJavaType()) {
      case INT, FLOAT, DOUBLE -> null;
      case BOOLEAN -> field.getName().equals("done");
      case LONG ->
          field.getName().toLowerCase(java.util.Locale.ROOT).contains("callid") ? ++callId : term;
      case STRING ->
          field.getName().equals("filename") ? "sm/snapshot.1_1" : compromisedSite.name();
      case ENUM -> field.getEnumType().getValues().getFirst();
      case BYTE_STRING ->
          switch (field.getName()) {
            case "requestorId" -> requestorId;
            case "replyId" -> ByteString.copyFromUtf8(target.name());
            case "id" ->
                field.getContainingType().getName().equals("RaftGroupIdProto")
                    ? groupId()
                    : ByteString.copyFromUtf8(compromisedSite.name());
            default -> ByteString.copyFromUtf8(compromisedSite.name());
          };
      case MESSAGE -> throw new AssertionError(field);
    };
  }

  /** Sends the requests that an attacker familiar with Ratis would craft. */
  private void sendHandcraftedAttacks(ManagedChannel channel, SiteId target, long term) {
    long lastIndex = cluster.member(target).leaseStore.health().appliedIndex();
    RaftRpcRequestProto header =
        envelope(ByteString.copyFromUtf8(compromisedSite.name()), target).build();
    TermIndexProto farAhead =
        TermIndexProto.newBuilder().setTerm(term + 1).setIndex(1L << 40).build();
    sendAndRecord(
        channel,
        RaftServerProtocolServiceGrpc.getRequestVoteMethod(),
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(header)
            .setCandidateTerm(term + 1)
            .setCandidateLastEntry(farAhead)
            .build());
    RaftPeerProto soleVoter =
        RaftPeerProto.newBuilder().setId(ByteString.copyFromUtf8(compromisedSite.name())).build();
    LogEntryProto.Builder entry =
        LogEntryProto.newBuilder().setTerm(term + 1).setIndex(lastIndex + 1);
    var usurping =
        entry
            .clone()
            .setConfigurationEntry(RaftConfigurationProto.newBuilder().addPeers(soleVoter));
    var garbage =
        StateMachineLogEntryProto.newBuilder()
            .setLogData(ByteString.copyFromUtf8("nobody can read this"));
    for (var e : List.of(usurping, entry.clone().setStateMachineLogEntry(garbage))) {
      sendAndRecord(
          channel,
          RaftServerProtocolServiceGrpc.getAppendEntriesMethod(),
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(header)
              .setLeaderTerm(term + 1)
              .setPreviousLog(TermIndexProto.newBuilder().setTerm(term).setIndex(lastIndex))
              .addEntries(e)
              .setLeaderCommit(lastIndex + 1)
              .build());
    }
    for (long claimedTerm : new long[] {term - 1, term, term + 1}) {
      sendAndRecord(
          channel,
          RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(),
          InstallSnapshotRequestProto.newBuilder()
              .setServerRequest(header)
              .setLeaderTerm(claimedTerm)
              .setSnapshotChunk(
                  InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                      .setRequestId("stolen")
                      .setTermIndex(farAhead))
              .setLastRaftConfigurationLogEntryProto(usurping)
              .build());
    }
    for (SiteId name : List.of(compromisedSite, active)) {
      var lease = cluster.member(target).state().entry(SERVICE);
      CommandOrigin origin = new CommandOrigin(name, "stolen", 1);
      for (LeaseCommand command :
          List.of(
              new LeaseCommand.Claim(origin, SERVICE, lease.epoch(), lease.renewalCount()),
              new LeaseCommand.Release(
                  new CommandOrigin(name, lease.incarnation(), 1_000), SERVICE, lease.epoch()))) {
        sendAndRecord(
            channel,
            RaftClientProtocolServiceGrpc.getUnorderedMethod(),
            proposal(target, LeaseStoreCodec.encode(command)));
      }
    }
  }

  @SuppressWarnings("unchecked")
  private void sendAndRecord(
      ManagedChannel channel, MethodDescriptor<?, ?> method, Message request) {
    CompletableFuture<String> answer = new CompletableFuture<>();
    ClientCall<Message, Message> call =
        channel.newCall(
            (MethodDescriptor<Message, Message>) method,
            CallOptions.DEFAULT.withDeadlineAfter(300, TimeUnit.MILLISECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Message reply) {
            answer.complete(reply.toString());
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            answer.complete(status.toString());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
    String text = answer.join().replaceAll("\\s+", " ");
    replies.add(
        method.getBareMethodName() + ": " + text.substring(0, Math.min(300, text.length())));
    call.cancel("enough", null);
  }
}
