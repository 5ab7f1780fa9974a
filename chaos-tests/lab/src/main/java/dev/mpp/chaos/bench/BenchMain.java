package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.bench.table.TableCommand;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.Waits;
import dev.mpp.node.EmbeddedNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code ./mpp bench} command, which runs the benchmark suites. */
@Command(
    name = "mpp bench",
    mixinStandardHelpOptions = true,
    subcommands = TableCommand.class,
    description = {
      "Measure the cost of MPP's decisions and polling on this machine.",
      "",
      "pool    Time to evaluate a pool, per server",
      "decide  Time to process one event at a site with 1,000 three-server services",
      "polls   CPU time of 1,000 polls of real servers, compared with a shell script",
      "polled  Polling overhead on a server (CPU time, connections and statements),",
      "        at 1 s and 200 ms intervals, as a standby and as the ACTIVE server",
      "fence   Time to fence a server with 20 busy writers and blocking sessions.",
      "        Exits with 1 if a write is acknowledged after the fence, or if the",
      "        99th percentile exceeds 300 ms",
      "commits Commit latency by location of the semi-sync replica, with 0, 10 and 50 ms",
      "        between the sites",
      "nodes   Helper for chaos-tests/bench/dns/consistency.py --warm: runs the --config nodes",
      "        in this process, and restarts a node when its file is named on stdin",
      "",
      "The default is pool, decide and polls. See docs/concepts/guarantees.md."
    })
public final class BenchMain implements Callable<Integer> {
  enum Suite {
    pool,
    decide,
    polls,
    polled,
    fence,
    commits,
    nodes
  }

  @Parameters(
      paramLabel = "pool|decide|polls|polled|fence|commits|nodes",
      description = "Benchmarks to run.")
  private List<Suite> suites = List.of(Suite.pool, Suite.decide, Suite.polls);

  @Option(
      names = "--quick",
      description = "Run a short smoke test. The timings are not representative.")
  private boolean quick;

  @Option(names = "--json", paramLabel = "FILE", description = "Also write the results to FILE.")
  private Optional<Path> json = Optional.empty();

  @Option(
      names = "--server",
      paramLabel = "DIR",
      description = "fence, polled, commits: " + LabOptions.SERVER_HELP)
  private Optional<Path> server = Optional.empty();

  @Option(
      names = "--runs",
      paramLabel = "N",
      description = "fence: number of runs (default: 30, or 2 with --quick).")
  private int runs;

  @Option(
      names = "--writers",
      paramLabel = "N",
      description = "fence: number of writing clients (default: 20).")
  private int writers = 20;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "nodes: a node's mpp.yml. Repeat for each node.")
  private List<Path> configurations = List.of();

  public static void main(String[] args) {
    System.exit(LabOptions.commandLine(new BenchMain(), 1).execute(args));
  }

  @Override
  public Integer call() throws IOException, RunnerException, SQLException {
    ArrayNode all = JsonNodeFactory.instance.arrayNode();
    for (Suite suite : suites) {
      List<ObjectNode> rows =
          switch (suite) {
            case pool -> runJmh(PoolBenchmark.class);
            case decide -> runJmh(DecisionBenchmark.class);
            case polls ->
                List.of((quick ? PollerCpuBenchmark.QUICK : PollerCpuBenchmark.FULL).run());
            case polled ->
                new ServerOverheadBenchmark(Duration.ofSeconds(quick ? 3 : 60)).run(server);
            case fence ->
                List.of(FenceBenchmark.run(server, runs > 0 ? runs : quick ? 2 : 30, writers));
            case commits -> CommitBenchmark.run(server, quick ? 1 : 5);
            case nodes -> runEmbeddedNodes();
          };
      if (!rows.isEmpty()) {
        System.out.println("\n" + ResultTable.format(rows));
      }
      all.addAll(rows);
    }
    json.ifPresent(file -> LabDirectory.write(file, all.toPrettyString()));
    return all.findValuesAsText("passed").contains("false") ? 1 : 0;
  }

  private List<ObjectNode> runJmh(Class<?> benchmark) throws RunnerException {
    var options = new OptionsBuilder().include(Pattern.quote(benchmark.getName()) + "\\.");
    options.addProfiler(GCProfiler.class).forks(quick ? 1 : 3);
    options.warmupIterations(quick ? 1 : 4).warmupTime(TimeValue.seconds(1));
    options.measurementIterations(quick ? 1 : 5).measurementTime(TimeValue.seconds(1));
    return new Runner(options.build()).run().stream().map(BenchMain::row).toList();
  }

  /**
   * Converts a JMH result to a table row with its parameters, median and any allocation or CPU
   * measurements.
   */
  private static ObjectNode row(RunResult run) {
    String name = run.getParams().getBenchmark().replaceFirst(".*\\.(\\w+\\.\\w+)$", "$1");
    ObjectNode row = ResultTable.row("benchmark", name);
    run.getParams().getParamsKeys().forEach(key -> row.put(key, run.getParams().getParam(key)));
    row.put("median", run.getPrimaryResult().getStatistics().getPercentile(50));
    row.put("unit", run.getPrimaryResult().getScoreUnit());
    Result<?> bytes = run.getSecondaryResults().get("gc.alloc.rate.norm");
    if (bytes != null) {
      row.put("bytes", Math.round(bytes.getScore()));
    }
    Result<?> decisions = run.getSecondaryResults().get("decisionNanos");
    Result<?> seconds = run.getSecondaryResults().get("seconds");
    if (decisions != null && seconds != null) {
      row.put("percentOfOneCore", decisions.getScore() / seconds.getScore() / 1e7);
    }
    return row;
  }

  /** Returns the nearest-rank quantile; 0.5 is the median. */
  static double percentile(List<Double> samples, double quantile) {
    return samples.stream().sorted().toList().get((int) Math.ceil(quantile * samples.size()) - 1);
  }

  /**
   * Runs nodes in this JVM until standard input ends, and restarts the node whose configuration
   * file an input line names. A warm restart takes a fraction of a second instead of several
   * seconds, which makes a thousand restarts practical.
   */
  private List<ObjectNode> runEmbeddedNodes() {
    Map<String, EmbeddedNode> nodes = new HashMap<>();
    try {
      configurations.forEach(file -> restart(nodes, file.toString()));
      var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      in.lines().forEach(line -> restart(nodes, line.strip()));
      return List.of();
    } finally {
      nodes.values().parallelStream().forEach(EmbeddedNode::close);
    }
  }

  /**
   * Starts or restarts a node, and prints {@code ok} with the milliseconds taken or {@code failed}
   * with the reason.
   */
  private static void restart(Map<String, EmbeddedNode> nodes, String file) {
    long startNanos = System.nanoTime();
    Optional.ofNullable(nodes.remove(file)).ifPresent(EmbeddedNode::close);
    try {
      nodes.put(file, EmbeddedNode.start(Path.of(file), reason -> halt(file + ": " + reason)));
      System.out.println("ok " + Waits.millisSince(startNanos));
    } catch (Exception e) {
      System.out.println("failed " + e.getMessage());
    }
  }

  /** Halts the JVM without cleanup, as the daemon does on a fatal error. */
  private static void halt(String reason) {
    System.out.println("failed " + reason);
    Runtime.getRuntime().halt(1);
  }
}
