package dev.mpp.core.service.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitAudit.Protection;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence.Basis;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.ServerAddress;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision table for a server at 0-1-9 whose successor has 0-1-5. */
final class LossReporterTest {
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # basis,        audit,      unprotected, fenced at, verdict
          IN_SYNC,        VERIFIED,   0-1-2,       0-1-9,     UNACKNOWLEDGED
          IN_SYNC,        UNVERIFIED, 0-1-2,       0-1-9,     UNVERIFIED
          IN_SYNC,        ,           0-1-2,       0-1-9,     UNVERIFIED
          IN_SYNC,        BROKEN,     0-1-2,       0-1-9,     UNPROTECTED
          IN_SYNC,        UNVERIFIED, 0-1-6,       0-1-9,     UNPROTECTED
          IN_SYNC,        VERIFIED,   0-1-2,       0-1-8,     UNKNOWN
          IN_SYNC,        UNVERIFIED, 0-1-2,       0-1-8,     UNKNOWN
          FINAL_POSITION, UNVERIFIED, 0-1-2,       0-1-9,     UNKNOWN
          NOT_IN_SYNC,    VERIFIED,   0-1-2,       0-1-9,     UNPROTECTED
          ,               VERIFIED,   0-1-2,       0-1-9,     UNKNOWN
          """)
  void reachesVerdict(
      @Nullable Basis basis,
      @Nullable Protection protection,
      String unprotected,
      String fencedAt,
      LossReport.Verdict expected) {
    var open =
        new CommitAudit(
            ServerAddress.parse("db1:3306"),
            GtidSet.parse(unprotected),
            0,
            Protection.VERIFIED,
            Optional.empty());
    CommitAudit audit =
        protection == null ? null : open.conclude(GtidSet.parse(fencedAt), protection);
    assertEquals(
        expected,
        LossReporter.verdict(basis, audit, GtidSet.parse("0-1-9"), GtidSet.parse("0-1-5")));
  }
}
