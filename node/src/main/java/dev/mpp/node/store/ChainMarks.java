package dev.mpp.node.store;

import dev.mpp.core.journal.JournalHead;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The table {@code journal_chain}: where the chain begins and ends, written in the transaction that
 * writes the entries.
 *
 * @param base what the first entry is chained to: {@link JournalHead#START}, or the last entry that
 *     was removed for its age
 * @param head the last entry that MPP wrote
 */
record ChainMarks(JournalHead base, JournalHead head) {
  /** Empty when somebody took them out. */
  static Optional<ChainMarks> read(Connection connection) throws SQLException {
    Map<String, JournalHead> found = new HashMap<>();
    try {
      Database.rows(
              connection,
              "SELECT sequence, hash, name FROM journal_chain",
              row -> Map.entry(Database.text(row, 3), mark(row)))
          .forEach(e -> found.put(e.getKey(), e.getValue()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    JournalHead base = found.get("base");
    JournalHead head = found.get("head");
    return base == null || head == null
        ? Optional.empty()
        : Optional.of(new ChainMarks(base, head));
  }

  /** Of a row that begins with a sequence and a hash. */
  static JournalHead mark(ResultSet row) throws SQLException {
    return new JournalHead(row.getLong(1), JournalCheck.whole(row.getString(2)));
  }

  /** Part of the transaction that appended the entries. */
  static void head(Connection connection, JournalHead head) throws SQLException {
    put(connection, "head", head);
  }

  /** Part of the transaction that removes the entries up to this one. */
  static void base(Connection connection, JournalHead base) throws SQLException {
    put(connection, "base", base);
  }

  private static void put(Connection connection, String name, JournalHead value)
      throws SQLException {
    Database.change(
        connection,
        "INSERT OR REPLACE INTO journal_chain VALUES (?,?,?)",
        List.of(List.of(name, value.sequence(), value.hash())));
  }
}
