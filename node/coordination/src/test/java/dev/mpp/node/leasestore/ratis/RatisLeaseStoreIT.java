package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static dev.mpp.node.leasestore.ratis.RatisCluster.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests consensus, recovery and leadership of the Raft lease store with three real members. */
class RatisLeaseStoreIT {
  @TempDir Path directory;
  @AutoClose private RatisCluster cluster;

  @Test
  void exactlyOneConcurrentClaimWins() throws Exception {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    cluster.commitNoOp(cluster.leader());
    cluster.awaitConvergence();
    for (int epoch = 0; epoch < 15; epoch++) {
      LeaseEntry lease = cluster.member(cluster.leader()).state().entry(SERVICE);
      List<CompletableFuture<LeaseCommandResult>> race = new ArrayList<>();
      for (SiteId s : cluster.sites()) {
        var claim =
            new LeaseCommand.Claim(cluster.origin(s), SERVICE, lease.epoch(), lease.renewalCount());
        race.add(cluster.member(s).leaseStore.propose(claim));
      }
      int won = 0;
      for (CompletableFuture<LeaseCommandResult> f : race) {
        won += f.get(10, TimeUnit.SECONDS) instanceof LeaseCommandResult.Accepted ? 1 : 0;
      }
      assertEquals(1, won);
      cluster.awaitConvergence();
      assertEquals(
          lease.epoch() + 1, cluster.member(cluster.leader()).state().entry(SERVICE).epoch());
    }
    assertSameAppliedSequence();
    long claims =
        cluster.member(cluster.leader()).applied().stream()
            .filter(a -> a.startsWith("Claim") && a.contains("-> Accepted"))
            .count();
    assertEquals(15, claims);
  }

  @Test
  @Tag("benchmark")
  void leaderDoesNotSpinWhileFollowerIsDown() {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    SiteId leader = cluster.leader();
    cluster.commitNoOp(leader);
    cluster.awaitConvergence();
    cluster.stop(
        cluster.runningSites().stream().filter(s -> !s.equals(leader)).findFirst().orElseThrow());
    List<Thread> appenders =
        Thread.getAllStackTraces().keySet().stream()
            .filter(t -> t.getName().contains("LogAppenderDaemon"))
            .toList();
    assertTrue(appenders.size() >= 2, appenders::toString);
    var threads = ManagementFactory.getThreadMXBean();
    LongSupplier cpuNanos =
        () -> appenders.stream().mapToLong(t -> threads.getThreadCpuTime(t.threadId())).sum();
    long before = cpuNanos.getAsLong();
    long deadlineNanos = System.nanoTime() + 2_000_000_000L;
    Awaitility.await("two seconds")
        .atMost(Duration.ofSeconds(10))
        .until(() -> System.nanoTime() > deadlineNanos);
    long millis = (cpuNanos.getAsLong() - before) / 1_000_000;
    assertTrue(millis < 400, millis + " ms of a processor");
  }

  /**
   * Compares the entries that each replica reported to its listener, rather than the replicas'
   * state.
   */
  private void assertSameAppliedSequence() {
    // An entry counts as applied shortly before the listener is notified.
    Awaitility.await("streams of one length")
        .atMost(Duration.ofSeconds(10))
        .until(
            () ->
                cluster.runningSites().stream()
                        .map(s -> cluster.member(s).applied().size())
                        .distinct()
                        .count()
                    == 1);
    List<String> first = cluster.member(cluster.runningSites().getFirst()).applied();
    for (SiteId s : cluster.runningSites()) {
      assertEquals(first, cluster.member(s).applied(), "the stream of " + s);
    }
  }

  @Test
  void commitsAfterLeaderStopsAndLeaderRecovers() {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    SiteId first = cluster.leader();
    assertInstanceOf(LeaseCommandResult.Accepted.class, cluster.claim(first));
    cluster.awaitConvergence();
    for (SiteId s : cluster.runningSites()) {
      long applyDelayNanos = cluster.member(s).lastApplyDelayNanos();
      assertEquals(
          !s.equals(first), applyDelayNanos > 0, s + " had it for " + applyDelayNanos + " ns");
    }
    long closeStartNanos = System.nanoTime();
    cluster.stopWithoutSnapshot(first);
    long closeEndNanos = System.nanoTime();

    SiteId other = cluster.runningSites().getFirst();
    cluster.commit(other, new LeaseCommand.NoOp(cluster.origin(other)), Duration.ofSeconds(5));
    System.out.printf(
        "[measured] close %d ms, commits again %d ms after the leader's close%n",
        (closeEndNanos - closeStartNanos) / 1_000_000,
        (System.nanoTime() - closeEndNanos) / 1_000_000);

    RatisCluster.RunningMember restarted = cluster.start(first, true);
    assertEquals(1, restarted.restored().size());
    cluster.commitNoOp(other);
    cluster.awaitConvergence();
    assertEquals(1, restarted.state().entry(SERVICE).epoch());
    assertSameAppliedSequence();
  }

  @Test
  void restoresStateAfterFullRestart() {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    SiteId leader = cluster.leader();
    cluster.claim(leader);
    cluster.awaitConvergence();
    cluster.sites().forEach(cluster::stop);

    cluster.startAll(false);
    cluster.commitNoOp(leader);
    cluster.awaitConvergence();
    assertTrue(cluster.member(leader).state().entry(SERVICE).isHeldBy(leader, "run-1"));
    assertSameAppliedSequence();
  }

