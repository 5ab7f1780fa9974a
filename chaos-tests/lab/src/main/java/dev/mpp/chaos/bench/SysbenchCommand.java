package dev.mpp.chaos.bench;

import static dev.mpp.chaos.lab.LabOptions.STDOUT;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.ResultTable;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code ./mpp chaos sysbench} command. Compares the throughput of two identical semi-sync
 * pairs, of which MPP manages only the first. The nodes run during all measurements, so the
 * difference shows MPP's effect on the servers and excludes the CPU time of the nodes.
 */
@Command(
    name = "sysbench",
    mixinStandardHelpOptions = true,
    description = "Compare sysbench throughput under MPP with plain semi-sync replication.")
public final class SysbenchCommand implements Callable<Integer> {
  private static final int MANAGED = 0;
  private static final int PLAIN = 1;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Pattern THROUGHPUT =
      Pattern.compile("transactions: +\\d+ +\\(([\\d.]+) per sec");

  @Option(names = "--rounds", description = "Number of runs on each pair (default: 8)")
  private int rounds = 8;

  @Option(names = "--seconds", description = "Duration of each run in seconds (default: 5)")
  private int seconds = 5;

  @Option(names = "--threads", description = "Number of client threads (default: 8)")
  private int threads = 8;

  @Option(names = "--json", description = "Print only a JSON object on stdout.")
  private boolean json;

  private final FleetServers servers = new FleetServers(2);

  @Override
  public Integer call() {
    if (rounds < 1 || seconds < 1 || threads < 1) {
      throw new LabException("--rounds, --seconds and --threads must be at least 1");
    }
    SystemCommands.require("sysbench", Optional.empty(), "install the sysbench package");
    LabTopology topology = LabTopology.ofSites(3).withServices(1);
    try (Lab lab =
        Lab.inNamespaces(
            topology, Optional.empty(), _ -> Program.installed(List.of()), servers::start)) {
      LabSite active = lab.awaitReady();
      startPlainReplication(servers.at(active).get(PLAIN), servers.at(lab.peer(active)).get(PLAIN));
      for (int pair : List.of(MANAGED, PLAIN)) {
        servers.at(active).get(pair).run("GRANT CREATE, INDEX ON demo.* TO app@'%'");
        runSysbench(lab, active, pair, "prepare");
        measureThroughput(lab, active, pair); // Warms up the buffer pool.
      }
      List<ObjectNode> rows = new ArrayList<>();
      for (int round = 1; round <= rounds; round++) {
        ObjectNode row = ResultTable.row("round", Integer.toString(round));
        for (int pair : round % 2 == 0 ? List.of(MANAGED, PLAIN) : List.of(PLAIN, MANAGED)) {
          row.put(
              pair == MANAGED ? "managedTps" : "plainTps", measureThroughput(lab, active, pair));
        }
        rows.add(row);
      }
      ObjectNode result =
          ResultTable.row("workload", "oltp_write_only")
              .put("threads", threads)
              .put("seconds", seconds);
      result.putArray("rounds").addAll(rows);
      STDOUT.println(json ? result : ResultTable.format(rows));
      return 0;
    }
  }

  private static void startPlainReplication(DatabaseServer source, DatabaseServer replica) {
    for (DatabaseServer server : List.of(source, replica)) {
      server.runWithoutBinlog("SET GLOBAL event_scheduler = OFF;\nDROP DATABASE mpp;");
    }
    source.run("SET GLOBAL rpl_semi_sync_master_enabled = ON, GLOBAL read_only = OFF");
    replica.run("START SLAVE");
    Waits.require(TIMEOUT, replica::isSendingAcks, "the unmanaged replica did not connect");
  }

  /**
   * Returns the transactions per second of one run. Waits for the replica to catch up, so that its
   * backlog does not slow down the next run.
   *
   * @throws LabException if not every commit was semi-synchronous
   */
  private double measureThroughput(Lab lab, LabSite active, int pair) {
    DatabaseServer source = servers.at(active).get(pair);
    DatabaseServer replica = servers.at(lab.peer(active)).get(pair);
    LabFlavor flavor = source.flavor();
    String unacknowledgedQuery = flavor.semiSyncStatusSql("master_no_tx");
    String unacknowledged = source.queryValue(unacknowledgedQuery).orElseThrow();
    String output = runSysbench(lab, active, pair, "run");
    if (!source.queryReturns(flavor.semiSyncStatusSql("master_status"), "ON")
        || !source.queryReturns(unacknowledgedQuery, unacknowledged)) {
      throw new LabException(
          "replication became asynchronous during a run",
          "repeat the benchmark on an idle machine");
    }
    String waitQuery =
        flavor.waitForPositionSql(source.queryValue(flavor.positionSql()).orElseThrow());
    Waits.require(
        TIMEOUT, () -> replica.queryReturns(waitQuery, "0"), "a replica did not catch up");
    Matcher throughput = THROUGHPUT.matcher(output);
    if (!throughput.find()) {
      throw new LabException("sysbench reported no throughput", output);
    }
    return Double.parseDouble(throughput.group(1));
  }

  /** Runs a sysbench command and returns its output. The password is passed on standard input. */
  private String runSysbench(Lab lab, LabSite active, int pair, String action) {
    List<String> command =
        List.of(
            "sysbench",
            "--config-file=/dev/stdin",
            "--mysql-host=" + active.address(),
            "--mysql-port=" + lab.topology().serverPort(pair),
            "--mysql-user=app",
            "--mysql-db=demo",
            "--tables=4",
            "--table-size=10000",
            "--rand-type=uniform",
            "--threads=" + threads,
            "--time=" + seconds,
            "oltp_write_only",
            action);
    String password = "mysql-password=" + servers.at(active).get(pair).secret("app") + "\n";
    return SystemCommands.execute(command, Map.of(), lab.folder(), password)
        .orFail("sysbench " + action);
  }
}
