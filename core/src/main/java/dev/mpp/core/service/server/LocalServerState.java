package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.writability.Writability;
import dev.mpp.core.service.writability.WritabilityEvidence;
import dev.mpp.core.service.writability.WritabilityRule;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The mutable state of one local server beyond its pool state, in one part per responsibility.
 * Callers use the parts directly; this class has only the events and queries that involve several
 * parts. Event-loop thread only.
 */
public final class LocalServerState {
  public final ServerAddress address;
  public final PollHistory polls = new PollHistory();
  public final ServerHealthState health = new ServerHealthState();
  public final EarlyAdmission admission = new EarlyAdmission();
  public final ApplyBacklogEstimator backlog = new ApplyBacklogEstimator();

  public final PendingFence fence;
  public final DeadManEvidence deadMan;
  public final WritabilityState writability = new WritabilityState();

  public final CommitAuditor auditor;
  public final ErrantTransactionDetector errantDetector;
  public final DivergenceState divergence = new DivergenceState();

  public final ReplicationChangeState replicationChanges = new ReplicationChangeState();
  public final ReplicationRetryState replicationRetry = new ReplicationRetryState();
  public final UnknownReplicaCounter unknownReplicas = new UnknownReplicaCounter();

  public final PlannedStop stop = new PlannedStop();
  private final LeaseTiming timing;
  private @Nullable ServerView cachedView;

  /**
   * Creates the state of an unpolled server.
   *
   * @param settleTimeNanos see {@link ErrantTransactionDetector}
   */
  public LocalServerState(
      ServiceName service,
      ServerAddress address,
      LeaseTiming timing,
      LongSupplier settleTimeNanos) {
    this.address = address;
    this.timing = timing;
    this.fence = new PendingFence(service, address, timing);
    this.deadMan = new DeadManEvidence(polls, fence, timing);
    this.auditor = new CommitAuditor(address);
    this.errantDetector = new ErrantTransactionDetector(settleTimeNanos);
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
    // With systemd's socket activation, a restart fails no poll: the connection waits instead.
    if (polls.facts().filter(newFacts::hasRestartedSince).isPresent()) {
      polls.recordRestart(nowNanos);
      auditor.onRestart();
    }
    polls.recordSuccess(newFacts, startedAtNanos, holderView, nowNanos, wallMillis);
    deadMan.onSuccessfulPoll(newFacts.isReadOnly(), nowNanos);
    writability.onSuccessfulPoll();
    backlog.onSuccessfulPoll(newFacts, nowNanos);
  }

  /**
   * Records what the failure shows about the server, and resets its healthy period and errant
   * transaction detection.
   */
  public void recordFailedPoll(PollFailure failure, long nowNanos, long wallMillis) {
    polls.recordFailureTime(failure, nowNanos, wallMillis);
    auditor.onFailedPoll(failure);
    deadMan.onFailedPoll(failure, nowNanos);
    health.onFailedPoll();
    backlog.onFailedPoll();
    errantDetector.reset();
  }

  /** Records that the server is ACTIVE and clears its problems as a replica. */
  public void markPromoted(long nowNanos) {
    writability.recordPromotion(nowNanos);
    health.onPromoted();
    divergence.onPromoted();
    replicationRetry.reset(); // Its next start as a replica counts as a first attempt.
  }

  /**
   * Returns a known problem that a healthy poll does not reveal, for example while there is no
   * ACTIVE server to compare with.
   */
  public HealthCause persistentCause() {
    return divergence.errantCause().orElse(health.promotionFailure());
  }

  /**
   * Returns until when the server may accept writes.
   *
   * @param poolServer this server's state in the pool
   */
  public Writability assessWritability(PoolState.Server poolServer, long nowNanos) {
    WritabilityEvidence evidence =
        deadMan.collect(
            poolServer.state() == ServerState.ACTIVE,
            writability.isMakeWritableInFlight(),
            isDeclaredDown(poolServer));
    return WritabilityRule.assess(evidence, timing, nowNanos);
  }

  /**
   * Returns whether the server is unreachable and an operator has overridden its state to
   * FAILED_OFFLINE.
   */
  public boolean isDeclaredDown(PoolState.Server poolServer) {
    return polls.pollFailure() != null
        // This failure shows that the server is writable.
        && polls.pollFailure() != PollFailure.MISSING_PRIVILEGES
        && poolServer.override().state().equals(Optional.of(ServerState.FAILED_OFFLINE));
  }

  /** Returns why the server could not accept writes, or an empty string if no reason is known. */
  public String unwritableReason() {
    return fence.isHookRunning()
        ? "its fence hook is still running"
        : polls.facts().map(facts -> facts.vitals().unwritableReason()).orElse("");
  }

  /** Returns the position from the poll before last, if that poll began after the promotion. */
  public Optional<GtidSet> previousActivePosition() {
    return polls.previousPositionSince(writability.promotedAtNanos());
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
        polls.facts(),
        Optional.ofNullable(polls.pollFailure()),
        polls.factsAtNanos(),
        polls.lastWallMillis(),
        polls.pollStartedAtNanos(),
        isAdmitted(poolServer));
  }

  /** Returns whether the server is in its hold-down and has an {@link EarlyAdmission}. */
  public boolean isAdmitted(PoolState.Server poolServer) {
    return admission.isAdmitted() && poolServer.state().isFailed();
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
            polls.lastWallMillis(),
            skippedPolls,
            polls.facts(),
            override,
            Optional.ofNullable(polls.pollFailure()),
            health.diagnosis(),
            polls.holderViewBeforePoll(),
            backlog.current(),
            isAdmitted(poolServer),
            Optional.empty());
    ServerView last = cachedView;
    if (last != null && last.equals(next)) {
      return last;
    }
    cachedView = next;
    return next;
  }
}
