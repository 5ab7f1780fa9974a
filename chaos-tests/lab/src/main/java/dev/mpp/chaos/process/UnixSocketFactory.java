package dev.mpp.chaos.process;

import com.mysql.cj.conf.PropertyKey;
import com.mysql.cj.conf.PropertySet;
import com.mysql.cj.protocol.ServerSession;
import com.mysql.cj.protocol.SocketConnection;
import com.mysql.cj.protocol.SocketFactory;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;

/**
 * Connects the JDBC driver to the Unix socket in the {@code path} property, so that administrative
 * sessions survive network faults.
 */
public final class UnixSocketFactory implements SocketFactory {
  private static final class UnixSocket extends Socket {
    private final SocketChannel channel;

    UnixSocket(SocketChannel channel) {
      this.channel = channel;
    }

    @Override
    public InputStream getInputStream() {
      return Channels.newInputStream(channel);
    }

    @Override
    public OutputStream getOutputStream() {
      return Channels.newOutputStream(channel);
    }

    @Override
    public void setSoTimeout(int millis) {}

    /** The driver wants to know whether the other end is on this machine. */
    @Override
    public SocketAddress getRemoteSocketAddress() {
      return new InetSocketAddress(InetAddress.getLoopbackAddress(), 3306);
    }

    @Override
    public boolean isClosed() {
      return !channel.isOpen();
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  @Override
  @SuppressWarnings("unchecked")
  public <T extends Closeable> T connect(String host, int port, PropertySet properties, int timeout)
      throws IOException {
    String path = properties.getStringProperty(PropertyKey.PATH).getValue();
    return (T) new UnixSocket(SocketChannel.open(UnixDomainSocketAddress.of(path)));
  }

  @Override
  public <T extends Closeable> T performTlsHandshake(SocketConnection socket, ServerSession server)
      throws IOException {
    throw new IOException("TLS is not supported on Unix sockets");
  }
}
