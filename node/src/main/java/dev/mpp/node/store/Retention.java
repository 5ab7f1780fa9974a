package dev.mpp.node.store;

import static dev.mpp.node.store.Database.number;

import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalReport.Fault;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * How much of the journal is kept. The entries that go are a whole beginning of the chain; the last
 * one of them is what the rest is chained to, and an entry of the rest says so.
 *
 * <pre>
 *   the oldest entry is older than keep, by a fiftieth   those older than keep go
 *   the file's content is larger than size               the oldest go, until it is a tenth smaller
 *   always                                               the newest 1,000 stay: a clock that was set
 *                                                        wrong does not empty the journal
 * </pre>
 *
 * @param keep age
 * @param size in bytes, of the file without the room that is free in it
 */
public record Retention(Duration keep, long size) {
  static final String KIND = "retention";

  /** The newest entries that stay, however old or large they are. */
  static final int ALWAYS = 1_000;

  /** At most so many at a time: the writer does nothing else meanwhile. */
  static final int AT_ONCE = 50_000;

  private static final String BEHIND = "; the chain begins behind ";

  /**
   * The entries that go.
   *
   * @param base what the first one of them is chained to
   * @param last the last one of them
   * @param lastWallMillis its time
   * @param more there are more to go
   * @param why the limit that they are beyond
   */
  record Cut(JournalHead base, JournalHead last, long lastWallMillis, boolean more, String why) {

    /** What the journal has of it for good. */
    JournalEvent event(long wallMillis, Optional<Fault> fault) {
      String found =
          fault.map(f -> "they were NOT whole: " + f.text()).orElse("they were checked and whole");
      return new JournalEvent(
          wallMillis,
          "",
          KIND,
          "journal",
          "",
          "",
          0,
          "entries #%d to #%d, the last one of %s, were removed (%s); %s%s%s"
              .formatted(
                  base.sequence() + 1,
                  last.sequence(),
                  Instant.ofEpochMilli(lastWallMillis).truncatedTo(ChronoUnit.SECONDS),
                  why,
                  found,
                  BEHIND,
                  last),
          "");
    }
  }

  /** Whether the entry says that the chain begins behind this one. */
  static boolean says(JournalEvent event, JournalHead base) {
    return event.kind().equals(KIND) && event.reason().endsWith(BEHIND + base);
  }

  /** What has to go now; empty when nothing has to. */
  Optional<Cut> cut(Connection connection, long wallMillis) throws SQLException {
    Optional<ChainMarks> marks = ChainMarks.read(connection);
    long oldest = number(connection, "SELECT COALESCE(MIN(sequence), 0) FROM journal");
    long newest = number(connection, "SELECT COALESCE(MAX(sequence), 0) FROM journal");
    if (marks.isEmpty() || newest - oldest < ALWAYS) {
      return Optional.empty(); // Of a chain whose ends are unknown nothing is removed.
    }
    long used =
        number(connection, "PRAGMA page_size")
            * (number(connection, "PRAGMA page_count")
                - number(connection, "PRAGMA freelist_count"));
    long old = tooOld(connection, oldest, wallMillis);
    long large = used <= size ? 0 : oldest + (long) ((newest - oldest) * (1 - 0.9 * size / used));
    long wanted = Math.min(Math.max(old, large), newest - ALWAYS);
    if (wanted < oldest) {
      return Optional.empty();
    }
    long last = Math.min(wanted, oldest + AT_ONCE - 1);
    String why =
        large > old
            ? "more than %,d MB".formatted(size >> 20)
            : "older than " + keep.toDays() + " days";
    // Somebody may have taken the very last one out: then it is the one before.
    String sql =
        "SELECT sequence, hash, wall_millis FROM journal WHERE sequence <= ? ORDER BY sequence DESC LIMIT 1";
    Database.Reading<ResultSet, Cut> cut =
        row ->
            new Cut(marks.get().base(), ChainMarks.mark(row), row.getLong(3), last < wanted, why);
    return Database.rows(connection, sql, cut, last).stream().findFirst();
  }

  /** The last one that is older than {@code keep}; 0 when it is not worth an entry yet. */
  private long tooOld(Connection connection, long oldest, long wallMillis) throws SQLException {
    long limit = wallMillis - keep.toMillis();
    long first = number(connection, "SELECT wall_millis FROM journal WHERE sequence = " + oldest);
    if (first >= limit - keep.toMillis() / 50) {
      return 0;
    }
    return number(
        connection,
        "SELECT COALESCE((SELECT sequence FROM journal WHERE wall_millis >= ? ORDER BY sequence LIMIT 1) - 1, (SELECT MAX(sequence) FROM journal))",
        limit);
  }
}
