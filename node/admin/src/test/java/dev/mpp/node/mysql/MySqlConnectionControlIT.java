package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.checkpoints.HandshakeProbe;
import dev.mpp.checkpoints.Probe;
import dev.mpp.checkpoints.ProbeAccount;
import dev.mpp.checkpoints.ProbeFactory;
import dev.mpp.checkpoints.ReachabilityProbe;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.pair.PeerProbeTarget.Response;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.check.PreparationExecutor;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.connection.ServerConnector;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that probes and polls do not pile up logins on a server that delays failed ones. */
@WithMySql
class MySqlConnectionControlIT extends RealServerTestBase {
  private ServerProcess db;
  private ConnectionControlServer control;

  MySqlConnectionControlIT() {
    super(seconds(60));
  }

  @BeforeAll
  void start() throws Exception {
    db = startPrepared(23);
    control = ConnectionControlServer.install(db);
  }

  @BeforeEach
  void reset() throws Exception {
    // The server counts a delayed login of the previous test only when the delay ends.
    await("no login is pending", () -> db.countSessions("COMMAND = 'Connect'") == 0);
    control.reset(1, 1_000);
    db.executeLocally("DROP USER IF EXISTS " + ProbeAccount.USER);
  }

  private static ServerCheck.Requirements requirements(boolean hasAddressProbes) {
    return new ServerCheck.Requirements(
        "mpp",
        true,
        true,
        false,
        Optional.empty(),
        Optional.empty(),
        ServiceKind.FAILOVER,
        Set.of(),
        ServerCheck.ServerUsage.CANDIDATE,
        List.of(),
        List.of(),
        List.of(),
        hasAddressProbes);
  }

  private static void prepare(ServerProcess server, boolean hasAddressProbes) throws Exception {
    var choices =
        new ServerPreparation.Choices(
            List.of("%"), List.of(), false, Optional.empty(), false, false, false);
    try (ServerSession admin = server.openAdminSession()) {
      new PreparationExecutor(
              admin,
              ServerPreparation.plan(admin, MANAGER, requirements(hasAddressProbes), true, choices))
          .apply();
    }
  }

  private boolean checkWarns() throws Exception {
    try (ServerSession admin = db.openAdminSession()) {
      return ServerCheck.run(admin, requirements(true)).findings().stream()
          .anyMatch(found -> found.check().name().equals("PROBE_ACCOUNT") && !found.hasPassed());
    }
  }

  private long countProbeAccounts() throws SQLException {
    return db.countRows("mysql.user WHERE User = 'mpp_probe'");
  }

  private static long globalStatus(ServerProcess server, String name) throws SQLException {
    return Rows.number(
        server.queryRows("SHOW GLOBAL STATUS LIKE '" + name + "'").getFirst(), "Value");
  }

  /** The first login needs the full authentication, and the others use the server's cache. */
  private void assertProbesLogIn(ServerProcess server) throws Exception {
    server.flushAuthenticationCache();
    var probe = closeLater(new HandshakeProbe(server.address(), DEFAULT_TIMEOUT, true));
    long failedLogins = globalStatus(server, "Aborted_connects");
    for (int i = 0; i < 5; i++) {
      assertEquals(Optional.empty(), probe.findFailure());
      await(
          "the probe has left",
          () -> server.countSessions("USER IN ('mpp_probe', 'unauthenticated user')") == 0);
    }
    assertEquals(failedLogins, globalStatus(server, "Aborted_connects"));
  }

  @Test
  void probesLogInWithPreparedAccountDespitePasswordRules() throws Exception {
    prepare(db, false);
    assertEquals(0, countProbeAccounts(), "a service without load balancers needs no account");
    assertTrue(checkWarns());
    db.executeLocally("INSTALL COMPONENT 'file://component_validate_password'");
    db.execute("SET GLOBAL validate_password.length = 50, GLOBAL default_password_lifetime = 1");
    try {
      prepare(db, true);
    } finally {
      db.executeLocally("UNINSTALL COMPONENT 'file://component_validate_password'");
    }
    assertFalse(checkWarns());
    assertProbesLogIn(db);
    assertEquals(0, control.delayedLogins());
    SQLException refusal =
        assertThrows(
            SQLException.class, () -> db.connect(ProbeAccount.USER, ProbeAccount.PASSWORD).close());
    assertContains(refusal.toString() + refusal.getCause(), "max_questions");
    try (ServerSession admin = db.openAdminSession()) {
      assertContains(
          ServerUninstaller.plan(admin, List.of("mpp")).statements().toString(),
          "DROP USER IF EXISTS 'mpp_probe'@'%'");
    }
  }

