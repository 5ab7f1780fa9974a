package dev.mpp.chaos.external;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.MySqlServer.PollResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.PrepareSql;
import dev.mpp.node.mysql.sql.Rows;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.mysql.MySQLContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Prepares, promotes and fences a server from the official MySQL image, using Testcontainers. The
 * system property {@code mpp.mysql.image} selects another image. {@code scripts/try-containers.sh}
 * provides an engine and an image.
 */
class MySqlContainerIT {
  private static final int ER_OPTION_PREVENTS_STATEMENT = 1290;
  private static final DockerImageName IMAGE =
      DockerImageName.parse(System.getProperty("mpp.mysql.image", "mysql:8.4"))
          .asCompatibleSubstituteFor("mysql");
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Credentials MANAGER =
      new Credentials("mpp", () -> "manager-password", ConnectionSecurity.unencrypted());

  @Test
  void acceptsWritesOnlyBetweenPromotionAndFence() throws Exception {
    assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "no Docker engine is running");
    try (MySQLContainer mysql = new MySQLContainer(IMAGE)) {
      mysql.withCommand(
          "--gtid-mode=ON",
          "--enforce-gtid-consistency=ON",
          "--plugin-load-add=semisync_source.so",
          "--plugin-load-add=semisync_replica.so");
      mysql.start();
      promoteAndFence(
          new ServerAddress(mysql.getHost(), mysql.getFirstMappedPort()), mysql.getPassword());
    }
  }

  private static void promoteAndFence(ServerAddress address, String rootPassword) throws Exception {
    try (Connection root = connect(address, rootPassword)) {
      Rows.query(root, "CREATE TABLE orders (id INT PRIMARY KEY AUTO_INCREMENT)");
      Rows.query(root, "SET GLOBAL super_read_only = ON");
      Rows.executeVerbatim(root, PrepareSql.of(false, MANAGER, List.of("%")).statements());
    }
    try (MySqlServer server =
        MySqlServers.open(ServerOptions.of(address, "orders", MANAGER, TIMEOUT))) {
      Awaitility.await("MPP polls the server")
          .until(server::poll, PollResult.Answered.class::isInstance);
      assertRejectsWrites(address, rootPassword);

      server.holdDeadManUntil(System.nanoTime() + Duration.ofMinutes(5).toNanos());
      CommandResult promotion =
          server.execute(new ServerCommand.MakeWritable("orders", 1, "site1", false), TIMEOUT);
      assertTrue(promotion.isOk(), promotion.detail());
      insertOrder(address, rootPassword);

      CommandResult fence = server.execute(new ServerCommand.Fence("test", false), TIMEOUT);
      assertEquals(CommandResult.Outcome.FENCED, fence.outcome(), fence.detail());
      assertRejectsWrites(address, rootPassword);
    }
  }

  private static void assertRejectsWrites(ServerAddress address, String rootPassword) {
    SQLException error = assertThrows(SQLException.class, () -> insertOrder(address, rootPassword));
    assertEquals(ER_OPTION_PREVENTS_STATEMENT, error.getErrorCode(), error.getMessage());
  }

  private static void insertOrder(ServerAddress address, String rootPassword) throws SQLException {
    try (Connection root = connect(address, rootPassword)) {
      Rows.query(root, "INSERT INTO orders VALUES ()");
    }
  }

  private static Connection connect(ServerAddress address, String rootPassword)
      throws SQLException {
    return DriverManager.getConnection("jdbc:mysql://" + address + "/test", "root", rootPassword);
  }
}
