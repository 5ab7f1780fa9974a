package dev.mpp.core.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class NodeTrackTest {
  private static final long SECOND = 1_000_000_000L;

  /** What acknowledged before it was ACTIVE anew says nothing of now. */
  @Test
  void unknownAcknowledgersAreCountedAnewAfterItWasNotActive() {
    NodeTrack t = track();
    ServerFacts.SemiSync two = new ServerFacts.SemiSync(true, 2, 0, true, true);
    t.answered(
        new ServerFacts("11.4", false, GtidSet.parse("0-1-10"), Optional.empty(), two, true),
        0,
        SiteView.Name.NONE,
        0,
        0);
    t.acknowledgers(1, true, 0);
    assertEquals(0, t.strangers(9 * SECOND), "a session that ended may be counted yet");
    assertEquals(1, t.strangers(10 * SECOND));
    t.acknowledgers(Integer.MAX_VALUE, true, 11 * SECOND);
    t.acknowledgers(1, true, 20 * SECOND);
    assertEquals(0, t.strangers(21 * SECOND));
  }

  @Test
  void whoStaysOfTwoMayBeTheStrangerUntilTheKnownReplicaIsSeen() {
    NodeTrack t = track();
    for (int second = 0; second <= 20; second++) {
      t.answered(source(second < 2 ? 2 : 1), 0, SiteView.Name.NONE, second * SECOND, 0);
      boolean heard = second < 4 || second > 12; // its last view is believed for a moment yet
      t.acknowledgers(1, heard, second * SECOND);
      assertEquals(second >= 10 && second < 17 ? 1 : 0, t.strangers(second * SECOND), "" + second);
    }
  }

  /** It never stayed for ten seconds, and acknowledged writes that were nowhere else. */
  @Test
  void aReplicaThatConnectsAnewEachFewSecondsIsCounted() {
    NodeTrack t = track();
    for (int second = 0; second < 30; second++) {
      t.answered(
          source(second % 7 == 6 ? 1 : 2), second * SECOND, SiteView.Name.NONE, second * SECOND, 0);
      t.acknowledgers(1, true, second * SECOND);
    }
    assertEquals(1, t.strangers(30 * SECOND));
    for (int second = 30; second < 36; second++) {
      t.answered(source(1), second * SECOND, SiteView.Name.NONE, second * SECOND, 0);
      t.acknowledgers(1, true, second * SECOND);
    }
    assertEquals(0, t.strangers(36 * SECOND), "it is gone");
  }

  private static NodeTrack track() {
    NodeAddress node = NodeAddress.parse("10.0.0.1:3306");
    PendingFence fence = new PendingFence(new ServiceName("a.test"), node, 1, 1, 0);
    return new NodeTrack(node, fence, () -> 0);
  }

  private static ServerFacts source(int replicas) {
    return new ServerFacts(
        "11.4",
        false,
        GtidSet.parse("0-1-10"),
        Optional.empty(),
        new ServerFacts.SemiSync(true, replicas, 0, true, true),
        true);
  }
}
