package dev.mpp.chaos.process;

import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Checks that this machine can run a lab. */
public final class HostRequirements {
  public static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));

  private HostRequirements() {}

  /**
   * Checks for Linux on x86-64 with Java 25, and locates the database server.
   *
   * @param serverHome a server installation; empty for the system's MariaDB
   */
  public static InstalledServer findServer(Optional<Path> serverHome) {
    String os = System.getProperty("os.name") + " " + System.getProperty("os.arch");
    if (!os.equals("Linux amd64")) {
      throw new LabException(
          "Linux on x86_64 is required, but this system is " + os,
          "use a virtual machine or container; for a production deployment, see"
              + " docs/getting-started/install.md");
    }
    if (Runtime.version().feature() < 25) {
      throw new LabException(
          "found Java " + Runtime.version() + ", but MPP needs 25 or newer",
          "start it with ./mpp, which looks for a JDK 25, or set JAVA_HOME");
    }
    try {
      if (serverHome.isPresent()) {
        return InstalledServer.fromDirectory(serverHome.get());
      }
      String message = "there is no MariaDB server on this machine";
      return InstalledServer.find(Vendor.MARIADB)
          .orElseThrow(() -> new LabException(message, Vendor.MARIADB.installationHint()));
    } catch (IOException e) {
      throw new LabException(String.valueOf(e.getMessage()));
    }
  }
}
