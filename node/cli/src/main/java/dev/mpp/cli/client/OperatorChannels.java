package dev.mpp.cli.client;

import dev.mpp.cli.client.OperatorClient.Address;
import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.internal.logging.InternalLoggerFactory;
import io.netty.util.internal.logging.JdkLoggerFactory;
import java.net.UnixDomainSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The connections of one command to the nodes. Calls in quick succession share a connection,
 * because a new one takes three round trips. Thread-safe.
 *
 * <p>A connection is not used again after a failed call, which would leave gRPC waiting to
 * reconnect, nor after a pause, in which its node may have vanished without closing it.
 */
final class OperatorChannels {
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * Strongly referenced so that its level is retained. {@link OperatorClient} replaces gRPC and
   * Netty logging with one-line errors.
   */
  private static final Logger LIBRARY_LOGGER = Logger.getLogger("io");

  private record Connection(ManagedChannel channel, EventLoopGroup loop) {
    void close() {
      channel.shutdownNow();
      // The JVM delays its exit by 300 ms if a thread is still blocked on network I/O.
      var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(1_000);
    }
  }

  private record IdleConnection(Connection connection, long sinceNanos) {}

  private final Map<Address, IdleConnection> idle = new HashMap<>();

  /**
   * Runs calls on a connection that no other thread uses meanwhile.
   *
   * @param credentials used only for a new TCP connection
   */
  <T> T call(
      Address address, Supplier<ChannelCredentials> credentials, Function<Channel, T> calls) {
    Connection connection = takeIdle(address).orElseGet(() -> open(address, credentials));
    T result;
    try {
      result = calls.apply(connection.channel());
    } catch (RuntimeException e) {
      connection.close();
      throw e;
    }
    keep(address, connection);
    return result;
  }

  /** Closes the connections that are not in use. */
  synchronized void closeIdle() {
    idle.values().forEach(entry -> entry.connection().close());
    idle.clear();
  }

  private synchronized Optional<Connection> takeIdle(Address address) {
    IdleConnection entry = idle.remove(address);
    if (entry != null && System.nanoTime() - entry.sinceNanos() > MAX_PAUSE_NANOS) {
      entry.connection().close();
      return Optional.empty();
    }
    return Optional.ofNullable(entry).map(IdleConnection::connection);
  }

  private synchronized void keep(Address address, Connection connection) {
    IdleConnection replaced = idle.put(address, new IdleConnection(connection, System.nanoTime()));
    if (replaced != null) {
      replaced.connection().close();
    }
  }

  private static Connection open(Address address, Supplier<ChannelCredentials> credentials) {
    NettyChannelBuilder builder = createBuilder(address, credentials);
    var thread = Thread.ofPlatform().daemon().name("ask " + address).factory();
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, thread, NioIoHandler.newFactory());
    ManagedChannel channel =
        builder
            .eventLoopGroup(loop)
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            // A frozen node must not block a streaming client forever.
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(5, TimeUnit.SECONDS)
            .disableServiceConfigLookUp()
            .proxyDetector(target -> null)
            .build();
    return new Connection(channel, loop);
  }

  private static NettyChannelBuilder createBuilder(
      Address address, Supplier<ChannelCredentials> credentials) {
    LIBRARY_LOGGER.setLevel(Level.OFF);
    // Netty would otherwise start Logback, which most commands do not need.
    InternalLoggerFactory.setDefaultFactory(JdkLoggerFactory.INSTANCE);
    if (address.isSocket()) {
      return NettyChannelBuilder.forAddress(
              UnixDomainSocketAddress.of(address.host()), InsecureChannelCredentials.create())
          .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
          .overrideAuthority("localhost")
          // Removes a gRPC default that Unix sockets do not support.
          .withOption(ChannelOption.SO_KEEPALIVE, null);
    }
    return NettyChannelBuilder.forAddress(address.host(), address.port(), credentials.get())
        .channelType(NioSocketChannel.class);
  }
}
