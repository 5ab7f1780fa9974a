package dev.mpp.node.admin.binlog;

import com.github.shyiko.mysql.binlog.event.deserialization.json.JsonBinary;
import com.github.shyiko.mysql.binlog.event.deserialization.json.JsonFormatter;
import java.io.IOException;
import java.util.Locale;

/**
 * Parses MySQL's binary JSON. Times become the strings that the server displays, because the
 * library garbles negative times and does not expect more than 99 hours.
 */
public final class BinaryJson extends JsonBinary {
  private static final int MICROSECOND_BITS = 24;

  public BinaryJson(byte[] document) {
    super(document);
  }

  @Override
  protected void parseTime(JsonFormatter formatter) throws IOException {
    long packed = readInt64();
    formatter.value((packed < 0 ? "-" : "") + formatTime(Math.abs(packed), 10));
  }

  @Override
  protected void parseDatetime(JsonFormatter formatter) throws IOException {
    long packed = readInt64();
    long date = packed >> (MICROSECOND_BITS + 17);
    formatter.value(
        String.format(
            Locale.ROOT,
            "%04d-%02d-%02d %s",
            (date >> 5) / 13,
            (date >> 5) % 13,
            date & 31,
            formatTime(packed, 5)));
  }

  private static String formatTime(long packed, int hourBits) {
    long time = packed >> MICROSECOND_BITS;
    return String.format(
        Locale.ROOT,
        "%02d:%02d:%02d.%06d",
        (time >> 12) & ((1 << hourBits) - 1),
        (time >> 6) & 63,
        time & 63,
        packed & ((1 << MICROSECOND_BITS) - 1));
  }
}
