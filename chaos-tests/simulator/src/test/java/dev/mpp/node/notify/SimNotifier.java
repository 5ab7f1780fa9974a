package dev.mpp.node.notify;

import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Drives the {@link NotificationPlanner} as {@link Notifier} does, but in simulated time and
 * without threads. The first configured target receives the notifications. Not thread-safe.
 */
public final class SimNotifier {
  private static final int ROUNDS_PER_FULL_CHECK = 20;

  private final SiteId site;
  private final Target target;
  private final DeliveryWatermarks watermarks;
  private final NotificationPlanner planner;
  private final Map<SiteId, Set<String>> reachableTargets = new HashMap<>();
  private NodeSnapshot lastSnapshot;
  private int rounds;

  public SimNotifier(
      MppConfig config,
      String persistedWatermarks,
      OutageHistory history,
      Supplier<List<NodeWarning>> warnings,
      StandbyReadiness.ProfileSource profiles) {
    site = config.site();
    target = config.messages().targets().getFirst();
    watermarks = new DeliveryWatermarks(persistedWatermarks);
    List<SiteId> sites = config.sites().stream().map(SiteConfig::id).toList();
    planner = new NotificationPlanner(watermarks, () -> sites, history, warnings, profiles);
  }

  public String serializeWatermarks() {
    return watermarks.serialize();
  }

  /** Receives what a peer has delivered, and whether the peer reaches the target. */
  public void learnFrom(SimNotifier peer, long nowNanos) {
    reachableTargets.put(peer.site, peer.reachableTargets.getOrDefault(peer.site, Set.of()));
    watermarks.merge(peer.watermarks.snapshot(), nowNanos);
  }

  /** Runs one round, and describes each notification that it has delivered. */
  public List<String> runOnce(
      NodeSnapshot snapshot, boolean reachesTarget, long nowNanos, long wallMillis) {
    boolean fullCheck = rounds++ % ROUNDS_PER_FULL_CHECK == 0;
    if (!fullCheck && snapshot == lastSnapshot) {
      return List.of();
    }
    lastSnapshot = snapshot;
    reachableTargets.put(site, reachesTarget ? Set.of(target.name()) : Set.of());
    planner.observeRoles(snapshot, nowNanos, wallMillis);
    if (fullCheck) {
      planner.recordDeploymentStarted(snapshot, nowNanos);
      planner.observeConditions(snapshot, nowNanos, wallMillis);
    }
    List<Notification> due =
        planner.dueNotifications(List.of(target), snapshot, reachableTargets, nowNanos).getFirst();
    if (!reachesTarget) {
      return List.of();
    }
    due.forEach(
        n -> watermarks.recordDelivered(target.name(), Map.of(n.subject(), n.number()), nowNanos));
    return due.stream().map(SimNotifier::describe).toList();
  }

  private static String describe(Notification notification) {
    return "%s %s, %s\n    %s"
        .formatted(
            notification.kind(),
            NotificationMessage.externalName(notification.phase()),
            notification.pagerSeverity(),
            String.join("\n    ", CliText.wrap(notification.headline(), 88)));
  }
}
