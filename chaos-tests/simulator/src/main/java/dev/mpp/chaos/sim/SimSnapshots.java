package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.chaos.sim.base.NodeAnswers;
import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.SiteController;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import dev.mpp.view.snapshot.SnapshotAssembler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Takes the snapshots of one simulated process with the production code. Draws no random numbers
 * and schedules nothing, so that it cannot change a run. Simulation thread only.
 */
final class SimSnapshots {
  private final SiteController controller;
  private final SnapshotAssembler assembler;
  private final LeaseStoreHealth.Participation participation;
  private final Function<ServiceName, Optional<FailoverPlan.PlanSettings>> failoverSettings;
  private final Duration lease;
  private final boolean fixedAddresses;
  private final DecisionListener listener;
  private SnapshotAssembler.Configuration configuration;
  private @Nullable NodeAnswers latest;

  /**
   * Starts without a snapshot.
   *
   * @param seed in one of three seeds, clients use a fixed address at each site instead of the
   *     servers' own addresses
   */
  SimSnapshots(
      SiteController controller,
      SiteSettings settings,
      Map<ServiceName, Map<SiteId, List<ServerAddress>>> pools,
      LeaseStoreHealth.Participation participation,
      Function<ServiceName, Optional<FailoverPlan.PlanSettings>> failoverSettings,
      long seed,
      DecisionListener listener) {
    this.controller = controller;
    this.assembler = new SnapshotAssembler(controller, _ -> false);
    this.participation = participation;
    this.failoverSettings = failoverSettings;
    this.lease = Duration.ofNanos(settings.timing().durationNanos());
    this.fixedAddresses = seed % 3 == 0;
    this.listener = listener;
    List<SnapshotAssembler.PeerSite> peers =
        new TreeMap<>(settings.members())
            .entrySet().stream()
                .filter(member -> !member.getKey().equals(settings.localSite()))
                .map(
                    member ->
                        new SnapshotAssembler.PeerSite(
                            member.getKey(), member.getValue().witness()))
                .toList();
    this.configuration = createConfiguration(peers, pools);
  }

  /** Applies a reloaded configuration, which lists each service's servers by site. */
  void reload(Map<ServiceName, Map<SiteId, List<ServerAddress>>> pools) {
    configuration = createConfiguration(configuration.peers(), pools);
  }

  private SnapshotAssembler.Configuration createConfiguration(
      List<SnapshotAssembler.PeerSite> peers,
      Map<ServiceName, Map<SiteId, List<ServerAddress>>> pools) {
    Map<ServiceName, List<SiteAddress>> addresses = new TreeMap<>();
    pools.forEach((service, sites) -> addresses.put(service, toAddresses(sites)));
    return new SnapshotAssembler.Configuration(
        peers, addresses, _ -> false, failoverSettings, false);
  }

  private List<SiteAddress> toAddresses(Map<SiteId, List<ServerAddress>> pools) {
    List<SiteAddress> addresses = new ArrayList<>();
    new TreeMap<>(pools)
        .forEach(
            (site, pool) ->
                addresses.add(
                    fixedAddresses
                        ? new SiteAddress(
                            site, List.of("192.0.2." + (100 + addresses.size())), pool)
                        : SiteAddress.ofServers(site, pool)));
    return addresses;
  }

  /**
   * Takes the next snapshot and reports it to the listener.
   *
   * @param view the controller's view at {@code nowNanos}
   * @param leader the Raft leader as known to this node
   */
  NodeAnswers take(SiteView view, Optional<SiteId> leader, long nowNanos) {
    var health =
        new LeaseStoreHealth(leader.map(SiteId::name).orElse(""), "", 0, 0, "", participation);
    var status = new SnapshotAssembler.ProcessStatus(health, List.of(), 0);
    NodeAnswers answers =
        new NodeAnswers(assembler.assemble(view, configuration, status, nowNanos), lease);
    latest = answers;
    listener.onSnapshot(controller, answers);
    return answers;
  }

  /** Completes a view for the peers, as a snapshot does. */
  SiteView addWriterReports(SiteView view, long nowNanos) {
    return assembler.addWriterReports(view, nowNanos);
  }

  /** Returns the answers of the newest snapshot, or empty before the first one. */
  Optional<NodeAnswers> latest() {
    return Optional.ofNullable(latest);
  }
}
