package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Waits;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.poll.ServerPollTask;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Compares the client-side CPU time of 1,000 polls of real servers: MPP's pollers at a one-second
 * interval, with all their sessions, against shell scripts that run the same queries sequentially
 * with the stock client. Server CPU time is excluded.
 *
 * @param serverCount pool entries, backed by two real servers
 * @param window the measurement period, preceded by a warm-up
 * @param scriptPolls polls per script run
 */
record PollerCpuBenchmark(int serverCount, Duration window, int scriptPolls, int repetitions) {
  static final PollerCpuBenchmark FULL =
      new PollerCpuBenchmark(1_000, Duration.ofSeconds(5), 50, 5);
  static final PollerCpuBenchmark QUICK = new PollerCpuBenchmark(200, Duration.ofSeconds(2), 20, 3);

  /** A typical check script, with a new process, connection and login per poll. */
  private static final String CLIENT_PER_POLL =
      """
      for ((i = 0; i < POLLS; i++)); do
        mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P "$PORT" -u app -ABN -e "$SQL"
      done >/dev/null
      """;

  /** The best case for a shell: one client that stays connected. */
  private static final String ONE_CONNECTION =
      """
      coproc C { exec mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P "$PORT" \\
        -u app -ABN --unbuffered; }
      for ((i = 0; i < POLLS; i++)); do
        printf '%s;SELECT "polled";\\n' "$SQL" >&"${C[1]}"
        while read -r line <&"${C[0]}"; do [[ $line == polled ]] && break; done
      done
      pid=$C_PID
      eval "exec ${C[1]}>&-"
      wait "$pid"
      """;

  private static final String SQL =
      "SELECT @@version,@@global.read_only,@@global.gtid_binlog_state,@@global.event_scheduler,"
          + "@@global.rpl_semi_sync_master_enabled,@@global.rpl_semi_sync_slave_enabled;"
          + "SHOW SLAVE STATUS";

  private static final Pattern TIMES = Pattern.compile("(\\d+)m([0-9.]+)s");

  /** Returns the median CPU milliseconds per 1,000 polls for each method. */
  ObjectNode run() throws IOException {
    // Listen on all of 127.0.0.0/8 and allow thousands of sessions, so that one server stands in
    // for many.
    String[] settings = {
      "bind-address=0.0.0.0", "max_connections=9000",
      "open_files_limit=20000", "thread_handling=pool-of-threads",
      "net_buffer_length=1024", "back_log=4096",
      "connect_timeout=60"
    };
    try (BenchServer server1 = new BenchServer(Optional.empty(), 1, settings).withoutMppSchema();
        BenchServer server2 = new BenchServer(Optional.empty(), 2, settings).withoutMppSchema()) {
      double clientPerPollMillis =
          median(
              "a client for every poll",
              () -> measureScript(CLIENT_PER_POLL, server1, scriptPolls));
      double oneConnectionMillis =
          median("one connection", () -> measureScript(ONE_CONNECTION, server2, 20 * scriptPolls));
      ObjectNode row = ResultTable.row("benchmark", "polls").put("nodes", serverCount);
      row.put("unit", "ms of CPU time per 1,000 polls");
      double pollerMillis = measurePollers(List.of(server1, server2), row);
      row.put("pollers", pollerMillis)
          .put("clientPerPoll", clientPerPollMillis)
          .put("oneConnection", oneConnectionMillis);
      return row.put("clientPerPollToPollers", clientPerPollMillis / pollerMillis)
          .put("oneConnectionToPollers", oneConnectionMillis / pollerMillis);
    }
  }

  /** Repeats the measurement, prints all samples under the label and returns their median. */
  private double median(String label, Supplier<Double> measure) {
    List<Double> all = Stream.generate(measure).limit(repetitions).toList();
    System.out.println(label + ", ms per 1,000: " + all.stream().map(Math::round).toList());
    return BenchMain.percentile(all, 0.5);
  }

  /** Returns the user and system CPU milliseconds of the shell and its children per 1,000 polls. */
  private static double measureScript(String loop, BenchServer bench, int polls) {
    String password = bench.folder.secret("app"); // never on a command line
    var values =
        Map.of("MYSQL_PWD", password, "PORT", "" + bench.port, "POLLS", "" + polls, "SQL", SQL);
    List<String> shell = List.of("timeout", "120", "bash", "-c", "set -eu\n" + loop + "times\n");
    String output =
        SystemCommands.execute(shell, values, bench.folder.root(), "").orFail("the script");
    double[] seconds =
        TIMES
            .matcher(output)
            .results()
            .mapToDouble(t -> Integer.parseInt(t.group(1)) * 60 + Double.parseDouble(t.group(2)))
            .toArray();
    if (seconds.length != 4) {
      throw new LabException("unexpected output of the script: " + output);
    }
    return Arrays.stream(seconds).sum() * 1e6 / polls;
  }

  /**
   * Returns the pollers' median CPU milliseconds per 1,000 polls, and adds the number of skipped
   * polls to the row.
   */
  private double measurePollers(List<BenchServer> real, ObjectNode row) {
    LongAdder answered = new LongAdder();
    LongAdder failed = new LongAdder();
    List<MySqlServer> servers = new ArrayList<>();
    List<ServerPollTask> pollers = new ArrayList<>();
    LoginLimiter handshakes = LoginLimiter.perCore();
    SplittableRandom random = new SplittableRandom(1);
    ServiceName service = new ServiceName("bench.example.com");
    try {
      for (int i = 0; i < serverCount; i++) {
        String host = "127.1.%d.%d".formatted(i / 200, 1 + i % 200);
        var options = real.get(i % 2).options(host, service.name(), Duration.ofSeconds(5));
        servers.add(MySqlServers.open(options, handshakes));
        pollers.add(
            new ServerPollTask(
                service,
                servers.getLast(),
                Duration.ofSeconds(1),
                ServerPollTask.initialDelay(i, serverCount),
                PollClock.system(),
                random.split(),
                event ->
                    (event instanceof SiteEvent.PollSucceeded ? answered : failed).increment()));
      }
      pollers.forEach(ServerPollTask::start);
      warmUp(answered);
      long skipped = pollers.stream().mapToLong(ServerPollTask::skippedCycles).sum();
      double millis = median("pollers", () -> measureWindow(answered));
      if (failed.sum() > 0) {
        throw new LabException(failed.sum() + " polls failed: the machine is too busy to measure");
      }
      row.put("skipped", pollers.stream().mapToLong(ServerPollTask::skippedCycles).sum() - skipped);
      return millis;
    } finally {
      pollers.forEach(ServerPollTask::close);
      servers.forEach(MySqlServer::close);
    }
  }

  /** Waits until the cost stops falling, when spare sessions are open and the code is compiled. */
  private void warmUp(LongAdder answered) {
    String timeoutMessage = "not all of the " + serverCount + " servers responded within 60 s";
    Waits.require(Duration.ofSeconds(60), () -> answered.sum() >= serverCount, timeoutMessage);
    double before = Double.MAX_VALUE;
    for (int i = 0; i < 12; i++) {
      double current = measureWindow(answered);
      if (i > 1 && current > 0.9 * before) {
        return;
      }
      before = current;
    }
  }

  private double measureWindow(LongAdder answered) {
    var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    long polls = answered.sum();
    long startCpuNanos = system.getProcessCpuTime();
    Waits.pause(window);
    long done = answered.sum() - polls;
    if (done < serverCount) {
      throw new LabException("only " + done + " polls of " + serverCount + " servers succeeded");
    }
    return (system.getProcessCpuTime() - startCpuNanos) / 1e6 * 1_000 / done;
  }
}
