package dev.mpp.node.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DeadManStatus;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.SemiSyncStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerFactsBuilder;
import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests the choice between the contacted site A and another site B. */
final class TakeoverTargetTest {
  private static final SiteId A = new SiteId("a");
  private static final SiteId B = new SiteId("b");

  @Test
  void countsTransactionsThatAreReceivedButNotApplied() {
    assertEquals(
        B, choose(replica("0-1-8"), replica("0-1-9").withExecuted(GtidSet.parse("0-1-5"))));
  }

  @Test
  void staysAtContactedSiteUnlessAnotherHasMore() {
    assertEquals(A, choose(replica("0-1-8"), replica("0-1-8")));
    assertEquals(A, choose(replica("0-1-8"), replica("0-1-7")));
    assertEquals(A, choose(replica("0-1-8"), replica("0-1-7,5-2-1")));
  }

  @Test
  void avoidsServerThatFiltersRows() {
    var filtered =
        ReplicationIntegrity.INTACT.withRisks(Map.of(ConsistencyRisk.FILTERING_CHANGES, "db"));
    assertEquals(A, choose(replica("0-1-8"), replica("0-1-9").withIntegrity(filtered)));
  }

  private static ServerFacts replica(String position) {
    var replication =
        ReplicationStatusBuilder.builder()
            .source("10.3.0.1:3306")
            .ioThreadStarted(true)
            .ioThreadConnected(false)
            .applierRunning(true)
            .error("")
            .lagSeconds(OptionalLong.empty())
            .received(GtidSet.parse(position));
    return ServerFactsBuilder.builder()
        .version("11.4.5-MariaDB-log")
        .access(ServerFacts.WriteAccess.ofReadOnly(true))
        .executed(GtidSet.parse(position))
        .semiSync(SemiSyncStatus.OFF)
        .deadMan(DeadManStatus.of(true))
        .replication(Optional.of(replication.build()))
        .build();
  }

  private static SiteId choose(ServerFacts local, ServerFacts remote) {
    return TakeoverTarget.findMostAdvanced(
            List.of(
                new TakeoverTarget(A, new ServerAddress("10.1.0.1", 3306), local, false),
                new TakeoverTarget(B, new ServerAddress("10.2.0.1", 3306), remote, false)))
        .orElseThrow()
        .site();
  }
}
