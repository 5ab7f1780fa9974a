package dev.mpp.core.service.switchover;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.OperatorSwitchoverBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommand.Handover;
import dev.mpp.core.lease.LeaseCommand.SetInSyncSites;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.lease.SwitchoverEntryBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.Vitals;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests each step of a switchover, at the lease holder and at the target site. */
final class SwitchoverTest extends ControllerFixture {
  private String requestSwitchover() {
    return sendOperatorCommand(
            OperatorSwitchoverBuilder.builder()
                .service(SERVICE)
                .id("m1")
                .target(B)
                .catchUpBudgetNanos(5_000 * MS)
                .ignoreUnreachable(false)
                .requestedBy("ann")
                .reason("new racks")
                .build())
        .toLine();
  }

  /** Makes A ACTIVE with B in sync and all members reachable. */
  private void startSteadyState() {
    becomeActive();
    apply(
        new SetInSyncSites(
            new CommandOrigin(A, "a1", leaseEntry().inSyncSequence() + 1),
            SERVICE,
            1,
            Set.of(A, B)));
    receiveAllViews();
    poll(writable());
  }

  private void receiveAllViews() {
    receiveViewOfB("0-1-10");
    receiveViewOfWitness();
  }

  /** Starts a switchover to B and completes the fence. */
  private void fenceForSwitchover() {
    startSteadyState();
    requestSwitchover();
    commit();
    completePendingFences(true);
  }

  private void assertNotProposed(Class<? extends LeaseCommand> kind, String reason) {
    assertEquals(List.of(), takeProposals(kind), reason);
  }

  private SwitchoverPhase phase() {
    return view().phase();
  }

  @Test
  void neverFencesForPositionThatTheLeaseStoreWouldRefuse() {
    var oversized =
        writable(
            IntStream.range(0, 25_000)
                .mapToObj(i -> ":" + (1_000_000_000 + 2 * i))
                .collect(Collectors.joining("", "11111111-1111-1111-1111-111111111111", "")));
    startSteadyState();
    requestSwitchover();
    poll(oversized);
    commit();
    assertEquals(SwitchoverPhase.CATCH_UP, phase());
    assertTrue(requestSwitchover().contains("gtid_executed has more than 245,000 characters"));
  }

  @Test
  void holderFencesReadsPositionAndHandsOver() {
    startSteadyState();
    assertEquals("OK: moving mysql.eraser.test to b", requestSwitchover());
    commit();
    assertEquals("m1", leaseEntry().switchover().orElseThrow().id());
    assertEquals(SwitchoverPhase.FENCE, phase());
    completePendingFences(true);
    assertEquals(ServerState.STANDBY, state());
    assertEquals(SwitchoverPhase.POSITION, phase());
    assertNotProposed(Handover.class, "a poll from after the fence");

    pollAfter(1, stopped("0-1-12"));
    assertEquals(SwitchoverPhase.APPLY, phase());
    assertNotProposed(Handover.class, "b has executed 10 of 12");
    receiveViewOfB("0-1-12");
    Handover h = takeProposals(Handover.class).getFirst();
    assertEquals(GtidSet.parse("0-1-12"), h.position());
    apply(h);
    assertTrue(leaseEntry().holder().isEmpty());
    assertEquals(SwitchoverPhase.NONE, phase());

    tick(300);
    assertFalse(takeClaim(), "the role is meant for b");
    makeActive(nextOriginOfB());
    assertTrue(leaseEntry().settings().lastSwitchover().orElseThrow().succeeded());
    assertFalse(controller.lease(SERVICE).holdsLease(nowNanos));
  }

  /** Under {@code rpo: zero} the target has received everything even if its SQL thread lags. */
  @Test
  void delaysFenceWhileTargetLags() {
    startSteadyState();
    reportProgressOfB("0-1-5", "0-1-10");
    requestSwitchover();
    commit();
    assertEquals(SwitchoverPhase.CATCH_UP, phase());
    tick(1_100);
    reportProgressOfB("0-1-10", "0-1-20");
    assertEquals(SwitchoverPhase.CATCH_UP, phase(), "that took too long");
    tick(200);
    reportProgressOfB("0-1-20", "0-1-22");
    assertEquals(SwitchoverPhase.FENCE, phase());
  }

