package dev.mpp.core.service.lifecycle;

import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.THIRD_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.mpp.core.fixture.ControllerFixture;
import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.service.consistency.ActivePositionHistory;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.consistency.InSyncSetState;
import dev.mpp.core.service.consistency.OlderCopyDetector;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.promotion.PromotionState;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.singlesite.SingleSiteWriterSearch;
import dev.mpp.core.service.state.ServiceContextFixture;
import dev.mpp.core.service.writability.WritabilityEvidence.Permit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the removal of a server whose fence is unverified after the dead-man timeout. */
final class PoolReloadValidatorTest extends ServiceContextFixture {
  private final PoolReloadValidator validator = createValidator();

  private PoolReloadValidator createValidator() {
    var promotions = new PromotionState();
    var olderCopies =
        new OlderCopyDetector(context.persistentStates(), new ActivePositionHistory());
    var selector =
        new SemiSyncReplicaSelector(
            context,
            new ConsistencyRiskTracker(context, new InSyncSetState(context.lease()), olderCopies));
    return new PoolReloadValidator(
        context,
        promotions,
        new SingleSiteContinuity(
            context,
            promotions,
            selector,
            new StrictSemiSync(context, olderCopies),
            new ReplicationReconciler(context, promotions, selector)),
        new WriterDiscovery(context, new SingleSiteWriterSearch(context, Set.of())));
  }

  @BeforeEach
  void letFenceTimeOut() {
    confirmActive(SECOND_SERVER);
    poll(FIRST_SERVER, FactsBuilder.replica("0-1-1")).fence.request("test", step());
    nowNanos += 60 * SECOND;
    assertEquals(List.of(), findObstaclesToRemoval());
  }

  @Test
  void refusesServerThatDeniesAccessWhileWritable() {
    server(FIRST_SERVER).recordFailedPoll(PollFailure.MISSING_PRIVILEGES, nowNanos, 0);
    assertFalse(findObstaclesToRemoval().isEmpty());
  }

  @Test
  void refusesServerThatMayHavePermit() {
    server(FIRST_SERVER).deadMan.recordPermit(Optional.of(new Permit.ReplicaReceiving()));
    assertFalse(findObstaclesToRemoval().isEmpty());
  }

  private List<OperatorResult> findObstaclesToRemoval() {
    PoolConfig remaining = ControllerFixture.pool(SECOND_SERVER, THIRD_SERVER);
    return validator.findObstacles(Optional.of(remaining), nowNanos);
  }
}
