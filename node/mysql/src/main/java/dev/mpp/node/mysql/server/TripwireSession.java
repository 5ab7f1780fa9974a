package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.sql.CommitDiagnostics;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a long-running query open on its own thread to detect two things.
 *
 * <p><b>Server death.</b> The kernel breaks the connection, which is noticed within milliseconds.
 * The session connects only after a successful poll, so it adds no load to a stalled server. Only a
 * broken connection is reported; after a timeout the session reconnects silently.
 *
 * <p><b>Dead-man runs.</b> Each run of the event ends the query with {@code KILL QUERY}, unless it
 * could not have fenced because of a missing privilege or a lock on {@code mpp.armed}. Runs are
 * timed with this process's monotonic clock, not the server's. An event that sleeps because the
 * server's clock was set back is woken.
 */
final class TripwireSession {
  private static final Logger log = LoggerFactory.getLogger(TripwireSession.class);
  private static final int SLEEP_SECONDS = 60;
  private static final int READ_TIMEOUT_MILLIS = (SLEEP_SECONDS + 15) * 1000;
  private static final String SLEEP_SQL =
      "DO SLEEP(" + SLEEP_SECONDS + ") /* until mpp.dead_man runs */";

  /**
   * The time without a run after which the dead-man switch counts as stopped. It runs every second,
   * but may be late under load.
   */
  private static final long DEAD_MAN_SILENCE_NANOS = Duration.ofSeconds(5).toNanos();

  private static final String SCHEDULER_STATE_QUERY =
      "SELECT STATE AS state FROM information_schema.PROCESSLIST WHERE USER = 'event_scheduler'"
          + " AND COMMAND = 'Daemon'";

  private static final String SCHEDULER_BLOCKED_MESSAGE =
      "another session, such as a backup, holds a lock that the event scheduler"
          + " needs; the event resumes when the lock is released";

  private final ManagedServerContext context;
  private final Semaphore reconnectPermits = new Semaphore(0);
  private volatile Runnable listener = () -> {};
  private volatile OptionalLong lastRunNanos = OptionalLong.empty();
  private volatile long connectedAtNanos;

  /** Whether the session was opened or saw a run since it was last suspected to be dead. */
  private volatile boolean sessionConfirmed;

  /** Whether the server may have restarted since the last observed run. */
  private volatile boolean mayHaveRestarted;

  private final AtomicBoolean waking = new AtomicBoolean();
  private final AtomicReference<String> journalNote = new AtomicReference<>("");
  private boolean deadManRuns;

  /** Whether the last poll found no lock that would explain missing runs. */
  private boolean silenceUnexplained;

  private long polledAtNanos;
  private long writableSinceNanos;
  private boolean writable;
  private long wokenAtNanos;
  private boolean warned;

  TripwireSession(ManagedServerContext context) {
    this.context = context;
    this.wokenAtNanos = context.clock.getAsLong();
    context.registerThread(context.connector.threadBuilder("tripwire"), this::run);
  }

  void setConnectionLostListener(Runnable listener) {
    this.listener = listener;
  }

  /** Lets a broken session reconnect. Called after a successful poll. */
  void allowReconnect() {
    if (context.tripwireSession.get() == null && reconnectPermits.availablePermits() == 0) {
      reconnectPermits.release();
    }
  }

  /**
   * Keeps a session open that observes the dead-man event, until closed. When the connection is
   * lost, rechecks the dead-man lock and notifies the listener.
   */
  private void run() {
    while (!context.closed) {
      try {
        reconnectPermits.acquire();
        context.loginLimiter.runReserveLogin(this::connect);
        listenForDeadManRuns();
      } catch (ServerCallException e) {
        boolean wasConnected = context.tripwireSession.get() != null;
        context.tripwireSession.disconnect();
        if (wasConnected) {
          context.deadManLock
              .checkNow(); // Check the lock first, even if only this session was killed.
        }
        if (wasConnected && !context.closed && e.kind() == ServerCallException.Kind.LOST) {
          listener.run();
        }
      } catch (InterruptedException e) {
        break;
      }
    }
    context.tripwireSession.disconnect();
  }

