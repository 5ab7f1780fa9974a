package dev.mpp.core.instance;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.StandbyInstanceFixture;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.TrafficHold;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the drain phase with a router that is registered at a site's passive instance. */
final class StandbyInstanceDrainTest {
  private final StandbyInstanceFixture site = new StandbyInstanceFixture(1, 2);

  @BeforeEach
  void startDrain() {
    site.run(20_000);
    assertTrue(site.a.isActing(), site::trace);
    reportRouter("", "shop");
    site.a.dispatch(new SiteEvent.OperatorActivate(SERVICE, Optional.of(SECOND_SERVER), "ann", ""));
    site.run(500);
    assertTrue(holdAtPassiveInstance().isPresent(), site::trace);
    assertTrue(site.server(FIRST_SERVER).isWritable(), site::trace);
  }

  private void reportRouter(String holdId, String... pending) {
    site.b.dispatch(
        new SiteEvent.RoutersChanged(
            List.of(new RouterReport(SERVICE, 1, holdId, List.of(pending)))));
    site.run(500);
  }

  private Optional<TrafficHold> holdAtPassiveInstance() {
    return site.b.controller.view(site.nowNanos, Map.of()).traffic().findHold(SERVICE);
  }

  @Test
  void actingInstanceWaitsForAcknowledgement() {
    reportRouter(holdAtPassiveInstance().orElseThrow().id());
    assertFalse(site.server(FIRST_SERVER).isWritable(), site::trace);
    site.run(4_000);
    assertTrue(site.server(SECOND_SERVER).isWritable(), site::trace);
    assertEquals(Optional.empty(), holdAtPassiveInstance());
  }

  @Test
  void releasesWhenActingInstanceDies() {
    site.a.kill();
    site.run(3_000);
    assertEquals(Optional.empty(), holdAtPassiveInstance());
  }
}
