package dev.mpp.core.service.network;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.assertStartsWith;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteCommand.ForceTakeover;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.settings.RpoBound;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how the controller reacts to the peer state reported by the pair protocol. */
final class PairModeControllerTest extends ControllerFixture {
  private static final String NO_PROOF_REASON = "b is unreachable but not proven down";
  private static final PromotionBlocker.Kind NO_PROOF = PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN;

  private void setPeerState(boolean reachable, Map<ServiceName, String> claimBlockers) {
    dispatch(
        new SiteEvent.PairChanged(
            new PairSnapshot(reachable, reachable, !reachable, claimBlockers)));
  }

  @Test
  void doesNotClaimUntilUnreachablePeerIsProvenDown() {
    becomeStandby(stopped());
    setPeerState(false, Map.of(SERVICE, NO_PROOF_REASON));
    tickAt(4000);
    tickAt(60_000);
    assertFalse(takeClaim(), "claimed without a proof");
    PromotionBlocker blocker = blocker(NO_PROOF);
    assertEquals(
        NO_PROOF_REASON
            + "; a takeover would put at risk: none: this server was also the last ACTIVE server",
        blocker.description());
    assertContains(blocker.remedy().toString(), "mpp takeover " + SERVICE + " --force --at a");
    assertTrue(journal("pair").stream().anyMatch(j -> j.reason().contains(NO_PROOF_REASON)));

    setPeerState(false, Map.of());
    pollAfter(1, stopped());
    tick(1);
    assertTrue(takeClaim(), "there is a proof now");
    assertBlocked(NO_PROOF, false);
  }

  @Test
  void isIneligibleWhenOnlyPeerLeaseStoreIsUnreachable() {
    becomeStandby(stopped());
    assertTrue(view().eligible());
    dispatch(new SiteEvent.PeerLinkChanged(B, true, 1000));
    dispatch(new SiteEvent.PeerLinkChanged(W, true, 1000));
    dispatch(new SiteEvent.PairChanged(new PairSnapshot(true, false, false, Map.of())));
    pollAfter(7000, stopped());
    assertFalse(view().eligible());
    assertStartsWith(
        view().reason(), "the other site has not acknowledged any recent lease request");
    assertEquals(
        PromotionBlocker.LEASE_STORE_PORT_REMEDY,
        blocker(PromotionBlocker.Kind.NO_QUORUM).remedy().toString());
    assertTrue(
        view().blockersFor(PromotionPurpose.LEASE_RANKING).isEmpty(),
        "it has the most data, so it ranks first when the lease store is back");
  }

  @Test
  void blocksFormerHolderWhenPeerLeaseStoreIsUnreachable() {
    acquireLease();
    apply(
        new LeaseCommand.Release(
            new CommandOrigin(A, leaseEntry().incarnation(), 99), SERVICE, leaseEntry().epoch()));
    dispatch(new SiteEvent.PairChanged(new PairSnapshot(true, false, false, Map.of())));
    assertBlocked(PromotionBlocker.Kind.NO_QUORUM, true);
  }

  @Test
  void unmanageRequiresForceWhilePeerIsUnreachable() {
    becomeActive();
    setPeerState(false, Map.of());
    dispatch(new SiteEvent.OperatorManage(SERVICE, false, false, false, "ann", ""));
    assertEquals(0, takeProposals(LeaseCommand.SetManagementMode.class).size());
    dispatch(new SiteEvent.OperatorManage(SERVICE, false, true, false, "ann", ""));
    assertEquals(1, takeProposals(LeaseCommand.SetManagementMode.class).size());
  }

  @Test
  void refusesUnnecessaryTakeover() {
    becomeStandby(stopped());
    assertStartsWith(forceTakeover(), "ERROR: a will take over automatically");
    assertNo(ForceTakeover.class);
  }

  @Test
  void refusesUnnecessaryTakeoverWithReachablePeer() {
    becomeStandby(stopped());
    setPeerState(true, Map.of());
    assertStartsWith(forceTakeover(), "ERROR: a will take over automatically");
    assertNo(ForceTakeover.class);
  }

  @Test
  void takeoverIsRefusedWhenThisSiteCannotServe() {
    becomeStandby(stopped().noDeadMan());
    setPeerState(false, Map.of(SERVICE, NO_PROOF_REASON));
    String refused = forceTakeover();
    assertStartsWith(refused, "ERROR: a cannot become ACTIVE");
    assertContains(refused, "dead-man");
    assertNo(ForceTakeover.class);
  }

  @Test
  void forcesAndJournalsTakeoverFromUnreachablePeer() {
    becomeStandby(stopped());
    setPeerState(false, Map.of(SERVICE, NO_PROOF_REASON));
    take(AppendJournal.class);
    assertStartsWith(forceTakeover(), "OK: a claims");
    assertEquals(new ForceTakeover(SERVICE, "ann", "b burnt down"), takeFirst(ForceTakeover.class));
    AppendJournal entry = takeFirst(AppendJournal.class);
    assertEquals("ann", entry.requestedBy());
    assertStartsWith(entry.reason(), "b burnt down — OK");
  }

  @Test
  void reportsUnknownLossWhenPeerMayHaveCommittedAlone() {
    becomeStandby(stopped());
    var behind =
        new PairSnapshot(
            false, false, true, Map.of(SERVICE, NO_PROOF_REASON), true, Set.of(SERVICE), false);
    dispatch(new SiteEvent.PairChanged(behind));
    setPeerState(
        false, Map.of(SERVICE, NO_PROOF_REASON)); // This is the state after this site's claim.
    assertContains(forceTakeover(), "unknown: b may have acknowledged commits since");
  }

