package dev.mpp.core.service.role;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The decision for one service: its role at this site, any request to the lease store, and the
 * explanation used by the status line, {@code mpp ready --blockers} and the journal. Every event
 * produces a new decision, so the texts are built lazily.
 *
 * @param activity what the site is doing, without a subject; empty if it is idle
 * @param reason the rest of the sentence
 * @param claim for a claimable lease, whether this site should claim it now
 */
public record RoleDecision(
    ServiceRole role,
    Supplier<String> activity,
    Supplier<String> reason,
    Optional<LeaseRequest> request,
    ClaimTiming claim) {
  public static final Supplier<String> NO_TEXT = () -> "";

  /**
   * Whether this site should claim the lease now.
   *
   * @param sinceNanos when the site began to consider a claim; {@link LeaseClock#NEVER} if it is
   *     not considering one
   * @param reason what the claim is waiting for, or why it is due
   * @param blocker the same reason as a blocker, if an eligible site is waiting
   */
  public record ClaimTiming(
      boolean due, long sinceNanos, String reason, Optional<PromotionBlocker> blocker) {
    static final ClaimTiming NONE = new ClaimTiming(false, LeaseClock.NEVER, "", Optional.empty());

    /**
     * Returns a decision to claim the lease immediately.
     *
     * @param sinceNanos when this site began considering a claim
     */
    static ClaimTiming dueNow(long sinceNanos, String reason) {
      return new ClaimTiming(true, sinceNanos, reason, Optional.empty());
    }
  }

  /** A command to propose to the lease store. */
  public sealed interface LeaseRequest {
    /** Claims the lease. */
    record Claim(String reason) implements LeaseRequest {}

    /** Asks for a new epoch for the server that stayed writable without a lease. */
    record Resume() implements LeaseRequest {}

    /** Confirms that a local server is writable. */
    record Confirm(ServerAddress writer) implements LeaseRequest {}

    /** Releases the lease so that another site can claim it. */
    record Release(String reason) implements LeaseRequest {}
  }

  public RoleDecision(
      ServiceRole role,
      Supplier<String> activity,
      Supplier<String> reason,
      Optional<LeaseRequest> request) {
    this(role, activity, reason, request, ClaimTiming.NONE);
  }

  /** Returns the complete sentence, with the site as its subject. */
  public String describe(SiteId localSite) {
    String activityText = activity.get();
    return (activityText.isEmpty() ? "" : localSite + " " + activityText) + reason.get();
  }
}
