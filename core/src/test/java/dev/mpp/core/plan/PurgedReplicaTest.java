package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.explain.Fault;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.State;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** A replica of an administrator's whose source no longer has the binary logs that it needs. */
final class PurgedReplicaTest extends HandPlay {
  private void both(Facts second) {
    poll(writable("0-1-1000").noSource());
    poll(SECOND, second.from(NODE).threads(false, false, true).lag(OptionalLong.empty()));
  }

  /** Polls for so many minutes; returns how often its replication was started. */
  private int started(int minutes) {
    int starts = 0;
    for (int i = 0; i < minutes * 60; i++) {
      both(stopped().error(ServerFacts.Replication.PURGED + "error 1236"));
      for (StartReplication s : take(StartReplication.class)) {
        starts++;
        done(s, false, "error 1236");
      }
      renewed(1000);
      // Each commit would look through all that piled up.
      commands.removeIf(c -> !(c instanceof StartReplication || c instanceof SiteCommand.Propose));
    }
    return starts;
  }

  @Test
  void isSaidToNeedACopyAndAskedLessAndLess() {
    start(NODE, SECOND);
    becomeActive();
    assertTrue(started(10) <= 15);
    int later = started(10);
    assertTrue(later >= 9 && later <= 10, "once a minute, not " + later);
    assertEquals(State.FAILED_ONLINE, node(SECOND).state());
    assertContains(node(SECOND).message(), "it needs a new copy of the data");
    assertEquals(
        "mpp rejoin 10.0.0.2:3306 --admin root", Fault.of(A, view(), true).getFirst().remedy());

    refused(SECOND, 1);
    renewed(2500);
    both(stopped("0-1-1000"));
    tick();
    assertFalse(take(StartReplication.class).isEmpty(), "it came back with a copy");
  }
}
