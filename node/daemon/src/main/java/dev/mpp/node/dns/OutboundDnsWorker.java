package dev.mpp.node.dns;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.scheduling.PeriodicWorker;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Base class for workers that keep secondary name servers up to date from their own thread, with
 * result counters.
 */
abstract class OutboundDnsWorker extends PeriodicWorker {
  /** The time between steps while no work is pending. */
  static final long IDLE_MILLIS = 60_000;

  private final Map<Enum<?>, Long> counts = new ConcurrentHashMap<>();

  OutboundDnsWorker(Thread.Builder thread) {
    super(thread);
  }

  /** Performs pending work and returns the milliseconds to sleep unless woken earlier. */
  abstract long step();

  /** Returns a problem that needs an operator's attention. Thread-safe. */
  abstract Optional<NodeWarning> warning();

  @Override
  protected final Duration runOnce() {
    return Duration.ofMillis(step());
  }

  final void recordResult(Enum<?> result) {
    counts.merge(result, 1L, Long::sum);
  }

  /** Emits one counter per result, including those with a count of zero. */
  final void collectMetrics(String name, String help, Enum<?>[] results, MetricSamples samples) {
    for (Enum<?> result : results) {
      samples.withLabel("result", DnsMetrics.labelValue(result)).counter(name, help, count(result));
    }
  }

  /** Returns how many attempts have ended with this result. */
  final long count(Enum<?> result) {
    return counts.getOrDefault(result, 0L);
  }

  static String formatServer(InetSocketAddress server) {
    return new ServerAddress(server.getAddress().getHostAddress(), server.getPort()).toString();
  }
}
