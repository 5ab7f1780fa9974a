package dev.mpp.core.lease;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;

/**
 * What one process may conclude about one service's lease, and until when. The holder counts from
 * before it proposed, everybody else from when the command came to them: the two never overlap,
 * whatever the delays (docs/safety.md). Confined to the loop; it reads no clock.
 */
public final class LeaseClock {
  /** Stands for "never" or "unknown" among instants. */
  public static final long NEVER = Long.MIN_VALUE;

  private final SiteId self;
  private final String incarnation;
  private final LeaseTiming timing;
  private LeaseEntry entry;
  private boolean learnt;
  private long learntAt = NEVER;
  private long changedAt = NEVER;
  private long notBefore = NEVER;
  private long validUntil = NEVER;
  private boolean fromVacant;
  private long tenure;

  /** Proposal instant of the last command of this process that was applied. */
  private long freshSince = NEVER;

  public LeaseClock(ServiceName service, SiteId self, String incarnation, LeaseTiming timing) {
    this.self = self;
    this.incarnation = incarnation;
    this.timing = timing;
    this.entry = LeaseEntry.none(service);
  }

  /**
   * A command of this very process was applied: what the replica holds is the present, not the
   * replay of a log.
   *
   * @param proposedAt when this process read its clock before proposing it
   */
  public void caughtUp(long proposedAt, long now) {
    freshSince = Math.max(freshSince, proposedAt);
    if (!learnt) {
      learnt = true;
      learntAt = now;
    }
  }

  /** Whether the replica holds the present; before, nothing may be concluded from it. */
  public boolean learnt() {
    return learnt;
  }

  public LeaseEntry entry() {
    return entry;
  }

  /** The epoch as it was granted: the ledger of a pair may raise it under its holder (P8). */
  public long tenure() {
    return tenure;
  }

  /** The replica was loaded: whatever it says counts as granted just now. */
  public void restored(LeaseEntry loaded, long now) {
    learnt = false;
    freshSince = NEVER;
    entry = loaded;
    tenure = loaded.epoch();
    fromVacant = false;
    changedAt = now;
    notBefore = NEVER;
    validUntil = NEVER;
  }

  /**
   * A command that changed this entry was applied.
   *
   * @param proposedAt when this very process read its clock before proposing it, or {@link #NEVER}
   *     if another proposed it
   * @param freshSince proposal instant of the last own command applied before it: the change came
   *     to its leader after that, and to everybody else later still
   * @param cameAt when it came here, to be applied once it was committed; one that was on its way
   *     for long may have come before the last one
   */
  public void applied(
      LedgerCommand command, LeaseEntry after, long proposedAt, long freshSince, long cameAt) {
    boolean own = entry.heldBy(self, incarnation) && after.heldBy(self, incarnation);
    boolean sameTenure = after.epoch() == entry.epoch() || (own && assumed(command));
    boolean granted = grants(command);
    if (!sameTenure) {
      tenure = after.epoch();
      fromVacant = learnt && command instanceof LedgerCommand.Claim && entry.holder().isEmpty();
    }
    entry = after;
    if (granted) {
      changedAt = Math.max(changedAt, cameAt);
      if (proposedAt != NEVER) {
        notBefore = proposedAt;
      } else if (!assumed(command)) {
        notBefore = freshSince;
      } else if (!sameTenure) {
        notBefore = NEVER;
      }
      if (proposedAt != NEVER && after.heldBy(self, incarnation)) {
        validUntil = Math.max(validUntil, proposedAt + timing.duration());
      }
    }
    if (after.holder().isEmpty()) {
      changedAt = Math.max(changedAt, cameAt);
    }
    if (!after.heldBy(self, incarnation)) {
      validUntil = NEVER;
    }
  }

  /** Whether the holder's lease begins anew with the command. */
  public static boolean grants(LedgerCommand command) {
    return command instanceof LedgerCommand.Claim
        || command instanceof LedgerCommand.Renew
        || command instanceof LedgerCommand.TakeOverInstance
        || command instanceof LedgerCommand.Extend
        || command instanceof LedgerCommand.Follow;
  }

  /**
   * Whether the renewal stands for changes that were missed, of which one may have been a renewal:
   * to be waited for, but no evidence that the holder has the role now.
   */
  private static boolean assumed(LedgerCommand command) {
    return command instanceof LedgerCommand.Renew && command.origin().sequence() == 0;
  }

  /**
   * Whether the present epoch began with a vacant role: the holder before it had given it up, and
   * does that only when none of its servers can be writable.
   */
  public boolean afterRelease() {
    return fromVacant;
  }

  /** Whether this process holds the lease now. */
  public boolean holds(long now) {
    return validUntil != NEVER && now < validUntil;
  }

  /** End of the own lease, {@link #NEVER} when this process has none. */
  public long validUntil() {
    return validUntil;
  }

  /** Whether the holder may still act, or has to fence because the end is near. */
  public boolean mayAct(long now) {
    return validUntil != NEVER && now < validUntil - timing.fenceBudget();
  }

  /** Whether a renewal proposed within the last half lease was committed: needed to un-fence. */
  public boolean fresh(long now) {
    return validUntil != NEVER && now < validUntil - timing.duration() / 2;
  }

  /** The dead-man lock may be refreshed until then. */
  public long deadManUntil() {
    return validUntil == NEVER ? NEVER : validUntil - timing.deadMan();
  }

  /** How long the dead-man lock can be held after a renewal that is committed at once. */
  public long deadManLasts() {
    return timing.duration() - timing.deadMan();
  }

  /**
   * Until then, while the holder's process is restarted, its server may do without the dead-man
   * lock: the holder itself never acts on the time that was granted for that, so that the end of a
   * restart, whenever it is applied, takes nothing from anybody. {@link #NEVER} without a lease.
   */
  public long toleratedUntil() {
    return validUntil == NEVER ? NEVER : deadManUntil() + entry.grace();
  }

  /** Whether a claim may be proposed now: vacant, or unchanged for the whole waiting time. */
  public boolean claimable(long now) {
    return learnt && (entry.holder().isEmpty() || now - changedAt >= claimAfter());
  }

  /** Since when it has been claimable; only meaningful while it is. */
  public long claimableSince() {
    return entry.holder().isEmpty() ? changedAt : changedAt + claimAfter();
  }

  private long claimAfter() {
    return timing.claimAfter(entry.grace());
  }

  /**
   * Since when something is so without a break.
   *
   * @param since what this said last
   * @return {@link #NEVER} when it is not
   */
  public static long since(boolean so, long since, long now) {
    return !so ? NEVER : since == NEVER ? now : since;
  }

  /** Whether this process held it last by the ledger, and does no more. */
  public boolean lapsed(long now) {
    return !holds(now) && learnt && entry.heldBy(self, incarnation);
  }

  /** Since when the entry is the present; only meaningful once it is. */
  public long learntAt() {
    return learntAt;
  }

  /**
   * Before this instant nobody but the present holder can be granted the role, by this process's
   * own evidence; {@link #NEVER} when the role is vacant or there is no evidence. A restart's grace
   * may have been ended by what this process has not applied yet, at the earliest when it proposed
   * the last command that it has.
   */
  public long leaseEnd() {
    if (entry.holder().isEmpty() || notBefore == NEVER) {
      return NEVER;
    }
    long end = notBefore + timing.duration();
    return entry.grace() == 0 || freshSince == NEVER
        ? end
        : Math.max(end, Math.min(end + entry.grace(), freshSince + timing.duration()));
  }
}
