package dev.mpp.node.replica;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Selects the work of automatic rejoin from a snapshot. Times are monotonic. Stateless. */
final class RejoinJobs {
  /**
   * Work on the errant transactions of one server.
   *
   * @param report the report that asks for an inspection or allows a revert; without one, the
   *     transactions are cleared only if they change no rows
   * @param errantGtids for display, and to tell a job from that for later transactions
   */
  record Job(RejoinTarget target, Optional<LossReport> report, String errantGtids) {}

  private RejoinJobs() {}

  /** Returns the service's ACTIVE server, while its role is settled and this node may act. */
  static Optional<StandbyReadiness.ActiveServer> findActiveServer(
      NodeSnapshot snapshot, ServiceConfig config, long nowNanos) {
    if (snapshot.localView().passive() || !snapshot.hasQuorum(nowNanos)) {
      return Optional.empty();
    }
    NodeSnapshot.Service service = snapshot.findService(config.name()).orElse(null);
    if (service == null
        || snapshot.isObserveOnly(service)
        || service.activeSite(nowNanos).isEmpty()
        || service.entry().isChangingHolder()) {
      return Optional.empty();
    }
    return snapshot
        .activeServer(config.name(), nowNanos)
        .filter(active -> snapshot.freshPool(active.site(), config.name(), nowNanos).isPresent());
  }

  /** Returns this site's servers, while another server is ACTIVE and this node may act. */
  static Map<RejoinTarget, ServerView> findTargets(
      NodeSnapshot snapshot, ServiceConfig config, long nowNanos) {
    StandbyReadiness.ActiveServer active =
        findActiveServer(snapshot, config, nowNanos).orElse(null);
    if (active == null) {
      return Map.of();
    }
    Map<RejoinTarget, ServerView> targets = new LinkedHashMap<>();
    snapshot
        .freshServers(snapshot.localView().site(), config.name(), nowNanos)
        .filter(server -> !server.address().equals(active.server()))
        .forEach(
            server ->
                targets.put(new RejoinTarget(config, server.address(), active.server()), server));
    return targets;
  }

  /**
   * A pause, a site in maintenance or a held server means that an operator is at work, and allows
   * only inspections.
   */
  static List<Job> find(NodeSnapshot snapshot, ServiceConfig config, long nowNanos) {
    return findTargets(snapshot, config, nowNanos).entrySet().stream()
        .flatMap(entry -> findJob(snapshot, entry.getKey(), entry.getValue()).stream())
        .toList();
  }

  private static Optional<Job> findJob(
      NodeSnapshot snapshot, RejoinTarget target, ServerView server) {
    NodeSnapshot.Service service = snapshot.service(target.service().name());
    boolean mayRepair =
        target.service().autoRejoin().isPresent()
            && service.entry().paused().isEmpty()
            && !snapshot.siteRestrictions().containsKey(snapshot.localView().site())
            && !server.isForcedFailed();
    boolean isErrant = server.cause().kind() == HealthCause.Kind.ERRANT_TRANSACTIONS;
    Optional<LossReport> report =
        snapshot.lossReports(service).stream()
            .filter(r -> r.server().equals(target.server()))
            .filter(r -> r.needsInspection() || (mayRepair && isErrant && r.isRevertible()))
            .findFirst();
    if (report.isPresent()) {
      return Optional.of(new Job(target, report, report.get().errant().gtids()));
    }
    return (isErrant
            ? Optional.of(server.cause().detail())
            : findTolerated(snapshot, target, server))
        .filter(_ -> mayRepair)
        .map(gtids -> new Job(target, Optional.empty(), gtids));
  }

  /**
   * Returns the errant GTIDs with which a MySQL server keeps replicating, because polls show that
   * it was read-only when it logged them.
   */
  private static Optional<String> findTolerated(
      NodeSnapshot snapshot, RejoinTarget target, ServerView server) {
    return server
        .facts()
        .filter(facts -> !facts.integrity().hasUnloggedWrites())
        .map(facts -> facts.integrity().harmlessGtids())
        .filter(gtids -> !gtids.isEmpty())
        .filter(
            gtids ->
                snapshot.sites().stream()
                    .flatMap(site -> snapshot.lastKnownServers(site, target.service().name()))
                    .filter(view -> view.address().equals(target.active()))
                    .flatMap(view -> view.facts().stream().map(ServerFacts::executed))
                    .anyMatch(executed -> !executed.contains(GtidSet.parse(gtids))));
  }
}
