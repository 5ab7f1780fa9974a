package dev.mpp.chaos.sim;

import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.WriterFacts;
import dev.mpp.core.site.SiteController;
import dev.mpp.view.snapshot.FenceForecast;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compares the nodes' warnings to routers with what happens to the servers. It reads the warning
 * after every event, as the event loop's urgent snapshots do. It draws no random numbers and
 * schedules nothing, so it cannot change a run. Simulation thread only.
 */
final class FenceWarningObserver {
  private static final String FENCED = "fenced";

  private record Source(SimSite node, ServiceName service) {}

  /**
   * An uninterrupted warning of one process.
   *
   * @param cause the first cause of doubt, or {@link #FENCED} once the node reports the fence
   */
  private record Warning(long generation, SimServer server, String cause, long sinceNanos) {}

  private final SimWorld world;
  private final Map<Source, Warning> warnings = new HashMap<>();
  private final List<FenceWarning> outcomes = new ArrayList<>();

  FenceWarningObserver(SimWorld world) {
    this.world = world;
  }

  /** Must be called after the controller has handled an event, and before its commands run. */
  void onStep(SimSite node, SiteController controller) {
    for (SimService service : world.services) {
      Source source = new Source(node, service.name);
      Warning open = warnings.remove(source);
      WriterFacts facts = controller.writerFacts(service.name, node.now()).orElse(null);
      if (facts == null) {
        continue;
      }
      SimServer server = world.server(facts.writer().server());
      if (open != null
          && (open.generation() != node.processGeneration || open.server() != server)) {
        open = null;
      }
      String cause = findCause(facts, controller).orElse(null);
      if (cause != null) {
        warnings.put(source, extend(open, node, server, cause));
        checkIsManaged(node, controller, service);
      } else if (open != null && !open.cause().equals(FENCED)) {
        world.log("DOUBT ends at " + node.id);
        outcomes.add(
            new FenceWarning.FalseAlarm(open.cause(), world.time.now() - open.sinceNanos()));
      }
    }
  }

  private static Optional<String> findCause(WriterFacts facts, SiteController controller) {
    return facts instanceof WriterFacts.Active active
        ? FenceForecast.findCause(active, controller.timing(), false)
            .map(cause -> cause.name().toLowerCase(Locale.ROOT).replace('_', ' '))
        : Optional.of(FENCED);
  }

  private Warning extend(@Nullable Warning open, SimSite node, SimServer server, String cause) {
    if (open == null) {
      world.log("WARNING at %s about %s: %s".formatted(node.id, server.address, cause));
      return new Warning(node.processGeneration, server, cause, world.time.now());
    }
    return cause.equals(FENCED)
        ? new Warning(open.generation(), server, FENCED, open.sinceNanos())
        : open;
  }

  private void checkIsManaged(SimSite node, SiteController controller, SimService service) {
    if (controller.lease(service.name).entry().settings().hasMode(ManagementState.Mode.OBSERVED)) {
      world.checker.recordClientViolation(node.id + " warns routers of an observed service");
    }
  }

  /** Records the lead time of the first attempt to fence a writable server. */
  void onFenceStarted(SimServer server, String cause) {
    long leadNanos =
        warnings.entrySet().stream()
            .filter(entry -> entry.getValue().server() == server && isLive(entry))
            .mapToLong(entry -> world.time.now() - entry.getValue().sinceNanos())
            .max()
            .orElse(FenceWarning.Fence.UNWARNED);
    outcomes.add(new FenceWarning.Fence(cause, leadNanos));
  }

  /** Requires that no node warns of a writer that has no fault of its own. */
  void requireNoWarning(SimServer writer, String situation) {
    for (Map.Entry<Source, Warning> entry : warnings.entrySet()) {
      if (entry.getValue().server() == writer && isLive(entry)) {
        world.checker.recordClientViolation(
            "%s warns routers (%s) %s at %.3f s"
                .formatted(
                    entry.getKey().node().id,
                    entry.getValue().cause(),
                    situation,
                    world.time.now() / 1e9));
      }
    }
  }

  private static boolean isLive(Map.Entry<Source, Warning> entry) {
    SimSite node = entry.getKey().node();
    return node.isAlive() && node.processGeneration == entry.getValue().generation();
  }

  /** Returns the fences and false alarms so far, oldest first. */
  List<FenceWarning> outcomes() {
    return List.copyOf(outcomes);
  }
}
