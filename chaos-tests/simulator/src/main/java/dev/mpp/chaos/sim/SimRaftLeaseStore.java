package dev.mpp.chaos.sim;

import dev.mpp.chaos.sim.base.InjectedBug;
import dev.mpp.chaos.sim.base.SimRandom;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Models exactly what a correct Raft implementation may do to a proposal: lose it before commit,
 * commit it after its proposer timed out, or commit it twice.
 *
 * <p>There is one append-only log, which each member applies in order at its own pace. A leader
 * commits only while it has two-way contact with a majority. A leader change may lose or commit
 * uncommitted entries. Simulation thread only.
 */
final class SimRaftLeaseStore implements SimLeaseStore {
  private static final long MS = SimWorld.MS;
  private static final long PROPOSAL_TIMEOUT_NANOS = 2_000 * MS;
  private static final int NO_LEADER = -1;

  /** In some schedules, a member that is further behind than this receives a snapshot. */
  private static final int RETAINED_ENTRIES = 40;

  /**
   * A committed log entry.
   *
   * @param proposedAtNanos the true time at which the proposer read its clock
   * @param appendedAtNanos the true time at which a leader had this entry and all earlier ones
   */
  record Entry(
      LeaseCommand command,
      LeaseCommandResult outcome,
      LeaseStoreState after,
      int proposer,
      long proposedAtNanos,
      long appendedAtNanos) {}

  /**
   * A proposal in flight.
   *
   * @param reachedLeaderNanos the true time at which it reached a leader that could not yet commit
   *     it, or {@code Long.MAX_VALUE}
   */
  private record Proposal(
      SimSite from,
      long processGeneration,
      LeaseCommand command,
      long proposedAtNanos,
      long reachedLeaderNanos) {
    Proposal withLeaderArrival(long now) {
      return new Proposal(from, processGeneration, command, proposedAtNanos, now);
    }
  }

  private final SimWorld world;
  private final SimRandom random;
  private final List<Proposal> uncommitted = new ArrayList<>();
  private final List<Entry> log = new ArrayList<>();
  private int leader;
  private int term;
  private boolean electing;

  /** The longest time that one durable write takes on any member. Zero for fast disks. */
  long slowestWriteMillis;

  /** Whether a leader change loses all uncommitted entries, as when the leader was isolated. */
  boolean losesUncommittedEntries;

  /** How many leadership transfers the nodes have started. */
  int transferCount;

  SimRaftLeaseStore(SimWorld world) {
    this.world = world;
    this.random = world.randomStream("lease store");
  }

  int leader() {
    return leader;
  }

  /** Returns the leader's process. There must be a leader. */
  private SimSite leaderNode() {
    return world.voters.get(leader);
  }

  /**
   * Returns a value that changes whenever the leader, a lease holder or a semi-sync replica
   * changes.
   */
  List<Object> roleSnapshot() {
    Stream<Object> roles =
        world.services.stream()
            .map(s -> latestLease(s.name))
            .map(e -> List.of(e.epoch(), e.inSyncSites(), e.relayLog()));
    return Stream.concat(Stream.of(term), roles).toList();
  }

  /**
   * Returns whether the member reaches a node that could take over leadership without harming
   * another service.
   */
  boolean canReachPotentialLeader(int member) {
    List<SimServer> writers = world.servers().stream().filter(SimServer::isWritable).toList();
    return IntStream.range(0, world.sites.length)
        .filter(next -> leader == NO_LEADER || world.net.canConnect(leader, next))
        .filter(next -> writers.stream().allMatch(w -> world.net.canConnect(next, w.site)))
        .anyMatch(next -> hasQuorum(next) && world.net.canConnect(next, member));
  }

  private LeaseStoreState state() {
    return stateAfter(log.size());
  }

  /** Returns the state after the given number of log entries. */
  private LeaseStoreState stateAfter(int applied) {
    return applied == 0 ? LeaseStoreState.EMPTY : log.get(applied - 1).after();
  }

  @Override
  public LeaseStoreState replicaState(SimSite site) {
    return stateAfter(site.appliedEntries);
  }

  @Override
  public LeaseEntry latestLease(ServiceName service) {
    return state().entry(service);
  }

  @Override
  public void onProcessStarting(SimSite site, boolean emptyDisk) {
    // The member recovers a snapshot plus the later entries on its disk.
    site.appliedEntries = emptyDisk ? 0 : Math.max(0, site.appliedEntries - random.nextInt(40));
    site.caughtUp &= !emptyDisk || site.votingOnly;
  }

