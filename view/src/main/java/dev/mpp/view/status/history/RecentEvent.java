package dev.mpp.view.status.history;

import java.util.ArrayList;
import java.util.List;

/**
 * An ended outage or an automatic revert, as status lists it below the present state.
 *
 * @param kind "failover", "switchover", "interruption" or "rejoin"
 */
public record RecentEvent(String kind, List<String> facts) {
  public RecentEvent {
    facts = List.copyOf(facts);
  }

  /**
   * Lists the outages, and each revert under the failover that left its errant transactions. Recent
   * reverts whose failover is no longer shown form an event of their own.
   */
  public static List<RecentEvent> list(List<RecentOutage> outages, List<RecentRevert> reverts) {
    List<RecentEvent> events = new ArrayList<>();
    List<RecentRevert> remaining = new ArrayList<>(reverts);
    for (RecentOutage outage : outages) {
      List<RecentRevert> caused = remaining.stream().filter(outage::isCauseOf).toList();
      remaining.removeAll(caused);
      List<String> facts = new ArrayList<>(outage.facts());
      caused.forEach(revert -> facts.add("automatic rejoin: " + outage.describeRevert(revert)));
      events.add(new RecentEvent(outage.kind(), facts));
    }
    remaining.removeIf(revert -> !revert.isShownByItself());
    if (!remaining.isEmpty()) {
      events.add(
          new RecentEvent(
              "rejoin", remaining.stream().map(RecentRevert::describeWithAge).toList()));
    }
    return events;
  }
}
