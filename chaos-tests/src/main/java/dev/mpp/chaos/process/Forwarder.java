package dev.mpp.chaos.process;

import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Passes connections on, each to the server that is chosen for it then. */
public final class Forwarder implements AutoCloseable {
  private final ServerSocket listener;
  private final Duration delay;
  private final Supplier<Optional<InetSocketAddress>> choice;
  private final Map<Socket, InetSocketAddress> open = new ConcurrentHashMap<>();

  /**
   * @param choice empty: the connection ends at once
   * @param delay of everything that is sent, each way
   */
  public Forwarder(
      ServerSocket listener, Supplier<Optional<InetSocketAddress>> choice, Duration delay) {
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
      Optional<InetSocketAddress> chosen = choice.get();
      if (chosen.isPresent()) {
        server.connect(chosen.get(), 5_000);
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        open.put(client, chosen.get());
        Io.aside(() -> copy(server, client));
        copy(client, server);
      }
    } finally {
      open.remove(client);
    }
  }

  /** Whoever is left notices that the other one is gone. */
  private void copy(Socket from, Socket to) throws Exception {
    try (from;
        to;
        var line = Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().factory())) {
      if (delay.isZero()) {
        long unused = from.getInputStream().transferTo(to.getOutputStream());
        return;
      }
      byte[] buffer = new byte[1 << 16];
      for (int n; (n = from.getInputStream().read(buffer)) >= 0; ) {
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
