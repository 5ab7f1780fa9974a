package dev.mpp.chaos.external;

import static dev.mpp.chaos.lab.LabOptions.STDOUT;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.ServerProbeHistory;
import dev.mpp.chaos.check.SplitBrainDetector;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.demo.Demo;
import dev.mpp.chaos.demo.InteractiveDemo;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs {@code mpp drill} behind HAProxy and compares its report with what applications observed.
 * Exits with 0 on success, 1 if the drill or the checker failed, or 2 if it could not start.
 */
@Command(
    name = "drill",
    mixinStandardHelpOptions = true,
    description = {
      "Run \"mpp drill\" on a temporary deployment while ten clients write through"
          + " HAProxy, and compare its report with the clients' measurements.",
      "Requires HAProxy. Does not require root."
    })
public final class DrillCommand implements Callable<Integer> {
  private static final String ADDRESS = "127.0.0.1";
  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration DRILL_TIMEOUT = Duration.ofMinutes(15);

  @Option(names = "--failures", description = "Drills to run: switchover, standby (default: both)")
  private String failures = "switchover,standby";

  @Option(names = "--stay", description = "Duration of each drill in seconds (default: 10)")
  private int staySeconds = 10;

  @Option(
      names = "--haproxy",
      paramLabel = "PROGRAM",
      description = "HAProxy executable (default: haproxy on the PATH or in /usr/sbin)")
  private Optional<Path> haproxy = Optional.empty();

  @Option(
      names = "--port-offset",
      description = "Offset added to every port of the temporary deployment.")
  private int portOffset = 3_000;

  @Override
  public Integer call() throws Exception {
    Path program =
        SystemCommands.require(
            "haproxy", haproxy, "install HAProxy, or specify its path with --haproxy");
    LabDirectory folder = new LabDirectory(Lab.defaultFolder().resolve("drill"));
    try (Lab demo = Demo.prepare(folder, portOffset, Optional.empty(), new LabConsole())) {
      demo.closeOnShutdown();
      UncheckedIo.runInBackground(new InteractiveDemo(demo)::run);
      Waits.await(READY_TIMEOUT, () -> demo.activeSite().isPresent());
      // The drill's writer creates a table.
      demo.server(demo.awaitReady()).run("GRANT ALL ON demo.* TO 'app'@'%'");
      int port = demo.topology().ports().mysql() + 1;
      startHaproxy(program, demo, port);
      try (Workload load = new Workload(demo.endpoints(), 0, new Workload.Clients(0, 0, true))) {
        // The timeout must outlast a commit that waits while MPP removes a failed standby.
        ClientLogin login =
            ClientLogin.app(port, demo.endpoints().password()).withTimeouts(1_000, 15_000);
        load.addApplicationWriters(10, () -> Optional.of(ADDRESS), login);
        return runDrill(demo, load);
      }
    }
  }

  /**
   * Starts HAProxy in front of the demo's servers, with MPP's HTTP port as the health check.
   *
   * @param program the HAProxy executable
   * @param port the port on which HAProxy accepts clients
   */
  private static void startHaproxy(Path program, Lab demo, int port) {
    LabPorts ports = demo.topology().ports();
    StringBuilder servers = new StringBuilder();
    for (LabSite site : demo.dataSites()) {
      servers.append(
          "  server %1$s:%2$d %1$s:%2$d check addr %1$s port %3$d\n"
              .formatted(site.address(), ports.mysql(), ports.http()));
    }
    Map<String, Object> values = Map.of("address", ADDRESS, "port", port, "servers", servers);
    Path file = demo.folder().resolve("haproxy.cfg");
    LabDirectory.write(file, Template.fill("/drill/haproxy.cfg", values));
    List<String> command = List.of(program.toString(), "-db", "-f", file.toString());
    demo.startAuxiliaryServer(
        "haproxy", NetworkContext.CURRENT, command, demo.folder(), ADDRESS, port);
  }

