package dev.mpp.node.mysql.check;

import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.connection.JdbcSession;
import dev.mpp.node.mysql.connection.ReconnectingSession;
import dev.mpp.node.mysql.connection.ServerConnector;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.ReadCache;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.ReplicationChannel;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A database session for a CLI command. A call may block for up to a minute, so the daemon uses its
 * own sessions where deadlines matter. Confined to one thread.
 */
public record ServerSession(ServerAddress address, JdbcSession session, Dialect dialect)
    implements AutoCloseable {
  private static final int READ_TIMEOUT_MILLIS = 60_000;

  /** MPP kills idle client sessions in three rounds. */
  private static final int MAX_LOGIN_ATTEMPTS = 3;

  private static final Set<PollFailure> SESSION_KILLED_FAILURES =
      Set.of(PollFailure.RESET, PollFailure.KILLED);
  private static final String CIPHER_QUERY = "SHOW SESSION STATUS LIKE 'Ssl_cipher'";

  /** A session that reconnects can get into the queue for a lock first. */
  private static final int MAX_EVICTIONS = 10;

  private static final int MAX_MAINTENANCE_ATTEMPTS = 10;
  private static final String DISABLE_BINLOG_SQL = "SET SESSION sql_log_bin = 0";

  /** A session waiting behind a backup would keep holding the locks that a promotion needs. */
  private static final String SHORT_LOCK_WAIT_SQL = ", lock_wait_timeout = 5";

  /** Making the server read-only again may have to wait for the SQL thread. */
  private static final String RESTORE_LOCK_WAIT_SQL = ";\nSET SESSION lock_wait_timeout = DEFAULT";

  /** Makes the epilogue start the event scheduler even if the prologue did not stop it. */
  private static final String ALWAYS_START_SCHEDULER_SQL = "SET @mpp_events = 1;\n";

  private static final String LEFT_WRITABLE_WARNING =
      "; administrators may be able to write to the server until MPP's next poll:"
          + " run SET GLOBAL super_read_only = 1, check that event_scheduler is ON, then"
          + " run the command again";

  /** Identifies the session that kept the maintenance prologue from acquiring its locks. */
  private static final String LOCK_HOLDER_QUERY =
      """
      SELECT CONCAT('session ', holder, COALESCE(CONCAT(' of ', USER, '@', HOST), ''), ' holds the lock ', name,
        ', which is MPP''s: unless that is MPP or another command of mpp, KILL ', holder, '; then run this again') AS said
      FROM (SELECT 'mpp_prepare' AS name, IS_USED_LOCK('mpp_prepare') AS holder UNION SELECT 'mpp_lease', IS_USED_LOCK('mpp_lease')) AS locks
      LEFT JOIN information_schema.PROCESSLIST ON ID = holder
      WHERE @mpp_was_fenced AND NOT @mpp_locked AND holder <> CONNECTION_ID()\
      """;

  /** Set explicitly, because an error without a code is treated as a broken connection. */
  private static final int ER_LOCK_WAIT_TIMEOUT = 1205;

  /** A result, such as a page of binary log events, may use a quarter of the heap. */
  private static final int HEAP_DIVISOR = 4;

  /**
   * Opens an administrative session that {@code mpp.kill_idle_clients} does not kill, even if the
   * server is not ACTIVE. A lock marks the session. If the session is killed before it has the
   * lock, this method reconnects.
   */
  public static ServerSession openProtected(
      ServerAddress address, Credentials account, Duration timeout) throws IOException {
    for (int retriesLeft = MAX_LOGIN_ATTEMPTS - 1; ; retriesLeft--) {
      try {
        ServerSession session = open(address, account, timeout);
        // Any account can take this lock, so failing to get it must not keep MPP out.
        if (session.tryNamedLock("mpp_command_" + session.session.id(), 0) || retriesLeft == 0) {
          return session;
        }
        session.close();
      } catch (IOException e) {
        if (retriesLeft == 0
            || !(e.getCause() instanceof ServerCallException cause
                && SESSION_KILLED_FAILURES.contains(cause.failure()))) {
          throw e;
        }
      }
    }
  }

  /**
   * Connects to a server.
   *
   * @param timeout the limit for each step of connecting
   * @throws IOException if the server is unreachable, rejects the account or has an unsupported
   *     version; the message names the server
   */
  public static ServerSession open(ServerAddress address, Credentials account, Duration timeout)
      throws IOException {
    return new Factory(address, account, timeout).connect();
  }

  /**
   * Opens repeated sessions on one server. Remembers rejected passwords so that retries do not lock
   * the account.
   */
  public static final class Factory {
    private final ServerAddress address;
    private final DetectedFlavor flavor = new DetectedFlavor();
    private final ServerConnector connector;

    public Factory(ServerAddress address, Credentials account, Duration timeout) {
      this.address = address;
      connector =
          new ServerConnector(
              ServerOptions.of(address, "mpp", account, timeout), flavor, HEAP_DIVISOR);
    }

    private ServerSession connect() throws IOException {
      try {
        return new ServerSession(
            address, connector.connect(READ_TIMEOUT_MILLIS, _ -> ""), flavor.dialect());
      } catch (ServerCallException e) {
        throw new IOException(address + ": " + e.getMessage(), e);
      }
    }

    /**
     * Assumes that the account locks after failed logins here if it does so on the other factory's
     * server.
     */
    public Factory inheritLoginThrottling(Factory other) {
      if (other.connector.passwords().isLockoutEnabled()) {
        connector.passwords().setLockoutEnabled(true);
      }
      return this;
    }

    /**
     * Like {@link ServerSession#open}, and also learns whether the account locks after failed
     * logins.
     */
    public ServerSession open() throws IOException {
      ServerSession session = connect();
      try {
        connector.readLoginPolicy(session.connection());
      } catch (SQLException e) {
        // Keep the previous setting. A lost session fails on its next statement.
      }
      return session;
    }
  }

  /**
   * Takes a named lock for the rest of the session. Returns false if another session holds it
   * throughout the timeout. With a positive timeout, a prepared server kills holders that are
   * neither MPP nor administrators.
   */
  public boolean tryNamedLock(String lock, int timeoutSeconds) throws IOException {
    try {
      for (int i = 0; timeoutSeconds > 0 && i < MAX_EVICTIONS && evictLockHolder(lock); i++) {
        if (awaitNamedLock(lock, 1)) {
          return true;
        }
      }
      return awaitNamedLock(lock, timeoutSeconds);
    } catch (SQLException e) {
      ServerCallException failure = ServerCallException.of(e);
      if (failure.kind() == ServerCallException.Kind.SQL) {
        return true; // Galera has no named locks.
      }
      close();
      throw new IOException(address + ": " + failure.getMessage(), failure);
    }
  }

  private boolean awaitNamedLock(String lock, int timeoutSeconds) throws SQLException {
    return Rows.queryValue(connection(), "SELECT GET_LOCK(?, ?)", lock, timeoutSeconds).equals("1");
  }

  /**
   * Returns whether a holder of the lock was killed. An error from the server, for example from a
   * damaged schema, is ignored, because the command may be about to repair the server.
   */
  private boolean evictLockHolder(String lock) throws SQLException {
    try {
      return !Rows.queryValue(connection(), "SELECT IS_USED_LOCK(?)", lock).isEmpty()
          && !StoredProcedures.evictLockHolder(connection(), lock).isEmpty();
    } catch (SQLException e) {
      if (ServerCallException.of(e).kind() != ServerCallException.Kind.SQL) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Returns whether the failure is an error from the server, as opposed to a timeout or closed
   * port.
   */
  public static boolean isRejectedByServer(IOException failure) {
    return failure.getCause() instanceof ServerCallException e
        && e.kind() == ServerCallException.Kind.SQL;
  }

  /** Returns the server's version string, such as {@code 11.4.5-MariaDB-log}. */
  public String version() {
    return session.version();
  }

  public boolean isMariaDb() {
    return dialect.mariaDb();
  }

  /** Returns the header of the option file section that the server reads. */
  public String optionFileSection() {
    return OptionFilePlanner.sectionOf(isMariaDb());
  }

  boolean isEncrypted() throws SQLException {
    return !Rows.text(Rows.queryRow(connection(), CIPHER_QUERY), "Value").isEmpty();
  }

  /**
   * Returns whether the server supports TLS for replicas, regardless of whether this session uses
   * it.
   */
  public boolean offersTls() throws IOException {
    String sql =
        isMariaDb()
            ? "SHOW GLOBAL VARIABLES LIKE 'have_ssl'"
            : "SHOW GLOBAL STATUS LIKE 'Ssl_server_not_after'";
    String value = Rows.text(query(connection -> Rows.queryRow(connection, sql)), "Value");
    return isMariaDb() ? value.equalsIgnoreCase("YES") : !value.isEmpty();
  }

  /**
   * Runs a query on this session's connection.
   *
   * @throws IOException if the server fails or denies access; the message names the server
   */
  public <T> T query(Query<T> query) throws IOException {
    try {
      return query.run(connection());
    } catch (SQLException e) {
      throw wrapFailure(e);
    }
  }

  /** Like {@link #query}, for many reads that change nothing; see {@link ReadCache}. */
  public <T> T inspect(Query<T> inspection) throws IOException {
    return ReadCache.during(connection(), () -> query(inspection));
  }

  /** Runs independent reads in shared round trips; see {@link ReadCache#runTogether}. */
  public void inspectTogether(List<ReadCache.Task> tasks) throws IOException {
    try {
      ReadCache.runTogether(connection(), tasks);
    } catch (SQLException e) {
      throw wrapFailure(e);
    }
  }

  /** Like {@link #query}, for an action without a result. */
  public void execute(ReconnectingSession.SqlAction action) throws IOException {
    try {
      action.run(connection());
    } catch (SQLException e) {
      throw wrapFailure(e);
    }
  }

  /**
   * Runs administrative SQL on a possibly read-only server without writing the binary log. All such
   * changes use this method. On MySQL the SQL runs between {@link PrepareSql#maintenancePrologue}
   * and {@link PrepareSql#maintenanceEpilogue}; meanwhile applications cannot write, their events
   * do not run, and MPP cannot promote the server. If a node fences the server meanwhile,
   * everything is sent again, so the SQL must be idempotent.
   *
   * @param batches at least one SQL text. If this process dies, the server continues the current
   *     batch until a statement fails. If the epilogue is not reached, MPP fences the server, and
   *     the event scheduler may stay off.
   * @throws SQLException on failure, after rolling back and restoring the read-only state; if that
   *     also fails, the message says so and a suppressed exception is attached
   */
  public void runMaintenance(List<String> batches) throws SQLException {
    runWrapped(
        (prologue, epilogue) -> {
          List<String> wrapped = new ArrayList<>(batches);
          wrapped.set(0, prologue + wrapped.getFirst());
          wrapped.set(wrapped.size() - 1, wrapped.getLast() + epilogue);
          Rows.executeVerbatim(connection(), wrapped);
        });
  }

  /**
   * Like {@link #runMaintenance(List)}, for a transaction that is too large to build in advance.
   *
   * <p>Only for pool members, because a fenced MySQL server ends with its event scheduler on. An
   * attempt whose session was lost leaves the scheduler off, and the next attempt cannot know why.
   *
   * @param setup SQL that runs before the transaction begins
   * @param transaction is committed unless it throws; may be called again after a rollback
   */
  public void runMaintenance(String setup, ReconnectingSession.SqlAction transaction)
      throws SQLException {
    runWrapped(
        (prologue, epilogue) -> {
          Rows.executeVerbatim(
              connection(), List.of(prologue + ALWAYS_START_SCHEDULER_SQL + setup, "BEGIN"));
          transaction.run(connection());
          Rows.executeVerbatim(connection(), List.of("COMMIT" + epilogue));
        });
  }

  /** Sends maintenance SQL, with the given texts directly before and after it. */
  private interface Maintenance {
    void run(String prologue, String epilogue) throws SQLException;
  }

  private void runWrapped(Maintenance maintenance) throws SQLException {
    for (int retriesLeft = MAX_MAINTENANCE_ATTEMPTS - 1; ; retriesLeft--) {
      MaintenanceWrapper wrapper = maintenanceWrapper();
      boolean evicted = false;
      if (!wrapper.prologue().isEmpty()) {
        evicted = evictLockHolder("mpp_prepare");
        evicted |= evictLockHolder("mpp_lease");
      }
      try {
        maintenance.run(
            DISABLE_BINLOG_SQL
                + SHORT_LOCK_WAIT_SQL
                + joinWithLeadingSeparator(wrapper.prologue())
                + ";\n",
            RESTORE_LOCK_WAIT_SQL + joinWithLeadingSeparator(wrapper.epilogue()));
        return;
      } catch (SQLException e) {
        boolean fencedConcurrently = !isMariaDb() && ServerError.READ_ONLY.matches(e);
        String holder;
        try {
          String undo =
              "ROLLBACK;"
                  + (fencedConcurrently ? LOCK_HOLDER_QUERY : "DO 0")
                  + RESTORE_LOCK_WAIT_SQL
                  + joinWithLeadingSeparator(wrapper.epilogue());
          holder = Rows.queryValue(connection(), undo);
        } catch (SQLException restoreFailure) {
          var leftWritable =
              new SQLException(
                  e.getMessage() + LEFT_WRITABLE_WARNING, e.getSQLState(), e.getErrorCode(), e);
          leftWritable.addSuppressed(restoreFailure);
          throw wrapper.epilogue().isEmpty() ? e : leftWritable;
        }
        if (!holder.isEmpty() && (!evicted || retriesLeft == 0)) {
          throw new SQLException(holder, "HY000", ER_LOCK_WAIT_TIMEOUT);
        }
        if (!fencedConcurrently || retriesLeft == 0) {
          throw e;
        }
      }
    }
  }

  record MaintenanceWrapper(List<String> prologue, List<String> epilogue) {}

  /**
   * Returns the statements that must surround maintenance SQL. There are none on MariaDB or a
   * writable server.
   */
  MaintenanceWrapper maintenanceWrapper() throws SQLException {
    String sql = "SELECT @@global.event_scheduler FROM DUAL WHERE " + ReadOnlyFlag.IS_ON_SQL;
    String scheduler = isMariaDb() ? "" : Rows.queryValue(connection(), sql);
    // A DISABLED event scheduler cannot be set at all, not even to DISABLED.
    Predicate<String> needed =
        statement ->
            !scheduler.isEmpty()
                && !(scheduler.equals("DISABLED") && statement.startsWith("SET GLOBAL event_"));
    return new MaintenanceWrapper(
        PrepareSql.maintenancePrologue(isMariaDb()).stream().filter(needed).toList(),
        PrepareSql.maintenanceEpilogue(isMariaDb()).stream().filter(needed).toList());
  }

  /** Joins the statements, preceding each with a semicolon and a newline. */
  private static String joinWithLeadingSeparator(List<String> statements) {
    return statements.stream().map(sql -> ";\n" + sql).collect(Collectors.joining());
  }

  /** An operation on a connection that returns a result. */
  public interface Query<T> {
    T run(Connection connection) throws SQLException, IOException;
  }

  /** Wraps an SQL error in an exception whose message names the server. */
  public IOException wrapFailure(SQLException e) {
    return wrapFailure(e, "");
  }

  /**
   * Wraps an SQL error, with the server's address before its message and the suffix after it. May
   * query the server to explain a missing privilege.
   */
  public IOException wrapFailure(SQLException e, String suffix) {
    String advice = RevokedPrivilegeAdvice.describeFor(this, e);
    return new IOException(address + ": " + e.getMessage() + suffix + advice, e);
  }

  /**
   * Returns a row with {@code state}, the executed GTID set, and {@code read_only}, which is {@code
   * super_read_only} on MySQL.
   */
  public Map<String, String> readGtidsAndReadOnly() throws IOException {
    String sql =
        "SELECT "
            + dialect.executedGtidsExpression()
            + " AS state, "
            + dialect.readOnlyExpression()
            + " AS read_only";
    return query(connection -> Rows.queryRow(connection, sql));
  }

  /** Returns whether clients may currently write. On MySQL, administrators count as clients. */
  public boolean isWritable() throws IOException {
    Map<String, String> row = readGtidsAndReadOnly();
    return query(_ -> !ReadOnlyFlag.isOn(row, "read_only"));
  }

  /**
   * Returns the channel that replicates within the service, or empty if no source is configured.
   */
  public Optional<ReplicationChannel> defaultChannel() throws SQLException {
    return ReplicationChannel.readDefault(connection(), dialect);
  }

  public Connection connection() {
    return session.connection();
  }

  @Override
  public void close() {
    session.abort();
  }
}
