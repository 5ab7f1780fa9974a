package dev.mpp.chaos.check;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.check.WriteAttempt.Outcome;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests measurement of the longest pause between successful writes. */
class WritePauseTest {
  private static final List<WriteAttempt> SOURCE =
      List.of(
          probe("a", 100, 102, Outcome.ACCEPTED),
          probe("a", 110, 113, Outcome.ACCEPTED),
          probe("a", 120, 121, Outcome.REFUSED),
          probe("a", 500, 501, Outcome.REFUSED));
  private static final List<WriteAttempt> TARGET =
      List.of(
          probe("b", 100, 101, Outcome.REFUSED),
          probe("b", 330, 350, Outcome.ACCEPTED),
          probe("b", 360, 361, Outcome.ACCEPTED),
          probe("b", 490, 500, Outcome.UNKNOWN));

  private static final List<WriteAttempt> BOTH =
      Stream.concat(TARGET.stream(), SOURCE.stream()).toList();

  @Test
  void measuresUpperBoundOfPauseAcrossServers() {
    assertEquals(240, WritePause.longestNanos(BOTH, 100, 365));
  }

  @Test
  void clipsPauseToInterval() {
    assertEquals(50, WritePause.longestNanos(BOTH, 300, 365));
    assertEquals(80, WritePause.longestNanos(BOTH, 100, 190), "it has not ended yet");
  }

  @Test
  void extendsPauseToEndWhenWritesNeverResume() {
    assertEquals(640, WritePause.longestNanos(BOTH, 100, 1_000));
    assertEquals(500, WritePause.longestNanos(BOTH, 1_000, 1_500));
    assertEquals(500, WritePause.longestNanos(List.of(), 0, 500));
  }

  @Test
  void measuresPausePerWriter() {
    List<AcknowledgedWrite> acks =
        List.of(ack(1, 1, 10), ack(2, 1, 15), ack(1, 2, 200), ack(2, 2, 300), ack(1, 3, 600));
    assertEquals(400, WritePause.longestPerWriterNanos(acks, 0));
    assertEquals(400, WritePause.longestPerWriterNanos(acks, 599));
    assertEquals(0, WritePause.longestPerWriterNanos(acks, 600), "ended before");
  }

  private static WriteAttempt probe(
      String server, long sentNanos, long completedNanos, Outcome outcome) {
    return new WriteAttempt(server, sentNanos, completedNanos, outcome);
  }

  private static AcknowledgedWrite ack(int writer, long seq, long completedNanos) {
    return new AcknowledgedWrite(new RowKey(writer, seq), "a", completedNanos - 1, completedNanos);
  }
}
