package dev.mpp.core.model;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the on-disk format of a server's persistent state. */
final class PersistentServerStateTest {
  @Test
  void roundTripsThroughText() {
    GtidSet gaps =
        ((MariaDbGtidSet) GtidSet.parse("0-1-1000200,0-2-7"))
            .withGaps(List.of(GtidGap.parse("0-1000101>1-99,2-7"), GtidGap.parse("0-9>1-3")));
    for (PersistentServerState state :
        List.of(
            PersistentServerState.EMPTY,
            PersistentServerState.EMPTY.withLastActivePosition(
                Optional.of(gaps), true, 1_700_000_000_000L),
            PersistentServerState.EMPTY.withLastActivePosition(
                Optional.of(GtidSet.parse("")), false, 5),
            new PersistentServerState(
                Map.of(
                    ConsistencyRisk.SKIPPED_CHANGES,
                    "replicate_do_db=a, b; before: x",
                    ConsistencyRisk.GTID_REUSE,
                    "the binary log of ACTIVE 10.0.0.1:3306 was reset"),
                "3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5",
                List.of(ServerAddress.parse("db2:3306"), ServerAddress.parse("[::1]:3307")),
                Optional.of(GtidSet.parse("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-900")),
                true,
                7,
                true,
                Optional.of("from 12:00:00 to 12:00:09"),
                lossEvidence()))) {
      assertEquals(state, PersistentServerState.parse(state.serialize()), state.serialize());
    }
  }

  /** A risk recorded by a newer version must still count as a risk. */
  @Test
  void parsesUnknownRiskAsOther() {
    assertEquals(
        Map.of(ConsistencyRisk.OTHER, "seven"),
        PersistentServerState.parse("MADE_OF_GLASS seven").risks());
  }

  private static LossEvidence lossEvidence() {
    ServerAddress server = ServerAddress.parse("[::1]:3306");
    var open =
        new CommitAudit(
            server, GtidSet.parse(""), 3, CommitAudit.Protection.VERIFIED, Optional.empty());
    return new LossEvidence(
        List.of(
            open, open.conclude(GtidSet.parse("0-1-9,0-2-4"), CommitAudit.Protection.UNVERIFIED)),
        List.of(
            new LossEvidence.Replacement(
                ServerAddress.parse("db2:3306"), server, LossEvidence.Basis.IN_SYNC)),
        List.of(),
        List.of(
            new LossEvidence.UnverifiedRevert(
                server, new Transactions("0-1-5..9", 5), "/my data/errant.sql")));
  }
}
