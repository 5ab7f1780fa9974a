package dev.mpp.node.leasestore.ratis;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Objects;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's gRPC transport, modified so that the leader announces commits immediately. Followers
 * apply an entry only once they know it is committed. Ratis either announces that with the next
 * heartbeat, up to half an election timeout later, or with an extra log entry, which doubled the
 * writes and messages of an idle cluster.
 *
 * <p>It also applies {@link RollbackDetector} to outgoing votes and appends, and to their replies.
 *
 * <p>Public because Ratis instantiates it by name. Thread-safe.
 */
public final class EagerCommitRpcType implements RpcType {
  /** The key of the member's {@link RollbackDetector} in Ratis's parameters. */
  static final String DETECTOR_PARAMETER = "mpp.rollback-detector";

  @Override
  public String name() {
    return EagerCommitRpcType.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    RollbackDetector detector = parameters.getNonNull(DETECTOR_PARAMETER, RollbackDetector.class);
    return new GrpcFactory(parameters) {
      private volatile @Nullable GrpcServicesImpl transport;

      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        var created = (GrpcServicesImpl) super.newRaftServerRpc(DurableAppendProxy.wrap(server));
        transport = created;
        return newProxy(
            GrpcServices.class,
            (_, method, arguments) ->
                method.getName().equals("requestVote")
                    ? requestVote(created, detector, (RequestVoteRequestProto) arguments[0])
                    : method.invoke(created, arguments));
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        LeaderState checkingLeader =
            newProxy(
                LeaderState.class,
                (_, method, arguments) -> {
                  if (method.getName().equals("onAppendEntriesReply")) {
                    detector.checkMarks(follower.getId(), (AppendEntriesReplyProto) arguments[1]);
                  }
                  return method.invoke(leader, arguments);
                });
        return new Appender(server, checkingLeader, follower, detector) {
          /** Ratis would cast the proxy to its own class. Its constructor calls this method. */
          @Override
          public GrpcServicesImpl getServerRpc() {
            return Objects.requireNonNull(transport);
          }
        };
      }
    };
  }

  /** Creates a proxy that passes on the exceptions of the methods that its handler invokes. */
  private static <T> T newProxy(Class<T> type, InvocationHandler handler) {
    InvocationHandler unwrapping =
        (proxy, method, arguments) -> {
          try {
            return handler.invoke(proxy, method, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(
        Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, unwrapping));
  }

  /**
   * Requests a vote or pre-vote.
   *
   * @throws IOException if this member must not stand for election; Ratis then counts no vote
   */
  private static RequestVoteReplyProto requestVote(
      GrpcServices transport, RollbackDetector detector, RequestVoteRequestProto request)
      throws IOException {
    if (detector.mayVoteFor(request)) {
      detector.recordProgress(request.getCandidateTerm(), -1);
      RequestVoteReplyProto reply = transport.requestVote(detector.attachMarks(request));
      detector.checkMarks(RaftPeerId.valueOf(request.getServerRequest().getReplyId()), reply);
      if (detector.canParticipate()) {
        return reply;
      }
    }
    throw new IOException("this node's data may have been rolled back");
  }

  /** The log appender for one follower. Ratis wakes it after each commit and each reply. */
  private static class Appender extends GrpcLogAppender {
    private final RollbackDetector detector;
    private long announcedCommitIndex = -1;

    Appender(
        RaftServer.Division server,
        LeaderState leader,
        FollowerInfo follower,
        RollbackDetector detector) {
      super(server, leader, follower);
      this.detector = detector;
    }

    /**
     * The default also returns true while there is no stream to the follower, but creates a stream
     * only when there is something to send. It would spin whenever a member is down.
     */
    @Override
    public boolean shouldSendAppendEntries() {
      return hasAppendEntries() || getHeartbeatWaitTimeMs() <= 0;
    }

    /**
     * Sends one heartbeat per commit if there is nothing else to send. While entries are in flight
     * the follower's position is unknown, and their reply wakes the appender again.
     */
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(
        long callId, boolean heartbeat) throws RaftLogIOException {
      if (detector.isRolledBack()) {
        return null; // The replica is about to be closed.
      }
      resendFirstEntryIfUncommitted();
      long committed = getRaftLog().getLastCommittedIndex();
      boolean announceCommit = isAnnouncementDue(committed);
      if (announceCommit) {
        announcedCommitIndex = committed;
      }
      AppendEntriesRequestProto request =
          super.newAppendEntriesRequest(callId, heartbeat || announceCommit);
      if (request == null) {
        return null;
      }
      // A leader sends entries before they are on its own disk, but commits them only afterwards.
      detector.recordProgress(request.getLeaderTerm(), request.getLeaderCommit());
      return detector.attachMarks(request);
    }

    /**
     * Does not sleep while a commit is unannounced. Ratis drops a wake-up that arrives while the
     * appender is busy, which would delay the announcement until the next heartbeat.
     */
    @Override
    public long getWaitTimeMs() {
      return isAnnouncementDue(getRaftLog().getLastCommittedIndex()) ? 0 : super.getWaitTimeMs();
    }

    private boolean isAnnouncementDue(long committedIndex) {
      return committedIndex > Math.max(announcedCommitIndex, getFollower().getCommitIndex())
          && !hasAppendEntries()
          && !hasPendingDataRequests();
    }

    /**
     * Resends a new leader's first entry with each heartbeat until it commits (Raft paper, section
     * 5.5). Ratis acknowledges entries only in reply to entries, and the leader creates no more
     * before the first commits, so one lost reply would stall it forever.
     */
    private void resendFirstEntryIfUncommitted() {
      boolean idle = !hasAppendEntries() && !hasPendingDataRequests();
      if (idle && getHeartbeatWaitTimeMs() <= 0 && !getServer().getInfo().isLeaderReady()) {
        getFollower()
            .computeNextIndex(next -> Math.max(next - 1, getFollower().getMatchIndex() + 1));
      }
    }
  }
}
