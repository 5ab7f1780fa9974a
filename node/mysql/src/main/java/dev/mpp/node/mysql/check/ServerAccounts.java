package dev.mpp.node.mysql.check;

import dev.mpp.core.model.HostName;
import dev.mpp.node.mysql.sql.LoginBarrierText;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.statements.ScheduledEventStatements;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the accounts of one server, and plans the statements that give MPP's account exactly the
 * privileges it needs. Not thread-safe.
 */
final class ServerAccounts {

  private static final String FORGET_PROCEDURE = "PROCEDURE mpp.reset_binlog";

  /** Global privileges that MPP's account should not have. */
  private static final Pattern MARIADB_EXCESS_PRIVILEGES =
      Pattern.compile(
          "ALL PRIVILEGES|SUPER|BINLOG REPLAY|SELECT|REPLICATION SLAVE|FILE|READ ONLY ADMIN"
              + "|CONNECTION ADMIN|REPLICATION SLAVE ADMIN|REPLICATION MASTER ADMIN"
              + "|SLAVE MONITOR|BINLOG MONITOR");

  private static final Pattern MYSQL_EXCESS_PRIVILEGES =
      Pattern.compile(
          "SUPER|SELECT|REPLICATION SLAVE|FILE|CREATE USER|CLONE ADMIN|EVENT"
              + "|SYSTEM VARIABLES ADMIN|REPLICATION SLAVE ADMIN");

  private final CheckContext context;
  private final Connection connection;
  final String managerUser;

  final String accountTable;

  /** An SQL expression that is 1 for a locked account. */
  final String lockedExpression;

  ServerAccounts(CheckContext context, String managerUser) {
    this.context = context;
    this.connection = context.connection();
    this.managerUser = managerUser;
    this.accountTable = context.isMariaDb() ? "mysql.global_priv" : "mysql.user";
    this.lockedExpression =
        context.isMariaDb()
            ? "COALESCE(JSON_VALUE(Priv, '$.account_locked'), 0)"
            : "account_locked = 'Y'";
  }

  /** Returns whether the grant is needed only to compare servers, not to manage them. */
  private static boolean isReadinessOnlyGrant(String grant) {
    return grant.startsWith("GRANT SHOW");
  }

  /**
   * Lists the privileges that the prepare SQL grants to the user and that are not in {@code
   * granted}; empty if none.
   */
  static String missingPrivileges(Privileges granted, PrepareSql sql, String user) {
    List<String> grants =
        sql.statements().stream()
            .filter(s -> s.startsWith("GRANT ") && !isReadinessOnlyGrant(s))
            .filter(grant -> Privileges.grantee(grant).startsWith("'" + user + "'@"))
            .toList();
    return String.join(", ", granted.missing(Privileges.parse(grants)));
  }

  /**
   * Returns the global privileges of MPP's account that neither an administrator's choice nor the
   * server's configuration requires.
   */
  Set<String> excessPrivileges(Privileges granted) throws SQLException {
    Set<String> excess = new TreeSet<>(granted.global());
    excess.removeIf(
        (context.isMariaDb() ? MARIADB_EXCESS_PRIVILEGES : MYSQL_EXCESS_PRIVILEGES)
            .asMatchPredicate()
            .negate());
    if (granted.byObject().containsKey(FORGET_PROCEDURE)) {
      excess.remove("BINLOG MONITOR");
    }
    if (hasInitConnect()) {
      excess.remove("CONNECTION ADMIN");
    }
    if (granted.global().contains("SET USER ID") || granted.global().contains("SET ANY DEFINER")) {
      excess.remove("EVENT");
    }
    return excess;
  }

  /**
   * @param needsBinlogAccess whether the account should be able to read binary logs, regardless of
   *     its current grants
   */
  private Set<String> excessPrivileges(Privileges granted, boolean needsBinlogAccess)
      throws SQLException {
    Set<String> excess = excessPrivileges(granted);
    if (needsBinlogAccess) {
      excess.remove("BINLOG MONITOR");
    } else if (granted.global().contains("BINLOG MONITOR")) {
      excess.add("BINLOG MONITOR");
    }
    return excess;
  }

  /**
   * Returns whether {@code init_connect} runs the operator's statements in the sessions of
   * unprivileged accounts. The login barrier admits MPP's account by its name.
   */
  private boolean hasInitConnect() throws SQLException {
    return !LoginBarrierText.readOperatorStatements(connection).isEmpty();
  }

