package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Finds MariaDB accounts that have {@code READ_ONLY ADMIN} and are used like application accounts.
 * Such an account keeps writing on a fenced server, and those commits are lost.
 *
 * <p>An account counts if it has a TCP session, recently had several, or has write grants on an
 * application schema. One instance per server; thread-safe. See docs/concepts/status.md.
 */
public final class ReadOnlyBypassCheck implements Check {
  private static final String SESSIONS =
      """
    SELECT ID AS id, USER AS user, HOST AS host, IS_USED_LOCK(CONCAT('mpp_command_', ID)) <=> ID AS is_command
    FROM information_schema.PROCESSLIST
    WHERE HOST LIKE '%:%' AND COMMAND NOT IN ('Binlog Dump', 'Connect', 'Killed')
    """;

  private static final Set<String> LOCAL_ROOT =
      Set.of("root@localhost", "root@127.0.0.1", "root@::1");

  /** With this many recent sessions, an account also counts between its short-lived connections. */
  private static final int REPEATED_SESSIONS = 3;

  private static final long HISTORY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final long COMMAND_LOGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private record ClientSession(long id, String user, String hostAndPort) {
    ClientSession(Map<String, String> row) {
      this(Rows.number(row, "id"), Rows.text(row, "user"), Rows.text(row, "host"));
    }

    String host() {
      return hostAndPort.replaceAll("^\\[|]?:\\d+$", "");
    }
  }

  private record AccountUse(String account, long seenNanos) {}

  /** Sessions that were seen while their account had the privilege. They keep it after a REVOKE. */
  private final Map<ClientSession, AccountUse> privilegedSessions = new HashMap<>();

  private List<Map<String, String>> lastAccounts = List.of();
  private final Set<String> reportedAccounts = new TreeSet<>();

  @Override
  public CheckId id() {
    return CheckId.READ_ONLY_BYPASS;
  }

  @Override
  public void run(CheckContext context, Requirements requirements) throws SQLException {
    if (context.isMariaDb()) {
      ServerInspector.Inspection inspection = context.requireInspection();
      check(context.connection(), requirements.adminAccounts(), inspection.nowNanos())
          .forEach(context::add);
    }
  }

  /**
   * Returns one error for each such account.
   *
   * @param adminAccounts exempt accounts, as {@code user@host}, or as {@code user} for every host
   * @param nowNanos monotonic time
   */
  public synchronized List<Finding> check(
      Connection connection, List<String> adminAccounts, long nowNanos) throws SQLException {
    reportedAccounts.clear();
    // Sessions first: one that connects after a REVOKE must not be matched with the old privileges.
    List<ClientSession> sessions = new ArrayList<>(readSessions(connection, false));
    List<Map<String, String>> accounts =
        StoredProcedures.call(connection, "CALL mpp.describe_read_only_bypass()").getFirst();
    lastAccounts = accounts;
    Predicate<String> isExempt = name -> isExempt(name, adminAccounts);
    List<Map<String, String>> privileged =
        accounts.stream()
            .filter(row -> !Rows.text(row, "grantees").isEmpty() && !isExempt.test(nameOf(row)))
            .toList();

    if (sessions.stream()
        .anyMatch(
            session ->
                !privilegedSessions.containsKey(session)
                    && findPossibleAccounts(session, accounts).stream()
                        .anyMatch(privileged::contains))) {
      // An mpp command may have logged in and not yet have taken its lock.
      LockSupport.parkNanos(COMMAND_LOGIN_NANOS);
      sessions.removeAll(readSessions(connection, true));
    }
    Set<String> connected = new TreeSet<>();
    for (ClientSession session : sessions) {
      Optional<String> account =
          Optional.ofNullable(privilegedSessions.get(session))
              .map(AccountUse::account)
              .or(
                  () ->
                      findPossibleAccounts(session, accounts).stream()
                          .filter(privileged::contains)
                          .map(ReadOnlyBypassCheck::nameOf)
                          .findFirst())
              .filter(isExempt.negate());
      if (account.isPresent()) {
        connected.add(account.get());
        privilegedSessions.put(session, new AccountUse(account.get(), nowNanos));
      }
    }
    privilegedSessions.values().removeIf(use -> nowNanos - use.seenNanos() > HISTORY_NANOS);

    List<Finding> findings = new ArrayList<>();
    for (Map<String, String> row : privileged) {
      String account = nameOf(row);
      long recentSessions =
          privilegedSessions.values().stream().filter(use -> use.account().equals(account)).count();
      if (connected.remove(account)
          || recentSessions >= REPEATED_SESSIONS
          || Rows.isOn(row, "has_data_grants")) {
        reportedAccounts.add(account);
        findings.add(
            Finding.error(
                CheckId.READ_ONLY_BYPASS,
                "account %s is used like an application account and bypasses read_only, so a fence does not stop its writes"
                    .formatted(account),
                "REVOKE READ_ONLY ADMIN ON *.* FROM %s; then reconnect its clients. If only administrators use it, add %s to readiness.admin-accounts"
                    .formatted(Rows.text(row, "grantees"), account)));
      }
    }
    for (String account : connected) {
      findings.add(
          Finding.error(
              CheckId.READ_ONLY_BYPASS,
              "sessions of %s from before its privilege was revoked still bypass read_only"
                  .formatted(account),
              "reconnect its clients, or run KILL USER "
                  + SqlQuoting.literal(account.substring(0, account.lastIndexOf('@')))));
    }
    return findings;
  }

