package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.ProxyDeployment.HOST;

import dev.mpp.chaos.bench.table.ProxyDeployment.Proxy;
import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntToDoubleFunction;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Compares {@code mpp router} with a direct connection, HAProxy, and MySQL Router if it is
 * installed. The ways take turns within each run, so that a change in the machine's speed affects
 * them alike.
 */
final class RouterRows {
  private static final int CONNECTIONS = 5_000;
  private static final int BULK_MEGABYTES = 10;
  private static final int MEMORY_TARGET_MIB = 100;
  private static final Pattern EVENTS = Pattern.compile("total number of events: +(\\d+)");
  private static final Pattern SECONDS = Pattern.compile("total time: +([\\d.]+)s");
  private static final Pattern PEAK_KIB = Pattern.compile("VmHWM:\\s+(\\d+)");

  /** A sysbench script whose threads share the connections, and use each of them in turn. */
  private static final String MANY_CONNECTIONS =
      """
      function thread_init()
        connections, turn = {}, 0
        for i = 1, %d / sysbench.opt.threads do
          connections[i] = sysbench.sql.driver():connect()
        end
      end
      function event()
        turn = turn %% #connections + 1
        connections[turn]:query("SELECT c FROM sbtest1 WHERE id = " .. turn)
      end
      """
          .formatted(CONNECTIONS);

  private static final String BULK_TRANSFER =
      """
      function thread_init()
        connection = sysbench.sql.driver():connect()
      end
      function event()
        connection:query("SELECT REPEAT(LEFT(c, 100), 1000) FROM sbtest1 LIMIT %d")
      end
      """
          .formatted(BULK_MEGABYTES * 10);

  private final TableCommand options;
  private final LabDirectory folder;

  /** The router comes first. */
  private final List<Proxy> proxies = new ArrayList<>();

  private int serverPort;

  RouterRows(TableCommand options) {
    this.options = options;
    folder = options.folderOf("router");
  }

  void run(Build build) {
    TableCommand.requireProgram("sysbench");
    Path haproxy = SystemCommands.require("haproxy", Optional.empty(), "install it, or use --skip");
    try (var deployment = new ProxyDeployment(folder, options.mySql())) {
      serverPort = deployment.startServer();
      runSysbench(serverPort, "oltp_point_select prepare");
      proxies.add(deployment.startRouter(build));
      proxies.add(deployment.startHaproxy(haproxy));
      SystemCommands.onPath("mysqlrouter")
          .ifPresent(program -> proxies.add(deployment.startMySqlRouter(program)));
      selectRows(proxies.getFirst().port(), 8, 10); // Lets Java compile the code.

      compareWithDirect("Router: latency", "1 client", "µs", this::measureLatencyMicros);
      compareCpuPerQuery();
      compareWithDirect(
          "Router: bulk transfer", "Results of 10 MB", "MB/s", this::measureMegabytesPerSecond);
      compareMemory();
    }
  }

  private void compareWithDirect(
      String feature, String input, String unit, IntToDoubleFunction measurement) {
    Map<String, Integer> ports = new LinkedHashMap<>();
    proxies.forEach(proxy -> ports.put(proxy.name(), proxy.port()));
    ports.put("Direct", serverPort);
    List<String> names = List.copyOf(ports.keySet());
    List<Double> medians = takeTurns(List.copyOf(ports.values()), measurement::applyAsDouble);
    for (int i = 1; i < names.size(); i++) {
      var baseline = Optional.of(new Baseline(names.get(i), medians.get(i)));
      options.table.print(feature, input, medians.getFirst(), unit, baseline, Target.NONE);
    }
  }

  private void compareCpuPerQuery() {
    List<Double> micros = takeTurns(proxies, this::measureCpuMicrosPerQuery);
    double router = micros.getFirst();
    for (int i = 1; i < proxies.size(); i++) {
      var baseline = new Baseline(proxies.get(i).name(), micros.get(i));
      Target target =
          i == 1
              ? new Target("At most HAProxy's", router <= baseline.value())
              : new Target("At most half", router <= baseline.value() / 2);
      options.table.print(
          "Router: CPU per query", "8 clients", router, "µs", Optional.of(baseline), target);
    }
  }

  /** Compares the peaks of the whole benchmark, which this last load determines. */
  private void compareMemory() {
    List<Double> peaks = new ArrayList<>();
    for (Proxy proxy : proxies) {
      runScript(proxy.port(), MANY_CONNECTIONS, "--threads=8 --time=4 --thread-init-timeout=120");
      String status = UncheckedIo.read(Path.of("/proc/" + proxy.process().pid() + "/status"));
      peaks.add(find(PEAK_KIB, status) / 1_024);
    }
    double router = peaks.getFirst();
    for (int i = 1; i < proxies.size(); i++) {
      options.table.print(
          "Router: peak resident memory",
          CONNECTIONS + " connections",
          router,
          "MiB",
          Optional.of(new Baseline(proxies.get(i).name(), peaks.get(i))),
          new Target("At most " + MEMORY_TARGET_MIB + " MiB", router <= MEMORY_TARGET_MIB));
    }
  }

  /** Returns each subject's median. */
  private <T> List<Double> takeTurns(List<T> subjects, ToDoubleFunction<T> measurement) {
    double[][] values = new double[subjects.size()][options.runs];
    for (int run = 0; run < options.runs; run++) {
      for (int i = 0; i < subjects.size(); i++) {
        values[i][run] = measurement.applyAsDouble(subjects.get(i));
      }
    }
    return List.of(values).stream().map(Table::median).toList();
  }

  private double measureLatencyMicros(int port) {
    String output = selectRows(port, 1, 1);
    return find(SECONDS, output) * 1e6 / find(EVENTS, output);
  }

  private double measureCpuMicrosPerQuery(Proxy proxy) {
    double before = proxy.process().cpuSeconds();
    double queries = find(EVENTS, selectRows(proxy.port(), 8, 3));
    return (proxy.process().cpuSeconds() - before) * 1e6 / queries;
  }

  private double measureMegabytesPerSecond(int port) {
    String output = runScript(port, BULK_TRANSFER, "--time=2");
    return find(EVENTS, output) * BULK_MEGABYTES / find(SECONDS, output);
  }

  private String runScript(int port, String script, String arguments) {
    LabDirectory.write(folder.resolve("script.lua"), script);
    return runSysbench(port, arguments + " ./script.lua run");
  }

  private String selectRows(int port, int threads, int seconds) {
    return runSysbench(
        port, "--threads=%d --time=%d oltp_point_select run".formatted(threads, seconds));
  }

  private String runSysbench(int port, String arguments) {
    String command =
        "sysbench --config-file=/dev/stdin --mysql-host=%s --mysql-port=%d --mysql-user=app"
            + " --mysql-db=demo --db-ps-mode=disable %s";
    List<String> words = List.of(command.formatted(HOST, port, arguments).split(" "));
    String password = "mysql-password=" + folder.secret("app") + "\n";
    return SystemCommands.execute(words, Map.of(), folder.root(), password).orFail("sysbench");
  }

  private static double find(Pattern pattern, String text) {
    Matcher match = pattern.matcher(text);
    if (!match.find()) {
      throw new LabException("found no " + pattern, text);
    }
    return Double.parseDouble(match.group(1));
  }
}
