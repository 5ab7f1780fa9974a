package dev.mpp.core.service.health;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.SiteDiagnosis;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.Vitals;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests an ACTIVE server that answers polls but cannot commit because its disk is full. */
final class FullDiskTest extends ControllerFixture {
  private static final String FULL = "the disk is full";
  private static final Vitals UNABLE = Vitals.NONE.withUnwritableReason(FULL);
  private static final Vitals HANGS =
      UNABLE.withCommitProbe(new CommitProbe(CommitProbe.Outcome.STALLED, 2000, FULL, true));

  @Test
  void reportsDisabledBinlogBeforeReplicaReseeds() {
    becomeActive();
    poll(writable("0-1-10").withBinlogOff());
    assertEquals(FaultCode.BINLOG_UNUSABLE, fault().code());
    assertContains(fault().remedy().toString(), "restart that server");
  }

  @ParameterizedTest
  @EnumSource(names = {"STALLED", "FAILED"})
  void releasesLeaseAndDoesNotReclaimWhileDiskIsFull(CommitProbe.Outcome outcome) {
    becomeActive();
    pollWithVitals(UNABLE.withCommitProbe(new CommitProbe(outcome, 2000, FULL, true)), 5000, true);
    assertEquals(ServerState.FAILED_OFFLINE, state());
    assertEquals(FaultCode.COMMITS_FAILING, fault().code());

    completePendingFences(true);
    poll(stopped().with(UNABLE));
    assertEquals(FaultCode.CANNOT_PROMOTE, fault().code());
    assertTrue(commitAndCheckFor(LeaseCommand.Release.class));
    for (int i = 0; i < 32; i++) {
      receiveViewOfB(true, ServerState.STANDBY, replica());
      pollAfter(250, stopped().with(UNABLE));
      tick();
      assertFalse(takeClaim(), this::lastDecision);
    }
  }

  @Test
  void staysActiveWithoutFailoverTarget() {
    becomeActive();
    pollWithVitals(HANGS, 20_000, false);
    assertEquals(ServerState.ACTIVE, state());
    assertContains(serverMessage(), FULL);
    pollWithVitals(HANGS, 1500, true);
    assertEquals(ServerState.FAILED_OFFLINE, state());
  }

  @Test
  void staysActiveWhenDiskIsOnlyBrieflyFull() {
    becomeActive();
    repeat(
        3,
        () -> {
          pollWithVitals(HANGS, 2750, true);
          pollWithVitals(Vitals.NONE, 250, true);
        });
    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void staysActiveWhenLockStallsCommits() {
    becomeActive();
    pollWithVitals(
        Vitals.NONE.withCommitProbe(new CommitProbe(CommitProbe.Outcome.STALLED, 2000, "a lock")),
        20_000,
        true);
    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void failsOverToLocalReplicaWithFreeSpace() {
    start(ControllerFixture::asynchronous, FIRST_SERVER, SECOND_SERVER);
    becomeActive();
    repeat(3, () -> poll(SECOND_SERVER, replica().from(FIRST_SERVER).with(UNABLE)));
    pollWithVitals(HANGS, 5000, false);
    assertEquals(ServerState.ACTIVE, state());

    poll(SECOND_SERVER, replica().from(FIRST_SERVER));
    pollWithVitals(HANGS, 1500, false);
    completePendingFences(true);
    poll(SECOND_SERVER, replica().from(FIRST_SERVER));
    tick();
    assertEquals(SECOND_SERVER, takeFirst(SiteCommand.PreparePromotion.class).server());
  }

  private void pollWithVitals(Vitals vitals, long millis, boolean otherSiteReady) {
    for (long left = millis; left > 0 && state() == ServerState.ACTIVE; left -= 250) {
      receiveViewOfB(otherSiteReady, ServerState.STANDBY, replica());
      pollAfter(250, writable().with(vitals));
      tick();
      commit();
    }
  }

  private Fault fault() {
    return SiteDiagnosis.ofPool(A, view(), false).getFirst();
  }
}
