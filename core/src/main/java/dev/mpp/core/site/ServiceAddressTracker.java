package dev.mpp.core.site;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.model.AddressObservation;
import dev.mpp.core.model.AddressReport;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.ServiceIndexedList;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.reachability.AddressHealth;
import dev.mpp.core.reachability.AddressProbeResult;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this node's probes of the service addresses of all sites, and combines them with the
 * peers' reports (R26). Event-loop thread only.
 */
final class ServiceAddressTracker {
  private static final class ProbedService {
    final Map<SiteId, List<String>> hosts;
    final Optional<Problem> suspension;
    final Map<String, AddressProbeHistory> historyByHost = new TreeMap<>();
    List<AddressObservation> observations = List.of();

    ProbedService(Map<SiteId, List<String>> hosts, Optional<Problem> suspension) {
      this.suspension = suspension;
      this.hosts = hosts;
    }
  }

  private final SiteId localSite;
  private final Map<SiteId, PeerState> peers;
  private final Map<ServiceName, ProbedService> services = new LinkedHashMap<>();
  private @Nullable List<AddressReport> cachedReports;

  ServiceAddressTracker(SiteId localSite, Map<SiteId, PeerState> peers) {
    this.localSite = localSite;
    this.peers = peers;
  }

  /** Replaces the service's probed addresses and discards their results. */
  void configure(
      ServiceName service, Map<SiteId, List<String>> hosts, Optional<Problem> suspension) {
    if (hosts.isEmpty()) {
      services.remove(service);
    } else {
      services.put(service, new ProbedService(hosts, suspension));
    }
    cachedReports = null;
  }

  /** Records a probe, and returns whether this node's report has changed. */
  boolean record(ServiceName name, AddressProbeResult result, long nowNanos) {
    ProbedService service = services.get(name);
    if (service == null) {
      return false;
    }
    AddressProbeHistory probed =
        service.historyByHost.computeIfAbsent(result.host(), _ -> new AddressProbeHistory(result));
    probed.record(result, nowNanos);
    List<AddressObservation> observations = new ArrayList<>();
    for (AddressProbeHistory history : service.historyByHost.values()) {
      history.compareWith(probed, nowNanos);
      history.toObservation().ifPresent(observations::add);
    }
    if (observations.equals(service.observations)) {
      return false;
    }
    service.observations = observations;
    cachedReports = null;
    return true;
  }

  /** Returns the reports for this node's view. */
  List<AddressReport> reports() {
    if (cachedReports == null) {
      cachedReports =
          new ServiceIndexedList<>(
              services.entrySet().stream()
                  .filter(service -> !service.getValue().observations.isEmpty())
                  .map(
                      service ->
                          new AddressReport(service.getKey(), service.getValue().observations))
                  .toList(),
              AddressReport::service);
    }
    return cachedReports;
  }

  /** Combines the current observations of a site's addresses, as the local file configures them. */
  AddressHealth assess(ServiceName name, SiteId site, long nowNanos) {
    ProbedService service = services.get(name);
    List<String> hosts = service == null ? null : service.hosts.get(site);
    if (service == null || hosts == null) {
      return AddressHealth.NOT_PROBED;
    }
    Map<SiteId, List<AddressObservation>> byObserver = new TreeMap<>();
    byObserver.put(localSite, service.observations);
    for (PeerState peer : peers.values()) {
      peer.liveView(nowNanos)
          .ifPresent(view -> byObserver.put(peer.site, view.traffic().findObservations(name)));
    }
    List<AddressHealth.Evidence> evidence = new ArrayList<>();
    byObserver.forEach(
        (observer, observations) -> {
          for (AddressObservation observation : observations) {
            if (observation.site().equals(site) && hosts.contains(observation.host())) {
              evidence.add(new AddressHealth.Evidence(observer, observation));
            }
          }
        });
    return new AddressHealth(hosts, evidence, service.suspension);
  }
}
