package dev.mpp.core.pair;

import static dev.mpp.core.Asserts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PeerProbeTarget.Kind;
import dev.mpp.core.pair.PeerProbeTarget.Response;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests each rule for proving a peer down. Times are passed in seconds instead of nanoseconds. */
class PeerDownDetectorTest {
  private static final ServiceName SERVICE = new ServiceName("s.example.com");
  private static final ServiceName OTHER_SERVICE = new ServiceName("t.example.com");
  private static final PeerProbeTarget EDGE =
      new PeerProbeTarget(Kind.EDGE, Optional.empty(), "203.0.113.1");
  private static final PeerProbeTarget PATH =
      new PeerProbeTarget(Kind.INDEPENDENT_PATH, Optional.empty(), "198.51.100.1");
  private static final PeerProbeTarget MPP =
      new PeerProbeTarget(Kind.MPP, Optional.empty(), "203.0.113.2:7401");
  private static final PeerProbeTarget VIP =
      new PeerProbeTarget(Kind.SERVICE, Optional.of(SERVICE), "203.0.113.3:3306");
  private static final PeerProbeTarget DB1 =
      new PeerProbeTarget(Kind.MYSQL, Optional.of(SERVICE), "203.0.113.4:3306");
  private static final PeerProbeTarget DB2 =
      new PeerProbeTarget(Kind.MYSQL, Optional.of(SERVICE), "203.0.113.5:3306");
  private static final PeerProbeTarget OTHER =
      new PeerProbeTarget(Kind.MYSQL, Optional.of(OTHER_SERVICE), "203.0.113.6:3306");
  private static final List<PeerProbeTarget> ALL = List.of(PATH, EDGE, MPP, VIP, DB1, DB2, OTHER);
  private static final long HOLD = 10;
  private static final long ALWAYS = PairInput.ReachUpdate.ALWAYS;

  private final PeerDownDetector detector = new PeerDownDetector(ALL, Set.of(), 1, 5);
  private final Map<PeerProbeTarget, Response> probeResults = new HashMap<>();
  private long now;

  private void recordProbes(boolean peerConnected) {
    boolean unused = detector.recordProbeResults(now, probeResults, peerConnected);
  }

  /**
   * Probes once per second and returns the verdict for a peer that has been unreachable since
   * second 10.
   */
  private PeerDownDetector.Verdict verdictAfter(long seconds) {
    for (long end = now + seconds; now < end; ) {
      now++;
      recordProbes(false);
    }
    return detector.evaluate(SERVICE, 10, ALWAYS, HOLD, now);
  }

  private void timeOutAllTargets() {
    ALL.forEach(t -> probeResults.put(t, Response.SILENT));
  }

  /** Records that the targets responded at second 10, and clears the probe results. */
  private void recordLastContact(PeerProbeTarget... answering) {
    List.of(answering).forEach(t -> probeResults.put(t, Response.ANSWERED));
    now = 10;
    recordProbes(true);
    probeResults.clear();
  }

  /**
   * Simulates a peer that was healthy until second 10, after which only the given targets respond.
   */
  private void timeOutAllExcept(Map<PeerProbeTarget, Response> others) {
    recordLastContact(PATH, EDGE, MPP, VIP);
    timeOutAllTargets();
    probeResults.putAll(others);
  }

  /** Asserts that the peer is proven down exactly one hold time after the next probe. */
  private void assertDownAfterHoldTime() {
    assertFalse(verdictAfter(HOLD).provenDown());
    assertTrue(verdictAfter(1).provenDown());
  }

  private void assertNeverProvenDown(String expectedReason) {
    PeerDownDetector.Verdict v = verdictAfter(100);
    assertFalse(v.provenDown());
    assertContains(v.explanation(), expectedReason);
  }

  @Test
  void provesPeerDownWhenAllProbesTimeOutLongEnough() {
    timeOutAllExcept(Map.of());
    assertDownAfterHoldTime();
  }

  @Test
  void ignoresSilenceUntilOwnCheckpointHasSucceededAfterItBegan() {
    timeOutAllExcept(Map.of());
    assertDownAfterHoldTime();
    assertFalse(detector.evaluate(SERVICE, 10, 11, HOLD, now).provenDown());
    assertTrue(detector.evaluate(SERVICE, 10, 12, HOLD, now).provenDown());
  }

  @Test
  void anyRespondingAddressPreventsProof() {
    timeOutAllExcept(Map.of(EDGE, Response.ANSWERED));
    assertNeverProvenDown("its edge 203.0.113.1 responds");
  }

  @Test
  void refusedConnectionPreventsProof() {
    timeOutAllExcept(Map.of(MPP, Response.REFUSED));
    assertNeverProvenDown("refuses connections (from the host or a firewall)");
  }

  @Test
  void singleResponseRestartsHoldTime() {
    timeOutAllExcept(Map.of());
    assertFalse(verdictAfter(9).provenDown());
    probeResults.put(VIP, Response.ANSWERED);
    assertFalse(verdictAfter(1).provenDown());
    probeResults.put(VIP, Response.SILENT);
    assertDownAfterHoldTime();
  }

