package dev.mpp.core.service.replication;

import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PoolViewBuilder;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SwitchoverPhase;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.settings.SiteSettings.Member;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the choice of the semi-sync replica with three data sites and two witnesses. Unless a test
 * says otherwise, B has a higher priority than C.
 */
final class SemiSyncReplicaSelectionTest extends ControllerFixture {
  private static final SiteId C = new SiteId("c");
  private static final SiteId X = new SiteId("x");

  private long roundTripToBMicros = 1_000;
  private long roundTripToCMicros = 1_000;

  private void start(int priorityOfC) {
    start(priorityOfC, Optional.empty());
  }

  private void start(int priorityOfC, Optional<String> regionOfAandC) {
    Member witness = new Member(true, 0);
    var members =
        Map.of(
            A,
            new Member(false, 100, regionOfAandC),
            B,
            new Member(false, 50),
            C,
            new Member(false, priorityOfC, regionOfAandC),
            W,
            witness,
            X,
            witness);
    var pools =
        Map.of(A, List.of(FIRST_SERVER), B, List.of(REMOTE_SERVER), C, List.of(THIRD_SERVER));
    PoolConfig pool = PoolConfig.failover("p", SiteFixtures.members(List.of(FIRST_SERVER)));
    var service = SiteSettings.Service.of(SERVICE, pool, pools, members.size(), _ -> {});
    controller = SiteFixtures.controller(settings("", members, List.of(service)), nowNanos);
    becomeActive();
  }

  private ServerAddress selectedReplica(
      List<PromotionBlocker> blockersOfB, SiteId... reachableFromB) {
    for (int i = 0; i < 30 && view().assignment().isEmpty(); i++) {
      advanceWithRenewals(300);
      receiveView(B, REMOTE_SERVER, blockersOfB, reachableFromB);
      receiveView(C, THIRD_SERVER, List.of(), A, W, X);
      poll(writable());
      completeAll(SiteCommand.SetSemiSync.class);
    }
    return view().assignment().orElseThrow().server();
  }

  private void receiveView(
      SiteId site, ServerAddress server, List<PromotionBlocker> blockers, SiteId... reachable) {
    var none = SiteView.ViewId.NONE;
    var servers =
        List.of(
            SiteFixtures.serverView(
                server, ServerState.STANDBY, replica().from(FIRST_SERVER), ++viewSequence, none));
    PoolView pool =
        PoolViewBuilder.builder()
            .service(SERVICE)
            .name("p")
            .status(HealthLevel.OK)
            .eligible(false)
            .progress(-1)
            .servers(servers)
            .phase(SwitchoverPhase.NONE)
            .blockers(blockers)
            .build();
    var links = Stream.of(reachable).map(m -> new LinkView(m, true, 1000, 100, none));
    dispatch(
        new SiteEvent.PeerLinkChanged(
            site, true, site.equals(B) ? roundTripToBMicros : roundTripToCMicros));
    dispatch(
        new SiteEvent.PeerViewReceived(
            SiteFixtures.view(site, viewSequence, List.of(pool), links.toList())));
  }

  @ParameterizedTest
  @CsvSource({"50, 30000, 4000, c", "50, 4000, 30000, b", "10, 30000, 4000, b"})
  void selectsNearestSiteOfHighestPriority(int priorityOfC, long toB, long toC, String expected) {
    start(priorityOfC);
    roundTripToBMicros = toB;
    roundTripToCMicros = toC;
    dispatch(new SiteEvent.PeerLinkChanged(B, true, toB));
    dispatch(new SiteEvent.PeerLinkChanged(C, true, toC));
    receiveView(C, THIRD_SERVER, List.of(), A, W, X);
    assertEquals(
        expected.equals("b") ? REMOTE_SERVER : THIRD_SERVER, selectedReplica(List.of(), A, W, X));
  }

  @Test
  void selectsOwnRegionWhateverThePriority() {
    start(10, Optional.of("west"));
    receiveView(C, THIRD_SERVER, List.of(), A, W, X);
    assertEquals(THIRD_SERVER, selectedReplica(List.of(), A, W, X));
  }

  @Test
  void selectsSiteWithQuorumWithoutActiveSite() {
    start(10);
    assertEquals(REMOTE_SERVER, selectedReplica(List.of(), A, W, X));
  }

  @Test
  void skipsSiteThatReachesOnlyActiveSite() {
    start(10);
    assertEquals(THIRD_SERVER, selectedReplica(List.of(), A));
  }

  @Test
  void skipsSiteWithoutLeaseStoreQuorum() {
    start(10);
    assertEquals(
        THIRD_SERVER,
        selectedReplica(
            List.of(new PromotionBlocker(PromotionBlocker.Kind.NO_QUORUM, "", "")), A, W, X));
  }

  /** B has not responded to its assignment, so a switchover to B could not complete. */
  @Test
  void doesNotSwitchOverToSiteThatWouldNotBeSelected() {
    start(10);
    var readyIfSelected =
        List.of(new PromotionBlocker(PromotionBlocker.Kind.NOT_SEMI_SYNC_REPLICA, "", ""));
    assertEquals(REMOTE_SERVER, selectedReplica(readyIfSelected, A, W, X));
    advanceWithRenewals(5_000);
    receiveView(B, REMOTE_SERVER, readyIfSelected, A, W, X);
    poll(writable());
    var drain = new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "power");
    apply(
        new LeaseCommand.SetSiteMaintenance(
            nextOriginOfB(), A, Optional.of(drain), "ann", "power"));
    assertFalse(hasProposal(LeaseCommand.StartSwitchover.class));
  }
}
