package dev.mpp.cli.plan;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Json;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.config.read.ConfigReport;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.proto.v1.MeasuredReply;
import dev.mpp.proto.v1.MeasuredRequest;
import dev.mpp.proto.v1.MeasuredTime;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code mpp plan timing}. */
@Command(
    name = "timing",
    description = {
      "Prints how long an outage may last by a configuration, term by term, for each kind of"
          + " failure.",
      "It needs the file and the password files it names, no server. If a node can be reached"
          + " (--node, MPP_NODE, else 127.0.0.1:7402), what that node measured of the last change"
          + " of the role stands beside it.",
    },
    footer = {
      "",
      "Measured are, since that node was started and as far as it saw them: detection (first failed"
          + " poll to FAILED), takeover (FAILED to the next server ACTIVE at the same site),"
          + " release (FAILED to the role given up), claim (role free to claimed), promotion"
          + " (claimed to serving). Not measured is the time until the first poll that fails, and"
          + " how long clients keep an old address.",
      "",
      "Example:",
      "  mpp plan timing --config /etc/mpp/mpp.yml --site site2",
      "",
      "Exit status: 0 printed, 2 wrong usage or wrong configuration.",
    })
public final class PlanTimingCommand extends Subcommand.Showing {

  @Option(names = "--config", paramLabel = "FILE", required = true, description = "mpp.yml")
  private Path file = Path.of("mpp.yml");

  @Option(
      names = "--site",
      paramLabel = "NAME",
      description = "For the pools of this site, in place of the file's site:.")
  private Optional<String> site = Optional.empty();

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
    Optional<MeasuredReply> measured = measured();
    String name = config.site().name();
    output.print(terminal(), () -> json(name, plans, measured), () -> text(name, plans, measured));
    return 0;
  }

  /** Empty when no node can be reached. */
  private Optional<MeasuredReply> measured() {
    try {
      return Optional.of(nodes().ask(stub -> stub.measured(MeasuredRequest.getDefaultInstance())));
    } catch (CliFailure e) {
      if (e.exitCode() == CliFailure.USAGE) {
        throw e;
      }
      return Optional.empty();
    }
  }

  private static String text(
      String site, List<TimingPlan> plans, Optional<MeasuredReply> measured) {
    StringBuilder out = new StringBuilder();
    if (plans.isEmpty()) {
      out.append(site).append(" has no pool: nothing fails over from it (--site for another)\n");
    }
    for (TimingPlan plan : plans) {
      out.append("%s at %s: %s%n".formatted(plan.service(), site, plan.failure()));
      for (TimingPlan.Term t : plan.terms()) {
        line(out, t.name(), seconds(t.worst()), t.formula());
        if (!t.stage().isEmpty()) {
          String time =
              find(plan, t, measured)
                  .map(m -> seconds(Duration.ofMillis(m.getMillis())) + ", " + m.getText())
                  .orElse("not measured yet");
          line(out, "", "", "measured: " + time);
        }
      }
      line(out, "WORST", seconds(plan.worst()), "and beyond it: " + plan.beyond() + "\n");
    }
    if (measured.isEmpty()) {
      out.append("No node could be asked for what it measured (--node HOST:PORT).\n");
    }
    return out.toString();
  }

  private static void line(StringBuilder out, String name, String time, String text) {
    out.append("  %-13s %9s  %s%n".formatted(name, time, text));
  }

  private static Optional<MeasuredTime> find(
      TimingPlan plan, TimingPlan.Term term, Optional<MeasuredReply> measured) {
    return measured.stream()
        .flatMap(m -> m.getTimesList().stream())
        .filter(m -> m.getService().equals(plan.service().name()))
        .filter(m -> m.getStage().equals(term.stage()))
        .findFirst();
  }

  private static String seconds(Duration d) {
    return String.format(Locale.ROOT, "%.3f s", d.toNanos() / 1e9);
  }

  private static ObjectNode json(
      String site, List<TimingPlan> plans, Optional<MeasuredReply> measured) {
    ObjectNode root = Json.object().put("site", site).put("node_asked", measured.isPresent());
    ArrayNode all = root.putArray("plans");
    for (TimingPlan plan : plans) {
      ArrayNode terms =
          all.addObject()
              .put("service", plan.service().name())
              .put("failure", plan.failure())
              .put("worst_ms", plan.worst().toNanos() / 1e6)
              .put("beyond", plan.beyond())
              .putArray("terms");
      for (TimingPlan.Term t : plan.terms()) {
        Optional<MeasuredTime> seen = find(plan, t, measured);
        terms
            .addObject()
            .put("term", t.name())
            .put("worst_ms", t.worst().toNanos() / 1e6)
            .put("formula", t.formula())
            .put("measured_ms", seen.map(MeasuredTime::getMillis).orElse(null))
            .put("measured", seen.map(MeasuredTime::getText).orElse(null));
      }
    }
    return root;
  }
}
