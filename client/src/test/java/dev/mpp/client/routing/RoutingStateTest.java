package dev.mpp.client.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.client.routing.RoutingReport.Destination;
import dev.mpp.client.routing.RoutingReport.Hold;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class RoutingStateTest {
  private static final URI NODE1 = URI.create("http://node1");
  private static final URI NODE2 = URI.create("http://node2");
  private static final URI NODE3 = URI.create("http://node3");
  private static final List<String> SERVER1 = List.of("192.0.2.1:3306");
  private static final List<String> SERVER2 = List.of("192.0.2.2:3306");

  private long nowNanos;
  private final RoutingState state =
      new RoutingState("db", 3, Duration.ofSeconds(15), () -> nowNanos, () -> {});

  private static RoutingReport active(long epoch, long sequence, List<String> server) {
    return new RoutingReport(
        "v",
        epoch,
        sequence,
        new Destination(server, server),
        true,
        Optional.empty(),
        WriterState.SERVING,
        0,
        Optional.empty());
  }

  private static RoutingReport hold(long seconds) {
    return hold("h", seconds);
  }

  private static RoutingReport hold(String id, long seconds) {
    return new RoutingReport(
        "v",
        1,
        1,
        new Destination(SERVER1, SERVER1),
        true,
        Optional.of(new Hold(id, Duration.ZERO, Duration.ofSeconds(seconds))),
        WriterState.SERVING,
        0,
        Optional.empty());
  }

  private boolean isHeld() {
    return state.route().holdId().isPresent();
  }

  @Test
  void ignoresOlderEpochsAndSequences() {
    state.onReport(NODE1, active(2, 5, SERVER2));
    var route = state.route();
    for (var stale :
        List.of(active(1, 1, SERVER2), active(1, 9, SERVER1), active(2, 4, SERVER1), hold(10))) {
      state.onReport(NODE2, stale);
      assertEquals(route, state.route());
    }
    state.onReport(NODE2, active(2, 6, SERVER1));
    assertEquals(SERVER1, state.route().endpoints());
  }

  @Test
  void acceptsOlderEpochOnceItCannotBeDelayedReport() {
    state.onReport(NODE1, active(999, 1, SERVER2));
    state.onReport(NODE1, active(1, 1, SERVER1));
    assertEquals(SERVER2, state.route().endpoints());
    assertFalse(state.route().confirmed());
    nowNanos += RoutingState.REPORT_DELAY.toNanos();
    state.onReport(NODE1, active(1, 1, SERVER1));
    assertEquals(SERVER1, state.route().endpoints());
  }

  @Test
  void twoNodesOutvoteFalseEpoch() {
    state.onReport(NODE3, active(999, 1, SERVER2));
    state.onReport(NODE1, active(1, 1, SERVER1));
    state.onReport(NODE2, active(1, 1, SERVER1));
    var route = state.route();
    assertEquals(SERVER1, route.endpoints());
    state.onReport(NODE3, active(1000, 1, SERVER2));
    assertEquals(route, state.route());
  }

  @Test
  void falseEpochForCurrentServerDoesNotBlockFailover() {
    state.onReport(NODE1, active(1, 1, SERVER1));
    state.onReport(NODE3, active(999, 1, SERVER1));
    state.onUnreachable(NODE3);
    state.onReport(NODE2, active(2, 1, SERVER2));
    assertEquals(SERVER2, state.route().endpoints());
  }

  @Test
  void failedDestinationLosesTieOnlyToLaterReport() {
    state.onReport(NODE1, active(1, 1, SERVER1));
    state.onReport(NODE2, active(999, 1, SERVER2));
    nowNanos += RoutingState.REPORT_DELAY.toNanos();
    state.onConnectResult(state.route().destination(), false);
    assertEquals(SERVER2, state.route().endpoints(), "node1 may be at a lost site");
    state.onReport(NODE1, active(1, 1, SERVER1));
    state.onReport(NODE2, active(1000, 1, SERVER2));
    assertEquals(SERVER1, state.route().endpoints());
  }

  @Test
  void newHoldIdsNeitherExtendNorRestartHold() {
    for (int second = 0; second < 40; second++) {
      state.onReport(NODE1, hold("h" + second, 3600));
      assertEquals(second < 15, isHeld());
      nowNanos += Duration.ofSeconds(1).toNanos();
    }
    state.onReport(NODE1, active(1, 1, SERVER1));
    state.onReport(NODE1, hold(10));
    assertTrue(isHeld());
  }

  @Test
  void keepsConnectionsAcrossNodeRestart() {
    state.onReport(NODE1, active(1, 1, SERVER1));
    var route = state.route();
    state.onUnreachable(NODE1);
    assertEquals(SERVER1, state.route().endpoints());
    assertFalse(state.route().confirmed());
    state.onReport(NODE1, active(2, 1, SERVER1));
    assertEquals(route, state.route());
  }

  @Test
  void replacesConnectionsWhenServerChangesBehindLoadBalancer() {
    state.onReport(NODE1, active(1, 1, SERVER1));
    long generation = state.route().generation();
    state.onReport(
        NODE1,
        new RoutingReport(
            "v",
            1,
            2,
            new Destination(SERVER2, SERVER1),
            true,
            Optional.empty(),
            WriterState.SERVING,
            0,
            Optional.empty()));
    assertNotEquals(generation, state.route().generation());
  }

  @Test
  void keepsHoldThatAnotherNodeHasNotSeenYet() {
    state.onReport(NODE1, hold(10));
    state.onReport(NODE2, active(1, 1, SERVER1));
    assertTrue(isHeld());
  }

  @Test
  void withdrawnHoldReplacesConnectionsAndDoesNotRestart() {
    state.onReport(NODE1, hold(10));
    long generation = state.route().generation();
    state.onReport(NODE1, active(1, 1, SERVER1));
    state.onReport(NODE2, hold(10));
    assertFalse(isHeld());
    assertNotEquals(generation, state.route().generation());
  }

  @Test
  void newDestinationEndsHoldOfHungNode() {
    state.onReport(NODE1, hold(10));
    state.onReport(NODE2, active(2, 1, SERVER2));
    assertFalse(isHeld());
  }

  @Test
  void holdEndsWhenLastAnnouncingNodeIsLost() {
    state.onReport(NODE1, hold(10));
    state.onReport(NODE2, hold(10));
    state.onUnreachable(NODE1);
    assertTrue(isHeld());
    state.onUnreachable(NODE2);
    assertFalse(isHeld());
  }

  @ParameterizedTest
  @CsvSource({"5, 5", "3600, 15"})
  void holdEndsAtEarlierDeadlineDespiteRepeatedReports(
      long announcedSeconds, long expectedSeconds) {
    state.onReport(NODE1, hold(announcedSeconds));
    nowNanos += Duration.ofSeconds(expectedSeconds).toNanos() - 1;
    state.onReport(NODE1, hold(announcedSeconds));
    assertTrue(isHeld());
    nowNanos++;
    assertFalse(isHeld());
  }

  @Test
  void waitingThreadIsReleasedWithoutFurtherReports() throws InterruptedException {
    RoutingState timed =
        new RoutingState("db", 1, Duration.ofMillis(200), System::nanoTime, () -> {});
    timed.onReport(NODE1, hold(3600));
    timed.awaitRelease(Duration.ofHours(1).toNanos());
    assertEquals(Optional.empty(), timed.route().holdId());
  }
}
