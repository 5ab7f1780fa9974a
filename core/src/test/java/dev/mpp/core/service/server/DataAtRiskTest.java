package dev.mpp.core.service.server;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertEndsWith;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommand.SetInSyncSites;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.settings.RpoBound;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests how A estimates the data loss of taking over from the lost ACTIVE site B, and whether the
 * RPO policy permits it.
 */
final class DataAtRiskTest {
  private static final String UUID = "3e11fa47-71ca-11e1-9e33-c80aa9429562";

  abstract static class TakeoverFixture extends ControllerFixture {
    /** Starts with asynchronous replication and an optional loss bound. */
    final void startWithBound(Optional<RpoBound> bound) {
      start(
          draft -> {
            asynchronous(draft);
            draft.rpoBound = bound;
          },
          FIRST_SERVER);
    }

    /** Describes A's server, which sends ACKs if the service has semi-sync. */
    final FactsBuilder standby(String gtids) {
      return settings.service(SERVICE).semiSync() ? replica(gtids).acknowledging() : replica(gtids);
    }

    /** Makes B ACTIVE and lets A observe B's server. */
    void makeBActive(String gtidsOfB, String gtidsOfA) {
      becomeStandby(standby(gtidsOfA));
      makeActive(nextOriginOfB(), B);
      advanceOneSecond(gtidsOfB, standby(gtidsOfA));
      commands.clear();
    }

    /** Makes B ACTIVE without A ever observing B's server. */
    void makeBActiveUnobserved(String gtidsOfA) {
      becomeStandby(standby(gtidsOfA));
      makeActive(nextOriginOfB());
    }

    /** Advances one second, in which B renews and both servers are observed. */
    void advanceOneSecond(String gtidsOfB, FactsBuilder localFacts) {
      nowNanos += 1000 * MS;
      renewAsB();
      receiveViewOfB(false, ServerState.ACTIVE, writable(gtidsOfB));
      poll(localFacts);
    }

    void announcePromotionAtB(ServerAddress server) {
      var writer = Optional.of(server);
      apply(
          new SetInSyncSites(
              nextOriginOfB(),
              SERVICE,
              leaseEntry().epoch(),
              Set.of(B),
              RelayLogId.UNKNOWN,
              writer));
    }

    void reportBFenced(String gtids) {
      receiveViewOfB(false, ServerState.STANDBY, stopped(gtids));
    }

    /**
     * Polls A's server and commits proposals without contact from B, and returns whether A claimed
     * in time.
     */
    boolean claimsWithin(long millis, String gtidsOfA) {
      boolean claimed = false;
      for (long end = nowNanos + millis * MS; nowNanos < end && !claimed; ) {
        pollAfter(100, standby(gtidsOfA));
        claimed = commitAndCheckFor(LeaseCommand.Claim.class);
      }
      return claimed;
    }

    /** Asserts that A claims in time, and prepares its server with unchanged GTIDs. */
    void claimAndPrepare(long millis, String gtids) {
      assertTrue(claimsWithin(millis, gtids), this::lastDecision);
      prepareCandidate(gtids, gtids);
    }

    /** Delivers the poll after the claim and the result of applying the relay log. */
    void prepareCandidate(String polled, String executed) {
      pollAfter(1, replica(polled));
      SiteCommand.PreparePromotion p = takeFirst(SiteCommand.PreparePromotion.class);
      nowNanos += 600 * MS;
      completePrepare(p, true, executed, "");
    }

    void finishPromotion() {
      for (int i = 0; i < 20 && state() != ServerState.ACTIVE; i++) {
        tick(20);
        commit();
        completeAll(SiteCommand.SetSemiSync.class);
        completeAll(MakeWritable.class);
      }
      commit();
      assertEquals(ServerState.ACTIVE, state());
    }

    SiteCommand.AppendJournal atRiskEntry() {
      return journal("at-risk").getFirst();
    }

    String rpoBlockerText() {
      return blocker(PromotionBlocker.Kind.RPO_BOUND).description();
    }
  }

  @Nested
  final class RpoAvailability extends TakeoverFixture {
    RpoAvailability() {
      startWithBound(Optional.empty());
    }

    @Test
    void journalsMissingGtidsBeforePromotion() {
      makeBActive("0-2-100", "0-2-88");
      assertTrue(claimsWithin(7000, "0-2-90"));
      prepareCandidate("0-2-91", "0-2-91");
      assertNo(MakeWritable.class);
      assertEquals(FIRST_SERVER.toString(), atRiskEntry().subject());
      assertEquals(REMOTE_SERVER.toString(), atRiskEntry().from());
      assertEquals("9 transactions", atRiskEntry().to());
      assertStartsWith(
          atRiskEntry().reason(), "0-2-92..100 (9 transactions): ACTIVE " + REMOTE_SERVER);
      assertContains(atRiskEntry().reason(), "6.0 s before it could no longer accept writes");

      finishPromotion();
      assertContains(journal("promotion").getLast().reason(), "at risk: 9 transactions");
      assertContains(lastDecision(), "at risk since its promotion: 9 transactions");
    }

