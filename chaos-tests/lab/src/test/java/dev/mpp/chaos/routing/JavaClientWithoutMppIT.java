package dev.mpp.chaos.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.pool.HikariPool.PoolInitializationException;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.client.MppDataSource;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the client library against a real server while no MPP node is running. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class JavaClientWithoutMppIT {
  @TempDir private static Path folder;
  private static RoutingDeployment deployment;
  private static DatabaseServer server;

  @BeforeAll
  static void startServer() {
    deployment = new RoutingDeployment(folder, 10_500, 1, "");
    server = deployment.lab().server(LabSite.SITE1).withoutMppSetup();
    server.initialize();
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
