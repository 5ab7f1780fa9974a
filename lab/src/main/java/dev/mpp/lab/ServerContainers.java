package dev.mpp.lab;

import dev.mpp.chaos.process.Family;
import org.testcontainers.containers.JdbcDatabaseContainer;
import org.testcontainers.mariadb.MariaDBContainer;
import org.testcontainers.mysql.MySQLContainer;
import org.testcontainers.utility.DockerImageName;

/**
 * Testcontainers' own ones, for servers in the network of another container: no port of theirs is
 * mapped, the site's address leads to them. Nobody waits for them here, so that all start side by
 * side. They make no database and no account but root's: what one server had and the other had not
 * would keep replication from starting.
 */
final class ServerContainers {
  private ServerContainers() {}

  /**
   * @param url where it will answer
   * @param password of root
   */
  static JdbcDatabaseContainer<?> of(
      Family family, DockerImageName image, String url, String password) {
    JdbcDatabaseContainer<?> container =
        family == Family.MARIADB ? new MariaDb(image, url) : new MySql(image, url);
    container.withExposedPorts();
    container.withUsername("root").withPassword(password).withDatabaseName("");
    return container;
  }

  private static final class MariaDb extends MariaDBContainer {
    private final String url;

    MariaDb(DockerImageName image, String url) {
      super(image);
      this.url = url;
      withConfigurationOverride(null); // the module's own would come after ours
    }

    @Override
    public String getJdbcUrl() {
      return url;
    }

    @Override
    protected void waitUntilContainerStarted() {}
  }

  private static final class MySql extends MySQLContainer {
    private final String url;

    MySql(DockerImageName image, String url) {
      super(image);
      this.url = url;
    }

    @Override
    public String getJdbcUrl() {
      return url;
    }

    @Override
    protected void waitUntilContainerStarted() {}
  }
}
