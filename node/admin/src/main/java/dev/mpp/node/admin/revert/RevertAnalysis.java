package dev.mpp.node.admin.revert;

import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusal.Kind;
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
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.binlog.RowEventReader;
import dev.mpp.node.admin.binlog.TableMap;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.binlog.HarmlessErrantTransactions;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StatementSummary;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides in one pass over the binary log whether errant transactions can be reverted exactly, and
 * optionally spools their row changes. Changes nothing on the server. Not thread-safe.
 */
final class RevertAnalysis {
  private static final int MAX_SAMPLED_ROWS = 200;
  private static final int MAX_SAMPLE_QUERY_LENGTH = 16 << 10;

  /** A rollback nearly always returns to one of the latest savepoints. */
  private static final int MAX_SAVEPOINTS = 10_000;

  private static final Pattern PLAIN_NAME = Pattern.compile("[`\"]?([\\w$.:-]+)[`\"]?");

  /** Room in a packet for the text around a {@code BINLOG} statement's events. */
  private static final int STATEMENT_OVERHEAD_BYTES = 256;

  /** Servers log this statement even though they did not log the table's creation or rows. */
  private static final Pattern DROP_TEMPORARY_TABLE =
      Pattern.compile("DROP (/\\*!40005 TEMPORARY \\*/|TEMPORARY) TABLE ");

  /** The definer of {@code mpp.reserve_gtids} needs this privilege to reserve a tagged GTID. */
  private static final String TAG_PRIVILEGE_QUERY =
      "SELECT 1 FROM mysql.global_grants"
          + " WHERE USER = 'mppfence' AND HOST = 'localhost' AND PRIV = 'TRANSACTION_GTID_TAG'";

  private final ServerSession server;
  private final ErrantGtidSet errant;
  private final RevertLimits limits;
  private final @Nullable RevertSpool spool;
  private final RevertSafety safety;
  private final ForeignKeyActions foreignKeys;
  private final long maxPacketBytes;
  private final boolean hasRevertRecord;

  private final Map<TableName, TableDefinition> changedTables = new HashMap<>();
  private final Map<TableName, RevertSafety.RowCheck> rowChecks = new HashMap<>();
  private final Set<String> sampleQueries = new LinkedHashSet<>();
  private Optional<RevertRefusal> refusal = Optional.empty();
  private Optional<Transaction> firstTransaction = Optional.empty();
  private byte[] formatDescription = new byte[0];
  private boolean canReserveTags;
  private boolean changesRows;
  private boolean emptiesMemoryTable;
  private boolean changesApplicationRows;

  // State of the current transaction. Savepoints are mapped to the size of the spool.
  private final SequencedMap<String, Long> savepoints = new LinkedHashMap<>();
  private long spoolSizeAtBegin;
  private boolean previouslyReverted;
  private boolean hasUncommittedRows;

  /**
   * @param spool receives the changes to revert; its contents are useless after a refusal
   */
  RevertAnalysis(
      ServerSession server, ErrantGtidSet errant, RevertLimits limits, @Nullable RevertSpool spool)
      throws SQLException {
    this.server = server;
    this.errant = errant;
    this.limits = limits;
    this.spool = spool;
    this.safety = new RevertSafety(server);
    this.foreignKeys = new ForeignKeyActions(server.connection());
    this.hasRevertRecord = !RevertRecord.isEmpty(server.connection());
    this.maxPacketBytes =
        Long.parseLong(Rows.queryValue(server.connection(), "SELECT @@max_allowed_packet"));
  }