  /** An example is a long ALTER TABLE in a separate GTID domain. */
  @Test
  void delaysFenceWhileTargetLagsInOneDomain() {
    startSteadyState();
    pollAfter(1, writable("0-1-10,1-1-1"));
    reportProgressOfB("0-1-10", "0-1-10,1-1-1");
    requestSwitchover();
    commit();
    tick(200);
    reportProgressOfB("0-1-20", "0-1-20,1-1-1");
    assertEquals(SwitchoverPhase.CATCH_UP, phase());
    reportProgressOfB("0-1-20,1-1-1", "0-1-21,1-1-1");
    assertEquals(SwitchoverPhase.FENCE, phase());
  }

  @ParameterizedTest
  @CsvSource({"0, FENCE", "6, NONE"})
  void waitsForLargeWriteUntilTimeout(int seconds, SwitchoverPhase phase) {
    startSteadyState();
    pollAfter(
        1,
        writable().with(Vitals.NONE.withActivity(ServerActivity.ofSessions("session 7", "", ""))));
    requestSwitchover();
    commit();
    assertEquals(SwitchoverPhase.CATCH_UP, phase());
    advanceWithBStalled(seconds, "0-1-10", "0-1-10");
    pollAfter(1, writable());
    assertEquals(phase, phase());
    var ended = leaseEntry().settings().lastSwitchover().map(SwitchoverEntry.Outcome::reason);
    assertEquals(Optional.of("session 7").filter(_ -> seconds > 0), ended);
  }

  @ParameterizedTest
  @CsvSource({"false, CATCH_UP", "true, FENCE"})
  void waitsForRunningWorkUnlessForced(boolean force, SwitchoverPhase phase) {
    startSteadyState();
    var activity = ServerActivity.ofSessions("", "ALTER TABLE in session 7", "");
    pollAfter(1, writable().with(Vitals.NONE.withActivity(activity)));
    sendOperatorCommand(
        new SiteEvent.OperatorSwitchover(SERVICE, "m1", B, 5_000 * MS, false, force, "ann", ""));
    commit();
    assertEquals(phase, phase());
    pollAfter(1, writable());
    assertEquals(SwitchoverPhase.FENCE, phase());
  }

  @ParameterizedTest
  @CsvSource({"300, APPLY", "800, NONE"})
  void readsFinalPositionOnlyWithoutPreparedXa(long preparedMillis, SwitchoverPhase phase) {
    fenceForSwitchover();
    var vitals = Vitals.NONE.withActivity(ServerActivity.NONE.withXa("'x'", false));
    pollAfter(preparedMillis, stopped("0-1-12").with(vitals));
    assertEquals(SwitchoverPhase.POSITION, phase());
    commit();
    pollAfter(1, stopped("0-1-13"));
    assertEquals(phase, phase());
  }

  @ParameterizedTest
  @CsvSource({"3, CATCH_UP", "6, FENCE"})
  void laggingTargetRequiresLongerWritePause(long pause, SwitchoverPhase phase) {
    start(draft -> draft.maxSwitchoverPauseNanos = pause * 1_000 * MS, FIRST_SERVER);
    startSteadyState();
    reportProgressOfB("0-1-5", "0-1-10");
    requestSwitchover();
    commit();
    advanceWithBStalled(4, "0-1-5", "0-1-10");
    reportProgressOfB("0-1-10", "0-1-20");
    assertEquals(phase, phase());
    if (phase == SwitchoverPhase.FENCE) {
      completePendingFences(true);
      pollAfter(1, stopped("0-1-20"));
      advanceWithBStalled(4, "0-1-10", "0-1-20");
      reportProgressOfB("0-1-20", "0-1-20");
      assertEquals(SwitchoverPhase.HANDOVER, phase());
    } else {
      advanceWithBStalled(2, "0-1-10", "0-1-20");
      String reason = leaseEntry().settings().lastSwitchover().orElseThrow().reason();
      assertContains(reason, "b has not applied 10 transactions", "raise switchover-pause");
    }
  }

  @Test
  void cancelsEarlyWhenTargetIsUnreachable() {
    start(draft -> draft.maxSwitchoverPauseNanos = 20_000 * MS, FIRST_SERVER);
    fenceForSwitchover();
    pollAfter(1, stopped("0-1-12"));
    for (int i = 0; i < 10; i++) {
      tick(500);
      commit();
      receiveViewOfWitness();
    }
    assertEquals(
        "b is unreachable", leaseEntry().settings().lastSwitchover().orElseThrow().reason());
  }

