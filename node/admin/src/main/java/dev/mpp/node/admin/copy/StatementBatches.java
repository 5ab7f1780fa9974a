package dev.mpp.node.admin.copy;

import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Sends many statements per round trip, because a distant donor may have thousands of tables. */
final class StatementBatches {
  private static final int MAX_BATCH_LENGTH = 64 * 1024;

  private StatementBatches() {}

  /** Joins consecutive statements with semicolons. */
  static List<String> join(List<String> statements) {
    List<String> batches = new ArrayList<>();
    StringBuilder batch = new StringBuilder();
    for (String statement : statements) {
      if (!batch.isEmpty() && batch.length() + statement.length() > MAX_BATCH_LENGTH) {
        batches.add(batch.toString());
        batch.setLength(0);
      }
      batch.append(batch.isEmpty() ? "" : ";\n").append(statement);
    }
    if (!batch.isEmpty()) {
      batches.add(batch.toString());
    }
    return batches;
  }

  /** Runs one query per item, and returns the rows of each in the same order. */
  static <T> List<List<Map<String, String>>> queryEach(
      ServerSession server, List<T> items, Function<T, String> query) throws IOException {
    List<List<Map<String, String>>> results = new ArrayList<>();
    for (String batch : join(items.stream().map(query).toList())) {
      results.addAll(server.query(connection -> Rows.query(connection, batch)));
    }
    if (results.size() != items.size()) {
      throw new IOException(
          "%s answered %d of %d queries".formatted(server.address(), results.size(), items.size()));
    }
    return results;
  }
}
