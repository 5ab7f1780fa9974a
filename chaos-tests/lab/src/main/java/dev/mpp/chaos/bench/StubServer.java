package dev.mpp.chaos.bench;

import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.cli.Main;
import dev.mpp.cli.training.InMemoryServer;
import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs a node with {@link InMemoryServer}s, to measure it with more services than real servers fit
 * on the machine. The nodes of both sites share the servers' positions through a file.
 */
public final class StubServer {
  private static final String HOSTS_PROPERTY = "mpp.stub.hosts";
  private static final String POSITIONS_PROPERTY = "mpp.stub.positions";
  private static final int PORT_COUNT = 65_536;

  private StubServer() {}

  /** Returns the program that runs a node of the topology with stub servers. */
  public static Program nodeProgram(LabTopology topology, List<String> jvmOptions) {
    List<String> hosts = topology.dataSites().stream().map(LabSite::address).toList();
    List<String> options = new ArrayList<>(jvmOptions);
    options.add("-D" + HOSTS_PROPERTY + "=" + String.join(",", hosts));
    // A node runs in its site's directory, which every new lab deletes.
    options.add(
        "-D" + POSITIONS_PROPERTY + "=../" + topology.dataSites().getFirst() + "/positions");
    return Program.installedWithMain(StubServer.class, options);
  }

  /**
   * Runs {@code mpp node} with stub servers and otherwise real components. See {@link
   * #nodeProgram}.
   */
  public static void main(String[] args) throws IOException {
    LongBuffer commits;
    try (FileChannel file =
        FileChannel.open(
            Path.of(System.getProperty(POSITIONS_PROPERTY)),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE)) {
      commits =
          file.map(FileChannel.MapMode.READ_WRITE, 0, (long) PORT_COUNT * Long.BYTES)
              .asLongBuffer();
    }
    Map<ServerAddress, InMemoryServer> servers = new ConcurrentHashMap<>();
    System.exit(
        Main.run(
            Arrays.copyOfRange(args, 1, args.length),
            (options, _) ->
                servers.computeIfAbsent(
                    options.address(), address -> createServer(address, commits))));
  }

  private static InMemoryServer createServer(ServerAddress address, LongBuffer commits) {
    String[] hosts = System.getProperty(HOSTS_PROPERTY, "").split(",", 2);
    var source = new ServerAddress(hosts[hosts[0].equals(address.host()) ? 1 : 0], address.port());
    return new InMemoryServer(address, source, commits.slice(address.port(), 1));
  }
}
