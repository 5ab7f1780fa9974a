package dev.mpp.core.service.consistency;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.GtidGap;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.MariaDbGtidSet.Range;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.consistency.GtidReuseRule.Replica;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The decision table for a server with the ID 1 that restarted at 0-1-10 and 7-2-5. */
final class GtidReuseRuleTest {
  private static final RestartPosition RESTART =
      new RestartPosition(1, (MariaDbGtidSet) GtidSet.parse("0-1-10,7-2-5"));
  private static final ServerAddress FIRST = ServerAddress.parse("db2:3306");
  private static final ServerAddress SECOND = ServerAddress.parse("db3:3306");
  private static final ServerAddress THIRD = ServerAddress.parse("db4:3306");

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # server                  | replica                | affected
          0-1-10                    | 0-1-12                 | false
          0-1-10                    |                        | false
          0-1-10,1700000001-1-4     | 0-1-12,1700000001-1-4  | false
          0-1-10,1900000001-1-4     |                        | false
          0-1-10,7-2-9              | 0-1-10,7-2-9           | false
          0-1-12                    | 0-1-9                  | false
          0-1-12                    | 0-1-10,1700000001-1-99 | false
          0-1-12                    | 0-1-11                 | true
          0-1-12                    | 0-1-12                 | true
          0-1-12                    | 0-1-13                 | true
          0-1-12                    |                        | true
          0-1-10,7-1-6              | 0-1-12,7-2-5           | false
          0-1-10,7-1-6              | 0-1-10,7-1-6           | true
          0-1-10,8-1-1              | 0-1-10,8-1-1           | true
          """)
  void findsAffectedReplica(String server, @Nullable String replica, boolean affected) {
    var position = Optional.ofNullable(replica).map(GtidSet::parse);
    assertEquals(
        affected ? Set.of(FIRST) : Set.of(),
        GtidReuseRule.findAffected(
            RESTART.findWrites(GtidSet.parse(server)),
            List.of(new Replica(FIRST, position, Set.of()))));
  }

  @ParameterizedTest
  @CsvSource({"0-1-10, false", "0-1-11, true"})
  void replicaSharesVerdictOfItsRelays(String relayPosition, boolean affected) {
    Optional<GtidSet> below = Optional.of(GtidSet.parse("0-1-10"));
    List<Replica> chain =
        List.of(
            new Replica(THIRD, below, Set.of(SECOND)),
            new Replica(SECOND, below, Set.of(FIRST)),
            new Replica(FIRST, Optional.of(GtidSet.parse(relayPosition)), Set.of()));
    assertEquals(
        affected ? Set.of(FIRST, SECOND, THIRD) : Set.of(),
        GtidReuseRule.findAffected(RESTART.findWrites(GtidSet.parse("0-1-11")), chain));
  }

  @Test
  void findsWritesInGapOfPromotion() {
    assertEquals(Optional.empty(), findWritesBefore("7-6>2-5"));
    assertEquals(Optional.of(List.of()), findWritesBefore("0-1000011>1-10"));
    assertEquals(
        Optional.of(List.of(new Range(new MariaDbGtidSet.Stream(0, 1), 11, 12))),
        findWritesBefore("0-1000013>1-12"));
  }

  private static Optional<List<Range>> findWritesBefore(String gap) {
    var executed = (MariaDbGtidSet) GtidSet.parse("0-1-1000020,7-2-5");
    return RESTART.findWritesBeforePromotion(executed.withGaps(List.of(GtidGap.parse(gap))));
  }
}
