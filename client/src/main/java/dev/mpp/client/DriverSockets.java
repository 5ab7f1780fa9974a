package dev.mpp.client;

import com.mysql.cj.conf.PropertySet;
import com.mysql.cj.protocol.StandardSocketFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.Driver;
import java.util.Optional;
import java.util.function.Consumer;
import javax.net.SocketFactory;

/**
 * Obtains the TCP socket beneath a JDBC connection through the drivers' {@code socketFactory}
 * option. Thread-safe.
 *
 * <p>Closing that socket wakes a blocked statement without waiting for the server. {@code
 * Connection.abort} can block while it closes TLS, and MariaDB Connector/J implements it with
 * {@code KILL}, which is unsafe for a commit that waits for a semi-sync ACK.
 */
final class DriverSockets {
  private static final ThreadLocal<Consumer<Socket>> LISTENER =
      ThreadLocal.withInitial(() -> socket -> {});

  private DriverSockets() {}

  /** Returns the class name of the driver's factory, or empty if the driver cannot load it. */
  static Optional<String> findFactory(Driver driver, JdbcUrl url) {
    boolean mariaDb = url.isMariaDb() || driver.getClass().getName().startsWith("org.mariadb.");
    try {
      Class<?> factory = mariaDb ? MariaDbFactory.class : MySqlFactory.class;
      Class<?> visible =
          Class.forName(factory.getName(), false, driver.getClass().getClassLoader());
      return visible == factory ? Optional.of(factory.getName()) : Optional.empty();
    } catch (ClassNotFoundException | LinkageError e) {
      return Optional.empty();
    }
  }

  /** Passes the sockets that a driver creates on this thread to the listener. */
  static void startListening(Consumer<Socket> listener) {
    LISTENER.set(listener);
  }

  static void stopListening() {
    LISTENER.remove();
  }

  private static Socket report(Socket socket) {
    LISTENER.get().accept(socket);
    return socket;
  }

  /** Public only because MySQL Connector/J instantiates it. */
  public static final class MySqlFactory extends StandardSocketFactory {
    @Override
    protected Socket createSocket(PropertySet properties) {
      return report(super.createSocket(properties));
    }
  }

  /** Public only because MariaDB Connector/J instantiates it. */
  public static final class MariaDbFactory extends SocketFactory {
    @Override
    public Socket createSocket() {
      return report(new Socket());
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return report(getDefault().createSocket(host, port));
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return report(getDefault().createSocket(host, port));
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort)
        throws IOException {
      return report(getDefault().createSocket(host, port, localHost, localPort));
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort)
        throws IOException {
      return report(getDefault().createSocket(host, port, localHost, localPort));
    }
  }
}
