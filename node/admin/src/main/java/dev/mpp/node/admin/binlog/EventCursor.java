package dev.mpp.node.admin.binlog;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The current event in a stream of binary log events. Only its start is in memory unless the caller
 * asks for more, so an event of any size can be skipped. Not thread-safe.
 */
public abstract class EventCursor {
  static final int HEADER_BYTES = 19;
  static final int TYPE_OFFSET = 4;
  public static final int LENGTH_OFFSET = 9;

  /** Enough for a whole GTID event or format description. */
  static final int PREFETCHED_BYTES = 1024;

  /** What has been read of the current event. */
  private byte[] bytes = new byte[0];

  /** Advances to the next event. Returns false after the last one. */
  abstract boolean next() throws IOException;

  /** Returns the size of the checksum that ends each event, or 0. */
  abstract int checksumBytes();

  /** Reads further bytes of the current event. */
  abstract void readFully(byte[] target, int offset, int count) throws IOException;

  /** Begins an event with its first bytes, which include the header. */
  final void begin(byte[] start) {
    bytes = start;
  }

  final EventType type() {
    return EventType.of(typeCode());
  }

  final int typeCode() {
    return bytes[TYPE_OFFSET] & 0xff;
  }

  final long length() {
    return Integer.toUnsignedLong(start().getInt(LENGTH_OFFSET));
  }

  /** Returns what has been read of the event, which is at least its first kilobyte. */
  final ByteBuffer start() {
    return ByteBuffer.wrap(bytes).order(LITTLE_ENDIAN);
  }

  /**
   * Returns the whole event, with the position after the header and the limit before the checksum.
   * The caller must have checked {@link #length}.
   */
  final ByteBuffer read() throws IOException {
    int offset = bytes.length;
    if (offset < length()) {
      bytes = Arrays.copyOf(bytes, Math.toIntExact(length()));
      readFully(bytes, offset, bytes.length - offset);
    }
    return start()
        .limit(Math.max(HEADER_BYTES, bytes.length - checksumBytes()))
        .position(HEADER_BYTES);
  }
}
