package dev.mpp.node.mysql.server;

import dev.mpp.node.mysql.account.LoginBarrierMode;
import dev.mpp.node.mysql.sql.LoginBarrierText;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SchemaVersion;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Keeps a MariaDB server's login barrier as configured. The barrier holds back logins while commits
 * wait for a semi-sync ACK, so that a client's cancel cannot release those commits. See rule R39
 * and {@code login-barrier.sql}.
 *
 * <p>A restart of the server removes the barrier, so every promotion installs it before the server
 * becomes writable. {@link #reconcile} runs on the maintenance thread; the rest is thread-safe.
 */
final class LoginBarrier {
  /** The dead-man event of an earlier schema would take the watcher for one of its own runs. */
  private static final int FIRST_SCHEMA = 36;

  /** A new watcher needs a moment to start, so only a problem that lasts this long is a fault. */
  private static final long FAULT_DELAY_NANOS = Duration.ofSeconds(3).toNanos();

  private static final String SWITCH_CALL = "CALL mpp.set_login_barrier(?)";

  /** Returns no row if the watcher's lock is free. */
  private static final String WATCHER_QUERY =
      "SELECT ID AS id, USER AS user FROM information_schema.PROCESSLIST"
          + " WHERE ID = IS_USED_LOCK('mpp_ack_watcher')";

  private final ManagedServerContext context;

  /** Keeps maintenance from installing the barrier again, until the next promotion or adoption. */
  private volatile boolean released;

  private volatile String problem = "";

  /** When the current problem was first found; empty if there is none. */
  private OptionalLong problemSinceNanos = OptionalLong.empty();

  LoginBarrier(ManagedServerContext context) {
    this.context = context;
  }

  /** Returns a lasting problem with its remedy, or an empty string. Never blocks. */
  String problem() {
    return problem;
  }

  /**
   * Installs the barrier if it is configured. A server whose schema lacks the procedure is promoted
   * without the barrier.
   *
   * @param connection the session that will promote or adopt the server, which a restart would end
   */
  void installForPromotion(Connection connection) throws SQLException {
    released = false;
    if (readMode() == LoginBarrierMode.ON) {
      switchIfPrepared(connection, true);
    }
  }

  /** Restores the operator's {@code init_connect}. */
  void release(long deadlineNanos) throws ServerCallException {
    released = true;
    context.adminSession.run(deadlineNanos, this::remove);
  }

  /** Adapts the server to the configuration, and restarts a missing watcher. */
  void reconcile() {
    if (context.flavor.isKnownMySql()) {
      return;
    }
    context
        .adminSession
        .tryCall(context.options.pollTimeout(), this::apply)
        .ifPresent(this::recordProblem);
  }

  private void recordProblem(String found) {
    long nowNanos = context.clock.getAsLong();
    long sinceNanos = problemSinceNanos.orElse(nowNanos);
    problemSinceNanos = found.isEmpty() ? OptionalLong.empty() : OptionalLong.of(sinceNanos);
    problem = nowNanos - sinceNanos >= FAULT_DELAY_NANOS ? found : "";
  }

  private LoginBarrierMode readMode() {
    return released || !context.dialect().mariaDb()
        ? LoginBarrierMode.UNCHANGED
        : context.options.loginBarrier().get();
  }

  /** Returns the problem that the server had before this call, or an empty string. */
  private String apply(Connection connection) throws SQLException {
    LoginBarrierMode mode = readMode();
    if (mode == LoginBarrierMode.UNCHANGED) {
      return "";
    }
    // The readiness checks report an older schema.
    if (mode == LoginBarrierMode.OFF || SchemaVersion.read(connection).number() < FIRST_SCHEMA) {
      remove(connection);
      return "";
    }
    boolean wasInstalled = LoginBarrierText.isInstalled(connection);
    boolean hadWatcher =
        !Rows.queryValue(connection, "SELECT COALESCE(IS_USED_LOCK('mpp_ack_watcher'), 0)")
            .equals("0");
    try {
      StoredProcedures.call(connection, SWITCH_CALL, 1);
    } catch (SQLException e) {
      ServerCallException failure = ServerCallException.of(e);
      if (failure.kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return "its login barrier could not be installed, so a client's cancel can lose commits: "
          + failure.getMessage();
    }
    if (!wasInstalled) {
      return "its login barrier is removed again and again, so a client's cancel can lose commits:"
          + " stop the tool that keeps setting init_connect";
    }
    return hadWatcher ? describeForeignLockHolder(connection) : describeMissingWatcher();
  }

  private static String describeMissingWatcher() {
    return "the watcher of its login barrier (event mpp.ack_watcher) is not running, so logins are"
        + " slow: exempt the user mppfence from tools that kill sessions, and check the server's"
        + " error log";
  }

  private static String describeForeignLockHolder(Connection connection) throws SQLException {
    Map<String, String> holder = Rows.queryRow(connection, WATCHER_QUERY);
    return holder.isEmpty() || Rows.text(holder, "user").equals("mppfence")
        ? ""
        : ("the watcher of its login barrier cannot start, so logins are slow: session %s holds the"
                + " lock mpp_ack_watcher; run KILL %1$s")
            .formatted(Rows.text(holder, "id"));
  }

  private void remove(Connection connection) throws SQLException {
    if (context.dialect().mariaDb() && LoginBarrierText.isInstalled(connection)) {
      switchIfPrepared(connection, false);
    }
  }

  private static void switchIfPrepared(Connection connection, boolean enabled) throws SQLException {
    var _ =
        ServerError.NO_PROCEDURE_OR_SCHEMA.defaultOnError(
            false, () -> Rows.query(connection, SWITCH_CALL, enabled ? 1 : 0).isEmpty());
  }
}
