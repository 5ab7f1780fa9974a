package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolState;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of one local server beyond its pool state: its latest polls, pending commands
 * and fence. Event-loop thread only.
 */
public final class LocalServerState {
  public static final String NO_DEAD_MAN =
      "no working dead-man switch (event mpp.dead_man, its stored procedure and"
          + " event_scheduler=ON), which is required for promotion";

  /** The age that a poll result may have when it is processed. */
  static final long MAX_POLL_AGE_NANOS = 1_000_000_000L;

  public final ServerAddress address;
  public final PendingFence fence;
  private @Nullable ServerFacts facts;

  /** Cached, because it is requested on every event. */
  private Optional<ServerFacts> optionalFacts = Optional.empty();

  private @Nullable ServerFacts previousFacts;
  private boolean writableAfterDeadMan;
  private long lastWallMillis;
  private long factsAtNanos = LeaseClock.NEVER;

  /** When the last successful poll began; not later than {@link #factsAtNanos}. */
  private long pollStartedAtNanos = LeaseClock.NEVER;

  private long previousPollStartedAtNanos = LeaseClock.NEVER;

  /** The lease holder's newest view that had arrived when that poll began. */
  private SiteView.ViewId holderViewBeforePoll = SiteView.ViewId.NONE;

  private long fencedAtNanos = LeaseClock.NEVER;

  /** The source from which the server received until a poll showed a change. */
  private String formerSource = "";

  private long leftSourceAtNanos = LeaseClock.NEVER;
  private long healthySinceNanos = LeaseClock.NEVER;
  private long notReplicatingSinceNanos = LeaseClock.NEVER;
  private long promotedAtNanos = LeaseClock.NEVER;
  private boolean errant;
  private String errantGtids = "";
  private String journaledErrantGtids = "";

  /**
   * Why the last promotion failed; cleared by a successful promotion, a server restart or a
   * recovery.
   */
  private HealthCause promotionFailure = HealthCause.NONE;

  public final ErrantTransactionDetector errantDetector;

  public final CommitAuditor auditor;

  public final ReplicationRetryState replicationRetry = new ReplicationRetryState();

  private String divergenceError = "";
  private String purgedBinlogError = "";

  /** How long a source may keep counting a semi-sync session that has been replaced. */
  public static final long STALE_SESSION_NANOS = 10_000_000_000L;

  /** A shorter absence is treated as a reconnect of the same replica. */
  private static final long RECONNECT_WINDOW_NANOS = 5_000_000_000L;

  /** The number of replicas that acknowledge this server's commits and that MPP does not know. */
  private int unknownReplicas;

  private long unknownReplicasSinceNanos = LeaseClock.NEVER;

  private long unknownReplicasSeenAtNanos;

  private boolean unknownReplicasAbsent;

  /**
   * When the excess semi-sync client disappeared, while it is unknown which client left; otherwise
   * {@link LeaseClock#NEVER}, or {@link Long#MAX_VALUE} during an excess.
   */
  private long clientCountDroppedAtNanos = LeaseClock.NEVER;

  public static final String FIREWALL_MESSAGE =
      "it refused MPP's connections while a replica was still connected: a firewall rejects MPP, or its shutdown was slow";
  private boolean firewalled;
  private boolean fencedOnlyByRefusal;
  private long lastSeenDownAtNanos = LeaseClock.NEVER;
  private boolean ioThreadStarted;
  private boolean replicationStopped;
  private boolean semiSyncSourceEnabled;
  private long ackModeCorrectedAtNanos = LeaseClock.NEVER;
  private Optional<GtidSet> relayBypassTarget = Optional.empty();
  private long replicationCommandId;
  private long replicationCommandAtNanos = LeaseClock.NEVER;
  private long semiSyncCommandAtNanos = LeaseClock.NEVER;
  private boolean makeWritableInFlight;
  private @Nullable PollFailure pollFailure;

  /** The classification of the last poll. */
  private HealthCause cause = HealthCause.NONE;

  private boolean caughtUp;

  private @Nullable ServerView cachedView;

  /** Whether the previous process saw a working dead-man switch; see {@link #canRelyOnDeadMan}. */
  private boolean deadManInherited;

  /**
   * Whether the server has been writable while denying MPP access since its last successful poll.
   * MPP's schema may be gone.
   */
  private boolean deadManHidden;

