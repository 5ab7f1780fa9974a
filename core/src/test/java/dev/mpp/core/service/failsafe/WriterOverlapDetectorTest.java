package dev.mpp.core.service.failsafe;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.FIRST_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.SECOND_SERVER;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.fixture.FactsBuilder;
import dev.mpp.core.lease.FailsafeGrant;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.FailsafeStatus;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.service.network.SplitBrainTracker;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what a site concludes from the lease entries that reach it after a partition. */
final class WriterOverlapDetectorTest extends ServiceContextFixture {
  private final SplitBrainTracker splitBrain = new SplitBrainTracker(context.persistentStates());
  private final WriterOverlapDetector detector = new WriterOverlapDetector(context, splitBrain);

  @BeforeEach
  void writeOnPermit() {
    confirmActive(FIRST_SERVER);
    var facts = FactsBuilder.writable().build().withFailsafe(new FailsafeStatus(true, true, 0));
    server(FIRST_SERVER).recordSuccessfulPoll(facts, nowNanos, SiteView.ViewId.NONE, nowNanos, 0);
    apply(
        entry ->
            entry
                .inSyncSites(Set.of(A))
                .failsafe(Optional.of(new FailsafeGrant(FIRST_SERVER, SECOND_SERVER))));
  }

  @Test
  void reportsSuccessorWhoseRenewalsArriveInBacklog() {
    applyClaimAndConfirmation();
    assertFalse(isReported());
    apply(entry -> entry.renewalCount(10));
    assertTrue(isReported());
  }

  @Test
  void reportsSuccessorThatArrivesInSnapshot() {
    apply(entry -> entry.epoch(2).holder(B, "b1").renewalCount(10_000));
    assertTrue(isReported());
  }

  @Test
  void ignoresSuccessorThatWasPromotedAfterWritesEnded() {
    applyClaimAndConfirmation();
    for (int i = 0; i < 100; i++) {
      nowNanos += context.topology().config().timing().renewIntervalNanos();
      apply(entry -> entry.renewalCount(context.lease().entry().renewalCount() + 1));
    }
    assertFalse(isReported());
  }

  @Test
  void ignoresSnapshotLongAfterWritesEnded() {
    nowNanos += 60 * SECOND;
    apply(entry -> entry.epoch(2).holder(B, "b1").renewalCount(10_000));
    assertFalse(isReported());
  }

  private void applyClaimAndConfirmation() {
    apply(entry -> entry.epoch(2).holder(B, "b1").serving(false));
    apply(entry -> entry.serving(true));
  }

  private void apply(UnaryOperator<LeaseEntry.Builder> change) {
    changeLease(change);
    detector.update(step());
  }

  private boolean isReported() {
    return splitBrain.alert(context.topology().localSite(), context.localPool().pool()).isPresent();
  }
}