  /** Returns the accounts, as {@code user@host}, that had the privilege in the last findings. */
  public synchronized Set<String> reportedAccounts() {
    return Set.copyOf(reportedAccounts);
  }

  /**
   * Kills the accounts' sessions on a read-only server, because sessions keep a revoked privilege.
   * On a writable server they do no harm, and a fence kills them.
   *
   * @param accounts as {@code user@host}; those that lacked the privilege in the last check are
   *     ignored
   */
  public synchronized void killSessionsIfReadOnly(ServerSession session, Set<String> accounts)
      throws SQLException {
    Connection connection = session.connection();
    String query = "SELECT %s AS read_only".formatted(session.dialect().readOnlyExpression());
    if (!Rows.isOn(Rows.queryRow(connection, query), "read_only")) {
      return;
    }
    Predicate<Map<String, String>> wasPrivileged =
        row -> accounts.contains(nameOf(row)) && !Rows.text(row, "grantees").isEmpty();
    StoredProcedures.killSessions(
        connection,
        readSessions(connection, false).stream()
            .filter(
                client ->
                    findPossibleAccounts(client, lastAccounts).stream().anyMatch(wasPrivileged))
            .map(ClientSession::id)
            .toList());
  }

  /** Returns whether the account, as {@code user@host}, is known to be an administrator's. */
  public static boolean isExempt(String account, List<String> adminAccounts) {
    return LOCAL_ROOT.contains(account)
        || adminAccounts.contains(account)
        || adminAccounts.contains(account.substring(0, account.lastIndexOf('@')));
  }

  private static List<ClientSession> readSessions(Connection connection, boolean ofCommands)
      throws SQLException {
    return Rows.queryRows(connection, SESSIONS).stream()
        .filter(row -> Rows.isOn(row, "is_command") == ofCommands)
        .map(ClientSession::new)
        .toList();
  }

  /**
   * The process list may show a host name that matches no account; then any account of the user is
   * possible.
   */
  private static List<Map<String, String>> findPossibleAccounts(
      ClientSession session, List<Map<String, String>> accounts) {
    List<Map<String, String>> ofUser =
        accounts.stream().filter(row -> Rows.text(row, "user").equals(session.user())).toList();
    return ServerAccounts.findAccountFor(ofUser, session.host()).map(List::of).orElse(ofUser);
  }

  /** Returns the account as unquoted {@code user@host}. */
  private static String nameOf(Map<String, String> account) {
    return Rows.text(account, "user") + "@" + Rows.text(account, "host");
  }
}
