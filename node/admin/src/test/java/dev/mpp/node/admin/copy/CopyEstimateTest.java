package dev.mpp.node.admin.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class CopyEstimateTest {
  @Test
  void statesSizeAndTime() {
    assertEquals(
        List.of("it copies about 100 MiB, which takes less than a minute at an assumed 20 MiB/s"),
        new CopyEstimate(100L << 20, CopyMethod.LOGICAL).describe());
    assertEquals(
        List.of("it copies about 100.0 GiB, which takes 18 min at an assumed 100 MiB/s"),
        new CopyEstimate(100L << 30, CopyMethod.CLONE).describe());
    assertEquals(List.of(), new CopyEstimate(0, CopyMethod.CLONE).describe());
  }

  @Test
  void recommendsPhysicalCopyOfLargeServer() {
    List<String> lines = new CopyEstimate(200L << 30, CopyMethod.LOGICAL).describe();
    assertTrue(
        lines.get(0).contains("2.8 h") && lines.get(1).contains("--seed-command"), "" + lines);
  }

  @Test
  void statesRateOnlyWhileTheCopyGrows() {
    var rate = new CopyRate();
    assertEquals(": 900 MiB", rate.describe(OptionalLong.of(900L << 20), 0));
    assertEquals(": 10 MiB", rate.describe(OptionalLong.of(10L << 20), 10_000_000_000L));
    assertEquals("", rate.describe(OptionalLong.empty(), 15_000_000_000L));
    assertEquals(
        ": 250 MiB, 24.0 MiB/s", rate.describe(OptionalLong.of(250L << 20), 20_000_000_000L));
  }
}
