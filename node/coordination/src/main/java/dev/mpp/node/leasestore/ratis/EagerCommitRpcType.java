package dev.mpp.node.leasestore.ratis;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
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
 * <p>Public because Ratis instantiates it by name. Thread-safe.
 */
public final class EagerCommitRpcType implements RpcType {
  @Override
  public String name() {
    return EagerCommitRpcType.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        return super.newRaftServerRpc(DurableAppendProxy.wrap(server));
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        return new Appender(server, leader, follower);
      }
    };
  }

  /** The log appender for one follower. Ratis wakes it after each commit and each reply. */
  private static final class Appender extends GrpcLogAppender {
    private long announcedCommitIndex = -1;

    Appender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
      super(server, leader, follower);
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
      resendFirstEntryIfUncommitted();
      long committed = getRaftLog().getLastCommittedIndex();
      boolean announceCommit = isAnnouncementDue(committed);
      if (announceCommit) {
        announcedCommitIndex = committed;
      }
      return super.newAppendEntriesRequest(callId, heartbeat || announceCommit);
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
