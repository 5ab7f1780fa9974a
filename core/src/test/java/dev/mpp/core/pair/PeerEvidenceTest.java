package dev.mpp.core.pair;

import static dev.mpp.core.Asserts.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.Target.Answer;
import dev.mpp.core.pair.Target.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each rule of the evidence, one at a time. Seconds stand for nanoseconds. */
class PeerEvidenceTest {
  private static final ServiceName S = new ServiceName("s.example.com");
  private static final ServiceName T = new ServiceName("t.example.com");
  private static final Target EDGE = new Target(Kind.EDGE, Optional.empty(), "203.0.113.1");
  private static final Target PATH =
      new Target(Kind.INDEPENDENT_PATH, Optional.empty(), "198.51.100.1");
  private static final Target MPP = new Target(Kind.MPP, Optional.empty(), "203.0.113.2:7401");
  private static final Target VIP = new Target(Kind.SERVICE, Optional.of(S), "203.0.113.3:3306");
  private static final Target DB1 = new Target(Kind.MYSQL, Optional.of(S), "203.0.113.4:3306");
  private static final Target DB2 = new Target(Kind.MYSQL, Optional.of(S), "203.0.113.5:3306");
  private static final Target OTHER = new Target(Kind.MYSQL, Optional.of(T), "203.0.113.6:3306");
  private static final List<Target> ALL = List.of(PATH, EDGE, MPP, VIP, DB1, DB2, OTHER);
  private static final long HOLD = 10;

  private final PeerEvidence evidence = new PeerEvidence(ALL, Set.of(), 5);
  private final Map<Target, Answer> sees = new HashMap<>();
  private long now;

  private void look(boolean heard) {
    boolean unused = evidence.looked(now, sees, heard);
  }

  /** Looks each second, silent since second 10. */
  private PeerEvidence.Verdict after(long seconds) {
    for (long end = now + seconds; now < end; ) {
      now++;
      look(false);
    }
    return evidence.judge(S, 10, HOLD, now);
  }

  private void allSilent() {
    ALL.forEach(t -> sees.put(t, Answer.SILENT));
  }

  /** These answer in second 10, and nothing is seen from then on. */
  private void heardLast(Target... answering) {
    List.of(answering).forEach(t -> sees.put(t, Answer.ANSWERED));
    now = 10;
    look(true);
    sees.clear();
  }

  /** It was well until second 10; since then everything is silent but these. */
  private void silentBut(Map<Target, Answer> others) {
    heardLast(PATH, EDGE, MPP, VIP);
    allSilent();
    sees.putAll(others);
  }

  /** Silence begins with the next look, and counts from then. */
  private void goneAfterTheHold() {
    assertFalse(after(HOLD).gone());
    assertTrue(after(1).gone());
  }

  private void neverGone(String because) {
    PeerEvidence.Verdict v = after(100);
    assertFalse(v.gone());
    assertContains(v.sentence(), because);
  }

  @Test
  void darkForLongEnoughIsGone() {
    silentBut(Map.of());
    goneAfterTheHold();
  }

  @Test
  void oneAddressThatAnswersIsAlive() {
    silentBut(Map.of(EDGE, Answer.ANSWERED));
    neverGone("its edge 203.0.113.1 answers");
  }

  @Test
  void aRefusalIsAnAnswer() {
    silentBut(Map.of(MPP, Answer.REFUSED));
    neverGone("refuses (its host, or a firewall)");
  }

  @Test
  void oneAnswerBeginsTheWaitAnew() {
    silentBut(Map.of());
    assertFalse(after(9).gone());
    sees.put(VIP, Answer.ANSWERED);
    assertFalse(after(1).gone());
    sees.put(VIP, Answer.SILENT);
    goneAfterTheHold();
  }

  @Test
  void soDoesAServerThatWasTriedOnlySinceThePeerFellSilent() {
    silentBut(Map.of(DB1, Answer.WRITABLE));
    neverGone("answers");
    sees.put(DB1, Answer.SILENT);
    goneAfterTheHold();
  }

  @Test
  void silenceOfWhatNeverAnsweredProvesNothing() {
    heardLast(EDGE, MPP, VIP);
    allSilent();
    neverGone("independent paths did not answer");
  }

