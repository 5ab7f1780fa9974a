package dev.mpp.core.service.fencing;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.CheckRemoteServer;
import dev.mpp.core.event.SiteCommand.FenceRemoteServer;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.service.consistency.LossReporter;
import dev.mpp.core.service.failsafe.PermitExpiryTracker;
import dev.mpp.core.service.state.ServiceContextFixture;
import dev.mpp.core.service.writability.Writability.Reason;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests R34 at the site that takes over, whose first server is the failsafe replica. */
final class FormerWriterFencerTest extends ServiceContextFixture {
  private static final String RECEIVED = "0-1-10";
  private static final String FINAL = "0-1-12";

  private final PermitExpiryTracker permits = new PermitExpiryTracker(context);
  private final FormerWriterFencer fencer = new FormerWriterFencer(context, permits);

  @Test
  void delaysPromotionUntilReplicaHasFinalPosition() {
    claimAfterSilence(0);
    answerFence(FenceOutcome.FAILED);
    advance(SECOND);
    answerFence(FenceOutcome.FENCED);
    answerCheck(false, FINAL);
    assertEquals(List.of(), evaluate());
    assertTrue(fencer.delaysPromotion());

    poll(FIRST_SERVER, replica(FINAL));
    assertEquals(List.of(), evaluate());
    assertFalse(fencer.delaysPromotion());
    permits.onPromotionStarted(server(FIRST_SERVER), nowNanos);
    assertEquals(Reason.VERIFIED, permits.assess(step()).reason());
  }

  @Test
  void doesNotDelayPromotionAfterLossOfSite() {
    claimAfterSilence(6 * SECOND);
    assertEquals(List.of(), evaluate());
    assertFalse(fencer.delaysPromotion());
  }

  @Test
  void stopsWaitingWhenReplicaDisconnects() {
    claimAfterSilence(0);
    answerFence(FenceOutcome.FENCED);
    answerCheck(false, FINAL);
    poll(FIRST_SERVER, replica(RECEIVED).connecting());
    assertEquals(List.of(), evaluate());
    assertFalse(fencer.delaysPromotion());
  }

  @Test
  void reportsAndFencesReplacedWriterUntilItIsReadOnly() {
    replaceRemoteWriter();
    answerCheck(true, "");
    assertEquals(List.of(), fencer.alerts());
    for (FenceOutcome outcome : List.of(FenceOutcome.FAILED, FenceOutcome.FENCED)) {
      advance(2 * SECOND);
      answerCheck(true, "");
      assertEquals(NetworkAlert.Kind.FORMER_WRITER_WRITABLE, fencer.alerts().getFirst().kind());
      answerFence(outcome);
    }
    assertEquals(List.of(), fencer.alerts());
    answerCheck(false, FINAL);
    advance(10 * SECOND);
    assertEquals(List.of(), evaluate());
  }

  @Test
  void sendsNoFenceThatCouldOutlastLease() {
    replaceRemoteWriter();
    answerCheck(true, "");
    advance(2 * SECOND);
    answerCheck(true, "");
    nowNanos = context.lease().validUntilNanos() - 1;
    assertEquals(List.of(), evaluate());
  }

  @Test
  void leavesServerToSiteThatPollsIt() {
    replaceRemoteWriter();
    receiveViewOfB(ServerState.FAILED_ONLINE, writable());
    assertEquals(List.of(), evaluate());
  }

  /** Grants this site the lease, the given time after the replica's last receipt. */
  private void claimAfterSilence(long silenceNanos) {
    confirmActive(REMOTE_SERVER);
    changeLease(
        entry -> entry.failsafe(Optional.of(new FailsafeGrant(REMOTE_SERVER, FIRST_SERVER))));
    poll(FIRST_SERVER, replica(RECEIVED));
    permits.update(step());
    nowNanos += silenceNanos;
    changeLease(entry -> entry.epoch(2).holder(A, "a1").serving(false));
    fencer.onClaimGranted(step());
  }

  private void replaceRemoteWriter() {
    activateFirstServer(writable());
    new LossReporter(context)
        .onPromotion(FIRST_SERVER, Optional.of(REMOTE_SERVER), LossEvidence.Basis.IN_SYNC, step());
    fencer.onClaimGranted(step());
  }

  /** Lets time pass, and renews the lease. */
  private void advance(long nanos) {
    nowNanos += nanos;
    changeLease(entry -> entry);
  }

  /** Returns the commands for the other site's server. */
  private List<SiteCommand> evaluate() {
    StepContext step = step();
    fencer.update(step);
    return step.commands().stream()
        .filter(c -> c instanceof FenceRemoteServer || c instanceof CheckRemoteServer)
        .toList();
  }

  private void answerFence(FenceOutcome outcome) {
    var fence = assertInstanceOf(FenceRemoteServer.class, evaluate().getFirst());
    assertEquals(List.of(B, REMOTE_SERVER), List.of(fence.site(), fence.server()));
    fencer.onFenceDone(
        FenceDoneBuilder.builder()
            .service(SERVICE)
            .server(REMOTE_SERVER)
            .commandId(fence.commandId())
            .outcome(outcome)
            .micros(0)
            .detail("")
            .build(),
        step());
  }

  private void answerCheck(boolean writable, String position) {
    var check = assertInstanceOf(CheckRemoteServer.class, evaluate().getFirst());
    Optional<GtidSet> finalPosition =
        writable ? Optional.empty() : Optional.of(GtidSet.parse(position));
    fencer.onServerChecked(
        new SiteEvent.RemoteServerChecked(
            SERVICE, REMOTE_SERVER, check.commandId(), writable, finalPosition, false),
        step());
  }
}
