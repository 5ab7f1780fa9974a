package dev.mpp.node.leasestore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mpp.core.model.SiteId;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests faults before a new leader's first entry is acknowledged, during which it accepts no
 * commands. A second election must be the last resort, because two in a row outlast the ACTIVE
 * server's dead-man timeout.
 */
@Tag("timing-sensitive")
class NewLeaderIT {
  private static final String RECEIVED = "RaftServerImpl.appendEntries";
  private static final String APPENDED = RECEIVED + ".logComplete";

  @TempDir Path directory;
  @AutoClose private RatisCluster cluster;

  @AfterEach
  void removeInjectedCode() {
    CodeInjectionForTesting.remove(RECEIVED);
    CodeInjectionForTesting.remove(APPENDED);
  }

  @Test
  void lateAckCausesNoElection() {
    assertEquals(0, electionsAfter((_, _) -> delay(1_500)));
  }

  @Test
  void ackLostWithConnectionCausesNoElection() {
    long elections =
        electionsAfter(
            (leader, follower) -> {
              // mimics how the production code resets a connection
              Thread.currentThread().interrupt();
              leader.server.getServerRpc().handleException(follower, new IOException("cut"), true);
              boolean unused = Thread.interrupted();
              delay(200);
            });
    assertEquals(0, elections);
  }

  @Test
  void missingAckCausesElection() {
    BiConsumer<LocalRaftMember, RaftPeerId> hangs =
        (leader, _) ->
            Awaitility.await("end of the leadership")
                .atMost(Duration.ofSeconds(20))
                .until(() -> !leader.info().isLeader());
    assertNotEquals(0, electionsAfter(hangs));
  }

  private static void delay(long millis) {
    new CompletableFuture<>().completeOnTimeout(true, millis, TimeUnit.MILLISECONDS).join();
  }

  /**
   * Stops the leader and injects the fault when the only follower has appended, but not
   * acknowledged, the new leader's first entry. Returns the number of additional terms.
   */
  private long electionsAfter(BiConsumer<LocalRaftMember, RaftPeerId> fault) {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    SiteId first = cluster.leader();
    cluster.commitNoOp(first);
    cluster.awaitConvergence();
    long oldTerm = cluster.member(first).leaseStore.health().term();
    AtomicLong term = new AtomicLong();
    AtomicBoolean faultInjected = new AtomicBoolean();
    ThreadLocal<AppendEntriesRequestProto> request = new ThreadLocal<>();
    CodeInjectionForTesting.put(
        RECEIVED,
        (_, _, arguments) -> {
          request.set((AppendEntriesRequestProto) arguments[1]);
          return true;
        });
    CodeInjectionForTesting.put(
        APPENDED,
        (follower, _, _) -> {
          AppendEntriesRequestProto r = request.get();
          boolean ofNewLeader = r != null && r.getEntriesCount() > 0 && r.getLeaderTerm() > oldTerm;
          if (ofNewLeader && term.compareAndSet(0, r.getLeaderTerm())) {
            fault.accept(
                cluster.member(cluster.leader()).leaseStore.runningMember(), (RaftPeerId) follower);
            faultInjected.set(true);
          }
          return true;
        });

    cluster.stop(first);
    Awaitility.await("new leader after the fault")
        .atMost(Duration.ofSeconds(30))
        .until(faultInjected::get);
    SiteId survivor = cluster.runningSites().getFirst();
    cluster.commitNoOp(survivor);
    return cluster.member(survivor).leaseStore.health().term() - term.get();
  }
}