  @Override
  public void propose(SimSite from, LeaseCommand command) {
    Proposal proposal =
        new Proposal(from, from.processGeneration, command, world.time.now(), Long.MAX_VALUE);
    if ((world.bugs.isEnabled(InjectedBug.FORKED_LEASE_STORE) && from.wouldCommitAlone(this))
        || (world.bugs.isEnabled(InjectedBug.LAN_TAKEOVER) && from.wouldTakeOverAlone())) {
      from.commitAlone(command);
      return;
    }
    int late = world.deployment.lateCommitOneIn();
    if (late > 0 && !world.faultsEnded && random.oneIn(late)) {
      // The proposal reached the leader and is committed regardless of what happens to the
      // proposer.
      long delayNanos =
          random.oneIn(8)
              ? random.nanosBetweenMillis(1200, 9000)
              : random.nanosBetweenMillis(20, 1200);
      Proposal reached = proposal.withLeaderArrival(world.time.now());
      world.time.after(delayNanos, () -> commitIfQuorum(reached));
      if (random.oneIn(2)) {
        return;
      }
    }
    arriveAfter(delayToLeaderNanos(from.index), proposal);
  }

  private long delayToLeaderNanos(int from) {
    return world.net.drawDelayNanos(from, leader == NO_LEADER ? from : leader)
        + random.nanosBetweenMillis(1, 12)
        + drawWriteDelayNanos(1);
  }

  /** Returns how long the given number of consecutive durable writes take. */
  private long drawWriteDelayNanos(int writes) {
    return slowestWriteMillis == 0
        ? 0
        : random.nanosBetweenMillis(writes * slowestWriteMillis / 2, writes * slowestWriteMillis);
  }

  private void arriveAfter(long delayNanos, Proposal proposal) {
    world.time.after(delayNanos, () -> arrive(proposal));
  }

  /**
   * Commits a proposal that reaches a leader with a quorum, or holds it if the leader has no
   * quorum. An undelivered proposal is retried until its timeout.
   */
  private void arrive(Proposal proposal) {
    SimSite from = proposal.from;
    boolean reachesLeader =
        leader != NO_LEADER
            && world.canSend(from, leaderNode())
            && leaderNode().isAlive()
            && !world.net.drawLoss(from.index, leader);
    if (reachesLeader && hasQuorum(leader)) {
      commit(proposal);
    } else if (reachesLeader) {
      uncommitted.add(
          proposal.withLeaderArrival(world.time.now())); // The leader waits for a majority.
      scheduleElectionIfNeeded();
    } else if (from.processGeneration == proposal.processGeneration
        && from.running
        && world.time.now() - proposal.proposedAtNanos < PROPOSAL_TIMEOUT_NANOS
        && !from.frozen) {
      scheduleElectionIfNeeded();
      arriveAfter(random.nanosBetweenMillis(80, 150) + delayToLeaderNanos(from.index), proposal);
    }
  }

  private void commitIfQuorum(Proposal proposal) {
    if (leader != NO_LEADER && hasQuorum(leader)) {
      commit(proposal);
    }
  }

  private void commit(Proposal proposal) {
    LeaseCommand command = world.bugInjector.distortCommand(proposal.command, state());
    LeaseStoreState.Applied applied = state().apply(command);
    long appended =
        Math.max(
            Math.min(proposal.reachedLeaderNanos, world.time.now()),
            log.isEmpty() ? 0 : log.getLast().appendedAtNanos());
    Entry e =
        new Entry(
            command,
            applied.outcome(),
            applied.state(),
            proposal.from.index,
            proposal.proposedAtNanos,
            appended);
    log.add(e);
    if (command instanceof LeaseCommand.TakeOverInstance
        && applied.outcome() instanceof LeaseCommandResult.Accepted) {
      world.onInstanceTookOver(proposal.from);
    }
    world.reportCommitted(e);
    deliver(command, proposal.from.index);
  }

  /**
   * Delivers committed log entries to all sites or, after a no-op, only to the proposer.
   *
   * @param proposer the index of the site that proposed the command
   */
  private void deliver(LeaseCommand command, int proposer) {
    boolean isNoOp = command instanceof LeaseCommand.NoOp;
    for (SimSite s : world.nodes) {
      // Another member's no-op changes nothing, so it is delivered with the next entry.
      if (!isNoOp || s.index == proposer) {
        deliver(s);
      }
    }
  }

