package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.CheckRemoteServer;
import dev.mpp.core.event.SiteCommand.FenceRemoteServer;
import dev.mpp.core.event.SiteCommand.FenceServer;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerState;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests R37 at the in-sync site, after the ACTIVE site's node has stopped. */
final class UnloggedWriteTakeoverTest extends ControllerFixture {
  private static final RelayLogId RELAY_LOG = RelayLogId.parse("1700000000/5/6");

  @Test
  void givesUpClaimAndKeepsOldSiteInSyncAfterUnloggedWrites() {
    refuseTakeover();

    assertNo(MakeWritable.class);
    assertInSync(A, B);
    assertEquals(Optional.empty(), leaseEntry().holder());
  }

  @Test
  void staysBlockedWhileOldServerRestartsAndNamesBothWaysOut() {
    refuseTakeover();
    repeat(200, this::pollAndCommit); // No check is answered.

    assertNo(PreparePromotion.class);
    String remedy = blocker(PromotionBlocker.Kind.INCOMPLETE_DATA).remedy().toString();
    assertTrue(remedy.contains("mpp rejoin " + FIRST_SERVER + " --reseed --admin root"), remedy);
    assertTrue(remedy.contains("mpp takeover " + SERVICE + " --force"), remedy);
  }

  @Test
  void forcedTakeoverGivesUpUnloggedWrites() {
    refuseTakeover();
    forceTakeover();
    pollAndCommit();
    pollAfter(1, inSyncReplica());
    completeAll(FenceRemoteServer.class);
    complete(preparePromotion());
    commit();

    assertEquals(ServerState.ACTIVE, state());
  }

  @Test
  void continuesAtOnceWhenEveryWriteWasLogged() {
    claimAndPrepare(true);
    assertFalse(hasProposal(LeaseCommand.SetInSyncSites.class));
    answerCheck(false);
    assertTrue(hasProposal(LeaseCommand.SetInSyncSites.class));
  }

  @Test
  void doesNotWaitForServerThatCannotBeFenced() {
    claimAndPrepare(false);
    assertTrue(hasProposal(LeaseCommand.SetInSyncSites.class));
  }

  @Test
  void waitsForFencedServerOnlyWithinFenceBudget() {
    claimAndPrepare(true);
    tick(timing.fenceBudgetNanos() / MS - 10);
    assertFalse(hasProposal(LeaseCommand.SetInSyncSites.class));
    tick(20);
    assertTrue(hasProposal(LeaseCommand.SetInSyncSites.class));
  }

  private static FactsBuilder inSyncReplica() {
    return replica().with(RELAY_LOG);
  }

  private void expireLeaseOfB() {
    becomeStandby(inSyncReplica());
    makeActive(nextOriginOfB(), RELAY_LOG, A, B);
    commands.clear();
    pollAfter(20_000, inSyncReplica());
  }

  private void claimAndPrepare(boolean directFenceSucceeds) {
    expireLeaseOfB();
    commit();
    pollAfter(1, inSyncReplica());
    complete(takeFirst(FenceRemoteServer.class), directFenceSucceeds, "");
    complete(takeFirst(PreparePromotion.class));
  }

  private void refuseTakeover() {
    claimAndPrepare(true);
    answerCheck(true);
    for (int i = 0; i < 50; i++) {
      completeAll(FenceServer.class);
      pollAndCommit();
    }
  }

  private void pollAndCommit() {
    pollAfter(100, inSyncReplica());
    commit();
  }

  private void answerCheck(boolean hasUnloggedWrites) {
    CheckRemoteServer check = takeLast(CheckRemoteServer.class);
    dispatch(
        new SiteEvent.RemoteServerChecked(
            SERVICE,
            check.server(),
            check.commandId(),
            false,
            Optional.of(GtidSet.parse("0-1-10")),
            hasUnloggedWrites));
  }
}
