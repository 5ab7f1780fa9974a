package dev.mpp.node.mysql.admin;

import dev.mpp.checkpoints.mysql.Fingerprint;
import dev.mpp.checkpoints.mysql.ServerVerification;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.PresentedCertificate;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.FenceStatements;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Replaces a server's data with a copy from a donor. Methods block.
 *
 * <p><b>MySQL</b> uses the clone plugin (MySQL manual, "Cloning Remote Data"). The recipient drops
 * its data, copies, and restarts with its own configuration. The donor's accounts are copied, but
 * its binary logs are not. Dropping schemas requires {@code super_read_only} to be off; {@code
 * read_only} stays on, so applications cannot write. MPP and the dead-man switch may fence the
 * server again and kill all sessions except those of MPP's account. That account therefore runs the
 * clone, with temporary privileges that disappear with the old accounts, and refused attempts are
 * retried.
 *
 * <p><b>MariaDB</b> uses {@code mariadb-dump} and {@code mariadb} on the local host. The recipient
 * stays read-only, its binary log is reset, and the load is not logged. Passwords are passed in
 * temporary owner-only files and sent only to authenticated servers.
 *
 * @param server the recipient
 * @param adminAccount an administrator's account on both servers
 * @param manager MPP's account on both servers
 * @param connectTimeout the limit for each step of connecting
 * @param requireTls on MySQL, whether the clone connection must be encrypted; on MariaDB, whether
 *     to refuse sending a password to an unauthenticated server
 */
