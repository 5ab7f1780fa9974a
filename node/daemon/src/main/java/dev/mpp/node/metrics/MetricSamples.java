package dev.mpp.node.metrics;

import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the samples of one scrape under a set of labels. Names are Prometheus names without the
 * {@code _total} suffix of counters. Not thread-safe, and discarded after the scrape.
 */
public final class MetricSamples {
  /** Marks an unknown value, for which no sample is emitted. */
  public static final double ABSENT = Double.NaN;

  /** A component that reports metrics. Called on every scrape; must not block. */
  public interface Source {
    void collectMetrics(MetricSamples samples);
  }

  private record Family(String name, String help, boolean isCounter) {
    MetricSnapshot toSnapshot(Map<Labels, Double> samples) {
      if (isCounter) {
        var builder = CounterSnapshot.builder().name(name).help(help);
        samples.forEach(
            (sampleLabels, n) ->
                builder.dataPoint(new CounterDataPointSnapshot(n, sampleLabels, null, 0)));
        return builder.build();
      }
      // Gauges may not use this suffix; the writer adds it back.
      if (name.endsWith("_info")) {
        var builder = InfoSnapshot.builder().name(name.replace("_info", "")).help(help);
        samples
            .keySet()
            .forEach(
                sampleLabels ->
                    builder.dataPoint(new InfoSnapshot.InfoDataPointSnapshot(sampleLabels)));
        return builder.build();
      }
      var builder = GaugeSnapshot.builder().name(name).help(help);
      samples.forEach(
          (sampleLabels, value) ->
              builder.dataPoint(new GaugeDataPointSnapshot(value, sampleLabels, null)));
      return builder.build();
    }
  }

  private final Map<Family, Map<Labels, Double>> families;
  private final List<MetricSnapshot> snapshots;
  private final Labels labels;

  private MetricSamples(
      Map<Family, Map<Labels, Double>> families, List<MetricSnapshot> snapshots, Labels labels) {
    this.snapshots = snapshots;
    this.families = families;
    this.labels = labels;
  }

  /**
   * Renders the source's current metrics and the additional ones in Prometheus text format 0.0.4.
   */
  public static String render(Source source, MetricSnapshot... additional) {
    List<MetricSnapshot> snapshots = new ArrayList<>(List.of(additional));
    MetricSamples collected = new MetricSamples(new HashMap<>(), snapshots, Labels.EMPTY);
    source.collectMetrics(collected);
    collected.families.forEach((family, samples) -> snapshots.add(family.toSnapshot(samples)));
    var text = new ByteArrayOutputStream();
    try {
      PrometheusTextFormatWriter.create().write(text, new MetricSnapshots(snapshots));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString(StandardCharsets.UTF_8);
  }

  /**
   * Returns a collector that adds this label to its samples and shares this collector's storage.
   */
  public MetricSamples withLabel(String label, String value) {
    return new MetricSamples(families, snapshots, labels.add(label, value));
  }

  /** Adds a complete metric, such as a histogram, which carries its own labels. */
  public void add(MetricSnapshot metric) {
    snapshots.add(metric);
  }

  public void booleanGauge(String name, String help, boolean value) {
    gauge(name, help, value ? 1 : 0);
  }

  /** Records a gauge sample with the current labels, omitting NaN values. */
  public void gauge(String name, String help, double value) {
    if (!Double.isNaN(value)) {
      samplesOf(new Family(name, help, false)).put(labels, value);
    }
  }

  /** Records a monotonic counter. Values with the same name and labels are summed. */
  public void counter(String name, String help, long count) {
    samplesOf(new Family(name, help, true)).merge(labels, (double) count, Double::sum);
  }

  private Map<Labels, Double> samplesOf(Family family) {
    return families.computeIfAbsent(family, _ -> new HashMap<>());
  }
}