  @Test
  void prepareLeavesProbeAccountWithoutPrivileges() throws Exception {
    prepare(db, true);
    db.executeLocally("GRANT SELECT ON app.* TO mpp_probe");
    assertTrue(checkWarns());
    prepare(db, true);
    assertEquals(1, db.queryRows("SHOW GRANTS FOR mpp_probe").size());
    db.execute("SET GLOBAL mandatory_roles = 'reader'");
    try {
      prepare(db, true);
      assertEquals(0, countProbeAccounts());
      assertTrue(checkWarns());
    } finally {
      db.execute("SET GLOBAL mandatory_roles = ''");
    }
  }

  @Test
  void probesLogInWithoutTls() throws Exception {
    ServerProcess server = startPrepared(24);
    ConnectionControlServer.install(server);
    prepare(server, true);
    server.execute("SET GLOBAL tls_version = ''; ALTER INSTANCE RELOAD TLS NO ROLLBACK ON ERROR");
    assertProbesLogIn(server);
  }

  @Test
  void addressProbePausesWhenItsLoginsAreDelayed() throws Exception {
    control.reset(1, 3_000);
    var probe = closeLater(new HandshakeProbe(db.address(), DEFAULT_TIMEOUT, true));
    await(
        "the probe pauses",
        () -> {
          assertEquals(Optional.empty(), probe.findFailure(), "a rejected login is no failure");
          sleep(millis(300));
          return probe.isPaused();
        });
  }

  @Test
  void checkpointWithoutUserStopsFailingLogins() throws Exception {
    control.reset(1, 3_000);
    Probe probe = checkpoint("mysql");
    for (int i = 0; i < 12; i++) {
      assertTrue(probe.run().ok());
    }
    assertTrue(control.delayedLogins() <= 4, control.delayedLogins() + " logins were delayed");
  }

  private Probe checkpoint(String method) {
    String spec = "internal:%s:127.0.0.1:%d".formatted(method, db.address().port());
    return ProbeFactory.platform().create(CheckpointSpec.parse(spec, Map.of()));
  }

  @Test
  void serverDoesNotSeeTcpProbes() throws Exception {
    String script = Files.readString(Path.of("../../deploy/integrations/mpp-check"));
    String function = script.substring(script.indexOf("\nprobe() {"), script.indexOf("\n# Query"));
    String port = Integer.toString(db.address().port());
    long before = globalStatus(db, "Connections");
    for (int i = 0; i < 20; i++) {
      assertTrue(checkpoint("simple").run().ok());
      assertEquals(Response.ANSWERED, ReachabilityProbe.probe("127.0.0.1", db.address().port()));
      assertEquals(
          0,
          new ProcessBuilder("bash", "-c", function + "probe 127.0.0.1 " + port).start().waitFor());
    }
    // On a busy machine, an occasional reset comes too late.
    long seen = globalStatus(db, "Connections") - before;
    assertTrue(seen < 15, "the server saw " + seen + " connections");
  }

  /** The node starts with a wrong password, so it cannot ask the server about the plugin. */
  @Test
  void pollsBackOffAfterRejectedPassword() throws Exception {
    var password = new AtomicReference<>("wrong");
    var account = new Credentials("mpp", password::get, ServerProcess.TLS);
    var server = manage(ServerOptions.of(db.address(), "orders", account, seconds(10)));
    for (int i = 0; i < 12; i++) {
      assertEquals(
          PollFailure.AUTHENTICATION, ((PollResult.ConnectFailed) server.poll()).failure());
    }
    assertTrue(control.delayedLogins() <= 4, control.delayedLogins() + " logins were delayed");
    password.set(MANAGER.password().get());
    server.awaitReachable();
  }

  /** The open sessions survive a password change, so only the test logins are rejected. */
  @Test
  void testLoginsBackOffAfterRejectedPassword() throws Exception {
    var password = new AtomicReference<>(MANAGER.password().get());
    var account = new Credentials("mpp", password::get, ServerProcess.TLS);
    var connector =
        new ServerConnector(
            ServerOptions.of(db.address(), "orders", account, seconds(10)), new DetectedFlavor());
    connector.testLogin().session().quit();
    connector.readLoginPolicy(closeLater(db.connectAs(MANAGER)));

    password.set("wrong");
    for (int i = 0; i < 12; i++) {
      assertTrue(
          assertThrows(ServerCallException.class, connector::testLogin).isPasswordRejected());
    }
    assertTrue(control.delayedLogins() <= 4, control.delayedLogins() + " logins were delayed");
    password.set(MANAGER.password().get());
    connector.testLogin().session().quit();
  }
}
