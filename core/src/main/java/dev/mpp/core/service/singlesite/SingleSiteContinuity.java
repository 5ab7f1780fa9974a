package dev.mpp.core.service.singlesite;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.continuity.WriterContinuity;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PendingFence;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.writability.WritabilityRule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the ACTIVE server of a single-site deployment writable while MPP is down, because no other
 * node could promote a replacement (R14).
 *
 * <p>The server gets a <i>replica list</i> ({@link SiteCommand.KeepWritableUnattended}). Its
 * dead-man switch then checks whether one of these replicas is still connected:
 *
 * <pre>
 * MPP      replica connected  the server
 * running  any                is writable while MPP holds its dead-man lock, as usual
 * down     yes                stays writable, because it has not been replaced
 * down     no                 fences itself within the time that WritabilityRule allows
 * down     has no replicas    stays writable, because nothing could replace it
 * </pre>
 *
 * <p>Another server is therefore promoted only when every possibly writable server has a verified
 * fence, or has had time to fence itself after all other servers reported that they stopped
 * receiving (R14).
 *
 * <p>Event-loop thread only.
 */
public final class SingleSiteContinuity implements WriterContinuity {

  private static final long RETRY_NANOS = 2_000_000_000L;

  /** Most fences are verified within this time, and no replica has to be stopped. */
  private static final long USUAL_FENCE_NANOS = 1_000_000_000L;

  /** The replica list is sent again periodically, because accounts and addresses change. */
  private static final long REFRESH_INTERVAL_NANOS = 60_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandRouter commandRouter;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionProgress promotionProgress;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;
  private final ReplicationReconciler replication;

  /** Earlier replica lists that may still be in force; cleared once a new replica list succeeds. */
  private final List<SiteEvent.UnattendedWriterRestored> earlierLists = new ArrayList<>();

  private final CommandTracker command = new CommandTracker();

  /** Since when no replica has been connected to a former writer that was removed from the pool. */
  private long removedWriterAbandonedSinceNanos = LeaseClock.NEVER;

  private boolean listInForce;

  /** The last replica list that was sent. */
  private List<ServerAddress> listedReplicas = List.of();

  /**
   * Servers that must have fenced themselves, each with the start time of the fence that waited for
   * it.
   */
  private final Map<ServerAddress, Long> selfFencedServers = new HashMap<>();

  private String unattendedWriterNotice = "";

