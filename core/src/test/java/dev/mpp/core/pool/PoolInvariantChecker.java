package dev.mpp.core.pool;

import static dev.mpp.core.pool.FakePoolServers.Command.FENCE;
import static dev.mpp.core.pool.FakePoolServers.Command.NONE;
import static dev.mpp.core.pool.FakePoolServers.Command.PROMOTE;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolState.LastPoll;
import dev.mpp.core.pool.PoolState.Pending;
import dev.mpp.core.pool.PoolState.Server;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the invariants that a pool must keep under any event sequence. It inspects only states,
 * servers and commands and knows no role assignment rules. Each check returns a violation or null,
 * and builds text only for a violation. One instance serves one run on one thread.
 */
final class PoolInvariantChecker implements PoolChecker {
  private final PoolConfig config;
  private final int failureLimit;
  private final int[] pollsUnknown;
  private final PoolLivenessChecker liveness;
  private final Set<String> reasons = new HashSet<>();
  private long transitionBits;

  PoolInvariantChecker(PoolConfig config) {
    this.config = config;
    FailureThresholds thresholds = config.thresholds();
    failureLimit =
        switch (config.failAt()) {
          case OK_WARN -> thresholds.warn();
          case OK_CRITICAL -> thresholds.critical();
          case OK, OK_INFO, FAIL -> thresholds.fail();
        };
    pollsUnknown = new int[config.servers().size()];
    liveness = new PoolLivenessChecker(config.servers().size(), failureLimit);
  }

  /**
   * Returns the number of poll cycles by which the longest wait for a vacant role exceeded the
   * failure limit.
   */
  int longestWaitBeyondLimit() {
    return liveness.longestWaitCycles() - failureLimit;
  }

  /** Adds the observed transitions, as {@code FROM>TO}, and the command reasons to the set. */
  void addCoverageTo(Set<String> coverage) {
    for (ServerState from : ServerState.values()) {
      for (ServerState to : ServerState.values()) {
        if ((transitionBits >> bit(from, to) & 1) == 1) {
          coverage.add(from + ">" + to);
        }
      }
    }
    coverage.addAll(reasons);
  }

  private static int bit(ServerState from, ServerState to) {
    return from.ordinal() * ServerState.values().length + to.ordinal();
  }

  @Override
  public @Nullable String checkStep(
      PoolEvent event, PoolState before, PoolStep step, FakePoolServers servers) {
    PoolState after = step.state();
    String violation = checkWriterCounts(after, servers);
    for (int i = 0; violation == null && i < pollsUnknown.length; i++) {
      Server previous = before.servers().get(i);
      Server current = after.servers().get(i);
      violation = checkAgainstServers(i, current, after, servers);
      violation = violation != null ? violation : checkHealthLevel(current);
      violation = violation != null ? violation : checkFailureCounter(event, previous, current);
      violation = violation != null ? violation : checkTransition(event, previous, current);
      violation = violation != null ? violation : checkReportedTransitions(previous, current, step);
      violation = violation != null ? violation : checkLeavesUnknown(i, event, current, servers);
    }
    violation = violation != null ? violation : checkCommands(event, before, step);
    violation = violation != null ? violation : checkOperatorResult(event, before, step);
    return violation != null ? violation : liveness.checkStep(event, before, servers);
  }

  @Override
  public @Nullable String checkRestart(PoolState before, PoolState after) {
    liveness.reset();
    for (int i = 0; i < pollsUnknown.length; i++) {
      pollsUnknown[i] = 0;
      Server previous = before.servers().get(i);
      Server current = after.servers().get(i);
      ServerState expected = previous.state().isFailed() ? previous.state() : ServerState.UNKNOWN;
      if (current.state() != expected
          || current.pending() != Pending.NONE
          || !current.override().isNone()
          || current.type() != config.servers().get(i).type()) {
        return "restarted as " + current + " from " + previous;
      }
    }
    return null;
  }

  private @Nullable String checkWriterCounts(PoolState after, FakePoolServers servers) {
    int active = 0;
    int mayWrite = 0;
    for (Server n : after.servers()) {
      active += n.state() == ServerState.ACTIVE ? 1 : 0;
      mayWrite += n.mayBeWritable() ? 1 : 0;
    }
    return servers.countWritable() > 1 || active > 1 || mayWrite > 1
        ? "%d writable, %d ACTIVE, %d may write, but 1 at most"
            .formatted(servers.countWritable(), active, mayWrite)
        : null;
  }

