package dev.mpp.core.service.health;

import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.event.SuccessorRanking;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.consistency.AcknowledgedWriteEvidence;
import dev.mpp.core.service.consistency.DataAtRiskEstimator;
import dev.mpp.core.service.promotion.GiveBackController;
import dev.mpp.core.service.promotion.PoolDriver;
import dev.mpp.core.service.server.EarlyAdmission;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Optional;

/**
 * Keeps a pool or server failed for a while after the cause has gone, so that a site does not
 * become ACTIVE again merely because a link came back. Event-loop thread only.
 *
 * <pre>
 * recovery  situation               the pool recovers after
 * --------  ----------------------  ----------------------------------------------------------
 * proven    another site is ACTIVE  uninterrupted health for the hold-down
 * proven    no site is ACTIVE       the shorter of hold-down and lease: the service is down,
 *                                   but a faster flapping link must not move the role
 * any       FAIL since startup      no delay, because nothing is known to have worked before
 * manual    any                     mpp recover --pool
 * </pre>
 *
 * <p>A server that waits only for its hold-down gets an {@link EarlyAdmission}, so that commits are
 * protected again without that wait.
 */
public final class HoldDownController {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final AcknowledgedWriteEvidence writeEvidence;
  private final DataAtRiskEstimator lossEstimator;
  private final GiveBackController giveBack;
  private final PoolDriver poolDriver;

  private boolean poolFailed;

  /**
   * Whether the pool has been OK since startup, with its servers evaluated and the lease store
   * caught up.
   */
  private boolean hasBeenHealthy;

  private String failureReason = "";
  private long healthySinceNanos = LeaseClock.NEVER;
  private boolean recoveryRequested;

