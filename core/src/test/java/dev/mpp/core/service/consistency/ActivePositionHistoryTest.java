package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ActivePositionHistoryTest extends ServiceContextFixture {
  private final ActivePositionHistory history = new ActivePositionHistory();

  private void appendAt(int second, FactsBuilder facts) {
    nowNanos = second * SECOND;
    history.append(observation(FIRST_SERVER, facts), nowNanos, false);
  }

  private DataAtRisk riskOf(String executed, String received) {
    return history.dataAtRisk(
        history.newest(), nowNanos, GtidSet.parse(executed), Optional.of(GtidSet.parse(received)));
  }

  @Test
  void lossWindowStartsAtNewestPositionThatCandidateHasReceived() {
    appendAt(1, writable("0-1-10"));
    appendAt(2, writable("0-1-20"));
    appendAt(5, writable("0-1-27"));
    DataAtRisk risk = riskOf("0-1-10", "0-1-22");
    assertEquals(5, risk.missing().count());
    assertEquals(3 * SECOND, risk.windowNanos());
    assertEquals(DataAtRisk.UNKNOWN, riskOf("0-1-9", "0-1-9").windowNanos());
  }

  /** The last view of a writable server may arrive after its site has released the lease. */
  @Test
  void onlyFencedPositionProvesZeroLoss() {
    appendAt(1, writable("0-1-5"));
    assertFalse(riskOf("0-1-5", "0-1-5").isLossless());
    history.append(observation(FIRST_SERVER, stopped("0-1-5")), nowNanos, true);
    assertTrue(riskOf("0-1-5", "0-1-5").isLossless());
  }

  @Test
  void anotherServerRestartsHistory() {
    appendAt(1, writable("0-1-10"));
    nowNanos += SECOND;
    history.append(observation(SECOND_SERVER, writable("0-1-11")), nowNanos, false);
    assertEquals(Optional.empty(), history.newestReceivedBy(SECOND));
  }

  @Test
  void dropsOldestPositionWhenFull() {
    for (int second = 1; second <= 601; second++) {
      appendAt(second, writable("0-1-" + second));
    }
    assertFalse(history.newestReceivedBy(SECOND).isPresent());
    assertTrue(history.newestReceivedBy(2 * SECOND).isPresent());
  }

  @Test
  void positionIsDurableAfter35SecondsUntilBinlogIsReset() {
    appendAt(1, writable("0-1-10"));
    appendAt(35, writable("0-1-10"));
    assertNull(history.newestDurablePosition());
    appendAt(36, writable("0-1-10"));
    assertEquals(history.newest(), history.newestDurablePosition());
    appendAt(37, writable("0-1-1"));
    assertNull(history.newestDurablePosition());
  }
}
