package dev.mpp.core.service.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitAudit.Protection;
import dev.mpp.core.model.ErrantInspection;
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
          # basis,        audit,      unprotected, fenced at, inspection, last commit, verdict
          IN_SYNC,        VERIFIED,   0-1-2, 0-1-9, ,                    ,      UNACKNOWLEDGED
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-9, ,                    ,      UNCHECKED
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-9, NO_EVIDENCE,         0-1-9, UNVERIFIED
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-9, UNREADABLE,          0-1-9, UNREADABLE
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-9, SHUTDOWN,            0-1-9, SHUTDOWN
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-9, SURVIVED_CRASH,      0-1-9, SURVIVED_CRASH
          IN_SYNC,        VERIFIED,   0-1-2, 0-1-9, SURVIVED_CRASH,      0-1-9, UNACKNOWLEDGED
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-9, WROTE_AFTER_RESTART, 0-1-9, UNKNOWN
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-6, STRAY_WRITES,        '',    STRAY_WRITES
          IN_SYNC,        BROKEN,     0-1-2, 0-1-9, NO_EVIDENCE,         0-1-9, UNPROTECTED
          IN_SYNC,        UNVERIFIED, 0-1-6, 0-1-9, NO_EVIDENCE,         0-1-9, UNPROTECTED
          IN_SYNC,        VERIFIED,   0-1-2, 0-1-8, ,                    ,      UNCHECKED
          IN_SYNC,        VERIFIED,   0-1-2, 0-1-8, NO_EVIDENCE,         0-1-9, UNKNOWN
          IN_SYNC,        VERIFIED,   0-1-2, 0-1-8, SURVIVED_CRASH,      0-1-8, UNACKNOWLEDGED
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-8, NO_EVIDENCE,         0-1-9, UNKNOWN
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-2, NO_EVIDENCE,         0-1-9, UNKNOWN
          IN_SYNC,        UNVERIFIED, 0-1-2, 0-1-2, NO_EVIDENCE,         '',    UNVERIFIED
          FINAL_POSITION, UNVERIFIED, 0-1-2, 0-1-9, NO_EVIDENCE,         0-1-9, UNKNOWN
          FINAL_POSITION, UNVERIFIED, 0-1-2, 0-1-9, NO_EVIDENCE,         '',    UNVERIFIED
          NOT_IN_SYNC,    VERIFIED,   0-1-2, 0-1-9, STRAY_WRITES,        '',    UNPROTECTED
          ,               VERIFIED,   0-1-2, 0-1-9, NO_EVIDENCE,         0-1-9, UNKNOWN
          """)
  void reachesVerdict(
      @Nullable Basis basis,
      Protection protection,
      String unprotected,
      String fencedAt,
      ErrantInspection.@Nullable Finding finding,
      String lastCommit,
      LossReport.Verdict expected) {
    var open =
        new CommitAudit(
            ServerAddress.parse("db1:3306"),
            GtidSet.parse(unprotected),
            0,
            Protection.VERIFIED,
            Optional.empty());
    CommitAudit audit = open.conclude(GtidSet.parse(fencedAt), protection);
    GtidSet position = GtidSet.parse("0-1-9");
    ErrantInspection inspection =
        finding == null
            ? null
            : new ErrantInspection(open.server(), position, GtidSet.parse(lastCommit), finding);
    assertEquals(
        expected, LossReporter.verdict(basis, audit, inspection, position, GtidSet.parse("0-1-5")));
  }
}
