package dev.mpp.node.admin.binlog;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.mysqlguard.InvalidResponseException;
import dev.mpp.mysqlguard.UnbufferedResponse;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.binlog.TransactionSearch;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.sql.Rows;
import dev.mpp.node.mysql.sql.StreamedRows;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.List;

/**
 * Reads binary log files event by event through the replication protocol (MySQL Internals,
 * "COM_BINLOG_DUMP"; MariaDB, "Replication Protocol"). Events of any size can be copied. The
 * account needs REPLICATION SLAVE. Not thread-safe.
 */
public final class BinlogEventStream extends EventCursor implements AutoCloseable {
  /** The first bytes of every binary log file. */
  static final byte[] MAGIC = {(byte) 0xfe, 'b', 'i', 'n'};

  public static final int CRC_BYTES = 4;

  private static final int END_POSITION_OFFSET = 13;
  private static final int FLAGS_OFFSET = 17;

  /** Marks an event that the server sends, but that is not in the file. */
  private static final int ARTIFICIAL_FLAG = 0x20;

  private static final long MAX_32_BIT_POSITION = 0xffffffffL;

  /** Announces a client that understands checksums and MariaDB's GTID events. */
  private static final String SESSION_SQL =
      "SET @master_binlog_checksum = 'NONE', @source_binlog_checksum = 'NONE', @mariadb_slave_capability = 4";

  private static final byte COM_BINLOG_DUMP = 18;
  private static final int DUMP_NON_BLOCK = 1;
  private static final int MARIADB_SEND_ANNOTATE_ROWS = 2;

  private final ServerSession server;
  private final List<String> files;
  private final UnbufferedResponse in;
  private final byte[] buffer = new byte[64 << 10];
  private int fileIndex = -1;
  private boolean hasChecksums;
  private long endPosition;
  private String gtid = "";

  /** How much of the current event has been written to a copy. */
  private long copiedBytes;

  /**
   * Starts reading.
   *
   * @param server a session that this stream takes over and closes
   * @param files consecutive files; at least one
   * @param position the byte offset in the first file; beyond 4 GB, the whole file is read
   */
  BinlogEventStream(ServerSession server, List<String> files, long position) throws IOException {
    this.server = server;
    this.files = files;
    byte[] file = files.getFirst().getBytes(UTF_8);
    byte[] command =
        ByteBuffer.allocate(11)
            .order(LITTLE_ENDIAN)
            .put(COM_BINLOG_DUMP)
            .putInt((int) (position > MAX_32_BIT_POSITION ? MAGIC.length : position))
            .putShort(
                (short) (DUMP_NON_BLOCK | (server.isMariaDb() ? MARIADB_SEND_ANNOTATE_ROWS : 0)))
            .putInt(0) // No server ID, so that no replica is disconnected.
            .array();
    this.in =
        receive(
            () -> {
              Rows.query(server.connection(), SESSION_SQL);
              return UnbufferedResponse.request(server.connection(), command, file);
            });
  }

  /**
   * Advances to the next event. Returns false after the last file.
   *
   * @throws IOException if the server fails or denies access; see {@link BinlogReader#isDamage}
   */
  @Override
  boolean next() throws IOException {
    return receive(this::readEventStart);
  }

