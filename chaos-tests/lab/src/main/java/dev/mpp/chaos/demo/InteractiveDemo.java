package dev.mpp.chaos.demo;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.ProcessKind.Action;
import dev.mpp.chaos.lab.ServiceEndpoints;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.LabRouter;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.RestartableProcess;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;

/**
 * Runs {@code ./mpp demo} interactively. Starts all processes, serves requests from other terminals
 * until stopped, and prints the changes that a client can observe.
 */
public final class InteractiveDemo {
  /**
   * How often to print a hint while waiting for the first ACTIVE site, which is slow on a busy
   * machine.
   */
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(30);

  private static final String GUIDE =
      """

      The demo is ready, and ${active} is ACTIVE. Run these commands in a second terminal.

      Dashboard: http://${other.address}:${http}/ (served by ${other})

      Connect to ${router}:${mysql}. This is the router, which follows every role change.
        mariadb --no-defaults --skip-ssl -h ${router} -P ${mysql} -u app -p${password} demo
        Test write: INSERT INTO notes (note) VALUES ('hello'); SELECT @@server_id;
        JDBC URL:   jdbc:mysql://${router}:${mysql}/demo?sslMode=DISABLED&user=app&password=${password}
        Use jdbc:mariadb:// with MariaDB's driver, and port ${reads} to read from the standby.

      Inspect
        ./mpp status                     Show the service and its servers
        ./mpp watch                      Follow the status and events
        ./mpp demo status                List the demo's processes
        dig @${address} -p ${dns} db.example.com        # address of the ACTIVE site
        dig @${other.address} -p ${dns} db.example.com TXT    # its name and epoch

      Inject a fault (after a failover, use ${other})
        COMMAND                          FAULT                  UNDO
        ./mpp demo kill mysql ${active}      Database crash         ./mpp demo start mysql ${active}
        ./mpp demo kill node ${active}       MPP node crash         ./mpp demo start node ${active}
        ./mpp demo freeze node ${active}     MPP node hang          ./mpp demo thaw node ${active}
        ./mpp demo uplink-down ${active}     Internet uplink down   ./mpp demo heal
        ./mpp demo isolate ${active}         All links down         ./mpp demo heal

      Stop the demo with Ctrl-C or ./mpp demo stop.
      Data, logs and passwords: ${root}
      """;

  private final Lab demo;
  private final CountDownLatch stopRequested = new CountDownLatch(1);

  private final DemoMonitor monitor;

  private Optional<LabSite> active = Optional.empty();
  private volatile Optional<LabRouter> router = Optional.empty();

  /** Another program has started the demo, and needs neither the router nor the instructions. */
  private boolean isUnattended;

  public InteractiveDemo(Lab demo) {
    this.demo = demo;
    monitor = new DemoMonitor(demo);
  }

  /** Stops the demo when standard input closes, which means that the parent process has exited. */
  public void stopAtEndOfInput() {
    isUnattended = true;
    UncheckedIo.runInBackground(
        () -> {
          UncheckedIo.tryRun(() -> System.in.transferTo(OutputStream.nullOutputStream()));
          stopRequested.countDown();
        });
  }

  /**
   * Starts the demo, prints usage instructions once a site is ACTIVE, and serves control requests
   * until asked to stop.
   */
  public void run() throws InterruptedException {
    demo.startAll();
    ServiceEndpoints stage = demo.endpoints();
    monitor.start();
    try (DemoControlSocket _ =
        new DemoControlSocket(demo.folder().resolve(Demo.SOCKET_FILE), this::handleRequest)) {
      while (!Waits.await(PROGRESS_INTERVAL, Duration.ofMillis(100), this::pollStartupFinished)) {
        demo.console().log("waiting for a site to become ACTIVE; run ./mpp status for details");
      }
      Optional<String> ended = demo.unexpectedExit();
      if (ended.isPresent()) {
        throw new LabException(ended.get(), "see " + demo.folder() + "/<site>/node.log");
      }
      if (active.isPresent()) {
        demo.confirmBootstrap();
        replicateApplicationPassword(demo.server(active.get()));
        if (!isUnattended) {
          router = Optional.of(demo.closeWithLab(startRouter()));
          LabPorts ports = demo.topology().ports();
          demo.console().print(guide(active.get(), ports, stage.password(), demo.folder()));
        }
      }
      stopRequested.await();
    }
  }

  private LabRouter startRouter() {
    LabPorts ports = demo.topology().ports();
    List<String> arguments = new ArrayList<>(List.of("--service=" + demo.topology().service()));
    arguments.add("--read-port=" + ports.routerReads());
    demo.sites().forEach(site -> arguments.add("--nodes=" + site.address() + ":" + ports.http()));
    return LabRouter.start(
        new LabDirectory(demo.folder()),
        NetworkContext.CURRENT,
        Program.installed(List.of("-XX:TieredStopAtLevel=1")),
        ports.mysql(),
        arguments);
  }

  /** MySQL salts the password on each server, so that readiness checks could not compare it. */
  private void replicateApplicationPassword(DatabaseServer server) {
    if (server.flavor() == LabFlavor.MYSQL) {
      try {
        server.run("ALTER USER 'app'@'%%' IDENTIFIED BY '%s'".formatted(server.secret("app")));
      } catch (LabException e) {
        demo.console().log("the password of app was not replicated; see ./mpp ready");
      }
    }
  }

  /**
   * Refreshes the recorded ACTIVE site and returns whether to stop waiting for startup: a site is
   * ACTIVE, a process exited unexpectedly, or a stop was requested.
   */
  private boolean pollStartupFinished() {
    active = demo.activeSite();
    return stopRequested.getCount() == 0 || demo.unexpectedExit().isPresent() || active.isPresent();
  }