    /** B has 0-2-95 instead of 0-1-95 and would resume replication after that point. */
    @ParameterizedTest
    @CsvSource({
      "'0-1-95,0-2-100', true",
      "'0-1-101,0-2-100', false",
      "0-2-110, false",
      "'0-1-105,0-2-110', true", // Written after B was last observed.
      "'0-1-111,0-2-110', false"
    })
    void flagsReplicaThatWouldSkipTransactionOfNewActive(String applied, boolean flagged) {
      makeBActive("0-2-100", "0-2-94");
      assertTrue(claimsWithin(7000, "0-2-94"));
      prepareCandidate("0-2-94", applied);
      finishPromotion();
      repeat(2, () -> pollAfter(100, writable("0-1-1000111,0-2-110")));
      var unnotified =
          view().servers().getFirst().facts().orElseThrow().integrity().unnotifiedServers();
      assertEquals(flagged ? List.of(REMOTE_SERVER) : List.of(), unnotified);
    }

    @Test
    void journalsMissingMySqlGtids() {
      makeBActive(UUID + ":1-100", UUID + ":1-90");
      claimAndPrepare(7000, UUID + ":1-90");
      assertStartsWith(atRiskEntry().reason(), UUID + ":91-100 (10 transactions)");
    }

    @Test
    void journalsActualLossWhenFormerActiveReturns() {
      makeBActive("0-2-100", "0-2-90");
      claimAndPrepare(7000, "0-2-90");
      finishPromotion();
      poll(writable("0-2-90,0-1-1000091"));
      commands.clear();
      // The former ACTIVE server may have been replicating until recently.
      for (int i = 0; i < 10; i++) {
        nowNanos += 1000 * MS;
        receiveViewOfB(false, ServerState.FAILED_ONLINE, stopped("0-2-104"));
        poll(writable("0-2-90,0-1-1000091"));
        commit();
      }
      assertEquals(REMOTE_SERVER.toString(), atRiskEntry().subject());
      assertEquals("errant", atRiskEntry().to());
      assertEndsWith(atRiskEntry().reason(), "0-2-91..104 (14 transactions)");
      assertFalse(lastDecision().contains("at risk"));

      receiveViewOfB(false, ServerState.FAILED_ONLINE, stopped("0-2-104"));
      assertEquals(1, journal("at-risk").size(), "told once");
    }

    @Test
    void journalsZeroLossWhenFormerActiveReturns() {
      makeBActive("0-2-100", "0-2-100");
      claimAndPrepare(7000, "0-2-100");
      assertEquals("none known", atRiskEntry().to());
      finishPromotion();
      poll(writable("0-2-100,0-1-1000091"));
      commands.clear();
      reportBFenced("0-2-100");
      assertEquals("none", atRiskEntry().to());
    }

    @Test
    void reportsZeroLossWhenFormerActiveWasSeenFenced() {
      makeBActive("0-2-100", "0-2-90");
      reportBFenced("0-2-101");
      release(nextOriginOfB());
      claimAndPrepare(7000, "0-2-101");
      assertEquals("none", atRiskEntry().to());
      assertContains(atRiskEntry().reason(), "was confirmed fenced");
    }

    /** The view that shows the fence is the latest one and still recent. */
    @Test
    void distrustsFenceWhenSiteWasActiveAgain() {
      makeBActive("0-2-100", "0-2-100");
      reportBFenced("0-2-100");
      release(nextOriginOfB());
      nowNanos += 100 * MS;
      claim(nextOriginOfB());
      nowNanos += 100 * MS;
      reportBFenced("0-2-100");
      nowNanos += 100 * MS;
      apply(new LeaseCommand.ConfirmActive(nextOriginOfB(), SERVICE, leaseEntry().epoch()));
      release(nextOriginOfB());
      commands.clear();
      claimAndPrepare(7000, "0-2-100");
      assertEquals("none known", atRiskEntry().to());
    }

    @Test
    void distrustsFenceWhenSiteKeptLease() {
      makeBActive("0-2-100", "0-2-100");
      reportBFenced("0-2-100");
      claimAndPrepare(7000, "0-2-100");
      assertEquals("none known", atRiskEntry().to());
    }

