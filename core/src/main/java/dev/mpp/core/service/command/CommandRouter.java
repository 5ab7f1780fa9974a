package dev.mpp.core.service.command;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import java.util.HashMap;
import java.util.Map;

/**
 * Delivers each {@link SiteEvent.ChangeDone} event of a service to the one component that awaits
 * it. Results of superseded and abandoned commands are dropped. Event-loop thread only.
 */
public final class CommandRouter {
  /** Handles the result of one command, after its tracker has been completed. */
  public interface ResultHandler {
    void onResult(SiteEvent.ChangeDone result, StepContext step);
  }

  private record Route(CommandTracker tracker, ResultHandler handler) {}

  private final CommandIds ids;
  private final Map<Long, Route> routes = new HashMap<>();

  public CommandRouter(CommandIds ids) {
    this.ids = ids;
  }

  /**
   * Starts to await a new command, which the caller must emit with the returned ID. The handler
   * runs at most once.
   */
  public long begin(CommandTracker tracker, StepContext step, ResultHandler handler) {
    routes.remove(tracker.lastId());
    long id = tracker.begin(ids, step.nowNanos());
    routes.put(id, new Route(tracker, handler));
    return id;
  }

  /** Completes the command and calls its handler, unless the command is no longer awaited. */
  public void deliver(SiteEvent.ChangeDone result, StepContext step) {
    Route route = routes.remove(result.commandId());
    if (route != null && route.tracker().complete(result.commandId(), step.nowNanos())) {
      route.handler().onResult(result, step);
    }
  }
}
