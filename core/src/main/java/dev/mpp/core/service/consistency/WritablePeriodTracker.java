package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.service.server.ActivePosition;

/**
 * Tracks when the last ACTIVE server stopped being writable, and whether it may have been promoted
 * again. Event-loop thread only.
 *
 * <p>Writes end when the former ACTIVE site released its lease or the lease expired as seen from
 * here, whichever this site's claim relies on. That does not hold for a writer with a permit, whose
 * writes end only during the next promotion (R29).
 */
public final class WritablePeriodTracker {
  private final LeaseClock lease;

  /**
   * When the former ACTIVE server stopped being writable; {@link LeaseClock#NEVER} while it may
   * still be.
   */
  private long writesStoppedAtNanos = LeaseClock.NEVER;

  /** The lease entry's epoch at the last update. */
  private long lastEpoch;

  private boolean wasServing;

  /**
   * When the lease store last showed a promotion, or a claim that may have come from the last
   * ACTIVE site.
   */
  private long lastPromotionAtNanos = LeaseClock.NEVER;

  /** The latest epoch in which the lease store showed a confirmed ACTIVE server. */
  private long lastServedEpoch;

  /** Whether the last ACTIVE site holds the lease in an epoch that has no confirmed server yet. */
  private boolean promotingAgain;

  /** The last time at which {@link #promotingAgain} may have been true. */
  private long promotingAgainAtNanos = LeaseClock.NEVER;

  private boolean lastActiveVisible;

  public WritablePeriodTracker(LeaseClock lease) {
    this.lease = lease;
  }

  /** Processes the current lease entry. */
  void update(StepContext step) {
    LeaseEntry entry = lease.entry();
    boolean sameSiteAgain = entry.holder().or(entry::lastActiveSite).equals(entry.lastActiveSite());
    boolean mayHavePromoted =
        entry.epoch() > lastEpoch + (sameSiteAgain ? 0 : 1) || (entry.serving() && !wasServing);
    if (mayHavePromoted) {
      lastPromotionAtNanos = step.nowNanos();
    }
    lastEpoch = entry.epoch();
    wasServing = entry.serving();
    trackRepeatedPromotion(entry, step);
    writesStoppedAtNanos =
        writesStoppedAtNanos < lease.caughtUpAtNanos() ? LeaseClock.NEVER : writesStoppedAtNanos;
    if (!lease.holdsLease(step.nowNanos())) {
      boolean claimable = lease.isClaimable(step.nowNanos());
      if (entry.serving() && !claimable) {
        writesStoppedAtNanos = LeaseClock.NEVER;
      } else if (writesStoppedAtNanos == LeaseClock.NEVER || entry.serving() || mayHavePromoted) {
        // A site that was isolated can learn of renewals and promotions after their lease has
        // ended.
        writesStoppedAtNanos =
            Math.max(
                writesStoppedAtNanos, claimable ? lease.claimableSinceNanos() : step.nowNanos());
      }
    }
  }

  private void trackRepeatedPromotion(LeaseEntry entry, StepContext step) {
    if (promotingAgain) {
      promotingAgainAtNanos = step.nowNanos();
    }
    if (entry.serving()) {
      lastServedEpoch = entry.epoch();
    }
    promotingAgain =
        entry.epoch() > lastServedEpoch
            && entry.holder().isPresent()
            && entry.holder().equals(entry.lastActiveSite());
  }

  /** Records that the ACTIVE server was observed writable, whatever the lease entry says. */
  void markStillWritable() {
    writesStoppedAtNanos = LeaseClock.NEVER;
  }

  /** Records whether the latest observations include facts of the last ACTIVE server. */
  void recordLastActiveVisible(boolean visible) {
    lastActiveVisible = visible;
  }

  boolean mayStillBeWritable() {
    return writesStoppedAtNanos == LeaseClock.NEVER;
  }

  /**
   * Returns whether the last ACTIVE site had an unconfirmed promotion after the position was sent.
   */
  boolean wasPromotingAgainSince(ActivePosition position) {
    return position.earliestSentAtNanos() < promotingAgainAtNanos;
  }

  /**
   * Returns whether the server's site held the lease after the fenced position was sent, or holds
   * it and is unreachable. A snapshot of the lease store may have skipped a whole epoch.
   */
  boolean mayHaveBeenPromotedSince(ActivePosition fenced, StepContext step) {
    return fenced.earliestSentAtNanos() < Math.max(lastPromotionAtNanos, lease.caughtUpAtNanos())
        || (lease.entry().isHeldBySite(fenced.site())
            && step.reachablePeer(fenced.site()).isEmpty());
  }

  /**
   * Returns when the former ACTIVE server stopped being writable. If it still may be, returns the
   * observation time while it is visible and otherwise the current time.
   *
   * @param peerMayHaveServedAlone whether the other site of a pair may have continued after its
   *     lease expired as seen from here
   */
  long writesEndedAtNanos(ActivePosition last, boolean peerMayHaveServedAlone, long nowNanos) {
    if (last.fenced()) {
      return last.receivedAtNanos();
    }
    if (writesStoppedAtNanos != LeaseClock.NEVER
        && writesStoppedAtNanos >= last.receivedAtNanos()
        && !peerMayHaveServedAlone
        && !lease.entry().canWriterOutliveLease()) {
      return writesStoppedAtNanos;
    }
    return lastActiveVisible ? last.receivedAtNanos() : Math.max(nowNanos, last.receivedAtNanos());
  }
}
