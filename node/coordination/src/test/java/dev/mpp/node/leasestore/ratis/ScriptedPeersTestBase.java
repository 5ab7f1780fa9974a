package dev.mpp.node.leasestore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/**
 * Runs one real follower, site1. The test impersonates the other members over gRPC, and can block
 * the disk.
 */
abstract class ScriptedPeersTestBase {
  static final Duration TIMEOUT = Duration.ofSeconds(15);
  private static final String APPEND_INJECTION_POINT = "RaftServerImpl.appendEntries.logComplete";

  @TempDir Path directory;
  final FlushBlocker disk = new FlushBlocker();
  private final LoggerContext logging = (LoggerContext) LoggerFactory.getILoggerFactory();
  RatisCluster cluster;
  LocalRaftMember follower;
  ManagedChannel channel;
  RaftLog log;

  /** Blocks a member's log writer thread at the log statement that announces a flush. */
  static final class FlushBlocker extends TurboFilter {
    volatile String blockedMember = "nobody";
    final CompletableFuture<Void> blocked = new CompletableFuture<>();
    final CompletableFuture<Void> released = new CompletableFuture<>();

    @Override
    public FilterReply decide(
        Marker marker, Logger logger, Level level, String text, Object[] values, Throwable thrown) {
      if ("{}: flush {}".equals(text) && values[0].toString().startsWith(blockedMember)) {
        blocked.complete(null);
        released.join();
      }
      return FilterReply.NEUTRAL;
    }
  }

  @BeforeEach
  void setUp() {
    cluster = new RatisCluster(directory, 3, 2000);
    logging.addTurboFilter(disk);
  }

  @AfterEach
  void tearDown() {
    disk.released.complete(null);
    logging.getTurboFilterList().remove(disk);
    CodeInjectionForTesting.remove(APPEND_INJECTION_POINT);
    if (channel != null) {
      channel.shutdownNow();
    }
    cluster.close();
  }

  /** Starts site1. After a restart, it first waits for the marks of site2 and site3. */
  void startFollower() {
    SiteId site = new SiteId("site1");
    follower = cluster.start(site, true).leaseStore.runningMember();
    log = follower.division.getRaftLog();
    var self = cluster.config(site, true).localMember();
    if (channel != null) {
      channel.shutdownNow();
    }
    channel = NettyChannelBuilder.forAddress(self.address(), self.port()).usePlaintext().build();
  }

  /** Starts site1 with flushed but uncommitted entries from site2 in term 1. */
  void startFollowerWithEntries(int count) throws Exception {
    startFollower();
    Awaitility.await("the follower accepts entries")
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(follower.rollbackDetector::canParticipate);
    for (int i = 0; i < count; i++) {
      assertEquals(i, awaitResult(send(append("site2", 1, entry(1, i)))).getMatchIndex());
    }
  }

  void blockFlushOf(AppendEntriesRequestProto.Builder request) throws Exception {
    disk.blockedMember = "site1";
    var unused = send(request);
    awaitResult(disk.blocked);
  }

  /**
   * Sends on a new stream, as after a reconnect. Returns once the follower has accepted or answered
   * the request.
   */
  CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto.Builder request)
      throws Exception {
    var received = new CompletableFuture<>();
    var response = new CompletableFuture<AppendEntriesReplyProto>();
    CodeInjectionForTesting.put(APPEND_INJECTION_POINT, (_, _, _) -> received.complete(null));
    RaftServerProtocolServiceGrpc.newStub(channel)
        .appendEntries(completing(response))
        .onNext(request.build());
    awaitResult(CompletableFuture.anyOf(received, response));
    return response;
  }

  /** Builds an AppendEntries request whose previous entry is in term 1. */
  AppendEntriesRequestProto.Builder append(String leaderId, long term, LogEntryProto... entries) {
    var request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(requestHeader(leaderId))
            .setLeaderTerm(term)
            .setLeaderCommit(-1)
            .addAllEntries(List.of(entries));
    long previous = entries.length == 0 ? 0 : entries[0].getIndex() - 1;
    return previous < 0 ? request : request.setPreviousLog(termIndex(1, previous));
  }

  LogEntryProto entry(long term, long index) {
    var noOp = new LeaseCommand.NoOp(cluster.origin(new SiteId(term == 1 ? "site2" : "site3")));
    var data =
        StateMachineLogEntryProto.newBuilder()
            .setClientId(ByteString.copyFrom(new byte[16]))
            .setCallId(100 * term + index)
            .setLogData(ByteString.copyFrom(LeaseStoreCodec.encode(noOp)));
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(data)
        .build();
  }

  RaftRpcRequestProto.Builder requestHeader(String member) {
    var group = follower.division.getMemberId().getGroupId().toByteString();
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(ByteString.copyFromUtf8(member))
        .setReplyId(follower.server.getId().toByteString())
        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(group));
  }

  static TermIndexProto.Builder termIndex(long term, long index) {
    return TermIndexProto.newBuilder().setTerm(term).setIndex(index);
  }

  static <T> T awaitResult(CompletableFuture<T> future) throws Exception {
    return future.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  static <T> StreamObserver<T> completing(CompletableFuture<T> response) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T reply) {
        response.complete(reply);
      }

      @Override
      public void onError(Throwable error) {
        response.completeExceptionally(error);
      }

      @Override
      public void onCompleted() {}
    };
  }
}
