package dev.mpp.node.api;

import static dev.mpp.node.api.TargetResolver.refuseIf;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Executes the operator commands that move the ACTIVE role without a switchover, for one request.
 */
final class FailoverCommands {
  /** Limited by how long a connection may stay idle. The failover continues after this wait. */
  private static final long SUCCESSOR_WAIT_NANOS = TimeUnit.SECONDS.toNanos(25);

  /** The promotion blockers that an operator overrides by forcing a takeover. */
  private static final Set<PromotionBlocker.Kind> TAKEOVER_OVERRIDDEN_BLOCKERS =
      EnumSet.of(
          PromotionBlocker.Kind.PAUSED,
          PromotionBlocker.Kind.RPO_BOUND,
          PromotionBlocker.Kind.PEER_NOT_PROVEN_DOWN,
          PromotionBlocker.Kind.FIRST_ACTIVE);

  private final NodeControl control;
  private final RequestContext request;
  private final NodeSnapshot snapshot;
  private final TargetResolver targets;
  private final RequestSubmitter submitter;

  FailoverCommands(NodeControl control, RequestContext request, RequestSubmitter submitter) {
    this.control = control;
    this.request = request;
    this.snapshot = request.snapshot();
    this.targets = new TargetResolver(snapshot);
    this.submitter = submitter;
  }

  /** Fails the ACTIVE server, and waits until another server is ACTIVE. */
  List<OperatorResult> failOver(String name) {
    ServiceName service = targets.resolveService(name);
    List<OperatorResult> results =
        new ArrayList<>(
            submitter.submit(
                new SiteEvent.OperatorFailover(service, request.user(), request.reason())));
    if (request.dryRun() || OperatorResult.noneAccepted(results)) {
      return results;
    }
    Optional<ServerAddress> failed = snapshot.service(service).entry().writer();
    Function<NodeSnapshot, Optional<ServerAddress>> findSuccessor =
        next ->
            next
                .findService(service)
                .map(NodeSnapshot.Service::entry)
                .filter(LeaseEntry::serving)
                .flatMap(LeaseEntry::holder)
                .stream()
                .flatMap(site -> next.freshServers(site, service, next.takenAtNanos()))
                .filter(server -> server.state() == ServerState.ACTIVE)
                .map(ServerView::address)
                .filter(server -> !failed.equals(Optional.of(server)))
                .findFirst();
    results.add(
        submitter
            .awaitValue(findSuccessor, SUCCESSOR_WAIT_NANOS)
            .<OperatorResult>map(server -> OperatorResult.done(server + " is ACTIVE"))
            .orElseGet(
                () ->
                    OperatorResult.refused(
                        "no other server has become ACTIVE yet",
                        "follow the failover with mpp status")));
    return results;
  }

  /**
   * Makes this site ACTIVE although it may lack writes, if the operator has confirmed that.
   *
   * @param reply receives the advice about a more advanced server
   */
  List<OperatorResult> forceTakeover(
      OperatorRequest.Takeover arguments, OperatorReply.Builder reply) {
    ServiceName service = targets.resolveService(arguments.getService());
    SiteId localSite = snapshot.localView().site();
    refuseIf(
        !request.dryRun() && !arguments.getConfirm().equals(service.name()),
        "not confirmed: the service is " + service);
    String confirmedSite =
        arguments.getSite().isEmpty() ? "no site" : TargetResolver.sanitize(arguments.getSite());
    refuseIf(
        !arguments.getSite().equals(localSite.name()),
        "this is %s, but the takeover was confirmed for %s: send the command to that site"
            .formatted(localSite, confirmedSite));
    if (!snapshot.hasQuorum(
        request.startNanos(), control.failoverSettings(service).timing().durationNanos())) {
      return List.of(
          OperatorResult.refused(
              localSite + " has no quorum, so it cannot acquire a lease",
              "restore an unreachable site or witness (mpp list site); if a majority is"
                  + " permanently lost, see docs/runbooks/permanent-quorum-loss.md"));
    }
    List<OperatorResult> results =
        new ArrayList<>(
            submitter.submit(
                new SiteEvent.OperatorTakeover(
                    service, request.user(), request.reason(), arguments.getRefuseAssumptions())));
    adviseOfMoreAdvancedServer(service, !OperatorResult.noneAccepted(results), reply);
    if (request.dryRun() && !OperatorResult.noneAccepted(results)) {
      snapshot.localView().pool(service).map(PoolView::blockers).orElse(List.of()).stream()
          .filter(g -> TAKEOVER_OVERRIDDEN_BLOCKERS.contains(g.kind()))
          .forEach(g -> results.add(OperatorResult.started("although " + g.description())));
      if (results.stream().noneMatch(OperatorResult.Assumption.class::isInstance)) {
        String risk = "writes that did not reach " + localSite + " are lost";
        results.add(
            OperatorResult.started(
                risk + "; if another site is still serving, this causes split brain"));
      }
    }
    return results;
  }

  /** Names the site that would lose the least, and warns of what a takeover here leaves behind. */
  private void adviseOfMoreAdvancedServer(
      ServiceName service, boolean isAccepted, OperatorReply.Builder reply) {
    SiteId localSite = snapshot.localView().site();
    List<TakeoverTarget> all = TakeoverTarget.findAll(snapshot, service, request.startNanos());
    List<TakeoverTarget> usable = all.stream().filter(target -> !target.isFailed()).toList();
    TakeoverTarget.findMostAdvanced(usable)
        .map(TakeoverTarget::site)
        .filter(site -> request.dryRun() && !site.equals(localSite))
        .filter(site -> snapshot.regions().regionOf(site).isPresent())
        .ifPresent(site -> reply.setMostAdvancedSite(site.name()));
    TakeoverTarget local =
        TakeoverTarget.findMostAdvanced(
                usable.stream().filter(target -> target.site().equals(localSite)).toList())
            .orElse(null);
    if (local == null || !isAccepted) {
      return;
    }
    TakeoverTarget.findMostAdvanced(all)
        .filter(best -> !best.site().equals(localSite) && !local.hasTransactionsOf(best))
        .map(
            best ->
                "%s at %s has %s that %s lacks; to keep them, %sforce the takeover at %2$s instead"
                    .formatted(
                        best.address(),
                        best.site(),
                        best.describeLeadOver(local),
                        local.address(),
                        best.isFailed() ? "run mpp recover " + best.address() + " and " : ""))
        .ifPresent(reply::addWarnings);
  }
}
