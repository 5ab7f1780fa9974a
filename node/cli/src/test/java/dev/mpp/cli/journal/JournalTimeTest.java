package dev.mpp.cli.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class JournalTimeTest {
  private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

  @ParameterizedTest
  @CsvSource({
    "2027-01-05 10:00:00, 2027-01-05T09:00:00Z",
    "2027-01-05 10:00:00.250, 2027-01-05T09:00:00.250Z",
    "2027-01-05 10:00:00 CET, 2027-01-05T09:00:00Z",
    "2027-01-05 10:00:00 GMT+01:00, 2027-01-05T09:00:00Z",
    "2027-01-05 10:00 UTC, 2027-01-05T10:00:00Z",
    "2027-01-05T10:00Z, 2027-01-05T10:00:00Z",
    "2027-01-05T10:00-02:00, 2027-01-05T12:00:00Z",
    "2027-01-05, 2027-01-04T23:00:00Z",
    "2026-10-25 02:30:00 CEST, 2026-10-25T00:30:00Z",
    "2026-10-25 02:30:00 CET, 2026-10-25T01:30:00Z"
  })
  void readsTimesAsMppPrintsThem(String text, Instant expected) {
    assertEquals(expected, JournalCommand.parseTime(text, BERLIN));
  }

  @ParameterizedTest
  @ValueSource(strings = {"2027-01-05 10:00:00 IST", "05/01/2027", "2027-02-30", "yesterday"})
  void refusesAmbiguousOrInvalidTime(String text) {
    assertThrows(DateTimeException.class, () -> JournalCommand.parseTime(text, BERLIN));
  }
}
