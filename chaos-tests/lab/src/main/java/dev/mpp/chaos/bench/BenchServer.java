package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LocalPorts;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.Waits;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * A temporary MySQL or MariaDB server on loopback, prepared for MPP. Its data directory is in
 * memory where possible and is deleted on close.
 */
final class BenchServer implements AutoCloseable {
  private static final String SCHEMA_SQL =
      """
      CREATE DATABASE app;
      CREATE TABLE app.t (id BIGINT AUTO_INCREMENT PRIMARY KEY, v BIGINT NOT NULL UNIQUE);
      CREATE TABLE app.locks (id INT PRIMARY KEY, v INT NOT NULL);
      CREATE TABLE app.other (id INT PRIMARY KEY);
      INSERT INTO app.locks VALUES (1, 0), (2, 0), (3, 0);
      GRANT ALL ON app.* TO app@'%';
      /*M! GRANT SLAVE MONITOR ON *.* TO app@'%' */;
      """;

  static final String HOST = "127.0.0.1";

  final LabDirectory folder;
  final DatabaseServer server;
  final int port;

  /**
   * Installs and starts the server.
   *
   * @param serverHome a server installation; empty for the system's MariaDB
   * @param settings additional option file lines
   */
  BenchServer(Optional<Path> serverHome, int id, String... settings) throws IOException {
    InstalledServer installed = HostRequirements.findServer(serverHome);
    boolean hasShm = Files.isWritable(Path.of("/dev/shm"));
    Path temporary = Path.of(hasShm ? "/dev/shm" : System.getProperty("java.io.tmpdir"));
    folder = new LabDirectory(Files.createTempDirectory(temporary, "mpp-bench-"));
    try (ServerSocket free = LocalPorts.listen(HOST, 0, 1)) {
      port = free.getLocalPort();
    }
    LabHost place =
        new LabHost("bench" + id, folder.resolve("server"), HOST, NetworkContext.CURRENT);
    server = new DatabaseServer(folder, place, HOST, port, id, installed);
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    server.initialize();
    server.appendOptions(settings);
    server.start();
    server.runWithoutBinlog(SCHEMA_SQL);
  }

  /**
   * Drops MPP's schema and grants its account all privileges, so that this server can stand in for
   * many. Each run of the dead-man switch would serve only one of them.
   */
  BenchServer withoutMppSchema() {
    server.runWithoutBinlog("DROP DATABASE mpp;\nGRANT ALL ON *.* TO mpp@'%';");
    return this;
  }

  /** Starts a result row with the benchmark name and server version. */
  ObjectNode newResultRow(String benchmark) {
    return ResultTable.row("benchmark", benchmark)
        .put("server", server.queryValue("SELECT VERSION()").orElse(""));
  }

  /**
   * Returns MPP's connection options. MySQL requests the full password, so its self-signed CA is
   * trusted.
   */
  ServerOptions options(String host, String service, Duration timeout) {
    Credentials credentials =
        new Credentials("mpp", () -> folder.secret("mpp"), ConnectionSecurity.unencrypted());
    if (server.flavor() == LabFlavor.MYSQL) {
      var caFile = Optional.of(server.dataDirectory().resolve("ca.pem"));
      credentials =
          credentials.withEncryption(
              new ConnectionSecurity(
                  ServerOptions.TlsMode.VERIFY_CA,
                  Optional.empty(),
                  false,
                  caFile,
                  KnownServers.NONE));
    }
    return ServerOptions.of(new ServerAddress(host, port), service, credentials, timeout);
  }

  /**
   * Makes the server writable as MPP does, retrying for up to two minutes.
   *
   * @param beforeEachAttempt must acquire or renew the dead-man lock
   */
  static void promote(MySqlServer managed, String service, Runnable beforeEachAttempt) {
    List<String> refusals = new ArrayList<>();
    BooleanSupplier promoted =
        () -> {
          beforeEachAttempt.run();
          var open = new ServerCommand.MakeWritable(service, System.nanoTime(), "here", false);
          MySqlServer.CommandResult result = managed.execute(open, Duration.ofSeconds(10));
          refusals.add(result.detail());
          return result.isOk();
        };
    if (!Waits.await(Duration.ofMinutes(2), Duration.ofMillis(100), promoted)) {
      throw new LabException("the server cannot be made writable: " + refusals.getLast());
    }
  }

  Connection openClient() throws SQLException {
    return ClientLogin.app(port, folder.secret("app")).withTimeouts(5_000, 60_000).open(HOST);
  }

  @Override
  public void close() {
    server.kill();
    LabDirectory.deleteRecursively(folder.root());
  }
}
