package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.readiness.ServerProfile;
import dev.mpp.core.readiness.ServerProfileComparator;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.ServerTraitsReader;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the comparison of two real servers using only what MPP's own account can read. */
abstract class ServerProfileContract extends RealServerTestBase {
  private static final ServiceName SERVICE = new ServiceName("mysql.eraser.test");

  static ServerProfile readProfile(ServerProcess server) throws Exception {
    try (ServerSession session = ServerSession.open(server.address(), MANAGER, seconds(5))) {
      return ServerTraitsReader.read(session, List.of(MANAGER.user()), SERVICE);
    }
  }

  private static List<Finding> differences(ServerProcess active, ServerProcess other)
      throws Exception {
    return ServerProfileComparator.compare(readProfile(active), readProfile(other));
  }

  private static void assertFinding(
      List<Finding> findings, Severity severity, String name, String description) {
    assertTrue(
        findings.stream()
            .anyMatch(
                d ->
                    d.severity() == severity
                        && d.check().name().equals(name)
                        && d.description().contains(description)),
        severity + " " + name + " " + description + " in " + findings);
  }

  @Test
  void reportsOnlyInjectedDifferences() throws Exception {
    ServerProcess active = startPrepared(1);
    ServerProcess other = startPrepared(2);
    active.executeLocally("SET GLOBAL read_only = 0");
    // MariaDB lists this directory as a schema. It exists where the data directory is a mount
    // point.
    Files.createDirectories(Path.of(active.queryValue("SELECT @@datadir"), "lost+found"));
    assertEquals(
        List.of(), differences(active, other).stream().filter(d -> d.hasFailed()).toList());

    active.executeLocally(
        "CREATE USER shop@'10.%' IDENTIFIED BY 'x'; GRANT SELECT ON app.* TO shop@'10.%'");
    other.executeLocally("CREATE USER former@'%' IDENTIFIED BY 'x'");
    other.executeLocally("REVOKE DELETE ON app.* FROM app@'%'");
    active.executeLocally(
        "CREATE EVENT app.nightly ON SCHEDULE EVERY 1 DAY DO DELETE FROM app.t WHERE v < 0");
    active.executeLocally("CREATE TABLE app.late (id INT PRIMARY KEY)");
    other.executeLocally("CREATE TABLE app.cart (id INT PRIMARY KEY) ENGINE=MEMORY");
    other.executeLocally("SET GLOBAL sql_mode = 'STRICT_TRANS_TABLES'");
    other.executeLocally("SET GLOBAL max_connections = 40");
    other.executeLocally("SET GLOBAL max_allowed_packet = 1048576");
    other.executeLocally("SET GLOBAL time_zone = '+05:00'");
    other.executeLocally("SET GLOBAL collation_server = 'latin1_german1_ci'");
    other.executeLocally(
        "SET GLOBAL server_id = " + active.queryValue("SELECT @@global.server_id"));

    List<Finding> findings = differences(active, other);
    assertFinding(findings, Severity.ERROR, "ACCOUNT", "'shop'@'10.%' is missing on the standby");
    assertFinding(findings, Severity.NOTICE, "ACCOUNT", "'former'@'%' exists only on the standby");
    assertFinding(findings, Severity.ERROR, "GRANT", "'app'@'%' on app.*: privileges differ");
    assertFinding(findings, Severity.ERROR, "EVENT", "app.nightly is missing on the standby");
    assertFinding(findings, Severity.ERROR, "SCHEMA", "different tables on the standby");
    assertFinding(findings, Severity.ERROR, "ENGINE", "app.cart uses MEMORY");
    assertFinding(findings, Severity.ERROR, "SQL_MODE", "lacks");
    assertFinding(findings, Severity.WARNING, "MAX_CONNECTIONS", "is 40, but ");
    assertFinding(findings, Severity.ERROR, "MAX_ALLOWED_PACKET", "is 1 MiB, but ");
    assertFinding(findings, Severity.ERROR, "TIME_ZONE", "+05:00");
    assertFinding(findings, Severity.ERROR, "COLLATION_SERVER", "latin1_german1_ci");
    assertFinding(
        findings, Severity.ERROR, "SERVER_ID", "could not replicate from it after a failover");
    assertFalse(findings.toString().contains("authentication_string"), findings.toString());
  }

  @Test
  void writesNothingToSlowLogThatRecordsQueriesWithoutIndex() throws Exception {
    ServerProcess server = startPrepared(1);
    server.execute(
        "SET GLOBAL log_output = 'TABLE', GLOBAL log_queries_not_using_indexes = ON,"
            + " GLOBAL slow_query_log = ON");

    readProfile(server);

    server.execute("SELECT 'control' FROM information_schema.PROCESSLIST");
    assertTrue(server.countRows("mysql.slow_log WHERE sql_text LIKE '%control%'") > 0);
    assertEquals(
        List.of(),
        server.queryRows("SELECT sql_text FROM mysql.slow_log WHERE user_host LIKE 'mpp%'"));
  }

  @Test
  void comparesOnlyVisibleDataWithoutProcedure() throws Exception {
    ServerProcess server = startPrepared(1);
    server.executeLocally("DROP PROCEDURE mpp.describe_server");
    ServerProfile profile = readProfile(server);
    List<Finding> findings = ServerProfileComparator.compare(profile, profile);
    assertTrue(findings.stream().noneMatch(d -> d.hasFailed()), findings.toString());
    assertFinding(
        findings,
        Severity.NOT_CHECKED,
        "COMPARISON",
        "accounts, privileges, events and tables not compared");
  }
}
