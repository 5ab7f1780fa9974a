package dev.mpp.core.pool;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import java.util.Map;
import java.util.Optional;

/** An input to the pool rules. */
public sealed interface PoolEvent {

  /** The poll results of one cycle, for all servers or for the one just polled. */
  record Polled(Map<ServerAddress, PollResult> results) implements PoolEvent {
    public Polled {
      results = Map.copyOf(results);
    }
  }

  /**
   * Sets whether the pool may have an ACTIVE server, which requires a recently renewed lease and a
   * pool that is not FAIL. Withdrawing the permission fences every ACTIVE server immediately.
   */
  record WritePermission(boolean allowed, String reason) implements PoolEvent {}

  /** A requested promotion has completed, and the server is verified writable. */
  record Promoted(ServerAddress server) implements PoolEvent {}

  /**
   * A server that was writable before MPP managed it becomes ACTIVE unchanged. No other server may
   * be writable.
   */
  record Adopted(ServerAddress server) implements PoolEvent {}

  /** A requested promotion has failed, and the server is still fenced. */
  record PromotionFailed(ServerAddress server, String error) implements PoolEvent {}

  /** A requested fence is verified, or the dead-man switch must have fenced the server by now. */
  record Fenced(ServerAddress server, String detail) implements PoolEvent {}

  /**
   * A failed server has passed its hold-down without a failed poll, and its data is proven clean.
   */
  record ProvenClean(ServerAddress server, String proof) implements PoolEvent {}

  /** A pool that was FAIL may serve again, and its servers are re-evaluated. */
  record PoolRecovered(String proof) implements PoolEvent {}

  /**
   * Pauses or resumes the pool. While it is paused, no other server is promoted and servers step
   * down only for safety. The ACTIVE server keeps its role regardless of its polls and regains it
   * after a fence.
   *
   * @param roleHolder the server that keeps the role during the pause, possibly at another site; if
   *     empty, the pool derives that server from its own state
   */
  record Paused(boolean paused, Optional<ServerAddress> roleHolder) implements PoolEvent {
    public Paused(boolean paused) {
      this(paused, Optional.empty());
    }
  }

  /** An operator runs {@code mpp recover} for one server. */
  record Recover(ServerAddress server) implements PoolEvent {}

  /** An operator runs {@code mpp recover --pool}. */
  record RecoverPool() implements PoolEvent {}

  /** An operator makes a server ACTIVE, by default the PRIMARY. */
  record Activate(Optional<ServerAddress> server) implements PoolEvent {}

  /** An operator replaces the server's override. {@link ServerOverride#NONE} removes it. */
  record SetOverride(ServerAddress server, ServerOverride override) implements PoolEvent {}
}
