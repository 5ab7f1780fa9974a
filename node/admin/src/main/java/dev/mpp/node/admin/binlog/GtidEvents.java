package dev.mpp.node.admin.binlog;

import static dev.mpp.node.admin.binlog.EventCursor.HEADER_BYTES;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mpp.mysqlguard.InvalidResponseException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Extracts the GTID, in the server's notation, from the event that starts a transaction. */
final class GtidEvents {
  private static final int SERVER_ID_OFFSET = 5;
  private static final int UUID_BYTES = 16;
  private static final int MAX_TAG_LENGTH = 32;

  private GtidEvents() {}

  /**
   * Returns an empty string for an anonymous transaction.
   *
   * @param event little-endian, including the header
   */
  static String parse(EventType type, ByteBuffer event) throws InvalidResponseException {
    try {
      event.position(HEADER_BYTES);
      return switch (type) {
        case MARIADB_GTID -> {
          long sequence = event.getLong();
          yield Integer.toUnsignedString(event.getInt())
              + "-"
              + Integer.toUnsignedString(event.getInt(SERVER_ID_OFFSET))
              + "-"
              + sequence;
        }
        case MYSQL_GTID -> {
          byte[] uuid = new byte[UUID_BYTES];
          event.position(HEADER_BYTES + 1).get(uuid);
          yield formatUuid(uuid) + ":" + event.getLong();
        }
        case TAGGED_GTID -> parseTagged(event);
        default -> "";
      };
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      throw new InvalidResponseException("the server sent a malformed GTID event");
    }
  }

  /**
   * Reads the format of MySQL's serialization library: three numbers that describe the message, and
   * then numbered fields, starting with the flags, the UUID, the transaction number and the tag.
   */
  private static String parseTagged(ByteBuffer event) {
    for (int i = 0; i < 3; i++) {
      readVarInt(event);
    }
    expectField(event, 0);
    readVarInt(event);
    expectField(event, 1);
    byte[] uuid = new byte[UUID_BYTES];
    for (int i = 0; i < uuid.length; i++) {
      uuid[i] = (byte) readVarInt(event);
    }
    expectField(event, 2);
    long number = readVarInt(event) >>> 1; // The lowest bit is the sign.
    expectField(event, 3);
    byte[] tag = new byte[Math.clamp(readVarInt(event), 0, MAX_TAG_LENGTH)];
    event.get(tag);
    return formatUuid(uuid)
        + (tag.length == 0 ? "" : ":" + new String(tag, US_ASCII))
        + ":"
        + number;
  }

  private static void expectField(ByteBuffer event, int field) {
    if (readVarInt(event) != field) {
      throw new IllegalArgumentException("field " + field + " is missing");
    }
  }

  /** The lowest bits of the first byte have a 1 for each further byte, and then a 0. */
  private static long readVarInt(ByteBuffer event) {
    int first = event.get() & 0xff;
    int furtherBytes = Integer.numberOfTrailingZeros(~first);
    if (furtherBytes == Long.BYTES) {
      return event.getLong();
    }
    long value = first;
    for (int i = 1; i <= furtherBytes; i++) {
      value |= (event.get() & 0xffL) << 8 * i;
    }
    return value >>> (furtherBytes + 1);
  }

  private static String formatUuid(byte[] uuid) {
    ByteBuffer halves = ByteBuffer.wrap(uuid);
    return new UUID(halves.getLong(), halves.getLong()).toString();
  }
}
