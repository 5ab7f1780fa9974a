package dev.mpp.view.status.verdict;

import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.settings.SiteSettings.Member;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.verdict.RegionStatus.Role;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the status of the ACTIVE region "west" and the asynchronous region "east". */
final class RegionEvaluatorTest {
  private static ServerView server(
      ServerAddress address, ServerState state, String executed, String received) {
    ServerView view = SnapshotFixtures.healthyServer(address, state);
    ServerFacts facts = view.facts().orElseThrow().withLag(OptionalLong.of(35));
    var replication = facts.replication().map(r -> r.withReceived(GtidSet.parse(received)));
    return view.withFacts(
        Optional.of(facts.withExecuted(GtidSet.parse(executed)).withReplication(replication)));
  }

  private static NodeSnapshot snapshot(HealthCause causeAtEast, int priorityOfEast) {
    ServerView active = server(SnapshotFixtures.SITE1_PRIMARY, ServerState.ACTIVE, "0-1-500", "");
    ServerView replica =
        server(SnapshotFixtures.SITE2_PRIMARY, ServerState.STANDBY, "0-1-100", "0-1-460")
            .withCause(causeAtEast);
    NodeSnapshot base = SnapshotFixtures.snapshot(List.of(active), true);
    NodeSnapshot.Peer east = base.peers().getFirst();
    var view =
        SnapshotFixtures.withPoolChanges(
            east.view().orElseThrow(),
            pool -> pool.withServers(List.of(replica)).withEligible(false));
    return base.withPeers(List.of(east.withView(Optional.of(view))))
        .withMembers(
            Map.of(
                new SiteId("site1"), new Member(false, 100, Optional.of("west")),
                new SiteId("site2"), new Member(false, priorityOfEast, Optional.of("east"))));
  }

  private static List<RegionStatus> regions(NodeSnapshot snapshot) {
    return RegionEvaluator.evaluate(snapshot, snapshot.services().getFirst(), NOW_NANOS);
  }

  @Test
  void reportsLagAndTransactionsNotReceived() {
    List<RegionStatus> regions = regions(snapshot(HealthCause.NONE, 50));

    assertEquals(
        List.of(
            "region west is ACTIVE",
            "region east is 35 s and 40 transactions behind, and takes over only on command"),
        regions.stream().map(RegionStatus::describe).toList());
    assertFalse(regions.getLast().lag().orElseThrow().beyondLimit());
  }

  @Test
  void marksLagBeyondLimit() {
    NodeSnapshot snapshot = snapshot(HealthCause.Kind.REPLICATION_LAG.withDetail(""), 50);
    assertTrue(regions(snapshot).getLast().lag().orElseThrow().beyondLimit());
  }

  @Test
  void errantServerGivesNoLag() {
    NodeSnapshot snapshot = snapshot(HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail("0-2-1"), 50);
    assertEquals(Optional.empty(), regions(snapshot).getLast().lag());
  }

  @Test
  void prefersNoRegionIfHighestPriorityIsInSeveral() {
    assertTrue(regions(snapshot(HealthCause.NONE, 50)).getFirst().preferred());
    assertTrue(regions(snapshot(HealthCause.NONE, 200)).getLast().preferred());
    assertTrue(
        regions(snapshot(HealthCause.NONE, 100)).stream().noneMatch(RegionStatus::preferred));
  }

  @Test
  void nodeWithoutQuorumKnowsNoRole() {
    NodeSnapshot snapshot =
        snapshot(HealthCause.NONE, 50).withLeaseStoreFreshAtNanos(NOW_NANOS / 2);
    assertEquals(
        List.of(Role.UNKNOWN, Role.UNKNOWN),
        regions(snapshot).stream().map(RegionStatus::role).toList());
  }

  @Test
  void listsNothingWithoutRegions() {
    assertEquals(List.of(), regions(SnapshotFixtures.standard()));
  }
}
