package dev.mpp.node;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.inspection.ServerProfileRegistry;
import dev.mpp.node.loop.CommandExecutor;
import dev.mpp.node.loop.CommitPacer;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.loop.StaleClientEvictor;
import dev.mpp.node.probe.ServiceAddressProber;
import dev.mpp.node.replica.AutoRejoinWorker;
import dev.mpp.node.replica.DivergedReplicaWarnings;
import dev.mpp.node.replica.ExternalReplicaMonitor;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.view.routing.LoadBalancerCheck;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** The background workers that act on the node's snapshots outside the event loop. */
record WorkerWiring(
    ExternalReplicaMonitor externalReplicas,
    DivergedReplicaWarnings divergedReplicas,
    AutoRejoinWorker rejoins) {

  /** Creates and starts the workers. Requires the first snapshot. */
  static WorkerWiring start(
      RunningNode node,
      NodeStore store,
      CommandExecutor executor,
      RoleHooks hooks,
      ServerProfileRegistry serverProfiles,
      ResourceStack resources)
      throws StoreException {
    MppConfig config = node.config();
    if (!config.localSite().witness()) {
      Executor threads = Thread::startVirtualThread;
      resources
          .register(
              new StaleClientEvictor(
                  node::config,
                  node::snapshot,
                  node::nanos,
                  store,
                  executor::localOrRemoteServer,
                  threads))
          .start();
      resources
          .register(
              new CommitPacer(
                  node::config,
                  node::snapshot,
                  node::nanos,
                  executor::localOrRemoteServer,
                  node::journal,
                  threads))
          .start();
    }
    ExternalReplicaMonitor externalReplicas = resources.register(new ExternalReplicaMonitor(node));
    externalReplicas.start();
    DivergedReplicaWarnings divergedReplicas = new DivergedReplicaWarnings(node, store);
    AutoRejoinWorker rejoins =
        resources.register(
            new AutoRejoinWorker(
                node, store, hooks::archiveBinaryLogs, divergedReplicas, serverProfiles));
    rejoins.start();
    resources
        .register(
            new ServiceAddressProber(
                node,
                new LoadBalancerCheck(
                    config.lease().duration(), () -> node.config().readLagLimit()),
                serverProfiles))
        .start();
    return new WorkerWiring(externalReplicas, divergedReplicas, rejoins);
  }

  List<NodeWarning> warnings() {
    return Stream.of(externalReplicas.warnings(), divergedReplicas.warnings(), rejoins.warnings())
        .flatMap(List::stream)
        .toList();
  }
}
