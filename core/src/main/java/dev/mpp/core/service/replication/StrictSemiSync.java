package dev.mpp.core.service.replication;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.consistency.OlderCopyDetector;
import dev.mpp.core.service.server.FenceReason;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.server.UnknownReplicaCounter;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code semi-sync-strict}: the ACTIVE server is writable only while its commits wait for
 * a semi-sync ACK.
 *
 * <p>Where MPP would otherwise release waiting commits, the server is fenced, which fails them. The
 * following promotion stops before its last step and leaves the server ACTIVE but read-only.
 * Replicas connect to that server as usual, and writes resume once one of them is in the in-sync
 * set. Event-loop thread only.
 *
 * <p>The server stays ACTIVE while it is read-only, so that replicas connect and DNS serves readers
 * as usual. Commits must not wait indefinitely instead: they hold locks, and on MariaDB a client's
 * timeout can complete them without an ACK.
 */
public final class StrictSemiSync {
  /**
   * An adopted server was not semi-synchronous before, and adoption must not interrupt its writes.
   */
  private static final long ADOPTION_GRACE_NANOS = 30_000_000_000L;

  /** Includes the ACKs for the commits that precede the first client write. */
  private static final long RESUME_BUDGET_NANOS = 2_500_000_000L;

  /** How long before the fence for an unknown replica's ACKs that fence counts as expected. */
  private static final long FENCE_NOTICE_NANOS = 1_500_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final OlderCopyDetector olderCopies;

  /** The ACTIVE server that is read-only or just being made writable; null if there is none. */
  private @Nullable LocalServerState suspended;

  /** The command that makes it writable. After a failure, it stays pending until the fence. */
  private final CommandTracker resumeCommand = new CommandTracker();

  /** Whether no server has been writable under this lease store yet. */
  private boolean firstPromotion;

  private Optional<FenceReason> fenceReason = Optional.empty();
  private boolean asyncAllowed;
  private long graceUntilNanos = LeaseClock.NEVER;

  /** Since when nothing has shown that a configured replica receives the commits. */
  private long unverifiedSinceNanos = LeaseClock.NEVER;

  /**
   * When the ACTIVE server's last poll that {@link #excludeTimeWithoutAcks} has seen was processed.
   */
  private long lastPollAtNanos = LeaseClock.NEVER;

  /** The last observed progress of the configured replica that sends ACKs. */
  private long replicaProgress;

  /** Whether the semi-sync connection may have been replaced since that replica last advanced. */
  private boolean connectionChanged;

