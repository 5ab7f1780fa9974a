package dev.mpp.cli.plan;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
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
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code mpp plan timing}, which prints worst-case outage durations for a configuration.
 */
@Command(
    name = "timing",
    description = {
      "Calculate the worst-case outage for each kind of failure from the configuration.",
      "Only mpp.yml and its password files are required. If a node is reachable"
          + " (--node, MPP_NODE or 127.0.0.1:7402), its measurements of the last role"
          + " change are also shown.",
    },
    footer =
        """

        The node measures the following stages, if it has observed them since it started: \
        detection (first failed poll to FAILED), takeover (FAILED to a new ACTIVE server at the \
        same site), release (FAILED to lease released), claim (lease free to acquired) and \
        promotion (lease acquired to serving). It does not measure the time before the first \
        failed poll, or how long clients cache the old address.

        Example:
          mpp plan timing --config /etc/mpp/mpp.yml --site site2

        Exit status: 0 printed, 2 usage error or invalid configuration.""")
public final class PlanTimingCommand extends Subcommand.WithOutput {
  /** Columns: term, duration and formula. */
  private static final String ROW_FORMAT = "  %-13s %9s  %s";

  @Option(names = "--config", paramLabel = "FILE", description = ConfigFile.HELP)
  private Path file = ConfigFile.defaultPath();

  @Option(
      names = "--site",
      paramLabel = "NAME",
      description = "Site to calculate for (default: the site key in mpp.yml).")
  private Optional<String> site = Optional.empty();

  /** The node's measured timings; empty if no node is reachable. */
  private Optional<MeasuredTimingsReply> measured = Optional.empty();

  @Override
  public Integer call() {
    MppConfig config;
    try {
      config = ConfigFile.load(file, site).config();
    } catch (ConfigException e) {
      ConfigReport.print(System.err, e);
      return CliFailure.USAGE;
    }
    List<TimingPlan> plans = TimingPlan.of(config);
    try {
      var request = MeasuredTimingsRequest.getDefaultInstance();
      measured = Optional.of(client().query(stub -> stub.getMeasuredTimings(request)));
    } catch (CliFailure e) {
      if (e.exitCode() == CliFailure.USAGE) {
        throw e;
      }
    }
    String name = config.site().name();
    show(() -> toJson(name, plans), page -> print(page, name, plans));
    return 0;
  }

  private void print(TextPage page, String siteName, List<TimingPlan> plans) {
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

  private ObjectNode toJson(String siteName, List<TimingPlan> plans) {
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
