package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.SITE1;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITE2;

import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.bench.table.TableCommand.Group;
import dev.mpp.chaos.bench.table.TableCommand.Size;
import dev.mpp.chaos.operations.OperationsLab;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Measures what is compared with an older build: a node's start, failovers, switchovers and status
 * queries. Each build has one MariaDB deployment, and the older build runs first.
 */
final class NodeRows {
  /** About 90% of the default {@code journal.size}. */
  private static final int JOURNAL_ENTRIES = 1_250_000;

  private final TableCommand options;
  private final Map<String, Double> olderResults = new HashMap<>();
  private boolean measuresOlderBuild;
  private Host active = SITE1;

  NodeRows(TableCommand options) {
    this.options = options;
  }

  void run(Build current, Optional<Build> older) {
    measuresOlderBuild = true;
    older.ifPresent(build -> options.reportFailure("Older build", () -> measure("older", build)));
    measuresOlderBuild = false;
    measure("node", current);
  }

  private void measure(String name, Build build) {
    active = SITE1;
    try (BenchDeployment deployment = options.createHosts(name, build)) {

      deployment.startServers(options.mariaDb(), 1);
      deployment.adopt();
      if (options.includes(Group.status) && options.includes(Size.small)) {
        measureQueries(deployment, "1 service");
      }
      if (options.includes(Group.start)) {
        measureStarts(deployment);
      }
      if (options.includes(Group.failover) && options.includes(Size.small)) {
        measureRoleChanges(deployment, "Light load", 2);
      }
      if (options.includes(Group.failover) && options.includes(Size.large)) {
        measureRoleChanges(deployment, "Full load", 64);
      }
      if (options.includes(Group.status) && options.includes(Size.large)) {
        Program simulated = deployment.simulateServices(100);
        // The standby site can restart without 100 failovers.
        deployment.node(SITE2).stop(OperationsLab.TIMEOUT);
        fillJournal(deployment.lab.file(SITE2, "data/site2/mpp.db"));
        deployment.startNode(SITE2, simulated, "");
        deployment.awaitServing(SITE2, 100);
        measureQueries(deployment, "100 simulated services, full journal");
      }
    }
  }

  private void measureQueries(BenchDeployment deployment, String input) {
    for (String path : List.of("/api/v1/status", "/api/v1/journal")) {
      String curl = "curl -fsS -o /dev/null -w '%{time_total}' http://10.2.0.1:7480" + path;
      double seconds =
          Table.median(
              7 * options.runs, () -> Double.parseDouble(deployment.runScript(SITE2, curl)));
      printHalved("`GET " + path + "`", input, 1000 * seconds, "ms");
    }
    // The filter matches nothing, so the node searches the whole journal.
    for (String command : List.of("status", "journal", "journal --kind fence")) {
      int maxExitCode = command.equals("status") ? 1 : 0; // Simulated servers cannot be inspected.
      double seconds =
          Table.median(options.runs, () -> deployment.run(SITE2, "mpp " + command, maxExitCode));
      printHalved("`" + command + "`", input, seconds, "s");
    }
  }

  private static void fillJournal(Path file) {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("UPDATE journal SET sequence = sequence + " + JOURNAL_ENTRIES);
      statement.executeUpdate(
          """
          WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < %1$d)
          INSERT INTO journal SELECT n, (unixepoch() - 3600 - %1$d + n) * 1000,
            'db' || (n %% 100) || '.example.com', 'state', '10.2.0.1:3306', 'STANDBY', 'FAILED_OFFLINE', 1,
            'the server did not answer three polls in a row: connection refused', '', 0, '',
            'the standby is unreachable' FROM numbers
          """
              .formatted(JOURNAL_ENTRIES));
    } catch (SQLException e) {
      throw new LabException("cannot fill the journal in " + file + ": " + e.getMessage());
    }
  }

  /** Restarts both sites' nodes, and crashes the ACTIVE server as soon as the service is OK. */
  private void measureStarts(BenchDeployment deployment) {
    double[] cpuSeconds = new double[options.runs];
    double[] wallSeconds = new double[options.runs];
    double[] pauses = new double[options.runs];
    for (int run = 0; run < options.runs; run++) {
      restartNode(deployment, active);
      deployment.awaitOk();
      wallSeconds[run] = restartNode(deployment, standby());
      cpuSeconds[run] = deployment.node(standby()).cpuSeconds();
      pauses[run] = crash(deployment, 2);
    }
    printHalved("Node start, CPU time", "TLS and DNS", Table.median(cpuSeconds), "s");
    print("Node start", "TLS and DNS", Table.median(wallSeconds), "s", Target.NONE);
    double pause = Table.median(pauses);
    print(
        "Crash failover", "Just after a start", pause, "s", new Target("Under 0.8 s", pause < 0.8));
  }

  /** Returns the seconds until the new node's DNS server names the ACTIVE server. */
  private double restartNode(BenchDeployment deployment, Host host) {
    deployment.node(host).kill();
    long startNanos = System.nanoTime();
    ChildProcess node = deployment.startNode(host, deployment.build.program(""), "");
    if (!node.awaitWhileAlive(OperationsLab.TIMEOUT, () -> deployment.resolvesTo(host, active))) {
      throw new LabException("the node on " + host.address + " did not start");
    }
    return Waits.secondsSince(startNanos);
  }

  private void measureRoleChanges(BenchDeployment deployment, String load, int writers) {
    printNoSlower(
        "Switchover", load, Table.median(options.runs, () -> switchOver(deployment, writers)));
    printNoSlower(
        "Crash failover", load, Table.median(options.runs, () -> crash(deployment, writers)));
  }

  private double switchOver(BenchDeployment deployment, int writers) {
    String command = BenchDeployment.switchoverCommand(standby());
    return moveWrites(deployment, writers, () -> deployment.run(command, 0));
  }

  private double crash(BenchDeployment deployment, int writers) {
    return moveWrites(deployment, writers, deployment.server(active)::kill);
  }

  /** Returns the pause of writes in seconds, once the former ACTIVE server is a standby again. */
  private double moveWrites(BenchDeployment deployment, int writers, Runnable action) {
    deployment.awaitOk();
    double pause;
    try (var clients = new WriteClients(deployment, writers)) {
      Waits.pause(Duration.ofMillis(1_000 + 30L * writers));
      pause = clients.measurePause(standby(), action);
    }
    active = standby();
    if (deployment.server(standby()).running().isEmpty()) {
      deployment.server(standby()).start();
    }
    deployment.awaitStandby(standby());
    return pause;
  }

  private Host standby() {
    return active == SITE1 ? SITE2 : SITE1;
  }

  private void printHalved(String feature, String input, double value, String unit) {
    var met = findOlder(feature, input).map(older -> value <= older.value() / 2);
    print(feature, input, value, unit, new Target("Half the time", met));
  }

  private void printNoSlower(String feature, String input, double seconds) {
    var met = findOlder(feature, input).map(older -> seconds <= 1.1 * older.value());
    print(feature, input, seconds, "s", new Target("No slower, within 10%", met));
  }

  private void print(String feature, String input, double value, String unit, Target target) {
    if (measuresOlderBuild) {
      olderResults.put(feature + input, value);
    } else {
      options.table.print(feature, input, value, unit, findOlder(feature, input), target);
    }
  }

  private Optional<Baseline> findOlder(String feature, String input) {
    return Optional.ofNullable(olderResults.get(feature + input))
        .map(v -> new Baseline("Older build", v));
  }
}
