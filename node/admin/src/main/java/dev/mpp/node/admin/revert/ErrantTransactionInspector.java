package dev.mpp.node.admin.revert;

import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.ErrantInspection.Finding;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossReport;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.binlog.ErrantTransactionReader;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Annotation;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Begin;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Commit;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.End;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Entry;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Opaque;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Rollback;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.RowEvent;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Savepoint;
import dev.mpp.node.admin.binlog.ErrantTransactionReader.Statement;
import dev.mpp.node.admin.binlog.TableMap;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.binlog.GtidCollector;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Searches a former ACTIVE server's binary log for evidence that clients saw its errant
 * transactions succeed. Changes nothing. See docs/concepts/replication.md.
 *
 * <p>A file ends with a Rotate event if the server kept running, with a Stop event if it was shut
 * down, and with neither if it crashed. A promotion commits a transaction, so errant transactions
 * that follow a restart were not written while the server was ACTIVE.
 */
public final class ErrantTransactionInspector {
  /** More than the events that can precede or follow a file's transactions. */
  private static final int FRAME_EVENTS = 100;

  private enum FileEnd {
    RUNNING,
    SHUTDOWN,
    CRASH
  }

  private final ServerSession server;
  private final List<String> files;
  private final String eventCode;
  private final GtidCollector commits = new GtidCollector();
  private Optional<Transaction> previous = Optional.empty();
  private boolean restarted;
  private FileEnd endOfTerm = FileEnd.RUNNING;
  private boolean strayWrites;
  private boolean wroteAfterRestart;

  // State of the current transaction.
  private boolean changesData;
  private boolean hasEventStatements;
  private boolean hasOtherStatements;

  private ErrantTransactionInspector(ServerSession server, List<String> files) throws SQLException {
    this.server = server;
    this.files = files;
    this.eventCode = server.isMariaDb() ? readEventCode(server.connection()) : "";
  }

  /**
   * Inspects the transactions of a report. Blocks while it reads the binary log.
   *
   * @param sessions opens sessions on the report's server that may read the binary log and the
   *     definitions of events
   * @throws IOException if a server fails or denies access, or has left the report's position
   */
  public static ErrantInspection inspect(
      LossReport report, AdminSessionFactory sessions, ServerSession active) throws IOException {
    return FenceRetry.runWithRetry(sessions, server -> inspect(report, sessions, server, active));
  }

  private static ErrantInspection inspect(
      LossReport report, AdminSessionFactory sessions, ServerSession server, ServerSession active)
      throws IOException, SQLException {
    ErrantTransactionCheck comparison = ErrantTransactionCheck.of(server, active);
    if (comparison.errant().isEmpty() || !report.position().contains(comparison.executed())) {
      throw new IOException("its transactions have changed since the loss report");
    }
    Connection connection = server.connection();
    if (RevertRecord.containsAll(connection, comparison.errant())) {
      return new ErrantInspection(
          report.server(), report.position(), GtidSet.parse(""), Finding.NO_EVIDENCE);
    }
    var search = new TransactionSearch(connection, comparison.errant(), Optional.empty());
    var inspector = new ErrantTransactionInspector(server, search.files());
    ErrantTransactionReader.read(
        sessions,
        search,
        RevertLimits.DEFAULT.eventBytes(),
        OutputStream.nullOutputStream(),
        reader -> entry -> inspector.handle(reader, entry));
    if (search.incompleteReason().isPresent() || inspector.previous.isEmpty()) {
      return ErrantInspection.unreadable(report.server(), report.position());
    }
    inspector.passFilesBefore(search.files().getLast());
    return new ErrantInspection(
        report.server(), report.position(), inspector.commits.toSet(), inspector.finding());
  }

  private void handle(ErrantTransactionReader reader, Entry entry)
      throws IOException, SQLException {
    if (!reader.isErrant()) {
      return;
    }
    switch (entry) {
      case Begin _ -> begin(reader.transaction());
      case End _ -> end(reader.transaction());
      case Annotation _ ->
          noteStatement(eventCode.isEmpty() ? Optional.empty() : reader.readAnnotation());
      case Statement statement -> {
        changesData |= !RevertAnalysis.isHarmless(server, statement);
        noteStatement(Optional.of(statement.sql()));
      }
      case RowEvent(TableMap map) -> changesData |= map.table().isApplicationTable();
      case Opaque _ -> changesData = true;
      case Commit _, Savepoint _, Rollback _ -> {}
    }
  }

