package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.FactsBuilder.replica;
import static dev.mpp.core.fixture.FactsBuilder.stopped;
import static dev.mpp.core.fixture.FactsBuilder.writable;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.service.network.PairPeerTracker;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.ServiceContextFixture;
import org.junit.jupiter.api.Test;

final class DataAtRiskEstimatorTest extends ServiceContextFixture {
  private final ActivePositionHistory history = new ActivePositionHistory();
  private final OlderCopyDetector olderCopies =
      new OlderCopyDetector(context.persistentStates(), history);
  private final WritablePeriodTracker period = new WritablePeriodTracker(context.lease());
  private final DataAtRiskEstimator estimator =
      new DataAtRiskEstimator(
          context,
          new PairPeerTracker(context, new SplitBrainTracker(context.persistentStates())),
          new InitialActiveElection(context),
          history,
          period,
          olderCopies);

  private void appendAt(int second, FactsBuilder facts) {
    nowNanos = second * SECOND;
    history.append(observation(FIRST_SERVER, facts), nowNanos, false);
  }

  @Test
  void lossIsUnknownIfFormerActiveSiteWasNotObserved() {
    appendAt(1, writable());
    confirmActive(REMOTE_SERVER);
    assertEquals(
        DataAtRisk.Basis.NOT_OBSERVED,
        estimator.dataAtRisk(poll(FIRST_SERVER, replica()), nowNanos).kind());
  }

  @Test
  void lastActiveServerLosesNothingOnlyIfItKeptItsPosition() {
    confirmActive(FIRST_SERVER);
    appendAt(1, writable("0-1-10"));
    assertTrue(estimator.dataAtRisk(poll(FIRST_SERVER, stopped("0-1-10")), nowNanos).isLossless());
    assertEquals(
        2, estimator.dataAtRisk(poll(FIRST_SERVER, stopped("0-1-8")), nowNanos).missing().count());
  }

  @Test
  void countsCommitsAfterCandidatesPollOnlyOnceWritesHaveStopped() {
    confirmActive(FIRST_SERVER);
    appendAt(1, writable("0-1-10"));
    LocalServerState candidate = poll(SECOND_SERVER, replica("0-1-10"));
    appendAt(2, writable("0-1-15"));
    assertEquals(0, estimator.dataAtRisk(candidate, nowNanos).missing().count());
    changeLease(LeaseEntry.Builder::vacant);
    period.update(step());
    assertEquals(5, estimator.dataAtRisk(candidate, nowNanos).missing().count());
  }
}
