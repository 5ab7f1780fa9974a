package dev.mpp.node.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mpp.core.model.ServerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A client without privileges that misuses the protocol in ways that no driver allows. */
final class HostileClient implements AutoCloseable {
  /** CLIENT_PROTOCOL_41, CLIENT_SECURE_CONNECTION and CLIENT_PLUGIN_AUTH. */
  private static final int CAPABILITIES = 0x200 | 0x8000 | 0x80000;

  private static final byte[] BINLOG_DUMP = {0x12, 4, 0, 0, 0, 0, 0, 99, 0, 0, 0};
  private static final int OK = 0;
  private static final int AUTH_SWITCH = 0xfe;

  private final Socket socket = new Socket();

  /** Claims the user name and stalls, because the server asks for another authentication method. */
  HostileClient(ServerAddress server, String user) throws IOException {
    socket.setReceiveBufferSize(1024);
    socket.connect(new InetSocketAddress(server.host(), server.port()));
    readPacketType();
    byte[] names = (user + "\0\0sha256_password\0").getBytes(UTF_8);
    ByteBuffer login = ByteBuffer.allocate(32 + names.length).order(ByteOrder.LITTLE_ENDIAN);
    send(1, login.putInt(CAPABILITIES).putInt(1 << 24).put((byte) 45).put(32, names).array());
    expect(AUTH_SWITCH);
  }

  /** Finishes the login to an account without a password, and runs the statement. */
  HostileClient logInAndRun(String statement) throws IOException {
    send(3, new byte[0]);
    expect(OK);
    send(0, ("\3" + statement).getBytes(UTF_8));
    expect(OK);
    return this;
  }

  /**
   * Makes the process list show a binlog dump thread, by repeating {@code COM_BINLOG_DUMP} without
   * reading the errors until the server blocks while sending one.
   */
  void imitateReplica() {
    Thread.startVirtualThread(this::requestBinaryLog);
  }

  /** Starts {@code COM_CHANGE_USER} and never sends the password. */
  void stallChangeOfUser(String user) throws IOException {
    send(0, ("\021" + user + "\0\0\0-\0sha256_password\0").getBytes(UTF_8));
    expect(AUTH_SWITCH);
  }

  private void expect(int packetType) throws IOException {
    int actual = readPacketType();
    if (actual != packetType) {
      throw new IOException("expected packet type " + packetType + ", but got " + actual);
    }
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
