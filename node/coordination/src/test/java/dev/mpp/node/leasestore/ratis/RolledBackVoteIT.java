package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.model.SiteId;
import dev.mpp.proto.v1.ProgressMark;
import dev.mpp.proto.v1.RaftPosition;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests single votes and acknowledgements of a real member around a rollback. */
class RolledBackVoteIT extends ScriptedPeersTestBase {
  private static final SiteId SITE = new SiteId("site1");

  @BeforeEach
  void preventTimeouts() {
    cluster.electionMax = Duration.ofMinutes(10);
  }

  @Test
  void doesNotVoteTwiceInOneTerm() throws Exception {
    startFollowerWithEntries(1);
    cluster.stop(SITE);
    Path backup = cluster.backUp(SITE);
    startFollower();
    showMarks("site2", List.of());
    showMarks("site3", List.of());
    RequestVoteReplyProto firstVote = requestVote("site2");
    assertTrue(firstVote.getServerReply().getSuccess());

    cluster.stopAndRestore(SITE, backup);
    startFollower();
    showMarks("site3", List.of());
    assertThrowsWithMessage(StatusRuntimeException.class, () -> requestVote("site3"), "checking");
    assertAppendFails(append("site3", 2, entry(2, 1)).build(), "checking");
    assertEquals(1, log.getNextIndex());

    assertThrowsWithMessage(
        StatusRuntimeException.class,
        () -> showMarks("site2", RollbackDetector.readMarks(firstVote)),
        "rolled back");
    assertTrue(cluster.isRolledBack(SITE));
  }

  /** Ratis takes an entry that ends beyond the file for a torn write, and drops it silently. */
  @Test
  void detectsLossOfAcknowledgedLastEntry() throws Exception {
    startFollowerWithEntries(1);
    AppendEntriesReplyProto ack = awaitResult(send(append("site2", 1, entry(1, 1))));
    Path segment = follower.division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    cluster.stopWithoutSnapshot(SITE);
    segment = segment.resolve("log_inprogress_0");
    byte[] bytes = Files.readAllBytes(segment);
    Files.write(segment, Arrays.copyOf(bytes, RatisCluster.lengthWithoutPadding(bytes) - 8));

    startFollower();
    assertEquals(1, log.getNextIndex());
    assertAppendFails(
        RollbackDetector.withMarks(
            append("site2", 1, entry(1, 1)).build(), RollbackDetector.readMarks(ack)),
        "rolled back");
  }

  @Test
  void acceptsOldMarksAfterLeaderTruncatedLog() throws Exception {
    startFollowerWithEntries(7);
    AppendEntriesReplyProto ack = awaitResult(send(append("site2", 1, entry(1, 7))));
    AppendEntriesReplyProto truncation = awaitResult(send(append("site3", 2, entry(2, 1))));
    cluster.stopWithoutSnapshot(SITE);
    startFollower();
    assertEquals(2, log.getNextIndex());
    showMarks("site2", RollbackDetector.readMarks(ack));
    showMarks("site3", RollbackDetector.readMarks(truncation));
    assertTrue(follower.rollbackDetector.canParticipate());
  }

  @Test
  void ignoresForgedMark() throws Exception {
    startFollowerWithEntries(0);
    AppendEntriesReplyProto ack = awaitResult(send(append("site2", 1, entry(1, 0))));
    ProgressMark genuine = RollbackDetector.readMarks(ack).getFirst();
    showMarks(
        "site3",
        List.of(
            genuine.toBuilder().setPosition(RaftPosition.newBuilder().setTerm(9)).build(),
            genuine.toBuilder().setRunNumber(9).build(),
            genuine.toBuilder().setRunId(genuine.getRunId() + 1).build()));
    assertFalse(cluster.isRolledBack(SITE));
  }

  /** The follower would otherwise acknowledge the leader's different entry 1 as a duplicate. */
  @Test
  void refusesEntriesOfLeaderWhoseMemoryWasRolledBack() throws Exception {
    startFollowerWithEntries(2);
    showMarks("site2", List.of(leaderMark(2)));
    assertAppendFails(
        RollbackDetector.withMarks(append("site2", 1, entry(1, 1)).build(), List.of(leaderMark(1))),
        "a later state");
  }

  private static ProgressMark leaderMark(long logLength) {
    return ProgressMark.newBuilder()
        .setMemberId("site2")
        .setPosition(RaftPosition.newBuilder().setTerm(1).setLogLength(logLength))
        .build();
  }

  private void assertAppendFails(AppendEntriesRequestProto request, String reason) {
    assertThrowsWithMessage(
        ExecutionException.class, () -> awaitResult(send(request.toBuilder())), reason);
  }

  private void showMarks(String sender, List<ProgressMark> marks) {
    var probe = ReadIndexRequestProto.newBuilder().setServerRequest(requestHeader(sender));
    var unused =
        RaftServerProtocolServiceGrpc.newBlockingStub(channel)
            .readIndex(RollbackDetector.withMarks(probe.build(), marks));
  }

  private RequestVoteReplyProto requestVote(String candidate) {
    var request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(requestHeader(candidate))
            .setCandidateTerm(2)
            .setCandidateLastEntry(termIndex(1, 0));
    return RaftServerProtocolServiceGrpc.newBlockingStub(channel).requestVote(request.build());
  }
}
