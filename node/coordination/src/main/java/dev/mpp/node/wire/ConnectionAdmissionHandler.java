package dev.mpp.node.wire;

import dev.mpp.tls.SiteTls;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSession;

/**
 * A Netty handler on a listening socket that applies a {@link ConnectionLimit} before any other
 * processing. It never refuses a client, but pauses accepting while too many evicted connections
 * are still closing.
 */
public abstract class ConnectionAdmissionHandler extends ChannelInboundHandlerAdapter {
  private final ConnectionLimit<Channel> limit = ConnectionLimit.forUnauthenticatedClients();

  /** Sets up an accepted connection before it is registered with an event loop. */
  protected abstract void onAccepted(Channel listener, Channel connection) throws Exception;

  /** Returns the number of open connections that count toward the limit. */
  public final int countedConnections() {
    return limit.size();
  }

  /** Exempts an authenticated connection from the limit. */
  protected final void markAuthenticated(Channel connection) {
    limit.release(connection);
  }

  @Override
  public final void channelRead(ChannelHandlerContext context, Object accepted) throws Exception {
    if (accepted instanceof Channel connection) {
      Channel listener = context.channel();
      limit
          .admit(connection, remoteHost(connection))
          .ifPresent(ConnectionAdmissionHandler::closeImmediately);
      if (limit.shouldPauseAccepting()) {
        listener.config().setAutoRead(false);
        resumeAcceptingIfPossible(
            listener); // The last evicted connection may have closed in the meantime.
      }
      var unused = connection.closeFuture().addListener(closed -> limit.release(connection));
      unused = connection.closeFuture().addListener(closed -> resumeAcceptingIfPossible(listener));
      onAccepted(listener, connection);
    }
    context.fireChannelRead(accepted);
  }

  /**
   * Revalidates the peer certificate periodically and closes the connection once it is no longer
   * accepted.
   */
  protected static void scheduleCertificateRecheck(
      Channel connection, SSLSession session, SiteTls site, Runnable beforeClose) {
    Runnable check =
        () -> {
          if (!site.isStillTrusted(session)) {
            beforeClose.run();
            closeImmediately(connection);
          }
        };
    check.run(); // A resumed TLS session bypasses the trust manager.
    long intervalSeconds = SiteTls.RECHECK_SECONDS;
    var scheduledCheck =
        connection
            .eventLoop()
            .scheduleAtFixedRate(check, intervalSeconds, intervalSeconds, TimeUnit.SECONDS);
    var unused = connection.closeFuture().addListener(closed -> scheduledCheck.cancel(false));
  }

  private void resumeAcceptingIfPossible(Channel listener) {
    if (!listener.config().isAutoRead() && !limit.shouldPauseAccepting()) {
      listener.config().setAutoRead(true);
    }
  }

  /**
   * Closes the socket directly. A normal close would wait for the client's calls and the TLS
   * shutdown.
   */
  protected static void closeImmediately(Channel connection) {
    ChannelHandlerContext first = connection.pipeline().firstContext();
    var unused = first == null ? connection.close() : first.close();
  }

  protected static String remoteHost(Channel connection) {
    SocketAddress remote = connection.remoteAddress();
    return remote instanceof InetSocketAddress inet
        ? inet.getAddress().getHostAddress()
        : "unknown";
  }
}
