package dev.mpp.node.leasestore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Tests A2 of safety.md while a member's disk hangs. One follower is real; the test impersonates
 * the other members and sends only what Raft allows. Plain Ratis 3.3.0 fails some of these tests
 * with any settings.
 */
class HangingDiskIT extends ScriptedPeersTestBase {
  @Test
  void doesNotAcknowledgeRetryBeforeOriginalIsFlushed() throws Exception {
    startFollowerWithEntries(1);
    blockFlushOf(append("site2", 1, entry(1, 1)));
    var written = send(append("site2", 1, entry(1, 1))).thenApply(_ -> disk.released.isDone());
    for (int i = 0; i < 20; i++) { // each round trip gives a premature ACK time to arrive
      assertEquals(AppendResult.SUCCESS, awaitResult(send(append("site2", 1))).getResult());
    }
    disk.released.complete(null);
    assertTrue(awaitResult(written));
  }

  @Test
  void flushesNewEntriesSentWithRetry() throws Exception {
    startFollowerWithEntries(1);
    blockFlushOf(append("site2", 1, entry(1, 1)));
    var response = send(append("site2", 1, entry(1, 1), entry(1, 2)));
    disk.released.complete(null);
    assertEquals(2, awaitResult(response).getMatchIndex());
    assertEquals(2, log.getFlushIndex());
  }

  @Test
  void newLeaderOverwritesUnflushedEntry() throws Exception {
    startFollowerWithEntries(1);
    blockFlushOf(append("site2", 1, entry(1, 1)));
    var response = send(append("site3", 2, entry(2, 1)));
    disk.released.complete(null);
    assertEquals(1, awaitResult(response).getMatchIndex());
    assertEquals(2, log.getTermIndex(1).getTerm());
  }

  @Test
  void deniesVoteToCandidateMissingPendingEntry() throws Exception {
    startFollowerWithEntries(1);
    blockFlushOf(append("site2", 1, entry(1, 1)));
    var response = send(append("site2", 1, entry(1, 2)));
    var candidate =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(requestHeader("site3"))
            .setCandidateTerm(2)
            .setCandidateLastEntry(termIndex(1, 1));
    var vote =
        RaftServerProtocolServiceGrpc.newBlockingStub(channel).requestVote(candidate.build());
    disk.released.complete(null);
    assertEquals(2, awaitResult(response).getMatchIndex());
    assertFalse(vote.getServerReply().getSuccess());
  }

  /**
   * Otherwise a renewal that no other member has would count as committed, and its site as the
   * lease holder.
   */
  @Test
  void neverAppliesUncommittedEntry() throws Exception {
    startFollowerWithEntries(2);
    blockFlushOf(append("site2", 1, entry(1, 2)));
    LogEntryProto committed = entry(2, 1);
    var response = send(append("site3", 2, committed));
    awaitResult(send(append("site3", 2).setPreviousLog(termIndex(2, 1)).setLeaderCommit(1)));
    RatisCluster.RunningMember member = cluster.member(new SiteId("site1"));
    Awaitility.await("second command").atMost(TIMEOUT).until(() -> member.applied().size() == 2);
    disk.released.complete(null);
    awaitResult(response);
    var command =
        LeaseStoreCodec.decodeCommand(
            committed.getStateMachineLogEntry().getLogData().toByteArray());
    assertTrue(
        member.applied().getLast().startsWith(command.toString()), member.applied().toString());
  }

  @Test
  void heartbeatWithoutPreviousEntryCommitsNothing() throws Exception {
    startFollowerWithEntries(1);
    awaitResult(send(append("site3", 2).clearPreviousLog().setLeaderCommit(5)));
    assertEquals(-1, log.getLastCommittedIndex());
  }

  @Test
  void rejectsStaleLeaderImmediately() throws Exception {
    startFollowerWithEntries(1);
    blockFlushOf(append("site3", 2, entry(2, 1)));
    assertEquals(
        AppendResult.NOT_LEADER, awaitResult(send(append("site2", 1, entry(1, 1)))).getResult());
  }

  /**
   * The leader can still persist votes in this test, so it would usually win a plain re-election.
   */
  @Test
  void replacesLeaderWithHungDisk() {
    cluster.startAll(true);
    SiteId leader = cluster.leader();
    SiteId other = cluster.follower();
    cluster.commitNoOp(other);
    disk.blockedMember = leader.name();
    cluster.commitNoOp(other);
    assertTrue(disk.blocked.isDone());
    assertNotEquals(leader, cluster.leader());
    disk.released.complete(null);
    cluster.awaitConvergence();
  }

  @Test
  void leaderWithHungDiskYieldsToLeaseHolder() {
    cluster.startAll(true);
    SiteId leader = cluster.leader();
    SiteId holder = cluster.follower();
    cluster.claim(holder);
    cluster.awaitConvergence();
    disk.blockedMember = leader.name();
    cluster.commitNoOp(holder);
    assertEquals(holder, cluster.leader());
    Duration waited = cluster.member(leader).leaseStore.pendingDiskWriteTime();
    assertTrue(waited.isPositive() && waited.toSeconds() < 4, "it gave up instead: " + waited);
  }

  /** An election would need the same disks. */
  @Test
  void keepsLeaderWhileAllDisksHangBriefly() {
    cluster.startAll(true);
    SiteId leader = cluster.leader();
    SiteId holder = cluster.follower();
    cluster.claim(holder);
    cluster.awaitConvergence();
    var store = cluster.member(leader).leaseStore;
    long term = store.health().term();
    disk.blockedMember = "";
    var unused = store.propose(new LeaseCommand.NoOp(new CommandOrigin(leader, "stalled", 1)));
    Awaitility.await().atMost(TIMEOUT).until(() -> store.pendingDiskWriteTime().toMillis() > 1_600);
    disk.released.complete(null);
    cluster.commitNoOp(holder);
    assertEquals(term, store.health().term());
  }

  @Test
  void keepsLeaderWhileFollowerDiskHangs() {
    cluster.startAll(true);
    SiteId leader = cluster.leader();
    cluster.commitNoOp(leader);
    long term = cluster.member(leader).leaseStore.health().term();
    disk.blockedMember = cluster.follower().name();
    for (long deadlineNanos = System.nanoTime() + 2_500_000_000L;
        System.nanoTime() < deadlineNanos; ) {
      cluster.commitNoOp(leader);
    }
    assertTrue(disk.blocked.isDone());
    assertEquals(term, cluster.member(leader).leaseStore.health().term());
    disk.released.complete(null);
    cluster.awaitConvergence();
  }
}
