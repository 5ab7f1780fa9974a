package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.DecisionListener;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.FailoverTimeline;
import dev.mpp.node.loop.FailoverTimingRecorder;
import dev.mpp.node.loop.LoopOutputDispatcher;
import dev.mpp.node.notify.SimNotifier;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotAssembler;
import dev.mpp.view.status.alert.FailsafeWarnings;
import dev.mpp.view.status.alert.NodeFaultSelector;
import dev.mpp.view.status.alert.SnapshotWarnings;
import dev.mpp.view.status.history.OutageHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Runs the daemon's production code around one simulated controller: snapshots, warnings, the
 * journal, the outage history and the planning of notifications. One thread at a time may use it.
 */
final class ScenarioNode {
  private static final int ROUNDS_PER_SECOND = 10;

  final SimSite site;
  final MppConfig config;
  final ServiceConfig service;
  final SimRejoinWorker rejoin;
  final List<dev.mpp.proto.v1.JournalEntry> journal = new ArrayList<>();

  /** Receives every snapshot. */
  Runnable snapshotListener = () -> {};

  private final ScenarioDeployment deployment;
  private final SnapshotAssembler.Configuration snapshotConfiguration;
  private List<OperatorResult> lastReply = List.of();
  private NodeProcess process;

  /** The state that a restart of the node discards. */
  private final class NodeProcess {
    final SiteController controller;
    final SnapshotAssembler assembler;
    final OutageHistory history = new OutageHistory(ScenarioNode.this::appendToJournal);
    final FailoverTimingRecorder timings =
        new FailoverTimingRecorder(deployment::wallMillis, this::onRoleChange);
    final FailsafeWarnings failsafeWarnings = new FailsafeWarnings();
    final SimNotifier notifier;
    NodeSnapshot snapshot;
    List<NodeFault> faults = List.of();
    int rounds;

    NodeProcess(SiteController controller, NodeProcess previous) {
      this.controller = controller;
      assembler = new SnapshotAssembler(controller, _ -> false);
      notifier =
          new SimNotifier(
              config,
              previous == null ? "" : previous.notifier.serializeWatermarks(),
              history,
              ScenarioNode.this::warnings,
              ScenarioNode::findProfile);
      if (previous != null) {
        history.restore(previous.history.changeHistory());
      }
    }

    private void onRoleChange(FailoverTimeline timeline) {
      long endNanos = timeline.endedAtNanos();
      history.onRoleChange(
          timeline.service(), timeline.to(), endNanos - timeline.totalNanos(), endNanos);
      appendToJournal(timeline.toJournalEntry());
    }
  }

  ScenarioNode(ScenarioDeployment deployment, SimSite site, MppConfig config) {
    this.deployment = deployment;
    this.site = site;
    this.config = config;
    this.service = config.services().getFirst();
    this.rejoin = new SimRejoinWorker(deployment.world, this);
    var failoverSettings = Optional.of(ServiceWiring.failoverSettings(config, service));
    this.snapshotConfiguration =
        new SnapshotAssembler.Configuration(
            config.sites().stream()
                .filter(peer -> !peer.id().equals(site.id))
                .map(peer -> new SnapshotAssembler.PeerSite(peer.id(), peer.witness()))
                .toList(),
            Map.of(
                service.name(),
                service.sites().stream()
                    .map(pool -> NodeSnapshot.SiteAddress.ofServers(pool.site(), pool.servers()))
                    .toList()),
            _ -> service.autoRejoin().isPresent(),
            _ -> failoverSettings,
            false);
  }

  /** All simulated servers have the same version, settings and accounts. */
  static Optional<ServerProfile> findProfile(
      SiteId site, ServiceName service, ServerAddress server) {
    return Optional.of(new ServerProfile(service, server, "sim", Map.of(), List.of()));
  }

  /** Returns whether the node is running and has published a snapshot. */
  boolean isAnswering() {
    return site.isAlive()
        && process != null
        && process.controller == site.controller()
        && process.snapshot != null;
  }

  NodeSnapshot snapshot() {
    return process.snapshot;
  }

  OutageHistory outageHistory() {
    return process.history;
  }

  FailoverTimingRecorder timings() {
    return process.timings;
  }

  List<NodeWarning> warnings() {
    List<NodeWarning> all = new ArrayList<>(rejoin.warnings());
    all.addAll(SnapshotWarnings.of(snapshot(), site.now()));
    all.addAll(process.failsafeWarnings.update(snapshot(), _ -> service.failsafe(), site.now()));
    return all;
  }

  /** Hands an event to the controller, and returns the controller's reply. */
  List<OperatorResult> submit(SiteEvent event) {
    lastReply = List.of();
    site.dispatch(event);
    return lastReply;
  }

  void onStep(DecisionListener.Step step) {
    followRestart(step.controller());
    for (SiteCommand command : step.commands()) {
      switch (command) {
        case SiteCommand.AppendJournal entry -> appendToJournal(entry);
        case SiteCommand.ReplyToOperator reply -> lastReply = reply.results();
        default -> {}
      }
    }
  }

  /** Takes the snapshot again, with this node's configuration and faults. */
  void onSnapshot(SiteController controller, NodeSnapshot simulated) {
    followRestart(controller);
    LeaseStoreHealth store = simulated.leaseStoreHealth();
    String role = store.leader().equals(site.id.name()) ? "LEADER" : "FOLLOWER";
    var status =
        new SnapshotAssembler.ProcessStatus(
            new LeaseStoreHealth(
                store.leader(), role, 1, site.appliedEntries, "", store.participation()),
            process.faults,
            journal.size());
    process.snapshot =
        process.assembler.assemble(
            simulated.localView(), snapshotConfiguration, status, simulated.takenAtNanos());
    process.timings.onSnapshot(process.snapshot);
    snapshotListener.run();
  }

  private void followRestart(SiteController controller) {
    if (process == null || process.controller != controller) {
      process = new NodeProcess(controller, process);
    }
  }

  SiteView completeView(SiteView view) {
    return isAnswering()
        ? view.withPoolsAndNodeState(
            view.pools(), snapshot().localView().leaseStore(), process.faults)
        : view;
  }

  private void appendToJournal(SiteCommand.AppendJournal entry) {
    process.history.onJournalEntry(entry);
    var event = LoopOutputDispatcher.toEvent(entry, deployment.wallMillis());
    journal.add(
        LoopOutputDispatcher.toProto(
            new dev.mpp.node.store.JournalEntry(journal.size() + 1, event)));
  }

  /** Does 100 ms of the work of the daemon's background threads. */
  void runRound() {
    if (!isAnswering()) {
      return;
    }
    if (process.rounds++ % ROUNDS_PER_SECOND == 0) {
      rejoin.runOnce();
      process.faults =
          NodeFaultSelector.select(warnings(), Optional.empty(), _ -> Optional.of(service.name()));
      learnFromPeers();
    }
    boolean reachesPager = deployment.world.uplinks.isUplinkUp(site.index);
    for (String text :
        process.notifier.runOnce(snapshot(), reachesPager, site.now(), deployment.wallMillis())) {
      deployment.recordNotification(site.id, text);
      deployment.nodes().stream()
          .filter(ScenarioNode::isAnswering)
          .forEach(ScenarioNode::learnFromPeers);
    }
  }

  private void learnFromPeers() {
    for (ScenarioNode peer : deployment.nodes()) {
      if (peer != this && peer.isAnswering() && deployment.world.canSend(peer.site, site)) {
        process.history.onPeerChanges(peer.site.id, peer.outageHistory().changeHistory());
        process.notifier.learnFrom(peer.process.notifier, site.now());
      }
    }
  }
}
