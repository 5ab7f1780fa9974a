package dev.mpp.node.loop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.node.monitor.FailoverMetrics;
import dev.mpp.proto.v1.MeasuredTiming;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshotBuilder;
import dev.mpp.view.snapshot.ServiceBuilder;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests how the phases of failovers and switchovers are measured from successive snapshots. */
class FailoverTimingRecorderTest {
  private static final SiteId LOCAL = new SiteId("site1");
  private static final SiteId REMOTE = new SiteId("site2");

  private final List<FailoverTimeline> timelines = new ArrayList<>();
  private final FailoverTimingRecorder recorder =
      new FailoverTimingRecorder(() -> SnapshotFixtures.WALL_MILLIS, timelines::add);
  private final Map<SiteId, FailoverPhase> reported = new HashMap<>();
  private LeaseEntry entry = LeaseEntry.unclaimed(SnapshotFixtures.SERVICE);
  private long leaseEndMillis = 60_000;
  private boolean hasQuorum = true;
  private ServerState serverState = ServerState.ACTIVE;

  @Test
  void reportsEveryPhaseOfSiteFailover() {
    failOver();
    assertEquals(
        List.of(
            "failover phases: detection 40 ms, fence 60 ms, lease-transfer 110 ms, catch-up 30 ms, promotion 110 ms, publication 50 ms"),
        journal());
    assertEquals(
        Map.of("detection", 40L, "release", 60L, "claim", 110L, "promotion", 190L), stages());
    assertEquals(6, recorder.measuredTimings().getRoleChanges(0).getPhasesCount());

    FailoverMetrics metrics = new FailoverMetrics();
    timelines.forEach(metrics::observe);
    String text = MetricSamples.render(metrics);
    assertTrue(text.contains("mpp_role_change_duration_seconds_sum{kind=\"failover\"} 0.4"), text);
    assertTrue(text.contains("{kind=\"failover\",phase=\"fence\",le=\"0.05\"} 0"), text);
    assertTrue(text.contains("{kind=\"failover\",phase=\"fence\",le=\"0.1\"} 1"), text);
  }

  @Test
  void countsDetectionOfLostSiteFromLastRenewal() {
    confirm(0, REMOTE);
    entry = entry.toBuilder().renewalCount(9).build();
    leaseEndMillis = 6_400;
    observe(500);
    observe(3_000);
    observe(6_450);
    report(6_500, LOCAL, FailoverPhase.LEASE_TRANSFER);
    grant(LOCAL);
    report(6_580, LOCAL, FailoverPhase.PROMOTION);
    confirm(6_700, LOCAL);
    assertEquals(
        List.of("failover phases: detection 6000 ms, lease-transfer 80 ms, promotion 120 ms"),
        journal());
    assertEquals(Map.of("claim", 80L, "promotion", 120L), stages());
  }

  @Test
  void measuresLocalFailoverWithoutEarlierFalseAlarm() {
    confirm(0, LOCAL);
    report(500, LOCAL, FailoverPhase.DETECTION);
    reported.clear();
    observe(700);
    report(9_000, LOCAL, FailoverPhase.DETECTION);
    report(9_400, LOCAL, FailoverPhase.PROMOTION);
    entry = entry.toBuilder().writer(Optional.of(new ServerAddress("replica", 3306))).build();
    observe(9_450);
    reported.clear();
    observe(9_500);
    assertEquals(List.of("failover phases: detection 400 ms, promotion 100 ms"), journal());
    assertEquals(Map.of("detection", 400L, "takeover", 100L), stages());
  }

  @Test
  void writePauseIncludesDrainButNotRolledBackSwitchover() {
    confirm(0, LOCAL);
    report(100, LOCAL, FailoverPhase.FENCE);
    endSwitchover("first", false);
    confirm(900, LOCAL);
    report(1_000, LOCAL, FailoverPhase.DRAIN);
    report(1_500, LOCAL, FailoverPhase.FENCE);
    grant(REMOTE);
    report(1_600, REMOTE, FailoverPhase.REPLICA_CONNECT);
    endSwitchover("second", true);
    confirm(1_920, REMOTE);
    assertEquals(
        List.of("switchover phases: drain 500 ms, fence 100 ms, replica-connect 320 ms"),
        journal());
    assertEquals(Map.of("switchover", 920L), stages());
  }

  @Test
  void mergesPhasesOfEndlesslyRetriedPromotion() {
    confirm(0, LOCAL);
    for (int i = 0; i < 500; i++) {
      report(100 + i, LOCAL, i % 2 == 0 ? FailoverPhase.FENCE : FailoverPhase.PROMOTION);
    }
    grant(REMOTE);
    observe(599);
    confirm(600, REMOTE);
    assertEquals(FailoverPhaseTracker.MAX_SEGMENTS + 1, timelines.getFirst().segments().size());
    assertEquals(500_000_000L, timelines.getFirst().totalNanos());
  }

