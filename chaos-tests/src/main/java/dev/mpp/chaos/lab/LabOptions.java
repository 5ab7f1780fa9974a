package dev.mpp.chaos.lab;

import dev.mpp.chaos.process.Mpp;
import dev.mpp.chaos.process.Trouble;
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
import picocli.CommandLine.Option;

/** What every command has that plays something, and how it is told. */
public final class LabOptions {
  /** It belongs to the answer alone; what a library prints must not get into it. */
  public static final PrintStream ANSWER = System.out;

  public static final String SERVER =
      "folder of another server, with bin/mariadbd or bin/mysqld (default: the installed MariaDB)";

  @Option(names = "--server", paramLabel = "DIR", description = SERVER)
  public Optional<Path> server = Optional.empty();

  @Option(
      names = {"--runs", "--rounds"},
      description = "how often (default: 1)")
  private int runs = 1;

  @Option(
      names = "--first",
      description = "number of the first one, to go on with a campaign (default: 1)")
  private int first = 1;

  @Option(
      names = "--seed",
      description =
          "of every random choice in the first run; the next ones count up (default: new)")
  private long seed = System.nanoTime() & 0xffff_ffffL;

  @Option(names = "--json", description = "one JSON object a case on stdout, nothing else")
  private boolean json;

  @Option(names = "--markdown", description = "a table for documents on stdout, nothing else")
  private boolean markdown;

  /** Exit codes: 0 done (a case: passed), 1 a case failed, 2 could not start or wrong usage. */
  public static int execute(Object command, String[] args) {
    System.setOut(System.err);
    System.setProperty("logback.configurationFile", "demo/logback-demo.xml");
    // Before several threads do it at once, which SLF4J reports on standard error.
    Object unused = org.slf4j.LoggerFactory.getILoggerFactory();
    return commandLine(command, 2).execute(args);
  }

  /** One that ends with this status when it cannot go on; a {@link Trouble} is a sentence then. */
  public static CommandLine commandLine(Object command, int troubled) {
    CommandLine line = new CommandLine(command).setCaseInsensitiveEnumValuesAllowed(true);
    // The demo has scripts and subcommands of the same name, such as "isolate".
    line.setAllowSubcommandsAsOptionParameters(true);
    line.setOut(new PrintWriter(ANSWER, true, StandardCharsets.UTF_8));
    return line.setExecutionExceptionHandler(
        (e, _, _) -> {
          System.err.println(line.getCommandName() + ": " + Runner.message(e));
          return troubled;
        });
  }

  /** A lab in network namespaces that is up. */
  public Lab lab(Production production, Mpp.Program node) {
    return Lab.inNamespaces(production, server, site -> node);
  }

  /** A line beside the report: below {@code --json} and {@code --markdown} on standard error. */
  public void note(String line) {
    (json || markdown ? System.err : ANSWER).println(line);
  }

  /** One after the other, on one deployment: one that does not get whole again ends them all. */
  public int play(Deployment lab, List<Script> scripts) {
    return play(lab, scripts, _ -> {});
  }

  /** The same; {@code atLast} gets the reports once they are printed. */
  public int play(Deployment lab, List<Script> scripts, Consumer<List<Report>> atLast) {
    List<Report> reports = new ArrayList<>();
    for (Script script : scripts) {
      reports.add(run(new Runner(lab, script, seed, false), 0));
      if (reports.getLast().brokeOff()) {
        break;
      }
    }
    int status = print(reports);
    atLast.accept(reports);
    return status;
  }

  /** A run that fails spoils its deployment: the next one begins on another. */
  public int playOnNewOnes(Script script, Supplier<Deployment> deployments) {
    IntFunction<Report> from =
        done -> {
          try (Deployment lab = deployments.get()) {
            return run(new Runner(lab, script, seed, true), done);
          }
        };
    return print(List.of(Report.onNewServers(from)));
  }

  private Report run(Runner runner, int done) {
    if (runs < 1 || first < 1) {
      throw new Trouble("--runs %d --first %d: both are at least 1".formatted(runs, first));
    }
    return runner.run(first - 1 + done, runs - done);
  }

  private int print(List<Report> reports) {
    if (markdown) {
      ANSWER.println(Report.markdown(reports));
    } else {
      reports.forEach(report -> ANSWER.println(json ? report.toJson() : report.toText()));
    }
    ANSWER.flush();
    return reports.stream().allMatch(Report::passed) ? 0 : 1;
  }
}
