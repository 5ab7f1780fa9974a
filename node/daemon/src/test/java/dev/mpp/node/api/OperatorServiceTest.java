package dev.mpp.node.api;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.mpp.access.OperatorCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.proto.v1.JournalRequest;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.OperatorResult;
import dev.mpp.proto.v1.ServerChange;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import dev.mpp.proto.v1.SwitchoverRequest;
import dev.mpp.proto.v1.WatchEvent;
import dev.mpp.proto.v1.WatchRequest;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.view.snapshot.SnapshotFixtures;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the operator gRPC service with a fake node. */
final class OperatorServiceTest {
  private final FakeNodeControl control = new FakeNodeControl();
  private final GrpcTransport transport = GrpcTransport.plaintext();

  @AutoClose
  private final OperatorServer server = control.startOperatorServer(transport, 0, "test");

  private final ManagedChannel channel =
      transport.channelBuilder("127.0.0.1", server.port(), PeerAuthorizer.anySite("test")).build();

  @AfterEach
  void closeChannel() {
    channel.shutdownNow();
  }

  private OperatorGrpc.OperatorBlockingStub stub() {
    return OperatorGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS);
  }

  @Test
  void switchoverDoesNotStartWhenClientDisconnectsDuringHook() {
    FakeNodeControl node = new FakeNodeControl();
    var request = SwitchoverRequest.newBuilder().setId("x").setReason("x").setUser("ann");
    request
        .getSwitchoverBuilder()
        .setService(SnapshotFixtures.SERVICE.name())
        .setSite("site2")
        .setIgnoreUnreachable(true);
    var monitor =
        new SwitchoverMonitor(
            node, request.build(), () -> SnapshotFixtures.NOW_NANOS, _ -> {}, () -> true, 1);
    assertEquals("the client disconnected before the switchover started", monitor.run().getText());
    assertEquals(List.of(), node.submittedEvents);
  }

  @Test
  void convertsMonotonicInstantsToDurations() {
    StatusReply reply = stub().getStatus(StatusRequest.getDefaultInstance());
    assertEquals(100, reply.getAgeMillis());
    assertEquals(4_900, reply.getServices(0).getOwnLeaseRemainingMillis());
    assertEquals(5_200, reply.getServices(0).getLeaseRemainingMillis());
    assertEquals(250, reply.getLeaseStore().getStalenessMillis());
    assertEquals(12_400, reply.getPeers(1).getLastContactAgeMillis());
    assertFalse(reply.getPeers(1).hasView());
  }

  /**
   * With several configured nodes, a different node may answer after the operator has confirmed.
   */
  @Test
  void refusesTakeoverConfirmedForOtherSite() {
    var request =
        OperatorRequest.newBuilder()
            .setTakeover(
                OperatorRequest.Takeover.newBuilder()
                    .setService(SnapshotFixtures.SERVICE.name())
                    .setConfirm(SnapshotFixtures.SERVICE.name())
                    .setSite("site2"))
            .setReason("gone");
    assertThrowsWithMessage(
        StatusRuntimeException.class,
        () -> stub().execute(request.build()),
        "this is site1, but the takeover was");
    assertTrue(control.submittedEvents.isEmpty());
    request.getTakeoverBuilder().setSite("site1");
    var reply = stub().execute(request.build());
    assertEquals(1, control.submittedEvents.size(), reply.toString());
  }

  @Test
  void recoverSucceedsOrFailsWithReason() {
    OperatorRequest request = recoverRequest("10.1.0.2");
    assertStartsWith(stub().execute(request).getResults(0).getText(), "Cached level reset");
    assertEquals(
        new SiteEvent.OperatorRecover(
            SnapshotFixtures.SERVICE,
            Optional.of(SnapshotFixtures.SITE1_SECONDARY),
            false,
            DataDeclaration.NONE,
            "ann",
            ""),
        control.submittedEvents.getFirst());
    control.nextResults =
        CompletableFuture.failedFuture(new IllegalStateException("it has not failed"));
    var refused = assertThrows(StatusRuntimeException.class, () -> stub().execute(request));
    assertEquals("FAILED_PRECONDITION: it has not failed", refused.getMessage());
    OperatorRequest remoteServer = recoverRequest("10.2.0.1:3306");
    assertThrowsWithMessage(
        StatusRuntimeException.class,
        () -> stub().execute(remoteServer),
        "it is a server of site2");
    OperatorRequest invalidAddress = recoverRequest("2001:db8::1");
    var malformed =
        assertThrows(StatusRuntimeException.class, () -> stub().execute(invalidAddress));
    assertEquals(io.grpc.Status.Code.INVALID_ARGUMENT, malformed.getStatus().getCode());
    assertEquals(2, control.submittedEvents.size());
  }

  /** With equal server_ids, the current ACTIVE server could not replicate from its successor. */
  @Test
  void refusesDrainWhenActiveCouldNotReplicateAfterwards() {
    control.setServerSetting("11.4.5-MariaDB-log", "server_id", server -> "1");
    OperatorRequest.Builder request = OperatorRequest.newBuilder().setReason("power");
    request.getDrainBuilder().setSite("site1");
    for (OperatorReply reply :
        List.of(stub().execute(request.build()), stub().preview(request.build()))) {
      OperatorResult refused = reply.getResults(0);
      assertEquals(OperatorResult.Outcome.REFUSED, refused.getOutcome());
      String reason = refused.getText();
      assertContains(reason, "would move to site2, but a readiness check fails", "server_id");
      assertContains(refused.getRemedy(), "--force");
    }
    var disconnected = control.snapshot.peers().stream().map(p -> p.withConnected(false)).toList();
    control.snapshot = control.snapshot.withPeers(disconnected);
    assertEquals(
        OperatorResult.Outcome.REFUSED, stub().execute(request.build()).getResults(0).getOutcome());
    assertTrue(control.submittedEvents.isEmpty());
    request.getDrainBuilder().setForce(true);
    var unused = stub().withDeadlineAfter(2, TimeUnit.SECONDS).execute(request.build());
    assertEquals(1, control.submittedEvents.size());
  }

  private static OperatorRequest recoverRequest(String server) {
    return OperatorRequest.newBuilder()
        .setRecover(OperatorRequest.Recover.newBuilder().setServer(server))
        .setUser("ann")
        .build();
  }

  /** A request type without an {@link OperatorCommand} constant would be refused as unknown. */
  @Test
  void everyRequestTypeHasOperatorCommand() {
    List<FieldDescriptor> commandFields =
        OperatorRequest.getDescriptor().getOneofs().getFirst().getFields();
    assertEquals(
        commandFields,
        Stream.of(OperatorCommand.values()).map(OperatorCommand::requestField).toList());
  }

  @Test
  void pagesJournal() {
    control.appendJournalEntries("test", 0, 249);
    assertEquals(100, stub().readJournal(JournalRequest.getDefaultInstance()).getEntriesCount());
    var page = stub().readJournal(JournalRequest.newBuilder().setAfter(240).setMax(1_000).build());
    assertEquals(10, page.getEntriesCount());
    assertEquals(241, page.getEntries(0).getSequence());
  }

  @Test
  void journalPageEndsAtThousandEntries() {
    control.appendJournalEntries("test", 0, 1_000);
    var request = JournalRequest.newBuilder().setMax(1_001).build();
    assertEquals(1_000, stub().readJournal(request).getEntriesCount());
  }

  @Test
  void shortensReasonAndRefusesRequestBeyondOneMebibyte() {
    OperatorRequest.Builder request = recoverRequest("10.1.0.2").toBuilder();
    int overhead = request.setReason("x".repeat(1 << 20)).build().getSerializedSize() - (1 << 20);
    OperatorRequest largest = request.setReason("x".repeat((1 << 20) - overhead)).build();
    var _ = stub().execute(largest);
    var recover = (SiteEvent.OperatorRecover) control.submittedEvents.getFirst();
    assertEquals("x".repeat(500) + "…", recover.reason());

    assertThrowsWithMessage(
        StatusRuntimeException.class,
        () -> stub().execute(request.setReason(largest.getReason() + "x").build()),
        "RESOURCE_EXHAUSTED");
    assertEquals(1, control.submittedEvents.size());
  }

  @Test
  void watchDeliversEachEventOnce() {
    control.appendJournalEntry("start", "before the follower", "");
    Iterator<WatchEvent> events = stub().watch(WatchRequest.newBuilder().setAfter(0).build());
    assertEquals("before the follower", events.next().getEntry().getText());
    assertEquals("site1", events.next().getRole().getHolder());
    control.appendJournalEntry("failover", "to site2", "");
    assertEquals("to site2", events.next().getEntry().getText());
    control.publish(
        SnapshotFixtures.snapshot(
            List.of(
                SnapshotFixtures.server(
                    SnapshotFixtures.SITE1_PRIMARY,
                    ServerType.PRIMARY,
                    0,
                    HealthLevel.OK,
                    ServerState.STANDBY,
                    "fenced"),
                control.snapshot.localView().pools().getFirst().servers().get(1)),
            false));
    assertEquals("site2", events.next().getRole().getHolder());
    WatchEvent serverChange = events.next();
    assertEquals("10.1.0.1:3306", serverChange.getServer().getServer());
    assertEquals(
        dev.mpp.proto.v1.ServerState.SERVER_STATE_STANDBY, serverChange.getServer().getTo());
  }

  @Test
  void watchReportsOverridesAndPauses() {
    Iterator<WatchEvent> events = stub().watch(WatchRequest.getDefaultInstance());
    events.next();
    control.publish(SnapshotFixtures.overridden(SnapshotFixtures.standard()));
    ServerChange set = events.next().getServer();
    assertEquals("10.1.0.2:3306", set.getServer());
    assertTrue(set.getOverrideChanged());
    assertEquals(0, set.getOverride().getWeight());
    assertEquals("slow disk", set.getOverride().getReason());
    control.publish(SnapshotFixtures.standard());
    ServerChange lifted = events.next().getServer();
    assertTrue(lifted.getOverrideChanged());
    assertFalse(lifted.hasOverride());
    control.publish(SnapshotFixtures.paused(SnapshotFixtures.standard()));
    assertStartsWith(events.next().getRole().getSummary(), "PAUSED by ann (firmware). ");
  }

  @Test
  void unsubscribesDisconnectedWatcher() throws Exception {
    Iterator<WatchEvent> events = stub().watch(WatchRequest.getDefaultInstance());
    events.next();
    assertEquals(1, control.watchers.size());
    channel.shutdownNow();
    Awaitility.await("it is forgotten")
        .atMost(Duration.ofSeconds(5))
        .until(control.watchers::isEmpty);
  }

  @Test
  void boundsSlowWatcherQueueAndReportsSkippedEntries() {
    Iterator<WatchEvent> events =
        stub().withDeadlineAfter(1, TimeUnit.MINUTES).watch(WatchRequest.getDefaultInstance());
    events.next();
    String big = "x".repeat(2_000);
    for (int i = 0; i < 20_000; i++) {
      control.appendJournalEntry("flood", big, "");
    }
    long entries = 0;
    long lost = 0;
    long last = 0;
    while (last < 20_000) {
      WatchEvent event = events.next();
      if (event.hasEntry()) {
        entries++;
        assertTrue(event.getEntry().getSequence() > last);
        last = event.getEntry().getSequence();
      } else {
        lost += event.getSkippedEntries();
      }
    }
    assertEquals(20_000, entries + lost);
    assertTrue(lost > 0, "nothing was lost: the bound was not tried");
  }
}
