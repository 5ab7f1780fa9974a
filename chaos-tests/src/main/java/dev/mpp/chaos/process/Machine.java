package dev.mpp.chaos.process;

import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Maker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** What this machine must be able to do. */
public final class Machine {
  /** This process is root's. */
  public static final boolean ROOT = "root".equals(System.getProperty("user.name"));

  private Machine() {}

  /**
   * The server to start, on Linux on x86-64 with Java 25.
   *
   * @param named a folder with one; empty: the installed MariaDB
   */
  public static InstalledServer server(Optional<Path> named) {
    String os = System.getProperty("os.name") + " " + System.getProperty("os.arch");
    if (!os.equals("Linux amd64")) {
      throw new Trouble(
          "this needs Linux on x86_64; this is " + os,
          "run it in a virtual machine or container, or look at docs/ for a real deployment");
    }
    if (Runtime.version().feature() < 25) {
      throw new Trouble(
          "this Java is " + Runtime.version() + "; MPP needs 25 or newer",
          "start it with ./mpp, which looks for a JDK 25, or set JAVA_HOME");
    }
    try {
      if (named.isPresent()) {
        return InstalledServer.in(named.get());
      }
      String none = "there is no MariaDB server on this machine";
      return InstalledServer.of(Maker.MARIADB)
          .orElseThrow(() -> new Trouble(none, Maker.MARIADB.remedy()));
    } catch (IOException e) {
      throw new Trouble(String.valueOf(e.getMessage()));
    }
  }
}
