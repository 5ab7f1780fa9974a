package dev.mpp.view.status.failover;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the warning that site maintenance leaves no failover target. */
final class FailoverTargetsTest {
  private static Optional<String> warning(String... drainedSites) {

    Map<SiteId, SiteMaintenance> maintenance = new HashMap<>();
    for (String site : drainedSites) {
      maintenance.put(
          new SiteId(site), new SiteMaintenance(SiteMaintenance.Mode.DRAIN, "ann", "racks"));
    }
    return new FailoverTargets(SnapshotFixtures.standard().withSiteRestrictions(maintenance))
        .noTargetWarning();
  }

  @Test
  void noWarningWithoutMaintenance() {
    assertEquals(Optional.empty(), warning());
  }

  @Test
  void warnsWhenOneOfTwoSitesIsDrained() {
    assertContains(
        warning("site2").orElseThrow(),
        "site2 is out of service, so there is no site to fail over to");
  }

  @Test
  void warnsWhenAllSitesAreDrained() {
    assertContains(
        warning("site1", "site2").orElseThrow(), "no site can be promoted", "mpp site return");
  }

  @Test
  void identifiesWitnesses() {
    assertEquals(
        Set.of(new SiteId("site3")), new FailoverTargets(SnapshotFixtures.standard()).witnesses());
  }
}
