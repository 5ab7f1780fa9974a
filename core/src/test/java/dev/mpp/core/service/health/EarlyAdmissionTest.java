package dev.mpp.core.service.health;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.SiteSettings;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which failed servers a standby site admits during their hold-down. */
final class EarlyAdmissionTest extends ControllerFixture {
  private static final String POSITION = "0-2-100";

  private void failStandby(boolean autoRecovery) {
    start(FIRST_SERVER);
    var pool = settings.services().getFirst().pool();
    var service =
        SiteSettings.Service.of(
            SERVICE,
            new PoolConfig(
                pool.name(),
                pool.servers(),
                pool.roles(),
                pool.thresholds(),
                pool.failAt(),
                autoRecovery),
            settings.services().getFirst().pools(),
            settings.members().size(),
            _ -> {});
    settings = settings("", settings.members(), List.of(service));
    controller = SiteFixtures.controller(settings, nowNanos);
    becomeStandby(replica(POSITION));
    makeActive(nextOriginOfB(), B);
    refusePolls(FIRST_SERVER, 4);
    assertEquals(ServerState.FAILED_OFFLINE, state());
  }

  private void pollForSeconds(int seconds, FactsBuilder facts) {
    for (int i = 0; i < seconds; i++) {
      renewAsB();
      receiveViewOfB(true, ServerState.ACTIVE, writable(POSITION));
      pollAfter(1000, facts);
    }
  }

  private boolean isAdmitted() {
    return view().servers().getFirst().admitted();
  }

  @Test
  void admitsServerOnceItHasCaughtUp() {
    failStandby(true);
    pollForSeconds(3, replica("0-2-99"));
    assertFalse(isAdmitted());
    pollForSeconds(1, replica("0-2-99").received(POSITION));
    assertTrue(isAdmitted());
    assertEquals(ServerState.FAILED_OFFLINE, state());
  }

  @Test
  void reportsOutageReadinessOnlyWhenInSyncAndNeverEligibility() {
    failStandby(true);
    pollForSeconds(2, replica(POSITION).acknowledging());
    assertFalse(view().blockersFor(PromotionPurpose.OUTAGE).isEmpty());
    setInSyncSitesAsB(A, B);
    pollForSeconds(1, replica(POSITION).acknowledging());
    assertEquals(List.of(Kind.LEASE_HELD, Kind.HOLD_DOWN), blockerKinds());
    assertTrue(view().blockersFor(PromotionPurpose.OUTAGE).isEmpty());
    assertFalse(view().eligible() || view().blockersFor(PromotionPurpose.SWITCHOVER).isEmpty());
  }

  @Test
  void keepsServerOutWithManualRecovery() {
    failStandby(false);
    pollForSeconds(10, replica(POSITION));
    assertFalse(isAdmitted());
  }

  @Test
  void keepsErrantServerOut() {
    failStandby(true);
    pollForSeconds(10, replica(POSITION + ",1-1-5"));
    assertFalse(isAdmitted());
  }

  @ParameterizedTest
  @EnumSource(names = {"UNVERIFIED_REVERT", "REVERT_MISMATCH"})
  void keepsRevertedServerOutUntilItsComparisonPasses(ConsistencyRisk risk) {
    failStandby(true);
    pollForSeconds(10, replica(POSITION).withRisk(risk));
    assertFalse(isAdmitted());
    pollForSeconds(1, replica(POSITION));
    assertTrue(isAdmitted());
  }

  @Test
  void overrideEndsAdmission() {
    failStandby(true);
    pollForSeconds(2, replica(POSITION));
    assertTrue(isAdmitted());
    overrideState(FIRST_SERVER, ServerState.FAILED_ONLINE);
    assertFalse(isAdmitted());
    pollForSeconds(10, replica(POSITION));
    assertFalse(isAdmitted());
  }

  @Test
  void singleTimeoutKeepsAdmissionButCrashEndsIt() {
    failStandby(true);
    pollForSeconds(2, replica(POSITION));
    timeOutPolls(FIRST_SERVER, 1);
    assertTrue(isAdmitted());
    refusePolls(FIRST_SERVER, 1);
    pollForSeconds(4, replica(POSITION));
    assertFalse(isAdmitted());
    pollForSeconds(3, replica(POSITION));
    assertTrue(isAdmitted());
  }
}
