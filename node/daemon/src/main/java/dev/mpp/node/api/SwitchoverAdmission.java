package dev.mpp.node.api;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.Readiness;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.WorkInProgress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Decides whether a requested switchover may start, for every form of the request. It submits
 * nothing that changes state. Blocks the calling thread while servers are inspected and hooks run.
 *
 * <p>The checks run in this order, and the first that fails decides:
 *
 * <ol>
 *   <li>The state of the service. Within a site, the controller previews the request. Between
 *       sites, the {@link SwitchoverPrecondition}s are evaluated on the views of all sites.
 *   <li>The readiness checks, after a new inspection of the servers. {@code --force} overrides
 *       them.
 *   <li>The before-switchover hooks, except in a dry run.
 *   <li>The client is still waiting, except in a dry run.
 * </ol>
 */
final class SwitchoverAdmission {
  private static final Duration INSPECTION_TIMEOUT = Duration.ofSeconds(10);

  /** The decision on a request. */
  sealed interface Verdict {
    /** The switchover may be submitted now, or could be if this were not a dry run. */
    record Admitted(boolean withinSite) implements Verdict {}

    /** A switchover to the same site is in progress, and the request shares its outcome. */
    record AlreadyRunning(SwitchoverEntry switchover) implements Verdict {}

    /** The target is ACTIVE and accepts writes. */
    record NothingToDo(String text) implements Verdict {}

    /** Readiness checks block the switchover, and {@code --force} would override them. */
    record NotReady(List<Readiness.Blocker> blockers) implements Verdict {}

    /** The switchover may not start for any other reason. */
    record Refused(OperatorResult.Refused refusal) implements Verdict {}
  }

  /** Receives the findings before the hooks run, on the calling thread. */
  interface Listener {
    void onPrecondition(SwitchoverPrecondition precondition);

    /** Receives the controller's description of a switchover within the site. */
    void onPlan(String steps);

    /** Receives, in a dry run, what would happen to the application's scheduled events. */
    void onScheduledEvents(List<String> effects);
  }

  private final NodeControl control;
  private final RequestedSwitchover request;
  private final SwitchoverTarget target;
  private final LongSupplier nanoClock;
  private final BooleanSupplier clientDisconnected;
  private final Listener listener;

  /**
   * Creates the admission check of one request.
   *
   * @param nanoClock the monotonic clock used by snapshots
   * @param clientDisconnected tells whether the client has gone
   */
  SwitchoverAdmission(
      NodeControl control,
      RequestedSwitchover request,
      LongSupplier nanoClock,
      BooleanSupplier clientDisconnected,
      Listener listener) {
    this.control = control;
    this.request = request;
    this.target = request.target();
    this.nanoClock = nanoClock;
    this.clientDisconnected = clientDisconnected;
    this.listener = listener;
  }

  /** Evaluates the request, beginning with the given snapshot. */
  Verdict decide(NodeSnapshot snapshot) {
    return target.server().isPresent() && target.isSiteServing(snapshot)
        ? decideWithinSite()
        : decideBetweenSites(snapshot);
  }

  /**
   * Evaluates the request as a switchover between the servers of this site. If the request names no
   * server, the target is the pool's PRIMARY.
   */
  Verdict decideWithinSite() {
    List<OperatorResult> preview =
        RequestSubmitter.awaitController(
            control.submit(new SiteEvent.DryRun(request.toActivateEvent())));
    for (OperatorResult result : preview) {
      if (result instanceof OperatorResult.Refused refusal) {
        return new Verdict.Refused(refusal);
      }
    }
    String steps = String.join("; ", preview.stream().map(OperatorResult::describe).toList());
    if (preview.stream().allMatch(OperatorResult.Done.class::isInstance)) {
      return decideForActiveTarget(control.snapshot(), steps);
    }
    Optional<SwitchoverEntry> running = target.lease(control.snapshot()).switchover();
    if (running.isPresent()) {
      return refuse(
          "a switchover to " + running.get().target() + " is in progress",
          "wait for it, or run mpp switchover --cancel");
    }
    Optional<Verdict> notReady = checkReadiness(this::isLocalTarget);
    if (notReady.isPresent()) {
      return notReady.get();
    }
    reportRunningWork(WorkInProgress.describeRunningWork(control.snapshot(), target.service()));
    listener.onPlan(steps);
    return approve(true);
  }

  private boolean isLocalTarget(StandbyReadiness standby) {
    return standby.site().equals(target.site())
        && target
            .server()
            .map(standby.server().address()::equals)
            .orElse(standby.server().type() == ServerType.PRIMARY);
  }

