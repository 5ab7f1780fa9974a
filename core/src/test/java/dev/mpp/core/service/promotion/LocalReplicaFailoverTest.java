package dev.mpp.core.service.promotion;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.ChangeSource;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.SemiSyncAckMode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a local replica replaces a lost ACTIVE server only if it has every acknowledged
 * commit.
 */
final class LocalReplicaFailoverTest extends ControllerFixture {
  private static final RelayLogId IN_SYNC_RELAY_LOG =
      RelayLogId.parse("1700000000/5/6").withServer(REMOTE_SERVER);

  /** Starts with the second server at 0-1-10 and commits acknowledged up to 0-1-12. */
  LocalReplicaFailoverTest() {
    startActiveWithReplica(false);
  }

  private void startActiveWithReplica(boolean managed) {
    start(draft -> draft.managedReplication = managed, FIRST_SERVER, SECOND_SERVER);
    becomeActive();
    repeat(2, () -> poll(SECOND_SERVER, replica().from(FIRST_SERVER)));
    poll(writable("0-1-12"));
  }

  private void loseActiveServer() {
    for (int i = 0; i < 5; i++) {
      timeOutPolls(FIRST_SERVER, 1);
      nowNanos += MS;
    }
    completePendingFences(true);
  }

  private List<ServerAddress> promotionsAfterPoll(String executed) {
    nowNanos += 10 * MS;
    poll(SECOND_SERVER, stopped(executed));
    tick();
    return take(PreparePromotion.class).stream().map(PreparePromotion::server).toList();
  }

  private void reportSemiSyncReplicaAt(String received) {
    reportSemiSyncReplica(stopped(received));
  }

  /** Reports B's semi-sync replica as polled after B received A's newest view. */
  private void reportSemiSyncReplica(FactsBuilder facts) {
    SiteView newest = controller.view(nowNanos, Map.of());
    SiteView.ViewId seenView = new SiteView.ViewId(newest.incarnation(), newest.sequence());
    receiveViewOfB(
        true, ServerState.STANDBY, facts.with(IN_SYNC_RELAY_LOG), REMOTE_SERVER, seenView);
  }

  @Test
  void doesNotPromoteWithoutSemiSyncReplica() {
    loseActiveServer();
    assertContains(
        assertNoPromotionAndGetBlockers(),
        "only " + FIRST_SERVER + " is known to have the latest writes");
    assertTrue(takeRelease(), "another site may have more");
  }

  private String assertNoPromotionAndGetBlockers() {
    for (int i = 0; i <= 300; i++) {
      assertEquals(List.of(), promotionsAfterPoll("0-1-10"));
      completePendingFences(true);
    }
    return view().blockers().toString();
  }

  /** Records B's server as in sync and makes commits wait for its ACKs. */
  private void addBToInSyncSet() {
    reportSemiSyncReplicaAt("0-1-12");
    poll(writable("0-1-12").withSemiSyncClients(1));
    CommandOrigin a = new CommandOrigin(A, "a1", 100_000);
    apply(
        new LeaseCommand.SetInSyncSites(
            a, SERVICE, leaseEntry().epoch(), Set.of(A, B), IN_SYNC_RELAY_LOG));
  }

  @Test
  void promotesOnceCaughtUpWithSemiSyncReplica() {
    addBToInSyncSet();
    loseActiveServer();
    assertEquals(
        List.of(), promotionsAfterPoll("0-1-12"), "it may have received more since that poll");
    reportSemiSyncReplicaAt("0-1-13");
    assertEquals(List.of(), promotionsAfterPoll("0-1-12"));
    assertEquals(List.of(), promotionsAfterPoll("0-1-13"), "the fenced server has not been polled");
    poll(stopped("0-1-13"));
    assertEquals(List.of(SECOND_SERVER), promotionsAfterPoll("0-1-13"));
  }

  @Test
  void promotesWithinTwoSecondsIfFencedServerAnswersNoPoll() {
    addBToInSyncSet();
    loseActiveServer();
    reportSemiSyncReplicaAt("0-1-12");
    for (int i = 0; i < 20; i++) {
      advanceWithRenewals(90);
      if (promotionsAfterPoll("0-1-12").equals(List.of(SECOND_SERVER))) {
        assertFalse(takeRelease(), "the local replica is preferred");
        return;
      }
    }
    fail(lastDecision());
  }

