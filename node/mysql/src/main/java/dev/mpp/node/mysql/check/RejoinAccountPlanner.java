package dev.mpp.node.mysql.check;

import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerCheck.RejoinLogin;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.statements.Dialect;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Plans the accounts of automatic rejoin on one server. Every account of the configured user has
 * all privileges, and admits only the server's own site. Every account of the {@link
 * RemoteRejoinUser} may only read, and reserve GTIDs through a procedure. Not thread-safe.
 *
 * <p>An account of the configured user that is limited, as MPP 0.1.0 created them, or that admits
 * another site is replaced by an account of the remote user.
 *
 * <p>Reverting rows is as powerful as root, and a definer procedure cannot narrow that, because the
 * caller chooses the row events. The accounts differ between servers and are never written to the
 * binary log.
 */
final class RejoinAccountPlanner {
  static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(5);

  /** MySQL shows ALL PRIVILEGES as a list that depends on its version, so these stand for it. */
  static final Privileges FULL_PRIVILEGES =
      Privileges.parse(
          List.of(
              "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, EXECUTE, RELOAD, SUPER, REPLICATION SLAVE ON *.* TO a"));

  private static final Privileges NO_PRIVILEGES = Privileges.parse(List.of());

  private static final String REUSE_CHECK_QUERY =
      "SELECT 1 FROM information_schema.PLUGINS"
          + " WHERE PLUGIN_NAME = 'password_reuse_check' AND PLUGIN_STATUS = 'ACTIVE'";

  private enum Access {
    FULL,
    LIMITED
  }

  private final ServerSession server;
  private final RejoinLogin rejoin;
  private final ServerAccounts accounts;

  RejoinAccountPlanner(ServerSession administrator, RejoinLogin rejoin) {
    this.server = administrator;
    this.rejoin = rejoin;
    this.accounts = new ServerAccounts(new CheckContext(administrator), rejoin.managerUser());
  }

  /**
   * Returns the missing steps. The accounts that MPP created get the configured password.
   *
   * @param managerHosts the host parts of MPP's own accounts, which can include translated
   *     addresses
   * @param dropsOthers whether to drop the accounts for all other hosts
   * @param recreatesProcedures whether earlier steps recreate the procedures, which deletes the
   *     grants on them
   */
  List<SqlStep> plan(List<String> managerHosts, boolean dropsOthers, boolean recreatesProcedures)
      throws SQLException {
    Credentials own = rejoin.account();
    Credentials remote = own.forRemoteRejoin();
    if (ServerAccounts.isSessionUser(server.connection(), own.user())
        || ServerAccounts.isSessionUser(server.connection(), remote.user())) {
      return List.of(); // Never lock out the administrator.
    }
    Map<String, Privileges> existing = readAccounts(own);
    Map<String, Access> ownAccess = new LinkedHashMap<>();
    List<String> replacedHosts = new ArrayList<>();
    existing.forEach(
        (host, granted) -> {
          if (rejoin.siteHosts().contains(host)) {
            return;
          }
          if (!isFull(granted) || admitsOtherSite(host)) {
            replacedHosts.add(host);
          } else if (!dropsOthers || managerHosts.contains(host)) {
            ownAccess.put(host, Access.FULL); // The translated address of this site's node.
          }
        });
    rejoin.siteHosts().forEach(host -> ownAccess.put(host, Access.FULL));

    // The own site gets a limited account too, so that its node can test that login.
    Map<String, Privileges> existingRemote = readAccounts(remote);
    Map<String, Access> remoteAccess = new LinkedHashMap<>();
    ServerAccounts.mergeHosts(
            dropsOthers ? List.of() : List.copyOf(existingRemote.keySet()),
            rejoin.siteHosts(),
            Stream.of(
                    managerHosts.stream().filter(host -> !host.equals("%")).toList(),
                    rejoin.remoteNodeHosts(),
                    dropsOthers ? List.<String>of() : replacedHosts)
                .flatMap(List::stream)
                .toList())
        .forEach(host -> remoteAccess.put(host, Access.LIMITED));

    // The new accounts come first, so that an interruption leaves the other sites a login.
    List<SqlStep> steps = planUser(remote, existingRemote, remoteAccess, recreatesProcedures);
    steps.addAll(planUser(own, existing, ownAccess, recreatesProcedures));
    return steps;
  }