  @Test
  void responseFromNewlyProbedServerRestartsHoldTime() {
    timeOutAllExcept(Map.of(DB1, Response.WRITABLE));
    assertNeverProvenDown("responds");
    probeResults.put(DB1, Response.SILENT);
    assertDownAfterHoldTime();
  }

  @Test
  void ignoresTimeoutOfPathThatNeverResponded() {
    recordLastContact(EDGE, MPP, VIP);
    timeOutAllTargets();
    assertNeverProvenDown("independent paths did not respond");
  }

  @Test
  void trustsPathVerifiedBeforeRestart() {
    PeerDownDetector second = new PeerDownDetector(ALL, Set.of(PeerDownDetector.key(PATH)), 1, 5);
    timeOutAllTargets();
    for (long t = 1; t <= 1 + HOLD; t++) {
      assertFalse(second.recordProbeResults(t, probeResults, false));
    }
    assertTrue(second.evaluate(SERVICE, 0, ALWAYS, HOLD, 1 + HOLD).provenDown());
  }

  @Test
  void provesPeerDownWhenAllServersStayFenced() {
    recordLastContact(EDGE, MPP, VIP);
    probeResults.putAll(
        Map.of(EDGE, Response.ANSWERED, MPP, Response.REFUSED, VIP, Response.ANSWERED));
    probeResults.putAll(Map.of(DB1, Response.FENCED, DB2, Response.REFUSED));
    assertFalse(
        verdictAfter(100).provenDown(), "a firewall may refuse connections to a writable server");
    probeResults.put(DB2, Response.FENCED);
    assertDownAfterHoldTime();
  }

  @Test
  void singleUnfencedServerPreventsProof() {
    recordLastContact(EDGE, MPP, VIP);
    probeResults.putAll(
        Map.of(EDGE, Response.ANSWERED, DB1, Response.FENCED, DB2, Response.SILENT));
    assertFalse(verdictAfter(100).provenDown());
    probeResults.put(DB2, Response.ANSWERED);
    assertFalse(verdictAfter(100).provenDown());
  }

  @Test
  void writableServerPreventsProof() {
    timeOutAllExcept(Map.of(DB1, Response.FENCED, DB2, Response.WRITABLE));
    assertNeverProvenDown("MPP is still running there");
  }

  @Test
  void serversOfAnotherServiceAreNoEvidence() {
    recordLastContact(EDGE, MPP, VIP);
    probeResults.putAll(Map.of(EDGE, Response.ANSWERED, OTHER, Response.FENCED));
    assertFalse(verdictAfter(100).provenDown());
    assertTrue(
        detector.evaluate(OTHER_SERVICE, 10, ALWAYS, HOLD, now).provenDown(),
        "of its own they are");
  }

  @Test
  void ignoresStaleProbes() {
    timeOutAllExcept(Map.of());
    assertDownAfterHoldTime();
    assertFalse(detector.evaluate(SERVICE, 10, ALWAYS, HOLD, now + 6).provenDown());
  }

  @Test
  void gapBetweenProbesRestartsHoldTime() {
    timeOutAllExcept(Map.of());
    assertDownAfterHoldTime();
    now += 20;
    assertDownAfterHoldTime();
  }

  @Test
  void ignoresProbesFromBeforeContactWasLost() {
    timeOutAllTargets();
    now = 9;
    recordProbes(false);
    String summary = detector.evaluate(SERVICE, 10, ALWAYS, HOLD, 11).explanation();
    assertEquals("its addresses have not been probed since it became unreachable", summary);
  }

  @Test
  void silenceProvesNothingWithoutAnIndependentPath() {
    PeerDownDetector withoutPath =
        new PeerDownDetector(
            List.of(EDGE, MPP, VIP),
            Set.of(PeerDownDetector.key(EDGE), PeerDownDetector.key(VIP)),
            1,
            5);
    timeOutAllTargets();
    for (long second = 1; second <= 100; second++) {
      assertFalse(withoutPath.recordProbeResults(second, probeResults, false));
    }
    PeerDownDetector.Verdict verdict = withoutPath.evaluate(SERVICE, 0, ALWAYS, HOLD, 100);
    assertFalse(verdict.provenDown());
    assertContains(verdict.explanation(), "no independent path to it is configured");
  }

  @Test
  void answerOnIndependentPathPreventsTakeover() {
    timeOutAllExcept(Map.of(PATH, Response.ANSWERED));
    assertNeverProvenDown("its independent path 198.51.100.1 responds");
  }

  @Test
  void pathThatBrokeWhilePeerWasUpProvesNothingUntilItAnswersAgain() {
    timeOutAllExcept(Map.of());
    for (int probe = 0; probe < 4; probe++) {
      assertFalse(detector.areIndependentPathsDown());
      recordProbes(true);
    }
    assertTrue(detector.areIndependentPathsDown());
    assertNeverProvenDown("independent paths did not respond");

    probeResults.put(PATH, Response.ANSWERED);
    recordProbes(true);
    assertFalse(detector.areIndependentPathsDown());
    timeOutAllTargets();
    assertDownAfterHoldTime();
  }
}
