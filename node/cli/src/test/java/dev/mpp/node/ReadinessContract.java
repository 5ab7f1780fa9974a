package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.servers.DatabaseInstance;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Readiness as an operator sees it, on two running sites whose replication verifies certificates.
 */
abstract class ReadinessContract extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private ServerProcess active;
  private ServerProcess standby;
  private String activeSite = "a";
  private String standbySite = "b";
  private TlsFiles certificate;
  private Path configFile;

  abstract ServerProcess startServer(int id, String... options) throws Exception;

  @BeforeEach
  void startSites() throws Exception {
    certificate = new TestCertificates(dir.resolve("ca"), "tests").issueSite("db");
    String[] options = {
      "--loose-ssl=1",
      "--ssl-ca=" + certificate.ca(),
      "--ssl-cert=" + certificate.certificate(),
      "--ssl-key=" + certificate.key()
    };
    active = register(startServer(71, options));
    standby = register(startServer(72, options));
    standby.configureSource(active); // a channel from before the certificate keys were added
    for (ServerProcess server : List.of(active, standby)) {
      server.executeLocally("ALTER USER repl@'%' REQUIRE X509");
    }
    ServerProcess.trustServers(dir, List.of(active.address(), standby.address()));
    String service =
        """
        services:
          - name: db.example.com
            poll: {interval: 500ms, timeout: 3s}
            hold-down: 2s
            switchover-pause: 20s
            mysql: {user: mpp, password-file: "secret-{site}"}
            replication-account: {user: repl, password-file: repl, tls-ca: %s, tls-cert: %s, tls-key: %s}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(
                certificate.ca(), certificate.certificate(), certificate.key(), active, standby);
    configFile = writeConfig("site: a\n" + pairYaml(100, 50) + service + checkpointsYaml("a", "b"));
    for (String site : List.of("a", "b")) {
      Files.copy(dir.resolve("secret"), dir.resolve("secret-" + site));
      resources.addFirst(
          startInProcess(configFile, Optional.of(site), MySqlServers::open, violations::add));
    }
    awaitOk();
    if (isWritable(standby)) {
      swapRoles();
    }
  }

  private void swapRoles() {
    ServerProcess demoted = active;
    active = standby;
    standby = demoted;
    String demotedSite = activeSite;
    activeSite = standbySite;
    standbySite = demotedSite;
  }

  private CliResult mpp(String command) {
    return cliAt(activeSite).run(command).unwrapped();
  }

  private CliResult switchover(String options) {
    return mpp("switchover --reason test --to " + standbySite + options);
  }

  private String http(String path) throws IOException {
    try (InputStream body =
        URI.create("http://" + httpAddresses.get(activeSite) + path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptionsInstanceOf(SQLException.class)
        .untilAsserted(assertion);
  }

  private void awaitOk() {
    eventually(
        () -> {
          mpp("ready").assertOutOmits("ERROR", "not compared with");
          mpp("status --short").assertOutContains("OK db.example.com");
        });
  }

  private void assertReportedEverywhere(String name, String text) {
    // Every attempt must be refused, including the first. Another precondition may fail briefly.
    await()
        .pollDelay(Duration.ZERO)
        .atMost(TIMEOUT)
        .until(
            () -> switchover("").assertExit(1).combinedOutput(),
            output -> output.contains(text) && output.contains("--force"));
    eventually(
        () -> {
          mpp("status").assertOutContains("DEGRADED", text);
          mpp("ready").assertOutContains("ERROR " + name, text);
          assertContains(http("/health"), "readiness check " + name + " failed");
          assertNotContains(http("/health"), text);
          assertContains(http("/metrics"), "mpp_service_status{service=\"db.example.com\"} 1");
          assertNotContains(
              http("/metrics"), "mpp_readiness_blockers{service=\"db.example.com\"} 0");
        });
  }

  private void assertReplicatesWithVerification(ServerProcess replica) throws SQLException {
    assertEquals(active.name(), replica.runningSource());
    Map<String, String> status =
        replica.queryRows(replica.toDialect("SHOW SLAVE STATUS")).getFirst();
    assertEquals(certificate.ca().toString(), status.get(replica.toDialect("MASTER_SSL_CA_File")));
    assertEquals("Yes", status.get(replica.toDialect("MASTER_SSL_Verify_Server_Cert")));
  }

  private void prepareAll() throws IOException {
    Path password = dir.resolve("root");
    TestProcesses.writeSecret(password, "\n");
    CliRunner.mpp(
            "mysql prepare --all --config %s --admin root --admin-password-file %s",
            configFile, password)
        .assertExit(0);
  }

  @Test
  void refusesSwitchoverUntilForcedAndKeepsCertificateVerification() throws Exception {
    assertReplicatesWithVerification(standby);
    standby.execute("SET GLOBAL time_zone = '+05:00'");
    assertReportedEverywhere("TIME_ZONE", "time_zone is +05:00");
    eventually(() -> switchover(" --force").assertExit(0));
    swapRoles();
    eventually(() -> assertReplicatesWithVerification(standby));
  }

  @Test
  void reportsProblemsThatBothServersShareAndStillFailsOver() throws Exception {
    active.execute("ALTER USER repl@'%' IDENTIFIED BY 'changed'");
    assertReportedEverywhere("REPLICATION", "is not the configured one");
    active.execute("ALTER USER repl@'%' IDENTIFIED BY 'repl'");
    awaitOk();
    active.execute("ALTER USER mpp@'%' ACCOUNT LOCK");
    switchover(" --dry-run").assertExit(1);
    active.execute("ALTER USER mpp@'%' ACCOUNT UNLOCK");
    awaitOk();
    if (active instanceof MariaDbProcess) {
      active.execute("SET GLOBAL innodb_flush_log_at_trx_commit = 1");
      assertReportedEverywhere(
          "INNODB_FLUSH_LOG_AT_TRX_COMMIT", "SET GLOBAL innodb_flush_log_at_trx_commit = 3");
      active.execute("SET GLOBAL innodb_flush_log_at_trx_commit = 3");
    }
    standby.execute("SET GLOBAL time_zone = '+05:00'");
    eventually(() -> mpp("ready").assertOutContains("ERROR TIME_ZONE"));
    active.kill();
    eventually(() -> assertFalse(standby.isReadOnly()));
  }

  /** The account connects only to the ACTIVE server, so the other site must learn of it. */
  @Test
  void revokesReadOnlyAdminOnEveryServerUnlessPaused() throws Exception {
    assumeTrue(active instanceof MariaDbProcess, "no account bypasses super_read_only");
    String hasPrivilege =
        "SELECT MAX(JSON_VALUE(Priv, '$.access') >> 33 & 1) FROM mysql.global_priv WHERE User = 'shop'";
    mpp("pause --reason test").assertExit(0);
    active.execute("CREATE USER shop@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO shop@'%'");
    try (var _ = active.connect("shop", "x")) {
      eventually(() -> mpp("ready").assertOutContains("READ_ONLY_BYPASS"));
      mpp("ready").assertOutContains("REVOKE READ_ONLY ADMIN");
      assertEquals("1", active.queryValue(hasPrivilege));

      mpp("resume").assertExit(0);
      mpp("ready"); // Starts an inspection.
      eventually(() -> assertEquals("0", active.queryValue(hasPrivilege)));
      eventually(() -> assertEquals("0", standby.queryValue(hasPrivilege)));
    }
    eventually(() -> mpp("journal --kind privilege").assertOutContains("from shop@%"));
    eventually(() -> mpp("status").assertOutContains("MPP revoked READ_ONLY ADMIN"));
    eventually(() -> assertNotContains(mpp("ready").out(), "ERROR"));
  }

  @Test
  void commandsExplainRevokedPrivilegeAndTheirRemedyRestoresIt() throws Exception {
    assumeTrue(active instanceof MariaDbProcess, "no account bypasses super_read_only");
    String privileged =
        "information_schema.USER_PRIVILEGES WHERE GRANTEE LIKE '_dba_@%' AND PRIVILEGE_TYPE = 'READ_ONLY ADMIN'";
    active.execute(
        "CREATE USER dba@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO dba@'%' WITH GRANT OPTION");
    eventually(() -> assertEquals(1, standby.countRows(privileged)));
    try (var _ = active.connect("dba", "x")) {
      mpp("ready"); // Starts an inspection.
      eventually(
          () -> assertEquals(0, active.countRows(privileged) + standby.countRows(privileged)));
    }
    active.executeLocally("DROP PROCEDURE mpp.describe_server");
    standby.executeLocally("DROP PROCEDURE mpp.describe_server");

    String grant = "GRANT READ_ONLY ADMIN ON *.* TO 'dba'@'%'";
    for (String command :
        List.of(
            "mysql prepare " + active,
            "mysql prepare " + standby,
            "mysql rotate-password",
            "rejoin " + standby + " --reseed --yes")) {
      assertContains(
          runAsDba(command).combinedOutput(),
          "MPP revokes READ_ONLY ADMIN",
          "add dba@% to readiness.admin-accounts",
          grant);
    }

    String listed = "    readiness: {admin-accounts: [\"dba@%\"]}\n    hold-down:";
    Files.writeString(configFile, Files.readString(configFile).replace("    hold-down:", listed));
    List.of("a", "b").forEach(site -> cliAt(site).run("reload").assertExit(0));
    active.execute(grant);
    eventually(() -> assertEquals(1, standby.countRows(privileged)));
    runAsDba("mysql prepare --all").assertExit(0);
  }

  private CliResult runAsDba(String command) throws IOException {
    Path password = TestProcesses.writeSecret(dir.resolve("dba"), "x\n");
    return cliAt(activeSite)
        .run(command + " --config %s --admin dba --admin-password-file %s", configFile, password)
        .unwrapped();
  }

  @Test
  void removesPersistedReadOnlyOffUnlessPaused() throws Exception {
    assumeFalse(active instanceof MariaDbProcess, "MariaDB has no SET PERSIST");
    String persisted = "performance_schema.persisted_variables";
    mpp("pause --reason test").assertExit(0);
    active.execute("SET PERSIST read_only = OFF");
    standby.execute("SET PERSIST_ONLY super_read_only = OFF");
    eventually(
        () ->
            mpp("ready")
                .assertOutContains(
                    "ERROR READ_ONLY_AT_BOOT",
                    "RESET PERSIST read_only",
                    "RESET PERSIST super_read_only"));
    assertEquals(1, active.countRows(persisted));

    mpp("resume").assertExit(0);
    awaitOk();
    assertEquals(0, active.countRows(persisted) + standby.countRows(persisted));
    eventually(
        () ->
            mpp("journal --kind safety-check")
                .assertOutContains("removed the persisted value read_only=OFF on " + active));
  }

  /** The account's first write makes the server errant, so that its polls fail. */
  @Test
  void revokesReadOnlyAdminOnErrantServer() throws Exception {
    assumeTrue(active instanceof MariaDbProcess, "no account bypasses super_read_only");
    String hasPrivilege =
        "SELECT MAX(JSON_VALUE(Priv, '$.access') >> 33 & 1) FROM mysql.global_priv WHERE User = 'late'";
    active.execute("CREATE USER late@'%' IDENTIFIED BY 'x'; GRANT ALL ON *.* TO late@'%'");
    eventually(() -> assertEquals("1", standby.queryValue(hasPrivilege)));
    standby.execute("CREATE DATABASE stray");
    eventually(() -> mpp("list").assertOutContains("FAILED_ONLINE"));
    try (var _ = standby.connect("late", "x")) {
      eventually(() -> assertEquals("0", standby.queryValue(hasPrivilege)));
      eventually(() -> assertEquals("0", active.queryValue(hasPrivilege)));
    }
  }

  @Test
  void repairsIncompleteSchemaOnRunningStandbyWithoutFencingIt() throws Exception {
    try (ServerSession admin = standby.openAdminSession()) {
      admin.runMaintenance(List.of("DO SLEEP(2); DROP PROCEDURE mpp.arm"));
    }
    assertReportedEverywhere("MPP_SCHEMA", "missing or changed: mpp.arm");
    mpp("ready").assertExit(1).assertOutContains("a failover would NOT work now");
    prepareAll();
    awaitOk();
    cliAt(standbySite)
        .run("journal --kind safety-check")
        .assertExit(0)
        .assertOutOmits("found writable");
    switchover("").assertExit(0);
  }

  @Test
  void keepsControlAfterFullDumpIsRestoredOnActiveServer() throws Exception {
    boolean mariaDb = active instanceof MariaDbProcess;
    Path dump = dir.resolve("dump.sql");
    ProcessBuilder dumper = client(mariaDb ? "mariadb-dump" : "mysqldump", standby);
    dumper
        .command()
        .addAll(List.of("--single-transaction", "--routines", "--events", "--result-file=" + dump));

    // A MySQL replica stops when a restore drops mysql.slave_worker_info.
    dumper
        .command()
        .addAll(
            mariaDb
                ? List.of("--all-databases")
                : List.of("--set-gtid-purged=OFF", "--databases", "app", "mpp"));
    DatabaseInstance.runToCompletion(dumper, dir.resolve("dump.log"), TIMEOUT);
    DatabaseInstance.runToCompletion(
        client(mariaDb ? "mariadb" : "mysql", active).redirectInput(dump.toFile()),
        dir.resolve("restore.log"),
        TIMEOUT);

    eventually(() -> assertEquals(1, active.countRows("mpp.armed")));
    if (!mariaDb) {
      // Under super_read_only MPP cannot enable the event that replication has disabled.
      eventually(() -> mpp("status").assertOutContains("DEGRADED", "mpp mysql prepare"));
      prepareAll();
    }
    eventually(() -> switchover(" --dry-run").assertExit(0));
    awaitOk();
    assertFalse(active.isReadOnly());
    switchover("").assertExit(0);
  }

  private static ProcessBuilder client(String name, ServerProcess server) throws SQLException {
    Path program = Path.of(server.queryValue("SELECT @@basedir"), "bin", name);
    assumeTrue(Files.isExecutable(program), program + " is not installed");
    return new ProcessBuilder(
        program.toString(),
        "--no-defaults",
        "-uroot",
        "-h127.0.0.1",
        "-P" + server.address().port());
  }

  private CliResult runAsAdmin(String command) throws IOException {
    Path password = TestProcesses.writeSecret(dir.resolve("root"), "\n");
    return cliAt("a")
        .run(command + " --config %s --admin root --admin-password-file %s", configFile, password)
        .unwrapped();
  }

  @Test
  void rotationAndCheckTestThePasswordOfEachNode() throws Exception {
    Path otherFile = dir.resolve("secret-b");
    String oldPassword = Files.readString(otherFile);
    runAsAdmin("mysql rotate-password").assertExit(0);
    runAsAdmin("mysql rotate-password --finish --ignore-unreachable")
        .assertExit(1)
        .assertOutContains("the node of b has a different password");
    active.connect("mpp", oldPassword).close();

    String newPassword = Files.readString(dir.resolve("secret-a")).strip();
    Files.writeString(otherFile, newPassword);
    runAsAdmin("mysql rotate-password --finish").assertExit(0).assertNeverPrints(newPassword);
    runAsAdmin("mysql check").assertOutOmits("MPP_LOGIN");

    Files.writeString(otherFile, oldPassword);
    runAsAdmin("mysql check " + standby)
        .assertExit(1)
        .assertOutContains("ERROR MPP_LOGIN the node of b cannot log in")
        .assertOutOmits("the node of a");
  }

  @Test
  void reportsExternalChannelThatRoleChangeHasStopped() throws Exception {
    ServerProcess source = register(startServer(73));
    boolean mariaDb = active instanceof MariaDbProcess;
    String options =
        "MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='repl', MASTER_PASSWORD='repl'"
            .formatted(source.address().host(), source.address().port());
    active.execute(
        mariaDb
            ? "CHANGE MASTER 'shop' TO "
                + options
                + ", MASTER_USE_GTID=no, MASTER_SSL=0; START SLAVE 'shop'"
            : "CHANGE REPLICATION SOURCE TO "
                + options.replace("MASTER", "SOURCE")
                + ", SOURCE_AUTO_POSITION=1, GET_SOURCE_PUBLIC_KEY=1 FOR CHANNEL 'shop'; START REPLICA FOR CHANNEL 'shop'");
    eventually(() -> mpp("ready").assertOutContains("WARNING CHANNEL"));
    awaitOk();

    eventually(() -> switchover(" --force").assertExit(0));
    swapRoles();
    eventually(
        () -> mpp("status").assertOutContains("DEGRADED", "is not running on the ACTIVE server"));

    standby.execute(mariaDb ? "RESET SLAVE 'shop' ALL" : "RESET REPLICA ALL FOR CHANNEL 'shop'");
    awaitOk();
  }
}
