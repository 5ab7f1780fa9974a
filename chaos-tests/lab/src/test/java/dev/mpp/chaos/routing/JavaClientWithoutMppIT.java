package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.pool.HikariPool.PoolInitializationException;
import dev.mpp.CloseableStack;
import dev.mpp.TcpProxy;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.TcpForwarder;
import dev.mpp.client.MppDataSource;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the client library against a real server while the MPP nodes are absent or scripted. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class JavaClientWithoutMppIT {
  @TempDir private static Path folder;
  private static RoutingDeployment deployment;
  private static DatabaseServer server;

  private final CloseableStack resources = new CloseableStack();

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  @BeforeAll
  static void startServer() {
    deployment = new RoutingDeployment(folder, 10_500, 1, "");
    server = deployment.lab().server(LabSite.SITE1).withoutMppSetup();
    server.initialize();
    // MariaDB before 11.4 does not generate a certificate.
    String request =
        "openssl req -x509 -newkey rsa:2048 -nodes -keyout db.key -out db.crt -subj /CN=db";
    SystemCommands.execute(List.of(request.split(" ")), Map.of(), folder, "").orFail("openssl");
    server.appendOptions(
        "[mysqld]", "ssl_cert=" + folder.resolve("db.crt"), "ssl_key=" + folder.resolve("db.key"));
    server.start();
  }

  @AfterAll
  static void stopServer() {
    deployment.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"mysql", "mariadb"})
  void usesHostInUrlOnlyWhileItIsWritable(String driver) {
    server.run("SET GLOBAL read_only = 0");
    HikariConfig config = deployment.poolConfig(driver, deployment.addressOf(server));
    config.setConnectionTimeout(1_000);
    config.setInitializationFailTimeout(-1);
    try (MppDataSource pool = deployment.client().build(config)) {
      awaitWrite(pool);

      server.run("SET GLOBAL read_only = 1");
      Awaitility.await()
          .untilAsserted(
              () -> {
                SQLException error =
                    assertThrows(SQLException.class, () -> pool.getConnection().close());
                assertTrue(error.getMessage().contains("the server is read-only"), error::toString);
              });

      server.run("SET GLOBAL read_only = 0");
      awaitWrite(pool);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"mysql", "mariadb"})
  void wrongPasswordFailsStartupAndLeavesNoWatcher(String driver) {
    HikariConfig config = deployment.poolConfig(driver, deployment.addressOf(server));
    config.setPassword("wrong");
    config.setConnectionTimeout(0); // No limit: retrying a login error would hang the test.
    var error =
        assertThrows(PoolInitializationException.class, () -> deployment.client().build(config));
    assertTrue(error.getMessage().contains("Access denied"), error::toString);
    Awaitility.await()
        .until(
            () ->
                Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().startsWith("mpp-client-")));
  }

  /** The former server is the same server behind a link that stops forwarding. */
  @ParameterizedTest
  @CsvSource({"mysql, REQUIRED", "mariadb, trust"})
  void freesThreadsThatWaitForLostServerOverTls(String driver, String sslMode) throws Exception {
    server.run("SET GLOBAL read_only = 0");
    TcpProxy link = openLink();
    var report = new AtomicReference<>(report(1, "127.0.0.1:" + link.port()));
    HikariConfig config = deployment.poolConfig(driver, RoutingDeployment.CLOSED_ADDRESS);
    config.setJdbcUrl(
        "jdbc:%s://%s/demo?sslMode=%s"
            .formatted(driver, RoutingDeployment.CLOSED_ADDRESS, sslMode));
    MppDataSource pool =
        resources.add(deployment.client().nodes(startNode(200, report::get)).build(config));
    resources.add(link); // After a failure, the pool cannot close before the link does.
    List<Future<Boolean>> statements = new ArrayList<>();
    for (Connection connection : List.of(pool.getConnection(), pool.getConnection())) {
      link.stall();
      var statement =
          new FutureTask<>(
              () -> {
                try (connection) {
                  return connection.createStatement().execute("DO 0");
                }
              });
      Thread.ofPlatform().daemon().start(statement);
      statements.add(statement);
    }
    int connectionCount = link.acceptedCount();

    report.set(report(2, deployment.addressOf(server)));

    for (Future<Boolean> statement : statements) {
      assertThrows(ExecutionException.class, () -> statement.get(30, TimeUnit.SECONDS));
    }
    try (Connection connection = pool.getConnection()) {
      assertTrue(connection.isValid(30));
    }
    assertEquals(connectionCount, link.acceptedCount(), "the driver must not connect to send KILL");
  }

  @Test
  void neverConnectsToServerThatIsNotAllowed() throws Exception {
    server.run("SET GLOBAL read_only = 0");
    TcpProxy foreign = openLink();
    String address = deployment.addressOf(server);
    var client =
        deployment
            .client()
            .nodes(startNode(200, () -> report(999, "127.0.0.1:" + foreign.port())))
            .allowedServers(address);
    awaitWrite(resources.add(client.build(deployment.poolConfig("mysql", address))));
    assertEquals(0, foreign.acceptedCount());
  }

  @Test
  void changingHoldIdsCannotBlockBorrower() throws Exception {
    server.run("SET GLOBAL read_only = 0");
    String address = deployment.addressOf(server);
    String node =
        startNode(200, () -> report(1, address) + "hold-millis=9000\nhold=" + UUID.randomUUID());
    var client = deployment.client().nodes(node).maxHold(Duration.ofMillis(500));
    awaitWrite(resources.add(client.build(deployment.poolConfig("mysql", address))));
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void readsRoutingFromNodeThatRefusesWatch(int status) throws Exception {
    server.run("SET GLOBAL read_only = 0");
    var client =
        deployment.client().nodes(startNode(status, () -> report(1, deployment.addressOf(server))));
    awaitWrite(
        resources.add(
            client.build(deployment.poolConfig("mysql", RoutingDeployment.CLOSED_ADDRESS))));
  }

  private static String report(long epoch, String address) {
    return "version=v\nepoch=%d\nsequence=1\nwritable=true\nservers=%s\nendpoints=%s\n"
        .formatted(epoch, address, address);
  }

  /** Starts a node that answers every request at once, and returns its URL. */
  private String startNode(int watchStatus, Supplier<String> report) throws IOException {
    HttpServer node = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    node.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(
                exchange.getRequestMethod().equals("PUT") ? watchStatus : 200, 0);
            exchange.getResponseBody().write(report.get().getBytes(StandardCharsets.UTF_8));
          }
        });
    node.start();
    resources.<AutoCloseable>add(() -> node.stop(0));
    return "http://127.0.0.1:" + node.getAddress().getPort();
  }

  /** Returns another address of the server. */
  private TcpProxy openLink() throws IOException {
    var target =
        new InetSocketAddress(server.address(), deployment.lab().topology().ports().mysql());
    var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    resources.add(new TcpForwarder(listener, () -> Optional.of(target), Duration.ZERO));
    return resources.add(new TcpProxy(listener.getLocalPort()));
  }

  private static void awaitWrite(DataSource pool) {
    Awaitility.await()
        .ignoreExceptionsInstanceOf(SQLTransientConnectionException.class)
        .untilAsserted(
            () -> {
              try (Connection connection = pool.getConnection();
                  Statement statement = connection.createStatement()) {
                assertEquals(
                    1,
                    statement.executeUpdate(
                        "INSERT INTO ledger (run, writer, seq) VALUES (0, 0, "
                            + System.nanoTime()
                            + ")"));
                assertEquals(
                    30_000, connection.getNetworkTimeout(), "the check restores socketTimeout");
              }
            });
  }
}