  private Verdict decideBetweenSites(NodeSnapshot snapshot) {
    Optional<Verdict> otherServer = refuseIfAnotherServerComesFirst(snapshot);
    if (otherServer.isPresent()) {
      return otherServer.get();
    }
    LeaseEntry lease = target.lease(snapshot);
    if (lease.switchover().isEmpty() && target.isSiteServing(snapshot)) {
      return decideForActiveTarget(
          snapshot, "%s is ACTIVE already, in epoch %d".formatted(target.site(), lease.epoch()));
    }
    String work = WorkInProgress.describeRunningWork(snapshot, target.service());
    Optional<SwitchoverEntry> running = target.findRunningSwitchover(snapshot);
    if (running.isPresent() && !request.dryRun()) {
      return request.force() && !running.get().interruptsWork() && !work.isEmpty()
          ? refuse(
              "a switchover to %s is already waiting for running work: end it with --cancel, and repeat this command"
                  .formatted(target.site()))
          : new Verdict.AlreadyRunning(running.get());
    }
    List<SwitchoverPrecondition> preconditions = evaluatePreconditions(snapshot);
    preconditions.forEach(listener::onPrecondition);
    Optional<Verdict> refusal =
        SwitchoverPrecondition.describeFailures(preconditions)
            .map(SwitchoverAdmission::refuse)
            .or(() -> checkReadiness(standby -> standby.site().equals(target.site())));
    boolean cannotBeginNow = request.dryRun() && !work.isEmpty() && !request.force();
    if (refusal.isPresent() || !cannotBeginNow) {
      reportRunningWork(work);
    }
    if (refusal.isPresent()) {
      return refusal.get();
    }
    Verdict verdict = approve(false);
    return cannotBeginNow
        ? refuse(
            "the switchover could not begin now, because it would interrupt " + work,
            "start it without --dry-run to let it begin when that work has ended, or add --force to interrupt the work")
        : verdict;
  }

  /** A request whose target is ACTIVE already succeeds only if the target accepts writes. */
  private Verdict decideForActiveTarget(NodeSnapshot snapshot, String text) {
    return target
        .findWriteObstacle(snapshot)
        .map(obstacle -> refuse(text + ", but " + obstacle + "; see mpp status"))
        .orElseGet(() -> new Verdict.NothingToDo(text));
  }

  /**
   * Refuses if the target site would promote another server than the requested one: the one
   * recorded as in sync under {@code rpo: zero}, or otherwise its first promotable standby.
   */
  private Optional<Verdict> refuseIfAnotherServerComesFirst(NodeSnapshot snapshot) {
    ServerAddress requested = target.server().orElse(null);
    if (requested == null) {
      return Optional.empty();
    }
    boolean rpoZero = control.failoverSettings(target.service()).rpoZero();
    RelayLogId inSyncRelayLog = target.lease(snapshot).relayLog();
    Predicate<ServerView> isInSync =
        server -> rpoZero && inSyncRelayLog.belongsTo(server.address());
    Predicate<ServerView> isStandby =
        server -> server.state() == ServerState.STANDBY && server.facts().isPresent();
    return target
        .findFirstServer(snapshot, isInSync.and(ServerView::isPromotable))
        .or(() -> target.findFirstServer(snapshot, isStandby.and(ServerView::isPromotable)))
        .filter(first -> !first.equals(requested))
        .map(
            first ->
                refuse(
                    "%s would promote %s first: switch over to %2$s, and then to %3$s"
                        .formatted(target.site(), first, requested)));
  }

  private List<SwitchoverPrecondition> evaluatePreconditions(NodeSnapshot snapshot) {
    Map<SiteId, PoolView> pools = new HashMap<>();
    Set<SiteId> unreachable = new TreeSet<>(snapshot.sites());
    for (SiteView view : snapshot.freshViews(snapshot.takenAtNanos())) {
      unreachable.remove(view.site());
      view.pool(target.service()).ifPresent(pool -> pools.put(view.site(), pool));
    }
    var context =
        new SwitchoverPrecondition.Context(
            target.lease(snapshot), pools, unreachable, snapshot.siteRestrictions());
    return SwitchoverPrecondition.evaluateAll(context, target.site(), request.ignoreUnreachable());
  }

  /**
   * Inspects the servers again, so that a change made just before the command is noticed. Returns
   * empty if the switchover may proceed.
   */
  private Optional<Verdict> checkReadiness(Predicate<StandbyReadiness> isTarget) {
    boolean refreshed =
        !request.force() && control.refreshReadiness(List.of(target.service()), INSPECTION_TIMEOUT);
    Readiness readiness =
        control
            .snapshot()
            .readiness(target.service(), nanoClock.getAsLong(), control.serverProfiles());
    List<Readiness.Blocker> blockers = readiness.blockers(isTarget);
    SwitchoverPrecondition precondition =
        blockers.isEmpty()
            ? ReadinessPrecondition.ofPassedChecks(readiness, isTarget, refreshed)
            : ReadinessPrecondition.ofBlockers(blockers, request.force());
    listener.onPrecondition(precondition);
    return precondition.ok() ? Optional.empty() : Optional.of(new Verdict.NotReady(blockers));
  }

  private void reportRunningWork(String work) {
    if (!work.isEmpty()) {
      listener.onPrecondition(SwitchoverPrecondition.ofRunningWork(work, request.force()));
    }
  }

  /**
   * Runs the before-switchover hooks, which come last because they may have side effects. A dry run
   * reports the effects on scheduled events instead.
   */
  private Verdict approve(boolean withinSite) {
    if (request.dryRun()) {
      listener.onScheduledEvents(control.describeScheduledEvents(target.service()));
      return new Verdict.Admitted(withinSite);
    }
    Optional<String> veto = control.runBeforeSwitchoverHooks(request.toSwitchoverEvent());
    if (veto.isPresent()) {
      return refuse(
          "a hook vetoed the switchover: " + veto.get(),
          "to bypass the hook, remove it from mpp.yml and run mpp reload");
    }
    return clientDisconnected.getAsBoolean()
        ? refuse("the client disconnected before the switchover started")
        : new Verdict.Admitted(withinSite);
  }

  private static Verdict refuse(String reason) {
    return refuse(reason, "");
  }

  private static Verdict refuse(String reason, String remedy) {
    return new Verdict.Refused(new OperatorResult.Refused(reason, remedy));
  }
}
