package dev.mpp.node.admin.revert;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.mpp.node.admin.DiskReserve;
import dev.mpp.node.admin.binlog.RowChange;
import dev.mpp.node.admin.binlog.RowEventReader;
import dev.mpp.node.admin.binlog.TableMap;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A temporary file of row changes, written oldest first and read newest first. Only its owner can
 * read the file, and it disappears even if the process is killed. Not thread-safe.
 */
final class RevertSpool implements AutoCloseable {
  /** A record ends with the lengths of its GTID, its table map and its row event. */
  private static final int TRAILER_BYTES = 3 * Integer.BYTES;

  /**
   * A change that was read back.
   *
   * @param start the offset at which the preceding record ends
   */
  record Item(String gtid, RowChange change, long start) {}

  private final Path directory;
  private final int maxEventBytes;
  private final FileChannel channel;
  private long size;

  /** How much may be written before the disk is checked and synced again. */
  private long checkedBytes;

  RevertSpool(Path directory, int maxEventBytes) throws IOException {
    this.directory = directory;
    this.maxEventBytes = maxEventBytes;
    this.channel =
        FileChannel.open(
            Files.createTempFile(directory, "revert", ".spool"), READ, WRITE, DELETE_ON_CLOSE);
  }

  /** Returns the offset at which the newest record ends. */
  long size() {
    return size;
  }

  /** Discards the records after an earlier {@link #size}. */
  void truncate(long earlierSize) {
    size = Math.min(size, earlierSize);
  }

  /** Throws if only the disk's reserve is left. */
  void append(String gtid, RowChange change) throws IOException {
    byte[] id = gtid.getBytes(US_ASCII);
    byte[] map = change.map().event();
    int eventBytes = change.byteCount();
    ByteBuffer item = ByteBuffer.allocate(id.length + map.length + eventBytes + TRAILER_BYTES);
    change.writeTo(item);
    item.put(map).put(id).putInt(id.length).putInt(map.length).putInt(eventBytes).flip();
    if (item.remaining() > checkedBytes) {
      checkedBytes = Math.max(item.remaining(), DiskReserve.SYNC_INTERVAL_BYTES);
      DiskReserve.requireRoom(directory, checkedBytes);
      channel.force(false);
    }
    checkedBytes -= item.remaining();
    while (item.hasRemaining()) {
      size += channel.write(item, size);
    }
  }

  /** Reads the record that ends at a positive offset. */
  Item readBefore(long end) throws IOException {
    ByteBuffer trailer = read(end - TRAILER_BYTES, TRAILER_BYTES);
    byte[] id = new byte[trailer.getInt()];
    byte[] map = new byte[trailer.getInt()];
    int eventBytes = trailer.getInt();
    int length = eventBytes + map.length + id.length;
    long start = end - TRAILER_BYTES - length;
    ByteBuffer item = read(start, length).position(eventBytes).get(map).get(id);
    var rows =
        new RowEventReader(new TableMap(map), item.position(0).limit(eventBytes), maxEventBytes);
    return new Item(new String(id, US_ASCII), rows.next(), start);
  }

  private ByteBuffer read(long offset, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.hasRemaining()) {
      if (channel.read(bytes, offset + bytes.position()) < 0) {
        throw new EOFException("the spool file in " + directory + " is too short");
      }
    }
    return bytes.flip();
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
