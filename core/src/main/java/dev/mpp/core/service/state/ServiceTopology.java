package dev.mpp.core.service.state;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.settings.SiteSettings;
import java.util.List;
import java.util.stream.Stream;

/**
 * Holds the current configuration of one service and derives properties of its sites, servers and
 * replication. A reload replaces the settings, so callers must not cache them. Event-loop thread
 * only.
 */
public final class ServiceTopology {

  private static final long SETTLE_MARGIN_NANOS = 5_000_000_000L;

  private SiteSettings config;
  private SiteSettings.Service service;

  private boolean moreThanTwoServers;

  public ServiceTopology(SiteSettings config, SiteSettings.Service service) {
    this.config = config;
    this.service = service;
    this.moreThanTwoServers = service.hasMoreThanTwoServers();
  }

  /** Returns whether the service has more than two servers across all sites. */
  public boolean hasMoreThanTwoServers() {
    return moreThanTwoServers;
  }

  /**
   * Returns the time after which an observation of the ACTIVE server is certain to be newer than a
   * given poll: three poll intervals plus the transit between sites.
   */
  public long settleTimeNanos() {
    return 3 * service.pollIntervalNanos() + SETTLE_MARGIN_NANOS;
  }

  public SiteId localSite() {
    return config.localSite();
  }

  public ServiceName name() {
    return service.name();
  }

  /** The other sites that have servers of the service. */
  public Stream<SiteId> otherSites() {
    return service.pools().keySet().stream().filter(site -> !site.equals(localSite()));
  }

  /**
   * Returns whether the deployment has no other member, so that only this process could promote a
   * server.
   */
  public boolean isSingleSite() {
    return config.members().size() == 1;
  }

  /**
   * Returns whether the replica is configured to receive directly from the source, connected or
   * not.
   */
  public boolean isDirectSourceOf(ServerAddress source, ServerObservation replica) {
    // With unmanaged replication, the replica may know the source by another address.
    return replica.requireFacts().hasSource(source)
        || (!managesReplication()
            && !(hasMoreThanTwoServers()
                && service.pools().values().stream()
                    .flatMap(List::stream)
                    .anyMatch(replica.requireFacts()::hasSource)));
  }

  /** Returns whether MPP chooses each server's replication source. */
  public boolean managesReplication() {
    return service.managedReplication();
  }

  /** Returns the current settings of the site. */
  public SiteSettings config() {
    return config;
  }

  /** Returns the current settings of the service. */
  public SiteSettings.Service service() {
    return service;
  }

  /** Applies reloaded settings, which must still contain this service. */
  public void reload(SiteSettings next) {
    config = next;
    service = next.service(service.name());
    moreThanTwoServers = service.hasMoreThanTwoServers();
  }
}
