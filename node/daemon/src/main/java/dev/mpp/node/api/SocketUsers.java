package dev.mpp.node.api;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import jdk.net.ExtendedSocketOptions;
import jdk.net.UnixDomainPrincipal;
import org.jspecify.annotations.Nullable;

/**
 * Knows the operating system user of each connection to a Unix socket, as the kernel reports it
 * ({@code SO_PEERCRED} in unix(7)). Thread-safe.
 */
final class SocketUsers {
  /**
   * gRPC exposes only a connection's address. Clients have equal, empty addresses, so the address
   * object's identity stands for the connection.
   */
  private final Map<SocketAddress, String> usersByAddress =
      Collections.synchronizedMap(new IdentityHashMap<>());

  /** Returns a listening channel that records the user of every connection that it accepts. */
  ServerChannel newServerChannel() {
    ServerChannel listener = new NioServerDomainSocketChannel();
    listener
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                recordUser((Channel) accepted);
                context.fireChannelRead(accepted);
              }
            });
    return listener;
  }

  private void recordUser(Channel connection) {
    UnixDomainPrincipal peer =
        connection.config().getOption(NioChannelOption.of(ExtendedSocketOptions.SO_PEERCRED));
    SocketAddress address = connection.remoteAddress();
    if (peer != null && address != null) {
      usersByAddress.put(address, peer.user().getName());
      var _ = connection.closeFuture().addListener(_ -> usersByAddress.remove(address));
    }
  }

  /**
   * Returns the login name of the connection's user, or the numeric ID of a user without a name.
   * Empty if the connection is closed or the kernel did not report its user.
   */
  Optional<String> find(@Nullable SocketAddress remoteAddress) {
    return Optional.ofNullable(usersByAddress.get(remoteAddress));
  }
}
