package dev.mpp.core.service.promotion;

import dev.mpp.core.event.CommandIds;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.SetSemiSync.Action;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.RelayLogId;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.DataAtRisk;
import dev.mpp.core.service.server.DeadManEvidence;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one promotion, from the lease grant to a verified writable server (R8).
 * Event-loop thread only.
 *
 * <ol>
 *   <li>OTHERS: start to fence the former ACTIVE site's servers directly (tier 2; best effort with
 *       a timeout, and skipped after a handover, which records the fenced position). At the same
 *       time, stop the I/O thread and apply the relay log. This waits as long as the applier is
 *       working, because a new epoch would face the same transaction. Also wait until the former
 *       writer can no longer accept writes (R29), and has been checked for unlogged writes (R37).
 *   <li>JOIN: after a handover, enable semi-sync and wait briefly for the former ACTIVE site (the
 *       <i>partner</i>) to replicate. Otherwise continue alone.
 *   <li>STATE: commit this site and any partner as the in-sync set. The commit also proves that
 *       this process still holds the lease.
 *   <li>FRESH: wait for the direct fences, and for a committed renewal from the last half lease,
 *       preferably one that leaves enough time for the last stage.
 *   <li>SEMISYNC: without a partner, stop waiting for the replicas of an earlier role.
 *   <li>WRITABLE: hold the dead-man lock and make the server writable in one statement that is
 *       conditional on the lock.
 * </ol>
 *
 * <p>From STATE until {@link InSyncSetController} adds a replica, acknowledged commits exist only
 * on this server.
 *
 * <p>The dead-man switch is a scheduled event that makes a server read-only within seconds of
 * losing MPP's lock, even after a freeze. The former ACTIVE server has had that time before a
 * promotion starts, unless its fence was verified. A server whose last poll showed no working
 * dead-man switch is never promoted, even if the pool rules or an operator chose it.
 *
 * <p>An <i>adoption</i> of an already writable server runs only STATE and FRESH, then holds the
 * lock, arms the dead-man switch and commits the epoch. It never makes the server read-only. If it
 * is interrupted before arming, the server continues as if MPP did not exist; afterwards, the
 * server fences itself.
 *
 * <p>An interrupted promotion fences its server before anything else happens. If WRITABLE fails
 * immediately or waits in vain for the partner, it is first retried once without a partner.
 */
public final class Promotion {
  private static final long PREPARE_BUDGET_NANOS = 10_000_000_000L;
  private static final long HANDOVER_PREPARE_BUDGET_NANOS = 2_000_000_000L;

  /** Delays only the repetition of an attempt that failed without waiting for the applier. */
  private static final long PREPARE_SPACING_NANOS = 150_000_000L;

  private static final long WRITABLE_BUDGET_NANOS = 1_000_000_000L;

  /** The longer budget after a failed promotion, for slow hosts and servers. */
  private static final long RETRY_WRITABLE_BUDGET_NANOS = 2_500_000_000L;

  /** A command stops retrying this shortly before its deadline. */
  private static final long DEADLINE_MARGIN_NANOS = 50_000_000L;

  private static final long IN_SYNC_RETRY_NANOS = 700_000_000L;

  /** How late an earlier semi-sync command may still take effect. */
  private static final long SEMI_SYNC_SETTLE_NANOS = 5_000_000_000L;

  /** How long after its start the promotion stops waiting for the partner. */
  private static final long PARTNER_TIMEOUT_NANOS = 500_000_000L;

  private static final long PARTNER_POLL_NANOS = 20_000_000L;

  /**
   * How much dead-man lock time must remain to make the server writable; at most half the maximum
   * for a short lease. With slow commits few renewals leave this much, so any renewal suffices
   * after {@link #HEADROOM_TIMEOUT_NANOS}.
   */
  private static final long LEASE_HEADROOM_NANOS = 800_000_000L;

  private static final long HEADROOM_TIMEOUT_NANOS = 4_000_000_000L;

