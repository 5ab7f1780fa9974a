package dev.mpp.node.mysql.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.CommitDelay;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CommitLatencyTest {
  private final CommitLatency latency = new CommitLatency();

  @Test
  void reportsOnlyRepeatedSlowCommits() {
    assertEquals(
        List.of(false, false, false, true, true, false),
        Stream.of(9_000L, 5L, 1_200L, 1_200L, 5L, 5L)
            .map(millis -> latency.recordCommit(millis).delay() == CommitDelay.SLOW)
            .toList());
  }

  @Test
  void usualSlownessIsNoStall() {
    assertFalse(latency.isUsual(2_000));
    Stream.of(3_000L, 3_000L, 3_000L).forEach(latency::recordCommit);
    assertTrue(latency.isUsual(4_000));
    assertFalse(latency.isUsual(6_000));
  }
}