  /** Reads the binary log, and returns the first reason that prevents a revert. */
  Optional<RevertRefusal> run(AdminSessionFactory sessions, Optional<Transaction> knownFirst)
      throws IOException, SQLException {
    try {
      TransactionSearch search =
          server.query(connection -> new TransactionSearch(connection, errant, knownFirst));
      ErrantTransactionReader reader =
          ErrantTransactionReader.read(
              sessions,
              search,
              limits.eventBytes(),
              OutputStream.nullOutputStream(),
              r -> entry -> handle(r, entry));
      if (search.incompleteReason().isPresent() || reader.firstTransaction().isEmpty()) {
        return refuse(Kind.MISSING_LOG, "some errant transactions are no longer in its binary log");
      }
      firstTransaction = reader.firstTransaction();
      formatDescription = reader.formatDescription();
      if (reader.errantBytes() > limits.totalBytes()) {
        return refuse(
            Kind.TOO_LARGE,
            "the errant transactions have %d MB, and the limit is %d MB"
                .formatted(DiskReserve.megabytes(reader.errantBytes()), limits.totalBytes() >> 20));
      }
    } catch (IOException e) {
      if (BinlogReader.isDamage(e)) {
        return refuse(Kind.MISSING_LOG, String.valueOf(e.getMessage()));
      }
      throw e;
    }
    if (refusal.isEmpty() && !changedTables.isEmpty()) {
      refusal = safety.checkServer();
    }
    if (refusal.isEmpty() && mayHaveUnloggedChanges()) {
      return refuse(
          Kind.LATER_TRANSACTION,
          "it may have applied replicated changes since then without logging them");
    }
    return refusal;
  }

  private static Optional<RevertRefusal> refuse(Kind kind, String reason) {
    return Optional.of(new RevertRefusal(kind, reason));
  }

  /** After a refusal, the reader only measures the rest of the transactions. */
  private void handle(ErrantTransactionReader reader, Entry entry)
      throws IOException, SQLException {
    if (reader.isErrant() && entry instanceof RowEvent rows && !previouslyReverted) {
      changesRows = true;
      changesApplicationRows |= rows.map().table().isApplicationTable();
    }
    if (isDecidedBefore(entry) || reader.errantBytes() > limits.totalBytes()) {
      return;
    }
    try {
      if (reader.isErrant()) {
        handleErrant(reader, entry);
      } else {
        handleLater(reader.transaction().gtid(), entry);
      }
    } catch (RevertRefusedException e) {
      refusal = Optional.of(e.refusal());
    }
  }

  /** If a table does not match its earlier rows, later DDL is the reason to report. */
  private boolean isDecidedBefore(Entry entry) {
    return refusal
        .map(RevertRefusal::kind)
        .filter(
            kind ->
                !(entry instanceof Statement && (kind == Kind.COLUMN || kind == Kind.TABLE_KIND)))
        .isPresent();
  }

  private void handleErrant(ErrantTransactionReader reader, Entry entry)
      throws IOException, SQLException {
    String gtid = reader.transaction().gtid();
    switch (entry) {
      case Begin _ -> {
        if (gtid.indexOf(':') != gtid.lastIndexOf(':') && !canReserveTags) {
          requireTagPrivilege(gtid);
        }
        previouslyReverted = hasRevertRecord && RevertRecord.contains(server.connection(), gtid);
        savepoints.clear();
        spoolSizeAtBegin = spoolSize();
      }
      case RowEvent rows -> {
        if (!previouslyReverted) {
          addRows(reader, gtid, rows);
        }
      }
      case Savepoint(String name) -> addSavepoint(name);
      case Rollback(Optional<String> savepoint) -> rollBack(gtid, savepoint);
      case Commit _ -> hasUncommittedRows = false;
      case End _ -> {
        if (hasUncommittedRows) {
          throw new RevertRefusedException(Kind.EVENT, gtid + " has no commit in the binary log");
        }
      }
      case Statement statement -> requireHarmless(gtid, statement);
      case Opaque opaque -> throw new RevertRefusedException(opaque.refusal());
      case Annotation _ -> {}
    }
  }

  /**
   * Asks this server, because the rejoin account cannot read the privileges on the ACTIVE server.
   * {@code mpp mysql prepare} grants the same on both.
   */
  private void requireTagPrivilege(String gtid) throws IOException, SQLException {
    canReserveTags = Rows.exists(server.connection(), TAG_PRIVILEGE_QUERY);
    if (!canReserveTags) {
      throw new RevertRefusedException(
          Kind.SERVER_SETTING,
          gtid
              + " has a tag, and mppfence@localhost lacks TRANSACTION_GTID_TAG, which mpp mysql prepare grants if its administrator may");
    }
  }