  /** How the server becomes ACTIVE. */
  enum Kind {
    /** The server is already writable and stays so. */
    ADOPTION,
    /** The server is read-only and has to be made writable. */
    FIRST_ATTEMPT,
    /** Like the first attempt, but with a longer timeout because the previous promotion failed. */
    RETRY
  }

  /** Whether the server is known to have all acknowledged commits when the promotion starts. */
  enum Coverage {
    /** The server may lack acknowledged commits. */
    UNPROVEN,
    /** The server has every acknowledged commit, possibly still in its relay log. */
    IN_SYNC,
    /** The server was the last ACTIVE server and executed every acknowledged commit itself. */
    LAST_WRITER
  }

  enum Stage {
    /** Fencing the former ACTIVE site's servers and applying the relay log. */
    OTHERS,
    /** Waiting for the former ACTIVE site to acknowledge after a handover. */
    JOIN,
    /** Recording the new in-sync set in the lease store. */
    STATE,
    /** Waiting for the direct fences and a recent lease renewal. */
    FRESH,
    /** Disabling semi-sync that is left over from an earlier role. */
    SEMISYNC,
    /** Making the server writable. */
    WRITABLE,
    /**
     * Strict mode: complete, except that {@link StrictSemiSync} makes the server writable later.
     */
    READ_ONLY,
    DONE,
    FAILED
  }

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final CommandIds commandIds;
  private final CommandRouter commandRouter;
  private final LocalPoolState localPool;
  private final SemiSyncReplicaSelector replicaSelector;
  private final StrictSemiSync strictMode;
  private final InSyncSetController inSyncController;

  private final ServiceName service;
  private final SiteId localSite;
  public final LocalServerState server;
  final long epoch;
  final String reason;

  /** Whether the server is already writable and stays so. */
  private final boolean adoption;

  /**
   * After a handover, the former ACTIVE server's final position, which this server must have
   * executed.
   */
  private final Optional<GtidSet> handoverPosition;

  /** Whether this site had every acknowledged commit when the promotion started. */
  final boolean inSync;

  /**
   * Whether the server executed every acknowledged commit itself. Anything it received since comes
   * from a server that was never ACTIVE after it, for example one made writable manually. No client
   * relies on that data, and it may not even apply.
   */
  private final boolean wasLastWriter;

  /** After a handover, the former ACTIVE site, for as long as it can stay in the in-sync set. */
  private Optional<SiteId> partner;

  /** The relay log of the partner's server once it is acknowledging. */
  private RelayLogId partnerRelayLog = RelayLogId.UNKNOWN;

  private final long writableBudgetNanos;
  final long startedAtNanos;
  private Stage stage;
  private Optional<GtidSet> requiredPosition = Optional.empty();

  /**
   * What the in-sync replica had received at the start. A restart may discard its relay log (R15).
   */
  private Optional<GtidSet> relayLogPosition = Optional.empty();

  private final List<CommandTracker> remoteFences = new ArrayList<>();
  private final CommandTracker prepareCommand = new CommandTracker();
  private boolean prepared;
  private boolean formerWriterFenced;
  private String applierWork = "";
  private Optional<GtidSet> executed = Optional.empty();
  private Optional<RestartPosition> restart = Optional.empty();
  private @Nullable DataAtRisk risk;
  private long firstInSyncSequence;
  private long lastInSyncSequence;
  private long inSyncProposedAtNanos = LeaseClock.NEVER;
  private long leaseFreshSinceNanos = LeaseClock.NEVER;

  /** The command of the current stage: a change of semi-sync, or the statement of WRITABLE. */
  private final CommandTracker command = new CommandTracker();

  /** Whether semi-sync is known to be as the current stage needs it. */
  private boolean semiSyncSettled;

  private CommandRouter.ResultHandler adoptionHandler = (_, _) -> {};
  private boolean semiSyncRequested;
  private boolean retried;
  private boolean timedOut;
  private long writableDeadlineNanos = LeaseClock.NEVER;
  private long writableSentAtNanos = LeaseClock.NEVER;

