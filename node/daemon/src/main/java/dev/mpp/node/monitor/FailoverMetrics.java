package dev.mpp.node.monitor;

import dev.mpp.core.model.FailoverPhase;
import dev.mpp.node.loop.FailoverTimeline;
import dev.mpp.node.metrics.MetricSamples;
import io.prometheus.metrics.core.metrics.Histogram;

/**
 * Prometheus histograms of failovers, switchovers and their phases. They have no service label,
 * which would add about 250 series per service. Thread-safe.
 */
public final class FailoverMetrics implements MetricSamples.Source {
  private final Histogram totals =
      createHistogram(
          "mpp_role_change_duration_seconds",
          "Duration of the failovers and switchovers that this node observed",
          "kind");
  private final Histogram phases =
      createHistogram(
          "mpp_role_change_phase_duration_seconds",
          "Time that a failover or switchover spent in a phase, as observed by this node",
          "kind",
          "phase");

  /** Starts all series at zero, so that Prometheus sees the first event as an increase. */
  public FailoverMetrics() {
    for (FailoverTimeline.Kind kind : FailoverTimeline.Kind.values()) {
      totals.initLabelValues(kind.code());
      for (FailoverPhase phase : FailoverPhase.values()) {
        phases.initLabelValues(kind.code(), phase.code());
      }
    }
  }

  private static Histogram createHistogram(String name, String help, String... labels) {
    return Histogram.builder()
        .name(name)
        .help(help)
        .labelNames(labels)
        .classicOnly()
        .withoutExemplars()
        .classicUpperBounds(0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 60)
        .build();
  }

  /** Records the total duration and one sample per phase. Repeated phases are added up. */
  public void observe(FailoverTimeline timeline) {
    String kind = timeline.kind().code();
    totals.labelValues(kind).observe(timeline.totalNanos() / 1e9);
    timeline.segments().stream()
        .map(FailoverTimeline.Segment::phase)
        .distinct()
        .forEach(
            phase ->
                phases
                    .labelValues(kind, phase.code())
                    .observe(timeline.nanosIn(phase::equals) / 1e9));
  }

  @Override
  public void collectMetrics(MetricSamples samples) {
    samples.add(totals.collect());
    samples.add(phases.collect());
  }
}