public record ServerReseeder(
    ServerAddress server,
    ServerAddress donor,
    Credentials adminAccount,
    Credentials manager,
    Duration connectTimeout,
    boolean requireTls) {
  /** Returned when mysqld has no supervisor and therefore exits instead of restarting. */
  private static final int ER_RESTART_SERVER_FAILED = 3707;

  private static final int COPY_STOP_TIMEOUT_SECONDS = 45;
  private static final int MAX_CLONE_ATTEMPTS = 20;

  private static final Duration RETRY_DELAY = Duration.ofMillis(20);

  private static final Duration RESTART_POLL_INTERVAL = Duration.ofMillis(500);

  /**
   * Granted to MPP's account for the clone, because a fence spares only that account's sessions.
   * The clone replaces the accounts with the donor's, which lack these privileges.
   */
  private static final String CLONE_PRIVILEGES = "CLONE_ADMIN, SYSTEM_VARIABLES_ADMIN";

  private static final int TABLE_SCAN_TIMEOUT_MILLIS = 6 * 3_600_000;

  private static final int MAX_ERROR_LENGTH = 400;
  private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
  private static final String DUMP_DATA_OPTIONS =
      "--flush-privileges --single-transaction --master-data=1 --gtid --triggers --ignore-table=mysql.proc --ignore-table=mysql.event";
  private static final String DUMP_ROUTINES_OPTIONS =
      "--no-data --no-create-db --no-create-info --skip-triggers --routines --events";

  /**
   * Finds settings that truncate a dump ({@code sql_select_limit} does so silently). The dump tool
   * has no option to override them.
   */
  private static final String ROW_LIMITS_QUERY =
      "SELECT LOWER(VARIABLE_NAME) FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME IN"
          + " ('SQL_SELECT_LIMIT', 'MAX_JOIN_SIZE') AND GLOBAL_VALUE <> DEFAULT_VALUE";

  private static final String USER_SCHEMA_FILTER =
      " AND TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema', 'sys', 'mysql')";
  private static final String LOSSY_COLUMNS_QUERY =
      "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME AS name, DATA_TYPE = 'float' AS rounds"
          + " FROM information_schema.COLUMNS JOIN information_schema.TABLES USING (TABLE_SCHEMA, TABLE_NAME)"
          + " WHERE TABLE_TYPE <> 'VIEW' AND (DATA_TYPE = 'float' AND IS_GENERATED = 'NEVER'"
          + " OR DATA_TYPE = 'bigint' AND GENERATION_EXPRESSION = 'ROW START')"
          + USER_SCHEMA_FILTER;
  private static final String NON_TRANSACTIONAL_TABLES_QUERY =
      "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE <> 'SEQUENCE'"
          + " AND ENGINE IN ('MyISAM', 'Aria', 'MEMORY', 'CSV', 'ARCHIVE')"
          + USER_SCHEMA_FILTER;
  private static final String USE_BACKUP_HINT =
      ": copy the data with mariadb-backup (docs/how-to/rejoin-server.md)";

  /**
   * Sets the variables that could reject a dump's tables or rows or revoke its grants. They are
   * relaxed during the load.
   */
  private static final String SET_LOAD_SETTINGS_SQL =
      "SET GLOBAL automatic_sp_privileges = %s, GLOBAL innodb_force_primary_key = %s, GLOBAL max_allowed_packet = %s";

  private static final String LOAD_SETTINGS_QUERY =
      "SELECT CONCAT_WS(' ', @@automatic_sp_privileges + 0, @@innodb_force_primary_key + 0, @@GLOBAL.max_allowed_packet)";

  public ServerSession openAdminSession(ServerAddress address) throws IOException {
    return ServerSession.openProtected(address, adminAccount, connectTimeout);
  }

  /**
   * Takes a named lock that prevents concurrent rejoins of the server for the lifetime of the
   * session.
   */
  public void acquireRejoinLock(ServerSession recipient) throws IOException {
    if (!recipient.tryNamedLock("mpp_rejoin", 2)) {
      String holderId =
          recipient.query(
              connection -> Rows.queryValue(connection, "SELECT IS_USED_LOCK('mpp_rejoin')"));
      throw new IOException(
          ("%s: another mpp rejoin or mpp server add is running: wait for it or stop it; if it has"
                  + " already exited, run KILL %s on that server")
              .formatted(server, holderId));
    }
  }

  /**
   * Takes the rejoin lock and checks that a reseed is possible, without changing data.
   *
   * @param recipient an administrator's session on the server; holds the lock until closed
   * @return the reseeder to use, with {@link #requireTls} cleared if a MySQL donor does not offer
   *     TLS
   * @throws IOException if a precondition fails; the message says what is missing on which server
   */
  public ServerReseeder checkPreconditions(ServerSession recipient) throws IOException {
    acquireRejoinLock(recipient);
    try (ServerSession donorSession = openAdminSession(donor)) {
      for (ServerSession session : List.of(recipient, donorSession)) {
        if (session.query(connection -> isBinlogDisabled(connection, session.isMariaDb()))) {
          throw new IOException(
              session.address() + " has binary logging disabled: restart it with log_bin first");
        }
      }
      if (recipient.isMariaDb()) {
        checkDumpPreconditions();
        return this;
      }
      boolean encrypted = requireTls && donorSession.offersTls();
      checkClonePreconditions(recipient, donorSession);
      return new ServerReseeder(server, donor, adminAccount, manager, connectTimeout, encrypted);
    }
  }

  /**
   * Returns true if the server reports that binary logging is off. Returns false if it is on, or if
   * the account lacks the privilege to check, as an account that can only clone does.
   *
   * @param mariaDb whether to use MariaDB's rather than MySQL's syntax
   */
  private static boolean isBinlogDisabled(Connection connection, boolean mariaDb)
      throws SQLException {
    return ServerError.DENIED.defaultOnError(
        false, () -> Dialect.of(mariaDb).readBinlogStatus(connection, false).isEmpty());
  }

  /**
   * Copies the donor's data, destroying the server's current data. On return the server has the
   * data, but may still have to restart.
   *
   * @param recipient an administrator's session on the server
   * @param timeout the time limit for the copy
   * @return the outcome, as the rest of a sentence that starts with the server's name
   * @throws IOException if the copy fails; the server may then have no data and must be reseeded
   *     again
   */
  public String reseed(ServerSession recipient, Duration timeout) throws IOException {
    stopAbandonedCopy(recipient);
    return recipient.isMariaDb() ? dumpAndLoad(timeout) : cloneWithRetries(timeout);
  }

  /**
   * Stops a copy whose command was killed. CLONE and the client programs outlive that command and
   * would write into the next copy.
   *
   * @param recipient an administrator's session that holds the {@linkplain #acquireRejoinLock
   *     rejoin lock}
   */
  public void stopAbandonedCopy(ServerSession recipient) throws IOException {
    String holderId =
        recipient.query(
            connection -> Rows.queryValue(connection, "SELECT IS_USED_LOCK('mpp_clone')"));
    if (holderId.isEmpty()) {
      return;
    }
    String detail = "";
    try {
      Rows.query(recipient.connection(), "KILL " + holderId);
    } catch (SQLException e) {
      detail = " (" + e.getMessage() + ")"; // The session may just have ended.
    }
    if (!recipient.tryNamedLock("mpp_clone", COPY_STOP_TIMEOUT_SECONDS)) {
      throw new IOException(
          "%s: an earlier copy is still running in session %s%s; run the command again when it has ended"
              .formatted(server, holderId, detail));
    }
    recipient.execute(connection -> Rows.query(connection, "DO RELEASE_LOCK('mpp_clone')"));
  }

  /**
   * Waits until the server accepts MPP's account after the copy, and makes it read-only.
   *
   * @return a session that the caller must close
   * @throws IOException if the server is unreachable or still writable at the timeout, or the clone
   *     was interrupted
   */
  public ServerSession awaitReadOnly(Duration timeout) throws IOException {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    IOException lastFailure = null;
    while (System.nanoTime() < deadlineNanos) {
      ServerSession session = null;
      try {
        session = ServerSession.open(server, manager, connectTimeout);
        ensureReadOnly(session);
        lastFailure = null;
      } catch (IOException e) {
        lastFailure = e;
      }
      if (session != null && lastFailure == null) {
        return verifyCloneCompleted(session);
      } else if (session != null) {
        session.close();
      }
      LockSupport.parkNanos(RESTART_POLL_INTERVAL.toNanos());
    }
    String detail = lastFailure == null ? "" : " (" + lastFailure.getMessage() + ")";
    throw new IOException(
        ("%s is still not responding %d s after the reseed: start it, then run the"
                + " command again with --reseed%s")
            .formatted(server, timeout.toSeconds(), detail),
        lastFailure);
  }

  /**
   * Returns the session if the clone completed; otherwise closes it and throws. An interrupted
   * CLONE disconnects like a successful one, but leaves the old accounts with the temporary
   * privileges.
   */
  private ServerSession verifyCloneCompleted(ServerSession session) throws IOException {
    if (session.isMariaDb()
        || !session.query(connection -> Privileges.currentUserHasAny(connection, "CLONE ADMIN"))) {
      return session;
    }
    try (ServerSession donorSession = ServerSession.open(donor, manager, connectTimeout)) {
      if (donorSession.query(
          connection -> Privileges.currentUserHasAny(connection, "CLONE ADMIN"))) {
        return session;
      }
    }
    session.close();
    var failure =
        new IOException(
            server
                + ": CLONE was interrupted, so the data may be incomplete: run the command"
                + " again with --reseed");
    revokeClonePrivileges(failure);
    throw failure;
  }

  /**
   * Makes the server read-only in case its configuration starts it writable. MPP also fences it.
   */
  public static void ensureReadOnly(ServerSession session) throws IOException {
    if (session.isWritable()) {
      session.execute(new FenceStatements(session.dialect())::setReadOnly);
    }
  }

  /**
   * Returns how much data has arrived, such as {@code ": 120 MiB"}, or an empty string if that is
   * unknown. Thread-safe.
   */
  public String describeProgress() {
    try (ServerSession session = openAdminSession(server)) {
      String sql =
          session
              .dialect()
              .choose(
                  "SELECT CONCAT(': about ', SUM(FILE_SIZE) >> 20, ' MiB') FROM information_schema.INNODB_SYS_TABLESPACES WHERE NAME LIKE '%/%'",
                  "SELECT CONCAT(': ', SUM(DATA) >> 20, ' of ', SUM(ESTIMATE) >> 20, ' MiB') FROM performance_schema.clone_progress");
      return session.query(connection -> Rows.queryValue(connection, sql));
    } catch (IOException e) {
      return ""; // The copy replaces the accounts and restarts the server.
    }
  }

  // MySQL

  private static void checkClonePreconditions(ServerSession recipient, ServerSession donorSession)
      throws IOException {
    if (donorSession.address().host().contains(":")) {
      throw new IOException(
          ("%s: MySQL's CLONE does not support IPv6 addresses; use a host name in"
                  + " mpp.yml, or copy the data manually (docs/how-to/rejoin-server.md)")
              .formatted(donorSession.address()));
    }
    List<String> serversWithoutPlugin = new ArrayList<>();
    for (ServerSession session : List.of(recipient, donorSession)) {
      if (!session.query(Dialect::hasClonePlugin)) {
        serversWithoutPlugin.add(session.address().toString());
      }
    }
    if (!serversWithoutPlugin.isEmpty()) {
      throw new IOException(
          ("%s: the clone plugin is not loaded; load it with mpp mysql prepare --all"
                  + " (no restart required), or copy the data manually (docs/how-to/rejoin-server.md)")
              .formatted(String.join(", ", serversWithoutPlugin)));
    }
    requirePrivilege(recipient, "CLONE ADMIN");
    requirePrivilege(recipient, "SYSTEM VARIABLES ADMIN");
    requirePrivilege(donorSession, "BACKUP ADMIN");
  }

  private static void requirePrivilege(ServerSession session, String privilege) throws IOException {
    if (!session.query(connection -> Privileges.currentUserHasAny(connection, privilege))) {
      throw new IOException(
          "%s: the specified account lacks %s ON *.*, which CLONE requires"
              .formatted(session.address(), privilege.replace(' ', '_')));
    }
  }

  /**
   * Runs CLONE, retrying when a concurrent fence makes the server read-only or kills the session.
   * Revokes the temporary privileges on failure.
   *
   * @return a message that tells the operator whether the server restarts automatically
   */
  private String cloneWithRetries(Duration timeout) throws IOException {
    boolean granted = false;
    SQLException lastFailure = new SQLException("not started");
    for (int attempt = 0; attempt < MAX_CLONE_ATTEMPTS; attempt++) {
      try {
        if (!granted) {
          grantClonePrivileges();
          granted = true;
        }
        return cloneOnce(timeout);
      } catch (SQLException e) {
        lastFailure = e;
        if (!granted && ServerError.LOCK_WAIT_TIMEOUT.matches(e)) {
          throw new IOException(server + ": nothing was copied: " + e.getMessage(), e);
        }
        if (!ServerError.READ_ONLY.matches(e)
            && ServerCallException.of(e).kind() == ServerCallException.Kind.SQL) {
          break;
        }
      } catch (IOException e) {
        if (granted) {
          revokeClonePrivileges(e);
        }
        throw e;
      }
      LockSupport.parkNanos(RETRY_DELAY.toNanos());
    }
    revokeClonePrivileges(lastFailure);
    throw new IOException(
        "%s: CLONE from %s failed: %s; the server may now be empty: run the command again"
            .formatted(server, donor, lastFailure.getMessage()),
        lastFailure);
  }

  /**
   * Allows the donor and grants the clone privileges. Each attempt opens a new administrator
   * session, because a fence kills it.
   */
  private void grantClonePrivileges() throws SQLException, IOException {
    try (ServerSession managerSession = ServerSession.open(server, manager, connectTimeout);
        ServerSession administrator = openAdminSession(server)) {
      String grantee = Privileges.currentAccount(managerSession.connection());
      Rows.query(
          administrator.connection(), "SET GLOBAL clone_valid_donor_list = ?", donor.toString());
      administrator.runMaintenance(List.of("GRANT " + CLONE_PRIVILEGES + " ON *.* TO " + grantee));
    }
  }

  /**
   * Makes one clone attempt. The named locks keep polls and the dead-man switch from fencing the
   * server, and keep MPP from starting replication. Other events may run meanwhile, but their
   * writes are discarded with the old data.
   *
   * @return a message that tells the operator whether the server restarts automatically
   */
  private String cloneOnce(Duration timeout) throws SQLException, IOException {
    try (ServerSession cloneSession = ServerSession.open(server, manager, connectTimeout)) {
      Connection connection = cloneSession.connection();
      connection.setNetworkTimeout(Runnable::run, (int) timeout.toMillis());
      Rows.query(
          connection,
          "DO GET_LOCK('mpp_lease', 1), GET_LOCK('mpp_clone', 1);SET GLOBAL super_read_only = 0");
      try (ServerSession administrator = openAdminSession(server)) {
        Rows.query(administrator.connection(), "STOP REPLICA");
      }
      rollBackPreparedXa(connection);
      String sql =
          "CLONE INSTANCE FROM ?@?:%s IDENTIFIED BY ?%s"
              .formatted(donor.port(), requireTls ? " REQUIRE SSL" : "");
      try {
        Rows.query(
            connection, sql, adminAccount.user(), donor.host(), adminAccount.password().get());
      } catch (SQLException e) {
        if (e.getErrorCode() == ER_RESTART_SERVER_FAILED) {
          return "was cloned and has shut down, because no supervisor restarts it: start it"
              + " now (for example, systemctl start mysql) and this command will continue";
        }
        // The restart after a successful clone drops the connection.
        if (ServerCallException.of(e).kind() != ServerCallException.Kind.LOST) {
          throw e;
        }
      }
    }
    return "is restarting with the data cloned from " + donor;
  }

  /**
   * Rolls back prepared XA transactions, whose locks would prevent dropping tables. MySQL logs the
   * rollback, so if CLONE then fails, the server has an errant transaction and cannot be a standby.
   */
  private static void rollBackPreparedXa(Connection connection) throws SQLException {
    for (String xid : FenceStatements.listPreparedXids(connection)) {
      Rows.query(connection, "XA ROLLBACK " + xid);
    }
  }

  /**
   * Revokes the temporary privileges after a failed clone, which leaves the old accounts in place.
   * Errors are added to {@code failure} as suppressed exceptions.
   */
  private void revokeClonePrivileges(Exception failure) {
    try (ServerSession managerSession = ServerSession.open(server, manager, connectTimeout);
        ServerSession administrator = openAdminSession(server)) {
      String revoke =
          "REVOKE "
              + CLONE_PRIVILEGES
              + " ON *.* FROM "
              + Privileges.currentAccount(managerSession.connection());
      administrator.runMaintenance(List.of(revoke));
      ensureReadOnly(administrator);
    } catch (SQLException | IOException e) {
      failure.addSuppressed(e); // MPP and the dead-man switch will fence the server.
    }
  }

  // MariaDB

  private void checkDumpPreconditions() throws IOException {
    String[] path = System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1);
    for (String tool : List.of("mariadb-dump", "mariadb")) {
      if (Stream.of(path).noneMatch(dir -> Files.isExecutable(Path.of(dir).resolve(tool)))) {
        throw new IOException(
            tool
                + " is not on the PATH: install the MariaDB client programs (mariadb-client),"
                + " or copy the data manually (docs/how-to/rejoin-server.md)");
      }
    }
    try (ServerSession recipient = openAdminSession(server);
        ServerSession donorSession = openAdminSession(donor)) {
      var unused = tlsClientOptions(recipient.address()) + tlsClientOptions(donorSession.address());
      String limitVariable =
          donorSession.query(connection -> Rows.queryValue(connection, ROW_LIMITS_QUERY));
      if (!limitVariable.isEmpty()) {
        throw new IOException(
            ("%s would return incomplete results to mariadb-dump: run SET GLOBAL %s ="
                    + " DEFAULT on it")
                .formatted(donor, limitVariable));
      }
      donorSession.execute(ServerReseeder::requireNoPreparedXa);
      donorSession.execute(this::requireLosslessDump);
      // Since MariaDB 11.5, current rows end in 2106, so a row that ends in 2038 would be loaded as
      // history.
      String has2038LimitQuery = "SELECT FROM_UNIXTIME(1 << 31) IS NULL";
      String canLoadHistoryQuery =
          "SELECT @@secure_timestamp <> 'YES' AND (" + has2038LimitQuery + ") = ?";
      String donorHas2038Limit =
          donorSession.query(connection -> Rows.queryValue(connection, has2038LimitQuery));
      if (hasSystemVersionedTables(donorSession)
          && !recipient
              .query(
                  connection -> Rows.queryValue(connection, canLoadHistoryQuery, donorHas2038Limit))
              .equals("1")) {
        throw new IOException(
            server
                + " cannot load the history of system-versioned tables: it has secure_timestamp=YES, or only one of the two is older than 11.5"
                + USE_BACKUP_HINT);
      }
    }
  }

  /**
   * Fails if an XA transaction is prepared, because a dump's GTID position includes it but the
   * dumped data does not.
   */
  private static void requireNoPreparedXa(Connection connection) throws SQLException {
    Optional<String> xid = FenceStatements.listPreparedXids(connection).stream().findFirst();
    if (xid.isPresent()) {
      throw new SQLException(
          ("mariadb-dump omits prepared XA transactions (%s). Run the command again"
                  + " with --reseed when there are none; otherwise%s")
              .formatted(xid.get(), USE_BACKUP_HINT));
    }
  }

  private static boolean hasSystemVersionedTables(ServerSession session) throws IOException {
    String sql = "SELECT 1 FROM information_schema.TABLES WHERE TABLE_TYPE = 'SYSTEM VERSIONED'";
    return session.query(connection -> Rows.exists(connection, sql));
  }

  /**
   * Fails if a dump would change values. The server prints only six digits of a FLOAT, and the tool
   * cannot dump transaction-precise history.
   */
  private void requireLosslessDump(Connection connection) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, TABLE_SCAN_TIMEOUT_MILLIS);
    for (Map<String, String> column : Rows.queryRows(connection, LOSSY_COLUMNS_QUERY)) {
      String name = SqlQuoting.identifier(Rows.text(column, "name"));
      String roundingQuery = "SELECT 1 FROM %s WHERE %s <> CAST(CONCAT(%2$s) AS FLOAT) LIMIT 1";
      if (!Rows.isOn(column, "rounds")
          || Rows.exists(connection, roundingQuery.formatted(qualifiedTableName(column), name))) {
        throw new SQLException(
            "mariadb-dump would change values of "
                + qualifiedTableName(column)
                + "."
                + name
                + USE_BACKUP_HINT);
      }
    }
  }

  /**
   * Returns checksums, by table name, of the donor's tables that the dump's snapshot does not
   * cover.
   */
  private Map<String, String> checksumNonTransactionalTables() throws IOException {
    Map<String, String> checksums = new TreeMap<>();
    try (ServerSession donorSession = openAdminSession(donor)) {
      donorSession.execute(
          connection -> connection.setNetworkTimeout(Runnable::run, TABLE_SCAN_TIMEOUT_MILLIS));
      for (Map<String, String> tableRow :
          donorSession.query(
              connection -> Rows.queryRows(connection, NON_TRANSACTIONAL_TABLES_QUERY))) {
        String checksumSql = "CHECKSUM TABLE " + qualifiedTableName(tableRow);
        checksums.put(
            qualifiedTableName(tableRow),
            Rows.text(
                donorSession.query(connection -> Rows.queryRow(connection, checksumSql)),
                "Checksum"));
      }
    }
    return checksums;
  }

  private static String qualifiedTableName(Map<String, String> row) {
    return SqlQuoting.identifier(Rows.text(row, "TABLE_SCHEMA"))
        + "."
        + SqlQuoting.identifier(Rows.text(row, "TABLE_NAME"));
  }

  /** Returns the option file lines with which the client tools authenticate the server. */
  private String tlsClientOptions(ServerAddress address) throws IOException {
    return switch (adminAccount.encryption().requiredIdentity(address)) {
      case ServerVerification.Plain _ -> "skip-ssl\n";
      case ServerVerification.Unverified _ when !requireTls -> "skip-ssl\n";
      case ServerVerification.Unverified unverified ->
          throw new IOException(
              ("the identity of %s is unverified, so MPP will not let client tools send it"
                      + " a password. If the servers do not use TLS, add --no-replication-tls; otherwise: %s")
                  .formatted(address, unverified.remedy()));
      case ServerVerification.Pinned pinned -> {
        X509Certificate certificate =
            PresentedCertificate.fetchX509(address, HANDSHAKE_TIMEOUT)
                .filter(presented -> pinned.fingerprints().contains(Fingerprint.of(presented)))
                .orElseThrow(
                    () ->
                        new IOException(
                            address + " presented a different certificate; " + pinned.remedy()));
        // The 10.11 tools accept ssl-fp only inside the host option, and only with SHA-1.
        yield "host=\"host=%s;ssl-fp=%s\"\n"
            .formatted(address.host(), Fingerprint.sha1(certificate));
      }
      case ServerVerification.CaSigned signed ->
          signed.caFile().map(file -> "ssl-ca=" + file.toAbsolutePath() + "\n").orElse("")
              + "ssl-verify-server-cert\n";
    };
  }

  /**
   * Replaces a MariaDB server's data with a logical dump of the donor.
   *
   * @return a success message for the operator
   */
  private String dumpAndLoad(Duration timeout) throws IOException {
    var ownerOnly =
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    Path dir = Files.createTempDirectory("mpp-copy", ownerOnly);
    List<Path> files = Stream.of("from", "to", "err0", "err1", "out").map(dir::resolve).toList();
    Process cleaner = deleteWhenThisProcessExits(dir);
    try {
      Files.writeString(dir.resolve("from"), clientOptionFile(donor));
      Files.writeString(dir.resolve("to"), clientOptionFile(server));
      List<String> schemas;
      String dataOptions;
      String restoreSettingsSql;
      try (ServerSession session = openAdminSession(donor)) {
        session.execute(ServerReseeder::requireNoPreparedXa);
        schemas = listSchemas(session);
        // Use the donor's values, because an interrupted reseed leaves the recipient's values
        // relaxed.
        restoreSettingsSql =
            SET_LOAD_SETTINGS_SQL.formatted(
                (Object[])
                    session
                        .query(connection -> Rows.queryValue(connection, LOAD_SETTINGS_QUERY))
                        .split(" ", -1));
        dataOptions =
            hasSystemVersionedTables(session)
                ? DUMP_DATA_OPTIONS + " --dump-history"
                : DUMP_DATA_OPTIONS;
      }
      List<String> userSchemas =
          schemas.stream().filter(name -> !List.of("mysql", "mpp").contains(name)).toList();
      Map<String, String> checksumsBefore = checksumNonTransactionalTables();
      wipeRecipient();
      // Load MPP's procedures last. They let MPP start replication, which needs the GTID position
      // first.
      if (!userSchemas.isEmpty()) {
        // Views may call functions.
        pipeDumpToRecipient(
            userSchemas, "--no-data --no-create-info --skip-triggers --routines", dir, timeout);
      }
      try (ServerSession donorSession = openAdminSession(donor)) {
        donorSession.execute(
            ServerReseeder::requireNoPreparedXa); // Check as close to the snapshot as possible.
      }
      pipeDumpToRecipient(schemas, dataOptions, dir, timeout);
      Map<String, String> changedTables = checksumNonTransactionalTables();
      changedTables.entrySet().removeAll(checksumsBefore.entrySet());
      if (!changedTables.isEmpty()) {
        throw new IOException(
            ("the copy on %s is inconsistent, because non-transactional tables changed"
                    + " during the dump (%s). Retry when they are idle, or convert them to InnoDB;"
                    + " otherwise%s")
                .formatted(server, String.join(", ", changedTables.keySet()), USE_BACKUP_HINT));
      }
      try (ServerSession recipient = openAdminSession(server);
          ServerSession donorSession = openAdminSession(donor)) {
        // An XA transaction that the snapshot missed is either still prepared or will stop
        // replication when it ends.
        donorSession.execute(ServerReseeder::requireNoPreparedXa);
        var unused =
            ReplicaSetup.initializeBinlogState(
                recipient, donorSession, ReplicaSetup.SET_STATE_AS_ADMIN);
      }
      pipeDumpToRecipient(schemas, DUMP_ROUTINES_OPTIONS, dir, timeout);
      // The application's events were copied in the donor's enabled state.
      String finalSql =
          restoreSettingsSql + ";CALL mpp.switch_events(0);SET GLOBAL event_scheduler = ON";
      try (ServerSession session = openAdminSession(server)) {
        Rows.query(session.connection(), finalSql);
      } catch (SQLException e) {
        throw new IOException(server + ": " + e.getMessage() + "; run " + finalSql, e);
      }
      return "was reseeded from " + donor;
    } finally {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
      Files.delete(dir);
      cleaner.getOutputStream().close();
    }
  }

  /**
   * Starts a shell that deletes the directory when its standard input closes. That also happens if
   * this process is killed, which would otherwise leave the password files behind.
   */
  private static Process deleteWhenThisProcessExits(Path directory) throws IOException {
    return new ProcessBuilder(
            "/bin/sh",
            "-c",
            "trap '' HUP INT TERM; read line; rm -rf -- \"$0\"",
            directory.toString())
        .start();
  }

  /**
   * Returns the text of a client option file for this server, including the administrator's
   * password in plain text.
   */
  private String clientOptionFile(ServerAddress address) throws IOException {
    String user = escapeOptionValue(adminAccount.user());
    return "[client]\nhost=%s\nport=%s\nprotocol=tcp\nmax-allowed-packet=1G\nuser=\"%s\"\npassword=\"%s\"\n%s"
        .formatted(
            address.host(),
            address.port(),
            user,
            escapeOptionValue(adminAccount.password().get()),
            tlsClientOptions(address));
  }

  /** Escapes a value for use inside double quotes in an option file. */
  private static String escapeOptionValue(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"");
  }

  /**
   * Returns the schemas to copy, excluding {@code information_schema}, {@code performance_schema},
   * {@code sys} and non-schema directories.
   */
  private static List<String> listSchemas(ServerSession session) throws IOException {
    return session.query(connection -> Rows.queryColumn(connection, "SHOW DATABASES")).stream()
        .filter(name -> !List.of("information_schema", "performance_schema", "sys").contains(name))
        // A directory that is not a schema, such as lost+found.
        .filter(name -> !name.startsWith("#mysql50#"))
        .toList();
  }

  /**
   * Drops all schemas except {@code mysql}, resets the GTID state and relaxes the load settings.
   * Dropping a procedure must not revoke grants during the load, because the dump restores grants
   * first and then drops and recreates each procedure.
   */
  private void wipeRecipient() throws IOException {
    try (ServerSession session = openAdminSession(server)) {
      Connection connection = session.connection();
      if (session.isWritable()) {
        throw new IOException(server + " is writable: nothing was changed");
      }
      Rows.query(
          connection, "SET sql_log_bin = 0, foreign_key_checks = 0, GLOBAL event_scheduler = OFF");
      Rows.query(connection, "DROP DATABASE IF EXISTS mpp;STOP SLAVE");
      rollBackPreparedXa(connection);
      for (String name : listSchemas(session)) {
        if (!name.equals("mysql")) {
          Rows.query(connection, "DROP DATABASE " + SqlQuoting.identifier(name));
        }
      }
      Rows.query(
          connection,
          "RESET MASTER;SET GLOBAL gtid_slave_pos = '';"
              + SET_LOAD_SETTINGS_SQL.formatted(0, 0, 1 << 30));
    } catch (SQLException e) {
      throw new IOException(
          server + ": " + e.getMessage() + "; run the command again with --reseed", e);
    }
  }

  /**
   * Pipes {@code mariadb-dump} from the donor into the recipient without binary logging.
   *
   * @param options space-separated dump options
   * @param dir the directory that holds the client option files and receives the tools' output
   */
  private void pipeDumpToRecipient(List<String> schemas, String options, Path dir, Duration timeout)
      throws IOException {
    var dump = new ProcessBuilder("mariadb-dump", "--defaults-file=" + dir.resolve("from"));
    dump.command().addAll(List.of((options + " --databases --").split(" ", -1)));
    dump.command().addAll(schemas);
    dump.redirectError(dir.resolve("err0").toFile());
    String initCommand =
        "--init-command="
            + Dialect.of(true).sessionSetupSql()
            + ", sql_log_bin = 0, @mpp_copy = GET_LOCK('mpp_clone', 5)";
    var load = new ProcessBuilder("mariadb", "--defaults-file=" + dir.resolve("to"), initCommand);
    load.redirectError(dir.resolve("err1").toFile()).redirectOutput(dir.resolve("out").toFile());
    List<ProcessBuilder> tools = List.of(dump, load);
    List<Process> running = ProcessBuilder.startPipeline(tools);
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    try {
      for (int i = running.size() - 1; i >= 0; i--) {
        boolean exited =
            running.get(i).waitFor(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (!exited || running.get(i).exitValue() != 0) {
          String errorOutput =
              Files.readString(dir.resolve("err0"), StandardCharsets.ISO_8859_1).strip()
                  + Files.readString(dir.resolve("err1"), StandardCharsets.ISO_8859_1).strip();
          String detail =
              exited
                  ? PlainText.truncate(errorOutput, MAX_ERROR_LENGTH)
                  : "did not finish within " + timeout.toMinutes() + " min";
          throw new IOException(
              ("%s: reseeding from %s failed: %s %s; the server is left with incomplete"
                      + " data, some limits lifted and event_scheduler=OFF: run the command again"
                      + " with --reseed")
                  .formatted(server, donor, tools.get(i).command().getFirst(), detail));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } finally {
      running.forEach(Process::destroyForcibly);
    }
  }
}
