package dev.mpp.core.pool;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.pool.PoolMessage.Kind;
import dev.mpp.core.pool.PoolState.LastPoll;
import dev.mpp.core.pool.PoolState.Pending;
import dev.mpp.core.pool.PoolState.Server;
import dev.mpp.core.text.ConnectFailureMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one pool: computes the new server states and the commands that result from
 * one event. It is deterministic, and an instance lives for a single event.
 *
 * <p>Two invariants hold for every order of events:
 *
 * <ul>
 *   <li>No more servers {@linkplain Server#mayBeWritable() may be writable} than the role rule
 *       allows, which is one in a failover pool.
 *   <li>A server is ACTIVE only between its {@code Promoted} event and the result of its next
 *       fence.
 * </ul>
 *
 * <p>Late, duplicate and unrequested results are ignored. In a failover pool, a result that never
 * arrives prevents the promotion of every other server.
 */
final class PoolRules {
  /* A server's own poll causes at most one of the following transitions. Those marked * are suspended while a promotion or fence is pending.
  <pre>
  state     poll                   condition                    result
  --------  ---------------------  ---------------------------  ------------------------------
  any       failed, below limit                                 unchanged, failures + 1
  ACTIVE    any failure            paused or pinned *           unchanged, floor OK_WARN
  any       connect, at limit                                   FAILED_OFFLINE, fence if needed
  UNKNOWN   connect, any count     never reached since start    unchanged, FAIL from the limit
  any       replication, at limit                               FAILED_ONLINE, fence if needed
  UNKNOWN   healthy *                                           STANDBY
  FAILED_*  healthy                                             unchanged, M6/M7
  -- in a failover pool, these rows take precedence --
  ACTIVE    replication failure    (or being promoted)          unchanged, floor OK_WARN
  ACTIVE    connect, any count     serving, or no successor *   unchanged, floor OK_WARN
  STANDBY   healthy *, PRIMARY     no server may be writable    promote, M1
  STANDBY   healthy *, PRIMARY     SECONDARY ACTIVE, auto       unchanged, floor, M5
  STANDBY   healthy *, PRIMARY     SECONDARY ACTIVE, hostile    fence it, then promote, M11
  ACTIVE    healthy *, SECONDARY   PRIMARY eligible, auto       failures + 1, M3
  ACTIVE    healthy *, SECONDARY   the same, after M3           fence, M4
  ACTIVE    healthy *, SECONDARY   PRIMARY eligible, hostile    fence, M4
  ACTIVE    healthy *, SECONDARY   PRIMARY ACTIVE               fence, M4
  </pre>
  A healthy poll with a warning caps a STANDBY or ACTIVE server at OK_WARN. The failback rows (M3, M4, M5, M11) do not apply with manual failback, while the pool is paused, or to a server made ACTIVE by a switchover or override. A server with a forced state counts its polls but makes no transition. Overrides act on every event: a server is fenced before it enters a forced state, and other servers are fenced before a pinned server is promoted. A healthy STANDBY SECONDARY is promoted (M2) when no server may be writable and every higher-priority server is failed or is a STANDBY whose last poll failed. A higher-priority UNKNOWN server blocks it until that server is evaluated or reaches the failure limit. With managed replication, candidates that are behind another one are skipped, including the PRIMARY. A granted write permission, another server's PromotionFailed and Fenced trigger M1 and M2 immediately. The exception is the fence for M4, after which the PRIMARY waits for its next poll unless the role is reserved for it (M9, M11). */
  private final PoolConfig config;

  private final List<MutableServer> serversInConfigOrder = new ArrayList<>();

  /** The evaluation order: the PRIMARY, then by descending weight, then as configured. */
  private List<MutableServer> serversByPriority;

  private boolean writesAllowed;
  private String permissionReason;
  private boolean paused;
  private Set<ServerAddress> stickyActive;

  /** The candidates that lack transactions of another candidate. */
  private final Set<ServerAddress> behind;

  private final List<PoolCommand> commands = new ArrayList<>(2);
  private final List<PoolStep.Transition> transitions = new ArrayList<>(2);
  private List<OperatorResult> operatorResults = List.of();

  private PoolRules(PoolState state) {
    config = state.config();
    writesAllowed = state.writesAllowed();
    permissionReason = state.permissionReason();
    paused = state.paused();
    stickyActive = state.stickyActive();
    behind = state.behind();
    boolean noOverrides = true;
    for (Server server : state.servers()) {
      serversInConfigOrder.add(new MutableServer(server));
      noOverrides &= server.override().isNone();
    }
    serversByPriority = noOverrides ? serversInConfigOrder : sortByPriority();
  }

  /**
   * Applies one event to the pool and returns the new state with the resulting commands. The given
   * state is not modified.
   */
  static PoolStep apply(PoolState state, PoolEvent event) {
    PoolRules rules = new PoolRules(state);
    rules.dispatch(event);
    return rules.buildResult();
  }

  /** Returns the state with the PRIMARY determined again from the configuration and overrides. */
  static PoolState withRecomputedTypes(PoolState state) {
    PoolRules rules = new PoolRules(state);
    rules.recomputeTypesAndOrder();
    return rules.buildResult().state();
  }

  private PoolStep buildResult() {
    List<Server> servers = new ArrayList<>(serversInConfigOrder.size());
    serversInConfigOrder.forEach(member -> servers.add(member.toImmutable()));
    assert config.roles() instanceof RoleRule.Cluster
            || servers.stream().filter(Server::mayBeWritable).count() <= 1
        : "several servers may be writable: " + servers;
    return new PoolStep(
        new PoolState(
            config, writesAllowed, permissionReason, paused, stickyActive, servers, behind),
        commands,
        transitions,
        operatorResults);
  }

  private void dispatch(PoolEvent event) {
    switch (event) {
      case PoolEvent.Polled e -> applyPollResults(e.results());
      case PoolEvent.WritePermission e -> onWritePermission(e);
      case PoolEvent.Promoted e ->
          completePendingCommand(e.server(), Pending.PROMOTING, this::onPromoted);
      case PoolEvent.PromotionFailed e ->
          completePendingCommand(
              e.server(),
              Pending.PROMOTING,
              (server, reason) -> onPromotionFailed(server, e.error()));
      case PoolEvent.Fenced e ->
          completePendingCommand(e.server(), Pending.FENCING, this::onFenced);
      case PoolEvent.Adopted e -> ifKnownServer(e.server(), this::onAdopted);
      case PoolEvent.ProvenClean e ->
          ifKnownServer(e.server(), server -> onProvenClean(server, e.proof()));
      case PoolEvent.PoolRecovered e -> onPoolRecovered(e.proof());
      case PoolEvent.Paused e -> {
        setPaused(e.paused());
        e.roleHolder().ifPresent(this::keepRoleFor);
      }
      case PoolEvent.Recover e -> runOperatorCommand(e.server(), this::recover);
      case PoolEvent.RecoverPool _ -> recoverPool();
      case PoolEvent.Activate e -> activate(e.server());
      case PoolEvent.SetOverride e -> {
        runOperatorCommand(e.server(), server -> applyOverride(server, e.override()));
        if (!OperatorResult.noneAccepted(operatorResults)) {
          promoteNextCandidate(true);
        }
      }
    }
  }

  private void ifKnownServer(ServerAddress address, Consumer<MutableServer> action) {
    MutableServer server = findServer(address);
    if (server != null) {
      action.accept(server);
    }
  }

  /**
   * Handles the completion of a promotion or fence by clearing the server's pending command and
   * running the action. Does nothing if the server is unknown or is no longer waiting for that kind
   * of command.
   *
   * @param expected the kind of command that completed
   * @param action receives the server and the reason recorded when the command was issued
   */
  private void completePendingCommand(
      ServerAddress address, Pending expected, BiConsumer<MutableServer, PoolMessage> action) {
    MutableServer server = findServer(address);
    if (server != null && server.pending == expected) {
      PoolMessage reason = server.pendingReason;
      server.pending = Pending.NONE;
      server.pendingReason = PoolMessage.NONE;
      action.accept(server, reason);
    }
  }

  private void runOperatorCommand(
      ServerAddress address, Function<MutableServer, OperatorResult> operation) {
    MutableServer server = findServer(address);
    operatorResults =
        List.of(server == null ? refuseUnknownServer(address) : operation.apply(server));
  }

  // Polls

  private void applyPollResults(Map<ServerAddress, PollResult> results) {
    for (MutableServer server : serversByPriority) {
      PollResult result = results.get(server.address);
      boolean wasUnknown = server.state == ServerState.UNKNOWN;
      boolean recovering = result instanceof PollResult.Healthy && server.consecutiveFailures >= 1;
      switch (result) {
        case null -> {}
        case PollResult.Healthy healthy -> onHealthyPoll(server, healthy.warning());
        case PollResult.ConnectFailure failure ->
            onFailedPoll(
                server,
                LastPoll.CONNECT_FAILURE,
                ConnectFailureMessage.format(server.address, failure.error()),
                failure.reasonToKeep());
        case PollResult.NeverReached failure ->
            onNeverReached(server, ConnectFailureMessage.format(server.address, failure.error()));
        case PollResult.ReplicationFailure failure ->
            onFailedPoll(server, LastPoll.REPLICATION_FAILURE, failure.error(), "");
      }
      if (server.type == ServerType.SECONDARY && !(wasUnknown && result != null)) {
        promoteIfEligible(server, Kind.TAKEOVER.message().withRecovering(recovering), false);
      }
    }
    enforcePin();
  }

  /**
   * Increments the server's consecutive failures and makes the error its status message. Failures
   * from before the server's first response are discarded once it has responded.
   */
  private static void countFailure(MutableServer server, LastPoll kind, String error) {
    if (server.lastPoll == LastPoll.NEVER_REACHED && kind != LastPoll.NEVER_REACHED) {
      server.consecutiveFailures =
          0; // Failures before the first response say nothing about the server.
      server.floor = HealthLevel.OK;
    }
    server.consecutiveFailures = Math.max(server.consecutiveFailures, 0) + 1;
    server.lastPoll = kind;
    server.message = PoolMessage.of(error);
  }

  /**
   * Handles a failed poll of a server that has never responded. From the failure limit on, the
   * server shows FAIL and blocks no promotion. Its first response is evaluated normally.
   */
  private void onNeverReached(MutableServer server, String error) {
    if (server.state != ServerState.UNKNOWN
        || server.pending != Pending.NONE
        || server.hasForcedState()) {
      onFailedPoll(server, LastPoll.CONNECT_FAILURE, error, "");
      return;
    }
    countFailure(server, LastPoll.NEVER_REACHED, error);
    server.floor =
        server.consecutiveFailures >= config.failureLimit() ? HealthLevel.FAIL : server.floor;
  }

  /**
   * Counts a failed poll. At the failure limit, marks the server failed and fences it if it may be
   * writable, unless an exception such as a pause or override applies.
   *
   * @param reasonToKeep why an ACTIVE server keeps its role; empty if it does not
   */
  private void onFailedPoll(
      MutableServer server, LastPoll kind, String error, String reasonToKeep) {
    countFailure(server, kind, error);
    server.cancelReservation();
    if (server.hasForcedState()) {
      return;
    }
    boolean offline = kind == LastPoll.CONNECT_FAILURE;
    boolean active = server.state == ServerState.ACTIVE && server.pending == Pending.NONE;
    boolean kept = active && !reasonToKeep.isEmpty();
    if (kept && server.consecutiveFailures >= config.failureLimit()) {
      server.message = PoolMessage.of(error + "; kept ACTIVE: " + reasonToKeep);
    }
    boolean activeOrPromoting =
        server.state == ServerState.ACTIVE || server.pending == Pending.PROMOTING;
    if (kept
        || (active && (paused || server.override.pinsActive()))
        || (activeOrPromoting && !offline)) {
      server.floor = server.floor.worse(HealthLevel.OK_WARN);
      return;
    }
    // A pinned server only has to respond. However, a failed server that is not fenced yet cannot
    // become STANDBY for the pin, so it shows its real state.
    boolean mayBeWritable = server.mayBeWritable();
    boolean keptByPin = server.override.pinsActive() && !(mayBeWritable && server.state.isFailed());
    if (server.consecutiveFailures < config.failureLimit() || (keptByPin && !offline)) {
      return;
    }
    server.floor = HealthLevel.FAIL;
    transitionTo(
        server,
        offline ? ServerState.FAILED_OFFLINE : ServerState.FAILED_ONLINE,
        PoolMessage.of(error));
    if (mayBeWritable) {
      requestFence(server, PoolMessage.of(error));
    }
  }

  /**
   * Handles a healthy poll.
   *
   * @param warning a problem to show on a healthy server; a message about its role takes precedence
   */
  private void onHealthyPoll(MutableServer server, String warning) {
    boolean recovering = server.consecutiveFailures >= 1;
    PoolMessage previousMessage = server.message;
    boolean idle = server.pending == Pending.NONE;
    server.consecutiveFailures = 0;
    server.lastPoll = LastPoll.HEALTHY;
    server.message = recovering ? previousMessage.carryOverAfterRecovery() : PoolMessage.NONE;
    server.floor = server.state == ServerState.UNKNOWN && !idle ? server.floor : HealthLevel.OK;
    if (server.hasForcedState()) {
      return;
    }
    boolean primary = server.type == ServerType.PRIMARY;
    switch (server.state) {
      case UNKNOWN -> {
        server.message = previousMessage.withRecovering(recovering);
        if (idle) {
          transitionTo(server, ServerState.STANDBY, PoolMessage.of("healthy poll"));
        }
      }
      case FAILED_ONLINE, FAILED_OFFLINE -> {
        server.floor = primary ? HealthLevel.OK_WARN : HealthLevel.OK;
        server.message =
            PoolMessage.reportingRecovery(server.type, config.autoRecovery())
                .withRecovering(recovering);
      }
      case STANDBY -> {
        if (idle && primary) {
          evaluateStandbyPrimary(server, recovering);
        }
      }
      case ACTIVE -> {
        if (idle && server.type == ServerType.SECONDARY) {
          evaluateActiveSecondary(
              server, recovering, previousMessage.kind() == Kind.READY_TO_RELINQUISH);
        }
      }
    }
    if (!warning.isEmpty()
        && (server.state == ServerState.STANDBY || server.state == ServerState.ACTIVE)) {
      server.floor = server.floor.worse(HealthLevel.OK_WARN);
      server.message = server.message.isEmpty() ? PoolMessage.of(warning) : server.message;
    }
  }

  /**
   * Promotes an eligible STANDBY PRIMARY if no other server may be writable, and otherwise applies
   * the failback policy.
   *
   * @param recovering whether status messages get the recovering prefix
   */
  private void evaluateStandbyPrimary(MutableServer primary, boolean recovering) {
    MutableServer other = findOtherPossibleWriter(primary);
    if (other == null) {
      promoteIfEligible(primary, Kind.INSTATED.message().withRecovering(recovering), false);
    } else if (other.state == ServerState.ACTIVE
        && !isProtectedFromFailback(other)
        && canPrimaryFailBack()) {
      // If the other server is being promoted, or has failed and is not fenced yet, the result of
      // that command decides.
      if (failback() == Failback.AUTO) {
        primary.floor = HealthLevel.OK_WARN;
        primary.message = Kind.WAITING_FOR_SECONDARY.message().withRecovering(recovering);
      } else if (failback() == Failback.HOSTILE && writesAllowed) {
        promoteAfterFencing(primary, other, Kind.HOSTILE.message().withRecovering(recovering));
      }
    }
  }

  /**
   * Fences an ACTIVE SECONDARY when the failback policy requires it to yield to the PRIMARY.
   *
   * @param recovering whether status messages get the recovering prefix
   * @param announcedReady whether the server has already reported that it is ready to yield, which
   *     automatic failback requires first
   */
  private void evaluateActiveSecondary(
      MutableServer server, boolean recovering, boolean announcedReady) {
    MutableServer primary = serversByPriority.getFirst();
    if (!(primary.state == ServerState.ACTIVE || canPrimaryFailBack())
        || isProtectedFromFailback(server)) {
      return;
    }
    if (primary.state == ServerState.STANDBY && failback() == Failback.MANUAL) {
      return;
    }
    if (primary.state == ServerState.STANDBY && failback() == Failback.AUTO) {
      if (!announcedReady) {
        server.consecutiveFailures++;
        server.message = Kind.READY_TO_RELINQUISH.message().withRecovering(recovering);
        return;
      }
      server.floor = HealthLevel.OK_WARN;
    }
    requestFence(server, Kind.RELINQUISH.message().withRecovering(recovering));
  }

  private Failback failback() {
    return ((RoleRule.Failover) config.roles()).failback();
  }

  /** Returns whether the PRIMARY is a candidate and has caught up. */
  private boolean canPrimaryFailBack() {
    return serversByPriority.getFirst().isCandidate()
        && !behind.contains(serversByPriority.getFirst().address);
  }

  /**
   * Returns whether this server stays ACTIVE despite failback, because of a pause, an override, an
   * earlier switchover, or because MPP found it already writable.
   */
  private boolean isProtectedFromFailback(MutableServer server) {
    return paused || server.override.pinsActive() || stickyActive.contains(server.address);
  }

  // Write permission and command results

  private void onWritePermission(PoolEvent.WritePermission event) {
    writesAllowed = event.allowed();
    permissionReason = event.reason();
    if (writesAllowed) {
      // A reserved promotion is triggered by the fence it waits for, not by a renewed permission.
      if (findOtherPossibleWriter(null) == null) {
        promoteNextCandidate(true);
      }
      return;
    }
    for (MutableServer server : serversByPriority) {
      server.cancelReservation();
      if (server.mayBeWritable() && server.pending != Pending.FENCING) {
        requestFence(server, PoolMessage.of(event.reason()));
      }
    }
  }

  /**
   * Pauses or resumes the pool. While it is paused, only the servers that were ACTIVE or being
   * promoted may be ACTIVE; if there are none, the servers already protected from failback keep
   * that right.
   */
  private void setPaused(boolean pause) {
    if (pause == paused) {
      return;
    }
    paused = pause;
    if (!pause) {
      stickyActive = Set.of();
      promoteNextCandidate(true);
      return;
    }
    Set<ServerAddress> holders =
        serversInConfigOrder.stream()
            .filter(
                member -> member.state == ServerState.ACTIVE || member.pending == Pending.PROMOTING)
            .map(member -> member.address)
            .collect(Collectors.toSet());
    stickyActive = holders.isEmpty() ? stickyActive : holders;
  }

  /** Lets only this server be promoted, even if a failback has already reserved another one. */
  private void keepRoleFor(ServerAddress roleHolder) {
    stickyActive = Set.of(roleHolder);
    serversByPriority.stream()
        .filter(server -> !server.address.equals(roleHolder))
        .forEach(MutableServer::cancelReservation);
  }

  /**
   * Marks an already writable server ACTIVE without promoting it. To avoid interrupting clients,
   * the server is exempt from failback until it stops being ACTIVE or an operator activates the
   * PRIMARY.
   */
  private void onAdopted(MutableServer server) {
    boolean noConflict = findOtherPossibleWriter(null) == null;
    if (server.state == ServerState.STANDBY && !server.hasForcedState() && noConflict) {
      writesAllowed = true;
      permissionReason = Kind.ADOPTED.message().text();
      stickyActive = Set.of(server.address);
      server.message = Kind.ADOPTED.message();
      transitionTo(server, ServerState.ACTIVE, Kind.ADOPTED.message());
    }
  }

  /**
   * Marks the server ACTIVE after a successful promotion. A switchover or pause also protects it
   * from failback.
   *
   * @param message the reason recorded when the promotion was requested
   */
  private void onPromoted(MutableServer server, PoolMessage message) {
    boolean switched = message.kind() == Kind.SWITCHED;
    if (!switched && message.kind() != Kind.REINSTATED) {
      server.consecutiveFailures++;
    }
    server.floor = HealthLevel.OK;
    server.message = message;
    stickyActive = paused || switched ? Set.of(server.address) : Set.of();
    transitionTo(server, ServerState.ACTIVE, message);
  }

  /**
   * Handles a failed promotion. A failover pool tries the next candidate immediately and marks this
   * server failed; otherwise this server would be promoted again after every healthy poll and
   * interrupt the service repeatedly. Without another candidate, the server stays STANDBY and is
   * retried after its next healthy poll.
   */
  private void onPromotionFailed(MutableServer server, String error) {
    countFailure(server, LastPoll.NONE, "Promotion failed: " + error);
    promoteNextCandidate(true);
    if (findOtherPossibleWriter(server) != null) {
      server.floor = HealthLevel.FAIL;
      transitionTo(server, ServerState.FAILED_ONLINE, server.message);
    }
  }

  /**
   * Updates the server's state after a successful fence, normally to STANDBY, and promotes the next
   * candidate.
   *
   * @param message the reason recorded when the fence was requested
   */
  private void onFenced(MutableServer server, PoolMessage message) {
    boolean relinquished = message.kind() == Kind.RELINQUISH;
    if (server.hasForcedState()) {
      enterForcedState(server);
    } else if (message.kind() == Kind.RECOVERED || message.kind() == Kind.OVERRIDE_LIFTED) {
      resetToUnknown(server, message); // The fence was the first step of a re-evaluation.
    } else if (server.state == ServerState.ACTIVE || server.state == ServerState.STANDBY) {
      if (relinquished && server.state == ServerState.ACTIVE) {
        server.consecutiveFailures++;
      }
      server.message = message;
      transitionTo(server, ServerState.STANDBY, message);
    }
    promoteNextCandidate(!relinquished);
  }

  /** Returns the server to UNKNOWN so that it is evaluated from scratch. */
  private void resetToUnknown(MutableServer server, PoolMessage message) {
    server.consecutiveFailures = 0;
    server.floor = HealthLevel.OK_WARN;
    server.message = message;
    server.lastPoll = LastPoll.NONE;
    server.cancelReservation();
    transitionTo(server, ServerState.UNKNOWN, message);
  }

  /**
   * Resets a failed server that is healthy again to UNKNOWN for re-evaluation, if automatic
   * recovery is enabled.
   *
   * @param proof why its data is known to be consistent, for the status message
   */
  private void onProvenClean(MutableServer server, String proof) {
    if (config.autoRecovery()
        && server.state.isFailed()
        && server.isLastPollHealthy()
        && !server.hasForcedState()
        && server.pending == Pending.NONE) {
      resetToUnknown(server, PoolMessage.automaticRecovery(proof));
    }
  }

  /**
   * Resets STANDBY servers without a pending command or forced state to UNKNOWN for re-evaluation.
   *
   * @param proof why the pool has recovered, for the status message
   */
  private void onPoolRecovered(String proof) {
    for (MutableServer server : serversByPriority) {
      if (server.state == ServerState.STANDBY
          && server.pending == Pending.NONE
          && !server.hasForcedState()) {
        resetToUnknown(server, PoolMessage.automaticRecovery(proof));
      }
    }
  }

  // Choosing the ACTIVE server of a failover pool

  /**
   * Promotes the best candidate if no server may be writable. A server with a reserved promotion
   * goes first.
   *
   * @param includePrimary whether the PRIMARY may be promoted without a reservation
   */
  private void promoteNextCandidate(boolean includePrimary) {
    enforcePin();
    for (boolean reserved : new boolean[] {true, false}) {
      for (MutableServer server : serversByPriority) {
        if (server.pending != Pending.NONE
            || server.pendingReason.isEmpty() == reserved
            || findOtherPossibleWriter(null) != null) {
          continue;
        }
        boolean primary = server.type == ServerType.PRIMARY;
        PoolMessage message = primary ? Kind.INSTATED.message() : Kind.TAKEOVER.message();
        message = reserved ? server.pendingReason : message;
        server.pendingReason = PoolMessage.NONE;
        if (reserved || includePrimary || server.type == ServerType.SECONDARY) {
          promoteIfEligible(server, message, reserved);
        }
      }
    }
  }

  /**
   * Requests the server's promotion in a failover pool if it is eligible, writes are allowed and no
   * other server may be writable.
   *
   * @param reserved whether the server was already selected, which bypasses the priority order and
   *     pause restriction
   */
  private void promoteIfEligible(MutableServer server, PoolMessage message, boolean reserved) {
    if (writesAllowed
        && (reserved
            ? server.isHealthyStandby() && !server.isOverriddenToFail()
            : server.isCandidate())
        && findOtherPossibleWriter(server) == null
        && findPinned() == null
        && (reserved || (paused ? mayBeActiveWhilePaused(server) : isFirstInLine(server)))) {
      requestPromotion(server, message);
    }
  }

  /**
   * Returns whether the server is not behind and every higher-priority server is unavailable or
   * behind.
   */
  private boolean isFirstInLine(MutableServer server) {
    return !isBehindAnotherCandidate(server)
        && serversByPriority.stream()
            .takeWhile(member -> member != server)
            .allMatch(member -> member.yieldsToLowerPriority() || isBehindAnotherCandidate(member));
  }

  /** Returns whether this candidate lags in replication while another candidate does not. */
  private boolean isBehindAnotherCandidate(MutableServer server) {
    return !behind.isEmpty()
        && server.isCandidate()
        && behind.contains(server.address)
        && serversByPriority.stream()
            .anyMatch(other -> other.isCandidate() && !behind.contains(other.address));
  }

  /**
   * Moves the ACTIVE role to the pinned server, if there is one, after fencing the current writer.
   */
  private void enforcePin() {
    MutableServer server = findPinned();
    if (server != null && !server.mayBeWritable() && server.respondedToLastPoll()) {
      forceStandby(server);
      if (writesAllowed) {
        promoteAfterFencing(server, findOtherPossibleWriter(server), Kind.PINNED.message());
      }
    }
  }

  /**
   * Fences {@code other} and reserves the next promotion for the server, replacing any earlier
   * reservation. Promotes the server immediately if {@code other} is null.
   */
  private void promoteAfterFencing(
      MutableServer server, @Nullable MutableServer other, PoolMessage message) {
    if (other == null) {
      requestPromotion(server, message);
      return;
    }
    boolean isFailback = server.type == ServerType.PRIMARY && !server.override.pinsActive();
    if (other.pending != Pending.FENCING) {
      requestFence(other, isFailback ? Kind.RELINQUISH.message() : Kind.YIELDED.message());
    }
    serversByPriority.forEach(MutableServer::cancelReservation);
    server.pendingReason = message;
  }

  // Operator commands

  /**
   * Resets the server for re-evaluation. A server in service that may be writable is fenced before
   * its state changes.
   */
  private OperatorResult recover(MutableServer server) {
    if (server.override.state().isPresent()) {
      return OperatorResult.refused(
          "the state of %s is set to %s by an override"
              .formatted(server.address, server.override.state().get()),
          unsetOverrideRemedy(server));
    }
    String priorStatus = server.describeStatus();
    boolean inService = server.state == ServerState.ACTIVE || server.state == ServerState.STANDBY;
    if (inService && server.mayBeWritable()) {
      requestFence(server, Kind.RECOVERED.message());
    } else {
      resetToUnknown(server, Kind.RECOVERED.message());
    }
    return OperatorResult.done(
        "Cached level reset from " + priorStatus + " to OK_WARN/0 (UNKNOWN) for " + server.address);
  }

  /**
   * Recovers every failed server and records one result each. Servers with a state override are
   * refused.
   */
  private void recoverPool() {
    operatorResults =
        serversByPriority.stream()
            .filter(member -> member.state.isFailed())
            .map(this::recover)
            .toList();
    if (operatorResults.isEmpty()) {
      operatorResults =
          List.of(OperatorResult.done("no server of pool " + config.name() + " is FAILED"));
    }
  }

  /**
   * Handles {@code mpp switchover --to HOST:PORT} or, without an address, {@code mpp switchover
   * --to-primary}.
   */
  private void activate(Optional<ServerAddress> address) {
    runOperatorCommand(address.orElse(serversByPriority.getFirst().address), this::activate);
  }

  /**
   * Handles an operator's request to make the server ACTIVE, fencing the current writable server
   * first. Returns whether the request was started, refused or already satisfied.
   */
  private OperatorResult activate(MutableServer server) {
    if (server.type == ServerType.READ_ONLY) {
      return refuseReadOnlyServer(server);
    }
    MutableServer pinned = findPinned();
    boolean primary = server.type == ServerType.PRIMARY;
    String name = (primary ? "PRIMARY " : "") + server.address;
    if (server.state == ServerState.ACTIVE && server.pending == Pending.NONE) {
      return OperatorResult.done(name + " is already ACTIVE");
    }
    if (server.pending == Pending.PROMOTING) {
      return OperatorResult.started(name + " is already being promoted");
    }
    if (!writesAllowed) {
      return OperatorResult.refused("this site is not allowed to be ACTIVE: " + permissionReason);
    }
    if (pinned != null && pinned != server) {
      return OperatorResult.refused(
          pinned.address + " is ACTIVE by an override", unsetOverrideRemedy(pinned));
    }
    if (server.isOverriddenToFail()) {
      return OperatorResult.refused(
          "the status of %s is set to FAIL by an override".formatted(name),
          unsetOverrideRemedy(server));
    }
    if (!server.isHealthyStandby()) {
      String message = server.message.text().replaceFirst("\\.$", "");
      String statusText = server.describeStatus() + (message.isEmpty() ? "" : " " + message);
      return OperatorResult.refused(
          name + " is not a healthy STANDBY: " + statusText,
          server.hasForcedState()
              ? "it is held by an override; " + unsetOverrideRemedy(server)
              : server.state.isFailed()
                  ? "recover it first: mpp recover " + server.address
                  : server.pending == Pending.FENCING
                      ? "it is being fenced; try again when that is done"
                      : "try again after its next successful health check");
    }
    promoteAfterFencing(
        server,
        findOtherPossibleWriter(server),
        primary ? Kind.REINSTATED.message() : Kind.SWITCHED.message());
    return OperatorResult.started(name + " is being made ACTIVE");
  }

  private static String unsetOverrideRemedy(MutableServer server) {
    return "remove the override first: mpp server unset " + server.address;
  }

  /**
   * Validates the override and applies it to the server itself. The pool's role rule then decides
   * any promotion.
   */
  private OperatorResult applyOverride(MutableServer server, ServerOverride override) {
    OperatorResult refused = validateOverride(server, override);
    if (refused != null) {
      return refused;
    }
    ServerOverride previous = server.override;
    server.override = override;
    if (!previous.type().equals(override.type()) || !previous.weight().equals(override.weight())) {
      recomputeTypesAndOrder();
    }
    if (!previous.state().equals(override.state())) {
      onStateOverrideChanged(server, previous);
    }
    return OperatorResult.done(
        override.isNone()
            ? server.address + " has no override"
            : server.address + " " + override + describePendingEffect(server));
  }

  private void onStateOverrideChanged(MutableServer server, ServerOverride previous) {
    if (previous.pinsActive()) {
      server.cancelReservation();
    }
    if (server.hasForcedState() && server.mayBeWritable()) {
      requestFence(server, Kind.HELD_BY_OVERRIDE.message());
    } else if (server.hasForcedState()) {
      enterForcedState(server);
    } else if (previous.forcedState().isPresent()
        && (server.pending == Pending.NONE || server.state.isFailed())) {
      resetToUnknown(server, Kind.OVERRIDE_LIFTED.message());
    } else if (previous.forcedState().isPresent()) {
      // The server is re-evaluated after its pending fence.
      server.pendingReason = Kind.OVERRIDE_LIFTED.message();
    }
  }

  /** Moves a fenced server to the state that its override requires. */
  private void enterForcedState(MutableServer server) {
    ServerState forcedState = server.override.forcedState().orElseThrow();
    server.floor = HealthLevel.OK;
    server.message = Kind.HELD_BY_OVERRIDE.message();
    server.pendingReason = PoolMessage.NONE;
    if (server.state.isFailed() && !forcedState.isFailed()) {
      transitionTo(server, ServerState.UNKNOWN, Kind.HELD_BY_OVERRIDE.message());
    }
    transitionTo(server, forcedState, Kind.HELD_BY_OVERRIDE.message());
  }

  /** Moves a responding pinned server to STANDBY, even from a failed state. */
  private void forceStandby(MutableServer server) {
    if (server.state != ServerState.STANDBY) {
      transitionTo(server, ServerState.UNKNOWN, Kind.PINNED.message());
      server.floor = HealthLevel.OK;
      transitionTo(server, ServerState.STANDBY, Kind.PINNED.message());
    }
  }

  /** Returns the refusal of an invalid override, or null if it is valid. */
  private @Nullable OperatorResult validateOverride(MutableServer server, ServerOverride override) {
    if (server.type == ServerType.READ_ONLY
        && (override.pinsActive() || override.type().isPresent())) {
      return refuseReadOnlyServer(server);
    }
    List<MutableServer> others =
        serversByPriority.stream().filter(member -> member != server).toList();
    for (MutableServer other : others) {
      if (overridesTypeTo(override, ServerType.PRIMARY)
          && overridesTypeTo(other.override, ServerType.PRIMARY)) {
        return OperatorResult.refused(
            other.address + " is PRIMARY by an override", unsetOverrideRemedy(other));
      }
    }
    List<MutableServer> pinned =
        others.stream().filter(member -> member.override.pinsActive()).toList();
    if (override.pinsActive() && !pinned.isEmpty()) {
      return OperatorResult.refused(
          "%s is ACTIVE by an override, and the limit of ACTIVE servers is 1"
              .formatted(pinned.getLast().address),
          unsetOverrideRemedy(pinned.getLast()));
    }
    if (overridesTypeTo(override, ServerType.SECONDARY)
        && others.stream()
            .allMatch(
                member ->
                    member.type == ServerType.READ_ONLY
                        || overridesTypeTo(member.override, ServerType.SECONDARY))) {
      return serversByPriority.size() == 1
          ? OperatorResult.refused(
              server.address + " is the only server of the pool and has to be PRIMARY")
          : OperatorResult.refused(
              "every other server is SECONDARY by an override, and one has to be PRIMARY",
              "remove an override first: mpp server unset HOST");
    }
    if (override.pinsActive()
        && !server.override.pinsActive()
        && !server.respondedToLastPoll()
        && server.state != ServerState.ACTIVE) {
      return OperatorResult.refused(
          "%s cannot be made ACTIVE: it did not answer its last poll (%s)"
              .formatted(
                  server.address,
                  server.message.isEmpty() ? "not polled yet" : server.message.describe()));
    }
    return null;
  }

  private static OperatorResult refuseReadOnlyServer(MutableServer server) {
    return OperatorResult.refused(
        server.address + " cannot be promoted: it is listed as read-only in mpp.yml",
        "list it as secondary at every site, then mpp reload");
  }

  private static boolean overridesTypeTo(ServerOverride override, ServerType type) {
    return override.type().isPresent() && override.type().get() == type;
  }

  /**
   * Returns a reply suffix that describes the fence or promotion still required by the server's
   * override, or an empty string.
   */
  private String describePendingEffect(MutableServer server) {
    if (!server.override.pinsActive() || server.state == ServerState.ACTIVE) {
      return server.hasForcedState() && server.mayBeWritable() ? "; being fenced first" : "";
    }
    // A site that never held the lease has no recorded reason.
    return writesAllowed
        ? "; being made ACTIVE"
        : "; it will be promoted once this site is allowed to be ACTIVE"
            + (permissionReason.isEmpty() ? "" : ": " + permissionReason);
  }

  private OperatorResult refuseUnknownServer(ServerAddress address) {
    List<String> addresses = config.addresses().stream().map(ServerAddress::toString).toList();
    String reason = "no server %s in pool %s".formatted(address, config.name());
    return OperatorResult.refused(reason, "its servers: " + String.join(", ", addresses));
  }

  // Server access and transitions

  private List<MutableServer> sortByPriority() {
    return serversInConfigOrder.stream()
        .sorted(
            Comparator.comparing((MutableServer member) -> member.type)
                .thenComparing(
                    member -> member.override.effectiveWeight(), Comparator.reverseOrder()))
        .toList();
  }

  /** Determines the PRIMARY and the evaluation order from the configuration and overrides. */
  private void recomputeTypesAndOrder() {
    for (int i = 0; i < serversInConfigOrder.size(); i++) {
      boolean readOnly = config.servers().get(i).type() == ServerType.READ_ONLY;
      serversInConfigOrder.get(i).type = readOnly ? ServerType.READ_ONLY : ServerType.SECONDARY;
    }
    MutableServer primary = serversInConfigOrder.getFirst();
    if (overridesTypeTo(primary.override, ServerType.SECONDARY)) {
      primary =
          sortByPriority().stream()
              .filter(
                  member ->
                      member.type == ServerType.SECONDARY
                          && !overridesTypeTo(member.override, ServerType.SECONDARY))
              .findFirst()
              .orElse(primary);
    }
    for (MutableServer server : serversInConfigOrder) {
      primary = overridesTypeTo(server.override, ServerType.PRIMARY) ? server : primary;
    }
    primary.type = ServerType.PRIMARY;
    serversByPriority = sortByPriority();
  }

  private @Nullable MutableServer findServer(ServerAddress address) {
    return findFirst(member -> member.address.equals(address));
  }

  /**
   * Returns a server other than {@code excluded} that is ACTIVE or has a pending command, or null.
   */
  private @Nullable MutableServer findOtherPossibleWriter(@Nullable MutableServer excluded) {
    return findFirst(member -> member != excluded && member.mayBeWritable());
  }

  /** Returns the server that an override pins ACTIVE, or null. */
  private @Nullable MutableServer findPinned() {
    return findFirst(member -> member.override.pinsActive());
  }

  /** Returns the first matching server in configuration order, or null. */
  private @Nullable MutableServer findFirst(Predicate<MutableServer> condition) {
    for (MutableServer server : serversInConfigOrder) {
      if (condition.test(server)) {
        return server;
      }
    }
    return null;
  }

  /**
   * Returns whether the server was ACTIVE when the pause began. If none was, the PRIMARY qualifies.
   */
  private boolean mayBeActiveWhilePaused(MutableServer server) {
    return stickyActive.isEmpty()
        ? server == serversByPriority.getFirst()
        : stickyActive.contains(server.address);
  }

  /** Changes a server's state. All changes go through here so that they are journaled. */
  private void transitionTo(MutableServer server, ServerState to, PoolMessage reason) {
    ServerState from = server.state;
    server.state = to;
    if (from != to) {
      transitions.add(new PoolStep.Transition(server.address, from, to, reason.text()));
    }
  }

  /** Emits the promotion command. The state and message change only on {@code Promoted}. */
  private void requestPromotion(MutableServer server, PoolMessage message) {
    server.pending = Pending.PROMOTING;
    server.pendingReason = message;
    commands.add(new PoolCommand.Promote(server.address, message.text()));
  }

  /** Emits the fence command. If a fence is already pending, only its message is replaced. */
  private void requestFence(MutableServer server, PoolMessage message) {
    if (server.pending != Pending.FENCING) {
      commands.add(new PoolCommand.Fence(server.address, message.text()));
    }
    server.pending = Pending.FENCING;
    server.pendingReason = message;
  }

  /** The working copy of a server's state during one event. */
  private final class MutableServer {
    final Server original;
    final ServerAddress address;
    ServerType type;
    int consecutiveFailures;
    HealthLevel floor;
    ServerState state;
    PoolMessage message;
    LastPoll lastPoll;
    Pending pending;
    PoolMessage pendingReason;
    ServerOverride override;

    MutableServer(Server server) {
      original = server;
      address = server.address();
      type = server.type();
      consecutiveFailures = server.consecutiveFailures();
      floor = server.floor();
      state = server.state();
      message = server.statusMessage();
      lastPoll = server.lastPoll();
      pending = server.pending();
      pendingReason = server.pendingReason();
      override = server.override();
    }

    /** Cancels a promotion reserved for this server, if any. */
    void cancelReservation() {
      pendingReason = pending == Pending.NONE ? PoolMessage.NONE : pendingReason;
    }

    /** Returns the health level set by an override, or otherwise the measured level. */
    HealthLevel status() {
      return override.status().orElseGet(this::measured);
    }

    /**
     * Returns the health level from the polls. FAIL is only for servers out of service, so others
     * are at worst OK_CRITICAL.
     */
    private HealthLevel measured() {
      HealthLevel status = config.thresholds().levelFor(consecutiveFailures).worse(floor);
      return state.isFailed() || isGivenUpAsUnreachable() || hasForcedState()
          ? status
          : status.better(HealthLevel.OK_CRITICAL);
    }

    /** Formats the level, failure count and state, for example {@code OK_WARN/2 (STANDBY)}. */
    String describeStatus() {
      return status() + "/" + Math.max(consecutiveFailures, 0) + " (" + state + ")";
    }

    /** Returns whether the server is ACTIVE or has a pending command. */
    boolean mayBeWritable() {
      return state == ServerState.ACTIVE || pending != Pending.NONE;
    }

    /** Returns whether an override forces a state other than ACTIVE. */
    boolean hasForcedState() {
      return override.state().isPresent() && !override.pinsActive();
    }

    boolean isLastPollHealthy() {
      return lastPoll == LastPoll.HEALTHY;
    }

    boolean respondedToLastPoll() {
      return isLastPollHealthy() || lastPoll == LastPoll.REPLICATION_FAILURE;
    }

    /**
     * Returns whether the server is a healthy STANDBY without a pending command or forced state.
     */
    boolean isHealthyStandby() {
      return state == ServerState.STANDBY
          && isLastPollHealthy()
          && pending == Pending.NONE
          && !hasForcedState();
    }

    /**
     * Returns whether an override sets FAIL. Only a pin, not a switchover, can then make the server
     * ACTIVE.
     */
    boolean isOverriddenToFail() {
      return override.status().isPresent() && override.status().get() == HealthLevel.FAIL;
    }

    /** Returns whether the server is a healthy STANDBY that may be promoted automatically. */
    boolean isCandidate() {
      return isHealthyStandby() && allowsPromotion();
    }

    /** Returns whether the server reached the failure limit without ever responding. */
    private boolean isGivenUpAsUnreachable() {
      return state == ServerState.UNKNOWN && floor == HealthLevel.FAIL;
    }

    /** Returns whether lower-priority servers may be promoted without waiting for this one. */
    boolean yieldsToLowerPriority() {
      return state.isFailed()
          || isGivenUpAsUnreachable()
          || (state == ServerState.STANDBY && !isLastPollHealthy())
          || !allowsPromotion();
    }

    private boolean allowsPromotion() {
      return type != ServerType.READ_ONLY && override.allowsPromotion();
    }

    Server toImmutable() {
      boolean unchanged =
          type == original.type()
              && consecutiveFailures == original.consecutiveFailures()
              && floor == original.floor()
              && state == original.state()
              && lastPoll == original.lastPoll()
              && pending == original.pending()
              && message.equals(original.statusMessage())
              && pendingReason.equals(original.pendingReason())
              && override.equals(original.override());
      return unchanged
          ? original
          : new Server(
              address,
              type,
              consecutiveFailures,
              status(),
              measured(),
              floor,
              state,
              message,
              lastPoll,
              pending,
              pendingReason,
              override);
    }
  }
}