  /**
   * The partner stays in the in-sync set until a poll after this instant shows that the server
   * survived the failed attempt.
   */
  private long pollRequiredAfterNanos = LeaseClock.NEVER;

  private String failure = "";

  /** The site of the server for which the promotion was abandoned (R38). */
  private Optional<SiteId> givenBackTo = Optional.empty();

  private String giveBackRefusal = "";

  Promotion(
      ServiceContext context,
      SemiSyncReplicaSelector replicaSelector,
      StrictSemiSync strictMode,
      InSyncSetController inSyncController,
      LocalServerState server,
      String reason,
      Kind kind,
      Coverage coverage,
      long nowNanos) {
    LeaseEntry entry = context.lease().entry();
    this.topology = context.topology();
    this.lease = context.lease();
    this.commandIds = context.commandIds();
    this.commandRouter = context.commandRouter();
    this.localPool = context.localPool();
    this.replicaSelector = replicaSelector;
    this.strictMode = strictMode;
    this.inSyncController = inSyncController;
    this.service = topology.name();
    this.localSite = topology.localSite();
    this.server = server;
    this.epoch = entry.epoch();
    this.reason = reason;
    this.adoption = kind == Kind.ADOPTION;
    this.handoverPosition = entry.switchover().flatMap(SwitchoverEntry::position);
    this.inSync = coverage != Coverage.UNPROVEN;
    this.wasLastWriter = coverage == Coverage.LAST_WRITER;
    this.writableBudgetNanos =
        kind == Kind.RETRY ? RETRY_WRITABLE_BUDGET_NANOS : WRITABLE_BUDGET_NANOS;
    this.startedAtNanos = nowNanos;
    this.stage = adoption ? Stage.STATE : Stage.OTHERS;
    // The former site was fenced with every acknowledged commit and stays in sync if it
    // acknowledges new ones.
    boolean canKeepPartner =
        handoverPosition.isPresent()
            && topology.service().usesSemiSyncReplica()
            && nowNanos
                >= server.replicationChanges.semiSyncCommandAtNanos() + SEMI_SYNC_SETTLE_NANOS;
    this.partner =
        entry
            .lastActiveSite()
            .filter(
                site ->
                    canKeepPartner
                        && !site.equals(localSite)
                        && entry.inSyncSites().contains(site));
  }

  public ServerAddress address() {
    return server.address;
  }

  /** Returns the phase to which the current stage's time is attributed. */
  public FailoverPhase phase() {
    return switch (stage) {
      case OTHERS -> FailoverPhase.CATCH_UP;
      case JOIN -> FailoverPhase.REPLICA_CONNECT;
      case STATE, FRESH, SEMISYNC, WRITABLE, READ_ONLY, DONE, FAILED -> FailoverPhase.PROMOTION;
    };
  }

  Stage stage() {
    return stage;
  }

  /** Returns whether the promotion is still waiting for the relay log to be applied. */
  boolean isApplyingRelayLog() {
    return stage == Stage.OTHERS && !prepared;
  }

  Optional<SiteId> givenBackTo() {
    return givenBackTo;
  }

  /** Describes what the applier is still working on; empty if it has finished or is quick. */
  String applierWork() {
    return applierWork;
  }

  /** Describes the current stage as the end of a sentence. */
  public String describeProgress() {
    return adoption
        ? "(ADOPT)"
        : stage == Stage.OTHERS && prepared && !formerWriterFenced
            ? "once the former ACTIVE server can no longer accept writes"
            : (applierWork.isEmpty() ? "(" + stage + ")" : "which " + applierWork)
                + (giveBackRefusal.isEmpty() || !isApplyingRelayLog()
                    ? ""
                    : "; " + giveBackRefusal);
  }

  /** Records for status why the returned last writer does not get the role instead (R38). */
  void recordGiveBackRefusal(String reason) {
    giveBackRefusal = reason;
  }

