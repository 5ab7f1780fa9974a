package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.LeaseProfile;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SlowLinkWarningsTest {
  private static NodeSnapshot.Peer peer(String site, boolean connected, long millis) {
    var view = SnapshotFixtures.standard().localView();
    return new NodeSnapshot.Peer(
        new SiteId(site), false, connected, 0, millis * 1_000, Optional.of(view));
  }

  @Test
  void namesConnectedPeersBeyondTheLimitOfTheTimings() {
    var peers = List.of(peer("near", true, 250), peer("far", true, 251), peer("gone", false, 900));
    assertEquals(
        List.of("far"),
        SlowLinkWarnings.of(peers, Duration.ofSeconds(1), 0).stream()
            .map(NodeWarning::subject)
            .toList());
    assertEquals(List.of(), SlowLinkWarnings.of(peers, Duration.ofSeconds(2), 0));
  }

  @Test
  void eachProfileHasItsDocumentedLimit() {
    assertEquals(
        List.of(250L, 125L, 500L),
        Stream.of(LeaseProfile.values()).map(p -> p.maxRoundTrip().toMillis()).toList());
  }
}
