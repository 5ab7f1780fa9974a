package dev.mpp.node.mysql.check;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.node.mysql.check.ServerCheck.Requirements;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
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
    SELECT ID AS id, USER AS user, HOST AS host, DB IS NOT NULL AS has_schema,
      IS_USED_LOCK(CONCAT('mpp_command_', ID)) <=> ID OR COMMAND = 'Binlog Dump' AS is_exempt
    FROM information_schema.PROCESSLIST
    WHERE HOST LIKE '%:%' AND COMMAND NOT IN ('Connect', 'Killed')
    """;

  private static final Set<String> LOCAL_ROOT =
      Set.of("root@localhost", "root@127.0.0.1", "root@::1");

  /** With this many recent sessions, an account also counts between its short-lived connections. */
  private static final int REPEATED_SESSIONS = 3;

  private static final long HISTORY_NANOS = TimeUnit.MINUTES.toNanos(10);

  private static final long LOGIN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private record ClientSession(long id, String user, String hostAndPort) {
    ClientSession(Map<String, String> row) {
      this(Rows.number(row, "id"), Rows.text(row, "user"), Rows.text(row, "host"));
    }

    String host() {
      return hostAndPort.replaceAll("^\\[|]?:\\d+$", "");
    }
  }

  /** The classification of a new session after the check has waited for its command lock. */
  private enum Identification {
    CLIENT,
    EXEMPT,
    /**
     * It ended first, as an mpp command's short session can between two reads of the process list.
     * Unless it had selected a schema, only several such sessions indicate an application.
     */
    ENDED
  }

  private record AccountUse(List<String> accounts, long seenNanos) {}

  /** Sessions that were seen while their account had the privilege. They keep it after a REVOKE. */
  private final Map<ClientSession, AccountUse> privilegedSessions = new HashMap<>();

  private List<Map<String, String>> lastAccounts = List.of();
  private final Set<String> reportedAccounts = new TreeSet<>();

  private final long loginAllowanceNanos;

  private ReadOnlyBypassCheck(Duration loginAllowance) {
    this.loginAllowanceNanos = loginAllowance.toNanos();
  }

  /** Returns a check that is quick, because a mistaken finding only delays the adoption. */
  public static ReadOnlyBypassCheck forAdoption() {
    return new ReadOnlyBypassCheck(Duration.ofMillis(100));
  }

  /** Returns a check that allows for slow logins, because a finding leads to a revocation. */
  static ReadOnlyBypassCheck forInspection() {
    return new ReadOnlyBypassCheck(Duration.ofSeconds(2));
  }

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
    Set<String> reportedBefore = Set.copyOf(reportedAccounts);
    reportedAccounts.clear();
    // Sessions first: one that connects after a REVOKE must not be matched with the old privileges.
    List<Map<String, String>> sessionRows = readClientRows(connection);
    List<ClientSession> sessions = sessionRows.stream().map(ClientSession::new).toList();
    List<ClientSession> withSchema =
        sessionRows.stream()
            .filter(row -> Rows.isOn(row, "has_schema"))
            .map(ClientSession::new)
            .toList();
    List<Map<String, String>> accounts =
        StoredProcedures.call(connection, "CALL mpp.describe_read_only_bypass()").getFirst();
    lastAccounts = accounts;
    Predicate<String> isExempt = name -> isExempt(name, adminAccounts);
    List<Map<String, String>> privileged =
        accounts.stream()
            .filter(row -> !Rows.text(row, "grantees").isEmpty() && !isExempt.test(nameOf(row)))
            .toList();

    Function<ClientSession, List<String>> findPrivilegedAccounts =
        session ->
            findPossibleAccounts(session, accounts).stream()
                .filter(privileged::contains)
                .map(ReadOnlyBypassCheck::nameOf)
                .toList();
    Map<ClientSession, Identification> identified =
        awaitNewSessions(
            connection,
            sessions.stream()
                .filter(session -> !privilegedSessions.containsKey(session))
                .filter(
                    session -> !reportedBefore.containsAll(findPrivilegedAccounts.apply(session)))
                .toList());
    Set<String> connected = new TreeSet<>();
    for (ClientSession session : sessions) {
      AccountUse earlier = privilegedSessions.get(session);
      List<String> used =
          (earlier == null ? findPrivilegedAccounts.apply(session) : earlier.accounts())
              .stream().filter(isExempt.negate()).toList();
      Identification identity = identified.getOrDefault(session, Identification.CLIENT);
      if (!used.isEmpty() && identity != Identification.EXEMPT) {
        if (identity == Identification.CLIENT || withSchema.contains(session)) {
          connected.addAll(used);
        }
        privilegedSessions.put(session, new AccountUse(used, nowNanos));
      }
    }
    privilegedSessions.values().removeIf(use -> nowNanos - use.seenNanos() > HISTORY_NANOS);

    List<Finding> findings = new ArrayList<>();
    AdministratorRoles roles = null;
    for (Map<String, String> row : privileged) {
      String account = nameOf(row);
      long recentSessions =
          privilegedSessions.values().stream()
              .filter(use -> use.accounts().contains(account))
              .count();
      if (connected.remove(account)
          || recentSessions >= REPEATED_SESSIONS
          || Rows.isOn(row, "has_data_grants")) {
        reportedAccounts.add(account);
        roles = roles == null ? AdministratorRoles.readAsManager(connection) : roles;
        findings.add(
            Finding.error(
                CheckId.READ_ONLY_BYPASS,
                "account %s is used like an application account and bypasses read_only, so a fence does not stop its writes"
                    .formatted(account),
                "REVOKE READ_ONLY ADMIN ON *.* FROM %s%s; then reconnect its clients. If only administrators use it, add %s to readiness.admin-accounts"
                    .formatted(
                        Rows.text(row, "grantees"), roles.describeRoleRemoval(account), account)));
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
        readClientRows(connection).stream()
            .map(ClientSession::new)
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

  /**
   * Waits for new sessions to turn out to be an mpp command's or a replica's. Both look like any
   * client from their login until they take the command lock or request the binary log.
   */
  private Map<ClientSession, Identification> awaitNewSessions(
      Connection connection, List<ClientSession> newSessions) throws SQLException {
    Map<ClientSession, Identification> identified = new HashMap<>();
    Set<ClientSession> undecided = new HashSet<>(newSessions);
    long startNanos = System.nanoTime();
    while (!undecided.isEmpty() && System.nanoTime() - startNanos < loginAllowanceNanos) {
      LockSupport.parkNanos(LOGIN_POLL_NANOS);
      undecided.forEach(session -> identified.put(session, Identification.ENDED));
      for (Map<String, String> row : Rows.queryRows(connection, SESSIONS)) {
        identified.replace(
            new ClientSession(row),
            Identification.ENDED,
            Rows.isOn(row, "is_exempt") ? Identification.EXEMPT : Identification.CLIENT);
      }
      undecided.removeIf(session -> identified.get(session) != Identification.CLIENT);
    }
    return identified;
  }

  /** Returns the TCP sessions, except those of replicas and mpp commands. */
  static List<Map<String, String>> readClientRows(Connection connection) throws SQLException {
    return Rows.queryRows(connection, SESSIONS).stream()
        .filter(row -> !Rows.isOn(row, "is_exempt"))
        .toList();
  }

  /**
   * The process list may show a host name that matches no account; then any account of the user is
   * possible, except the one for {@code localhost}.
   */
  private static List<Map<String, String>> findPossibleAccounts(
      ClientSession session, List<Map<String, String>> accounts) {
    List<Map<String, String>> ofUser =
        accounts.stream().filter(row -> Rows.text(row, "user").equals(session.user())).toList();
    return ServerAccounts.findAccountFor(ofUser, session.host())
        .map(List::of)
        .orElseGet(
            () ->
                ofUser.stream()
                    .filter(row -> !Rows.text(row, "host").equals("localhost"))
                    .toList());
  }

  /** Returns the account as unquoted {@code user@host}. */
  private static String nameOf(Map<String, String> account) {
    return Rows.text(account, "user") + "@" + Rows.text(account, "host");
  }
}
