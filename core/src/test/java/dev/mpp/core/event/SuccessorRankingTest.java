package dev.mpp.core.event;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SuccessorRanking.Standing;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ApplyBacklog.State;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class SuccessorRankingTest {
  private static final SiteId PREFERRED = new SiteId("preferred");
  private static final SiteId OTHER = new SiteId("other");

  private static ApplyBacklog seconds(long seconds) {
    return new ApplyBacklog(State.ESTIMATED, 50, seconds * 1_000, false);
  }

  private static SiteId best(ApplyBacklog preferred, ApplyBacklog other) {
    return best(preferred, new Standing(100, true, other));
  }

  private static SiteId best(ApplyBacklog preferred, Standing other) {
    return SuccessorRanking.rankSites(
            Map.of(OTHER, other, PREFERRED, new Standing(100, true, preferred)),
            LeaseEntry.unclaimed(new ServiceName("db.example.com")),
            site -> site.equals(PREFERRED) ? 2 : 1)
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
    assertEquals(PREFERRED, best(seconds(60), new Standing(99, true, seconds(0))));
    assertEquals(PREFERRED, best(seconds(60), new Standing(100, false, seconds(0))));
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
