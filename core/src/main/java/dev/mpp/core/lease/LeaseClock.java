package dev.mpp.core.lease;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;

/**
 * Derives the deadlines of one service's lease on this node's monotonic clock.
 *
 * <p>The holder counts its lease from just before it proposed the last renewal (R1). Every other
 * node counts from when it received that renewal (R2). Two leases therefore never overlap, whatever
 * the network delays; see docs/safety.md.
 *
 * <p>Event-loop thread only. The caller supplies all times.
 */
public final class LeaseClock {
  /** Sentinel instant that means "never" or "unknown". */
  public static final long NEVER = Long.MIN_VALUE;

  private final SiteId localSite;
  private final String incarnation;
  private final LeaseTiming timing;
  private LeaseEntry entry;
  private boolean caughtUp;
  private long caughtUpAtNanos = NEVER;
  private long changedAtNanos = NEVER;

  /** Lower bound on when the holder proposed its latest claim or renewal, or {@link #NEVER}. */
  private long earliestGrantAtNanos = NEVER;

  private long validUntilNanos = NEVER;
  private boolean claimedAfterRelease;
  private long grantedEpoch;

  /** When this process proposed the latest of its own commands that has been applied. */
  private long freshSinceNanos = NEVER;

  public LeaseClock(ServiceName service, SiteId localSite, String incarnation, LeaseTiming timing) {
    this.localSite = localSite;
    this.incarnation = incarnation;
    this.timing = timing;
    this.entry = LeaseEntry.unclaimed(service);
  }

  /**
   * Records that one of this process's own commands was applied. This proves that the local copy of
   * the lease store is current and is no longer replaying old log entries.
   *
   * @param proposedAtNanos the clock reading taken before the command was proposed
   */
  public void markCaughtUp(long proposedAtNanos, long nowNanos) {
    freshSinceNanos = Math.max(freshSinceNanos, proposedAtNanos);
    if (!caughtUp) {
      caughtUp = true;
      caughtUpAtNanos = nowNanos;
    }
  }

  /**
   * Returns whether the local copy of the lease store is current. No decision may rely on the entry
   * before then.
   */
  public boolean isCaughtUp() {
    return caughtUp;
  }

  public LeaseEntry entry() {
    return entry;
  }

  /**
   * Returns the epoch in which the lease was granted. In pair mode the entry's epoch can rise later
   * without a change of holder (P8).
   */
  public long grantedEpoch() {
    return grantedEpoch;
  }

  /**
   * Replaces the entry with one from a snapshot. Its lease counts as granted just now, and this
   * process holds no lease until it renews or claims again.
   */
  public void onSnapshotRestored(LeaseEntry restoredEntry, long nowNanos) {
    caughtUp = false;
    freshSinceNanos = NEVER;
    entry = restoredEntry;
    grantedEpoch = restoredEntry.epoch();
    claimedAfterRelease = false;
    changedAtNanos = nowNanos;
    earliestGrantAtNanos = NEVER;
    validUntilNanos = NEVER;
  }

  /**
   * Updates the deadlines after a command has changed this service's entry.
   *
   * @param proposedAtNanos the clock reading taken before this process proposed the command, or
   *     {@link #NEVER} if another process proposed it
   * @param freshSinceNanos when this process proposed its last command that was applied before this
   *     one; the leader received this command after that, and the other nodes later still
   * @param receivedAtNanos when this node received the command, possibly before its commit; after a
   *     long delay this can be earlier than the value for the previous command
   */
  public void onCommandApplied(
      LeaseCommand command,
      LeaseEntry newEntry,
      long proposedAtNanos,
      long freshSinceNanos,
      long receivedAtNanos) {
    boolean stillHeldHere =
        entry.isHeldBy(localSite, incarnation) && newEntry.isHeldBy(localSite, incarnation);
    boolean sameGrant =
        newEntry.epoch() == entry.epoch() || (stillHeldHere && isSyntheticRenewal(command));
    boolean granted = startsLeasePeriod(command);
    if (!sameGrant) {
      grantedEpoch = newEntry.epoch();
      claimedAfterRelease =
          caughtUp && command instanceof LeaseCommand.Claim && entry.holder().isEmpty();
    }
    entry = newEntry;
    if (granted) {
      changedAtNanos = Math.max(changedAtNanos, receivedAtNanos);
      if (proposedAtNanos != NEVER) {
        earliestGrantAtNanos = proposedAtNanos;
      } else if (!isSyntheticRenewal(command)) {
        earliestGrantAtNanos = freshSinceNanos;
      } else if (!sameGrant) {
        earliestGrantAtNanos = NEVER;
      }
      if (proposedAtNanos != NEVER && newEntry.isHeldBy(localSite, incarnation)) {
        validUntilNanos = Math.max(validUntilNanos, proposedAtNanos + timing.durationNanos());
      }
    }
    if (newEntry.holder().isEmpty()) {
      changedAtNanos = Math.max(changedAtNanos, receivedAtNanos);
    }
    if (!newEntry.isHeldBy(localSite, incarnation)) {
      validUntilNanos = NEVER;
    }
  }

