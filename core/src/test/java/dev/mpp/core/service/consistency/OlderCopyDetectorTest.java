package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class OlderCopyDetectorTest extends ServiceContextFixture {
  private final ActivePositionHistory history = new ActivePositionHistory();
  private final OlderCopyDetector olderCopies =
      new OlderCopyDetector(context.persistentStates(), history);

  private void appendAt(int second, FactsBuilder facts) {
    nowNanos = second * SECOND;
    history.append(observation(FIRST_SERVER, facts), nowNanos, false);
  }

  private long lostCount(OlderCopyDetector detector, String executed) {
    detector.clearFinding();
    boolean found =
        detector.checkServer(observation(FIRST_SERVER, stopped(executed)), true, step());
    long count = detector.lostTransactionCount(FIRST_SERVER);
    assertEquals(count > 0, found);
    return count;
  }

  @Test
  void reportsRecentTransactionsOnlyIfCrashCannotLoseSoMany() {
    appendAt(1, writable("0-1-5000"));
    assertEquals(0, lostCount(olderCopies, "0-1-4000"));
    assertEquals(1001, lostCount(olderCopies, "0-1-3999"));
    assertEquals(0, olderCopies.lostTransactionCount(SECOND_SERVER));
    assertEquals(Set.of(), storedRisks(FIRST_SERVER));
  }

  @Test
  void storesLossOfDurablePositionUntilServerHasCaughtUp() {
    appendAt(1, writable("0-1-10"));
    appendAt(40, writable("0-1-10"));
    assertEquals(1, lostCount(olderCopies, "0-1-9"));
    assertEquals(Set.of(ConsistencyRisk.OLDER_COPY), storedRisks(FIRST_SERVER));
    assertEquals(0, lostCount(olderCopies, "0-1-10"));
    assertEquals(Set.of(), storedRisks(FIRST_SERVER));
  }

  @Test
  void comparesWithStoredDurablePositionAfterRestart() {
    appendAt(1, writable("0-1-10"));
    appendAt(40, writable("0-1-20"));
    olderCopies.saveActivePosition(FIRST_SERVER, step());
    var restarted = new OlderCopyDetector(context.persistentStates(), new ActivePositionHistory());
    assertEquals(2, lostCount(restarted, "0-1-8"));
  }
}
