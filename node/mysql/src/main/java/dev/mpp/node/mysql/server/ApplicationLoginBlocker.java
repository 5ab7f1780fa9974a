package dev.mpp.node.mysql.server;

import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.Vitals;
import dev.mpp.node.mysql.account.FenceOptions;
import dev.mpp.node.mysql.account.FenceOptions.Account;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps applications from logging in to a fenced server, if configured. A fence does not depend on
 * this; failures only appear in its detail. Locked accounts are recorded in {@code mpp.blocked},
 * which is not written to the binary log. Thread-safe.
 *
 * <p>MySQL refuses ALTER USER under {@code super_read_only}, so accounts are locked there before
 * the flag is set, with a time limit. A server is never made writable in order to lock accounts.
 */
final class ApplicationLoginBlocker {
  /** The most that locking accounts may delay setting the read-only flag. */
  private static final Duration PRE_FENCE_TIMEOUT = Duration.ofMillis(100);

  private static final Duration POST_FENCE_TIMEOUT = Duration.ofMillis(300);

  private static final String BLOCKED_ACCOUNTS_QUERY =
      "SELECT GROUP_CONCAT(user, '@', host ORDER BY user, host SEPARATOR ', ') AS accounts"
          + " FROM mpp.blocked";

  private static final String OFFLINE_STATE_QUERY =
      "SELECT @@global.offline_mode AS off, @@global.read_only AS closed, (SELECT COUNT(*) FROM"
          + " information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%') AS replicas";

  /** The result of an attempt to enable {@code offline_mode}. */
  private enum OfflineResult {
    UNSUPPORTED("fence.offline-mode is ignored: MariaDB has no offline_mode"),
    SERVER_WRITABLE("offline_mode not set: the server is writable again"),
    ALREADY_ENABLED("offline_mode is on"),
    REPLICA_CONNECTED("offline_mode not set yet: a replica is still connected"),
    ENABLED("offline_mode set");

    private final String message;

    OfflineResult(String message) {
      this.message = message;
    }
  }

  private final ManagedServerContext context;
  private final FenceOptions options;

  /**
   * Held while logins are being unblocked, so that offline mode is not enabled again concurrently.
   */
  private final ReentrantLock unblockLock = new ReentrantLock();

  private volatile boolean offlineModePending;
  private volatile String lockedAccountsText = "";

  ApplicationLoginBlocker(ManagedServerContext context) {
    this.context = context;
    this.options = context.options.fence();
  }

  /**
   * Locks the accounts on MySQL, within 100 ms.
   *
   * @return a description for operators; empty if there was nothing to do
   */
  String blockBeforeReadOnly(long deadlineNanos) {
    return context.flavor.isKnownMySql() ? lockAccounts(deadlineNanos, PRE_FENCE_TIMEOUT) : "";
  }

  /**
   * Locks the accounts on MariaDB and enables offline mode if configured, within 600 ms. Called
   * once the flag is verified.
   *
   * @return a description for operators; empty if there was nothing to do
   */
  String blockAfterReadOnly(long deadlineNanos) {
    return joinNonEmpty(
        context.flavor.isKnownMySql() ? "" : lockAccounts(deadlineNanos, POST_FENCE_TIMEOUT),
        options.offlineMode() ? tryEnableOfflineMode() : "");
  }

  private static String joinNonEmpty(String... parts) {
    return Stream.of(parts).filter(part -> !part.isEmpty()).collect(Collectors.joining("; "));
  }

  /**
   * Adds the locked accounts and the vitals to polled facts. Offline mode is flagged because MPP
   * can still log in and commit heartbeats when applications cannot.
   */
  ServerFacts annotateFacts(ServerFacts polled, Vitals vitals) {
    boolean writable = polled.access() == ServerFacts.WriteAccess.ALL;
    boolean offline = !polled.loginBlock().isEmpty() && (writable || !usesOfflineMode());
    return polled
        .withLoginBlock(joinNonEmpty(lockedAccountsText, polled.loginBlock()))
        .withVitals(offline ? vitals.inOfflineMode(writable) : vitals);
  }

  /** Reads which accounts are locked, if account locking is configured. Takes at most 300 ms. */
  void refreshLockedAccounts() {
    if (options.blockAccounts().isEmpty() || context.fenceVerifySession.isBusy()) {
      return;
    }
    // On failure keep the last value. The poll reports an unresponsive server.
    context
        .fenceVerifySession
        .tryCall(POST_FENCE_TIMEOUT, this::describeLockedAccounts)
        .ifPresent(text -> lockedAccountsText = text);
  }

  /** Lists the accounts that MPP has locked, or returns an empty string if there are none. */
  private String describeLockedAccounts(Connection connection) throws SQLException {
    String accounts =
        hasUnblockProcedure(connection) ? Rows.queryValue(connection, BLOCKED_ACCOUNTS_QUERY) : "";
    return accounts.isEmpty() ? "" : "accounts locked: " + accounts;
  }

