package dev.mpp.node.store;

import static dev.mpp.node.store.SqliteDatabase.stringOrEmpty;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.access.AccessToken;
import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Accesses the {@code journal} and {@code journal_chain} tables. Entries form a hash chain, so
 * modifying or deleting an entry is detectable.
 *
 * <p>An entry's hash is the SHA-256 of fourteen netstrings (length in bytes, colon, bytes, comma):
 * the previous hash and all columns except {@code hash} in table order, with integers in decimal
 * and text in UTF-8. docs/how-to/verify-journal.md specifies this for third parties.
 *
 * <p>Mutating methods must be called inside a transaction.
 */
record Journal(SqliteDatabase database) {
  private static final String COLUMNS =
      "sequence, wall_millis, service, kind, subject, from_state, to_state, epoch, reason,"
          + " operator, since_millis, data_loss, summary, hash";

  /**
   * Both ends of the hash chain, updated in the same transaction as the entries.
   *
   * @param base the predecessor of the first entry: {@link JournalHead#START} or the last pruned
   *     entry
   * @param head the last entry that MPP wrote
   */
  record ChainBounds(JournalHead base, JournalHead head) {}

  /**
   * The position at which appending resumes after startup. Sequence numbers of missing entries are
   * not reused, so a truncation remains visible as a gap.
   *
   * @param lastSequence the highest sequence number used so far
   * @param chainTo the predecessor of the next entry in the hash chain
   * @param tampering a description of the mismatch if the file does not end at the recorded head
   */
  record ResumePoint(long lastSequence, JournalHead chainTo, Optional<String> tampering) {}

  ResumePoint findResumePoint() throws StoreException {
    List<JournalEntry> newest = read(new JournalQuery(0, 0, "", "", 1, true));
    long last = newest.isEmpty() ? 0 : newest.getFirst().sequence();
    Optional<JournalHead> recordedHead = readChainBounds().map(ChainBounds::head);
    JournalHead head = recordedHead.orElse(JournalHead.START);
    String tampering = null;
    if (recordedHead.isEmpty()) {
      tampering = "the recorded journal head is missing";
    } else if (last != head.sequence()) {
      tampering =
          "the journal %s #%d, but the last entry MPP wrote was #%d"
              .formatted(
                  last < head.sequence() ? "ends with" : "has entries up to",
                  last,
                  head.sequence());
    } else if (!newest.isEmpty() && !newest.getFirst().hash().equals(head.hash())) {
      tampering = "the last entry of the journal, #%d, was changed".formatted(last);
    }
    return new ResumePoint(Math.max(last, head.sequence()), head, Optional.ofNullable(tampering));
  }

  /** Returns the recorded base and head, or empty if they were deleted or corrupted. */
  Optional<ChainBounds> readChainBounds() throws StoreException {
    Map<String, JournalHead> found = new HashMap<>();
    String sql = "SELECT sequence, hash, name FROM journal_chain";
    try {
      database
          .query(
              sql,
              row ->
                  Map.entry(
                      stringOrEmpty(row, 3), sanitizedHead(row.getLong(1), stringOrEmpty(row, 2))))
          .forEach(e -> found.put(e.getKey(), e.getValue()));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
    JournalHead base = found.get("base");
    JournalHead head = found.get("head");
    return base == null || head == null
        ? Optional.empty()
        : Optional.of(new ChainBounds(base, head));
  }

  /**
   * Builds a head from stored values, replacing a malformed hash with the hash of {@link
   * JournalHead#START}.
   */
  static JournalHead sanitizedHead(long sequence, String hash) {
    return new JournalHead(
        sequence, hash.matches("[0-9a-f]{64}") ? hash : JournalHead.START.hash());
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
    return new JournalEntry(row.getLong(1), event, stringOrEmpty(row, 14));
  }

  /** Records the bounds of the empty chain in a new file and returns its head. */
  JournalHead initializeChain() throws StoreException {
    writeChainBound("base", JournalHead.START);
    return append(JournalHead.START, List.of());
  }

  /** Appends entries to the hash chain and returns the new head. */
  JournalHead append(JournalHead previousHead, List<JournalEntry> entries) throws StoreException {
    JournalHead head = previousHead;
    List<List<?>> rows = new ArrayList<>();
    for (JournalEntry entry : entries) {
      head = new JournalHead(entry.sequence(), hash(head.hash(), entry));
      List<Object> row = new ArrayList<>(hashedColumns(entry));
      row.add(head.hash());
      rows.add(row);
    }
    String sql = "INSERT INTO journal (" + COLUMNS + ") VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,?)";
    database.executeBatch(sql, rows);
    writeChainBound("head", head);
    return head;
  }

  /**
   * Deletes the entries up to and including {@code last}, which becomes the new base of the chain.
   */
  void removeThrough(JournalHead last) throws StoreException {
    database.execute("DELETE FROM journal WHERE sequence <= ?", last.sequence());
    writeChainBound("base", last);
  }

  /** Stores the sequence number and hash of the named end of the journal's hash chain. */
  private void writeChainBound(String name, JournalHead position) throws StoreException {
    String sql = "INSERT OR REPLACE INTO journal_chain VALUES (?,?,?)";
    database.execute(sql, name, position.sequence(), position.hash());
  }

  /** The columns that are hashed, in the order of the table. */
  private static List<Object> hashedColumns(JournalEntry entry) {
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

  /** Returns the hexadecimal SHA-256 hash of the entry's content and its predecessor's hash. */
  static String hash(String previousHash, JournalEntry entry) {
    List<Object> parts = new ArrayList<>(hashedColumns(entry));
    parts.addFirst(previousHash);

    StringBuilder netstrings = new StringBuilder();
    parts.forEach(p -> netstrings.append(p.toString().getBytes(UTF_8).length + ":" + p + ","));
    return AccessToken.hashSecret(netstrings.toString());
  }
}
