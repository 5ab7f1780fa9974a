package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Tool;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A small file system in memory with the data of one server, so that it can be full without anybody
 * else's being so (mount(8), tmpfs).
 */
final class SmallDisk implements AutoCloseable {
  private static final long SPARE_BYTES = 160L << 20;

  private final Path mounted;

  /**
   * Moves the data of a server that does not run there; a link takes its place.
   *
   * @param data the folder
   */
  SmallDisk(Path data) {
    mounted = data.resolveSibling("disk");
    long size = Folder.bytes(data) + SPARE_BYTES;
    Io.get(() -> Files.createDirectories(mounted));
    Tool.run("mount", "-t", "tmpfs", "-o", "size=" + size, "mpp-lab", mounted.toString());
    move(data, mounted);
  }

  /** Leaves a link in its place. */
  static void move(Path data, Path mounted) {
    Tool.run("cp", "-a", data.toString(), mounted.toString());
    Folder.wipe(data);
    Io.get(() -> Files.createSymbolicLink(data, mounted.resolve(data.getFileName())));
  }

  /** Nothing more can be written there until it is mended. */
  void fill() {
    byte[] block = new byte[1 << 20];
    for (int length : new int[] {block.length, 4_096}) {
      try (OutputStream out =
          Files.newOutputStream(filler(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
        while (true) {
          out.write(block, 0, length);
        }
      } catch (IOException full) {
        // What was wanted; smaller pieces fill what is left.
      }
    }
  }

  void mend() {
    Io.get(() -> Files.deleteIfExists(filler()));
  }

  private Path filler() {
    return mounted.resolve("filler");
  }

  @Override
  public void close() {
    Tool.run("umount", "-l", mounted.toString());
  }
}