  public HoldDownController(
      ServiceContext context,
      AcknowledgedWriteEvidence writeEvidence,
      DataAtRiskEstimator lossEstimator,
      GiveBackController giveBack,
      PoolDriver poolDriver) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.writeEvidence = writeEvidence;
    this.lossEstimator = lossEstimator;
    this.giveBack = giveBack;
    this.poolDriver = poolDriver;
  }

  /**
   * Ends the pool's hold-down at an operator's request, unless the cause persists.
   *
   * @return the reply; empty if the pool is not FAIL
   */
  public Optional<OperatorResult> requestPoolRecovery(boolean dryRun) {
    if (!poolFailed) {
      return Optional.empty();
    }
    recoveryRequested = dryRun ? recoveryRequested : healthySinceNanos != LeaseClock.NEVER;
    String pool = topology.service().pool().name();
    return Optional.of(
        healthySinceNanos != LeaseClock.NEVER
            ? OperatorResult.done(
                "pool " + pool + " returns to service; its servers will be checked again")
            : OperatorResult.refused("pool " + pool + " is still FAIL: " + failureReason));
  }

  public boolean isPoolHeldDown() {
    return poolFailed;
  }

  /**
   * Returns the pool's effective health, which stays FAIL until the hold-down ends, and journals
   * the recovery.
   *
   * @param currentHealth what the checkpoints, peers and servers show at this instant
   */
  public PoolHealth applyPoolHoldDown(PoolHealth currentHealth, StepContext step) {
    if (!currentHealth.ok()) {
      poolFailed = true;
      recoveryRequested = false;
      failureReason = currentHealth.reason();
      healthySinceNanos = LeaseClock.NEVER;
      return currentHealth;
    }
    if (!poolFailed || !hasBeenHealthy) {
      hasBeenHealthy = hasBeenHealthy || lease.isCaughtUp();
      poolFailed = false;
      return currentHealth;
    }
    healthySinceNanos = LeaseClock.trackTrueSince(true, healthySinceNanos, step.nowNanos());
    long remainingNanos =
        healthySinceNanos + effectiveHoldDownNanos(step.nowNanos()) - step.nowNanos();
    boolean autoRecovery = topology.service().pool().autoRecovery();
    if (recoveryRequested || (autoRecovery && remainingNanos <= 0)) {
      poolFailed = false;
      String proof =
          recoveryRequested
              ? "the operator returned the pool to service"
              : "the pool has been healthy for " + seconds(step.nowNanos() - healthySinceNanos);
      journal.append(step, JournalKind.POOL, topology.service().pool().name(), "FAIL", "OK", proof);
      poolDriver.applyPoolEvent(new PoolEvent.PoolRecovered(proof), step);
      return currentHealth;
    }
    String recoveryText =
        autoRecovery ? "in " + seconds(remainingNanos) : "after mpp recover --pool";
    return new PoolHealth(false, "the fault has ended, and it returns to service " + recoveryText);
  }

  /**
   * Returns the configured hold-down, limited to one lease duration while the lease is claimable.
   */
  private long effectiveHoldDownNanos(long nowNanos) {
    boolean vacant = lease.isClaimable(nowNanos);
    long holdDownNanos = topology.service().holdDownNanos();
    return vacant
        ? Math.min(holdDownNanos, topology.config().timing().durationNanos())
        : holdDownNanos;
  }

  /** Formats a duration as whole seconds with a unit, rounding up. */
  private static String seconds(long nanos) {
    return (nanos + 999_999_999L) / 1_000_000_000L + " s";
  }

  // Server recovery

  /**
   * Re-evaluates failed servers whose hold-down has passed and whose data is proven clean. While no
   * server is ACTIVE, a server with every acknowledged commit skips the hold-down, which would only
   * prolong the outage instead of preventing flapping.
   */
  public void recoverProvenServers(StepContext step) {
    localPool.pool().servers().forEach(poolServer -> updateAdmission(poolServer, step));
    if (!topology.service().pool().autoRecovery()) {
      return;
    }
    for (PoolState.Server poolServer : localPool.pool().servers()) {
      if (!poolServer.state().isFailed() || poolServer.pending() != PoolState.Pending.NONE) {
        continue;
      }
      LocalServerState server = localPool.localServer(poolServer);
      if (!server.fence.isPending()
          && server.health.healthySinceNanos() != LeaseClock.NEVER
          && !giveBack.mustStayFailed(server, step)
          && (step.nowNanos() - server.health.healthySinceNanos()
                  >= topology.service().holdDownNanos()
              || isNeededToEndOutage(server, step.nowNanos())
              || isAdmittedSuccessor(server, step.nowNanos())
              || areWritesSuspended(server, step))) {
        findRecoveryProof(server, step)
            .ifPresent(
                proof ->
                    poolDriver.applyPoolEvent(
                        new PoolEvent.ProvenClean(poolServer.address(), proof), step));
        if (server.admission.isAdmitted()
            && !localPool.pool().findServer(server.address).orElseThrow().state().isFailed()) {
          localPool.pollWithin(server.address, 0, step); // A failover may wait for this poll.
        }
      }
    }
  }

  /**
   * Admits a server that waits only for its hold-down, or ends its admission. An admitted server
   * tolerates failed polls as a STANDBY server does, and needs no ACTIVE server to stay admitted.
   */
  private void updateAdmission(PoolState.Server poolServer, StepContext step) {
    LocalServerState server = localPool.localServer(poolServer);
    EarlyAdmission admission = server.admission;
    if (!poolServer.state().isFailed()) {
      admission.reset();
      return;
    }
    boolean wasAdmitted = admission.isAdmitted();
    PollFailure failure = server.polls.pollFailure();
    if ((failure != null && failure.indicatesServerDown())
        || poolServer.consecutiveFailures() >= topology.service().pool().failureLimit()) {
      admission.recordFailure(step.nowNanos());
    } else if (!mayBeAdmitted(poolServer, server)) {
      admission.revoke();
    } else if (!wasAdmitted) {
      admitIfCaughtUp(server, step);
    }
    if (admission.isAdmitted() != wasAdmitted) {
      directory.invalidateLocalObservations();
      step.emit(new SiteCommand.PublishSnapshot());
    }
  }

  /** Returns false if the server needs an operator, a repair or a comparison of its rows. */
  private boolean mayBeAdmitted(PoolState.Server poolServer, LocalServerState server) {
    return topology.service().pool().autoRecovery()
        && poolServer.override().isNone()
        && poolServer.pending() == PoolState.Pending.NONE
        && !server.fence.isPending()
        && !server.stop.isAnnounced()
        && server.persistentCause().equals(HealthCause.NONE)
        && server
            .polls
            .facts()
            .filter(facts -> facts.isReadOnly() && facts.integrity().risks().isEmpty())
            .isPresent();
  }

  private void admitIfCaughtUp(LocalServerState server, StepContext step) {
    ServerObservation active = directory.findActiveOtherThan(server.address, step).orElse(null);
    long healthySince = server.health.healthySinceNanos();
    if (active == null
        || healthySince == LeaseClock.NEVER
        || step.nowNanos() - healthySince < server.admission.delayNanos()
        || findRecoveryProof(server, step).isEmpty()) {
      server.admission.restartCatchUp();
    } else if (server.admission.trackCatchUp(server.polls.requireFacts(), active)) {
      server.admission.admit(step.nowNanos());
      journal.append(
          step,
          JournalKind.IN_SYNC,
          server.address,
          "ADMITTED",
          "it has caught up; during its hold-down it may be the semi-sync replica and take over"
              + " in an outage");
    }
  }

  /**
   * Returns whether the service has no ACTIVE server, other than for a switchover, and this
   * admitted server could take over if it were STANDBY.
   */
  private boolean isAdmittedSuccessor(LocalServerState server, long nowNanos) {
    return server.admission.isAdmitted()
        && lease.isClaimable(nowNanos)
        && SuccessorRanking.findHandoverTarget(lease.entry()).isEmpty()
        && (!topology.service().rpoZero()
            || lease.entry().inSyncSites().contains(topology.localSite()));
  }

  /**
   * Returns whether strict mode keeps the ACTIVE server read-only. The hold-down of a returning
   * replica would then prolong the outage.
   */
  private boolean areWritesSuspended(LocalServerState replica, StepContext step) {
    return topology.service().semiSyncStrict()
        && directory
            .findActiveOtherThan(replica.address, step)
            .filter(active -> active.requireFacts().isReadOnly())
            .isPresent();
  }

  /** Returns whether the lease is claimable and promoting this server would lose nothing. */
  private boolean isNeededToEndOutage(LocalServerState server, long nowNanos) {
    return server.polls.facts().isPresent()
        && lease.isClaimable(nowNanos)
        && (lossEstimator.dataAtRisk(server, nowNanos).isLossless()
            || writeEvidence.hasAllAcknowledgedWrites(server));
  }

  /** Returns the evidence that a failed server is safe to use again, or empty if there is none. */
  private Optional<String> findRecoveryProof(LocalServerState server, StepContext step) {
    Optional<ServerFacts> facts = server.polls.facts().filter(ServerFacts::isReadOnly);
    if (facts.isEmpty()) {
      return Optional.empty();
    }
    Optional<ServerObservation> active = directory.findActiveOtherThan(server.address, step);
    if (active.isPresent()) {
      return facts.get().isReplicating()
              && !server.divergence.isErrant()
              && server.errantDetector.isClean()
          ? Optional.of(
              "it replicates from ACTIVE "
                  + active.get().address()
                  + " and has no errant transactions")
          : Optional.empty();
    }
    return lease.isClaimable(step.nowNanos()) && !server.divergence.isErrant()
        ? Optional.of(
            isNeededToEndOutage(server, step.nowNanos())
                ? "read-only, with every acknowledged write, while no site is ACTIVE"
                : "read-only and healthy while no site is ACTIVE")
        : Optional.empty();
  }
}
