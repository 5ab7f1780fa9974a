package dev.mpp.core.event;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SuccessorRanking.Standing;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ApplyBacklog.State;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.SiteSettings.Member;
import java.util.Map;
import java.util.Optional;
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
            Map.of(PREFERRED, new Member(false, 2), OTHER, new Member(false, 1)))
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
  void lastWritersRegionOutranksPriorityAndSpeedButNotData() {
    SiteId last = new SiteId("last");
    var members =
        Map.of(
            last, new Member(false, 3, Optional.of("a")),
            PREFERRED, new Member(false, 2, Optional.of("b")),
            OTHER, new Member(false, 1, Optional.of("a")));
    LeaseEntry entry =
        LeaseEntry.unclaimed(new ServiceName("db.example.com")).toBuilder()
            .lastActiveSite(Optional.of(last))
            .build();
    Standing nearby = new Standing(100, true, seconds(60));

    var equal = Map.of(OTHER, nearby, PREFERRED, new Standing(100, true, seconds(0)));
    assertEquals(OTHER, SuccessorRanking.rankSites(equal, entry, members).getFirst());
    var ahead = Map.of(OTHER, nearby, PREFERRED, new Standing(101, true, seconds(0)));
    assertEquals(PREFERRED, SuccessorRanking.rankSites(ahead, entry, members).getFirst());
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
