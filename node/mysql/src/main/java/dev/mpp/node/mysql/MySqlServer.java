package dev.mpp.node.mysql;

import dev.mpp.core.Buildable;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteEvent.ChangeDone;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;

/**
 * MPP's handle on one MySQL or MariaDB server. Methods block the calling (virtual) thread for at
 * most the stated time. Server failures are reported in results and never thrown.
 */
public interface MySqlServer extends AutoCloseable {
  ServerAddress address();

  /** Polls the server over the persistent connection, within the configured poll timeout. */
  PollResult poll();

  /** Result of {@link #poll}. */
  sealed interface PollResult {
    /**
     * A successful poll.
     *
     * @param repairNote what MPP repaired on the server since the last poll, for the journal; empty
     *     if nothing
     */
    record Answered(ServerFacts facts, String repairNote) implements PollResult {
      public Answered(ServerFacts facts) {
        this(facts, "");
      }
    }

    /**
     * A failed poll.
     *
     * @param error the message for operators; starts with the failure's standard wording or is more
     *     specific
     */
    record ConnectFailed(PollFailure failure, String error) implements PollResult {}
  }

  /** Returns whether the dead-man lock is wanted but lost or about to time out. Never blocks. */
  default boolean isDeadManLockOverdue() {
    return false;
  }

  /** Executes the command, or reports why it failed, within the timeout. */
  CommandResult execute(ServerCommand command, Duration timeout);

  /**
   * Registers a command without blocking and returns a task that executes it, for use on another
   * thread. Commands take precedence in the order of these calls, regardless of which task runs
   * first.
   */
  default Supplier<CommandResult> sequenceCommand(ServerCommand command, Duration timeout) {
    return () -> execute(command, timeout);
  }

  /**
   * The result of a command.
   *
   * @param detail one sentence for operators, such as what failed or which sessions were killed
   * @param elapsedMicros the time from the start to the verified result
   * @param killedBlockers the sessions killed because their locks blocked the command; empty if
   *     none
   * @param executed for {@link ServerCommand.PreparePromotion}, the GTID set after the SQL thread
   *     stopped; see also {@link ServerCommand.ReadFinalPosition}
   * @param unapplied the transactions received but not applied at the timeout; empty if none
   * @param applierActivity what the SQL thread is still working on, in which case a retry may
   *     succeed; otherwise empty
   * @param releasedBeforeFence for a fence, the count of commits without an ACK before the fence
   *     ended the waiting commits; empty if it ended none
   * @param hasUnloggedWrites see {@link ServerCommand.ReadFinalPosition}
   * @param restart for {@link ServerCommand.PreparePromotion}, where a MariaDB server restarted, if
   *     it was the last writer then and has not been promoted since
   */
  @Buildable
  record CommandResult(
      Outcome outcome,
      String detail,
      long elapsedMicros,
      String killedBlockers,
      Optional<GtidSet> executed,
      String unapplied,
      String applierActivity,
      @Initializer(source = OptionalLong.class, value = "empty") OptionalLong releasedBeforeFence,
      @Initializer(source = Buildable.class, value = "FALSE") boolean hasUnloggedWrites,
      Optional<RestartPosition> restart)
      implements CommandResultBuilder.With {

    /** Translates the outcome of a fence command for the controller. */
    public FenceOutcome fenceOutcome() {
      return switch (outcome) {
        case DONE, FENCED -> FenceOutcome.FENCED;
        case QUIESCED -> FenceOutcome.QUIESCED;
        case DOWN -> FenceOutcome.DOWN;
        case FAILED, LOCK_CONFLICT -> FenceOutcome.FAILED;
      };
    }

    /**
     * Translates the outcome of a replication, semi-sync or adoption command for the controller.
     */
    public ChangeDone.Result changeResult() {
      if (outcome == Outcome.LOCK_CONFLICT) {
        return ChangeDone.Result.LOCK_CONFLICT;
      }
      return isOk() ? ChangeDone.Result.SUCCEEDED : ChangeDone.Result.FAILED;
    }

    public enum Outcome {
      DONE,
      /** The read-only flags were read back, so no client can write. */
      FENCED,
      /**
       * Setting the flag is pending and all earlier client sessions were killed, so nothing can
       * commit.
       */
      QUIESCED,
      /** Nothing listens at the address. The server will restart read-only. */
      DOWN,
      /** An adoption failed because another session holds the dead-man lock. */
      LOCK_CONFLICT,
      /** The command failed or could not be verified. */
      FAILED
    }

    public static CommandResult of(Outcome outcome, long elapsedMicros, String detail) {
      return CommandResultBuilder.builder()
          .outcome(outcome)
          .detail(detail)
          .elapsedMicros(elapsedMicros)
          .killedBlockers("")
          .unapplied("")
          .applierActivity("")
          .build();
    }

    /**
     * Returns a DONE result if {@code ok} is true, otherwise a FAILED result, with no elapsed time.
     */
    public static CommandResult of(boolean ok, String detail) {
      return of(ok ? Outcome.DONE : Outcome.FAILED, 0, detail);
    }

    /** Returns a failure with the problem as its detail, or a success if the problem is empty. */
    public static CommandResult failedIfProblem(String problem, String successDetail) {
      return of(problem.isEmpty(), problem.isEmpty() ? successDetail : problem);
    }

    /** Returns whether the command succeeded. For a fence this means that no client can write. */
    public boolean isOk() {
      return outcome != Outcome.FAILED && outcome != Outcome.LOCK_CONFLICT;
    }
  }

