package dev.mpp.chaos.bench;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import dev.mpp.chaos.lab.Table;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Tool;
import dev.mpp.chaos.process.Trouble;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.connection.LoginLimiter;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.poll.NodePoller;
import dev.mpp.node.poll.PollClock;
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
 * Processor time of the client side for 1,000 polls of real servers: the production pollers at one
 * second, with everything they keep open, against scripts that ask the same, in turn within one
 * run. The servers' own time is not counted.
 *
 * <p>The scripts are what a check script does with the client that comes with the server: one poll
 * after the other, in the shell that costs least.
 *
 * @param nodes pool entries, on two servers
 * @param window that is measured, after a warm-up as long
 * @param scriptPolls of one run of a script
 */
record PollsBenchmark(int nodes, Duration window, int scriptPolls, int repetitions) {
  static final PollsBenchmark FULL = new PollsBenchmark(1_000, Duration.ofSeconds(5), 50, 5);
  static final PollsBenchmark QUICK = new PollsBenchmark(200, Duration.ofSeconds(2), 20, 3);

  /** A client process, and so a connection and a login, for every poll: how such scripts are. */
  private static final String CLIENT_PER_POLL =
      """
      for ((i = 0; i < POLLS; i++)); do
        mariadb --no-defaults --skip-ssl -h 127.0.0.1 -P "$PORT" -u app -ABN -e "$SQL"
      done >/dev/null
      """;

  /** One client that stays connected and is asked again and again, as far as a shell can. */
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

  /** Medians: milliseconds of processor time for 1,000 polls. */
  ObjectNode run() throws IOException {
    // All of 127.0.0.0/8, and thousands of sessions: one server stands for many.
    String[] many = {
      "bind-address=0.0.0.0", "max_connections=9000",
      "open_files_limit=20000", "thread_handling=pool-of-threads",
      "net_buffer_length=1024", "back_log=4096",
      "connect_timeout=60"
    };
    try (BenchServer one = new BenchServer(Optional.empty(), 1, many).unprepared();
        BenchServer two = new BenchServer(Optional.empty(), 2, many).unprepared()) {
      double each =
          median("a client for every poll", () -> script(CLIENT_PER_POLL, one, scriptPolls));
      double kept = median("one connection", () -> script(ONE_CONNECTION, two, 20 * scriptPolls));
      ObjectNode row = Table.row("benchmark", "polls").put("nodes", nodes);
      row.put("unit", "ms of processor time per 1,000 polls");
      double ours = pollers(List.of(one, two), row);
      row.put("pollers", ours).put("clientPerPoll", each).put("oneConnection", kept);
      return row.put("clientPerPollToPollers", each / ours)
          .put("oneConnectionToPollers", kept / ours);
    }
  }

  private double median(String what, Supplier<Double> measure) {
    List<Double> all = Stream.generate(measure).limit(repetitions).toList();
    System.out.println(what + ", ms per 1,000: " + all.stream().map(Math::round).toList());
    return BenchMain.percentile(all, 0.5);
  }

  /** Of the shell and its children, user and system. */
  private static double script(String loop, BenchServer bench, int polls) {
    String password = bench.folder.secret("app"); // never on a command line
    var values =
        Map.of("MYSQL_PWD", password, "PORT", "" + bench.port, "POLLS", "" + polls, "SQL", SQL);
    List<String> shell = List.of("timeout", "120", "bash", "-c", "set -eu\n" + loop + "times\n");
    String said = Tool.answer(shell, values, bench.folder.root(), "").orFail("the script");
    double[] seconds =
        TIMES
            .matcher(said)
            .results()
            .mapToDouble(t -> Integer.parseInt(t.group(1)) * 60 + Double.parseDouble(t.group(2)))
            .toArray();
    if (seconds.length != 4) {
      throw new Trouble("unexpected output of the script: " + said);
    }
    return Arrays.stream(seconds).sum() * 1e6 / polls;
  }

  /** The row is told how many polls they have skipped meanwhile. */
  private double pollers(List<BenchServer> real, ObjectNode row) {
    LongAdder answered = new LongAdder();
    LongAdder failed = new LongAdder();
    List<MySqlServer> servers = new ArrayList<>();
    List<NodePoller> pollers = new ArrayList<>();
    LoginLimiter handshakes = LoginLimiter.perCore();
    SplittableRandom chance = new SplittableRandom(1);
    ServiceName service = new ServiceName("bench.example.com");
    try {
      for (int i = 0; i < nodes; i++) {
        String host = "127.1.%d.%d".formatted(i / 200, 1 + i % 200);
        var options = real.get(i % 2).options(host, service.name(), Duration.ofSeconds(5));
        servers.add(MySqlServers.open(options, handshakes));
        pollers.add(
            new NodePoller(
                service,
                servers.getLast(),
                Duration.ofSeconds(1),
                NodePoller.spread(i, nodes),
                PollClock.system(),
                chance.split(),
                event ->
                    (event instanceof SiteEvent.NodeAnswered ? answered : failed).increment()));
      }
      pollers.forEach(NodePoller::start);
      settle(answered);
      long skipped = pollers.stream().mapToLong(NodePoller::skipped).sum();
      double millis = median("pollers", () -> measure(answered));
      if (failed.sum() > 0) {
        throw new Trouble(failed.sum() + " polls failed: the machine is too busy to measure");
      }
      row.put("skipped", pollers.stream().mapToLong(NodePoller::skipped).sum() - skipped);
      return millis;
    } finally {
      pollers.forEach(NodePoller::close);
      servers.forEach(MySqlServer::close);
    }
  }

  /** Until the sessions in reserve are open and the code is compiled: the cost stops falling. */
  private void settle(LongAdder answered) {
    String slow = "not all of " + nodes + " nodes were answered within 60 s";
    Deadline.require(Duration.ofSeconds(60), () -> answered.sum() >= nodes, slow);
    double before = Double.MAX_VALUE;
    for (int i = 0; i < 12; i++) {
      double now = measure(answered);
      if (i > 1 && now > 0.9 * before) {
        return;
      }
      before = now;
    }
  }

  private double measure(LongAdder answered) {
    var system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    long polls = answered.sum();
    long nanos = system.getProcessCpuTime();
    Deadline.pause(window);
    long done = answered.sum() - polls;
    if (done < nodes) {
      throw new Trouble("only " + done + " polls of " + nodes + " nodes were answered");
    }
    return (system.getProcessCpuTime() - nanos) / 1e6 * 1_000 / done;
  }
}