  @Test
  void fetchesMissingTransactionsOnlyFromUnfilteredBinlog() {
    leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
    startActiveWithReplica(true);
    addBToInSyncSet();
    loseActiveServer();
    reportSemiSyncReplica(stopped("0-1-13").withBinlogFilter("binlog_do_db=a"));
    assertEquals(List.of(), promotionsAfterPoll("0-1-12"));
    assertNo(ChangeSource.class);
    reportSemiSyncReplicaAt("0-1-13");
    assertEquals(List.of(), promotionsAfterPoll("0-1-12"));
    assertEquals(REMOTE_SERVER, takeFirst(ChangeSource.class).source());
  }

  /** MySQL assigns a GTID to a FLUSH, and each server has one that the other lacks. */
  @Test
  void harmlessTransactionsDoNotPreventCatchUp() {
    String written = "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-";
    String localFlush = "8a94f357-aab4-11df-86ab-c80aa9429562:1";
    String remoteFlush = "9b94f357-aab4-11df-86ab-c80aa9429562:1";
    leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
    startActiveWithReplica(true);
    addBToInSyncSet();
    poll(writable(written + 12).withSemiSyncClients(1));
    loseActiveServer();
    reportSemiSyncReplica(stopped(written + "13," + remoteFlush).harmless(remoteFlush));
    poll(SECOND_SERVER, stopped(written + "12," + localFlush).harmless(localFlush));
    assertEquals(List.of(), promotionsAfterPoll(written + "12," + localFlush));
    assertEquals(REMOTE_SERVER, takeFirst(ChangeSource.class).source());
  }

  @Test
  void distrustsRestartedSemiSyncReplica() {
    addBToInSyncSet();
    loseActiveServer();
    assertContains(assertNoPromotionAndGetBlockers(), "has not responded since its last ACK");
    FactsBuilder restarted =
        stopped("0-1-12").with(RelayLogId.parse("1700000009/5/6").withServer(REMOTE_SERVER));
    receiveViewOfB(true, ServerState.STANDBY, restarted, REMOTE_SERVER, SiteView.ViewId.NONE);
    assertEquals(List.of(), promotionsAfterPoll("0-1-12"));
    assertContains(view().blockers().toString(), "has started a new relay log since its last ACK");
  }

  /**
   * Commits were acknowledged without B, and the proposal to remove B from the in-sync set was
   * lost.
   */
  @Test
  void distrustsOutdatedInSyncSet() {
    addBToInSyncSet();
    poll(writable("0-1-20"));
    commands.clear();
    loseActiveServer();
    reportSemiSyncReplicaAt("0-1-12");
    assertInSync(A, B);
    assertEquals(List.of(), promotionsAfterPoll("0-1-12"));
  }

  @Test
  void forcedTakeoverDoesNotDiscardLocalRelayLog() {
    start(FIRST_SERVER, SECOND_SERVER);
    makeActive(nextOriginOfB(), B);
    release(nextOriginOfB());
    completeStartup();
    FactsBuilder stuck = stopped("0-1-10").received("0-1-12").error("Can't find record");
    for (int i = 0; i < 150; i++) {
      tickAt(20_000L + 100 * i);
      completePendingFences(true);
      commit();
      poll(FIRST_SERVER, stopped("0-1-10"));
      poll(SECOND_SERVER, stuck.withReplicationFilter("error 1032"));
      if (i == 50) {
        forceTakeover();
      }
    }
    assertFalse(
        take(PreparePromotion.class).stream().anyMatch(p -> p.server().equals(FIRST_SERVER)));
    assertContains(journalReasons(), "which " + SECOND_SERVER + " has received but not applied");
  }

