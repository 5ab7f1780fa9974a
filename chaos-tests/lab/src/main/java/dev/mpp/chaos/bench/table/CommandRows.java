package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.bench.table.BenchDeployment.ADMIN;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITE1;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITE2;
import static dev.mpp.chaos.bench.table.BenchDeployment.SITES;

import dev.mpp.chaos.bench.table.Table.Baseline;
import dev.mpp.chaos.bench.table.Table.Target;
import dev.mpp.chaos.bench.table.TableCommand.Size;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Times administrative commands on a healthy MariaDB service, without latency and with the other
 * sites 50 ms away. The difference gives the number of sequential round trips.
 */
record CommandRows(TableCommand options) {
  private static final Duration ROUND_TRIP = Duration.ofMillis(50);
  private static final int TABLES_PER_SCHEMA = 1_000;

  /** The highest exit status of {@code mpp ready}, which means warnings. */
  private static final int WARNINGS = 4;

  void run(Build build) {
    try (BenchDeployment deployment = options.createHosts("commands", build)) {
      deployment.startServers(options.mariaDb(), 1);
      deployment.adopt();
      // Applies the settings that had to wait for the adoption.
      deployment.run("mpp mysql prepare --all" + ADMIN, 0);
      deployment.lab.separateSubnets(ROUND_TRIP);
      deployment.lab.setDelayEnabled(false);
      if (options.includes(Size.small)) {
        measure(deployment, 20, 10);
      }
      if (options.includes(Size.large)) {
        measure(deployment, 20_000, 1_000);
      }
    }
  }

  private void measure(BenchDeployment deployment, int tables, int accounts) {
    generate(deployment, tables, accounts);
    Map<String, Double> nearby = timeCommands(deployment);
    deployment.lab.setDelayEnabled(true);
    String input = "%,d tables, %,d accounts, 50 ms".formatted(tables, accounts);
    timeCommands(deployment)
        .forEach(
            (name, seconds) -> {
              double base = nearby.getOrDefault(name, seconds);
              long trips = Math.max(0, Math.round((seconds - base) * 1000 / ROUND_TRIP.toMillis()));
              var baseline = new Baseline(trips + " round trips; at 0 ms", base);
              var target = new Target("3 s", seconds <= 3);
              options.table.print(
                  "`" + name + "`", input, seconds, "s", Optional.of(baseline), target);
            });
    deployment.lab.setDelayEnabled(false);
  }

  /** Bypasses replication, which would create the tables one after another. */
  private static void generate(BenchDeployment deployment, int tables, int accounts) {
    String grant = "GRANT SELECT, INSERT ON demo.* TO user%d@'10.%%' IDENTIFIED BY 'unused';\n";
    String users =
        IntStream.range(0, accounts).mapToObj(grant::formatted).collect(Collectors.joining());
    SITES.parallelStream()
        .map(deployment::server)
        .forEach(
            server -> {
              server.runWithoutBinlog(users);
              String flush =
                  server.queryValue("SELECT @@innodb_flush_log_at_trx_commit").orElseThrow();
              // A file and several flushes for each table would take minutes.
              server.run(
                  "SET GLOBAL innodb_file_per_table = 0, GLOBAL sync_frm = 0,"
                      + " GLOBAL innodb_flush_log_at_trx_commit = 0");
              for (int first = 0; first < tables; first += TABLES_PER_SCHEMA) {
                String create =
                    "CREATE TABLE IF NOT EXISTS app"
                        + first
                        + ".t%d (id INT PRIMARY KEY, name TEXT);\n";
                server.runWithoutBinlog(
                    IntStream.range(0, Math.min(tables, TABLES_PER_SCHEMA))
                        .mapToObj(create::formatted)
                        .collect(
                            Collectors.joining(
                                "", "CREATE DATABASE IF NOT EXISTS app" + first + ";\n", "")));
              }
              server.run("SET GLOBAL innodb_flush_log_at_trx_commit = " + flush);
            });
  }

  private Map<String, Double> timeCommands(BenchDeployment deployment) {
    deployment.awaitOk();
    Map<String, Double> seconds = new LinkedHashMap<>();
    String again = " --force --mpp-password-file /etc/mpp/secrets/mpp";
    seconds.put("init", deployment.run(deployment.initCommand() + again, 1));
    seconds.put("mysql prepare", deployment.run("mpp mysql prepare --all" + ADMIN, 0));
    seconds.put("mysql check", deployment.run("mpp mysql check" + ADMIN, 0));
    seconds.put("ready", deployment.run("mpp ready", WARNINGS));
    seconds.put("config install", deployment.run("mpp config install --user root", 0));
    seconds.put("reload", deployment.run("mpp reload --all", 0));
    seconds.put("mysql rotate-password", deployment.run("mpp mysql rotate-password" + ADMIN, 0));
    deployment.runScript(
        SITE1, "cp secrets/mpp '%s'".formatted(deployment.lab.file(SITE2, "secrets")));
    String finish = "mysql rotate-password --finish";
    seconds.put(finish, deployment.run("mpp " + finish + ADMIN, 0));
    return seconds;
  }
}
