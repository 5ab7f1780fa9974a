package dev.mpp.core.service.fencing;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests a server that was manually made writable, has its dead-man switch disabled and cannot be
 * fenced.
 */
final class UnfenceableServerTest extends ControllerFixture {
  private ServerAddress unfenceable = SECOND_SERVER;

  /**
   * Runs 100 ms steps, each starting with the polls. Preparations and fences succeed, except for
   * the unfenceable server's fence.
   */
  private void runSteps(int tenths, Runnable polls) {
    for (int i = 0; i < tenths; i++) {
      polls.run();
      nowNanos += 100 * MS;
      take(SiteCommand.FenceServer.class)
          .forEach(f -> complete(f, !f.server().equals(unfenceable), "access denied"));
      tick();
      completeAll(SiteCommand.PreparePromotion.class);
      commit();
    }
  }

  private void pollAsWritable() {
    poll(unfenceable, writable().noDeadMan());
  }

  @Test
  void promotesNoOtherServerAfterNodeCrash() {
    assertNoOtherServerPromoted(this::pollAsWritable);
  }

  /** MPP's account can see only that the server is writable. */
  @Test
  void promotesNoOtherServerWhenPrivilegesAreMissing() {
    SiteEvent denied =
        new SiteEvent.PollFailed(
            SERVICE, SECOND_SERVER, PollFailure.MISSING_PRIVILEGES, "EXECUTE denied", 0);
    assertNoOtherServerPromoted(() -> dispatch(denied));
  }

  private void assertNoOtherServerPromoted(Runnable pollUnfenceable) {
    start(FIRST_SERVER, SECOND_SERVER);
    leaseState = leaseState.apply(new LeaseCommand.Claim(FORMER_A, SERVICE, 0, 0)).state();
    leaseState = leaseState.apply(new LeaseCommand.ConfirmActive(FORMER_A, SERVICE, 1)).state();
    dispatch(new SiteEvent.LeaseStoreRestored(leaseState));
    while (nowNanos < 40_000 * MS) {
      poll(stopped());
      runSteps(1, pollUnfenceable);
    }
    assertNo(MakeWritable.class);
    assertEquals(
        SECOND_SERVER + " is writable and cannot be fenced: FAILED: access denied",
        blocker(PromotionBlocker.Kind.NOT_FENCED).description());
  }

  @Test
  void promotesNoOtherServerWhenActiveFails() {
    Runnable third = () -> poll(THIRD_SERVER, replica());
    start(
        options -> {
          asynchronous(options);
          circular(options);
        },
        FIRST_SERVER,
        SECOND_SERVER,
        THIRD_SERVER);
    becomeActive();
    for (int i = 0; i < 100; i++) {
      poll(writable());
      pollAsWritable();
      runSteps(1, third);
    }
    for (int i = 0; i < 100; i++) {
      timeOutPolls(FIRST_SERVER, 1);
      if (i < 50) {
        pollAsWritable();
      } else {
        timeOutPolls(SECOND_SERVER, 1); // A timeout does not prove that the server is read-only.
      }
      runSteps(1, third);
      assertNo(MakeWritable.class);
      assertFalse(hasProposal(LeaseCommand.Release.class));
    }
    assertContains(
        lastDecision(), "fencing failed (FAILED: access denied), and the server is still writable");
    assertContains(
        blocker(PromotionBlocker.Kind.FENCE_FAILED).remedy().toString(),
        "make sure that " + SECOND_SERVER + " is shut down");

    for (int i = 0; i < 30; i++) {
      poll(SECOND_SERVER, replica());
      runSteps(1, third);
    }
    assertEquals(1, take(MakeWritable.class).size(), "it was made read-only externally");
  }

  /** By mistake, this site's mpp.yml lists another site's server. */
  @Test
  void doesNotFenceAnotherSitesActiveServer() {
    becomeStandby(replica());
    makeActive(nextOriginOfB());
    commands.clear();
    for (int i = 0; i < 30; i++) {
      if (i % 10 == 0) {
        renewAsB();
      }
      receiveViewOfB(true, ServerState.ACTIVE, writable(), FIRST_SERVER, SiteView.ViewId.NONE);
      poll(writable());
      runSteps(1, () -> assertNo(SiteCommand.FenceServer.class, "it is ACTIVE there"));
    }
  }

  /** Only the operator who shuts the server down knows that it accepts no writes. */
  @Test
  void releasesLeaseWhenOperatorDeclaresServerOffline() {
    unfenceable = FIRST_SERVER;
    becomeActive();
    runSteps(20, this::pollAsWritable);
    runSteps(200, () -> timeOutPolls(FIRST_SERVER, 1));
    assertEquals(Optional.of(A), leaseEntry().holder());
    PromotionBlocker blocker = view().blockers().getFirst();
    assertEquals(PromotionBlocker.Kind.FENCE_FAILED, blocker.kind());
    assertContains(blocker.description(), "its dead-man switch is not known to work");
    assertContains(blocker.remedy().toString(), "--state FAILED_OFFLINE");

    overrideState(FIRST_SERVER, ServerState.FAILED_OFFLINE);
    runSteps(30, () -> timeOutPolls(FIRST_SERVER, 1));
    assertTrue(leaseEntry().holder().isEmpty(), this::lastDecision);
  }
}
