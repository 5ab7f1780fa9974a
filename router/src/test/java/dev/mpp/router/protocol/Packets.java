package dev.mpp.router.protocol;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Builds packets of the client/server protocol. */
public final class Packets {
  public static final int PROTOCOL_41 = 1 << 9;
  public static final int SSL = 1 << 11;
  public static final int DEPRECATE_EOF = 1 << 24;
  public static final int AUTOCOMMIT = 0x02;
  public static final int IN_TRANSACTION = 0x03;
  public static final int MORE_RESULTS = 0x08;
  public static final int CURSOR_EXISTS = 0x40;
  public static final String READ_ONLY_TEXT =
      "The MySQL server is running with the --super-read-only option so it cannot execute this statement";

  private Packets() {}

  /** Joins integers as single bytes, strings and arrays. */
  public static byte[] bytes(Object... parts) {
    var out = new ByteArrayOutputStream();
    for (Object part : parts) {
      switch (part) {
        case Integer value -> out.write(value);
        case String text -> out.writeBytes(text.getBytes(StandardCharsets.UTF_8));
        default -> out.writeBytes((byte[]) part);
      }
    }
    return out.toByteArray();
  }

  /** Frames a payload, in several packets if it has 16 MB or more. */
  public static byte[] packet(int sequence, Object... parts) {
    byte[] payload = bytes(parts);
    var out = new ByteArrayOutputStream();
    for (int start = 0; start <= payload.length; start += Packet.MAX_LENGTH) {
      int length = Math.min(Packet.MAX_LENGTH, payload.length - start);
      out.writeBytes(
          bytes(length, length >> 8, length >> 16, sequence + start / Packet.MAX_LENGTH));
      out.writeBytes(Arrays.copyOfRange(payload, start, start + length));
    }
    return out.toByteArray();
  }

  /** Offers every capability. */
  public static byte[] greeting() {
    return packet(
        0, 10, "8.4.0\0", 7, 0, 0, 0, "12345678\0", 0xff, 0xff, 45, 2, 0, 0xff, 0xff, new byte[24]);
  }

  public static byte[] login(int capabilities) {
    int all = capabilities | PROTOCOL_41;
    return packet(1, all, all >> 8, all >> 16, all >> 24, new byte[28], "app\0\0");
  }

  public static byte[] query(String sql) {
    return packet(0, 3, sql);
  }

  public static byte[] ok(int status) {
    return packet(1, 0, 0xfc, 1, 1, 0, status, 0, 0, 0);
  }

  public static byte[] eof(int status) {
    return packet(2, 0xfe, 0, 0, status, 0);
  }

  public static byte[] error(int code, String message) {
    return packet(1, 0xff, code, code >> 8, "#HY000", message);
  }
}
