package dev.mpp.chaos.bench.table;

import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabRouter;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.ScriptedNode;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.servers.InstalledServer;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** One MySQL server on loopback, and proxies in front of it that each use one thread. */
final class ProxyDeployment implements AutoCloseable {
  static final String HOST = LabRouter.ADDRESS;
  private static final int MAX_CONNECTIONS = 6_000;

  /** A running proxy. */
  record Proxy(String name, int port, ChildProcess process) {}

  private final LabDirectory folder;
  private final int serverPort = findFreePort();
  private final DatabaseServer server;
  private final List<Runnable> stops = new ArrayList<>();

  /** Empties the folder, and starts no process. */
  ProxyDeployment(LabDirectory folder, InstalledServer installation) {
    this.folder = folder;
    LabDirectory.deleteRecursively(folder.root());
    var host = new LabHost("site1", folder.resolve("server"), HOST, NetworkContext.CURRENT);
    server = new DatabaseServer(folder, host, HOST, serverPort, 1, installation).withoutMppSetup();
    stops.add(server::kill);
  }

  /** Starts the server, and returns its port. */
  int startServer() {
    server.initialize();
    server.appendOptions("max_connections=" + MAX_CONNECTIONS, "performance_schema=OFF");
    server.start();
    server.run("GRANT ALL ON demo.* TO app");
    return serverPort;
  }

  Proxy startRouter(Build build) {
    var node = new ScriptedNode(HOST, List.of(HOST + ":" + serverPort));
    stops.add(node::close);
    List<String> arguments = List.of("--service", LabTopology.SERVICE, "--nodes", node.address());
    LabRouter router =
        LabRouter.start(
            folder, NetworkContext.CURRENT, build.program(""), findFreePort(), arguments);
    stops.add(router::close);
    return new Proxy("MPP", router.writePort(), router.process());
  }

  Proxy startHaproxy(Path program) {
    int port = findFreePort();
    String config =
        """
        global
            nbthread 1
            maxconn %4$d
        listen db
            bind %1$s:%2$d
            mode tcp
            timeout connect 5s
            timeout client 5m
            timeout server 5m
            server db %1$s:%3$d
        """
            .formatted(HOST, port, serverPort, MAX_CONNECTIONS);
    Path file = LabDirectory.write(folder.resolve("haproxy.cfg"), config);
    return start("HAProxy", port, List.of(program.toString(), "-db", "-f", file.toString()));
  }

  /** Starts MySQL Router with a static route that passes TLS through, as the other proxies do. */
  Proxy startMySqlRouter(Path program) {
    int port = findFreePort();
    String config =
        """
        [DEFAULT]
        logging_folder =
        max_total_connections = %4$d
        [io]
        threads = 1
        [routing:db]
        bind_address = %1$s
        bind_port = %2$d
        destinations = %1$s:%3$d
        routing_strategy = first-available
        client_ssl_mode = PASSTHROUGH
        """
            .formatted(HOST, port, serverPort, MAX_CONNECTIONS);
    Path file = LabDirectory.write(folder.resolve("mysqlrouter.conf"), config);
    return start("MySQL Router", port, List.of(program.toString(), "--config", file.toString()));
  }

  private Proxy start(String name, int port, List<String> command) {
    Path log = folder.resolve("proxy-" + port + ".log");
    ChildProcess process =
        folder.processLauncher().start("proxy-" + port, command, Map.of(), folder.root(), log);
    stops.add(process::kill);
    if (!process.awaitWhileAlive(Duration.ofSeconds(30), () -> LocalPorts.acceptsTcp(HOST, port))) {
      throw new LabException(name + " did not start", LabDirectory.tail(log, 8));
    }
    return new Proxy(name, port, process);
  }

  private static int findFreePort() {
    return UncheckedIo.get(
        () -> {
          try (ServerSocket socket = LocalPorts.listen(HOST, 0, 1)) {
            return socket.getLocalPort();
          }
        });
  }

  @Override
  public void close() {
    stops.reversed().forEach(Runnable::run);
  }
}
