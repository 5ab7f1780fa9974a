package dev.mpp.node.admin.compare;

import com.google.common.collect.Sets;
import dev.mpp.node.admin.compare.ComparedPair.Both;
import dev.mpp.node.admin.compare.ComparedServer.TableException;
import dev.mpp.node.admin.table.RowDigest;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the digests of a table's key ranges on two servers, and passes the rows that look
 * different to {@link SuspectRows}. Memory use does not depend on the size of the table. Methods
 * block. Not thread-safe.
 */
final class RangeScan {
  private static final Duration TARGET_READ_TIME = Duration.ofMillis(200);
  private static final int FIRST_RANGE_ROWS = 1000;
  private static final int MAX_GROWTH = 8;

  /** The IDs of so many rows of each server are held in memory. */
  private static final int MAX_RANGE_ROWS = 50_000;

  /** A larger range, such as a table without a key, is divided by the first digits of the IDs. */
  private static final int BUCKET_DIGITS = 4;

  /** Each batch of buckets costs several scans of the whole range. */
  private static final int MAX_BUCKET_BATCHES = 10;

  private final ComparedPair pair;
  private final ComparedTable table;
  private final SuspectRows suspects;
  private final LongConsumer onRowsRead;
  private int rangeRows = FIRST_RANGE_ROWS;

  /**
   * @param onRowsRead receives the number of the ACTIVE server's rows in each range
   */
  RangeScan(
      ComparedPair pair, ComparedTable table, SuspectRows.Sink sink, LongConsumer onRowsRead) {
    this.pair = pair;
    this.table = table;
    this.suspects = new SuspectRows(pair, table, sink);
    this.onRowsRead = onRowsRead;
  }

  void run() throws IOException {
    Optional<String> rest = Optional.of("TRUE");
    while (rest.isPresent()) {
      pair.pauseUnderLag();
      rest = compareNextRange(rest.get());
    }
    suspects.settle();
  }

  /**
   * @param rest a condition for the rows that have not been compared
   * @return the same for the next call; empty at the end of the table
   */
  private Optional<String> compareNextRange(String rest) throws IOException {
    long startNanos = System.nanoTime();
    List<List<String>> ends = findEnds(rest);
    long endsNanos = System.nanoTime();
    String range =
        Stream.concat(Stream.of(rest), ends.stream().map(table.order::isUpTo))
            .collect(Collectors.joining(" AND "));
    Both<Map<String, String>> digests;
    try {
      digests = readBoth("''", RowDigest.ofRows(table.columns), table.fromWhere(range));
    } catch (TableException e) {
      if (!e.isTimeout() || table.order.isEmpty() || rangeRows == 1) {
        throw e;
      }
      rangeRows = Math.ceilDiv(rangeRows, MAX_GROWTH * MAX_GROWTH);
      return Optional.of(rest);
    }
    // Finding the ends takes little more than a round trip, which smaller ranges would not shorten.
    adaptRangeRows(System.nanoTime() - endsNanos, endsNanos - startNanos);
    onRowsRead.accept(countRows(digests.active(), ""));
    if (!digests.areEqual()) {
      if (countRows(digests, "") <= MAX_RANGE_ROWS) {
        findSuspects(range, range);
      } else {
        findSuspectsByBucket(range);
      }
    }
    String next =
        ends.stream().map(table.order::isAfter).collect(Collectors.joining(" OR ", "(", ")"));
    if (next.equals(rest)) {
      throw new TableException("its key cannot be divided into ranges", 0);
    }
    return ends.isEmpty() ? Optional.empty() : Optional.of(next);
  }

  /** Each server proposes an end, because either may have many more rows than the other. */
  private List<List<String>> findEnds(String rest) throws IOException {
    if (table.order.isEmpty()) {
      return List.of();
    }
    String select =
        "1%s%s%s LIMIT %s, 1"
            .formatted(
                table.order.selectList(),
                table.fromWhere(rest),
                table.order.orderBy(),
                rangeRows - 1);
    var rows = pair.readBoth(server -> server.select(select, table.readLimit));
    return Stream.concat(rows.active().stream(), rows.standby().stream())
        .map(table.order::readKey)
        .distinct()
        .toList();
  }

  private void adaptRangeRows(long readNanos, long roundTripNanos) {
    double factor = (double) (TARGET_READ_TIME.toNanos() + roundTripNanos) / Math.max(1, readNanos);
    rangeRows = Math.clamp((long) (rangeRows * Math.min(factor, MAX_GROWTH)), 1, MAX_RANGE_ROWS);
  }

  private void findSuspectsByBucket(String range) throws IOException {
    String bucket = "LEFT(" + table.idExpression() + ", " + BUCKET_DIGITS + ")";
    var digests =
        readBoth(bucket, RowDigest.ofRows(table.columns), table.fromWhere(range) + " GROUP BY 1");
    List<List<String>> batches = new ArrayList<>();
    long batchRows = MAX_RANGE_ROWS;
    for (String differing : findDifferingKeys(digests)) {
      if (batchRows >= MAX_RANGE_ROWS) {
        batches.add(new ArrayList<>());
        batchRows = 0;
      }
      batches.getLast().add(SqlQuoting.literal(differing));
      // Equal rows share an ID, so one bucket may be large, but it is never a whole batch.
      batchRows += Math.min(countRows(digests, differing), MAX_RANGE_ROWS / 2);
    }
    for (List<String> batch : batches.stream().limit(MAX_BUCKET_BATCHES).toList()) {
      pair.pauseUnderLag();
      findSuspects("%s AND %s IN (%s)".formatted(range, bucket, String.join(",", batch)), range);
    }
    if (batches.size() > MAX_BUCKET_BATCHES) {
      suspects.settle();
      throw new TableException(
          "too many rows differ or change to examine them all without a suitable primary key", 0);
    }
  }

  private void findSuspects(String condition, String range) throws IOException {
    var hashes =
        table.hasKey()
            ? readBoth(
                table.idExpression(), RowDigest.ofRow(table.columns), table.fromWhere(condition))
            : readBoth(
                table.idExpression(), "COUNT(*)", table.fromWhere(condition) + " GROUP BY 1");
    for (String id : findDifferingKeys(hashes)) {
      suspects.add(id, range);
    }
  }

  private Both<Map<String, String>> readBoth(String key, String value, String clauses)
      throws IOException {
    String select = key + " AS mpp_id, " + value + " AS mpp_value" + clauses;
    return pair.readBoth(
        server -> {
          Map<String, String> values = new HashMap<>();
          for (Map<String, String> row : server.select(select, table.readLimit)) {
            values.put(Rows.text(row, "mpp_id"), Rows.text(row, "mpp_value"));
          }
          return values;
        });
  }

  private static Set<String> findDifferingKeys(Both<Map<String, String>> values) {
    return Sets.filter(
        Sets.union(values.active().keySet(), values.standby().keySet()),
        key -> !Objects.equals(values.active().get(key), values.standby().get(key)));
  }

  private static long countRows(Both<Map<String, String>> digests, String key) {
    return Math.max(countRows(digests.active(), key), countRows(digests.standby(), key));
  }

  private static long countRows(Map<String, String> digests, String key) {
    return RowDigest.countRows(digests.getOrDefault(key, "0"));
  }
}
