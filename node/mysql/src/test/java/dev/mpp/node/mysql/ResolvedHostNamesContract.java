package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ServerProfileBuilder;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.FragmentState;
import dev.mpp.node.mysql.check.PreparationExecutor;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerInspector;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.sql.StoredProcedures;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests the accounts of automatic rejoin on a server that resolves host names, as servers do by
 * default. Its procedures see "localhost" for a login whose account has the host 127.0.0.1.
 */
abstract class ResolvedHostNamesContract extends RealServerTestBase {
  private static final Credentials REJOIN =
      new Credentials("mpp_rejoin", () -> "rejoin-secret", ServerProcess.TLS);
  private static final Credentials REMOTE = REJOIN.forRemoteRejoin();
  private static final String CALL = "CALL mpp.control_replication('stop all')";
  private static final String LOCAL = "127.0.0.1";
  private static final String ELSEWHERE = "192.0.2.1";
  private static final String NETWORK = "198.51.100.0/255.255.255.0";

  private ServerProcess db;

  @Test
  void tellsOwnSiteFromOtherSitesByUserName() throws Exception {
    db =
        mariaDb
            ? startUnprepared(23, "--skip-name-resolve=OFF", "--ssl")
            : closeLater(MySqlProcess.startResolvingNames(23));
    db.prepareAgain();

    assertOtherSiteIsNoAdministrator();
    var ownSite = createAccounts(REJOIN, LOCAL, ELSEWHERE, NETWORK);
    assertOwnSiteIsAdministrator(ownSite);
    assertLegacyAccountsAreReportedAndDropped(ownSite);
    assertDeniedRemoteCallIsReported(ownSite);
    assertLimitedAccountsAreHiddenFromComparison();

    var longest = new Credentials("r".repeat(32), REJOIN.password(), ServerProcess.TLS);
    assertOwnSiteIsAdministrator(createAccounts(longest, LOCAL, ELSEWHERE));
  }

  private void assertOtherSiteIsNoAdministrator() throws Exception {
    createAccounts(REJOIN, ELSEWHERE, LOCAL);
    try (ServerSession session = open(REMOTE)) {
      assertContains(
          assertThrows(IOException.class, () -> session.execute(c -> Rows.query(c, CALL)))
              .getMessage(),
          "denied");
      assertContains(evictAsLockHolder(session), REMOTE.user());
    }
    assertThrows(IOException.class, () -> open(REJOIN).close());
  }

  private void assertOwnSiteIsAdministrator(ServerCheck.RejoinLogin login) throws Exception {
    try (ServerSession session = open(login.account())) {
      session.execute(c -> Rows.query(c, CALL));
      assertEquals("", evictAsLockHolder(session), "a node must not kill the session that reverts");
    }
    assertEquals("", findAccountProblems(login));
    assertEquals(1, db.countRows("mysql.user WHERE User = '" + login.account().user() + "'"));
  }

  /** MPP 0.1.0 gave the limited accounts the configured name. */
  private void assertLegacyAccountsAreReportedAndDropped(ServerCheck.RejoinLogin login)
      throws Exception {
    db.executeLocally("CREATE USER mpp_rejoin@'203.0.113.1'");
    db.executeLocally("GRANT SELECT ON *.* TO mpp_rejoin@'203.0.113.1'");
    db.executeLocally(
        "GRANT EXECUTE ON PROCEDURE %s TO mpp_rejoin@'203.0.113.1'".formatted(limitedProcedure()));
    // MySQL 8 shows a procedure the address of a login that has matched by address.
    if (isSeenByName()) {
      assertContains(findAccountProblems(login), "procedures refuse mpp_rejoin");
    }
    assertOwnSiteIsAdministrator(createAccounts(REJOIN, LOCAL, ELSEWHERE, NETWORK));
    assertEquals(
        1, db.countRows("mysql.user WHERE User = 'mpp_rejoin_remote' AND Host = '203.0.113.1'"));
  }