  /**
   * Returns a known problem that a healthy poll does not reveal, for example while there is no
   * ACTIVE server to compare with.
   */
  public HealthCause persistentCause() {
    return !errant
        ? promotionFailure
        : errantGtids.isEmpty()
            ? HealthCause.Kind.REJOIN_REQUIRED.withDetail(divergenceError)
            : HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail(errantGtids);
  }

  /** Records that the server is ACTIVE and clears its problems as a replica. */
  public void markPromoted(long nowNanos) {
    promotedAtNanos = nowNanos;
    promotionFailure = HealthCause.NONE;
    errant = false;
    errantGtids = divergenceError = purgedBinlogError = "";
    replicationRetry.reset(); // Its next start as a replica counts as a first attempt.
  }

  public boolean hasPendingReplicationCommand() {
    return replicationCommandId != 0;
  }

  /**
   * Creates the state of an unpolled server.
   *
   * @param settleTimeNanos see {@link ErrantTransactionDetector}
   */
  public LocalServerState(ServerAddress address, PendingFence fence, LongSupplier settleTimeNanos) {
    this.address = address;
    this.fence = fence;
    this.auditor = new CommitAuditor(address);
    this.errantDetector = new ErrantTransactionDetector(settleTimeNanos);
  }

  public Optional<ServerFacts> facts() {
    return optionalFacts;
  }

  /** Returns the facts of the last successful poll, and throws if there has been none. */
  public ServerFacts requireFacts() {
    return optionalFacts.orElseThrow();
  }

  /**
   * Returns whether the fence is unverified after the dead-man timeout and the dead-man switch
   * cannot be relied on.
   */
  public boolean needsOperatorToConfirmFence(long nowNanos) {
    return fence.hasDeadManTimeoutPassed(nowNanos)
        && !isWritableDespiteFence()
        && !(facts == null || deadManHidden ? canRelyOnDeadMan() : facts.deadManWorking());
  }

  /** Returns why the server could not accept writes, or an empty string if no reason is known. */
  public String unwritableReason() {
    return fence.isHookRunning()
        ? "its fence hook is still running"
        : facts == null ? "" : facts.vitals().unwritableReason();
  }

  /**
   * Updates the count of unknown semi-sync replicas from the last poll.
   *
   * @param expectedClients how many replicas may acknowledge; {@link Integer#MAX_VALUE} disables
   *     the check
   * @param knownConnectedAfterNanos an instant after which a known replica was seen connected. The
   *     client count does not show which client left, so until then the remaining one may be the
   *     unknown replica
   */
  public void updateUnknownReplicas(
      int expectedClients, long knownConnectedAfterNanos, long nowNanos) {
    ServerFacts.SemiSyncStatus semiSync =
        facts == null ? ServerFacts.SemiSyncStatus.OFF : facts.semiSync();
    int excess = semiSync.sourceEnabled() ? Math.max(0, semiSync.clients() - expectedClients) : 0;
    clientCountDroppedAtNanos =
        excess > 0 ? Long.MAX_VALUE : Math.min(clientCountDroppedAtNanos, nowNanos);
    if (knownConnectedAfterNanos > clientCountDroppedAtNanos
        || expectedClients == Integer.MAX_VALUE) {
      clientCountDroppedAtNanos = LeaseClock.NEVER;
    } else if (excess == 0
        && clientCountDroppedAtNanos != LeaseClock.NEVER
        && semiSync.sourceEnabled()
        && semiSync.clients() == expectedClients) {
      excess = unknownReplicas;
    }
    unknownReplicasAbsent = excess == 0;
    if (excess > 0) {
      unknownReplicasSinceNanos =
          LeaseClock.trackTrueSince(true, unknownReplicasSinceNanos, nowNanos);
      unknownReplicasSeenAtNanos = nowNanos;
      unknownReplicas = excess;
    } else if (expectedClients == Integer.MAX_VALUE
        || nowNanos - unknownReplicasSeenAtNanos >= RECONNECT_WINDOW_NANOS) {
      unknownReplicasSinceNanos = LeaseClock.NEVER;
      unknownReplicas = 0;
    }
  }

