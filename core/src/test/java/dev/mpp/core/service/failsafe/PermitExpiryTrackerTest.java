package dev.mpp.core.service.failsafe;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.FenceDoneBuilder;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.service.continuity.TakeoverHazard.Activity;
import dev.mpp.core.service.state.ServiceContextFixture;
import dev.mpp.core.service.writability.Writability.Reason;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the evidence for R29 at the site of the failsafe replica, which is the first server. */
final class PermitExpiryTrackerTest extends ServiceContextFixture {
  private static final String POSITION = "0-1-10,1900000001-1-7";

  private final PermitExpiryTracker tracker = new PermitExpiryTracker(context);
  private final long waitNanos = context.topology().config().timing().permitWaitNanos();

  @BeforeEach
  void recordRemoteWriter() {
    confirmActive(REMOTE_SERVER);
    changeLease(
        entry -> entry.failsafe(Optional.of(new FailsafeGrant(REMOTE_SERVER, FIRST_SERVER))));
  }

  @Test
  void waitsFromLastReceipt() {
    observe(replica(POSITION));
    nowNanos += waitNanos - 1;
    assertEquals(Reason.PERMIT_EXPIRING, promote(POSITION, FenceOutcome.FAILED));
    nowNanos++;
    assertEquals(Reason.DEAD_MAN, tracker.assess(step()).reason());
  }

  @Test
  void countsReceiptThatOnlyFinalPositionShows() {
    observe(replica(POSITION));
    nowNanos += waitNanos;
    assertEquals(Reason.PERMIT_EXPIRING, promote("0-1-10,1900000001-1-8", FenceOutcome.FAILED));
  }

  @Test
  void countsReceiptsThatReuseGtids() {
    observe(replica(POSITION));
    nowNanos += waitNanos;
    observe(replica("0-1-2,1900000001-1-3"));
    assertEquals(Reason.PERMIT_EXPIRING, promote("0-1-2,1900000001-1-3", FenceOutcome.FAILED));
  }

  @Test
  void waitsAgainAfterRelayLogWasDiscarded() {
    observe(replica(POSITION).with(new RelayLogId(1, "5", "6")));
    nowNanos += waitNanos;
    observe(stopped(POSITION).with(new RelayLogId(2, "", "")));
    assertEquals(Reason.PERMIT_EXPIRING, promote(POSITION, FenceOutcome.FAILED));
  }

  @Test
  void continuesAfterVerifiedFence() {
    observe(replica(POSITION));
    assertEquals(Reason.VERIFIED, promote(POSITION, FenceOutcome.FENCED));
  }

  @Test
  void continuesIfRefusingWriterHasLostItsReplica() {
    observe(replica(POSITION).connecting());
    observe(replica(POSITION).threads(false, false, true));
    assertEquals(Reason.CRASHED, promote(POSITION, FenceOutcome.DOWN));
  }

  @Test
  void doesNotMistakeFirewallForCrashAfterMppStoppedReplica() {
    observe(replica(POSITION));
    assertEquals(Reason.PERMIT_EXPIRING, promote(POSITION, FenceOutcome.DOWN));
    observe(replica(POSITION).threads(false, false, true));
    assertEquals(Reason.PERMIT_EXPIRING, promote(POSITION, FenceOutcome.DOWN));
  }

  @Test
  void forcedTakeoverPassesUnreachableReplicaOnlyAfterWarning() {
    tracker.onPromotionStarted(poll(SECOND_SERVER, replica(POSITION)), nowNanos);
    nowNanos += waitNanos;
    context.lossAcceptance().acceptUntil(nowNanos + SECOND);
    assertEquals(Reason.PERMIT_UNKNOWN, tracker.assess(step()).reason());
    tracker.onTakeoverForced(step());
    assertEquals(Reason.DEAD_MAN, tracker.assess(step()).reason());
  }

  @Test
  void confirmationDoesNotCountWhileAnotherReplicaReceivesFromWriter() {
    receiveOnSecondServer(7);
    assertEquals(Activity.SILENT, activity());
    tracker.onTakeoverForced(step());
    tracker.onPromotionStarted(server(SECOND_SERVER), nowNanos);

    receiveOnSecondServer(8);
    nowNanos += waitNanos;
    context.lossAcceptance().acceptUntil(nowNanos + SECOND);
    assertEquals(Reason.PERMIT_UNKNOWN, tracker.assess(step()).reason());
  }

  @Test
  void runningWriterIsUnstoppableUnlessItAnswersThisSite() {
    nowNanos += 60 * SECOND;
    receiveOnSecondServer(7);
    answerCheck(receiveOnSecondServer(8), false);
    assertEquals(Activity.UNSTOPPABLE, activity());

    answerCheck(receiveOnSecondServer(9), true);
    assertEquals(Activity.FENCEABLE, activity());

    nowNanos += waitNanos;
    receiveOnSecondServer(9);
    assertEquals(Activity.SILENT, activity());
  }

  /** Polls a replica other than the failsafe replica a second later, and returns the step. */
  private StepContext receiveOnSecondServer(int heartbeat) {
    nowNanos += SECOND;
    var _ = poll(SECOND_SERVER, replica("0-1-10,1900000001-1-" + heartbeat).from(REMOTE_SERVER));
    StepContext step = step();
    tracker.update(step);
    return step;
  }

  private void answerCheck(StepContext request, boolean writable) {
    long id = ((SiteCommand.CheckRemoteServer) request.commands().getFirst()).commandId();
    tracker.onServerChecked(
        new SiteEvent.RemoteServerChecked(
            SERVICE, REMOTE_SERVER, id, writable, Optional.empty(), false),
        step());
  }

  private Activity activity() {
    return tracker.findTakeoverHazard(step()).orElseThrow().activity();
  }

  private void observe(FactsBuilder facts) {
    var _ = poll(FIRST_SERVER, facts);
    tracker.update(step());
  }

  /** Starts to promote the replica, and returns the reason after it has stopped. */
  private Reason promote(String finalPosition, FenceOutcome remoteFence) {
    tracker.onPromotionStarted(server(FIRST_SERVER), nowNanos);
    tracker.onRemoteFenceDone(
        FenceDoneBuilder.builder()
            .service(SERVICE)
            .server(REMOTE_SERVER)
            .commandId(1)
            .outcome(remoteFence)
            .micros(0)
            .detail("")
            .build());
    tracker.onCandidatePrepared(GtidSet.parse(finalPosition), nowNanos);
    return tracker.assess(step()).reason();
  }
}
