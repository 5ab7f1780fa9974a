package dev.mpp.chaos.onboarding;

import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SystemCommands.Result;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;

/**
 * The repair checks of {@code mpp compatibility}. Each makes the standby differ from the ACTIVE
 * server, runs {@code mpp rejoin}, and compares the rows by querying both servers. Not thread-safe.
 */
final class RepairChecks {
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(1);
  private static final Duration REJOIN_TIMEOUT = Duration.ofMinutes(5);

  private static final String CREATE_SQL =
      """
      CREATE TABLE demo.repair (id INT PRIMARY KEY, amount DECIMAL(20,5), ratio FLOAT,
        at TIMESTAMP(6) NULL, label VARCHAR(20) CHARACTER SET latin1, data BLOB, document JSON, KEY (label));
      INSERT INTO demo.repair SELECT id, id / 7, 52.520008, NOW(6), x'e9', x'00ff27', JSON_ARRAY(id, 'a', NULL)
        FROM (SELECT 1 AS id UNION SELECT 2 UNION SELECT 3) AS ids;
      """;

  private static final String ERRANT_SQL =
      """
      BEGIN;
      UPDATE demo.repair SET amount = 0, ratio = 0, at = NULL, label = 'x', data = '', document = '{}' WHERE id = 1;
      DELETE FROM demo.repair WHERE id = 2;
      INSERT INTO demo.repair (id) VALUES (4);
      COMMIT;
      """;

  /** These locks tell MPP that an administrator has lifted {@code super_read_only} on purpose. */
  private static final String MYSQL_STANDBY_WRITE_SQL =
      """
      DO GET_LOCK('mpp_prepare', 20), GET_LOCK('mpp_lease', 20);
      SET GLOBAL super_read_only = 0;
      %sSET GLOBAL super_read_only = 1;
      """;

  private static final String ROWS_QUERY =
      "SELECT id, amount, ratio * 1e0, at, HEX(label), HEX(data), document FROM demo.repair ORDER BY id";

  private final OnboardingFixture fixture;
  private final Host standbyHost;
  private final DatabaseServer standby;
  private final DatabaseServer active;

  /** Requires a healthy service. */
  RepairChecks(OnboardingFixture fixture, Host standbyHost) {
    this.fixture = fixture;
    this.standbyHost = standbyHost;
    this.standby = fixture.server(standbyHost);
    this.active = fixture.server(standbyHost == Host.SITE1 ? Host.SITE2 : Host.SITE1);
  }

  void revert() {
    active.run(CREATE_SQL);
    awaitSameRows("the standby did not receive the rows");
    writeOnStandby(ERRANT_SQL);
    String output = rejoin("--discard-errant", "--out=" + fixture.folder.resolve("discarded.sql"));
    if (!output.contains("errant transactions reverted")) {
      throw new LabException("mpp rejoin did not revert the transaction:\n" + output);
    }
    requireRepaired();
  }

  /** Requires the table that {@link #revert} creates. */
  void reseed(InstalledServer installed) {
    preferClientsOf(installed);
    writeOnStandby("SET SESSION sql_log_bin = 0;\n" + ERRANT_SQL);
    var _ = rejoin("--reseed");
    requireRepaired();
  }

  /** The installation's other programs stay off the path, because they may hide the system's. */
  private void preferClientsOf(InstalledServer installed) {
    Path links = UncheckedIo.get(() -> Files.createDirectories(fixture.folder.resolve("clients")));
    for (String name : List.of("mariadb", "mariadb-dump")) {
      Path program = installed.base().resolve("bin").resolve(name);
      if (Files.isExecutable(program)) {
        var _ = UncheckedIo.get(() -> Files.createSymbolicLink(links.resolve(name), program));
      }
    }
    fixture.node(standbyHost).prependToCliPath(links);
  }

  private void writeOnStandby(String sql) {
    standby.run(standby.flavor().pick(sql, MYSQL_STANDBY_WRITE_SQL.formatted(sql)));
    if (hasSameRows()) {
      throw new LabException("the standby's rows did not change");
    }
  }

  private String rejoin(String... options) {
    List<String> arguments = new ArrayList<>(List.of("rejoin", fixture.hostAndPort(standbyHost)));
    arguments.addAll(List.of(options));
    arguments.addAll(
        List.of(
            "--yes",
            "--admin=root",
            "--admin-password-file=" + fixture.folder.resolve("secrets/root"),
            "--config=" + fixture.node(standbyHost).configFile()));
    var command =
        new FutureTask<>(
            () ->
                fixture.node(standbyHost).runCli(REJOIN_TIMEOUT, arguments.toArray(String[]::new)));
    Thread.startVirtualThread(command);
    var _ =
        Waits.await(
            REJOIN_TIMEOUT.multipliedBy(2),
            () -> {
              if (standby.flavor() == LabFlavor.MYSQL && standby.running().isEmpty()) {
                standby.start(); // Without a supervisor, MySQL shuts down after CLONE.
              }
              return command.isDone();
            });
    if (command.state() != FutureTask.State.SUCCESS) {
      throw new LabException("mpp rejoin did not end: " + command.exceptionNow().getMessage());
    }
    Result result = command.resultNow();
    fixture.log(result.output());
    return result.orFail("mpp rejoin");
  }

  private void requireRepaired() {
    awaitSameRows("the rows differ after mpp rejoin");
    active.run("UPDATE demo.repair SET amount = amount + 1");
    awaitSameRows("the standby does not replicate after mpp rejoin");
  }

  private void awaitSameRows(String failure) {
    if (!Waits.await(CATCH_UP_TIMEOUT, this::hasSameRows)) {
      throw new LabException(failure + ":\n" + fixture.status(standbyHost));
    }
  }

  private boolean hasSameRows() {
    List<List<String>> expected = active.rows(ROWS_QUERY);
    return !expected.isEmpty() && expected.equals(standby.rows(ROWS_QUERY));
  }
}
