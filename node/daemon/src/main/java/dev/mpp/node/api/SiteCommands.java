package dev.mpp.node.api;

import static dev.mpp.node.api.TargetResolver.refuseIf;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.api.control.NodeControl.MemberChange;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.failover.FailoverTargets;
import dev.mpp.view.status.failover.QuorumWarnings;
import dev.mpp.view.status.readiness.PendingSwitchover;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Executes the operator commands that concern a whole site or its node, for one request. */
final class SiteCommands {
  /** Short, because a drain has a deadline. The periodic results apply after the timeout. */
  private static final Duration INSPECTION_TIMEOUT = Duration.ofSeconds(2);

  private final NodeControl control;
  private final RequestContext request;
  private final NodeSnapshot snapshot;
  private final TargetResolver targets;
  private final RequestSubmitter submitter;
  private final Consumer<String> warnings;

  SiteCommands(
      NodeControl control,
      RequestContext request,
      RequestSubmitter submitter,
      Consumer<String> warnings) {
    this.control = control;
    this.request = request;
    this.snapshot = request.snapshot();
    this.targets = new TargetResolver(snapshot);
    this.submitter = submitter;
    this.warnings = warnings;
  }

  /**
   * Sets a site's maintenance mode and describes the effect on its services.
   *
   * @param mode empty to return the site to service
   */
  List<OperatorResult> setSiteMaintenance(String name, Optional<SiteMaintenance.Mode> mode) {
    SiteId site =
        // The site may have been removed from the configuration.
        snapshot.siteRestrictions().keySet().stream()
            .filter(s -> s.name().equals(name))
            .findAny()
            .orElseGet(() -> targets.resolveSite(name));
    FailoverTargets failoverTargets = new FailoverTargets(snapshot);
    refuseIf(
        mode.isPresent() && failoverTargets.witnesses().contains(site),
        site + " is a witness and is never promoted, so drain and maintenance do not apply");
    List<OperatorResult> results =
        submitter.submitAndAwaitCommit(
            new SiteEvent.OperatorSiteMaintenance(site, mode, request.user(), request.reason()),
            next ->
                Optional.ofNullable(next.siteRestrictions().get(site))
                    .map(SiteMaintenance::mode)
                    .equals(mode));
    if (OperatorResult.noneAccepted(results)) {
      return results;
    }
    if (mode.isEmpty()) {
      request
          .servicesActiveAt(site)
          .filter(s -> s.entry().switchover().isPresent())
          .map(s -> "the running switchover of %s continues".formatted(s.name()))
          .forEach(warnings);
      return Stream.concat(results.stream(), describeSwitchoversAfterReturn(site)).toList();
    }
    Set<SiteId> sitesInMaintenance = new TreeSet<>(snapshot.siteRestrictions().keySet());
    sitesInMaintenance.add(site);
    failoverTargets.noTargetWarning(sitesInMaintenance).ifPresent(warnings);
    boolean drains = mode.get() == SiteMaintenance.Mode.DRAIN;
    Stream<OperatorResult> roles =
        request
            .servicesActiveAt(site)
            .map(
                s ->
                    drains
                        ? awaitServiceDrained(s, site)
                        : OperatorResult.started(s.name() + " stays ACTIVE at the site"));
    return Stream.concat(roles, results.stream()).toList();
  }

  /** Refused if a readiness check blocks the switchover of a service to every possible target. */
  List<OperatorResult> drainSite(OperatorRequest.Drain arguments) {
    SiteId site = targets.resolveSite(arguments.getSite());
    List<OperatorResult> refusals = new ArrayList<>();
    List<NodeSnapshot.Service> checkedServices =
        arguments.getForce() ? List.of() : request.servicesActiveAt(site).toList();
    var _ =
        control.refreshReadiness(
            checkedServices.stream().map(NodeSnapshot.Service::name).toList(), INSPECTION_TIMEOUT);
    for (NodeSnapshot.Service s : checkedServices) {
      var blockedSites =
          snapshot
              .readiness(s.name(), request.startNanos(), control.serverProfiles())
              .blockedSites();
      FailoverTargets failoverTargets = new FailoverTargets(snapshot);
      List<SiteId> reachableTargets =
          failoverTargets.readySites(s.name(), site, snapshot.freshViews(request.startNanos()));
      // Fall back to unreachable sites, because the drain is still in effect when they return.
      var candidates =
          reachableTargets.isEmpty()
              ? failoverTargets.readySites(s.name(), site, snapshot.lastKnownViews())
              : reachableTargets;
      if (!candidates.isEmpty() && blockedSites.keySet().containsAll(candidates)) {
        String explanation =
            "%s would move to %s, but a readiness check fails: %s"
                .formatted(
                    s.name(), candidates.getFirst(), blockedSites.get(candidates.getFirst()));
        refusals.add(OperatorResult.refused(explanation, "use --force to drain the site anyway"));
      }
    }
    return refusals.isEmpty()
        ? setSiteMaintenance(arguments.getSite(), Optional.of(SiteMaintenance.Mode.DRAIN))
        : refusals;
  }

