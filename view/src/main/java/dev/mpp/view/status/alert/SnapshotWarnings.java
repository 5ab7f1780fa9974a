package dev.mpp.view.status.alert;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.health.ReplicationSourceWarnings;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.FailoverPrediction;
import dev.mpp.view.status.failover.FailoverTargets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Derives operator warnings from a snapshot for status, dashboard, health and metrics. */
public final class SnapshotWarnings {
  private SnapshotWarnings() {}

  /**
   * Returns the operator warnings that follow from the snapshot, such as a missing standby
   * instance, a missing dead-man switch or differing configurations.
   */
  public static List<NodeWarning> of(NodeSnapshot snapshot, long nowNanos) {
    List<NodeWarning> warnings = new ArrayList<>();
    if (snapshot.otherInstance().filter(t -> !t.up()).isPresent()) {
      warnings.add(
          new NodeWarning(
              FaultCode.INSTANCE_NOT_READY,
              "this site's other MPP instance is unreachable, so there is no standby instance."));
    } else if (snapshot.otherInstance().filter(t -> t.notReady()).isPresent()) {
      warnings.add(
          new NodeWarning(
              FaultCode.INSTANCE_NOT_READY,
              "this site's other MPP instance is not ready to take over; run mpp status"
                  + " --all on its host."));
    }
    // Servers of observed services neither have nor need a dead-man switch.
    Set<ServiceName> observedServices =
        snapshot.services().stream()
            .filter(snapshot::isObserveOnly)
            .map(s -> s.name())
            .collect(Collectors.toSet());
    List<SiteView.PoolView> pools = snapshot.localView().pools();
    pools.stream()
        .filter(p -> !observedServices.contains(p.service()))
        .forEach(p -> addMissingDeadManWarnings(p, warnings));
    pools.forEach(p -> addDuplicateServerWarnings(p, snapshot, nowNanos, warnings));
    List<SiteView> currentViews = snapshot.freshViews(nowNanos);
    for (NodeSnapshot.Service s : snapshot.services()) {
      var servicePools = currentViews.stream().flatMap(view -> view.pool(s.name()).stream());
      warnings.addAll(
          ReplicationSourceWarnings.of(
              s.name(), servicePools.flatMap(p -> p.servers().stream()).toList()));
      addSlowFailoverWarnings(snapshot, s, nowNanos, warnings);
      addBudgetWarning(s.name(), FailoverPrediction.findPacing(snapshot, s, nowNanos), warnings);
    }
    for (SiteView view : currentViews) {
      view.leaseStore()
          .map(SiteView.LeaseStoreReplicaView::nonVotingReason)
          .filter(problem -> !problem.isEmpty() && !view.site().equals(snapshot.localView().site()))
          .ifPresent(
              problem ->
                  warnings.add(
                      new NodeWarning(
                          FaultCode.NODE_NOT_VOTING,
                          view.site().name(),
                          view.site()
                              + " "
                              + problem
                              + ": writes may stop if another node fails")));
      if (snapshot.connectivity(nowNanos).isStaleDespiteLinks(view.site())
          && view.pools().stream().noneMatch(SiteView.PoolView::hasLostQuorum)) {
        warnings.add(
            new NodeWarning(
                FaultCode.LEASE_STORE_NOT_REPLICATING,
                view.site().name(),
                view.site()
                    + " is reachable, but its lease store is not replicating: "
                    + PromotionBlocker.LEASE_STORE_PORT_REMEDY));
      }
      if (!view.configHash().equals(snapshot.localView().configHash())) {
        warnings.add(
            new NodeWarning(
                FaultCode.CONFIGURATION_DIFFERS,
                view.site().name(),
                view.site() + " runs a different configuration",
                Remedy.of(mpp("config diff"))));
      }
    }
    new FailoverTargets(snapshot)
        .noTargetWarning()
        .map(message -> new NodeWarning(FaultCode.SITE_MAINTENANCE, message))
        .ifPresent(warnings::add);
    currentViews.forEach(view -> addCheckpointWarning(view, warnings));
    return warnings;
  }

