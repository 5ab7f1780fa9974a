package dev.mpp;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A thread-safe TCP proxy to a loopback port that can delay requests, drop responses or drop all
 * traffic.
 */
public final class TcpProxy implements AutoCloseable {
  private final ServerSocket server;
  private final InetAddress targetAddress;
  private volatile int targetPort;
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile List<Socket> halfOpenSockets = List.of();
  private volatile int mutedClientPort;
  private volatile long requestDelayNanos;
  private volatile boolean stalled;
  private final AtomicInteger acceptedCount = new AtomicInteger();
  private final AtomicLong remainingResponseBytes = new AtomicLong(Long.MAX_VALUE);

  public TcpProxy(int targetPort) throws IOException {
    this(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
  }

  /** Proxies to a port at any loopback address, such as a lab site's. */
  public TcpProxy(InetSocketAddress target) throws IOException {
    targetAddress = target.getAddress();
    targetPort = target.getPort();
    server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(this::acceptLoop);
  }

  public int port() {
    return server.getLocalPort();
  }

  public InetSocketAddress address() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port());
  }

  public int acceptedCount() {
    return acceptedCount.get();
  }

  /** Closes all connections and sends new ones to another port, as a load balancer does. */
  public void redirectTo(int port) throws IOException {
    targetPort = port;
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  /** Drops all traffic from now on, on both existing and new connections. */
  public void stall() {
    stalled = true;
  }

  /** Resumes forwarding. Connections that have already dropped data stay blackholed. */
  public void heal() {
    stalled = false;
  }

  /** Delays every request by the given duration. Responses are not delayed. */
  public void delayRequests(Duration delay) {
    requestDelayNanos = delay.toNanos();
  }

  /** Starts dropping responses after approximately this many more bytes. */
  public void dropResponsesAfter(long bytes) {
    remainingResponseBytes.set(bytes);
  }

  /**
   * Leaves existing client connections half-open when the server disconnects, as after a power
   * loss. A client notices only when it sends a request.
   */
  public void hideServerDisconnects() {
    halfOpenSockets = List.copyOf(sockets);
  }

  /** Drops responses on the one connection whose source port, as seen by the server, is given. */
  public void dropResponsesTo(int port) {
    mutedClientPort = port;
  }

  /** Refuses new connections but keeps existing ones. */
  public void stopListening() throws IOException {
    server.close();
  }

  public boolean isDroppingResponses() {
    return remainingResponseBytes.get() < 0;
  }

  private void acceptLoop() {
    try {
      while (true) {
        Socket client = server.accept();
        acceptedCount.incrementAndGet();
        sockets.add(client);
        try {
          Socket upstream = new Socket(targetAddress, targetPort);
          sockets.add(upstream);
          AtomicBoolean blackholed = new AtomicBoolean();
          Thread.startVirtualThread(() -> pump(client, upstream, true, blackholed));
          Thread.startVirtualThread(() -> pump(upstream, client, false, blackholed));
        } catch (IOException down) {
          client.close();
        }
      }
    } catch (IOException e) {
      // The listener was closed.
    }
  }

  /**
   * Copies one direction of a connection until it closes, applying the configured faults.
   *
   * @param isRequestDirection true for traffic from client to server
   * @param blackholed set once the connection stalls, after which all of its data is dropped
   */
  private void pump(Socket from, Socket to, boolean isRequestDirection, AtomicBoolean blackholed) {
    byte[] buffer = new byte[16384];
    // Never leave a client half-open before the greeting. It would rely on TCP keep-alive to detect
    // the failure, and this proxy would answer the probes.
    AtomicBoolean greeted = new AtomicBoolean();
    try (Socket _ = from;
        Closeable _ =
            () ->
                (!isRequestDirection && greeted.get() && halfOpenSockets.contains(to) ? from : to)
                    .close()) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        long deadlineNanos = System.nanoTime() + (isRequestDirection ? requestDelayNanos : 0);
        for (long remainingNanos = deadlineNanos - System.nanoTime();
            remainingNanos > 0;
            remainingNanos = deadlineNanos - System.nanoTime()) {
          LockSupport.parkNanos(remainingNanos);
        }
        blackholed.compareAndSet(false, stalled);
        boolean forward =
            isRequestDirection
                || (from.getLocalPort() != mutedClientPort
                    && remainingResponseBytes.addAndGet(-n) >= 0);
        if (forward && !blackholed.get()) {
          out.write(buffer, 0, n);
          out.flush();
          greeted.set(true);
        }
      }
    } catch (IOException e) {
      // One side disconnected; the other is closed as a result.
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
