package dev.mpp.core.plan;

import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.StartReplication;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.State;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The role stays in the site while one of its nodes is only busy. */
final class InSiteChangeTest extends HandPlay {
  InSiteChangeTest() {
    start(NODE, SECOND);
    becomeActive();
    renewed(3_000);
  }

  @Test
  void anActiveServerThatRefusesApplicationsIsFenced() {
    repeat(2, () -> poll(writable()));
    poll(writable().forAdministrators());
    assertEquals(
        "the ACTIVE server was found read-only", last(SiteCommand.FenceNode.class).reason());
  }

  /** The answer of its opening has overtaken them on the way to a busy loop. */
  @Test
  void twoPollsFromBeforeItWasOpenedDoNotCloseIt() {
    long before = now - 3_001 * MS;
    repeat(2, () -> event(new SiteEvent.NodeAnswered(S, NODE, stopped().build(), before, 0)));
    assertNo(SiteCommand.FenceNode.class);
    pollAfter(1, stopped());
    assertEquals(
        "the ACTIVE server was found read-only", last(SiteCommand.FenceNode.class).reason());
  }

  @Test
  void norIsOneFromBeforeItsFenceTakenForSomebodysDoing() {
    silent(NODE, 4);
    long before = now;
    now += MS;
    fenced(true);
    event(new SiteEvent.NodeAnswered(S, NODE, writable().build(), before, 0));
    assertEquals(List.of(), journal("guard"));
  }

  /** The ACTIVE node is found read-only and silent, while the second is told to follow it. */
  private StartReplication lostWhileTheSecondIsBusy() {
    poll(writable());
    repeat(2, () -> poll(SECOND, stopped()));
    assertEquals(State.STANDBY, node(SECOND).state());
    StartReplication start = last(StartReplication.class);
    assertEquals(SECOND, start.node());
    poll(stopped());
    silent(NODE, 1);
    fenced(true);
    assertTrue(controller.pool(S).active().isEmpty());
    return start;
  }

  @Test
  void aNodeThatIsAboutToFollowIsWaitedFor() {
    StartReplication start = lostWhileTheSecondIsBusy();
    renewed(1_000);
    assertTrue(entry().heldBy(A, "a1"), "it stays: " + sentence());

    done(start);
    now += MS;
    poll(SECOND, replica());
    tick();
    assertEquals(SECOND, last(SiteCommand.Prepare.class).node());
    assertTrue(entry().heldBy(A, "a1"));
  }

  @Test
  void aFormerActiveIsNotBackByWhatItAnsweredBefore() {
    done(lostWhileTheSecondIsBusy());
    now += MS;
    poll(SECOND, replica());
    done(opening());
    commit();
    poll(SECOND, writable());
    assertFalse(told().contains("is back"), this::told);
    poll(stopped());
    assertTrue(told().contains("is back"), this::told);
  }

  @Test
  void aNodeThatNeverAnswersIsNotWaitedForForEver() {
    lostWhileTheSecondIsBusy();
    renewed(4_500);
    assertTrue(entry().holder().isEmpty(), "given up: " + sentence());
  }

  private void halfASecond(Facts active, Facts second) {
    poll(active);
    poll(SECOND, second);
    renewed(500);
  }

  /** Its source has not refused it: both threads run, and nothing arrives. */
  @Test
  void aReplicaWithTransactionsOfItsOwnIsStoppedAndStaysSo() {
    String errant = "0-1-10,0-7-3";
    repeat(40, () -> halfASecond(writable(), replica(errant)));
    assertEquals(State.FAILED_ONLINE, node(SECOND).state());
    SiteCommand.StopReplication stop = first(SiteCommand.StopReplication.class);
    assertEquals(SECOND, stop.node());
    done(stop);
    take(StartReplication.class);

    repeat(20, () -> halfASecond(writable("0-1-99"), stopped(errant)));
    assertNo(StartReplication.class, "nothing is merged");
    halfASecond(writable("0-1-99,0-7-3"), stopped(errant));
    assertEquals(SECOND, first(StartReplication.class).node());
  }
}
