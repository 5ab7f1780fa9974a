package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.MD5FileUtil;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Tests that a follower reconciles its log with a received snapshot (Raft paper, figure 13). */
class SnapshotInstallationIT extends ScriptedPeersTestBase {
  private static final SiteId SITE = new SiteId("site1");

  @Test
  void discardsLogThatConflictsWithSnapshot() throws Exception {
    startFollowerWithEntries(8);
    assertEquals(InstallSnapshotResult.SUCCESS, install(2, 5));
    assertNull(log.getLastEntryTermIndex());
    assertAppendsAfter(2, 5);
    cluster.stop(SITE);
    startFollowerWithEntries(0);
    assertEquals(6, log.getStartIndex());
  }

  /** A leader may have counted the later entries towards a majority. */
  @Test
  void keepsEntriesAfterMatchingSnapshot() throws Exception {
    startFollowerWithEntries(8);
    install(1, 5);
    assertEquals(5, log.getLastCommittedIndex());
    assertAppendsAfter(1, 7);
  }

  @Test
  void refusesSnapshotUntilPendingWritesAreFlushed() throws Exception {
    startFollowerWithEntries(1);
    blockFlushOf(append("site2", 1, entry(1, 1)));
    var queued = send(append("site3", 2, entry(2, 2)));
    assertThrows(ExecutionException.class, () -> install(2, 5));
    disk.released.complete(null);
    awaitResult(queued);
    Awaitility.await("the retry succeeds")
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> install(2, 5) == InstallSnapshotResult.SUCCESS);
    assertAppendsAfter(2, 5);
  }

  @Test
  void deniesVoteToOutdatedCandidateBeforeSnapshotIsLoaded() throws Exception {
    startFollowerWithEntries(1);
    install(1, 2);
    Awaitility.await().atMost(TIMEOUT).until(() -> cluster.member(SITE).restored().size() == 2);
    var applying = new CompletableFuture<>();
    var resume = new CompletableFuture<>();
    cluster.applyObserver =
        (_, _, _) -> {
          applying.complete(null);
          resume.join();
        };
    try {
      awaitResult(send(append("site3", 2, entry(2, 3), entry(2, 4)).setLeaderCommit(3)));
      awaitResult(applying);
      assertEquals(InstallSnapshotResult.SUCCESS, install(2, 6));
      var candidate =
          RequestVoteRequestProto.newBuilder()
              .setServerRequest(requestHeader("site2"))
              .setCandidateTerm(3)
              .setCandidateLastEntry(termIndex(1, 2));
      var vote =
          RaftServerProtocolServiceGrpc.newBlockingStub(channel).requestVote(candidate.build());
      assertFalse(vote.getServerReply().getSuccess());
    } finally {
      resume.complete(null);
    }
  }

  @Test
  void recoversFromCrashBetweenSnapshotAndPurge() throws Exception {
    startFollowerWithEntries(3);
    stopAndStoreSnapshot(1, 5);
    startFollowerWithEntries(0);
    assertAppendsAfter(1, 5);
  }

  @Test
  void refusesToStartWithLogThatConflictsWithSnapshot() throws Exception {
    startFollowerWithEntries(8);
    stopAndStoreSnapshot(2, 5);
    assertThrowsWithMessage(
        LeaseStoreStartException.class,
        () -> cluster.start(SITE, false),
        "entry 5 has term 1 in the log and term 2 in the snapshot",
        "mpp node replace");
  }

  @Test
  void refusesToStartWithoutSnapshotOfPurgedEntries() throws Exception {
    startFollowerWithEntries(0);
    install(2, 5);
    assertAppendsAfter(2, 5);
    Path snapshot = snapshotFile(2, 5);
    cluster.stop(SITE);
    Files.delete(snapshot);
    assertThrowsWithMessage(
        LeaseStoreStartException.class,
        () -> cluster.start(SITE, false),
        "entries 0 to 5 are missing",
        "mpp node replace");
  }

  private void assertAppendsAfter(long term, long index) throws Exception {
    var request = append("site3", 2, entry(2, index + 1)).setPreviousLog(termIndex(term, index));
    assertEquals(index + 1, awaitResult(send(request)).getMatchIndex());
  }

  private Path snapshotFile(long term, long index) {
    Path snapshots =
        follower.division.getRaftStorage().getStorageDir().getStateMachineDir().toPath();
    return snapshots.resolve("snapshot." + term + "_" + index);
  }

  private void stopAndStoreSnapshot(long term, long index) throws IOException {
    Path file = snapshotFile(term, index);
    cluster.stop(SITE);
    Files.write(file, LeaseStoreCodec.encode(LeaseStoreState.EMPTY));
    MD5FileUtil.computeAndSaveMd5ForFile(file.toFile());
  }

  /** Sends a snapshot that ends with the given entry, from site3 as the leader of term 2. */
  private InstallSnapshotResult install(long term, long index) throws Exception {
    byte[] content = LeaseStoreCodec.encode(LeaseStoreState.EMPTY);
    var request =
        InstallSnapshotRequestProto.newBuilder()
            .setServerRequest(requestHeader("site3"))
            .setLeaderTerm(2);
    request
        .getSnapshotChunkBuilder()
        .setRequestId(UUID.randomUUID().toString())
        .setTermIndex(termIndex(term, index))
        .setDone(true)
        .addFileChunksBuilder()
        .setFilename("sm/" + snapshotFile(term, index).getFileName())
        .setData(ByteString.copyFrom(content))
        .setFileDigest(ByteString.copyFrom(MD5FileUtil.newMD5().digest(content)))
        .setDone(true);
    var response = new CompletableFuture<InstallSnapshotReplyProto>();
    RaftServerProtocolServiceGrpc.newStub(channel)
        .installSnapshot(completing(response))
        .onNext(request.build());
    return awaitResult(response).getResult();
  }
}
