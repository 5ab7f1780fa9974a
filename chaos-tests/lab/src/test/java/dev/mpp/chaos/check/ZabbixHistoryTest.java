package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.check.ZabbixHistory.StoredValue;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Zabbix has accepted the values 1 to 5, and refused the value 6. */
class ZabbixHistoryTest {
  private final ZabbixHistory history = new ZabbixHistory();

  @BeforeEach
  void sendValues() {
    LongStream.rangeClosed(1, 6).forEach(value -> history.recordSent(value, value < 6));
  }

  private ApplicationOutcome check(boolean hasExited, long... values) {
    var stored = LongStream.of(values).mapToObj(value -> new StoredValue(value, value)).toList();
    return history.check(0, 7, stored, hasExited, List.of());
  }

  @Test
  void missingValueIsLostOnceLaterValueIsStored() {
    assertEquals(1, check(false, 1, 3).lost());
    assertEquals(4, history.oldestUncheckedValue());
    assertEquals(1, check(false, 5).lost());
  }

  @Test
  void everyAcceptedValueThatIsMissingIsLostAfterAnExit() {
    assertEquals(new ApplicationOutcome(1, 0, 3, 0, 5, ""), check(true, 1, 2));
  }

  @Test
  void findsDoubledValue() {
    assertEquals(1, check(false, 1, 2, 2, 3).doubled());
  }

  @Test
  void countsReadOnlyErrorsInTheLog() {
    List<String> log =
        List.of(
            " 12:20270110:081290.100 [Z3005] query failed: [1290] The MariaDB server is running",
            " 1290:20270110:081500.200 [Z3005] query failed: [2013] Lost connection");
    assertEquals(1, history.check(0, 7, List.of(), false, log).readOnlyErrors());
  }
}
