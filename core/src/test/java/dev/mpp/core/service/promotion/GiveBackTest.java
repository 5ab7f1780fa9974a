package dev.mpp.core.service.promotion;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteCommand.FenceRemoteServer;
import dev.mpp.core.event.SiteCommand.FenceServer;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.ServerState;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests R38 at site A, whose server applies a long relay log after it has claimed from B. */
final class GiveBackTest extends ControllerFixture {
  private static final RelayLogId RELAY_LOG = RelayLogId.parse("1700000000/5/6");
  private static final String FINAL_POSITION = "0-1-20";
  private static final FactsBuilder IN_SYNC =
      replica("0-1-10").received(FINAL_POSITION).acknowledging().with(RELAY_LOG);

  @Test
  void releasesLeaseAndLeavesInSyncSetUnchanged() {
    startPromotionAfter(writable(FINAL_POSITION));
    reportOldServer(true, stopped(FINAL_POSITION));

    assertNo(MakeWritable.class);
    assertInSync(A, B);
    assertEquals(Optional.of(B), leaseEntry().lastWriterSite());
    assertEquals(Optional.empty(), leaseEntry().holder());
  }

  @Test
  void keepsPromotingWhileOldSiteIsNotEligible() {
    startPromotionAfter(writable(FINAL_POSITION));
    reportOldServer(false, stopped(FINAL_POSITION));
    assertEquals(Optional.of(A), leaseEntry().holder());
  }

  @Test
  void keepsPromotingIfSettingsWereNotDurableBeforeCrash() {
    startPromotionAfter(writable(FINAL_POSITION).withNonDurableSettings("sync_binlog=0"));
    reportOldServer(true, stopped(FINAL_POSITION));
    assertRefusedOnce("its settings let a crash lose commits");
  }

  @Test
  void keepsPromotingIfSettingsAreNotDurableAfterRestart() {
    startPromotionAfter(writable(FINAL_POSITION));
    reportOldServer(true, stopped(FINAL_POSITION).withNonDurableSettings("sync_binlog=0"));
    assertRefusedOnce("its settings let a crash lose commits");
  }

  @Test
  void keepsPromotingIfOldServerHasConsistencyRisk() {
    startPromotionAfter(writable(FINAL_POSITION));
    reportOldServer(true, stopped(FINAL_POSITION).withRisk(ConsistencyRisk.SKIPPED_CHANGES));
    assertRefusedOnce("its rows may not match its GTID position");
  }

  @Test
  void keepsPromotingAfterForcedTakeoverHasExpired() {
    becomeStandby(IN_SYNC);
    makeActive(nextOriginOfB(), B);
    pollAfter(20_000, IN_SYNC);
    forceTakeover();
    commit();
    pollAfter(1, IN_SYNC);
    takeFirst(PreparePromotion.class);
    completeAll(FenceRemoteServer.class);
    repeat(20, () -> reportOldServer(false, stopped("0-1-10")));
    reportOldServer(true, stopped(FINAL_POSITION));
    assertRefusedOnce("an operator chose its successor");
  }

  private void startPromotionAfter(FactsBuilder oldServer) {
    becomeStandby(IN_SYNC);
    makeActive(nextOriginOfB(), RELAY_LOG, A, B);
    receiveViewOfB(true, ServerState.ACTIVE, oldServer);
    commands.clear();
    pollAfter(20_000, IN_SYNC);
    commit();
    pollAfter(1, IN_SYNC);
    takeFirst(PreparePromotion.class);
    completeAll(FenceRemoteServer.class);
  }

  /** Runs for 4 s, in which the successor's applier commits nothing. */
  private void reportOldServer(boolean eligible, FactsBuilder oldServer) {
    for (int i = 0; i < 40; i++) {
      receiveViewOfB(eligible, ServerState.STANDBY, oldServer);
      pollAfter(
          100,
          replica("0-1-10").received(FINAL_POSITION).threads(false, false, true).with(RELAY_LOG));
      completeAll(FenceServer.class);
      commit();
      if (leaseEntry().holder().isEmpty()) {
        return;
      }
    }
  }

  private void assertRefusedOnce(String reason) {
    assertEquals(Optional.of(A), leaseEntry().holder());
    var refusals = journal("promotion").stream().filter(e -> e.to().equals("WAITING")).toList();
    assertEquals(1, refusals.size(), this::journalReasons);
    assertTrue(refusals.getFirst().message().contains(reason), this::journalReasons);
  }
}