  /**
   * Describes the switchovers to the site that MPP starts by itself once the site is in service.
   */
  private Stream<OperatorResult> describeSwitchoversAfterReturn(SiteId site) {
    Map<SiteId, SiteMaintenance> remaining = new HashMap<>(snapshot.siteRestrictions());
    remaining.remove(site);
    NodeSnapshot returned =
        NodeSnapshotBuilder.builder(snapshot).siteRestrictions(remaining).build();
    return returned.services().stream()
        .flatMap(
            service ->
                PendingSwitchover.find(
                    returned,
                    service,
                    control.siteFailbackDelay(service.name()),
                    snapshot
                        .readiness(service.name(), request.startNanos(), control.serverProfiles())
                        .blockedSites(),
                    request.startNanos())
                    .stream())
        .filter(pending -> pending.targets().contains(site))
        .map(pending -> OperatorResult.started(pending.description()));
  }

  /**
   * Waits until the request deadline for the service to move, because the operator is likely to
   * stop the site next.
   */
  private OperatorResult awaitServiceDrained(NodeSnapshot.Service s, SiteId site) {
    var pending = PendingSwitchover.ofDrain(snapshot, s, site, request.startNanos());
    if (pending.blocked()) {
      return OperatorResult.started(pending.description());
    }
    String work = WorkInProgress.describeRunningWork(snapshot, s.name());
    if (!work.isEmpty()) {
      warnings.accept(s.name() + ": " + SwitchoverPrecondition.describeRunningWork(work));
    }
    if (request.dryRun()) {
      return OperatorResult.started(pending.description());
    }
    OperatorResult result =
        submitter
            .awaitValue(
                now -> now.findService(s.name()).flatMap(v -> findDrainResult(s, v.entry(), site)),
                submitter.remainingNanos())
            .orElseGet(() -> OperatorResult.started(pending.description()));
    if (!(result instanceof OperatorResult.Done)) {
      warnings.accept(
          s.name() + " has not moved yet: do not stop the site until mpp status shows that it has");
    }
    return result;
  }

  /** Returns how the drain's switchover ended, or empty until a site serves after it. */
  private static Optional<OperatorResult> findDrainResult(
      NodeSnapshot.Service before, LeaseEntry lease, SiteId site) {
    SiteId holder = lease.holder().filter(_ -> lease.serving()).orElse(null);
    if (holder == null) {
      return Optional.empty();
    }
    if (!holder.equals(site)) {
      return Optional.of(OperatorResult.done(before.name() + " has moved to " + holder));
    }
    Optional<SwitchoverEntry.Outcome> last = lease.settings().lastSwitchover();
    return last.filter(outcome -> !outcome.succeeded())
        .filter(_ -> !last.equals(before.entry().settings().lastSwitchover()))
        .map(
            outcome ->
                OperatorResult.started(
                    "the switchover of %s to %s was rolled back (%s); MPP retries every minute"
                        .formatted(before.name(), outcome.target(), outcome.reason())));
  }

  /** Stops this node. A dry run warns about the effects on the services. */
  List<OperatorResult> stopNode() {
    if (request.dryRun()) {
      request
          .servicesActiveAt(snapshot.localView().site())
          .forEach(
              s -> {
                FailoverStatus failover =
                    VerdictEvaluator.assessFailover(snapshot, s, request.startNanos());
                if (failover.isUnprotected()) {
                  warnings.accept(s.name() + ": " + failover.description());
                }
              });
      QuorumWarnings.explainEffectsOfStop(snapshot, request.startNanos()).forEach(warnings);
    }
    return submitter.submit(
        new SiteEvent.ShutdownRequested("stopped by " + request.user() + ": " + request.reason()));
  }

  List<OperatorResult> restartNode(boolean force) {
    return submitter.submit(
        new SiteEvent.OperatorRestart(0, force, request.user(), request.reason()));
  }

  /** Hands this node's duties to the site's standby instance. */
  List<OperatorResult> handOver() {
    return submitter.submit(
        new SiteEvent.OperatorInstanceHandover(request.user(), request.reason()));
  }

  /** Requests a change of the site's Raft membership and returns the single result. */
  List<OperatorResult> changeMember(MemberChange.Kind kind, String site, boolean force) {
    return List.of(
        control.changeMember(
            new MemberChange(
                kind,
                new SiteId(site),
                force,
                request.dryRun(),
                request.user(),
                request.reason())));
  }
}