  private void advanceWithBStalled(int seconds, String executed, String received) {
    for (int i = 0; i < 2 * seconds; i++) {
      tick(500);
      commit();
      receiveViewOfWitness();
      reportProgressOfB(executed, received);
    }
  }

  private void reportProgressOfB(String executed, String received) {
    receiveViewOfB(true, ServerState.STANDBY, replica(executed).received(received).acknowledging());
  }

  @Test
  void ignoresPositionPolledBeforeFence() {
    fenceForSwitchover();
    long before = nowNanos - MS;
    nowNanos += MS;
    dispatch(new SiteEvent.PollSucceeded(SERVICE, FIRST_SERVER, stopped().build(), before, 0));
    assertEquals(SwitchoverPhase.POSITION, phase());
    assertNotProposed(Handover.class, "b has 10");
    poll(stopped("0-1-12"));
    assertEquals(SwitchoverPhase.APPLY, phase());
  }

  @Test
  void rollsBackWhenTargetDoesNotCatchUp() {
    fenceForSwitchover();
    pollAfter(1, stopped("0-1-12"));
    assertEquals(SwitchoverPhase.APPLY, phase());
    for (int i = 0; i < 7; i++) {
      tick(500);
      commit();
      receiveAllViews();
    }
    SwitchoverEntry.Outcome outcome = leaseEntry().settings().lastSwitchover().orElseThrow();
    assertFalse(outcome.succeeded());
    assertContains(outcome.reason(), "did not confirm");
    assertTrue(leaseEntry().isHeldBy(A, "a1"));
    assertEquals(1, leaseEntry().epoch());

    pollAfter(1, stopped("0-1-12"));
    complete(preparePromotion());
    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void staysFencedWhileHandoverOutcomeIsUnknown() {
    fenceForSwitchover();
    pollAfter(1, stopped());
    assertEquals(SwitchoverPhase.HANDOVER, phase());
    Handover late = only(takeProposals(Handover.class));
    for (int i = 0; i < 8; i++) {
      tick(500);
      takeProposals(LeaseCommand.Renew.class).forEach(this::apply);
      receiveAllViews();
      poll(stopped());
    }
    assertNo(PreparePromotion.class, "it may have been committed");
    assertNotProposed(LeaseCommand.CancelSwitchover.class, "likewise");

    apply(late);
    assertTrue(leaseEntry().holder().isEmpty());
    assertNo(PreparePromotion.class);
  }

  @Test
  void rollsBackWhenCancellationCommitsBeforeHandover() {
    fenceForSwitchover();
    pollAfter(1, stopped());
    Handover handover = takeProposals(Handover.class).getFirst();
    apply(new LeaseCommand.CancelSwitchover(nextOriginOfB(), SERVICE, "m1", "ann: wrong site"));
    apply(handover);
    assertTrue(leaseEntry().isHeldBy(A, "a1"));
    pollAfter(1, stopped());
    assertEquals(1, take(PreparePromotion.class).size());
  }

  @ParameterizedTest
  @CsvSource({"false", "true"})
  void reclaimsLeaseWhenTargetDoesNotClaim(boolean drained) {
    fenceForSwitchover();
    if (drained) {
      SiteMaintenance drain = new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "power");
      apply(
          new LeaseCommand.SetSiteMaintenance(
              nextOriginOfB(), A, Optional.of(drain), "ann", "power"));
    }
    pollAfter(1, stopped());
    commit();
    assertTrue(leaseEntry().holder().isEmpty());
    complete(takeLast(SiteCommand.ChangeSource.class), false, "still connecting");
    tick(1_400);
    poll(stopped());
    assertFalse(takeClaim());
    assertTrue(
        view().blockersFor(PromotionPurpose.GIVE_BACK).isEmpty(),
        "a target that cannot open its server gives the list back");
    tick(800);
    poll(stopped());
    tick(400);
    assertTrue(commitAndCheckFor(LeaseCommand.Claim.class), this::lastDecision);
    assertTrue(leaseEntry().isHeldBy(A, "a1"));
  }

