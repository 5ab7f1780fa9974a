package dev.mpp.core.service.singlesite;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.failsafe.FailsafeMonitor;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PendingFence;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the ACTIVE server of a single-site deployment writable while MPP is down, because no other
 * node could promote a replacement (ADR 17).
 *
 * <p>The server gets a <i>permit</i> ({@link SiteCommand.KeepWritableUnattended}) that lists its
 * replicas. Its dead-man switch then checks whether one of them is still connected:
 *
 * <pre>
 * MPP      replica connected  the server
 * running  any                is writable while MPP holds its dead-man lock, as usual
 * down     yes                stays writable, because it has not been replaced
 * down     no                 fences itself within the time that PendingFence waits
 * down     has no replicas    stays writable, because nothing could replace it
 * </pre>
 *
 * <p>Another server is therefore promoted only when every possibly writable server has a verified
 * fence, or has had time to fence itself after all other servers reported that they stopped
 * receiving (R14).
 *
 * <p>The discovery of a writer at startup also serves failsafe mode (R30).
 *
 * <p>Event-loop thread only.
 */
public final class SingleSiteContinuity {

  private static final long RETRY_NANOS = 2_000_000_000L;

  /** Most fences are verified within this time, and no replica has to be stopped. */
  private static final long USUAL_FENCE_NANOS = 1_000_000_000L;

  /** The permit is sent again periodically, because accounts and addresses change. */
  private static final long REFRESH_INTERVAL_NANOS = 60_000_000_000L;

  /**
   * How long to wait at startup for an unreachable server. It may be the writer, and a new
   * process's first polls can fail.
   */
  private static final long UNREACHABLE_WAIT_NANOS = 4_000_000_000L;

  /** Enough for two polls of each server, which an errant-transaction check needs. */
  private static final long COMPARE_TIMEOUT_NANOS = 10_000_000_000L;

  /** A condition that blocks the role for this long would also block it with an ACTIVE server. */
  private static final long RESUME_TIMEOUT_NANOS = 20_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final PromotionProgress promotionProgress;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;
  private final FailsafeMonitor failsafe;
  private final ReplicationReconciler replication;

  /** Earlier permits that may still be in force; cleared once a new permit succeeds. */
  private final List<SiteEvent.UnattendedWriterRestored> earlierPermits = new ArrayList<>();

  /** The ID of the unanswered permit command, or 0. */
  private long pendingCommandId;

  /**
   * Since when no replica has been connected to a permitted server that was removed from the pool.
   */
  private long removedWriterAbandonedSinceNanos = LeaseClock.NEVER;

  private boolean permitInForce;

  /** The replicas listed in the last permit. */
  private List<ServerAddress> permitReplicas = List.of();

  private String lastJournaledDetail = "";
  private long nextAttemptAtNanos = LeaseClock.NEVER;

  /**
   * Servers that must have fenced themselves, each with the start time of the fence that waited for
   * it.
   */
  private final Map<ServerAddress, Long> selfFencedServers = new HashMap<>();

  /** The servers that were ACTIVE in the state stored by the previous process. */
  private final Set<ServerAddress> previouslyActive;

  private final Map<ServerAddress, ErrantTransactionDetector> errantDetectors = new HashMap<>();
  private boolean discovering;
  private long discoveringSinceNanos = LeaseClock.NEVER;
  private @Nullable LocalServerState discoveredWriter;
  private String unattendedWriterNotice = "";

