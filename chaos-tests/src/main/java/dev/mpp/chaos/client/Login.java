package dev.mpp.chaos.client;

import dev.mpp.chaos.process.Io;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * How to log in at a server, with every wait bounded: connecting and each statement.
 *
 * @param socketMillis bound of each answer
 */
public record Login(int port, String user, String password, int connectMillis, int socketMillis) {
  /** The source address by which the demo's relays recognize a client outside both sites. */
  public static final String OUTSIDE_ADDRESS = "127.0.8.1";

  /** The source address of the checker's connections, which the demo's relays never block. */
  public static final String MONITOR_ADDRESS = "127.0.8.2";

  /** The unprivileged account of the application. */
  public static Login app(int port, String password) {
    return new Login(port, "app", password, 500, 900);
  }

  /** The same with more patience. */
  public Login patient(int connect, int socket) {
    return new Login(port, user, password, connect, socket);
  }

  public Connection open(String address) throws SQLException {
    return open(address, MONITOR_ADDRESS);
  }

  /** Connects as an application, which the demo's network faults affect, unlike the checker. */
  Connection openAsApplication(String address) throws SQLException {
    return open(address, OUTSIDE_ADDRESS);
  }

  private Connection open(String address, String loopbackSource) throws SQLException {
    String source = address.startsWith("127.0.") ? "&localSocketAddress=" + loopbackSource : "";
    String options =
        "sslMode=DISABLED&allowPublicKeyRetrieval=true&connectTimeout=%d&socketTimeout=%d"
            .formatted(connectMillis, socketMillis);
    return DriverManager.getConnection(
        "jdbc:mysql://%s:%d/demo?%s".formatted(address, port, options + source), user, password);
  }

  /** Gives a connection up without talking to the server, which may be frozen. */
  public static void abandon(Connection connection) {
    Io.quietly(() -> connection.abort(Runnable::run));
  }

  /** The server answered that it takes no writes now. */
  static boolean refused(SQLException e) {
    return e.getErrorCode() == 1290 || e.getErrorCode() == 1836;
  }
}
