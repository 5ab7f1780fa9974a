package dev.mpp.router;

import com.sun.management.UnixOperatingSystemMXBean;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.netty.channel.MaxMessagesRecvByteBufAllocator;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketChannel;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The listening sockets, from systemd or bound here, and the limit on their connections. At the
 * limit, further clients wait in the kernel's backlog. Event-loop thread only.
 */
final class Listeners {
  private static final System.Logger LOG = System.getLogger(Listeners.class.getName());
  private static final int MAX_CONNECTIONS = 10_000;
  private static final int RESERVED_FILES = 512;
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** See sd_listen_fds(3). */
  private static final int FIRST_INHERITED_FD = 3;

  /**
   * A wanted socket.
   *
   * @param purpose names the socket in errors, and tells apart the sockets with port 0
   * @param limited whether the socket stops accepting at the limit
   */
  record Endpoint(
      String purpose,
      InetSocketAddress address,
      boolean limited,
      Consumer<SocketChannel> acceptor) {
    private Object key() {
      return address.getPort() == 0 ? List.of(purpose, address) : address;
    }
  }

  private final EventLoop loop;
  private final int maxConnections;
  private final Map<Object, Listener> listeners = new HashMap<>();
  private int connectionCount;
  private long nextWarningNanos = System.nanoTime();

  Listeners(EventLoop loop, int maxConnections) {
    this.loop = loop;
    this.maxConnections = maxConnections;
  }

  /** Each connection needs two file descriptors. */
  static int findConnectionLimit() {
    long files =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
            ? system.getMaxFileDescriptorCount()
            : Long.MAX_VALUE;
    return Math.clamp((files - RESERVED_FILES) / 2, 16, MAX_CONNECTIONS);
  }

  int maxConnections() {
    return maxConnections;
  }

  /** Takes over the sockets that systemd has passed to this process. Call it once at most. */
  void inherit() {
    if (!Long.toString(ProcessHandle.current().pid()).equals(System.getenv("LISTEN_PID"))) {
      return;
    }
    int count = Integer.parseInt(System.getenv().getOrDefault("LISTEN_FDS", "0"));
    for (int fd = FIRST_INHERITED_FD; fd < FIRST_INHERITED_FD + count; fd++) {
      var listener = new Listener(new EpollServerSocketChannel(fd), true);
      listeners.put(listener.channel.localAddress(), listener);
    }
  }

  /**
   * Listens on exactly these endpoints from now on. Established connections are not affected.
   *
   * @return the bound address of each purpose
   * @throws IOException if an address cannot be bound; nothing has changed then
   */
  Map<String, InetSocketAddress> replace(List<Endpoint> endpoints) throws IOException {
    Map<Object, Listener> added = new HashMap<>();
    for (Endpoint endpoint : endpoints) {
      if (!listeners.containsKey(endpoint.key())) {
        var listener = new Listener(new EpollServerSocketChannel(), false);
        added.put(endpoint.key(), listener);
        // On the event loop, a bind completes during the call.
        ChannelFuture bound = listener.channel.bind(endpoint.address());
        if (!bound.isSuccess()) {
          added.values().forEach(Listener::stop);
          throw new IOException(
              "cannot listen on %s:%d for %s: %s"
                  .formatted(
                      endpoint.address().getHostString(),
                      endpoint.address().getPort(),
                      endpoint.purpose(),
                      bound.cause().getMessage()),
              bound.cause());
        }
      }
    }
    listeners.putAll(added);
    Map<Object, Listener> unused = new HashMap<>(listeners);
    Map<String, InetSocketAddress> addresses = new HashMap<>();
    for (Endpoint endpoint : endpoints) {
      Listener listener = Objects.requireNonNull(unused.remove(endpoint.key()));
      listener.acceptor = endpoint.acceptor();
      listener.limited = endpoint.limited();
      addresses.put(endpoint.purpose(), listener.channel.localAddress());
    }
    unused.values().forEach(Listener::stop);
    listeners.values().removeIf(listener -> !listener.channel.isOpen());
    updateAccepting();
    return addresses;
  }

  private void countConnection(int change) {
    boolean wasFull = isFull();
    connectionCount += change;
    if (isFull() != wasFull) {
      updateAccepting();
    }
    if (isFull() && System.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = System.nanoTime() + WARNING_INTERVAL_NANOS;
      LOG.log(
          Level.WARNING,
          "the limit of {0} connections is reached, so new clients wait",
          maxConnections);
    }
  }

  private boolean isFull() {
    return connectionCount >= maxConnections;
  }

  private void updateAccepting() {
    for (Listener listener : listeners.values()) {
      listener.channel.config().setAutoRead(!(isFull() && listener.limited));
    }
  }

  private final class Listener extends ChannelInboundHandlerAdapter {
    private final EpollServerSocketChannel channel;
    private final boolean inherited;
    private Consumer<SocketChannel> acceptor = Listener::refuse;
    private boolean limited = true;

    Listener(EpollServerSocketChannel channel, boolean inherited) {
      this.channel = channel;
      this.inherited = inherited;
      channel.config().setAutoRead(false);
      if (inherited) {
        // The socket may be in blocking mode, in which a second accept would stop the event loop.
        channel
            .config()
            .<MaxMessagesRecvByteBufAllocator>getRecvByteBufAllocator()
            .maxMessagesPerRead(1);
      }
      channel.pipeline().addLast(this);
      var _ = loop.register(channel);
    }

    /** An inherited socket stays open for a later setting, because systemd keeps it bound. */
    void stop() {
      acceptor = Listener::refuse;
      if (!inherited) {
        var _ = channel.close();
      }
    }

    private static void refuse(Channel client) {
      var _ = client.close();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      SocketChannel client = (SocketChannel) message;
      if (loop.register(client).isSuccess()) {
        countConnection(1);
        var _ = client.closeFuture().addListener(_ -> countConnection(-1));
        acceptor.accept(client);
      }
    }

    /** Pauses, because an error such as a lack of file descriptors would repeat at once. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      LOG.log(Level.WARNING, "cannot accept a connection: {0}", cause.toString());
      channel.config().setAutoRead(false);
      var _ = loop.schedule(Listeners.this::updateAccepting, 1, TimeUnit.SECONDS);
    }
  }
}
