package dev.mpp.node.loop;

import static dev.mpp.node.loop.FailoverTimeline.Kind.FAILOVER;
import static dev.mpp.node.loop.FailoverTimeline.Kind.SWITCHOVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import org.junit.jupiter.api.Test;

class FailoverWarmUpTest {
  /** A warm-up that no longer reaches the role changes would only show as a slow first failover. */
  @Test
  void bothSitesObserveSwitchoverAndFailoverForEachFlavor() throws InterruptedException {
    List<FailoverTimeline> timelines = FailoverWarmUp.run();

    assertEquals(
        List.of(
            SWITCHOVER, SWITCHOVER, FAILOVER, FAILOVER, SWITCHOVER, SWITCHOVER, FAILOVER, FAILOVER),
        timelines.stream().map(FailoverTimeline::kind).toList());
    assertFalse(timelines.stream().anyMatch(FailoverTimeline::leaseExpired), timelines::toString);
  }
}
