package dev.mpp.node.admin.revert;

import static dev.mpp.node.admin.binlog.BinlogEventStream.CRC_BYTES;
import static dev.mpp.node.admin.binlog.EventCursor.LENGTH_OFFSET;

import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.binlog.RowEventReader;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.RevokedPrivilegeAdvice;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.server.MaintenanceAllowance;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerCallException;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.ServerErrorText;
import dev.mpp.node.mysql.sql.StreamedRows;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Undoes spooled row changes, newest first, in one transaction that also records their GTIDs. The
 * transaction commits only if {@link RevertedRowCheck} finds every row restored. The server rolls
 * it back if the session is lost. Not thread-safe.
 */
final class RowReverter {
  /** Changes of one table are combined into a statement up to this size. */
  private static final int MAX_BATCH_BYTES = 512 << 10;

  private static final int GTIDS_PER_INSERT = 200;

  /** A statement on a table without a key, or the rollback of a large revert, takes long. */
  private static final Duration STATEMENT_TIMEOUT = Duration.ofMinutes(15);

  /** A node counts from its last poll, and so may fence somewhat before its limit. */
  private static final Duration NEAR_MAINTENANCE_LIMIT =
      MaintenanceAllowance.LIMIT.minusSeconds(10);

  /**
   * Errors that mean that the rows are not as the binary log describes them: a missing row, or a
   * violated key, foreign key, NOT NULL or CHECK constraint.
   */
  private static final Set<Integer> ROW_ERRORS =
      Set.of(1022, 1032, 1048, 1062, 1169, 1216, 1217, 1451, 1452, 1586, 3819, 4025);

  /**
   * Errors that describe the state of the server instead of the rows, and end without a reseed: a
   * lack of disk space or memory, a lock wait, a deadlock, or a killed statement.
   */
  private static final Set<Integer> TRANSIENT_ERRORS =
      Set.of(1021, 1037, 1041, 1114, 1205, 1213, 1317, 1969, 3024);

  private static final int ATTEMPTS_PER_ERROR = 3;

  /** Set explicitly, because an error without a code is treated as a broken connection. */
  private static final int ER_UNKNOWN_ERROR = 1105;

  private final ServerSession server;
  private final RevertAnalysis analysis;
  private final RevertSpool spool;
  private final RevertLimits limits;

  /** When the transaction began or last undid rows; monotonic. */
  private long progressNanos;

  /** The table on which a statement of the current attempt has failed, before any commit. */
  private Optional<TableName> rejectedTable = Optional.empty();

  /**
   * @param analysis has filled the spool without a refusal
   */
  RowReverter(
      ServerSession server, RevertAnalysis analysis, RevertSpool spool, RevertLimits limits) {
    this.server = server;
    this.analysis = analysis;
    this.spool = spool;
    this.limits = limits;
  }

  /**
   * Reverts all rows or none. Replication must be stopped. An attempt that the server rejects is
   * repeated, and the same error in three attempts is a refusal.
   *
   * @throws RevertRefusedException if the transaction was rolled back, and would be again
   */
  void revert(ErrantGtidSet errant) throws IOException, SQLException {
    server.connection().setNetworkTimeout(Runnable::run, (int) STATEMENT_TIMEOUT.toMillis());
    var check = new RevertedRowCheck(server.connection(), analysis.changedTables(), limits);
    Map<Integer, Integer> attemptsByError = new HashMap<>();
    while (true) {
      rejectedTable = Optional.empty();
      try {
        server.runMaintenance(setupSql(), connection -> runTransaction(connection, errant, check));
        return;
      } catch (SQLException e) {
        if (rejectedTable.isEmpty() || !isCausedByRows(e)) {
          throw describeFailure(e);
        }
        if (attemptsByError.merge(e.getErrorCode(), 1, Integer::sum) == ATTEMPTS_PER_ERROR) {
          throw new RevertRefusedException(
              Kind.SERVER_ERROR,
              "three attempts to undo changes of %s failed with %s"
                  .formatted(rejectedTable.get(), ServerErrorText.describe(e.getErrorCode())));
        }
      }
    }
  }

  private static boolean isCausedByRows(SQLException e) {
    return ServerCallException.of(e).kind() == ServerCallException.Kind.SQL
        && !TRANSIENT_ERRORS.contains(e.getErrorCode())
        && !ServerError.DENIED.matches(e);
  }

