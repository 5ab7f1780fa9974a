package dev.mpp.node.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A session without privileges that the process list shows as a binlog dump thread. It repeats
 * {@code COM_BINLOG_DUMP} without reading the errors, until the server blocks while sending one.
 */
final class ImitatedReplica implements AutoCloseable {
  /** CLIENT_PROTOCOL_41, CLIENT_SECURE_CONNECTION and CLIENT_PLUGIN_AUTH. */
  private static final int CAPABILITIES = 0x200 | 0x8000 | 0x80000;

  private static final byte[] BINLOG_DUMP = {0x12, 4, 0, 0, 0, 0, 0, 99, 0, 0, 0};
  private static final int AUTH_SWITCH = 0xfe;

  private final Socket socket = new Socket();

  /** Logs in to an account without a password, runs the statement and starts the imitation. */
  ImitatedReplica(ServerAddress server, String user, String statement) throws IOException {
    socket.setReceiveBufferSize(1024);
    socket.connect(new InetSocketAddress(server.host(), server.port()));
    readPacketType();
    byte[] names = (user + "\0\0mysql_native_password\0").getBytes(UTF_8);
    ByteBuffer login = ByteBuffer.allocate(32 + names.length).order(ByteOrder.LITTLE_ENDIAN);
    send(1, login.putInt(CAPABILITIES).putInt(1 << 24).put((byte) 45).put(32, names).array());
    int response = readPacketType();
    if (response == AUTH_SWITCH) {
      send(3, new byte[0]);
      response = readPacketType();
    }
    send(0, ("\3" + statement).getBytes(UTF_8));
    if (response != 0 || readPacketType() != 0) {
      throw new IOException("the login or the statement failed");
    }
    Thread.startVirtualThread(this::requestBinaryLog);
  }

  private void requestBinaryLog() {
    try {
      while (true) {
        send(0, BINLOG_DUMP);
      }
    } catch (IOException e) {
      // Killed or closed.
    }
  }

  private void send(int sequence, byte[] payload) throws IOException {
    ByteBuffer packet = ByteBuffer.allocate(4 + payload.length).order(ByteOrder.LITTLE_ENDIAN);
    socket
        .getOutputStream()
        .write(packet.putInt(sequence << 24 | payload.length).put(payload).array());
  }

  private int readPacketType() throws IOException {
    byte[] header = socket.getInputStream().readNBytes(4);
    int length = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getInt() & 0xffffff;
    return socket.getInputStream().readNBytes(length)[0] & 0xff;
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
