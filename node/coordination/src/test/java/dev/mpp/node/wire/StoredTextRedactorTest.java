package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.proto.v1.ConsistencyRiskKind;
import dev.mpp.proto.v1.ServerStateRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what a node keeps of the messages that earlier releases have stored. */
final class StoredTextRedactorTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "replication SQL thread stopped: Could not execute Write_rows_v1 event on table a.t; Entrada duplicada 'MARKER'",
        "replication I/O thread stopped: Doppelter Eintrag 'MARKER'",
        "received but not applied: 0-1-7; SQL thread error: Query partially completed. Query: 'MARKER",
        "its SQL thread had stopped: Doppelter Eintrag\n'MARKER'",
        "it cannot reach its source: Doppelter Eintrag 'MARKER'",
        "Error 'Unknown column' on query. Default database: 'a'. Query: 'UPDATE t SET c = 'MARKER''",
        "the outside channel 'x' from db:3306 is stopped (Doppelter Eintrag 'MARKER'): repair it",
        "nothing was reverted: Table has no partition for value MARKER; if this persists, add --reseed",
        "the reverted rows could not be compared: Incorrect DATE value: 'MARKER'",
        "killed app@localhost (session 7: SELECT 'MARKER')",
        "killed app@localhost (session 7: idle), app@localhost (session 8: SELECT MARKER)",
        "killed app@localhost (session 7: DROP TABLE t; SELECT 'MARKER')",
        "the prepared XA transaction 'MARKER'",
        "db:3306 can still commit the prepared XA transactions X'MARKER': complete them",
        "mariadb-dump omits prepared XA transactions ('MARKER'). Run the command again",
        "prepared XA transactions hold locks: run XA ROLLBACK or XA COMMIT for 'MARKER'",
        "has XA transactions prepared since its start: 'MARKER': a crash may have undone their commit",
        "0-1-7 is not a row change: INSERT INTO t (c) VALUES ('MARKER')",
        "0-1-7 is not a row change: CREATE TABLE t (c TEXT DEFAULT 'MARKER')",
        "to remove errant transactions that change no rows: FLUSH LOGS; FLUSH /* MARKER */ LOGS (0-2-9)"
      })
  void removesApplicationData(String stored) {
    String redacted = StoredTextRedactor.redact(stored);

    assertFalse(redacted.contains("MARKER"), redacted);
    assertEquals(redacted, StoredTextRedactor.redact(redacted), "a node may store it again");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "replication I/O thread stopped: error connecting to master 'repl@db:3306'",
        "replication I/O thread stopped: Got fatal error 1236 from master when reading data from binary log: 'purged'",
        "replication SQL thread stopped: error 1062 (duplicate key) on table a.t; the server's error log has the full text",
        "its SQL thread had stopped: error 1105; the server's error log has the full text",
        "nothing was reverted: the connection was lost; if this persists, add --reseed",
        "killed app@localhost (session 7: idle), app@localhost (session 8: ALTER TABLE `a`.t)",
        "db:3306 can still commit 2 prepared XA transactions (see XA RECOVER): complete each",
        "run XA ROLLBACK or XA COMMIT for those that XA RECOVER lists",
        "0-1-7 is not a row change: CREATE TABLE a.t; add --reseed",
        "0-1-7 is not a row change: a statement",
        "to remove errant transactions that change no rows: FLUSH LOGS; ANALYZE TABLE a.t; … (0-2-9)"
      })
  void keepsMessagesWithoutApplicationData(String stored) {
    assertEquals(stored, StoredTextRedactor.redact(stored));
  }

  @Test
  void storedConsistencyRiskOpensWithoutXaIds() {
    ServerStateRecord.Builder stored = ServerStateRecord.newBuilder();
    stored
        .addRisksBuilder()
        .setKind(ConsistencyRiskKind.CONSISTENCY_RISK_KIND_RECOVERED_XA)
        .setCause("XA transactions prepared since its start: 'MARKER'");

    assertEquals(
        "XA transactions prepared since its start: [withheld: may quote application data]",
        PersistentStateCodec.decodeServerState(stored.build().toByteArray())
            .risks()
            .get(ConsistencyRisk.RECOVERED_XA));
  }
}
