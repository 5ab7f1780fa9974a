package dev.mpp.core.observe;

import static dev.mpp.core.observe.ObserveModeFixture.A;
import static dev.mpp.core.observe.ObserveModeFixture.CHAINED_REPLICA;
import static dev.mpp.core.observe.ObserveModeFixture.PRIMARY;
import static dev.mpp.core.observe.ObserveModeFixture.REPLICA;
import static dev.mpp.core.observe.ObserveModeFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.OperatorOverrideBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LoginProbeResult;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.RpoBound;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests observe mode and the transitions to and from managed mode. */
final class ObservedServiceTest {

  private static boolean isPassive(SiteCommand c) {
    return switch (c) {
      case SiteCommand.PollWithin p -> true;
      case SiteCommand.PublishSnapshot s -> true;
      case SiteCommand.PersistServerState r -> true;
      case SiteCommand.PersistClusterHistory r -> true;
      case SiteCommand.MarkRepaired r -> true; // Affects only MPP's own polling.
      case SiteCommand.AppendJournal j -> true;
      case SiteCommand.ReplyToOperator a -> true;
      case SiteCommand.PreferLeadership p -> true;
      case SiteCommand.YieldLeadership y -> true;
      case SiteCommand.Propose p ->
          p.command() instanceof LeaseCommand.NoOp
              || p.command() instanceof LeaseCommand.SetManagementMode;
      default -> false;
    };
  }

  private static void assertOnlyPassiveCommands(ObserveModeFixture fixture) {
    for (ObserveModeFixture.Site s : List.of(fixture.a, fixture.b)) {
      s.commands.forEach(c -> assertTrue(isPassive(c), () -> s.id + " ordered " + c));
    }
  }

  private static String sendCommand(ObserveModeFixture.Site site, boolean managed) {
    return sendCommand(
        site, new SiteEvent.OperatorManage(SERVICE, managed, false, false, "ann", "why"));
  }

  private static String sendCommand(ObserveModeFixture.Site site, SiteEvent command) {
    site.dispatch(command);
    SiteCommand last =
        site.commands.stream()
            .filter(SiteCommand.ReplyToOperator.class::isInstance)
            .reduce((x, y) -> y)
            .orElseThrow();
    return OperatorResult.toLines(((SiteCommand.ReplyToOperator) last).results());
  }

