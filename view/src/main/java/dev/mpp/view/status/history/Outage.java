package dev.mpp.view.status.history;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.view.status.evidence.ActiveLocation;
import dev.mpp.view.status.history.Outage.Precision;
import dev.mpp.view.status.history.Outage.Source;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A finished period in which clients could not write. {@link OutageText} words it.
 *
 * @param cause a clause that describes the cause, or empty if unknown
 * @param requestedBy the operator who requested the switchover, or empty if unplanned
 * @param precision whether the duration is exact or a bound
 * @param observingSite the site that measured the outage
 * @param durationNanos empty if the observing site missed the start or the end
 * @param writeLoss the acknowledged commits that were lost, or empty if this site cannot know
 * @param endedAtNanos monotonic time at which the outage ended
 * @param wallMillis the same instant in epoch milliseconds, for display
 * @param source how this node learned of the outage
 * @param predatesProcess whether the outage ended before this process started
 */
@Buildable
public record Outage(
    ServiceName service,
    ActiveLocation from,
    ActiveLocation to,
    String cause,
    Optional<String> requestedBy,
    Precision precision,
    SiteId observingSite,
    OptionalLong durationNanos,
    Optional<WriteLoss> writeLoss,
    long endedAtNanos,
    long wallMillis,
    Source source,
    boolean predatesProcess)
    implements OutageBuilder.With {

  /** How this node learned of an outage. */
  public enum Source {
    /** This node saw the outage end. */
    OBSERVED,
    /** This node missed the outage, and has another node's record of it. */
    REPORTED,
    /** This node found only the result. The times say when it did, not when the outage ended. */
    INFERRED
  }

  /** How the reported duration of an outage relates to its true duration. */
  public enum Precision {
    /** The start was observed, as in a switchover or after a crash. */
    MEASURED,
    /** Counted from the last evidence of a writable server, which may have worked for longer. */
    UPPER_BOUND,
    /**
     * Counted from the first blocked heartbeat commit or failed probe, which run every few seconds.
     */
    LOWER_BOUND,
    /** Counted from the first failed checkpoints. Clients inside the site could still write. */
    SINCE_ISOLATION
  }

  /** Returns whether the outage resulted from a request rather than a failure. */
  public boolean isPlanned() {
    return requestedBy.isPresent();
  }

  /** Returns whether the same site was ACTIVE before and after the outage. */
  public boolean isWithinSite() {
    return from.site().equals(to.site());
  }

  /** Returns whether a different server is writable after the outage. */
  public boolean hasServerChanged() {
    return !isWithinSite() || (from.server().isPresent() && !from.server().equals(to.server()));
  }
}
