package dev.mpp.mysqlguard;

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
 * Logs in to a potentially untrusted server over a connected socket. Only {@code
 * mysql_native_password}, {@code caching_sha2_password} and {@code sha256_password} are allowed,
 * and all responses have time and memory limits.
 *
 * @param host the socket's target, for messages and host name verification
 */
public record GuardedLogin(
    String host, int port, ServerVerification identity, ResponseLimits limits) {

  /** These plugins disclose the password, a file's content or a signature, or are broken. */
  static final List<Class<?>> DISABLED_PLUGINS =
      List.of(
          MysqlClearPasswordPlugin.class,
          MysqlOldPasswordPlugin.class,
          AuthenticationLdapSaslClientPlugin.class,
          AuthenticationKerberosClient.class,
          AuthenticationOciClient.class,
          AuthenticationWebAuthnClient.class,
          AuthenticationOpenidConnectClient.class);

  /** Larger than any statement that MPP sends. */
  private static final int MIN_ALLOWED_PACKET_BYTES = 65_535;

  /** No account has this name. */
  public static final String DUMMY_USER = "mpp-knocks";

  /**
   * Logs in, blocking until done.
   *
   * @param rawSocket a connected socket from which nothing was read; the caller closes it on
   *     failure
   * @param loginProperties {@code user}, {@code password} and any other driver properties
   */
  public Connection open(Socket rawSocket, Properties loginProperties)
      throws SQLException, IOException {
    return open(new GuardedSocket(rawSocket, identity, limits), loginProperties);
  }

  /**
   * Fetches the server's certificate without disclosing credentials. Completes the handshake with a
   * nonexistent account, because servers block hosts after too many aborted connections.
   *
   * @param rawSocket as for {@link #open}; the caller always closes it
   * @return empty if the server has no TLS
   */
  public static Optional<X509Certificate> fetchCertificate(
      Socket rawSocket, String host, int port, ResponseLimits limits)
      throws SQLException, IOException {
    return Optional.ofNullable(
        attemptDummyLogin(
                rawSocket,
                new GuardedLogin(host, port, new ServerVerification.Unverified(false, ""), limits))
            .certificate());
  }

  private static GuardedSocket attemptDummyLogin(Socket rawSocket, GuardedLogin login)
      throws SQLException, IOException {
    GuardedSocket socket = new GuardedSocket(rawSocket, login.identity, login.limits);
    Properties dummyAccount = new Properties();
    dummyAccount.setProperty("user", DUMMY_USER);
    dummyAccount.setProperty("password", "");
    try {
      login.open(socket, dummyAccount).close();
    } catch (SQLException e) {
      if (socket.certificate() == null && e.getErrorCode() == 0) {
        throw e;
      }
    }
    return socket;
  }

  /**
   * Logs in with Connector/J over the already connected socket, and closes the socket on failure.
   */
  private Connection open(GuardedSocket socket, Properties loginProperties)
      throws SQLException, IOException {
    boolean succeeded = false;
    try {
      Connection connection =
          ScopedValue.where(GuardedSocketFactory.CURRENT_SOCKET, socket)
              .call(() -> new Driver().connect(url(), hardenedProperties(loginProperties)));
      if (connection == null) {
        throw new IOException("the driver refused the address");
      }
      socket.onLoginComplete();
      raiseClientPacketLimit(connection);
      succeeded = true;
      return connection;
    } finally {
      if (!succeeded) {
        socket.close();
      }
    }
  }

  /**
   * Keeps a small {@code max_allowed_packet}, which can be as low as 1,024 bytes, from making a
   * fence fail. The driver enforces that limit on every statement, whereas the server checks it
   * only for statements that exceed {@code net_buffer_length} (16 KiB).
   */
  private static void raiseClientPacketLimit(Connection connection) throws SQLException {
    RuntimeProperty<Integer> maxAllowedPacket =
        connection
            .unwrap(JdbcConnection.class)
            .getPropertySet()
            .getIntegerProperty(PropertyKey.maxAllowedPacket);
    if (maxAllowedPacket.getValue() < MIN_ALLOWED_PACKET_BYTES) {
      maxAllowedPacket.setValue(MIN_ALLOWED_PACKET_BYTES);
    }
  }

  private String url() {
    return "jdbc:mysql://" + (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port + "/";
  }

  private Properties hardenedProperties(Properties loginProperties) {
    Properties p = new Properties();
    p.putAll(loginProperties);
    p.setProperty("socketFactory", GuardedSocketFactory.class.getName());
    p.setProperty(
        "sslMode",
        switch (identity) {
          case ServerVerification.Plain _ -> "DISABLED";
          case ServerVerification.Unverified(boolean encrypted, _) ->
              encrypted ? "REQUIRED" : "PREFERRED";
          case ServerVerification.Pinned _, ServerVerification.CaSigned _ -> "REQUIRED";
        });
    p.setProperty(
        "authenticationPlugins",
        GuardedCachingSha2Plugin.class.getName() + "," + GuardedSha256Plugin.class.getName());
    p.setProperty(
        "disabledAuthenticationPlugins",
        DISABLED_PLUGINS.stream().map(Class::getName).collect(Collectors.joining(",")));
    p.setProperty("allowLoadLocalInfile", "false");
    p.setProperty("allowUrlInLocalInfile", "false");
    p.setProperty("autoDeserialize", "false");
    // The socket buffers what it reads.
    p.setProperty("useReadAheadInput", "false");
    p.setProperty("useUnbufferedInput", "true");
    // Compressed data could expand far beyond the size limits.
    p.setProperty("useCompression", "false");
    p.setProperty("useServerPrepStmts", "false");
    p.setProperty("characterEncoding", "UTF-8");
    p.setProperty("detectCustomCollations", "false");
    p.setProperty("paranoid", "true");
    p.setProperty("logger", "Slf4JLogger");
    return p;
  }
}