  private IOException describeFailure(SQLException e) {
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof RevertRefusedException refused) {
        return refused;
      }
    }
    String advice = RevokedPrivilegeAdvice.describeFor(server, e);
    return new IOException(
        "nothing was reverted: "
            + e.getMessage()
            + (advice.isEmpty() ? "; if this persists, add --reseed" : advice),
        e);
  }

  private String setupSql() {
    List<String> statements = new ArrayList<>(List.of(RevertRecord.CREATE_SQL));
    if (spool.size() > 0) {
      statements.add(
          "BINLOG '" + Base64.getEncoder().encodeToString(analysis.formatDescription()) + "'");
    }
    if (!server.isMariaDb()) {
      // For an event from an unknown server version, MySQL guesses from the column count whether
      // there is a generated invisible primary key, and may shift every value by one column.
      int[] versionParts =
          Stream.of(server.version().split("\\D")).limit(3).mapToInt(Integer::parseInt).toArray();
      int versionNumber = (versionParts[0] * 100 + versionParts[1]) * 100 + versionParts[2];
      statements.add(
          "SET SESSION gtid_next = 'AUTOMATIC', immediate_server_version = " + versionNumber);
    }
    return String.join(";\n", statements);
  }

  /** Reports every failure as an {@code SQLException}, after which the caller rolls back. */
  private void runTransaction(Connection connection, ErrantGtidSet errant, RevertedRowCheck check)
      throws SQLException {
    progressNanos = System.nanoTime();
    try {
      check.reset();
      undoAll(connection, check);
      check.verifyTablesWithoutKey();
      for (String range : errant.rangeStrings()) {
        Rows.query(connection, RevertRecord.addRangeSql(range));
      }
    } catch (IOException e) {
      throw abort(e);
    } catch (SQLException e) {
      boolean fenced =
          ServerError.READ_ONLY.matches(e)
              || ServerCallException.of(e).kind() == ServerCallException.Kind.LOST;
      if (fenced) {
        rejectedTable = Optional.empty();
      }
      if (fenced
          && !server.isMariaDb()
          && System.nanoTime() - progressNanos > NEAR_MAINTENANCE_LIMIT.toNanos()) {
        throw abort(
            new RevertRefusedException(
                Kind.TOO_LARGE,
                "one step of the revert, such as reading a table without a key, changed no row for the two minutes after which MPP sets super_read_only again"));
      }
      throw e;
    }
  }

  private static SQLException abort(IOException e) {
    return new SQLException(e.getMessage(), "HY000", ER_UNKNOWN_ERROR, e);
  }

  private void undoAll(Connection connection, RevertedRowCheck check)
      throws IOException, SQLException {
    long maxBatchBytes = Math.min(MAX_BATCH_BYTES, analysis.maxStatementEventBytes() / 2);
    List<RowChange> batch = new ArrayList<>();
    long batchBytes = 0;
    int batchRows = 0;
    List<String> gtids = new ArrayList<>();
    String lastGtid = "";
    for (long offset = spool.size(); offset > 0; ) {
      RevertSpool.Item item = spool.readBefore(offset);
      RowChange change = item.change();
      batchBytes += offset - item.start();
      batchRows += change.rowCount();
      if (!batch.isEmpty()
          && (batchBytes > maxBatchBytes
              || batchRows > RowEventReader.MAX_ROWS
              || !change.map().isInterchangeableWith(batch.getFirst().map()))) {
        undo(connection, batch, check);
        batch.clear();
        batchBytes = offset - item.start();
        batchRows = change.rowCount();
      }
      batch.add(change);
      offset = item.start();
      if (offset == 0 || batchBytes > maxBatchBytes) {
        undo(connection, batch, check);
        batch.clear();
        batchBytes = 0;
        batchRows = 0;
      }
      if (!item.gtid().equals(lastGtid)) {
        lastGtid = item.gtid();
        gtids.add(lastGtid);
      }
      if (offset == 0 || gtids.size() == GTIDS_PER_INSERT) {
        RevertRecord.addTransactions(connection, gtids);
        gtids.clear();
      }
    }
  }

  /** Undoes and checks changes of one table, which are ordered newest first. */
  private void undo(Connection connection, List<RowChange> batch, RevertedRowCheck check)
      throws IOException, SQLException {
    try {
      StreamedRows.applyEvents(connection, Base64.getEncoder().encode(buildInverseEvents(batch)));
      progressNanos = System.nanoTime();
      check.verify(batch);
    } catch (SQLException e) {
      if (ROW_ERRORS.contains(e.getErrorCode())) {
        throw new RevertRefusedException(
            Kind.ROWS_DIFFER,
            "the rows of %s do not match its binary log: %s"
                .formatted(batch.getFirst().table(), e.getMessage()));
      }
      rejectedTable = Optional.of(batch.getFirst().table());
      throw e;
    }
  }

  /** Returns one statement in the binary log's format: a table map and the inverse row events. */
  private byte[] buildInverseEvents(List<RowChange> batch) {
    byte[] description = analysis.formatDescription();
    int crcBytes = description[description.length - CRC_BYTES - 1] == 1 ? CRC_BYTES : 0;
    byte[] map = batch.getFirst().map().event();
    int size = map.length + crcBytes + batch.stream().mapToInt(c -> c.byteCount() + crcBytes).sum();
    ByteBuffer events = ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    finishEvent(events.put(map), 0, crcBytes);
    for (int i = 0; i < batch.size(); i++) {
      int start = events.position();
      batch.get(i).writeInverseTo(events, i == batch.size() - 1);
      finishEvent(events, start, crcBytes);
    }
    return events.array();
  }

  /** Sets the length of the event that was just written, and appends its checksum if needed. */
  private static void finishEvent(ByteBuffer events, int start, int crcBytes) {
    int length = events.position() - start;
    events.putInt(start + LENGTH_OFFSET, length + crcBytes);
    if (crcBytes > 0) {
      var crc = new CRC32();
      crc.update(events.array(), start, length);
      events.putInt((int) crc.getValue());
    }
  }
}
