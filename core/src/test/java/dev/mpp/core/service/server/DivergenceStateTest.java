package dev.mpp.core.service.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.WriteLoss;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the diagnosis of a diverged server. */
final class DivergenceStateTest {
  private final DivergenceState divergence = new DivergenceState();

  @Test
  void namesErrantTransactionsUntilComparisonFindsNone() {
    Transactions errant = GtidSet.parse("0-1-12").transactionsMissingFrom(GtidSet.parse("0-1-10"));
    divergence.recordComparison(new WriteLoss.Known(errant));
    divergence.clearSourceErrors();
    assertEquals(
        Optional.of(HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail(errant.gtids())),
        divergence.errantCause());
    divergence.recordComparison(new WriteLoss.None());
    assertEquals(Optional.empty(), divergence.errantCause());
  }

  @Test
  void requiresRejoinWhenSourceRejectsPosition() {
    divergence.recordDivergenceError("unknown GTID");
    divergence.markErrant();
    assertEquals(
        Optional.of(HealthCause.Kind.REJOIN_REQUIRED.withDetail("unknown GTID")),
        divergence.errantCause());
  }
}
