package dev.mpp.node.mysql.check;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.check.PasswordDigest.Match;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The accounts of one user on one server, with their password hashes. A hash can be verified even
 * if the account does not admit this host. Immutable.
 *
 * <p>A table of created accounts would outlive a dropped account, and would not exist on a server
 * that is only monitored.
 *
 * @param accounts empty if the user has none, or if the session may not read them
 * @param isChannelUser whether the server's own replication channel logs in as this user
 */
public record UserAccounts(
    ServerAddress server, String user, List<Account> accounts, boolean isChannelUser) {

  /**
   * MariaDB stores an account's last authentication method at the top level, the others in a list.
   */
  private static final String MARIADB_QUERY =
      """
      SELECT Host AS host, JSON_VALUE(Priv, '$.max_user_connections') AS connection_limit,
        JSON_VALUE(Priv, CONCAT(path, '.plugin')) AS plugin,
        HEX(JSON_VALUE(Priv, CONCAT(path, '.authentication_string'))) AS hash
      FROM mysql.global_priv JOIN (SELECT '$' AS path UNION SELECT '$.auth_or[0]'
        UNION SELECT '$.auth_or[1]' UNION SELECT '$.auth_or[2]') AS paths
      WHERE User = ? AND (path = '$' OR JSON_EXISTS(Priv, CONCAT(path, '.plugin')))\
      """;

  /** MySQL keeps a second password during a rotation. */
  private static final String MYSQL_QUERY =
      """
      SELECT Host AS host, max_user_connections AS connection_limit, plugin,
        HEX(IF(is_second, User_attributes ->> '$.additional_password', authentication_string)) AS hash
      FROM mysql.user JOIN (SELECT 0 AS is_second UNION SELECT 1) AS passwords
      WHERE User = ? AND (NOT is_second OR User_attributes -> '$.additional_password' IS NOT NULL)\
      """;

  /** The purpose of a user. */
  public enum Role {
    MANAGER(1_000),
    REPLICATION(997),
    REJOIN(997),
    REMOTE_REJOIN(997);

    /**
     * The {@code MAX_USER_CONNECTIONS} of the accounts that MPP creates. The limit identifies them,
     * because MariaDB has no account comments, and it stays with an account in every copy.
     */
    final int connectionLimit;

    Role(int connectionLimit) {
      this.connectionLimit = connectionLimit;
    }
  }

  /**
   * One account.
   *
   * @param isInUse whether a client is logged in; for replication, whether it reads the binary log
   * @param appliesToPeer whether the server selects the account for one of the given peers
   * @param appliesToThisHost whether the server selects the account for this process
   */
  record Account(
      String host,
      List<StoredPassword> passwords,
      boolean isCreatedByMpp,
      boolean isInUse,
      boolean appliesToPeer,
      boolean appliesToThisHost) {
    Match compare(String password) {
      List<Match> matches = passwords.stream().map(stored -> stored.compare(password)).toList();
      return Stream.of(Match.SAME, Match.UNKNOWN)
          .filter(matches::contains)
          .findFirst()
          .orElse(Match.DIFFERENT);
    }
  }

  /**
   * Reads the accounts, and changes nothing. Blocks while it resolves host names.
   *
   * @param peers the servers that may replicate from this server; may include the server itself
   */
  public static UserAccounts read(
      ServerSession session, String user, Role role, Collection<ServerAddress> peers)
      throws IOException {
    return session.query(_ -> query(session, user, role, peers));
  }

  static UserAccounts query(
      ServerSession session, String user, Role role, Collection<ServerAddress> peers)
      throws SQLException {
    return new UserAccounts(
        session.address(),
        user,
        ServerError.DENIED.defaultOnError(
            List.of(), () -> queryAccounts(session, user, role, peers)),
        role == Role.REPLICATION
            && ServerError.DENIED.defaultOnError(
                true,
                () ->
                    session
                        .defaultChannel()
                        .filter(channel -> channel.sourceField("User").equals(user))
                        .isPresent()));
  }

  private static List<Account> queryAccounts(
      ServerSession session, String user, Role role, Collection<ServerAddress> peers)
      throws SQLException {
    Map<String, List<Map<String, String>>> rowsByHost =
        Rows.queryRows(
                session.connection(), session.dialect().choose(MARIADB_QUERY, MYSQL_QUERY), user)
            .stream()
            .collect(Collectors.groupingBy(row -> Rows.text(row, "host")));
    Set<String> hosts = rowsByHost.keySet();
    String clientQuery =
        "SELECT HOST AS host FROM information_schema.PROCESSLIST WHERE USER = ? AND ID <> CONNECTION_ID()"
            + (role == Role.REPLICATION ? " AND COMMAND LIKE 'Binlog Dump%'" : "");
    Set<String> inUse =
        selectAccounts(
            hosts,
            Rows.queryColumn(session.connection(), clientQuery, user).stream()
                .map(ServerAccounts::removePort));
    Set<String> ofPeers =
        selectAccounts(
            hosts,
            peers.stream()
                .filter(peer -> !peer.equals(session.address()))
                // A server on any loopback address connects from 127.0.0.1.
                .map(peer -> peer.host().startsWith("127.") ? "127.0.0.1" : peer.host()));
    Set<String> ofThisHost =
        selectAccounts(
            hosts,
            Stream.of(
                Rows.queryValue(session.connection(), "SELECT SUBSTRING_INDEX(USER(), '@', -1)")));
    List<Account> accounts = new ArrayList<>();
    for (String host : hosts.stream().sorted().toList()) {
      List<Map<String, String>> rows = rowsByHost.getOrDefault(host, List.of());
      accounts.add(
          new Account(
              host,
              rows.stream().map(UserAccounts::toPassword).toList(),
              Rows.number(rows.getFirst(), "connection_limit") == role.connectionLimit,
              inUse.contains(host),
              ofPeers.contains(host),
              ofThisHost.contains(host)));
    }
    return accounts;
  }

  private static Set<String> selectAccounts(Set<String> hosts, Stream<String> clients) {
    return clients
        .distinct()
        .map(client -> ServerAccounts.selectHost(hosts, client))
        .flatMap(Optional::stream)
        .collect(Collectors.toSet());
  }

  private static StoredPassword toPassword(Map<String, String> row) {
    byte[] hash = HexFormat.of().parseHex(Rows.text(row, "hash"));
    return new StoredPassword(
        Rows.text(row, "plugin"), new String(hash, StandardCharsets.ISO_8859_1));
  }

  /** Returns whether the user has a visible account for any host. */
  public boolean exists() {
    return !accounts.isEmpty();
  }

  /** Returns the quoted name of one of the accounts. */
  String nameOf(Account account) {
    return SqlQuoting.account(user, account.host());
  }
}