  /**
   * Returns the connection instructions and suggested experiments.
   *
   * @param active the ACTIVE site, the only one at which faults have a visible effect
   */
  static String guide(LabSite active, LabPorts ports, String password, Path root) {
    LabSite other = active.equals(LabSite.SITE1) ? LabSite.SITE2 : LabSite.SITE1;
    Map<String, Object> values = new HashMap<>(Map.of("password", password, "root", root));
    values.putAll(Map.of("dns", ports.dns(), "http", ports.http(), "mysql", ports.mysql()));
    values.putAll(Map.of("router", LabRouter.ADDRESS, "reads", ports.routerReads()));
    values.putAll(Map.of("active", active, "address", active.address()));
    values.putAll(Map.of("other", other, "other.address", other.address()));
    return Template.fillText(GUIDE, values);
  }

  /** Executes one space-separated command from the control socket and returns the reply text. */
  private String handleRequest(String line) {
    String[] arguments = line.strip().split(" +");
    return switch (arguments[0]) {
      case "stop" -> {
        stopRequested.countDown();
        yield "stopping";
      }
      case "ready" -> demo.awaitReady().label();
      case "restore" -> demo.restore().label();
      case "switchover" -> {
        LabSite target = demo.peer(demo.siteNamed(arguments[1]));
        demo.switchover(target);
        yield target.label();
      }
      // SQL to run as administrator on the ACTIVE server, Base64-encoded to fit on one line.
      case "sql" ->
          demo.server(demo.awaitReady())
              .run(new String(Base64.getDecoder().decode(arguments[1]), StandardCharsets.UTF_8));
      case "resolve" ->
          demo.endpoints().resolve().orElseThrow(() -> new LabException("no site is ACTIVE"));
      case "login" -> demo.endpoints().password();
      case "status" -> status();
      case "isolate" -> cutLinks(arguments, demo::isolate, "all links are down");
      case "uplink-down" -> cutLinks(arguments, demo::cutUplink, "the uplink is down");
      case "heal" -> {
        demo.healNetwork();
        demo.console().log("all links are restored");
        yield "done: all links are restored";
      }
      case "kill", "freeze", "thaw", "start" -> controlProcess(line, arguments);
      default -> throw new LabException("unknown request: " + arguments[0]);
    };
  }

  /**
   * Applies a network fault to a site and returns the reply for the user.
   *
   * @param arguments the command name and the site name
   * @param result a description of the fault's effect
   */
  private String cutLinks(String[] arguments, Consumer<LabSite> fault, String result) {
    if (arguments.length != 2) {
      throw new LabException("usage: " + arguments[0] + " site1|site2|witness");
    }
    LabSite site = demo.siteNamed(arguments[1]);
    fault.accept(site);
    demo.console().log(site + ": " + result);
    return "done: %s at %s. Follow it with ./mpp watch; undo it with ./mpp demo heal"
        .formatted(result, site);
  }

  /**
   * Kills, freezes, thaws or starts a process and returns the reply for the user.
   *
   * @param line the original request, repeated in the reply
   * @param arguments the action, process kind and site name
   */
  private String controlProcess(String line, String[] arguments) {
    if (arguments.length != 3) {
      throw new LabException("usage: " + arguments[0] + " mysql|node site1|site2|witness");
    }
    ProcessKind part =
        LabException.requireByLabel(
            "process", List.of(ProcessKind.values()), InteractiveDemo::name, arguments[1]);
    LabSite site = demo.siteNamed(arguments[2]);
    Action action = Action.valueOf(arguments[0].toUpperCase(Locale.ROOT));
    List<ChildProcess> running =
        demo.daemons(part, site).stream().flatMap(d -> d.running().stream()).toList();
    boolean allRunning = running.size() == demo.daemons(part, site).size();
    boolean frozen = running.stream().anyMatch(ChildProcess::isFrozen);
    if (action == Action.START && allRunning && frozen) {
      throw new LabException(
          "the process is running but frozen", "./mpp demo thaw " + arguments[1] + " " + site);
    }
    boolean already =
        switch (action) {
          case START -> allRunning;
          case FREEZE -> !running.isEmpty() && running.stream().allMatch(ChildProcess::isFrozen);
          case THAW -> !running.isEmpty() && !frozen;
          case KILL -> false;
        };
    if (already) {
      String state = action == Action.FREEZE ? "is already frozen" : "is already running";
      return "nothing to do: " + arguments[1] + " at " + site + " " + state;
    }
    demo.control(action, part, site);
    return "done: " + line.strip();
  }

  private static String name(ProcessKind part) {
    return part.name().toLowerCase(Locale.ROOT);
  }

  /** Returns one line per process and per monitored subject. */
  private String status() {
    List<String> lines = new ArrayList<>();
    for (LabSite site : demo.sites()) {
      for (ProcessKind part : site.processKinds()) {
        for (RestartableProcess daemon : demo.daemons(part, site)) {
          var state =
              daemon.running().map(c -> (c.isFrozen() ? "FROZEN" : "running") + ", pid " + c.pid());
          lines.add("%-8s %-6s %s".formatted(site, name(part), state.orElse("down")));
        }
      }
    }
    router
        .map(LabRouter::process)
        .map(process -> process.isAlive() ? "running, pid " + process.pid() : "down")
        .ifPresent(state -> lines.add("%-8s %-6s %s".formatted("client", "router", state)));
    lines.addAll(monitor.describe());
    return String.join("\n", lines);
  }
}