  /**
   * Adds at most one warning per site, because all checkpoints of an isolated site fail and would
   * fill the screen.
   */
  private static void addCheckpointWarning(SiteView view, List<NodeWarning> warnings) {
    var failing = view.checkpoints().stream().filter(c -> c.status() != HealthLevel.OK).toList();
    if (!failing.isEmpty()) {
      String more =
          failing.size() == 1
              ? ""
              : " (and %d more: mpp list checkpoint --at %s)"
                  .formatted(failing.size() - 1, view.site());
      String first = failing.getFirst().spec() + ": " + failing.getFirst().message();
      warnings.add(
          new NodeWarning(
              FaultCode.CHECKPOINT_FAILING,
              view.site().name(),
              view.site() + " checkpoint " + first + more));
    }
  }

  /**
   * Reports servers that are configured at two sites, where each site would fence the other's
   * ACTIVE server.
   */
  private static void addDuplicateServerWarnings(
      SiteView.PoolView localPool,
      NodeSnapshot snapshot,
      long nowNanos,
      List<NodeWarning> warnings) {
    for (NodeSnapshot.Peer peer : snapshot.peers()) {
      for (SiteView.ServerView other :
          snapshot.freshServers(peer.site(), localPool.service(), nowNanos).toList()) {
        if (localPool.servers().stream().anyMatch(n -> n.address().equals(other.address()))) {
          warnings.add(
              new NodeWarning(
                  FaultCode.DUPLICATE_SERVER,
                  other.address().toString(),
                  ("%s: %s is configured at both this site and %s: correct mpp.yml and restart"
                          + " the affected node")
                      .formatted(localPool.service(), other.address(), peer.site())));
        }
      }
    }
  }

  private static void addSlowFailoverWarnings(
      NodeSnapshot snapshot,
      NodeSnapshot.Service service,
      long nowNanos,
      List<NodeWarning> warnings) {
    for (var prediction : FailoverPrediction.ofEachSuccessor(snapshot, service, nowNanos)) {
      if (prediction.backlog().persistent()) {
        warnings.add(
            new NodeWarning(
                FaultCode.SLOW_FAILOVER,
                prediction.server().toString(),
                service.name() + ": " + prediction.describe() + "; " + prediction.remedy()));
      }
    }
  }

  private static void addBudgetWarning(
      ServiceName service, CommitPacing pacing, List<NodeWarning> warnings) {
    if (pacing.insufficient() || !pacing.error().isEmpty()) {
      String problem =
          pacing.insufficient()
              ? describeExceededBudget(pacing)
              : "failover-budget is not enforced, because the ACTIVE server's commits cannot be delayed: "
                  + pacing.error();
      warnings.add(
          new NodeWarning(FaultCode.FAILOVER_BUDGET, service.name(), service + ": " + problem));
    }
  }

  private static String describeExceededBudget(CommitPacing pacing) {
    return pacing.isDelaying()
        ? "a failover would exceed failover-budget although commits are delayed by "
            + pacing.formatDelay()
            + "; reduce the write load, or speed up the standby's applier"
        : "a failover would exceed failover-budget, and MPP has stopped delaying commits because that"
            + " did not reduce the standby's backlog; throttle batch jobs, give their tables a"
            + " primary key, or speed up the standby's applier";
  }

  /** Reports ACTIVE servers that would stay writable if this process died. */
  private static void addMissingDeadManWarnings(
      SiteView.PoolView pool, List<NodeWarning> warnings) {
    for (SiteView.ServerView n : pool.servers()) {
      if (n.isActiveWithoutDeadMan()) {
        warnings.add(
            new NodeWarning(
                FaultCode.NO_DEAD_MAN_SWITCH,
                n.address().toString(),
                ("%s: %s is ACTIVE without a working dead-man switch and would stay writable"
                        + " if this node failed; set event_scheduler=ON on the server and check the"
                        + " event mpp.dead_man")
                    .formatted(pool.service(), n.address())));
      }
    }
  }
}