  @Test
  void leavesDistantTargetMoreTimeToClaim() {
    rttOfBMicros = 80_000;
    fenceForSwitchover();
    pollAfter(1, stopped());
    commit();
    assertTrue(leaseEntry().holder().isEmpty());
    long handedOverAtNanos = nowNanos;
    complete(takeLast(SiteCommand.ChangeSource.class), false, "still connecting");

    while (!commitAndCheckFor(LeaseCommand.Claim.class)
        && nowNanos - handedOverAtNanos < 10_000 * MS) {
      receiveAllViews();
      pollAfter(200, stopped());
    }

    long delayMillis = (nowNanos - handedOverAtNanos) / MS;
    assertTrue(
        delayMillis >= 3_900 && delayMillis <= 5_000, delayMillis + " ms: " + lastDecision());
  }

  @Test
  void connectingToUnreachableTargetDoesNotDelayReclaim() {
    fenceForSwitchover();
    pollAfter(1, stopped());
    commit();
    long handedOverAtNanos = nowNanos;

    // The target drops packets, so the command uses its whole budget.
    SiteCommand.ChangeSource command = takeLast(SiteCommand.ChangeSource.class);
    tick(command.budgetNanos() / MS);
    complete(command, false, "still connecting");
    pollAfter(1, stopped());
    tick(400);

    assertTrue(commitAndCheckFor(LeaseCommand.Claim.class), this::lastDecision);
    long delayMillis = (nowNanos - handedOverAtNanos) / MS;
    assertTrue(delayMillis <= 2_500, "claimed " + delayMillis + " ms after the handover");
  }

  @Test
  void releasesLeaseWhenFencedServerCrashes() {
    fenceForSwitchover();
    for (int i = 0; i < 6; i++) {
      nowNanos += 200 * MS;
      refusePolls(FIRST_SERVER, 1);
      commit();
      receiveAllViews();
    }
    assertEquals(Optional.empty(), leaseEntry().holder());
    assertTrue(leaseEntry().switchover().isEmpty(), "a failover now");
  }

  /** Makes B ACTIVE with the given in-sync sites, if any, and starts a switchover to A. */
  private void startSwitchoverFromB(SiteId... inSync) {
    becomeStandby(replica());
    tickAt(100);
    commit();
    makeActive(nextOriginOfB());
    if (inSync.length > 0) {
      setInSyncSitesAsB(inSync);
    }
    SwitchoverEntry switchover =
        SwitchoverEntryBuilder.builder()
            .id("m2")
            .target(A)
            .catchUpBudgetNanos(1)
            .requestedBy("ann")
            .reason("")
            .build();
    apply(new LeaseCommand.StartSwitchover(nextOriginOfB(), SERVICE, 1, switchover));
  }

  /** Applies B's handover and A's immediate claim, and prepares A's server at 0-1-10. */
  private void receiveHandoverFromB(String position) {
    poll(replica());
    commands.clear();
    apply(new Handover(nextOriginOfB(), SERVICE, 1, "m2", GtidSet.parse(position)));
    apply(takeProposals(LeaseCommand.Claim.class).getFirst());
    pollAfter(1, replica());
    assertNo(SiteCommand.FenceRemoteServer.class, "the former ACTIVE stated that it is fenced");
    completePrepare(takeFirst(PreparePromotion.class), true, "0-1-10", "");
  }

  @Test
  void targetClaimsImmediatelyButPromotesOnlyWithAllTransactions() {
    startSwitchoverFromB();
    assertEquals(SwitchoverPhase.TAKE_OVER, phase());
    receiveHandoverFromB("0-1-11");
    commit();
    tick();
    assertNo(MakeWritable.class, "transaction 11 is missing");
    completePendingFences(true);
    commit();
    assertTrue(leaseEntry().holder().isEmpty(), "given back");
  }

  @Test
  void sourceStartsReplicationOnceAfterHandover() {
    fenceForSwitchover();
    pollAfter(1, stopped().withSemiSyncClients(0));
    assertReplicationNotStarted("it may still go back");
    commit();
    assertTrue(leaseEntry().holder().isEmpty());
    assertFalse(takeLast(SiteCommand.SetSemiSync.class).isEnabling());
    complete(takeFirst(SiteCommand.ChangeSource.class), false, "the server was busy");
    poll(stopped());

    claim(nextOriginOfB());
    setInSyncSitesAsB(A, B);
    tick(3_000);
    poll(stopped());
    assertReplicationNotStarted("its relay log may hold what b's clients were told");
  }

