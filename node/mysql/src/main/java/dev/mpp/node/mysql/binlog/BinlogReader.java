package dev.mpp.node.mysql.binlog;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.mysql.ErrantGtidSet;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.ServerError;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StreamedRows;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Lists a server's binary log files, and selected transactions with SHOW BINLOG EVENTS. Unlike the
 * replication protocol, this needs only BINLOG MONITOR (MySQL: REPLICATION SLAVE) and leaves the
 * session usable. The result contains table names and statements, including those behind row events
 * ({@code binlog_annotate_row_events}; MySQL: {@code binlog_rows_query_log_events}), but no row
 * values. Memory does not depend on the size of the log. Each instance scans one file on the
 * calling thread.
 */
public final class BinlogReader {
  /** Events per query. Limited because the server blocks commits while it reads its newest file. */
  private static final int PAGE_SIZE = 2_000;

  /** The server's description of an event is cut off here. */
  private static final int MAX_EVENT_BYTES = 1 << 20;

  /** The limit on the statements that are kept of one transaction, or of one list of events. */
  private static final int MAX_STATEMENT_CHARS = 4 << 20;

  private static final String OMITTED = "(statements that are too long to list)";

  private static final List<String> EVENT_COLUMNS =
      List.of("Log_name", "Pos", "Event_type", "Server_id", "End_log_pos", "Info");

  /** MySQL adds this to an encrypted file. */
  private static final int ENCRYPTION_HEADER_BYTES = 512;

  private static final int EE_FILENOTFOUND = 29;
  private static final int ER_ERROR_WHEN_EXECUTING_COMMAND = 1220;
  private static final int ER_SOURCE_FATAL_ERROR_READING_BINLOG = 1236;
  private static final Set<Integer> DAMAGE_ERRORS =
      Set.of(
          EE_FILENOTFOUND, ER_ERROR_WHEN_EXECUTING_COMMAND, ER_SOURCE_FATAL_ERROR_READING_BINLOG);

  private static final Pattern GTID = Pattern.compile("GTID(?:_NEXT=)? '?([^\\s']+)");

  /** Matches event types that are not part of a GTID transaction. */
  private static final Pattern NON_TRANSACTION_EVENT =
      Pattern.compile(
          "Rotate|Stop|Format_desc|Gtid_list|Previous_gtids|Anonymous_Gtid|Binlog_checkpoint|Start_encryption");

  /**
   * File names are validated because they become mysqlbinlog arguments and appear in commands that
   * operators copy.
   */
  private static final Pattern SAFE_FILE_NAME =
      Pattern.compile("[\\p{L}\\p{N}_.][\\p{L}\\p{N}_.:+@-]*");

  /**
   * A transaction in the binary log.
   *
   * @param gtid the GTID in the server's notation
   * @param position the byte offset of the first event
   * @param endPosition the byte offset at which the last event ends
   * @param statements the executed statements or changed tables, in order; a note in parentheses
   *     replaces those that are too long to keep
   */
  public record Transaction(
      String gtid, String file, long position, long endPosition, List<String> statements) {}

  // State of the scan of one file.
  private final String file;
  private final Predicate<String> isWanted;
  private final Consumer<Transaction> consumer;
  private final List<String> statements = new ArrayList<>();
  private String gtid = "";
  private long startPosition;
  private long endPosition;
  private boolean annotated;
  private long statementChars;

  /** The events of a compressed transaction have no positions of their own. */
  private boolean insideCompressedTransaction;

  /** The position of the last event that has its own position. Paging continues from here. */
  private long anchorPosition;

  private long eventsSinceAnchor;

  private BinlogReader(String file, Predicate<String> isWanted, Consumer<Transaction> consumer) {
    this.file = file;
    this.isWanted = isWanted;
    this.consumer = consumer;
  }

  /** Returns whether the session's account has the privilege to read the binary log. */
  public static boolean canReadBinlog(ServerSession server) throws IOException {
    String sql = "SHOW BINLOG EVENTS LIMIT 1";
    return server.query(
        connection ->
            ServerError.NO_PRIVILEGE.defaultOnError(
                false, () -> !Rows.query(connection, sql).isEmpty()));
  }

  /**
   * A binary log file.
   *
   * @param bytes the size of its events and magic number; 0 or less if the file is missing
   */
  public record LogFile(String name, long bytes) {}

  /** Returns the binary log file names, oldest first. */
  public static List<String> listFiles(Connection connection) throws SQLException {
    return listFilesWithSizes(connection).stream().map(LogFile::name).toList();
  }

