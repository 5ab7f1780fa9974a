package dev.mpp.node.admin.binlog;

import static dev.mpp.node.admin.binlog.EventCursor.HEADER_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Streams what happened on a server from its first errant transaction to the end of its binary log.
 * The inspection, the export and the revert all read through this class. Memory depends only on the
 * largest event that is decoded. Not thread-safe.
 */
public final class ErrantTransactionReader {
  /** Table IDs are only looked up within one statement, which uses far fewer tables. */
  private static final int MAX_TABLE_MAPS = 10_000;

  private static final int MYSQL_ROWS_QUERY = 29;
  private static final long TABLE_ID_MASK = (1L << 48) - 1;

  private static final Pattern TRANSACTION_START = Pattern.compile("BEGIN|XA (START|END) .*");
  private static final Pattern SAVEPOINT = Pattern.compile("(?s)(SAVEPOINT|ROLLBACK TO) (.+)");

  /** One step of a transaction. */
  public sealed interface Entry {}

  public record Begin() implements Entry {}

  /** Follows every {@link Begin}, with or without a {@link Commit}. */
  public record End() implements Entry {}

  public record Commit() implements Entry {}

  public record Savepoint(String name) implements Entry {}

  /** Discards the changes since a savepoint, or since the beginning if there is none. */
  public record Rollback(Optional<String> savepoint) implements Entry {}

  /**
   * A statement that a replica would execute.
   *
   * @param schema the session's default schema, or an empty string
   */
  public record Statement(String schema, String sql) implements Entry {}

  /** The text of the statement behind the following rows; see {@link #readAnnotation}. */
  public record Annotation() implements Entry {}

  /** Changed rows; see {@link #readRows}. */
  public record RowEvent(TableMap map) implements Entry {}

  /** An event that may have changed data in a way that MPP cannot see or undo. */
  public record Opaque(EventType type, RevertRefusal refusal) implements Entry {}

  /** Receives the entries in order. */
  public interface Handler {
    void handle(Entry entry) throws IOException, SQLException;
  }

  private final TransactionSearch search;
  private final BinlogEventStream events;
  private final int maxEventBytes;
  private final Map<Long, TableMap> tableMaps = new HashMap<>();

  /** The stream, or the compressed transaction that is its current event. */
  private EventCursor current;

  private byte[] formatDescription = new byte[0];
  private Optional<Transaction> first = Optional.empty();
  private boolean inTransaction;
  private boolean errant;
  private String gtid = "";
  private String file = "";
  private long position;
  private long endPosition;
  private long errantBytes;

  private ErrantTransactionReader(
      TransactionSearch search, BinlogEventStream events, int maxEventBytes) {
    this.search = search;
    this.events = events;
    this.current = events;
    this.maxEventBytes = maxEventBytes;
  }

  /** Creates the handler, which may ask the reader about the current entry. */
  public interface HandlerFactory {
    Handler create(ErrantTransactionReader reader);
  }

  /**
   * Reads to the end of the binary log in a session of its own, and returns the finished reader.
   *
   * @param rawEvents receives the errant transactions as a binary log file, whatever their size and
   *     whether or not MPP can decode them
   * @throws IOException if the server fails or denies access; the message names the server
   */
  public static ErrantTransactionReader read(
      AdminSessionFactory sessions,
      TransactionSearch search,
      int maxEventBytes,
      OutputStream rawEvents,
      HandlerFactory handler)
      throws IOException, SQLException {
    try (var events =
        new BinlogEventStream(sessions.open(), search.files(), search.startPosition())) {
      var reader = new ErrantTransactionReader(search, events, maxEventBytes);
      reader.readAll(rawEvents, handler.create(reader));
      return reader;
    }
  }