  /** Schedules the member to apply its outstanding entries. */
  private void deliver(SimSite site) {
    if (site.running && !site.delivering && leader != NO_LEADER && !site.votingOnly) {
      site.delivering = true;
      site.after(
          world.net.drawDelayNanos(leader, site.index) + site.applyLagNanos,
          () -> applyPendingEntries(site));
    }
  }

  private void applyPendingEntries(SimSite site) {
    site.delivering = false;
    if (site.frozen || leader == NO_LEADER || !world.canConnect(leaderNode(), site)) {
      return; // Delivery is retried when the process resumes or the link heals.
    }
    if (world.deployment.witnessesObserve()
        && log.size() - site.appliedEntries > RETAINED_ENTRIES) {
      site.appliedEntries = log.size();
      site.dispatch(new SiteEvent.LeaseStoreRestored(state()));
    }
    site.discardFork();
    long processGeneration = site.processGeneration;
    int end = log.size();
    while (site.appliedEntries < end && site.processGeneration == processGeneration) {
      site.apply(log.get(site.appliedEntries++));
    }
    site.caughtUp = true;
  }

  /** Retries pending deliveries and checks the leader's quorum. */
  @Override
  public void onTopologyChanged() {
    for (SimSite s : world.nodes) {
      if (s.appliedEntries < log.size()) {
        deliver(s);
      }
    }
    scheduleElectionIfNeeded();
  }

  /** Schedules an election if there is no leader with a quorum. */
  private void scheduleElectionIfNeeded() {
    if (!electing && (leader == NO_LEADER || !hasQuorum(leader))) {
      electing = true;
      world.time.after(random.nanosBetweenMillis(1000, 3200), this::elect);
    }
  }

  /**
   * Keeps a leader that has a quorum, or otherwise elects a random voter that has a quorum, if
   * there is one.
   */
  private void elect() {
    electing = false;
    if (leader != NO_LEADER && hasQuorum(leader)) {
      resolveUncommitted(false);
      return;
    }
    List<SimSite> candidates =
        world.voters.stream().filter(s -> s.canVote() && hasQuorum(s.index)).toList();
    if (candidates.isEmpty()) {
      return; // The next topology change triggers another election.
    }
    installLeader(random.pick(candidates).index);
  }

  /** Starts a new Raft term led by the site with the given index. */
  private void installLeader(int next) {
    leader = next;
    term++;
    world.log(world.sites[next].id + " is the Raft leader in term " + term);
    resolveUncommitted(true);
    onTopologyChanged();
  }

  @Override
  public void transferLeadership(SimSite from, SiteId to) {
    if (leader != NO_LEADER && from == leaderNode()) {
      requestLeadership(world.sites[world.index(to)]);
    }
  }

  @Override
  public Optional<SiteId> leaderSeenBy(SimSite member) {
    return leader != NO_LEADER && world.canConnect(member, leaderNode())
        ? Optional.of(world.sites[leader].id)
        : Optional.empty();
  }

  /** Transfers leadership to the site after a short period without commits. */
  @Override
  public void requestLeadership(SimSite site) {
    if (leader != NO_LEADER && site.index != leader && hasQuorum(leader)) {
      int from = leader;
      leader = NO_LEADER;
      electing = true;
      transferCount++;
      // The candidate stores its term, a voter its vote, and the new leader its first entry.
      world.time.after(
          random.nanosBetweenMillis(5, 300) + drawWriteDelayNanos(3),
          () -> {
            electing = false;
            installLeader(hasQuorum(site.index) ? site.index : from);
            scheduleElectionIfNeeded();
          });
    }
  }

  /** Commits the waiting proposals. If {@code mayLose} is set, each may be dropped instead. */
  private void resolveUncommitted(boolean mayLose) {
    List<Proposal> waiting = List.copyOf(uncommitted);
    uncommitted.clear();
    for (Proposal proposal : waiting) {
      if (!mayLose || (!losesUncommittedEntries && random.oneIn(2))) {
        commit(proposal);
      }
    }
  }

  /** Returns whether the member is alive and has two-way contact with a majority of voters. */
  boolean hasQuorum(int member) {
    SimSite voter = world.voters.get(member);
    if (!voter.isAlive()) {
      return false;
    }
    int reachableVoters = 0;
    for (SimSite s : world.voters) {
      if (s.canVote() && world.canConnect(voter, s)) {
        reachableVoters++;
      }
    }
    return 2 * reachableVoters > world.sites.length;
  }
}
