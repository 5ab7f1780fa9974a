package dev.mpp.node;

import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.history.ChangeHistoryKeeper;
import dev.mpp.node.inspection.NodeLoginTester;
import dev.mpp.node.inspection.ServerProfileCollector;
import dev.mpp.node.inspection.ServerProfileRegistry;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.peers.PeerExchange;
import dev.mpp.node.probe.PeerSiteProber;
import dev.mpp.node.reload.ConfigReloader;
import dev.mpp.node.reload.LocalServerRegistry;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.upgrade.FeatureGate;
import dev.mpp.node.upgrade.FeatureGateStorage;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The lease store, the exchange of views, and the components that share data through the exchange.
 */
record CoordinationWiring(
    PeerWiring peers,
    LeaseStore leaseStore,
    FeatureGate gate,
    ServerProfileRegistry serverProfiles,
    Notifier notifier,
    ChangeHistoryKeeper changes,
    PeerExchange exchange,
    ServerProfileCollector profileCollector,
    NodeLoginTester loginTester) {

  /**
   * Creates and connects the components without starting them.
   *
   * @param timedSnapshot supplies the latest snapshot whose role changes have been timed
   */
  static CoordinationWiring create(
      PeerWiring peers,
      GrpcTransport transport,
      ControllerWiring local,
      ConfigReloader.Source configSource,
      Supplier<@Nullable NodeSnapshot> timedSnapshot,
      ResourceStack resources)
      throws IOException, StoreException {
    RunningNode node = peers.node();
    LeaseStore leaseStore = createLeaseStore(peers, transport, local.servers(), resources);
    FeatureGate gate =
        FeatureGateStorage.open(
            local.store(),
            local.run(),
            () -> PeerWiring.otherNodeNames(node.config(), leaseStore.voters()),
            node::nanos);
    ServerProfileRegistry serverProfiles = new ServerProfileRegistry(node);
    Notifier notifier = createNotifier(node, local, leaseStore, serverProfiles, timedSnapshot);
    var changes = new ChangeHistoryKeeper(local.store(), local.run(), notifier.outageHistory());
    PeerExchange exchange =
        peers.createPeerExchange(transport, leaseStore, gate, serverProfiles, notifier, changes);
    ServerProfileCollector profileCollector =
        resources.register(
            new ServerProfileCollector(
                node, gate, configSource.file(), serverProfiles, exchange::publish));
    exchange.onInspectionRequest(profileCollector::inspect);
    NodeLoginTester loginTester = new NodeLoginTester(node, exchange);
    exchange.onLoginTestRequest(loginTester::testThisNode);
    return new CoordinationWiring(
        peers,
        leaseStore,
        gate,
        serverProfiles,
        notifier,
        changes,
        exchange,
        profileCollector,
        loginTester);
  }

  private static LeaseStore createLeaseStore(
      PeerWiring peers,
      GrpcTransport transport,
      LocalServerRegistry servers,
      ResourceStack resources) {
    MppConfig config = peers.config();
    return switch (config.mode()) {
      case QUORUM -> peers.createRaftLeaseStore();
      case SOLO -> peers.createPairLeaseStore(transport, List.of(), fence -> Map.of());
      case PAIR -> {
        PeerSiteProber peerProbe =
            resources.register(new PeerSiteProber(config, servers::openPairPeerServer));
        yield peers.createPairLeaseStore(transport, peerProbe.targets(), peerProbe);
      }
    };
  }

  private static Notifier createNotifier(
      RunningNode node,
      ControllerWiring local,
      LeaseStore leaseStore,
      ServerProfileRegistry serverProfiles,
      Supplier<@Nullable NodeSnapshot> timedSnapshot)
      throws StoreException {
    MppConfig config = node.config();
    NodeStore store = local.store();
    Supplier<List<SiteId>> sites =
        () -> node.config().sites().stream().map(SiteConfig::id).toList();
    Notifier.Dependencies environment =
        new Notifier.Dependencies(
            timedSnapshot,
            node::nanos,
            node.time()::wallMillis,
            node::journal,
            store.get("delivered-notifications").orElse(""),
            text -> {
              var _ = store.put("delivered-notifications", text);
            },
            () -> local.disk().probe(store, leaseStore, node.nanos()),
            serverProfiles);
    return new Notifier(config.deployment(), config.site(), sites, config.messages(), environment);
  }
}
