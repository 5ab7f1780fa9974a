package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** A dedicated file system that can be frozen or filled without affecting other processes. */
final class FaultyDisk implements AutoCloseable {
  private static final long SPARE_BYTES = 160L << 20;

  /** Must be a real mount point, or freezing would hang the enclosing file system. */
  private final String mountPoint;

  private FaultyDisk(String mountPoint) {
    this.mountPoint = mountPoint;
  }

  /** Mounts a freezable loop(4) file system on an empty directory. */
  static FaultyDisk mountLoopback(Path folder) {
    String image = UncheckedIo.get(() -> Files.createDirectories(folder)) + ".img";
    SystemCommands.run("mkfs.ext4", "-q", "-F", image, "8G");
    SystemCommands.run("mount", "-o", "loop", image, folder.toString());
    UncheckedIo.get(
        () -> Files.deleteIfExists(Path.of(image))); // The space is released on unmount.
    return new FaultyDisk(folder.toString());
  }

  /** Moves a stopped server's data onto a new freezable file system. */
  static FaultyDisk loopbackWithData(Path data) {
    return mountLoopback(data.resolveSibling("disk")).moveIn(data);
  }

  /** Moves a stopped server's data onto a small tmpfs that can be filled. */
  static FaultyDisk tmpfsWithData(Path data) {
    Path folder = UncheckedIo.get(() -> Files.createDirectories(data.resolveSibling("disk")));
    long size = LabDirectory.totalBytes(data) + SPARE_BYTES;
    SystemCommands.run("mount", "-t", "tmpfs", "-o", "size=" + size, "mpp-lab", folder.toString());
    return new FaultyDisk(folder.toString()).moveIn(data);
  }

  /** Moves a folder here, and leaves a link in its place. */
  private FaultyDisk moveIn(Path data) {
    SystemCommands.run("cp", "-a", data.toString(), mountPoint);
    LabDirectory.deleteRecursively(data);
    UncheckedIo.get(
        () -> Files.createSymbolicLink(data, Path.of(mountPoint).resolve(data.getFileName())));
    return this;
  }

  /** Unmounts everything that an earlier lab left mounted under the directory. */
  static void unmountBelow(Path folder) {
    UncheckedIo.read(Path.of("/proc/self/mounts"))
        .lines()
        .map(line -> line.split(" ")[1])
        .filter(path -> path.startsWith(folder + "/"))
        .toList()
        .reversed()
        .forEach(path -> new FaultyDisk(path).close());
  }

  /** Blocks all writes without failing them, like a lost storage network (fsfreeze(8)). */
  void hang() {
    SystemCommands.run("fsfreeze", "--freeze", mountPoint);
  }

  /** Unfreezes the file system if it is frozen. Until then, blocked processes survive SIGKILL. */
  void thaw() {
    var unused = SystemCommands.tryRun("fsfreeze", "--unfreeze", mountPoint);
  }

  /** Fills the file system until {@link #freeSpace} is called. */
  void fill() {
    byte[] block = new byte[1 << 20];
    for (int length : new int[] {block.length, 4_096}) {
      try (OutputStream out =
          Files.newOutputStream(filler(), StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
        while (true) {
          out.write(block, 0, length);
        }
      } catch (IOException full) {
        // Expected. The next pass fills the remainder with smaller blocks.
      }
    }
  }

  void freeSpace() {
    UncheckedIo.get(() -> Files.deleteIfExists(filler()));
  }

  /** Returns the path of the file used to fill the disk. */
  private Path filler() {
    return Path.of(mountPoint, "filler");
  }

  @Override
  public void close() {
    thaw();
    SystemCommands.run("umount", "-l", mountPoint);
  }
}
