package dev.mpp.node.mysql.statements;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerStartTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "just started,              1800000020, 20,                   25,   true",
    "running for an hour,       1800003600, 3600,                 3700, false",
    "set back before the start, 1799999400, 18446744073709551016, 3700, true",
    "set forward after a start, 1800003600, 3600,                 25,   true"
  })
  void recoversTimeOfStart(String history, String now, String up, String id, boolean isRecent) {
    assertEquals(
        new ServerStart(1_800_000_000, isRecent),
        ServerStart.parse(Map.of("now", now, "up", up, "id", id)));
  }
}