  /** Returns whether the session may read the server's account table. */
  boolean canListAccounts() throws SQLException {
    return ServerError.DENIED.defaultOnError(
        false, () -> Rows.exists(connection, "SELECT 1 FROM " + accountTable + " LIMIT 1"));
  }

  /** Returns whether the connection is logged in as that user, for any host. */
  static boolean isSessionUser(Connection connection, String user) throws SQLException {
    return Rows.queryValue(connection, "SELECT CURRENT_USER()").startsWith(user + "@");
  }

  /**
   * Returns the host parts of the user's accounts, and prefetches their grants. Requires an
   * administrator's session.
   */
  List<String> accountHosts(String user) throws SQLException {
    String sql = "SELECT Host AS host FROM " + accountTable + " WHERE User = ? ORDER BY Host";
    List<String> hosts = Rows.queryColumn(connection, sql, user);
    Privileges.prefetchGranted(
        connection, hosts.stream().map(host -> SqlQuoting.account(user, host)).toList());
    return hosts;
  }

  /**
   * Returns the hosts for which MPP should have accounts. Existing hosts are removed only when
   * narrowing.
   *
   * @throws SQLException if the chosen hosts would lock out a node
   */
  static List<String> desiredManagerHosts(List<String> existing, ServerPreparation.Choices choices)
      throws SQLException {
    if (!choices.narrow()) {
      return mergeHosts(existing, choices.managerHosts(), choices.nodeHosts());
    }
    if (choices.managerHosts().isEmpty()) {
      List<String> specificHosts = existing.stream().filter(host -> !host.equals("%")).toList();
      return mergeHosts(specificHosts, List.of(), choices.nodeHosts());
    }
    for (String node : choices.nodeHosts()) {
      if (!node.equals("%") && !matchesHost(choices.managerHosts(), node)) {
        throw new SQLException(
            "the site at %s would have no account: add --manager-host %1$s".formatted(node));
      }
    }
    return choices.managerHosts();
  }

  /** Returns the existing and wanted hosts, plus each needed host that they do not match. */
  static List<String> mergeHosts(List<String> existing, List<String> wanted, List<String> needed) {
    Set<String> hosts = new LinkedHashSet<>(existing);
    hosts.addAll(wanted);
    for (String node : needed) {
      if (!matchesHost(hosts, node)) {
        hosts.add(node);
      }
    }
    return List.copyOf(hosts);
  }

  /**
   * Emits the missing grants for MPP's account that depend on the server or on the administrator's
   * choices. On MariaDB, MPP's sessions must skip {@code init_connect}, whose statements may fail
   * on a read-only server or need other privileges.
   */
  void planOptionalGrants(String host, ServerPreparation.Choices choices, Consumer<String> steps)
      throws SQLException {
    List<String> wanted = new ArrayList<>();
    if (context.isMariaDb()) {
      if (hasInitConnect()) {
        wanted.add("CONNECTION ADMIN ON *.*");
      }
      if (choices.repairLogs()) {
        wanted.addAll(List.of("BINLOG MONITOR ON *.*", "EXECUTE ON " + FORGET_PROCEDURE));
      }
    } else {
      String privilege = ScheduledEventStatements.definerPrivilege(connection);
      boolean switchesEvents =
          choices.switchEvents().isEmpty()
              ? ScheduledEventStatements.hasPendingEvents(connection)
              : choices.switchEvents().get();
      if (switchesEvents
          || ScheduledEventStatements.hasPrivilege(connection, managerUser, privilege)) {
        wanted.add("EVENT ON *.*");
        wanted.add("SESSION_VARIABLES_ADMIN ON *.*"); // Needed to set sql_log_bin.
        String anyDefiner =
            privilege.equals(ScheduledEventStatements.LEGACY_DEFINER_PRIVILEGE)
                ? ""
                : ", ALLOW_NONEXISTENT_DEFINER";
        wanted.add(privilege + anyDefiner + " ON *.*");
      }
    }
    for (String privileges : wanted) {
      String grant = "GRANT " + privileges + " TO " + SqlQuoting.account(managerUser, host);
      // mpp.reset_binlog checks for its own grant, so EXECUTE on the schema does not replace it.
      if (privileges.endsWith(FORGET_PROCEDURE)
          ? !hasForgetGrant(host)
          : !Privileges.isGranted(connection, grant)) {
        steps.accept(grant);
      }
    }
  }

