package dev.mpp.node;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.inspection.ReadinessRefresher;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.operator.LocalNodeControl;
import dev.mpp.node.probe.RunningCheckpoints;
import dev.mpp.node.publish.Publishers;
import dev.mpp.node.reload.ConfigReloader;
import dev.mpp.view.status.alert.FailsafeWarnings;
import dev.mpp.view.status.alert.SnapshotWarnings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The started components that the operator's interfaces control: the configuration reload, the
 * node's warnings and the operator API.
 *
 * @param dns empty if this node serves no DNS
 */
record NodeComponents(
    RunningNode node,
    ControllerWiring local,
    TlsWiring tls,
    CoordinationWiring coordination,
    EventLoopWiring eventLoop,
    Optional<NodeDns> dns,
    Publishers publishers,
    RunningCheckpoints checkpoints,
    WorkerWiring workers) {

  ConfigReloader createReloader(ConfigReloader.Source configSource) {
    ConfigReloader.Components reloadTargets =
        new ConfigReloader.Components(
            local.siteSettings(),
            local.servers(),
            eventLoop.persistence(),
            checkpoints,
            dns.map(d -> d.responder),
            coordination.notifier(),
            eventLoop.hooks(),
            publishers,
            next ->
                PeerWiring.updatePeers(next, coordination.leaseStore(), coordination.exchange()),
            coordination.exchange()::fetchPeerConfigurations);
    return new ConfigReloader(configSource, node, reloadTargets);
  }

  /** Returns a supplier of the current warnings of all components. */
  Supplier<List<NodeWarning>> createWarningSource(ConfigReloader reloader) {
    FailsafeWarnings failsafeWarnings = new FailsafeWarnings();
    SlowLinkWarnings slowLinkWarnings = new SlowLinkWarnings();
    return () -> {
      List<NodeWarning> all = new ArrayList<>(coordination.leaseStore().warnings());
      all.addAll(coordination.gate().warnings());
      all.addAll(coordination.profileCollector().warnings());
      all.addAll(workers.warnings());
      all.addAll(coordination.notifier().warnings());
      all.addAll(eventLoop.hooks().warnings());
      all.addAll(publishers.warnings());
      all.addAll(reloader.warnings());
      dns.ifPresent(d -> all.addAll(d.warnings()));
      all.addAll(tls.warnings(node.time()));
      all.addAll(SnapshotWarnings.of(node.requireSnapshot(), node.nanos()));
      all.addAll(
          slowLinkWarnings.update(
              node.requireSnapshot().peers(), node.config().election().min(), node.nanos()));
      all.addAll(
          failsafeWarnings.update(
              node.requireSnapshot(),
              name -> node.config().service(name).filter(ServiceConfig::failsafe).isPresent(),
              node.nanos()));
      return all;
    };
  }

  LocalNodeControl createControl(ConfigReloader reloader, Supplier<List<NodeWarning>> warnings) {
    var readiness =
        new ReadinessRefresher(
            node,
            coordination.serverProfiles(),
            coordination.profileCollector(),
            coordination.exchange());
    return new LocalNodeControl(
        node,
        eventLoop.dispatcher(),
        local.store(),
        checkpoints,
        eventLoop.timingRecorder(),
        warnings,
        workers.divergedReplicas(),
        this::describePublishers,
        coordination.peers().createMembershipManager(coordination.leaseStore()),
        coordination.gate(),
        local.shutdown(),
        coordination.serverProfiles(),
        readiness::refresh,
        coordination.loginTester()::testAllNodes,
        () -> reloader,
        coordination.notifier(),
        eventLoop.hooks());
  }

  private List<String> describePublishers() {
    return Stream.concat(
            publishers.statusLines().stream(),
            dns.stream().flatMap(d -> d.outboundStatusLines().stream()))
        .toList();
  }
}