  public SingleSiteContinuity(
      ServiceContext context,
      PromotionProgress promotionProgress,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode,
      ReplicationReconciler replication) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandRouter = context.commandRouter();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.promotionProgress = promotionProgress;
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.replication = replication;
  }

  /**
   * Forgets the current replica list. A new ACTIVE server has the normal dead-man switch until it
   * gets its own replica list.
   */
  public void resetReplicaList() {
    listInForce = false;
    command.reset();
  }

  /**
   * Handles a change of the pool's servers. The ACTIVE server uses its old replica list until it
   * gets a new one.
   */
  public void onPoolChanged(List<ServerAddress> previousServers, long nowNanos) {
    PoolState.Server active = localPool.pool().active().orElse(null);
    boolean commandPending = command.isPending();
    if (active != null && (listInForce || commandPending)) {
      List<ServerAddress> others =
          previousServers.stream().filter(address -> !address.equals(active.address())).toList();
      earlierLists.add(
          new SiteEvent.UnattendedWriterRestored(topology.name(), active.address(), others));
    }
    resetReplicaList();
    if (commandPending) {
      // Make sure that the older command reaches the server first.
      command.scheduleAt(nowNanos + 2 * RETRY_NANOS);
    }
  }

  /**
   * Continues with a discovered writer. Its earlier replica list stays in force if it has the same
   * replicas.
   */
  public void onWriterResumed(LocalServerState server) {
    resetReplicaList();

    listInForce =
        earlierLists.size() == 1
            && earlierLists.getFirst().server().equals(server.address)
            && Set.copyOf(replicasToCheck(server))
                .equals(Set.copyOf(earlierLists.getFirst().replicas()));
  }

  public void restoreReplicaList(SiteEvent.UnattendedWriterRestored list) {
    earlierLists.add(list);
  }

  @Override
  public boolean staysWritableUnattended(long nowNanos) {
    LocalServerState active = localPool.activeServer();
    return active != null
        && !active.fence.isPending()
        && wouldPassReplicaCheck()
        && ownership.localMaintenance().isEmpty()
        && lease.canActAsHolder(nowNanos)
        && !promotionProgress.hasPromotion()
        && !ownership.isReleasing()
        && !ownership.switchoverPhase().requiresFence();
  }

  /** Returns false, because a running node of a single site can always renew its lease. */
  @Override
  public boolean keepsWritable(@Nullable LocalServerState server) {
    return false;
  }

  /** Returns false, because there is no other site. */
  @Override
  public boolean postponesClaim(long nowNanos) {
    return false;
  }

  private boolean wouldPassReplicaCheck() {
    boolean excludesSemiSyncReplica =
        // Only the other replicas can then keep it writable.
        topology.service().usesSemiSyncReplica() && topology.hasMoreThanTwoServers();
    return listInForce
        && (!excludesSemiSyncReplica
            || listedReplicas.stream()
                .map(localPool::localServerOrNull)
                .anyMatch(
                    server ->
                        server != null
                            && server.polls.pollFailure() == null
                            && server.polls.isConnectedToSource()));
  }

  /**
   * Returns whether the stored replica list may name a former ACTIVE server. After a restart, MPP
   * would wait for that server before promoting another.
   */
  public boolean mayStoredListBeStale() {
    return requiresReplicaCheck()
        && ownership.hasEverHadActive()
        && !(listInForce && localPool.activeServer() != null);
  }

  /** Sends the ACTIVE server its replica list if it is new, has changed or is due for a refresh. */
  public void renewReplicaList(StepContext step) {
    LocalServerState server = topology.isSingleSite() ? localPool.activeServer() : null;
    if (server == null
        || server.fence.isPending()
        || !server.polls.wasPolledSince(server.writability.promotedAtNanos())
        || strictMode.isSuspended(server.address)) {
      return;
    }
    List<ServerAddress> servers = replicasToCheck(server);
    if (!command.isDue(step.nowNanos())
        && (command.isPending() || !listInForce || servers.equals(listedReplicas))) {
      return;
    }
    listedReplicas = servers;
    command.scheduleAt(step.nowNanos() + RETRY_NANOS);
    long commandId = commandRouter.begin(command, step, this::onListResult);
    step.emit(
        new SiteCommand.KeepWritableUnattended(
            topology.name(), server.address, commandId, listedReplicas));
  }

  /**
   * Returns the replicas for the replica list. The check kills their sessions, so a semi-sync
   * replica that acknowledges on a single connection is excluded.
   */
  private List<ServerAddress> replicasToCheck(LocalServerState active) {
    Optional<ServerAddress> assigned =
        replicaSelector.currentAssignment().map(SiteView.SemiSyncAssignment::server);
    return localPool.localServers().stream()
        .filter(server -> server != active)
        .map(server -> server.address)
        .filter(
            address ->
                !topology.hasMoreThanTwoServers()
                    || !assigned
                        .map(address::equals)
                        .orElse(lease.entry().relayLog().belongsTo(address)))
        .toList();
  }

  /**
   * Handles the result of sending the replica list. Success replaces all earlier replica lists;
   * failure leaves them in force.
   */
  private void onListResult(SiteEvent.ChangeDone done, StepContext step) {
    listInForce |= done.ok(); // A failed command leaves the previous replica list in force.
    if (done.ok()) {
      earlierLists.clear();
      command.scheduleAt(step.nowNanos() + REFRESH_INTERVAL_NANOS);
    }
    if (command.recordOutcome(done.detail())) {
      journal.append(
          step,
          JournalKind.UNATTENDED_WRITES,
          done.server(),
          done.ok() ? "ALLOWED" : "FAILED",
          done.detail());
    }
  }

  /**
   * For each possibly writable server that cannot be fenced, stops its replicas. Its dead-man
   * timeout counts only after it has had time to notice that.
   */
  public void awaitUnattendedWriters(StepContext step) {
    if (!topology.isSingleSite()) {
      return;
    }
    String previousNotice = unattendedWriterNotice;
    unattendedWriterNotice = "";
    findRemovedWriter().ifPresent(removed -> awaitRemovedWriter(removed, step));
    for (LocalServerState server : localPool.localServers()) {
      if (!server.fence.isPending()) {
        selfFencedServers.remove(server.address);

      } else if (requiresReplicaCheck() && !hasSelfFenced(server)) {
        awaitSelfFence(server, step);
      }
    }
    if (!unattendedWriterNotice.isEmpty() && !unattendedWriterNotice.equals(previousNotice)) {
      journal.append(
          step,
          JournalKind.UNATTENDED_WRITES,
          topology.localSite(),
          "WAITING",
          unattendedWriterNotice);
    }
  }

  /**
   * Returns whether a server running without MPP must check for connected replicas to stay
   * writable, which applies to single-site failover pools with several servers.
   */
  private boolean requiresReplicaCheck() {
    return topology.isSingleSite() && localPool.localServers().size() > 1;
  }

  /**
   * Returns whether the server is considered to have made itself read-only during its current
   * fence.
   */
  private boolean hasSelfFenced(LocalServerState server) {
    Long fenceStartNanos = selfFencedServers.get(server.address);
    return fenceStartNanos != null && fenceStartNanos == server.fence.startedAtNanos();
  }

  private void awaitSelfFence(LocalServerState possibleWriter, StepContext step) {
    // Stopping the replicas early would make a firewall look like a crash.
    long graceNanos =
        possibleWriter.polls.pollFailure() == PollFailure.REFUSED
            ? PendingFence.SHUTDOWN_GRACE_NANOS
            : 0;
    boolean fenceOverdue =
        step.nowNanos() - possibleWriter.fence.startedAtNanos() >= USUAL_FENCE_NANOS + graceNanos;
    String waitReason = disconnectReplicasOf(possibleWriter.address, fenceOverdue, step);
    possibleWriter.fence.recordReplicasDisconnected(waitReason.isEmpty(), step.nowNanos());
    if (possibleWriter.deadMan.isWaitOver(step.nowNanos())) {
      selfFencedServers.put(possibleWriter.address, possibleWriter.fence.startedAtNanos());
    } else if (fenceOverdue) {
      publishWaitReason(possibleWriter.address, waitReason);
    }
  }

  /**
   * Returns a server that has an earlier replica list and is no longer in the pool, while a
   * promotion is in progress.
   */
  private Optional<ServerAddress> findRemovedWriter() {
    return earlierLists.stream()
        .map(SiteEvent.UnattendedWriterRestored::server)
        .filter(
            address ->
                localPool.localServerOrNull(address) == null && promotionProgress.hasPromotion())
        .findFirst();
  }

  /**
   * Accepts an operator's statement that a removed server is shut down. Its replica list stays on
   * disk until another server gets one, so a process that starts earlier asks again.
   *
   * @return the reply; empty if the server has no replica list
   */
  public Optional<OperatorResult> forgetRemovedWriter(ServerAddress address, boolean dryRun) {
    if (earlierLists.stream().noneMatch(list -> list.server().equals(address))) {
      return Optional.empty();
    } else if (localPool.localServerOrNull(address) != null) {
      return Optional.of(
          OperatorResult.refused(
              address + " is in the pool", "remove it from mpp.yml and restart MPP"));
    }
    earlierLists.removeIf(list -> !dryRun && list.server().equals(address));
    return Optional.of(
        OperatorResult.started(
            ("another server will be promoted in place of %s without verification: its"
                    + " unreplicated transactions are lost, and if it is still running, this"
                    + " causes split brain")
                .formatted(address)));
  }

  /** Waits until a removed server, which MPP cannot fence, must have fenced itself. */
  private void awaitRemovedWriter(ServerAddress removedWriter, StepContext step) {
    String waitReason = disconnectReplicasOf(removedWriter, true, step);
    removedWriterAbandonedSinceNanos =
        LeaseClock.trackTrueSince(
            waitReason.isEmpty(), removedWriterAbandonedSinceNanos, step.nowNanos());
    if (waitReason.isEmpty()
        && step.nowNanos() - removedWriterAbandonedSinceNanos
            >= WritabilityRule.replicaCheckWaitNanos(topology.config().timing())) {
      earlierLists.removeIf(list -> list.server().equals(removedWriter));
      removedWriterAbandonedSinceNanos = LeaseClock.NEVER;
      return;
    }
    publishWaitReason(removedWriter, waitReason);
  }

  /**
   * Sets the status notice that promotion is waiting for a server that may still be writable.
   *
   * @param waitReason why a replica may still be connected, or an empty string if only the
   *     self-fence delay remains
   */
  private void publishWaitReason(ServerAddress possibleWriter, String waitReason) {
    unattendedWriterNotice =
        ("%s may have stayed writable while MPP was down, so no other server is"
                + " promoted until it is fenced: %s")
            .formatted(
                possibleWriter,
                waitReason.isEmpty()
                    ? "it has no connected replicas, so it fences itself within %d s"
                        .formatted(
                            WritabilityRule.replicaCheckWaitNanos(topology.config().timing())
                                / 1_000_000_000L)
                    : waitReason);
  }

  /**
   * Stops the server's replicas if the fence is overdue.
   *
   * @return why a replica may still be connected; empty if none is
   */
  private String disconnectReplicasOf(
      ServerAddress possibleWriter, boolean fenceOverdue, StepContext step) {
    String waitReason = describeOutdatedList(possibleWriter);
    for (LocalServerState other : localPool.localServers()) {
      String reason =
          other.address.equals(possibleWriter)
              ? ""
              : disconnectReplica(other, possibleWriter, fenceOverdue, step);
      waitReason = waitReason.isEmpty() ? reason : waitReason;
    }
    return waitReason;
  }

  /**
   * Returns a message if the server's replica list is empty or has unknown replicas, so that it
   * stays writable whatever the current pool does. Otherwise returns an empty string.
   */
  private String describeOutdatedList(ServerAddress possibleWriter) {
    return earlierLists.stream()
        .filter(list -> list.server().equals(possibleWriter))
        .filter(list -> list.replicas().isEmpty() || !areAllInPool(list.replicas()))
        .findFirst()
        .map(
            list ->
                ("it was left writable when the pool had different servers (%s), so it must"
                        + " be in mpp.yml and reachable. Only if it is permanently shut down, run: mpp"
                        + " service forget %s")
                    .formatted(
                        list.replicas().isEmpty() ? "only this server" : list.replicas(),
                        possibleWriter))
        .orElse("");
  }

  private boolean areAllInPool(List<ServerAddress> replicas) {
    return replicas.stream().allMatch(replica -> localPool.localServerOrNull(replica) != null);
  }

  /**
   * Stops one server from receiving from the possible writer if the fence is overdue.
   *
   * @return why it may still be receiving; empty if it is not
   */
  private String disconnectReplica(
      LocalServerState other,
      ServerAddress possibleWriter,
      boolean fenceOverdue,
      StepContext step) {
    if (other.polls.pollFailure() == PollFailure.REFUSED) {
      return ""; // It is down and does not start replication when it boots.
    }
    boolean recent =
        other.polls.factsAtNanos() != LeaseClock.NEVER
            && step.nowNanos() - other.polls.factsAtNanos()
                <= 3 * topology.service().pollIntervalNanos() + RETRY_NANOS;
    if (other.polls.pollFailure() != null || !recent) {
      return "%s is unreachable and may be replicating from %s"
          .formatted(other.address, possibleWriter);
    }
    if (!other.replicationChanges.hasPendingCommand()
        && (!other.polls.isIoThreadStarted() || hasOtherLocalSource(other, possibleWriter))) {
      return "";
    }
    if (fenceOverdue && !other.fence.isPending()) {
      replication.stopReceiving(
          other,
          possibleWriter + " may be writable, and fences itself once its replicas disconnect",
          step);
    }
    return "%s has not stopped its I/O thread yet".formatted(other.address);
  }

  private boolean hasOtherLocalSource(LocalServerState other, ServerAddress possibleWriter) {
    return localPool.localServers().stream()
        .filter(server -> !server.address.equals(possibleWriter) && server != other)
        .anyMatch(server -> other.polls.hasSource(server.address));
  }

  /**
   * Returns whether another server may still be writable, so that the given one must not be
   * promoted.
   */
  public boolean blocksPromotionOf(ServerAddress address, long nowNanos) {
    if (topology.isSingleSite() && findRemovedWriter().isPresent()) {
      return true;
    }
    return localPool.localServers().stream()
        .filter(server -> !server.address.equals(address) && server.fence.isPending())
        .map(server -> localPool.assessWritability(server, nowNanos))
        .anyMatch(
            writability ->
                writability.isSeenWritable()
                    || (requiresReplicaCheck() && writability.isFenceInProgress()));
  }

  /**
   * Single-site mode: describes a server that may still be writable and what MPP is waiting for;
   * otherwise empty.
   */
  public String unattendedWriterNotice() {
    return unattendedWriterNotice;
  }
}