  private void assertDeniedRemoteCallIsReported(ServerCheck.RejoinLogin login) throws Exception {
    String account = "mpp_rejoin_remote@'" + LOCAL + "'";
    db.executeLocally("GRANT EXECUTE ON PROCEDURE mpp.arm TO " + account);
    db.executeLocally(
        "REVOKE EXECUTE ON PROCEDURE %s FROM %s".formatted(limitedProcedure(), account));
    assertContains(findAccountProblems(login), "procedures refuse mpp_rejoin_remote");

    db.executeLocally("ALTER USER " + account + " IDENTIFIED BY 'an-outdated-password'");
    assertContains(findAccountProblems(login), "mpp_rejoin_remote cannot log in");
    assertEquals("", findAccountProblems(createAccounts(REJOIN, LOCAL, ELSEWHERE, NETWORK)));
  }

  /** A node would report them as a difference between servers, and as schema writers. */
  private void assertLimitedAccountsAreHiddenFromComparison() throws Exception {
    try (ServerSession node = open(MANAGER)) {
      for (String procedure : List.of("describe_server", "describe_schema_writers")) {
        String rows = Rows.query(node.connection(), "CALL mpp." + procedure + "()").toString();
        assertContains(rows, REJOIN.user());
        assertFalse(rows.contains(REMOTE.user()), rows);
      }
    }
  }

  private String limitedProcedure() {
    return mariaDb ? "mpp.skip_gtids" : "mpp.reserve_gtids";
  }

  /** Takes one of MPP's locks, and returns the login that a node then kills, if any. */
  private String evictAsLockHolder(ServerSession holder) throws Exception {
    assertEquals("1", Rows.queryValue(holder.connection(), "SELECT GET_LOCK('mpp_prepare', 30)"));
    try (ServerSession node = open(MANAGER)) {
      return StoredProcedures.evictLockHolder(node.connection(), "mpp_prepare");
    }
  }

  private ServerSession open(Credentials login) throws IOException {
    return ServerSession.open(db.address(), login, DEFAULT_TIMEOUT);
  }

  private boolean isSeenByName() throws Exception {
    try (ServerSession session = open(REJOIN)) {
      return Rows.queryValue(session.connection(), "SELECT USER()").endsWith("@localhost");
    }
  }

  private ServerCheck.RejoinLogin createAccounts(
      Credentials account, String ownSite, String... otherSites) throws Exception {
    var login =
        new ServerCheck.RejoinLogin(
            account, MANAGER.user(), List.of(ownSite), List.of(otherSites), List.of());
    try (ServerSession admin = db.openAdminSession()) {
      var _ =
          new PreparationExecutor(admin, ServerPreparation.planRejoinAccount(admin, login)).apply();
      assertEquals(List.of(), ServerPreparation.planRejoinAccount(admin, login).steps());
    }
    return login;
  }

  /** Runs the checks of {@code mpp ready}, and returns the findings that name the account. */
  private String findAccountProblems(ServerCheck.RejoinLogin login) throws Exception {
    var requirements =
        new ServerCheck.Requirements(
            "mpp",
            true,
            true,
            false,
            Optional.empty(),
            Optional.of(login),
            ServiceKind.FAILOVER,
            Set.of(db.address()),
            ServerCheck.ServerUsage.CANDIDATE,
            List.of(),
            List.of(),
            List.of(),
            false);
    var expected =
        new ServerInspector.Expectations(
            requirements,
            MANAGER,
            Optional.empty(),
            Map.of(),
            Optional::empty,
            FragmentState.INSTALLED);
    var profile =
        ServerProfileBuilder.builder()
            .service(new ServiceName("db.example.com"))
            .address(db.address())
            .version("")
            .sections(Map.of())
            .build();
    try (ServerSession session = ServerSession.open(db.address(), MANAGER, DEFAULT_TIMEOUT)) {
      return String.join(
          "; ",
          new ServerInspector()
              .inspect(session, profile, expected, System.nanoTime()).findings().stream()
                  .map(Object::toString)
                  .filter(finding -> finding.contains("REJOIN_ACCOUNT"))
                  .toList());
    }
  }
}
