package dev.mpp.cli.drill;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorOptions;
import dev.mpp.cli.drill.Drill.Failure;
import dev.mpp.cli.drill.DrillReport.Step;
import dev.mpp.cli.drill.DrillReport.Writes;
import dev.mpp.cli.terminal.Text;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.proto.v1.ServiceReadiness;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "drill",
    mixinStandardHelpOptions = true,
    description = {
      "Rehearses failures of a service that is in use, in production or staging, and reports what"
          + " they cost. Refused unless \"mpp ready\" says that a failover would work now.",
      "The role goes back to where it was, also after Ctrl-C and after a step that failed.",
    },
    footer = {
      "",
      "Failures (--failures, in the order given; default: switchover):",
      "  switchover  ACTIVE moves to the other site, stays there, and moves back",
      "  manager     the process of MPP at the ACTIVE site ends; its supervisor (systemd) has to",
      "              start the next one, and the role stays. Needs that site's address in --node",
      "  standby     the server that would take over is stopped and started again, by the commands",
      "              that you give; the role stays, and nobody could take over meanwhile",
      "",
      "With --writer two clients write a row every 50 ms all the time, and the report says how many"
          + " writes failed, for how long there were none (RTO), and how many confirmed ones were"
          + " lost (RPO). The account needs CREATE, DROP, INSERT and SELECT in --schema.",
      "",
      "Examples:",
      "  mpp drill db.example.com --reason \"quarterly test\" --report drill.html",
      "  mpp drill --failures standby --stop-standby \"ssh db2 systemctl stop mysql\""
          + " --start-standby \"ssh db2 systemctl start mysql\" --reason \"quarterly test\"",
      "",
      "Exit status: 0 all went as it should, and nothing was lost; 1 refused, or something did not;"
          + " 2 wrong usage; 3 no node can be reached.",
    })
public final class DrillCommand implements Callable<Integer> {
  private final Cli cli;

  @Parameters(
      paramLabel = "SERVICE",
      arity = "0..1",
      description = "Name of the service; may be left out when there is one only.")
  private String service = "";

  @Option(
      names = "--failures",
      split = ",",
      paramLabel = "FAILURE",
      description = "What is rehearsed: switchover, manager, standby.")
  private List<Failure> failures = List.of(Failure.SWITCHOVER);

  @Option(
      names = "--stay",
      paramLabel = "SECONDS",
      description = "How long each failure lasts, up to 3600 (default: 10).")
  private int stay = 10;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Writes the report: .html for people, .json for programs. May be repeated.")
  private List<Path> reports = List.of();

  @Option(names = "--dry-run", description = "Only say what would be done, and whether it could.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not ask; for scripts.")
  private boolean yes;

  @Option(
      names = "--writer",
      paramLabel = "USER",
      description = "An account of the servers that writes all the while.")
  private Optional<String> writer = Optional.empty();

  @Option(
      names = "--writer-password-file",
      paramLabel = "FILE",
      description = "Its password is the first line of this file.")
  private @Nullable Path password;

  @Option(names = "--schema", paramLabel = "SCHEMA", description = "Where it makes its table.")
  private String schema = "";

  @Mixin private ConfiguredServers servers = new ConfiguredServers();
  @Mixin private StandbyServer standby = new StandbyServer();
  @Mixin private OperatorOptions who = new OperatorOptions();

  public DrillCommand(Cli cli) {
    this.cli = cli;
  }

  @java.lang.Override
  public Integer call() {
    List<Failure> wanted = failures.stream().distinct().toList();
    if (stay < 1 || stay > 3600) {
      throw CliFailure.usage("--stay " + stay + " is not 1 to 3600");
    }
    if (writer.isPresent() && (password == null || schema.isEmpty())) {
      throw CliFailure.usage("--writer needs --writer-password-file and --schema");
    }
    standby.check(wanted.contains(Failure.STANDBY));
    reports.forEach(DrillCommand::checkReport);
    String reason = dryRun ? "" : who.needReason("mpp drill", cli.terminal());
    ServiceReadiness before = Drill.readiness(cli, service);
    String name = Text.clean(before.getService());
    Optional<String> other = Drill.next(before);
    if (!before.getWorks() || other.isEmpty()) {
      throw CliFailure.refused(
          "no drill now: %s (mpp ready %s)".formatted(before.getSentence(), name));
    }
    if (wanted.contains(Failure.MANAGER)) {
      var unused = cli.nodes().at(before.getActive()); // or it would be found missing half-way
    }
    PrintWriter out = cli.terminal().out();
    out.println(name + ": " + before.getSentence());
    wanted.forEach(
        f -> out.println("  " + f.plan.formatted(before.getActive(), other.get(), stay)));
    if (dryRun) {
      return 0;
    }
    if (!yes && !cli.terminal().confirms("Type the name of the service to begin: ", name)) {
      throw CliFailure.refused("nothing was done");
    }
    DrillReport report =
        new Drill(cli, before, who.user(), reason, Duration.ofSeconds(stay), standby)
            .run(wanted, began -> writer(name, began));
    summary(out, report);
    reports.forEach(file -> write(report, file));
    return report.passed() ? 0 : CliFailure.REFUSED;
  }

  /** What cannot be written is said before anything happens. */
  private static void checkReport(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    if (!file.toString().matches(".*\\.(html|json)")) {
      throw CliFailure.usage("--report " + file + ": write a name that ends in .html or .json");
    }
    if (folder == null || !Files.isWritable(Files.exists(file) ? file : folder)) {
      throw CliFailure.usage("--report " + file + " cannot be written");
    }
  }

  /** Begins to write; empty when nobody shall. */
  private Optional<DrillWriter> writer(String name, long began) {
    Path file = password;
    if (writer.isEmpty() || file == null) {
      return Optional.empty();
    }
    try {
      String secret = Files.readString(file).lines().findFirst().orElse("");
      List<ConfiguredServers.Server> all =
          servers.all(cli.terminal().err()).values().stream()
              .filter(s -> s.service().name().name().equals(name) && !s.follower())
              .toList();
      if (all.isEmpty()) {
        throw CliFailure.usage("--config has no service " + name);
      }
      List<NodeAddress> addresses = all.stream().map(ConfiguredServers.Server::address).toList();
      Credentials account =
          new Credentials(writer.get(), () -> secret).with(all.getFirst().encryption());
      return Optional.of(new DrillWriter(addresses, account, servers.timeout(), schema, began));
    } catch (ConfiguredServers.Unusable e) {
      throw CliFailure.usage(String.valueOf(e.getMessage()));
    } catch (IOException | IllegalArgumentException e) {
      throw CliFailure.refused("--writer: " + e.getMessage());
    }
  }

  private static void summary(PrintWriter out, DrillReport report) {
    for (Step s : report.steps()) {
      out.println("%-4s %s: %s".formatted(s.ok() ? "ok" : "NO", s.name(), s.end()));
    }
    report.writes().map(Writes::text).ifPresent(out::println);
    String home = report.home();
    out.println(
        report.restored()
            ? "%s; %s is ACTIVE as before".formatted(report.passed() ? "passed" : "FAILED", home)
            : "FAILED, and not all is as before: look at mpp status. The role belongs to %s: mpp switchover %s --to %1$s"
                .formatted(home, report.service()));
    out.flush();
  }

  private void write(DrillReport report, Path file) {
    try {
      boolean json = file.toString().endsWith(".json");
      Files.writeString(file, json ? report.json() : report.html(cli.terminal().zone()));
    } catch (IOException e) {
      throw CliFailure.refused("the report cannot be written: " + e);
    }
  }
}
