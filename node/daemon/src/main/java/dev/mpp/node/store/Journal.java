package dev.mpp.node.store;

import static dev.mpp.node.store.SqliteDatabase.stringOrEmpty;

import dev.mpp.core.journal.JournalQuery;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Accesses the {@code journal} table. Mutating methods must be called inside a transaction. */
record Journal(SqliteDatabase database) {
  private static final String COLUMNS =
      "sequence, wall_millis, service, kind, subject, from_state, to_state, epoch, reason,"
          + " operator, since_millis, data_loss, summary";

  /** Returns the highest sequence number, or 0 if the journal is empty. */
  long readLastSequence() throws StoreException {
    return database.queryLong("SELECT COALESCE(MAX(sequence), 0) FROM journal");
  }

  /** Returns the matching entries, oldest first. */
  List<JournalEntry> read(JournalQuery query) throws StoreException {
    String sql =
        """
        SELECT %s FROM journal WHERE sequence > ?1 AND (?2 = 0 OR wall_millis >= ?2)
        AND (?3 = '' OR service = ?3) AND (?4 = '' OR kind = ?4) ORDER BY sequence %s LIMIT ?5"""
            .formatted(COLUMNS, query.newest() ? "DESC" : "ASC");
    List<JournalEntry> found =
        database.query(
            sql,
            Journal::readEntry,
            query.afterSequence(),
            query.sinceWallMillis(),
            query.service(),
            query.kind(),
            query.limit());
    return query.newest() ? found.reversed() : found;
  }

  Optional<JournalEntry> findAtOrBefore(long sequence) throws StoreException {
    String sql = " FROM journal WHERE sequence <= ? ORDER BY sequence DESC LIMIT 1";
    return database.queryFirst("SELECT " + COLUMNS + sql, Journal::readEntry, sequence);
  }

  private static JournalEntry readEntry(ResultSet row) throws SQLException {
    JournalEvent event =
        new JournalEvent(
            row.getLong(2),
            stringOrEmpty(row, 3),
            stringOrEmpty(row, 4),
            stringOrEmpty(row, 5),
            stringOrEmpty(row, 6),
            stringOrEmpty(row, 7),
            row.getLong(8),
            stringOrEmpty(row, 9),
            stringOrEmpty(row, 10),
            row.getLong(11),
            stringOrEmpty(row, 12),
            stringOrEmpty(row, 13));
    return new JournalEntry(row.getLong(1), event);
  }

  void append(List<JournalEntry> entries) throws StoreException {
    String sql = "INSERT INTO journal (" + COLUMNS + ") VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)";
    database.executeBatch(sql, entries.stream().<List<?>>map(Journal::toRow).toList());
  }

  /** Deletes the entries up to and including that sequence number. */
  void removeThrough(long sequence) throws StoreException {
    database.execute("DELETE FROM journal WHERE sequence <= ?", sequence);
  }

  /** Returns the entry's values in the order of {@link #COLUMNS}. */
  private static List<Object> toRow(JournalEntry entry) {
    JournalEvent e = entry.event();
    return List.of(
        entry.sequence(),
        e.wallMillis(),
        e.service(),
        e.kind(),
        e.subject(),
        e.from(),
        e.to(),
        e.epoch(),
        e.reason(),
        e.requestedBy(),
        e.sinceMillis(),
        e.dataLoss(),
        e.summary());
  }
}