  public StrictSemiSync(ServiceContext context, OlderCopyDetector olderCopies) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.olderCopies = olderCopies;
  }

  /** Whether strict mode is configured and no operator has overridden it. */
  public boolean isEnforced() {
    return topology.service().semiSyncStrict() && !asyncAllowed;
  }

  /** Returns whether strict semi-sync has suspended writes on this server. */
  public boolean isSuspended(ServerAddress server) {
    return suspended != null && suspended.address.equals(server);
  }

  /** Whether the command that makes the suspended server writable is unanswered. */
  boolean isResuming() {
    return resumeCommand.isPending();
  }

  /** Whether clients may be committing, so that semi-sync must not be switched off. */
  boolean forbidsAsync() {
    return isEnforced() && (suspended == null || resumeCommand.isPending());
  }

  /** Whether the last poll of the ACTIVE server has to show that semi-sync is in force. */
  boolean requiresSemiSync(long nowNanos) {
    return forbidsAsync() && nowNanos >= graceUntilNanos;
  }

  /** Returns the reason strict mode requires fencing the ACTIVE server, if any. */
  public Optional<FenceReason> fenceReason() {
    return fenceReason;
  }

  /**
   * Records that strict semi-sync requires a fence and requests an immediate poll. An earlier fence
   * reason is kept.
   */
  void requestFence(ServerAddress active, String reason, StepContext step) {
    if (fenceReason.isEmpty()) {
      fenceReason = Optional.of(new FenceReason("semi-sync-strict: " + reason));
      localPool.pollWithin(active, 0, step);
    }
  }

  /**
   * Returns whether the ACTIVE server is losing the replica without which it must be fenced. The
   * replica's own node often reports the loss before the next poll of the ACTIVE server does.
   *
   * @param replicaFailing whether the semi-sync replica is being dropped for a fault
   */
  public boolean isLosingReplica(
      LocalServerState active, boolean replicaFailing, StepContext step) {
    return forbidsAsync()
        && active.polls.isSemiSyncSourceEnabled()
        && (replicaFailing
            || (unverifiedSinceNanos != LeaseClock.NEVER
                && step.nowNanos() - unverifiedSinceNanos
                    >= UnknownReplicaCounter.STALE_SESSION_NANOS - FENCE_NOTICE_NANOS)
            || isOnlyReplicaDown(active, step));
  }

  public void onAdopted(long nowNanos) {
    graceUntilNanos = nowNanos + ADOPTION_GRACE_NANOS;
  }

  public void onPromotedReadOnly(LocalServerState server) {
    suspended = server;
    firstPromotion |= !ownership.hasEverHadActive();
  }

  /** Clears the write suspension and fence request when the local server stops being ACTIVE. */
  public void onActiveSteppedDown() {
    suspended = null;
    resumeCommand.abandon();
    fenceReason = Optional.empty();
    graceUntilNanos = LeaseClock.NEVER;
  }

  /**
   * Ends the override and resumes writes when their conditions are met; called after every event.
   *
   * @param inSync whether commits on the ACTIVE server wait for a replica in the in-sync set
   */
  public void update(boolean inSync, StepContext step) {
    if (inSync) {
      graceUntilNanos = LeaseClock.NEVER;
    }
    if (asyncAllowed && (inSync || !lease.holdsLease(step.nowNanos()))) {
      asyncAllowed = false;
      journal.append(
          step,
          JournalKind.STRICT,
          topology.name(),
          "ENFORCED",
          "mpp service allow-async has ended: "
              + (inSync ? "a replica is in sync" : "the site lost the role"));
    }
    fenceIfOnlyUnknownReplicaAcks(inSync, step);
    firstPromotion &= !ownership.isHeldByOtherSite();
    LocalServerState server = suspended;
    if (server == null
        || resumeCommand.isPending()
        || server.fence.isPending()
        || fenceReason.isPresent()
        || !server.polls.wasPolledSince(server.writability.promotedAtNanos())) {
      return;
    }
    if (!server.polls.requireFacts().isReadOnly()) {
      server.writability.markPossiblyWritable();
      requestFence(
          server.address, "the server was made writable while writes were suspended", step);
    } else if ((inSync || !isEnforced()) && canResume(server, step.nowNanos())) {
      resume(server, step);
    }
  }

  /**
   * An unknown replica's ACKs keep commits from stalling, but MPP can never promote that replica.
   * The delay allows for a stale connection, which the server counts like an unknown replica.
   */
  private void fenceIfOnlyUnknownReplicaAcks(boolean inSync, StepContext step) {
    long nowNanos = step.nowNanos();
    LocalServerState active = requiresSemiSync(nowNanos) ? localPool.activeServer() : null;
    if (active == null || active.polls.facts().isEmpty()) {
      unverifiedSinceNanos = LeaseClock.NEVER;
      connectionChanged = false;
      return;
    }
    excludeTimeWithoutAcks(active);
    boolean receiving = trackReplicaProgress(active, step);
    connectionChanged =
        active.polls.requireFacts().semiSync().clients() != 1 || (connectionChanged && !receiving);
    // The in-sync replica needs no further evidence, so writes continue while its node is down.
    if (receiving || (inSync && !connectionChanged && !isOnlyReplicaDown(active, step))) {
      unverifiedSinceNanos = LeaseClock.NEVER;
      return;
    }
    unverifiedSinceNanos = LeaseClock.trackTrueSince(true, unverifiedSinceNanos, nowNanos);
    if (nowNanos - unverifiedSinceNanos >= UnknownReplicaCounter.STALE_SESSION_NANOS) {
      requestFence(
          active.address,
          "no configured replica is seen to receive the commits; an unknown replica may be sending the semi-sync ACKs",
          step);
    }
  }

  /**
   * Stops the timer between two polls if no replica is connected and nothing was committed. The
   * commits are then waiting, and {@link SemiSyncPlanner} decides for how long.
   */
  private void excludeTimeWithoutAcks(LocalServerState active) {
    ServerFacts facts = active.polls.requireFacts();
    long polledAtNanos = active.polls.factsAtNanos();
    if (unverifiedSinceNanos != LeaseClock.NEVER
        && polledAtNanos > lastPollAtNanos
        && facts.semiSync().clients() == 0
        && active.previousActivePosition().filter(facts.executed()::equals).isPresent()) {
      unverifiedSinceNanos += polledAtNanos - Math.max(lastPollAtNanos, unverifiedSinceNanos);
    }
    lastPollAtNanos = polledAtNanos;
  }

  /**
   * The count of connections stays at one if an unknown replica takes the place of that replica.
   */
  private boolean isOnlyReplicaDown(LocalServerState active, StepContext step) {
    return !topology.hasMoreThanTwoServers()
        && directory
            .findObservation(
                other ->
                    !other.address().equals(active.address)
                        && other.pollFailure().filter(PollFailure::indicatesServerDown).isPresent(),
                step)
            .isPresent();
  }

  /**
   * Records the progress of the configured replica that sends ACKs. A connection alone proves
   * nothing, because a replica whose disk hangs also reports one.
   *
   * @return whether that replica is up to date or has advanced since the last call
   */
  private boolean trackReplicaProgress(LocalServerState active, StepContext step) {
    ServerObservation replica =
        directory
            .findObservation(
                other ->
                    other.isReachable()
                        && other.requireFacts().isConnectedToSource()
                        && other.requireFacts().semiSync().acknowledging()
                        && topology.isDirectSourceOf(active.address, other),
                step)
            .orElse(null);
    if (replica == null) {
      return false;
    }
    long previous = replicaProgress;
    replicaProgress = replica.requireFacts().progress();
    return replicaProgress > previous
        || replicaProgress >= active.polls.requireFacts().executed().progress();
  }

  /**
   * Returns whether the lease, the dead-man switch and the server's condition allow suspended
   * writes to resume.
   */
  private boolean canResume(LocalServerState server, long nowNanos) {
    return localPool.pool().writesAllowed()
        && lease.isRecentlyRenewed(nowNanos)
        && lease.deadManLockDeadlineNanos() > nowNanos
        && server.polls.pollFailure() == null
        && server.deadMan.isWorking()
        && !server.fence.isHookRunning()
        && olderCopies.lostTransactionCount(server.address) == 0;
  }

  /** Requests the dead-man lock and a command that makes the suspended server writable again. */
  private void resume(LocalServerState server, StepContext step) {
    assert lease.isRecentlyRenewed(step.nowNanos()) : "R8: writes resume without a recent renewal";
    long commandId = resumeCommand.begin(commandIds, step.nowNanos());
    server.writability.beginMakeWritable();
    server.writability.markPossiblyWritable();
    server.auditor.reset();
    step.emit(
        new SiteCommand.HoldDeadManLock(
            topology.name(), server.address, lease.deadManLockDeadlineNanos()));
    step.emit(
        new SiteCommand.MakeWritable(
            topology.name(),
            server.address,
            commandId,
            lease.entry().epoch(),
            firstPromotion,
            isEnforced(),
            RESUME_BUDGET_NANOS));
  }

  /**
   * Ends the write suspension if the resume command succeeded, and requests a fence if it failed.
   * Outdated results are ignored.
   */
  public void onWritableResult(SiteEvent.MakeWritableDone result, StepContext step) {
    LocalServerState server = suspended;
    if (server == null
        || !resumeCommand.isAwaiting(result.commandId())
        || server.fence.isPending()) {
      return;
    }
    if (!result.ok()) {
      requestFence(server.address, "writes could not be resumed: " + result.detail(), step);
      return;
    }
    suspended = null;
    resumeCommand.complete(result.commandId(), step.nowNanos());
    firstPromotion = false;
    // Earlier polls still show the server read-only.
    server.writability.recordWritesResumed(step.nowNanos());
    localPool.pollWithin(server.address, 0, step);
    journal.append(
        step,
        JournalKind.STRICT,
        server.address,
        AppendJournal.WRITABLE,
        isEnforced()
            ? "writes resume: a semi-sync replica is in sync"
            : "writes resume without strict mode");
  }

  /** Handles {@code mpp service allow-async}; a dry run changes nothing. */
  public OperatorResult allowAsync(boolean dryRun) {
    if (suspended == null) {
      return OperatorResult.refused(
          "strict mode has not suspended writes at " + topology.localSite(),
          "mpp status shows whether writes are suspended, and at which site to run this command");
    }
    asyncAllowed |= !dryRun;
    return OperatorResult.started(
        "%s accepts writes without a semi-sync replica until one is in sync; they are lost if that server is lost"
            .formatted(suspended.address));
  }

  /** Returns the blocker that {@code mpp status} shows while writes are suspended. */
  public Optional<PromotionBlocker> suspensionBlocker() {
    return Optional.ofNullable(suspended)
        .map(
            server ->
                new PromotionBlocker(
                    PromotionBlocker.Kind.WRITES_SUSPENDED,
                    "semi-sync-strict keeps %s read-only until a replica is in sync"
                        .formatted(server.address),
                    Remedy.of(
                        "accept writes on one server only:",
                        mpp("service allow-async", topology.name(), "--reason", "TEXT")
                            .onHostOf(topology.localSite()))));
  }
}
