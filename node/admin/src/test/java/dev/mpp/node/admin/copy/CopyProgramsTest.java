package dev.mpp.node.admin.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CopyProgramsTest {
  @Test
  void omitsStatementAndValueThatTheClientPrintsAfterAnError() throws IOException {
    try (var programs = new CopyPrograms(Duration.ofMinutes(1))) {
      programs.writeFile(
          "output",
          """
          --------------
          INSERT INTO t VALUES ('secret')
          --------------

          ERROR 1062 (23000) at line 7: Duplicate entry 'a
          secret' for key 'PRIMARY'
          ERROR 2013 (HY000) at line 1: Lost connection to server during query
          """);
      assertEquals(
          "error 1062 (duplicate key) | ERROR 2013 (HY000) at line 1: Lost connection to server during query",
          programs.lastOutput(4));
    }
  }
}