  /**
   * Returns the number of unknown semi-sync replicas, or 0 while they could still be stale
   * sessions.
   */
  public int confirmedUnknownReplicas(long nowNanos) {
    long untilNanos = unknownReplicasAbsent ? unknownReplicasSeenAtNanos : nowNanos;
    return unknownReplicas > 0 && untilNanos - unknownReplicasSinceNanos >= STALE_SESSION_NANOS
        ? unknownReplicas
        : 0;
  }

  public boolean mayHaveUnknownReplicas() {
    return unknownReplicas > 0;
  }

  /** Combines the last poll with the server's pool state. */
  public ServerObservation toObservation(SiteId site, PoolState.Server poolServer) {
    return new ServerObservation(
        site,
        address,
        true,
        poolServer.type(),
        poolServer.state(),
        poolServer.consecutiveFailures(),
        optionalFacts,
        Optional.ofNullable(pollFailure),
        factsAtNanos,
        lastWallMillis,
        pollStartedAtNanos);
  }

  /**
   * Returns whether the last successful poll began at or after the instant, and so reflects
   * everything before it.
   */
  public boolean wasPolledSince(long instantNanos) {
    return facts != null && pollStartedAtNanos >= instantNanos;
  }

  /** Returns the position from the poll before last, if that poll began after the promotion. */
  public Optional<GtidSet> previousActivePosition() {
    return previousFacts()
        .filter(_ -> previousPollStartedAtNanos >= promotedAtNanos)
        .map(ServerFacts::executed);
  }

  /** Returns the facts of the successful poll before the last one. */
  Optional<ServerFacts> previousFacts() {
    return Optional.ofNullable(previousFacts);
  }

  /**
   * Returns whether the last poll showed a change in the I/O thread's connection or in whether it
   * sends ACKs.
   */
  public boolean hasIoThreadChanged() {
    return facts != null
        && (previousFacts == null
            ? facts.isConnectedToSource()
            : facts.isConnectedToSource() != previousFacts.isConnectedToSource()
                || facts.semiSync().acknowledging() != previousFacts.semiSync().acknowledging());
  }

  /**
   * Stores the result of a poll.
   *
   * @param holderView the lease holder's newest view that had arrived when the poll began
   */
  public void recordSuccessfulPoll(
      ServerFacts newFacts,
      long startedAtNanos,
      SiteView.ViewId holderView,
      long nowNanos,
      long wallMillis) {
    if (facts != null
        && ioThreadStarted
        && !(newFacts.isIoThreadStarted() && sourceOf(newFacts).equals(sourceOf(facts)))) {
      formerSource = sourceOf(facts);
      leftSourceAtNanos = nowNanos;
    }
    holderViewBeforePoll = holderView;
    previousFacts = facts;
    facts = newFacts;
    optionalFacts = Optional.of(newFacts);
    deadManHidden = false;
    firewalled = false;
    factsAtNanos = nowNanos;
    previousPollStartedAtNanos = pollStartedAtNanos;
    pollStartedAtNanos = startedAtNanos;
    lastWallMillis = wallMillis;
    writableAfterDeadMan =
        !newFacts.isReadOnly() && fence.hasDeadManTimeoutPassed(nowNanos - MAX_POLL_AGE_NANOS);
    ServerFacts.ReplicationStatus status = newFacts.replication().orElse(null);
    replicationStopped =
        status != null
            && (!status.ioThreadStarted()
                || (!status.applierRunning() && status.error().isEmpty()));
    ioThreadStarted = newFacts.isIoThreadStarted();
    semiSyncSourceEnabled = newFacts.semiSync().sourceEnabled();
  }

  /** Returns the replication source's address, or an empty string if none is configured. */
  private static String sourceOf(ServerFacts serverFacts) {
    return serverFacts.replication().map(ServerFacts.ReplicationStatus::source).orElse("");
  }

  /** Returns whether the server receives from the source or did so after the instant. */
  boolean hasReceivedFrom(ServerAddress source, long sinceNanos) {
    return (ioThreadStarted && hasSource(source))
        || (leftSourceAtNanos >= sinceNanos && source.matches(formerSource));
  }

  /** Replaces the last poll's facts with an enriched version, keeping their timestamps. */
  public void replaceFacts(ServerFacts updatedFacts) {
    facts = updatedFacts;
    optionalFacts = Optional.of(updatedFacts);
  }

  /** Returns whether the server is a replica that may pass on less than it received. */
  public boolean isIncompleteSource() {
    return facts != null && facts.isReadOnly() && facts.integrity().isIncompleteSource();
  }

