package dev.mpp.node.mysql.sql;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Gives a server its own {@code /etc/hosts}, in which 127.0.1.1 has a name. Servers count
 * connection errors only for an address whose name lookup gets an answer.
 */
public final class PrivateHostsFile {
  private PrivateHostsFile() {}

  /** Returns whether this process may create a mount namespace, which normally requires root. */
  public static boolean isSupported() throws IOException {
    return new ProcessBuilder("unshare", "--mount", "true").start().onExit().join().exitValue()
        == 0;
  }

  /** Writes the file into the directory, and returns a command that runs the server with it. */
  static List<String> wrap(List<String> command, Path directory) throws IOException {
    Path hosts = directory.resolve("hosts");
    Files.writeString(hosts, Files.readString(Path.of("/etc/hosts")) + "\n127.0.1.1 balancer\n");
    String script = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";
    return Stream.concat(
            Stream.of("unshare", "--mount", "sh", "-c", script, hosts.toString()), command.stream())
        .toList();
  }
}
