package dev.mpp.node.history;

import static dev.mpp.view.snapshot.SnapshotFixtures.NOW_NANOS;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static dev.mpp.view.snapshot.SnapshotFixtures.SITE1_PRIMARY;
import static dev.mpp.view.snapshot.SnapshotFixtures.WALL_MILLIS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.AckWaits;
import dev.mpp.core.model.CommitProbe;
import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.SemiSyncStatusBuilder;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.proto.v1.History;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the time series behind the dashboard's charts. */
final class HistoryRecorderTest {
  private static final int UNKNOWN = HistoryRecorder.UNKNOWN;

  private final HistoryRecorder recorder = new HistoryRecorder();

  private static long nanosAt(long millis) {
    return NOW_NANOS + millis * 1_000_000;
  }

  private static ServerView writer(GtidSet executed, AckWaits waits) {
    ServerView server = SnapshotFixtures.healthyServer(SITE1_PRIMARY, ServerState.ACTIVE);
    SemiSyncStatus semiSync =
        SemiSyncStatusBuilder.builder()
            .sourceEnabled(true)
            .clients(1)
            .waitingSessions(0)
            .operational(true)
            .replicaEnabled(false)
            .acknowledging(false)
            .build()
            .withAckWaits(waits);
    ServerFacts facts = server.facts().orElseThrow().withExecuted(executed).withSemiSync(semiSync);
    return server.withFacts(Optional.of(facts));
  }

  private static ServerView writer(String executed) {
    return writer(GtidSet.parse(executed), AckWaits.NONE);
  }

  private static ServerView writer(AckWaits waits) {
    return writer(GtidSet.parse("0-1-1"), waits);
  }

  private static ServerView failingWith(PollFailure failure) {
    return writer("0-1-1").withConsecutiveFailures(1).withPollFailure(Optional.of(failure));
  }

  private static NodeSnapshot snapshot(long millis, ServerView writer) {
    ServerView polled = writer.withLastWallMillis(WALL_MILLIS + millis);
    // The fixture's replica at site2 answers its polls, but fails its health checks.
    NodeSnapshot snapshot =
        SnapshotFixtures.snapshot(List.of(polled), true, HealthLevel.OK, nanosAt(millis));
    var peers = snapshot.peers().stream().map(peer -> peer.withLastContactNanos(nanosAt(millis)));
    return SnapshotFixtures.withServiceChanges(
        snapshot.withPeers(peers.toList()),
        service -> service.withValidUntilNanos(nanosAt(millis + 5_000)));
  }

  private void sample(long millis, ServerView writer) {
    recorder.sample(snapshot(millis, writer), nanosAt(millis));
  }

  private History readAt(long millis) {
    return recorder.read(SERVICE, 0, nanosAt(millis), WALL_MILLIS + millis);
  }

  @Test
  void recordsCompletedSecondsOfEachSeries() {
    sample(0, writer("0-1-100"));
    sample(1_000, writer("0-1-350"));
    sample(2_000, writer("0-1-400"));
    History history = readAt(2_300);
    assertEquals(WALL_MILLIS + 2_000, history.getEndWallMillis());
    assertEquals(List.of(UNKNOWN, 250), history.getCommitsPerSecondList());
    assertEquals(List.of(1, 1), history.getLagSecondsList());
    assertEquals(List.of(1_000, 1_000), history.getPredictedFailoverMillisList());
    assertEquals(
        List.of(50), recorder.read(SERVICE, 1, nanosAt(3_000), 0).getCommitsPerSecondList());
  }

  @Test
  void keepsAnOutageThatIsShorterThanOneStep() {
    sample(0, writer("0-1-100"));
    sample(1_000, writer("0-1-200"));
    sample(1_500, failingWith(PollFailure.REFUSED));
    assertEquals(List.of(UNKNOWN, 0), readAt(2_000).getCommitsPerSecondList());
  }

  @Test
  void commitRateIsUnknownAfterPollTimeout() {
    sample(0, writer("0-1-100"));
    sample(1_000, failingWith(PollFailure.NO_ANSWER));
    assertEquals(List.of(UNKNOWN, UNKNOWN), readAt(2_000).getCommitsPerSecondList());
  }

  @Test
  void sequenceNumbersSkippedAtPromotionAreNoCommits() {
    var gap = new GtidGap(0, 1_000_101, Map.of(1L, 100L));
    var promoted = ((MariaDbGtidSet) GtidSet.parse("0-1-100,0-2-1000110")).withGaps(List.of(gap));
    sample(0, writer("0-1-100"));
    sample(1_000, writer(promoted, AckWaits.NONE));
    assertEquals(List.of(UNKNOWN, 10), readAt(2_000).getCommitsPerSecondList());
  }

  @Test
  void ackWaitIsTheAverageBetweenPollsAndUnknownAfterCounterReset() {
    sample(0, writer(new AckWaits(1_000, 9_000_000)));
    sample(1_000, writer(new AckWaits(1_010, 9_020_000)));
    sample(2_000, writer(new AckWaits(1_010, 9_020_000)));
    sample(3_000, writer(new AckWaits(5, 5_000)));
    assertEquals(List.of(UNKNOWN, 2_000, 2_000, UNKNOWN), readAt(4_000).getAckWaitMicrosList());
  }

  @Test
  void ackWaitIncludesHeartbeatThatIsStillWaiting() {
    ServerView server = writer(AckWaits.NONE);
    var waiting = new CommitProbe(CommitProbe.Outcome.WAITS_FOR_REPLICA, 1_800, "");
    ServerFacts facts = server.facts().orElseThrow();
    sample(
        0,
        server.withFacts(Optional.of(facts.withVitals(facts.vitals().withCommitProbe(waiting)))));
    assertEquals(List.of(1_800_000), readAt(1_000).getAckWaitMicrosList());
  }

  @Test
  void stalledEventLoopLeavesGap() {
    sample(0, writer("0-1-100"));
    recorder.sample(snapshot(0, writer("0-1-100")), nanosAt(4_000));
    assertEquals(List.of(1, UNKNOWN, UNKNOWN, UNKNOWN, UNKNOWN), readAt(5_000).getLagSecondsList());
  }

  @Test
  void forgetsValuesAfterOneHour() {
    long hourMillis = HistoryRecorder.MAX_STEPS * 1_000L;
    sample(0, writer("0-1-100"));
    assertEquals(1, readAt(hourMillis).getLagSeconds(0));
    List<Integer> later = readAt(hourMillis + 2_000).getLagSecondsList();
    assertEquals(HistoryRecorder.MAX_STEPS, later.size());
    assertEquals(List.of(UNKNOWN), later.stream().distinct().toList());
  }

  @Test
  void keepsShorterHistoryForManyServicesAndNoneForRemovedOnes() {
    NodeSnapshot single = snapshot(0, writer("0-1-100"));
    recorder.sample(single, NOW_NANOS);
    var services =
        IntStream.range(0, 1_000)
            .mapToObj(i -> single.service(SERVICE).withName(new ServiceName("s" + i + ".test")))
            .toList();
    recorder.sample(single.withServices(services), NOW_NANOS);
    History history = recorder.read(services.getFirst().name(), 0, nanosAt(3_600_000), 0);
    assertEquals(HistoryRecorder.MIN_STEPS, history.getLagSecondsCount());
    assertEquals(0, readAt(1_000).getLagSecondsCount());
  }
}
