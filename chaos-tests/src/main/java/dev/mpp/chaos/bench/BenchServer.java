package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.lab.Table;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Reachable;
import dev.mpp.chaos.process.Trouble;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.Encryption;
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
 * A server of either family on loopback, prepared for MPP, for the time of a benchmark, in a folder
 * in memory that goes with it.
 */
final class BenchServer implements AutoCloseable {
  private static final String CONTENT =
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

  final Folder folder;
  final DatabaseServer server;
  final int port;

  /**
   * @param base a folder with a server; empty: the installed MariaDB
   * @param settings lines of its own file
   */
  BenchServer(Optional<Path> base, int id, String... settings) throws IOException {
    InstalledServer installed = Machine.server(base);
    boolean memory = Files.isWritable(Path.of("/dev/shm"));
    Path temporary = Path.of(memory ? "/dev/shm" : System.getProperty("java.io.tmpdir"));
    folder = new Folder(Files.createTempDirectory(temporary, "mpp-bench-"));
    try (ServerSocket free = Reachable.listen(HOST, 0, 1)) {
      port = free.getLocalPort();
    }
    Place place = new Place("bench" + id, folder.resolve("server"), HOST, Entrance.HERE);
    server = new DatabaseServer(folder, place, HOST, port, id, installed);
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    server.prepare();
    server.settings(settings);
    server.start();
    server.locally(CONTENT);
  }

  /**
   * For many nodes on this one server: each run of a dead-man answers only one of them, so there is
   * none, nor anything else of MPP's, and its account may do everything.
   */
  BenchServer unprepared() {
    server.locally("DROP DATABASE mpp;\nGRANT ALL ON *.* TO mpp@'%';");
    return this;
  }

  /** The beginning of a result that was measured with it. */
  ObjectNode row(String benchmark) {
    return Table.row("benchmark", benchmark)
        .put("server", server.ask("SELECT VERSION()").orElse(""));
  }

  /**
   * How MPP comes to it. MySQL asks for the password itself, and has signed its own certificate.
   */
  ServerOptions options(String host, String service, Duration timeout) {
    Credentials manager = new Credentials("mpp", () -> folder.secret("mpp"), Encryption.plain());
    if (server.family() == Family.MYSQL) {
      var authority = Optional.of(server.data().resolve("ca.pem"));
      manager =
          manager.with(
              new Encryption(
                  ServerOptions.Tls.VERIFY_CA,
                  Optional.empty(),
                  false,
                  authority,
                  KnownServers.NONE));
    }
    return ServerOptions.of(new NodeAddress(host, port), service, manager, timeout);
  }

  /**
   * Makes it writable as MPP does, with as many attempts as that takes.
   *
   * @param first what comes before each attempt; it has to hold the dead-man's lock
   */
  static void open(MySqlServer managed, String service, Runnable first) {
    List<String> refusals = new ArrayList<>();
    BooleanSupplier opened =
        () -> {
          first.run();
          var open = new ServerCommand.Open(service, System.nanoTime(), "here", false);
          MySqlServer.Done done = managed.perform(open, Duration.ofSeconds(10));
          refusals.add(done.detail());
          return done.ok();
        };
    if (!Deadline.await(Duration.ofMinutes(2), Duration.ofMillis(100), opened)) {
      throw new Trouble("the server cannot be opened: " + refusals.getLast());
    }
  }

  Connection client() throws SQLException {
    return Login.app(port, folder.secret("app")).patient(5_000, 60_000).open(HOST);
  }

  @Override
  public void close() {
    server.kill();
    Folder.wipe(folder.root());
  }
}
