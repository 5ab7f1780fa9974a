package dev.mpp.view.status.alert;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.CommandContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Whether a node and its services work, as {@code /health} reports it. The texts are safe for
 * unauthenticated clients.
 *
 * @param problems why the node is unhealthy; empty if it is healthy
 * @param warnings potential problems
 * @param warningCodes the distinct codes of the node's warnings
 * @param leaseStoreAgeMillis empty if no entry has been applied since the node started
 * @param verdicts the verdict of each service, in the snapshot's order
 */
public record NodeHealth(
    List<String> problems,
    List<String> warnings,
    List<FaultCode> warningCodes,
    long loopAgeMillis,
    OptionalLong leaseStoreAgeMillis,
    Map<ServiceName, ServiceVerdict> verdicts) {
  /**
   * Evaluates a snapshot.
   *
   * @param lease the maximum healthy age of the snapshot and the lease store
   * @param nodeWarnings only their codes are used, because their messages name files and commands
   */
  public static NodeHealth evaluate(
      NodeSnapshot snapshot,
      Duration lease,
      OutageHistory history,
      StandbyReadiness.ProfileSource serverProfiles,
      List<NodeWarning> nodeWarnings,
      long nowNanos) {
    long loopAgeMillis = (nowNanos - snapshot.takenAtNanos()) / 1_000_000;
    OptionalLong leaseStoreAgeMillis =
        snapshot.leaseStoreFreshAtNanos() == Long.MIN_VALUE
            ? OptionalLong.empty()
            : OptionalLong.of((nowNanos - snapshot.leaseStoreFreshAtNanos()) / 1_000_000);
    List<String> problems = new ArrayList<>();
    if (loopAgeMillis > lease.toMillis()) {
      problems.add("the event loop has been stalled for " + loopAgeMillis + " ms");
    }
    if (leaseStoreAgeMillis.isEmpty()) {
      problems.add("no lease store entry has been applied since startup");
    } else if (leaseStoreAgeMillis.getAsLong() > lease.toMillis()) {
      problems.add(
          "the lease store was last updated "
              + leaseStoreAgeMillis.getAsLong()
              + " ms ago: quorum is lost or this node is isolated");
    }
    List<String> warnings = new ArrayList<>();
    if (!nodeWarnings.isEmpty()) {
      warnings.add("there are active warnings: see mpp status");
    }
    snapshot
        .otherInstance()
        .filter(other -> !other.up())
        .ifPresent(
            other -> warnings.add("the site's other instance is unreachable: " + other.summary()));
    Map<ServiceName, ServiceVerdict> verdicts = new LinkedHashMap<>();
    for (NodeSnapshot.Service service : snapshot.services()) {
      Readiness readiness = snapshot.readiness(service.name(), nowNanos, serverProfiles).redacted();
      ServiceVerdict verdict =
          VerdictEvaluator.evaluate(snapshot, service, history, readiness, nowNanos)
              .withContext(CommandContext.NONE);
      verdicts.put(service.name(), verdict);
      if (verdict.level() != Level.OK) {
        (verdict.level() == Level.DOWN ? problems : warnings)
            .add(service.name() + ": " + verdict.toSingleLine());
      }
    }
    List<FaultCode> warningCodes = nodeWarnings.stream().map(NodeWarning::code).distinct().toList();
    return new NodeHealth(
        problems, warnings, warningCodes, loopAgeMillis, leaseStoreAgeMillis, verdicts);
  }

  public boolean isHealthy() {
    return problems.isEmpty();
  }
}
