package dev.mpp.node.mysql.server;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.CommandResultBuilder;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.CommandResult.Outcome;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.BinlogFailureReader;
import dev.mpp.node.mysql.statements.FenceStatements.FenceStatus;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Makes a server read-only by setting the flag first and killing sessions second. One session sets
 * the flag. While that statement waits, no new write can start, and a second session kills the
 * blockers. The fence is verified by reading the flag back on the second session. Thread-safe;
 * fences are serialized.
 *
 * <p>Semi-sync waiting is disabled only if the flag cannot be set otherwise, and only for commits
 * whose clients were disconnected, so they are never told that the commit succeeded.
 *
 * <p>A replica that was already read-only keeps its sessions, which are backups and reports.
 *
 * <p>A SET that is still pending at the deadline is left pending, because closing its session would
 * cancel it (MariaDB) or let it take effect at an unknown time (MySQL). The next call joins it.
 */
final class ServerFencer {
  /**
   * Killing starts after two rounds. If the server was not seen writable, the first round only
   * inspects it.
   */
  private static final long ROUND_NANOS = Duration.ofMillis(50).toNanos();

  /** No query is started with less time than this remaining. */
  private static final long MIN_ROUND_TRIP_NANOS = Duration.ofMillis(10).toNanos();

  /**
   * The interval between checks for writes that bypass the flag; long enough for a client to
   * reconnect.
   */
  private static final long BYPASS_CHECK_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

  /** The number of consecutive checks without a write that verify a fence. */
  private static final int QUIET_ROUNDS = 3;

  /** The time without a write that verifies a fence after an account has bypassed the flag. */
  private static final long BYPASS_QUIET_NANOS = Duration.ofMillis(500).toNanos();

  private static final long REFUSAL_INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

  /** How long a SET may stay pending. */
  static final Duration MAX_PENDING_TIME = Duration.ofMinutes(10);

  private static final long STOP_CHANNELS_TIMEOUT_NANOS = Duration.ofMillis(500).toNanos();

  private static final long RECORD_TIMEOUT_NANOS = Duration.ofMillis(300).toNanos();

  private static final int MAX_CHANNEL_NAMES_LENGTH = 300;

  private final ManagedServerContext context;
  private final ApplicationLoginBlocker loginBlocker;
  private final Runnable onBlocked;
  private Future<?> pendingSet = CompletableFuture.completedFuture(true);
  private volatile boolean channelStopPending;

  /**
   * The server's count of commits without an ACK before the first waiting commit was ended for
   * {@link #pendingSet}. It is valid for as long as that statement keeps clients from writing, so a
   * fence that joins the statement keeps the count, which its predecessor has since raised.
   */
  private volatile OptionalLong releasedBeforeFence = OptionalLong.empty();

  /** Whether the server was writable and no fence has killed its clients since. */
  private volatile boolean wasWritable;

  /**
   * Whether a poll saw the server writable. Cleared when its I/O thread starts, which implies that
   * some process fenced it.
   */
  private volatile boolean polledWritable;

  private volatile boolean ioThreadWasRunning;

  /** Until this time, a fence's unfinished work is retried even on a server that is not polled. */
  private volatile long retryUntilNanos;

  /**
   * The time since which every connection attempt, including polls, was refused; otherwise null.
   */
  private volatile @Nullable Long refusedSinceNanos;

  /**
   * @param onBlocked called in each round that kills the blockers of the SET; must not block
   */
  ServerFencer(
      ManagedServerContext context, ApplicationLoginBlocker loginBlocker, Runnable onBlocked) {
    this.onBlocked = onBlocked;
    this.context = context;
    this.loginBlocker = loginBlocker;
  }

  /**
   * Records whether a poll's or fence's connection was refused because nothing listens on the port.
   */
  void recordConnectResult(boolean refused) {
    if (!refused) {
      refusedSinceNanos = null;
    } else if (refusedSinceNanos == null) {
      refusedSinceNanos = context.clock.getAsLong();
    }
  }

  void onPoll(ServerFacts facts) {
    boolean started = facts.isIoThreadStarted() && !ioThreadWasRunning;
    ioThreadWasRunning = facts.isIoThreadStarted();
    polledWritable = facts.access() == ServerFacts.WriteAccess.ALL || (polledWritable && !started);
  }