  @Test
  void rpoBoundCountsWholePartitionDuration() {
    start(
        draft -> {
          asynchronous(draft);
          draft.rpoBound =
              Optional.of(new RpoBound(OptionalLong.of(60_000 * MS), OptionalLong.empty()));
        },
        FIRST_SERVER);
    becomeStandby(FactsBuilder.replica("0-1-10"));
    makeActive(nextOriginOfB());
    receiveViewOfB(false, ServerState.ACTIVE, FactsBuilder.writable("0-1-10"));
    dispatch(
        new SiteEvent.PairChanged(
            new PairSnapshot(false, false, true, Map.of(), true, Set.of(SERVICE), false)));
    pollAfter(50_000, FactsBuilder.replica("0-1-10"));
    pollAfter(4_000, FactsBuilder.replica("0-1-10"));
    assertTrue(takeClaim(), this::lastDecision);
    pollAfter(10_000, FactsBuilder.replica("0-1-10"));
    assertContains(blocker(PromotionBlocker.Kind.RPO_BOUND).description(), "exceeds the RPO bound");
  }

  @Test
  void takeoverByTheHolderIsRefused() {
    becomeActive();
    setPeerState(false, Map.of());
    assertStartsWith(forceTakeover(), "ERROR: a already holds the role");
  }

  @Test
  void journalsOverlapWindowAfterReconnect() {
    becomeStandby(stopped());
    dispatch(
        new SiteEvent.SplitBrainDetected(
            SERVICE, 4, 7, "12:00:00 to 12:00:09", "alice: b burnt down"));
    AppendJournal entry = journal("split-brain").getFirst();
    assertEquals("4", entry.from());
    assertEquals("7", entry.to());
    assertContains(entry.reason(), "forced by alice: b burnt down", "12:00:00 to 12:00:09");
  }

  /**
   * The peer may have taken a server outage of one lease duration as proof that this site is down.
   */
  @Test
  void doesNotRepromoteInSameEpochAfterOutageDuringPartition() {
    becomeActive();
    poll(writable());
    long epoch = leaseEntry().epoch();
    setPeerState(false, Map.of());
    boolean released = false;
    for (int i = 0; i < 300 && !released; i++) {
      nowNanos += 100 * MS;
      if (i % 10 == 0) {
        refusePolls(FIRST_SERVER, 1);
      } else {
        tick();
      }
      completePendingFences(true);
      released = commitAndCheckFor(LeaseCommand.Release.class);
    }
    assertTrue(released, this::lastDecision);

    setPeerState(false, Map.of(SERVICE, NO_PROOF_REASON));
    for (int i = 0; i < 300; i++) {
      pollAfter(100, stopped());
      completePendingFences(true);
      assertFalse(commitAndCheckFor(LeaseCommand.Claim.class), "claimed without a proof");
      assertNo(SiteCommand.MakeWritable.class, "promoted again");
    }
    assertEquals(epoch, leaseEntry().epoch());
  }

  /**
   * The peer may have fenced the server in order to take over, so promotion must wait for contact.
   */
  @Test
  void releasesLeaseUntilPeerReturnsWhenServerIsFoundReadOnly() {
    becomeActive();
    setPeerState(false, Map.of());
    repeat(3, () -> pollAfter(1, stopped()));
    boolean released = false;
    for (int i = 0; i < 20; i++) {
      pollAfter(50, stopped());
      completePendingFences(true);
      released |= commitAndCheckFor(LeaseCommand.Release.class);
    }
    assertTrue(released, this::lastDecision);
    assertEquals(ServerState.STANDBY, state());

    setPeerState(false, Map.of(SERVICE, NO_PROOF_REASON));
    repeat(100, () -> pollAfter(100, stopped()));
    assertFalse(takeClaim(), "it claims although the other site may have taken the role");
    assertBlocked(NO_PROOF, true);

    setPeerState(true, Map.of());
    for (int i = 0; i < 400 && !hasProposal(LeaseCommand.Claim.class); i++) {
      pollAfter(100, stopped());
    }
    assertTrue(takeClaim(), "the other site responded and holds nothing");
    assertEquals(Optional.empty(), leaseEntry().holder());
  }

  @Test
  void reportsSplitBrainUntilServerHasNoErrantTransactions() {
    becomeStandby(stopped());
    makeActive(nextOriginOfB());
    dispatch(new SiteEvent.SplitBrainDetected(SERVICE, 4, 7, "from 12:00:00 to 12:00:09", ""));
    assertTrue(
        takeLast(SiteCommand.PersistServerState.class).state().splitBrain().isPresent(),
        "persisted");
    pollWhilePeerIsActive(70, stopped("0-1-12"));
    assertTrue(view().hasAlert(NetworkAlert.Kind.SPLIT_BRAIN));

    recover(FIRST_SERVER, DataDeclaration.RESEEDED);
    pollWhilePeerIsActive(20, FactsBuilder.replica("0-1-10"));
    assertEquals(List.of(), view().alerts());
  }

  private void pollWhilePeerIsActive(int seconds, FactsBuilder facts) {
    repeat(
        seconds,
        () -> {
          advanceWithRenewals(1_000);
          renewAsB();
          receiveViewOfB(false, ServerState.ACTIVE, FactsBuilder.writable());
          poll(facts);
          completePendingFences(true);
        });
  }
}