  private void connect() throws ServerCallException {
    JdbcSession session =
        context.connector.connect(READ_TIMEOUT_MILLIS, dialect -> ", long_query_time = 31536000");
    connectedAtNanos = context.clock.getAsLong();
    sessionConfirmed = true;
    context.tripwireSession.set(session);
  }

  /** Returns whether the session has been open long enough to have seen a run. */
  private boolean hasListenedLongEnough() {
    return context.tripwireSession.get() != null
        && context.clock.getAsLong() - connectedAtNanos > DEAD_MAN_SILENCE_NANOS / 2;
  }

  /**
   * Repeats the query and records each interruption by KILL QUERY as a run. Ends with an exception
   * when the connection fails.
   */
  private void listenForDeadManRuns() throws ServerCallException {
    JdbcSession session = context.tripwireSession.get();
    while (session != null) {
      long startNanos = context.clock.getAsLong();
      try (Statement statement = session.connection().createStatement()) {
        statement.execute(SLEEP_SQL);
      } catch (Exception e) {
        ServerCallException problem = ServerCallException.of(e);
        if (problem.kind() != ServerCallException.Kind.SQL) {
          throw problem;
        }
      }
      long nowNanos = context.clock.getAsLong();
      if (nowNanos - startNanos < (SLEEP_SECONDS - 1) * 1_000_000_000L) {
        lastRunNanos = OptionalLong.of(nowNanos);
        sessionConfirmed = true;
        mayHaveRestarted = false;
      }
    }
  }

  /**
   * Returns the monotonic time of the last run, or empty before the first. Assumes the current time
   * while the session is missing or too new to know.
   */
  private OptionalLong assumedLastRunNanos() {
    OptionalLong lastRun = lastRunNanos;
    return !hasListenedLongEnough() && lastRun.isPresent()
        ? OptionalLong.of(context.clock.getAsLong())
        : lastRun;
  }

  /** Returns and clears the pending journal note; empty if there is none. */
  String takeJournalNote() {
    return journalNote.getAndSet("");
  }

  /**
   * Updates polled facts with whether the dead-man switch really runs, and wakes it if not. Called
   * only by polls, one at a time.
   *
   * @param nowNanos the monotonic start time of the poll
   * @param newSession whether the poll has reconnected, so that the server may have restarted
   */
  ServerFacts withDeadManStatus(
      Connection connection, ServerFacts facts, long nowNanos, boolean newSession)
      throws SQLException {
    if (newSession) {
      sessionConfirmed = false;
      silenceUnexplained = true;
      mayHaveRestarted |= context.tripwireSession.get() == null;
    }
    if (!sessionConfirmed && context.flavor.isKnownMySql() && facts.isReadOnly()) {
      discardSession(); // No run will occur to show whether the session is alive.
    }
    boolean paused =
        nowNanos - polledAtNanos
            > DEAD_MAN_SILENCE_NANOS / 2; // This process may have been suspended.
    polledAtNanos = nowNanos;
    if (!facts.isReadOnly() && !writable) {
      writableSinceNanos = nowNanos;
    }
    writable = !facts.isReadOnly();
    if (!facts.deadManWorking()) {
      return facts;
    }
    OptionalLong lastRun = assumedLastRunNanos();
    // MySQL's scheduler sleeps while super_read_only is on, and takes a moment to wake.
    boolean schedulerAsleep =
        context.flavor.isKnownMySql()
            && (facts.isReadOnly() || nowNanos - writableSinceNanos < DEAD_MAN_SILENCE_NANOS);
    boolean ranRecently =
        lastRun.isPresent() && nowNanos - lastRun.getAsLong() < DEAD_MAN_SILENCE_NANOS;
    // A run from before a possible restart keeps a writable server writable, but does not permit a
    // promotion.
    if (schedulerAsleep || (ranRecently && (!mayHaveRestarted || (deadManRuns && writable)))) {
      deadManRuns = true;
      silenceUnexplained = false;
      // After a step back, MySQL's last run repeats. It can fence, but renews no failsafe permit.
      if (schedulerAsleep || !context.flavor.poller().isDeadManPostponed()) {
        warned = false;
      } else if (tryBeginWaking(nowNanos)) {
        Thread.ofVirtual().name("dead-man-wake").start(() -> wakeDeadMan(true));
      }
    } else if (lastRun.isEmpty() || !paused || (newSession && facts.isReadOnly())) {
      // A switch that has never been seen to run does not count, and is woken too.
      boolean schedulerBlocked =
          lastRun.isPresent() && facts.isReadOnly() && isSchedulerBlocked(connection);
      // Between two attempts, the scheduler briefly shows no lock wait.
      deadManRuns = schedulerBlocked || (deadManRuns && facts.isReadOnly() && !silenceUnexplained);
      silenceUnexplained = !schedulerBlocked;
      if (!deadManRuns && tryBeginWaking(nowNanos)) {
        if (!sessionConfirmed) {
          discardSession();
        }
        sessionConfirmed = false; // If waking does not help, the session itself may be dead.
        boolean silenceObserved =
            hasListenedLongEnough(); // False for a server that has just started.
        Thread.ofVirtual().name("dead-man-wake").start(() -> wakeDeadMan(silenceObserved));
      }
    }
    return facts.withDeadManWorking(deadManRuns);
  }