  @Test
  void whatAnsweredBeforeARestartCounts() {
    PeerEvidence second = new PeerEvidence(ALL, Set.of(PeerEvidence.key(PATH)), 5);
    allSilent();
    for (long t = 1; t <= 1 + HOLD; t++) {
      assertFalse(second.looked(t, sees, false));
    }
    assertTrue(second.judge(S, 0, HOLD, 1 + HOLD).gone());
  }

  @Test
  void fencedFromHereForLongEnoughIsGoneThoughItsEdgeAnswers() {
    heardLast(EDGE, MPP, VIP);
    sees.putAll(Map.of(EDGE, Answer.ANSWERED, MPP, Answer.REFUSED, VIP, Answer.ANSWERED));
    sees.putAll(Map.of(DB1, Answer.FENCED, DB2, Answer.REFUSED));
    assertFalse(after(100).gone(), "a firewall may refuse for a server that takes writes");
    sees.put(DB2, Answer.FENCED);
    goneAfterTheHold();
  }

  @Test
  void oneServerThatIsNotFencedIsEnoughToHold() {
    heardLast(EDGE, MPP, VIP);
    sees.putAll(Map.of(EDGE, Answer.ANSWERED, DB1, Answer.FENCED, DB2, Answer.SILENT));
    assertFalse(after(100).gone());
    sees.put(DB2, Answer.ANSWERED);
    assertFalse(after(100).gone());
  }

  @Test
  void aWritableServerIsASignOfLife() {
    silentBut(Map.of(DB1, Answer.FENCED, DB2, Answer.WRITABLE));
    neverGone("MPP is alive there");
  }

  @Test
  void serversOfAnotherServiceAreNoEvidence() {
    heardLast(EDGE, MPP, VIP);
    sees.putAll(Map.of(EDGE, Answer.ANSWERED, OTHER, Answer.FENCED));
    assertFalse(after(100).gone());
    assertTrue(evidence.judge(T, 10, HOLD, now).gone(), "of its own they are");
  }

  @Test
  void anOldLookProvesNothing() {
    silentBut(Map.of());
    goneAfterTheHold();
    assertFalse(evidence.judge(S, 10, HOLD, now + 6).gone());
  }

  @Test
  void aPauseBetweenLooksBeginsTheWaitAnew() {
    silentBut(Map.of());
    goneAfterTheHold();
    now += 20;
    goneAfterTheHold();
  }

  @Test
  void looksOfBeforeTheSilenceProveNothing() {
    allSilent();
    now = 9;
    look(false);
    String said = evidence.judge(S, 10, HOLD, 11).sentence();
    assertEquals("its addresses were not tried since it fell silent", said);
  }

  @Test
  void silenceProvesNothingWithoutAnIndependentPath() {
    PeerEvidence withoutPath =
        new PeerEvidence(
            List.of(EDGE, MPP, VIP), Set.of(PeerEvidence.key(EDGE), PeerEvidence.key(VIP)), 5);
    allSilent();
    for (long second = 1; second <= 100; second++) {
      assertFalse(withoutPath.looked(second, sees, false));
    }
    PeerEvidence.Verdict verdict = withoutPath.judge(S, 0, HOLD, 100);
    assertFalse(verdict.gone());
    assertContains(verdict.sentence(), "no independent path to it is configured");
  }

  @Test
  void answerOnIndependentPathPreventsTakeover() {
    silentBut(Map.of(PATH, Answer.ANSWERED));
    neverGone("its independent path 198.51.100.1 answers");
  }

  @Test
  void pathThatBrokeWhilePeerWasUpProvesNothingUntilItAnswersAgain() {
    silentBut(Map.of());
    for (int probe = 0; probe < 4; probe++) {
      assertFalse(evidence.areIndependentPathsDown());
      look(true);
    }
    assertTrue(evidence.areIndependentPathsDown());
    neverGone("independent paths did not answer");

    sees.put(PATH, Answer.ANSWERED);
    look(true);
    assertFalse(evidence.areIndependentPathsDown());
    allSilent();
    goneAfterTheHold();
  }
}
