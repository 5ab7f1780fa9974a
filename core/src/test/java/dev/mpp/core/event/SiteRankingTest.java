package dev.mpp.core.event;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteRanking.Candidate;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ApplyBacklog.State;
import dev.mpp.core.model.SiteId;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SiteRankingTest {
  private static final SiteId PREFERRED = new SiteId("preferred");
  private static final SiteId OTHER = new SiteId("other");

  private static ApplyBacklog seconds(long seconds) {
    return new ApplyBacklog(State.ESTIMATED, 50, seconds * 1_000, false);
  }

  private static SiteId best(ApplyBacklog preferred, ApplyBacklog other) {
    return best(preferred, new Candidate(OTHER, 100, true, other, false, 1));
  }

  private static SiteId best(ApplyBacklog preferred, Candidate other) {
    return SiteRanking.bestFirst(
            List.of(other, new Candidate(PREFERRED, 100, true, preferred, true, 2)))
        .getFirst();
  }

  @Test
  void onlyClearDifferenceOverridesPreference() {
    assertEquals(OTHER, best(seconds(20), seconds(1)));
    assertEquals(PREFERRED, best(seconds(4), seconds(1)));
    assertEquals(PREFERRED, best(seconds(30), seconds(20)));
  }

  @Test
  void dataAndReachabilityOutrankSpeed() {
    assertEquals(
        PREFERRED, best(seconds(60), new Candidate(OTHER, 99, true, seconds(0), false, 1)));
    assertEquals(
        PREFERRED, best(seconds(60), new Candidate(OTHER, 100, false, seconds(0), false, 1)));
  }

  @Test
  void missingMeasurementChangesNothing() {
    assertEquals(PREFERRED, best(ApplyBacklog.UNREPORTED, seconds(0)));
    assertEquals(PREFERRED, best(seconds(60), ApplyBacklog.UNREPORTED));
  }

  @Test
  void stalledApplierYieldsOnlyToFastSite() {
    var stalled = new ApplyBacklog(State.STALLED, 50, 0, false);
    assertEquals(OTHER, best(stalled, seconds(1)));
    assertEquals(PREFERRED, best(stalled, seconds(20)));
  }
}
