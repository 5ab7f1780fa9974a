package dev.mpp.core.service.eligibility;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.Asserts.only;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.LoginProbeResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.model.Vitals;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a standby that could not accept writes is reported in advance and ranked last. */
final class UnwritableStandbyTest extends ControllerFixture {
  private static final String FULL = "the disk is full (Errcode: 28)";
  private static final Vitals UNABLE = Vitals.NONE.withUnwritableReason(FULL);

  @Test
  void claimsVacantLeaseOnlyAfterOtherSitesHadTime() {
    becomeStandby(stopped().with(UNABLE));
    tickAt(4000);
    tickAt(9500);
    assertFalse(takeClaim(), "another site may have a disk");
    assertFalse(view().eligible());
    PromotionBlocker blocker =
        only(view().blockers().stream().filter(g -> g.description().contains(FULL)).toList());
    assertEquals(PromotionBlocker.Kind.SERVER_INELIGIBLE, blocker.kind());
    assertContains(serverMessage(), FULL);

    tickAt(10_500);
    tickAt(11_000);
    assertTrue(takeClaim(), this::lastDecision);
  }

  /**
   * Regression test: the site used to claim and release the lease repeatedly, so the service stayed
   * down.
   */
  @Test
  void promotesUnwritableServerAfterClaimingForIt() {
    becomeStandby(stopped().with(UNABLE));
    while (take(SiteCommand.MakeWritable.class).isEmpty()) {
      assertTrue(nowNanos < 20_000 * MS, this::lastDecision);
      nowNanos += 100 * MS;
      completePendingFences(true);
      poll(stopped().with(UNABLE));
      tick();
      completeAll(SiteCommand.PreparePromotion.class);
      assertFalse(
          commitAndCheckFor(LeaseCommand.Release.class), "the role is not given up in between");
    }
  }

  @Test
  void reportsFailedPromotionUntilRecover() {
    acquireLease();
    var makeWritable = preparePromotion();
    nowNanos += 600 * MS; // The attempt took too long to be retried.
    complete(makeWritable, false, FULL);
    completePendingFences(true);
    pollAfter(100, stopped());
    Fault fault = SiteDiagnosis.ofPool(A, view(), false).getFirst();
    assertEquals(
        List.of(FaultCode.CANNOT_PROMOTE, FULL), List.of(fault.code(), fault.details().getFirst()));
    recover(FIRST_SERVER, DataDeclaration.NONE);
    pollAfter(100, stopped());
    assertTrue(
        SiteDiagnosis.ofPool(A, view(), false).stream().noneMatch(f -> f.code() == fault.code()));
  }

  @Test
  void forgetsTimedOutPromotionWithoutRecover() {
    acquireLease();
    var makeWritable = preparePromotion();
    nowNanos += 1_000 * MS;
    complete(makeWritable, false, "query timed out");
    completePendingFences(true);
    pollAfter(9_000, stopped());
    assertTrue(view().servers().getFirst().hasFailedPromotion());
    pollAfter(1_000, stopped());
    assertFalse(view().servers().getFirst().hasFailedPromotion());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void reportsCatchingUpOnlyWhileReplicating(boolean replicating) {
    becomeStandby(replicating ? replica() : stopped());
    PoolView v = view();
    List<PromotionBlocker> behind =
        List.of(new PromotionBlocker(PromotionBlocker.Kind.NOT_IN_SYNC, "may be missing", ""));
    PoolView outOfSync =
        PoolViewBuilder.builder()
            .service(SERVICE)
            .name("p")
            .status(v.status())
            .eligible(false)
            .progress(0)
            .servers(v.servers())
            .phase(SwitchoverPhase.NONE)
            .candidatePosition(v.candidatePosition())
            .blockers(behind)
            .assignment(v.assignment())
            .build();
    Fault fault = SiteDiagnosis.ofPool(B, outOfSync, false).getLast();
    assertEquals(
        replicating, fault.describe(OptionalLong.empty()).contains("catching up"), fault::toString);
    assertContains(fault.remedy().toString(), "mpp ready --blockers " + SERVICE);
  }

  /**
   * Without a session the dead-man switch cannot be checked, so preparing the server would not
   * help.
   */
  @Test
  void reportsLoginFailureBeforeMissingDeadManSwitch() {
    var refused = new LoginProbeResult(true, "raise max_user_connections");
    becomeStandby(stopped().noDeadMan().with(Vitals.NONE.withLogin(refused)));
    tickAt(4000);
    assertContains(lastDecision(), refused.problem());
    assertBlocked(PromotionBlocker.Kind.NO_DEAD_MAN, true);
  }

  /** {@code mpp recover} is refused while the override is set. */
  @Test
  void recommendsUnsetForServerFailedByOverride() {
    becomeStandby(stopped());
    overrideState(FIRST_SERVER, ServerState.FAILED_ONLINE);
    PromotionBlocker blocker =
        only(
            view().blockers().stream()
                .filter(g -> g.kind() == PromotionBlocker.Kind.SERVER_INELIGIBLE)
                .toList());
    assertEquals(
        "when the work is finished, run mpp server unset " + FIRST_SERVER,
        blocker.remedy().toString());
  }

  @Test
  void prefersLocalReplicaThatCanWrite() {
    start(ControllerFixture::asynchronous, FIRST_SERVER, SECOND_SERVER, THIRD_SERVER);
    becomeActive();
    for (int i = 0; i < 3; i++) {
      poll(writable());
      poll(SECOND_SERVER, replica().from(FIRST_SERVER).with(UNABLE));
      poll(THIRD_SERVER, replica().from(FIRST_SERVER));
    }
    commands.clear();
    for (int i = 0; i < 5; i++) {
      timeOutPolls(FIRST_SERVER, 1);
      nowNanos += MS;
    }
    completePendingFences(true);
    tick();
    assertEquals(THIRD_SERVER, only(take(SiteCommand.PreparePromotion.class)).server());
    assertContains(journalReasons(), SECOND_SERVER + ", which would be unable to accept writes");
  }

  @Test
  void staysStandbyWhileApplierBlocksPollsUntilLagLimit() {
    becomeStandby(replica());
    Runnable blockedPoll =
        () -> {
          nowNanos += 1000 * MS;
          dispatch(
              new SiteEvent.PollFailed(SERVICE, FIRST_SERVER, PollFailure.APPLIER_BUSY, "busy", 0));
        };
    timeOutPolls(FIRST_SERVER, 1);
    repeat(15, blockedPoll);
    assertContains(poolServer(FIRST_SERVER).message(), "busy");
    assertEquals(ServerState.STANDBY, state());
    assertFalse(view().eligible(), "its position is unknown");
    assertEquals(FaultCode.REPLICATION_LAG, only(SiteDiagnosis.ofPool(A, view(), false)).code());

    repeat(20, blockedPoll);
    assertTrue(state().isFailed());
  }
}
