package dev.mpp.node.store;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

/** The SQLite file: one connection that writes and one that reads, and how statements are run. */
final class Database implements AutoCloseable {
  private static final int BUSY_MILLIS = 5_000;

  private final Path file;
  private final Connection writer;
  private final Connection reader;

  private Database(Path file, Connection writer, Connection reader) {
    this.file = file;
    this.writer = writer;
    this.reader = reader;
  }

  /** Opens and checks the file, or makes it; a file that fails the check is left as it is. */
  static Database open(Path file) throws StoreException {
    SqliteLibrary.place(folder(file));
    Connection writer = null;
    try {
      writer = connect(file);
      check(writer, file);
      Schema.prepare(writer, file);
      return new Database(file, writer, connect(file));
    } catch (SQLException e) {
      closeQuietly(writer);
      throw translate(file, e);
    } catch (StoreException e) {
      closeQuietly(writer);
      throw e;
    }
  }

  /**
   * Opens a file to read it and changes nothing, not even beside it: a node may be using it, or it
   * is a copy on read-only media.
   */
  static Database readOnly(Path file) throws StoreException {
    SqliteLibrary.place(folder(file));
    boolean alone = !Files.exists(Path.of(file + "-wal"));
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(true);
    config.setBusyTimeout(BUSY_MILLIS);
    try {
      Connection only =
          config.createConnection(
              "jdbc:sqlite:" + file.toUri() + (alone ? "?immutable=1" : "?mode=ro"));
      return new Database(file, only, only);
    } catch (SQLException e) {
      throw translate(file, e);
    }
  }

  private static Path folder(Path file) {
    return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file is in a folder");
  }

  /** Not by java.sql.DriverManager, which starts every driver that it finds, MySQL's too. */
  private static Connection connect(Path file) throws SQLException {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_MILLIS);
    config.setJournalMode(SQLiteConfig.JournalMode.WAL);
    config.setSynchronous(SQLiteConfig.SynchronousMode.FULL);
    return config.createConnection("jdbc:sqlite:" + file);
  }

  private static void check(Connection connection, Path file) throws SQLException, StoreException {
    List<String> said = rows(connection, "PRAGMA quick_check(1)", row -> row.getString(1));
    String verdict = said.isEmpty() ? "no answer" : said.getFirst();
    if (!verdict.equals("ok")) {
      throw damaged(file, verdict, null);
    }
  }

  /** For the writer thread only. */
  Connection writer() {
    return writer;
  }

  /** What is made of a connection or of a row. */
  interface Reading<F, T> {
    T from(F source) throws SQLException;
  }

  /** Reads what is committed; one at a time. */
  synchronized <T> T read(Reading<Connection, T> query) throws StoreException {
    try {
      return query.from(reader);
    } catch (SQLException e) {
      throw translate(e);
    }
  }

  static <T> List<T> rows(
      Connection connection, String sql, Reading<ResultSet, T> row, Object... values)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      bind(statement, List.of(values));
      List<T> all = new ArrayList<>();
      try (ResultSet result = statement.executeQuery()) {
        while (result.next()) {
          all.add(row.from(result));
        }
      }
      return all;
    }
  }

  /** The first column of the first row; 0 without one. */
  static long number(Connection connection, String sql, Object... values) throws SQLException {
    return rows(connection, sql, row -> row.getLong(1), values).stream().findFirst().orElse(0L);
  }

  /** Runs a statement once for each list of values. */
  static void change(Connection connection, String sql, List<? extends List<?>> each)
      throws SQLException {
    if (each.isEmpty()) {
      return;
    }
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (List<?> values : each) {
        bind(statement, values);
        statement.addBatch();
      }
      statement.executeBatch();
    }
  }

  private static void bind(PreparedStatement statement, List<?> values) throws SQLException {
    for (int i = 0; i < values.size(); i++) {
      statement.setObject(i + 1, values.get(i));
    }
  }

  /** A file that somebody changed has NULL where no version of MPP writes it. */
  static String text(ResultSet row, int column) throws SQLException {
    String value = row.getString(column);
    return value == null ? "" : value;
  }

  StoreException translate(SQLException e) {
    return translate(file, e);
  }

  private static StoreException translate(Path file, SQLException e) {
    SQLiteErrorCode code =
        e instanceof SQLiteException sqlite
            ? sqlite.getResultCode()
            : SQLiteErrorCode.UNKNOWN_ERROR;
    return switch (code) {
      case SQLITE_NOTADB, SQLITE_CORRUPT -> damaged(file, code.message, e);
      case SQLITE_FULL ->
          new StoreException("the disk under " + file + " is full; free some space", e);
      case SQLITE_READONLY, SQLITE_PERM, SQLITE_CANTOPEN, SQLITE_AUTH ->
          new StoreException(
              file + " cannot be opened for writing; check its owner and permissions", e);
      default ->
          new StoreException(
              file + ": " + code.message + "; check the disk and the system's log", e);
    };
  }

  private static StoreException damaged(Path file, String detail, @Nullable Throwable cause) {
    return new StoreException(
        "%s is damaged (%s); it was left as it is. Keep a copy, move it away with its -wal and -shm files and start again: roles are in the ledger and only the local journal begins anew"
            .formatted(file, detail),
        cause);
  }

  private static void closeQuietly(@Nullable Connection connection) {
    if (connection != null) {
      try {
        connection.close();
      } catch (SQLException e) {
        // The failure that led here is the one to report.
      }
    }
  }

  @Override
  public synchronized void close() throws StoreException {
    try (reader;
        writer) {
      // Both close, whatever the other does; what is not committed rolls back.
    } catch (SQLException e) {
      throw translate(e);
    }
  }
}
