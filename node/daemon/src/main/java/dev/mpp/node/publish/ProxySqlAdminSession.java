package dev.mpp.node.publish;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.shyiko.mysql.binlog.io.ByteArrayInputStream;
import com.github.shyiko.mysql.binlog.network.Authenticator;
import com.github.shyiko.mysql.binlog.network.ClientCapabilities;
import com.github.shyiko.mysql.binlog.network.protocol.ErrorPacket;
import com.github.shyiko.mysql.binlog.network.protocol.GreetingPacket;
import com.github.shyiko.mysql.binlog.network.protocol.PacketChannel;
import com.github.shyiko.mysql.binlog.network.protocol.command.Command;
import com.github.shyiko.mysql.binlog.network.protocol.command.QueryCommand;
import com.github.shyiko.mysql.binlog.network.protocol.command.SSLRequestCommand;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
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
  private static final int MAX_LOGIN_PACKETS = 16;

  private final PacketChannel channel;

  /** Work to do in a session. */
  @FunctionalInterface
  interface Work<T> {
    T run(ProxySqlAdminSession session) throws IOException;
  }

  private ProxySqlAdminSession(Socket socket) throws IOException {
    channel = new BoundedChannel(socket);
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
    if (connector.tlsContext().isPresent()) {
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

  /** Runs one statement and returns its rows, if any. NULL values are not supported. */
  List<List<String>> execute(String statement) throws IOException {
    channel.write(new QueryCommand(statement));
    List<List<String>> rows = new ArrayList<>();
    if (readPacket()[0] != OK_PACKET) {
      readUntilEof(); // The column definitions.
      for (byte[] row : readUntilEof()) {
        rows.add(parseRow(row));
      }
    }
    return rows;
  }

  private static List<String> parseRow(byte[] row) throws IOException {
    List<String> values = new ArrayList<>();
    try (var in = new ByteArrayInputStream(row)) {
      while (in.available() > 0) {
        ResponseBudget.reserve(ResponseBudget.ELEMENT_BYTES);
        int length = in.readPackedInteger();
        if (length < 0 || length > in.available()) {
          throw new IOException("a value is shorter than its declared length");
        }
        values.add(new String(in.read(length), UTF_8));
      }
    }
    return values;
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

  /** Frames packets itself, because the library allocates whatever length a packet declares. */
  private static final class BoundedChannel extends PacketChannel {
    private int nextSequence;
    private boolean loggedIn;

    BoundedChannel(Socket socket) throws IOException {
      super(socket);
    }

    @Override
    public void authenticationComplete() {
      loggedIn = true;
    }

    @Override
    public byte[] read() throws IOException {
      int length = getInputStream().readInteger(3);
      if (getInputStream().read() != (nextSequence++ & 0xff)) {
        throw new IOException(
            "packets are out of sequence; check that this is ProxySQL's admin port");
      }
      if (!loggedIn && nextSequence > MAX_LOGIN_PACKETS) {
        throw new IOException("the login does not end; check that this is ProxySQL's admin port");
      }
      ResponseBudget.reserve((long) ResponseBudget.ELEMENT_BYTES + length);
      return getInputStream().read(length);
    }

    @Override
    public void write(Command command) throws IOException {
      if (loggedIn) {
        nextSequence = 0;
      }
      byte[] payload = command.toByteArray();
      int header = payload.length | (nextSequence++ << 24);
      ByteBuffer packet = ByteBuffer.allocate(4 + payload.length).order(ByteOrder.LITTLE_ENDIAN);
      getOutputStream().write(packet.putInt(header).put(payload).array());
      getOutputStream().flush();
    }
  }
}
