package dev.mpp.core.plan;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.plan.Facts.replica;
import static dev.mpp.core.plan.Facts.stopped;
import static dev.mpp.core.plan.Facts.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.PollTrouble;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.State;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * A server that somebody has opened, and whose dead-man he has switched off, refuses to be fenced.
 */
final class StubbornServerTest extends HandPlay {
  private NodeAddress stubborn = SECOND;

  /**
   * Tenths of a second, each after these polls: every command is carried out but the fence of the
   * one.
   */
  private void pass(int tenths, Runnable polls) {
    for (int i = 0; i < tenths; i++) {
      polls.run();
      now += 100 * MS;
      take(SiteCommand.FenceNode.class)
          .forEach(f -> done(f, !f.node().equals(stubborn), "access denied"));
      tick();
      carryOut(SiteCommand.Prepare.class);
      commit();
    }
  }

  private void takesWrites() {
    poll(stubborn, writable().noDeadMan());
  }

  @Test
  void noOtherServerIsOpenedBesideItAfterACrashOfMpp() {
    assertAlone(this::takesWrites);
  }

  /** Its word that it takes writes is all that MPP's account may learn there. */
  @Test
  void noOtherServerIsOpenedBesideOneThatShowsNoMore() {
    SiteEvent denied =
        new SiteEvent.NodeUnreachable(S, SECOND, PollTrouble.NO_RIGHT, "EXECUTE denied", 0);
    assertAlone(() -> event(denied));
  }

  private void assertAlone(Runnable pollsIt) {
    start(NODE, SECOND);
    ledger = ledger.apply(new LedgerCommand.Claim(FORMER_A, S, 0, 0)).state();
    ledger = ledger.apply(new LedgerCommand.ConfirmActive(FORMER_A, S, 1)).state();
    event(new SiteEvent.LedgerRestored(ledger));
    while (now < 40_000 * MS) {
      poll(stopped());
      pass(1, pollsIt);
    }
    assertNo(MakeWritable.class);
    assertEquals(
        SECOND + " takes writes, and cannot be fenced: FAILED: access denied",
        guard(Guard.Kind.NOT_FENCED).what());
  }

  @Test
  void noOtherServerIsOpenedBesideItWhenTheActiveOneFails() {
    Runnable third = () -> poll(THIRD, replica());
    start(NODE, SECOND, THIRD);
    becomeActive();
    for (int i = 0; i < 100; i++) {
      poll(writable());
      takesWrites();
      pass(1, third);
    }
    for (int i = 0; i < 100; i++) {
      silent(NODE, 1);
      if (i < 50) {
        takesWrites();
      } else {
        silent(SECOND, 1); // that proves nothing
      }
      pass(1, third);
      assertNo(MakeWritable.class);
      assertFalse(proposes(LedgerCommand.Release.class));
    }
    assertContains(sentence(), "that fails (FAILED: access denied), and it takes writes");
    assertContains(guard(Guard.Kind.FENCE_FAILS).remedy(), "make sure that " + SECOND + " is off");

    for (int i = 0; i < 30; i++) {
      poll(SECOND, replica());
      pass(1, third);
    }
    assertEquals(1, take(MakeWritable.class).size(), "somebody has made it read-only");
  }

  /** By a mistake in mpp.yml its site has the server of another one. */
  @Test
  void theActiveServerOfAnotherSiteIsNotFenced() {
    standby(replica());
    serves(b());
    commands.clear();
    for (int i = 0; i < 30; i++) {
      if (i % 10 == 0) {
        bRenews();
      }
      viewOfB(true, State.ACTIVE, writable(), NODE, SiteView.Name.NONE);
      poll(writable());
      pass(1, () -> assertNo(SiteCommand.FenceNode.class, "it is ACTIVE there"));
    }
  }

  /** Nobody can know that it takes no writes but who switches it off. */
  @Test
  void theRoleIsGivenUpOnceAnOperatorSaysThatItIsOff() {
    stubborn = NODE;
    becomeActive();
    pass(20, this::takesWrites);
    pass(200, () -> silent(NODE, 1));
    assertEquals(Optional.of(A), entry().holder());
    Guard why = view().guards().getFirst();
    assertEquals(Guard.Kind.FENCE_FAILS, why.kind());
    assertContains(why.what(), "its dead-man was not seen to work");
    assertContains(why.remedy(), "--state FAILED_OFFLINE");

    hold(NODE, State.FAILED_OFFLINE);
    pass(30, () -> silent(NODE, 1));
    assertTrue(entry().holder().isEmpty(), this::sentence);
  }
}
