package dev.mpp.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Test;

class CliTextTest {
  private static final String COMMAND =
      "mpp rejoin 10.1.0.1:3306 --reseed --discard-errant --out discarded.sql --admin root";

  @Test
  void keepsFinalCommandOnOneLine() {
    assertEquals(
        List.of("on the MPP host of site1:", "  run", "  " + COMMAND),
        CliText.wrapKeepingCommand("on the MPP host of site1: run " + COMMAND, 26));
    assertEquals(List.of(COMMAND), CliText.wrapKeepingCommand(COMMAND, 26));
  }

  @Test
  void wrapsProseAfterCommand() {
    assertEquals(
        List.of("run mpp status --all at", "  another site"),
        CliText.wrapKeepingCommand("run mpp status --all at another site", 26));
  }
}
