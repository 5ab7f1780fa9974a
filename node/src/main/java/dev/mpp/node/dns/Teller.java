package dev.mpp.node.dns;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.http.Samples;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Tells other name servers of something, in steps on a thread of its own. News wakes it, and news
 * that comes together is one; an attempt that failed is repeated later and later.
 */
abstract class Teller implements Runnable {
  /** Milliseconds of rest while there is nothing to do. */
  static final long IDLE = 60_000;

  private final Semaphore news = new Semaphore(0);
  private final Map<Enum<?>, Long> counts = new ConcurrentHashMap<>();
  private volatile boolean ended;

  /** Does what is due; returns the milliseconds until the next step, unless news comes before. */
  abstract long step();

  /** What an operator has to know. From any thread. */
  abstract Optional<String> alarm();

  /** Returns at once. */
  final void wake() {
    news.release();
  }

  /** Ends the thread after the step that is under way. */
  public final void end() {
    ended = true;
    wake();
  }

  @Override
  public final void run() {
    try {
      while (!ended) {
        if (news.tryAcquire(step(), TimeUnit.MILLISECONDS)) {
          news.drainPermits();
        }
      }
    } catch (InterruptedException e) {
      // The process ends.
    }
  }

  /**
   * Nanoseconds until the next attempt: doubled with each failure, up to a limit.
   *
   * @param before failures in a row before the last one
   */
  static long backoff(int before, long leastMillis, long mostMillis) {
    return Math.min(leastMillis << Math.min(before, 20), mostMillis) * 1_000_000;
  }

  final void counted(Enum<?> result) {
    counts.merge(result, 1L, Long::sum);
  }

  /** Also those that never came. */
  final void measure(String name, String help, Enum<?>[] results, Samples to) {
    for (Enum<?> result : results) {
      to.and("result", DnsMetrics.label(result)).counter(name, help, count(result));
    }
  }

  final long count(Enum<?> result) {
    return counts.getOrDefault(result, 0L);
  }

  static String text(InetSocketAddress server) {
    return new NodeAddress(server.getAddress().getHostAddress(), server.getPort()).toString();
  }
}