    @Test
    void distrustsFenceWhenAnotherServerWasBeingPromoted() {
      makeBActive("0-2-100", "0-2-100");
      reportBFenced("0-2-100");
      announcePromotionAtB(THIRD_SERVER);
      release(nextOriginOfB());
      claimAndPrepare(7000, "0-2-100");
      assertContains(atRiskEntry().reason(), THIRD_SERVER + " was being promoted");
    }

    @Test
    void reportsUnknownLossForUnobservedFormerActive() {
      makeBActiveUnobserved("0-2-90");
      claimAndPrepare(8000, "0-2-90");
      assertEquals("unknown", atRiskEntry().to());
    }

    @Test
    void reconnectDoesNotRefreshViewFromBeforePromotion() {
      becomeStandby(replica("0-2-90"));
      reportBFenced("0-2-90");
      dispatch(new SiteEvent.PeerLinkChanged(B, false, -1));
      nowNanos += 10_000 * MS;
      makeActive(nextOriginOfB());
      release(nextOriginOfB());
      dispatch(new SiteEvent.PeerLinkChanged(B, true, 1000));
      claimAndPrepare(8000, "0-2-90");
      assertEquals("unknown", atRiskEntry().to());
    }

    @Test
    void reportsZeroLossWhenSameServerIsPromoted() {
      becomeStandby(replica("0-1-90"));
      makeActive(FORMER_A);
      release(FORMER_A);
      claimAndPrepare(8000, "0-1-90");
      assertEquals("none", atRiskEntry().to());
    }

    @Test
    void journalsLocalErrantTransactionsOnce() {
      makeBActive("0-2-100", "0-2-100");
      repeat(12, () -> advanceOneSecond("0-2-100", stopped("0-1-3,0-2-100")));
      assertEndsWith(
          only(journal("errant")).reason(), "missing from ACTIVE 10.0.1.1:3306 of b: 0-1-1..3");
    }
  }

  @Nested
  final class RpoZero extends TakeoverFixture {
    @Test
    void inSyncSiteLosesNoAcknowledgedCommits() {
      makeBActive("0-2-100", "0-2-98");
      setInSyncSitesAsB(A, B);
      claimAndPrepare(7000, "0-2-98");
      assertEquals("none expected", atRiskEntry().to());
      assertEquals(
          Optional.of(new WriteLoss.Unverified(WriteLoss.OldServer.UNCHECKED)),
          atRiskEntry().writeLoss());
      assertContains(atRiskEntry().reason(), "commits without an ACK: 0-2-99..100");
    }
  }

  @Nested
  final class TransactionBound extends TakeoverFixture {
    TransactionBound() {
      startWithBound(Optional.of(new RpoBound(OptionalLong.empty(), OptionalLong.of(5))));
    }

    @Test
    void blocksClaimAndReportsLossBeyondBound() {
      makeBActive("0-2-100", "0-2-90");
      assertFalse(claimsWithin(20_000, "0-2-94"));
      assertContains(
          rpoBlockerText(), "bound of {transactions: 5} (6 transactions seen", "0-2-95..100");
      assertTrue(claimsWithin(1000, "0-2-95"), "it had received more");
    }

    @Test
    void forcedTakeoverReportsAcceptedLoss() {
      makeBActive("0-2-100", "0-2-90");
      assertFalse(claimsWithin(10_000, "0-2-90"));
      String answer = forceTakeover();
      assertStartsWith(answer, "OK: a claims");
      assertContains(answer, "at risk: 0-2-91..100 (10 transactions)");
      assertContains(journal("operator").getLast().reason(), "0-2-91..100");
      claimAndPrepare(1000, "0-2-90");
      finishPromotion();

      // The takeover is complete, so it does not cover any later loss.
      tick();
      release(new CommandOrigin(A, "a1", 999));
      reportBFenced("0-2-100");
      assertFalse(journalReasons().contains("the command no longer applies"));
    }

    /** B was ACTIVE again while this site was isolated, and B's server is now down. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void ignoresFenceFromEarlierEpoch(boolean bySnapshot) {
      makeBActive("0-2-100", "0-2-100");
      reportBFenced("0-2-100");
      release(nextOriginOfB());
      nowNanos += 3_600_000 * MS;
      receiveViewOfB(false, ServerState.FAILED_OFFLINE, writable("0-2-5000"));
      if (bySnapshot) {
        completeStartup();
      } else {
        makeActive(nextOriginOfB());
        release(nextOriginOfB());
      }
      commands.clear(); // Any claim made in the meantime is lost.
      assertFalse(claimsWithin(10_000, "0-2-100"));
    }

    /**
     * The lease store names this site as last ACTIVE, but B may have been writable without
     * confirming it.
     */
    @Test
    void treatsAnnouncedPromotionAsFormerActive() {
      becomeStandby(replica());
      claim(nextOriginOfB());
      announcePromotionAtB(REMOTE_SERVER);
      assertFalse(claimsWithin(20_000, "0-1-10"));
      assertContains(rpoBlockerText(), "unknown");
    }

