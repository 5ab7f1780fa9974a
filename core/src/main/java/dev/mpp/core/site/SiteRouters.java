package dev.mpp.core.site;

import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.RouterDirectory;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.TrafficView;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Collects the router reports of this process, the site's other instance and the peers. Peers
 * ignore the views of a passive instance, so the acting instance reports for both. Event-loop
 * thread only.
 */
final class SiteRouters implements RouterDirectory {
  private final SiteId localSite;
  private final Map<SiteId, PeerState> peers;
  private final @Nullable InstanceElection election;
  private TrafficView local = TrafficView.NONE;

  /**
   * Creates a directory without local routers.
   *
   * @param election null if the site has a single instance
   */
  SiteRouters(SiteId localSite, Map<SiteId, PeerState> peers, @Nullable InstanceElection election) {
    this.localSite = localSite;
    this.peers = peers;
    this.election = election;
  }

  void recordLocalRouters(List<RouterReport> reports) {
    local = new TrafficView(List.of(), reports);
  }

  @Override
  public Map<SiteId, RouterReport> findRouters(ServiceName service, long nowNanos) {
    Map<SiteId, RouterReport> reports = new TreeMap<>();
    local.findRouters(service).ifPresent(report -> reports.put(localSite, report));
    passiveInstanceTraffic(nowNanos)
        .findRouters(service)
        .ifPresent(report -> reports.merge(localSite, report, RouterReport::merge));
    for (PeerState peer : peers.values()) {
      peer.liveView(nowNanos)
          .flatMap(view -> view.traffic().findRouters(service))
          .ifPresent(report -> reports.put(peer.site, report));
    }
    return reports;
  }

  /** Returns the reports for this node's view. */
  List<RouterReport> siteReports(long nowNanos) {
    Map<ServiceName, RouterReport> reports = new LinkedHashMap<>();
    for (TrafficView instance : List.of(local, passiveInstanceTraffic(nowNanos))) {
      instance
          .routers()
          .forEach(report -> reports.merge(report.service(), report, RouterReport::merge));
    }
    return List.copyOf(reports.values());
  }

  /** Returns the current views of the other processes that act for a site. */
  Map<SiteId, SiteView> actingViews(long nowNanos) {
    Map<SiteId, SiteView> views = new TreeMap<>();
    for (PeerState peer : peers.values()) {
      peer.liveView(nowNanos).ifPresent(view -> views.put(peer.site, view));
    }
    if (election != null && election.isPassive()) {
      otherInstanceView(nowNanos)
          .filter(view -> !view.passive())
          .ifPresent(view -> views.put(localSite, view));
    }
    return views;
  }

  private TrafficView passiveInstanceTraffic(long nowNanos) {
    return election == null || election.isPassive()
        ? TrafficView.NONE
        : otherInstanceView(nowNanos)
            .filter(SiteView::passive)
            .map(SiteView::traffic)
            .orElse(TrafficView.NONE);
  }

  private Optional<SiteView> otherInstanceView(long nowNanos) {
    if (election == null
        || !election.isLinkUp()
        || nowNanos > election.lastHeartbeatAtNanos() + PeerState.UNREACHABLE_AFTER_NANOS) {
      return Optional.empty();
    }
    return election.lastHeartbeat().map(InstanceHeartbeat::view);
  }
}