  /**
   * Returns whether the last statement to make the server writable failed by running out of time.
   */
  boolean hasTimedOut() {
    return timedOut;
  }

  String failure() {
    return failure;
  }

  Optional<GtidSet> executed() {
    return executed;
  }

  /** See {@link SiteEvent.PrepareDone#restart}. */
  Optional<RestartPosition> restart() {
    return restart;
  }

  /**
   * Returns whether the statement that makes the server writable, or arms it, may have been sent.
   */
  boolean mayBeWritable() {
    return writableSentAtNanos != LeaseClock.NEVER;
  }

  /**
   * Returns whether the former ACTIVE site stays in the in-sync set, so that the server waits for
   * its ACKs.
   */
  boolean hasPartner() {
    return partner.isPresent();
  }

  /** Returns what the promotion may lose; empty until the relay log has been applied. */
  Optional<DataAtRisk> risk() {
    return Optional.ofNullable(risk);
  }

  /**
   * Starts the remote fences and the application of the relay log.
   *
   * @param acknowledgedPosition the commits that another local server acknowledged. The server was
   *     chosen for having received them, and they are checked again because its relay log may have
   *     been lost since
   */
  void start(Optional<GtidSet> acknowledgedPosition, StepContext step) {
    requiredPosition = handoverPosition.or(() -> acknowledgedPosition);
    if (inSync && !wasLastWriter) {
      relayLogPosition =
          server
              .polls
              .facts()
              .flatMap(facts -> facts.replication())
              .filter(status -> status.ioThreadStarted() || status.applierRunning())
              .map(status -> status.received())
              .filter(received -> !received.isEmpty());
    }
    LeaseEntry entry = lease.entry();
    boolean released = lease.wasClaimedAfterRelease();
    if (handoverPosition.isPresent()) {
      // The server that handed over starts acknowledging without an assignment.
      replicaSelector.recordUnconfirmedAssignment(entry.writer().orElse(null), step.nowNanos());
    }
    fenceFormerSite(entry.lastActiveSite().orElse(localSite), released, step);
    requestPrepare(step);
  }

  /**
   * Requests a fence of every server at the former ACTIVE site, unless that is this site or it
   * released the lease in a switchover.
   *
   * @param released whether the former site gave up its lease rather than letting it expire
   */
  private void fenceFormerSite(SiteId former, boolean released, StepContext step) {
    if (former.equals(localSite) || (released && handoverPosition.isPresent())) {
      return;
    }
    for (ServerAddress remoteServer : topology.service().pools().getOrDefault(former, List.of())) {
      remoteFences.add(new CommandTracker());
      long id = remoteFences.getLast().begin(commandIds, step.nowNanos());
      String message = "epoch " + epoch + " belongs to " + localSite;
      step.emit(
          new SiteCommand.FenceRemoteServer(
              service,
              former,
              remoteServer,
              id,
              LeaseTiming.DIRECT_FENCE_BUDGET_NANOS,
              released,
              message));
    }
  }

  private void repeatPrepareIfDue(StepContext step) {
    if (stage == Stage.OTHERS
        && !applierWork.isEmpty()
        && !prepareCommand.isPending()
        && prepareCommand.isDue(step.nowNanos())) {
      requestPrepare(step);
    }
  }

  private void requestPrepare(StepContext step) {
    long prepareId = prepareCommand.begin(commandIds, step.nowNanos());
    long budgetNanos =
        handoverPosition.isPresent() ? HANDOVER_PREPARE_BUDGET_NANOS : PREPARE_BUDGET_NANOS;
    step.emit(new SiteCommand.PreparePromotion(service, address(), prepareId, budgetNanos));
  }

  /**
   * Consumes the result and returns true if it belongs to one of this promotion's remote fences.
   */
  boolean acceptRemoteFenceResult(SiteEvent.FenceDone result) {
    return remoteFences.removeIf(fence -> fence.isAwaiting(result.commandId()));
  }

