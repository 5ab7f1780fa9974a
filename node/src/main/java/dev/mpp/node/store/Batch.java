package dev.mpp.node.store;

import dev.mpp.core.journal.JournalHead;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes that are committed together. Of several values of one key the last counts. Not
 * thread-safe.
 */
final class Batch {
  private final Map<String, Optional<String>> values = new LinkedHashMap<>();
  private final List<JournalEntry> entries = new ArrayList<>();
  private final List<CompletableFuture<Void>> waiting = new ArrayList<>();

  /** Entries up to this one are removed. */
  private @Nullable JournalHead base;

  /** One for all values: states may change for hours while the disk refuses them. */
  private @Nullable CompletableFuture<Void> valuesTicket;

  /**
   * @param value empty to forget it
   */
  CompletableFuture<Void> add(String key, Optional<String> value) {
    values.put(key, value);
    CompletableFuture<Void> shared = valuesTicket;
    if (shared == null) {
      shared = ticket();
      valuesTicket = shared;
    }
    return shared;
  }

  CompletableFuture<Void> add(JournalEntry entry) {
    entries.add(entry);
    return ticket();
  }

  /** Removes the entries up to this one, and writes the one that says so. */
  CompletableFuture<Void> remove(JournalHead last, JournalEntry saying) {
    base = last;
    return add(saying);
  }

  CompletableFuture<Void> ticket() {
    CompletableFuture<Void> ticket = new CompletableFuture<>();
    waiting.add(ticket);
    return ticket;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  int tickets() {
    return waiting.size();
  }

  int entries() {
    return entries.size();
  }

  /**
   * All or nothing; safe to repeat after a failure.
   *
   * @param connection in auto-commit mode; the transaction is made here, since the driver's own
   *     does not notice that SQLite ends it by itself when the disk is full
   * @param head of the journal before this batch
   * @return the head of the journal after it
   */
  JournalHead commit(Connection connection, JournalHead head) throws SQLException {
    try (Statement transaction = connection.createStatement()) {
      transaction.execute("BEGIN IMMEDIATE");
      try {
        writeValues(connection);
        removeEntries(connection);
        JournalHead next = entries.isEmpty() ? head : JournalRows.write(connection, head, entries);
        transaction.execute("COMMIT");
        return next;
      } catch (SQLException e) {
        rollback(transaction, e);
        throw e;
      }
    }
  }

  private static void rollback(Statement transaction, SQLException cause) {
    try {
      transaction.execute("ROLLBACK");
    } catch (SQLException e) {
      cause.addSuppressed(e);
    }
  }

  void done() {
    waiting.forEach(t -> t.complete(null));
  }

  void abandon(StoreException why) {
    waiting.forEach(t -> t.completeExceptionally(why));
  }

  private void writeValues(Connection connection) throws SQLException {
    List<List<String>> set = new ArrayList<>();
    List<List<String>> forgotten = new ArrayList<>();
    values.forEach(
        (key, value) ->
            value.ifPresentOrElse(
                v -> set.add(List.of(key, v)), () -> forgotten.add(List.of(key))));
    Database.change(connection, "INSERT OR REPLACE INTO setting VALUES (?,?)", set);
    Database.change(connection, "DELETE FROM setting WHERE key = ?", forgotten);
  }

  private void removeEntries(Connection connection) throws SQLException {
    JournalHead last = base;
    if (last != null) {
      Database.change(
          connection, "DELETE FROM journal WHERE sequence <= ?", List.of(List.of(last.sequence())));
      ChainMarks.base(connection, last);
    }
  }
}
