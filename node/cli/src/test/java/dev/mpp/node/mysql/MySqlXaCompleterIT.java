package dev.mpp.node.mysql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.node.admin.server.XaCompleter;
import dev.mpp.node.admin.server.XaCompleter.Result;
import dev.mpp.node.admin.server.XaCompletionFinder;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the table of {@link XaCompleter}. Each XA transaction inserts one row with its number. */
@WithMySql
class MySqlXaCompleterIT extends RealServerPairTestBase {
  private static final String BINARY_XID = "X'00ff275c',X'0a',7";

  @Test
  void usesErrantGtidOnlyForSameOutcomeOfSamePrepare() throws Exception {
    startPair();
    firstManaged.promote(1);
    prepare(first, "'plain'", 1);
    first.execute("XA ROLLBACK 'plain'; FLUSH BINARY LOGS");
    prepare(first, "'plain'", 2);
    first.execute("FLUSH BINARY LOGS; SET GLOBAL binlog_transaction_compression = ON");
    prepare(first, BINARY_XID, 3);
    prepare(first, "'both'", 4);
    prepare(first, "'reused'", 5);
    prepare(first, "'rollback'", 6);
    prepare(first, "'neither'", 7);
    prepare(first, "'opposite'", 8);
    prepare(first, "'late'", 9);
    first.execute("XA ROLLBACK 'late'");
    secondManaged.startReplication();
    secondManaged.awaitCaughtUpWith(firstManaged);
    secondManaged.stopReplication();
    prepare(first, "'late'", 10);
    first.execute("INSERT INTO app.t (id, v) VALUES (11, 11)");
    firstManaged.fence();
    firstManaged.releaseDeadManLock();
    secondManaged.promote(2);
    try (Connection app = first.connectAsApp()) {
      Rows.query(app, "USE app; XA COMMIT 'plain'; XA COMMIT " + BINARY_XID);
      Rows.query(app, "XA COMMIT 'both'; XA COMMIT 'reused'; XA ROLLBACK 'rollback'");
      Rows.query(app, "XA ROLLBACK 'neither'; XA ROLLBACK 'opposite'; XA COMMIT 'late'");
    }
    second.execute("XA COMMIT 'both'; XA ROLLBACK 'neither'; XA COMMIT 'opposite'");
    prepare(second, "'both'", 12);
    prepare(second, "'late'", 13);

    ServerSession active = closeLater(second.openAdminSession());
    List<XaCompletion> completions =
        XaCompletionFinder.find(closeLater(first.openAdminSession()), active);
    assertFailedCommitLeavesGtidUnused(completions.getFirst());
    var completer = new XaCompleter(active, completions);
    second.execute("FLUSH LOCAL BINARY LOGS; XA ROLLBACK 'reused'");
    prepare(second, "'reused'", 14);
    List<Result> results = new ArrayList<>();
    for (XaCompletion completion : completions) {
      results.add(completer.complete(completion, List.of(first::openAdminSession)));
    }

    assertEquals(
        List.of("2", "3", "4", "8"),
        second.queryRows("SELECT id FROM app.t ORDER BY id").stream()
            .map(row -> row.get("id"))
            .toList());
    assertEquals(
        List.of("both", "late", "reused", "rollback"),
        second.queryRows("XA RECOVER").stream().map(row -> row.get("data")).sorted().toList());
    GtidSet executed = secondManaged.executedGtids();
    assertEquals(
        List.of(true, true, true, false, false, true, false, false),
        completions.stream().map(item -> executed.contains(GtidSet.parse(item.gtid()))).toList());
    assertEquals(
        List.of(
            Result.COMMITTED,
            Result.COMMITTED,
            Result.SAME_OUTCOME,
            Result.OTHER_OUTCOME,
            Result.STILL_PREPARED,
            Result.SAME_OUTCOME,
            Result.OTHER_OUTCOME,
            Result.NOT_FOUND),
        results);
    assertEquals(Result.ALREADY_PRESENT, completer.complete(completions.getFirst(), List.of()));
  }

  private void assertFailedCommitLeavesGtidUnused(XaCompletion completion) throws Exception {
    try (Connection backup = second.connectAsRoot();
        ServerSession active = second.openAdminSession()) {
      Rows.query(backup, "FLUSH TABLES WITH READ LOCK");
      Rows.query(active.connection(), "SET SESSION lock_wait_timeout = 1");
      var completer = new XaCompleter(active, List.of(completion));
      assertThrows(IOException.class, () -> completer.complete(completion, List.of()));
    }
    assertFalse(secondManaged.executedGtids().contains(GtidSet.parse(completion.gtid())));
  }

  private static void prepare(ServerProcess server, String xid, int id) throws SQLException {
    server.execute(
        DivergenceContract.prepareXaSql(xid, "app.t (id, v) VALUES (%d, 0)".formatted(id)));
  }
}
