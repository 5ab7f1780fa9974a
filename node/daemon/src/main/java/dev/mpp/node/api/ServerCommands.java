package dev.mpp.node.api;

import static dev.mpp.node.api.TargetResolver.refuseIf;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Executes the operator commands that concern the servers of this site, for one request. */
final class ServerCommands {
  private static final long MAX_OVERRIDE_SECONDS = TimeUnit.DAYS.toSeconds(30);

  /** Covers 20 s for a switchover, the fence and the wait for a successor. */
  private static final long STOP_WAIT_NANOS = TimeUnit.SECONDS.toNanos(26);

  private static final long STOP_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final NodeControl control;
  private final RequestContext request;
  private final NodeSnapshot snapshot;
  private final TargetResolver targets;
  private final RequestSubmitter submitter;
  private final Consumer<String> warnings;

  ServerCommands(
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

  /** The controller is unaware of external replicas, so their warning is ended here. */
  List<OperatorResult> recover(OperatorRequest.Recover arguments) {
    if (arguments.getReseeded()
        && !arguments.getServer().isEmpty()
        && control.clearDivergedReplica(
            TargetResolver.parseServer(arguments.getServer()),
            request.dryRun(),
            request.reason(),
            request.user())) {
      return List.of(
          OperatorResult.done(
              "the warning about external replica " + arguments.getServer() + " ends"));
    }
    SiteEvent.OperatorRecover event = toRecoverEvent(arguments);
    // The operator may just have removed a setting that the last poll shows. The poll in flight
    // may still show it too.
    for (int polls = 0; polls < 2 && arguments.getDataComplete(); polls++) {
      Optional<Long> last = findLastPoll(control.snapshot(), event);
      if (last.isEmpty() || !OperatorResult.noneAccepted(submitter.preview(event))) {
        break;
      }
      var _ =
          submitter.awaitValue(
              next -> Optional.of(next).filter(n -> !findLastPoll(n, event).equals(last)),
              submitter.remainingNanos());
    }
    return submitter.submit(event);
  }

  /** Returns the wall-clock time of the server's last poll, if that shows a consistency risk. */
  private static Optional<Long> findLastPoll(
      NodeSnapshot snapshot, SiteEvent.OperatorRecover event) {
    return snapshot
        .lastKnownServers(snapshot.localView().site(), event.service())
        .filter(server -> event.server().equals(Optional.of(server.address())))
        .filter(
            server ->
                server.facts().filter(facts -> !facts.integrity().risks().isEmpty()).isPresent())
        .map(server -> server.lastWallMillis())
        .findFirst();
  }

  /**
   * Converts an {@code mpp recover} request, which clears failed states and re-runs health checks,
   * to a controller event for one local server or a whole pool. Throws if the request names
   * neither, or declares the data of a whole pool complete.
   */
  private SiteEvent.OperatorRecover toRecoverEvent(OperatorRequest.Recover arguments) {
    if (!arguments.getServer().isEmpty()) {
      TargetResolver.LocalServerTarget server =
          targets.resolveServer(arguments.getServer(), arguments.getPool());
      return new SiteEvent.OperatorRecover(
          server.service(),
          Optional.of(server.address()),
          arguments.getForce(),
          arguments.getReseeded()
              ? DataDeclaration.RESEEDED
              : arguments.getDataComplete() ? DataDeclaration.COMPLETE : DataDeclaration.NONE,
          request.user(),
          request.reason());
    }
    refuseIf(arguments.getPool().isEmpty(), "name a server (HOST:PORT), or a pool with --pool");
    refuseIf(arguments.getReseeded(), "--reseeded requires a single server (HOST:PORT)");
    refuseIf(arguments.getDataComplete(), "--data-complete requires a single server (HOST:PORT)");
    return new SiteEvent.OperatorRecover(
        targets.resolvePool(arguments.getPool()).service(),
        Optional.empty(),
        arguments.getForce(),
        DataDeclaration.NONE,
        request.user(),
        request.reason());
  }

  /** Announces a server's stop to every service that uses it, and waits until it may stop. */
  List<OperatorResult> prepareStop(OperatorRequest.ServerTarget arguments) {
    List<SiteEvent> events =
        targets.resolveServerInAllPools(arguments.getServer(), arguments.getPool()).stream()
            .<SiteEvent>map(
                server ->
                    new SiteEvent.OperatorPrepareStop(
                        server.service(), server.address(), request.user(), request.reason()))
            .toList();
    List<OperatorResult> results =
        events.stream().flatMap(event -> submitter.submit(event).stream()).toList();
    while (!request.dryRun()
        && results.stream().anyMatch(OperatorResult.Started.class::isInstance)) {
      if (submitter.elapsedNanos() >= STOP_WAIT_NANOS || Thread.currentThread().isInterrupted()) {
        return List.of(
            OperatorResult.refused(
                "the server was not ready to stop in time: " + OperatorResult.toLines(results),
                "check mpp status"));
      }
      LockSupport.parkNanos(STOP_CHECK_INTERVAL_NANOS);
      results = events.stream().flatMap(event -> submitter.preview(event).stream()).toList();
    }
    return results;
  }

  List<OperatorResult> setOverride(OperatorRequest.SetServer arguments) {
    if (arguments.getBeforeAdding()) {
      var pool = targets.resolvePool(arguments.getPool());
      ServerAddress address = ServerAddress.parse(arguments.getServer());
      if (pool.servers().stream().noneMatch(server -> server.address().equals(address))) {
        OverrideView requested = ViewCodec.decode(arguments.getOverride());
        ServerOverride settings = requested.settings();
        refuseIf(
            settings.forcedState().isEmpty(),
            address + " is not in the pool yet, so its override must keep it out of service");
        if (!request.dryRun()) {
          control.storeOverride(
              new SiteEvent.OperatorOverride(
                  pool.service(),
                  address,
                  settings,
                  0,
                  0,
                  request.user(),
                  request.reason(),
                  requested.holdPurpose()));
        }
        return List.of(OperatorResult.started(address + " will join the pool with " + settings));
      }
    }
    return submitLocalOverride(toOverrideEvent(arguments));
  }

  private SiteEvent toOverrideEvent(OperatorRequest.SetServer arguments) {
    OverrideView requested = ViewCodec.decode(arguments.getOverride());
    ServerOverride overrideValues = requested.settings();
    refuseIf(overrideValues.isNone(), "nothing is set: give --state, --status, --type or --weight");
    long seconds = arguments.getDurationSeconds();
    refuseIf(
        seconds < 0 || seconds > MAX_OVERRIDE_SECONDS,
        ("--for %ss is outside 1s to 30d; omit --for to keep the override until mpp"
                + " server unset")
            .formatted(seconds));
    TargetResolver.LocalServerTarget server =
        targets.resolveServer(arguments.getServer(), arguments.getPool());
    long untilWallMillis =
        seconds == 0 ? 0 : request.wallMillis() + TimeUnit.SECONDS.toMillis(seconds);
    long durationNanos = TimeUnit.SECONDS.toNanos(seconds);
    return new SiteEvent.OperatorOverride(
        server.service(),
        server.address(),
        overrideValues,
        durationNanos,
        untilWallMillis,
        request.user(),
        request.reason(),
        requested.holdPurpose());
  }

  List<OperatorResult> clearOverride(OperatorRequest.ServerTarget arguments) {
    TargetResolver.LocalServerTarget server =
        targets.resolveServer(arguments.getServer(), arguments.getPool());
    return submitLocalOverride(
        new SiteEvent.OperatorClearOverride(
            server.service(), server.address(), request.user(), request.reason()));
  }

  /**
   * Submits an override change, with a warning if the site's other instance is down and may miss
   * it.
   */
  private List<OperatorResult> submitLocalOverride(SiteEvent override) {
    if (snapshot.otherInstance().filter(t -> !t.up()).isPresent()
        && !snapshot.localView().passive()) {
      warnings.accept(
          "the other instance is unreachable: repeat this command if it takes over"
              + " before the instances reconnect");
    }
    return submitter.submit(override);
  }

  /**
   * Journals a step of {@code mpp rejoin}, or records that it left an external replica diverged.
   */
  List<OperatorResult> announceRejoin(OperatorRequest.AnnounceRejoin arguments) {
    var server = targets.resolveServer(arguments.getServer(), arguments.getPool());
    if (!arguments.getDivergedReplica().isEmpty()) {
      return RequestSubmitter.awaitController(
          control.recordDivergedReplica(
              server.service(),
              TargetResolver.parseServer(arguments.getDivergedReplica()),
              request.reason()));
    }
    control.announceRejoin(server.service(), server.address(), request.reason(), request.user());
    return List.of(OperatorResult.done("recorded in the journal"));
  }

  /**
   * Deletes the stored state of servers removed from a pool; configured servers are unaffected.
   * Given {@code HOST:PORT}, stops waiting for a server that was left writable.
   */
  List<OperatorResult> forgetPoolOrServer(OperatorRequest.DeletePool arguments) {
    String pool = arguments.getPool();
    String onlyServer = arguments.getServer();
    if (pool.contains(":")) {
      ServerAddress server = ServerAddress.parse(pool);
      List<OperatorResult> results =
          snapshot.localView().pools().stream()
              .flatMap(
                  p ->
                      submitter
                          .submit(
                              new SiteEvent.OperatorForget(
                                  p.service(), server, request.user(), request.reason()))
                          .stream())
              .toList();
      refuseIf(
          results.isEmpty(),
          "MPP is not waiting for " + server + " as a server that was left writable");
      return results;
    }
    PoolsReply known = control.pools();
    var removedServers =
        known.getRemovedServersList().stream()
            .filter(s -> s.getPool().equals(pool) || s.getService().equals(pool))
            .filter(s -> onlyServer.isEmpty() || s.getServer().equals(onlyServer))
            .toList();
    var configured =
        known.getPoolsList().stream()
            .filter(p -> p.getName().equals(pool) || p.getService().equals(pool))
            .findFirst();
    if (removedServers.isEmpty() && configured.isPresent()) {
      throw new IllegalArgumentException(
          "pool %s is configured at %s: take it out of mpp.yml first and restart that site's MPP"
              .formatted(configured.get().getName(), configured.get().getSite()));
    }
    refuseIf(
        removedServers.isEmpty(),
        "this node has no stored state for pool " + TargetResolver.sanitize(pool) + " (mpp list)");
    String addresses =
        removedServers.stream().map(s -> s.getServer()).collect(Collectors.joining(", "));
    if (request.dryRun()) {
      return List.of(
          OperatorResult.started(
              "the stored state and overrides of %s will be deleted".formatted(addresses)));
    }
    control.forgetServers(removedServers, request.user(), request.reason());
    String stays =
        configured.map(p -> "; pool " + p.getName() + " is configured and stays").orElse("");
    return List.of(OperatorResult.done("deleted the stored state of " + addresses + stays));
  }
}
