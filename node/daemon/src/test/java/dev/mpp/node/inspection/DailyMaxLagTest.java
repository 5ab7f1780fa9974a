package dev.mpp.node.inspection;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests that the maximum replication lag covers only the last day. */
final class DailyMaxLagTest {
  private static long nanosAtHour(int n) {
    return Duration.ofHours(n).toNanos() - 1_000_000_000_000L;
  }

  @Test
  void forgetsSamplesOlderThanOneDay() {
    DailyMaxLag lag = new DailyMaxLag();
    assertEquals(0, lag.maxSeconds());
    lag.recordLag(3, nanosAtHour(0));
    lag.recordLag(340, nanosAtHour(0) + 1);
    lag.recordLag(0, nanosAtHour(1));
    assertEquals(340, lag.maxSeconds());
    for (int h = 2; h <= 23; h++) {
      lag.recordLag(h == 12 ? 7 : 0, nanosAtHour(h));
    }
    assertEquals(340, lag.maxSeconds());
    lag.recordLag(0, nanosAtHour(25));
    lag.recordLag(0, nanosAtHour(26));
    assertEquals(7, lag.maxSeconds());
  }
}
