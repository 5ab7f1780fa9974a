package dev.mpp.node.notify;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.net.DefaultSocketFactory;

/**
 * Creates unconnected sockets that fail once the peer has sent more than a limit, including TLS
 * records. The SMTP client would otherwise collect a reply of any length. Thread-safe.
 */
final class LimitedSocketFactory extends DefaultSocketFactory {
  private static final int MAX_BYTES = 128 << 10;

  @Override
  public Socket createSocket() {
    return new LimitedSocket();
  }

  private static final class LimitedSocket extends Socket {
    private final AtomicLong receivedBytes = new AtomicLong();

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read() throws IOException {
          count(1);
          return in.read();
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          int bytes = in.read(buffer, offset, length);
          count(Math.max(0, bytes));
          return bytes;
        }
      };
    }

    private void count(int bytes) throws IOException {
      if (receivedBytes.addAndGet(bytes) > MAX_BYTES) {
        throw new IOException(
            "the server sent more than "
                + (MAX_BYTES >> 10)
                + " KB; check the host and port in mpp.yml");
      }
    }
  }
}