  /** After the node restarts, no configured server is known to have the last writes. */
  @Test
  void requiresTakeoverWhenLastWriterWasRemovedFromConfig() {
    assertEquals(Optional.of(FIRST_SERVER), leaseEntry().writer());
    start(SECOND_SERVER);
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
    for (int second = 1; second < 60; second++) {
      tickAt(second * 1000L);
      completePendingFences(true);
      commit();
      poll(SECOND_SERVER, stopped());
      assertNo(PreparePromotion.class);
    }
    assertContains(
        view().blockers().toString(),
        FIRST_SERVER + ", the last writable server, is no longer in mpp.yml");

    forceTakeover();
    for (int i = 0; i < 5; i++) {
      tickAt(61_000L + 100 * i);
      commit();
      poll(SECOND_SERVER, stopped());
    }
    assertEquals(1, take(PreparePromotion.class).size());
  }

  /** Reports these poll results every tenth of a second and completes any fences. */
  private void pollBothFor(int tenths, FactsBuilder first, FactsBuilder second) {
    for (int i = 0; i < tenths; i++) {
      advanceWithRenewals(100);
      completePendingFences(true);
      poll(first);
      poll(SECOND_SERVER, second);
    }
  }

  /** If B is also in sync, this site does not claim automatically. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fetchesMissingTransactionsFromIneligibleServer(boolean forced) {
    LeaseEntry.Builder last =
        leaseEntry().toBuilder().vacant().inSyncSites(forced ? Set.of(A, B) : Set.of(A));
    leaseState = LeaseStoreState.EMPTY.withEntries(List.of(last.build()));
    start(FIRST_SERVER, SECOND_SERVER);
    completeStartup();
    overrideState(FIRST_SERVER, ServerState.FAILED_ONLINE);
    pollBothFor(40, stopped("0-1-12"), stopped());
    if (forced) {
      assertContains(forceTakeover(), "a claims");
      pollBothFor(10, stopped("0-1-12"), stopped());
    }
    assertNo(PreparePromotion.class);
    assertEquals(FIRST_SERVER, takeFirst(ChangeSource.class).source());
  }

  /** The first server accepts writes and crashes before the lease store confirms it as ACTIVE. */
  @Test
  void forcedTakeoverDoesNotCoverLaterWrites() {
    start(FIRST_SERVER, SECOND_SERVER);
    makeActive(nextOriginOfB(), B);
    release(nextOriginOfB());
    completeStartup();
    pollBothFor(40, stopped(), stopped());
    forceTakeover();
    pollBothFor(10, stopped(), stopped());
    complete(preparePromotion());
    takeProposals(LeaseCommand.ConfirmActive.class); // The confirmation is lost.
    completeAll(SiteCommand.ChangeSource.class);
    loseActiveServer();
    assertEquals(List.of(), promotionsAfterPoll("0-1-10"));
    assertContains(
        journalReasons(),
        "the command no longer applies: " + FIRST_SERVER + " may have accepted writes since");
  }

  private void receiveAssignmentForSecondServer(SiteView.ViewId seenView, FactsBuilder second) {
    assignmentFromB =
        Optional.of(new SiteView.SemiSyncAssignment(SECOND_SERVER, true, seenView, 0));
    receiveViewOfB(false, ServerState.ACTIVE, writable("0-1-12"));
    poll(SECOND_SERVER, second);
  }

  /**
   * The former ACTIVE server's fence hangs on its disk. With ACKs it would acknowledge commits
   * alongside B.
   */
  @Test
  void ignoresAssignmentWhileReplicatingFromFormerActive() {
    leaseState = SiteFixtures.vacantLeaseLastActiveAt(SERVICE, A);
    startActiveWithReplica(true);
    commands.clear();
    makeActive(nextOriginOfB(), B);
    SiteView newest = controller.view(nowNanos, Map.of());
    var seenView = new SiteView.ViewId(newest.incarnation(), newest.sequence());
    receiveAssignmentForSecondServer(seenView, replica().from(FIRST_SERVER));
    assertEquals(ServerState.ACTIVE, state());
    assertReplicationNotStarted(lastDecision());
  }

  /** The server restarted with ACKs enabled in {@code my.cnf}, and the assignment has expired. */
  @Test
  void disablesAcksWhenAssignmentIsStale() {
    start(FIRST_SERVER, SECOND_SERVER);
    makeActive(nextOriginOfB(), B);
    completeStartup();
    receiveAssignmentForSecondServer(SiteView.ViewId.NONE, stopped().acknowledging());
    assertEquals(SemiSyncAckMode.NEVER, takeFirst(StartReplication.class).ackMode());
  }
}
