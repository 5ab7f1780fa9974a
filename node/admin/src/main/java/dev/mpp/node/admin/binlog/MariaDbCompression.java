package dev.mpp.node.admin.binlog;

import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.RevertRefusal;
import dev.mpp.node.admin.RevertRefusedException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Decompresses MariaDB's events ({@code log_bin_compress}) and column values ({@code COMPRESSED}).
 * Both have a header byte, the original length, and zlib data.
 */
final class MariaDbCompression {
  private static final int ZLIB_METHOD = 8;
  private static final int NO_ZLIB_WRAPPER = 8;
  private static final int LENGTH_BYTES_MASK = 7;

  private MariaDbCompression() {}

  /**
   * Returns the original of the buffer's remaining bytes. A header of 0 marks a column value that
   * was left uncompressed.
   *
   * @throws RevertRefusedException if the original is larger than {@code maxBytes}
   * @throws IOException if the data is malformed
   */
  static byte[] inflate(ByteBuffer data, int maxBytes) throws IOException {
    int header = data.hasRemaining() ? data.get() & 0xff : 0;
    if (header == 0) {
      byte[] plain = new byte[data.remaining()];
      data.get(plain);
      return plain;
    }
    if (header >> 4 != ZLIB_METHOD || data.remaining() < (header & LENGTH_BYTES_MASK)) {
      throw new IOException("unknown compression method");
    }
    long length = 0;
    for (int i = 0; i < (header & LENGTH_BYTES_MASK); i++) {
      length = length << 8 | (data.get() & 0xff);
    }
    if (length > maxBytes) {
      throw new RevertRefusedException(
          RevertRefusal.Kind.TOO_LARGE,
          "a compressed row or statement has %d MB, and the limit is %d MB"
              .formatted(DiskReserve.megabytes(length), maxBytes >> 20));
    }
    try (var inflater = new Inflater((header & NO_ZLIB_WRAPPER) != 0)) {
      byte[] original = new byte[(int) length];
      inflater.setInput(data);
      if (inflater.inflate(original) != length) {
        throw new IOException("compressed data is shorter than its declared length");
      }
      return original;
    } catch (DataFormatException e) {
      throw new IOException("compressed data is malformed", e);
    }
  }
}