  /**
   * Handles the result of applying the relay log. It retries while the applier is working and fails
   * if required transactions are missing.
   *
   * @return whether this result completed the application of the relay log
   */
  boolean onPrepareDone(SiteEvent.PrepareDone result, StepContext step) {
    if (stage != Stage.OTHERS || !prepareCommand.complete(result.commandId(), step.nowNanos())) {
      return false;
    }
    applierWork = "";
    if (result.ok() || (wasLastWriter && result.executed().isPresent())) {
      prepared = true;
      executed = result.executed();
      restart = result.restart();
      GtidSet required = requiredPosition.orElse(null);
      if (required != null && executed.filter(position -> position.contains(required)).isEmpty()) {
        String missing = executed.map(required::formatMissingFrom).orElse(required.toString());
        fail("it is missing transactions from the former ACTIVE server: " + missing);
      } else if (relayLogPosition.isPresent()
          && executed
              .filter(position -> !position.hasReached(relayLogPosition.get()))
              .isPresent()) {
        fail("its relay log was discarded before it had applied " + relayLogPosition.get());
      }
    } else if (handoverPosition.isEmpty() && !result.applierWork().isEmpty()) {
      applierWork = result.applierWork();
      prepareCommand.scheduleAt(prepareCommand.sentAtNanos() + PREPARE_SPACING_NANOS);
      repeatPrepareIfDue(step);
    } else {
      fail("could not apply the whole relay log: " + result.detail());
    }
    return prepared;
  }

  /**
   * Stores the final data at risk, and fails the promotion if it exceeds the RPO bound.
   *
   * @param boundViolation empty if the risk is acceptable
   */
  void recordRisk(DataAtRisk exact, Optional<String> boundViolation) {
    // Another server was promoted after the handover.
    boolean otherPromotedSince = exact.kind() == DataAtRisk.Basis.UNCONFIRMED_PROMOTION;
    risk =
        handoverPosition.isPresent() && !otherPromotedSince
            ? DataAtRisk.handedOver(handoverPosition.get())
            : exact;
    if (handoverPosition.isEmpty() && stage != Stage.FAILED) {
      boundViolation.ifPresent(this::fail);
    }
  }

  /**
   * Advances the promotion when its in-sync set update is accepted. Refusal of the latest update
   * fails the promotion, unless the server was already writable.
   *
   * @param sequence the proposal's sequence number
   */
  void onInSyncSetResult(long sequence, LeaseCommandResult outcome) {
    if (stage != Stage.STATE || firstInSyncSequence == 0 || sequence < firstInSyncSequence) {
      return;
    }
    // Only the latest proposal's refusal is a failure, because a retry may have overtaken an
    // earlier one.
    if (outcome instanceof LeaseCommandResult.Accepted) {
      stage = Stage.FRESH;
    } else if (outcome instanceof LeaseCommandResult.Refused refused
        && sequence == lastInSyncSequence
        && !adoption) {
      fail("the lease store rejected the request: " + refused.reason());
    }
  }

  private void onSemiSyncResult(SiteEvent.ChangeDone result) {
    if (result.ok() && (stage == Stage.JOIN || stage == Stage.SEMISYNC)) {
      // After a failure no partner joins, and polls meanwhile show whether the server is down.
      semiSyncSettled = true;
    } else if (stage == Stage.SEMISYNC) {
      fail("could not disable semi-sync: " + result.detail());
    }
  }

  /** Sets the handler for the result of the command that ends an adoption. */
  void startAdoption(CommandRouter.ResultHandler handler) {
    adoptionHandler = handler;
  }

  /** Ignores the results of all commands that are still in flight. */
  void end() {
    command.abandon();
  }

