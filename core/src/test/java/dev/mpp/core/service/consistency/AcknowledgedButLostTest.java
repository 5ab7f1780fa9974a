package dev.mpp.core.service.consistency;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.InheritedLease;
import dev.mpp.core.event.OperatorOverrideBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.MarkRepaired;
import dev.mpp.core.event.SiteCommand.PersistServerState;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.OperatorRecover;
import dev.mpp.core.event.SiteEvent.ServerStateRestored;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests cases in which a replica acknowledged writes that are, or may be, missing from its data.
 */
final class AcknowledgedButLostTest extends ControllerFixture {
  private static final RelayLogId IN_SYNC_RELAY_LOG = RelayLogId.parse("1700000000/5/6");
  private static final RelayLogId RESET_RELAY_LOG = RelayLogId.parse("1700000000/7/8");
  private static final String FILTER = "replicate_ignore_table=a.b";
  private static final PersistentServerState MISSING_ROWS_STATE =
      PersistentServerState.EMPTY.withRisks(Map.of(ConsistencyRisk.SKIPPED_CHANGES, FILTER), "");
  private static final PersistentServerState FORMER_ACTIVE_STATE =
      PersistentServerState.EMPTY.withLastActivePosition(
          Optional.of(GtidSet.parse("0-1-50000")), false, 1);
  private static final String OLDER_COPY_MESSAGE =
      "lacks 10000 transactions that it had when it was ACTIVE";
  private static final String B_IS_BACK = "b is reachable again, and a does not hold the role";

  /** Returns a replica with the relay log recorded in the lease store. */
  private static FactsBuilder inSyncReplica() {
    return replica().with(IN_SYNC_RELAY_LOG);
  }

  private static FactsBuilder restartedReplica() {
    return replica().with(RelayLogId.parse("1700000060/5/6"));
  }

