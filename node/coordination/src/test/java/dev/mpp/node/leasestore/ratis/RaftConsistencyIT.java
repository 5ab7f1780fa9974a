package dev.mpp.node.leasestore.ratis;

import static dev.mpp.node.leasestore.ratis.RatisCluster.SERVICE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.RaftMemberIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Tests A2 of safety.md by comparing what real members apply during partitions, restarts, snapshots
 * and membership changes.
 *
 * <p>Every command is a distinct renewal of one lease, so the renewal count after a command is the
 * command's position in the history, also on a member that started from a snapshot. A seed
 * determines the faults, but not the timing or the winners of elections.
 */
class RaftConsistencyIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final SiteId HOLDER = new SiteId("site1");
  private static final List<String> RECEIVE_POINTS =
      List.of(
          "RaftServerImpl.appendEntries",
          "RaftServerImpl.requestVote",
          "RaftServerImpl.installSnapshot");

  private enum Fault {
    ISOLATE_LEADER,
    ISOLATE_MEMBER,
    CUT_LINK,
    STOP,
    STOP_WITHOUT_SNAPSHOT,
    TRANSFER_LEADERSHIP,
    REPLACE_MEMBER
  }

  private record Link(SiteId from, SiteId to) {}

  @TempDir Path directory;
  @AutoClose private RatisCluster cluster;
  private final Set<Link> cutLinks = ConcurrentHashMap.newKeySet();
  private final Map<Long, LeaseCommand> history = new ConcurrentHashMap<>();
  private final Set<LeaseCommand> acknowledged = ConcurrentHashMap.newKeySet();
  private final List<String> divergences = new CopyOnWriteArrayList<>();
  private final Set<String> conflicts = ConcurrentHashMap.newKeySet();

  /** The members that are stopped or have a cut link; always a minority. */
  private final List<SiteId> impaired = new ArrayList<>();

  @AfterEach
  void removeInjectedCode() {
    RECEIVE_POINTS.forEach(CodeInjectionForTesting::remove);
    ((Logger) LoggerFactory.getLogger("org.apache.ratis")).setLevel(Level.ERROR);
  }

  /** With plain Ratis 3.3.0, the lagging member applies renewals that no majority ever stored. */
  @Test
  void formerLeaderDoesNotReplicateEntriesThatSnapshotReplaced() {
    start(5, 50);
    SiteId former = leader();
    SiteId lagging = cluster.follower();
    cluster.stop(lagging);
    isolate(former);
    propose(former, 90);
    await("the isolated leader has a long log", () -> log(former).getNextIndex() > 90);
    await("the isolated leader steps down", () -> !raft(former).info().isLeader());
    commit(55);
    cutLinks.clear();
    impaired.clear();
    cluster.awaitConvergence(TIMEOUT);
    assertTrue(cluster.member(former).restored().size() > 1, "a snapshot was installed");

    transferLeadership(former);
    cluster.start(lagging, false);
    await("the lagging member applies entries", () -> position(lagging) > 20);
    assertEquals(List.of(), divergences);
    healAndVerify();
  }

  @Test
  void membersApplySameHistoryUnderEachFault() throws IOException {
    runRandomFaults(3, 1, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  @Tag("soak")
  void membersApplySameHistoryUnderManyFaults(int size) throws IOException {
    runRandomFaults(size, Long.getLong("raft.seed", new Random().nextLong()), 8);
  }

  /** Injects each kind of fault the given number of times, in random order. */
  private void runRandomFaults(int size, long seed, int repetitions) throws IOException {
    Random random = new Random(seed);
    start(size, 10);
    List<Fault> faults = new ArrayList<>();
    for (int i = 0; i < repetitions; i++) {
      Collections.addAll(faults, Fault.values());
    }
    Collections.shuffle(faults, random);
    for (Fault fault : faults) {
      if (impaired.size() == size / 2) {
        heal(impaired.get(random.nextInt(impaired.size())));
      }
      System.out.printf("seed %d: %s, already impaired: %s%n", seed, fault, impaired);
      propose(pick(healthySites(), random), random.nextInt(5));
      inject(fault, random);
      commit(5 + random.nextInt(20));
      verify();
    }
    healAndVerify();
  }

  private void inject(Fault fault, Random random) throws IOException {
    SiteId site = pick(healthySites(), random);
    switch (fault) {
      case ISOLATE_LEADER -> {
        SiteId leader = leader();
        isolate(leader);
        propose(leader, 20 + random.nextInt(60));
      }
      case ISOLATE_MEMBER -> isolate(site);
      case CUT_LINK -> {
        impaired.add(site);
        SiteId other = pick(healthySites(), random);
        cutLinks.add(random.nextBoolean() ? new Link(site, other) : new Link(other, site));
      }
      case STOP -> {
        impaired.add(site);
        cluster.stop(site);
      }
      case STOP_WITHOUT_SNAPSHOT -> {
        impaired.add(site);
        cluster.stopWithoutSnapshot(site);
      }
      case TRANSFER_LEADERSHIP -> transferLeadership(site);
      case REPLACE_MEMBER -> replace(site);
    }
  }

  private void start(int size, long snapshotEvery) {
    cluster = new RatisCluster(directory, size, snapshotEvery);
    // Ratis logs a stack trace for every request on a cut link.
    ((Logger) LoggerFactory.getLogger("org.apache.ratis")).setLevel(Level.OFF);
    cluster.applyObserver =
        (member, command, after) -> {
          compareWithHistory(member, command, after);
          compareLogWithSnapshot(member);
        };
    for (String point : RECEIVE_POINTS) {
      CodeInjectionForTesting.put(
          point,
          (to, from, _) -> {
            if (cutLinks.contains(new Link(siteOf(from), siteOf(to)))) {
              throw new IllegalStateException("the link is cut");
            }
            return true;
          });
    }
    cluster
        .startAll(true)
        .commit(HOLDER, new LeaseCommand.Claim(cluster.origin(HOLDER), SERVICE, 0, 0), TIMEOUT);
    cluster.awaitConvergence(TIMEOUT);
  }

  private void compareWithHistory(
      RatisLeaseStore member, LeaseCommand command, LeaseStoreState after) {
    if (command instanceof LeaseCommand.Renew) {
      long position = after.entry(SERVICE).renewalCount();
      LeaseCommand first = history.computeIfAbsent(position, _ -> command);
      if (!first.equals(command)) {
        divergences.add(
            "%s applied command %d instead of %d at position %d"
                .formatted(
                    member.localMemberId(),
                    command.origin().sequence(),
                    first.origin().sequence(),
                    position));
      }
    }
  }

  /** Runs for every applied command, because the member's next snapshot would hide a conflict. */
  private void compareLogWithSnapshot(RatisLeaseStore member) {
    LocalRaftMember raft = member.runningMember();
    var snapshot = raft == null ? null : raft.division.getStateMachine().getLatestSnapshot();
    TermIndex logged =
        snapshot == null ? null : raft.division.getRaftLog().getTermIndex(snapshot.getIndex());
    if (logged != null && !logged.equals(snapshot.getTermIndex())) {
      conflicts.add(
          "%s has entry %s and snapshot %s"
              .formatted(member.localMemberId(), logged, snapshot.getTermIndex()));
    }
  }

  private void verify() {
    assertEquals(List.of(), divergences);
    assertEquals(Set.of(), conflicts);
    for (SiteId site : cluster.runningSites()) {
      assertEquals(List.of(), cluster.member(site).fatalErrors(), site.name());
      assertFalse(cluster.isRolledBack(site), site + " reports a rollback");
    }
  }

  private void healAndVerify() {
    List.copyOf(impaired).forEach(this::heal);
    commit(1);
    cluster.awaitConvergence(TIMEOUT);
    verify();
    List<LeaseCommand> lost = new ArrayList<>(acknowledged);
    lost.removeAll(history.values());
    assertEquals(List.of(), lost, "acknowledged commands that are not in the history");
    long end = Collections.max(history.keySet());
    await(
        "all members reach the end of the history",
        () -> cluster.sites().stream().allMatch(site -> position(site) >= end));
  }

  private void isolate(SiteId site) {
    if (!impaired.contains(site)) {
      impaired.add(site);
    }
    for (SiteId other : cluster.sites()) {
      cutLinks.add(new Link(site, other));
      cutLinks.add(new Link(other, site));
    }
  }

  /** Does not wait for the member to catch up, so the next fault overlaps with its recovery. */
  private void heal(SiteId site) {
    impaired.remove(site);
    cutLinks.removeIf(link -> !impaired.contains(link.from()) && !impaired.contains(link.to()));
    if (!cluster.runningSites().contains(site)) {
      cluster.start(site, false);
    }
  }

  /** Loses the member's disk, and replaces the voter as {@code mpp node replace} does. */
  private void replace(SiteId site) throws IOException {
    healAndVerify();
    cluster.stop(site);
    Files.move(cluster.storage(site), Files.createTempDirectory(directory, "lost").resolve("disk"));
    cluster.join(site);
    List<LeaseStore.Member> voters = cluster.sites().stream().map(cluster::asMember).toList();
    Awaitility.await("the replacement votes")
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .untilAsserted(
            () -> {
              LeaseStore store = cluster.member(leader()).leaseStore;
              store.changeVoters(store.voters(), voters);
            });
  }

  private void transferLeadership(SiteId target) {
    await(
        target + " leads",
        () -> {
          commit(1);
          SiteId leader = leader();
          cluster.member(leader).leaseStore.yieldLeadership(findNextLeader(leader, target));
          return leader.equals(target);
        });
  }

  /** A leader can keep its quorum without a link to the target. It then yields in two steps. */
  private SiteId findNextLeader(SiteId leader, SiteId target) {
    return isConnected(leader, target)
        ? target
        : healthySites().stream()
            .filter(site -> isConnected(leader, site))
            .findFirst()
            .orElse(target);
  }

  private boolean isConnected(SiteId one, SiteId other) {
    return !cutLinks.contains(new Link(one, other)) && !cutLinks.contains(new Link(other, one));
  }

  /** Proposes renewals without waiting. They may or may not be committed. */
  private void propose(SiteId from, int count) {
    for (int i = 0; i < count; i++) {
      LeaseCommand command = renewal();
      var _ =
          cluster.member(from).leaseStore.propose(command).thenRun(() -> acknowledged.add(command));
    }
  }

  private void commit(int count) {
    for (int i = 0; i < count; i++) {
      LeaseCommand command = renewal();
      await(
          "a renewal is committed",
          () ->
              cluster
                  .member(leader())
                  .leaseStore
                  .propose(command)
                  .handle((_, failure) -> failure == null)
                  .get());
      acknowledged.add(command);
    }
  }

  private LeaseCommand renewal() {
    return new LeaseCommand.Renew(
        cluster.origin(HOLDER), List.of(new LeaseCommand.HeldLease(SERVICE, 1)));
  }

  private SiteId leader() {
    var leader = new AtomicReference<SiteId>();
    await(
        "a leader",
        () -> {
          cluster.runningSites().stream()
              .filter(site -> raft(site).info().isLeaderReady())
              .findFirst()
              .ifPresent(leader::set);
          return leader.get() != null;
        });
    return leader.get();
  }

  private List<SiteId> healthySites() {
    return cluster.sites().stream().filter(site -> !impaired.contains(site)).toList();
  }

  private long position(SiteId site) {
    return cluster.member(site).state().entry(SERVICE).renewalCount();
  }

  private LocalRaftMember raft(SiteId site) {
    return cluster.member(site).leaseStore.runningMember();
  }

  private RaftLog log(SiteId site) {
    return raft(site).division.getRaftLog();
  }

  private static SiteId siteOf(Object memberId) {
    return new SiteId(RaftMemberIds.siteNameOf(memberId.toString()));
  }

  private static SiteId pick(List<SiteId> sites, Random random) {
    return sites.get(random.nextInt(sites.size()));
  }

  private void await(String description, Callable<Boolean> condition) {
    try {
      Awaitility.await(description).atMost(TIMEOUT).pollDelay(Duration.ZERO).until(condition);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          "timed out waiting for: %s%ncut links: %s%n%s"
              .formatted(description, cutLinks, cluster.describeMembers()),
          e);
    }
  }
}
