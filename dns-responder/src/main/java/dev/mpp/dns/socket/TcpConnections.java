package dev.mpp.dns.socket;

import dev.mpp.dns.answer.DnsCounters;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The open TCP connections: caps their number and closes those past their deadline.
 *
 * <p>One thread looks at all deadlines. So a deadline holds whatever a connection's own thread is
 * blocked in, a write to a client that does not read included, and closing is the only cancellation
 * there is. Deadlines are about peers' real behaviour and run on the system's monotonic clock,
 * unlike answers.
 */
public final class TcpConnections implements Runnable, AutoCloseable {
  private static final Duration LONGEST_TICK = Duration.ofMillis(250);
  private static final int TICKS_PER_TIMEOUT = 8;

  /** At working out answers; in the order in which they ask for it. */
  final Lock turn = new ReentrantLock(true);

  private final TcpLimits limits;
  private final Duration tick;
  private final DnsCounters counters;
  private final Set<TcpConnection> open = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  public TcpConnections(TcpLimits limits, DnsCounters counters) {
    this.limits = limits;
    this.counters = counters;
    Duration shortest =
        limits.idle().compareTo(limits.exchange()) < 0 ? limits.idle() : limits.exchange();
    Duration fine = shortest.dividedBy(TICKS_PER_TIMEOUT);
    this.tick = fine.compareTo(LONGEST_TICK) < 0 ? fine : LONGEST_TICK;
  }

  /**
   * Takes a connection in, unless all are closed. Who has as many as one network may have makes
   * room among his own; when there are as many as all may have, the network that has most does.
   */
  synchronized boolean admit(TcpConnection connection) {
    if (closed) {
      return false;
    }
    Map<Long, List<TcpConnection>> networks =
        open.stream().collect(Collectors.groupingBy(TcpConnection::prefix));
    List<TcpConnection> own = networks.getOrDefault(connection.prefix(), List.of());
    if (own.size() >= limits.perPrefix()) {
      evict(own.stream());
    } else if (open.size() >= limits.connections()) {
      int most = networks.values().stream().mapToInt(List::size).max().orElse(0);
      evict(networks.values().stream().filter(n -> n.size() == most).flatMap(List::stream));
    }
    open.add(connection);
    notifyAll(); // the watch for deadlines sleeps while none is open
    counters.event(DnsCounters.Event.TCP_ACCEPTED);
    return true;
  }

  /**
   * The oldest, whatever it does: a client can keep from ever being idle, and from its deadline
   * (RFC 7766 section 10). Most connections of resolvers last for one query.
   */
  private void evict(Stream<TcpConnection> among) {
    among
        .min(Comparator.comparingLong(TcpConnection::since))
        .ifPresent(c -> close(c, DnsCounters.Event.TCP_EVICTED));
  }

  private void close(TcpConnection connection, DnsCounters.Event why) {
    if (open.remove(connection)) {
      counters.event(why);
      connection.close();
    }
  }

  void remove(TcpConnection connection) {
    open.remove(connection);
  }

  public int size() {
    return open.size();
  }

  @Override
  public void run() {
    while (!closed) {
      try {
        awaitConnection();
        Thread.sleep(tick);
      } catch (InterruptedException e) {
        return;
      }
      long now = System.nanoTime();
      Predicate<TcpConnection> late = c -> c.deadlineNanos() - now <= 0;
      open.stream().filter(late).forEach(c -> close(c, DnsCounters.Event.TCP_TIMED_OUT));
    }
  }

  private synchronized void awaitConnection() throws InterruptedException {
    while (open.isEmpty() && !closed) {
      wait();
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    notifyAll();
    open.forEach(TcpConnection::close);
    open.clear();
  }
}
