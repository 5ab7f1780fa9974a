package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SlowLinkWarningsTest {
  private final SlowLinkWarnings warnings = new SlowLinkWarnings();

  /** Returns the subjects of the warnings, given the round trip to the peer "far". */
  private List<String> update(int second, long farMillis, int electionSeconds) {
    long nowNanos = Duration.ofSeconds(second).toNanos();
    var peers =
        List.of(
            peer("near", true, 250, nowNanos),
            peer("far", true, farMillis, nowNanos),
            peer("gone", false, 900, nowNanos));
    return warnings.update(peers, Duration.ofSeconds(electionSeconds), nowNanos).stream()
        .map(NodeWarning::subject)
        .toList();
  }

  private static NodeSnapshot.Peer peer(
      String site, boolean connected, long millis, long nowNanos) {
    var view = SnapshotFixtures.standard().localView();
    return new NodeSnapshot.Peer(
        new SiteId(site), false, connected, nowNanos, millis * 1_000, Optional.of(view));
  }

  @Test
  void namesConnectedPeersThatStayBeyondTheLimitOfTheTimings() {
    assertEquals(List.of(), update(0, 251, 1));
    assertEquals(List.of("far"), update(60, 251, 1));
    assertEquals(List.of(), update(61, 251, 2));
  }

  @Test
  void ignoresShortSlowPeriods() {
    assertEquals(List.of(), update(0, 900, 1));
    assertEquals(List.of(), update(30, 80, 1));
    assertEquals(List.of(), update(60, 900, 1));
  }

  @Test
  void eachProfileHasItsDocumentedLimit() {
    assertEquals(
        List.of(250L, 125L, 500L),
        Stream.of(LeaseProfile.values()).map(p -> p.maxRoundTrip().toMillis()).toList());
  }
}
