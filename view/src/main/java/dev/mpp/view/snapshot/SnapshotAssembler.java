package dev.mpp.view.snapshot;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.instance.InstanceElection;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.QuorumConnectivity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.site.SiteController;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Assembles the successive {@link NodeSnapshot}s of one process from its controller. The daemon and
 * the simulator both use this class. Event-loop thread only.
 */
public final class SnapshotAssembler {
  /** Another configured site. */
  public record PeerSite(SiteId id, boolean witness) {}

  /**
   * The part of the node's configuration that a snapshot contains.
   *
   * @param services each service's addresses at all sites; services unknown to the controller are
   *     omitted from the snapshot
   * @param hasAutoRejoin whether automatic rejoin is turned on for a service
   */
  public record Configuration(
      List<PeerSite> peers,
      Map<ServiceName, List<SiteAddress>> services,
      Predicate<ServiceName> hasAutoRejoin,
      Function<ServiceName, Optional<FailoverPlan.PlanSettings>> failoverSettings,
      boolean insecure) {}

  /**
   * What the process knows about itself and the controller does not.
   *
   * @param lastEventSequence the sequence number of the newest journal entry on disk
   */
  public record ProcessStatus(
      LeaseStoreHealth leaseStoreHealth, List<NodeFault> problems, long lastEventSequence) {}

  private final SiteController controller;
  private final WriterReporter writerReporter;
  private final ActiveServerResolver activeServers = new ActiveServerResolver();
  private long firstSnapshotNanos = LeaseClock.NEVER;

  /**
   * Starts without a snapshot.
   *
   * @param isLockOverdue whether a local server's dead-man lock is lost or about to time out
   */
  public SnapshotAssembler(SiteController controller, Predicate<ServerAddress> isLockOverdue) {
    this.controller = controller;
    this.writerReporter = new WriterReporter(controller, isLockOverdue);
  }

  /**
   * Returns the next snapshot.
   *
   * @param controllerView the controller's view at {@code nowNanos}; the snapshot's local view adds
   *     the status of the process and the writer reports to it
   */
  public NodeSnapshot assemble(
      SiteView controllerView, Configuration configuration, ProcessStatus status, long nowNanos) {
    SiteView view =
        addWriterReports(controllerView, nowNanos)
            .withPoolsAndNodeState(
                controllerView.pools(),
                Optional.of(leaseStoreReplicaView(status.leaseStoreHealth(), nowNanos)),
                status.problems());
    List<NodeSnapshot.Service> services = new ArrayList<>();
    configuration
        .services()
        .forEach(
            (name, sites) -> {
              if (controller.hasService(name)) {
                services.add(serviceSnapshot(name, sites, configuration, view, nowNanos));
              }
            });
    return new NodeSnapshot(
        nowNanos,
        view,
        configuration.peers().stream().map(this::peerSnapshot).toList(),
        services,
        controller.siteMaintenance(),
        controller.members(),
        status.leaseStoreHealth(),
        controller.leaseStoreFreshSinceNanos(),
        configuration.insecure(),
        status.lastEventSequence(),
        controller.instanceElection().map(election -> peerInstanceSnapshot(election, nowNanos)),
        OptionalLong.of(firstSnapshotNanos));
  }

  /** Returns the controller's view with the reports that warn routers of a fence. */
  public SiteView addWriterReports(SiteView controllerView, long nowNanos) {
    return writerReporter.addReports(controllerView, nowNanos);
  }

  /** Returns whether the next snapshot would report another state of the service's writer. */
  public boolean hasWriterChanged(ServiceName service, long nowNanos) {
    return writerReporter.hasNewReport(service, nowNanos);
  }

  private SiteView.LeaseStoreReplicaView leaseStoreReplicaView(
      LeaseStoreHealth leaseStoreHealth, long nowNanos) {
    long freshAtNanos = controller.leaseStoreFreshSinceNanos();
    firstSnapshotNanos = LeaseClock.trackTrueSince(true, firstSnapshotNanos, nowNanos);
    long ageMillis =
        (nowNanos - (freshAtNanos == LeaseClock.NEVER ? firstSnapshotNanos : freshAtNanos))
            / 1_000_000;
    ageMillis =
        freshAtNanos == LeaseClock.NEVER && ageMillis <= QuorumConnectivity.STALE_AFTER_MILLIS
            ? -1
            : ageMillis;
    String votingProblem =
        controller
            .instanceElection()
            .filter(InstanceElection::isSiteVoteMissing)
            .map(t -> "has no vote without its instance " + t.otherInstance())
            .orElse(leaseStoreHealth.nonVotingReason());
    return new SiteView.LeaseStoreReplicaView(
        leaseStoreHealth.leader(), leaseStoreHealth.appliedIndex(), ageMillis, votingProblem);
  }

  private NodeSnapshot.OtherInstance peerInstanceSnapshot(
      InstanceElection election, long nowNanos) {
    String summary = controller.describeInstance(nowNanos).orElseThrow();
    boolean notReady =
        !election.isPassive() && election.isLinkUp() && !election.isOtherInstanceReady(nowNanos);
    return new NodeSnapshot.OtherInstance(
        election.isLinkUp(),
        election.lastHeartbeatAtNanos(),
        summary,
        election.lastHeartbeat().map(InstanceHeartbeat::view),
        notReady);
  }

  private NodeSnapshot.Peer peerSnapshot(PeerSite site) {
    PeerState peer = controller.peer(site.id());
    return new NodeSnapshot.Peer(
        site.id(),
        site.witness(),
        peer.isLinkUp(),
        peer.lastContactAtNanos(),
        peer.rttMicros(),
        peer.view());
  }

  private NodeSnapshot.Service serviceSnapshot(
      ServiceName name,
      List<SiteAddress> sites,
      Configuration configuration,
      SiteView localView,
      long nowNanos) {
    LeaseClock lease = controller.lease(name);
    activeServers.onLeaseEntry(lease.entry(), nowNanos);
    return new NodeSnapshot.Service(
        name,
        lease.entry(),
        lease.earliestLeaseEndNanos(),
        controller.canSiteActAsHolder(name, nowNanos),
        controller.isActing() ? lease.validUntilNanos() : lease.earliestLeaseEndNanos(),
        controller.summary(name, nowNanos),
        sites.stream().map(a -> resolveAddress(name, a, localView)).toList(),
        configuration.hasAutoRejoin().test(name),
        configuration.failoverSettings().apply(name));
  }

  private SiteAddress resolveAddress(ServiceName name, SiteAddress configured, SiteView localView) {
    if (configured.site().equals(localView.site())) {
      return activeServers.resolve(name, configured, localView.pool(name), true, LeaseClock.NEVER);
    }
    PeerState peer = controller.peer(configured.site());
    return activeServers.resolve(
        name, configured, peer.view().flatMap(v -> v.pool(name)), false, peer.lastContactAtNanos());
  }
}
