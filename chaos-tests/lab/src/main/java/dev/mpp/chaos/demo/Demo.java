package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.LabRouter;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.ProcessIdentity;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.servers.InstalledServer;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Sets up the demo, a lab on loopback with persistent data, and checks its prerequisites. */
public final class Demo {

  /** The control socket in the demo's directory. */
  public static final String SOCKET_FILE = "control.sock";

  /** The file in the demo's directory that holds the supervisor's {@link ProcessIdentity}. */
  public static final String SUPERVISOR_FILE = "supervisor.pid";

  private static final long NEEDED_BYTES = 1_500_000_000L;

  /** The content of the file {@code format} in a data directory that the nodes accept. */
  private static final String NODE_DATA_FORMAT = "2";

  private Demo() {}

  /** {@code $MPP_DEMO_DIR}, else {@code .mpp-demo} beside the launcher. */
  public static LabDirectory folder() {
    return LabDirectory.fromEnvironment("MPP_DEMO_DIR", ".mpp-demo");
  }

  private static Closeable lockFolder(LabDirectory folder, LabConsole console) {
    return folder.lock("demo", "inspect it: ./mpp demo status\nstop it: ./mpp demo stop", console);
  }

  /** Prepares a demo with one server per site. */
  public static Lab prepare(
      LabDirectory folder, int portOffset, Optional<Path> serverHome, LabConsole console) {
    return prepare(folder, portOffset, 1, serverHome, console);
  }

  /**
   * Checks the machine and creates missing files without starting anything.
   *
   * @param servers per site, 1 to 3
   * @param serverHome a server installation; empty for the system's MariaDB
   */
  public static Lab prepare(
      LabDirectory folder,
      int portOffset,
      int servers,
      Optional<Path> serverHome,
      LabConsole console) {
    return prepare(folder, portOffset, servers, serverHome, console, UnaryOperator.identity());
  }

  /** Prepares a demo whose topology a test adjusts. */
  static Lab prepare(
      LabDirectory folder,
      int portOffset,
      int servers,
      Optional<Path> serverHome,
      LabConsole console,
      UnaryOperator<LabTopology> adjust) {
    if (servers < 1 || servers > 3) {
      throw new LabException("--servers must be 1 to 3, but is " + servers);
    }
    LabTopology topology =
        adjust.apply(
            LabTopology.demo(LabPorts.demo(portOffset))
                .withServers(servers)
                .withManagedReplication());
    InstalledServer server = HostRequirements.findServer(serverHome);
    requireUsableFolder(folder);
    requireCurrentDataFormat(folder);
    Closeable lock = lockFolder(folder, console);
    requireUnchangedOption(folder, "port-offset", portOffset);
    requireUnchangedOption(folder, "servers", servers);
    requireUnchangedFlavor(folder, LabFlavor.of(server));
    requireFreePorts(topology);
    Path supervisor =
        LabDirectory.write(folder.resolve(SUPERVISOR_FILE), ProcessIdentity.self().format());
    var nodes = LabSite.DEMO.stream().map(s -> s.address() + ":" + topology.ports().operator());
    LabDirectory.write(folder.resolve("operators"), String.join(",", nodes.toList()));
    // Three nodes share this machine, so skip the optimizing JIT compiler.
    Program node = Program.installed(List.of("-XX:TieredStopAtLevel=1"));
    Lab lab = new Lab(folder, console, topology, Optional.empty(), server, site -> node);
    lab.closeWithLab(lock);
    lab.closeWithLab(() -> Files.delete(supervisor));
    return lab;
  }

