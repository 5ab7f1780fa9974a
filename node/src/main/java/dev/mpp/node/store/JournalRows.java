package dev.mpp.node.store;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** The columns of the table {@code journal}, in the order in which they are hashed. */
final class JournalRows {
  private static final String COLUMNS =
      "sequence, wall_millis, service, kind, subject, from_state, to_state, epoch, reason,"
          + " operator, hash, since_millis, lost";

  private JournalRows() {}

  /** What is asked for, oldest first. */
  static List<JournalEntry> read(Connection connection, JournalQuery q) throws SQLException {
    String sql =
        "SELECT "
            + COLUMNS
            + " FROM journal WHERE sequence > ?1 AND (?2 = 0 OR wall_millis >= ?2)"
            + " AND (?3 = '' OR service = ?3) AND (?4 = '' OR kind = ?4) ORDER BY sequence "
            + (q.newest() ? "DESC" : "ASC")
            + " LIMIT ?5";
    List<JournalEntry> found =
        Database.rows(
            connection,
            sql,
            JournalRows::entry,
            q.after(),
            q.sinceWallMillis(),
            q.service(),
            q.kind(),
            q.max());
    return q.newest() ? found.reversed() : found;
  }

  /**
   * Appends entries, chained to those before.
   *
   * @return the head of the journal after them
   */
  static JournalHead write(Connection connection, JournalHead before, List<JournalEntry> entries)
      throws SQLException {
    JournalChain chain = new JournalChain();
    JournalHead head = before;
    List<List<?>> rows = new ArrayList<>();
    for (JournalEntry entry : entries) {
      JournalEvent e = entry.event();
      head = chain.next(head, entry);
      rows.add(
          List.of(
              entry.sequence(),
              e.wallMillis(),
              e.service(),
              e.kind(),
              e.subject(),
              e.from(),
              e.to(),
              e.epoch(),
              e.reason(),
              e.by(),
              head.hash(),
              e.sinceMillis(),
              e.lost()));
    }
    Database.change(
        connection,
        "INSERT INTO journal (" + COLUMNS + ") VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)",
        rows);
    ChainMarks.head(connection, head);
    return head;
  }

  private static JournalEntry entry(ResultSet row) throws SQLException {
    return new JournalEntry(
        row.getLong(1),
        new JournalEvent(
            row.getLong(2),
            Database.text(row, 3),
            Database.text(row, 4),
            Database.text(row, 5),
            Database.text(row, 6),
            Database.text(row, 7),
            row.getLong(8),
            Database.text(row, 9),
            Database.text(row, 10),
            row.getLong(12),
            Database.text(row, 13)),
        Database.text(row, 11));
  }
}
