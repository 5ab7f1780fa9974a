package dev.mpp.node.mysql;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** Sends short statements over MySQL's X Protocol, for an account without a password. */
final class XProtocolClient implements AutoCloseable {
  private static final int AUTHENTICATE_START = 4;
  private static final int STATEMENT_EXECUTE = 12;
  private static final int ERROR = 1;
  private static final int AUTHENTICATE_OK = 4;

  private final SocketChannel channel;

  XProtocolClient(Path socket, String user) throws IOException {
    channel = SocketChannel.open(UnixDomainSocketAddress.of(socket));
    write(AUTHENTICATE_START, "PLAIN", "\0" + user + "\0");
    var input = new DataInputStream(Channels.newInputStream(channel));
    byte[] message;
    do {
      message = input.readNBytes(Integer.reverseBytes(input.readInt()));
      if (message[0] == ERROR) {
        throw new IOException(new String(message, US_ASCII));
      }
    } while (message[0] != AUTHENTICATE_OK);
  }

  /** Sends a statement without waiting for its result. */
  void send(String sql) throws IOException {
    write(STATEMENT_EXECUTE, sql);
  }

  /** Writes a protobuf message whose fields, numbered from 1, are each shorter than 128 bytes. */
  private void write(int type, String... fields) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(512).order(ByteOrder.LITTLE_ENDIAN);
    frame.putInt(0).put((byte) type);
    for (int i = 0; i < fields.length; i++) {
      byte[] value = fields[i].getBytes(US_ASCII);
      frame.put((byte) (((i + 1) << 3) | 2)).put((byte) value.length).put(value);
    }
    channel.write(frame.putInt(0, frame.position() - Integer.BYTES).flip());
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
