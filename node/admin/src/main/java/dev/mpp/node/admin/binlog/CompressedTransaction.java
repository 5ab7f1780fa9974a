package dev.mpp.node.admin.binlog;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

import com.github.shyiko.mysql.binlog.io.ByteArrayInputStream;
import dev.mpp.node.admin.RevertRefusal.Kind;
import dev.mpp.node.admin.RevertRefusedException;
import io.airlift.compress.zstd.ZstdInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Streams the events inside MySQL's Transaction_payload event ({@code
 * binlog_transaction_compression}). Methods throw {@link RevertRefusedException} if the payload
 * cannot be decoded, and {@link UncheckedIOException} if the server or the disk fails. Not
 * thread-safe.
 */
final class CompressedTransaction extends EventCursor {
  // The fields that precede the payload, each with its number, its length and its value.
  private static final int END_OF_FIELDS = 0;
  private static final int PAYLOAD_SIZE = 1;
  private static final int ALGORITHM = 2;
  private static final int UNCOMPRESSED_SIZE = 3;

  private static final int ZSTD = 0;

  /** The history that the decoder must keep. Only the levels from 20 use more. */
  private static final int MAX_WINDOW_BYTES = 8 << 20;

  private final String gtid;
  private final InputStream in;
  private long uncompressedBytes;

  /** The bytes that follow the current event. */
  private long remainingBytes;

  /** The bytes of the current event that have not been read. */
  private long unreadBytes;

  private boolean failed;

  /** Supplies a part of the Transaction_payload event. */
  interface Body {
    /** The stream reports its own failures as {@link UncheckedIOException}. */
    InputStream open(int offset, long count) throws IOException;
  }

  /**
   * @param start at least the first kilobyte of the Transaction_payload event
   */
  CompressedTransaction(String gtid, ByteBuffer start, Body body) throws IOException {
    this.gtid = gtid;
    var fields = new ByteArrayInputStream(start.array());
    long payloadBytes = decode(() -> readFields(fields));
    int offset = fields.getPosition();
    if (decode(() -> windowBytes(start, offset)) > MAX_WINDOW_BYTES) {
      throw new RevertRefusedException(
          Kind.EVENT,
          gtid + " is compressed at a level above 19 (binlog_transaction_compression_level_zstd)");
    }
    remainingBytes = uncompressedBytes;
    in = new ZstdInputStream(body.open(offset, payloadBytes));
  }

  /** Returns the size of the compressed payload. */
  private long readFields(ByteArrayInputStream fields) throws IOException {
    long payloadBytes = 0;
    long algorithm = -1;
    fields.read(HEADER_BYTES);
    for (int field; (field = fields.readPackedInteger()) != END_OF_FIELDS; ) {
      fields.readPackedInteger();
      long value = fields.readPackedNumber().longValue();
      switch (field) {
        case PAYLOAD_SIZE -> payloadBytes = value;
        case ALGORITHM -> algorithm = value;
        case UNCOMPRESSED_SIZE -> uncompressedBytes = value;
        default -> throw new IOException("unknown field");
      }
    }
    if (algorithm != ZSTD || uncompressedBytes <= 0) {
      throw new IOException("unknown compression method");
    }
    return payloadBytes;
  }

  /** Reads the header of a frame without a dictionary (RFC 8878, section 3.1.1.1). */
  private static long windowBytes(ByteBuffer event, int frameOffset) {
    int descriptor = event.get(frameOffset + 4) & 0xff;
    int next = frameOffset + 5;
    if ((descriptor & 0x20) == 0) {
      long base = 1L << (10 + ((event.get(next) & 0xff) >> 3));
      return base + base / 8 * (event.get(next) & 7);
    }
    // The window of a single segment is its content, whose size has 1, 2, 4 or 8 bytes.
    return switch (descriptor >> 6) {
      case 0, 1 -> 1 << 17;
      case 2 -> Integer.toUnsignedLong(event.getInt(next));
      default -> Long.MAX_VALUE;
    };
  }

  /** Returns the declared size of all events, which they cannot exceed. */
  long uncompressedBytes() {
    return uncompressedBytes;
  }

  @Override
  boolean next() throws IOException {
    return decode(this::readEventStart);
  }

  private boolean readEventStart() throws IOException {
    in.skipNBytes(unreadBytes);
    if (remainingBytes == 0) {
      if (in.read() >= 0) {
        throw new IOException("the payload is longer than declared");
      }
      return false;
    }
    byte[] header = in.readNBytes(HEADER_BYTES);
    long length =
        Integer.toUnsignedLong(ByteBuffer.wrap(header).order(LITTLE_ENDIAN).getInt(LENGTH_OFFSET));
    if (length < HEADER_BYTES || length > remainingBytes) {
      throw new IOException("an event has a wrong length");
    }
    remainingBytes -= length;
    unreadBytes = length - HEADER_BYTES;
    byte[] start = Arrays.copyOf(header, (int) Math.min(length, PREFETCHED_BYTES));
    readFully(start, HEADER_BYTES, start.length - HEADER_BYTES);
    begin(start);
    if (type().startsTransaction()
        || type().describesFile()
        || type() == EventType.COMPRESSED_TRANSACTION) {
      throw new IOException("an event cannot be part of a payload");
    }
    return true;
  }

  /** Only the enclosing event has a checksum. */
  @Override
  int checksumBytes() {
    return 0;
  }

  @Override
  void readFully(byte[] target, int offset, int count) throws IOException {
    unreadBytes -= count;
    decode(
        () -> {
          if (in.readNBytes(target, offset, count) < count) {
            throw new EOFException();
          }
          return count;
        });
  }

  private interface Decoding<T> {
    T run() throws IOException;
  }

  /** Distinguishes a malformed payload from a failure of the server or the disk. */
  private <T> T decode(Decoding<T> decoding) throws RevertRefusedException {
    if (failed) {
      throw malformed();
    }
    try {
      return decoding.run();
    } catch (UncheckedIOException | RevertRefusedException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      failed = true;
      throw malformed();
    }
  }

  private RevertRefusedException malformed() {
    return new RevertRefusedException(
        Kind.EVENT, gtid + " has a compressed payload that MPP cannot read");
  }
}
