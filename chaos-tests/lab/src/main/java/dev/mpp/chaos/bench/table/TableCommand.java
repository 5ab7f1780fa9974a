package dev.mpp.chaos.bench.table;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./mpp bench table} command. A failure in one group of rows does not stop the rest. */
@Command(
    name = "table",
    mixinStandardHelpOptions = true,
    description = {
      "Time each feature beside its baseline, and print a Markdown table row by row. Requires root.",
      "",
      "logical   Reseed and server add on MariaDB, against mariadb-dump and mydumper",
      "physical  The same with mpp-seed-ssh, against mariadb-backup",
      "clone     The same on MySQL, against CLONE",
      "commands  Administrative commands with nothing to do, at 0 and 50 ms",
      "gtid      Adoption, idle CPU and a switchover on MySQL, by number of GTID intervals",
      "start     A node's start, and a crash failover just afterwards, against --baseline",
      "failover  Switchovers and crash failovers under load, against --baseline",
      "status    mpp status, mpp journal and the HTTP API, against --baseline",
      "dns       DNS answers over UDP and TCP, against gdnsd",
      "router    Latency, CPU time, bulk transfer and memory, against HAProxy and MySQL Router",
      "idle      CPU and memory of an idle node, against the idle server",
      "",
      "Exits with 1 if a measurement fails, but not if it misses its target."
    })
public final class TableCommand implements Callable<Integer> {
  enum Group {
    logical,
    physical,
    clone,
    commands,
    gtid,
    start,
    failover,
    status,
    dns,
    router,
    idle
  }

  enum Size {
    small,
    large
  }

  @Parameters(paramLabel = "GROUP", description = "Groups of rows to measure (default: all).")
  List<Group> groups = List.of(Group.values());

  @Option(names = "--skip", split = ",", paramLabel = "GROUP", description = "Groups to leave out.")
  private List<Group> skipped = List.of();

  @Option(names = "--size", description = "Measure only the small or only the large inputs.")
  private Optional<Size> size = Optional.empty();

  @Option(
      names = "--baseline",
      paramLabel = "DIR",
      description = "An older checkout, or the directory that a checkout builds, with bin and lab.")
  private Optional<Path> baseline = Optional.empty();

  @Option(
      names = "--mysql",
      paramLabel = "DIR",
      description = "MySQL installation (default: the one that ./mpp test --full installs).")
  private Path mysql =
      Path.of(
          System.getenv().getOrDefault("XDG_CACHE_HOME", System.getenv("HOME") + "/.cache"),
          "mpp/mysql-8.4");

  @Option(
      names = "--runs",
      description = "Runs of each short measurement, of which the median counts (default: 3).")
  int runs = 3;

  @Option(
      names = "--idle-seconds",
      description = "Age of the idle nodes. The last fifth is measured (default: 1800).")
  private int idleSeconds = 1800;

  @Option(
      names = "--schema",
      description = "Tables to copy: orders, with two secondary indexes (default), or documents.")
  CopyRows.Schema schema = CopyRows.Schema.orders;

  final Table table = new Table(LabOptions.STDOUT);
  private final LabDirectory folder = new LabDirectory(Lab.defaultFolder().resolve("table"));
  private LabConsole log = new LabConsole();
  private boolean failed;

  @Override
  public Integer call() throws IOException {
    if (!HostRequirements.IS_ROOT || runs < 1 || idleSeconds < 5) {
      throw new LabException(
          "run as root, with --runs of 1 or more and --idle-seconds of 5 or more");
    }
    Path logFile = folder.resolve("commands.log");
    try (var _ = folder.lock("benchmark", "set MPP_LAB_DIR to another directory", log);
        var out = new PrintStream(Files.newOutputStream(logFile), true, StandardCharsets.UTF_8)) {
      System.err.println("The commands and their output are in " + logFile);
      log = new LabConsole(out);
      Path launcher = Path.of(System.getProperty("mpp.launcher", ""));
      Build current = Build.of(launcher.resolve("../.."), folder.resolve("cache"));
      Optional<Build> older =
          baseline.map(path -> Build.of(path, folder.resolve("baseline-cache")));
      table.printHeader();
      measure(() -> new CopyRows(this).run(current, mariaDb()), Group.logical, Group.physical);
      measure(() -> new CopyRows(this).run(current, mySql()), Group.clone);
      measure(() -> new CommandRows(this).run(current), Group.commands);
      measure(() -> new GtidRows(this).run(current), Group.gtid);
      measure(
          () -> new NodeRows(this).run(current, older), Group.start, Group.failover, Group.status);
      measure(() -> new DnsRows(this).run(current), Group.dns);
      measure(() -> new RouterRows(this).run(current), Group.router);
      measure(() -> new IdleRows(this).run(current, Duration.ofSeconds(idleSeconds)), Group.idle);
    }
    return failed ? 1 : 0;
  }

  /** Runs a step if any of the groups that share its deployment is selected. */
  private void measure(Runnable step, Group... shared) {
    List<Group> selected = List.of(shared).stream().filter(this::includes).toList();
    if (!selected.isEmpty()) {
      long startNanos = System.nanoTime();
      reportFailure(selected.toString(), step);
      System.err.printf("%s took %.0f s%n", selected, Waits.secondsSince(startNanos));
    }
  }

  /** Runs a step, and prints a row instead of throwing if it fails. */
  void reportFailure(String subject, Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      failed = true;
      log.log(subject + " failed: " + e);
      table.printFailure(subject, String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
    }
  }

  boolean includes(Group group) {
    return groups.contains(group) && !skipped.contains(group);
  }

  boolean includes(Size wanted) {
    return size.orElse(wanted) == wanted;
  }

  InstalledServer mariaDb() {
    return HostRequirements.findServer(Optional.empty());
  }

  InstalledServer mySql() {
    return HostRequirements.findServer(Optional.of(mysql));
  }

  /** Creates hosts in a directory of this name, which keeps their logs until the next run. */
  BenchDeployment createHosts(String name, Build build) {
    log.log("deployment " + name);
    return new BenchDeployment(folderOf(name), build, mariaDb(), log);
  }

  LabDirectory folderOf(String name) {
    return new LabDirectory(folder.resolve(name));
  }

  static void requireProgram(String program) {
    SystemCommands.require(program, Optional.empty(), "install it, or use --skip");
  }
}
