package dev.mpp.chaos.routing;

import com.zaxxer.hikari.HikariConfig;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.client.MppDataSource;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;

/** Two sites and a witness on loopback, with helpers for clients that follow the ACTIVE server. */
final class RoutingDeployment implements AutoCloseable {
  /**
   * An address that refuses connections. A pool with this address in its JDBC URL can find a server
   * only through the MPP nodes.
   */
  static final String CLOSED_ADDRESS = "127.0.0.1:1";

  private final Lab lab;
  private final LabPorts ports;

  /**
   * Prepares the deployment without starting any process. The servers are MariaDB, unless the
   * system property {@code mpp.routing.server} names another installation.
   *
   * @param portOffset unique among the tests
   * @param extraConfig see {@link LabTopology#withExtraConfig}
   */
  RoutingDeployment(Path folder, int portOffset, int serversPerSite, String extraConfig) {
    this(folder, portOffset, serversPerSite, extraConfig, LabTopology.Disks.SHARED);
  }

  RoutingDeployment(
      Path folder,
      int portOffset,
      int serversPerSite,
      String extraConfig,
      LabTopology.Disks disks) {
    ports = LabPorts.demo(portOffset);
    LabTopology topology =
        LabTopology.demo(ports)
            .withServers(serversPerSite)
            .withDisks(disks)
            .withSetting("hold-down", "1s")
            .withExtraConfig(extraConfig);
    InstalledServer server =
        HostRequirements.findServer(
            Optional.ofNullable(System.getProperty("mpp.routing.server")).map(Path::of));
    lab =
        new Lab(
            new LabDirectory(folder),
            new LabConsole(System.out),
            topology,
            Optional.empty(),
            server,
            _ -> LabNode.Program.small());
  }

  /** Starts all servers and nodes, and waits until a switchover is possible. */
  void start() {
    lab.startAll();
    var _ = lab.awaitReady();
  }

  Lab lab() {
    return lab;
  }

  /** Returns the server's {@code host:port}. */
  String addressOf(DatabaseServer server) {
    return server.address() + ":" + ports.mysql();
  }

  DatabaseServer activeServer() {
    return lab.server(Awaitility.await().until(lab::activeSite, Optional::isPresent).orElseThrow());
  }

  /** Moves the ACTIVE role to the other site. */
  void switchOver() {
    lab.switchover(lab.peer(lab.awaitReady()));
  }

  String[] nodeUrls() {
    return lab.sites().stream()
        .map(site -> "http://" + site.address() + ":" + ports.http())
        .toArray(String[]::new);
  }

  /**
   * Returns a JDBC URL for the application's database.
   *
   * @param driver {@code mysql} or {@code mariadb}
   */
  static String jdbcUrl(String driver, String address) {
    return "jdbc:%s://%s/demo?useSSL=false&allowPublicKeyRetrieval=true&socketTimeout=30000"
        .formatted(driver, address);
  }

  /** Opens an unpooled connection as the application. */
  Connection connect(String address) throws SQLException {
    return DriverManager.getConnection(jdbcUrl("mysql", address), "app", password());
  }

  String password() {
    return lab.servers().getFirst().secret("app");
  }

  HikariConfig poolConfig(String driver, String address) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(jdbcUrl(driver, address));
    config.setUsername("app");
    config.setPassword(password());
    // There are fewer connections than writers, so some threads wait in the pool.
    config.setMaximumPoolSize(2);
    return config;
  }

  MppDataSource.Builder client() {
    return MppDataSource.builder(LabTopology.SERVICE).nodes(nodeUrls());
  }

  /** Opens a pool that can find the ACTIVE server only through the nodes. */
  MppDataSource openPool(String driver) {
    HikariConfig config = poolConfig(driver, CLOSED_ADDRESS);
    config.setPoolName(driver);
    return client().build(config);
  }

  /** Returns the reasons of all nodes' journal entries that lead to the state, such as DRAINED. */
  List<String> findJournalReasons(String state) {
    List<String> reasons = new ArrayList<>();
    for (LabSite site : lab.dataSites()) {
      Path file = lab.node(site).configFile().resolveSibling("data/mpp.db");
      try (Connection journal =
              DriverManager.getConnection("jdbc:sqlite:file:" + file + "?mode=ro");
          PreparedStatement query =
              journal.prepareStatement("SELECT reason FROM journal WHERE to_state = ?")) {
        query.setString(1, state);
        for (ResultSet rows = query.executeQuery(); rows.next(); ) {
          reasons.add(rows.getString(1));
        }
      } catch (SQLException e) {
        throw new IllegalStateException("cannot read " + file, e);
      }
    }
    return reasons;
  }

  @Override
  public void close() {
    lab.close();
  }
}