  private boolean readEventStart() throws IOException, SQLException {
    ByteBuffer header;
    byte[] bytes;
    do {
      in.nextPacket();
      if (StreamedRows.readStatus(in) != 0) {
        return false;
      }
      bytes = in.readNBytes(PREFETCHED_BYTES);
      header = ByteBuffer.wrap(bytes).order(LITTLE_ENDIAN);
      long length =
          bytes.length < HEADER_BYTES ? -1 : Integer.toUnsignedLong(header.getInt(LENGTH_OFFSET));
      if (Math.min(length, PREFETCHED_BYTES) != bytes.length) {
        throw new InvalidResponseException("the server sent an event with a wrong length");
      }
      begin(bytes);
      copiedBytes = 0;
    } while ((header.getShort(FLAGS_OFFSET) & ARTIFICIAL_FLAG) != 0
        && type() != EventType.FORMAT_DESCRIPTION);
    if (type() == EventType.FORMAT_DESCRIPTION) {
      if (fileIndex == files.size() - 1) {
        return false;
      }
      fileIndex++;
      endPosition = TransactionSearch.FIRST_POSITION;
      hasChecksums = bytes[bytes.length - CRC_BYTES - 1] == 1;
    } else if (fileIndex < 0) {
      throw new InvalidResponseException("the server sent no format description");
    }
    // The end position has 32 bits, and MariaDB 11.4 sets it to 0 inside a transaction.
    long declaredEnd = Integer.toUnsignedLong(header.getInt(END_POSITION_OFFSET));
    endPosition += length();
    if (declaredEnd != 0 && endPosition <= MAX_32_BIT_POSITION) {
      endPosition = declaredEnd;
    }
    if (type().startsTransaction()) {
      gtid = GtidEvents.parse(type(), header);
    } else if (type().describesFile()) {
      gtid = "";
    }
    return true;
  }

  @Override
  int checksumBytes() {
    return hasChecksums ? CRC_BYTES : 0;
  }

  /** Returns the GTID of the transaction that the event belongs to, or an empty string. */
  String gtid() {
    return gtid;
  }

  String file() {
    return files.get(fileIndex);
  }

  /** Returns the byte offset in the file at which the event ends. */
  long endPosition() {
    return endPosition;
  }

  long epochSeconds() {
    return Integer.toUnsignedLong(start().getInt(0));
  }

  /**
   * Returns a part of the event as a stream, which reports failures as {@link
   * UncheckedIOException}.
   *
   * @param offset within {@link #start}
   * @param copy receives what is read of the event; {@link #copyTo} adds the rest
   */
  InputStream openPart(int offset, long count, OutputStream copy) throws IOException {
    long end = offset + Math.clamp(count, 0, length() - offset);
    copyNextPiece(copy);
    return new InputStream() {
      private long position = offset;
      private ByteBuffer piece = start().position(offset);

      @Override
      public int read() {
        byte[] single = new byte[1];
        return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
      }

      @Override
      public int read(byte[] target, int targetOffset, int maxCount) {
        if (position == end) {
          return -1;
        }
        try {
          piece = piece.hasRemaining() ? piece : copyNextPiece(copy);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        int read = (int) Math.min(end - position, Math.min(maxCount, piece.remaining()));
        piece.get(target, targetOffset, read);
        position += read;
        return read;
      }
    };
  }

  /** Writes the event unchanged. Afterwards it cannot be read. */
  void copyTo(OutputStream out) throws IOException {
    while (copiedBytes < length()) {
      copyNextPiece(out);
    }
  }

  /** Returns the copied bytes, which the next call overwrites. */
  private ByteBuffer copyNextPiece(OutputStream out) throws IOException {
    ByteBuffer piece = start();
    if (copiedBytes > 0) {
      piece = ByteBuffer.wrap(buffer, 0, (int) Math.min(length() - copiedBytes, buffer.length));
      readFully(buffer, 0, piece.limit());
    }
    out.write(piece.array(), 0, piece.limit());
    copiedBytes += piece.limit();
    return piece;
  }

  @Override
  void readFully(byte[] target, int offset, int count) throws IOException {
    receive(
        () -> {
          if (in.readNBytes(target, offset, count) < count) {
            throw new InvalidResponseException("an event is shorter than its declared length");
          }
          return count;
        });
  }

  private interface Exchange<T> {
    T run() throws IOException, SQLException;
  }

  /** Distinguishes failures of the server from those of the files that a caller writes. */
  private <T> T receive(Exchange<T> exchange) throws IOException {
    try {
      return exchange.run();
    } catch (IOException | SQLException e) {
      server.close();
      throw BinlogReader.readFailure(
          server,
          e instanceof IOException io ? StreamedRows.connectionFailure(io) : (SQLException) e);
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
