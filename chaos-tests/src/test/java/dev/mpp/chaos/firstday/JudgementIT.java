package dev.mpp.chaos.firstday;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.chaos.firstday.Day.Host;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Machine;
import dev.mpp.chaos.process.Sql;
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

/** Real servers, and somebody who does by hand what MPP must never do: the judge has to see it. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class JudgementIT {
  @TempDir private Path folder;

  @Test
  void aSecondWritableServerAndALostRowAreSeen() {
    Console console = new Console(System.out);
    InstalledServer server = Machine.server(Optional.empty());
    try (Day day = new Day(folder, "case", server, Duration.ZERO, console)) {
      day.production("read_only=1");
      day.oneWriter();
      day.noWriteFailed();
      assertEquals(List.of(), wrong(day), "a pair in production is as it should be");

      day.replica().run("SET GLOBAL read_only = 0");
      long opened = System.nanoTime();
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> day.looks(Host.SITE2, opened).size() > 10);
      day.replica().run("SET GLOBAL read_only = 1");
      day.primary().run("DELETE FROM demo.ledger WHERE writer = 3 AND seq = 1");
      day.oneWriter();
      day.nothingLost();
      assertEquals(List.of("two writable servers", "lost rows"), wrong(day));
    }
  }

  @Test
  void aCallIsJudgedByWhatItsProcedureDoes() throws SQLException {
    InstalledServer installed = Machine.server(Optional.empty());
    try (Day day = new Day(folder, "case", installed, Duration.ZERO, new Console(System.out))) {
      DatabaseServer server = day.primary();
      GeneralLog.switchOn(server);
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
      try (Connection app = day.login.open(server.address())) {
        assertThrows(SQLException.class, () -> Sql.run(app, "CALL demo.missing()"));
        Sql.run(app, "CALL demo.looks()");
        assertEquals(List.of(), GeneralLog.read(server, "app").changes());

        Sql.run(app, "CALL demo.writes('b');\nCALL demo.locks();\nCALL demo.calls();");
        assertEquals(
            List.of(
                "Query DELETE FROM LEDGER",
                "Query SELECT GET_LOCK( , 0)",
                "Query CALL DEMO.WRITES( )"),
            GeneralLog.read(server, "app").changes());
      }
    }
  }

  private static List<String> wrong(Day day) {
    return day.figures.stream().filter(figure -> !figure.right()).map(Day.Figure::name).toList();
  }
}