  private void addRows(ErrantTransactionReader reader, String gtid, RowEvent event)
      throws IOException, SQLException {
    TableDefinition table = requireSafeTable(event.map());
    if (table.isSequence()) {
      return;
    }
    hasUncommittedRows = true;
    var rowCheck = rowChecks.computeIfAbsent(table.name(), _ -> safety.rowCheckFor(table));
    for (RowEventReader rows = reader.readRows(event); rows.hasNext(); ) {
      RowChange change = rows.next();
      rowCheck.require(change);
      if (foreignKeys.mayHaveCascaded(change, table)) {
        throw new RevertRefusedException(
            Kind.FOREIGN_KEY_ACTION,
            "foreign keys with ON DELETE or ON UPDATE actions reference " + table.name());
      }
      long eventBytes = (long) change.map().event().length + change.byteCount();
      if (eventBytes > maxStatementEventBytes()) {
        throw new RevertRefusedException(
            Kind.TOO_LARGE,
            "undoing a change of %s needs a statement of %d MB, which exceeds the server's max_allowed_packet"
                .formatted(
                    table.name(),
                    DiskReserve.megabytes(eventBytes * 4 / 3 + STATEMENT_OVERHEAD_BYTES)));
      }
      sample(table, change);
      if (spool != null) {
        spool.append(gtid, change);
      }
    }
  }

  private TableDefinition requireSafeTable(TableMap map) throws IOException, SQLException {
    TableDefinition table = changedTables.get(map.table());
    if (table == null) {
      table = TableDefinition.read(server, map.table());
      Optional<RevertRefusal> unsafe = safety.checkTable(table);
      if (unsafe.isPresent()) {
        throw new RevertRefusedException(unsafe.get());
      }
      changedTables.put(map.table(), table);
    }
    int unlisted = map.columnCount() - table.columns().size();
    if (unlisted != 0 && unlisted != table.hiddenColumnCount()) {
      throw new RevertRefusedException(
          Kind.COLUMN,
          "the binary log has %d columns for %s, but the server lists %d"
              .formatted(map.columnCount(), table.name(), table.columns().size()));
    }
    return table;
  }

  private void sample(TableDefinition table, RowChange change) throws IOException {
    if (sampleQueries.size() == MAX_SAMPLED_ROWS
        || !table.name().isApplicationTable()
        || table.keyPositions().isEmpty()) {
      return;
    }
    for (RowChange.Image image : change.images()) {
      String query =
          "SELECT * FROM "
              + table.name().sql()
              + " WHERE "
              + BinlogRowFormatter.keyCondition(table, image);
      if (sampleQueries.size() < MAX_SAMPLED_ROWS && query.length() <= MAX_SAMPLE_QUERY_LENGTH) {
        sampleQueries.add(query);
      }
    }
  }

  /**
   * A server keeps rolled-back rows in its binary log if the transaction also touched something
   * that cannot be rolled back, such as a temporary table.
   */
  private void rollBack(String gtid, Optional<String> savepoint) throws RevertRefusedException {
    Long size =
        savepoint.isEmpty()
            ? Long.valueOf(spoolSizeAtBegin)
            : normalizeSavepoint(savepoint.get()).map(savepoints::get).orElse(null);
    if (size == null) {
      throw new RevertRefusedException(
          Kind.EVENT, gtid + " rolls back to a savepoint that MPP cannot find");
    }
    hasUncommittedRows &= savepoint.isPresent();
    if (spool != null) {
      spool.truncate(size);
    }
  }

  private void addSavepoint(String quotedName) {
    Optional<String> name = normalizeSavepoint(quotedName);
    if (name.isEmpty()) {
      savepoints.clear(); // The server may consider this name equal to any of them.
      return;
    }
    savepoints.putLast(name.get(), spoolSize());
    if (savepoints.size() > MAX_SAVEPOINTS) {
      savepoints.pollFirstEntry();
    }
  }

  /** Returns empty for a name that only the server can compare, because it ignores accents. */
  private static Optional<String> normalizeSavepoint(String quotedName) {
    Matcher name = PLAIN_NAME.matcher(quotedName);
    return name.matches() ? Optional.of(name.group(1).toLowerCase(Locale.ROOT)) : Optional.empty();
  }

  private long spoolSize() {
    return spool == null ? 0 : spool.size();
  }

  private void requireHarmless(String gtid, Statement statement) throws IOException, SQLException {
    emptiesMemoryTable |= HarmlessErrantTransactions.findEmptiedTable(statement.sql()).isPresent();
    if (!isHarmless(server, statement)) {
      throw new RevertRefusedException(
          Kind.STATEMENT,
          gtid + " is not a row change: " + StatementSummary.describe(statement.sql()));
    }
  }

