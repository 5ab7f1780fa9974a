package dev.mpp.node.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.ManyNodes;
import org.junit.jupiter.api.Test;

/**
 * A site of a thousand services without a majority: each of them wants to think every 20 ms, and
 * all together take longer than that. {@link LoopAtScaleTest} measures what comes of it.
 */
class BusyServicesTest {
  private static final long MS = 1_000_000;
  private static final long CUT_OFF = 7_000 * MS;

  private final ManyNodes nodes = new ManyNodes(3306);
  private final SiteController controller = nodes.controller(0);

  @Test
  void theyThinkAtEveryTickAndNotAtEveryPollOfOneOfThem() {
    var poll =
        new SiteEvent.NodeUnreachable(ManyNodes.service(0), nodes.address(0), "refused", true, 0);
    assertEquals(20 * MS, dueAfter(new SiteEvent.Tick(), 0));

    assertEquals(20 * MS, dueAfter(poll, 25 * MS), "the others wait");
    assertEquals(45 * MS, dueAfter(new SiteEvent.Tick(), 25 * MS), "a tick is not put off");
    assertEquals(45 * MS, dueAfter(poll, 124 * MS));
    assertEquals(145 * MS, dueAfter(poll, 125 * MS), "without ticks, after 100 ms");
  }

  /** When the first of them wants to think again; both instants count from the first tick. */
  private long dueAfter(SiteEvent event, long at) {
    var unused = controller.on(event, CUT_OFF + at);
    return controller.dueAt() - CUT_OFF;
  }
}
