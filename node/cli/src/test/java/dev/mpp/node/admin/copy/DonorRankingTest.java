package dev.mpp.node.admin.copy;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.ReplicationStatusBuilder;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class DonorRankingTest {
  private static final ServerAddress ACTIVE = ServerAddress.parse("active:3306");

  @Test
  void prefersHealthyStandbyWithoutAcksAtTheSameSite() {
    ServerView acking = standby("acking", true);
    ServerView remote = standby("remote", false);
    ServerView local = standby("local", false);
    ServerView failed = standby("failed", false).withState(ServerState.FAILED_ONLINE);
    assertEquals(
        List.of(local.address(), remote.address(), acking.address()),
        DonorRanking.rankStandbys(
            List.of(failed, acking, remote, local),
            List.of(failed.address(), acking.address(), local.address())));
  }

  @Test
  void describesWhetherFailoverRemainsPossible() {
    ServerView acking = standby("acking", true);
    assertContains(
        DonorRanking.describeEffects(List.of(acking), acking.address(), ACTIVE, true).toString(),
        "the donor is the semi-sync replica",
        "failover candidates during the copy: acking:3306");
    assertContains(
        DonorRanking.describeEffects(List.of(), ACTIVE, ACTIVE, true).toString(),
        "NO FAILOVER",
        "WRITES ARE SUSPENDED");
  }

  @Test
  void recognizesTheOnlySemiSyncReplica() {
    ServerView acking = standby("acking", true);
    assertTrue(DonorRanking.isOnlySemiSyncReplica(acking, List.of()));
    assertFalse(DonorRanking.isOnlySemiSyncReplica(acking, List.of(standby("spare", false))));
    assertFalse(DonorRanking.isOnlySemiSyncReplica(standby("async", false), List.of()));
  }

  private static ServerView standby(String host, boolean acknowledging) {
    ServerView view =
        SnapshotFixtures.server(
            ServerAddress.parse(host + ":3306"),
            ServerType.SECONDARY,
            0,
            HealthLevel.OK,
            ServerState.STANDBY,
            "");
    ServerFacts facts = view.facts().orElseThrow();
    var replication =
        ReplicationStatusBuilder.builder()
            .source(ACTIVE.toString())
            .ioThreadStarted(true)
            .ioThreadConnected(true)
            .applierRunning(true)
            .error("")
            .lagSeconds(OptionalLong.of(0))
            .received(facts.executed())
            .build();
    return view.withFacts(
        Optional.of(
            facts
                .withReplication(Optional.of(replication))
                .withSemiSync(facts.semiSync().withAcknowledging(acknowledging))));
  }
}
