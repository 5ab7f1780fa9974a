package dev.mpp.core.lease;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.MS;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests how the holder and another site each measure a lease. */
final class LeaseClockTest {
  private final LeaseClock holder = new LeaseClock(SERVICE, A, "a1", TIMING);
  private final LeaseClock other = new LeaseClock(SERVICE, B, "b1", TIMING);
  private LeaseStoreState leaseState = LeaseStoreState.EMPTY;

  /** Applies a command to both clocks. All times are in milliseconds. */
  private void apply(LeaseCommand c, long proposedAt, long appliedByHolder, long appliedByOther) {
    leaseState = leaseState.apply(c).state();
    long fresh = (proposedAt - 200) * MS;
    holder.onCommandApplied(
        c, leaseState.entry(SERVICE), proposedAt * MS, LeaseClock.NEVER, appliedByHolder * MS);
    other.onCommandApplied(
        c, leaseState.entry(SERVICE), LeaseClock.NEVER, fresh, appliedByOther * MS);
    holder.markCaughtUp(proposedAt * MS, appliedByHolder * MS);
    other.markCaughtUp(fresh, appliedByOther * MS);
  }

  private static CommandOrigin origin(long seq) {
    return new CommandOrigin(A, "a1", seq);
  }

  @Test
  void countsLeaseFromProposalAtHolderAndFromApplyElsewhere() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 1000, 1030, 1050);
    assertEquals(7000 * MS, holder.validUntilNanos());
    assertTrue(holder.canActAsHolder(5499 * MS));
    assertFalse(holder.canActAsHolder(5500 * MS), "the fence budget is kept free");
    assertTrue(holder.holdsLease(6999 * MS));
    assertFalse(holder.holdsLease(7000 * MS));
    assertFalse(other.isClaimable(7055 * MS), "the drift allowance is waited for too");
    assertTrue(other.isClaimable(7056 * MS));
    assertEquals(
        6800 * MS, other.earliestLeaseEndNanos(), "bounded by the other's own last proposal");
  }

  @Test
  void isNotClaimableBeforeCatchingUp() {
    other.onSnapshotRestored(LeaseEntry.unclaimed(SERVICE), 0);
    assertFalse(other.isClaimable(100_000 * MS), "vacant, but it may be the start of a replay");
    other.markCaughtUp(0, 0);
    assertTrue(other.isClaimable(100_000 * MS));
  }

  /** In pair mode, missed changes may or may not have included a renewal. */
  @Test
  void assumedRenewalDelaysClaimWithoutExtendingLeaseEnd() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 1000, 1030, 1050);
    LeaseCommand.Renew assumed =
        new LeaseCommand.Renew(origin(0), List.of(new LeaseCommand.HeldLease(SERVICE, 1)));
    other.onCommandApplied(
        assumed, leaseState.entry(SERVICE), LeaseClock.NEVER, 4000 * MS, 5000 * MS);
    assertFalse(other.isClaimable(11_005 * MS));
    assertTrue(other.isClaimable(11_006 * MS));
    assertEquals(6800 * MS, other.earliestLeaseEndNanos(), "as before");
  }

  @Test
  void waitsFullLeaseAfterRestore() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 0, 10, 10);
    other.onSnapshotRestored(leaseState.entry(SERVICE), 5000 * MS);
    other.markCaughtUp(0, 0);
    assertFalse(other.isClaimable(11_000 * MS));
    assertTrue(other.isClaimable(11_006 * MS));
    assertEquals(
        LeaseClock.NEVER, other.earliestLeaseEndNanos(), "no evidence how long it still lasts");
  }

  @Test
  void deadManLockExpiresBeforeLease() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 0, 0, 0);
    assertEquals(2000 * MS, holder.deadManLockDeadlineNanos());
  }

  /** The server tolerates a missing lock for less time than the other sites wait. */
  @Test
  void restartGraceDelaysClaimsWithoutExtendingOwnLease() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 0, 0, 0);
    RestartGrace restart = new RestartGrace(10_000 * MS, 2, "ann", "");
    apply(
        new LeaseCommand.ExtendForRestart(origin(2), SERVICE, 1, Optional.of(restart)),
        1000,
        1100,
        1200);
    assertEquals(7000 * MS, holder.validUntilNanos());
    assertEquals(13_000 * MS, holder.restartGraceDeadlineNanos());
    assertFalse(other.isClaimable(17_215 * MS));
    assertTrue(other.isClaimable(17_216 * MS));
    assertEquals(
        6800 * MS, other.earliestLeaseEndNanos(), "the grace may have been ended meanwhile");
    apply(
        new LeaseCommand.ExtendForRestart(origin(3), SERVICE, 1, Optional.empty()),
        2000,
        2100,
        2200);
    assertTrue(other.isClaimable(8206 * MS));
  }

  @Test
  void confirmActiveDoesNotExtendLease() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 0, 0, 0);
    apply(new LeaseCommand.ConfirmActive(origin(2), SERVICE, 1), 3000, 3000, 3000);
    assertEquals(6000 * MS, holder.validUntilNanos());
    assertTrue(other.isClaimable(6006 * MS));
  }

  @Test
  void releaseEndsLeaseImmediately() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 0, 0, 0);
    apply(new LeaseCommand.Release(origin(2), SERVICE, 1), 100, 130, 140);
    assertFalse(holder.holdsLease(130 * MS));
    assertTrue(other.isClaimable(140 * MS));
    assertEquals(LeaseClock.NEVER, other.earliestLeaseEndNanos());
  }

  @Test
  void leaseExpiresBeforeItIsClaimableUnderRandomDelays() {
    Random random = new Random(11);
    for (int round = 0; round < 2000; round++) {
      LeaseClock holderClock = new LeaseClock(SERVICE, A, "a1", TIMING);
      LeaseClock otherClock = new LeaseClock(SERVICE, B, "b1", TIMING);
      LeaseStoreState state = LeaseStoreState.EMPTY;
      long proposed = 0;
      long appliedByHolder = 0;
      long appliedByOther = 0;
      for (int seq = 1; seq < 12; seq++) {
        proposed += random.nextLong(900 * MS);
        LeaseCommand c =
            seq == 1
                ? new LeaseCommand.Claim(origin(seq), SERVICE, 0, 0)
                : new LeaseCommand.Renew(
                    origin(seq), List.of(new LeaseCommand.HeldLease(SERVICE, 1)));
        state = state.apply(c).state();
        // Commands are applied in order, after an arbitrary delay.
        appliedByHolder = Math.max(appliedByHolder, proposed + random.nextLong(3000 * MS));
        appliedByOther = Math.max(appliedByOther, proposed + random.nextLong(3000 * MS));
        holderClock.onCommandApplied(
            c, state.entry(SERVICE), proposed, LeaseClock.NEVER, appliedByHolder);
        otherClock.onCommandApplied(
            c, state.entry(SERVICE), LeaseClock.NEVER, LeaseClock.NEVER, appliedByOther);
        otherClock.markCaughtUp(proposed, appliedByOther);
      }
      assertFalse(otherClock.isClaimable(holderClock.validUntilNanos()), "round " + round);
    }
  }

  /** R8. */
  @Test
  void renewalIsRecentForHalfTheLease() {
    assertFalse(holder.isRecentlyRenewed(0));
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 1000, 1030, 1050);
    assertTrue(holder.isRecentlyRenewed(3999 * MS));
    assertFalse(holder.isRecentlyRenewed(4000 * MS));
    assertFalse(other.isRecentlyRenewed(1050 * MS));
  }

  @Test
  void longestDeadManLockLeavesTimeForSwitchToAct() {
    assertEquals(2000 * MS, holder.maxDeadManLockNanos());
  }

  @Test
  void onlyCaughtUpHolderSeesItsLeaseExpire() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 1000, 1030, 1050);
    assertFalse(holder.hasOwnLeaseExpired(6999 * MS));
    assertTrue(holder.hasOwnLeaseExpired(7000 * MS));
    assertFalse(other.hasOwnLeaseExpired(7000 * MS));
    holder.onSnapshotRestored(leaseState.entry(SERVICE), 7000 * MS);
    assertFalse(holder.hasOwnLeaseExpired(7000 * MS));
  }

  /** DNS TTLs must not count on a grace period that an unseen command may have ended. */
  @Test
  void restartGraceExtendsLeaseEndOnlyWhileLocalCopyIsCurrent() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 500, 530, 550);
    var grace = Optional.of(new RestartGrace(15_000 * MS, 2, "ann", "upgrade"));
    apply(new LeaseCommand.ExtendForRestart(origin(2), SERVICE, 1, grace), 1000, 1030, 1050);
    assertEquals(6800 * MS, other.earliestLeaseEndNanos());
    other.markCaughtUp(5000 * MS, 5010 * MS);
    assertEquals(11_000 * MS, other.earliestLeaseEndNanos());
    other.markCaughtUp(20_000 * MS, 20_010 * MS);
    assertEquals(21_800 * MS, other.earliestLeaseEndNanos());
  }

  /** P8. */
  @Test
  void assumedRenewalInHigherEpochKeepsOnlyHoldersGrant() {
    apply(new LeaseCommand.Claim(origin(1), SERVICE, 0, 0), 1000, 1030, 1050);
    var assumed =
        new LeaseCommand.Renew(origin(0), List.of(new LeaseCommand.HeldLease(SERVICE, 2)));
    LeaseEntry raised = leaseState.entry(SERVICE).toBuilder().incrementEpoch().build();
    holder.onCommandApplied(assumed, raised, LeaseClock.NEVER, 1500 * MS, 2000 * MS);
    other.onCommandApplied(assumed, raised, LeaseClock.NEVER, 1500 * MS, 2000 * MS);
    assertEquals(1, holder.grantedEpoch());
    assertEquals(7000 * MS, holder.earliestLeaseEndNanos());
    assertEquals(2, other.grantedEpoch());
    assertEquals(LeaseClock.NEVER, other.earliestLeaseEndNanos());
  }
}
