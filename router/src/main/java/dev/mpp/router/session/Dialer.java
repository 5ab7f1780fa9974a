package dev.mpp.router.session;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Opens connections to servers without blocking the event loop. Event-loop thread only. */
final class Dialer {
  /** Allows for one retransmitted SYN. A later attempt then starts sooner than TCP would retry. */
  private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

  private final EventLoop loop;
  private final Executor blockingTasks;
  private final Buffers buffers;

  /** Sessions share a running lookup, so that a slow name server occupies one thread. */
  private @Nullable CompletableFuture<InetSocketAddress> lookup;

  private String lookedUp = "";

  Dialer(EventLoop loop, Executor blockingTasks, Buffers buffers) {
    this.loop = loop;
    this.blockingTasks = blockingTasks;
    this.buffers = buffers;
  }

  /**
   * Returns a channel that connects in the background. Closing the channel cancels the attempt.
   *
   * @param server a well-formed {@code host:port}
   * @param onFailure called later, never during this call
   */
  Channel dial(String server, ChannelHandler handler, Consumer<Throwable> onFailure) {
    Channel channel = new EpollSocketChannel();
    Sockets.configureServer(channel, buffers);
    channel.config().setOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS);
    channel.pipeline().addLast(handler);
    var _ = loop.register(channel);
    var _ =
        resolve(server)
            .whenCompleteAsync(
                (address, error) -> {
                  if (error != null || address.isUnresolved()) {
                    onFailure.accept(error != null ? error : new UnknownHostException(server));
                    return;
                  }
                  var _ =
                      channel
                          .connect(address)
                          .addListener(
                              connect -> {
                                if (!connect.isSuccess()) {
                                  onFailure.accept(connect.cause());
                                }
                              });
                },
                loop);
    return channel;
  }

  private CompletableFuture<InetSocketAddress> resolve(String server) {
    int colon = server.lastIndexOf(':');
    String host = server.substring(0, colon);
    int port = Integer.parseInt(server.substring(colon + 1));
    if (NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host)) {
      return CompletableFuture.completedFuture(new InetSocketAddress(host, port));
    }
    if (lookup == null || lookup.isDone() || !server.equals(lookedUp)) {
      lookedUp = server;
      lookup =
          CompletableFuture.supplyAsync(() -> new InetSocketAddress(host, port), blockingTasks);
    }
    return lookup;
  }
}