  /** Checks that the pool tracks its outstanding commands and every server that may be writable. */
  private static @Nullable String checkAgainstServers(
      int i, Server current, PoolState after, FakePoolServers servers) {
    FakePoolServers.Command outstanding = servers.outstanding(i);
    boolean matches =
        switch (current.pending()) {
          case NONE -> outstanding == NONE;
          case PROMOTING -> outstanding == PROMOTE;
          case FENCING -> outstanding == FENCE;
        };
    if (!matches) {
      return "believes "
          + current.pending()
          + ", asked "
          + outstanding
          + " of "
          + current.address();
    }
    boolean active = current.state() == ServerState.ACTIVE;
    if (active && !servers.isWritable(i)) {
      return current.address() + " is shown ACTIVE and is not writable";
    }
    if (servers.isWritable(i) && outstanding == NONE && !active) {
      return current.address() + " is writable but is being ignored";
    }
    boolean mayHold = after.writesAllowed() && current.override().forcedState().isEmpty();
    if (!mayHold && (outstanding == PROMOTE || (active && outstanding != FENCE))) {
      return current.address() + " may not write and is not being fenced";
    }
    return outstanding == PROMOTE && current.state() != ServerState.STANDBY
        ? current.address() + " is " + current.state() + " and being promoted"
        : null;
  }

  private @Nullable String checkHealthLevel(Server current) {
    FailureThresholds thresholds = config.thresholds();
    int failures = current.consecutiveFailures();
    HealthLevel fromFailures =
        failures >= thresholds.fail()
            ? HealthLevel.FAIL
            : failures >= thresholds.critical()
                ? HealthLevel.OK_CRITICAL
                : failures >= thresholds.warn()
                    ? HealthLevel.OK_WARN
                    : failures >= thresholds.info() ? HealthLevel.OK_INFO : HealthLevel.OK;
    HealthLevel worse =
        fromFailures.ordinal() > current.floor().ordinal() ? fromFailures : current.floor();
    boolean missing = hasNeverAnswered(current) && failures >= failureLimit;
    boolean mayFail =
        current.state().isFailed() || missing || current.override().forcedState().isPresent();
    HealthLevel measured = worse == HealthLevel.FAIL && !mayFail ? HealthLevel.OK_CRITICAL : worse;
    if (current.measured() != measured) {
      return current.address() + " measures " + current.measured() + ", not " + measured;
    }
    if (current.status() != current.override().status().orElse(measured)) {
      return current.address() + " shows " + current.status() + ", measured " + measured;
    }
    boolean failedNow = current.state().isFailed() && current.override().forcedState().isEmpty();
    boolean failing =
        current.lastPoll() == LastPoll.CONNECT_FAILURE
            || current.lastPoll() == LastPoll.REPLICATION_FAILURE;
    return failedNow && failing && failures >= failureLimit && measured != HealthLevel.FAIL
        ? current.address() + " has failed and measures " + measured
        : null;
  }

  /**
   * Returns whether the server has not answered since the process started, which does not count as
   * a failure.
   */
  private static boolean hasNeverAnswered(Server current) {
    return current.state() == ServerState.UNKNOWN && current.lastPoll() == LastPoll.NEVER_REACHED;
  }

  private static @Nullable String checkFailureCounter(
      PoolEvent event, Server previous, Server current) {
    if (!(event instanceof PoolEvent.Polled e)) {
      return null;
    }
    PollResult result = e.results().get(current.address());
    boolean valid =
        switch (result) {
          case null -> current.consecutiveFailures() == previous.consecutiveFailures();
          case PollResult.Healthy _ ->
              current.consecutiveFailures() == 0
                  || (current.consecutiveFailures() == 1 && current.mayBeWritable());
          case PollResult.NeverReached _ when previous.override().forcedState().isEmpty() ->
              current.consecutiveFailures() == Math.max(previous.consecutiveFailures(), 0) + 1;
          // A server held by an override is not treated as still starting.
          case PollResult.NeverReached _,
              PollResult.ConnectFailure _,
              PollResult.ReplicationFailure _ ->
              current.consecutiveFailures()
                  == 1
                      + (previous.lastPoll() == LastPoll.NEVER_REACHED
                          ? 0
                          : Math.max(previous.consecutiveFailures(), 0));
        };
    return valid
        ? null
        : current.address()
            + " counts "
            + previous.consecutiveFailures()
            + " -> "
            + current.consecutiveFailures();
  }

  private @Nullable String checkTransition(PoolEvent event, Server previous, Server current) {
    ServerState from = previous.state();
    ServerState to = current.state();
    if (from == to) {
      return null;
    }
    transitionBits |= 1L << bit(from, to);
    boolean overridden = current.override().state().isPresent();
    boolean legal =
        switch (to) {
          case ACTIVE ->
              from == ServerState.STANDBY
                  && previous.pending() == Pending.PROMOTING
                  && event instanceof PoolEvent.Promoted p
                  && p.server().equals(current.address());
          case STANDBY ->
              switch (from) {
                case UNKNOWN -> overridden || wasPolledHealthy(event, current);
                case ACTIVE ->
                    previous.pending() == Pending.FENCING
                        && event instanceof PoolEvent.Fenced f
                        && f.server().equals(current.address());
                case FAILED_ONLINE, FAILED_OFFLINE ->
                    overridden
                        && !current
                            .override()
                            .forcedState()
                            .filter(ServerState::isFailed)
                            .isPresent();
                case STANDBY -> true;
              };
          case FAILED_ONLINE, FAILED_OFFLINE ->
              overridden
                  || event instanceof PoolEvent.PromotionFailed
                  || current.consecutiveFailures() >= failureLimit;
          case UNKNOWN -> from != ServerState.ACTIVE || previous.pending() == Pending.FENCING;
        };
    return legal ? null : current.address() + " goes from " + from + " to " + to + " on " + event;
  }

