package dev.mpp.view.routing;

import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.WriterReport;
import dev.mpp.core.model.WriterState;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.WriterReports;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Derives one service's {@link Routing} from snapshots, and remembers the last destination while no
 * server is known to be writable. Not thread-safe.
 */
public final class RoutingResolver {
  private record Destination(
      long epoch,
      Optional<SiteId> site,
      List<ServerAddress> servers,
      List<ServerAddress> endpoints) {}

  private final long leaseNanos;
  private final ReaderSelector readers;
  private Destination destination = new Destination(0, Optional.empty(), List.of(), List.of());

  /**
   * The number of the ACTIVE site's view in which this node first saw the destination. Only one
   * process holds the lease in an epoch, so all nodes use the same counter.
   */
  private long sequence;

  /**
   * Starts without a destination.
   *
   * @param check supplies the lease duration and decides which servers are fit for reads
   */
  public RoutingResolver(LoadBalancerCheck check) {
    this.leaseNanos = check.lease().toNanos();
    this.readers = new ReaderSelector(check);
  }

  public Routing resolve(NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    boolean writable =
        updateDestination(snapshot, service, nowNanos)
            || updateFromFailsafeWriter(snapshot, service, nowNanos);
    List<WriterReport> reports = WriterReports.findCurrent(snapshot, service, nowNanos);
    if (!writable && !reports.isEmpty()) {
      updateFromWarning(reports.getFirst(), service);
    }
    SiteView self = snapshot.localView();
    boolean leaseHolder =
        !self.passive()
            && service.holdsLease()
            && service.entry().isHeldBy(self.site(), self.incarnation())
            && service.validUntilNanos() - nowNanos > 0;
    Optional<Routing.Hold> hold =
        self.traffic()
            .findHold(service.name())
            .map(
                held ->
                    new Routing.Hold(
                        held.id(),
                        snapshot.takenAtNanos() + held.drainRemainingNanos(),
                        snapshot.takenAtNanos() + held.remainingNanos()))
            .filter(held -> held.expiresAtNanos() - nowNanos > 0);
    return new Routing(
        service.name(),
        destination.epoch(),
        sequence,
        destination.site(),
        destination.servers(),
        destination.endpoints(),
        writable,
        leaseHolder,
        hold,
        advise(snapshot, service, reports, writable));
  }

  /** Without a report about the destination, as from an older node, nothing warns of a fence. */
  private Routing.Advice advise(
      NodeSnapshot snapshot,
      NodeSnapshot.Service service,
      List<WriterReport> reports,
      boolean writable) {
    Optional<WriterReport> report = reports.stream().filter(this::isAboutDestination).findFirst();
    return new Routing.Advice(
        report
            .map(WriterReport::state)
            .orElse(writable ? WriterState.SERVING : WriterState.UNKNOWN),
        report.map(WriterReport::sequence).orElse(writable ? sequence : WriterReport.UNORDERED),
        readers.select(snapshot, service),
        service.addresses().stream().flatMap(site -> site.pool().stream()).distinct().toList(),
        snapshot.isObserveOnly(service),
        snapshot.kindOf(service).allowsSeveralWriters());
  }

  private boolean isAboutDestination(WriterReport report) {
    return report.epoch() == destination.epoch()
        && destination.servers().equals(List.of(report.server()));
  }

  /**
   * Makes the subject of a newer warning the last known destination. This node may never have seen
   * that server writable, for example because strict mode has promoted it read-only.
   */
  private void updateFromWarning(WriterReport report, NodeSnapshot.Service service) {
    long reportSequence =
        report.sequence() == WriterReport.FINAL ? WriterReport.UNORDERED : report.sequence();
    boolean newer =
        report.epoch() > destination.epoch()
            || (report.epoch() == destination.epoch() && reportSequence > sequence);
    if (!report.state().isWarning() || !newer || isAboutDestination(report)) {
      return;
    }
    for (NodeSnapshot.SiteAddress site : service.addresses()) {
      if (site.pool().contains(report.server())) {
        List<ServerAddress> endpoints =
            endpointsOf(report.server(), service, site).distinct().toList();
        destination =
            new Destination(
                report.epoch(), Optional.of(site.site()), List.of(report.server()), endpoints);
        sequence = reportSequence;
        return;
      }
    }
  }

  /** Returns whether the snapshot proves a writable destination, and records that destination. */
  private boolean updateDestination(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    Route route = Routes.find(snapshot, service, leaseNanos).orElse(null);
    if (route == null || route.staleAfterNanos() - nowNanos <= 0) {
      return false;
    }
    NodeSnapshot.SiteAddress address = route.siteAddress();
    SiteView view = snapshot.freshView(address.site(), nowNanos).orElse(null);
    if (view == null
        || address.activeServers().isEmpty()
        || view.pool(service.name()).filter(PoolView::isAcceptingWrites).isEmpty()) {
      return false;
    }
    boolean confirmed =
        route.activeConfirmed()
            && service.activeSite(nowNanos).isPresent()
            && service.entry().isHeldBy(view.site(), view.incarnation());
    if (!confirmed && !snapshot.isObserveOnly(service)) {
      return false;
    }
    // A cluster's writers all come from this one view, so that its sequence number orders them.
    List<ServerAddress> servers =
        view.pool(service.name())
            .flatMap(PoolView::cluster)
            .map(ClusterView::writers)
            .filter(writers -> !writers.isEmpty())
            .orElse(address.activeServers());
    List<ServerAddress> endpoints =
        servers.stream()
            .flatMap(server -> endpointsOf(server, service, address))
            .distinct()
            .toList();
    var current =
        new Destination(service.entry().epoch(), Optional.of(address.site()), servers, endpoints);
    if (!current.equals(destination) || (confirmed && sequence == 0)) {
      // An observed service changes sites without a new epoch, so its views have no order.
      sequence = confirmed ? view.sequence() : 0;
      destination = current;
    }
    return true;
  }

  /** Like {@link #updateDestination}, with failsafe heartbeats in place of a lease and a view. */
  private boolean updateFromFailsafeWriter(
      NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    NodeSnapshot.SiteAddress address = Routes.findFailsafeAddress(snapshot, service).orElse(null);
    if (address == null || nowNanos - snapshot.takenAtNanos() >= leaseNanos) {
      return false;
    }
    List<ServerAddress> servers = address.activeServers();
    List<ServerAddress> endpoints =
        endpointsOf(servers.getFirst(), service, address).distinct().toList();
    var current =
        new Destination(service.entry().epoch(), Optional.of(address.site()), servers, endpoints);
    if (!current.equals(destination)) {
      sequence = 0; // No view orders this destination, so it replaces no other of its epoch.
      destination = current;
    }
    return true;
  }

  /** Returns the addresses at which clients reach a writer. */
  private static Stream<ServerAddress> endpointsOf(
      ServerAddress writer, NodeSnapshot.Service service, NodeSnapshot.SiteAddress activeSite) {
    NodeSnapshot.SiteAddress site =
        service.addresses().stream()
            .filter(
                other ->
                    !activeSite.activeServers().contains(writer) && other.pool().contains(writer))
            .findFirst()
            .orElse(activeSite);
    return site.servers().isEmpty()
        ? site.addresses().stream().map(host -> new ServerAddress(host, site.port()))
        : Stream.of(writer);
  }
}