  /** Returns whether offline mode is configured and the flavor supports it. */
  private boolean usesOfflineMode() {
    return options.offlineMode() && context.flavor.isKnownMySql();
  }

  private static boolean hasUnblockProcedure(Connection connection) throws SQLException {
    return StoredProcedures.listCallable(connection).contains("unblock_accounts");
  }

  /**
   * Returns whether {@link #tryEnableOfflineMode} has to be retried, because a replica was still
   * connected or the attempt failed.
   */
  boolean isOfflineModePending() {
    return offlineModePending;
  }

  /**
   * Enables {@code offline_mode} within 300 ms, unless logins are being unblocked or a replica is
   * connected. The replica would be disconnected and might miss transactions that only this server
   * has.
   *
   * @return the outcome for operators
   */
  String tryEnableOfflineMode() {
    if (!unblockLock.tryLock()) {
      return "offline_mode not set: the server is being promoted";
    }
    try {
      OfflineResult result =
          context.fenceVerifySession.callWithin(POST_FENCE_TIMEOUT, this::enableOfflineMode);
      offlineModePending = result == OfflineResult.REPLICA_CONNECTED;
      return result.message;
    } catch (ServerCallException e) {
      offlineModePending = true;
      return "offline_mode not set: " + e.getMessage();
    } finally {
      unblockLock.unlock();
    }
  }

  /**
   * Makes a read-only MySQL server without replicas admit only administrators, and describes the
   * outcome.
   */
  private OfflineResult enableOfflineMode(Connection connection) throws SQLException {
    if (context.dialect().mariaDb()) {
      return OfflineResult.UNSUPPORTED;
    }
    Map<String, String> row = Rows.queryRow(connection, OFFLINE_STATE_QUERY);
    if (!ReadOnlyFlag.isOn(row, "closed")) {
      return OfflineResult.SERVER_WRITABLE; // Another process may have promoted it.
    }
    if (Rows.isOn(row, "off")) {
      return OfflineResult.ALREADY_ENABLED;
    }
    if (Rows.number(row, "replicas") > 0) {
      return OfflineResult.REPLICA_CONNECTED;
    }
    StoredProcedures.call(connection, "CALL mpp.set_offline_mode(1)");
    return OfflineResult.ENABLED;
  }

  /**
   * Locks the configured application accounts within both time limits.
   *
   * @return a description of the outcome or failure, or an empty string if no accounts are
   *     configured
   */
  private String lockAccounts(long deadlineNanos, Duration timeout) {
    if (options.blockAccounts().isEmpty()) {
      return "";
    }
    try {
      // A statement left waiting for a lock would delay the read-only flag.
      long limitNanos = Math.min(deadlineNanos, context.clock.getAsLong() + timeout.toNanos());
      return context.callAndKillOnTimeout(limitNanos, PRE_FENCE_TIMEOUT, this::lockAccounts);
    } catch (ServerCallException e) {
      return "accounts not locked: " + e.getMessage();
    }
  }

  /** Locks the configured accounts and lists them grouped by outcome. Stops at the first error. */
  private String lockAccounts(Connection connection) throws SQLException {
    Map<String, List<String>> verdicts = new TreeMap<>();
    for (Account account : options.blockAccounts()) {
      verdicts
          .computeIfAbsent(lockAccount(connection, account), v -> new ArrayList<>())
          .add(account.toString());
    }
    return verdicts.entrySet().stream()
        .map(e -> e.getKey() + ": " + String.join(", ", e.getValue()))
        .collect(Collectors.joining("; "));
  }

  /**
   * Locks one account through {@code mpp.block_account}.
   *
   * @return the procedure's verdict text, or an explanation if the procedure is missing or the
   *     server is read-only
   */
  private static String lockAccount(Connection connection, Account account) throws SQLException {
    try {
      String call = "CALL mpp.block_account(?, ?)";
      return Rows.text(Rows.queryRow(connection, call, account.user(), account.host()), "verdict");
    } catch (SQLException e) {
      if (ServerError.NO_PROCEDURE.matches(e)) {
        return "accounts not locked (" + e.getMessage() + "; run mpp mysql prepare --all)";
      }
      if (ServerError.READ_ONLY.matches(e)) {
        return "accounts not locked (the server was read-only already)";
      }
      throw e;
    }
  }

  /**
   * Lets applications log in again after a promotion. Idempotent.
   *
   * @throws ServerCallException if something remains blocked
   */
  void unblockLogins(long deadlineNanos) throws ServerCallException {
    unblockLock.lock();
    try {
      offlineModePending = false;
      context.adminSession.run(deadlineNanos, this::unblockLogins);
      lockedAccountsText = "";
    } finally {
      unblockLock.unlock();
    }
  }

  private void unblockLogins(Connection connection) throws SQLException {
    if (usesOfflineMode()) {
      StoredProcedures.call(connection, "CALL mpp.set_offline_mode(0)");
    }
    // Unlock even if the option has since been removed from the configuration.
    if (hasUnblockProcedure(connection)) {
      Rows.query(connection, "CALL mpp.unblock_accounts()");
    }
  }
}