  /** Returns the binary log files, oldest first. Their names are safe to use as paths. */
  public static List<LogFile> listFilesWithSizes(Connection connection) throws SQLException {
    List<LogFile> files = new ArrayList<>();
    for (Map<String, String> row : Rows.queryRows(connection, "SHOW BINARY LOGS")) {
      String name = Rows.text(row, "Log_name");
      if (!SAFE_FILE_NAME.matcher(name).matches()) {
        throw new SQLException(
            "\"" + PlainText.sanitizeLine(name, 80) + "\" is not a valid binary log file name");
      }
      long header = Rows.text(row, "Encrypted").equals("Yes") ? ENCRYPTION_HEADER_BYTES : 0;
      files.add(new LogFile(name, Rows.number(row, "File_size") - header));
    }
    return files;
  }

  /** Returns whether reading failed because a file is missing or damaged on the server. */
  public static boolean isDamage(IOException failure) {
    return failure.getCause() instanceof SQLException e && DAMAGE_ERRORS.contains(e.getErrorCode());
  }

  /**
   * Passes each wanted transaction that is still in the binary log to the consumer, oldest first.
   *
   * @param consumer must not use the session
   * @return the reason why transactions may be missing, or empty if all were found
   * @throws IOException if the server fails or denies access; the message names the server
   */
  public static Optional<String> read(
      ServerSession server, ErrantGtidSet wanted, Consumer<Transaction> consumer)
      throws IOException {
    Connection connection = server.connection();
    try {
      var search = new TransactionSearch(connection, wanted, Optional.empty());
      for (String file : search.files()) {
        new BinlogReader(file, search::visit, consumer)
            .scanFile(connection, TransactionSearch.FIRST_POSITION);
      }
      return search.incompleteReason();
    } catch (SQLException e) {
      throw readFailure(server, e);
    }
  }

  /**
   * Passes all transactions of a file to the consumer, which must not use the connection.
   *
   * @param fromPosition the byte offset of the file's first event, or of a transaction
   */
  public static void readFile(
      Connection connection, String file, long fromPosition, Consumer<Transaction> consumer)
      throws SQLException {
    new BinlogReader(file, _ -> true, consumer).scanFile(connection, fromPosition);
  }

  public static IOException readFailure(ServerSession server, SQLException e) {
    String privilege =
        server.dialect().choose("BINLOG MONITOR and REPLICATION SLAVE", "REPLICATION SLAVE");
    String remedy =
        ServerError.NO_PRIVILEGE.matches(e)
            ? "; use --admin USER with an account that has " + privilege
            : "";
    return new IOException(
        server.address() + ": its binary log cannot be read: " + e.getMessage() + remedy, e);
  }

  /** Returns the GTIDs executed before the file started, as recorded in its second event. */
  public static GtidSet previousGtids(Connection connection, String file) throws SQLException {
    return previousGtids(readEvents(connection, file, TransactionSearch.FIRST_POSITION, 3));
  }

  /** Returns the GTIDs logged before a binary log file, as listed in that file's first events. */
  public static GtidSet previousGtids(List<Map<String, String>> firstEvents) throws SQLException {
    for (Map<String, String> event : firstEvents) {
      String type = Rows.text(event, "Event_type");
      if (type.equals("Gtid_list") || type.equals("Previous_gtids")) {
        return GtidSet.parse(Rows.text(event, "Info").replaceAll("[\\[\\]\\s]", ""));
      }
    }
    throw new SQLException(
        "a file does not begin with a list of GTIDs", "HY000", ER_ERROR_WHEN_EXECUTING_COMMAND);
  }

  /** Formats a non-empty result of {@link #listFiles} for operators. */
  public static String describeFiles(List<String> files) {
    return files.size() == 1 ? files.getFirst() : files.getFirst() + " to " + files.getLast();
  }

  /**
   * Returns up to {@code limit} rows of SHOW BINLOG EVENTS, starting at a byte offset. A note
   * replaces statements that are too long to keep.
   */
  public static List<Map<String, String>> readEvents(
      Connection connection, String file, long fromPosition, int limit) throws SQLException {
    List<Map<String, String>> events = new ArrayList<>();
    var chars = new AtomicLong();
    streamEvents(
        connection,
        file,
        fromPosition,
        0,
        limit,
        event -> {
          int length = Rows.text(event, "Info").length();
          if (chars.addAndGet(length) > MAX_STATEMENT_CHARS) {
            chars.addAndGet(-length);
            event.put("Info", OMITTED);
          }
          events.add(event);
        });
    return events;
  }

