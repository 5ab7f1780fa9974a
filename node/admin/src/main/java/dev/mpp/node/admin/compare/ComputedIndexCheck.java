package dev.mpp.node.admin.compare;

import dev.mpp.node.admin.compare.ComparedServer.TableException;
import dev.mpp.node.admin.compare.TableLayout.Index;
import dev.mpp.node.admin.table.TableName;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Counts a table's rows through an index on a computed value. If the value depended on a session's
 * settings, a later change may not have found the row's entry, which no digest of the rows shows.
 */
final class ComputedIndexCheck {
  /**
   * The server computes the value again for a row that changes during the count, so the counts of a
   * sound index can differ by chance.
   */
  private static final int MAX_COUNTS = 5;

  /** ER_NOT_KEYFILE, ER_INDEX_CORRUPT. */
  private static final Set<Integer> CORRUPTION_ERRORS = Set.of(1034, 1712);

  private ComputedIndexCheck() {}

  /** Describes the damage, if there is any. Blocks. */
  static Optional<String> findDamage(
      ComparedServer server, TableName table, Index index, Duration readLimit) throws IOException {
    // One statement has one snapshot. MySQL would ignore the hint for COUNT(*).
    String select =
        "(SELECT SUM(1) FROM %s%s) AS entries, (SELECT SUM(1) FROM %1$s USE INDEX ()) AS total"
            .formatted(table.sql(), index.hint());
    String subject = "index " + SqlQuoting.identifier(index.name()) + " on " + server.address();
    try {
      for (int count = 1; ; count++) {
        Map<String, String> row = Rows.firstRow(server.select(select, readLimit));
        long entries = Rows.number(row, "entries");
        long total = Rows.number(row, "total");
        if (entries == total) {
          return Optional.empty();
        }
        if (count == MAX_COUNTS) {
          return Optional.of("%s has %d entries for %d rows".formatted(subject, entries, total));
        }
      }
    } catch (TableException e) {
      if (!CORRUPTION_ERRORS.contains(e.errorCode())) {
        throw e;
      }
      return Optional.of(subject + " is corrupt");
    }
  }
}
