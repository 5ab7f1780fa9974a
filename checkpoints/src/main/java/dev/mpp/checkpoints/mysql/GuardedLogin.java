package dev.mpp.checkpoints.mysql;

import com.mysql.cj.conf.PropertyKey;
import com.mysql.cj.conf.RuntimeProperty;
import com.mysql.cj.jdbc.Driver;
import com.mysql.cj.jdbc.JdbcConnection;
import com.mysql.cj.protocol.a.authentication.AuthenticationKerberosClient;
import com.mysql.cj.protocol.a.authentication.AuthenticationLdapSaslClientPlugin;
import com.mysql.cj.protocol.a.authentication.AuthenticationOciClient;
import com.mysql.cj.protocol.a.authentication.AuthenticationOpenidConnectClient;
import com.mysql.cj.protocol.a.authentication.AuthenticationWebAuthnClient;
import com.mysql.cj.protocol.a.authentication.MysqlClearPasswordPlugin;
import com.mysql.cj.protocol.a.authentication.MysqlOldPasswordPlugin;
import java.io.IOException;
import java.net.Socket;
import java.security.cert.X509Certificate;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;

/**
 * Logs in over a connected socket, at a server that may be anybody: with {@code
 * mysql_native_password}, {@code caching_sha2_password} or {@code sha256_password} and no other
 * plugin, and with a bound on the time and the memory of everything that it answers.
 *
 * @param host and {@code port}: where the socket leads, for messages and the certificate's name
 */
public record GuardedLogin(String host, int port, ServerIdentity identity, Bounds bounds) {

  /** They send the password, a file's content or a signature, or are broken. */
  static final List<Class<?>> DISABLED =
      List.of(
          MysqlClearPasswordPlugin.class,
          MysqlOldPasswordPlugin.class,
          AuthenticationLdapSaslClientPlugin.class,
          AuthenticationKerberosClient.class,
          AuthenticationOciClient.class,
          AuthenticationWebAuthnClient.class,
          AuthenticationOpenidConnectClient.class);

  /** Octets that no statement of ours needs. */
  private static final int ANY_STATEMENT = 65_535;

  /** No account has this name. */
  public static final String NOBODY = "mpp-knocks";

  /**
   * Blocks for the login.
   *
   * @param wire connected, nothing read; the caller closes it when this fails
   * @param user with {@code password} and whatever else the driver is to know
   */
  public Connection open(Socket wire, Properties user) throws SQLException, IOException {
    return open(new GuardedSocket(wire, identity, bounds), user);
  }

  /**
   * What the server shows to anybody, before somebody logs in: its certificate, and nothing of ours
   * is told. An account that does not exist knocks, because a server counts connections that are
   * given up, and blocks their host in the end.
   *
   * @param wire as for {@link #open}; the caller closes it in any case
   * @return empty when the server has no TLS
   */
  public static Optional<X509Certificate> look(Socket wire, String host, int port, Bounds bounds)
      throws SQLException, IOException {
    return Optional.ofNullable(
        knock(wire, new GuardedLogin(host, port, new ServerIdentity.Anybody(false, ""), bounds))
            .certificate());
  }

  private static GuardedSocket knock(Socket wire, GuardedLogin login)
      throws SQLException, IOException {
    GuardedSocket socket = new GuardedSocket(wire, login.identity, login.bounds);
    Properties nobody = new Properties();
    nobody.setProperty("user", NOBODY);
    nobody.setProperty("password", "");
    try {
      login.open(socket, nobody).close();
    } catch (SQLException e) {
      if (socket.certificate() == null && e.getErrorCode() == 0) {
        throw e;
      }
    }
    return socket;
  }

  private Connection open(GuardedSocket socket, Properties user) throws SQLException, IOException {
    boolean open = false;
    try {
      Connection connection =
          ScopedValue.where(GuardedSockets.CONNECTED, socket)
              .call(() -> new Driver().connect(url(), properties(user)));
      if (connection == null) {
        throw new IOException("the driver refused the address");
      }
      socket.loggedIn();
      anyStatement(connection);
      open = true;
      return connection;
    } finally {
      if (!open) {
        socket.close();
      }
    }
  }

  /**
   * The driver sends no statement longer than the server's {@code max_allowed_packet}, which may be
   * 1,024 octets. The server itself looks at that only when a statement does not fit into its
   * buffer ({@code net_buffer_length}, 16 KiB): no fence is to fail for it.
   */
  private static void anyStatement(Connection connection) throws SQLException {
    RuntimeProperty<Integer> longest =
        connection
            .unwrap(JdbcConnection.class)
            .getPropertySet()
            .getIntegerProperty(PropertyKey.maxAllowedPacket);
    if (longest.getValue() < ANY_STATEMENT) {
      longest.setValue(ANY_STATEMENT);
    }
  }

  private String url() {
    return "jdbc:mysql://" + (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port + "/";
  }

  private Properties properties(Properties user) {
    Properties p = new Properties();
    p.putAll(user);
    p.setProperty("socketFactory", GuardedSockets.class.getName());
    p.setProperty(
        "sslMode",
        switch (identity) {
          case ServerIdentity.Plain _ -> "DISABLED";
          case ServerIdentity.Anybody(boolean encrypted, _) -> encrypted ? "REQUIRED" : "PREFERRED";
          case ServerIdentity.Remembered _, ServerIdentity.Signed _ -> "REQUIRED";
        });
    p.setProperty(
        "authenticationPlugins", Challenge.class.getName() + "," + WholePassword.class.getName());
    p.setProperty(
        "disabledAuthenticationPlugins",
        DISABLED.stream().map(Class::getName).collect(Collectors.joining(",")));
    p.setProperty("allowLoadLocalInfile", "false");
    p.setProperty("allowUrlInLocalInfile", "false");
    p.setProperty("autoDeserialize", "false");
    // The socket buffers what it reads.
    p.setProperty("useReadAheadInput", "false");
    p.setProperty("useUnbufferedInput", "true");
    // Compressed, a server could send much more than it does.
    p.setProperty("useCompression", "false");
    p.setProperty("useServerPrepStmts", "false");
    p.setProperty("characterEncoding", "UTF-8");
    p.setProperty("detectCustomCollations", "false");
    p.setProperty("paranoid", "true");
    p.setProperty("logger", "Slf4JLogger");
    return p;
  }
}
