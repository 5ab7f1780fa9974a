package dev.mpp.cli.install;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.check.LocalHost;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A database server that runs on this host, as proc(5) describes it.
 *
 * @param arguments the command line, without the program
 * @param controlGroups the content of the process's file {@code cgroup}
 */
record ServerProcess(
    long pid, List<String> arguments, ListeningSockets sockets, String controlGroups) {

  /**
   * Finds the server that listens at an address. An address that this host does not have, as behind
   * NAT, selects the only server, or else the only server with that port. Servers in containers are
   * ignored, because they have other files or addresses.
   */
  static Optional<ServerProcess> find(ServerAddress address) {
    List<ServerProcess> servers = new ArrayList<>();
    ProcessHandle.allProcesses().forEach(process -> read(process.pid()).ifPresent(servers::add));
    if (!LocalHost.findLocalAddresses(address.host()).isEmpty()) {
      servers.removeIf(server -> !server.sockets().accepts(address.host(), address.port()));
    } else if (servers.size() > 1) {
      servers.removeIf(
          server ->
              server.sockets().addresses().stream().noneMatch(a -> a.getPort() == address.port()));
    }
    return servers.size() == 1 ? Optional.of(servers.getFirst()) : Optional.empty();
  }

  private static Optional<ServerProcess> read(long pid) {
    Path process = Path.of("/proc", Long.toString(pid));
    try {
      if (!Files.readString(process.resolve("comm")).strip().matches("(mysqld|mariadbd)(-debug)?")
          || !Files.isSameFile(process.resolve("root/etc"), Path.of("/etc"))
          || !Files.isSameFile(process.resolve("ns/net"), Path.of("/proc/self/ns/net"))) {
        return Optional.empty();
      }
      String commandLine =
          new String(Files.readAllBytes(process.resolve("cmdline")), StandardCharsets.UTF_8);
      return Optional.of(
          new ServerProcess(
              pid,
              Stream.of(commandLine.split("\0", -1)).skip(1).toList(),
              ListeningSockets.ofProcess(pid),
              Files.readString(process.resolve("cgroup"))));
    } catch (IOException e) {
      return Optional.empty(); // The process has exited, or belongs to another user.
    }
  }

  /** Returns the systemd service whose main process this is. */
  Optional<String> findUnit() throws IOException {
    Optional<String> unit =
        controlGroups
            .lines()
            .filter(line -> line.endsWith(".service"))
            .map(line -> line.substring(line.lastIndexOf('/') + 1))
            .findFirst();
    return unit.isPresent() && SystemdUnits.show(unit.get(), "MainPID").equals(Long.toString(pid))
        ? unit
        : Optional.empty();
  }
}
