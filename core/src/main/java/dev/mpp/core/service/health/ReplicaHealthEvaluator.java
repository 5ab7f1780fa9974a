package dev.mpp.core.service.health;

import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Evaluates whether a reachable server that is not ACTIVE replicates correctly from the ACTIVE
 * server.
 *
 * <p>A disconnected I/O thread counts as a failure only while the source's site reports the source
 * alive, and only after a grace period. Otherwise the loss of the ACTIVE server would fail every
 * candidate. The grace period also covers errors left over from an earlier role. Replication that
 * has not been started is no failure while there is no ACTIVE server.
 *
 * @param managed whether MPP assigns the sources, so that a server may briefly have none or may
 *     replicate from another replica
 * @param repairing whether MPP starts stopped replication, which it does not in observe mode or
 *     during a pause
 */
public record ReplicaHealthEvaluator(long lagLimitSeconds, boolean managed, boolean repairing) {
  /**
   * How long replication may be down, for example during a reconnect or role change, before it
   * counts as failed.
   */
  private static final long DISCONNECT_GRACE_NANOS = 3_000_000_000L;

  /** After this many starts without success, an operator should not wait for the next one. */
  private static final int MAX_HOPEFUL_ATTEMPTS = 3;

  private static final String ERRANT_FLUSH_WARNING =
      "it has an errant GTID from a FLUSH statement, so no server could replicate from it once that binary log is purged; unless automatic rejoin removes the GTID, run mpp rejoin for this server";

  /** Finds the table in the description of a duplicate or missing row, for display only. */
  private static final Pattern ROW_CONFLICT =
      Pattern.compile("^error (?:1022|1032|1062|1169|1586) \\([^)]*\\) on table ([^ ;]+)");

  /** Classifies one poll of a replica and updates its errant-transaction and grace-period state. */
  public PollResult evaluate(
      LocalServerState server,
      ServerFacts facts,
      Optional<ServerObservation> active,
      long nowNanos) {
    if (active.isEmpty()) {
      server.health.resetReplicationGrace();
      server.errantDetector.reset();
      return PollResult.HEALTHY;
    }
    if (!facts.executed().isComparableTo(active.get().requireFacts().executed())) {
      return new PollResult.ReplicationFailure(
          ("it runs %s and ACTIVE %s runs %s: replication between MySQL and MariaDB is"
                  + " not supported")
              .formatted(
                  facts.version(), active.get().address(), active.get().requireFacts().version()));
    }
    if (facts.integrity().hasUnloggedWrites() && !active.get().address().equals(server.address)) {
      server.divergence.markErrant(); // Replication could overwrite the only copy of those rows.
      ConsistencyRisk risk = ConsistencyRisk.UNLOGGED_WRITES;
      return rejoinRequired(
          "it must be reseeded after a backup, because it "
              + risk.describe(facts.integrity().causeOf(risk)));
    }
    boolean awaitedHeartbeats = !server.errantDetector.errantHeartbeats().isEmpty();
    WriteLoss errant = server.errantDetector.compare(facts, active.get(), nowNanos);
    boolean awaitsHeartbeats = !server.errantDetector.errantHeartbeats().isEmpty();
    server.divergence.recordComparison(awaitsHeartbeats ? new WriteLoss.None() : errant);
    if (awaitsHeartbeats && !facts.isReplicating()) {
      return startOrCheckGrace(server, nowNanos)
          ? PollResult.HEALTHY
          : new PollResult.ReplicationFailure(
              "it will replicate when MPP has repeated its last heartbeats on ACTIVE "
                  + active.get().address()
                  + "; see the journal of that site",
              causeWithoutError(server));
    }
    if (awaitedHeartbeats) {
      server.health.resetReplicationGrace(); // Replication could not start until now.
    }
    if (server.divergence.isErrant()) {
      String gtidReuseCause = facts.integrity().causeOf(ConsistencyRisk.GTID_REUSE);
      if (!gtidReuseCause.isEmpty()) {
        return rejoinRequired("it must be reseeded, because " + gtidReuseCause);
      }
      return new PollResult.ReplicationFailure(
          "errant transactions that ACTIVE %s does not have: %s"
              .formatted(active.get().address(), server.divergence.errantGtids()),
          HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail(server.divergence.errantGtids()));
    }
    if (facts.replication().isEmpty()) {
      return managed && startOrCheckGrace(server, nowNanos)
          ? PollResult.HEALTHY
          : failure(
              server,
              "no replication source is configured",
              managed ? causeWithoutError(server) : HealthCause.NONE);
    }
    ReplicationStatus status = facts.replication().get();
    return facts.isReplicating()
        ? evaluateRunning(server, facts, status, active.get())
        : evaluateStopped(server, status, active.get(), nowNanos);
  }