  @Test
  void installsSnapshotOnFollowerBehindPurgedLog() {
    cluster = new RatisCluster(directory, 3, 10).startAll(true);
    SiteId leader = cluster.leader();
    cluster.claim(leader);
    cluster.awaitConvergence();
    // Do not select by role, because on a busy machine the leader may have changed.
    SiteId lagging =
        cluster.runningSites().stream().filter(s -> !s.equals(leader)).findFirst().orElseThrow();
    cluster.stop(lagging);
    // Use large commands, so that log segments fill up and are purged.
    List<LeaseCommand.HeldLease> held =
        new ArrayList<>(List.of(new LeaseCommand.HeldLease(SERVICE, 1)));
    for (int i = 0; i < 1000; i++) {
      held.add(new LeaseCommand.HeldLease(new ServiceName("service-" + i + ".eraser.com"), 1));
    }
    for (int i = 0; i < 40; i++) {
      cluster.commit(
          leader, new LeaseCommand.Renew(cluster.origin(leader), held), Duration.ofSeconds(10));
    }

    RatisCluster.RunningMember restarted = cluster.start(lagging, false);
    cluster.awaitConvergence();
    // A proposal retried after a timeout may be applied twice, possibly late.
    long renewal = restarted.state().entry(SERVICE).renewalCount();
    assertTrue(renewal >= 40, "renewal " + renewal);
    assertTrue(
        restarted.restored().size() >= 2, "restored " + restarted.restored().size() + " times");
    assertTrue(restarted.applied().size() < 40, "applied " + restarted.applied().size());
    assertEquals(List.of(), restarted.fatalErrors());

    // The member can restart from its snapshot, whether it received or took it.
    cluster.stop(lagging);
    restarted = cluster.start(lagging, false);
    assertTrue(restarted.restored().getFirst().entry(SERVICE).renewalCount() > 10);
    cluster.commitNoOp(lagging);
    cluster.awaitConvergence();
  }

  @Test
  void transfersLeadershipOnRequest() {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    SiteId preferred = cluster.follower();
    cluster.commitNoOp(preferred);
    cluster.member(preferred).leaseStore.preferLeadership();
    long requestedAtNanos = System.nanoTime();
    Awaitility.await("leadership of " + preferred)
        .atMost(Duration.ofSeconds(8))
        .until(
            () -> {
              cluster.member(preferred).leaseStore.preferLeadership();
              return cluster.member(preferred).leaseStore.health().role().equals("LEADER");
            });
    cluster.commitNoOp(preferred);
    System.out.printf(
        "[measured] leadership moved and committed after %d ms%n",
        (System.nanoTime() - requestedAtNanos) / 1_000_000);
    assertEquals(preferred.name(), cluster.member(preferred).leaseStore.health().leader());
  }

  @Test
  void leaderWithoutQuorumStepsDownDespiteProposals() {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    SiteId leader = cluster.leader();
    cluster.commitNoOp(leader);
    cluster.awaitConvergence(); // Ratis ignores the vote of a member whose log is empty
    List<SiteId> others = cluster.runningSites().stream().filter(s -> !s.equals(leader)).toList();
    others.forEach(cluster::stopWithoutSnapshot);
    RatisLeaseStore isolated = cluster.member(leader).leaseStore;
    long[] lastProposalNanos = {System.nanoTime()};
    Awaitility.await("end of the leadership")
        .atMost(Duration.ofSeconds(8))
        .until(
            () -> {
              if (System.nanoTime() - lastProposalNanos[0] > 100_000_000) {
                lastProposalNanos[0] = System.nanoTime();
                var unused = isolated.propose(new LeaseCommand.NoOp(cluster.origin(leader)));
              }
              return !isolated.health().role().equals("LEADER");
            });
    cluster.start(others.getFirst(), false);
    cluster.commitNoOp(leader);
    cluster.awaitConvergence();
    assertSameAppliedSequence();
  }

  /** gRPC backs off reconnecting for up to two minutes and fails calls in between. */
  @Test
  void commitsPromptlyAfterLongQuorumLoss() throws Exception {
    cluster = new RatisCluster(directory, 3, 2000).startAll(true);
    cluster.commitNoOp(cluster.leader());
    cluster.awaitConvergence();
    SiteId behind = cluster.follower();
    cluster.stop(behind);
    SiteId survivor = cluster.follower();
    cluster.commitNoOp(survivor); // only this member can be elected now
    cluster.stop(cluster.leader());
    Thread.sleep(Duration.ofSeconds(52)); // the outage
    cluster.start(behind, false);
    cluster.commitNoOp(survivor);
  }

  @Test
  void proposalTimesOutWithoutQuorum() {
    cluster = new RatisCluster(directory, 3, 2000);
    SiteId isolated = cluster.sites().getFirst();
    cluster.start(isolated, true);
    CompletableFuture<LeaseCommandResult> proposal = cluster.proposeNoOp(isolated);
    assertFalse(proposal.isDone(), "propose() must return before the proposal times out");
    assertThrowsWithMessage(
        ExecutionException.class, () -> proposal.get(3, TimeUnit.SECONDS), "not committed within");
    assertEquals("", cluster.member(isolated).leaseStore.health().leader());
  }
}