  /**
   * Kills idle sessions of accounts with write privileges on a read-only server, so that connection
   * pools reconnect to the ACTIVE server. Replication, MPP, read-only accounts, open transactions
   * and Unix socket connections are spared.
   *
   * @param maxSessionId newer sessions are spared; 0 includes all current sessions
   */
  default SessionKillResult killIdleClientSessions(long maxSessionId, Duration timeout) {
    return new SessionKillResult(false, maxSessionId, 0, 0, "MPP does not manage this server");
  }

  /**
   * The result of {@link #killIdleClientSessions}.
   *
   * @param ok whether the server was read-only throughout
   * @param maxSessionId the value to pass in the next call for the same clients
   * @param busyCount the sessions spared because they were not idle
   */
  record SessionKillResult(
      boolean ok, long maxSessionId, long killedCount, long busyCount, String detail) {}

  /**
   * Returns the {@link GtidSet#progress} of the server's executed transactions; empty on failure.
   * Blocks for at most the poll timeout.
   */
  default OptionalLong readCommitCount() {
    return OptionalLong.empty();
  }

  /**
   * Delays the commits of a writable server for the next three to five seconds, or restores the
   * operator's settings if the delay is zero. The following polls report the pacing, or why it
   * could not be set. Blocks for at most the poll timeout.
   *
   * @return whether the server has carried out the request
   */
  default boolean paceCommits(CommitPacing pacing) {
    return false;
  }

  /**
   * Returns sentences that say what happens to the application's scheduled events if another server
   * becomes ACTIVE; empty if no events are known. Never blocks.
   */
  default List<String> describeEventsAfterFailover() {
    return List.of();
  }

  /**
   * Returns the users with which this server logs in to its source, both now and once MPP has
   * configured replication; empty if unknown.
   */
  default Set<String> sourceAccounts(Duration timeout) {
    return Set.of();
  }

  /**
   * Sets the listener that runs as soon as the server drops MPP's monitoring connection, as when it
   * is killed or shut down. Call once.
   */
  default void onConnectionLost(Runnable listener) {}

  /**
   * Allows the dead-man lock to be held and refreshed until the deadline, on the injected monotonic
   * clock. After that, refreshing stops and the server's dead-man event fences the server. Never
   * blocks.
   */
  default void holdDeadManUntil(long deadlineNanos) {}

  /**
   * Like {@link #holdDeadManUntil}, but kills another session of MPP's account that holds the lock.
   * Only for the successor of the process that held it. The server stays writable throughout.
   *
   * @param adoption used to re-arm the dead-man switch if the schema is dropped
   */
  default void takeDeadManUntil(long deadlineNanos, ServerCommand.Adopt adoption) {
    holdDeadManUntil(deadlineNanos);
  }

  /**
   * Releases the dead-man lock immediately, which also abandons a promotion. Blocks for at most the
   * poll timeout.
   */
  default void releaseDeadManLock() {}

  /**
   * Switches between managing and only observing the server. An unmanaged server is released in its
   * current state and accepts only polls. Never blocks.
   */
  default void setManaged(boolean managed) {}

  @Override
  void close();
}
