package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * Imitates the admin interface of ProxySQL 2.7, for which the supported distributions have no
 * package. Like ProxySQL, it speaks the MySQL protocol and runs statements in SQLite, so it rejects
 * a driver's usual set-up queries. It routes no traffic. Its monitor runs on request and, like the
 * real one, changes only {@code runtime_mysql_servers}.
 */
final class ProxySqlStandIn implements AutoCloseable {
  static final String PASSWORD = "admin-password";
  static final String LOAD = "LOAD MYSQL SERVERS TO RUNTIME";
  private static final String SCRAMBLE = "0123456789abcdefghij";
  private static final String OK = "\0\0\0\2\0\0\0";
  private static final String EOF = "\376\0\0\2\0";
  private static final int LOGIN_HEADER_BYTES = 32;
  private static final String SERVER_COLUMNS =
      """
      (hostgroup_id INT NOT NULL, hostname VARCHAR NOT NULL, port INT DEFAULT 3306,
       gtid_port INT DEFAULT 0, status VARCHAR DEFAULT 'ONLINE', weight INT DEFAULT 1,
       compression INT DEFAULT 0, max_connections INT DEFAULT 1000, max_replication_lag INT DEFAULT 0,
       use_ssl INT DEFAULT 0, max_latency_ms INT DEFAULT 0, comment VARCHAR NOT NULL DEFAULT '',
       PRIMARY KEY (hostgroup_id, hostname, port))
      """;

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final Connection database = DriverManager.getConnection("jdbc:sqlite::memory:");
  private volatile Optional<SSLContext> tls = Optional.empty();

  ProxySqlStandIn() throws IOException, SQLException {
    execute("CREATE TABLE mysql_servers " + SERVER_COLUMNS);
    execute("CREATE TABLE runtime_mysql_servers " + SERVER_COLUMNS);
    execute("CREATE TABLE stats_mysql_connection_pool (hostgroup INT, ConnUsed INT)");
    execute(
        "CREATE TABLE runtime_mysql_replication_hostgroups (writer_hostgroup, reader_hostgroup)");
    execute("CREATE TABLE runtime_mysql_hostgroup_attributes (hostgroup_id, hostgroup_settings)");
    execute(
        "CREATE TABLE runtime_mysql_query_rules (rule_id, destination_hostgroup, retries, timeout)");
    execute("CREATE TABLE mysql_server_ping_log (hostname, port, time_start_us, ping_error)");
    execute("CREATE TABLE runtime_global_variables (variable_name PRIMARY KEY, variable_value)");
    setVariable("mysql-query_retries_on_failure", "1");
    setVariable("mysql-kill_backend_connection_when_disconnect", "true");
    setVariable("mysql-default_query_timeout", "86400000");
    setVariable("mysql-monitor_slave_lag_when_null", "60");
    setVariable("mysql-server_version", "8.0.11");
    Thread.startVirtualThread(this::accept);
  }

  void setVariable(String name, String value) throws SQLException {
    execute("REPLACE INTO runtime_global_variables VALUES ('%s', '%s')".formatted(name, value));
  }

  /** Imitates a ping. A failure shuns the server, but a success does not end the shun. */
  void ping(String host, boolean answers) throws SQLException {
    execute(
        "INSERT INTO mysql_server_ping_log SELECT '%s', 3306, COUNT(*), %s FROM mysql_server_ping_log"
            .formatted(host, answers ? "NULL" : "'timeout'"));
    if (!answers) {
      shun(host, "1");
    }
  }

  /** Imitates the lag check of a server whose replication channel is stopped. */
  void checkStoppedChannel(String host) throws SQLException {
    shun(host, "max_replication_lag BETWEEN 1 AND 59");
  }

  private void shun(String host, String condition) throws SQLException {
    execute(
        "UPDATE runtime_mysql_servers SET status = 'SHUNNED' WHERE status = 'ONLINE' AND hostname = '%s' AND %s"
            .formatted(host, condition));
  }

  /** Imitates the {@code read_only} check, which moves servers within replication hostgroups. */
  void checkReadOnly(String host, boolean readOnly) throws SQLException {
    execute(
        """
        UPDATE OR REPLACE runtime_mysql_servers SET hostgroup_id = %s
          FROM runtime_mysql_replication_hostgroups WHERE hostgroup_id = %s AND hostname = '%s'
        """
            .formatted(
                readOnly ? "reader_hostgroup" : "writer_hostgroup",
                readOnly ? "writer_hostgroup" : "reader_hostgroup",
                host));
  }

  int port() {
    return listener.getLocalPort();
  }

