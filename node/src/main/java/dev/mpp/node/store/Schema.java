package dev.mpp.node.store;

import dev.mpp.core.journal.JournalHead;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/** Tables of the store. */
final class Schema {
  /** "MPP1": tells our file from any other SQLite file. */
  private static final int APPLICATION = 0x4d505031;

  /** Of the first release. A file of another version is refused. */
  static final int VERSION = 3;

  private static final List<String> TABLES =
      List.of(
          """
          CREATE TABLE setting (
            key TEXT PRIMARY KEY,
            value TEXT NOT NULL
          ) STRICT, WITHOUT ROWID""",
          """
          CREATE TABLE journal (
            sequence INTEGER PRIMARY KEY,
            wall_millis INTEGER NOT NULL,
            service TEXT NOT NULL,
            kind TEXT NOT NULL,
            subject TEXT NOT NULL,
            from_state TEXT NOT NULL,
            to_state TEXT NOT NULL,
            epoch INTEGER NOT NULL,
            reason TEXT NOT NULL,
            operator TEXT NOT NULL,
            hash TEXT NOT NULL,
            since_millis INTEGER NOT NULL DEFAULT 0,
            lost TEXT NOT NULL DEFAULT ''
          ) STRICT""",
          """
          CREATE TABLE journal_chain (
            name TEXT PRIMARY KEY,
            sequence INTEGER NOT NULL,
            hash TEXT NOT NULL
          ) STRICT, WITHOUT ROWID""");

  private Schema() {}

  /** Makes the tables of a new file, in one transaction. */
  static void prepare(Connection connection, Path file) throws SQLException, StoreException {
    long version = version(connection);
    if (version == VERSION) {

      return;
    }
    if (Database.number(connection, "PRAGMA application_id") != 0
        || Database.number(connection, "PRAGMA user_version") != 0) {
      throw refused(file, version);
    }
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      for (String sql : TABLES) {
        statement.execute(sql);
      }
      ChainMarks.base(connection, JournalHead.START);
      ChainMarks.head(connection, JournalHead.START);
      statement.execute("PRAGMA application_id = " + APPLICATION);
      statement.execute("PRAGMA user_version = " + VERSION);
      connection.commit();
    } catch (SQLException e) {
      connection.rollback();
      throw e;
    } finally {
      connection.setAutoCommit(true);
    }
  }

  /**
   * @param version of {@link #version}
   */
  static StoreException refused(Path file, long version) {
    return new StoreException(
        version == 0
            ? file
                + " is not a store of MPP (mpp.db in its data-dir); move it away, or name another"
            : "%s has schema version %s and this version of MPP knows %s; run that version, or move the file away to begin with an empty journal"
                .formatted(file, version, VERSION),
        null);
  }

  /** The version of a file of ours; 0 for any other. */
  static long version(Connection connection) throws SQLException {
    return Database.number(connection, "PRAGMA application_id") == APPLICATION
        ? Database.number(connection, "PRAGMA user_version")
        : 0;
  }
}
