package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.explain.Fault;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFacts.Commits;
import dev.mpp.core.model.ServerFacts.Vitals;
import dev.mpp.core.model.State;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An ACTIVE server that answers polls, and has no space for commits. */
final class FullDiskTest extends HandPlay {
  private static final String FULL = "the disk is full";
  private static final Vitals UNABLE = Vitals.NONE.unable(FULL);
  private static final Vitals HANGS =
      UNABLE.with(new Commits(Commits.Outcome.STALLED, 2000, FULL, true));

  @Test
  void aBinaryLogThatWasGivenUpComesBeforeTheCopiesThatOthersNeed() {
    becomeActive();
    poll(writable("0-1-10").unlogged(ServerFacts.Copying.LOG_OFF));
    assertEquals(Fault.What.LOG_OFF, fault().what());
    assertContains(fault().remedy(), "restart that server");
  }

  @ParameterizedTest
  @EnumSource(names = {"STALLED", "FAILED"})
  void givesTheRoleUpAndDoesNotTakeItAgain(Commits.Outcome outcome) {
    becomeActive();
    shows(UNABLE.with(new Commits(outcome, 2000, FULL, true)), 5000, true);
    assertEquals(State.FAILED_OFFLINE, state());
    assertEquals(Fault.What.TAKES_NO_COMMITS, fault().what());

    fenced(true);
    poll(stopped().with(UNABLE));
    assertEquals(Fault.What.CANNOT_WRITE, fault().what());
    assertTrue(commits(LedgerCommand.Release.class));
    for (int i = 0; i < 32; i++) {
      viewOfB(true, State.STANDBY, replica());
      pollAfter(250, stopped().with(UNABLE));
      tick();
      assertFalse(claims(), this::sentence);
    }
  }

  @Test
  void keepsItWhileNobodyCouldFollow() {
    becomeActive();
    shows(HANGS, 20_000, false);
    assertEquals(State.ACTIVE, state());
    assertContains(shown(), FULL);
    shows(HANGS, 1500, true);
    assertEquals(State.FAILED_OFFLINE, state());
  }

  @Test
  void keepsItWhenSpaceComesBackInAMoment() {
    becomeActive();
    repeat(
        3,
        () -> {
          shows(HANGS, 2750, true);
          shows(Vitals.NONE, 250, true);
        });
    assertEquals(State.ACTIVE, state());
  }

  @Test
  void keepsItUnderALock() {
    becomeActive();
    shows(Vitals.NONE.with(new Commits(Commits.Outcome.STALLED, 2000, "a lock")), 20_000, true);
    assertEquals(State.ACTIVE, state());
  }

  @Test
  void leavesItToANeighbourWithSpace() {
    start(NODE, SECOND);
    becomeActive();
    repeat(3, () -> poll(SECOND, replica().with(UNABLE)));
    shows(HANGS, 5000, false);
    assertEquals(State.ACTIVE, state());

    poll(SECOND, replica());
    shows(HANGS, 1500, false);
    fenced(true);
    poll(SECOND, replica());
    tick();
    assertEquals(SECOND, first(SiteCommand.Prepare.class).node());
  }

  private void shows(Vitals vitals, long millis, boolean otherSiteReady) {
    for (long left = millis; left > 0 && state() == State.ACTIVE; left -= 250) {
      viewOfB(otherSiteReady, State.STANDBY, replica());
      pollAfter(250, writable().with(vitals));
      tick();
      commit();
    }
  }

  private Fault fault() {
    return Fault.of(A, view(), false).getFirst();
  }
}