  /**
   * Handles the result of making the server writable.
   *
   * @return true if the command failed and will be retried
   */
  boolean onMakeWritableDone(SiteEvent.MakeWritableDone result, long nowNanos) {
    if (stage != Stage.WRITABLE || !command.complete(result.commandId(), nowNanos)) {
      return false;
    }
    if (result.ok()) {
      stage = Stage.DONE;
      return false;
    }
    boolean failedQuickly = nowNanos - writableSentAtNanos < writableBudgetNanos / 2;
    timedOut = nowNanos >= writableDeadlineNanos - DEADLINE_MARGIN_NANOS;
    // The second attempt switches semi-sync off, when clients may already be committing.
    if (retried || !(failedQuickly || hasPartner()) || strictMode.isEnforced()) {
      fail("could not be made writable: " + result.detail());
      return false;
    }
    retried = true;
    stage = Stage.FRESH;
    if (hasPartner()) {
      // The first commit may be waiting for the partner, so remove the partner from the in-sync set
      // first.
      dropPartner();
      pollRequiredAfterNanos = nowNanos;
      stage = Stage.STATE;
      firstInSyncSequence = 0;
      inSyncProposedAtNanos = LeaseClock.NEVER;
    }
    return true;
  }

  /**
   * Fails the promotion. Has no effect once the statement that makes the server writable has been
   * sent.
   */
  void abort(String message) {
    if (stage.compareTo(Stage.WRITABLE) < 0) {
      fail(message);
    }
  }

  /**
   * Fails the promotion because the service was paused. A promotion is completed instead if it
   * follows a handover, or if the lease store may already record its server as the writer.
   */
  void abortForPause() {
    if (stage == Stage.OTHERS && handoverPosition.isEmpty()) {
      fail("the service was paused");
    }
  }

  /** Ends a promotion that is applying the relay log, for a server that is ready sooner (R38). */
  void giveBack(SiteId site, String message) {
    givenBackTo = Optional.of(site);
    fail(message);
  }

  /** Records that the former writer can no longer accept writes, and may be replaced. */
  void onFormerWriterFenced() {
    formerWriterFenced = true;
  }

  /** Advances through as many stages as possible now. */
  void advance(StepContext step) {
    long nowNanos = step.nowNanos();
    if (!adoption && !server.deadMan.isWorking()) {
      abort(DeadManEvidence.NO_DEAD_MAN);
    }
    if (!adoption
        && prepared
        && server.polls.pollFailure() != null
        && server.polls.pollFailure().indicatesServerDown()) {
      // Aborting before STATE keeps the other sites in the in-sync set.
      abort("the server is down");
    }
    repeatPrepareIfDue(step);
    if (stage == Stage.OTHERS && prepared && formerWriterFenced) {
      stage = hasPartner() ? Stage.JOIN : Stage.STATE;
    }
    if (stage == Stage.JOIN) {
      awaitPartner(step);
    }
    if (stage == Stage.STATE && !server.polls.wasPolledSince(pollRequiredAfterNanos)) {
      localPool.pollWithin(address(), 0, step);
      if (nowNanos - pollRequiredAfterNanos >= WRITABLE_BUDGET_NANOS) {
        fail("it has not responded since MPP tried to make it writable");
      }
    } else if (stage == Stage.STATE && nowNanos >= inSyncProposedAtNanos + IN_SYNC_RETRY_NANOS) {
      inSyncProposedAtNanos = nowNanos;
      Set<SiteId> sites = new TreeSet<>(Set.of(localSite)); // The new in-sync set.
      partner.ifPresent(sites::add);
      lastInSyncSequence =
          step.propose(
              origin ->
                  new LeaseCommand.SetInSyncSites(
                      origin, service, epoch, sites, partnerRelayLog, Optional.of(address())));
      firstInSyncSequence = firstInSyncSequence == 0 ? lastInSyncSequence : firstInSyncSequence;
    }
    if (stage == Stage.FRESH
        && (remoteFences.isEmpty()
            || nowNanos >= startedAtNanos + LeaseTiming.DIRECT_FENCE_BUDGET_NANOS)
        && lease.isRecentlyRenewed(nowNanos)
        && (adoption || hasLeaseHeadroom(nowNanos))) {
      stage = Stage.SEMISYNC;
      boolean semiSyncMayBeOn =
          semiSyncRequested
              || server.polls.facts().map(facts -> facts.semiSync().sourceEnabled()).orElse(true);
      if (!adoption && !hasPartner() && semiSyncMayBeOn) {
        setSemiSync(false, step);
      } else {
        command.abandon();
        semiSyncSettled = true;
      }
    }
    if (stage == Stage.SEMISYNC && semiSyncSettled) {
      if (!adoption && !hasPartner() && strictMode.isEnforced()) {
        stage = Stage.READ_ONLY;
      } else if (lease.isRecentlyRenewed(nowNanos)) {
        makeWritable(step);
      } else {
        stage = Stage.FRESH;
      }
    }
  }

