package dev.mpp.node.admin;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Writes large files to a disk that is usually shared with the lease store, so it always leaves a
 * reserve free and syncs in small steps. Methods block.
 */
public final class DiskReserve {
  /** More unwritten data could delay the lease store's own syncs. */
  public static final int SYNC_INTERVAL_BYTES = 4 << 20;

  private static final long MIN_RESERVE_BYTES = 512L << 20;
  private static final long MAX_RESERVE_BYTES = 10L << 30;

  private DiskReserve() {}

  /** Returns the bytes to leave free: a tenth of the disk, but at most half of a very small one. */
  public static long reserveBytes(long totalBytes) {
    return Math.min(
        totalBytes / 2, Math.clamp(totalBytes / 10, MIN_RESERVE_BYTES, MAX_RESERVE_BYTES));
  }

  public static long megabytes(long bytes) {
    return Math.ceilDiv(bytes, 1 << 20);
  }

  /** Throws unless the bytes fit into the directory without touching the reserve. */
  public static void requireRoom(Path directory, long bytes) throws IOException {
    FileStore disk = Files.getFileStore(directory);
    long reserve = reserveBytes(disk.getTotalSpace());
    long free = disk.getUsableSpace();
    if (bytes > free - reserve) {
      throw new IOException(
          "%s has no room for %d MB (%d MB are free, and MPP leaves %d MB): free some space"
              .formatted(directory, megabytes(bytes), free >> 20, reserve >> 20));
    }
  }

  /**
   * Creates a new file that only its owner can read. Writes fail when only the reserve is left. The
   * contents are on disk once the stream is closed.
   */
  public static OutputStream createFile(Path file) throws IOException {
    Path directory = file.toAbsolutePath().resolveSibling(".").normalize();
    FileChannel channel =
        FileChannel.open(
            file,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    OutputStream synced =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int offset, int length) throws IOException {
            requireRoom(directory, length);
            for (var data = ByteBuffer.wrap(bytes, offset, length); data.hasRemaining(); ) {
              channel.write(data);
            }
            channel.force(true);
          }

          @Override
          public void close() throws IOException {
            channel.close();
          }
        };
    return new BufferedOutputStream(synced, SYNC_INTERVAL_BYTES);
  }
}
