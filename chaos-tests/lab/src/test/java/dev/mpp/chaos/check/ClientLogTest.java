package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests outage measurement from client logs. The fault occurs at 10,000 ms and the run ends at
 * 20,000 ms.
 */
class ClientLogTest {
  private final List<String> lines = new ArrayList<>(List.of("a library says something"));

  private ClientLogTest logSuccesses(String worker, long fromMillis, long toMillis) {
    return logEvery100Millis(worker, fromMillis, toMillis, "ok\t11\t");
  }

  private ClientLogTest logFailures(String worker, long fromMillis, long toMillis) {
    return logEvery100Millis(worker, fromMillis, toMillis, "failed\t11\t1290 read-only");
  }

  private ClientLogTest logEvery100Millis(
      String worker, long fromMillis, long toMillis, String outcome) {
    for (long timeMillis = fromMillis; timeMillis < toMillis; timeMillis += 100) {
      lines.add(timeMillis + "\t" + worker + "\t" + outcome);
    }
    return this;
  }

  private ClientLog.Recovery summarize() {
    return ClientLog.parse(lines).recoveryBetween(10_000, 20_000);
  }

  @Test
  void reportsNoOutageWithoutFailures() {
    logSuccesses("1", 9_000, 20_000).logSuccesses("2", 9_000, 20_000);
    assertEquals(new ClientLog.Recovery(OptionalLong.of(0), 0, 0, ""), summarize());
  }

  @Test
  void outageEndsWhenLastWorkerRecovers() {
    logSuccesses("1", 9_000, 10_000)
        .logFailures("1", 10_000, 11_000)
        .logSuccesses("1", 11_000, 20_000);
    logSuccesses("2", 9_000, 10_000)
        .logFailures("2", 10_000, 12_500)
        .logSuccesses("2", 12_500, 20_000);
    assertEquals(
        new ClientLog.Recovery(OptionalLong.of(2_500), 35, 0, "server 11: 1290 read-only"),
        summarize());
  }

  @Test
  void lateFailureExtendsOutage() {
    logSuccesses("1", 9_000, 15_000)
        .logFailures("1", 15_000, 15_100)
        .logSuccesses("1", 15_100, 20_000);
    assertEquals(OptionalLong.of(5_100), summarize().recoveryMillis());
  }

  @Test
  void failingWorkerHasNotRecovered() {
    logSuccesses("1", 9_000, 10_000).logFailures("1", 10_000, 20_000);
    logSuccesses("2", 9_000, 20_000);
    assertEquals(
        new ClientLog.Recovery(OptionalLong.empty(), 100, 19, "server 11: 1290 read-only"),
        summarize());
  }

  @Test
  void blockedWorkerHasNotRecovered() {
    logSuccesses("1", 9_000, 10_000);
    assertEquals(OptionalLong.empty(), summarize().recoveryMillis());
  }

  @Test
  void countsSlowWriteAsOutage() {
    logSuccesses("1", 9_000, 10_000).logSuccesses("1", 14_000, 20_000);
    assertEquals(OptionalLong.of(4_000), summarize().recoveryMillis());
  }

  @Test
  void clientWithoutResultsIsNeitherHealthyNorRecovered() {
    assertEquals(OptionalLong.empty(), summarize().recoveryMillis());
    assertFalse(ClientLog.parse(lines).isWritingNormally(20_000));
    assertTrue(ClientLog.parse(logSuccesses("1", 9_000, 20_000).lines).isWritingNormally(20_000));
  }
}