  /** Returns whether the last poll succeeded and showed that applications can write. */
  public boolean isWritable() {
    return pollFailure == null && facts != null && facts.access() == ServerFacts.WriteAccess.ALL;
  }

  public boolean isConnectedToSource() {
    return facts != null && facts.isConnectedToSource();
  }

  /** Returns whether the last poll showed this configured source, connected or not. */
  public boolean hasSource(ServerAddress source) {
    return facts != null && facts.hasSource(source);
  }

  /** Returns whether the last successful poll showed a working dead-man switch. */
  public boolean hasWorkingDeadMan() {
    return facts != null && facts.deadManWorking();
  }

  /**
   * Returns whether the server was seen writable after its dead-man timeout. Only a poll that shows
   * it read-only or its port closed clears this; being unreachable does not.
   */
  public boolean isWritableDespiteFence() {
    return writableAfterDeadMan && fence.isPending() && pollFailure != PollFailure.REFUSED;
  }

  /** Records an operator's confirmation that the server is no longer writable. */
  public void markConfirmedDown() {
    writableAfterDeadMan = false;
  }

  /**
   * Returns whether either of the last two polls showed a working dead-man switch. This tolerates
   * one late run of the event but not a disabled event. Without a usable poll, returns what the
   * previous process knew.
   */
  public boolean canRelyOnDeadMan() {
    return facts == null || deadManHidden
        ? deadManInherited
        : hasWorkingDeadMan() || (previousFacts != null && previousFacts.deadManWorking());
  }

  /**
   * Records what the failure shows about the server, and resets its healthy period and errant
   * transaction detection.
   */
  public void recordFailedPoll(PollFailure failure, long nowNanos, long wallMillis) {
    lastWallMillis = wallMillis;
    auditor.onFailedPoll(failure);
    if (failure.indicatesServerDown()) {
      lastSeenDownAtNanos = nowNanos;
    }
    if (failure == PollFailure.MISSING_PRIVILEGES) {
      deadManHidden = true;
      // This failure shows that the server is writable.
      writableAfterDeadMan = fence.hasDeadManTimeoutPassed(nowNanos - MAX_POLL_AGE_NANOS);
      // The dead-man switch may have been dropped with MPP's schema.
      deadManInherited = false;
    }
    healthySinceNanos = LeaseClock.NEVER;
    notReplicatingSinceNanos = LeaseClock.NEVER;
    errantDetector.reset();
  }

  /** Returns the server's view, reusing the previous object if nothing has changed. */
  public ServerView toView(
      PoolState.Server poolServer, long skippedPolls, Optional<OverrideView> override) {
    ServerView next =
        new ServerView(
            poolServer.address(),
            poolServer.type(),
            poolServer.consecutiveFailures(),
            poolServer.status(),
            poolServer.measured(),
            poolServer.state(),
            poolServer.message(),
            lastWallMillis,
            skippedPolls,
            facts(),
            override,
            Optional.ofNullable(pollFailure),
            cause,
            holderViewBeforePoll);
    ServerView last = cachedView;
    if (last != null && last.equals(next)) {
      return last;
    }
    cachedView = next;
    return next;
  }

  /** Returns when the last successful poll was processed, or {@link LeaseClock#NEVER}. */
  public long factsAtNanos() {
    return factsAtNanos;
  }

  /**
   * Since when the server is known to acknowledge no commits; {@link LeaseClock#NEVER} while it
   * may. An expired dead-man timeout is no proof, because a frozen server may resume with waiting
   * commits.
   */
  public long fencedAtNanos() {
    return fencedAtNanos;
  }

  /**
   * Returns since when all polls have been healthy, or {@link LeaseClock#NEVER} if the last poll
   * was not.
   */
  public long healthySinceNanos() {
    return healthySinceNanos;
  }

  /** Returns when the current replication outage was first seen, or {@link LeaseClock#NEVER}. */
  public long notReplicatingSinceNanos() {
    return notReplicatingSinceNanos;
  }

  /** When this process last made the server ACTIVE. */
  public long promotedAtNanos() {
    return promotedAtNanos;
  }

  /** Whether the last comparison found transactions that the ACTIVE server lacks. */
  public boolean isErrant() {
    return errant;
  }