  /** Returns whether the command restarts the holder's lease duration. */
  public static boolean startsLeasePeriod(LeaseCommand command) {
    return command.requestsNewEpoch()
        || command instanceof LeaseCommand.Renew
        || command instanceof LeaseCommand.TakeOverInstance
        || command instanceof LeaseCommand.ExtendForRestart
        || command instanceof LeaseCommand.ResumeAfterRestart;
  }

  /**
   * Returns whether the command is a placeholder for missed changes that may have included a
   * renewal. Claimants must wait out such a renewal, but it does not prove that the holder still
   * has the lease.
   */
  private static boolean isSyntheticRenewal(LeaseCommand command) {
    return command instanceof LeaseCommand.Renew && command.origin().sequence() == 0;
  }

  /**
   * Returns whether the current epoch was claimed while the lease was vacant. A holder releases the
   * lease only when none of its servers can be writable.
   */
  public boolean wasClaimedAfterRelease() {
    return claimedAfterRelease;
  }

  /** Returns whether this process holds an unexpired lease. */
  public boolean holdsLease(long nowNanos) {
    return validUntilNanos != NEVER && nowNanos < validUntilNanos;
  }

  /** Returns when this process's lease expires, or {@link #NEVER} if it has none. */
  public long validUntilNanos() {
    return validUntilNanos;
  }

  /**
   * Returns whether more than the fence budget remains of this process's lease. Otherwise the
   * holder must fence its server (R3).
   */
  public boolean canActAsHolder(long nowNanos) {
    return validUntilNanos != NEVER && nowNanos < validUntilNanos - timing.fenceBudgetNanos();
  }

  /**
   * Returns whether a renewal proposed within the last half lease duration was committed. A server
   * may be made writable only then (R8).
   */
  public boolean isRecentlyRenewed(long nowNanos) {
    return validUntilNanos != NEVER && nowNanos < validUntilNanos - timing.durationNanos() / 2;
  }

  /**
   * Returns the last instant at which the dead-man lock may be refreshed (R4), or {@link #NEVER}
   * without a lease.
   */
  public long deadManLockDeadlineNanos() {
    return validUntilNanos == NEVER ? NEVER : validUntilNanos - timing.deadManWorstCaseNanos();
  }

  /**
   * Returns how long the dead-man lock may be refreshed after a renewal that commits immediately.
   */
  public long maxDeadManLockNanos() {
    return timing.durationNanos() - timing.deadManWorstCaseNanos();
  }

  /**
   * Returns until when the server may stay writable without the dead-man lock during a planned
   * restart, or {@link #NEVER} without a lease.
   *
   * <p>The holder never acts during the grace period itself, so ending the grace period is safe
   * whenever that command is applied.
   */
  public long restartGraceDeadlineNanos() {
    return validUntilNanos == NEVER
        ? NEVER
        : deadManLockDeadlineNanos() + entry.restartGraceNanos();
  }

  /**
   * Returns whether a claim may be proposed: the local copy is current, and the lease is vacant or
   * has not been renewed for the full waiting time.
   */
  public boolean isClaimable(long nowNanos) {
    return caughtUp && (entry.holder().isEmpty() || nowNanos - changedAtNanos >= claimWaitNanos());
  }

  /**
   * Returns when the lease became claimable. Meaningful only while {@link #isClaimable} is true.
   */
  public long claimableSinceNanos() {
    return entry.holder().isEmpty() ? changedAtNanos : changedAtNanos + claimWaitNanos();
  }

  /**
   * Returns how long a lease must go unrenewed before it can be claimed, including any grace period
   * for a planned restart.
   */
  private long claimWaitNanos() {
    return timing.claimWaitNanos(entry.restartGraceNanos());
  }

  /**
   * Tracks since when a condition has been continuously true.
   *
   * @param previousSinceNanos the result of the previous call
   * @return the start of the current period, or {@link #NEVER} if the condition is false
   */
  public static long trackTrueSince(boolean condition, long previousSinceNanos, long nowNanos) {
    return !condition ? NEVER : previousSinceNanos == NEVER ? nowNanos : previousSinceNanos;
  }

  /**
   * Returns whether the lease store still names this process as the holder although its lease has
   * expired.
   */
  public boolean hasOwnLeaseExpired(long nowNanos) {
    return !holdsLease(nowNanos) && caughtUp && entry.isHeldBy(localSite, incarnation);
  }

  /** Returns when the local copy caught up. Meaningful only once {@link #isCaughtUp} is true. */
  public long caughtUpAtNanos() {
    return caughtUpAtNanos;
  }

  /**
   * Returns the earliest instant at which another site could be granted the lease, based on what
   * this process has seen. Returns {@link #NEVER} if the lease is vacant or there is no evidence.
   *
   * <p>A command that is not applied here yet may have ended a restart grace period, but no earlier
   * than when this process proposed its last applied command.
   */
  public long earliestLeaseEndNanos() {
    if (entry.holder().isEmpty() || earliestGrantAtNanos == NEVER) {
      return NEVER;
    }
    long endNanos = earliestGrantAtNanos + timing.durationNanos();
    return entry.restartGraceNanos() == 0 || freshSinceNanos == NEVER
        ? endNanos
        : Math.max(
            endNanos,
            Math.min(
                endNanos + entry.restartGraceNanos(), freshSinceNanos + timing.durationNanos()));
  }
}
