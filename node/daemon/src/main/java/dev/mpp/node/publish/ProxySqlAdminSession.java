package dev.mpp.node.publish;

import com.github.shyiko.mysql.binlog.network.Authenticator;
import com.github.shyiko.mysql.binlog.network.ClientCapabilities;
import com.github.shyiko.mysql.binlog.network.protocol.ErrorPacket;
import com.github.shyiko.mysql.binlog.network.protocol.GreetingPacket;
import com.github.shyiko.mysql.binlog.network.protocol.PacketChannel;
import com.github.shyiko.mysql.binlog.network.protocol.ResultSetRowPacket;
import com.github.shyiko.mysql.binlog.network.protocol.command.QueryCommand;
import com.github.shyiko.mysql.binlog.network.protocol.command.SSLRequestCommand;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLSocket;

/**
 * A connection to ProxySQL's admin interface, which speaks the MySQL protocol but runs statements
 * in SQLite. Not thread-safe.
 *
 * <p>Connector/J always reads MySQL system variables when it connects, and the admin interface does
 * not have them. This class therefore uses the protocol classes of mysql-binlog-connector-java,
 * which send no statements of their own.
 */
final class ProxySqlAdminSession {
  private static final byte OK_PACKET = 0;
  private static final byte EOF_PACKET = (byte) 0xFE;
  private static final byte ERROR_PACKET = (byte) 0xFF;
  private static final byte COM_QUIT = 1;

  private final PacketChannel channel;

  /** Work to do in a session. */
  @FunctionalInterface
  interface Work<T> {
    T run(ProxySqlAdminSession session) throws IOException;
  }

  private ProxySqlAdminSession(Socket socket) throws IOException {
    channel = new PacketChannel(socket);
  }

  /** Logs in, does the work and disconnects. */
  static <T> T run(TargetConnector connector, Work<T> work) throws IOException {
    try (Socket socket = connector.connect()) {
      var session = new ProxySqlAdminSession(socket);
      session.logIn(connector, socket);
      T result = work.run(session);
      session.channel.write(() -> new byte[] {COM_QUIT});
      return result;
    }
  }

  private void logIn(TargetConnector connector, Socket socket) throws IOException {
    GreetingPacket greeting = new GreetingPacket(readPacket());
    if (connector.tlsFactory().isPresent()) {
      if ((greeting.getServerCapabilities() & ClientCapabilities.SSL) == 0) {
        throw new IOException("ProxySQL does not offer TLS; set mysql-have_ssl to true");
      }
      SSLRequestCommand request = new SSLRequestCommand();
      request.setCollation(greeting.getServerCollation());
      channel.write(request);
      SSLSocket secured = connector.wrapInTls(socket);
      channel.upgradeToSSL(_ -> secured, null); // The socket verifies the host name itself.
    }
    new Authenticator(
            greeting,
            channel,
            null,
            connector.user().orElseThrow(),
            connector.secret().orElseThrow())
        .authenticate();
    channel.authenticationComplete();
  }

  /**
   * Runs one statement and returns its rows, if any. The library reads at most 250 rows and columns
   * in total, and no NULL values.
   */
  List<List<String>> execute(String statement) throws IOException {
    channel.write(new QueryCommand(statement));
    List<List<String>> rows = new ArrayList<>();
    if (readPacket()[0] != OK_PACKET) {
      readUntilEof(); // The column definitions.
      for (byte[] row : readUntilEof()) {
        rows.add(List.of(new ResultSetRowPacket(row).getValues()));
      }
    }
    return rows;
  }

  private List<byte[]> readUntilEof() throws IOException {
    List<byte[]> packets = new ArrayList<>();
    for (byte[] packet = readPacket(); packet[0] != EOF_PACKET; packet = readPacket()) {
      packets.add(packet);
    }
    return packets;
  }

  private byte[] readPacket() throws IOException {
    byte[] packet = channel.read();
    if (packet[0] == ERROR_PACKET) {
      throw new IOException(
          new ErrorPacket(Arrays.copyOfRange(packet, 1, packet.length)).getErrorMessage());
    }
    return packet;
  }
}
