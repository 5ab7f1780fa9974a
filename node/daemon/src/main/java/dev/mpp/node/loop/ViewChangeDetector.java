package dev.mpp.node.loop;

import dev.mpp.core.model.ClusterView;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.CheckpointView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.TrafficHold;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;

/**
 * Distinguishes view changes that peers act on from routine progress. Significant changes include
 * state, health level, eligibility, a stopped I/O thread, a peer link and, during a switchover, the
 * GTID position. Other positions, lag, timestamps, counters and wording are ignored.
 */
final class ViewChangeDetector {
  private ViewChangeDetector() {}

  /**
   * Returns whether roles, connectivity, health or replication state differ between the views,
   * ignoring routine changes such as timestamps.
   */
  static boolean isSignificant(SiteView before, SiteView after) {
    return before.reach() != after.reach()
        || before.passive() != after.passive()
        || !before.roles().equals(after.roles())
        || !before.traffic().writers().equals(after.traffic().writers())
        || !before.traffic().addresses().equals(after.traffic().addresses())
        || !equivalent(
            before.traffic().holds(), after.traffic().holds(), ViewChangeDetector::sameHold)
        || !equivalent(
            before.traffic().routers(), after.traffic().routers(), ViewChangeDetector::sameRouters)
        || !connectedPeers(before).equals(connectedPeers(after))
        || !equivalent(
            before.checkpoints(), after.checkpoints(), ViewChangeDetector::sameCheckpoint)
        || !equivalent(before.pools(), after.pools(), ViewChangeDetector::samePool);
  }

  private static boolean sameHold(TrafficHold a, TrafficHold b) {
    return a.id().equals(b.id()) && a.draining() == b.draining();
  }

  /** Ignores the number and names of the routers, which any client can change. */
  private static boolean sameRouters(RouterReport a, RouterReport b) {
    return a.service().equals(b.service())
        && a.holdId().equals(b.holdId())
        && a.pending().isEmpty() == b.pending().isEmpty();
  }

  private static List<SiteId> connectedPeers(SiteView view) {
    return view.links().stream().filter(LinkView::up).map(LinkView::peer).toList();
  }

  /** Returns whether the checkpoint's definition and health level are equal. */
  private static boolean sameCheckpoint(CheckpointView a, CheckpointView b) {
    return a.status() == b.status() && a.spec().equals(b.spec());
  }

  /**
   * Returns whether the pools are equal in the fields that matter for failover decisions.
   * Replication positions count only during a switchover.
   */
  static boolean samePool(PoolView a, PoolView b) {
    return a.status() == b.status()
        && a.eligible() == b.eligible()
        && a.blockersFor(PromotionPurpose.OUTAGE).isEmpty()
            == b.blockersFor(PromotionPurpose.OUTAGE).isEmpty()
        && a.phase() == b.phase()
        && a.failoverPhase().equals(b.failoverPhase())
        && (b.phase() == SwitchoverPhase.NONE
            || (a.candidatePosition().equals(b.candidatePosition())
                && a.progress() == b.progress()))
        && a.service().equals(b.service())
        && a.assignment().equals(b.assignment())
        && a.stoppedReplicas().equals(b.stoppedReplicas())
        && a.isWriteSuspended() == b.isWriteSuspended()
        && a.failsafe() == b.failsafe()
        && a.losses().equals(b.losses())
        && equivalent(a.cluster(), b.cluster(), ViewChangeDetector::sameCluster)
        && equivalent(a.alerts(), b.alerts(), (x, y) -> x.kind() == y.kind())
        && equivalent(a.servers(), b.servers(), ViewChangeDetector::sameServer);
  }

  /** Returns whether the address, state, health level, override and significant facts are equal. */
  private static boolean sameServer(ServerView a, ServerView b) {
    return a.state() == b.state()
        && a.admitted() == b.admitted()
        && a.blockers().map(List::isEmpty).equals(b.blockers().map(List::isEmpty))
        && a.status() == b.status()
        && a.override().equals(b.override())
        && a.address().equals(b.address())
        && equivalent(a.facts(), b.facts(), ViewChangeDetector::sameFacts);
  }

  /**
   * Returns whether write access, probe outcomes and replication state are equal, ignoring GTID
   * positions, lag and connection counts.
   */
  private static boolean sameFacts(ServerFacts a, ServerFacts b) {
    return a == b
        || a.access() == b.access()
            && a.deadManWorking() == b.deadManWorking()
            && a.integrity().binlogProblem().equals(b.integrity().binlogProblem())
            && a.loginBlock().equals(b.loginBlock())
            && equivalent(
                a.galera(), b.galera(), (x, y) -> x.with(y.progress(), x.assessment()).equals(y))
            && a.commitProbe().outcome() == b.commitProbe().outcome()
            && a.commitProbe().delay() == b.commitProbe().delay()
            && a.vitals().login().equals(b.vitals().login())
            && a.vitals().unwritableReason().equals(b.vitals().unwritableReason())
            && a.vitals().offlineMode() == b.vitals().offlineMode()
            && sameSemiSync(a.semiSync(), b.semiSync())
            && equivalent(a.replication(), b.replication(), ViewChangeDetector::sameReplication);
  }

  /** Returns whether the semi-sync states, client counts and fallback counts are equal. */
  private static boolean sameSemiSync(SemiSyncStatus a, SemiSyncStatus b) {
    return a.sourceEnabled() == b.sourceEnabled()
        && a.clients() == b.clients()
        && a.operational() == b.operational()
        && a.asyncFallbacks() == b.asyncFallbacks()
        && a.replicaEnabled() == b.replicaEnabled()
        && a.acknowledging() == b.acknowledging();
  }

  /**
   * Returns whether the thread states, source and error are equal, ignoring lag and GTID positions.
   */
  private static boolean sameReplication(ReplicationStatus a, ReplicationStatus b) {
    return a.ioThreadStarted() == b.ioThreadStarted()
        && a.ioThreadConnected() == b.ioThreadConnected()
        && a.applierRunning() == b.applierRunning()
        && a.source().equals(b.source())
        && a.errorKind() == b.errorKind()
        && a.error().equals(b.error());
  }

  /** Returns whether both values are absent, or both are present and satisfy the predicate. */
  private static <T> boolean equivalent(
      Optional<T> a, Optional<T> b, BiPredicate<T, T> equivalent) {
    return a.isPresent() == b.isPresent() && (a.isEmpty() || equivalent.test(a.get(), b.get()));
  }

  /**
   * Returns whether the lists have the same size and each pair of corresponding elements satisfies
   * the predicate.
   */
  static <T> boolean equivalent(List<T> a, List<T> b, BiPredicate<T, T> equivalent) {
    if (a.size() != b.size()) {
      return false;
    }
    for (int i = 0; i < a.size(); i++) {
      if (a.get(i) != b.get(i) && !equivalent.test(a.get(i), b.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean sameCluster(ClusterView a, ClusterView b) {
    return a.uuid().equals(b.uuid())
        && a.writers().equals(b.writers())
        && a.history().hasSameStandings(b.history());
  }
}