  /** The exact errant transactions; empty if there are none. */
  public String errantGtids() {
    return errantGtids;
  }

  public String journaledErrantGtids() {
    return journaledErrantGtids;
  }

  /** The source's error saying that this server has diverged; cleared once replication runs. */
  public String divergenceError() {
    return divergenceError;
  }

  /**
   * The source's error saying that required binary logs were purged; cleared once replication runs.
   */
  public String purgedBinlogError() {
    return purgedBinlogError;
  }

  /**
   * Returns whether the server refused MPP's connections while a replica stayed connected. Refusals
   * then do not count as a fence until a poll succeeds again.
   */
  public boolean isFirewalled() {
    return firewalled;
  }

  /**
   * Whether {@link #fencedAtNanos} rests only on refused connections, which a firewall also causes.
   */
  public boolean isFencedOnlyByRefusal() {
    return fencedOnlyByRefusal;
  }

  /** When a poll last found the port closed or the server shutting down; NEVER if none has. */
  public long lastSeenDownAtNanos() {
    return lastSeenDownAtNanos;
  }

  /** Whether the last poll showed the I/O thread connected or connecting. */
  public boolean isIoThreadStarted() {
    return ioThreadStarted;
  }

  /** Whether the last poll showed a stopped replication thread that could be started. */
  public boolean isReplicationStopped() {
    return replicationStopped;
  }

  /** Whether the last poll showed that the server waits for semi-sync ACKs. */
  public boolean isSemiSyncSourceEnabled() {
    return semiSyncSourceEnabled;
  }

  /** When MPP last corrected whether this replica sends ACKs. */
  public long ackModeCorrectedAtNanos() {
    return ackModeCorrectedAtNanos;
  }

  /**
   * Until the server has this position, it replicates from the ACTIVE server instead of the local
   * intermediate source.
   */
  public Optional<GtidSet> relayBypassTarget() {
    return relayBypassTarget;
  }

  /** Returns the ID of the unanswered replication command, or 0. */
  public long replicationCommandId() {
    return replicationCommandId;
  }

  /**
   * Returns when the last replication command was sent or answered, or {@link LeaseClock#NEVER}.
   */
  public long replicationCommandAtNanos() {
    return replicationCommandAtNanos;
  }

  /** When MPP last turned the server's waiting for ACKs on or off. */
  public long semiSyncCommandAtNanos() {
    return semiSyncCommandAtNanos;
  }

  /**
   * Returns whether a command that makes the server writable has been sent and not yet answered.
   */
  public boolean isMakeWritableInFlight() {
    return makeWritableInFlight;
  }

  /** Returns the last poll's failure, or null after a success and before the first poll. */
  public @Nullable PollFailure pollFailure() {
    return pollFailure;
  }

  /**
   * Whether the last poll showed the position that the local ACTIVE server had one poll earlier.
   */
  public boolean isCaughtUp() {
    return caughtUp;
  }

  /**
   * Records a verified fence.
   *
   * @param byRefusal whether the only evidence is that the server refuses connections
   */
  public void markFenced(boolean byRefusal, long nowNanos) {
    fencedOnlyByRefusal = byRefusal;
    fencedAtNanos = nowNanos;
  }

  /** Records that the server may acknowledge commits from now on. */
  public void markPossiblyWritable() {
    fencedAtNanos = LeaseClock.NEVER;
  }

  /** Records that a poll found the server read-only while no fence was pending. */
  public void markObservedReadOnly(long nowNanos) {
    fencedAtNanos = nowNanos;
  }

  /**
   * Records that the server runs although it refuses MPP's connections. The next answered poll
   * clears the mark.
   */
  public void markFirewalled() {
    firewalled = true;
  }

  /** Records that a command to make the server writable was sent. */
  public void beginMakeWritable() {
    makeWritableInFlight = true;
  }

  /** Records that the command to make the server writable was answered, successfully or not. */
  public void endMakeWritable() {
    makeWritableInFlight = false;
  }

  /**
   * Records the end of a write suspension, so that earlier polls are ignored as they are after a
   * promotion.
   */
  public void recordWritesResumed(long nowNanos) {
    promotedAtNanos = nowNanos;
  }

  /** Forgets why the server could not be made writable. */
  public void clearPromotionFailure() {
    promotionFailure = HealthCause.NONE;
  }