  @Test
  void ignoresChangesReplayedAtStartup() {
    hasQuorum = false;
    failOver();
    hasQuorum = true;
    observe(2_000);
    assertEquals(List.of(), journal());
  }

  @Test
  void ignoresTakeoverLearnedAfterIsolation() {
    confirm(0, LOCAL);
    report(100, LOCAL, FailoverPhase.FENCE);
    confirm(50_000, REMOTE);
    assertEquals(List.of(), journal());
  }

  @Test
  void keepsEarlierPhasesWhenViewOvertakesRelease() {
    confirm(0, REMOTE);
    report(100, REMOTE, FailoverPhase.FENCE);
    serverState = ServerState.FAILED_OFFLINE;
    reported.clear();
    observe(150);
    grant(LOCAL);
    report(200, LOCAL, FailoverPhase.PROMOTION);
    confirm(250, LOCAL);
    assertEquals(List.of("failover phases: fence 100 ms, promotion 50 ms"), journal());
  }

  @Test
  void ignoresFirstPromotion() {
    observe(0);
    grant(LOCAL);
    report(100, LOCAL, FailoverPhase.PROMOTION);
    confirm(200, LOCAL);
    assertEquals(List.of(), journal());
  }

  private void failOver() {
    confirm(0, LOCAL);
    report(1_000, LOCAL, FailoverPhase.DETECTION);
    report(1_040, LOCAL, FailoverPhase.FENCE);
    report(1_100, LOCAL, FailoverPhase.LEASE_TRANSFER);
    entry = entry.toBuilder().holder(Optional.empty(), "").serving(false).build();
    observe(1_150);
    grant(REMOTE);
    observe(1_200);
    report(1_210, REMOTE, FailoverPhase.CATCH_UP);
    report(1_240, REMOTE, FailoverPhase.PROMOTION);
    report(1_350, REMOTE, FailoverPhase.PUBLICATION);
    confirm(1_400, REMOTE);
  }

  private void grant(SiteId site) {
    entry =
        entry.toBuilder()
            .epoch(entry.epoch() + 1)
            .holder(Optional.of(site), "run")
            .serving(false)
            .build();
    leaseEndMillis = 60_000;
  }

  private void confirm(long millis, SiteId site) {
    entry =
        entry.toBuilder()
            .holder(Optional.of(site), "run")
            .serving(true)
            .lastActiveSite(Optional.of(site))
            .writer(Optional.of(new ServerAddress(site.name(), 3306)))
            .build();
    reported.clear();
    observe(millis);
  }

  private void endSwitchover(String id, boolean succeeded) {
    var outcome = new SwitchoverEntry.Outcome(id, REMOTE, succeeded, "");
    entry = entry.withSettings(entry.settings().withLastSwitchover(Optional.of(outcome)));
  }

  private void report(long millis, SiteId site, FailoverPhase phase) {
    reported.put(site, phase);
    observe(millis);
  }

  private void observe(long millis) {
    long nowNanos = millis * 1_000_000;
    var peer = new NodeSnapshot.Peer(REMOTE, false, true, nowNanos, 0, Optional.of(viewOf(REMOTE)));
    var service =
        ServiceBuilder.builder()
            .name(SnapshotFixtures.SERVICE)
            .entry(entry)
            .leaseEndNanos(leaseEndMillis * 1_000_000)
            .holdsLease(false)
            .validUntilNanos(Long.MIN_VALUE)
            .summary("")
            .addresses(List.of())
            .build();
    recorder.onSnapshot(
        NodeSnapshotBuilder.builder()
            .takenAtNanos(nowNanos)
            .localView(viewOf(LOCAL))
            .peers(List.of(peer))
            .services(List.of(service))
            .leaseStoreHealth(SnapshotFixtures.standard().leaseStoreHealth())
            .leaseStoreFreshAtNanos(hasQuorum ? nowNanos : Long.MIN_VALUE)
            .insecure(false)
            .lastEventSequence(0)
            .build());
  }

  private SiteView viewOf(SiteId site) {
    return SnapshotFixtures.withPoolChanges(
        SnapshotFixtures.standard().localView().withSite(site),
        pool ->
            pool.withFailoverPhase(Optional.ofNullable(reported.get(site)))
                .withServers(
                    List.of(
                        SnapshotFixtures.server(
                            SnapshotFixtures.SITE1_PRIMARY,
                            ServerType.PRIMARY,
                            0,
                            HealthLevel.OK,
                            serverState,
                            ""))));
  }

  private List<String> journal() {
    return timelines.stream().map(timeline -> timeline.toJournalEntry().reason()).toList();
  }

  private Map<String, Long> stages() {
    return recorder.measuredTimings().getTimingsList().stream()
        .collect(Collectors.toMap(MeasuredTiming::getStage, MeasuredTiming::getMillis));
  }
}
