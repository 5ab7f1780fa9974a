package dev.mpp.core.pool;

import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolState.Server;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a healthy server does not wait long for a vacant role, provided that the site may
 * serve, nothing is paused or overridden, and no command is outstanding.
 *
 * <p>The bound is {@code limit} poll cycles, the number of failed polls at which a server fails;
 * the role must be assigned by the following cycle. No smaller bound holds: a higher-ranked UNKNOWN
 * server may fail {@code limit - 1} polls, answer the next and take the role in the one after. With
 * a limit of one the bound is two, because a starting server may first answer in the cycle in which
 * a lower-ranked one could have taken over. The count restarts, like the server's own, when a
 * starting server first answers.
 */
final class PoolLivenessChecker {
  private final int maxWaitCycles;
  private final int[] waitedCycles;
  private int longestWaitCycles;

  PoolLivenessChecker(int serverCount, int limit) {
    maxWaitCycles = Math.max(limit, 2);
    waitedCycles = new int[serverCount];
  }

  int longestWaitCycles() {
    return longestWaitCycles;
  }

  void reset() {
    Arrays.fill(waitedCycles, 0);
  }

  /**
   * Counts waits at the start of a poll cycle, after the previous cycle's commands have completed.
   * Returns the violation, or null.
   */
  @Nullable String checkStep(PoolEvent event, PoolState before, FakePoolServers servers) {
    boolean isCommandResult =
        event instanceof PoolEvent.Promoted || event instanceof PoolEvent.Fenced;
    if (isCommandResult) {
      return null;
    }
    if (!(event instanceof PoolEvent.Polled e)
        || e.results().size() < waitedCycles.length
        || !hasAssignableRole(before)
        || before.servers().stream()
            .anyMatch(n -> isFirstResponse(n, e.results().get(n.address())))) {
      reset();
      return null;
    }
    for (int i = 0; i < waitedCycles.length; i++) {
      Server server = before.servers().get(i);
      boolean eligible = !server.state().isFailed() && server.state() != ServerState.ACTIVE;
      if (eligible && waitedCycles[i] > longestWaitCycles) {
        longestWaitCycles = waitedCycles[i];
      }
      if (eligible && waitedCycles[i] > maxWaitCycles) {
        return server.address() + " waits for a free role for " + waitedCycles[i] + " cycles";
      }
      boolean healthy = e.results().get(server.address()) instanceof PollResult.Healthy;
      waitedCycles[i] = eligible && healthy ? waitedCycles[i] + 1 : 0;
    }
    return null;
  }

  private static boolean isFirstResponse(Server server, PollResult result) {
    return server.lastPoll() == PoolState.LastPoll.NEVER_REACHED
        && !(result instanceof PollResult.NeverReached);
  }

  private boolean hasAssignableRole(PoolState state) {
    if (!state.writesAllowed() || state.paused()) {
      return false;
    }
    int active = 0;
    for (Server n : state.servers()) {
      if (n.pending() != PoolState.Pending.NONE || !n.override().isNone()) {
        return false;
      }
      active += n.state() == ServerState.ACTIVE ? 1 : 0;
    }
    return active == 0;
  }
}