  @Test
  void journalsPredictedFailoverOnceWhenPrimaryIsLost() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.run(5_000);
    assertEquals(
        ServerState.ACTIVE, fixture.a.controller.pool(SERVICE).servers().getFirst().state());
    assertEquals(
        ServerState.STANDBY, fixture.b.controller.pool(SERVICE).servers().getFirst().state());
    assertEquals(Optional.of(A), fixture.leaseState.entry(SERVICE).publishedSite());
    int before = fixture.a.predictedActions().size();
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(30_000);
    for (ObserveModeFixture.Site s : List.of(fixture.a, fixture.b)) {
      List<String> prediction = s.predictedActions();
      assertEquals(before + 1, prediction.size(), prediction::toString);
      assertTrue(
          prediction.getLast().contains("a->b MPP would have failed over"), prediction.getLast());
      assertTrue(prediction.getLast().contains(REPLICA.toString()), prediction.getLast());
      assertTrue(prediction.getLast().contains("At risk: none known"), prediction.getLast());
    }
    fixture.primary.pollFailure = Optional.empty();
    fixture.run(2_000);
    assertTrue(
        fixture.a.predictedActions().getLast().contains("became writable 30"),
        fixture.a.predictedActions()::toString);
    assertOnlyPassiveCommands(fixture);
  }

  @Test
  void predictsNoFailoverToServerWithBlockingFact() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    var refused = new LoginProbeResult(true, "raise max_user_connections");
    fixture.b.server.changeFacts = facts -> facts.withVitals(facts.vitals().withLogin(refused));
    fixture.run(5_000);
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(30_000);
    String prediction = fixture.a.predictedActions().getLast();
    assertTrue(prediction.contains(refused.problem()), prediction);
    assertFalse(prediction.contains("a->b"), prediction);
  }

  @Test
  void reportsQuorumLossOnlyAfterQuorumExisted() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    for (boolean majority : List.of(false, true)) {
      fixture.hasQuorum = majority;
      fixture.run(30_000);
    }
    for (ObserveModeFixture.Site s : List.of(fixture.a, fixture.b)) {
      assertTrue(
          s.predictedActions().stream().noneMatch(l -> l.contains("MPP would")),
          s.predictedActions()::toString);
    }
    fixture.hasQuorum = false;
    fixture.run(30_000);
    assertTrue(
        fixture.a.predictedActions().getLast().contains("had no quorum"),
        fixture.a.predictedActions()::toString);
  }

  @Test
  void predictsFailoverOfUnreachableSiteAfterLeaseDuration() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.run(5_000);
    fixture.a.up = false;
    fixture.run(5_000);
    int before = fixture.b.predictedActions().size();
    fixture.run(5_000);
    assertEquals(before + 1, fixture.b.predictedActions().size());
    assertTrue(fixture.b.predictedActions().getLast().contains("its lease would have expired"));
    assertOnlyPassiveCommands(fixture);
  }

  @Test
  void explainsWhyNoSiteCouldTakeOver() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.run(5_000);
    fixture.replica.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(5_000);
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(5_000);
    String prediction = fixture.a.predictedActions().getLast();
    assertTrue(prediction.contains("a->nobody"), prediction);
    assertTrue(prediction.contains(REPLICA + " is FAILED_OFFLINE"), prediction);
    assertOnlyPassiveCommands(fixture);
  }

  /** An unreachable site may have accepted writes for the rest of its lease. */
  @ParameterizedTest
  @CsvSource({
    "60, false, '', a->b MPP would have failed over",
    "2, false, '', exceeds the RPO bound of",
    "2, true, '', a->b MPP would have failed over",
    "60, true, replicate_ignore_db=shop, replicate_ignore_db=shop"
  })
  void predictsOnlyFailoversThatMppWouldAllow(
      long seconds, boolean semiSync, String skippedRowsReason, String expected) {
    var bound = new RpoBound(OptionalLong.of(seconds * 1_000_000_000L), OptionalLong.empty());
    ObserveModeFixture fixture = new ObserveModeFixture(true, Optional.of(bound), semiSync);
    fixture.replica.skippedRowsReason = skippedRowsReason;
    fixture.run(5_000);
    fixture.a.up = false;
    fixture.run(10_000);
    String prediction = fixture.b.predictedActions().getLast();
    assertTrue(prediction.contains(expected), prediction);
    assertEquals(!expected.contains("failed over"), prediction.contains("a->nobody"), prediction);
  }

  /** Only a few polls report the skip, and GTID positions do not reveal it. */
  @ParameterizedTest
  @CsvSource({
    "true, false, a->nobody",
    "true, true, a->b",
    "false, false, a->nobody",
    "false, true, a->b"
  })
  void skippedTransactionBlocksFailoverUntilRecover(
      boolean readOnly, boolean recovers, String expected) {
    var bound = new RpoBound(OptionalLong.of(60_000_000_000L), OptionalLong.empty());
    ObserveModeFixture fixture = new ObserveModeFixture(true, Optional.of(bound), true);
    var recover =
        new SiteEvent.OperatorRecover(
            SERVICE, Optional.of(REPLICA), false, DataDeclaration.COMPLETE, "ann", "");
    assertTrue(
        sendCommand(fixture.b, recover).startsWith("ERROR: " + SERVICE + " is in observe mode"));
    fixture.replica.readOnly = readOnly;
    fixture.replica.skippedRowsReason = "1 transaction was skipped";
    fixture.run(1_000);
    fixture.replica.skippedRowsReason = "";
    fixture.run(30_000);
    assertTrue(
        fixture.b.commands.stream().anyMatch(SiteCommand.PersistServerState.class::isInstance),
        "on disk");
    if (recovers) {
      assertTrue(sendCommand(fixture.b, recover).startsWith("OK: MPP cannot verify"));
    }
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(10_000);
    for (ObserveModeFixture.Site s : List.of(fixture.a, fixture.b)) {
      assertTrue(s.predictedActions().getLast().contains(expected), s.predictedActions()::toString);
    }
    assertOnlyPassiveCommands(fixture);
  }

  @Test
  void recoverResetsSkipDetection() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.replica.skippedRowsReason = "1 transaction was skipped";
    fixture.run(1_000);
    fixture.replica.skippedRowsReason = "";
    fixture.run(1_000);
    fixture.b.dispatch(
        new SiteEvent.OperatorRecover(
            SERVICE, Optional.of(REPLICA), false, DataDeclaration.COMPLETE, "ann", ""));
    assertTrue(fixture.b.commands.contains(new SiteCommand.MarkRepaired(SERVICE, REPLICA)));
  }

  @ParameterizedTest
  @CsvSource({"a, true", "b, true", "b, false"})
  void chainedReplicaInheritsMissingRowsRisk(String site, boolean readOnly) {
    ObserveModeFixture fixture =
        new ObserveModeFixture(true, Optional.empty(), false, Optional.of(new SiteId(site)));
    fixture.replica.readOnly = readOnly;
    fixture.run(5_000);
    assertEquals(Set.of(), fixture.persistedRisks(CHAINED_REPLICA));
    fixture.replica.skippedRowsReason = "replicate_ignore_db=shop";
    fixture.run(2_000);
    assertEquals(Set.of(ConsistencyRisk.SKIPPED_CHANGES), fixture.persistedRisks(CHAINED_REPLICA));
    assertOnlyPassiveCommands(fixture);
  }

  @Test
  void ignoresReplicationFilterOnPrimary() {
    ObserveModeFixture fixture =
        new ObserveModeFixture(true, Optional.empty(), false, Optional.of(A));
    fixture.chainedReplica.source = Optional.of(PRIMARY);
    fixture.primary.source = Optional.of(REPLICA);
    fixture.primary.skippedRowsReason = "replicate_ignore_db=shop";
    fixture.run(5_000);
    assertEquals(Map.of(), fixture.disk);
  }

  @Test
  void keepsRiskOfWritableReplicaWhilePrimaryIsDown() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.replica.skippedRowsReason = "1 transaction was skipped";
    fixture.run(5_000);
    fixture.replica.skippedRowsReason = "";
    fixture.replica.readOnly = false;
    fixture.replica.source = Optional.empty();
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(5_000);
    assertEquals(Set.of(ConsistencyRisk.SKIPPED_CHANGES), fixture.persistedRisks(REPLICA));
    fixture.primary.pollFailure = Optional.empty();
    fixture.primary.readOnly = true;
    fixture.primary.source = Optional.of(REPLICA);
    fixture.run(5_000);
    assertEquals(
        Set.of(), fixture.persistedRisks(REPLICA), "now the other one has to have what it has");
  }

  /** The former primary stays down, and the new one had skipped a transaction long ago. */
  @Test
  void observesNewPrimaryAfterManualFailover() {
    ObserveModeFixture fixture =
        new ObserveModeFixture(true, Optional.empty(), false, Optional.of(A));
    fixture.chainedReplica.source = Optional.of(PRIMARY);
    fixture.replica.skippedRowsReason = "1 transaction was skipped";
    fixture.run(5_000);
    fixture.replica.skippedRowsReason = "";
    fixture.primary.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(10_000);
    fixture.replica.readOnly = false;
    fixture.replica.source = Optional.empty();
    fixture.run(2_000);
    assertTrue(
        fixture.a.predictedActions().getLast().contains("became writable 1"),
        fixture.a.predictedActions()::toString);
    fixture.chainedReplica.source = Optional.of(REPLICA);
    fixture.run(5_000);
    assertEquals(Set.of(), fixture.persistedRisks(CHAINED_REPLICA));
    fixture.replica.pollFailure = Optional.of(PollFailure.REFUSED);
    fixture.run(10_000);
    assertTrue(
        fixture.a.predictedActions().getLast().contains(" b->"),
        fixture.a.predictedActions()::toString);
    assertOnlyPassiveCommands(fixture);
  }

  @Test
  void keepsRiskOfWritableReplicaAfterReplicationStops() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.replica.skippedRowsReason = "1 transaction was skipped";
    fixture.run(5_000);
    fixture.replica.skippedRowsReason = "";
    fixture.replica.readOnly = false;
    fixture.replica.source = Optional.empty();
    fixture.primary.readOnly = true;
    fixture.run(5_000);
    assertEquals(Set.of(ConsistencyRisk.SKIPPED_CHANGES), fixture.persistedRisks(REPLICA));
  }

  /** The risk was recorded while MPP managed the service. Initially no server is writable. */
  @ParameterizedTest
  @ValueSource(strings = {"has it again", "takes the writes", "another takes the writes"})
  void clearsOlderCopyRiskWhenDataReturnsOrWritesResume(String end) {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.primary.readOnly = true;
    var had = Optional.of(GtidSet.parse("0-1-5000"));
    fixture.disk.put(
        PRIMARY,
        new PersistentServerState(
            Map.of(ConsistencyRisk.OLDER_COPY, "some"),
            "",
            List.of(),
            had,
            true,
            1,
            false,
            Optional.empty(),
            LossEvidence.NONE));
    fixture.a.dispatch(
        new SiteEvent.ServerStateRestored(SERVICE, PRIMARY, fixture.disk.get(PRIMARY)));
    fixture.run(5_000);
    assertEquals(Set.of(ConsistencyRisk.OLDER_COPY), fixture.persistedRisks(PRIMARY));
    switch (end) {
      case "has it again" -> fixture.primary.sequence = 5_000;
      case "takes the writes" -> fixture.primary.readOnly = false;
      default -> {
        fixture.replica.source = Optional.empty();
        fixture.replica.readOnly = false;
        fixture.primary.source = Optional.of(REPLICA);
      }
    }
    fixture.run(2_000);
    assertEquals(Set.of(), fixture.persistedRisks(PRIMARY));
    assertOnlyPassiveCommands(fixture);
  }

  @Test
  void predictsNoFailoverOnAuthenticationFailure() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.run(5_000);
    int before = fixture.a.predictedActions().size();
    fixture.primary.pollFailure = Optional.of(PollFailure.AUTHENTICATION);
    fixture.run(10_000);
    assertEquals(
        before, fixture.a.predictedActions().size(), fixture.a.predictedActions()::toString);
  }

  /** MPP may only poll, report, and agree on the management mode. */
  @Test
  void neverChangesServersUnderRandomEvents() {
    Random random = new Random(20261220);
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    for (int i = 0; i < 4_000; i++) {
      ObserveModeFixture.Server server = random.nextBoolean() ? fixture.primary : fixture.replica;
      ObserveModeFixture.Site site = random.nextBoolean() ? fixture.a : fixture.b;
      switch (random.nextInt(12)) {
        case 0 ->
            server.pollFailure =
                Optional.of(PollFailure.values()[random.nextInt(PollFailure.values().length)]);
        case 1, 2 -> server.pollFailure = Optional.empty();
        case 3 -> server.readOnly = random.nextBoolean();
        case 4 ->
            server.source =
                random.nextBoolean()
                    ? Optional.empty()
                    : Optional.of(server == fixture.primary ? REPLICA : PRIMARY);
        case 5 -> site.up = !site.up;
        case 6 -> site.restart();
        case 7 -> server.prepared = random.nextBoolean();
        case 8 ->
            site.dispatch(new SiteEvent.OperatorActivate(SERVICE, Optional.empty(), "ann", ""));
        case 9 ->
            site.dispatch(
                new SiteEvent.OperatorRecover(
                    SERVICE, Optional.empty(), false, DataDeclaration.NONE, "ann", ""));
        case 10 -> site.dispatch(new SiteEvent.OperatorTakeover(SERVICE, "ann", "x"));
        default -> server.sequence += random.nextInt(5);
      }
      fixture.run(50L * (1 + random.nextInt(40)));
    }
    assertOnlyPassiveCommands(fixture);
    assertEquals(List.of(), fixture.fences);
  }

  @Test
  void manageRequiresPreparedServersAndKeepsPrimaryWritable() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.run(5_000);
    String refused = sendCommand(fixture.b, true);
    assertTrue(refused.startsWith("ERROR: "), refused);
    assertTrue(refused.contains(PRIMARY.toString()), refused);
    assertTrue(refused.contains(REPLICA.toString()), refused);
    fixture.primary.prepared = true;
    fixture.replica.prepared = true;
    fixture.run(15_000);
    assertEquals("OK: managing " + SERVICE, sendCommand(fixture.b, true));
    fixture.run(30_000);
    assertTrue(fixture.leaseState.entry(SERVICE).serving(), fixture.leaseState::toString);
    assertEquals(Optional.of(A), fixture.leaseState.entry(SERVICE).holder());
    assertTrue(fixture.primary.deadManArmed);
    assertFalse(fixture.primary.readOnly, fixture.fences::toString);
  }

  /** The proposal was made before the operator's command, and commits directly after it. */
  @ParameterizedTest
  @CsvSource({"true, ", "true, a", "false, a"})
  void manageSurvivesLateProposalOfObservingNode(boolean configured, String writableSite) {
    ObserveModeFixture fixture = manageableFixture();
    proposeObserved(fixture, Optional.empty(), configured);
    fixture.run(5_000);
    sendCommand(fixture.b, true);
    proposeObserved(fixture, Optional.ofNullable(writableSite).map(SiteId::new), configured);
    assertAdoptedWithoutFence(fixture);
  }

  @Test
  void manageSurvivesLostProposal() {
    ObserveModeFixture fixture = manageableFixture();
    sendCommand(fixture.b, true);
    runWithoutQuorum(fixture, 2_000);
    assertAdoptedWithoutFence(fixture);
  }

  @Test
  void manageDoesNotUndoReleaseAtAnotherNode() {
    ObserveModeFixture fixture = manageableFixture();
    sendCommand(fixture.b, true);
    proposeObserved(fixture, Optional.empty(), false);
    assertStaysObserved(fixture);
  }

  @Test
  void manageDoesNotUndoReleaseAfterAdoption() {
    ObserveModeFixture fixture = manageableFixture();
    sendCommand(fixture.b, true);
    while (!fixture.leaseState.entry(SERVICE).serving()) {
      fixture.run(50);
    }
    sendCommand(fixture.a, false);
    assertStaysObserved(fixture);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostManageEndsWithReleaseOrAfterLongOutage(boolean release) {
    ObserveModeFixture fixture = manageableFixture();
    sendCommand(fixture.b, true);
    runWithoutQuorum(fixture, release ? 2_000 : 25_000);
    if (release) {
      sendCommand(fixture.b, false);
    }
    assertStaysObserved(fixture);
  }

  private static ObserveModeFixture manageableFixture() {
    ObserveModeFixture fixture = new ObserveModeFixture(true);
    fixture.primary.prepared = true;
    fixture.replica.prepared = true;
    fixture.run(15_000);
    return fixture;
  }

  private static void proposeObserved(
      ObserveModeFixture fixture, Optional<SiteId> writableSite, boolean configured) {
    fixture.propose(
        new LeaseCommand.SetManagementMode(
            new CommandOrigin(A, "other", 1),
            SERVICE,
            new ManagementState(
                ManagementState.Mode.OBSERVED, writableSite, "bob", "why", configured)));
  }

  private static void runWithoutQuorum(ObserveModeFixture fixture, long millis) {
    fixture.hasQuorum = false;
    fixture.run(millis);
    fixture.hasQuorum = true;
  }

  private static void assertAdoptedWithoutFence(ObserveModeFixture fixture) {
    fixture.run(30_000);
    assertTrue(fixture.leaseState.entry(SERVICE).serving(), fixture.leaseState::toString);
    assertEquals(Optional.of(A), fixture.leaseState.entry(SERVICE).holder());
    assertTrue(fixture.fences.stream().noneMatch(f -> f.startsWith("a")), fixture.fences::toString);
  }

  private static void assertStaysObserved(ObserveModeFixture fixture) {
    fixture.run(30_000);
    assertTrue(
        fixture.leaseState.entry(SERVICE).settings().hasMode(ManagementState.Mode.OBSERVED),
        fixture.leaseState::toString);
  }

  private static ObserveModeFixture managedFixture() {
    ObserveModeFixture fixture = new ObserveModeFixture(false);
    fixture.primary.prepared = true;
    fixture.replica.prepared = true;
    fixture.run(40_000);
    assertTrue(fixture.leaseState.entry(SERVICE).serving(), fixture.leaseState::toString);
    assertFalse(fixture.primary.readOnly, fixture.fences::toString);
    return fixture;
  }

  /** After recovery from quorum loss, the lease store has an ACTIVE site but no recorded mode. */
  @Test
  void newNodeConfiguredToObserveManagesServiceWithActiveSite() {
    ObserveModeFixture fixture = managedFixture();
    fixture.b.observe = true;
    fixture.b.restart();
    fixture.run(5_000);
    assertTrue(sendCommand(fixture.b, true).contains("is already managed"));
  }

  @Test
  void doesNotFenceUnmanagedServerAfterAllNodesRestart() {
    ObserveModeFixture fixture = managedFixture();
    assertEquals("OK: releasing " + SERVICE, sendCommand(fixture.b, false));
    fixture.run(5_000);
    assertTrue(
        fixture.leaseState.entry(SERVICE).settings().hasMode(ManagementState.Mode.OBSERVED),
        fixture.leaseState::toString);
    assertFalse(fixture.primary.deadManArmed);
    assertFalse(fixture.primary.readOnly);
    fixture.fences.clear();
    fixture.a.up = false;
    fixture.b.up = false;
    fixture.run(20_000);
    fixture.a.restart();
    fixture.b.restart();
    fixture.run(60_000);
    assertEquals(List.of(), fixture.fences);
    assertFalse(fixture.primary.readOnly);
    assertTrue(fixture.a.controller.summary(SERVICE, fixture.nowNanos).startsWith("OBSERVING"));
    assertEquals("OK: managing " + SERVICE, sendCommand(fixture.a, true));
    fixture.run(30_000);
    assertTrue(fixture.leaseState.entry(SERVICE).serving(), fixture.leaseState::toString);
    assertFalse(fixture.primary.readOnly, fixture.fences::toString);
  }

  @Test
  void unmanageClearsOverrides() {
    ObserveModeFixture fixture = managedFixture();
    ServerOverride never = ServerOverride.parse("weight", "0");
    fixture.b.dispatch(
        OperatorOverrideBuilder.builder()
            .service(SERVICE)
            .server(REPLICA)
            .override(never)
            .requestedBy("ann")
            .reason("a slow disk")
            .build());
    assertEquals(never, fixture.b.controller.pool(SERVICE).servers().getFirst().override());
    sendCommand(fixture.a, false);
    fixture.run(20_000);
    assertEquals("OK: managing " + SERVICE, sendCommand(fixture.a, true));
    fixture.run(30_000);
    assertEquals(
        ServerOverride.NONE, fixture.b.controller.pool(SERVICE).servers().getFirst().override());
  }

  /** Restarts the node at each 50 ms step of unmanaging. The primary must stay writable. */
  @Test
  void completesUnmanageAfterRestartAtAnyStep() {
    for (int after = 0; after < 12; after++) {
      ObserveModeFixture fixture = managedFixture();
      fixture.fences.clear();
      String answer = sendCommand(fixture.b, false);
      assertTrue(answer.startsWith("OK"), answer);
      fixture.run(50L * after);
      fixture.a.restart();
      fixture.run(60_000);
      assertTrue(
          fixture.leaseState.entry(SERVICE).settings().hasMode(ManagementState.Mode.OBSERVED),
          "after " + after + ": " + fixture.leaseState);
      assertFalse(fixture.primary.readOnly, "after " + after + ": " + fixture.fences);
      assertFalse(fixture.primary.deadManArmed);
      assertTrue(fixture.replica.readOnly);
      assertTrue(fixture.a.controller.view(fixture.nowNanos, Map.of()).pool(SERVICE).isPresent());
    }
  }
}