  void enableTls(SSLContext context) {
    tls = Optional.of(context);
  }

  /** Returns the column names followed by the rows, or an empty list for an update. */
  synchronized List<List<String>> execute(String sql) throws SQLException {
    if (sql.equals(LOAD)) {
      execute("DELETE FROM runtime_mysql_servers");
      return execute(
          "INSERT INTO runtime_mysql_servers SELECT * FROM mysql_servers WHERE status <> 'OFFLINE_HARD'");
    }
    List<List<String>> table = new ArrayList<>();
    try (Statement statement = database.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet result = statement.getResultSet();
        do {
          List<String> row = new ArrayList<>();
          for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
            row.add(table.isEmpty() ? result.getMetaData().getColumnLabel(i) : result.getString(i));
          }
          table.add(row);
        } while (result.next());
      }
    }
    return table;
  }

  private void accept() {
    try (Socket socket = listener.accept()) {
      Thread.startVirtualThread(this::accept);
      socket.setTcpNoDelay(true);
      new Session(socket).serve();
    } catch (IOException | GeneralSecurityException e) {
      // The client has left, or the test is over.
    }
  }

  @Override
  public void close() throws IOException, SQLException {
    listener.close();
    database.close();
  }

  /** One connection. Packets are ISO 8859-1 strings, with one character per byte. */
  private final class Session {
    private Socket socket;
    private int sequence;

    Session(Socket socket) {
      this.socket = socket;
    }

    void serve() throws IOException, GeneralSecurityException {
      String capabilities = tls.isPresent() ? "\0\212" : "\0\202";
      send(
          "\n8.0.11\0\1\0\0\0"
              + SCRAMBLE.substring(0, 8)
              + "\0"
              + capabilities
              + "!\2\0\10\0\25"
              + "\0".repeat(10)
              + SCRAMBLE.substring(8)
              + "\0mysql_native_password\0");
      String login = receive();
      if (login.length() == LOGIN_HEADER_BYTES) {
        SSLSocket secured =
            (SSLSocket) tls.orElseThrow().getSocketFactory().createSocket(socket, null, true);
        secured.setNeedClientAuth(true);
        socket = secured;
        login = receive();
      }
      if (!login.startsWith("mpp\0" + withLength(expectedProof()), LOGIN_HEADER_BYTES)) {
        sendError("ProxySQL Error: Access denied");
        return;
      }
      send(OK);
      for (String command = receive(); command.startsWith("\3"); command = receive()) {
        try {
          sendResult(execute(command.substring(1)));
        } catch (SQLException e) {
          sendError("ProxySQL Admin Error: " + e.getMessage());
        }
      }
    }

    private static String expectedProof() throws GeneralSecurityException {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      byte[] hash = sha1.digest(PASSWORD.getBytes(UTF_8));
      byte[] doubleHash = sha1.digest(hash);
      sha1.update(SCRAMBLE.getBytes(UTF_8));
      byte[] proof = sha1.digest(doubleHash);
      for (int i = 0; i < proof.length; i++) {
        proof[i] ^= hash[i];
      }
      return new String(proof, StandardCharsets.ISO_8859_1);
    }

    private void sendResult(List<List<String>> table) throws IOException {
      if (table.isEmpty()) {
        send(OK);
        return;
      }
      send(Character.toString(table.getFirst().size()));
      for (String column : table.getFirst()) {
        send("\3def\0\0\0" + withLength(column) + "\0\14!\0\17\0\0\0\375\1\0\0\0\0");
      }
      send(EOF);
      for (List<String> row : table.subList(1, table.size())) {
        send(row.stream().map(Session::withLength).collect(Collectors.joining()));
      }
      send(EOF);
    }

    private static String withLength(String value) {
      return Character.toString(value.length()) + value;
    }

    private void sendError(String message) throws IOException {
      send("\377\25\4#28000" + message);
    }

    private void send(String packet) throws IOException {
      ByteBuffer bytes = ByteBuffer.allocate(4 + packet.length()).order(ByteOrder.LITTLE_ENDIAN);
      bytes
          .putInt(packet.length() | (sequence++ << 24))
          .put(packet.getBytes(StandardCharsets.ISO_8859_1));
      socket.getOutputStream().write(bytes.array());
    }

    private String receive() throws IOException {
      var in = new DataInputStream(socket.getInputStream());
      int header = Integer.reverseBytes(in.readInt());
      sequence = (header >>> 24) + 1;
      return new String(in.readNBytes(header & 0xFFFFFF), StandardCharsets.ISO_8859_1);
    }
  }
}
