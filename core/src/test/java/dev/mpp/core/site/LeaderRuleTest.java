package dev.mpp.core.site;

import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.MS;
import static dev.mpp.core.fixture.ControllerFixture.W;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.fixture.SiteFixtures;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests to which member a Raft leader yields when it cannot reach the lease holder, B. */
final class LeaderRuleTest {
  private static final SiteId X = new SiteId("x");

  private final Map<SiteId, PeerState> peers = new HashMap<>();
  private long views;

  /** Starts with all members reachable. */
  LeaderRuleTest() {
    List.of(B, W, X).forEach(site -> receiveView(site, 0, true, 0));
  }

  private void receiveView(SiteId sender, long atMillis, boolean up, long ageMillis) {
    SiteView.LinkView link = new SiteView.LinkView(B, up, 1000, ageMillis, SiteView.ViewId.NONE);
    SiteView view = SiteFixtures.view(sender, ++views, List.of(), List.of(link));
    peers.computeIfAbsent(sender, PeerState::new).recordView(view, atMillis * MS);
  }

  private Optional<SiteId> transferTargetAt(long millis) {
    return RaftLeaderPlacement.findMemberReaching(B, peers, _ -> true, 0, millis * MS);
  }

  @Test
  void choosesMemberWithLatestHolderContact() {
    receiveView(W, 1300, true, 300);
    receiveView(X, 1300, true, 100);
    assertEquals(Optional.of(X), transferTargetAt(1400));
  }

  @Test
  void waitsForHolderAfterStartup() {
    peers.put(B, new PeerState(B));
    receiveView(W, 4000, true, 0);
    assertEquals(Optional.empty(), transferTargetAt(4000));
    receiveView(W, 5500, true, 0);
    assertEquals(Optional.of(W), transferTargetAt(5500));
  }

  @Test
  void choosesNoMemberWhenNoneReachesHolder() {
    receiveView(W, 1500, true, 1200);
    receiveView(X, 1500, false, 0);
    assertEquals(Optional.empty(), transferTargetAt(1500));
  }

  @ParameterizedTest
  @CsvSource({
    "1100, 1100, the holder is heard",
    "1000, 2300, the member is silent itself",
    "700, 1300, its view is of before the cut"
  })
  void doesNotYieldWithoutFreshEvidenceOfPartialPartition(
      long receivedAtMillis, long nowMillis, String reason) {
    receiveView(W, receivedAtMillis, true, 0);
    assertEquals(Optional.empty(), transferTargetAt(nowMillis), reason);
  }
}
