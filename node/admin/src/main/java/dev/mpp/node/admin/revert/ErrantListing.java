package dev.mpp.node.admin.revert;

import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.binlog.BinlogRowFormatter;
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
import dev.mpp.node.admin.binlog.EventType;
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.binlog.RowEventReader;
import dev.mpp.node.admin.binlog.TableMap;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Writes errant transactions as text for an operator: their statements as SQL, and their rows as
 * comments. No name or value can end a comment or start a statement. What cannot be decoded becomes
 * a note, and never fails the export. Not thread-safe.
 */
final class ErrantListing {
  /** Text is several times larger than the events, which hold all rows anyway. */
  private static final long MAX_ROW_CHARS = 100 << 20;

  /** The command-line clients parse USE themselves, and treat these characters specially. */
  private static final Pattern UNSAFE_IN_USE = Pattern.compile("[\\p{Cntrl}\\\\`;]");

  private final ServerSession server;
  private final Writer output;
  private final PrintWriter summary;
  private final Map<TableName, TableDefinition> tables = new HashMap<>();
  private long transactionCount;
  private long rowChars;
  private boolean hasCompressedTransactions;

  // State of the current transaction.
  private long statementCount;
  private String schema = "";
  private String lastNote = "";
  private Optional<String> pendingStatement = Optional.empty();
  private Optional<TableName> lastTable = Optional.empty();
  private boolean annotated;
  private boolean hasWrittenBegin;

  /**
   * @param server supplies the current column names
   * @param summary receives one line for each transaction
   * @param listsRows whether to write the rows, or only the statements and tables
   */
  ErrantListing(ServerSession server, Writer output, PrintWriter summary, boolean listsRows) {
    this.server = server;
    this.output = output;
    this.summary = summary;
    this.rowChars = listsRows ? 0 : MAX_ROW_CHARS;
  }

  long transactionCount() {
    return transactionCount;
  }

  /** Returns whether only the server can list some of the statements. */
  boolean hasCompressedTransactions() {
    return hasCompressedTransactions;
  }

  void write(ErrantTransactionReader reader, Entry entry) throws IOException, SQLException {
    if (!reader.isErrant()) {
      if (entry instanceof Statement statement && !RevertAnalysis.isHarmless(server, statement)) {
        note(
            "A later statement may have changed the columns, which are shown with their current names.");
      }
      return;
    }
    writePendingStatement(entry instanceof RowEvent(TableMap map) ? map.table().schema() : "");
    switch (entry) {
      case Begin _ -> begin(reader.transaction());
      case End _ -> end(reader.transaction());
      case Annotation _ -> {
        annotated = true;
        lastTable = Optional.empty();
        pendingStatement = reader.readAnnotation();
        if (pendingStatement.isEmpty()) {
          statementCount++;
          comment("A statement is too large to show here.");
        }
      }
      case Statement statement -> writeStatement(statement.schema(), statement.sql());
      case Savepoint(String name) -> {
        writeBegin();
        writeStatement("", "SAVEPOINT " + name);
      }
      case Rollback(Optional<String> name) -> {
        writeStatement("", "ROLLBACK" + name.map(" TO "::concat).orElse(""));
        hasWrittenBegin &= name.isPresent();
      }
      case RowEvent rows -> writeRows(reader, rows);
      case Opaque opaque -> {
        hasCompressedTransactions |= opaque.type() == EventType.COMPRESSED_TRANSACTION;
        noteMissingRows(opaque.refusal().reason());
      }
      case Commit _ -> {
        if (hasWrittenBegin) {
          output.write("COMMIT;\n");
          hasWrittenBegin = false;
        }
      }
    }
  }

  /** Writes a transaction as the server lists it, which is without rows. */
  void write(Transaction transaction) throws IOException {
    begin(transaction);
    for (String statement : transaction.statements()) {
      if (statement.startsWith("(")) {
        statementCount++;
        comment(statement);
      } else {
        writeStatement("", statement);
      }
    }
    end(transaction);
  }