  /**
   * Returns whether enough dead-man lock time remains to promote, or the wait for a lease renewal
   * has timed out. The first call starts that wait.
   */
  private boolean hasLeaseHeadroom(long nowNanos) {
    leaseFreshSinceNanos = LeaseClock.trackTrueSince(true, leaseFreshSinceNanos, nowNanos);
    return lease.deadManLockDeadlineNanos() - nowNanos
            >= Math.min(LEASE_HEADROOM_NANOS, lease.maxDeadManLockNanos() / 2)
        || nowNanos - leaseFreshSinceNanos >= HEADROOM_TIMEOUT_NANOS;
  }

  private void makeWritable(StepContext step) {
    assert lease.isRecentlyRenewed(step.nowNanos()) : "R8: promotion without a recent renewal";
    stage = Stage.WRITABLE;
    writableSentAtNanos = step.nowNanos();
    writableDeadlineNanos =
        Math.min(step.nowNanos() + writableBudgetNanos, lease.deadManLockDeadlineNanos());
    long commandId =
        adoption
            ? commandRouter.begin(command, step, adoptionHandler)
            : command.begin(commandIds, step.nowNanos());
    step.emit(
        new SiteCommand.HoldDeadManLock(service, address(), lease.deadManLockDeadlineNanos()));
    if (adoption) {
      step.emit(
          new SiteCommand.AdoptServer(service, address(), commandId, epoch, writableBudgetNanos));
      return;
    }
    server.writability.beginMakeWritable();
    boolean firstActive = lease.entry().lastActiveSite().isEmpty();
    step.emit(
        new SiteCommand.MakeWritable(
            service, address(), commandId, epoch, firstActive, hasPartner(), writableBudgetNanos));
  }

  /** Requests that the server being promoted start or stop waiting for semi-sync ACKs. */
  private void setSemiSync(boolean enabled, StepContext step) {
    semiSyncSettled = false;
    long commandId = commandRouter.begin(command, step, (result, _) -> onSemiSyncResult(result));
    server.replicationChanges.recordSemiSyncCommand(step.nowNanos());
    step.emit(
        new SiteCommand.SetSemiSync(
            service, address(), commandId, enabled ? Action.ON : Action.OFF));
  }

  /** Enables semi-sync and waits until the partner acknowledges or the timeout drops it. */
  private void awaitPartner(StepContext step) {
    if (!semiSyncRequested) {
      semiSyncRequested = true;
      setSemiSync(true, step);
    }
    localPool.pollWithin(address(), PARTNER_POLL_NANOS, step);
    Optional<RelayLogId> relayLog =
        semiSyncSettled
            ? partner.flatMap(
                site -> inSyncController.findAcknowledgingRelayLog(site, server, step))
            : Optional.empty();
    partnerRelayLog = relayLog.orElse(partnerRelayLog);
    if (relayLog.isEmpty() && step.nowNanos() - startedAtNanos >= PARTNER_TIMEOUT_NANOS) {
      dropPartner();
    }
    if (relayLog.isPresent() || partner.isEmpty()) {
      stage = Stage.STATE;
    }
  }

  private void dropPartner() {
    partner = Optional.empty();
    partnerRelayLog = RelayLogId.UNKNOWN;
  }

  private void fail(String message) {
    stage = Stage.FAILED;
    failure = message;
  }
}
