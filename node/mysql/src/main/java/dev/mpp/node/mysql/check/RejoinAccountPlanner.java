package dev.mpp.node.mysql.check;

import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerPreparation.Step;
import dev.mpp.node.mysql.sql.Privileges;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Plans the statements that let every node log in with the account of automatic rejoin. Not
 * thread-safe.
 */
final class RejoinAccountPlanner {
  private static final Duration LOGIN_TIMEOUT = Duration.ofSeconds(5);

  /** MySQL shows ALL PRIVILEGES as a list that depends on its version, so these stand for it. */
  private static final String SAMPLE_GRANT =
      "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, EXECUTE, RELOAD, SUPER, REPLICATION SLAVE ON *.* TO ";

  private final ServerSession server;
  private final Credentials login;
  private final ServerAccounts accounts;

  RejoinAccountPlanner(ServerSession administrator, Credentials login) {
    this.server = administrator;
    this.login = login;
    this.accounts = new ServerAccounts(new CheckContext(administrator), login.user());
  }

  /**
   * Returns the missing steps. Existing accounts get the configured password if the server rejects
   * it.
   *
   * @param managerHosts the host parts of MPP's own accounts, which can include translated
   *     addresses
   */
  List<Step> plan(List<String> managerHosts, ServerPreparation.Choices choices)
      throws SQLException {
    if (ServerAccounts.isSessionUser(server.connection(), login.user())) {
      return List.of(); // Never lock out the administrator.
    }
    List<String> existing = accounts.accountHosts(login.user());
    // A fully privileged account admits every host only on request.
    List<String> needed =
        Stream.of(
                choices.managerHosts().stream(),
                managerHosts.stream().filter(host -> !host.equals("%")),
                choices.nodeHosts().stream())
            .flatMap(part -> part)
            .toList();
    List<String> hosts =
        ServerAccounts.mergeHosts(choices.narrow() ? List.of() : existing, List.of(), needed);
    boolean passwordRejected = isPasswordRejected();
    List<Step> steps = new ArrayList<>();
    for (String host : hosts) {
      String account = SqlQuoting.account(login.user(), host);
      if (!existing.contains(host)) {
        steps.add(
            withPassword(
                "CREATE USER IF NOT EXISTS " + account,
                (server.isEncrypted() ? " REQUIRE SSL" : "") + " PASSWORD EXPIRE NEVER"));
      } else if (passwordRejected) {
        steps.add(withPassword("ALTER USER " + account, ""));
      }
      if (!Privileges.isGranted(server.connection(), SAMPLE_GRANT + account)) {
        steps.add(withoutPassword("GRANT ALL PRIVILEGES ON *.* TO " + account));
      }
    }
    existing.stream()
        .filter(host -> !hosts.contains(host))
        .forEach(
            host ->
                steps.add(
                    withoutPassword(
                        "DROP USER IF EXISTS " + SqlQuoting.account(login.user(), host))));
    return steps;
  }

  /** Returns false if the password cannot be tested from this host. */
  private boolean isPasswordRejected() throws SQLException {
    try {
      if (accounts.hasAccountForThisHost(login.user(), server.isEncrypted())) {
        ServerSession.open(server.address(), login.withCurrentPasswordOnly(), LOGIN_TIMEOUT)
            .close();
      }
      return false;
    } catch (IOException e) {
      return ServerSession.isRejectedByServer(e);
    }
  }

  private Step withPassword(String statement, String options) {
    String prefix = statement + " IDENTIFIED BY ";
    return new Step(
        prefix + "'***'" + options, prefix + SqlQuoting.literal(login.password().get()) + options);
  }

  private static Step withoutPassword(String sql) {
    return new Step(sql, sql);
  }
}