  private void begin(Transaction transaction) throws SQLException {
    if (previous.isEmpty()) {
      // Errant transactions that begin a file follow a restart or, rarely, a rotation.
      restarted = beginsFile(server.connection(), transaction);
    } else {
      passFilesBefore(transaction.file());
    }
    changesData = false;
    hasEventStatements = false;
    hasOtherStatements = false;
  }

  /**
   * The binary log does not say which session wrote a transaction, so this compares its statements
   * with the code of the events.
   */
  private void noteStatement(Optional<String> sql) {
    if (!eventCode.isEmpty() && sql.map(String::strip).filter(eventCode::contains).isPresent()) {
      hasEventStatements = true;
    } else {
      hasOtherStatements = true;
    }
  }

  private void end(Transaction transaction) {
    previous = Optional.of(transaction);
    if (changesData && restarted && hasEventStatements && !hasOtherStatements) {
      strayWrites = true;
    } else if (changesData) {
      commits.add(transaction.gtid());
      wroteAfterRestart |= restarted;
    }
  }

  /** Looks for a restart between the previous errant transaction and the start of a file. */
  private void passFilesBefore(String file) throws SQLException {
    Transaction last = previous.orElseThrow();
    long position = last.endPosition();
    for (int i = files.indexOf(last.file()); !restarted && !files.get(i).equals(file); i++) {
      endOfTerm = readEnd(server.connection(), files.get(i), position);
      restarted = endOfTerm != FileEnd.RUNNING;
      position = TransactionSearch.FIRST_POSITION;
    }
  }

  private Finding finding() {
    if (commits.isEmpty()) {
      return strayWrites ? Finding.STRAY_WRITES : Finding.NO_EVIDENCE;
    }
    if (wroteAfterRestart) {
      return Finding.WROTE_AFTER_RESTART;
    }
    return switch (endOfTerm) {
      case SHUTDOWN -> Finding.SHUTDOWN;
      case CRASH -> server.isMariaDb() ? Finding.SURVIVED_CRASH : Finding.NO_EVIDENCE;
      case RUNNING -> Finding.NO_EVIDENCE;
    };
  }

  private static boolean beginsFile(Connection connection, Transaction transaction)
      throws SQLException {
    return BinlogReader.readEvents(connection, transaction.file(), 4, FRAME_EVENTS).stream()
        .filter(event -> Rows.text(event, "Event_type").matches("Gtid|Gtid_tagged_log_event"))
        .noneMatch(event -> Rows.number(event, "Pos") < transaction.position());
  }

  /** Reads the events after the last transaction of a closed file. */
  private static FileEnd readEnd(Connection connection, String file, long position)
      throws SQLException {
    List<String> types =
        BinlogReader.readEvents(connection, file, position, FRAME_EVENTS).stream()
            .map(event -> Rows.text(event, "Event_type"))
            .toList();
    return types.contains("Stop")
        ? FileEnd.SHUTDOWN
        : types.contains("Rotate") ? FileEnd.RUNNING : FileEnd.CRASH;
  }

  /** Returns the bodies of MariaDB's application events and of the routines that they name. */
  private static String readEventCode(Connection connection) throws SQLException {
    StringBuilder code = new StringBuilder();
    Rows.queryColumn(
            connection, "SELECT CONVERT(body USING utf8mb4) FROM mysql.event WHERE db <> 'mpp'")
        .forEach(body -> code.append(body).append('\n'));
    if (code.isEmpty()) {
      return "";
    }
    String sql =
        "SELECT name, CONVERT(body USING utf8mb4) AS body FROM mysql.proc"
            + " WHERE db NOT IN ('mpp', 'mysql', 'sys')";
    List<Map<String, String>> routines = new ArrayList<>(Rows.queryRows(connection, sql));
    while (true) {
      String known = code.toString().toLowerCase(Locale.ROOT);
      List<Map<String, String>> named =
          routines.stream()
              .filter(row -> known.contains(Rows.text(row, "name").toLowerCase(Locale.ROOT)))
              .toList();
      if (named.isEmpty()) {
        return code.toString();
      }
      named.forEach(row -> code.append(Rows.text(row, "body")).append('\n'));
      routines.removeAll(named);
    }
  }
}
