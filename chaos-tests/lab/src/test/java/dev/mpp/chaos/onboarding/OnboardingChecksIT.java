package dev.mpp.chaos.onboarding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.SqlScripts;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Manually causes violations on real servers to prove that the onboarding checks detect them. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class OnboardingChecksIT {
  @TempDir private Path folder;

  @Test
  void detectsSplitBrainAndLostRow() {
    LabConsole console = new LabConsole(System.out);
    InstalledServer server = HostRequirements.findServer(Optional.empty());
    try (OnboardingFixture onboarding =
        new OnboardingFixture(folder, "case", server, Duration.ZERO, console)) {
      onboarding.startUnmanagedPair("read_only=1");
      onboarding.expectNoSplitBrain();
      onboarding.expectNoFailedWrites();
      assertEquals(
          List.of(), failedCheckNames(onboarding), "a pair in production is as it should be");

      onboarding.replica().run("SET GLOBAL read_only = 0");
      long madeWritableNanos = System.nanoTime();
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> onboarding.flagReadings(Host.SITE2, madeWritableNanos).size() > 10);
      onboarding.replica().run("SET GLOBAL read_only = 1");
      onboarding.primary().run("DELETE FROM demo.ledger WHERE writer = 3 AND seq = 1");
      onboarding.expectNoSplitBrain();
      onboarding.expectNoLostRows();
      assertEquals(List.of("two writable servers", "lost rows"), failedCheckNames(onboarding));
    }
  }

  @Test
  void classifiesCallByProcedureBody() throws SQLException {
    InstalledServer installed = HostRequirements.findServer(Optional.empty());
    try (OnboardingFixture onboarding =
        new OnboardingFixture(
            folder, "case", installed, Duration.ZERO, new LabConsole(System.out))) {
      DatabaseServer server = onboarding.primary();
      GeneralLog.enable(server);
      server.start();
      server.run(
          """
          DELIMITER ;;
          CREATE PROCEDURE demo.looks() BEGIN SELECT ';DELETE'; /* DO 2; */ SELECT 2; END;;
          CREATE PROCEDURE demo.writes(what TEXT) BEGIN
            CASE what WHEN 'a' THEN SELECT 1; ELSE /*M! DELETE FROM ledger; */ END CASE;
          END;;
          CREATE PROCEDURE demo.locks() SELECT GET_LOCK('a', 0);;
          CREATE PROCEDURE demo.calls() CALL demo.writes('b');;
          GRANT EXECUTE ON demo.* TO app@'%';;
          """);
      try (Connection app = onboarding.login.open(server.address())) {
        assertThrows(SQLException.class, () -> SqlScripts.run(app, "CALL demo.missing()"));
        SqlScripts.run(app, "CALL demo.looks()");
        assertEquals(List.of(), GeneralLog.read(server, "app").changes());

        SqlScripts.run(app, "CALL demo.writes('b');\nCALL demo.locks();\nCALL demo.calls();");
        assertEquals(
            List.of(
                "Query DELETE FROM LEDGER",
                "Query SELECT GET_LOCK( , 0)",
                "Query CALL DEMO.WRITES( )"),
            GeneralLog.read(server, "app").changes());
      }
    }
  }

  private static List<String> failedCheckNames(OnboardingFixture onboarding) {
    return onboarding.results.stream()
        .filter(check -> !check.right())
        .map(OnboardingFixture.CheckResult::name)
        .toList();
  }
}