  /**
   * Runs {@code mpp drill} under load and prints its measurements beside those of the test clients.
   *
   * @return exit status 0 if the drill passed without lost writes or split brain, otherwise 1
   */
  private int runDrill(Lab demo, Workload load) throws IOException {
    if (!Waits.await(
        READY_TIMEOUT, () -> load.isErrorFreeSince(System.nanoTime() - 1_000_000_000L))) {
      String log = LabDirectory.tail(demo.folder().resolve("haproxy.log"), 12);
      throw new LabException("the applications cannot write through HAProxy", log);
    }
    Path json = demo.folder().resolve("drill.json");
    Files.deleteIfExists(json);
    long startNanos = System.nanoTime();
    SystemCommands.Result result =
        demo.node(LabSite.SITE1).runCli(DRILL_TIMEOUT, drillArguments(demo, json));
    load.stopWriters();
    int lost =
        HistoryChecker.findLostWrites(load.acks(), load.rows(demo.hostOf(demo.awaitReady())))
            .size();
    var probes = load.serverHistories().stream().map(ServerProbeHistory::probes).toList();
    long splitBrainMillis = SplitBrainDetector.measure(probes, List.of()).millis();
    STDOUT.println(result.output().strip());
    if (Files.exists(json)) {
      JsonNode drill = new ObjectMapper().readTree(json.toFile()).at("/drill/writes");
      long outageMillis = HistoryChecker.outageMillis(load.acks(), startNanos).orElse(0);
      printRow("", "mpp drill", "applications");
      printRow("acknowledged writes", drill.path("acknowledged").asText(), load.acks().size());
      printRow(
          "failed attempts",
          drill.path("failed").asText(),
          load.failedSince(Long.MIN_VALUE).size());
      printRow(
          "longest time without a write, ms",
          drill.path("kept_connection_ms").asText(),
          outageMillis);
      printRow("acknowledged writes lost", drill.path("lost").asText(), lost);
      printRow("two writable servers, ms", "", splitBrainMillis);
    }
    return result.exitCode() == 0 && lost == 0 && splitBrainMillis == 0 ? 0 : 1;
  }

  /**
   * Returns the arguments for running {@code mpp drill} against the demo.
   *
   * @param json the file that receives the drill's report
   */
  private String[] drillArguments(Lab demo, Path json) throws IOException {
    Path root = demo.folder();
    List<String> arguments = new ArrayList<>();
    arguments.addAll(
        List.of("drill", "--node", Files.readString(root.resolve("operators")).strip()));
    arguments.addAll(List.of("--failures", failures, "--stay", "" + staySeconds, "--yes"));
    arguments.addAll(
        List.of(
            "--reason", "chaos-tests/external-scenarios/run drill", "--report", json.toString()));
    arguments.addAll(List.of("--schema", "demo", "--writer", "app"));
    arguments.addAll(List.of("--writer-password-file", root.resolve("secrets/app").toString()));
    arguments.addAll(List.of("--config", demo.node(LabSite.SITE1).configFile().toString()));
    if (failures.contains("standby")) {
      String standby = demo.peer(demo.awaitReady()).label();
      arguments.addAll(
          List.of("--stop-standby", demoControlCommand(root, "kill mysql " + standby)));
      arguments.addAll(
          List.of("--start-standby", demoControlCommand(root, "start mysql " + standby)));
    }
    return arguments.toArray(String[]::new);
  }

  /**
   * Returns a shell command that controls the demo. The drill's shell inherits this process's class
   * path.
   */
  private static String demoControlCommand(Path root, String request) {
    return "MPP_DEMO_DIR='%s' '%s/bin/java' -XX:TieredStopAtLevel=1 dev.mpp.chaos.DemoMain %s"
        .formatted(root, System.getProperty("java.home"), request);
  }

  /** Prints one measurement as reported by the drill and as observed by the test clients. */
  private static void printRow(String label, String drill, Object applications) {
    STDOUT.println("%-36s %14s %14s".formatted(label, drill, applications));
  }
}
