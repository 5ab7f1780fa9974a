package dev.mpp.core.service.health;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.replication.InSyncSetController;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Shortens the detection of a crashed ACTIVE server (R25). Event-loop thread only.
 *
 * <p>When the server's connections are reset or refused, every site polls its replicas immediately.
 * If they have all lost their connections too, the ACTIVE site repeats its own poll without the
 * retry interval until the failure limit is reached.
 *
 * <p>This class only brings polls forward. A firewall that admits only clients produces the same
 * evidence, so the evidence never replaces the fence or the stop of the semi-sync replica (safety
 * rule R25). The evidence is used only while the server cannot acknowledge a commit without that
 * replica.
 *
 * <p>Only the interval between polls changes. A lower failure count would also apply to timeouts
 * and to asynchronous replication.
 */
public final class CrashDetector {
  private static final long REPLICA_POLL_NANOS = 20_000_000L;

  /** A replica that is still connected after this time is no longer polled early by this class. */
  private static final long REPLICA_WATCH_NANOS = 300_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final InSyncSetController inSyncController;

  /** The replicas whose first poll since the failure has not completed. */
  private final List<ServerAddress> awaitedReplicas = new ArrayList<>();

  private long failingSinceNanos = LeaseClock.NEVER;
  private int firstFailureCount;

  /** The failure count at which the last immediate poll was requested; 0 before the first. */
  private int repeatedAtFailureCount;

  /** Whether one of the consecutive failures, such as a timeout, is not what a crash causes. */
  private boolean ruledOut;

  public CrashDetector(ServiceContext context, InSyncSetController inSyncController) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.inSyncController = inSyncController;
  }

  /**
   * Requests the polls that can confirm or refute a crash. Called when the service is evaluated.
   */
  public void update(StepContext step) {
    ServerObservation active = findFailingActive(step);
    if (active == null) {
      failingSinceNanos = LeaseClock.NEVER;
      ruledOut = false;
      return;
    }
    PollFailure failure = active.pollFailure().orElseThrow();
    ruledOut |= failure != PollFailure.REFUSED && failure != PollFailure.RESET;
    if (ruledOut) {
      return;
    }
    if (failingSinceNanos == LeaseClock.NEVER) {
      begin(active, step);
    }
    watchLocalReplicas(active, step);
    if (active.site().equals(topology.localSite())) {
      repeatPollIfCrashed(active, failure, step);
    }
  }

  private @Nullable ServerObservation findFailingActive(StepContext step) {
    SiteId holder = lease.entry().holder().orElse(null);
    if (holder == null
        || !topology.service().fastCrashDetection()
        || !topology.service().rpoZero()) {
      return null;
    }
    for (ServerObservation server : directory.observationsAt(holder, step)) {
      if (server.state() == ServerState.ACTIVE && server.pollFailure().isPresent()) {
        return server;
      }
    }
    return null;
  }

  private void begin(ServerObservation active, StepContext step) {
    failingSinceNanos = step.nowNanos();
    firstFailureCount = active.consecutiveFailures();
    repeatedAtFailureCount = 0;
    awaitedReplicas.clear();
    for (ServerObservation server : directory.observationsAt(topology.localSite(), step)) {
      if (isReachableReplica(server, active)) {
        awaitedReplicas.add(server.address());
        localPool.pollWithin(server.address(), 0, step);
      }
    }
    if (active.site().equals(topology.localSite())) {
      step.emit(new SiteCommand.PublishSnapshot());
    }
  }

  /** Publishes each replica's first new poll, and polls again while the replica is connected. */
  private void watchLocalReplicas(ServerObservation active, StepContext step) {
    for (ServerObservation server : directory.observationsAt(topology.localSite(), step)) {
      if (!isReachableReplica(server, active) || server.polledAfterNanos() < failingSinceNanos) {
        continue;
      }
      if (awaitedReplicas.remove(server.address())) {
        step.emit(new SiteCommand.PublishSnapshot());
      }
      if (server.requireFacts().isConnectedToSource()
          && step.nowNanos() - failingSinceNanos < REPLICA_WATCH_NANOS) {
        localPool.pollWithin(server.address(), REPLICA_POLL_NANOS, step);
      }
    }
  }

  private void repeatPollIfCrashed(
      ServerObservation active, PollFailure failure, StepContext step) {
    int failures = active.consecutiveFailures();
    // The first reconnect can reach the port of a process that is still exiting.
    boolean fitsCrash = failure == PollFailure.REFUSED || failures == firstFailureCount;
    if (!fitsCrash
        || failures == repeatedAtFailureCount
        || failures >= topology.service().pool().failureLimit()
        || !inSyncController.hasInSyncReplica(
            localPool.localServer(active.address()), step.nowNanos())
        || !haveAllReplicasDisconnected(active, step)) {
      return;
    }
    if (repeatedAtFailureCount == 0) {
      journal.append(
          step,
          JournalKind.POLL,
          active.address(),
          "CRASH SUSPECTED",
          "its replicas have lost their connections too; polling again without delay");
    }
    repeatedAtFailureCount = failures;
    localPool.pollWithin(active.address(), 0, step);
  }

  /**
   * Returns whether polls made after the first failure show that the semi-sync replica and every
   * other reachable replica are disconnected.
   */
  private boolean haveAllReplicasDisconnected(ServerObservation active, StepContext step) {
    boolean includesSemiSyncReplica = false;
    for (ServerObservation server : directory.allObservations(step)) {
      if (isReachableReplica(server, active)) {
        if (server.polledAfterNanos() < failingSinceNanos
            || server.requireFacts().isConnectedToSource()) {
          return false;
        }
        includesSemiSyncReplica |=
            !topology.hasMoreThanTwoServers()
                || lease.entry().relayLog().belongsTo(server.address());
      }
    }
    return includesSemiSyncReplica;
  }

  private boolean isReachableReplica(ServerObservation server, ServerObservation active) {
    return server.isReachable() && topology.isDirectSourceOf(active.address(), server);
  }
}
