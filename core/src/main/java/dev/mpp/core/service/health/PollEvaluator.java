package dev.mpp.core.service.health;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PollResult;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.settings.StallPolicy;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Derives the health of a service's local servers from their polls. Observe mode and the controller
 * of a managed service both use it, so that they agree on the same facts. Event-loop thread only.
 */
public final class PollEvaluator {
  /** A query whose temporary file filled the disk frees the space sooner than this. */
  private static final long DISK_FULL_GRACE_NANOS = 3_000_000_000L;

  private final Supplier<SiteSettings.Service> settings;
  private final PersistentServerStates persistentStates;
  private final Map<ServerAddress, HeartbeatLagEstimator> lagEstimators = new HashMap<>();
  private long diskFullSinceNanos = LeaseClock.NEVER;

  /**
   * Creates an evaluator for one service.
   *
   * @param settings supplies the service's current settings, which a reload can change
   */
  public PollEvaluator(
      Supplier<SiteSettings.Service> settings, PersistentServerStates persistentStates) {
    this.settings = settings;
    this.persistentStates = persistentStates;
  }

  /**
   * Returns the polled facts with the lag that heartbeats show, or unchanged without heartbeats.
   *
   * @param activeServer empty if it is unknown or is the polled server
   */
  public ServerFacts withMeasuredLag(
      ServerAddress server,
      ServerFacts facts,
      Optional<ServerObservation> activeServer,
      long nowNanos) {
    return lagEstimators
        .computeIfAbsent(server, _ -> new HeartbeatLagEstimator())
        .withMeasuredLag(facts, activeServer, nowNanos);
  }

  /**
   * Evaluates the latest facts of a server that is ACTIVE or being promoted.
   *
   * <p>Unlike locks and large transactions, a full disk does not clear by itself, so it fails the
   * server regardless of {@code heartbeat.on-stall}. Without a successor, the server keeps serving
   * reads.
   *
   * @param hasSuccessor tells whether another server could take over
   */
  public PollResult evaluateActive(
      LocalServerState server, BooleanSupplier hasSuccessor, long nowNanos) {
    ServerFacts facts = server.polls.requireFacts();
    boolean failOnStall =
        settings.get().stallPolicy() == StallPolicy.FAIL
            || (trackFullDisk(facts, nowNanos) && hasSuccessor.getAsBoolean());
    return new ServerWarnings(failOnStall, settings.get().rpoZero())
        .evaluateActive(facts, server.unknownReplicas.confirmedCount(nowNanos));
  }

  /** Records whether the disk is full, and returns whether it has stayed full. */
  private boolean trackFullDisk(ServerFacts facts, long nowNanos) {
    diskFullSinceNanos =
        LeaseClock.trackTrueSince(facts.commitProbe().diskFull(), diskFullSinceNanos, nowNanos);
    return diskFullSinceNanos != LeaseClock.NEVER
        && nowNanos - diskFullSinceNanos >= DISK_FULL_GRACE_NANOS;
  }

  /**
   * Evaluates the latest facts of any other server.
   *
   * @param activeServer empty if no reachable server is known to be ACTIVE
   * @param repairing whether MPP would start the server's replication
   */
  public PollResult evaluateReplica(
      LocalServerState server,
      Optional<ServerObservation> activeServer,
      boolean repairing,
      long nowNanos) {
    ServerFacts facts = server.polls.requireFacts();
    if (server.fence.isStalledBehindSemiSync() && facts.commitProbe().isStalledOrFailed()) {
      return new PollResult.ConnectFailure(
          "the server cannot commit: " + facts.commitProbe().detail());
    }
    PollResult replicaHealth =
        new ReplicaHealthEvaluator(
                settings.get().lagLimitSeconds(), settings.get().managedReplication(), repairing)
            .evaluate(
                server, persistentStates.withAllLocalHarmlessGtids(facts), activeServer, nowNanos);
    return replicaHealth == PollResult.HEALTHY
        ? ServerWarnings.evaluateStandby(facts)
        : replicaHealth;
  }

  /** Evaluates a poll that failed with this error. */
  public static PollResult evaluateFailure(LocalServerState server, String error) {
    return server.polls.facts().isEmpty()
        ? new PollResult.NeverReached(error)
        : new PollResult.ConnectFailure(error);
  }

  /**
   * A standby whose applier blocks the polls is lagging, not dead. One failed poll already keeps it
   * from being promoted; further ones count only after {@code lag-limit}.
   */
  public boolean isBusyWithinLagLimit(LocalServerState server, PoolState pool, long nowNanos) {
    return server.polls.pollFailure() == PollFailure.APPLIER_BUSY
        && server.polls.facts().isPresent()
        && nowNanos - server.polls.factsAtNanos()
            < settings.get().lagLimitSeconds() * 1_000_000_000L
        && pool.findServer(server.address)
            .filter(
                poolServer ->
                    poolServer.state() == ServerState.STANDBY
                        && poolServer.consecutiveFailures() > 0
                        && !poolServer.isLastPollHealthy())
            .isPresent();
  }

  /**
   * Returns the cause to report with a poll's result. A healthy poll does not end a known problem
   * that it cannot reveal.
   *
   * @param active whether the server is ACTIVE
   */
  public static HealthCause diagnose(
      LocalServerState server, PollResult result, boolean active, long nowNanos) {
    if (!(result instanceof PollResult.Healthy)) {
      return result.cause();
    }
    HealthCause known = server.persistentCause();
    ServerFacts facts = server.polls.facts().orElse(null);
    int unexpected = server.unknownReplicas.confirmedCount(nowNanos);
    return known.equals(HealthCause.NONE) && unexpected > 0 && facts != null && active
        ? ServerWarnings.unexpectedAckCause(unexpected, facts)
        : known;
  }
}
