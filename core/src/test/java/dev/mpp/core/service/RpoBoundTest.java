package dev.mpp.core.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.service.server.ActivePosition;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.DataAtRisk.Basis;
import dev.mpp.core.settings.RpoBound;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests whether an estimated data loss is within an RPO bound. */
final class RpoBoundTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final long STALE_NANOS = 12 * SECOND_NANOS;
  private static final RpoBound SECONDS =
      new RpoBound(OptionalLong.of(8 * SECOND_NANOS), OptionalLong.empty());
  private static final RpoBound COUNT = new RpoBound(OptionalLong.empty(), OptionalLong.of(100));
  private static final RpoBound BOTH =
      new RpoBound(OptionalLong.of(8 * SECOND_NANOS), OptionalLong.of(100));

  private static DataAtRisk observedRisk(int missing, long windowNanos, long ageNanos) {
    ActivePosition last =
        new ActivePosition(
            new SiteId("site1"),
            ServerAddress.parse("10.0.0.1:3306"),
            GtidSet.parse("0-1-500"),
            0,
            0,
            0,
            false,
            0);
    Transactions set =
        missing == 0
            ? Transactions.NONE
            : new Transactions("0-1-%d..500".formatted(501 - missing), missing);
    return new DataAtRisk(Basis.OBSERVED, Optional.of(last), set, windowNanos, ageNanos, "");
  }

  private static String classify(RpoBound bound, DataAtRisk risk) {
    return risk.findBoundViolation(bound, STALE_NANOS).isEmpty() ? "within" : "beyond";
  }

  @Test
  void timeBoundLimitsLossWindow() {
    assertEquals("within", classify(SECONDS, observedRisk(5000, 8 * SECOND_NANOS, SECOND_NANOS)));
    assertEquals(
        "beyond",
        classify(SECONDS, observedRisk(0, 8 * SECOND_NANOS + 1, 8 * SECOND_NANOS + 1)),
        "the observation is too old");
    assertEquals("beyond", classify(SECONDS, observedRisk(3, DataAtRisk.UNKNOWN, SECOND_NANOS)));
  }

  @Test
  void transactionBoundLimitsMissingCount() {
    assertEquals("within", classify(COUNT, observedRisk(100, 60 * SECOND_NANOS, SECOND_NANOS)));
    assertEquals("beyond", classify(COUNT, observedRisk(101, SECOND_NANOS, SECOND_NANOS)));
    assertEquals(
        "beyond",
        classify(COUNT, observedRisk(0, 60 * SECOND_NANOS, STALE_NANOS + 1)),
        "it was out of sight");
  }

  @Test
  void combinedBoundRequiresBothLimits() {
    assertEquals("within", classify(BOTH, observedRisk(100, 8 * SECOND_NANOS, SECOND_NANOS)));
    assertEquals("beyond", classify(BOTH, observedRisk(101, SECOND_NANOS, SECOND_NANOS)));
    assertEquals("beyond", classify(BOTH, observedRisk(1, 9 * SECOND_NANOS, SECOND_NANOS)));
  }

  @Test
  void acceptsZeroLossAndRejectsUnknownLoss() {
    for (RpoBound bound : new RpoBound[] {SECONDS, COUNT, BOTH}) {
      assertEquals(
          "within", classify(bound, DataAtRisk.withoutObservation(Basis.FIRST_ACTIVE, "")));
      assertEquals("within", classify(bound, DataAtRisk.withoutObservation(Basis.SAME_SERVER, "")));
      assertEquals("within", classify(bound, DataAtRisk.handedOver(GtidSet.parse("0-1-5"))));
      assertEquals("within", classify(bound, observedRisk(0, 0, 0)));
      assertEquals(
          "beyond", classify(bound, DataAtRisk.withoutObservation(Basis.NOT_OBSERVED, "site1")));
    }
  }

  @Test
  void reasonIncludesBoundLossAndGtids() {
    String reason =
        observedRisk(120, 3 * SECOND_NANOS, SECOND_NANOS)
            .findBoundViolation(BOTH, STALE_NANOS)
            .orElseThrow();
    assertTrue(
        reason.startsWith(
            "the possible data loss exceeds the RPO bound of {seconds: 8, transactions:"
                + " 100} (120 transactions seen, committed within 3.0 s): 0-1-381..500"),
        reason);
    assertThrows(
        IllegalArgumentException.class,
        () -> new RpoBound(OptionalLong.empty(), OptionalLong.empty()));
  }
}
