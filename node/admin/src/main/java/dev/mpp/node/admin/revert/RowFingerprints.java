package dev.mpp.node.admin.revert;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mpp.core.text.Digests;
import dev.mpp.node.admin.binlog.BinlogRowFormatter;
import dev.mpp.node.admin.binlog.RowChange.Image;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.admin.table.ValueKind;
import dev.mpp.node.mysql.sql.SqlQuoting;
import dev.mpp.node.mysql.sql.StreamedRows;
import java.io.IOException;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reduces a row to a 64-bit number that is the same whether the row comes from the binary log or
 * from the table. The sum of such numbers identifies a set of rows, with duplicates and in any
 * order, in constant memory. Not thread-safe.
 */
final class RowFingerprints {
  private record Compared(int position, Column column, ValueKind kind) {}

  private final List<Compared> compared = new ArrayList<>();
  private final String query;
  private final int maxRowBytes;
  private final MessageDigest digest = Digests.newDigest("SHA-256");

  /**
   * @param table has passed {@link RevertSafety#checkTable}
   * @param maxRowBytes the rest of a larger row in the table is ignored
   */
  RowFingerprints(TableDefinition table, int maxRowBytes) {
    for (int i = 0; i < table.columns().size(); i++) {
      Column column = table.columns().get(i);
      // A virtual column has no stored value, and its logged value is not always computed.
      if (column.storage() != Storage.VIRTUAL) {
        compared.add(new Compared(i, column, ValueKind.of(column).orElseThrow()));
      }
    }
    this.maxRowBytes = maxRowBytes;
    this.query =
        compared.stream()
                .map(RowFingerprints::selectExpression)
                .collect(Collectors.joining(", ", "SELECT ", " FROM "))
            + table.name().sql()
            + (table.type().equals(TableDefinition.SYSTEM_VERSIONED) ? " FOR SYSTEM_TIME ALL" : "");
  }

  private static String selectExpression(Compared value) {
    String name = SqlQuoting.identifier(value.column().name());
    return switch (value.kind()) {
      case ORDINAL -> "CAST(" + name + " AS UNSIGNED)";
      case FLOATING_POINT -> name + " * 1e0"; // The server displays a FLOAT with six digits only.
      case ENCODED -> "CAST(" + name + " AS BINARY)";
      case INTEGER, DECIMAL, TEMPORAL, BINARY, JSON -> name;
    };
  }

  /** Returns the fingerprint of a row in the binary log. */
  long of(Image image) throws IOException {
    for (Compared entry : compared) {
      Serializable value = image.value(entry.position());
      if (value instanceof byte[] bytes) {
        add(
            digest,
            entry.kind() == ValueKind.JSON
                ? JsonDigest.ofBinary(bytes)
                : BinlogRowFormatter.padToColumn(entry.column(), bytes));
      } else {
        add(
            digest,
            value == null
                ? null
                : normalize(
                    entry.kind(),
                    BinlogRowFormatter.exactLiteral(entry.column(), value).replace("'", "")));
      }
    }
    return finish(digest);
  }

  /** Reads the table's rows that meet a condition, and returns the sum of their fingerprints. */
  long sum(Connection server, String condition) throws SQLException {
    var sum = new AtomicLong();
    StreamedRows.query(
        server, query + " WHERE " + condition, maxRowBytes, row -> sum.addAndGet(ofSelected(row)));
    return sum.get();
  }

  private long ofSelected(List<byte @Nullable []> row) {
    for (int i = 0; i < compared.size(); i++) {
      byte[] value = row.get(i);
      ValueKind kind = compared.get(i).kind();
      add(
          digest,
          value == null
              ? null
              : switch (kind) {
                case ENCODED, BINARY -> value;
                case JSON -> JsonDigest.ofText(value);
                case INTEGER, ORDINAL, DECIMAL, FLOATING_POINT, TEMPORAL ->
                    normalize(kind, new String(value, US_ASCII));
              });
    }
    return finish(digest);
  }

  /** Removes the differences in notation, such as leading and trailing zeros. */
  private static byte[] normalize(ValueKind kind, String text) {
    String normalized;
    if (kind == ValueKind.TEMPORAL || text.isEmpty()) { // Empty beyond the size limit of a row.
      int end = text.length();
      for (int point = text.indexOf('.');
          point >= 0 && end > point && (end == point + 1 || text.charAt(end - 1) == '0'); ) {
        end--;
      }
      normalized = text.substring(0, end);
    } else if (kind == ValueKind.FLOATING_POINT) {
      normalized = Double.toString(Double.parseDouble(text) + 0.0);
    } else {
      normalized = new BigDecimal(text).stripTrailingZeros().toString();
    }
    return normalized.getBytes(US_ASCII);
  }

  /**
   * Returns the sum over the rows of any query, to compare with the same query on another server.
   */
  static long sumOfQuery(Connection server, String sql, int maxRowBytes) throws SQLException {
    var sum = new AtomicLong();
    MessageDigest digest = Digests.newDigest("SHA-256");
    StreamedRows.query(
        server,
        sql,
        maxRowBytes,
        row -> {
          row.forEach(value -> add(digest, value));
          sum.addAndGet(finish(digest));
        });
    return sum.get();
  }

  private static void add(MessageDigest digest, byte @Nullable [] value) {
    digest.update(
        ByteBuffer.allocate(Integer.BYTES).putInt(value == null ? -1 : value.length).array());
    if (value != null) {
      digest.update(value);
    }
  }

  private static long finish(MessageDigest digest) {
    return ByteBuffer.wrap(digest.digest()).getLong();
  }
}
