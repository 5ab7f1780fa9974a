package dev.mpp.core.service.consistency;

import static dev.mpp.core.fixture.ControllerFixture.A;
import static dev.mpp.core.fixture.ControllerFixture.B;
import static dev.mpp.core.fixture.ControllerFixture.REMOTE_SERVER;
import static dev.mpp.core.fixture.ControllerFixture.TIMING;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.state.ServiceContextFixture;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class WritablePeriodTrackerTest extends ServiceContextFixture {
  private final WritablePeriodTracker period = new WritablePeriodTracker(context.lease());
  private final ActivePosition position =
      new ActivePosition(
          B, REMOTE_SERVER, GtidSet.parse("0-1-10"), SECOND, SECOND, 0, false, SECOND);

  WritablePeriodTrackerTest() {
    confirmActive(REMOTE_SERVER);
    period.update(step());
  }

  private void changeLeaseAt(int second, UnaryOperator<LeaseEntry.Builder> change) {
    nowNanos = second * SECOND;
    changeLease(change);
    period.update(step());
  }

  @Test
  void writesEndWhenLeaseIsReleased() {
    assertTrue(period.mayStillBeWritable());
    changeLeaseAt(2, LeaseEntry.Builder::vacant);
    assertFalse(period.mayStillBeWritable());
    assertEquals(2 * SECOND, period.writesEndedAtNanos(position, false, 60 * SECOND));
  }

  @Test
  void writesEndWhenLeaseExpiresUnlessPeerMayHaveServedAlone() {
    nowNanos = 60 * SECOND;
    period.update(step());
    assertEquals(
        SECOND + TIMING.claimWaitNanos(), period.writesEndedAtNanos(position, false, nowNanos));
    assertEquals(nowNanos, period.writesEndedAtNanos(position, true, nowNanos));
  }

  /** An isolated site applies the renewal only after that period of the lease has also expired. */
  @Test
  void writesEndLaterIfRenewalIsAppliedLate() {
    nowNanos = 20 * SECOND;
    period.update(step());
    nowNanos = 30 * SECOND;
    changeLease(UnaryOperator.identity());

    nowNanos = 60 * SECOND;
    period.update(step());

    assertEquals(
        30 * SECOND + TIMING.claimWaitNanos(),
        period.writesEndedAtNanos(position, false, nowNanos));
  }

  @Test
  void claimOfAnotherSiteCannotPromoteFormerActiveServer() {
    changeLeaseAt(2, entry -> entry.vacant().epoch(2).holder(A, "a1"));
    assertFalse(period.mayHaveBeenPromotedSince(position, step()));
  }

  @Test
  void skippedEpochMayHidePromotion() {
    changeLeaseAt(2, entry -> entry.vacant().epoch(3).holder(A, "a1"));
    assertTrue(period.mayHaveBeenPromotedSince(position, step()));
  }

  @Test
  void remembersUnconfirmedPromotionOfLastActiveSite() {
    assertFalse(period.wasPromotingAgainSince(position));
    changeLeaseAt(2, entry -> entry.epoch(2).serving(false));
    changeLeaseAt(3, LeaseEntry.Builder::vacant);
    assertTrue(period.wasPromotingAgainSince(position));
  }
}