  /** Records that this process promoted the server or adopted it while writable. */
  void markWritable() {
    wasWritable = true;
    releasedBeforeFence = OptionalLong.empty();
  }

  /** Returns whether the SET of an earlier fence is still running. */
  synchronized boolean isPending() {
    return !pendingSet.isDone();
  }

  /**
   * Fences the server, blocking until the result is verified or the deadline passes.
   *
   * @param startNanos when the fence was requested; the reported duration starts here
   * @param leaseReleased whether the server's site released the lease, so that one refused
   *     connection proves that the server is down
   */
  synchronized CommandResult fence(long startNanos, long deadlineNanos, boolean leaseReleased) {
    wasWritable |= polledWritable;
    polledWritable = false;
    retryUntilNanos = startNanos + Duration.ofMinutes(1).toNanos();
    CommandResult result = new Attempt(startNanos, deadlineNanos, leaseReleased).run();
    OptionalLong count = releasedBeforeFence;
    boolean fenced = result.outcome() == Outcome.FENCED;
    if (fenced || pendingSet.isDone()) {
      releasedBeforeFence = OptionalLong.empty();
    }
    if (fenced && count.isPresent()) {
      recordReleasedCommits(count.getAsLong(), deadlineNanos);
    }
    return result.withReleasedBeforeFence(count);
  }

  private void recordReleasedCommits(long count, long deadlineNanos) {
    try {
      context.fenceVerifySession.run(
          Math.min(deadlineNanos, context.clock.getAsLong() + RECORD_TIMEOUT_NANOS),
          connection -> context.fencing().recordReleasedCommits(connection, count));
    } catch (ServerCallException e) {
      // Schemas before 33 lack the procedure. The result of the fence still carries the count.
    }
  }

  /** Reads the flags first, so that no client can have committed after the returned position. */
  CommandResult readFinalPosition(Connection connection) throws SQLException {
    String query = "SELECT " + context.dialect().readOnlyExpression() + " AS read_only";
    if (ReadOnlyFlag.of(Rows.queryRow(connection, query), "read_only") != ReadOnlyFlag.ON) {
      return CommandResult.of(true, flagName() + " is off");
    }
    Optional<GtidSet> position = Optional.of(context.dialect().readExecutedGtids(connection));
    return CommandResultBuilder.builder()
        .outcome(Outcome.DONE)
        .detail(flagName() + " is on")
        .elapsedMicros(0)
        .killedBlockers("")
        .unapplied("")
        .applierActivity("")
        .executed(position)
        .build()
        .withHasUnloggedWrites(
            BinlogFailureReader.mayHaveUnloggedWrites(connection, context.dialect()));
  }

  /**
   * Returns the variable used for fencing: {@code super_read_only} on MySQL, otherwise {@code
   * read_only}.
   */
  private String flagName() {
    return context.flavor.isKnownMySql() ? "super_read_only" : "read_only";
  }

  /** Returns the pending task that sets the read-only flag, starting one if there is none. */
  private Future<?> startOrJoinSet(long reconnectUntilNanos) {
    if (pendingSet.state() == Future.State.FAILED) {
      releasedBeforeFence = OptionalLong.empty(); // Clients may have written since.
    }
    if (pendingSet.isDone()) {
      long untilNanos = context.clock.getAsLong() + MAX_PENDING_TIME.toNanos();
      FutureTask<?> task =
          new FutureTask<>(
              () ->
                  context.fenceSetSession.call(untilNanos, reconnectUntilNanos, this::setReadOnly));
      pendingSet = task;
      Thread.startVirtualThread(task);
    }
    return pendingSet;
  }

  /**
   * Makes the server read-only and records whether it had been writable.
   *
   * @return always true
   */
  private boolean setReadOnly(Connection connection) throws SQLException {
    if (!context.fencing().setReadOnly(connection)) {
      wasWritable = true;
    }
    return true;
  }

  /**
   * Stops replication from sources outside the service, such as an import. Replication writes even
   * on a read-only server and would create transactions that the next ACTIVE server lacks. A server
   * that also replicates within the service is left alone, because it would lose its relay log.
   *
   * @return a message suffix describing what was stopped; empty if nothing
   */
  String stopForeignChannels(long deadlineNanos) {
    channelStopPending = false;
    try {
      return context.fenceVerifySession.call(
          Math.min(deadlineNanos, context.clock.getAsLong() + STOP_CHANNELS_TIMEOUT_NANOS),
          this::stopForeignChannels);
    } catch (ServerCallException e) {
      channelStopPending =
          e.kind() != ServerCallException.Kind.SQL; // An SQL error would only recur.
      return "; could not confirm that replication from other sources has stopped (%s): %s"
          .formatted(channelStopPending ? "MPP will retry" : "check the server", e.getMessage());
    }
  }

