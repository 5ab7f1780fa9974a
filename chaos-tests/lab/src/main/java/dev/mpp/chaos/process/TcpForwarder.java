package dev.mpp.chaos.process;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A TCP proxy that selects a backend for each connection and can delay or block traffic.
 * Thread-safe.
 */
public final class TcpForwarder implements AutoCloseable {
  private static final int BLOCKED_POLL_MILLIS = 50;

  private final ServerSocket listener;
  private final Function<Socket, BooleanSupplier> blocking;
  private final Duration delay;
  private final Supplier<Optional<InetSocketAddress>> backendSelector;
  private final Map<Socket, InetSocketAddress> backendsByClient = new ConcurrentHashMap<>();

  /**
   * Starts forwarding.
   *
   * @param backendSelector returns empty to close the connection immediately
   * @param delay the one-way latency added in each direction
   */
  public TcpForwarder(
      ServerSocket listener,
      Supplier<Optional<InetSocketAddress>> backendSelector,
      Duration delay) {
    this(listener, backendSelector, delay, _ -> () -> false);
  }

  /**
   * Creates a forwarder whose connections can be blocked, as if their packets were dropped. A
   * blocked connection passes neither data nor a close, and resumes without loss. A connection that
   * is blocked from the start never reaches the server.
   *
   * @param blocking returns, for an accepted socket, a thread-safe test of whether it is blocked
   *     now
   */
  public TcpForwarder(
      ServerSocket listener,
      Supplier<Optional<InetSocketAddress>> backendSelector,
      Duration delay,
      Function<Socket, BooleanSupplier> blocking) {
    this.blocking = blocking;
    this.delay = delay;
    this.listener = listener;
    this.backendSelector = backendSelector;
    UncheckedIo.runInBackground(this::acceptLoop);
  }

  private void acceptLoop() {
    while (!listener.isClosed()) {
      UncheckedIo.tryRun(() -> serve(listener.accept()));
    }
  }

  private void serve(Socket client) {
    UncheckedIo.runInBackground(() -> connect(client));
  }

  /**
   * Forwards traffic between the client and the selected backend until the connection closes.
   * Discards the client's data instead if the link is blocked from the start.
   */
  private void connect(Socket client) throws Exception {
    try (client;
        Socket server = new Socket()) {
      BooleanSupplier blocked = blocking.apply(client);
      if (blocked.getAsBoolean()) {
        discardWhileBlocked(client, blocked);
        return;
      }
      Optional<InetSocketAddress> backend = backendSelector.get();
      if (backend.isPresent()) {
        server.connect(backend.get(), 5_000);
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        backendsByClient.put(client, backend.get());
        UncheckedIo.runInBackground(() -> copy(server, client, blocked));
        copy(client, server, blocked);
      }
    } finally {
      backendsByClient.remove(client);
    }
  }

  private void discardWhileBlocked(Socket client, BooleanSupplier blocked) throws IOException {
    client.setSoTimeout(BLOCKED_POLL_MILLIS);
    byte[] discarded = new byte[1024];
    while (!listener.isClosed() && blocked.getAsBoolean()) {
      try {
        if (client.getInputStream().read(discarded) < 0) {
          return;
        }
      } catch (SocketTimeoutException idle) {
        // Check again whether the connection is still blocked.
      }
    }
  }

  /**
   * Reads once, and holds back the data, the end of the stream or the error while the link is
   * blocked.
   *
   * @return the number of bytes read, or -1 at the end of the stream
   */
  private int readUnblocked(Socket from, byte[] buffer, BooleanSupplier blocked)
      throws IOException, InterruptedException {
    try {
      return from.getInputStream().read(buffer);
    } finally {
      while (!from.isClosed() && !listener.isClosed() && blocked.getAsBoolean()) {
        Thread.sleep(BLOCKED_POLL_MILLIS);
      }
    }
  }

  /**
   * Copies one direction, and then closes both sockets so that the remaining side sees the
   * disconnect.
   */
  private void copy(Socket from, Socket to, BooleanSupplier blocked) throws Exception {
    try (from;
        to;
        var delayer = Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().factory())) {
      byte[] buffer = new byte[1 << 16];
      for (int n; (n = readUnblocked(from, buffer, blocked)) >= 0; ) {
        if (delay.isZero()) {
          to.getOutputStream().write(buffer, 0, n);
          continue;
        }
        byte[] sent = Arrays.copyOf(buffer, n);
        Runnable deliver = () -> UncheckedIo.tryRun(() -> to.getOutputStream().write(sent));
        var unused = delayer.schedule(deliver, delay.toNanos(), TimeUnit.NANOSECONDS);
      }
    }
  }

  public void closeConnectionsTo(Predicate<InetSocketAddress> servers) {
    for (var entry : backendsByClient.entrySet()) {
      if (servers.test(entry.getValue())) {
        UncheckedIo.tryRun(entry.getKey()::close);
      }
    }
  }

  @Override
  public void close() {
    UncheckedIo.tryRun(listener::close);
    closeConnectionsTo(server -> true);
  }
}
