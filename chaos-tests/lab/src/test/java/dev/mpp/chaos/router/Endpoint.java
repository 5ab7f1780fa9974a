package dev.mpp.chaos.router;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Map;

/** A port of a server or router, and the password of the account {@code app}. */
record Endpoint(String host, int port, String password) {
  /** The JDBC drivers. */
  enum Driver {
    MYSQL("mysql", "sslMode=DISABLED", "sslMode=REQUIRED"),
    MARIADB("mariadb", "sslMode=disable", "sslMode=trust");

    private final String scheme;
    private final String plainOption;
    private final String tlsOption;

    Driver(String scheme, String plainOption, String tlsOption) {
      this.scheme = scheme;
      this.plainOption = plainOption;
      this.tlsOption = tlsOption;
    }
  }

  /** Connects in plain text with Connector/J. */
  Connection connect() throws SQLException {
    return connect(Driver.MYSQL, false, "");
  }

  /**
   * Connects to the database {@code demo}. No timeout ends a wait for the login or for a response.
   *
   * @param options further URL parameters
   */
  Connection connect(Driver driver, boolean tls, String options) throws SQLException {
    String url =
        "jdbc:%s://%s:%d/demo?allowPublicKeyRetrieval=true&connectTimeout=0&%s&%s"
            .formatted(
                driver.scheme, host, port, tls ? driver.tlsOption : driver.plainOption, options);
    return DriverManager.getConnection(url, "app", password);
  }

  /** Returns the variable from which client programs read the password. */
  Map<String, String> environment() {
    return Map.of("MYSQL_PWD", password);
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
