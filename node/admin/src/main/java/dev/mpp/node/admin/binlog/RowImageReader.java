package dev.mpp.node.admin.binlog;

import com.github.shyiko.mysql.binlog.event.EventData;
import com.github.shyiko.mysql.binlog.event.TableMapEventData;
import com.github.shyiko.mysql.binlog.event.deserialization.AbstractRowsEventDataDeserializer;
import com.github.shyiko.mysql.binlog.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Serializable;
import java.math.BigInteger;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the full row images of one table. Strings stay bytes because only the column definition
 * has the character set. Dates and times become SQL literals. Not thread-safe.
 */
final class RowImageReader extends AbstractRowsEventDataDeserializer<EventData> {
  private final long tableId;
  private final BitSet allColumns = new BitSet();

  RowImageReader(TableMapEventData table) {
    super(Map.of(table.getTableId(), table));
    tableId = table.getTableId();
    allColumns.set(0, table.getColumnTypes().length);
  }

  /** Decodes one row image, with null for SQL NULL. */
  List<@Nullable Serializable> readRow(ByteArrayInputStream in) throws IOException {
    return Arrays.asList(deserializeRow(tableId, allColumns, in));
  }

  /** Unlike the library, checks the declared length before it allocates memory. */
  @Override
  protected byte[] deserializeBlob(int lengthBytes, ByteArrayInputStream in) throws IOException {
    int length = in.readInteger(lengthBytes);
    if (length < 0 || length > in.available()) {
      throw new IOException("a value is longer than its event");
    }
    return in.read(length);
  }

  @Override
  protected byte[] deserializeJson(int lengthBytes, ByteArrayInputStream in) throws IOException {
    return deserializeBlob(lengthBytes, in);
  }

  @Override
  protected byte[] deserializeGeometry(int lengthBytes, ByteArrayInputStream in)
      throws IOException {
    return deserializeBlob(lengthBytes, in);
  }

  @Override
  protected Serializable deserializeString(int length, ByteArrayInputStream in) throws IOException {
    return in.read(in.readInteger(length < 256 ? 1 : 2));
  }

  @Override
  protected Serializable deserializeVarString(int meta, ByteArrayInputStream in)
      throws IOException {
    return in.read(in.readInteger(meta < 256 ? 1 : 2));
  }

  // The library rounds the following types or uses a different calendar.

  @Override
  protected Serializable deserializeBit(int meta, ByteArrayInputStream in) throws IOException {
    return new BigInteger(1, in.read((meta >> 8) + ((meta & 0xff) + 7) / 8));
  }

  @Override
  protected Serializable deserializeYear(ByteArrayInputStream in) throws IOException {
    int year = in.readInteger(1);
    return year == 0 ? 0 : 1900 + year;
  }

  @Override
  protected Serializable deserializeDate(ByteArrayInputStream in) throws IOException {
    int day = in.readInteger(3);
    return "'" + formatDate(day >> 9, day >> 5 & 15, day & 31) + "'";
  }

  @Override
  protected Serializable deserializeTimeV2(int digits, ByteArrayInputStream in) throws IOException {
    int byteCount = (digits + 1) / 2;
    long signed = readBigEndian(in, 3 + byteCount) - (0x800000L << 8 * byteCount);
    long time = Math.abs(signed) >> 8 * byteCount;
    String fraction = formatFraction(Math.abs(signed) - (time << 8 * byteCount), digits);
    String sign = signed < 0 ? "-" : "";
    return "'" + sign + formatTime(time >> 12, time >> 6 & 63, time & 63) + fraction + "'";
  }

  @Override
  protected Serializable deserializeDatetimeV2(int digits, ByteArrayInputStream in)
      throws IOException {
    long dateTime = readBigEndian(in, 5) - (1L << 39);
    String day = formatDate((dateTime >> 22) / 13, (dateTime >> 22) % 13, dateTime >> 17 & 31);
    String fraction = formatFraction(readBigEndian(in, (digits + 1) / 2), digits);
    String time = formatTime(dateTime >> 12 & 31, dateTime >> 6 & 63, dateTime & 63);
    return "'" + day + " " + time + fraction + "'";
  }

  /** Formats the timestamp in UTC, the time zone of MPP's sessions. */
  @Override
  protected Serializable deserializeTimestampV2(int digits, ByteArrayInputStream in)
      throws IOException {
    long seconds = readBigEndian(in, 4);
    var dateTime = LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC);
    String fraction = formatFraction(readBigEndian(in, (digits + 1) / 2), digits);
    String day = formatDate(dateTime.getYear(), dateTime.getMonthValue(), dateTime.getDayOfMonth());
    String time = formatTime(dateTime.getHour(), dateTime.getMinute(), dateTime.getSecond());
    return seconds == 0 ? "'0000-00-00 00:00:00'" : "'" + day + " " + time + fraction + "'";
  }

  private static long readBigEndian(ByteArrayInputStream in, int byteCount) throws IOException {
    return byteCount == 0 ? 0 : new BigInteger(1, in.read(byteCount)).longValue();
  }

  /** Formats fractional seconds, which are stored with two digits per byte. */
  private static String formatFraction(long value, int digits) {
    return digits == 0 ? "" : "." + pad(value, digits + digits % 2);
  }

  private static String formatDate(long year, long month, long day) {
    return pad(year, 4) + "-" + pad(month, 2) + "-" + pad(day, 2);
  }

  private static String formatTime(long hours, long minutes, long seconds) {
    return pad(hours, 2) + ":" + pad(minutes, 2) + ":" + pad(seconds, 2);
  }

  /** {@code String.format} would take longer than decoding the rest of the row. */
  private static String pad(long value, int width) {
    String digits = Long.toString(value);
    return "0".repeat(Math.max(0, width - digits.length())) + digits;
  }

  @Override
  public EventData deserialize(ByteArrayInputStream in) {
    throw new UnsupportedOperationException("rows only");
  }
}