  /**
   * Returns a status with one semi-sync replica and the given numbers of waiting commits and
   * fallbacks.
   */
  private static SemiSyncStatus semiSync(int waiting, int asyncFallbacks) {
    return SemiSyncStatusBuilder.builder()
        .sourceEnabled(true)
        .clients(1)
        .waitingSessions(waiting)
        .operational(true)
        .replicaEnabled(true)
        .acknowledging(true)
        .asyncFallbacks(asyncFallbacks)
        .build();
  }

  /** Runs a handover from B until A's server is prepared and has semi-sync enabled. */
  private void prepareAsSwitchoverTarget() {
    startSwitchoverFromB(A, B);
    receiveViewOfB("0-1-10");
    receiveHandoverFromB("0-1-10");
    completeSemiSyncChange(true);
  }

  /** Reports B's server as connected and commits the resulting in-sync set. */
  private void connectBAsSemiSyncReplica(int asyncFallbacks) {
    pollAfter(20, stopped().with(semiSync(0, asyncFallbacks)));
    commit();
    tick();
  }

  private void completeSemiSyncChange(boolean on) {
    SiteCommand.SetSemiSync c = takeLast(SiteCommand.SetSemiSync.class);
    assertEquals(on, c.isEnabling());
    complete(c);
  }

  private void completeMakeWritable(boolean ok) {
    complete(takeLast(MakeWritable.class), ok, ok ? "" : "no commit");
  }

  private void pollAndCommit(FactsBuilder facts) {
    poll(facts);
    commit();
  }

  @Test
  void excludesFormerActiveWhenAnotherReplicaSendsAcks() {
    prepareAsSwitchoverTarget();
    pollAfter(
        20,
        stopped()
            .with(
                SemiSyncStatusBuilder.builder()
                    .sourceEnabled(true)
                    .clients(2)
                    .waitingSessions(0)
                    .operational(true)
                    .replicaEnabled(true)
                    .acknowledging(true)
                    .build()));
    assertTrue(takeProposals(SetInSyncSites.class).stream().noneMatch(c -> c.sites().contains(B)));
  }

  @Test
  void keepsFormerActiveInSyncWhenTargetCrashesEnablingSemiSync() {
    startSwitchoverFromB(A, B);
    receiveHandoverFromB("0-1-10");
    complete(takeLast(SiteCommand.SetSemiSync.class), false, "connection lost");
    commit();
    refusePolls(FIRST_SERVER, 1);
    advanceWithRenewals(1000);
    assertInSync(A, B);
  }

  @Test
  void keepsReplicatingFormerActiveInSync() {
    prepareAsSwitchoverTarget();
    assertNotProposed(SetInSyncSites.class, "no replica is attached yet");
    connectBAsSemiSyncReplica(0);
    assertInSync(A, B);
    assertNo(SiteCommand.SetSemiSync.class, "it goes on waiting");
    completeMakeWritable(true);
    commit();
    assertEquals(ServerState.ACTIVE, state());

    pollAndCommit(writable().withSemiSyncClients(1));
    assertInSync(A, B);
    pollAndCommit(writable().withSemiSyncClients(0));
    assertEquals(Set.of(A), leaseEntry().inSyncSites(), "as soon as it does not follow any more");
  }

  private void activeWithBInSync() {
    prepareAsSwitchoverTarget();
    connectBAsSemiSyncReplica(0);
    completeMakeWritable(true);
    commit();
    pollWithWaitingCommit();
    assertEquals(ServerState.ACTIVE, state());
    assertInSync(A, B);
  }

  private void pollWithWaitingCommit() {
    pollAndCommit(writable().with(semiSync(1, 0)));
  }

  /** Advances time while views arrive and renewals are committed. */
  private void advanceThreeSeconds(String executedByB) {
    for (int i = 0; i < 15; i++) {
      nowNanos += 200 * MS;
      receiveViewOfB(executedByB);
      receiveViewOfWitness();
      tick();
      commit();
    }
  }

  @Test
  void removesPeerFromInSyncSetAfterObservedStall() {
    activeWithBInSync();
    for (int i = 0; i < 3; i++) {
      advanceThreeSeconds("0-1-9");
      pollWithWaitingCommit();
      assertEquals(i == 0, leaseEntry().inSyncSites().contains(B), "it may be slow, for some time");
    }
    assertInSync(A);
  }

