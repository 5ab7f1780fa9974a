package dev.mpp.node.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mpp.tls.Identity;
import dev.mpp.tls.Refusal;
import dev.mpp.tls.Rejections;
import dev.mpp.tls.SiteTls;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Sits on a listening socket, bounds the connections of those who have not shown a certificate, and
 * tells of handshakes that failed: gRPC drops such connections without a word to its services. A
 * connection that sends nothing is nobody's attempt.
 */
final class HandshakeWatch extends Newcomers {
  private final String endpoint;
  private final Rejections rejections;
  private final ConnectionLimit<Channel> sites = ConnectionLimit.ofSites();
  private final @Nullable SiteTls site;

  private HandshakeWatch(String endpoint, Rejections rejections, @Nullable SiteTls site) {
    this.endpoint = endpoint;
    this.rejections = rejections;
    this.site = site;
  }

  /**
   * @param site absent without TLS
   */
  static NioServerSocketChannel listening(
      String endpoint, Rejections rejections, @Nullable SiteTls site) {
    NioServerSocketChannel channel = new NioServerSocketChannel();
    channel.pipeline().addLast(new HandshakeWatch(endpoint, rejections, site));
    return channel;
  }

  private void shaken(Channel connection, SslHandler tls, @Nullable Throwable failure) {
    String from = address(connection);
    if (failure != null) {
      rejections.rejected(endpoint, from, Refusal.atDoor(failure));
      return;
    }
    SSLSession session = tls.engine().getSession();
    known(connection);
    bound(connection, session);
    if (site != null) {
      recheck(
          connection, session, site, () -> rejections.rejected(endpoint, from, SiteTls.WITHDRAWN));
    }
  }

  /** A site's certificate is good for a few of them; people's are not counted. */
  private void bound(Channel connection, SSLSession session) {
    try {
      Identity shown = SiteTls.peer(session);
      if (shown.role() == Identity.Role.SITE) {
        sites.admit(connection, shown.name()).ifPresent(Newcomers::hangUp);
        var unused = connection.closeFuture().addListener(closed -> sites.forget(connection));
      }
    } catch (SSLPeerUnverifiedException e) {
      hangUp(connection);
    }
  }

  @Override
  protected void accepted(Channel listener, Channel connection) {
    connection.pipeline().addFirst(new FirstBytes());
  }

  /** gRPC installs its handlers after the accept; by the first bytes they are there. */
  private final class FirstBytes extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls != null) {
        Channel connection = context.channel();
        var unused =
            tls.handshakeFuture().addListener(done -> shaken(connection, tls, done.cause()));
      } else if (bytes instanceof ByteBuf text
          && text.isReadable(3)
          && text.toString(text.readerIndex(), 3, US_ASCII).equals("PRI")) {
        // Without TLS nobody can show more than that he speaks HTTP/2: peers must not be hung up
        // on.
        known(context.channel());
      }
      context.pipeline().remove(this);
      context.fireChannelRead(bytes);
    }
  }
}