  /**
   * Passes rows of {@code SHOW BINLOG EVENTS} to the consumer, and returns their number.
   *
   * @param fromPosition the byte offset in the file
   * @param skip the number of events to skip from there
   * @param limit the maximum number of events
   */
  private static long streamEvents(
      Connection connection,
      String file,
      long fromPosition,
      long skip,
      long limit,
      Consumer<Map<String, String>> consumer)
      throws SQLException {
    String sql =
        "SHOW BINLOG EVENTS IN %s FROM %s LIMIT %s, %s"
            .formatted(SqlQuoting.literal(file), fromPosition, skip, limit);
    var count = new AtomicLong();
    StreamedRows.query(
        connection,
        sql,
        MAX_EVENT_BYTES,
        row -> {
          if (count.incrementAndGet() <= limit) {
            consumer.accept(toEvent(row));
          }
        });
    return count.get();
  }

  private static Map<String, String> toEvent(List<byte @Nullable []> row) {
    Map<String, String> event = new HashMap<>();
    long bytes = 0;
    for (int i = 0; i < Math.min(row.size(), EVENT_COLUMNS.size()); i++) {
      byte[] value = Objects.requireNonNullElse(row.get(i), new byte[0]);
      bytes += value.length;
      event.put(
          EVENT_COLUMNS.get(i),
          bytes < MAX_EVENT_BYTES ? new String(value, StandardCharsets.UTF_8) : OMITTED);
    }
    return event;
  }

  /**
   * Reads the file in pages. Each page is addressed relative to an event already read, because not
   * every server reports where the next event starts.
   */
  private void scanFile(Connection connection, long fromPosition) throws SQLException {
    anchorPosition = fromPosition;
    for (boolean more = true; more; ) {
      // The server decompresses the transaction again for each page.
      long limit = Math.clamp(eventsSinceAnchor, PAGE_SIZE, 50 * PAGE_SIZE);
      more =
          streamEvents(
                  connection, file, anchorPosition, eventsSinceAnchor, limit, this::processEvent)
              == limit;
    }
    finishTransaction();
  }

  /**
   * Advances the paging position and adds the event to the current transaction if that is wanted.
   */
  private void processEvent(Map<String, String> event) {
    String type = Rows.text(event, "Event_type");
    String info = Rows.text(event, "Info");
    boolean startsTransaction = type.equals("Gtid") || type.startsWith("Gtid_tagged");
    boolean outsideTransaction = NON_TRANSACTION_EVENT.matcher(type).matches();
    if (!insideCompressedTransaction || startsTransaction || outsideTransaction) {
      anchorPosition = Rows.number(event, "Pos");
      eventsSinceAnchor = 0;
      insideCompressedTransaction = type.equals("Transaction_payload");
    }
    eventsSinceAnchor++;
    if (startsTransaction) {
      finishTransaction();
      Matcher matcher = GTID.matcher(info);
      gtid = matcher.find() && isWanted.test(matcher.group(1)) ? matcher.group(1) : "";
      startPosition = Rows.number(event, "Pos");
      endPosition = startPosition;
    } else if (outsideTransaction) {
      finishTransaction();
    } else if (gtid.isEmpty()) {
      return;
    } else if (type.equals("Rows_query") || type.equals("Annotate_rows")) {
      annotated = true;
      addStatement(type.equals("Rows_query") && info.startsWith("# ") ? info.substring(2) : info);
    } else if (type.startsWith("Query") && !info.equals("BEGIN") && !info.equals("COMMIT")) {
      addStatement(info);
    } else if (type.equals("Table_map") && !annotated) {
      addStatement("(rows of) " + info);
    }
    endPosition = Math.max(endPosition, Rows.number(event, "End_log_pos"));
  }

  private void addStatement(String statement) {
    if (statementChars <= MAX_STATEMENT_CHARS) {
      statementChars += statement.length() + 1;
      statements.add(statementChars <= MAX_STATEMENT_CHARS ? statement : OMITTED);
    }
  }

  /**
   * Passes the current transaction, if wanted, to the consumer and resets the transaction state.
   */
  private void finishTransaction() {
    if (!gtid.isEmpty()) {
      consumer.accept(
          new Transaction(gtid, file, startPosition, endPosition, List.copyOf(statements)));
    }
    gtid = "";
    annotated = false;
    statements.clear();
    statementChars = 0;
  }
}