  /** Returns whether the caller must now start {@link #wakeDeadMan}. */
  private boolean tryBeginWaking(long nowNanos) {
    // Rescheduling needs the disk, and would only add a blocked session during a stall.
    if (context.commitsStalled
        || nowNanos - wokenAtNanos < DEAD_MAN_SILENCE_NANOS
        || !waking.compareAndSet(false, true)) {
      return false;
    }
    wokenAtNanos = nowNanos;
    return true;
  }

  /**
   * Forces a reconnect. A host that lost power closes no connections, so the session may be
   * silently dead.
   */
  private void discardSession() {
    context.tripwireSession.disconnect();
    mayHaveRestarted = true;
  }

  /**
   * Returns whether the scheduler waits for a lock. MariaDB records each run in a table and so
   * waits behind a backup's {@code FLUSH TABLES WITH READ LOCK}. A promotion would kill the lock's
   * holder.
   */
  private static boolean isSchedulerBlocked(Connection connection) throws SQLException {
    return CommitDiagnostics.isWaitingForLock(
        Rows.text(Rows.queryRow(connection, SCHEDULER_STATE_QUERY), "state"));
  }

  /**
   * Reschedules the server's dead-man event, and warns if that fails.
   *
   * @param silenceObserved whether the event was seen not to run, in which case success is also
   *     logged
   */
  private void wakeDeadMan(boolean silenceObserved) {
    String subject = "its dead-man switch (event mpp.dead_man) ";
    try {
      context.adminSession.callWithin(
          Duration.ofNanos(DEAD_MAN_SILENCE_NANOS),
          connection ->
              Rows.withShortLockWait(
                  connection, () -> Rows.query(connection, "CALL mpp.reschedule_dead_man()")));
      if (silenceObserved) {
        warnOnce(
            subject
                + "had not run for 5 s and was restarted. Check for a full disk or a clock"
                + " that was set back; configure chrony or ntpd to slew the clock");
      }
    } catch (ServerCallException e) {
      String reason =
          ServerError.LOCK_WAIT_TIMEOUT.matches(e.errorCode())
              ? SCHEDULER_BLOCKED_MESSAGE
              : e.getMessage();
      warnOnce(subject + "has not run for 5 s and cannot be restarted: " + reason);
    } finally {
      waking.set(false);
    }
  }

  /** Logs and journals the message, at most once until the dead-man switch runs again. */
  private void warnOnce(String message) {
    if (!warned) {
      warned = true;
      log.warn("{}", message);
      journalNote.set(message);
    }
  }
}
