package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.node.leasestore.ratis.RatisCluster.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.proto.v1.ProgressMark;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores old copies of the storage of real Raft members. */
class RollbackDetectionIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String SEND_POINT = "GrpcServicesImpl.sendRequest";

  @TempDir Path directory;
  @AutoClose private RatisCluster cluster;
  private SiteId leader;
  private SiteId restored;
  private SiteId third;

  @BeforeEach
  void startCluster() {
    cluster = new RatisCluster(directory, 3, 20).startAll(true);
    commitNoOps(cluster.sites().getFirst(), 1);
    cluster.awaitConvergence(TIMEOUT);
    leader = cluster.leader();
    List<SiteId> followers = cluster.sites().stream().filter(s -> !s.equals(leader)).toList();
    restored = followers.getFirst();
    third = followers.getLast();
  }

  @AfterEach
  void removeInjectedCode() {
    CodeInjectionForTesting.remove(SEND_POINT);
  }

  /**
   * The only member that still has the claim has restarted, and answers but does not campaign.
   * Without the detection, the other two elect a leader that lacks the claim.
   */
  @Test
  void keepsCommittedEntryThatRestoredVoterForgot() throws Exception {
    cluster.stop(third);
    Path backup = restartWithBackup(restored);
    cluster.commit(leader, new LeaseCommand.Claim(cluster.origin(leader), SERVICE, 0, 0), TIMEOUT);
    cluster.stop(leader);
    cluster.stopAndRestore(restored, backup);

    CodeInjectionForTesting.put(
        SEND_POINT,
        (sender, _, _) -> {
          if (sender.toString().equals(leader.name())) {
            throw new IllegalStateException("the link is cut");
          }
          return true;
        });
    cluster.startAll(false);
    await(
        "the rollback is detected or an entry is committed",
        () ->
            isRolledBack(restored)
                || cluster.proposeNoOp(third).handle((_, failure) -> failure == null).get());
    CodeInjectionForTesting.remove(SEND_POINT);
    commitNoOps(third, 1);
    await("the entries are applied", () -> !cluster.member(third).applied().isEmpty());
    await(
        "the committed claim survives",
        () -> cluster.member(third).state().entry(SERVICE).holder().equals(Optional.of(leader)));
    assertTrue(isRolledBack(restored));
  }

  @Test
  void restoredVoterStaysOutOfQuorumUntilItIsReplaced() throws Exception {
    Path backup = restartWithBackup(restored);
    commitOnAllMembers();
    cluster.stopAndRestore(restored, backup);
    cluster.stop(leader);
    cluster.start(restored, false);
    await("the other follower reveals the rollback", () -> isRolledBack(restored));
    assertThrows(ExecutionException.class, () -> cluster.proposeNoOp(third).get());
    assertEquals(List.of(), cluster.member(restored).fatalErrors());
    NodeWarning warning = cluster.member(restored).leaseStore.warnings().getFirst();
    assertEquals(FaultCode.DATA_ROLLED_BACK, warning.code());
    assertContains(warning.toString(), "mpp node replace " + restored);

    cluster.close();
    cluster.start(restored, false);
    assertTrue(isRolledBack(restored), "the node remembers the rollback without its peers");

    cluster.stop(restored);
    Files.move(cluster.storage(restored), directory.resolve("rolled-back"));
    cluster.start(leader, false);
    cluster.start(third, false);
    cluster.join(restored);
    commitNoOps(leader, 1);
    LeaseStore store = cluster.member(leader).leaseStore;
    store.changeVoters(store.voters(), cluster.sites().stream().map(cluster::asMember).toList());
    cluster.stop(third);
    cluster.stop(restored);
    cluster.start(restored, false);
    commitNoOps(restored, 1);
  }

  /** The bare majority cannot know of the rollback, and overtakes the forgotten entries. */
  @Test
  void returningPeerRevealsRollbackAfterVoterHasCaughtUp() throws Exception {
    cluster.stop(third);
    Path backup = restartWithBackup(restored);
    commitNoOps(leader, 2);
    cluster.stop(leader);
    cluster.stopAndRestore(restored, backup);
    cluster.start(third, false);
    cluster.start(restored, false);
    commitNoOps(restored, 10);

    cluster.start(leader, false);
    await("the rollback is detected", () -> isRolledBack(restored));
    assertFalse(isRolledBack(leader) || isRolledBack(third));
  }

  /** After a rollback with memory, a peer holds a mark that the running process has not issued. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void detectsRollbackOfRunningProcess(boolean isLeader) throws Exception {
    SiteId site = isLeader ? leader : restored;
    ProgressMark forgotten = cluster.markFromFuture(site);
    raft(third)
        .rollbackDetector
        .checkMarks(
            RaftPeerId.valueOf(site.name()),
            RollbackDetector.withMarks(
                ReadIndexRequestProto.getDefaultInstance(), List.of(forgotten)));
    await("the rollback is detected", () -> isRolledBack(site));
    commitNoOps(third, 1);
    assertEquals(List.of(site), cluster.sites().stream().filter(this::isRolledBack).toList());
  }

  @Test
  void acceptsRestoreOfAllMembersAndStartsWithBareMajority() throws Exception {
    cluster.close();
    List<Path> backups = cluster.sites().stream().map(cluster::backUp).toList();
    cluster.startAll(false);
    commitOnAllMembers();
    cluster.close();
    for (int i = 0; i < backups.size(); i++) {
      cluster.stopAndRestore(cluster.sites().get(i), backups.get(i));
    }
    cluster.start(restored, false);
    cluster.start(third, false);
    commitNoOps(restored, 1);
    cluster.start(leader, false);
    commitOnAllMembers();
    assertEquals(List.of(), cluster.sites().stream().filter(this::isRolledBack).toList());
  }

  /** The new storages have the old member IDs, and the old member has marks for those IDs. */
  @Test
  void oldMemberDoesNotAccuseNewlyBootstrappedMembers() throws Exception {
    commitOnAllMembers();
    cluster.close();
    for (SiteId site : List.of(restored, third)) {
      Files.move(cluster.storage(site), directory.resolve("lost-" + site));
      cluster.start(site, true);
    }
    cluster.start(leader, false);
    for (SiteId site : List.of(restored, third)) {
      Awaitility.await("the new member accepts the old member's marks")
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .untilAsserted(
              () -> raft(leader).rollbackDetector.probe(RaftPeerId.valueOf(site.name())).get());
      assertFalse(isRolledBack(site));
    }
  }

  private Path restartWithBackup(SiteId site) {
    cluster.stop(site);
    Path backup = cluster.backUp(site);
    cluster.start(site, false);
    return backup;
  }

  /** The last commit relays every member's acknowledgement of the first to all members. */
  private void commitOnAllMembers() {
    for (int i = 0; i < 2; i++) {
      commitNoOps(leader, 1);
      cluster.awaitConvergence(TIMEOUT);
    }
  }

  private void commitNoOps(SiteId from, int count) {
    for (int i = 0; i < count; i++) {
      cluster.commit(from, new LeaseCommand.NoOp(cluster.origin(from)), TIMEOUT);
    }
  }

  private LocalRaftMember raft(SiteId site) {
    return cluster.member(site).leaseStore.runningMember();
  }

  private boolean isRolledBack(SiteId site) {
    return cluster.isRolledBack(site);
  }

  private static void await(String description, Callable<Boolean> condition) {
    Awaitility.await(description).atMost(TIMEOUT).until(condition);
  }
}
