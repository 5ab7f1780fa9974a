package dev.mpp.node.http;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.alert.NodeHealth;
import dev.mpp.view.status.alert.ServerRecovery;
import dev.mpp.view.status.alert.SingleCopyCondition;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Provides the verdicts of {@code mpp status} to monitoring systems. {@code /health} exists only if
 * this bean is registered.
 *
 * @param nanoClock the monotonic clock used by snapshots
 * @param lease the maximum healthy age of the snapshot and the lease state
 * @param nodeWarnings the node's current warnings; their messages mention files and commands and
 *     are withheld from unauthenticated clients
 */
public record HealthSource(
    Supplier<NodeSnapshot> snapshot,
    LongSupplier nanoClock,
    Duration lease,
    OutageHistory outageHistory,
    StandbyReadiness.ProfileSource serverProfiles,
    Supplier<List<NodeWarning>> nodeWarnings)
    implements MetricSamples.Source {

  @Override
  public void collectMetrics(MetricSamples samples) {
    NodeSnapshot current = snapshot.get();
    long nowNanos = nanoClock.getAsLong();
    collectWarningMetrics(samples);
    for (NodeSnapshot.Service v : current.services()) {
      Readiness readiness = current.readiness(v.name(), nowNanos, serverProfiles);
      samples
          .withLabel("service", v.name().name())
          .gauge(
              "mpp_readiness_blockers",
              "Findings of mpp ready with the severity ERROR",
              readiness.blockers().size());
      ServiceVerdict verdict =
          VerdictEvaluator.evaluate(current, v, outageHistory, readiness, nowNanos);
      collectVerdictMetrics(samples.withLabel("service", v.name().name()), verdict);
      collectRepairMetrics(samples.withLabel("service", v.name().name()), current, v, nowNanos);
      int level =
          switch (verdict.level()) {
            case OK -> 0;
            case DEGRADED -> 1;
            case DOWN -> 2;
            case OBSERVING -> 3;
          };
      samples
          .withLabel("service", v.name().name())
          .gauge(
              "mpp_service_status", "Service status: 0 OK, 1 DEGRADED, 2 DOWN, 3 OBSERVING", level);
    }
  }

  /** Tells the problems that need an operator from those that end by themselves. */
  private void collectRepairMetrics(
      MetricSamples samples, NodeSnapshot current, NodeSnapshot.Service service, long nowNanos) {
    var singleCopy = SingleCopyCondition.of(current, service, outageHistory, nowNanos);
    if (singleCopy != SingleCopyCondition.UNKNOWN) {
      samples.booleanGauge(
          "mpp_service_single_copy",
          "1 while only the ACTIVE server has the new commits and an operator is needed; absent"
              + " while this node sees no writable ACTIVE server",
          singleCopy == SingleCopyCondition.NEEDS_OPERATOR);
    }
    SiteId site = current.localView().site();
    for (SiteView.PoolView pool : current.localView().pool(service.name()).stream().toList()) {
      for (SiteView.ServerView server : pool.servers()) {
        samples
            .withLabel("pool", pool.name())
            .withLabel("server", server.address().toString())
            .booleanGauge(
                "mpp_server_recovering",
                "1 while the server returns to service without an operator",
                ServerRecovery.isUnderWay(current, service, site, server, outageHistory, nowNanos));
      }
    }
  }

  private static void collectVerdictMetrics(MetricSamples samples, ServiceVerdict verdict) {
    samples.gauge(
        "mpp_service_writes",
        "Whether clients can write: 0 unknown to this node, 1 yes, 2 no",
        switch (verdict.writes().state()) {
          case UNKNOWN -> 0;
          case WRITABLE -> 1;
          case NOT_WRITABLE -> 2;
        });
    verdict
        .writes()
        .evidenceAgeMillis()
        .ifPresent(
            millis ->
                samples.gauge(
                    "mpp_service_writes_evidence_age_seconds",
                    "Age of the evidence for mpp_service_writes; absent if there has been none",
                    millis / 1e3));
    samples.booleanGauge(
        "mpp_service_without_standby",
        "1 while no other site can take over; in a single-site deployment, while no"
            + " other server can",
        verdict.failover().isUnprotected());
    samples.gauge(
        "mpp_service_failover",
        "Whether a failover would work: 0 unknown to this node, 1 yes, 2 doubtful, 3 no",
        switch (verdict.failover().state()) {
          case UNKNOWN -> 0;
          case READY -> 1;
          case DOUBTFUL -> 2;
          case NOT_READY -> 3;
        });
  }

  /**
   * Emits one series per code and subject, and a zero for each of a node's codes without a warning.
   */
  private void collectWarningMetrics(MetricSamples samples) {
    Map<FaultCode, Map<String, Long>> counts =
        nodeWarnings.get().stream()
            .collect(
                Collectors.groupingBy(
                    NodeWarning::code,
                    Collectors.groupingBy(NodeWarning::subject, Collectors.counting())));
    for (FaultCode code : FaultCode.values()) {
      Map<String, Long> none =
          code.category() == FaultCode.Category.NODE ? Map.of("", 0L) : Map.of();
      for (var count : counts.getOrDefault(code, none).entrySet()) {
        samples
            .withLabel("code", code.externalName())
            .withLabel("subject", count.getKey())
            .gauge(
                "mpp_node_warnings",
                "Number of current node warnings",
                count.getValue().doubleValue());
      }
    }
  }

  /**
   * Builds the response body. {@code problems} explains an unhealthy state and {@code warnings}
   * lists potential problems. With two instances, {@code acting} tells whether this one considers
   * itself the acting instance.
   */
  Map<String, @Nullable Object> buildHealthReport() {
    NodeSnapshot current = snapshot.get();
    long nowNanos = nanoClock.getAsLong();
    NodeHealth report =
        NodeHealth.evaluate(
            current, lease, outageHistory, serverProfiles, nodeWarnings.get(), nowNanos);
    List<Map<String, Object>> services = new ArrayList<>();
    report
        .verdicts()
        .forEach(
            (name, verdict) ->
                services.add(serviceEntry(current.service(name), verdict, nowNanos)));
    long leaseStoreAgeMillis = report.leaseStoreAgeMillis().orElse(-1);
    Map<String, @Nullable Object> health = new LinkedHashMap<>();
    health.put("status", report.isHealthy() ? "UP" : "DOWN");
    health.put("site", current.localView().site().name());
    health.put("instance", current.otherInstance().map(t -> current.localView().instance()));
    health.put("acting", current.otherInstance().map(t -> !current.localView().passive()));
    health.put("problems", report.problems());
    health.put("warnings", report.warnings());
    health.put(
        "warning_codes", report.warningCodes().stream().map(FaultCode::externalName).toList());
    health.put("loop_age_ms", report.loopAgeMillis());
    health.put("lease_store_age_ms", leaseStoreAgeMillis < 0 ? null : leaseStoreAgeMillis);
    health.put("insecure", current.insecure());
    health.put("services", services);
    return health;
  }

  private static Map<String, Object> serviceEntry(
      NodeSnapshot.Service v, ServiceVerdict verdict, long nowNanos) {
    Map<String, Object> service = new LinkedHashMap<>();
    service.put("service", v.name().name());
    service.put("epoch", v.entry().epoch());
    service.put("active", v.entry().holder().map(SiteId::name).orElse(""));
    service.put("lease_expired", v.isLeaseExpired(nowNanos));
    service.put("serving", v.entry().serving());
    service.put("holds_lease", v.holdsLease());
    service.put("summary", v.summary());
    service.put("fault_code", verdict.code().map(FaultCode::externalName).orElse(""));
    service.put("runbook", verdict.code().map(FaultCode::runbook).orElse(""));
    return service;
  }
}