  /**
   * Returns whether the last {@link #stopForeignChannels} did not complete and is worth retrying.
   */
  boolean shouldRetryChannelStop() {
    return channelStopPending
        && (context.reachable || context.clock.getAsLong() - retryUntilNanos < 0);
  }

  /**
   * Stops replication on a read-only server if only named channels are running.
   *
   * @return a message suffix that lists the stopped channels, or an empty string
   */
  private String stopForeignChannels(Connection connection) throws SQLException {
    List<ReplicationChannel> running =
        ReplicationChannel.readAll(connection, context.dialect()).stream()
            .filter(channel -> channel.isIoThreadStarted() || channel.isSqlThreadRunning())
            .toList();
    boolean foreign = !running.isEmpty() && running.stream().allMatch(ReplicationChannel::isNamed);
    // Another process may have promoted the server since.
    if (!foreign || !ReadOnlyFlag.isOn(connection)) {
      return "";
    }
    StoredProcedures.controlReplication(connection, "stop all");
    String names =
        running.stream().map(ReplicationChannel::toString).collect(Collectors.joining(", "));
    return "; stopped replication from outside sources: "
        + PlainText.sanitizeLine(names, MAX_CHANNEL_NAMES_LENGTH);
  }

  /** The state of one call to {@link #fence}. */
  private final class Attempt {
    private final long startNanos;
    private final long deadlineNanos;
    private final boolean leaseReleased;
    private final long promotingSessionId = context.deadManLock.promotingSessionId();
    private long firstRefusalNanos;
    private long killedCount;
    private int missingSetCount;
    private boolean releasedWaitingCommits;

    /** Sessions with higher IDs connected while the SET was pending and have written nothing. */
    private long lastPreFenceSessionId = Long.MAX_VALUE;

    private String problem = "";
    private String loginBlockDetail = "";

    /** The time from the start until the flag was verified or the last write was seen. */
    private long fencedAfterMicros;

    private String bypassSuspects = "";
    private boolean bypassDetected;

    Attempt(long startNanos, long deadlineNanos, boolean leaseReleased) {
      this.startNanos = startNanos;
      this.deadlineNanos = deadlineNanos;
      this.leaseReleased = leaseReleased;
    }

    /**
     * Sets the server read-only and kills the client sessions that delay this, until a second
     * session verifies the fence or the deadline passes.
     */
    CommandResult run() {
      long killFromNanos = context.clock.getAsLong() + (wasWritable ? 2 : 1) * ROUND_NANOS;
      loginBlockDetail = loginBlocker.blockBeforeReadOnly(deadlineNanos);
      Future<?> setTask = startOrJoinSet(deadlineNanos);
      FenceStatus last = null;
      boolean writesBlocked = false;
      while (true) {
        await(setTask, Math.min(killFromNanos, deadlineNanos - MIN_ROUND_TRIP_NANOS));
        boolean kill =
            wasWritable && !setTask.isDone() && context.clock.getAsLong() >= killFromNanos;
        if (kill) {
          onBlocked.run();
        }
        long roundStartNanos = context.clock.getAsLong();
        // The process list is no snapshot, so writes must have been blocked before it is read.
        boolean writesWereBlocked = writesBlocked;
        FenceStatus status = inspect(kill || promotingSessionId != 0);
        writesBlocked = status != null && status.setBlocksWrites();
        if (status != null) {
          last = status;
          killedCount += status.killedCount();
          if (releasedBeforeFence.isEmpty()) {
            releasedBeforeFence = status.releasedBeforeKill();
          }
          lastPreFenceSessionId =
              kill
                  ? Math.min(lastPreFenceSessionId, status.newestSessionId())
                  : lastPreFenceSessionId;
          if (status.readOnly() && !status.promotingSessionAlive()) {
            return completeFence(status);
          }
          wasWritable = true;
        }
        boolean setIsWaiting = last != null && last.setPending() && !setTask.isDone();
        lastPreFenceSessionId = setIsWaiting ? lastPreFenceSessionId : Long.MAX_VALUE;
        if (setTask.state() == Future.State.FAILED) {
          CommandResult down = checkDownAfterFailedSet(setTask, status != null);
          if (down != null) {
            return down;
          }
          writesBlocked = false;
          setTask = startOrJoinSet(deadlineNanos);
        } else if (setTask.isDone()) {
          pause(ROUND_NANOS / 5);
          writesBlocked = false;
          setTask = startOrJoinSet(deadlineNanos);
        } else if (status != null && !status.setPending() && kill && ++missingSetCount % 4 == 0) {
          // The server does not show the SET, so its connection is dead.
          context.fenceSetSession.disconnect();
        } else if (status == null) {
          pause(ROUND_NANOS / 5);
        } else if (status.orphanedAckWaiters() > 0
            && status.setPending()
            && writesWereBlocked
            && status.liveClients() == 0
            && !releasedWaitingCommits) {
          releasedWaitingCommits = true;
          if (releasedBeforeFence.isEmpty()) {
            releasedBeforeFence = readReleasedCommits(deadlineNanos - MIN_ROUND_TRIP_NANOS);
          }
          setSemiSyncWaiting(false, deadlineNanos - MIN_ROUND_TRIP_NANOS);
        }
        if (context.clock.getAsLong() >= deadlineNanos - MIN_ROUND_TRIP_NANOS) {
          // The deadline may have cut the last check short.
          return resultAtDeadline(status != null || setIsWaiting ? last : null);
        }
        killFromNanos = Math.max(killFromNanos, roundStartNanos + ROUND_NANOS);
      }
    }

