package dev.mpp.mysqlguard;

import com.mysql.cj.conf.PropertySet;
import com.mysql.cj.log.Log;
import com.mysql.cj.protocol.ServerSession;
import com.mysql.cj.protocol.SocketConnection;
import com.mysql.cj.protocol.StandardSocketFactory;
import java.io.Closeable;
import java.io.IOException;

/**
 * Gives the driver the socket of the current thread's login. The class and its constructor are
 * public because the driver instantiates it by name.
 */
public final class GuardedSocketFactory extends StandardSocketFactory {
  static final ScopedValue<GuardedSocket> CURRENT_SOCKET = ScopedValue.newInstance();

  @Override
  @SuppressWarnings("unchecked") // The driver's signature; it only ever asks for a Socket.
  /**
   * Gives Connector/J the already connected socket of the current login instead of opening a new
   * connection.
   */
  public <T extends Closeable> T connect(
      String hostname, int portNumber, PropertySet properties, int loginTimeout) {
    host = hostname;
    port = portNumber;
    rawSocket = CURRENT_SOCKET.get();
    sslSocket = rawSocket;
    return (T) rawSocket;
  }

  @Override
  public <T extends Closeable> T performTlsHandshake(
      SocketConnection connection, ServerSession session) throws IOException {
    return upgradeToTls();
  }

  @Override
  public <T extends Closeable> T performTlsHandshake(
      SocketConnection connection, ServerSession session, Log log) throws IOException {
    return upgradeToTls();
  }

  @SuppressWarnings("unchecked") // as above
  private <T extends Closeable> T upgradeToTls() throws IOException {
    ((GuardedSocket) rawSocket).startTls(host, port);
    return (T) rawSocket;
  }
}
