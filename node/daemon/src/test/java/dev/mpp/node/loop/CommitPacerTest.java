package dev.mpp.node.loop;

import static dev.mpp.node.api.BacklogFixtures.active;
import static dev.mpp.node.api.BacklogFixtures.backlog;
import static dev.mpp.node.api.BacklogFixtures.standby;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.CommitPacing;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.pacing.PacingRule;
import dev.mpp.node.InMemoryServer;
import dev.mpp.node.api.BacklogFixtures;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.yaml.ConfigException;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.alert.SnapshotWarnings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests for which servers commits are delayed, and what operators see. Uses a simulated clock. */
class CommitPacerTest {
  private static final ServerView ACTIVE = active(CommitPacing.NONE);

  @TempDir private Path dir;
  private MppConfig config;
  private NodeSnapshot snapshot;
  private long elapsedNanos;
  private long backlogMillis = 3_000;
  private long growthMillis = 1_000;
  private final List<CommitPacing> requests = new ArrayList<>();
  private final List<String> journal = new ArrayList<>();

  /** Its server commits twice as fast as the standby applies, whatever the delay is. */
  private final CommitPacer pacer =
      new CommitPacer(
          () -> config,
          () -> snapshot.withTakenAtNanos(nowNanos()),
          this::nowNanos,
          (_, address) ->
              new InMemoryServer(address, List.of(), Assertions::fail) {
                @Override
                public OptionalLong readCommitCount() {
                  return OptionalLong.of(elapsedNanos / 500_000);
                }

                @Override
                public boolean paceCommits(CommitPacing pacing) {
                  assertEquals(ACTIVE.address(), address);
                  return requests.add(pacing);
                }
              },
          entry -> journal.add(entry.to()),
          Runnable::run);

  @BeforeEach
  void configureBudget() throws Exception {
    config = BacklogFixtures.config(dir, "failover-budget: 3s");
  }

  private long nowNanos() {
    return SnapshotFixtures.NOW_NANOS + elapsedNanos;
  }

  /** Runs for 9 s, with the pool that the function builds around a standby that falls behind. */
  private void run(Function<ServerView, List<ServerView>> pool) {
    runWithSnapshots(
        standby -> BacklogFixtures.snapshot(pool.apply(standby).toArray(ServerView[]::new)));
  }

  private void runWithSnapshots(Function<ServerView, NodeSnapshot> snapshots) {
    for (int step = 0; step < 36; step++) {
      backlogMillis += step % 4 == 0 ? growthMillis : 0;
      snapshot =
          SnapshotFixtures.withServiceChanges(
              snapshots.apply(standby(backlog(backlogMillis))),
              service -> service.withLeaseEndNanos(nowNanos() + 5_000_000_000L));
      elapsedNanos += pacer.runOnce().toNanos();
    }
  }

  /** Returns a site that is eligible for failover and has received that many transactions. */
  private NodeSnapshot.Peer eligibleSite(int number, ServerView standby, long progress) {
    ServerView remote = standby.withAddress(new ServerAddress("10." + number + ".0.1", 3306));
    SiteView view =
        SnapshotFixtures.withPoolChanges(
            SnapshotFixtures.site("site" + number, List.of(remote), HealthLevel.OK, true, ""),
            pool -> pool.withProgress(progress));
    return new NodeSnapshot.Peer(view.site(), false, true, nowNanos(), 200, Optional.of(view));
  }

  private static NodeSnapshot withPeers(NodeSnapshot.Peer... peers) {
    return SnapshotFixtures.withServiceChanges(
        BacklogFixtures.snapshot(ACTIVE).withPeers(List.of(peers)),
        service ->
            service.withAddresses(
                Stream.of("site1", "site2", "site3")
                    .map(
                        site ->
                            new NodeSnapshot.SiteAddress(
                                new SiteId(site), List.of("192.0.2.1"), List.of(ACTIVE.address())))
                    .toList()));
  }

  private static List<String> warnings(CommitPacing pacing) {
    return SnapshotWarnings.of(BacklogFixtures.snapshot(active(pacing)), SnapshotFixtures.NOW_NANOS)
        .stream()
        .filter(warning -> warning.code() == FaultCode.FAILOVER_BUDGET)
        .map(warning -> warning.message())
        .toList();
  }

  @Test
  void warnsWhileDelayReducesExcessiveBacklog() {
    backlogMillis = 40_000;
    growthMillis = -300;
    run(standby -> List.of(ACTIVE, standby));
    assertEquals(List.of(), warnings(requests.getFirst()));
    run(standby -> List.of(ACTIVE, standby));
    assertEquals(new CommitPacing(PacingRule.MAX_DELAY_MICROS, true, ""), requests.getLast());
    assertTrue(warnings(requests.getLast()).getFirst().contains("delayed by 50.0 ms"));
    assertEquals(List.of("ON"), journal);
  }

