package dev.mpp.node.dns;

import dev.mpp.dns.DnsResponder;
import dev.mpp.dns.answer.DnsCounters;
import dev.mpp.node.http.CounterSource;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Something that DNS counts, as a metric. */
public record DnsMetrics(String name, String help, Supplier<Map<Map<String, String>, Long>> read)
    implements CounterSource {
  /** What the responder counts. */
  public static List<CounterSource> of(DnsResponder responder) {
    Supplier<DnsCounters.Snapshot> now = () -> responder.counters().snapshot();
    String events = "What else happened to DNS queries and connections";
    String within = "DNS over UDP: packets answered within that many seconds, cumulative";
    return List.of(
        by("rcode", "responses", "DNS responses by response code", () -> now.get().responses()),
        by("transport", "queries", "DNS queries by transport", () -> now.get().queries()),
        by("type", "asked", "DNS queries by type", () -> now.get().asked()),
        by("event", "events", events, () -> now.get().events()),
        new DnsMetrics("mpp.dns.latency.bucket", within, () -> latency(now.get())),
        new DnsMetrics(
            "mpp.dns.latency.micros",
            "DNS over UDP: the sum of those times, microseconds",
            () -> Map.of(Map.of(), now.get().latencyNanos() / 1000)));
  }

  @Override
  public Map<Map<String, String>, Long> counts() {
    return read.get();
  }

  private static <E extends Enum<E>> DnsMetrics by(
      String label, String name, String help, Supplier<Map<E, Long>> counts) {
    return new DnsMetrics(
        "mpp.dns." + name,
        help,
        () ->
            counts.get().entrySet().stream()
                .collect(
                    Collectors.toMap(e -> Map.of(label, label(e.getKey())), e -> e.getValue())));
  }

  static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** Powers of two of a microsecond, as seconds; the last without a bound. */
  private static Map<Map<String, String>, Long> latency(DnsCounters.Snapshot snapshot) {
    Map<Map<String, String>, Long> out = new HashMap<>();
    long sum = 0;
    for (int i = 0; i < snapshot.latency().size(); i++) {
      sum += snapshot.latency().get(i);
      boolean last = i == snapshot.latency().size() - 1;
      out.put(Map.of("le", last ? "+Inf" : String.valueOf((1L << i) / 1e6)), sum);
    }
    return out;
  }
}
