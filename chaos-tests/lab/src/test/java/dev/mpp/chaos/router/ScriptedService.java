package dev.mpp.chaos.router;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.ScriptedNode;
import dev.mpp.node.FreePorts;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A router in front of one real, writable server and a {@link ScriptedNode}. The server has two
 * addresses, which the router takes for two servers. The account {@code app} may do anything in the
 * databases whose names begin with {@code demo}, but is subject to {@code read_only}.
 */
final class ScriptedService implements AutoCloseable {
  private final CloseableStack resources = new CloseableStack();
  private final InstalledServer installation;
  private final LabDirectory folder;
  private final int serverPort = FreePorts.next();
  private final DatabaseServer server;
  private final ScriptedNode node;
  private final RouterUnderTest router;

  /** Starts everything on loopback. */
  ScriptedService(Path directory, LabFlavor flavor) {
    this(
        directory,
        flavor,
        NetworkContext.CURRENT,
        List.of("127.0.0.1", "127.0.0.2"),
        NetworkContext.CURRENT);
  }

  /**
   * Starts the server, the node and the router.
   *
   * @param site the network of the server and the node
   * @param addresses the first is that of the node and of the first writer, and the second serves
   *     the read port
   * @param clients the network of the router
   */
  ScriptedService(
      Path directory,
      LabFlavor flavor,
      NetworkContext site,
      List<String> addresses,
      NetworkContext clients) {
    installation = TestServers.find(flavor);
    folder = new LabDirectory(directory);
    String address = addresses.getFirst();
    var host = new LabHost("site1", folder.resolve("server"), address, site);
    server = new DatabaseServer(folder, host, address, serverPort, 1, installation);
    resources.<AutoCloseable>add(server::kill);
    startServer(addresses);
    List<String> pool = addresses.stream().map(a -> a + ":" + serverPort).toList();
    node = resources.add(site.runInside(() -> new ScriptedNode(address, pool)));
    router = resources.add(new RouterUnderTest(folder, clients, List.of(node.address())));
  }

  private void startServer(List<String> addresses) {
    TestServers.initializeWithTls(server);
    server.appendOptions(
        "bind-address=" + String.join(",", addresses),
        "read_only=0",
        "loose-super_read_only=0",
        // No node holds the lock of the dead-man switch.
        "event_scheduler=OFF",
        "sync_binlog=0",
        "innodb_flush_log_at_trx_commit=0",
        "log_bin_trust_function_creators=1",
        "max_allowed_packet=128M",
        "local_infile=1",
        "secure_file_priv=" + server.dataDirectory().resolveSibling("tmp"));
    server.start();
    server.run(
        """
        REVOKE ALL ON demo.* FROM app;
        GRANT ALL ON `demo%`.* TO app;
        GRANT FILE ON *.* TO app;
        """);
  }

  DatabaseServer server() {
    return server;
  }

  ScriptedNode node() {
    return node;
  }

  RouterUnderTest router() {
    return router;
  }

  Path folder() {
    return folder.root();
  }

  /** Returns the way to the server that bypasses the router. */
  Endpoint direct() {
    return new Endpoint(server.address(), serverPort, server.secret("app"));
  }

  /**
   * Returns the command line of one of the flavor's client programs, which takes the password from
   * {@link Endpoint#environment}.
   */
  List<String> clientCommand(
      String mariaDbName, String mySqlName, Endpoint endpoint, boolean tls, String... arguments) {
    LabFlavor flavor = server.flavor();
    return Stream.of(
            flavor.pick(List.of(mariaDbName), List.of(installation.base() + "/bin/" + mySqlName)),
            List.of("--no-defaults", "--protocol=tcp", "--user=app", "--max-allowed-packet=128M"),
            List.of("--host=" + endpoint.host(), "--port=" + endpoint.port()),
            flavor.pick(
                List.of(tls ? "--ssl" : "--skip-ssl"),
                List.of(
                    "--ssl-mode=" + (tls ? "REQUIRED" : "DISABLED"), "--get-server-public-key")),
            List.of(arguments))
        .flatMap(List::stream)
        .toList();
  }

  /** Returns the value of a global status variable. */
  long status(String name) {
    return Long.parseLong(
        server.queryValue("SHOW GLOBAL STATUS LIKE '%s'".formatted(name)).orElseThrow());
  }

  @Override
  public void close() throws Exception {
    resources.close();
  }
}
