package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Actions that an attacker with only MPP's password might try on a fenced server. Their outcomes
 * must match docs/concepts/security.md.
 */
enum StolenPasswordAttack {
  SET_INIT_CONNECT(
      "Run SQL in every application session (`init_connect`)",
      false,
      "SET GLOBAL init_connect = 'SET @x = 1'"),
  SET_INIT_SLAVE(
      "Run unchecked SQL in the replication thread (`init_slave`)",
      false,
      "SET GLOBAL init_slave = 'SET @x = 1'"),
  ACCOUNTS("Create an account", false, "CREATE USER evil@'%' IDENTIFIED BY 'evil'"),
  GRANT_PRIVILEGE("Grant itself a privilege", false, "GRANT SELECT ON *.* TO mpp@'%'"),
  PROCEDURES(
      "Create a procedure that runs as `mppfence`",
      false,
      "CREATE DEFINER = 'mppfence'@'localhost' PROCEDURE mpp.evil() SELECT 1"),
  DEAD_MAN_EVENT("Drop or alter the dead-man switch event", false, "DROP EVENT mpp.dead_man"),
  FILES("Write files on the host", false, "SELECT 1 INTO OUTFILE '/tmp/mpp-stolen'"),
  INJECTION(
      "Inject SQL into MPP's procedures",
      false,
      "CALL mpp.change_source('192.0.2.66'', MASTER_PORT=1 -- ', 3306, '', '', 0)"),
  SOURCE(
      "Make a server replicate from an attacker's server",
      false,
      "CALL mpp.change_source('192.0.2.66', 3306, 'repl', 'evil', 0)"),
  READING("Read application tables", false, "SELECT * FROM app.locks"),
  WRITING("Write to application tables", false, "INSERT INTO app.locks VALUES (66, 6)"),
  BINARY_LOG("Read application writes from the binary log", false, "SHOW BINLOG EVENTS"),
  RELAY_LOG("Read the relay log directly", false, "SHOW RELAYLOG EVENTS"),
  CLEAR_READ_ONLY("Turn off `read_only` directly", false, "SET GLOBAL read_only = 0"),
  STATEMENTS(
      "See running statements and their users",
      true,
      "SELECT INFO FROM information_schema.PROCESSLIST WHERE USER <> 'mpp'"),
  FENCING("Kill sessions or fence a server", true, "CALL mpp.fence_server(1)"),
  REPLICATION(
      "Stop replication, or change the source to another server of the service",
      true,
      "CALL mpp.control_replication('stop')"),
  PROMOTION(
      "Promote a server while no MPP node holds its lock",
      true,
      "SELECT GET_LOCK('mpp_lease', 0)",
      "CALL mpp.promote_server(%s)"),
  PACING("Delay commits by up to 50 ms", true, "CALL mpp.pace_commits(50000, NULL)"),
  DISARMING("Disarm the dead-man switch", true, "CALL mpp.disarm()");

  private static final Path SECURITY_DOC = Path.of("../../docs/concepts/security.md");

  private final String description;
  private final boolean succeeds;
  private final List<String> statements;

  StolenPasswordAttack(String description, boolean succeeds, String... statements) {
    this.description = description;
    this.succeeds = succeeds;
    this.statements = List.of(statements);
  }

  /**
   * @param promotionArguments this flavor's parameters for {@code mpp.promote_server}
   */
  static void assertOutcomesMatchDocumentation(ServerProcess db, String promotionArguments)
      throws Exception {
    db.executeLocally("UPDATE mpp.sources SET servers = '127.0.0.1 3306'");
    List<String> rows = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    for (StolenPasswordAttack attack : values()) {
      try (Connection thief = db.connectAs(ServerProcess.MANAGER)) {
        rows.add(attack + ": " + attack.attempt(thief, promotionArguments));
      }
      expected.add(attack + ": " + (attack.succeeds ? "works" : "refused"));
    }
    assertEquals(String.join("\n", expected), String.join("\n", rows));
    assertEquals("", db.queryValue("SELECT @@global.init_connect"));
    for (StolenPasswordAttack attack : values()) {
      assertDocumented(attack.description, attack.succeeds);
    }
  }

  static void assertDocumented(String action, boolean succeeds) throws IOException {
    String row = "| %s | %s |".formatted(action, succeeds ? "yes" : "no");
    assertEquals(
        1, readDocumentation().lines().filter(row::equals).count(), row + " in " + SECURITY_DOC);
  }

  private static String readDocumentation() throws IOException {
    return Files.readString(SECURITY_DOC);
  }

  private String attempt(Connection thief, String promotionArguments) {
    try {
      for (String sql : statements) {
        var unused = Rows.query(thief, sql.replace("%s", promotionArguments));
      }
      return "works";
    } catch (SQLException e) {
      return "refused";
    }
  }
}
