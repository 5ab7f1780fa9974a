package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options and report output shared by all lab commands. */
public final class LabOptions {
  /**
   * The original standard output, reserved for results. Library output is redirected to standard
   * error.
   */
  public static final PrintStream STDOUT = System.out;

  public static final String SERVER_HELP =
      "Server installation that contains bin/mariadbd or bin/mysqld (default: the"
          + " installed MariaDB)";

  @Option(names = "--server", paramLabel = "DIR", description = SERVER_HELP)
  public Optional<Path> server = Optional.empty();

  @Option(
      names = {"--runs", "--rounds"},
      description = "Number of runs (default: 1)")
  private int runs = 1;

  @Option(
      names = "--first",
      description = "Number of the first run, to resume a series (default: 1)")
  private int firstRun = 1;

  @Option(
      names = "--seed",
      description =
          "Random seed of the first run, incremented for each further run (default: random)")
  private long seed = System.nanoTime() & 0xffff_ffffL;

  @Option(names = "--json", description = "Print only one JSON object per case on stdout.")
  private boolean json;

  @Option(names = "--markdown", description = "Print only a Markdown table on stdout.")
  private boolean markdown;

  @Mixin private SpeedTargetOption speedTargets = new SpeedTargetOption();

  /**
   * Configures logging and runs a picocli command.
   *
   * @return the exit status: 0 for success, 1 if a case failed, 2 for a startup or usage error
   */
  public static int execute(Object command, String[] args) {
    System.setOut(System.err);
    System.setProperty("logback.configurationFile", "demo/logback-demo.xml");
    // Initialize SLF4J now, because it warns about concurrent initialization.
    Object unused = org.slf4j.LoggerFactory.getILoggerFactory();
    return commandLine(command, 2).execute(args);
  }

  /**
   * Creates a command line that prints a {@link LabException} without a stack trace and exits with
   * the given code on any exception.
   */
  public static CommandLine commandLine(Object command, int errorExitCode) {
    CommandLine line = new CommandLine(command).setCaseInsensitiveEnumValuesAllowed(true);
    // The demo has scripts and subcommands of the same name, such as "isolate".
    line.setAllowSubcommandsAsOptionParameters(true);
    line.setOut(new PrintWriter(STDOUT, true, StandardCharsets.UTF_8));
    return line.setExecutionExceptionHandler(
        (e, _, _) -> {
          System.err.println(line.getCommandName() + ": " + ScriptRunner.describeFailure(e));
          return errorExitCode;
        });
  }

  /** Starts a lab in network namespaces. */
  public Lab startLab(LabTopology topology, LabNode.Program node) {
    return Lab.inNamespaces(topology, server, site -> node);
  }

  /** Makes a missed speed target fail its case, with or without the option. */
  public void enforceSpeedTargets() {
    speedTargets.enforce();
  }

  /** Like {@link #startLab}, with a steppable wall clock at each site. */
  public Lab startLabWithOwnClocks(LabTopology topology, LabNode.Program node) {
    return Lab.inNamespaces(topology, server, site -> node, ClockFaults::installClocks);
  }

  /** Prints a remark, to standard error if {@code --json} or {@code --markdown} is set. */
  public void note(String line) {
    (json || markdown ? System.err : STDOUT).println(line);
  }

  /**
   * Runs the scripts in order, stopping early if the deployment does not recover. Returns the exit
   * code.
   */
  public int runScripts(Deployment lab, List<ChaosScript> scripts) {
    return runScripts(lab, scripts, _ -> {});
  }

  /**
   * Runs the scripts, stopping if one aborts, then prints the reports and passes them to the
   * callback.
   *
   * @return exit status 0 if all scripts passed, otherwise 1
   */
  public int runScripts(
      Deployment lab, List<ChaosScript> scripts, Consumer<List<CaseReport>> afterPrinting) {
    List<CaseReport> reports = new ArrayList<>();
    for (ChaosScript script : scripts) {
      reports.add(run(new ScriptRunner(lab, script, seed, false), 0));
      if (reports.getLast().wasAborted()) {
        break;
      }
    }
    int status = print(reports);
    afterPrinting.accept(reports);
    return status;
  }

  /** Runs a script, replacing the deployment after each failed run. Returns the exit code. */
  public int runOnFreshDeployments(ChaosScript script, Supplier<Deployment> deployments) {
    IntFunction<CaseReport> runFrom =
        completedRuns -> {
          try (Deployment lab = deployments.get()) {
            return run(new ScriptRunner(lab, script, seed, true), completedRuns);
          }
        };
    return print(List.of(CaseReport.acrossDeployments(runFrom)));
  }

  /** Performs the runs requested on the command line, skipping the first {@code completedRuns}. */
  private CaseReport run(ScriptRunner runner, int completedRuns) {
    if (runs < 1 || firstRun < 1) {
      throw new LabException(
          "--runs %d --first %d: both must be at least 1".formatted(runs, firstRun));
    }
    CaseReport report = runner.run(firstRun - 1 + completedRuns, runs - completedRuns);
    return speedTargets.isEnforced() ? report.enforcingSpeedTargets() : report;
  }

  /**
   * Prints the reports in the selected format.
   *
   * @return exit status 0 if all cases passed, otherwise 1
   */
  private int print(List<CaseReport> reports) {
    if (markdown) {
      STDOUT.println(CaseReport.markdown(reports));
    } else {
      reports.forEach(report -> STDOUT.println(json ? report.toJson() : report.toText()));
    }
    STDOUT.flush();
    return reports.stream().allMatch(CaseReport::passed) ? 0 : 1;
  }
}
