package dev.mpp.cli.plan;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.TextPage;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.read.ConfigReport;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.proto.v1.MeasuredTiming;
import dev.mpp.proto.v1.MeasuredTimingsReply;
import dev.mpp.proto.v1.MeasuredTimingsRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The output of {@code mpp ready --timing}: the worst-case outage durations for a configuration,
 * with the contacted node's measurements.
 */
public final class TimingReport {
  /** Columns: term, duration and formula. */
  private static final String ROW_FORMAT = "  %-13s %9s  %s";

  private final String siteName;
  private final List<TimingPlan> plans;

  /** The node's measured timings; empty if no node is reachable. */
  private final Optional<MeasuredTimingsReply> measured;

  private TimingReport(
      String siteName, List<TimingPlan> plans, Optional<MeasuredTimingsReply> measured) {
    this.siteName = siteName;
    this.plans = plans;
    this.measured = measured;
  }

  /**
   * Calculates the durations, and requests the measurements if a node is reachable.
   *
   * @param service the service to report on; empty for all services
   * @return empty if the configuration is invalid, after printing its problems
   */
  public static Optional<TimingReport> load(
      Cli cli, Optional<Path> file, Optional<String> site, String service) {
    MppConfig config;
    try {
      config = ConfigFile.load(file.orElseGet(ConfigFile::defaultPath), site).config();
    } catch (ConfigException e) {
      ConfigReport.print(System.err, e);
      return Optional.empty();
    }
    String siteName = config.site().name();
    List<TimingPlan> plans =
        TimingPlan.of(config).stream()
            .filter(plan -> service.isEmpty() || plan.service().name().equalsIgnoreCase(service))
            .toList();
    if (plans.isEmpty() && !service.isEmpty()) {
      throw CliFailure.usage(
          siteName + " has no pool of " + service + "; check the name, or use --site");
    }
    return Optional.of(new TimingReport(siteName, plans, queryMeasurements(cli)));
  }

  private static Optional<MeasuredTimingsReply> queryMeasurements(Cli cli) {
    try {
      var request = MeasuredTimingsRequest.getDefaultInstance();
      return Optional.of(cli.client().query(stub -> stub.getMeasuredTimings(request)));
    } catch (CliFailure e) {
      if (e.exitCode() == CliFailure.USAGE) {
        throw e;
      }
      return Optional.empty();
    }
  }

  public void print(TextPage page) {
    if (plans.isEmpty()) {
      page.line(siteName + " has no pool; select another site with --site");
    }
    for (TimingPlan plan : plans) {
      page.line(plan.service() + " at " + siteName + ": " + plan.failure());
      for (TimingPlan.Term t : plan.terms()) {
        page.line(ROW_FORMAT.formatted(t.name(), formatSeconds(t.worstCase()), t.formula()));
        if (!t.stage().isEmpty()) {
          Optional<String> time =
              findMeasurement(plan, t)
                  .map(m -> formatSeconds(Duration.ofMillis(m.getMillis())) + ", " + m.getText());
          page.line(ROW_FORMAT.formatted("", "", "measured: " + time.orElse("not measured yet")));
        }
      }
      page.line(
          ROW_FORMAT.formatted(
              "WORST", formatSeconds(plan.worstCase()), "not included: " + plan.unboundedDelays()));
      page.line("");
    }
    if (measured.isEmpty()) {
      page.line("No measurements are available, because no node is reachable (--node HOST:PORT).");
    }
  }

  private Optional<MeasuredTiming> findMeasurement(TimingPlan plan, TimingPlan.Term term) {
    return measured.stream()
        .flatMap(m -> m.getTimingsList().stream())
        .filter(m -> m.getService().equals(plan.service().name()))
        .filter(m -> m.getStage().equals(term.stage()))
        .findFirst();
  }

  private static String formatSeconds(Duration d) {
    return String.format(Locale.ROOT, "%.3f s", d.toNanos() / 1e9);
  }

  public ObjectNode toJson() {
    ObjectNode root = Json.object().put("site", siteName).put("node_queried", measured.isPresent());
    ArrayNode plansJson = root.putArray("plans");
    for (TimingPlan plan : plans) {
      ArrayNode terms =
          plansJson
              .addObject()
              .put("service", plan.service().name())
              .put("failure", plan.failure())
              .put("worst_ms", plan.worstCase().toNanos() / 1e6)
              .put("unbounded_delays", plan.unboundedDelays())
              .putArray("terms");
      for (TimingPlan.Term t : plan.terms()) {
        Optional<MeasuredTiming> measurement = findMeasurement(plan, t);
        terms
            .addObject()
            .put("term", t.name())
            .put("worst_ms", t.worstCase().toNanos() / 1e6)
            .put("formula", t.formula())
            .put("measured_ms", measurement.map(MeasuredTiming::getMillis).orElse(null))
            .put("measured", measurement.map(MeasuredTiming::getText).orElse(null));
      }
    }
    return root;
  }
}
