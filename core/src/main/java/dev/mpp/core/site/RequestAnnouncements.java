package dev.mpp.core.site;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.service.ServiceController;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the announced operator commands that will fence an ACTIVE server, so that routers are
 * warned before the command arrives. No decision reads an announcement. Event-loop thread only.
 */
final class RequestAnnouncements {
  /** Ends the warning if the announced command never arrives. */
  private static final long EXPIRY_NANOS = 2_000_000_000L;

  private record Announcement(SiteEvent request, long atNanos) {}

  private final ServiceRegistry services;
  private final ProcessLifecycle process;
  private final Map<ServiceName, Announcement> announcements = new HashMap<>();

  RequestAnnouncements(ServiceRegistry services, ProcessLifecycle process) {
    this.services = services;
    this.process = process;
  }

  /**
   * Records the command for each service whose writer it would fence, and replies if there is such
   * a service with routers.
   *
   * @param scratchStep takes the commands of dry runs, which are discarded
   */
  void announce(SiteEvent request, StepContext step, StepContext scratchStep) {
    long nowNanos = step.nowNanos();
    boolean warned = false;
    for (ServiceController controller : services.managed.values()) {
      ServiceName name = controller.service().name();
      if (controller.pool().active().isPresent()
          && !services.routers.findRouters(name, nowNanos).isEmpty()
          && (request instanceof SiteEvent.ServiceRequest command
              ? command.service().equals(name) && controller.wouldFence(command, scratchStep)
              : process.wouldFence(request, controller, nowNanos))) {
        announcements.put(name, new Announcement(request, nowNanos));
        warned = true;
      }
    }
    if (warned) {
      step.emit(new SiteCommand.ReplyToOperator(OperatorResult.started("routers are warned")));
    }
  }

  /** Ends an announcement when its command arrives, whether or not the command then fences. */
  void onEvent(SiteEvent event) {
    if (!announcements.isEmpty()) {
      announcements.values().removeIf(announcement -> announcement.request().equals(event));
    }
  }

  boolean isFenceAnnounced(ServiceName service, long nowNanos) {
    Announcement announcement = announcements.get(service);
    return announcement != null && nowNanos - announcement.atNanos() < EXPIRY_NANOS;
  }
}