  /** The replica's connection was reset after it had received the commit. */
  @Test
  void stopsWaitingSoonAfterLostAck() {
    activeWithBInSync();
    advanceThreeSeconds("0-1-10");
    pollWithWaitingCommit();
    assertInSync(A);
  }

  /**
   * The server is unreachable, and B, which has all acknowledged commits, may need to take over.
   */
  @Test
  void doesNotInferStallFromStalePoll() {
    activeWithBInSync();
    for (int i = 0; i < 3; i++) {
      advanceThreeSeconds("0-1-10");
      timeOutPolls(FIRST_SERVER, 1);
      commit();
    }
    assertEquals(ServerState.ACTIVE, state());
    assertInSync(A, B);
  }

  /**
   * Semi-sync is active again by the next poll, but the commits acknowledged in between may exist
   * on no replica.
   */
  @Test
  void shrinksInSyncSetBeforeResettingSemiSyncAfterAsyncFallback() {
    prepareAsSwitchoverTarget();
    connectBAsSemiSyncReplica(4);
    completeMakeWritable(true);
    commit();
    repeat(2, () -> poll(writable().with(semiSync(0, 4))));
    commit();
    assertInSync(A, B);
    commands.clear();

    poll(writable().with(semiSync(0, 5)));
    String reason = journal("in-sync").getFirst().reason();
    assertContains(reason, "fell back to asynchronous replication (fallbacks since startup: 5)");
    assertNo(SiteCommand.SetSemiSync.class, "the lease store is updated first");
    commit();
    assertInSync(A);
    poll(writable().with(semiSync(0, 5)));
    completeSemiSyncChange(false);

    receiveViewOfB("0-1-10");
    repeat(3, () -> poll(writable()));
    completeSemiSyncChange(true);
    for (int i = 0; i < 6; i++) {
      nowNanos += 200 * MS;
      receiveViewOfB("0-1-10");
      pollAndCommit(writable().with(semiSync(0, 6)));
    }
    assertEquals(Set.of(A, B), leaseEntry().inSyncSites(), "the peer has everything again");
  }

  /** Drops the proposal that adds B to the in-sync set, as a Raft leader change might. */
  private void loseInSyncProposal() {
    becomeActive();
    receiveAllViews();
    poll(writable());
    completeSemiSyncChange(true);
    repeat(4, () -> pollWaiting(50, "0-1-10"));
    assertEquals(1, takeProposals(SetInSyncSites.class).size(), "this one is lost");
  }

  private void pollWaiting(long millis, String executed) {
    nowNanos += millis * MS;
    receiveAllViews();
    poll(writable(executed).withSemiSyncClients(1));
  }

  @Test
  void retriesLostInSyncProposal() {
    loseInSyncProposal();
    pollWaiting(500, "0-1-10");
    assertNotProposed(SetInSyncSites.class, "not yet");
    pollWaiting(600, "0-1-10");
    apply(takeProposals(SetInSyncSites.class).getFirst());
    assertInSync(A, B);
    pollWaiting(2_000, "0-1-10");
    assertNotProposed(SetInSyncSites.class, "it is committed");
  }

  /**
   * Semi-sync was switched off and on manually, so B's earlier position no longer proves anything.
   */
  @Test
  void doesNotRetryInSyncProposalAfterAsyncCommits() {
    loseInSyncProposal();
    pollAfter(1_100, writable("0-1-20"));
    receiveAllViews();
    takeProposals(SetInSyncSites.class).forEach(c -> assertEquals(Set.of(A), c.sites()));
    repeat(4, () -> pollWaiting(600, "0-1-20"));
    var proposedSets =
        takeProposals(SetInSyncSites.class).stream().map(SetInSyncSites::sites).distinct();
    assertEquals(
        List.of(Set.of(A)),
        proposedSets.toList(),
        "B has 10 of 20, and the lost listing may still come");
  }

