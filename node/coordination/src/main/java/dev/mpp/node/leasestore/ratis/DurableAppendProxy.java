package dev.mpp.node.leasestore.ratis;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future.State;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Sits between the transport and the Raft server so that a follower acknowledges only durable
 * entries, and votes and commits based on the log it acknowledged (Raft, figure 2; assumption A2 of
 * safety.md). Thread-safe.
 *
 * <p>Ratis 3.3 violates this if a request arrives while an earlier one is being written. With its
 * append queue enabled, queued entries are invisible to votes and commits, and any request with the
 * same first index counts as a duplicate. With the queue disabled, as here, a duplicate is
 * acknowledged from memory. This proxy therefore admits requests one at a time and keeps
 * acknowledgements in order. It also reconciles the log with a received snapshot. See
 * docs/safety.md.
 */
final class DurableAppendProxy implements InvocationHandler {
  private static final long DISK_TIMEOUT_MILLIS = 500;

  private final RaftServer replica;

  /** Completes when all entries received so far are written or have failed. */
  private CompletableFuture<?> previousAppends = CompletableFuture.completedFuture(null);

  private DurableAppendProxy(RaftServer replica) {
    this.replica = replica;
  }

  static RaftServer wrap(RaftServer replica) {
    Class<?>[] interfaces = {RaftServer.class};
    var loader = RaftServer.class.getClassLoader();
    return (RaftServer) Proxy.newProxyInstance(loader, interfaces, new DurableAppendProxy(replica));
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    try {
      if (method.getName().equals("appendEntriesAsync") && arguments != null) {
        return appendEntries((AppendEntriesRequestProto) arguments[0]);
      }
      if (method.getName().equals("installSnapshot") && arguments != null) {
        return installSnapshot((InstallSnapshotRequestProto) arguments[0]);
      }
      if (method.getDeclaringClass() != RaftServerProtocol.class) {
        return method.invoke(replica, arguments);
      }
      synchronized (this) { // Vote requests and requests to start an election.
        return method.invoke(replica, arguments);
      }
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  /**
   * Installs a snapshot chunk.
   *
   * @throws IOException if the disk is busy; the leader then sends the snapshot again
   */
  private synchronized InstallSnapshotReplyProto installSnapshot(
      InstallSnapshotRequestProto request) throws IOException {
    var group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    RaftServer.Division division = replica.getDivision(group);
    if (request.hasSnapshotChunk()) {
      reconcileLog(request, division.getRaftLog());
    }
    InstallSnapshotReplyProto reply = replica.installSnapshot(request);
    if (request.getSnapshotChunk().getDone()
        && reply.getResult() == InstallSnapshotResult.SUCCESS) {
      ((LeaseStateMachine) division.getStateMachine()).registerReceivedSnapshot();
    }
    return reply;
  }

  /**
   * Performs steps 6 and 7 of InstallSnapshot (Raft, figure 13). Ratis installs a snapshot
   * correctly only if the log is completely written and ends before the snapshot's last entry.
   *
   * <pre>
   * Log at the snapshot's last index  Action here         Ratis then
   * same term                         commit up to there  declines the snapshot
   * other term                        truncate from there purges the rest of the log
   * no entry                          none                purges the log
   * </pre>
   *
   * <p>An entry that conflicts with a committed entry can never be committed, and neither can its
   * successors. The truncation is therefore safe even if the installation fails. Earlier entries
   * may be committed, and must stay until the snapshot is stored.
   */
  private void reconcileLog(InstallSnapshotRequestProto request, RaftLog log) throws IOException {
    TermIndexProto last = request.getSnapshotChunk().getTermIndex();
    await(previousAppends);
    // This heartbeat makes a former leader step down, and commits a log that matches.
    var heartbeat =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(request.getServerRequest())
            .setLeaderTerm(request.getLeaderTerm())
            .setPreviousLog(last)
            .setLeaderCommit(last.getIndex())
            .setInitializing(true); // A joining member must not start its election timer yet.
    AppendResult result = await(replica.appendEntriesAsync(heartbeat.build())).getResult();
    if (result == AppendResult.NOT_LEADER || log.getLastCommittedIndex() >= last.getIndex()) {
      return;
    }
    // A former leader may still be writing its own entries, which also delays the commit.
    TermIndex end = log.getLastEntryTermIndex();
    if (result == AppendResult.SUCCESS || (end != null && end.getIndex() != log.getFlushIndex())) {
      throw new IOException("cannot install a snapshot while the Raft log is being written");
    }
    if (end != null && end.getIndex() >= last.getIndex()) {
      previousAppends = log.truncate(last.getIndex());
      await(previousAppends);
    }
  }

  /** Waits only briefly, because votes and heartbeats are blocked meanwhile. */
  private static <T> T await(CompletableFuture<T> step) throws IOException {
    try {
      return step.get(DISK_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("the Raft log is not ready for a snapshot", e);
    }
  }

  /**
   * Appends entries to the log before returning. The future reports success only once they are on
   * disk.
   */
  private synchronized CompletableFuture<AppendEntriesReplyProto> appendEntries(
      AppendEntriesRequestProto request) throws IOException {
    var replyFuture = replica.appendEntriesAsync(clampLeaderCommit(request));
    boolean refused =
        replyFuture.state() == State.SUCCESS
            && replyFuture.resultNow().getResult() != AppendResult.SUCCESS;
    if (refused || request.getEntriesCount() == 0) {
      return replyFuture;
    }
    var group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    RaftLog log = replica.getDivision(group).getRaftLog();
    var orderedReply = previousAppends.thenCompose(_ -> replyFuture);
    previousAppends = orderedReply.handle((_, _) -> true);
    return orderedReply.thenCompose(
        reply ->
            reply.getMatchIndex() <= log.getFlushIndex()
                ? CompletableFuture.completedFuture(reply)
                : CompletableFuture.failedFuture(new IOException("the entries were not written")));
  }

  /**
   * Limits the commit index of a request without a previous entry. Ratis would otherwise commit one
   * entry more than it received.
   */
  private static AppendEntriesRequestProto clampLeaderCommit(AppendEntriesRequestProto request) {
    long committed = Math.min(request.getLeaderCommit(), request.getEntriesCount() - 1L);
    return request.hasPreviousLog()
        ? request
        : request.toBuilder().setLeaderCommit(committed).build();
  }
}