  /**
   * Returns whether MPP's account for this host has a grant on the procedure used to repair binary
   * logs. False if the account does not exist.
   */
  boolean hasForgetGrant(String host) throws SQLException {
    return ServerError.NO_ACCOUNT.defaultOnError(
        false,
        () ->
            Privileges.readGranted(connection, SqlQuoting.account(managerUser, host))
                .byObject()
                .containsKey(FORGET_PROCEDURE));
  }

  /** Returns whether MPP's account for the host requires TLS. */
  boolean requiresTls(String host) throws SQLException {
    return Rows.queryValue(connection, "SHOW CREATE USER " + SqlQuoting.account(managerUser, host))
        .matches("(?s).* REQUIRE (SSL|X509|SUBJECT|ISSUER|CIPHER).*");
  }

  /**
   * Emits statements that remove MPP's unneeded privileges and accounts.
   *
   * @param hosts the hosts whose accounts are kept
   * @throws SQLException if MPP is connected from a host that would lose access
   */
  void planNarrowing(
      List<String> existing, List<String> hosts, boolean needsBinlogAccess, Consumer<String> steps)
      throws SQLException {
    for (String host : existing) {
      String account = SqlQuoting.account(managerUser, host);
      if (!hosts.contains(host)) {
        steps.accept("DROP USER " + account);
        continue;
      }
      Privileges granted = Privileges.readGranted(connection, account);
      List<String> excess =
          excessPrivileges(granted, needsBinlogAccess).stream().map(this::toGrantSyntax).toList();
      if (!excess.isEmpty()) {
        steps.accept("REVOKE " + String.join(", ", excess) + " ON *.* FROM " + account);
      }
      for (String procedure :
          needsBinlogAccess ? List.of("advance_gtid") : List.of("advance_gtid", "reset_binlog")) {
        if (granted.byObject().containsKey("PROCEDURE mpp." + procedure)) {
          steps.accept("REVOKE EXECUTE ON PROCEDURE mpp.%s FROM %s".formatted(procedure, account));
        }
      }
    }
    if (!hosts.containsAll(existing)) {
      String sessions = "SELECT HOST AS host FROM information_schema.PROCESSLIST WHERE USER = ?";
      Set<String> clients = new TreeSet<>();
      Rows.queryColumn(connection, sessions, managerUser)
          .forEach(s -> clients.add(normalizeClientHost(removePort(s))));
      for (String clientHost : clients) {
        if (!admitsClient(hosts, clientHost)) {
          throw new SQLException(
              "MPP is logged in from %s, for which it would have no account: add --manager-host %1$s"
                  .formatted(clientHost));
        }
      }
    }
  }

  /** Returns the name or address in the process list's {@code HOST} column. */
  static String removePort(String client) {
    return client.replaceAll("^\\[|]?:\\d+$", "");
  }

  /**
   * Spells a privilege for GRANT and REVOKE. MySQL's dynamic privileges use underscores.
   *
   * @param privilege the name as normalized by {@link Privileges}
   */
  private String toGrantSyntax(String privilege) {
    boolean spaced = Set.of("REPLICATION SLAVE", "CREATE USER", "EVENT").contains(privilege);
    return context.isMariaDb() || spaced ? privilege : privilege.replace(' ', '_');
  }

  /**
   * Describes what {@code planNarrowing} would change to restrict MPP's account, or returns an
   * empty string if nothing.
   *
   * @param existing the hosts for which the account exists
   * @param hosts the hosts for which it should exist
   * @param needsBinlogAccess whether binary log privileges count as required
   */
  String narrowingAdvice(List<String> existing, List<String> hosts, boolean needsBinlogAccess)
      throws SQLException {
    Set<String> excess = new TreeSet<>();
    for (String host : existing) {
      Privileges granted =
          Privileges.readGranted(connection, SqlQuoting.account(managerUser, host));
      excess.addAll(
          excessPrivileges(
              granted, needsBinlogAccess || granted.byObject().containsKey(FORGET_PROCEDURE)));
    }
    List<String> advice = new ArrayList<>();
    if (!excess.isEmpty()) {
      advice.add("has unnecessary privileges (" + String.join(", ", excess) + ")");
    }
    if (existing.contains("%")) {
      advice.add("can log in from any host");
    }
    String hostOption =
        hosts.equals(List.of("%")) ? " --manager-host HOST (repeat for each MPP host)" : "";
    String remedy = ": mpp mysql prepare --all --narrow" + hostOption;
    return advice.isEmpty() ? "" : "MPP's account " + String.join(" and ", advice) + remedy;
  }