  private static boolean wasPolledHealthy(PoolEvent event, Server server) {
    return event instanceof PoolEvent.Polled e
        && e.results().get(server.address()) instanceof PollResult.Healthy;
  }

  /**
   * Checks that the reported transitions are legal and lead from the previous state to the current
   * one.
   */
  private static @Nullable String checkReportedTransitions(
      Server previous, Server current, PoolStep step) {
    ServerState at = previous.state();
    for (PoolStep.Transition t : step.transitions()) {
      if (!t.server().equals(current.address())) {
        continue;
      }
      boolean legal =
          switch (t.to()) {
            case ACTIVE -> t.from() == ServerState.STANDBY;
            case STANDBY -> t.from() == ServerState.UNKNOWN || t.from() == ServerState.ACTIVE;
            case UNKNOWN, FAILED_ONLINE, FAILED_OFFLINE -> t.from() != t.to();
          };
      if (t.from() != at || !legal) {
        return "the journal says " + t + " of a node that is " + at;
      }
      at = t.to();
    }
    return at == current.state() ? null : "the journal ends at " + at + " for " + current;
  }

  /**
   * Checks that a server leaves UNKNOWN within {@code failureLimit} polls, unless a command for it
   * is outstanding.
   */
  private @Nullable String checkLeavesUnknown(
      int i, PoolEvent event, Server current, FakePoolServers servers) {
    boolean resetByOperator =
        event instanceof PoolEvent.Recover || event instanceof PoolEvent.SetOverride;
    if (current.state() != ServerState.UNKNOWN
        || servers.outstanding(i) != NONE
        || resetByOperator
        || hasNeverAnswered(current)) {
      pollsUnknown[i] = 0;
      return null;
    }
    boolean polled =
        event instanceof PoolEvent.Polled e && e.results().containsKey(current.address());
    pollsUnknown[i] += polled ? 1 : 0;
    return pollsUnknown[i] >= failureLimit ? current.address() + " stays UNKNOWN" : null;
  }

  private @Nullable String checkCommands(PoolEvent event, PoolState before, PoolStep step) {
    PoolState after = step.state();
    for (PoolCommand command : step.commands()) {
      Server previous = before.findServer(command.server()).orElseThrow();
      Server current = after.findServer(command.server()).orElseThrow();
      boolean pinned = current.override().pinsActive();
      switch (command) {
        case PoolCommand.Promote p -> {
          reasons.add(p.reason());
          boolean barred =
              current.override().status().filter(s -> s == HealthLevel.FAIL).isPresent();
          boolean free =
              previous.pending() == Pending.NONE
                  || (event instanceof PoolEvent.Fenced done
                      && done.server().equals(current.address()));
          if (!after.writesAllowed() || (barred && !pinned) || !free) {
            return "may not be promoted: " + current;
          }
        }
        case PoolCommand.Fence f -> {
          reasons.add(f.reason());
          boolean served =
              previous.state() == ServerState.ACTIVE && previous.pending() == Pending.NONE;
          boolean kept = pinned || (after.paused() && !hasPinnedServer(after));
          if (served && kept && event instanceof PoolEvent.Polled) {
            return "a poll takes the role from " + current;
          }
        }
      }
    }
    return null;
  }

  private static boolean hasPinnedServer(PoolState state) {
    for (Server n : state.servers()) {
      if (n.override().pinsActive()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Checks that exactly the operator commands produce a result, and that a refusal changes nothing.
   */
  private static @Nullable String checkOperatorResult(
      PoolEvent event, PoolState before, PoolStep step) {
    boolean isOperatorCommand =
        event instanceof PoolEvent.Recover
            || event instanceof PoolEvent.RecoverPool
            || event instanceof PoolEvent.Activate
            || event instanceof PoolEvent.SetOverride;
    List<OperatorResult> results = step.operatorResults();
    boolean error = OperatorResult.noneAccepted(results);
    if (isOperatorCommand == results.isEmpty()) {
      return "answers " + event + " with \"" + results + "\"";
    }
    boolean unchanged = step.commands().isEmpty() && step.state().equals(before);
    return error && !(event instanceof PoolEvent.RecoverPool) && !unchanged
        ? "\"" + results + "\" and yet something changed"
        : null;
  }
}