  /** Returns whether a logged statement leaves all permanent tables as they are. */
  static boolean isHarmless(ServerSession server, Statement statement) throws SQLException {
    return DROP_TEMPORARY_TABLE.matcher(statement.sql()).lookingAt()
        || HarmlessErrantTransactions.areAllHarmless(server.connection(), List.of(statement.sql()));
  }

  /**
   * Checks a transaction that follows an errant one and stays, because the ACTIVE server has it.
   */
  private void handleLater(String gtid, Entry entry) throws IOException, SQLException {
    switch (entry) {
      case RowEvent(TableMap map) -> {
        if (!isIndependentOfErrant(gtid, map.table())) {
          throw laterTransaction(gtid);
        }
        if (foreignKeys.hasActions(map.table())) {
          throw new RevertRefusedException(
              Kind.LATER_TRANSACTION,
              "it has since changed %s, which may have cascaded to the errant rows"
                  .formatted(map.table()));
        }
      }
      case Statement statement -> requireHarmless(gtid, statement);
      case Opaque opaque ->
          throw gtid.isEmpty()
              ? new RevertRefusedException(opaque.refusal())
              : laterTransaction(gtid);
      case Begin _, End _, Commit _, Savepoint _, Rollback _, Annotation _ -> {}
    }
  }

  private static RevertRefusedException laterTransaction(String gtid) {
    return new RevertRefusedException(
        Kind.LATER_TRANSACTION,
        gtid.isEmpty()
            ? "it has since applied a transaction without a GTID"
            : "it has since applied " + gtid + ", which the ACTIVE server has too");
  }

  /**
   * Returns whether the errant transactions can be reverted although a transaction that stays has
   * changed the table after them. An outside source's transactions are interleaved with the
   * application's in this way. MariaDB can remove GTIDs only from the end of a domain.
   */
  private boolean isIndependentOfErrant(String gtid, TableName table) {
    return !gtid.isEmpty()
        && !changedTables.containsKey(table)
        && !(errant instanceof ErrantGtidSet.OfMariaDb set
            && set.ranges().stream()
                .anyMatch(range -> gtid.startsWith(range.stream().domain() + "-")));
  }

  /**
   * Returns whether the server may have applied later replicated changes without logging them. On
   * MariaDB, increasing sequence numbers show whether such changes preceded the errant
   * transactions.
   */
  private boolean mayHaveUnloggedChanges() throws SQLException {
    String sql =
        server.isMariaDb()
            ? "SELECT @@log_slave_updates AS logged, @@gtid_slave_pos AS applied"
            : "SELECT @@log_replica_updates AS logged, '' AS applied";
    var row = Rows.queryRow(server.connection(), sql);
    if (Rows.isOn(row, "logged") || !(errant instanceof ErrantGtidSet.OfMariaDb typedSet)) {
      return !Rows.isOn(row, "logged");
    }
    return HarmlessErrantTransactions.splitGtids(Rows.text(row, "applied")).stream()
        .anyMatch(
            gtid ->
                !gtid.isEmpty()
                    && typedSet.ranges().stream()
                        .anyMatch(range -> isAfterRangeStart(gtid, range)));
  }

  /**
   * Returns whether the MariaDB GTID is in the range's domain and has a higher sequence number than
   * the range's start.
   */
  private static boolean isAfterRangeStart(String gtid, Range range) {
    return range.stream().domain() == HarmlessErrantTransactions.gtidComponent(gtid, 0)
        && range.from() < HarmlessErrantTransactions.gtidComponent(gtid, 2);
  }

  /** Returns how many bytes of events fit into one {@code BINLOG} statement, which uses Base64. */
  long maxStatementEventBytes() {
    return (maxPacketBytes - STATEMENT_OVERHEAD_BYTES) / 4 * 3;
  }

  Optional<Transaction> firstTransaction() {
    return firstTransaction;
  }

  byte[] formatDescription() {
    return formatDescription;
  }

  boolean changesRows() {
    return changesRows;
  }

  boolean changesApplicationRows() {
    return changesApplicationRows;
  }

  Collection<TableDefinition> changedTables() {
    return changedTables.values();
  }

  boolean emptiesMemoryTable() {
    return emptiesMemoryTable;
  }

  /** Returns queries for some of the changed rows, to compare with the ACTIVE server later. */
  List<String> sampleQueries() {
    return List.copyOf(sampleQueries);
  }
}