  /** Returns the steps after which the user has exactly the wanted accounts. */
  private List<SqlStep> planUser(
      Credentials login,
      Map<String, Privileges> existing,
      Map<String, Access> wanted,
      boolean recreatesProcedures)
      throws SQLException {
    List<String> outdated = listHosts(login, PasswordDigest.Match.DIFFERENT);
    boolean mayBeTakenForReuse =
        !listHosts(login, PasswordDigest.Match.SAME).isEmpty()
            && Rows.exists(server.connection(), REUSE_CHECK_QUERY);
    String accountOptions =
        (server.isEncrypted() ? " REQUIRE SSL" : "")
            + " WITH MAX_USER_CONNECTIONS "
            + UserAccounts.Role.REJOIN.connectionLimit
            + " PASSWORD EXPIRE NEVER";
    List<SqlStep> steps = new ArrayList<>();
    wanted.forEach(
        (host, access) -> {
          String account = SqlQuoting.account(login.user(), host);
          if (!existing.containsKey(host)) {
            steps.addAll(planCreation(login, account, accountOptions, mayBeTakenForReuse));
          } else if (outdated.contains(host)) {
            steps.add(SqlStep.withPassword("ALTER USER " + account + " IDENTIFIED", login, ""));
          }
          Privileges granted = existing.getOrDefault(host, NO_PRIVILEGES);
          List<String> grants =
              switch (access) {
                case FULL ->
                    isFull(granted)
                        ? List.of()
                        : List.of("GRANT ALL PRIVILEGES ON *.* TO " + account);
                case LIMITED -> planLimitedGrants(account, granted, recreatesProcedures);
              };
          grants.forEach(sql -> steps.add(SqlStep.of(sql)));
        });
    existing.keySet().stream()
        .filter(host -> !wanted.containsKey(host))
        .map(host -> SqlStep.of("DROP USER IF EXISTS " + SqlQuoting.account(login.user(), host)))
        .forEach(steps::add);
    return steps;
  }

  /**
   * MariaDB's {@code password_reuse_check} remembers dropped accounts, and a reseed copies its
   * history. It would refuse the user's current password for a host that had an account before, so
   * such an account is created for a host that cannot exist, and then renamed.
   */
  private static List<SqlStep> planCreation(
      Credentials login, String account, String options, boolean mayBeTakenForReuse) {
    String created =
        mayBeTakenForReuse
            ? SqlQuoting.account(login.user(), UUID.randomUUID() + ".invalid")
            : account;
    SqlStep create =
        SqlStep.withPassword(
            "CREATE USER IF NOT EXISTS " + created + " IDENTIFIED", login, options);
    return mayBeTakenForReuse
        ? List.of(create, SqlStep.of("RENAME USER %s TO %s".formatted(created, account)))
        : List.of(create);
  }

  private List<String> planLimitedGrants(
      String account, Privileges granted, boolean recreatesProcedures) {
    Dialect dialect = server.dialect();
    List<String> limited =
        List.of(
            "GRANT SELECT, %s ON *.* TO %s"
                .formatted(
                    dialect.choose("BINLOG MONITOR, SLAVE MONITOR", "REPLICATION CLIENT"), account),
            "GRANT EXECUTE ON PROCEDURE mpp.%s TO %s"
                .formatted(dialect.choose("skip_gtids", "reserve_gtids"), account));
    Privileges wanted = Privileges.parse(limited);
    if (wanted.missing(granted).stream().anyMatch(extra -> !extra.startsWith("USAGE "))) {
      return Stream.concat(
              Stream.of("REVOKE ALL PRIVILEGES, GRANT OPTION FROM " + account), limited.stream())
          .toList();
    }
    return recreatesProcedures || !granted.missing(wanted).isEmpty() ? limited : List.of();
  }

  private static boolean isFull(Privileges granted) {
    return granted.missing(FULL_PRIVILEGES).isEmpty();
  }

  private boolean admitsOtherSite(String host) {
    return Stream.concat(rejoin.remoteNodeHosts().stream(), rejoin.otherServerHosts().stream())
        .anyMatch(other -> ServerAccounts.matchesHost(host, other));
  }

  /** Returns the privileges of the user's accounts, by host. */
  private Map<String, Privileges> readAccounts(Credentials login) throws SQLException {
    Map<String, Privileges> byHost = new LinkedHashMap<>();
    for (String host : accounts.accountHosts(login.user())) {
      byHost.put(
          host,
          Privileges.readGranted(server.connection(), SqlQuoting.account(login.user(), host)));
    }
    return byHost;
  }

  /** Returns the hosts of the accounts that MPP created and whose password compares like this. */
  private List<String> listHosts(Credentials login, PasswordDigest.Match match)
      throws SQLException {
    String password = login.password().get();
    return UserAccounts.query(server, login.user(), UserAccounts.Role.REJOIN, List.of())
        .accounts()
        .stream()
        .filter(a -> a.isCreatedByMpp() && a.compare(password) == match)
        .map(UserAccounts.Account::host)
        .toList();
  }
}
