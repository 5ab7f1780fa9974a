package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.SimTransactionLog;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.LossReport;
import dev.mpp.node.replica.SimRejoinJobs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Carries out a node's automatic rejoin on simulated servers. The production code selects the jobs.
 * An inspection finds no evidence of a loss, and a revert takes 15 s. Simulation thread only.
 */
final class SimRejoinWorker {
  private static final int RUNS_PER_REVERT = 15;

  private final SimWorld world;
  private final ScenarioNode node;
  private final Map<LossReport, Revert> reverts = new HashMap<>();
  private Optional<String> refusal = Optional.empty();
  private List<NodeWarning> warnings = List.of();

  SimRejoinWorker(SimWorld world, ScenarioNode node) {
    this.world = world;
    this.node = node;
  }

  /** Refuses all further reverts, as for errant DDL. */
  void refuse(String reason) {
    refusal = Optional.of(reason);
  }

  List<NodeWarning> warnings() {
    return warnings;
  }

  /** Does one second of work. */
  void runOnce() {
    List<LossReport> reports =
        SimRejoinJobs.findReports(node.snapshot(), node.service, node.site.now());
    reverts.keySet().retainAll(reports);
    warnings = new ArrayList<>();
    for (LossReport report : reports) {
      if (report.needsInspection()) {
        inspect(report);
      } else if (refusal.isPresent()) {
        warnings.add(SimRejoinJobs.describeRefusal(node.site.id, report.server(), refusal.get()));
      } else {
        reverts.computeIfAbsent(report, _ -> new Revert(world.server(report.server()))).advance();
      }
    }
  }

  private void inspect(LossReport report) {
    var inspection =
        new ErrantInspection(
            report.server(),
            report.position(),
            report.position(),
            ErrantInspection.Finding.NO_EVIDENCE);
    node.submit(new SiteEvent.RecordInspection(node.service.name(), inspection));
  }

  /** Ends with the transactions that the ACTIVE server had when the revert began. */
  private static final class Revert {
    private final SimServer server;
    private final SimTransactionLog log = new SimTransactionLog();
    private final SimHeartbeatLog heartbeats;
    private int runs;

    Revert(SimServer server) {
      this.server = server;
      SimServer active = server.service.writer().orElseThrow();
      log.copyFrom(active.log, active.applied);
      heartbeats = active.failsafe.executed;
    }

    void advance() {
      if (++runs == RUNS_PER_REVERT) {
        server.service.catchUp();
        server.log.copyFrom(log, log.total());
        server.failsafe.replaceLog(heartbeats);
        server.applied = log.total();
        server.acked = log.total();
      }
    }
  }
}