  /**
   * Records why the server could not be made writable; {@link HealthCause#NONE} clears the record.
   */
  public void recordPromotionFailure(HealthCause failure) {
    promotionFailure = failure;
  }

  /** Records whether the previous MPP process saw a working dead-man switch on the server. */
  public void inheritDeadManStatus(boolean working) {
    deadManInherited = working;
  }

  /** Starts, continues or ends the period of uninterrupted healthy polls. */
  public void recordHealth(boolean healthy, long nowNanos) {
    healthySinceNanos = LeaseClock.trackTrueSince(healthy, healthySinceNanos, nowNanos);
  }

  /** Records why the last poll failed; null means that it was answered. */
  public void recordPollFailure(@Nullable PollFailure failure) {
    pollFailure = failure;
  }

  /**
   * Records the problem that status shows for the server; {@link HealthCause#NONE} if there is
   * none.
   */
  public void recordDiagnosis(HealthCause diagnosis) {
    cause = diagnosis;
  }

  /** Records whether the replica has executed what the local ACTIVE server had one poll earlier. */
  public void recordCaughtUp(boolean hasCaughtUp) {
    caughtUp = hasCaughtUp;
  }

  /** Gives the next replication outage a full grace period. */
  public void resetReplicationGrace() {
    notReplicatingSinceNanos = LeaseClock.NEVER;
  }

  /** Starts timing a replication outage, unless one is already being timed. */
  public void recordNotReplicating(long nowNanos) {
    notReplicatingSinceNanos = LeaseClock.trackTrueSince(true, notReplicatingSinceNanos, nowNanos);
  }

  /** Records the errant transactions that a comparison with the ACTIVE server found, if any. */
  public void recordComparison(WriteLoss comparison) {
    errant = comparison instanceof WriteLoss.Known;
    errantGtids = comparison instanceof WriteLoss.Known exact ? exact.missing().gtids() : "";
  }

  /** Marks the server as errant because its source rejects its GTID position. */
  public void markErrant() {
    errant = true;
  }

  /** Remembers the errant set last written to the journal, to avoid repeating the entry. */
  public void markErrantSetJournaled(String gtids) {
    journaledErrantGtids = gtids;
  }

  /**
   * Keeps the source's error about an unknown GTID, which the server forgets when replication
   * restarts.
   */
  public void recordDivergenceError(String error) {
    divergenceError = error;
  }

  /** Keeps the source's error about purged binary logs; an empty string clears it. */
  public void recordPurgedLogError(String error) {
    purgedBinlogError = error;
  }

  /** Forgets the errors about divergence and purged binary logs once replication runs. */
  public void clearSourceErrors() {
    divergenceError = "";
    purgedBinlogError = "";
  }

  /** Records that a replication command was sent and awaits its result. */
  public void beginReplicationCommand(long commandId, long nowNanos) {
    replicationCommandId = commandId;
    replicationCommandAtNanos = nowNanos;
  }

  /** Completes the pending replication command and restarts the retry delay. */
  public void endReplicationCommand(long nowNanos) {
    replicationCommandId = 0;
    replicationCommandAtNanos = nowNanos;
  }

  /** Allows the next replication command to be sent immediately. */
  public void skipReplicationRetryDelay() {
    replicationCommandAtNanos = LeaseClock.NEVER;
  }

  /** Records when source-side semi-sync was changed, unless a later change is already known. */
  public void recordSemiSyncCommand(long sentAtNanos) {
    semiSyncCommandAtNanos = Math.max(semiSyncCommandAtNanos, sentAtNanos);
  }

  /**
   * Records when the replica was told to start or stop sending ACKs; {@link LeaseClock#NEVER}
   * allows an immediate retry.
   */
  public void recordAckModeCommand(long sentAtNanos) {
    ackModeCorrectedAtNanos = sentAtNanos;
  }

  /** Ends the bypass of the local relay once the replica has executed the target position. */
  public void endRelayBypassIfReached(GtidSet executed) {
    relayBypassTarget = relayBypassTarget.filter(target -> !executed.contains(target));
  }

  /**
   * Makes the replica use the ACTIVE server instead of the local relay until it has the target
   * position; empty ends the bypass.
   */
  public void bypassRelayUntil(Optional<GtidSet> target) {
    relayBypassTarget = target;
  }
}
