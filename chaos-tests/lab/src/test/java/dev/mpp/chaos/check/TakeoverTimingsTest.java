package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.WriteAttempt.Outcome;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the failover and fencing times derived from a client history. */
class TakeoverTimingsTest {
  private static final String OLD_SERVER = "198.51.100.1";
  private static final String NEW_SERVER = "198.51.100.2";
  private static final long FAULT_NANOS = ms(1_000);

  @Test
  void measuresAllTimingsFromFault() {
    List<AcknowledgedWrite> dnsClientAcks =
        List.of(
            ack(0, 1, OLD_SERVER, 990),
            ack(1, 1, OLD_SERVER, 1_010),
            ack(0, 2, NEW_SERVER, 1_700),
            ack(1, 2, NEW_SERVER, 2_600));
    List<AcknowledgedWrite> localAcks = List.of(ack(1_000, 1, OLD_SERVER, 1_250));
    List<WriteAttempt> probes =
        List.of(
            attempt(OLD_SERVER, 1_200, Outcome.ACCEPTED),
            attempt(OLD_SERVER, 1_300, Outcome.UNKNOWN));
    List<WriteAttempt> readOnlyChecks =
        List.of(
            attempt(OLD_SERVER, 900, Outcome.REFUSED),
            attempt(OLD_SERVER, 1_280, Outcome.ACCEPTED),
            attempt(OLD_SERVER, 1_400, Outcome.REFUSED),
            attempt(OLD_SERVER, 5_030, Outcome.REFUSED));
    TakeoverTimings timings =
        TakeoverTimings.measure(
            history(dnsClientAcks, localAcks, probes, readOnlyChecks), ms(5_000));
    assertEquals(OptionalLong.of(700), timings.byNameMs());
    assertEquals(OptionalLong.of(1_600), timings.byNameAllMs());
    assertEquals(OptionalLong.of(250), timings.lastWriteMs(), "of the writer beside the server");
    assertEquals(OptionalLong.of(400), timings.readOnlyMs());
    assertEquals(OptionalLong.of(400), timings.fencedMs());
    assertEquals(OptionalLong.of(30), timings.returnedReadOnlyMs());
    assertTrue(timings.checkFencedWithin(400).isEmpty());
    assertTrue(
        timings.checkFencedWithin(399).toString().contains("at 250 ms; the budget is 399 ms"));
  }

  @Test
  void writeAfterReadOnlyExtendsFenceTime() {
    List<AcknowledgedWrite> localAcks = List.of(ack(1_000, 1, OLD_SERVER, 4_500));
    List<WriteAttempt> readOnlyChecks = List.of(attempt(OLD_SERVER, 1_400, Outcome.REFUSED));
    TakeoverTimings timings =
        TakeoverTimings.measure(
            history(List.of(), localAcks, List.of(), readOnlyChecks), ms(9_000));
    assertEquals(OptionalLong.of(3_500), timings.fencedMs());
    assertFalse(timings.checkFencedWithin(3_000).isEmpty());
  }

  @Test
  void leavesTimingsOfMissingEventsEmpty() {
    List<AcknowledgedWrite> acks =
        List.of(
            ack(0, 1, OLD_SERVER, 900), ack(1, 1, OLD_SERVER, 900), ack(1, 2, NEW_SERVER, 1_500));
    List<WriteAttempt> checksAfterHealing = List.of(attempt(OLD_SERVER, 5_100, Outcome.REFUSED));
    TakeoverTimings timings =
        TakeoverTimings.measure(history(acks, List.of(), List.of(), checksAfterHealing), ms(5_000));
    assertEquals(OptionalLong.of(500), timings.byNameMs());
    assertEquals(OptionalLong.empty(), timings.byNameAllMs(), "one writer never got on");
    assertEquals(
        OptionalLong.empty(), timings.fencedMs(), "it was unreachable until the fault ended");
    assertEquals(OptionalLong.of(100), timings.returnedReadOnlyMs());
    assertFalse(timings.checkFencedWithin(4_000).isEmpty());
  }

  private static ClientHistory history(
      List<AcknowledgedWrite> acks,
      List<AcknowledgedWrite> localAcks,
      List<WriteAttempt> probes,
      List<WriteAttempt> readOnlyChecks) {
    List<ServerProbeHistory> servers =
        List.of(new ServerProbeHistory(OLD_SERVER, probes, readOnlyChecks));
    return new ClientHistory(
        FAULT_NANOS, OLD_SERVER, NEW_SERVER, acks, localAcks, servers, List.of(), Set.of());
  }

  private static AcknowledgedWrite ack(int writer, long seq, String server, long completedMillis) {
    return new AcknowledgedWrite(
        new RowKey(writer, seq), server, ms(completedMillis - 5), ms(completedMillis));
  }

  private static WriteAttempt attempt(String server, long completedMillis, Outcome outcome) {
    return new WriteAttempt(server, ms(completedMillis - 2), ms(completedMillis), outcome);
  }

  private static long ms(long millis) {
    return millis * 1_000_000L;
  }
}
