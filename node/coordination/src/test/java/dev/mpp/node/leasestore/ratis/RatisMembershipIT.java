package dev.mpp.node.leasestore.ratis;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding, removing and replacing voters with real replicas. */
final class RatisMembershipIT {
  private static final SiteId SITE1 = new SiteId("site1");
  private static final SiteId SITE2 = new SiteId("site2");
  private static final SiteId SITE3 = new SiteId("site3");
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String RECEIVE_ENTRIES = "RaftServerImpl.appendEntries";

  @TempDir private Path dir;
  @AutoClose private RatisCluster cluster;

  @BeforeEach
  void startCluster() {
    cluster = new RatisCluster(dir, 3, 1000);
    cluster.startAll(true).commitNoOp(SITE1);
  }

  @AfterEach
  void removeInjectedCode() {
    CodeInjectionForTesting.remove(RECEIVE_ENTRIES);
  }

  /** Stops the member, moves its storage away and returns the new location. */
  private Path loseDisk(SiteId site) throws IOException {
    cluster.stop(site);
    return Files.move(cluster.storage(site), dir.resolve("lost-" + site));
  }

  private void addOrReplaceVoter(SiteId site) throws IOException {
    LeaseStore leaseStore = cluster.member(SITE1).leaseStore;
    List<LeaseStore.Member> from = leaseStore.voters();
    List<LeaseStore.Member> to = new ArrayList<>(from);
    to.removeIf(m -> m.site().equals(site));
    to.add(cluster.asMember(site));
    leaseStore.changeVoters(from, to);
  }

  @Test
  void replacedMemberVotesAfterDiskLoss() throws Exception {
    loseDisk(SITE3);
    assertThrowsWithMessage(
        LeaseStoreStartException.class, () -> cluster.start(SITE3, false), "mpp node replace");
    cluster.join(SITE3);
    String id = cluster.member(SITE3).leaseStore.localMemberId();
    assertNotEquals("site3", id);
    addOrReplaceVoter(SITE3);
    cluster.commitNoOp(SITE1);
    cluster.awaitConvergence();
    assertEquals(
        List.of("site1", "site2", id),
        cluster.member(SITE1).leaseStore.voters().stream().map(LeaseStore.Member::id).toList());

    cluster.stop(SITE3);
    cluster.start(SITE3, false);
    assertEquals(id, cluster.member(SITE3).leaseStore.localMemberId());
    cluster.stop(SITE2);
    cluster.commitNoOp(SITE3);
    cluster.commitNoOp(SITE1);
  }

  /**
   * The two old voters commit the change without the new voter, which refuses to vote until it has
   * received the change.
   */
  @Test
  void survivesLossOfLeaderRightAfterSlowReplacement() throws Exception {
    loseDisk(SITE3);
    String replacement = cluster.join(SITE3).leaseStore.localMemberId();
    var requestsToLose = new AtomicInteger(20);
    var leaderIsLost = new AtomicBoolean();
    CodeInjectionForTesting.put(
        RECEIVE_ENTRIES,
        (to, from, arguments) -> {
          boolean hasCaughtUp = !((AppendEntriesRequestProto) arguments[1]).getInitializing();
          boolean isSlow =
              to.toString().equals(replacement)
                  && hasCaughtUp
                  && requestsToLose.getAndDecrement() > 0;
          if (from.toString().equals(SITE1.name()) && (isSlow || leaderIsLost.get())) {
            throw new IllegalStateException("the request is lost");
          }
          return true;
        });
    addOrReplaceVoter(SITE3);
    leaderIsLost.set(true);
    cluster.stop(SITE1);

    cluster.commit(SITE2, new LeaseCommand.NoOp(cluster.origin(SITE2)), TIMEOUT.multipliedBy(3));
  }