  private void readAll(OutputStream rawEvents, Handler handler) throws IOException, SQLException {
    rawEvents.write(BinlogEventStream.MAGIC);
    while (events.next()) {
      EventType type = events.type();
      if (type.startsTransaction() || type.describesFile()) {
        endTransaction(handler);
      }
      if (type.startsTransaction()) {
        beginTransaction(handler);
      } else if (type == EventType.FORMAT_DESCRIPTION) {
        formatDescription = events.start().array();
      } else if (first.isPresent() && type == EventType.COMPRESSED_TRANSACTION) {
        readCompressed(errant ? rawEvents : OutputStream.nullOutputStream(), handler);
      } else if (first.isPresent()) {
        handleCurrent(handler);
      }
      endPosition = events.endPosition();
      errantBytes += errant ? events.length() : 0;
      if (errant || type == EventType.FORMAT_DESCRIPTION) {
        events.copyTo(rawEvents);
      }
    }
    endTransaction(handler);
  }

  private void readCompressed(OutputStream rawEvents, Handler handler)
      throws IOException, SQLException {
    try {
      var payload =
          new CompressedTransaction(
              gtid, events.start(), (offset, count) -> events.openPart(offset, count, rawEvents));
      errantBytes += errant ? Math.max(0, payload.uncompressedBytes() - events.length()) : 0;
      current = payload;
      while (payload.next()) {
        handleCurrent(handler);
      }
    } catch (RevertRefusedException e) {
      handler.handle(new Opaque(EventType.COMPRESSED_TRANSACTION, e.refusal()));
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } finally {
      current = events;
    }
  }

  private void handleCurrent(Handler handler) throws IOException, SQLException {
    Optional<Entry> entry = decode(current.type());
    if (entry.isPresent()) {
      handler.handle(entry.get());
    }
  }

  private void beginTransaction(Handler handler) throws IOException, SQLException {
    gtid = events.gtid();
    errant = search.visit(gtid);
    file = events.file();
    position = events.endPosition() - events.length();
    endPosition = events.endPosition();
    tableMaps.clear();
    if (errant && first.isEmpty()) {
      first = Optional.of(transaction());
    }
    inTransaction = first.isPresent();
    if (inTransaction) {
      handler.handle(new Begin());
    }
  }

  private void endTransaction(Handler handler) throws IOException, SQLException {
    if (inTransaction) {
      handler.handle(new End());
    }
    inTransaction = false;
    errant = false;
    gtid = "";
  }

