package dev.mpp.chaos.router;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.testsupport.RoutingPrograms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs whole programs directly and through the router, and compares the results. */
@ParameterizedClass
@EnumSource(LabFlavor.class)
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
class RouterWorkloadsIT {
  private static final Pattern SYSBENCH_COUNTER =
      Pattern.compile("(read|write|other|transactions|ignored errors|reconnects): +\\d+");

  /** Has every byte value, a row of more than 16 MB, and objects that a dump defines by name. */
  private static final String DUMP_SOURCE =
      """
      CREATE DATABASE demo_source CHARACTER SET utf8mb4;
      USE demo_source;
      CREATE TABLE items (id INT PRIMARY KEY, text TEXT, bytes LONGBLOB, amount DECIMAL(20, 4));
      INSERT INTO items
      WITH RECURSIVE counter (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM counter WHERE n < 900)
      SELECT n, IF(n % 7, CONCAT('Grüße 😀 ', n), NULL), REPEAT(UNHEX(SHA2(n, 512)), n), n / 7
      FROM counter;
      INSERT INTO items VALUES (-1, '', REPEAT(UNHEX(SHA2('large', 512)), 270000), NULL);
      CREATE DEFINER = app VIEW totals AS SELECT SUM(amount) AS total FROM items;
      CREATE DEFINER = app TRIGGER rounds BEFORE UPDATE ON items FOR EACH ROW SET NEW.amount = 0;
      """;

  @TempDir private static Path folder;
  private static ScriptedService service;

  @Parameter private LabFlavor flavor;

  @BeforeParameterizedClassInvocation
  static void startService(LabFlavor flavor) {
    service = new ScriptedService(folder.resolve(flavor.label()), flavor);
    service.server().run(DUMP_SOURCE);
  }

  @AfterParameterizedClassInvocation
  static void stopService() throws Exception {
    if (service != null) {
      service.close();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "bulk_insert",
        "oltp_delete",
        "oltp_insert",
        "oltp_point_select",
        "oltp_read_only",
        "oltp_read_write",
        "oltp_read_write --db-ps-mode=disable",
        "oltp_read_write --mysql-compression=on",
        "oltp_update_index",
        "oltp_update_non_index",
        "oltp_write_only",
        "select_random_points",
        "select_random_ranges"
      })
  void sysbenchGivesTheSameResultAsDirectly(String workload) {
    assertEquals(
        runSysbench(workload, service.direct()), runSysbench(workload, service.router().writes()));
  }

  /** Returns sysbench's counters and the checksum of its table, which the seed determines. */
  private List<String> runSysbench(String workload, Endpoint endpoint) {
    recreateDatabase("demo_sysbench");
    String output = "";
    for (String action : List.of("prepare", "run")) {
      String command =
          "%s --config-file=/dev/stdin --mysql-host=%s --mysql-port=%d --mysql-user=app"
              + " --mysql-db=demo_sysbench --rand-seed=7 --time=0 --events=200 %s %s %s";
      String size = workload.equals("bulk_insert") ? "--threads=1" : "--table-size=2000";
      String line =
          command.formatted(
              RoutingPrograms.require("sysbench"),
              endpoint.host(),
              endpoint.port(),
              size,
              workload,
              action);
      String password = "mysql-password=" + endpoint.password() + "\n";
      output =
          SystemCommands.execute(List.of(line.split(" ")), Map.of(), folder, password)
              .orFail("sysbench " + action);
    }
    List<String> result =
        new ArrayList<>(
            SYSBENCH_COUNTER.matcher(output).results().map(MatchResult::group).toList());
    assertFalse(result.isEmpty(), output);
    result.add(checksum("demo_sysbench.sbtest1"));
    return result;
  }

  @ParameterizedTest(name = "TLS: {0}")
  @ValueSource(booleans = {false, true})
  void dumpAndRestoreGiveTheSameResultAsDirectly(boolean tls) throws Exception {
    Endpoint routed = service.router().writes();
    Path dump = dump(routed, tls, "demo_source", "routed.sql");
    assertTrue(Files.size(dump) > 40_000_000);
    assertEquals(
        -1, Files.mismatch(dump, dump(service.direct(), tls, "demo_source", "direct.sql")));

    recreateDatabase("demo_restored");
    run(service.clientCommand("mariadb", "mysql", routed, tls, "demo_restored"), routed, dump);

    assertEquals(checksum("demo_source.items"), checksum("demo_restored.items"));
    assertEquals(
        -1, Files.mismatch(dump, dump(service.direct(), tls, "demo_restored", "restored.sql")));
  }

  private Path dump(Endpoint endpoint, boolean tls, String database, String name)
      throws IOException, InterruptedException {
    Path file = folder.resolve(name);
    List<String> command =
        service.clientCommand(
            "mariadb-dump",
            "mysqldump",
            endpoint,
            tls,
            "--skip-comments",
            "--no-tablespaces",
            "--result-file=" + file,
            flavor.pick("--single-transaction", "--set-gtid-purged=OFF"),
            database);
    run(command, endpoint, Path.of("/dev/null"));
    return file;
  }

  private static void run(List<String> command, Endpoint endpoint, Path input)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(endpoint.environment());
    Process process = builder.redirectInput(input.toFile()).start();
    List<String> output = process.inputReader().lines().limit(20).toList();
    assertEquals(0, process.waitFor(), () -> command.getFirst() + ": " + output);
  }

  private static void recreateDatabase(String name) {
    service
        .server()
        .run(
            "DROP DATABASE IF EXISTS %s;\nCREATE DATABASE %1$s CHARACTER SET utf8mb4;"
                .formatted(name));
  }

  private static String checksum(String table) {
    String checksum = service.server().queryValue("CHECKSUM TABLE " + table).orElseThrow();
    assertNotEquals("null", checksum, table + " exists");
    return checksum;
  }
}