  public SingleSiteContinuity(
      ServiceContext context,
      PromotionProgress promotionProgress,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode,
      FailsafeMonitor failsafe,
      ReplicationReconciler replication,
      Set<ServerAddress> previouslyActive) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.promotionProgress = promotionProgress;
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.failsafe = failsafe;
    this.replication = replication;
    this.previouslyActive = previouslyActive;
  }

  /**
   * Forgets the current permit. A new ACTIVE server has the normal dead-man switch until it gets
   * its own permit.
   */
  public void resetPermit() {
    permitInForce = false;
    lastJournaledDetail = "";
    pendingCommandId = 0;
    nextAttemptAtNanos = LeaseClock.NEVER;
  }

  /**
   * Handles a change of the pool's servers. The ACTIVE server uses its old replica list until it
   * gets a new permit.
   */
  public void onPoolChanged(List<ServerAddress> previousServers, long nowNanos) {
    PoolState.Server active = localPool.pool().active().orElse(null);
    boolean commandPending = pendingCommandId != 0;
    if (active != null && (permitInForce || commandPending)) {
      List<ServerAddress> others =
          previousServers.stream().filter(address -> !address.equals(active.address())).toList();
      earlierPermits.add(
          new SiteEvent.UnattendedWriterRestored(topology.name(), active.address(), others));
    }
    resetPermit();
    if (commandPending) {
      // Make sure that the older command reaches the server first.
      nextAttemptAtNanos = nowNanos + 2 * RETRY_NANOS;
    }
  }

  /**
   * Continues with a discovered writer. Its earlier permit stays in force if it lists the same
   * replicas.
   */
  public void onWriterResumed(LocalServerState server) {
    resetPermit();

    permitInForce =
        earlierPermits.size() == 1
            && earlierPermits.getFirst().server().equals(server.address)
            && Set.copyOf(replicasToCheck(server))
                .equals(Set.copyOf(earlierPermits.getFirst().replicas()));
  }

  public void restorePermit(SiteEvent.UnattendedWriterRestored permit) {
    earlierPermits.add(permit);
  }

  /** Returns whether the ACTIVE server would stay writable without this process. */
  public boolean staysWritableUnattended() {
    boolean excludesSemiSyncReplica =
        // Only the other replicas can then keep it writable.
        topology.service().usesSemiSyncReplica() && topology.hasMoreThanTwoServers();
    return permitInForce
        && (!excludesSemiSyncReplica
            || permitReplicas.stream()
                .map(localPool::localServerOrNull)
                .anyMatch(
                    server ->
                        server != null
                            && server.polls.pollFailure() == null
                            && server.polls.isConnectedToSource()));
  }

  /**
   * Returns whether the stored permit to stay writable without MPP may name a former ACTIVE server.
   * After a restart, MPP would wait for that server before promoting another.
   */
  public boolean mayStoredPermitBeStale() {
    return requiresReplicaCheck()
        && ownership.hasEverHadActive()
        && !(permitInForce && localPool.activeServer() != null);
  }

  /** Sends the ACTIVE server its permit if it is new, has changed or is due for a refresh. */
  public void renewPermit(StepContext step) {
    LocalServerState server = topology.isSingleSite() ? localPool.activeServer() : null;
    if (server == null
        || server.fence.isPending()
        || !server.polls.wasPolledSince(server.writability.promotedAtNanos())
        || strictMode.isSuspended(server.address)) {
      return;
    }
    List<ServerAddress> servers = replicasToCheck(server);
    if (step.nowNanos() < nextAttemptAtNanos
        && (pendingCommandId != 0 || !permitInForce || servers.equals(permitReplicas))) {
      return;
    }
    permitReplicas = servers;
    nextAttemptAtNanos = step.nowNanos() + RETRY_NANOS;
    pendingCommandId = commandIds.next();
    step.emit(
        new SiteCommand.KeepWritableUnattended(
            topology.name(), server.address, pendingCommandId, permitReplicas));
  }

  /**
   * Returns the replicas for the permit. The check kills their sessions, so a semi-sync replica
   * that acknowledges on a single connection is excluded.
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
   * Handles the result of permitting the server to stay writable without MPP. Success replaces all
   * earlier permits; failure leaves them in force.
   */
  public void onChangeDone(SiteEvent.ChangeDone done, StepContext step) {
    if (pendingCommandId == 0 || done.commandId() != pendingCommandId) {
      return;
    }
    pendingCommandId = 0;
    permitInForce |= done.ok(); // A failed command leaves the previous permit in force.
    if (done.ok()) {
      earlierPermits.clear();
      nextAttemptAtNanos = step.nowNanos() + REFRESH_INTERVAL_NANOS;
    }
    if (!done.detail().equals(lastJournaledDetail)) {
      lastJournaledDetail = done.detail();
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
    if (possibleWriter.fence.hasDeadManTimeoutPassed(step.nowNanos())) {
      selfFencedServers.put(possibleWriter.address, possibleWriter.fence.startedAtNanos());
    } else if (fenceOverdue) {
      publishWaitReason(possibleWriter.address, waitReason);
    }
  }

  /**
   * Returns a server that has an earlier permit and is no longer in the pool, while a promotion is
   * in progress.
   */
  private Optional<ServerAddress> findRemovedWriter() {
    return earlierPermits.stream()
        .map(SiteEvent.UnattendedWriterRestored::server)
        .filter(
            address ->
                localPool.localServerOrNull(address) == null && promotionProgress.hasPromotion())
        .findFirst();
  }

  /**
   * Accepts an operator's statement that a removed server is shut down. Its permit stays on disk
   * until another server gets one, so a process that starts earlier asks again.
   *
   * @return the reply; empty if the server has no permit
   */
  public Optional<OperatorResult> forgetRemovedWriter(ServerAddress address, boolean dryRun) {
    if (earlierPermits.stream().noneMatch(permit -> permit.server().equals(address))) {
      return Optional.empty();
    } else if (localPool.localServerOrNull(address) != null) {
      return Optional.of(
          OperatorResult.refused(
              address + " is in the pool", "remove it from mpp.yml and restart MPP"));
    }
    earlierPermits.removeIf(permit -> !dryRun && permit.server().equals(address));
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
        && step.nowNanos() - removedWriterAbandonedSinceNanos >= selfFenceDelayNanos()) {
      earlierPermits.removeIf(permit -> permit.server().equals(removedWriter));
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
                        .formatted(selfFenceDelayNanos() / 1_000_000_000L)
                    : waitReason);
  }

  /**
   * Returns the longest time that a server running without MPP needs to make itself read-only after
   * losing its replicas.
   */
  private long selfFenceDelayNanos() {
    return topology.config().timing().deadManWorstCaseNanos() + PendingFence.REPLICA_CHECK_NANOS;
  }

  /**
   * Stops the server's replicas if the fence is overdue.
   *
   * @return why a replica may still be connected; empty if none is
   */
  private String disconnectReplicasOf(
      ServerAddress possibleWriter, boolean fenceOverdue, StepContext step) {
    String waitReason = describeOutdatedPermit(possibleWriter);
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
   * Returns a message if the server's permit lists no replicas or unknown ones, so that it stays
   * writable whatever the current pool does. Otherwise returns an empty string.
   */
  private String describeOutdatedPermit(ServerAddress possibleWriter) {
    return earlierPermits.stream()
        .filter(permit -> permit.server().equals(possibleWriter))
        .filter(permit -> permit.replicas().isEmpty() || !areAllInPool(permit.replicas()))
        .findFirst()
        .map(
            permit ->
                ("it was left writable when the pool had different servers (%s), so it must"
                        + " be in mpp.yml and reachable. Only if it is permanently shut down, run: mpp"
                        + " service forget %s")
                    .formatted(
                        permit.replicas().isEmpty() ? "only this server" : permit.replicas(),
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
        .anyMatch(
            server ->
                (requiresReplicaCheck() && !server.fence.hasDeadManTimeoutPassed(nowNanos))
                    || server.deadMan.isWritableDespiteFence());
  }

  /**
   * Single-site mode: describes a server that may still be writable and what MPP is waiting for;
   * otherwise empty.
   */
  public String unattendedWriterNotice() {
    return unattendedWriterNotice;
  }

  // Writer discovery at startup

  /** Defers the startup fence until this process has looked for a server that stayed writable. */
  public void startDiscovery() {
    discovering = true;
    discoveringSinceNanos = LeaseClock.NEVER;
  }

  public boolean isDiscovering() {
    return discovering && (topology.isSingleSite() || failsafe.grantedServer().isPresent());
  }

  /** Returns whether discovery lets the server stay writable although it is not ACTIVE. */
  public boolean isExemptFromFence(LocalServerState server) {
    if (!topology.isSingleSite()) {
      return discovering && failsafe.keepsWritable(server);
    }
    return discovering && (discoveredWriter == null || discoveredWriter == server);
  }

  /** Returns the discovered writer until it has become ACTIVE. */
  public Optional<LocalServerState> discoveredWriter() {
    return Optional.ofNullable(discoveredWriter);
  }

  public void endDiscovery() {
    discovering = false;
    discoveredWriter = null;
    errantDetectors.clear();
  }

  /**
   * Looks for the server that the previous process left writable, so that it can continue without a
   * fence.
   *
   * <pre>
   * writable servers in the pool            result
   * --------------------------------------  ------------------------------------------
   * one, previously ACTIVE or complete      becomes ACTIVE unchanged in the next epoch
   * none yet, a server is unreachable       wait up to UNREACHABLE_WAIT_NANOS
   * none yet, a server was not polled yet   wait up to COMPARE_TIMEOUT_NANOS
   * one other that lacks transactions       fence all servers first
   * none, or several                        fence all servers first
   * </pre>
   *
   * <p>No promotion can be in progress while a server is writable: the previous process promoted
   * only after fencing all others, and this one promotes none during discovery. No other site could
   * hold the lease, so there is no need to wait for the previous lease to expire.
   *
   * @return true to leave the servers unchanged for now; false if all must be fenced
   */
  public boolean continueDiscovery(StepContext step) {
    if (!isDiscovering()) {
      endDiscovery();
      return false;
    }
    discoveringSinceNanos = LeaseClock.trackTrueSince(true, discoveringSinceNanos, step.nowNanos());
    String problem =
        topology.isSingleSite() ? findReasonToFence(step) : findReasonToFenceInFailsafeMode(step);
    if (problem.isEmpty()) {
      return true;
    }
    journal.append(step, JournalKind.UNATTENDED_WRITES, topology.localSite(), "FENCED", problem);
    endDiscovery();
    return false;
  }

  /**
   * Records a suitable writer if there is one. Returns why discovery has failed, or an empty string
   * while it continues.
   */
  private String findReasonToFence(StepContext step) {
    long elapsedNanos = step.nowNanos() - discoveringSinceNanos;
    if (ownership.localMaintenance().isPresent()) {
      return "an operator has taken this site out of service";
    }
    List<LocalServerState> writers =
        localPool.localServers().stream().filter(local -> local.polls.isWritable()).toList();
    if (writers.size() > 1) {
      return "several servers are writable: " + formatAddresses(writers);
    }
    if (writers.isEmpty()) {
      return checkNoWriterTimeout(elapsedNanos);
    }
    LocalServerState writer = writers.getFirst();
    String problem = findReasonAgainstResume(writer, step.nowNanos());
    if (!problem.isEmpty() || elapsedNanos > RESUME_TIMEOUT_NANOS) {
      return problem.isEmpty() ? writer.address + " could not be made ACTIVE in time" : problem;
    }
    if (discoveredWriter == null && isComparisonComplete(writer)) {
      discoveredWriter = writer;
      String reason = "it stayed writable while MPP was down and remains ACTIVE";
      journal.append(step, JournalKind.UNATTENDED_WRITES, writer.address, "FOUND", reason);
    }
    return discoveredWriter == null && elapsedNanos > COMPARE_TIMEOUT_NANOS
        ? "the GTIDs of %s could not be compared with the other servers".formatted(writer.address)
        : "";
  }

  /**
   * Like {@link #findReasonToFence}, for the server that the lease store's failsafe record names.
   * It continues for as long as its permit is valid, however long the quorum takes to return.
   */
  private String findReasonToFenceInFailsafeMode(StepContext step) {
    LocalServerState writer = failsafe.grantedServer().orElseThrow();
    if (!localPool.poolHealth().ok()) {
      return localPool.poolHealth().reason();
    }
    if (writer.polls.facts().isEmpty()) {
      return checkNoWriterTimeout(step.nowNanos() - discoveringSinceNanos);
    }
    if (!failsafe.keepsWritable(writer)
        || (writer.polls.pollFailure() != null
            && step.nowNanos() - writer.polls.factsAtNanos() > UNREACHABLE_WAIT_NANOS)) {
      return writer.address + " is not known to be writable in failsafe mode";
    }
    String problem = findReasonAgainstResume(writer, step.nowNanos());
    if (problem.isEmpty() && discoveredWriter == null) {
      discoveredWriter = writer;
      String reason = "it stayed writable in failsafe mode and remains ACTIVE";
      journal.append(step, JournalKind.UNATTENDED_WRITES, writer.address, "FOUND", reason);
    }
    return problem;
  }

  /**
   * Returns the reason to stop searching for an already writable server, or an empty string while
   * unpolled or unreachable servers are still worth waiting for.
   */
  private String checkNoWriterTimeout(long elapsedNanos) {
    long timeoutNanos = 0;
    for (LocalServerState server : localPool.localServers()) {
      boolean polled = server.polls.pollFailure() != null || server.polls.facts().isPresent();
      boolean unreachable =
          server.polls.pollFailure() != null && server.polls.pollFailure() != PollFailure.REFUSED;
      timeoutNanos =
          Math.max(
              timeoutNanos,
              !polled ? COMPARE_TIMEOUT_NANOS : unreachable ? UNREACHABLE_WAIT_NANOS : 0);
    }
    return elapsedNanos < timeoutNanos ? "" : "no server is known to be writable";
  }

  /**
   * Returns why a server found writable at startup cannot continue as ACTIVE, or an empty string if
   * it can.
   */
  private String findReasonAgainstResume(LocalServerState writer, long nowNanos) {
    Optional<PoolState.Server> poolServer = localPool.pool().findServer(writer.address);
    if (poolServer.filter(PoolState.Server::allowsPromotion).isEmpty()) {
      return writer.address + " is writable, but an operator's override forbids that";
    }
    if (topology.service().usesSemiSyncReplica() && !localPool.isLastWriter(writer.address)) {
      return writer.address + " is writable, but the lease store records a different writer";
    }
    if (writer.polls.isIoThreadStarted()) {
      return writer.address + " is writable and replicates from another server";
    }
    if (previouslyActive.contains(writer.address) || !topology.isSingleSite()) {
      return ""; // Transactions that only other servers have were already errant.
    }
    for (LocalServerState other : localPool.localServers()) {
      String missing = other == writer ? "" : transactionsMissingOnWriter(other, writer, nowNanos);
      if (!missing.isEmpty()) {
        return "%s is writable but is missing transactions that %s has: %s"
            .formatted(writer.address, other.address, missing);
      }
    }
    return "";
  }

  /**
   * Formats the transactions that {@code other} has and the writer certainly lacks, or returns an
   * empty string.
   */
  private String transactionsMissingOnWriter(
      LocalServerState other, LocalServerState writer, long nowNanos) {
    if (other.polls.facts().isEmpty()) {
      return "";
    }
    ServerFacts writerFacts = writer.polls.requireFacts();
    if (!writerFacts.executed().isComparableTo(other.polls.facts().get().executed())) {
      return "transactions of a different flavor (MySQL or MariaDB)";
    }
    WriteLoss errant =
        errantDetectors
            .computeIfAbsent(
                other.address, address -> new ErrantTransactionDetector(topology::settleTimeNanos))
            .compare(
                other.polls.facts().get(),
                ServerObservation.ofActive(topology.localSite(), writer.address, writerFacts),
                nowNanos);
    return errant instanceof WriteLoss.Known known ? known.missing().gtids() : "";
  }

  /**
   * Returns whether the writer was previously ACTIVE or has all transactions of every reachable
   * server.
   */
  private boolean isComparisonComplete(LocalServerState writer) {
    if (previouslyActive.contains(writer.address)) {
      return true;
    }
    return localPool.localServers().stream()
        // This includes servers that have not been polled yet.
        .filter(other -> other != writer && other.polls.pollFailure() == null)
        .map(other -> errantDetectors.get(other.address))
        .allMatch(detector -> detector != null && detector.isClean());
  }

  private static String formatAddresses(List<LocalServerState> servers) {
    return String.join(", ", servers.stream().map(server -> server.address.toString()).toList());
  }
}
