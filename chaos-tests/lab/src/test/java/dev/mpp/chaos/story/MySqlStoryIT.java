package dev.mpp.chaos.story;

import dev.mpp.servers.InstalledServer.Vendor;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the {@link Story} on MySQL in network namespaces, where a failed link drops real packets.
 * Needs root. A failed test keeps its directory.
 */
@Timeout(900)
class MySqlStoryIT {
  @Test
  void keepsOneWriterAndEveryCommit(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory)
      throws Throwable {
    Story.play(StoryDeployment.inNamespaces(directory, StoryServers.require(Vendor.MYSQL)));
  }
}
