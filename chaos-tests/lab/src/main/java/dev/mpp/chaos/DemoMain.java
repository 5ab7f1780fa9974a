package dev.mpp.chaos;

import dev.mpp.chaos.demo.Demo;
import dev.mpp.chaos.demo.DemoControlSocket;
import dev.mpp.chaos.demo.DemoMonitor;
import dev.mpp.chaos.demo.InteractiveDemo;
import dev.mpp.chaos.lab.ChaosCase;
import dev.mpp.chaos.lab.ChaosCases;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.PosixSignal;
import dev.mpp.chaos.process.ProcessIdentity;
import dev.mpp.chaos.process.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** The {@code ./mpp demo} command, which runs a local deployment and injects faults into it. */
@Command(
    name = "mpp demo",
    description = "Run two sites with real database servers, and a witness, on this machine.",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT) // each of the commands below has --help, too
public final class DemoMain implements Callable<Integer> {
  /** One process of the running demo. */
  static final class TargetProcess {
    @Parameters(index = "0", paramLabel = "PROCESS", description = "mysql or node")
    String part = "";

    @Parameters(index = "1", paramLabel = "SITE", description = "site1, site2 or witness")
    String site = "";
  }

  @Option(
      names = "--script",
      paramLabel = "SCRIPT",
      description =
          "Run a scenario unattended and print its results: failover, node-kill,"
              + " node-freeze, node-restart, reload, all-kill, power-loss, switchover,"
              + " isolate or uplink-down.")
  private Optional<String> script = Optional.empty();

  @Option(
      names = "--servers",
      description =
          "Database servers per site, 1 to 3 (default: 1). With several, 'kill mysql"
              + " SITE' kills the site's ACTIVE server, and a local replica takes over.")
  private int servers = 1;

  @Option(names = "--port-offset", description = "Add this number to every port (default: 0).")
  private int portOffset;

  @Option(
      names = "--no-relays",
      description =
          "Connect the processes directly, for benchmarks. Disables isolate and uplink-down.")
  private boolean noRelays;

  @Option(
      names = "--until-end-of-input",
      hidden = true,
      description = "Stop the demo when standard input is closed.")
  private boolean untilEndOfInput;

  @Mixin private LabOptions options = new LabOptions();

  private DemoMain() {}

  public static void main(String[] args) {
    System.exit(LabOptions.execute(new DemoMain(), args));
  }

