package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.service.role.ServiceRole;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that the status line, the promotion blockers of {@code mpp ready --blockers} and the
 * reasons of commands agree with the controller's decisions. Not thread-safe.
 */
final class StatusConsistencyChecker implements DecisionListener {
  private static final int MAX_MISMATCHES = 20;

  /** In pair mode, {@code mpp ready --blockers} appends the risk of a manual takeover. */
  private static final String RISK_SUFFIX_PATTERN = "; a takeover would put at risk: .*";

  /** An ACTIVE site reports suspended writes and, if it is the only site, a missing successor. */
  private static final Set<PromotionBlocker.Kind> ACTIVE_SITE_BLOCKERS =
      Set.of(PromotionBlocker.Kind.WRITES_SUSPENDED, PromotionBlocker.Kind.NOT_IN_SYNC);

  private final Map<String, ServiceRole> lastRoles = new HashMap<>();
  private final List<String> mismatches = new ArrayList<>();
  private long comparisonCount;

  @Override
  public void onStep(Step step) {
    for (ServiceName service : step.services()) {
      ServiceRole currentRole = step.controller().role(service).orElse(null);
      ServiceRole previousRole =
          currentRole == null ? null : lastRoles.put(step.site() + "/" + service, currentRole);
      if (currentRole != null
          && mismatches.size() < MAX_MISMATCHES
          && (!currentRole.equals(previousRole) || hasJournalEntry(step, service))) {
        comparisonCount++;
        checkMessagesMatchRole(step, service, currentRole);
      }
    }
  }

  private static boolean hasJournalEntry(Step step, ServiceName service) {
    return step.commands().stream()
        .anyMatch(
            command ->
                command instanceof SiteCommand.AppendJournal j
                    && j.service().equals(service.name()));
  }

  private void checkMessagesMatchRole(Step step, ServiceName service, ServiceRole role) {
    String statusLine = step.controller().summary(service, step.nowNanos());
    PoolView view = step.controller().view(step.nowNanos(), Map.of()).pool(service).orElseThrow();
    List<PromotionBlocker> blockers = view.blockers();
    boolean active = role instanceof ServiceRole.Active;
    if (active != statusLine.contains(" is ACTIVE in epoch ")
        || (active
            && !blockers.stream()
                .map(PromotionBlocker::kind)
                .allMatch(ACTIVE_SITE_BLOCKERS::contains))) {
      recordMismatch(step, service, role, statusLine, blockers, "ACTIVE or not");
    }
    boolean awaitingLease =
        role instanceof ServiceRole.Claiming
            || role instanceof ServiceRole.Failsafe
            || role instanceof ServiceRole.Standby && view.eligible();
    if (!active && !awaitingLease && blockers.isEmpty()) {
      recordMismatch(
          step, service, role, statusLine, blockers, "mpp ready --blockers names nothing");
    }
    if (role instanceof ServiceRole.Standby
        && !view.eligible()
        && !mentionsAnyBlocker(statusLine, blockers)) {
      recordMismatch(step, service, role, statusLine, blockers, "the line names no guard");
    }
    for (SiteCommand command : step.commands()) {
      if (command instanceof SiteCommand.FenceServer fence
          && fence.service().equals(service)
          && !statusLine.contains(fence.reason())
          && blockers.stream()
              .noneMatch(blocker -> blocker.description().contains(fence.reason()))) {
        recordMismatch(
            step,
            service,
            role,
            statusLine,
            blockers,
            "the fence reason is not reported: " + fence.reason());
      }
    }
  }

  private static boolean mentionsAnyBlocker(String statusLine, List<PromotionBlocker> blockers) {
    return blockers.stream()
        .anyMatch(
            blocker ->
                statusLine.contains(blocker.description().replaceFirst(RISK_SUFFIX_PATTERN, "")));
  }

  private void recordMismatch(
      Step step,
      ServiceName service,
      ServiceRole role,
      String statusLine,
      List<PromotionBlocker> blockers,
      String problem) {
    mismatches.add(
        "%s: %s at site %d, %s after %s:%n  %s%n  %s"
            .formatted(
                problem,
                service,
                step.site() + 1,
                role,
                step.event().getClass().getSimpleName(),
                statusLine,
                blockers));
  }

  List<String> mismatches() {
    return mismatches;
  }

  long comparisonCount() {
    return comparisonCount;
  }
}
