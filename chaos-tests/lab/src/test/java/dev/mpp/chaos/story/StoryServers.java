package dev.mpp.chaos.story;

import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** Finds the database servers on which the {@link Story} runs. */
final class StoryServers {
  private StoryServers() {}

  /** Returns the server that {@code -Dmpp.VENDOR.base} selects, or else the system's. */
  static Optional<InstalledServer> find(Vendor vendor) throws IOException {
    String base = System.getProperty("mpp." + vendor.name().toLowerCase(Locale.ROOT) + ".base", "");
    return base.isEmpty()
        ? InstalledServer.find(vendor)
        : Optional.of(InstalledServer.fromDirectory(Path.of(base)));
  }

  /** Like {@link #find}, but fails the test if the server is missing. */
  static InstalledServer require(Vendor vendor) throws IOException {
    return find(vendor).orElseThrow(() -> new AssertionError(vendor.installationHint()));
  }
}
