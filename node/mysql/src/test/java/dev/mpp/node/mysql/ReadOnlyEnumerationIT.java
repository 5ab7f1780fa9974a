package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServerFacts;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.ReadOnlyFlag;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.mysql.statements.DetectedFlavor;
import dev.mpp.node.mysql.statements.Dialect;
import dev.mpp.node.mysql.statements.FenceStatements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Runs MPP's SQL on a real server as if {@code read_only} were an enumeration, as in MariaDB 12.
 * Every read of the variable is replaced with a stand-in that returns a word.
 */
class ReadOnlyEnumerationIT extends RealServerTestBase {
  private ServerProcess db;

  ReadOnlyEnumerationIT() {
    super(seconds(60));
  }

  @BeforeAll
  void startServer() throws Exception {
    db = startPrepared(112, "--query-cache-type=ON");
  }

  @BeforeEach
  void disarm() throws Exception {
    db.resetPromotionState("SET GLOBAL read_only = 1");
  }

  /** The server implements {@code query_cache_type} as an enumeration of OFF, ON and DEMAND. */
  @Test
  void procedureRecognizesReadOnlyInEnumerationVariable() throws Exception {
    installSchema("@@GLOBAL.query_cache_type");
    for (String value : List.of("ON", "DEMAND", "OFF")) {
      db.execute("SET GLOBAL query_cache_type = " + value);
      // The procedure refuses with SQLSTATE 45000 unless the server is read-only.
      String state = "";
      try {
        db.execute("CALL mpp.show_relay_log('missing', 4)");
      } catch (SQLException e) {
        state = e.getSQLState();
      }
      assertEquals(!value.equals("ON"), state.equals("45000"), value + ": " + state);
    }
  }

  @Test
  void deadManSwitchLeavesClientsOfReadOnlyServerConnected() throws Exception {
    installSchema(words("OFF", "NO_LOCK"));
    try (Connection reader = db.connectAsApp()) {
      db.execute(DisarmContract.ARM);
      for (int run = 0; run < 3; run++) {
        String previous = db.lastDeadManRun();
        await("the next run", () -> !db.lastDeadManRun().equals(previous));
      }
      assertTrue(reader.isValid(20), "the dead-man switch killed a reader");
    }
  }

  @Test
  void deadManSwitchFencesWritableAndUnrecognizedValues() throws Exception {
    for (String writable : List.of("OFF", "FUTURE")) {
      db.resetPromotionState("SET GLOBAL read_only = 0");
      installSchema(words(writable, "ON"));
      db.execute(DisarmContract.ARM);
      await("the fence of a server with read_only=" + writable, db::isFenced);
    }
  }

  @Test
  void pollAndSqlConditionsRecognizeEveryDocumentedValue() throws Exception {
    for (String value : List.of("0", "OFF", "1", "ON", "NO_LOCK", "NO_LOCK_NO_ADMIN")) {
      boolean readOnly = !List.of("0", "OFF").contains(value);
      try (Connection connection = connectWithStandIn("'" + value + "'")) {
        assertEquals(readOnly, poll(connection).isReadOnly(), value);
        assertEquals(readOnly, holds(connection, ReadOnlyFlag.IS_ON_SQL), value);
        assertEquals(!readOnly, holds(connection, ReadOnlyFlag.IS_OFF_SQL), value);
      }
    }
  }

  @Test
  void unrecognizedValueProvesNothingAndDoesNotPreventFencing() throws Exception {
    db.prepareAgain();
    for (String value : List.of("'FUTURE'", "2", "NULL")) {
      db.execute("SET GLOBAL read_only = 0");
      try (Connection connection = connectWithStandIn(value)) {
        assertContains(
            assertThrows(SQLException.class, () -> poll(connection)).getMessage(),
            "does not recognize read_only");
        assertFalse(holds(connection, ReadOnlyFlag.IS_ON_SQL));
        assertFalse(holds(connection, ReadOnlyFlag.IS_OFF_SQL));
        assertFalse(new FenceStatements(Dialect.of(true)).setReadOnly(connection));
        assertTrue(db.isFenced());
      }
    }
  }

  @Test
  void schemaReadsVariableOnlyThroughSharedExpression() {
    for (boolean forMariaDb : List.of(true, false)) {
      for (String statement :
          PrepareSql.of(forMariaDb, MANAGER, List.of("%")).withAccountBlocking().statements()) {
        String remainder = statement.replace(PrepareSql.readOnlyExpression(), "");
        assertFalse(remainder.matches("(?is).*@@(global\\.)?read_only.*"), statement);
      }
    }
  }

  private static String words(String writable, String readOnly) {
    return "IF(@@GLOBAL.read_only, '%s', '%s')".formatted(readOnly, writable);
  }

  private static boolean holds(Connection connection, String condition) throws SQLException {
    return Rows.exists(connection, "SELECT 1 FROM DUAL WHERE " + condition);
  }

  private ServerFacts poll(Connection connection) throws Exception {
    DetectedFlavor flavor = new DetectedFlavor();
    flavor.detectOrVerify(db.queryValue("SELECT @@version"));
    return flavor.poller().read(connection, System.nanoTime(), true);
  }

  private void installSchema(String standIn) throws SQLException {
    try (Connection connection = connectWithStandIn(standIn)) {
      Rows.executeVerbatim(connection, db.prepareSql().statements());
    }
  }

  private Connection connectWithStandIn(String standIn) throws SQLException {
    return new StandInVariable("@@global.read_only", standIn).applyTo(db.connectAsRoot());
  }
}