  private Optional<Entry> decode(EventType type) throws IOException {
    try {
      return switch (type) {
        case FORMAT_DESCRIPTION,
            FILE_METADATA,
            CONTEXT,
            MYSQL_GTID,
            ANONYMOUS_GTID,
            TAGGED_GTID,
            MARIADB_GTID ->
            Optional.empty();
        case QUERY, COMPRESSED_QUERY ->
            decodeQuery(readEvent(), type == EventType.COMPRESSED_QUERY);
        case ANNOTATION -> Optional.of(new Annotation());
        case TABLE_MAP -> {
          addTableMap(readEvent());
          yield Optional.empty();
        }
        case ROWS ->
            Optional.of(
                new RowEvent(
                    Optional.ofNullable(tableMaps.get(tableId())).orElseThrow(this::malformed)));
        case XID -> Optional.of(new Commit());
        case XA_PREPARE -> {
          if (current.start().get(HEADER_BYTES) == 0) {
            throw refuse(Kind.EVENT, "is a two-phase XA transaction");
          }
          yield Optional.of(new Commit());
        }
        case PARTIAL_JSON_ROWS ->
            throw refuse(
                Kind.PARTIAL_ROW_IMAGE, "has partial JSON updates (binlog_row_value_options)");
        case COMPRESSED_TRANSACTION, UNKNOWN ->
            throw refuse(Kind.EVENT, "has an event of type " + current.typeCode());
      };
    } catch (RevertRefusedException e) {
      return Optional.of(new Opaque(type, e.refusal()));
    } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
      return Optional.of(new Opaque(type, malformed().refusal()));
    }
  }

  private long tableId() {
    return current.start().getLong(HEADER_BYTES) & TABLE_ID_MASK;
  }

  private void addTableMap(ByteBuffer event) throws RevertRefusedException {
    if (tableMaps.size() == MAX_TABLE_MAPS) {
      tableMaps.clear();
    }
    try {
      tableMaps.put(tableId(), new TableMap(Arrays.copyOf(event.array(), event.limit())));
    } catch (IOException | RuntimeException e) {
      throw malformed();
    }
  }

  /** The body has 13 fixed bytes, status variables, the schema with a zero, and the statement. */
  private Optional<Entry> decodeQuery(ByteBuffer event, boolean compressed)
      throws RevertRefusedException {
    int schemaLength = event.get(HEADER_BYTES + 8) & 0xff;
    int schemaOffset = HEADER_BYTES + 13 + Short.toUnsignedInt(event.getShort(HEADER_BYTES + 11));
    String schema = new String(event.array(), schemaOffset, schemaLength, UTF_8);
    event.position(schemaOffset + schemaLength + 1);
    String sql;
    try {
      sql =
          compressed
              ? new String(MariaDbCompression.inflate(event, maxEventBytes), UTF_8)
              : remainingText(event);
    } catch (IOException e) {
      throw e instanceof RevertRefusedException refused ? refused : malformed();
    }
    Matcher savepoint = SAVEPOINT.matcher(sql);
    if (savepoint.matches()) {
      String name = savepoint.group(2);
      return Optional.of(
          savepoint.group(1).equals("SAVEPOINT")
              ? new Savepoint(name)
              : new Rollback(Optional.of(name)));
    }
    return switch (sql) {
      case "COMMIT" -> Optional.of(new Commit());
      case "ROLLBACK" -> Optional.of(new Rollback(Optional.empty()));
      default ->
          TRANSACTION_START.matcher(sql).matches()
              ? Optional.empty()
              : Optional.of(new Statement(schema, sql));
    };
  }

  private static String remainingText(ByteBuffer event) {
    return new String(event.array(), event.position(), event.remaining(), UTF_8);
  }

  /** Returns the text of the current {@link Annotation}, or empty if it is too large to decode. */
  public Optional<String> readAnnotation() throws IOException {
    if (current.length() > maxEventBytes) {
      return Optional.empty();
    }
    ByteBuffer event = current.read();
    if (current.typeCode() == MYSQL_ROWS_QUERY && event.hasRemaining()) {
      event.get(); // An obsolete length.
    }
    return Optional.of(remainingText(event));
  }

  /**
   * Starts decoding the current row event.
   *
   * @throws RevertRefusedException if the event is too large or has no full row images; the reader
   *     can continue with the next event
   */
  public RowEventReader readRows(RowEvent event) throws IOException {
    return new RowEventReader(event.map(), readEvent(), maxEventBytes);
  }

  private ByteBuffer readEvent() throws IOException {
    if (current.length() > maxEventBytes) {
      throw refuse(
          Kind.TOO_LARGE,
          "has a row change or statement of %d MB, and the limit is %d MB"
              .formatted(DiskReserve.megabytes(current.length()), maxEventBytes >> 20));
    }
    return current.read();
  }

  private RevertRefusedException malformed() {
    return refuse(Kind.EVENT, "has an event that MPP cannot read");
  }

  private RevertRefusedException refuse(Kind kind, String predicate) {
    return new RevertRefusedException(
        kind, (gtid.isEmpty() ? "its binary log" : gtid) + " " + predicate);
  }

  /** Returns whether the current entry belongs to an errant transaction, or to a later one. */
  public boolean isErrant() {
    return errant;
  }

  /** Returns the current transaction as far as it has been read, without statements. */
  public Transaction transaction() {
    return new Transaction(gtid, file, position, endPosition, List.of());
  }

  /** Returns the start of the first errant transaction, if there was one. */
  public Optional<Transaction> firstTransaction() {
    return first;
  }

  /** Returns the uncompressed size of the errant transactions read so far. */
  public long errantBytes() {
    return errantBytes;
  }

  /** Returns the event that a {@code BINLOG} statement must apply before all others. */
  public byte[] formatDescription() {
    return formatDescription;
  }
}