  /** Makes B ACTIVE with this site in sync, and then lets B's lease expire. */
  private void loseActiveSite() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB(), IN_SYNC_RELAY_LOG, A, B);
    commands.clear();
    nowNanos += 20_000 * MS;
  }

  private void loseActiveSiteAndRelayLog() {
    loseActiveSite();
    assertFalse(claimsAfterPoll(restartedReplica()), "its server was restarted");
  }

  /** Polls one second later and returns whether the site claimed the lease. */
  private boolean claimsAfterPoll(FactsBuilder facts) {
    pollAfter(1000, facts);
    return takeClaim();
  }

  private void setPairState(
      boolean heard, boolean answers, boolean cut, Map<ServiceName, String> held) {
    dispatch(new SiteEvent.PairChanged(new PairSnapshot(heard, answers, cut, held)));
  }

  private String incompleteDataReason() {
    return blocker(PromotionBlocker.Kind.INCOMPLETE_DATA).description();
  }

  @Test
  void doesNotClaimWhenFencedLastWriterHasUnloggedWrites() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB(), IN_SYNC_RELAY_LOG, A, B);
    receiveViewOfB(
        true,
        ServerState.STANDBY,
        FactsBuilder.stopped("0-1-10").withRisk(ConsistencyRisk.UNLOGGED_WRITES));
    commands.clear();
    nowNanos += 20_000 * MS;
    assertFalse(claimsAfterPoll(inSyncReplica()), "only the last writer has those rows");
    assertContains(incompleteDataReason(), "omitted writes");
  }

  @Test
  void claimsWhenRelayLogIsIntact() {
    loseActiveSite();
    assertTrue(
        claimsAfterPoll(replica().with(RelayLogId.parse("1700000000/9/6"))), this::lastDecision);
  }

  @Test
  void refusesPromotionWhenRelayLogWasReset() {
    loseActiveSiteAndRelayLog();
    assertFalse(
        claimsAfterPoll(replica().with(RESET_RELAY_LOG)),
        "an operator ran STOP SLAVE; START SLAVE");
    PromotionBlocker blocker = blocker(PromotionBlocker.Kind.RELAY_LOG_AT_RISK);
    assertContains(blocker.description(), "was restarted or stopped");
    assertContains(blocker.remedy().toString(), "do not start, stop or reset replication here");
  }

  /** The former ACTIVE server is destroyed, so only an operator can end the wait. */
  @Test
  void forcedTakeoverAcceptsLostRelayLog() {
    loseActiveSiteAndRelayLog();
    assertEndsWith(
        blocker(PromotionBlocker.Kind.RELAY_LOG_AT_RISK).remedy().toString(),
        "mpp takeover " + SERVICE + " --force --at a");
    assertContains(forceTakeover(), "at risk: unknown");
    assertTrue(claimsAfterPoll(restartedReplica()), this::lastDecision);
  }

  /** The operator did not accept losing the writes that B acknowledged after it returned. */
  @Test
  void cancelsForcedTakeoverWhenHolderRenews() {
    loseActiveSiteAndRelayLog();
    forceTakeover();
    commands.clear();
    renewAsB();
    commands.clear();
    nowNanos += 20_000 * MS;
    assertFalse(claimsAfterPoll(restartedReplica()), "it accepted writes and failed again");
  }

  /** B returns with the missing data before the takeover has happened. */
  @Test
  void cancelsForcedTakeoverWhenLostSiteReturns() {
    loseActiveSiteAndRelayLog();
    forceTakeover();
    assertTrue(claimsAfterPoll(restartedReplica()), "no approval was given yet");

    nowNanos += MS;
    receiveViewOfB(false, ServerState.STANDBY, replica().acknowledging());
    assertContains(journalReasons(), B_IS_BACK);
    assertFalse(claimsAfterPoll(restartedReplica()), this::lastDecision);

    commands.clear();
    forceTakeover();
    assertTrue(claimsAfterPoll(restartedReplica()), "only its MPP was back");
  }

  /** In this pair, the peer's node runs on a different host from its destroyed server. */
  @Test
  void allowsForcedTakeoverWhenOnlyPeerServerIsLost() {
    loseActiveSiteAndRelayLog();
    setPairState(true, true, false, Map.of());
    forceTakeover();
    assertNo(SiteCommand.ForceTakeover.class, "the other site is asked");
    assertTrue(claimsAfterPoll(restartedReplica()), this::lastDecision);
  }

  /** In pair mode, the command applies only to an unreachable peer. */
  @Test
  void cancelsForcedTakeoverWhenPairPeerReconnects() {
    loseActiveSiteAndRelayLog();
    setPairState(false, false, true, Map.of(SERVICE, "silent"));
    forceTakeover();
    assertEquals(1, take(SiteCommand.ForceTakeover.class).size());

    setPairState(true, true, false, Map.of());
    assertFalse(claimsAfterPoll(restartedReplica()), this::lastDecision);
    assertContains(journalReasons(), B_IS_BACK);
  }

  /** The peer may hold the lease and continue alone while its protocol messages are lost. */
  @Test
  void refusesTakeoverWhenReachablePeerIgnoresLeaseProtocol() {
    loseActiveSiteAndRelayLog();
    setPairState(true, false, false, Map.of());
    assertContains(forceTakeover(), "the other site is running but does not answer");
    assertFalse(claimsAfterPoll(restartedReplica()), this::lastDecision);

    setPairState(true, true, false, Map.of());
    forceTakeover();
    commands.clear();
    setPairState(true, false, false, Map.of());
    assertFalse(claimsAfterPoll(restartedReplica()), "since then it may have taken the role");
    assertContains(journalReasons(), "the command no longer applies");
  }

  /** In pair mode, a destroyed site cannot resume the service. */
  @Test
  void onlyForcedTakeoverOverridesPause() {
    loseActiveSite();
    apply(new LeaseCommand.Pause(nextOriginOfB(), SERVICE, true, "bob", "firmware"));
    setPairState(false, false, true, Map.of());
    commands.clear();
    assertFalse(claimsAfterPoll(inSyncReplica()), "it is paused");
    assertBlocked(PromotionBlocker.Kind.PAUSED, true);

    assertContains(forceTakeover(), "and cancels the pause set by bob");
    assertTrue(claimsAfterPoll(inSyncReplica()), this::lastDecision);
  }

  @Test
  void refusesTakeoverBeforeFirstPeerContact() {
    loseActiveSiteAndRelayLog();
    dispatch(
        new SiteEvent.PairChanged(
            new PairSnapshot(false, false, true, Map.of(), false, Set.of(), false)));
    assertContains(forceTakeover(), "has never synchronized with the other site");
  }

  @Test
  void refusesTakeoverBeforeLeaseExpires() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    assertContains(
        forceTakeover(), "b holds the lease", "retry in a few seconds, when its lease has expired");
  }

  /** The claim is still pending when the first command's one-minute validity is nearly over. */
  @Test
  void repeatedTakeoverGetsNewDeadline() {
    loseActiveSiteAndRelayLog();
    forceTakeover();
    nowNanos += 55_000 * MS;
    commands.clear();
    assertContains(forceTakeover(), "a claims");
    nowNanos += 30_000 * MS;
    assertTrue(claimsAfterPoll(restartedReplica()), this::lastDecision);
  }

  /** The relay log ID therefore survives a restart of this node. */
  @Test
  void leaseStoreRecordsInSyncRelayLog() {
    assertEquals(RelayLogId.UNKNOWN, leaseEntry().relayLog());
    loseActiveSite();
    assertEquals(IN_SYNC_RELAY_LOG, leaseEntry().relayLog());
    setInSyncSitesAsB(B);
    assertEquals(RelayLogId.UNKNOWN, leaseEntry().relayLog());
  }

  @Test
  void doesNotPromoteFilteredOrDelayedReplica() {
    loseActiveSite();
    assertFalse(claimsAfterPoll(inSyncReplica().withReplicationFilter(FILTER)));
    assertContains(incompleteDataReason(), FILTER);
    assertFalse(claimsAfterPoll(inSyncReplica().withDelay(300)));
    assertTrue(
        view().blockers().stream()
            .anyMatch(g -> g.description().contains("replication delay of 300 s")));
  }

  @Test
  void keepsMissingRowsRiskAfterFilterIsRemoved() {
    loseActiveSite();
    assertFalse(claimsAfterPoll(inSyncReplica().withReplicationFilter(FILTER)));
    assertFalse(claimsAfterPoll(inSyncReplica()), "its rows did not come back");
    assertContains(
        incompleteDataReason(),
        "may not have applied every replicated transaction unchanged (" + FILTER + ")");
    recover(FIRST_SERVER, DataDeclaration.COMPLETE);
    assertTrue(claimsAfterPoll(inSyncReplica()), this::lastDecision);
  }

  @Test
  void recoverWithoutDeclarationKeepsMissingRowsRisk() {
    loseActiveSite();
    assertFalse(claimsAfterPoll(inSyncReplica().withReplicationFilter(FILTER)));
    assertFalse(claimsAfterPoll(inSyncReplica()));
    recover(FIRST_SERVER, DataDeclaration.NONE);
    assertContains(commands.toString(), "may still be missing rows", "--data-complete");
    assertNo(MarkRepaired.class);
    repeat(3, () -> assertFalse(claimsAfterPoll(inSyncReplica()), this::lastDecision));
    assertContains(incompleteDataReason(), FILTER);
  }

  @ParameterizedTest
  @EnumSource(
      names = {"FILTERING_CHANGES", "FORCED_RECOVERY", "BINLOG_GAP", "GTID_STRICT_MODE_OFF"})
  void refusesDeclarationUntilTheSettingIsRemoved(ConsistencyRisk risk) {
    becomeStandby(inSyncReplica().withRisk(risk));
    var declaration =
        new OperatorRecover(
            SERVICE, Optional.of(FIRST_SERVER), false, DataDeclaration.COMPLETE, "ann", "");
    dispatch(declaration);
    assertContains(commands.toString(), "the cause of the risk is still in effect");
    poll(inSyncReplica());
    assertTrue(hasConsistencyRisk());
    dispatch(declaration);
    poll(inSyncReplica());
    assertFalse(hasConsistencyRisk());
  }

  @Test
  void keepsMissingRowsRiskAcrossNodeRestart() {
    dispatch(new ServerStateRestored(SERVICE, FIRST_SERVER, MISSING_ROWS_STATE));
    loseActiveSite();
    assertFalse(claimsAfterPoll(inSyncReplica()), "its rows did not come back");
    assertContains(incompleteDataReason(), FILTER);
  }

  @Test
  void persistsMissingRowsRiskUntilRecover() {
    becomeStandby(inSyncReplica().withReplicationFilter(FILTER));
    assertTrue(
        commands.contains(new PersistServerState(SERVICE, FIRST_SERVER, MISSING_ROWS_STATE)),
        commands::toString);
    poll(inSyncReplica());
    recover(FIRST_SERVER, DataDeclaration.COMPLETE);
    assertTrue(
        commands.contains(
            new PersistServerState(SERVICE, FIRST_SERVER, PersistentServerState.EMPTY)),
        commands::toString);
    assertTrue(commands.contains(new MarkRepaired(SERVICE, FIRST_SERVER)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clearsPreparedTransactionRiskAutomaticallyOnlyInSameProcess(boolean restarted) {
    becomeStandby(inSyncReplica().withRisk(ConsistencyRisk.RECOVERED_XA));
    if (restarted) {
      PersistentServerState persisted = takeLast(PersistServerState.class).state();
      start(FIRST_SERVER);
      dispatch(new ServerStateRestored(SERVICE, FIRST_SERVER, persisted));
    }
    becomeStandby(inSyncReplica());
    assertEquals(restarted, hasConsistencyRisk());
    recover(FIRST_SERVER, DataDeclaration.COMPLETE);
    assertEquals(restarted, commands.contains(new MarkRepaired(SERVICE, FIRST_SERVER)));
    poll(inSyncReplica());
    assertFalse(hasConsistencyRisk());
  }

  private boolean hasConsistencyRisk() {
    return !view().servers().getFirst().facts().orElseThrow().integrity().risks().isEmpty();
  }

  @Test
  void reportsMissingRowsForReturningServerWithRisk() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    refusePolls(FIRST_SERVER, 4);
    repeat(12, () -> poll(inSyncReplica().withRisk(ConsistencyRisk.GTID_REUSE)));
    assertTrue(state().isFailed());
    assertEquals(
        FaultCode.DATA_INCONSISTENT, SiteDiagnosis.ofPool(A, view(), false).getFirst().code());
  }

  @Test
  void recoverResetsDetectionOnlyForReportedRiskOrReseed() {
    becomeStandby(inSyncReplica());
    recover(FIRST_SERVER, DataDeclaration.COMPLETE);
    assertNo(MarkRepaired.class);
    assertFalse(commands.toString().contains("relies on your confirmation"));
    recover(FIRST_SERVER, DataDeclaration.RESEEDED);
    assertTrue(commands.contains(new MarkRepaired(SERVICE, FIRST_SERVER)));
    assertContains(
        commands.toString(),
        "relies on your confirmation: if it is promoted, any missing rows are lost");
  }

  @Test
  void refusedRecoverKeepsRisk() {
    becomeStandby(inSyncReplica().withReplicationFilter(FILTER));
    overrideState(FIRST_SERVER, ServerState.FAILED_ONLINE);
    recover(FIRST_SERVER, DataDeclaration.RESEEDED);
    assertContains(commands.toString(), "by an override");
    assertFalse(
        commands.contains(
            new PersistServerState(SERVICE, FIRST_SERVER, PersistentServerState.EMPTY)));
    assertNo(MarkRepaired.class);
  }

  /**
   * The standby was made writable manually. This server returned and received those writes, which
   * its SQL thread rejects.
   */
  @Test
  void promotesLastActiveServerDespiteUnappliedRelayLog() {
    FactsBuilder back = replica().with(RelayLogId.parse("1700000060/7/8"));
    becomeStandby(inSyncReplica());
    makeActive(FORMER_A, IN_SYNC_RELAY_LOG, A, B);
    pollAfter(20_000, back);
    commit();
    pollAfter(1, back);
    String refused = "received but not applied: 0-2-9..0-2-11; out of order";
    completePrepare(takeFirst(PreparePromotion.class), false, "0-1-10", refused);
    commit();
    tick();
    assertEquals(1, take(SiteCommand.MakeWritable.class).size(), this::lastDecision);
  }

  @Test
  void showsReplicationFilterInStatus() {
    becomeStandby(inSyncReplica().withReplicationFilter(FILTER));
    assertContains(serverMessage(), FILTER);
  }

  // Tests in which this site is ACTIVE

  /** Settings that would let the ACTIVE server fall back to asynchronous replication on its own. */
  private String unsafeSettings = "";

  private boolean semiSyncEnabled = true;

  private int waitingCommits;

  private int semiSyncClients = 1;

  private FactsBuilder activeFacts(String executed) {
    var semiSync =
        SemiSyncStatusBuilder.builder()
            .sourceEnabled(semiSyncEnabled)
            .clients(semiSyncClients)
            .waitingSessions(waitingCommits)
            .operational(semiSyncEnabled)
            .replicaEnabled(true)
            .acknowledging(true)
            .unsafeSettings(unsafeSettings)
            .build();
    return writable(executed).with(semiSync);
  }

  /** Advances time, reports both servers' state and commits all proposals. */
  private void pollBothSites(long millis, String active, FactsBuilder standby) {
    nowNanos += millis * MS;
    receiveViewOfB(true, ServerState.STANDBY, standby.from(FIRST_SERVER).acknowledging());
    receiveViewOfWitness();
    poll(activeFacts(active));
    commit();
  }

  /** Runs polling rounds of 300 ms and completes any semi-sync commands. */
  private void runRounds(int times, String active, FactsBuilder standby) {
    for (int i = 0; i < times; i++) {
      pollBothSites(300, active, standby);
      completeAll(SiteCommand.SetSemiSync.class);
    }
  }

  /** Runs polling rounds and asserts the in-sync set after each one. */
  private void assertInSyncSetStays(Set<SiteId> inSync, int times, FactsBuilder standby) {
    for (int i = 0; i < times; i++) {
      runRounds(1, "0-1-10", standby);
      assertEquals(inSync, leaseEntry().inSyncSites(), "round " + i);
    }
  }

  private void becomeActiveWithStandbyInSync() {
    becomeActive();
    runRounds(12, "0-1-10", inSyncReplica());
    assertInSync(A, B);
    assertEquals(IN_SYNC_RELAY_LOG, leaseEntry().relayLog());
  }

  @Test
  void readmitsRestartedReplicaOnlyAfterCatchUp() {
    becomeActiveWithStandbyInSync();
    runRounds(1, "0-1-20", replica("0-1-15").with(RESET_RELAY_LOG));
    assertEquals(Set.of(A), leaseEntry().inSyncSites(), "it may lack what it acknowledged");
    runRounds(12, "0-1-20", replica("0-1-15").with(RESET_RELAY_LOG));
    assertEquals(Set.of(A), leaseEntry().inSyncSites(), "it lacks 16 to 20");
    runRounds(12, "0-1-20", replica("0-1-20").with(RESET_RELAY_LOG));
    assertInSync(A, B);
    assertEquals(RESET_RELAY_LOG, leaseEntry().relayLog());
  }

  @Test
  void onlyUpdatesRelayLogIdWhenOneThreadRestarts() {
    RelayLogId next = RelayLogId.parse("1700000000/7/6");
    becomeActiveWithStandbyInSync();
    assertInSyncSetStays(Set.of(A, B), 110, replica().with(next));
    assertEquals(next, leaseEntry().relayLog());
  }

  @Test
  void resetsUnsafeSemiSyncSettings() {
    becomeActiveWithStandbyInSync();
    unsafeSettings = "rpl_semi_sync_master_timeout=1000";
    runRounds(1, "0-1-10", inSyncReplica());
    assertEquals(Set.of(A), leaseEntry().inSyncSites(), "before it loses something");

    boolean off = false;
    for (int i = 0; i < 12 && !off; i++) {
      pollAfter(300, activeFacts("0-1-10"));
      off = take(SiteCommand.SetSemiSync.class).stream().anyMatch(c -> !c.isEnabling());
    }
    assertTrue(off, "off, and then on as MPP has it");
  }

  /** The standby is connected but never sends ACKs, so each attempt blocks commits for seconds. */
  @Test
  void backsOffAfterRepeatedSemiSyncStalls() {
    becomeActiveWithStandbyInSync();
    List<Long> pauses = new ArrayList<>();
    long off = nowNanos;
    while (pauses.size() < 4) {
      waitingCommits = semiSyncEnabled ? 3 : 0;
      pollBothSites(300, "0-1-10", inSyncReplica());
      for (SiteCommand.SetSemiSync c : take(SiteCommand.SetSemiSync.class)) {
        complete(c);
        if (semiSyncEnabled && !c.isEnabling()) {
          off = nowNanos;
        } else if (!semiSyncEnabled && c.isEnabling()) {
          pauses.add((nowNanos - off) / 1_000_000_000L);
        }
        semiSyncEnabled = c.isEnabling();
      }
    }
    assertTrue(pauses.get(0) < 3, "once is no pattern: " + pauses);
    assertTrue(pauses.get(1) >= 6 && pauses.get(2) >= 12 && pauses.get(3) >= 24, pauses.toString());
  }

  /** The replica's packets are dropped, but it reports a connection until its own timeout. */
  @Test
  void reenablesSemiSyncOnlyAfterReplicaHasReleasedCommits() {
    becomeActiveWithStandbyInSync();
    for (int i = 0; i < 100; i++) {
      waitingCommits = semiSyncEnabled ? 3 : 0;
      pollBothSites(300, "0-1-11", inSyncReplica());
      for (SiteCommand.SetSemiSync c : take(SiteCommand.SetSemiSync.class)) {
        assertFalse(c.isEnabling(), "round " + i);
        complete(c);
        semiSyncEnabled = false;
      }
    }
    assertFalse(semiSyncEnabled);
    pollBothSites(300, "0-1-11", replica("0-1-11").with(IN_SYNC_RELAY_LOG));
    assertTrue(takeLast(SiteCommand.SetSemiSync.class).isEnabling());
  }

  private void crashServer() {
    for (int i = 0; i < 20; i++) {
      nowNanos += 1000 * MS;
      refusePolls(FIRST_SERVER, 1);
      completePendingFences(true);
      commit();
    }
    commands.clear();
  }

  /**
   * Asserts that for 20 s the site neither claims the lease nor promotes a server with these GTIDs.
   */
  private void assertNotPromotedWith(String executed) {
    for (int i = 0; i < 20; i++) {
      assertFalse(claimsAfterPoll(stopped(executed)), "second " + i);
      completePendingFences(true);
      commit();
      assertNo(PreparePromotion.class, "second " + i);
    }
  }

  /** The crash lost the promotion's transaction, which had skipped a million sequence numbers. */
  @Test
  void reclaimsWhenCrashLostOnlyGtidJump() {
    becomeActive();
    pollAfter(300, activeFacts("0-1-1000011").gap("0-1000011>1-10"));
    commit();
    crashServer();
    boolean claims = false;
    for (int i = 0; i < 20 && !claims; i++) {
      claims = claimsAfterPoll(stopped());
      completePendingFences(true);
    }
    assertTrue(claims, this::lastDecision);
  }

  /** The only complete server lost its disk and was restored from a backup. */
  @Test
  void doesNotPromoteRestoredBackup() {
    start(ControllerFixture::shortHoldDown, FIRST_SERVER);
    becomeActive();
    runRounds(1, "0-1-50000", inSyncReplica());
    assertInSync(A);
    crashServer();
    for (int i = 0; i < 20; i++) {
      pollAfter(1000, stopped("0-1-40000"));
      completePendingFences(true);
      commit();
      assertNo(PreparePromotion.class, "second " + i);
    }
    assertContains(incompleteDataReason(), OLDER_COPY_MESSAGE);
    assertTrue(claimsAfterPoll(stopped("0-1-49990")), "a crash took ten commits with it");
  }

  /** Simulates last night's backup of a database with few writes. */
  @Test
  void doesNotPromoteBackupMissingFewTransactions() {
    start(ControllerFixture::shortHoldDown, FIRST_SERVER);
    becomeActive();
    for (int i = 0; i < 200; i++) {
      runRounds(1, "0-1-" + (1_000 + i), inSyncReplica());
    }
    crashServer();
    assertNotPromotedWith("0-1-900");
    assertContains(incompleteDataReason(), "transactions that it had when it was ACTIVE");
    assertTrue(claimsAfterPoll(stopped("0-1-1150")), "a crash took the last seconds");
  }

  /** New transactions reuse GTIDs that the standby already has, so the positions appear equal. */
  @Test
  void flagsStandbyWhenActiveBinlogWasReset() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    for (String executed : List.of("0-1-10", "0-1-9", "0-1-10", "0-1-3", "0-1-12")) {
      nowNanos += 1000 * MS;
      receiveViewOfB(true, ServerState.ACTIVE, writable(executed));
      poll(inSyncReplica());
    }
    assertContains(serverMessage(), "was reset, so GTIDs are being reused");
    assertFalse(take(PersistServerState.class).isEmpty(), "over a restart of MPP, too");
  }

  /** After the ACTIVE server restarts, the positions match but the rows do not. */
  @Test
  void flagsStandbyWhenActiveBinlogWasOff() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    FactsBuilder healthy = writable("0-1-10");
    for (FactsBuilder facts :
        List.of(healthy, writable("0-1-10").withBinlogOff(), healthy, healthy)) {
      nowNanos += 1000 * MS;
      receiveViewOfB(true, ServerState.ACTIVE, facts);
      poll(inSyncReplica());
    }
    assertContains(serverMessage(), "omitted writes (disabled after an error)");
  }

  /** A restart removes the filter but does not replicate the omitted writes. */
  @Test
  void flagsStandbyWhenActiveBinlogWasFiltered() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    for (String filter : List.of("binlog_ignore_db=a", "", "")) {
      nowNanos += 1000 * MS;
      receiveViewOfB(true, ServerState.ACTIVE, writable("0-1-10").withBinlogFilter(filter));
      poll(inSyncReplica());
    }
    assertContains(serverMessage(), "omitted writes (binlog_ignore_db=a)");
  }

  @Test
  void flagsReplicaOfStandbyWithBinlogFilter() {
    start(FIRST_SERVER, SECOND_SERVER);
    poll(SECOND_SERVER, replica().from(FIRST_SERVER));
    poll(replica().withBinlogFilter("binlog_ignore_db=a"));
    PersistServerState persisted = takeFirst(PersistServerState.class);
    assertEquals(SECOND_SERVER, persisted.server());
    assertEquals(Set.of(ConsistencyRisk.SKIPPED_CHANGES), persisted.state().risks().keySet());
  }

  /** In this three-site chain, the witness stands in for the ACTIVE site. */
  @Test
  void flagsReplicaOfFilteredRemoteStandby() {
    becomeStandby(replica().from(REMOTE_SERVER));
    makeActive(new CommandOrigin(W, "w1", 1));
    receiveViewOfB(
        false, ServerState.STANDBY, replica().from(THIRD_SERVER).withReplicationFilter(FILTER));
    poll(replica().from(THIRD_SERVER));
    receiveViewOfB(
        false, ServerState.STANDBY, replica().from(FIRST_SERVER).withReplicationFilter(FILTER));
    poll(replica().from(THIRD_SERVER));
    poll(replica().from(REMOTE_SERVER));
    assertNo(PersistServerState.class, "it follows another server, or is the source of that one");

    receiveViewOfB(
        false, ServerState.STANDBY, replica().from(THIRD_SERVER).withReplicationFilter(FILTER));
    poll(replica().from(REMOTE_SERVER));
    assertEquals(
        Set.of(ConsistencyRisk.SKIPPED_CHANGES),
        takeFirst(PersistServerState.class).state().risks().keySet());
  }

  /** The standby's node was down until the ACTIVE server had restarted, and the GTIDs match. */
  @Test
  void activeSiteRetainsRiskUntilStandbyReportsIt() {
    becomeActiveWithStandbyInSync();
    nowNanos += 300 * MS;
    poll(activeFacts("0-1-10").withBinlogOff());
    commit();
    assertInSync(A);
    assertEquals(
        List.of(REMOTE_SERVER),
        take(PersistServerState.class).getLast().state().unnotifiedServers());
    assertInSyncSetStays(Set.of(A), 40, inSyncReplica());

    FactsBuilder atRisk = inSyncReplica().withRisk(ConsistencyRisk.GTID_REUSE);
    runRounds(1, "0-1-10", atRisk);
    assertEquals(List.of(), take(PersistServerState.class).getLast().state().unnotifiedServers());
    runRounds(40, "0-1-10", inSyncReplica()); // The standby has been reseeded.
    assertInSync(A, B);
  }

  /** The peer node's data directory was lost or restored. */
  @Test
  void retainsRiskThatPeerForgotOnRestart() {
    becomeActiveWithStandbyInSync();
    runRounds(3, "0-1-10", inSyncReplica().withRisk(ConsistencyRisk.SKIPPED_CHANGES));
    incarnationOfB++;
    assertInSyncSetStays(Set.of(A), 40, inSyncReplica());
    assertEquals(
        List.of(REMOTE_SERVER),
        take(PersistServerState.class).getLast().state().unnotifiedServers());
    runRounds(1, "0-1-10", inSyncReplica().withRisk(ConsistencyRisk.GTID_REUSE));
    runRounds(40, "0-1-10", inSyncReplica()); // An operator ran mpp recover.
    assertInSync(A, B);
    incarnationOfB++;
    assertInSyncSetStays(Set.of(A, B), 5, inSyncReplica());
  }

  @Test
  void keepsUnnotifiedReplicasAcrossNodeRestart() {
    dispatch(
        new ServerStateRestored(
            SERVICE,
            FIRST_SERVER,
            PersistentServerState.EMPTY.withUnnotifiedServers(List.of(REMOTE_SERVER))));
    becomeActive();
    assertInSyncSetStays(Set.of(A), 40, inSyncReplica());
  }

  /**
   * An administrator reset the binary logs, which had filled the disk while the standby was down.
   */
  @Test
  void detectsBinlogResetWhileStandbyIsDown() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    for (String executed : List.of("0-1-10", "0-1-10", "0-1-3", "0-1-12")) {
      nowNanos += 1000 * MS;
      receiveViewOfB(true, ServerState.ACTIVE, writable(executed));
      refusePolls(FIRST_SERVER, 1);
    }
    var shown = view().servers().getFirst().facts().orElseThrow().integrity().risks();
    assertEquals(
        Set.of(ConsistencyRisk.GTID_REUSE), shown.keySet(), "to the site's other instance");
    poll(inSyncReplica());
    PersistentServerState lacks = takeFirst(PersistServerState.class).state();
    assertTrue(lacks.risks().containsKey(ConsistencyRisk.GTID_REUSE), lacks::toString);
  }

  @Test
  void reportsNoLossWhenFencedServerCrashes() {
    fenceAndReleaseAtB();
    receiveViewOfCrashedServerAtB(stopped("0-1-10"));
    assertContains(forceTakeover(), "was confirmed fenced");
  }

  /**
   * The server may have committed between its second promotion and its crash, without being polled.
   */
  @Test
  void reportsUnknownLossWhenServerCrashesDuringItsNextPromotion() {
    fenceAndReleaseAtB();
    claim(nextOriginOfB());
    nowNanos += 100 * MS;
    receiveViewOfB(true, ServerState.STANDBY, stopped("0-1-10"));
    nowNanos += 100 * MS;
    release(nextOriginOfB());
    nowNanos += 100 * MS;
    receiveViewOfCrashedServerAtB(stopped("0-1-10"));
    assertContains(forceTakeover(), "any later commits are unknown");
  }

  /** Lets B serve without an in-sync replica and step down at a position that this site has. */
  private void fenceAndReleaseAtB() {
    becomeStandby(replica("0-1-10").acknowledging());
    makeActive(nextOriginOfB(), B);
    nowNanos += 100 * MS;
    receiveViewOfB(true, ServerState.ACTIVE, writable("0-1-10"));
    receiveViewOfB(true, ServerState.STANDBY, stopped("0-1-10"));
    release(nextOriginOfB());
    nowNanos += 100 * MS;
  }

  @Test
  void reportsLossWhenOperatorPromotesBackup() {
    start(ControllerFixture::shortHoldDown, FIRST_SERVER);
    becomeActive();
    runRounds(1, "0-1-50000", inSyncReplica());
    crashServer();
    assertNotPromotedWith("0-1-40000");
    commands.clear();
    assertContains(forceTakeover(), "(10000 transactions): ACTIVE");

    List<PreparePromotion> prepare = List.of();
    for (int i = 0; i < 20 && prepare.isEmpty(); i++) {
      pollAfter(1000, stopped("0-1-40000"));
      completePendingFences(true);
      commit();
      prepare = take(PreparePromotion.class);
    }
    completePrepare(prepare.getFirst(), true, "0-1-40000", "");
    assertEquals("10000 transactions", only(journal("at-risk")).to());
  }

  /**
   * Asserts that a restored backup is not promoted after the lease of the previous process, the
   * only in-sync site, has expired.
   */
  private void assertBackupNotPromotedAfterNodeRestart() {
    makeActive(FORMER_A, A);
    commands.clear();
    nowNanos += 20_000 * MS;
    repeat(20, () -> assertFalse(claimsAfterPoll(stopped("0-1-40000")), this::lastDecision));
    assertContains(incompleteDataReason(), OLDER_COPY_MESSAGE);
  }

  /** The restarted node knows the server's former GTIDs from its disk. */
  @Test
  void doesNotPromoteBackupAfterNodeRestart() {
    dispatch(new ServerStateRestored(SERVICE, FIRST_SERVER, FORMER_ACTIVE_STATE));
    becomeStandby(stopped("0-1-40000"));
    assertBackupNotPromotedAfterNodeRestart();
    assertTrue(claimsAfterPoll(stopped("0-1-49990")), "a crash took ten commits with it");
  }

  /** Until the node catches up, its lease store names an earlier ACTIVE site. */
  @Test
  void doesNotPromoteBackupAfterStartingWithStaleLeaseStore() {
    dispatch(new ServerStateRestored(SERVICE, FIRST_SERVER, FORMER_ACTIVE_STATE));
    CommandOrigin b = new CommandOrigin(B, "b0", 1);
    leaseState = LeaseStoreState.EMPTY.apply(new LeaseCommand.Claim(b, SERVICE, 0, 0)).state();
    leaseState = leaseState.apply(new LeaseCommand.ConfirmActive(b, SERVICE, 1)).state();
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
    receiveViewOfB(
        true, ServerState.STANDBY, replica("0-1-45000").with(IN_SYNC_RELAY_LOG).acknowledging());
    tick();
    assertBackupNotPromotedAfterNodeRestart();
  }

  /** After a planned restart, the new process inherits the lease and defers its decision. */
  @Test
  void doesNotPromoteBackupWithInheritedLease() {
    becomeActive();
    PoolConfig pool = settings.service(SERVICE).pool();
    InheritedLease inherited =
        InheritedLease.of(
            leaseEntry().epoch(), 10_000 * MS, pool, controller.pool(SERVICE).servers());
    CheckpointTracker board = new CheckpointTracker(List.of(), true);
    controller =
        new SiteController(settings, board, Map.of(), Map.of(SERVICE, inherited), nowNanos);

    dispatch(
        new ServerStateRestored(
            SERVICE, FIRST_SERVER, FORMER_ACTIVE_STATE.withRisks(MISSING_ROWS_STATE.risks(), "")));
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
    repeat(40, () -> pollAfter(1000, stopped("0-1-40000")));
    assertContains(incompleteDataReason(), OLDER_COPY_MESSAGE);
    assertContains(serverMessage(), FILTER);
    assertNo(PreparePromotion.class);
  }

  @Test
  void releasesInheritedLeaseWhenServerStaysUnreachable() {
    restartKeepingLease();
    long lasted = timeOutPollsUntilLeaseReleased();
    assertEquals(Optional.empty(), leaseEntry().holder(), this::lastDecision);
    assertTrue(lasted > 10_000 * MS, "its dead-man does without the lock for so long");
  }

  @Test
  void keepsInheritedLeaseWhenUnreachableServerLacksMppSchema() {
    restartKeepingLease();
    repeat(
        3,
        () -> {
          tick(100);
          commit();
        });
    dispatch(
        new SiteEvent.PollFailed(
            SERVICE, FIRST_SERVER, PollFailure.MISSING_PRIVILEGES, "no procedure", 0));
    timeOutPollsUntilLeaseReleased();
    assertEquals(Optional.of(A), leaseEntry().holder(), this::lastDecision);
    assertContains(
        blocker(PromotionBlocker.Kind.FENCE_FAILED).remedy().toString(), "--state FAILED_OFFLINE");
  }

  @Test
  void keepsLeaseWhenServerDeclaredOfflineStillResponds() {
    becomeActive();
    ServerOverride off = ServerOverride.parse("state", "FAILED_OFFLINE");
    dispatch(
        new SiteEvent.PollFailed(
            SERVICE, FIRST_SERVER, PollFailure.MISSING_PRIVILEGES, "no procedure", 0));
    dispatch(
        OperatorOverrideBuilder.builder()
            .service(SERVICE)
            .server(FIRST_SERVER)
            .override(off)
            .requestedBy("ann")
            .reason("")
            .build());
    for (int i = 0; i < 100; i++) {
      nowNanos += 200 * MS;
      dispatch(
          new SiteEvent.PollFailed(
              SERVICE, FIRST_SERVER, PollFailure.MISSING_PRIVILEGES, "no procedure", 0));
      completePendingFences(false);
      commit();
    }
    assertEquals(Optional.of(A), leaseEntry().holder(), this::lastDecision);
  }

  @Test
  void distrustsDeadManSwitchAfterSchemaLoss() {
    becomeActive();
    dispatch(
        new SiteEvent.PollFailed(
            SERVICE, FIRST_SERVER, PollFailure.MISSING_PRIVILEGES, "no procedure", 0));
    dispatch(
        new SiteEvent.PollFailed(SERVICE, FIRST_SERVER, PollFailure.QUERY_FAILED, "any error", 0));
    timeOutPollsUntilLeaseReleased();
    assertEquals(Optional.of(A), leaseEntry().holder(), this::lastDecision);
    assertContains(
        blocker(PromotionBlocker.Kind.FENCE_FAILED).remedy().toString(), "--state FAILED_OFFLINE");
  }

  @Test
  void resumesPendingFenceAfterPlannedRestart() {
    start(FIRST_SERVER, SECOND_SERVER);
    restartKeepingLease(
        new ServerStateRestored(
            SERVICE, SECOND_SERVER, PersistentServerState.EMPTY.withFencePending(true)));
    advanceWithRenewals(300);
    var fence = takeLast(SiteCommand.FenceServer.class);
    assertEquals(SECOND_SERVER, fence.server());
    assertEquals(ServerState.ACTIVE, state());
    complete(fence);
    tick();
    assertTrue(
        commands.contains(
            new PersistServerState(SERVICE, SECOND_SERVER, PersistentServerState.EMPTY)),
        commands::toString);
  }

  @Test
  void unfencedWritableServerBlocksRestartAndLeaseRelease() {
    start(FIRST_SERVER, SECOND_SERVER);
    restartKeepingLease(
        new ServerStateRestored(
            SERVICE, SECOND_SERVER, PersistentServerState.EMPTY.withFencePending(true)));
    advanceWithRenewals(300);
    poll(FactsBuilder.writable());
    poll(SECOND_SERVER, FactsBuilder.writable());
    timeOutPolls(SECOND_SERVER, 4);
    advanceWithRenewals(5000);
    var restart = new SiteEvent.OperatorRestart(10_000 * MS, false, "ann", "again");
    assertContains(sendOperatorCommand(restart).toLine(), SECOND_SERVER + " is being fenced");
    timeOutPollsUntilLeaseReleased();
    assertEquals(Optional.of(A), leaseEntry().holder(), this::lastDecision);
  }

  private void restartKeepingLease(ServerStateRestored... disk) {
    becomeActive();
    dispatch(new SiteEvent.OperatorRestart(10_000 * MS, false, "ann", "upgrade"));
    commit();
    incarnation = "a2";
    settings = settings("", settings.members(), settings.services());
    PoolConfig pool = settings.service(SERVICE).pool();
    InheritedLease inherited =
        InheritedLease.of(
            leaseEntry().epoch(), 10_000 * MS, pool, controller.pool(SERVICE).servers());
    CheckpointTracker board = new CheckpointTracker(List.of(), true);
    controller =
        new SiteController(settings, board, Map.of(), Map.of(SERVICE, inherited), nowNanos);
    List.of(disk).forEach(this::dispatch);
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
  }

  /** Fails polls and fences for up to a minute and returns the elapsed nanoseconds. */
  private long timeOutPollsUntilLeaseReleased() {
    long began = nowNanos;
    while (leaseEntry().holder().isPresent() && nowNanos - began < 60_000 * MS) {
      nowNanos += 200 * MS;
      timeOutPolls(FIRST_SERVER, 1);
      completePendingFences(false);
      commit();
    }
    return nowNanos - began;
  }

  @Test
  void persistsActiveGtidsEveryMinuteUntilAnotherSiteIsActive() {
    becomeActive();
    for (int i = 0; i < 130; i++) {
      pollBothSites(1000, "0-1-" + (1000 + i), inSyncReplica());
    }
    List<PersistServerState> persisted = take(PersistServerState.class);
    // Three positions, and the commit audit before and after its first verified interval.
    assertEquals(5, persisted.size(), persisted::toString);
    GtidSet last = persisted.getLast().state().lastActivePosition().orElseThrow();
    assertTrue(last.contains(GtidSet.parse("0-1-1050")), last::toString);

    crashServer();
    nowNanos += 20_000 * MS;
    makeActive(nextOriginOfB());
    tick();
    assertEquals(
        List.of(
            new PersistServerState(
                SERVICE,
                FIRST_SERVER,
                PersistentServerState.EMPTY.withLosses(persisted.getLast().state().losses()))),
        take(PersistServerState.class));
  }

  /** An example is a reporting replica that was given the same semi-sync settings. */
  @Test
  void shrinksInSyncSetWhileUnknownReplicaSendsAcks() {
    becomeActiveWithStandbyInSync();
    semiSyncClients = 2;
    runRounds(1, "0-1-10", inSyncReplica());
    assertInSync(A);
    assertFalse(
        serverMessage().contains("unexpected replica"), "a session that ended may be counted yet");
    assertInSyncSetStays(Set.of(A), 40, inSyncReplica());
    assertContains(serverMessage(), "1 unexpected replica sends");
    assertEquals(HealthCause.Kind.UNEXPECTED_ACK, view().servers().getFirst().cause().kind());

    semiSyncClients = 1;
    runRounds(32, "0-1-10", inSyncReplica());
    assertInSync(A, B);
  }

  /** The removal is committed only after both problems have ended. */
  @Test
  void discardsCatchUpTargetThatPredatesUnreliableAcks() {
    becomeActiveWithStandbyInSync();
    unsafeSettings = "rpl_semi_sync_master_wait_no_slave=OFF";
    for (int round = 0; round < 40; round++) {
      semiSyncClients = round == 0 ? 2 : 1;
      nowNanos += 300 * MS;
      receiveViewOfB(true, ServerState.STANDBY, inSyncReplica().acknowledging());
      receiveViewOfWitness();
      poll(activeFacts("0-1-20"));
      takeProposals(LeaseCommand.Renew.class).forEach(this::apply);
    }
    unsafeSettings = "";
    runRounds(40, "0-1-20", inSyncReplica());
    assertEquals(Set.of(A), leaseEntry().inSyncSites(), "it lacks 11 to 20");
    runRounds(12, "0-1-20", replica("0-1-20").with(IN_SYNC_RELAY_LOG));
    assertInSync(A, B);
  }

  /** In a partitioned pair, the updated in-sync set reaches the peer late. */
  @Test
  void keepsLeaseUntilInSyncSetIsCorrected() {
    becomeActiveWithStandbyInSync();
    semiSyncClients = 2;
    poll(activeFacts("0-1-12"));
    for (int i = 0; i < 20; i++) {
      nowNanos += 500 * MS;
      refusePolls(FIRST_SERVER, 1);
      completePendingFences(true);
      assertFalse(hasProposal(LeaseCommand.Release.class), "b would take over without 11 and 12");
      // All other proposals are lost.
      takeProposals(LeaseCommand.Renew.class).forEach(this::apply);
    }
    advanceWithRenewals(1500);
    assertInSync(A);
    assertEquals(Optional.empty(), leaseEntry().holder());
  }

  /** The managed replica is disconnected, so the remaining semi-sync client is the unknown one. */
  @Test
  void doesNotCreditUnknownAcksToDisconnectedReplica() {
    becomeActiveWithStandbyInSync();
    semiSyncClients = 2;
    runRounds(40, "0-1-10", inSyncReplica());
    assertInSync(A);
    semiSyncClients = 1;
    assertInSyncSetStays(Set.of(A), 40, inSyncReplica().connecting());
  }

  @Test
  void removesDisconnectedReplicaWhenAcksContinue() {
    becomeActiveWithStandbyInSync();
    runRounds(40, "0-1-20", inSyncReplica().connecting());
    assertInSync(A);
  }

  @Test
  void excludesFilteredOrDelayedReplicaFromInSyncSet() {
    becomeActiveWithStandbyInSync();
    assertInSyncSetStays(Set.of(A), 12, inSyncReplica().withReplicationFilter(FILTER));
    assertInSyncSetStays(Set.of(A), 12, inSyncReplica().withDelay(300));
  }

  @Test
  void abortsPromotionWhenFilterAppears() {
    loseActiveSite();
    pollAfter(1000, inSyncReplica());
    commit();
    pollAfter(1, inSyncReplica());
    complete(takeFirst(PreparePromotion.class));
    poll(inSyncReplica().withReplicationFilter(FILTER));
    advanceWithRenewals(1000);
    assertNo(SiteCommand.MakeWritable.class);
  }

  @Test
  void doesNotMistakeStaleViewForBinlogReset() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB());
    receiveViewOfB(true, ServerState.ACTIVE, writable("0-1-100"));
    incarnationOfB = 0;
    receiveViewOfB(true, ServerState.ACTIVE, writable("0-1-40"));
    poll(inSyncReplica());
    assertFalse(hasConsistencyRisk());
  }

  @Test
  void detectsBinlogResetDuringRestartFromPersistedGtids() {
    restartKeepingLease();
    dispatch(new ServerStateRestored(SERVICE, FIRST_SERVER, FORMER_ACTIVE_STATE));
    advanceWithRenewals(300);
    poll(activeFacts("0-1-3"));
    assertEquals(
        List.of(REMOTE_SERVER), takeLast(PersistServerState.class).state().unnotifiedServers());
  }

  /** The process has stopped waiting for the lease and started as it would after a crash. */
  @Test
  void usesInheritedLeaseThatIsGrantedLate() {
    restartKeepingLease();
    commit();
    tick(9000);
    var late = takeProposals(LeaseCommand.ResumeAfterRestart.class).getLast();
    tick(1000);
    completePendingFences(true);
    repeat(2, () -> poll(stopped()));
    apply(late);
    pollAfter(1, stopped());
    assertEquals(FIRST_SERVER, takeFirst(PreparePromotion.class).server());
  }

  /**
   * A replica that left its source when that source was fenced is exempt, because it had received
   * everything until then.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 6})
  void flagsRecentReplicaOfFilteredSource(int secondsSinceFence) {
    start(FIRST_SERVER, SECOND_SERVER);
    poll(replica());
    nowNanos += secondsSinceFence * 1000 * MS;
    poll(SECOND_SERVER, replica().from(FIRST_SERVER));
    poll(SECOND_SERVER, replica().from(REMOTE_SERVER));
    poll(replica().withReplicationFilter(FILTER));
    var atRisk = take(PersistServerState.class).stream().map(PersistServerState::server).toList();
    assertEquals(secondsSinceFence > 5, atRisk.contains(SECOND_SERVER));
  }
}
