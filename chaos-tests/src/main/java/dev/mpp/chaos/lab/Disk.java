package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Tool;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A file system of its own, which can hang or be full without anybody else's being so. */
final class Disk implements AutoCloseable {
  private static final long SPARE_BYTES = 160L << 20;

  /** Never another folder: the file system around that one would hang. */
  private final String mounted;

  private Disk(String mounted) {
    this.mounted = mounted;
  }

  /** Over a folder that is empty; it can hang (loop(4)). */
  static Disk at(Path folder) {
    String image = Io.get(() -> Files.createDirectories(folder)) + ".img";
    Tool.run("mkfs.ext4", "-q", "-F", image, "8G");
    Tool.run("mount", "-o", "loop", image, folder.toString());
    Io.get(() -> Files.deleteIfExists(Path.of(image))); // its room is free with the unmount
    return new Disk(folder.toString());
  }

  /** The same with the data of a server that does not run. */
  static Disk below(Path data) {
    return at(data.resolveSibling("disk")).with(data);
  }

  /** A small one in memory with the data of a server that does not run; it can be full (tmpfs). */
  static Disk small(Path data) {
    Path folder = Io.get(() -> Files.createDirectories(data.resolveSibling("disk")));
    long size = Folder.bytes(data) + SPARE_BYTES;
    Tool.run("mount", "-t", "tmpfs", "-o", "size=" + size, "mpp-lab", folder.toString());
    return new Disk(folder.toString()).with(data);
  }

  /** Moves a folder here, and leaves a link in its place. */
  private Disk with(Path data) {
    Tool.run("cp", "-a", data.toString(), mounted);
    Folder.wipe(data);
    Io.get(() -> Files.createSymbolicLink(data, Path.of(mounted).resolve(data.getFileName())));
    return this;
  }

  /** Ends what an earlier lab in this folder has left mounted, of any kind. */
  static void unmountBelow(Path folder) {
    Io.read(Path.of("/proc/self/mounts"))
        .lines()
        .map(line -> line.split(" ")[1])
        .filter(path -> path.startsWith(folder + "/"))
        .toList()
        .reversed()
        .forEach(path -> new Disk(path).close());
  }

  /** As a lost storage network does: whoever writes waits, and no call fails (fsfreeze(8)). */
  void hang() {
    Tool.run("fsfreeze", "--freeze", mounted);
  }

  /** Also of one that does not hang. Before that, SIGKILL ends nobody who waits for it. */
  void thaw() {
    var unused = Tool.ask("fsfreeze", "--unfreeze", mounted);
  }

  /** Nothing more can be written there until room is made. */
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

  void makeRoom() {
    Io.get(() -> Files.deleteIfExists(filler()));
  }

  private Path filler() {
    return Path.of(mounted, "filler");
  }

  @Override
  public void close() {
    thaw();
    Tool.run("umount", "-l", mounted);
  }
}
