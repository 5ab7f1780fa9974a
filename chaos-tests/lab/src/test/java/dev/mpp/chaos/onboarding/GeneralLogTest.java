package dev.mpp.chaos.onboarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests detection of an account's modifying statements in the general query log. */
class GeneralLogTest {
  @TempDir Path folder;

  private GeneralLog.Result read(String... lines) throws IOException {
    return GeneralLog.read(Files.write(folder.resolve("log"), List.of(lines)), "mpp", Map.of());
  }

  @Test
  void onlyStatementsOfTheAccountCount() throws IOException {
    GeneralLog.Result result =
        read(
            "Time\t\t    Id Command\tArgument",
            "261220 12:15:50\t     8 Connect\tmpp@127.0.0.1 on  using TCP/IP",
            "\t\t     9 Connect\tapp@127.0.0.1 on demo using TCP/IP",
            "\t\t     9 Query\tINSERT INTO ledger VALUES (1)",
            "\t\t     8 Query\tSELECT @@global.read_only",
            "261220 12:15:51\t     8 Query\tSHOW SLAVE STATUS",
            "\t\t     8 Quit\t");
    assertEquals(new GeneralLog.Result(3, List.of()), result);
  }

  @Test
  void reportsStatementsWithPossibleSideEffects() throws IOException {
    GeneralLog.Result result =
        read(
            "2026-12-20T12:15:50.123456Z\t    8 Connect\tmpp@127.0.0.1 on  using SSL/TLS",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSET GLOBAL read_only = 1",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSELECT GET_LOCK('mpp', 0)",
            "2026-12-20T12:15:50.123456Z\t    8 Query\t/* x */ KILL 17",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSET STATEMENT a=1 FOR SELECT 1",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSET STATEMENT a=1 FOR STOP SLAVE",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSTART REPLICA",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSELECT 1;START REPLICA");
    assertEquals(6, result.changes().size(), result.toString());
  }

  @Test
  void parsesMultilineStatements() throws IOException {
    GeneralLog.Result result =
        read(
            "261220 12:15:50\t     8 Connect\tmpp@127.0.0.1 on  using TCP/IP",
            "\t\t     8 Query\tSELECT 'a text;",
            "of two lines' -- and a comment",
            "  FROM t",
            "\t\t     9 Set option\t",
            "\t\t     9 Query\tSELECT 1;",
            "DELETE FROM t",
            "\t\t     8 Query\t",
            "STOP SLAVE",
            "\t\t     8 Query\tSELECT 1,",
            "  1 Sleep FROM t FOR",
            "  UPDATE",
            "/usr/sbin/mysqld, Version: 8.0.33 (MySQL Community Server - GPL). started with:",
            "Tcp port: 3306  Unix socket: /tmp/mysql.sock",
            "2026-12-20T12:15:50.123456Z\t    8 Connect\tmpp@127.0.0.1 on  using SSL/TLS",
            "2026-12-20T12:15:50.123456Z\t    8 Query\tSELECT 1;",
            "KILL 17");
    var changes =
        List.of("Query STOP SLAVE", "Query SELECT 1, 1 SLEEP FROM T FOR UPDATE", "Query KILL 17");
    assertEquals(new GeneralLog.Result(4, changes), result);
  }

  @Test
  void forgetsSessionIdsAfterServerRestart() throws IOException {
    GeneralLog.Result result =
        read(
            "261220 12:15:50\t     8 Connect\tmpp@127.0.0.1 on  using TCP/IP",
            "/usr/sbin/mysqld, Version: 8.0.33 (MySQL Community Server - GPL). started with:",
            "\t\t     8 Query\tBEGIN");
    assertEquals(new GeneralLog.Result(0, List.of()), result);
  }
}
