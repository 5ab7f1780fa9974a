package dev.mpp.chaos.bench;

import dev.mpp.chaos.client.Login;
import dev.mpp.chaos.process.Children;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Entrance;
import dev.mpp.chaos.process.Family;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Io;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Place;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.Encryption;
import dev.mpp.node.mysql.account.KnownServers;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.servers.InstalledServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A server of either family on loopback, prepared for MPP, for the time of a benchmark, in a folder
 * in memory that goes with it.
 */
final class BenchServer implements AutoCloseable {
  static final String MANAGER = "mpp";
  static final String CLIENT = "app";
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

  private final Folder folder;
  private final DatabaseServer server;
  private final int port;

  /**
   * @param base a folder with a server; null for the installed MariaDB
   * @param settings lines of its own file
   */
  BenchServer(@Nullable Path base, int id, String... settings) {
    InstalledServer installed = Machine.server(Optional.ofNullable(base));
    Path memory = Path.of("/dev/shm");
    folder =
        new Folder(
            Io.get(
                () ->
                    Files.isWritable(memory)
                        ? Files.createTempDirectory(memory, "mpp-bench-")
                        : Files.createTempDirectory("mpp-bench-")));
    Path root = folder.root();
    Thread end = Thread.ofPlatform().unstarted(this::close);
    Runtime.getRuntime().addShutdownHook(end);
    try (ServerSocket free =
        Io.get(() -> new ServerSocket(0, 1, InetAddress.getLoopbackAddress()))) {
      port = free.getLocalPort();
    } catch (java.io.IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
    server =
        new DatabaseServer(
            folder,
            new Place("bench" + id, root.resolve("server"), "127.0.0.1", Entrance.HERE),
            "127.0.0.1",
            port,
            id,
            installed,
            new Children(root.resolve("processes")));
    server.prepare();
    server.settings(List.of(settings));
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

  DatabaseServer server() {
    return server;
  }

  Path folder() {
    return folder.root();
  }

  /** Of the server itself. */
  long pid() {
    return server.running().orElseThrow().pid();
  }

  int port() {
    return port;
  }

  NodeAddress address() {
    return new NodeAddress("127.0.0.1", port);
  }

  String password(String account) {
    return folder.secret(account);
  }

  /** MySQL asks for the password itself, and has signed its own certificate. */
  Credentials manager() {
    Credentials plain = new Credentials(MANAGER, () -> password(MANAGER), Encryption.plain());
    return server.family() == Family.MARIADB
        ? plain
        : plain.with(
            new Encryption(
                ServerOptions.Tls.VERIFY_CA,
                Optional.empty(),
                false,
                Optional.of(server.data().resolve("ca.pem")),
                KnownServers.NONE));
  }

  /** Whether a fence holds for those who may do everything. */
  boolean stopsAdministrators() {
    return server.family() == Family.MYSQL;
  }

  /** What is in the binary log. */
  String position() throws SQLException {
    try (Connection c = administrator()) {
      return ask(c, server.family().binlogState());
    }
  }

  Connection client(boolean administrator) throws SQLException {
    return administrator
        ? administrator()
        : Login.app(port, password(CLIENT)).patient(5_000, 60_000).open("127.0.0.1");
  }

  Connection administrator() throws SQLException {
    return server.root();
  }

  /** The first column of the first row; empty without one. */
  static String ask(Connection c, String sql) throws SQLException {
    try (Statement s = c.createStatement();
        ResultSet r = s.executeQuery(sql)) {
      String value = r.next() ? r.getString(1) : "";
      return value == null ? "" : value;
    }
  }

  @Override
  public void close() {
    if (Files.exists(folder.root())) {
      server.kill();
      Folder.wipe(folder.root());
    }
  }
}
