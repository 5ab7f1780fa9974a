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

/** Passes connections on, each to the server that is chosen for it then. */
public final class Forwarder implements AutoCloseable {
  private static final int BLOCKED_POLL_MILLIS = 50;

  private final ServerSocket listener;
  private final Function<Socket, BooleanSupplier> blocking;
  private final Duration delay;
  private final Supplier<Optional<InetSocketAddress>> choice;
  private final Map<Socket, InetSocketAddress> open = new ConcurrentHashMap<>();

  /**
   * @param choice empty: the connection ends at once
   * @param delay of everything that is sent, each way
   */
  public Forwarder(
      ServerSocket listener, Supplier<Optional<InetSocketAddress>> choice, Duration delay) {
    this(listener, choice, delay, _ -> () -> false);
  }

  /**
   * Creates a forwarder whose connections can be blocked, as if their packets were dropped. A
   * blocked connection passes neither data nor a close, and resumes without loss. A connection that
   * is blocked from the start never reaches the server.
   *
   * @param blocking returns, for an accepted socket, a thread-safe test of whether it is blocked
   *     now
   */
  public Forwarder(
      ServerSocket listener,
      Supplier<Optional<InetSocketAddress>> choice,
      Duration delay,
      Function<Socket, BooleanSupplier> blocking) {
    this.blocking = blocking;
    this.delay = delay;
    this.listener = listener;
    this.choice = choice;
    Io.aside(this::accept);
  }

  private void accept() {
    while (!listener.isClosed()) {
      Io.quietly(() -> serve(listener.accept()));
    }
  }

  private void serve(Socket client) {
    Io.aside(() -> connect(client));
  }

  private void connect(Socket client) throws Exception {
    try (client;
        Socket server = new Socket()) {
      BooleanSupplier blocked = blocking.apply(client);
      if (blocked.getAsBoolean()) {
        discardWhileBlocked(client, blocked);
        return;
      }
      Optional<InetSocketAddress> chosen = choice.get();
      if (chosen.isPresent()) {
        server.connect(chosen.get(), 5_000);
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        open.put(client, chosen.get());
        Io.aside(() -> copy(server, client, blocked));
        copy(client, server, blocked);
      }
    } finally {
      open.remove(client);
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

  /** Reads once, and holds back the data, the end of the stream or the error while blocked. */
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

  /** Whoever is left notices that the other one is gone. */
  private void copy(Socket from, Socket to, BooleanSupplier blocked) throws Exception {
    try (from;
        to;
        var line = Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().factory())) {
      byte[] buffer = new byte[1 << 16];
      for (int n; (n = readUnblocked(from, buffer, blocked)) >= 0; ) {
        if (delay.isZero()) {
          to.getOutputStream().write(buffer, 0, n);
          continue;
        }
        byte[] sent = Arrays.copyOf(buffer, n);
        Runnable arrives = () -> Io.quietly(() -> to.getOutputStream().write(sent));
        var unused = line.schedule(arrives, delay.toNanos(), TimeUnit.NANOSECONDS);
      }
    }
  }

  /** Ends the connections to some servers. */
  public void end(Predicate<InetSocketAddress> servers) {
    for (var one : open.entrySet()) {
      if (servers.test(one.getValue())) {
        Io.quietly(one.getKey()::close);
      }
    }
  }

  @Override
  public void close() {
    Io.quietly(listener::close);
    end(server -> true);
  }
}
