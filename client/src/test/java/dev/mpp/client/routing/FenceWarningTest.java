package dev.mpp.client.routing;

import static dev.mpp.client.routing.WriterState.DOUBT;
import static dev.mpp.client.routing.WriterState.FENCED;
import static dev.mpp.client.routing.WriterState.SERVING;
import static dev.mpp.client.routing.WriterState.UNKNOWN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.client.routing.RoutingReport.Destination;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class FenceWarningTest {
  private static final URI ORIGIN = URI.create("http://node1");
  private static final URI RELAY = URI.create("http://node2");
  private static final List<String> SERVER1 = List.of("192.0.2.1:3306");
  private static final List<String> SERVER2 = List.of("192.0.2.2:3306");

  private long nowNanos = -7;
  private final RoutingState routing =
      new RoutingState("db", 2, Duration.ofSeconds(15), () -> nowNanos, () -> {});

  private void report(URI node, WriterState state, long stateSequence) {
    report(node, state, stateSequence, 1, SERVER1);
  }

  private void report(
      URI node, WriterState state, long stateSequence, long epoch, List<String> server) {
    boolean writable = state == SERVING || state == DOUBT;
    routing.onReport(
        node,
        new RoutingReport(
            "v",
            epoch,
            1,
            new Destination(server, server),
            writable,
            Optional.empty(),
            state,
            stateSequence,
            Optional.empty()));
  }

  private WriterState stateAfter(long seconds) {
    nowNanos += Duration.ofSeconds(seconds).toNanos();
    return routing.route().state();
  }

  @Test
  void stateFromNewestViewCounts() {
    report(ORIGIN, DOUBT, 9);
    report(RELAY, SERVING, 5);
    assertEquals(DOUBT, stateAfter(0));
    report(ORIGIN, SERVING, 12);
    report(RELAY, DOUBT, 10);
    assertEquals(SERVING, stateAfter(0));
  }

  @Test
  void doubtEndsAfterItsLimitHoweverOftenItIsRepeated() {
    for (int second = 0; second < 40; second++) {
      report(ORIGIN, DOUBT, 9 + second);
      assertEquals(second < 15 ? DOUBT : UNKNOWN, stateAfter(0));
      stateAfter(1);
    }
    report(ORIGIN, SERVING, 50);
    report(ORIGIN, DOUBT, 51);
    assertEquals(DOUBT, stateAfter(14));
  }

  @Test
  void doubtOutlastsItsNodeUntilLimit() {
    report(RELAY, SERVING, 5);
    report(ORIGIN, DOUBT, 9);
    routing.onUnreachable(ORIGIN);
    assertEquals(DOUBT, stateAfter(14));
    assertEquals(SERVING, stateAfter(1));
  }

  @Test
  void restartedNodeEndsDoubtWithNewEpoch() {
    report(RELAY, DOUBT, 9);
    report(ORIGIN, SERVING, 1, 2, SERVER1);
    assertEquals(SERVING, stateAfter(0));
  }

  @Test
  void failsafeEvidenceEndsWarningOfSameNode() {
    report(ORIGIN, DOUBT, 9);
    report(ORIGIN, SERVING, 0);
    assertEquals(SERVING, stateAfter(0));
  }

  @Test
  void fenceLastsWhileReportedAndForLimitAfterwards() {
    report(RELAY, DOUBT, 9);
    long generation = routing.route().generation();
    report(ORIGIN, FENCED, 12);
    assertNotEquals(generation, routing.route().generation());
    assertEquals(FENCED, stateAfter(3_600));
    routing.onUnreachable(ORIGIN);
    assertEquals(FENCED, stateAfter(14));
    assertEquals(UNKNOWN, stateAfter(1));
  }

  @Test
  void warningAboutFormerWriterDoesNotAffectNewWriter() {
    report(ORIGIN, DOUBT, 9);
    report(ORIGIN, FENCED, 12);
    report(RELAY, SERVING, 1, 2, SERVER2);
    assertEquals(SERVING, stateAfter(0));
    report(RELAY, SERVING, 2, 3, SERVER1);
    routing.onUnreachable(RELAY);
    assertEquals(UNKNOWN, stateAfter(0), "the fence belongs to an earlier epoch of this server");
  }

  @Test
  void takesNewestLastKnownWriterOnceAllNodesWereAsked() {
    report(ORIGIN, UNKNOWN, 0);
    assertEquals(List.of(), routing.route().endpoints());
    report(RELAY, FENCED, 3, 2, SERVER2);
    assertEquals(SERVER2, routing.route().endpoints());
    assertEquals(FENCED, stateAfter(0));
  }
}
