package dev.mpp.core.service.command;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests which results reach the sender of a command. */
final class CommandRouterTest {
  private final CommandRouter router = new CommandRouter(new CommandIds());
  private final CommandTracker tracker = new CommandTracker();
  private final List<String> handled = new ArrayList<>();

  @Test
  void deliversResultOnceAndOnlyToItsSender() {
    long id = send(tracker, "first");
    var other = new CommandTracker();
    send(other, "other");
    answer(id);
    answer(id);
    assertEquals(List.of("first"), handled);
    assertFalse(tracker.isPending());
    assertTrue(other.isPending());
  }

  @Test
  void dropsResultOfSupersededCommand() {
    long first = send(tracker, "first");
    long second = send(tracker, "second");
    answer(first);
    assertTrue(tracker.isPending());
    answer(second);
    assertEquals(List.of("second"), handled);
  }

  @Test
  void dropsResultOfAbandonedCommand() {
    long id = send(tracker, "first");
    tracker.abandon();
    answer(id);
    assertEquals(List.of(), handled);
  }

  private long send(CommandTracker sender, String name) {
    return router.begin(sender, at(0), (_, _) -> handled.add(name));
  }

  private void answer(long id) {
    router.deliver(new SiteEvent.ChangeDone(SERVICE, FIRST_SERVER, id, true, ""), at(1));
  }

  private static StepContext at(long nowNanos) {
    return new StepContext(nowNanos, Map.of(), () -> fail("nothing is proposed"), _ -> 0);
  }
}
