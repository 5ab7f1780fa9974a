package dev.mpp.checkpoints;

import dev.mpp.core.reach.Verdict;
import dev.mpp.core.text.PlainText;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/**
 * One run of a probe, and its hard bound. The exchange runs on a virtual thread of its own and
 * keeps its own deadline; if it does not come back shortly after that, the watchdog, which is the
 * caller's thread, closes its connection under it and leaves it behind, whatever it is waiting for.
 * Whatever way a run ends, nothing stays open.
 */
final class Attempt implements Closeable {
  /** Below the promised second, to leave room for a busy machine. */
  private static final Duration GRACE = Duration.ofMillis(500);

  /** Of a verdict's message, characters. */
  private static final int LONGEST = 300;

  /** What is to be done in time. */
  @FunctionalInterface
  interface Exchange {
    /**
     * Asks the target.
     *
     * @return what answered
     * @throws IOException with a message for the operator
     */
    String run(Attempt attempt) throws IOException, InterruptedException;
  }

  /** One address of a target that may have several. */
  @FunctionalInterface
  interface Ask<T> {
    T run(Attempt attempt, InetAddress address, Deadline share)
        throws IOException, InterruptedException;
  }

  private final Deadline deadline;
  private final List<Closeable> open = new ArrayList<>();
  private boolean closed;

  private Attempt(Duration timeout) {
    this.deadline = Deadline.in(timeout);
  }

  static Verdict watch(Duration timeout, Exchange exchange) throws InterruptedException {
    long start = System.nanoTime();
    boolean ok = false;
    String said;
    try (Attempt attempt = new Attempt(timeout)) {
      FutureTask<String> answer = new FutureTask<>(() -> exchange.run(attempt));
      Thread worker = Thread.ofVirtual().name("probe").start(answer);
      try {
        said = answer.get(timeout.plus(GRACE).toNanos(), TimeUnit.NANOSECONDS);
        ok = true;
      } catch (TimeoutException e) {
        said = "no end within " + text(timeout) + ", connection closed";
      } catch (ExecutionException e) {
        said = describe(answer.exceptionNow(), timeout);
      } finally {
        worker.interrupt();
      }
      return new Verdict(ok, printable(said), (System.nanoTime() - start) / 1000);
    }
  }

  private static String describe(Throwable failure, Duration timeout) {
    if (failure instanceof SocketTimeoutException) {
      return "no answer within " + text(timeout);
    }
    String message = message(failure);
    // Of TLS the outer one names the alert, the innermost one what is wrong with the certificate.
    String inner = failure instanceof SSLException ? message(root(failure)) : message;
    return message.contains(inner) ? message : message + ": " + inner;
  }

  private static String message(Throwable failure) {
    String message = failure.getMessage();
    return message == null || printable(message).isEmpty()
        ? failure.getClass().getSimpleName()
        : message;
  }

  /** A target may have written it, and an operator's terminal will show it. */
  private static String printable(String message) {
    return PlainText.line(message.replace("\r\n", "\n"), LONGEST - 1);
  }

  private static String text(Duration timeout) {
    return timeout.toMillis() % 1000 == 0 ? timeout.toSeconds() + " s" : timeout.toMillis() + " ms";
  }

  /** The innermost cause. */
  static Throwable root(Throwable failure) {
    return failure.getCause() instanceof Throwable cause ? root(cause) : failure;
  }

  Deadline deadline() {
    return deadline;
  }

  /**
   * What the first address that answers says; each gets its share of the time left.
   *
   * @throws IOException the last address's failure
   */
  <T> T firstOf(List<InetAddress> addresses, Ask<T> ask) throws IOException, InterruptedException {
    IOException last = new IOException("no address to connect to");
    for (int i = 0; i < addresses.size(); i++) {
      try {
        return ask.run(this, addresses.get(i), deadline.part(addresses.size() - i));
      } catch (IOException e) {
        last = e;
      }
    }
    throw last;
  }

  /** Connects to the first address that accepts; its reads may take what is left of the attempt. */
  BoundedSocket connect(List<InetAddress> addresses, int port)
      throws IOException, InterruptedException {
    return firstOf(addresses, (_, address, share) -> connect(address, port, share));
  }

  BoundedSocket connect(InetAddress address, int port, Deadline within) throws IOException {
    BoundedSocket socket = track(new BoundedSocket(deadline));
    try {
      socket.connect(new InetSocketAddress(address, port), within.remainingMillis());
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  /** Has {@code resource} closed when the attempt ends, or at once if it has ended. */
  synchronized <C extends Closeable> C track(C resource) throws IOException {
    if (closed) {
      resource.close();
      throw new IOException("closed by the watchdog");
    }
    open.add(resource);
    return resource;
  }

  @Override
  public synchronized void close() {
    closed = true;
    for (Closeable resource : open) {
      try {
        resource.close();
      } catch (IOException e) {
        // It is given up anyway; the others still have to be closed.
      }
    }
    open.clear();
  }
}
