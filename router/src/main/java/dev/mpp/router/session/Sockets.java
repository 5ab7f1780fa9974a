package dev.mpp.router.session;

import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;

/** The socket options with which a session notices that its peer's host has vanished. */
final class Sockets {
  private static final int SILENCE_LIMIT_MILLIS = 10_000;
  private static final int SERVER_IDLE_SECONDS = 4;
  private static final int SERVER_PROBE_INTERVAL_SECONDS = 1;
  private static final int SERVER_PROBES = 6;
  private static final int CLIENT_IDLE_SECONDS = 60;

  private Sockets() {}

  static void configureClient(Channel client, Buffers buffers) {
    configure(client.config(), buffers, CLIENT_IDLE_SECONDS);
  }

  static void configureServer(Channel server, Buffers buffers) {
    ChannelConfig config = server.config();
    configure(config, buffers, SERVER_IDLE_SECONDS);
    config.setOption(EpollChannelOption.TCP_KEEPINTVL, SERVER_PROBE_INTERVAL_SECONDS);
    config.setOption(EpollChannelOption.TCP_KEEPCNT, SERVER_PROBES);
    limitUnsentTime(server, true);
  }

  /**
   * Sets or lifts {@code TCP_USER_TIMEOUT}. Linux also applies it to a live peer that does not read
   * (tcp(7)), such as a server whose {@code LOAD DATA LOCAL} waits for a lock.
   */
  static void limitUnsentTime(Channel server, boolean limited) {
    server
        .config()
        .setOption(EpollChannelOption.TCP_USER_TIMEOUT, limited ? SILENCE_LIMIT_MILLIS : 0);
  }

  /** Closes the channel, and discards unsent statements instead of delivering them later. */
  static void reset(Channel channel) {
    if (channel.isOpen()) {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
      var _ = channel.close();
    }
  }

  private static void configure(ChannelConfig config, Buffers buffers, int idleSeconds) {
    config.setAllocator(Buffers.ALLOCATOR).setRecvByteBufAllocator(buffers);
    config.setOption(ChannelOption.SO_KEEPALIVE, true);
    config.setOption(EpollChannelOption.TCP_KEEPIDLE, idleSeconds);
  }
}
