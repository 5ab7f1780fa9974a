package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.admin.copy.ServerReseeder;
import dev.mpp.node.admin.copy.ServerReseederBuilder;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;

/**
 * Base class for tests that copy one MariaDB server to another and compare them by direct queries.
 */
abstract class CopyTestBase extends RealServerTestBase {
  static final Duration COPY_TIMEOUT = Duration.ofMinutes(5);
  private static final String APPLICATION =
      " NOT IN ('mysql', 'sys', 'mpp', 'information_schema', 'performance_schema')";

  ServerProcess donor;
  ServerProcess recipient;
  ServerReseeder reseeder;

  CopyTestBase() {
    super(Duration.ofMinutes(2));
  }

  @BeforeEach
  final void startServers() throws Exception {
    donor = startPrepared(1);
    recipient = startPrepared(2);
    donor.execute(
        "SET GLOBAL read_only = 0; INSERT INTO mpp.canary (service, epoch, site) VALUES ('db', 1, 'a')");
    recipient.executeUnlogged("CREATE DATABASE old; CREATE TABLE old.t SELECT 1 AS v");
    reseeder =
        ServerReseederBuilder.builder()
            .server(recipient.address())
            .donor(donor.address())
            .adminAccount(ServerProcess.ROOT)
            .manager(MANAGER)
            .connectTimeout(DEFAULT_TIMEOUT)
            .requireTls(false)
            .build();
  }

  final void copyLogically() throws IOException {
    try (ServerSession session = reseeder.openAdminSession(recipient.address())) {
      var _ = reseeder.checkPreconditions(session).reseed(session, COPY_TIMEOUT, () -> {});
    }
  }

  /** Lets the recipient catch up, then compares all definitions and rows. */
  final void assertEqualAfterReplication() throws Exception {
    recipient.configureSource(donor);
    recipient.execute("START SLAVE");
    String position = donor.queryValue("SELECT @@gtid_binlog_pos");
    await(
        "the copy has caught up",
        () -> recipient.evaluatesTrue("MASTER_GTID_WAIT('" + position + "', 0) = 0"));
    List<String> queries =
        new ArrayList<>(
            List.of(
                "SELECT * FROM information_schema.SCHEMATA ORDER BY 2",
                "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES ORDER BY 1, 2",
                "SELECT db, name, HEX(body), definer, sql_mode FROM mysql.proc WHERE db"
                    + APPLICATION
                    + " ORDER BY 1, 2",
                "SELECT db, name, HEX(body), definer FROM mysql.event ORDER BY 1, 2",
                "SELECT TRIGGER_NAME, ACTION_STATEMENT, ACTION_ORDER FROM information_schema.TRIGGERS ORDER BY 1"));
    for (Map<String, String> table :
        donor.queryRows(
            "SELECT * FROM information_schema.TABLES WHERE TABLE_SCHEMA" + APPLICATION)) {
      String name = "`%s`.`%s`".formatted(table.get("TABLE_SCHEMA"), table.get("TABLE_NAME"));
      queries.addAll(List.of("SHOW CREATE TABLE " + name, "CHECKSUM TABLE " + name));
    }
    for (String query : queries) {
      assertEquals(describe(donor, query), describe(recipient, query), query);
    }
  }

  /** Omits the redundant schema name that a view's definition may have before a column. */
  private static String describe(ServerProcess server, String query) throws SQLException {
    return server.queryRows(query).toString().replaceAll("`\\w+`\\.(`\\w+`\\.`)", "$1");
  }

  final void assertRecipientCannotBePromoted() throws Exception {
    assertFalse(manage(recipient).perform(promoteCommand(2), seconds(5)).isOk());
    assertEquals(0, recipient.countRows("mysql.proc WHERE db = 'mpp'"));
    assertTrue(IncompleteCopyMarker.isSet(closeLater(recipient.openAdminSession())));
  }
}