  /**
   * Whether MPP can test a login of that user: an account applies to the host of this session, and
   * requires neither a client certificate nor encryption that the session lacks.
   */
  boolean hasAccountForThisHost(String name, boolean encrypted) throws SQLException {
    String host =
        normalizeClientHost(
            Rows.queryValue(connection, "SELECT SUBSTRING_INDEX(USER(), '@', -1) AS host"));
    String sql = "SELECT Host AS host, ssl_type FROM mysql.user WHERE User = ?";
    return Rows.queryRows(connection, sql, name).stream()
        .filter(account -> admitsClient(List.of(Rows.text(account, "host")), host))
        .max(Comparator.comparingInt(account -> specificity(Rows.text(account, "host"))))
        .map(account -> Rows.text(account, "ssl_type"))
        .filter(required -> required.isEmpty() || (encrypted && required.equals("ANY")))
        .isPresent();
  }

  /**
   * Replaces "localhost" with an address. A server that resolves names uses that name for both the
   * IPv4 and IPv6 loopback.
   */
  private String normalizeClientHost(String host) {
    String loopback = context.address().host().contains(":") ? "::1" : "127.0.0.1";
    return host.equals("localhost") ? loopback : host;
  }

  /**
   * Returns whether any account host matches the client, which is resolved first if the server
   * reported a host name.
   */
  private static boolean admitsClient(List<String> hosts, String client) {
    try {
      return client.matches("[0-9.]+|.*:.*")
          ? matchesHost(hosts, client)
          : Stream.of(InetAddress.getAllByName(client))
              .anyMatch(a -> matchesHost(hosts, HostName.canonical(a.getHostAddress())));
    } catch (UnknownHostException e) {
      return matchesHost(hosts, client); // The account may be defined by host name.
    }
  }

  /** Returns whether any of the account host patterns matches the client. */
  private static boolean matchesHost(Collection<String> hosts, String clientHost) {
    return hosts.stream().anyMatch(host -> matchesHost(host, clientHost));
  }

  /**
   * Selects the account that the server uses for a client: the most specific matching {@code host}
   * among the rows of one user.
   */
  static Optional<Map<String, String>> findAccountFor(
      List<Map<String, String>> accounts, String client) {
    return accounts.stream()
        .filter(row -> matchesHost(Rows.text(row, "host"), client))
        .max(Comparator.comparingInt(row -> specificity(Rows.text(row, "host"))));
  }

  /** Returns the account host that the server selects for a client's address or host name. */
  static Optional<String> selectHost(Collection<String> hosts, String client) {
    return hosts.stream()
        .filter(host -> matchesHost(host, client) || admitsClient(List.of(host), client))
        .max(Comparator.comparingInt(ServerAccounts::specificity));
  }

  /** A literal host ranks above a netmask, and a netmask above patterns, longest prefix first. */
  private static int specificity(String host) {
    int prefixLength = host.replaceFirst("[%_].*", "").length();
    return prefixLength < host.length()
        ? prefixLength
        : Integer.MAX_VALUE - (host.contains("/") ? 1 : 0);
  }

  /**
   * Returns whether an account's host matches the client as the server would match it: as a
   * literal, a pattern with {@code %} and {@code _}, or an address with a netmask.
   */
  static boolean matchesHost(String host, String clientHost) {
    if (host.equals(clientHost) || host.equals("%")) {
      return true;
    }
    String address = clientHost.startsWith("127.0.0.0/") ? "127.0.0.1" : clientHost;
    int slash = host.indexOf('/');
    if (slash > 0) {
      String bits = host.substring(slash + 1);
      // A mask may be a number of bits (MySQL 8.0.23 and newer).
      long mask =
          bits.matches("[0-9]{1,2}")
              ? 0xFFFFFFFFL << (32 - Integer.parseInt(bits))
              : parseIpv4(bits);
      long network = parseIpv4(host.substring(0, slash));
      long clientAddress = parseIpv4(address);
      return mask != -1
          && network != -1
          && clientAddress != -1
          && (clientAddress & mask) == (network & mask);
    }
    String quoted = Pattern.quote(host).replace("%", "\\E.*\\Q").replace("_", "\\E.\\Q");
    return address.matches("(?i)" + quoted);
  }

  /** Returns an IPv4 address as a number, or -1 for other text such as a name or pattern. */
  private static long parseIpv4(String text) {
    return text.matches("[0-9]{1,3}(\\.[0-9]{1,3}){3}")
        ? Stream.of(text.split("\\.", -1))
            .mapToLong(Long::parseLong)
            .reduce(0, (a, b) -> (a << 8) + b)
        : -1;
  }
}
