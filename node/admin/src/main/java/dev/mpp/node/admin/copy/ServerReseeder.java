package dev.mpp.node.admin.copy;

import dev.mpp.core.Buildable;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.RejoinLock;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ApplicationTable;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.RevokedPrivilegeAdvice;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.FenceStatements;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;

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
 * <p><b>MariaDB</b> uses a {@link LogicalCopy}, unless the caller runs a {@link PhysicalCopy}.
 *
 * @param server the recipient
 * @param adminAccount an administrator's account on both servers
 * @param manager MPP's account on both servers
 * @param connectTimeout the limit for each step of connecting
 * @param requireTls on MySQL, whether the clone connection must be encrypted; on MariaDB, whether
 *     to refuse sending a password to an unauthenticated server
 * @param allowsEmptyMemoryTables whether the operator accepts a copy without the rows of MEMORY
 *     tables; see {@link CopyCompleteness}
 */
@Buildable
public record ServerReseeder(
    ServerAddress server,
    ServerAddress donor,
    Credentials adminAccount,
    Credentials manager,
    Duration connectTimeout,
    boolean requireTls,
    @Initializer(source = Buildable.class, value = "FALSE") boolean allowsEmptyMemoryTables)
    implements ServerReseederBuilder.With {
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

  public ServerSession openAdminSession(ServerAddress address) throws IOException {
    return ServerSession.openProtected(address, adminAccount, connectTimeout);
  }

  /**
   * Takes a named lock that prevents concurrent rejoins of the server for the lifetime of the
   * session.
   */
  public void acquireRejoinLock(ServerSession recipient) throws IOException {
    RejoinLock.acquireIn(recipient);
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
      requireBinlog(recipient);
      requireUsableDonor(donorSession);
      if (recipient.isMariaDb()) {
        new LogicalCopy(this).checkPreconditions(recipient);
        return this;
      }
      boolean encrypted = requireTls && donorSession.offersTls();
      checkClonePreconditions(recipient, donorSession);
      new CopyCompleteness(this, CopyMethod.CLONE).checkBeforeErase();
      CloneRehearsal.run(withRequireTls(encrypted));
      return withRequireTls(encrypted);
    }
  }

  static void requireBinlog(ServerSession session) throws IOException {
    if (session.query(connection -> isBinlogDisabled(connection, session.isMariaDb()))) {
      throw new IOException(
          session.address() + " has binary logging disabled: restart it with log_bin first");
    }
  }

  /**
   * Throws an {@link IOException} if a copy of the server would not have a correct GTID position.
   */
  public static void requireUsableDonor(ServerSession donor) throws IOException {
    requireBinlog(donor);
    IncompleteCopyMarker.requireAbsent(donor);
    if (donor.isMariaDb()
        && !donor.isWritable()
        && !donor.query(connection -> Rows.isGlobalOn(connection, "log_slave_updates"))) {
      throw new IOException(
          donor.address() + " runs without log_slave_updates: choose another --donor");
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
   * @param beforeErase runs after the last check, before any data is changed
   * @return the outcome, as the rest of a sentence that starts with the server's name
   * @throws IOException if the copy fails; the server may then have no data and must be reseeded
   *     again
   */
  public String reseed(ServerSession recipient, Duration timeout, Runnable beforeErase)
      throws IOException {
    stopAbandonedCopy(recipient);
    // The tables may have changed while a prompt was waiting.
    new CopyCompleteness(this, recipient.isMariaDb() ? CopyMethod.LOGICAL : CopyMethod.CLONE)
        .checkBeforeErase();
    if (recipient.isMariaDb()) {
      new LogicalCopy(this).run(timeout, beforeErase);
      return "was reseeded from " + donor;
    }
    CloneRehearsal.run(this);
    beforeErase.run();
    dropUnreadableTables();
    return cloneWithRetries(timeout);
  }

  /** Drops the tables that an earlier CLONE left without files, at which the next one fails. */
  private void dropUnreadableTables() throws IOException {
    var _ =
        FenceRetry.runWithRetry(
            () -> openAdminSession(server),
            recipient -> {
              for (ApplicationTable table : ApplicationTable.list(recipient)) {
                if (!CopyMethod.CLONE.copiesRowsOf(table.engine())
                    && table.readContents(recipient) == ApplicationTable.Contents.UNREADABLE) {
                  recipient.runMaintenance(List.of("DROP TABLE IF EXISTS " + table.quoted()));
                }
              }
              return true;
            });
  }

  /**
   * Stops a copy whose command was killed. CLONE and the client programs outlive that command and
   * would write into the next copy.
   *
   * @param recipient an administrator's session that holds the {@linkplain #acquireRejoinLock
   *     rejoin lock}
   */
  public void stopAbandonedCopy(ServerSession recipient) throws IOException {
    for (String lock : LogicalCopy.LOADER_LOCKS) {
      stopLockHolder(recipient, lock);
    }
  }

  private void stopLockHolder(ServerSession recipient, String lock) throws IOException {
    String holderId =
        recipient.query(connection -> Rows.queryValue(connection, "SELECT IS_USED_LOCK(?)", lock));
    if (holderId.isEmpty()) {
      return;
    }
    String detail = "";
    try {
      Rows.query(recipient.connection(), "KILL " + holderId);
    } catch (SQLException e) {
      detail = " (" + e.getMessage() + ")"; // The session may just have ended.
    }
    if (!recipient.tryNamedLock(lock, COPY_STOP_TIMEOUT_SECONDS)) {
      throw new IOException(
          "%s: an earlier copy is still running in session %s%s; run the command again when it has ended"
              .formatted(server, holderId, detail));
    }
    recipient.execute(connection -> Rows.query(connection, "DO RELEASE_LOCK(?)", lock));
  }

  /**
   * Waits until the server accepts MPP's account after the copy, and makes it read-only.
   *
   * @return a session that the caller must close
   * @throws IOException if the server is unreachable or still writable at the timeout, or the clone
   *     was interrupted or has omitted rows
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
        return verifyClonedTables(verifyCloneCompleted(session));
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

  /** Returns the session unless CLONE may have omitted rows; otherwise closes it and throws. */
  private ServerSession verifyClonedTables(ServerSession session) throws IOException {
    if (session.isMariaDb()) {
      return session;
    }
    try {
      return FenceRetry.runWithRetry(
          () -> openAdminSession(server),
          copy -> {
            try (ServerSession donorSession = openAdminSession(donor)) {
              new CopyCompleteness(this, CopyMethod.CLONE).checkAfterCopy(copy, donorSession);
            }
            return session;
          });
    } catch (IOException e) {
      session.close();
      throw new IOException(
          "%s stays out of service until it is reseeded again: %s"
              .formatted(server, e.getMessage()),
          e);
    }
  }

  /**
   * Makes the server read-only in case its configuration starts it writable. MPP also fences it.
   */
  public static void ensureReadOnly(ServerSession session) throws IOException {
    if (session.isWritable()) {
      session.execute(new FenceStatements(session.dialect())::setReadOnly);
    }
  }

  /** Returns how many bytes have arrived, if that is known. Thread-safe. */
  OptionalLong readCopiedBytes() {
    try (ServerSession session = openAdminSession(server)) {
      if (session.isMariaDb()) {
        return OptionalLong.of(session.query(_ -> CopyEstimate.readFileBytes(session)));
      }
      String sql = "SELECT SUM(DATA) FROM performance_schema.clone_progress";
      String bytes = session.query(connection -> Rows.queryValue(connection, sql));
      return bytes.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(bytes));
    } catch (IOException e) {
      return OptionalLong.empty(); // The copy replaces the accounts and restarts the server.
    }
  }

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

  /** Returns whether both servers have the same major and minor version. */
  public static boolean isSameSeries(ServerSession first, ServerSession second) {
    return ServerVersion.parse(first.version())
        .series()
        .equals(ServerVersion.parse(second.version()).series());
  }

  static void requireSameSetting(ServerSession recipient, ServerSession donor, String variable)
      throws IOException {
    ServerSession.Query<String> read =
        connection -> Rows.queryValue(connection, "SELECT @@" + variable);
    String wanted = donor.query(read);
    if (!recipient.query(read).equals(wanted)) {
      throw new IOException(
          "%s needs %s=%s to use the data of %s: set it in my.cnf and initialize the server again"
              .formatted(recipient.address(), variable, wanted, donor.address()));
    }
  }

  static void requirePrivilege(ServerSession session, String privilege) throws IOException {
    if (!session.query(connection -> Privileges.currentUserHasAny(connection, privilege))) {
      throw new IOException(
          "%s: the specified account lacks %s ON *.*, which %s requires%s"
              .formatted(
                  session.address(),
                  session.dialect().choose(privilege, privilege.replace(' ', '_')),
                  session.dialect().choose("the copy", "CLONE"),
                  privilege.equals("READ ONLY ADMIN")
                      ? RevokedPrivilegeAdvice.describe(session)
                      : ""));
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
      for (String lock : List.of("mpp_lease", "mpp_clone")) {
        boolean unused =
            cloneSession.tryNamedLock(lock, 1); // Without it, a fence aborts the clone.
      }
      Rows.query(connection, "SET GLOBAL super_read_only = 0");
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
  static void rollBackPreparedXa(Connection connection) throws SQLException {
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
}
