package dev.mpp.view.status.history;

import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.status.history.Outage.Precision;
import java.util.Optional;

/** Words a finished {@link Outage} for the journal, status and notifications. */
public final class OutageText {
  /** Labels an event that this node missed and no other node has reported. */
  static final String UNDATED_NEWS = "this node missed it and does not know when it happened";

  private OutageText() {}

  /** Labels an event that another node has reported to this one after the given time. */
  static String describeLateNews(long delayMillis) {
    return "this node learned of it %s later, from another node"
        .formatted(ElapsedTime.formatWholeUnits(delayMillis));
  }

  /** Names the former ACTIVE site or, within a site, the former ACTIVE server. */
  static String describeSource(Outage outage) {
    return outage.isWithinSite()
        ? outage.from().server().map(Object::toString).orElse("")
        : outage.from().site().name();
  }

  /** Names the new ACTIVE site or, within a site, the new ACTIVE server. */
  static String describeTarget(Outage outage) {
    return outage.isWithinSite()
        ? outage.to().server().map(Object::toString).orElse("")
        : outage.to().site().name();
  }

  /** Describes the event, its cause and its impact, without the service name. */
  public static String describe(Outage outage) {
    String moveFormat =
        outage.isPlanned() ? "switched over from %s to %s" : "%2$s took over from %1$s";
    String event =
        outage.hasServerChanged()
            ? moveFormat.formatted(describeSource(outage), describeTarget(outage))
            : "writable again at " + outage.to().site();
    return event
        + (outage.cause().isEmpty() ? "" : ": " + outage.cause())
        + "; "
        + describeImpact(outage);
  }

  /** Describes how long clients could not write and which commits were lost. */
  public static String describeImpact(Outage outage) {
    return describeDuration(outage).map(duration -> duration + ", ").orElse("")
        + describeLoss(outage);
  }

  static String describeLoss(Outage outage) {
    return outage
        .writeLoss()
        .map(WriteLoss::describe)
        .orElse("to check for data loss, run mpp journal --kind at-risk at " + outage.to().site());
  }

  /** Describes how long clients could not write, or returns empty if that is unknown. */
  public static Optional<String> describeDuration(Outage outage) {
    if (outage.durationNanos().isEmpty()) {
      return Optional.empty();
    }
    // Galera may block commits for longer than MPP takes to choose a writer.
    String missing =
        outage.writeLoss().orElse(null) instanceof WriteLoss.ProtectedByCluster
            ? "a writer"
            : "writes";
    return Optional.of(
        qualifier(outage.precision())
            + ElapsedTime.formatMillis(outage.durationNanos().getAsLong() / 1_000_000)
            + " without %s%s (measured by %s)"
                .formatted(
                    missing,
                    outage.precision() == Precision.SINCE_ISOLATION ? " for outside clients" : "",
                    outage.observingSite()));
  }

  private static String qualifier(Precision precision) {
    return switch (precision) {
      case MEASURED -> "";
      case UPPER_BOUND -> "at most ";
      case LOWER_BOUND, SINCE_ISOLATION -> "at least ";
    };
  }
}