    /** The node has lost its disk. The second server was ACTIVE after the first and is now down. */
    @Test
    void ignoresOutdatedWriterDuringLogReplay() {
      start(
          draft -> draft.rpoBound = settings.service(SERVICE).rpoBound(),
          FIRST_SERVER,
          SECOND_SERVER);
      LeaseEntry.Builder served = leaseEntry().toBuilder();
      leaseState =
          leaseState.withEntries(List.of(served.writer(Optional.of(FIRST_SERVER)).build()));
      dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
      poll(stopped());
      leaseState =
          leaseState.withEntries(List.of(served.writer(Optional.of(SECOND_SERVER)).build()));
      completeStartup();
      assertFalse(claimsWithin(20_000, "0-1-10"));
      assertContains(rpoBlockerText(), "unknown");
    }

    @Test
    void refusesTakeoverFromLiveHolder() {
      makeBActive("0-2-100", "0-2-90");
      assertStartsWith(forceTakeover(), "ERROR: b holds the lease");
    }

    @Test
    void promotesWhenAppliedPositionIsWithinBound() {
      makeBActive("0-2-100", "0-2-90");
      claimAndPrepare(7000, "0-2-98");
      finishPromotion();
    }

    @Test
    void abortsPromotionWhenRelayLogWasLost() {
      makeBActive("0-2-100", "0-2-90");
      assertTrue(claimsWithin(7000, "0-2-98"));
      prepareCandidate("0-2-98", "0-2-60");
      tick();
      assertNo(MakeWritable.class);
      completePendingFences(true);
      assertEquals("FAILED", journal("promotion").getLast().to());
      assertContains(journal("promotion").getLast().reason(), "40 transactions");
    }

    @Test
    void blocksClaimAfterRestartUntilFormerActiveIsSeenFenced() {
      makeBActiveUnobserved("0-2-100");
      assertFalse(claimsWithin(10_000, "0-2-100"));
      assertContains(rpoBlockerText(), "unknown");
      reportBFenced("0-2-100");
      assertTrue(claimsWithin(1000, "0-2-100"));
    }
  }

  @Nested
  final class TimeBound extends TakeoverFixture {
    TimeBound() {
      startWithBound(Optional.of(new RpoBound(OptionalLong.of(8_000 * MS), OptionalLong.empty())));
      makeBActive("0-2-100", "0-2-100");
    }

    /** Makes B commit ten transactions per second, none of which reaches A. */
    private void fallBehind(int seconds) {
      for (int i = 1; i <= seconds; i++) {
        advanceOneSecond("0-2-" + (100 + 10 * i), replica("0-2-100"));
      }
    }

    @Test
    void claimsWhenReplicaWasCurrentAtSiteLoss() {
      assertTrue(claimsWithin(7000, "0-2-100"));
    }

    @Test
    void blocksClaimWhenReplicaLagged() {
      fallBehind(3);
      assertFalse(claimsWithin(20_000, "0-2-100"));
      assertContains(rpoBlockerText(), "30 transactions seen, committed within 9.0 s");
      assertTrue(claimsWithin(1000, "0-2-120"), "two seconds less");
    }

    @Test
    void lossWindowEndsAtLeaseRelease() {
      fallBehind(6);
      nowNanos += 1000 * MS;
      release(nextOriginOfB());
      assertTrue(claimsWithin(2000, "0-2-100"), this::lastDecision);
    }

    @Test
    void blocksClaimWhenSnapshotHidesReleaseTime() {
      repeat(70, () -> pollAfter(100, replica("0-2-100")));
      assertTrue(hasProposal(LeaseCommand.Claim.class), this::lastDecision);
      nowNanos += 3_600_000 * MS;
      var release = new LeaseCommand.Release(nextOriginOfB(), SERVICE, leaseEntry().epoch());
      leaseState = leaseState.apply(release).state();
      commands.clear(); // The claim is lost.
      completeStartup();
      assertFalse(claimsWithin(20_000, "0-2-100"));
    }

    @Test
    void blocksClaimWhenActiveWasUnobservedTooLong() {
      for (int i = 0; i < 5; i++) {
        nowNanos += 1000 * MS;
        renewAsB();
        poll(replica("0-2-100"));
      }
      assertFalse(claimsWithin(20_000, "0-2-100"));
      assertContains(rpoBlockerText(), "committed within 11.0 s");
    }
  }
}