  @Test
  void excludesFormerActiveThatDoesNotReplicate() {
    prepareAsSwitchoverTarget();
    tick(490);
    assertNotProposed(SetInSyncSites.class, "it has half a second");
    tick(30);
    commit();
    assertInSync(A);
    tick();
    assertNo(MakeWritable.class, "first it stops waiting");
    completeSemiSyncChange(false);
    tick();
    completeMakeWritable(true);
    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void retriesPromotionOnceWithoutPeerWhenFirstCommitHangs() {
    prepareAsSwitchoverTarget();
    connectBAsSemiSyncReplica(0);
    nowNanos += 1_000 * MS;
    completeMakeWritable(false);
    assertNo(SiteCommand.FenceServer.class);
    commit();
    assertInSync(A, B); // The set is unchanged until a poll shows that the server is alive.
    pollAfter(1, stopped());
    commit();
    assertInSync(A);
    tick();
    completeSemiSyncChange(false);
    tick();
    completeMakeWritable(false);
    assertEquals(1, take(SiteCommand.FenceServer.class).size(), "once, not for ever");
  }

  @Test
  void refusalListsAllFailedPreconditions() {
    becomeActive();
    receiveViewOfB(false, ServerState.STANDBY, replica().acknowledging());
    String refused = requestSwitchover();
    assertStartsWith(refused, "ERROR: ");
    assertContains(refused, "[w] is unreachable", "b: its disk is full");

    receiveAllViews();
    dispatch(new SiteEvent.OperatorPause(SERVICE, true, "bob", "firmware"));
    commit();
    assertContains(requestSwitchover(), "paused by bob");
    assertTrue(leaseEntry().switchover().isEmpty());
  }

  @Test
  void canIgnoreUnreachableMemberExceptTarget() {
    becomeActive();
    receiveViewOfB("0-1-10");
    assertStartsWith(requestIgnoringUnreachable("m1"), "OK");
    tick(3_000);
    assertContains(requestIgnoringUnreachable("m2"), "are unreachable");
  }

  private String requestIgnoringUnreachable(String id) {
    return sendOperatorCommand(
            OperatorSwitchoverBuilder.builder()
                .service(SERVICE)
                .id(id)
                .target(B)
                .catchUpBudgetNanos(MS)
                .ignoreUnreachable(true)
                .requestedBy("ann")
                .reason("w is down")
                .build())
        .toLine();
  }

  @Test
  void drainedHolderStartsSwitchover() {
    startSteadyState();
    SiteMaintenance drain = new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "power");
    apply(
        new LeaseCommand.SetSiteMaintenance(
            nextOriginOfB(), A, Optional.of(drain), "ann", "power"));
    SwitchoverEntry switchover = awaitSwitchover(6).orElseThrow();
    assertEquals(B, switchover.target());
    assertContains(switchover.reason(), "drained by ann: power");
    assertFalse(view().eligible());
  }

  @Test
  void skipsFailbackWhenOwnServerCouldNotReplicateFromTarget() {
    startWithSiteFailback();
    startSteadyState();
    apply(new LeaseCommand.SetPreferredSite(nextOriginOfB(), SERVICE, Optional.of(B), "ann", ""));
    dispatch(
        new SiteEvent.SwitchoverHazardsChanged(SERVICE, Map.of(B, "the same server_id"), Set.of()));
    assertEquals(Optional.empty(), awaitSwitchover(60));
    dispatch(new SiteEvent.SwitchoverHazardsChanged(SERVICE, Map.of(), Set.of()));
    assertEquals(B, awaitSwitchover(60).orElseThrow().target());
  }

  @Test
  void waitsForBothHoldDownsAfterFailbackTargetRestarts() {
    startWithSiteFailback();
    startSteadyState();
    apply(new LeaseCommand.SetPreferredSite(nextOriginOfB(), SERVICE, Optional.of(B), "ann", ""));
    assertEquals(Optional.empty(), awaitSwitchover(7));
    incarnationOfB++;
    assertEquals(Optional.empty(), awaitSwitchover(9));
    assertEquals(B, awaitSwitchover(5).orElseThrow().target());
  }

  private void startWithSiteFailback() {
    start(
        options -> {
          shortHoldDown(options);
          options.siteFailback = true;
        },
        FIRST_SERVER);
  }

  private Optional<SwitchoverEntry> awaitSwitchover(int seconds) {
    for (int i = 0; i < 2 * seconds && leaseEntry().switchover().isEmpty(); i++) {
      tick(500);
      commit();
      receiveAllViews();
      poll(writable());
    }
    return leaseEntry().switchover();
  }
}
