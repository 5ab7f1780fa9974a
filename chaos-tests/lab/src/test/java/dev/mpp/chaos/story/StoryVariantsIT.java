package dev.mpp.chaos.story;

import dev.mpp.servers.InstalledServer.Vendor;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays the {@link Story} with the combinations of flavor and network that {@link StoryIT} and
 * {@link MySqlStoryIT} leave out. A failed test keeps its directory.
 */
@Timeout(900)
class StoryVariantsIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  /** This is what {@link StoryIT} runs for a user who cannot install MariaDB. */
  @Test
  void playsOnMySqlWithoutRoot() throws Throwable {
    Story.play(StoryDeployment.onLoopback(directory, StoryServers.require(Vendor.MYSQL)));
  }

  @Test
  void playsOnMariaDbInNamespaces() throws Throwable {
    Story.play(StoryDeployment.inNamespaces(directory, StoryServers.require(Vendor.MARIADB)));
  }
}