  @Test
  void lostReplacementDoesNotBlockNextOne() throws Exception {
    loseDisk(SITE3);
    cluster.join(SITE3);
    LeaseStore leaseStore = cluster.member(SITE1).leaseStore;
    List<LeaseStore.Member> from = leaseStore.voters();
    var to = List.of(from.get(0), from.get(1), cluster.asMember(SITE3));
    cluster.stop(SITE3);
    Files.move(cluster.storage(SITE3), dir.resolve("lost-again"));
    var first =
        new FutureTask<>(
            () -> assertThrows(IOException.class, () -> leaseStore.changeVoters(from, to)));
    Thread changeThread = Thread.ofPlatform().start(first);
    Awaitility.await("it waits for the member")
        .atMost(TIMEOUT)
        .until(
            () ->
                Stream.of(changeThread.getStackTrace())
                    .anyMatch(f -> f.getMethodName().equals("timedGet")));
    changeThread.interrupt();
    first.get();
    try (var renewals = Executors.newSingleThreadScheduledExecutor()) {
      var unused =
          renewals.scheduleAtFixedRate(
              () -> cluster.proposeNoOp(SITE1), 0, 100, TimeUnit.MILLISECONDS);
      cluster.join(SITE3);
      addOrReplaceVoter(SITE3);
    }
    cluster.commitNoOp(SITE3);
  }

  /** With one original member down, the joining member would complete the quorum if it voted. */
  @Test
  void joiningMemberDoesNotVoteUntilAdded() throws Exception {
    loseDisk(SITE3);
    cluster.join(SITE3);
    cluster.stop(SITE2);
    var proposal = cluster.proposeNoOp(SITE1);
    assertThrows(ExecutionException.class, () -> proposal.get(10, TimeUnit.SECONDS));
    var health = cluster.member(SITE3).leaseStore.health();
    assertEquals("", health.leader());
    assertEquals(0, health.term(), "it took part in no election");
    cluster.start(SITE2, false);
    cluster.commitNoOp(SITE1);
  }

  @Test
  void oldDiskOfReplacedMemberDoesNotCountForQuorum() throws Exception {
    Path lost = loseDisk(SITE3);
    cluster.join(SITE3);
    addOrReplaceVoter(SITE3);
    cluster.commitNoOp(SITE1);
    cluster.stop(SITE3);
    Files.move(cluster.storage(SITE3), dir.resolve("new-site3"));
    Files.move(lost, cluster.storage(SITE3));
    cluster.start(SITE3, false);
    Awaitility.await("the news that it was removed")
        .atMost(TIMEOUT)
        .until(
            () ->
                cluster.member(SITE3).fatalErrors().stream()
                        .anyMatch(f -> f.contains("was removed"))
                    || cluster.member(SITE3).leaseStore.health().role().equals("CANDIDATE"));
    cluster.stop(SITE2);
    var proposal = cluster.proposeNoOp(SITE1);
    assertThrows(ExecutionException.class, () -> proposal.get(10, TimeUnit.SECONDS));
    cluster.start(SITE2, false);
    cluster.commitNoOp(SITE1);
  }

  @Test
  void addsAndRemovesVoter() throws Exception {
    SiteId site4 = cluster.addSite();
    cluster.join(site4);
    addOrReplaceVoter(site4);
    cluster.commitNoOp(site4);
    cluster.awaitConvergence();
    LeaseStore leaseStore = cluster.member(SITE1).leaseStore;
    List<LeaseStore.Member> all = leaseStore.voters();
    assertEquals(4, all.size());
    Awaitility.await("the news")
        .atMost(TIMEOUT)
        .until(() -> cluster.member(SITE2).membershipChanges().contains("3 to 4"));
    leaseStore.changeVoters(all, all.stream().filter(m -> !m.site().equals(SITE2)).toList());
    Awaitility.await("the farewell")
        .atMost(TIMEOUT)
        .until(() -> !cluster.member(SITE2).fatalErrors().isEmpty());
    assertContains(cluster.member(SITE2).fatalErrors().getFirst(), "this node was removed");
    cluster.stop(SITE2);
    cluster.commitNoOp(site4);
    cluster.awaitConvergence();
  }

  @Test
  void rejectsChangeBasedOnStaleMembership() throws Exception {
    LeaseStore leaseStore = cluster.member(SITE1).leaseStore;
    List<LeaseStore.Member> old = leaseStore.voters();
    List<LeaseStore.Member> two = old.subList(0, 2);
    leaseStore.changeVoters(old, two);
    assertThrows(IOException.class, () -> leaseStore.changeVoters(old, old));
    cluster.stop(SITE3);
    cluster.commitNoOp(SITE1);
  }
}
