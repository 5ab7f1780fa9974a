package dev.mpp.node.dns;

import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.node.metrics.MetricSamples;
import java.util.Locale;
import java.util.Map;

/** Exports the DNS responder's counters as metrics. */
public final class DnsMetrics {
  private DnsMetrics() {}

  public static void collectMetrics(DnsCounters.Snapshot counters, MetricSamples samples) {
    addLabeledCounters(
        "rcode",
        "mpp_dns_responses",
        "DNS responses by response code",
        counters.responses(),
        samples);
    addLabeledCounters(
        "transport", "mpp_dns_queries", "DNS queries by transport", counters.queries(), samples);
    addLabeledCounters(
        "type",
        "mpp_dns_queries_by_type",
        "DNS queries by type",
        counters.queriesByType(),
        samples);
    String help = "DNS query and connection events by kind";
    addLabeledCounters("event", "mpp_dns_events", help, counters.events(), samples);
    help = "UDP queries answered within the given number of seconds (cumulative buckets)";
    long sum = 0;
    for (int i = 0; i < counters.latency().size(); i++) {
      sum += counters.latency().get(i);
      // Bucket bounds are powers of two in microseconds; the last bucket is unbounded.
      String upperBound =
          i == counters.latency().size() - 1 ? "+Inf" : String.valueOf((1L << i) / 1e6);
      samples.withLabel("within", upperBound).counter("mpp_dns_latency", help, sum);
    }
    help = "Total time spent answering UDP queries, in microseconds";
    samples.counter("mpp_dns_latency_micros", help, counters.latencyNanos() / 1000);
  }

  /**
   * Adds one counter sample per enum constant, using its lower-case name as the value of {@code
   * label}.
   */
  private static void addLabeledCounters(
      String label,
      String name,
      String help,
      Map<? extends Enum<?>, Long> counts,
      MetricSamples samples) {
    counts.forEach((kind, n) -> samples.withLabel(label, labelValue(kind)).counter(name, help, n));
  }

  static String labelValue(Enum<?> value) {
    return value.toString().toLowerCase(Locale.ROOT);
  }
}