    /**
     * Returns whether the SET is pending and all older client sessions are gone. Clients that
     * reconnect queue behind the SET.
     */
    private boolean isQuiesced(FenceStatus status) {
      return status.setPending()
          && (status.liveClients() == 0 || status.oldestClientId() > lastPreFenceSessionId);
    }

    /**
     * Returns QUIESCED or FAILED for a fence that was not verified in time, and restores semi-sync
     * waiting if it was disabled.
     */
    private CommandResult resultAtDeadline(@Nullable FenceStatus last) {
      if (releasedWaitingCommits) {
        setSemiSyncWaiting(true, context.clock.getAsLong() + Duration.ofMillis(300).toNanos());
      }
      String blockers =
          last == null || last.clientNames().isEmpty() ? "" : ": " + last.clientNames();
      if (last != null && isQuiesced(last)) {
        if (context.commitsStalled && releasedBeforeFence.isEmpty()) {
          // The killed commits raise the count when the disk recovers, but reach no client.
          releasedBeforeFence = readReleasedCommits(context.clock.getAsLong() + 6 * ROUND_NANOS);
        }
        return result(
            Outcome.QUIESCED, flagName() + " is pending, every client was killed" + blockers);
      }
      if (last == null || !last.setPending()) {
        // The SET was not seen on the server and must not arrive there later.
        context.fenceSetSession.disconnect();
      }
      return result(
          Outcome.FAILED,
          last == null
              ? (problem.isEmpty() ? "the server did not answer" : problem)
              : flagName()
                  + " is off, "
                  + last.liveClients()
                  + " client sessions still connected"
                  + blockers);
    }

    /**
     * Returns DOWN if the server is proven down, or null after a pause to retry. DOWN needs two
     * refused connections, so that a server whose port just closed has finished its last commit.
     * The first may come from a poll if only refusals followed.
     *
     * @param serverResponds whether an existing session still works, in which case client sessions
     *     do too
     */
    private @Nullable CommandResult checkDownAfterFailedSet(
        Future<?> setTask, boolean serverResponds) {
      ServerCallException e = ServerCallException.of(setTask.exceptionNow());
      problem = e.getMessage();
      if (serverResponds || e.kind() != ServerCallException.Kind.REFUSED) {
        recordConnectResult(false);
        firstRefusalNanos = 0;
        pause(ROUND_NANOS / 5);
        return null;
      }
      long nowNanos = context.clock.getAsLong();
      if (firstRefusalNanos == 0) {
        Long sinceNanos = refusedSinceNanos;
        firstRefusalNanos = sinceNanos == null ? nowNanos : sinceNanos;
      }
      if (leaseReleased || nowNanos - firstRefusalNanos >= REFUSAL_INTERVAL_NANOS) {
        return result(Outcome.DOWN, "nothing is listening at the address");
      }
      pause(firstRefusalNanos + REFUSAL_INTERVAL_NANOS - nowNanos);
      return null;
    }