  private void begin(Transaction transaction) throws IOException {
    statementCount = 0;
    schema = "";
    lastNote = "";
    lastTable = Optional.empty();
    annotated = false;
    output.write('\n');
    comment(transaction.gtid() + "  " + transaction.file() + " " + transaction.position());
  }

  /**
   * With autocommit, a client would keep the changes that the transaction rolled back. Written with
   * the first statement that needs it, because DDL has no commit in the binary log.
   */
  private void writeBegin() throws IOException {
    if (!hasWrittenBegin) {
      output.write("BEGIN;\n");
      hasWrittenBegin = true;
    }
  }

  private void end(Transaction transaction) throws IOException {
    if (hasWrittenBegin) {
      comment("MPP found no commit for this transaction. It may be a prepared XA transaction.");
      output.write("ROLLBACK;\n");
      hasWrittenBegin = false;
    }
    transactionCount++;
    summary.printf(
        "  %-24s %s:%d, %d statement%s%n",
        transaction.gtid(),
        transaction.file(),
        transaction.position(),
        statementCount,
        statementCount == 1 ? "" : "s");
  }

  /** An annotation has no default schema, so it waits for the table that it changes first. */
  private void writePendingStatement(String tableSchema) throws IOException {
    if (pendingStatement.isPresent()) {
      writeBegin();
      writeStatement(tableSchema, pendingStatement.get());
      pendingStatement = Optional.empty();
    }
  }

  private void writeStatement(String statementSchema, String sql) throws IOException {
    if (!statementSchema.isEmpty() && !statementSchema.equals(schema)) {
      schema = statementSchema;
      if (UNSAFE_IN_USE.matcher(schema).find()) {
        comment("Select this schema first: " + SqlQuoting.identifier(schema));
      } else {
        output.write("USE " + SqlQuoting.identifier(schema) + ";\n");
      }
    }
    if (sql.indexOf('\uFFFD') >= 0) {
      comment(
          "The next statement is not valid UTF-8. Take its values from the rows or the events.");
    }
    statementCount++;
    int lastLine = sql.lastIndexOf('\n') + 1;
    boolean mayEndInComment = sql.indexOf("--", lastLine) >= 0 || sql.indexOf('#', lastLine) >= 0;
    output.write(sql);
    output.write(mayEndInComment ? "\n;\n" : ";\n");
  }

  private void writeRows(ErrantTransactionReader reader, RowEvent event)
      throws IOException, SQLException {
    TableName name = event.map().table();
    if (!lastTable.equals(Optional.of(name))) {
      lastTable = Optional.of(name);
      statementCount += annotated ? 0 : 1;
      comment("Rows of " + name.sql());
    }
    if (rowChars >= MAX_ROW_CHARS) {
      noteMissingRows("this file lists only the first " + (MAX_ROW_CHARS >> 20) + " MB of rows");
      return;
    }
    TableDefinition table = tables.get(name);
    if (table == null) {
      table = TableDefinition.read(server, name);
      tables.put(name, table);
    }
    try {
      for (RowEventReader rows = reader.readRows(event); rows.hasNext(); ) {
        RowChange change = rows.next();
        for (int row = 0; row < change.rowCount(); row++) {
          String line = BinlogRowFormatter.describeRow(table, change, row);
          rowChars += line.length();
          comment("  " + line);
        }
      }
    } catch (RevertRefusedException e) {
      noteMissingRows(e.refusal().reason());
    }
  }

  private void noteMissingRows(String reason) throws IOException {
    note("Some rows may be missing: " + reason);
  }

  private void note(String text) throws IOException {
    if (!text.equals(lastNote)) {
      lastNote = text;
      comment(text);
    }
  }

  /** Writes text as one comment line. */
  void comment(String text) throws IOException {
    output.write("-- ");
    output.write(text.replace("\n", "\\n").replace("\r", "\\r").replace("\0", "\\0"));
    output.write('\n');
  }
}