  @Test
  void endsUselessDelayAndWarnsUntilStandbyHasCaughtUp() {
    run(standby -> List.of(ACTIVE, standby));
    run(standby -> List.of(ACTIVE, standby));
    assertEquals(List.of("ON", "OFF"), journal);
    requests.clear();
    run(standby -> List.of(ACTIVE, standby));
    assertFalse(requests.stream().anyMatch(CommitPacing::isDelaying));
    assertTrue(warnings(requests.getLast()).getFirst().contains("has stopped delaying commits"));
    run(_ -> List.of(ACTIVE, standby(ApplyBacklog.EMPTY)));
    assertEquals(CommitPacing.NONE, requests.getLast());
    assertEquals(List.of("ON", "OFF"), journal);
  }

  @Test
  void removesDelayWhenKeyIsRemoved() throws Exception {
    run(standby -> List.of(ACTIVE, standby));
    config = BacklogFixtures.config(dir, "");
    requests.clear();
    run(standby -> List.of(ACTIVE, standby));
    assertEquals(List.of(CommitPacing.NONE), requests);
    assertEquals(List.of("ON", "OFF"), journal);
  }

  @Test
  void removesDelayWhenServerLosesRole() {
    run(standby -> List.of(ACTIVE, standby));
    requests.clear();
    run(standby -> List.of(ACTIVE.withState(ServerState.STANDBY), standby));
    assertEquals(List.of(CommitPacing.NONE), requests);
  }

  @Test
  void ignoresServerThatCannotTakeOver() {
    run(standby -> List.of(ACTIVE, standby.withType(ServerType.READ_ONLY)));
    run(standby -> List.of(ACTIVE, standby.withState(ServerState.FAILED_ONLINE)));
    assertEquals(List.of(), requests);
  }

  @Test
  void ignoresSlowStandbyWhileAnotherKeepsUp() {
    ServerView fast = standby(backlog(20)).withAddress(new ServerAddress("10.1.0.3", 3306));
    run(standby -> List.of(ACTIVE, standby, fast));
    assertEquals(List.of(), requests);
  }

  /** Under load, the site that polled last always seems to have received the most. */
  @Test
  void pacesForPreferredSiteWhicheverPolledLast() {
    runWithSnapshots(
        standby ->
            withPeers(
                eligibleSite(2, standby.withBacklog(backlog(2_000 + backlogMillis / 20)), 500),
                eligibleSite(3, standby(ApplyBacklog.EMPTY), backlogMillis % 2_000)));
    assertFalse(requests.isEmpty());
    assertFalse(requests.contains(CommitPacing.NONE));
  }

  /** Without {@code rpo: zero}, the site of a delayed replica can be eligible. */
  @Test
  void ignoresDelayedReplica() {
    runWithSnapshots(standby -> withPeers(eligibleSite(2, withReplicationDelay(standby), 1)));
    assertEquals(List.of(), requests);
    runWithSnapshots(standby -> withPeers(eligibleSite(2, standby, 1)));
    assertTrue(requests.getLast().isDelaying());
  }

  private static ServerView withReplicationDelay(ServerView standby) {
    ServerFacts facts = standby.facts().orElseThrow();
    var integrity = facts.integrity().withRisk(ConsistencyRisk.REPLICATION_DELAY, "5");
    return standby.withFacts(Optional.of(facts.withIntegrity(integrity)));
  }

  @Test
  void rejectsBudgetAtWhichStandbyWouldHaveFailed() {
    var error =
        assertThrows(
            ConfigException.class, () -> BacklogFixtures.config(dir, "failover-budget: 90s"));
    assertTrue(error.getMessage().contains("lag-limit"), error::getMessage);
  }

  @Test
  void doesNotDelayWithoutDeadManEvent() {
    ServerView unguarded = ACTIVE.withFacts(ACTIVE.facts().map(f -> f.withDeadManWorking(false)));
    run(standby -> List.of(unguarded, standby));
    assertEquals(List.of(), requests);
  }

  @Test
  void rejectsBudgetThatPollsCannotMeasure() {
    var error =
        assertThrows(
            ConfigException.class,
            () -> BacklogFixtures.config(dir, "failover-budget: 3s\n    poll: {interval: 2s}"));
    assertTrue(error.getMessage().contains("at least twice"), error::getMessage);
  }
}