    /**
     * Kills the remaining clients once the flag is set. On MariaDB, where accounts can bypass the
     * flag, clients get time to reconnect, and the fence fails if writes continue.
     */
    private CommandResult completeFence(FenceStatus first) {
      fencedAfterMicros = elapsedMicros();
      String postFenceDetail = loginBlocker.blockAfterReadOnly(deadlineNanos);
      boolean watchForBypass = context.dialect().mariaDb();
      if (isReplicaWithOnlyReaders(first)) {
        String detail =
            flagName() + "=1 was already set; the server is a replica, so its sessions were kept";
        return CommandResult.of(
            Outcome.FENCED,
            fencedAfterMicros,
            detail + asSuffix(loginBlockDetail) + asSuffix(postFenceDetail));
      }
      wasWritable = true;
      FenceStatus last = first;
      int quietRounds = 0;
      while (quietRounds < QUIET_ROUNDS
          && context.clock.getAsLong() < deadlineNanos - MIN_ROUND_TRIP_NANOS) {
        FenceStatus status = inspect(true);
        if (status == null) {
          break;
        }
        killedCount += status.killedCount();
        quietRounds++;
        if (!status.localGtids().equals(last.localGtids())) {
          quietRounds = 0;
          fencedAfterMicros = elapsedMicros();
        }
        last = status;
        if (watchForBypass ? killedCount == 0 : status.liveClients() == 0 && quietRounds > 0) {
          break;
        }
        if (watchForBypass) {
          pause(BYPASS_CHECK_INTERVAL_NANOS);
          FenceStatus recheck = inspect(false);
          bypassSuspects =
              recheck == null || recheck.clientNames().isEmpty()
                  ? bypassSuspects
                  : recheck.clientNames();
          bypassDetected |= recheck != null && !recheck.localGtids().equals(first.localGtids());
        }
      }
      bypassDetected |= !last.localGtids().equals(first.localGtids());
      if (bypassDetected
          && (watchForBypass ? !awaitWritesStop(last.localGtids()) : quietRounds == 0)) {
        return result(
            Outcome.FAILED,
            "%s=1 does not stop %s: revoke READ ONLY ADMIN from the account"
                .formatted(flagName(), bypassSuspects.isEmpty() ? "somebody" : bypassSuspects));
      }
      wasWritable = quietRounds == 0; // No check succeeded in killing the clients.
      String detail =
          "%s=1 verified; %d sessions killed".formatted(flagName(), killedCount)
              + (last.liveClients() == 0 ? "" : ", " + last.liveClients() + " still connected")
              + (releasedWaitingCommits
                  ? "; unacknowledged commits of killed sessions are in the binary log"
                  : "");
      return CommandResult.of(
          Outcome.FENCED,
          fencedAfterMicros,
          detail
              + asSuffix(loginBlockDetail)
              + asSuffix(postFenceDetail)
              + asSuffix(describeLeftovers()));
    }

    /**
     * Returns whether the server was already read-only, is replicating, and has clients that write
     * nothing during a short observation.
     */
    private boolean isReplicaWithOnlyReaders(FenceStatus first) {
      if (wasWritable || promotingSessionId != 0 || first.liveClients() == 0) {
        return false;
      }
      // The SET task updates wasWritable.
      await(pendingSet, Math.min(deadlineNanos, context.clock.getAsLong() + ROUND_NANOS));
      try {
        long nowNanos = context.clock.getAsLong();
        // Leave the remaining time for killing the clients.
        long untilNanos = nowNanos + (deadlineNanos - nowNanos) / 3;
        if (wasWritable
            || context
                .fenceVerifySession
                .call(
                    untilNanos,
                    connection -> ReplicationChannel.readDefault(connection, context.dialect()))
                .filter(ReplicationChannel::isIoThreadStarted)
                .isEmpty()) {
          return false;
        }
      } catch (ServerCallException e) {
        return false;
      }
      pause(QUIET_ROUNDS * BYPASS_CHECK_INTERVAL_NANOS);
      FenceStatus recheck = inspect(false);
      bypassDetected = recheck != null && !recheck.localGtids().equals(first.localGtids());
      return recheck != null && recheck.readOnly() && !bypassDetected;
    }

