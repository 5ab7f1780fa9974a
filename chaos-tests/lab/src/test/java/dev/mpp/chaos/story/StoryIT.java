package dev.mpp.chaos.story;

import dev.mpp.servers.InstalledServer.Vendor;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the {@link Story} without root privileges: on MariaDB if it is installed, and otherwise on
 * MySQL. A failed test keeps its directory.
 */
@Timeout(900)
class StoryIT {
  @Test
  void keepsOneWriterAndEveryCommit(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
      throws Throwable {
    Vendor vendor = StoryServers.find(Vendor.MARIADB).isPresent() ? Vendor.MARIADB : Vendor.MYSQL;
    Story.play(StoryDeployment.onLoopback(directory, StoryServers.require(vendor)));
  }
}
