package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Tool;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file system for everything that one site writes, so that it can hang as a lost storage network
 * does: whoever writes waits, and no call fails (fsfreeze(8); loop(4)).
 */
final class SiteDisk implements AutoCloseable {
  /** Never another folder: the file system around that one would hang. */
  private final String mounted;

  private SiteDisk(String mounted) {
    this.mounted = mounted;
  }

  /** Over a folder that is empty. */
  static SiteDisk at(Path folder) {
    String image = Io.get(() -> Files.createDirectories(folder)) + ".img";
    Tool.run("mkfs.ext4", "-q", "-F", image, "8G");
    Tool.run("mount", "-o", "loop", image, folder.toString());
    Io.get(() -> Files.deleteIfExists(Path.of(image))); // its room is free with the unmount
    return new SiteDisk(folder.toString());
  }

  /** Ends what an earlier lab in this folder has left mounted, of any kind. */
  static void unmountBelow(Path folder) {
    Io.read(Path.of("/proc/self/mounts"))
        .lines()
        .map(line -> line.split(" ")[1])
        .filter(path -> path.startsWith(folder + "/"))
        .toList()
        .reversed()
        .forEach(path -> new SiteDisk(path).close());
  }

  void hang() {
    Tool.run("fsfreeze", "--freeze", mounted);
  }

  /** Also of one that does not hang. Before that, SIGKILL ends nobody who waits for it. */
  void mend() {
    var unused = Tool.ask("fsfreeze", "--unfreeze", mounted);
  }

  @Override
  public void close() {
    mend();
    Tool.run("umount", "-l", mounted);
  }
}
