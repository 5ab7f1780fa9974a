package dev.mpp.testsupport;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/** A loopback TCP server that sends each client a prefix, and then one text endlessly. */
public final class FloodingServer implements AutoCloseable {
  /** The start of an HTTP response whose body ends only with the connection. */
  public static final String HTTP_BODY = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n";

  /** An HTTP response up to its trailer fields. */
  public static final String HTTP_TRAILERS =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n";

  private final ServerSocket listener = new ServerSocket(0, 200, InetAddress.getLoopbackAddress());

  /**
   * Starts listening. Each character stands for one byte.
   *
   * @param repeated empty to keep the connection open and silent after the prefix
   */
  public FloodingServer(String prefix, String repeated) throws IOException {
    byte[] start = prefix.getBytes(ISO_8859_1);
    byte[] block = repeated.repeat(4096).getBytes(ISO_8859_1);
    Thread.ofVirtual().start(() -> accept(start, block));
  }

  public int port() {
    return listener.getLocalPort();
  }

  private void accept(byte[] start, byte[] block) {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.ofVirtual().start(() -> flood(client, start, block));
      }
    } catch (IOException e) {
      // The server was closed.
    }
  }

  private static void flood(Socket client, byte[] start, byte[] block) {
    try (client) {
      client.getOutputStream().write(start);
      while (block.length > 0) {
        client.getOutputStream().write(block);
      }
      client.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      // The client has disconnected.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
