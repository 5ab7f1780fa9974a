package dev.mpp.node.operator;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.store.InheritedLeaseRecord;
import dev.mpp.node.store.NodeStore;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.failover.QuorumWarnings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exits this process on a signal or operator command. For a restart, the event loop first decides
 * which leases can be kept, and those are stored for the next process. Methods may be called from
 * any thread.
 */
public final class ShutdownCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(ShutdownCoordinator.class);

  /** The exit status that tells the supervisor to start the process again. */
  static final int EXIT_RESTART = 10;

  /**
   * The exit status that tells the supervisor not to restart. Status 3 is taken by the JVM for out
   * of memory.
   */
  static final int EXIT_STOPPED = 11;

  /** The event loop gives up after about 2.5 s, and then needs time to fence and release. */
  private static final long TIMEOUT_SECONDS = 7;

  /** Lets the requester receive the reply before the process exits. */
  private static final long EXIT_DELAY_MILLIS = 300;

  private final Duration grace;
  private final boolean solo;
  private final NodeStore store;
  private final List<InheritedLeaseRecord> inheritedLeases;
  private final Function<SiteEvent, CompletableFuture<List<OperatorResult>>> loop;
  private final Supplier<@Nullable NodeSnapshot> snapshots;
  private final Supplier<Optional<String>> startupProblem;
  private final IntConsumer exit;
  private volatile CompletableFuture<SiteCommand> loopDecision = new CompletableFuture<>();
  private volatile boolean readyToExit;

  /**
   * @param grace the restart grace period; zero releases all leases on restart
   * @param solo whether this is the only site, whose servers stay writable without MPP while
   *     nothing could replace them
   * @param inheritedLeases the value of {@link InheritedLeaseStorage#read} at startup
   * @param loop submits a request to the event loop
   * @param snapshots the latest snapshot; null before the first
   * @param startupProblem why the next process would fail to start, if it would
   * @param exit exits with a status; called on a separate thread
   */
  public ShutdownCoordinator(
      Duration grace,
      boolean solo,
      NodeStore store,
      List<InheritedLeaseRecord> inheritedLeases,
      Function<SiteEvent, CompletableFuture<List<OperatorResult>>> loop,
      Supplier<@Nullable NodeSnapshot> snapshots,
      Supplier<Optional<String>> startupProblem,
      IntConsumer exit) {
    this.grace = grace;
    this.solo = solo;
    this.store = store;
    this.inheritedLeases = inheritedLeases;
    this.loop = loop;
    this.snapshots = snapshots;
    this.startupProblem = startupProblem;
    this.exit = exit;
  }

  /**
   * Returns whether the event loop has finished preparing, so that only closing resources remains.
   */
  public boolean isReadyToExit() {
    return readyToExit;
  }

  /** Receives the event loop's decision to exit or keep running. Does not block. */
  public void onLoopDecision(SiteCommand command) {
    if (command instanceof SiteCommand.ExitProcess) {
      readyToExit = true;
    }
    loopDecision.complete(command);
  }

  /** Treats SIGTERM as a planned restart unless systemd is stopping the unit. Blocks. */
  public void onSigterm() {
    if (grace.isZero()) {
      return;
    }
    if (SystemdJob.isUnitStopping()) {
      LOG.info("SIGTERM: systemd is stopping the unit, so this node releases its leases");
      return;
    }
    List<OperatorResult> results =
        restart(true, "SIGTERM", "")
            .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .exceptionally(e -> List.of(OperatorResult.refused(String.valueOf(e))))
            .join();
    LOG.info("SIGTERM: {}", OperatorResult.toLines(results));
  }

  /**
   * Returns the expected result of a restart or stop request without exiting; empty if only the
   * event loop can tell.
   */
  Optional<CompletableFuture<List<OperatorResult>>> dryRun(SiteEvent request) {
    return switch (request) {
      case SiteEvent.OperatorRestart restart ->
          findRestartRefusal(restart).map(ShutdownCoordinator::completedWith);
      case SiteEvent.ShutdownRequested stop -> Optional.of(completedWith(stopResult()));
      default -> Optional.empty();
    };
  }

  private Optional<OperatorResult> findRestartRefusal(SiteEvent.OperatorRestart request) {
    if (request.forceExit()) {
      return Optional.empty();
    }
    String remedy =
        "fix the problem, or use --force if the new process has a different"
            + " environment or version that resolves it";
    // Check this first, or an operator told to use --force for another reason would never see it.
    return startupProblem
        .get()
        .map(
            problem -> OperatorResult.refused("the node would not start again: " + problem, remedy))
        .or(
            () ->
                restartCost()
                    .map(cost -> OperatorResult.refused(cost, "to restart anyway, use --force")));
  }

  /**
   * Describes the harm that a restart would do now, if any. The event loop makes further checks.
   */
  private Optional<String> restartCost() {
    NodeSnapshot snapshot = snapshots.get();
    if (snapshot == null) {
      return Optional.of("the node is still starting");
    }
    // A passive instance whose peer instance is gone is about to take over its leases.
    boolean dispensable =
        snapshot
            .otherInstance()
            .map(peerInstance -> peerInstance.up() && snapshot.localView().passive())
            .orElse(true);
    return grace.isZero() && !solo && !(dispensable && snapshot.isHandoverComplete())
        ? Optional.of(
            snapshot.otherInstance().isPresent()
                ? "a restart would release this site's leases: first run mpp node handover"
                    + " on the acting instance"
                : "with lease.restart-grace 0, a restart releases this site's leases")
        : QuorumWarnings.explainWhyVoteIsNeeded(snapshot, snapshot.takenAtNanos());
  }

  /**
   * Handles an operator's restart command, and exits if it is accepted. The future completes with
   * the results.
   */
  CompletableFuture<List<OperatorResult>> requestRestart(SiteEvent.OperatorRestart request) {
    CompletableFuture<List<OperatorResult>> answer =
        findRestartRefusal(request)
            .map(ShutdownCoordinator::completedWith)
            .orElseGet(() -> restart(request.forceExit(), request.requestedBy(), request.reason()));
    // Without a quorum or a working disk this times out. Exit anyway, because a loop that finishes
    // later stops permanently.
    OperatorResult timeoutResult =
        OperatorResult.started(
            "restarting the node, although the other sites or the local disk did not"
                + " respond in time");
    return answer
        .exceptionally(e -> List.of(timeoutResult))
        .thenApply(
            results -> {
              if (!OperatorResult.noneAccepted(results)) {
                scheduleExit(EXIT_RESTART);
              }
              return results;
            });
  }

  private static CompletableFuture<List<OperatorResult>> completedWith(OperatorResult answer) {
    return CompletableFuture.completedFuture(List.of(answer));
  }

  /** Handles an operator's stop command. Any fencing and lease release happen during the exit. */
  CompletableFuture<List<OperatorResult>> stop() {
    scheduleExit(EXIT_STOPPED);
    return completedWith(stopResult());
  }

  private OperatorResult stopResult() {
    String failoverEffect =
        solo
            ? "its ACTIVE servers stay writable if possible and are fenced otherwise"
            : "unless a standby instance takes over, its ACTIVE servers are fenced and fail over"
                + " to another site";
    String galeraEffect = "Galera members stay writable, but this node stops routing clients";
    NodeSnapshot snapshot = snapshots.get();
    String effect;
    if (snapshot == null
        || snapshot.services().stream().map(snapshot::kindOf).allMatch(ServiceKind::usesFencing)) {
      effect = failoverEffect;
    } else if (snapshot.services().stream()
        .map(snapshot::kindOf)
        .noneMatch(ServiceKind::usesFencing)) {
      effect = galeraEffect;
    } else {
      effect = galeraEffect + "; in the other services, " + failoverEffect;
    }
    return OperatorResult.started(
        "stopping the node; " + (snapshot == null ? effect : withFailsafeEffect(effect, snapshot)));
  }

  /** Without a lease there is nothing to hand over, so a failsafe writer is not fenced. */
  private static String withFailsafeEffect(String effect, NodeSnapshot snapshot) {
    List<String> continuing =
        snapshot.services().stream()
            .filter(
                service ->
                    FailsafeCondition.findRunningWriter(snapshot, service, snapshot.takenAtNanos())
                        .filter(writer -> writer.site().equals(snapshot.localView().site()))
                        .isPresent())
            .map(service -> service.name().name())
            .toList();
    return continuing.isEmpty()
        ? effect
        : "these services stay writable in failsafe mode: "
            + String.join(", ", continuing)
            + (continuing.size() < snapshot.services().size() ? "; in the others, " + effect : "");
  }

  /** Exits the process with this status on another thread after a short delay. */
  private void scheduleExit(int status) {
    Executor exitThread = r -> Thread.ofPlatform().name("ending").start(r);
    CompletableFuture.delayedExecutor(EXIT_DELAY_MILLIS, TimeUnit.MILLISECONDS, exitThread)
        .execute(() -> exit.accept(status));
  }

  /**
   * Asks the controller to prepare an MPP restart that keeps its leases.
   *
   * @return a future of the operator's replies, completed on refusal or once the decision has been
   *     persisted
   */
  private CompletableFuture<List<OperatorResult>> restart(
      boolean force, String requestedBy, String reason) {
    CompletableFuture<SiteCommand> result = new CompletableFuture<>();
    loopDecision = result;
    long graceNanos = Math.max(1, grace.toNanos());
    return loop.apply(new SiteEvent.OperatorRestart(graceNanos, force, requestedBy, reason))
        .thenCompose(
            answers ->
                OperatorResult.noneAccepted(answers)
                    ? CompletableFuture.completedFuture(answers)
                    : result
                        .thenCompose(this::persistDecision)
                        .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS));
  }

  private CompletableFuture<List<OperatorResult>> persistDecision(SiteCommand decision) {
    return switch (decision) {
      case SiteCommand.ExitProcess e ->
          InheritedLeaseStorage.write(store, e, inheritedLeases, grace, this::localActiveServers)
              .thenApply(done -> List.of(exitResult(e)));
      case SiteCommand.CancelRestart stay ->
          completedWith(OperatorResult.refused("restart canceled: " + stay.reason()));
      default -> throw new IllegalArgumentException("not a shutdown decision: " + decision);
    };
  }

  private List<ServerAddress> localActiveServers(ServiceName service) {
    NodeSnapshot snapshot = snapshots.get();
    return snapshot == null ? List.of() : snapshot.localActiveServers(service);
  }

  private static OperatorResult exitResult(SiteCommand.ExitProcess end) {
    List<String> kept = end.keptLeases().stream().map(held -> held.service().name()).toList();
    return kept.isEmpty()
        ? OperatorResult.started("restarting the node, which holds no leases")
        : OperatorResult.started(
            "restarting the node; these services stay writable: " + String.join(", ", kept));
  }
}
