package dev.mpp.node.admin.binlog;

import com.github.shyiko.mysql.binlog.event.deserialization.json.JsonStringFormatter;
import dev.mpp.node.admin.binlog.RowChange.Image;
import dev.mpp.node.admin.table.TableDefinition;
import dev.mpp.node.admin.table.TableDefinition.Column;
import dev.mpp.node.admin.table.TableDefinition.Storage;
import dev.mpp.node.mysql.sql.SqlQuoting;
import java.io.IOException;
import java.io.Serializable;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Date;
import java.util.HexFormat;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Formats row values from a binary log as SQL literals, using the current column definitions. */
public final class BinlogRowFormatter {
  /** Longer values are described by their size. */
  private static final int MAX_DESCRIBED_BYTES = 1 << 20;

  /** The character sets in which printable ASCII bytes may stand for other characters. */
  private static final Set<String> NOT_ASCII_COMPATIBLE =
      Set.of("ucs2", "utf16", "utf16le", "utf32", "swe7", "sjis");

  /** Byte lengths of types whose trailing zeros the binary log omits. */
  private static final Map<String, Integer> FIXED_TYPE_LENGTHS =
      Map.of("uuid", 16, "inet6", 16, "inet4", 4);

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss").withZone(ZoneOffset.UTC);

  private BinlogRowFormatter() {}

  /** Returns a human-readable line for one row of a change. An update shows what it changed. */
  public static String describeRow(TableDefinition table, RowChange change, int row) {
    Image before = change.before().isEmpty() ? null : change.before().get(row);
    Image after = change.after().isEmpty() ? null : change.after().get(row);
    String verb = before == null ? "INSERT INTO " : after == null ? "DELETE FROM " : "UPDATE ";
    return verb
        + table.name().sql()
        + " "
        + (before == null ? "" : describeColumns(table, before, null))
        + (before == null || after == null ? "" : " -> ")
        + (after == null ? "" : describeColumns(table, after, before));
  }

  /** Formats the columns that differ from the baseline, or all columns if there is none. */
  private static String describeColumns(
      TableDefinition table, Image row, @Nullable Image baseline) {
    return IntStream.range(0, row.stored().size())
        .filter(
            i ->
                baseline == null
                    || !Objects.deepEquals(row.stored().get(i), baseline.stored().get(i)))
        .mapToObj(i -> describeValue(columnAt(table, i), row, i))
        .collect(Collectors.joining(", ", "(", ")"));
  }

  /** Names a column that the table does not list {@code @N}, with its one-based position. */
  private static Column columnAt(TableDefinition table, int i) {
    return i < table.columns().size()
        ? table.columns().get(i)
        : new Column("@" + (i + 1), "", "", "", 0, false, Storage.PLAIN, "");
  }

  private static String describeValue(Column column, Image row, int i) {
    String text;
    try {
      Serializable value = row.value(i);
      text =
          value instanceof byte[] bytes && bytes.length > MAX_DESCRIBED_BYTES
              ? "<" + bytes.length + " bytes>"
              : toSqlLiteral(column, value);
    } catch (IOException e) {
      text = "<compressed>";
    }
    return column.name() + "=" + text;
  }

  /** Returns a WHERE condition that selects the row. The table must have a key. */
  public static String keyCondition(TableDefinition table, Image row) throws IOException {
    var condition = new StringJoiner(" AND ");
    for (int i = 0; i < table.columns().size(); i++) {
      Column column = table.columns().get(i);
      if (column.isKey()) {
        condition.add(
            SqlQuoting.identifier(column.name()) + " = " + exactLiteral(column, row.value(i)));
      }
    }
    return condition.toString();
  }

  /** Returns a literal that the server, which compares a FLOAT as a DOUBLE, finds equal. */
  public static String exactLiteral(Column column, @Nullable Serializable value) {
    return toSqlLiteral(
        column, value instanceof Float single ? (Serializable) single.doubleValue() : value);
  }

  /** Restores the trailing zeros that the binary log omits from values of a fixed length. */
  public static byte[] padToColumn(Column column, byte[] value) {
    long length =
        column.type().equals("binary")
            ? column.maxBytes()
            : FIXED_TYPE_LENGTHS.getOrDefault(column.type(), 0);
    return value.length < length ? Arrays.copyOf(value, (int) length) : value;
  }

  private static String toSqlLiteral(Column column, @Nullable Serializable value) {
    String type = column.type();
    boolean unsigned = column.isUnsigned() || type.equals("set");
    return switch (value) {
      case null -> "NULL";
      case Integer i when unsigned && i < 0 ->
          String.valueOf(
              switch (type) {
                case "tinyint" -> i & 0xff;
                case "smallint" -> i & 0xffff;
                case "mediumint" -> i & 0xffffff;
                default -> Integer.toUnsignedLong(i);
              });
      case Long l when unsigned -> Long.toUnsignedString(l);
      case byte[] bytes when type.equals("json") && bytes.length > 0 -> jsonLiteral(bytes);
      case byte[] bytes ->
          bytesLiteral(
              padToColumn(column, bytes),
              FIXED_TYPE_LENGTHS.containsKey(type) ? "" : column.charset());
      case BigDecimal decimal -> decimal.toPlainString();
      // Occurs only for columns in the pre-5.6 format, which has whole seconds.
      case Date date ->
          "'"
              + TIME.format(Instant.ofEpochMilli(date.getTime()))
                  .substring(type.equals("time") ? 11 : 0)
              + "'";
      default -> value.toString();
    };
  }

  /**
   * Converts MySQL's binary JSON to an SQL string literal, or to a binary literal if it cannot be
   * decoded.
   */
  private static String jsonLiteral(byte[] binary) {
    try {
      var text = new JsonStringFormatter();
      new BinaryJson(binary).parse(text);
      return SqlQuoting.literal(text.getString());
    } catch (IOException | RuntimeException e) {
      return bytesLiteral(binary, "");
    }
  }

  /** Returns a string literal for valid ASCII or UTF-8 text, otherwise a hexadecimal literal. */
  private static String bytesLiteral(byte[] bytes, String charset) {
    boolean ascii =
        !NOT_ASCII_COMPATIBLE.contains(charset)
            && IntStream.range(0, bytes.length).allMatch(i -> bytes[i] >= ' ' && bytes[i] < 127);
    if (!charset.isEmpty() && (ascii || charset.startsWith("utf8"))) {
      try {
        return SqlQuoting.literal(
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
      } catch (CharacterCodingException e) {
        // Fall back to hexadecimal.
      }
    }
    String introducer = charset.isEmpty() ? "" : "_" + charset + " ";
    return introducer + "x'" + HexFormat.of().formatHex(bytes) + "'";
  }
}
