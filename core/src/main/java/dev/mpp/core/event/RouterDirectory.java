package dev.mpp.core.event;

import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Map;

/**
 * Finds the {@linkplain RouterReport routers} that are registered anywhere in the deployment.
 * Event-loop thread only.
 */
public interface RouterDirectory {
  /**
   * Returns the reports of the reachable sites, including this site, at which the service has
   * routers.
   */
  Map<SiteId, RouterReport> findRouters(ServiceName service, long nowNanos);
}
