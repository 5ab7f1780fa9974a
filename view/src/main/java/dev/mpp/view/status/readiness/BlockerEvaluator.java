package dev.mpp.view.status.readiness;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.MppCommand;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Peer;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.snapshot.WriterEvidence;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Explains why a site is not ACTIVE. Uses the site's own view, since only that site polls its
 * servers.
 *
 * @param nowNanos the current time on the snapshot's monotonic clock
 */
public record BlockerEvaluator(
    NodeSnapshot snapshot, Service service, OutageHistory history, long nowNanos) {
  /** Returns the report for a site or witness of the deployment. */
  public BlockerReport evaluate(SiteId site, Readiness readiness) {
    Optional<Peer> peer = snapshot.peer(site);
    Optional<SiteView> view = peer.map(Peer::view).orElse(Optional.of(snapshot.localView()));
    long viewAtNanos = peer.map(Peer::lastContactNanos).orElse(snapshot.takenAtNanos());
    long ageNanos = nowNanos - viewAtNanos;
    boolean hasView = view.isPresent() && viewAtNanos != Long.MIN_VALUE;
    boolean stale =
        peer.map(p -> !p.isFresh(nowNanos)).orElse(ageNanos > NodeSnapshot.STALE_AFTER_NANOS);
    boolean witness = peer.map(Peer::witness).orElse(snapshot.localView().witness());
    Optional<PoolView> pool = view.flatMap(v -> v.pool(service.name()));
    List<PromotionBlocker> blockers = new ArrayList<>();
    if (stale) {
      blockers.add(unreachableBlocker(site, hasView, ageNanos));
    }
    if (pool.isPresent()) {
      blockers.addAll(pool.get().blockers());
    } else if (witness) {
      String explanation = "a witness only votes and has no database servers";
      blockers.add(
          new PromotionBlocker(PromotionBlocker.Kind.NO_POOL, site + " is a witness", explanation));
    } else if (!stale) {
      String remedy = "check the service's sites under services: in mpp.yml";
      blockers.add(
          new PromotionBlocker(
              PromotionBlocker.Kind.NO_POOL, site + " has no pool for " + service.name(), remedy));
    }

    Optional<SiteId> writerSite = WriterEvidence.findWriterSite(snapshot, service, nowNanos);
    boolean active = writerSite.equals(Optional.of(site));
    boolean down =
        active
            && !stale
            && VerdictEvaluator.evaluate(snapshot, service, history, nowNanos).level()
                == ServiceVerdict.Level.DOWN;
    boolean serving = service.entry().serving() && !down;
    // An unreachable site may still be ACTIVE. Its lease decides that, not its last view.
    List<PromotionBlocker> causes =
        active && serving && !stale
            ? List.of()
            : findRootCauses(blockers, site, down).stream().map(this::withSemiSyncRemedy).toList();
    List<StandbyReadiness> standbys =
        readiness.standbys().stream().filter(standby -> standby.site().equals(site)).toList();
    return new BlockerReport(
        site,
        writerSite,
        serving,
        stale,
        hasView ? OptionalLong.of(ageNanos) : OptionalLong.empty(),
        pool.map(PoolView::reason).orElse(""),
        active ? "" : StandbyReadiness.summary(standbys),
        causes);
  }

  /**
   * Returns the promotion blocker for a site without a current view. For the local site, this means
   * that the event loop has stalled.
   *
   * @param hasView whether any view was ever received
   * @param ageNanos the age of the last view
   */
  private PromotionBlocker unreachableBlocker(SiteId site, boolean hasView, long ageNanos) {
    String elapsed = ElapsedTime.formatNanosAsSeconds(ageNanos);
    if (site.equals(localSite())) {
      return new PromotionBlocker(
          PromotionBlocker.Kind.UNREACHABLE,
          "the event loop of " + site + " has been stalled for " + elapsed,
          "restart MPP at that site; its reported state is out of date");
    }
    Problem failure = snapshot.localView().findHandshakeFailure(site).orElse(null);
    if (failure != null) {
      return new PromotionBlocker(
          PromotionBlocker.Kind.UNREACHABLE, failure.describe(), failure.remedy());
    }
    if (snapshot.isConnectingTo(site, nowNanos)) {
      return new PromotionBlocker(
          PromotionBlocker.Kind.UNREACHABLE,
          site + " is not connected yet, because " + localSite() + " has just started",
          "query another node");
    }
    return new PromotionBlocker(
        PromotionBlocker.Kind.UNREACHABLE,
        hasView
            ? site + " has been unreachable from " + localSite() + " for " + elapsed
            : site + " has been unreachable since " + localSite() + " started",
        Remedy.of("start MPP at that site, or restore the network connection")
            .then("or query a node that can reach the site:", MppCommand.LIST_SITES));
  }

  /**
   * Omits blockers that merely result from a failed server or an unreachable site. They clear with
   * their cause, and their remedies would be refused until then.
   *
   * @param down whether the site is ACTIVE but not writable, in which case its failed servers are
   *     added as causes
   */
  private List<PromotionBlocker> findRootCauses(
      List<PromotionBlocker> blockers, SiteId site, boolean down) {
    if (!blockers.isEmpty() && blockers.getFirst().kind() == PromotionBlocker.Kind.UNREACHABLE) {
      return blockers.stream()
          .filter(
              blocker ->
                  blocker.kind() == PromotionBlocker.Kind.UNREACHABLE
                      || blocker.kind() == PromotionBlocker.Kind.NO_POOL)
          .toList();
    }
    if (!down
        && blockers.stream()
            .noneMatch(blocker -> blocker.kind() == PromotionBlocker.Kind.NO_CANDIDATE)) {
      return blockers;
    }
    List<Fault> serverFaults =
        ServiceFaults.find(snapshot, service, site, nowNanos).stream()
            .filter(f -> f.server().isPresent())
            .filter(f -> f.isFailure() || f.code().category() == FaultCode.Category.OPERATION)
            .toList();
    List<PromotionBlocker> causes = new ArrayList<>();
    for (Fault f : serverFaults) {
      String description = f.describe(history.faultDurationMillis(service.name(), f, nowNanos));
      causes.add(
          new PromotionBlocker(
              PromotionBlocker.Kind.SERVER_INELIGIBLE, description, f.remedy(), f.server()));
    }
    blockers.stream()
        .filter(blocker -> serverFaults.isEmpty() || !isConsequenceOf(blocker, serverFaults))
        .forEach(causes::add);
    return causes;
  }

  /** Returns whether the server faults already explain the blocker. */
  private static boolean isConsequenceOf(PromotionBlocker blocker, List<Fault> serverFaults) {
    return switch (blocker.kind()) {
      case SERVER_INELIGIBLE ->
          serverFaults.stream().anyMatch(f -> blocker.server().equals(f.server()));
      case SITE_MAINTENANCE, PAUSED, OBSERVED, STOPPING, NO_QUORUM, ISOLATED -> false;
      case NOT_FENCED,
          FENCE_FAILED,
          RELEASING,
          PROMOTING,
          SWITCHOVER_IN_PROGRESS,
          WRITES_SUSPENDED ->
          false;
      default -> true;
    };
  }

  /**
   * Replaces the remedy of NOT_IN_SYNC if the ACTIVE server has too many semi-sync replicas. No
   * other site can then be in sync, whatever it does.
   */
  private PromotionBlocker withSemiSyncRemedy(PromotionBlocker blocker) {
    Optional<StandbyReadiness.ActiveServer> active =
        snapshot.activeServer(service.name(), nowNanos);
    if (blocker.kind() != PromotionBlocker.Kind.NOT_IN_SYNC || active.isEmpty()) {
      return blocker;
    }
    return snapshot
        .lastKnownServers(active.get().site(), service.name())
        .filter(
            n ->
                n.address().equals(active.get().server())
                    && n.cause().kind() == HealthCause.Kind.UNEXPECTED_ACK)
        .map(
            n ->
                new PromotionBlocker(
                    blocker.kind(),
                    blocker.description(),
                    "on the ACTIVE server " + n.address() + ": " + n.cause().detail()))
        .findFirst()
        .orElse(blocker);
  }

  private SiteId localSite() {
    return snapshot.localView().site();
  }
}
