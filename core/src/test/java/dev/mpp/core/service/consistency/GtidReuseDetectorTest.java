package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.PrepareDoneBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.MakeWritable;
import dev.mpp.core.event.SiteCommand.PersistServerState;
import dev.mpp.core.event.SiteCommand.PreparePromotion;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The ACTIVE server crashes, restarts at 0-1-10, and is promoted again. */
final class GtidReuseDetectorTest extends ControllerFixture {
  private static final RestartPosition RESTART =
      new RestartPosition(1, (MariaDbGtidSet) GtidSet.parse("0-1-10"));

  private SiteView.ViewId viewBeforeCrash = SiteView.ViewId.NONE;

  @BeforeEach
  void crashActiveServer() {
    becomeActive();
    pollAfter(300, writable("0-1-10"));
    viewBeforeCrash = newestView();
    refusePollsFor(3);
  }

  @ParameterizedTest
  @CsvSource({"0-1-10, 0-1-11, false", "0-1-12, 0-1-10, false", "0-1-12, 0-1-11, true"})
  void storesRiskBeforePromotion(String server, String received, boolean affected) {
    reportReplica(replica("0-1-10").connecting().received(received));
    assertEquals(affected, storesRiskBeforePromotionAt(server));
  }

  @Test
  void storesRiskOfUnreachableReplica() {
    assertTrue(storesRiskBeforePromotionAt("0-1-11"));
  }

  @Test
  void ignoresPositionFromBeforeCrash() {
    receiveViewOfB(
        false, ServerState.STANDBY, replica("0-1-10").connecting(), REMOTE_SERVER, viewBeforeCrash);
    assertTrue(storesRiskBeforePromotionAt("0-1-11"));
  }

  @Test
  void ignoresPositionOfReplicaThatIsStillReceiving() {
    reportReplica(replica("0-1-10").from(FIRST_SERVER));
    assertTrue(storesRiskBeforePromotionAt("0-1-11"));
  }

  @Test
  void ignoresPositionFromEarlierOutage() {
    reportReplica(replica("0-1-10").connecting());
    pollAfter(100, stopped("0-1-10"));
    refusePollsFor(1);
    assertTrue(storesRiskBeforePromotionAt("0-1-11"));
  }

  @Test
  void trustsReplicaThatReceivedNewWritesAfterItWasSeenBelowThem() {
    reportReplica(replica("0-1-10").connecting());
    pollAfter(100, stopped("0-1-12"));
    reportReplica(replica("0-1-12"));
    reportReplica(stopped("0-1-12"));
    assertFalse(storesRiskBeforePromotionAt("0-1-12"));
  }

  @ParameterizedTest
  @CsvSource({"10, false", "11, true"})
  void detectsWriteBetweenPreparationAndPromotion(int lastBeforeGap, boolean affected) {
    reportReplica(replica("0-1-11").connecting());
    assertFalse(storesRiskBeforePromotionAt("0-1-10"));
    complete(takeFirst(MakeWritable.class));
    pollAfter(1, writable("0-1-1000020").gap("0-1000013>1-" + lastBeforeGap));
    assertEquals(affected, storesRisk(commands));
  }

  private void refusePollsFor(int seconds) {
    for (int i = 0; i < seconds; i++) {
      nowNanos += 1000 * MS;
      refusePolls(FIRST_SERVER, 2);
      completePendingFences(true);
      commit();
    }
    tick(1);
  }

  private SiteView.ViewId newestView() {
    SiteView newest = controller.view(nowNanos, Map.of());
    return new SiteView.ViewId(newest.incarnation(), newest.sequence());
  }

  private void reportReplica(FactsBuilder facts) {
    tick(1);
    receiveViewOfB(false, ServerState.STANDBY, facts, REMOTE_SERVER, newestView());
  }

  private boolean storesRiskBeforePromotionAt(String executed) {
    for (int i = 0;
        i < 120 && commands.stream().noneMatch(PreparePromotion.class::isInstance);
        i++) {
      pollAfter(500, stopped(executed));
      // The server cannot fetch its truncated transactions.
      take(SiteCommand.StartReplication.class).forEach(fetch -> complete(fetch, false, "refused"));
      take(SiteCommand.ChangeSource.class).forEach(fetch -> complete(fetch, false, "refused"));
      completePendingFences(true);
      commit();
    }
    dispatch(
        PrepareDoneBuilder.builder()
            .service(SERVICE)
            .server(FIRST_SERVER)
            .commandId(takeFirst(PreparePromotion.class).commandId())
            .ok(true)
            .detail("")
            .executed(Optional.of(GtidSet.parse(executed)))
            .restart(Optional.of(RESTART))
            .build());
    commit();
    tick();
    assertTrue(commands.stream().anyMatch(MakeWritable.class::isInstance), this::lastDecision);
    return storesRisk(
        commands.stream().takeWhile(command -> !(command instanceof MakeWritable)).toList());
  }

  private static boolean storesRisk(List<SiteCommand> emitted) {
    return emitted.stream()
        .anyMatch(
            command ->
                command instanceof PersistServerState write
                    && write.state().unnotifiedServers().equals(List.of(REMOTE_SERVER)));
  }
}