  private PollResult evaluateRunning(
      LocalServerState server,
      ServerFacts facts,
      ReplicationStatus status,
      ServerObservation active) {
    server.health.resetReplicationGrace();
    server.divergence.clearSourceErrors();
    String configuredDelay = facts.integrity().causeOf(ConsistencyRisk.REPLICATION_DELAY);
    if (status.lagSeconds().isPresent() && status.lagSeconds().getAsLong() > lagLimitSeconds) {
      return new PollResult.ReplicationFailure(
          "replication lag is %d s, above the limit of %d s%s"
              .formatted(
                  status.lagSeconds().getAsLong(),
                  lagLimitSeconds,
                  configuredDelay.isEmpty()
                      ? ""
                      : "; a replication delay of " + configuredDelay + " s is configured"),
          HealthCause.Kind.REPLICATION_LAG.withDetail(""));
    }
    if (!server.replicationRetry.waitReason().isEmpty()) {
      return new PollResult.Healthy(
          "it replicates from " + status.source() + ": " + server.replicationRetry.waitReason());
    }
    boolean hasErrantFlush =
        !facts.integrity().harmlessGtids().isEmpty()
            && !active
                .requireFacts()
                .executed()
                .union(facts.significantExecuted())
                .contains(facts.executed())
            // Other warnings are more urgent.
            && ServerWarnings.evaluateStandby(facts) == PollResult.HEALTHY;
    return hasErrantFlush ? new PollResult.Healthy(ERRANT_FLUSH_WARNING) : PollResult.HEALTHY;
  }

  private PollResult evaluateStopped(
      LocalServerState server, ReplicationStatus status, ServerObservation active, long nowNanos) {
    boolean withinGrace = startOrCheckGrace(server, nowNanos);
    if (status.hasDiverged() && (!managed || active.address().matches(status.source()))) {
      // Remember the error, because the next start attempt clears it on the server.
      server.divergence.recordDivergenceError(status.error());
    }
    if (status.needsPurgedBinlogs() || !status.error().isEmpty()) {
      server.divergence.recordPurgedLogError(status.needsPurgedBinlogs() ? status.error() : "");
    }
    if (withinGrace) {
      return PollResult.HEALTHY;
    }
    if (!server.divergence.divergenceError().isEmpty()) {
      server.divergence.markErrant();
      return rejoinRequired(
          "its data has diverged from ACTIVE %s: %s"
              .formatted(active.address(), server.divergence.divergenceError()));
    }
    if (!server.divergence.purgedBinlogError().isEmpty()) {
      return rejoinRequired(
          "it must be reseeded, because " + server.divergence.purgedBinlogError());
    }
    String thread = status.ioThreadConnected() ? "SQL thread" : "I/O thread";
    boolean connecting = status.ioThreadStarted() && !status.ioThreadConnected();
    return failure(
        server,
        status.error().isEmpty()
            ? connecting
                ? "it cannot connect to its source " + status.source()
                : "replication " + thread + " is not running"
            : "replication " + thread + " stopped: " + status.error(),
        status.error().isEmpty() && !connecting
            ? causeWithoutError(server)
            : classifyError(status.error(), connecting && status.applierRunning()));
  }

  /** Returns the cause for replication that has not been started, or was stopped on purpose. */
  private HealthCause causeWithoutError(LocalServerState server) {
    return repairing
            && !server.replicationRetry.needsOperator()
            && server.replicationRetry.attempts() < MAX_HOPEFUL_ATTEMPTS
        ? HealthCause.Kind.REPLICATION_PENDING.withDetail("")
        : HealthCause.NONE;
  }

  /**
   * Derives the cause of a replication failure from the server's error message.
   *
   * @param connecting whether the I/O thread is trying to connect, which makes an unreachable
   *     source the default cause
   */
  private static HealthCause classifyError(String error, boolean connecting) {
    Matcher row = ROW_CONFLICT.matcher(error);
    HealthCause.Kind defaultKind =
        connecting ? HealthCause.Kind.SOURCE_UNREACHABLE : HealthCause.Kind.OTHER;
    return (error.contains("SSL is required") ? HealthCause.Kind.REJOIN_REQUIRED : defaultKind)
        .withDetail(row.find() ? "a row differs in table " + row.group(1) : "");
  }

  private static PollResult rejoinRequired(String reason) {
    return new PollResult.ReplicationFailure(
        reason, HealthCause.Kind.REJOIN_REQUIRED.withDetail(""));
  }

  /**
   * Records that the server is not replicating, and returns whether it is still within the grace
   * period for reconnecting.
   */
  private static boolean startOrCheckGrace(LocalServerState server, long nowNanos) {
    server.health.recordNotReplicating(nowNanos);
    return nowNanos - server.health.notReplicatingSinceNanos() < DISCONNECT_GRACE_NANOS;
  }

  /** Creates a replication failure that includes why MPP cannot repair it, if known. */
  private static PollResult failure(LocalServerState server, String error, HealthCause cause) {
    String waitReason = server.replicationRetry.waitReason();
    return new PollResult.ReplicationFailure(
        waitReason.isEmpty() ? error : error + " (" + waitReason + ")", cause);
  }
}
