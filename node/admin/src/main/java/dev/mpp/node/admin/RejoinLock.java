package dev.mpp.node.admin;

import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * The named lock that allows one repair of a server at a time, whichever host runs it. An
 * operator's rejoin waits for an automatic one. Any other holder causes a refusal, because it may
 * be waiting at a prompt. Thread-safe.
 *
 * <p>The lock has a session of its own, which a thread keeps alive. If the holder's host fails, the
 * server therefore releases the lock within {@link #IDLE_TIMEOUT}. A fence can kill the session, so
 * callers {@link #renew} the lock before a change.
 */
public final class RejoinLock implements AutoCloseable {
  private static final String NAME = "mpp_rejoin";

  /** Automatic rejoin takes this lock first, in the same session. */
  private static final String AUTOMATIC_MARKER = "mpp_automatic_rejoin";

  private static final String HOLDER_QUERY =
      "SELECT IS_USED_LOCK('%s') AS holder, IS_USED_LOCK('%1$s') = IS_USED_LOCK('%s') AS automatic"
          .formatted(NAME, AUTOMATIC_MARKER);

  /** Allows the server to end the session of a holder that has just exited. */
  private static final int WAIT_SECONDS = 2;

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(10);

  private final AdminSessionFactory sessions;
  private final boolean isInteractive;
  private final ProgressReporter reporter;
  private final Thread renewer;
  private ServerSession session;
  private boolean hasWaited;
  private volatile boolean isClosed;

  private RejoinLock(AdminSessionFactory sessions, boolean isInteractive, ProgressReporter reporter)
      throws IOException {
    this.sessions = sessions;
    this.isInteractive = isInteractive;
    this.reporter = reporter;
    this.session = openLockedSession(isInteractive);
    this.renewer = Thread.ofVirtual().name("rejoin-lock").unstarted(this::renewUntilClosed);
  }

  /**
   * Blocks an interactive rejoin for as long as an automatic one runs.
   *
   * @throws RepairRefusedException if another repair holds the lock
   */
  public static RejoinLock acquire(
      AdminSessionFactory sessions, boolean isInteractive, ProgressReporter reporter)
      throws IOException {
    var lock = new RejoinLock(sessions, isInteractive, reporter);
    lock.renewer.start();
    return lock;
  }

  /** Takes the lock for the lifetime of a session, without waiting for automatic rejoin. */
  public static void acquireIn(ServerSession session) throws IOException {
    if (!session.tryNamedLock(NAME, WAIT_SECONDS)) {
      throw refusal(session, session.query(c -> Rows.queryRow(c, HOLDER_QUERY)));
    }
  }

  private ServerSession openLockedSession(boolean waitsForAutomatic) throws IOException {
    return FenceRetry.retryAfterFence(
        () -> {
          ServerSession opened = sessions.open();
          try {
            lock(opened, waitsForAutomatic);
            return opened;
          } catch (IOException e) {
            opened.close();
            throw e;
          }
        });
  }

  private void lock(ServerSession opened, boolean waitsForAutomatic) throws IOException {
    opened.execute(c -> Rows.query(c, "SET SESSION wait_timeout = " + IDLE_TIMEOUT.toSeconds()));
    if (!isInteractive) {
      var _ = opened.tryNamedLock(AUTOMATIC_MARKER, WAIT_SECONDS);
    }
    while (!opened.tryNamedLock(NAME, WAIT_SECONDS)) {
      Map<String, String> holder = opened.query(c -> Rows.queryRow(c, HOLDER_QUERY));
      if (Rows.text(holder, "holder").isEmpty()) {
        continue;
      }
      if (!waitsForAutomatic || !Rows.isOn(holder, "automatic")) {
        throw refusal(opened, holder);
      }
      if (!hasWaited) {
        hasWaited = true;
        reporter.report("waiting for the automatic rejoin of " + opened.address() + " to end");
      }
    }
  }

  private static RepairRefusedException refusal(ServerSession server, Map<String, String> holder) {
    String problem =
        Rows.isOn(holder, "automatic")
            ? "automatic rejoin is running: wait for it, then run the command again"
            : ("another mpp rejoin or mpp server add is running: wait for it or stop it; if it has"
                    + " already exited, run KILL %s on that server")
                .formatted(Rows.text(holder, "holder"));
    return new RepairRefusedException(Reason.STATE_CHANGED, server.address() + ": " + problem);
  }

  /** Returns whether an automatic rejoin ran first, during which the service may have changed. */
  public synchronized boolean hasWaited() {
    return hasWaited;
  }

  /**
   * Takes the lock again if its session was lost. Does nothing after {@link #close}.
   *
   * @throws RepairRefusedException if another repair has taken the lock meanwhile
   */
  public synchronized void renew() throws IOException {
    if (!isClosed && !isHeld()) {
      session.close();
      session = openLockedSession(false);
    }
  }

  private boolean isHeld() {
    try {
      return session.query(
          c -> Rows.exists(c, "SELECT 1 FROM DUAL WHERE IS_USED_LOCK(?) = CONNECTION_ID()", NAME));
    } catch (IOException e) {
      return false;
    }
  }

  private void renewUntilClosed() {
    while (!isClosed) {
      LockSupport.parkNanos(RENEWAL_INTERVAL.toNanos());
      try {
        renew();
      } catch (IOException e) {
        // The caller's next renewal reports a problem that persists.
      }
    }
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    LockSupport.unpark(renewer);
    session.close();
  }
}
