package dev.mpp.view.status.history;

import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.text.ElapsedTime;
import java.util.ArrayList;
import java.util.List;

/**
 * A finished outage that status still shows, separately from the present state of the service.
 *
 * @param ageNanos the time since the outage ended
 */
public record RecentOutage(Outage outage, long ageNanos) {
  static final long ROLE_CHANGE_DISPLAY_NANOS = 600_000_000_000L;
  private static final long INTERRUPTION_DISPLAY_NANOS = 60_000_000_000L;

  /**
   * Selects the last failover, a later switchover and a later interruption, so that a minor event
   * never hides what is known about the data of a failover. A failover whose old server has not
   * been checked stays for as long as the history keeps it.
   *
   * @param outages the outages of one service, oldest first
   */
  public static List<RecentOutage> select(List<Outage> outages, long nowNanos) {
    List<RecentOutage> selected = new ArrayList<>();
    for (Outage outage : outages) {
      var recent = new RecentOutage(outage, nowNanos - outage.endedAtNanos());
      long limit =
          outage.hasServerChanged() ? ROLE_CHANGE_DISPLAY_NANOS : INTERRUPTION_DISPLAY_NANOS;
      if (recent.ageNanos() < limit || isOldServerUnchecked(outage)) {
        selected.removeIf(earlier -> earlier.importance() <= recent.importance());
        selected.add(recent);
      }
    }
    return List.copyOf(selected);
  }

  private static boolean isOldServerUnchecked(Outage outage) {
    return outage.writeLoss().orElse(null)
            instanceof WriteLoss.Unverified(WriteLoss.OldServer state)
        && state == WriteLoss.OldServer.UNCHECKED;
  }

  private int importance() {
    return !outage.hasServerChanged() ? 0 : outage.isPlanned() ? 1 : 2;
  }

  /** Returns "failover", "switchover", or "interruption" if the same server is writable again. */
  public String kind() {
    return !outage.hasServerChanged()
        ? "interruption"
        : outage.isPlanned() ? "switchover" : "failover";
  }

  /**
   * Returns whether this is the failover after which the reverted server had errant transactions.
   */
  public boolean isCauseOf(RecentRevert revert) {
    return outage.hasServerChanged()
        && !outage.isPlanned()
        && outage.from().site().equals(revert.site())
        // A node that missed the failover may learn of it only after the revert.
        && (outage.durationNanos().isEmpty() || revert.ageMillis() * 1_000_000 <= ageNanos);
  }

  /** Adds the age of a revert that may have preceded this failover. */
  String describeRevert(RecentRevert revert) {
    return revert.ageMillis() * 1_000_000 <= ageNanos
        ? revert.describe()
        : revert.describeWithAge();
  }

  /** Returns when and where the outage ended, its duration if known, and its data loss. */
  public List<String> facts() {
    List<String> facts = new ArrayList<>();
    facts.add(
        outage.hasServerChanged()
            ? "%s, from %s to %s"
                .formatted(
                    describeAge(),
                    OutageText.describeSource(outage),
                    OutageText.describeTarget(outage))
            : "ended %s at %s".formatted(describeAge(), outage.to().site()));
    switch (outage.source()) {
      case OBSERVED -> {}
      case REPORTED -> facts.add("this node missed it and learned of it from another node");
      case INFERRED -> facts.add(OutageText.UNDATED_NEWS);
    }
    OutageText.describeDuration(outage).ifPresent(facts::add);
    // The claim would seem to include an earlier failover.
    if (outage.hasServerChanged() || !(outage.writeLoss().orElse(null) instanceof WriteLoss.None)) {
      facts.add(OutageText.describeLoss(outage));
    }
    return facts;
  }

  /** Describes the outage for one-line messages. */
  public String toSingleLine() {
    String verb =
        !outage.hasServerChanged()
            ? "recovered "
            : outage.isPlanned() ? "switched over " : "failed over ";
    return verb
        + describeAge()
        + (outage.durationNanos().isEmpty() ? "; " : " after ")
        + OutageText.describeImpact(outage);
  }

  /** A node that missed the end of the outage knows only when it learned of that end. */
  private String describeAge() {
    return (outage.source() == Outage.Source.INFERRED ? "at least " : "")
        + ElapsedTime.formatWholeUnits(ageNanos / 1_000_000)
        + " ago";
  }
}
