package dev.mpp.chaos;

import dev.mpp.chaos.demo.Control;
import dev.mpp.chaos.demo.Demo;
import dev.mpp.chaos.demo.DemoMonitor;
import dev.mpp.chaos.demo.Interactive;
import dev.mpp.chaos.lab.Case;
import dev.mpp.chaos.lab.Cases;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.Load;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Identity;
import dev.mpp.chaos.process.Signals;
import dev.mpp.chaos.process.Trouble;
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

/** {@code ./mpp demo}. */
@Command(
    name = "mpp demo",
    description = "Two sites, a witness and real MariaDB servers on this machine.",
    mixinStandardHelpOptions = true,
    scope = ScopeType.INHERIT) // each of the commands below has --help, too
public final class DemoMain implements Callable<Integer> {
  /** One process of the running demo. */
  static final class Victim {
    @Parameters(index = "0", paramLabel = "PART", description = "mysql or node")
    String part = "";

    @Parameters(index = "1", paramLabel = "SITE", description = "site1, site2 or witness")
    String site = "";
  }

  @Option(
      names = "--script",
      paramLabel = "SCRIPT",
      description =
          "run unattended: failover, node-kill, node-freeze, node-restart, reload, all-kill,"
              + " power-loss, switchover, isolate, uplink-down")
  private Optional<String> script = Optional.empty();

  @Option(
      names = "--servers",
      description =
          "at each site, 1 to 3 (default: 1); with several, kill mysql site1 kills the ACTIVE one"
              + " there, and its neighbour takes over")
  private int servers = 1;

  @Option(names = "--port-offset", description = "added to every port (default: 0)")
  private int portOffset;

  @Option(
      names = "--no-relays",
      description =
          "connect the processes directly, for benchmarks; disables isolate and uplink-down")
  private boolean noRelays;

  @Option(
      names = "--until-end-of-input",
      hidden = true,
      description = "for programs that start a demo: it ends with its standard input")
  private boolean untilEndOfInput;

  @Mixin private LabOptions options = new LabOptions();

  private DemoMain() {}

  /** See the class. */
  public static void main(String[] args) {
    System.exit(LabOptions.execute(new DemoMain(), args));
  }

  @Override
  public Integer call() throws Exception {
    Optional<Case> chosen = script.map(label -> Cases.named(Cases.DEMO, label));
    Console console = new Console(chosen.isPresent() ? System.err : LabOptions.ANSWER);
    if (chosen.isPresent() && servers > 1) {
      throw new Trouble("--script plays with one server at each site", "leave --servers out");
    }
    boolean isolates = chosen.filter(Case::isolatesSite).isPresent();
    if (isolates && noRelays) {
      throw new Trouble("this script needs the relays to cut links", "omit --no-relays");
    }
    Lab demo = Demo.prepare(Demo.folder(), portOffset, servers, options.server, console);
    if (isolates || (chosen.isEmpty() && !noRelays && !untilEndOfInput)) {
      demo.useRelays();
    }
    Runnable end =
        () -> {
          console.say("stopping everything");
          demo.close();
        };
    // Ctrl-C and SIGTERM arrive as a shutdown of this JVM.
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(end));
    if (chosen.isEmpty()) {
      Interactive interactive = new Interactive(demo);
      if (untilEndOfInput) {
        interactive.stopAtEndOfInput();
      }
      interactive.run();
      return 0;
    }
    demo.up();
    if (isolates) {
      new DemoMonitor(demo).start();
    }
    // Whoever tries it does so on any machine.
    Load.Clients ten = new Load.Clients(10, 0, true);
    return options.play(demo, List.of(chosen.get().tried(ten, scene -> List.of())));
  }

  private static int ask(String... words) {
    Path socket = Demo.folder().resolve(Demo.SOCKET);
    LabOptions.ANSWER.println(Control.request(socket, String.join(" ", words)));
    return 0;
  }

  @Command(description = "SIGKILL one process of the running demo.")
  int kill(@Mixin Victim victim) {
    return ask("kill", victim.part, victim.site);
  }

  @Command(description = "SIGSTOP one process of the running demo.")
  int freeze(@Mixin Victim victim) {
    return ask("freeze", victim.part, victim.site);
  }

  @Command(description = "SIGCONT one process of the running demo.")
  int thaw(@Mixin Victim victim) {
    return ask("thaw", victim.part, victim.site);
  }

  @Command(description = "Start a killed process of the running demo again.")
  int start(@Mixin Victim victim) {
    return ask("start", victim.part, victim.site);
  }

  @Command(description = "Cut all links of a site: its uplink and the private link.")
  int isolate(
      @Parameters(paramLabel = "SITE", description = "site1, site2 or witness") String site) {
    return ask("isolate", site);
  }

  @Command(
      name = "uplink-down",
      description = "Cut a site off from clients, the witness and its external checkpoints.")
  int uplinkDown(
      @Parameters(paramLabel = "SITE", description = "site1, site2 or witness") String site) {
    return ask("uplink-down", site);
  }

  @Command(description = "Restore all links after isolate or uplink-down.")
  int heal() {
    return ask("heal");
  }

  @Command(description = "What runs, who is writable, what DNS says.")
  int status() {
    return ask("status");
  }

  @Command(description = "End the running demo and everything it started.")
  int stop() {
    Folder folder = Demo.folder();
    Optional<Identity> running =
        Identity.read(folder.resolve(Demo.SUPERVISOR)).filter(Identity::alive);
    if (running.isPresent()) {
      // The same as Ctrl-C: also ends a script, or a demo that is still starting.
      Signals.TERM.send(running.get().pid());
      if (!Deadline.await(Duration.ofSeconds(40), () -> !running.get().alive())) {
        running.get().kill();
      }
    }
    List<String> killed = folder.children().endStale();
    killed.forEach(name -> LabOptions.ANSWER.println("ended a left-over process: " + name));
    LabOptions.ANSWER.println(
        running.isPresent() ? "stopped" : killed.isEmpty() ? "no demo was running" : "cleaned up");
    return 0;
  }

  @Command(description = "Delete the demo's data (not while it runs).")
  int reset() throws IOException {
    Folder folder = Demo.folder();
    if (Files.isDirectory(folder.root())) {
      Demo.reset(folder);
      LabOptions.ANSWER.println("data deleted; the evidence is kept");
    } else {
      LabOptions.ANSWER.println("nothing to reset in " + folder.root());
    }
    return 0;
  }
}