  private static void requireUsableFolder(LabDirectory folder) {
    Path root = folder.root();
    if (folder.resolve(SOCKET_FILE).toString().length() > 100) {
      String message = "the path of the demo directory is too long for a Unix socket: " + root;
      throw new LabException(message, "set MPP_DEMO_DIR to a shorter path");
    }
    try {
      if (!Files.isWritable(Files.createDirectories(root))) {
        throw new IOException("not writable");
      }
      long usable = Files.getFileStore(root).getUsableSpace();
      if (!Files.exists(root.resolve("bootstrapped")) && usable < NEEDED_BYTES) {
        String free = String.format(Locale.ROOT, "only %.2f GB are free in %s", usable / 1e9, root);
        throw new LabException(
            free + "; the demo needs 1.5 GB",
            "free disk space, or set MPP_DEMO_DIR to a directory on another disk");
      }
    } catch (IOException e) {
      String message = "cannot use the demo directory " + root + ": " + e;
      throw new LabException(message, "set MPP_DEMO_DIR to a writable directory");
    }
  }

  /** Offers the reset before any server starts if the nodes would refuse their data directories. */
  static void requireCurrentDataFormat(LabDirectory folder) {
    for (LabSite site : LabSite.DEMO) {
      Path data = folder.resolve(site.label()).resolve("data");
      Path format = data.resolve("format");
      boolean usable =
          Files.exists(format)
              ? UncheckedIo.read(format).strip().equals(NODE_DATA_FORMAT)
              : !Files.exists(data.resolve("mpp.db"));
      if (!usable) {
        throw new LabException(
            "the data in " + folder.root() + " was created by another version of MPP",
            "delete the data: ./mpp demo reset");
      }
    }
  }

  static void requireFreePorts(LabTopology topology) {
    LabPorts ports = topology.ports();
    List<String> taken = new ArrayList<>(topology.portsInUse());
    taken.addAll(LocalPorts.tcpPortsInUse(LabRouter.ADDRESS, ports.mysql(), ports.routerReads()));
    if (!taken.isEmpty()) {
      throw new LabException(
          "these ports are in use: " + String.join(", ", taken),
          "find the processes: ss -lntup\nor use other ports: ./mpp demo --port-offset 1000");
    }
  }

  /**
   * Requires the option to have the value with which the existing data was created. An earlier
   * attempt that created no data does not count.
   */
  static void requireUnchangedOption(LabDirectory folder, String option, int value) {
    Path file = folder.resolve(option);
    var markerFiles = Stream.of("bootstrapped", "site1/mysql-prepared", "site2/mysql-prepared");
    if (!Files.exists(file) || markerFiles.map(folder::resolve).noneMatch(Files::exists)) {
      LabDirectory.write(file, Integer.toString(value));
    }
    String stored = UncheckedIo.read(file).strip();
    if (!stored.equals(Integer.toString(value))) {
      throw new LabException(
          "the data in " + folder.root() + " was created with --" + option + " " + stored,
          "use the same value, or delete the data: ./mpp demo reset");
    }
  }

  /** Requires the flavor that created the existing data, which the other flavor cannot read. */
  static void requireUnchangedFlavor(LabDirectory folder, LabFlavor flavor) {
    for (LabSite site : LabSite.DEMO) {
      Path host = folder.resolve(site.label());
      // Only MySQL keeps its data dictionary in this file.
      boolean hasMySqlData = Files.exists(host.resolve("mysql/mysql.ibd"));
      if (Files.exists(host.resolve("mysql-prepared"))
          && hasMySqlData != (flavor == LabFlavor.MYSQL)) {
        throw new LabException(
            "the data in %s was created by %s, but this run would use %s"
                .formatted(
                    folder.root(),
                    hasMySqlData ? "MySQL" : "MariaDB",
                    flavor.pick("MariaDB", "MySQL")),
            "select the same server with --server, or delete the data: ./mpp demo reset");
      }
    }
  }

  /** Deletes the demo's data but keeps the evidence of past runs. */
  public static void reset(LabDirectory folder) throws IOException {
    try (Closeable _ = lockFolder(folder, new LabConsole())) {
      LabSite.DEMO.forEach(site -> LabDirectory.deleteRecursively(folder.resolve(site.label())));
      List.of("secrets", "bootstrapped", "port-offset", "servers", "known-servers")
          .forEach(name -> LabDirectory.deleteRecursively(folder.resolve(name)));
    }
  }
}