  @Override
  public Integer call() throws Exception {
    Optional<ChaosCase> chosen = script.map(label -> ChaosCases.named(ChaosCases.DEMO, label));
    LabConsole console = new LabConsole(chosen.isPresent() ? System.err : LabOptions.STDOUT);
    if (chosen.isPresent() && servers > 1) {
      throw new LabException("--script supports only one server per site", "omit --servers");
    }
    boolean isolates = chosen.filter(ChaosCase::isolatesSite).isPresent();
    if (isolates && noRelays) {
      throw new LabException("this script needs the relays to cut links", "omit --no-relays");
    }
    Lab demo = Demo.prepare(Demo.folder(), portOffset, servers, options.server, console);
    if (isolates || (chosen.isEmpty() && !noRelays && !untilEndOfInput)) {
      demo.useRelays();
    }
    Runnable shutdown =
        () -> {
          console.log("stopping the demo");
          demo.close();
        };
    // Ctrl-C and SIGTERM arrive as a shutdown of this JVM.
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(shutdown));
    if (chosen.isEmpty()) {
      InteractiveDemo interactive = new InteractiveDemo(demo);
      if (untilEndOfInput) {
        interactive.stopAtEndOfInput();
      }
      interactive.run();
      return 0;
    }
    demo.startAll();
    if (isolates) {
      new DemoMonitor(demo).start();
    }
    // Use no strict timing checks, because users run the demo on arbitrary hardware.
    Workload.Clients clients = new Workload.Clients(10, 0, true);
    return options.runScripts(
        demo, List.of(chosen.get().toScriptWithoutTargets(clients, scene -> List.of())));
  }

  /**
   * Sends a command to the running demo's control socket and prints the reply.
   *
   * @return exit status 0; a failure throws an exception
   */
  private static int sendToDemo(String... arguments) {
    Path socket = Demo.folder().resolve(Demo.SOCKET_FILE);
    LabOptions.STDOUT.println(DemoControlSocket.request(socket, String.join(" ", arguments)));
    return 0;
  }

  /** Asks the running demo to kill the process, and returns the command's exit status. */
  @Command(description = "Kill a database server or MPP node (SIGKILL).")
  int kill(@Mixin TargetProcess target) {
    return sendToDemo("kill", target.part, target.site);
  }

  /** Asks the running demo to suspend the process, and returns the command's exit status. */
  @Command(description = "Suspend a database server or MPP node (SIGSTOP).")
  int freeze(@Mixin TargetProcess target) {
    return sendToDemo("freeze", target.part, target.site);
  }

  /**
   * Asks the running demo to resume the suspended process, and returns the command's exit status.
   */
  @Command(description = "Resume a frozen process (SIGCONT).")
  int thaw(@Mixin TargetProcess target) {
    return sendToDemo("thaw", target.part, target.site);
  }

  /** Asks the running demo to start the process, and returns the command's exit status. */
  @Command(description = "Restart a killed process.")
  int start(@Mixin TargetProcess target) {
    return sendToDemo("start", target.part, target.site);
  }

  @Command(description = "Cut all links of a site: its uplink and the inter-site link.")
  int isolate(
      @Parameters(paramLabel = "SITE", description = "site1, site2 or witness") String site) {
    return sendToDemo("isolate", site);
  }

  @Command(
      name = "uplink-down",
      description = "Disconnect a site from clients, the witness and its external checkpoints.")
  int uplinkDown(
      @Parameters(paramLabel = "SITE", description = "site1, site2 or witness") String site) {
    return sendToDemo("uplink-down", site);
  }

  /** Asks the running demo to restore all network links, and returns the command's exit status. */
  @Command(description = "Restore all links after isolate or uplink-down.")
  int heal() {
    return sendToDemo("heal");
  }

  /** Prints the running demo's status and returns the command's exit status. */
  @Command(description = "Show the demo's processes, the writable server and the DNS answers.")
  int status() {
    return sendToDemo("status");
  }

  /**
   * Stops the demo, forcibly after 40 seconds, and kills any leftover processes.
   *
   * @return exit status 0
   */
  @Command(description = "Stop the demo and all of its processes.")
  int stop() {
    LabDirectory folder = Demo.folder();
    Optional<ProcessIdentity> running =
        ProcessIdentity.read(folder.resolve(Demo.SUPERVISOR_FILE)).filter(ProcessIdentity::isAlive);
    if (running.isPresent()) {
      // The same as Ctrl-C: also ends a script, or a demo that is still starting.
      PosixSignal.TERM.send(running.get().pid());
      if (!Waits.await(Duration.ofSeconds(40), () -> !running.get().isAlive())) {
        running.get().kill();
      }
    }
    List<String> killed = folder.processLauncher().killLeftovers();
    killed.forEach(name -> LabOptions.STDOUT.println("Killed leftover process: " + name));
    LabOptions.STDOUT.println(
        running.isPresent()
            ? "Demo stopped."
            : killed.isEmpty() ? "No demo is running." : "Cleanup complete.");
    return 0;
  }

  /**
   * Deletes the demo's data but keeps its diagnostic evidence.
   *
   * @return exit status 0
   */
  @Command(description = "Delete the data of a stopped demo.")
  int reset() throws IOException {
    LabDirectory folder = Demo.folder();
    if (Files.isDirectory(folder.root())) {
      Demo.reset(folder);
      LabOptions.STDOUT.println(
          "Demo data deleted. The diagnostic files of earlier runs were kept.");
    } else {
      LabOptions.STDOUT.println("No demo data found in " + folder.root());
    }
    return 0;
  }
}
