package dev.mpp.mysqlguard;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;

/**
 * Limits the total duration of a login, a packet and a response. A socket timeout limits only the
 * gap between bytes, which does not stop a server that sends one byte per second. Not thread-safe.
 */
final class TimeLimitedInputStream extends FilterInputStream {
  private final ResponseLimits limits;
  private final long loginStartNanos = System.nanoTime();
  private boolean loggedIn;
  private long responseStartNanos;
  private long packetStartNanos;
  private boolean inResponse;
  private boolean inPacket;

  TimeLimitedInputStream(InputStream in, ResponseLimits limits) {
    super(in);
    this.limits = limits;
  }

  /** Switches from the login timeout to the packet and response timeouts. */
  void onLoginComplete() {
    loggedIn = true;
    onRequestSent();
  }

  /** Restarts the response and packet timers at the next received byte. */
  void onRequestSent() {
    inResponse = false;
    inPacket = false;
  }

  /** Restarts the packet timer at the next received byte. */
  void onPacketComplete() {
    inPacket = false;
  }

  @Override
  public int read() throws IOException {
    int read = in.read();
    checkTimeouts();
    return read;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    int read = in.read(buffer, offset, length);
    checkTimeouts();
    return read;
  }

  private void checkTimeouts() throws SocketTimeoutException {
    long nowNanos = System.nanoTime();
    if (!loggedIn) {
      requireWithin("login", nowNanos - loginStartNanos, limits.loginTimeout());
      return;
    }
    if (!inResponse) {
      responseStartNanos = nowNanos;
      inResponse = true;
    }
    if (!inPacket) {
      packetStartNanos = nowNanos;
      inPacket = true;
    }
    requireWithin("packet", nowNanos - packetStartNanos, limits.packetTimeout());
    requireWithin("answer", nowNanos - responseStartNanos, limits.responseTimeout());
  }

  private static void requireWithin(String phase, long elapsedNanos, Duration timeout)
      throws SocketTimeoutException {
    if (elapsedNanos > timeout.toNanos()) {
      throw new SocketTimeoutException(
          "the server's %s did not complete within %s s"
              .formatted(phase, timeout.toMillis() / 1000.0));
    }
  }
}
