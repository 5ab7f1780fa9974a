package dev.mpp.core.service.switchover;

import static dev.mpp.core.Asserts.assertContains;
import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.fixture.LocalPoolFixture;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.pool.Failback;
import dev.mpp.core.pool.RoleRule;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the drain phase of a switchover within one site. */
final class LocalTrafficDrainTest {
  private final LocalPoolFixture pool =
      new LocalPoolFixture(7, 2, new RoleRule.Failover(Failback.AUTO));

  @BeforeEach
  void startDrain() {
    pool.unreliable = false;
    pool.peerClaims = false;
    pool.run(12_000);
    reportRouter("", "haproxy");
    pool.dispatch(new SiteEvent.OperatorActivate(SERVICE, Optional.of(SECOND_SERVER), "ann", ""));
    pool.run(300);
    assertDraining(FIRST_SERVER);
  }

  private void reportRouter(String holdId, String... pending) {
    pool.dispatch(
        new SiteEvent.RoutersChanged(
            List.of(new RouterReport(SERVICE, 1, holdId, List.of(pending)))));
  }

  private Optional<TrafficHold> hold() {
    return pool.controller.view(pool.nowNanos, Map.of()).traffic().findHold(SERVICE);
  }

  private void runUntil(BooleanSupplier condition) {
    for (int step = 0; !condition.getAsBoolean(); step++) {
      assertTrue(step < 2_000, pool::trace);
      pool.run(1);
    }
  }

  private void assertDraining(ServerAddress writer) {
    assertTrue(hold().filter(TrafficHold::draining).isPresent(), pool::trace);
    assertTrue(pool.server(writer).isWritable(), pool::trace);
  }

  private void assertWritableAtRelease(ServerAddress server) {
    runUntil(() -> hold().isEmpty());
    assertTrue(pool.server(server).isWritable(), pool::trace);
    assertFalse(pool.trace().contains("hold expired"), pool::trace);
  }

  @Test
  void holdsUntilNewServerIsWritable() {
    reportRouter(hold().orElseThrow().id());
    assertFalse(hold().orElseThrow().draining());
    assertWritableAtRelease(SECOND_SERVER);
  }

  @Test
  void continuesAtDeadline() {
    assertWritableAtRelease(SECOND_SERVER);
    assertContains(pool.trace(), "no acknowledgement");
  }

  @Test
  void releasesWhenOperatorCancelsButNotInDryRun() {
    var cancel = new SiteEvent.OperatorCancelSwitchover(SERVICE, "ann", "");
    pool.dispatch(new SiteEvent.DryRun(cancel));
    assertDraining(FIRST_SERVER);
    pool.dispatch(cancel);
    assertEquals(Optional.empty(), hold());
    pool.run(6_000);
    assertWritableAtRelease(FIRST_SERVER);
  }

  @Test
  void releasesWhenOperatorPauses() {
    pool.dispatch(new SiteEvent.OperatorPause(SERVICE, true, "ann", ""));
    assertWritableAtRelease(FIRST_SERVER);
  }

  @Test
  void keepsActiveServerWhenTargetFailsDuringDrain() {
    pool.server(SECOND_SERVER).up = false;
    runUntil(() -> hold().filter(TrafficHold::draining).isEmpty());
    assertEquals(Optional.empty(), hold());
    assertWritableAtRelease(FIRST_SERVER);
  }

  @Test
  void failsOverWithoutWaitingAndDrainsBeforeAutomaticFailback() {
    pool.server(FIRST_SERVER).up = false;
    runUntil(pool.server(SECOND_SERVER)::isWritable);
    assertEquals(Optional.empty(), hold());
    assertFalse(pool.trace().contains("no acknowledgement"), pool::trace);

    pool.server(FIRST_SERVER).boot();
    runUntil(() -> hold().isPresent());
    pool.run(2_000);
    assertDraining(SECOND_SERVER);
    assertWritableAtRelease(FIRST_SERVER);
  }
}
