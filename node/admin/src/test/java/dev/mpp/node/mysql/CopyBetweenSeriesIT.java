package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.ServerVersion;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests logical copies between release series of MariaDB. The newer server is from the installation
 * {@code -Dmpp.mariadb.newer}. Without one, it is a server with a higher version number and changed
 * system tables.
 */
class CopyBetweenSeriesIT extends CopyTestBase {
  private static final String DEFINITIONS_QUERY =
      """
      SELECT TABLE_NAME, COLUMN_NAME, COLUMN_TYPE, COLLATION_NAME FROM information_schema.COLUMNS
      WHERE TABLE_SCHEMA = 'mysql' AND TABLE_NAME <> 'notes' ORDER BY 1, 2""";

  @BeforeEach
  void upgradeRecipient() throws Exception {
    String installation = System.getProperty("mpp.mariadb.newer", "");
    if (installation.isEmpty()) {
      var version = ServerVersion.parse(donor.queryValue("SELECT VERSION()"));
      var next = new ServerVersion(true, version.major(), version.minor() + 1, 0);
      recipient.restartWith("--version=" + next.greetingText());
      recipient.executeUnlogged(
          """
          ALTER TABLE mysql.db ADD IF NOT EXISTS Show_create_routine_priv ENUM('N', 'Y') NOT NULL DEFAULT 'N';
          ALTER TABLE mysql.servers ADD IF NOT EXISTS Options JSON NOT NULL DEFAULT '{}';
          ALTER TABLE mysql.help_keyword ADD future INT""");
    } else {
      recipient = closeLater(MariaDbProcess.startUnprepared(Path.of(installation), 3));
      reseeder = reseeder.withServer(recipient.address());
    }
  }

  @Test
  void newerRecipientKeepsItsSystemTablesAndGetsTheAccounts() throws Exception {
    donor.execute(
        """
        CREATE ROLE reader; GRANT SELECT (v) ON app.t TO reader; GRANT reader TO app;
        CREATE PROCEDURE app.p() DO 1; GRANT EXECUTE ON PROCEDURE app.p TO reader;
        CREATE USER viewer; GRANT SELECT ON app.* TO viewer;
        CREATE SERVER remote FOREIGN DATA WRAPPER mysql OPTIONS (HOST '127.0.0.1', DATABASE 'app');
        INSERT INTO mysql.time_zone_name VALUES ('Test/Zone', 1);
        ALTER TABLE mysql.time_zone ENGINE = InnoDB; INSERT INTO mysql.time_zone VALUES (1, 'N');
        CREATE TABLE mysql.notes (v INT) ENGINE = Aria SELECT 1 AS v; INSERT INTO app.t (v) VALUES (1)""");
    recipient.executeUnlogged("CREATE USER stale; GRANT ALL ON app.* TO stale");
    List<Map<String, String>> definitions = recipient.queryRows(DEFINITIONS_QUERY);

    copyLogically();

    assertEquals(definitions, recipient.queryRows(DEFINITIONS_QUERY));
    assertEquals(TableContents.read(donor, "app"), TableContents.read(recipient, "app"));
    for (String account : List.of("app", "reader", "viewer")) {
      assertEquals(readGrants(donor, account), readGrants(recipient, account));
    }
    recipient.connectAsApp().close();
    assertEquals(0, recipient.countRows("mysql.user WHERE User = 'stale'"));
    assertEquals(
        "app",
        recipient.queryValue(
            "SELECT GROUP_CONCAT(User) FROM mysql.db WHERE Db = 'app' AND Show_create_routine_priv = 'Y'"));
    assertEquals(
        1, recipient.countRows("mysql.servers WHERE JSON_VALUE(Options, '$.database') = 'app'"));
    assertEquals(1, recipient.countRows("mysql.notes, mysql.time_zone, mysql.time_zone_name"));

    recipient.configureSource(donor);
    recipient.execute("START SLAVE");
    donor.execute("CREATE USER late");
    await("the copy replicates", () -> recipient.countRows("mysql.user WHERE User = 'late'") == 1);
  }

  @Test
  void refusesOlderRecipient() throws Exception {
    ServerProcess newer = recipient;
    recipient = donor;
    recipient.execute("SET GLOBAL read_only = 1");
    reseeder = reseeder.withServer(recipient.address()).withDonor(newer.address());
    assertContains(
        assertThrows(IOException.class, this::copyLogically).getMessage(),
        "nothing was erased. Upgrade it to MariaDB");
    assertEquals(1, recipient.countRows("mpp.canary"));
  }

  private static List<String> readGrants(ServerProcess server, String account) throws SQLException {
    return server.queryRows("SHOW GRANTS FOR " + account).stream()
        .map(Object::toString)
        .sorted()
        .toList();
  }
}
