package dev.mpp.node.admin.revert;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.shyiko.mysql.binlog.event.deserialization.ColumnType;
import com.github.shyiko.mysql.binlog.event.deserialization.json.JsonFormatter;
import dev.mpp.core.text.Digests;
import dev.mpp.node.admin.binlog.BinaryJson;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Locale;

/**
 * Computes the same digest for a MySQL JSON document in the binary form of the binary log and in
 * the text form of a query result. The server offers no conversion between the two. The digest
 * covers the text without whitespace and escapes, and with one notation for fractional numbers.
 */
final class JsonDigest implements JsonFormatter {
  /** Delimits strings, because it cannot occur in UTF-8. */
  private static final byte QUOTE = (byte) 0xff;

  private static final String NUMBER_CHARACTERS = "0123456789+-.eE";

  private final MessageDigest digest = Digests.newDigest("SHA-256");

  private JsonDigest() {}

  /**
   * @throws IOException if the document is malformed
   */
  static byte[] ofBinary(byte[] document) throws IOException {
    var json = new JsonDigest();
    if (document.length == 0) {
      json.valueNull();
    } else {
      new BinaryJson(document).parse(json);
    }
    return json.digest.digest();
  }

  /** Accepts the server's output, even if it was cut off. */
  static byte[] ofText(byte[] text) {
    var json = new JsonDigest();
    for (int i = 0; i < text.length; ) {
      if (text[i] == '"') {
        i = json.addString(text, i + 1);
      } else if (text[i] == '-' || Character.isDigit(text[i])) {
        int start = i;
        while (i < text.length && NUMBER_CHARACTERS.indexOf(text[i]) >= 0) {
          i++;
        }
        json.addNumber(new String(text, start, i - start, US_ASCII));
      } else if (text[i++] != ' ') {
        json.digest.update(text[i - 1]);
      }
    }
    return json.digest.digest();
  }

  /**
   * Returns the offset after the closing quote. The server uses "u" only for control characters.
   */
  private int addString(byte[] text, int start) {
    digest.update(QUOTE);
    int i = start;
    for (; i < text.length && text[i] != '"'; i++) {
      if (text[i] != '\\' || i + 1 == text.length) {
        digest.update(text[i]);
      } else if (text[++i] == 'u' && i + 4 < text.length) {
        digest.update(
            (byte) (Character.digit(text[i + 3], 16) << 4 | Character.digit(text[i + 4], 16)));
        i += 4;
      } else {
        int escape = "bfnrt".indexOf(text[i]);
        digest.update(escape < 0 ? text[i] : (byte) "\b\f\n\r\t".charAt(escape));
      }
    }
    digest.update(QUOTE);
    return i + 1;
  }

  private void addNumber(String number) {
    try {
      boolean isInteger = number.chars().allMatch(c -> c == '-' || Character.isDigit(c));
      add(isInteger ? number : Double.toString(Double.parseDouble(number) + 0.0));
    } catch (NumberFormatException e) {
      add(number); // The text was cut off here.
    }
  }

  private void add(String text) {
    digest.update(text.getBytes(UTF_8));
  }

  @Override
  public void beginObject(int size) {
    add("{");
  }

  @Override
  public void beginArray(int size) {
    add("[");
  }

  @Override
  public void endObject() {
    add("}");
  }

  @Override
  public void endArray() {
    add("]");
  }

  @Override
  public void nextEntry() {
    add(",");
  }

  @Override
  public void name(String name) {
    value(name);
    add(":");
  }

  @Override
  public void value(String value) {
    digest.update(QUOTE);
    add(value);
    digest.update(QUOTE);
  }

  @Override
  public void value(int value) {
    add(Integer.toString(value));
  }

  @Override
  public void value(long value) {
    add(Long.toString(value));
  }

  @Override
  public void value(double value) {
    addNumber(Double.toString(value));
  }

  @Override
  public void value(BigInteger value) {
    add(value.toString());
  }

  @Override
  public void value(BigDecimal value) {
    addNumber(value.toPlainString());
  }

  @Override
  public void value(boolean value) {
    add(Boolean.toString(value));
  }

  @Override
  public void valueNull() {
    add("null");
  }

  @Override
  public void valueYear(int year) {
    value(year);
  }

  @Override
  public void valueDate(int year, int month, int day) {
    formatted("%04d-%02d-%02d", year, month, day);
  }

  @Override
  public void valueDatetime(
      int year, int month, int day, int hour, int minute, int second, int micros) {
    formatted("%04d-%02d-%02d %02d:%02d:%02d.%06d", year, month, day, hour, minute, second, micros);
  }

  @Override
  public void valueTime(int hour, int minute, int second, int micros) {
    formatted("%02d:%02d:%02d.%06d", hour, minute, second, micros);
  }

  @Override
  public void valueTimestamp(long epochSeconds, int micros) {
    formatted("%d.%06d", epochSeconds, micros);
  }

  @Override
  public void valueOpaque(ColumnType type, byte[] value) {
    formatted(
        "base64:type%d:%s",
        type.getCode(), Base64.getMimeEncoder(76, new byte[] {'\n'}).encodeToString(value));
  }

  private void formatted(String pattern, Object... values) {
    value(String.format(Locale.ROOT, pattern, values));
  }
}