    /**
     * Returns whether writes that bypass the flag stop before the deadline. A few quiet checks
     * prove nothing, because clients may be reconnecting and killing them would hide them. Sessions
     * are therefore killed only after a write is seen.
     */
    private boolean awaitWritesStop(String position) {
      String last = position;
      long sinceNanos = context.clock.getAsLong();
      boolean wrote = false;
      while (context.clock.getAsLong() < deadlineNanos - MIN_ROUND_TRIP_NANOS) {
        long queriedAtNanos = context.clock.getAsLong();
        FenceStatus status = inspect(wrote);
        if (status == null) {
          return false;
        }
        killedCount += status.killedCount();
        bypassSuspects =
            wrote || status.clientNames().isEmpty() ? bypassSuspects : status.clientNames();
        wrote = !status.localGtids().equals(last);
        last = status.localGtids();
        if (wrote) {
          sinceNanos = context.clock.getAsLong();
          fencedAfterMicros = elapsedMicros();
        } else if (queriedAtNanos - sinceNanos >= BYPASS_QUIET_NANOS) {
          return true;
        } else {
          pause(BYPASS_CHECK_INTERVAL_NANOS);
        }
      }
      return false;
    }

    /** Returns the text preceded by a semicolon, or an empty string if the text is empty. */
    private static String asSuffix(String text) {
      return text.isEmpty() ? "" : "; " + text;
    }

    private long elapsedMicros() {
      return (context.clock.getAsLong() - startNanos) / 1000;
    }

    /**
     * Describes what could still write despite the fence, or returns an empty string if that cannot
     * be read.
     */
    private String describeLeftovers() {
      try {
        return context.fenceVerifySession.call(
            deadlineNanos, connection -> context.fencing().describeRemainingWriters(connection));
      } catch (ServerCallException e) {
        return "";
      }
    }

    /**
     * Returns the server's count of commits completed without a semi-sync ACK, or empty if it
     * cannot be read.
     */
    private OptionalLong readReleasedCommits(long untilNanos) {
      try {
        return context.fenceVerifySession.call(
            untilNanos, connection -> context.fencing().releasedCommits(connection));
      } catch (ServerCallException e) {
        return OptionalLong.empty(); // The loss report then says "unknown".
      }
    }

    /**
     * Enables or disables waiting for semi-sync ACKs, recording a failure instead of throwing it.
     *
     * @param untilNanos the deadline for the statement
     */
    private void setSemiSyncWaiting(boolean waitForAcks, long untilNanos) {
      try {
        context.fenceVerifySession.run(
            untilNanos,
            connection -> context.fencing().setSemiSyncWaiting(connection, waitForAcks));
      } catch (ServerCallException e) {
        problem = e.getMessage();
      }
    }

    private CommandResult result(Outcome outcome, String detail) {
      return CommandResult.of(
          outcome, elapsedMicros(), detail + "; " + killedCount + " sessions killed");
    }

    /**
     * Waits until the task that sets the server read-only ends or the deadline passes, ignoring the
     * task's outcome.
     */
    private void await(Future<?> setTask, long untilNanos) {
      try {
        setTask.get(Math.max(0, untilNanos - context.clock.getAsLong()), TimeUnit.NANOSECONDS);
      } catch (ExecutionException | TimeoutException e) {
        // The caller inspects the future's state.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    /** Sleeps for the given time, but not beyond the fence's deadline. */
    private void pause(long nanos) {
      LockSupport.parkNanos(
          this, Math.max(0, Math.min(nanos, deadlineNanos - context.clock.getAsLong())));
    }

    /**
     * Reads the fence status on the second session and optionally kills clients. Returns null on
     * failure.
     */
    private @Nullable FenceStatus inspect(boolean kill) {
      try {
        return context.fenceVerifySession.call(
            deadlineNanos,
            connection -> {
              var sessions =
                  context.managerSessions(
                      context.fenceSetSession.connectionId(), promotingSessionId);
              return context.commitsStalled
                  ? context.fencing().inspectStalled(connection, sessions, kill)
                  : context.fencing().inspect(connection, sessions, kill);
            });
      } catch (ServerCallException e) {
        problem = e.getMessage();
        return null;
      }
    }
  }
}
