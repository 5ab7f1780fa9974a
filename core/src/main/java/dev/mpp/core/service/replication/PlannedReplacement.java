package dev.mpp.core.service.replication;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceJournal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Replaces a working semi-sync replica in such a way that every waiting commit receives an ACK.
 *
 * <p>A replica never acknowledges a transaction that it received on an earlier connection. The
 * successor's I/O thread is therefore stopped while the current replica still sends ACKs. The
 * former replica is kept stopped in turn, so that it can be assigned again if the successor fails.
 *
 * <p>This class only stops I/O threads and orders the candidates. Each assignment still takes all
 * steps of R19, so no acknowledged commit depends on this state, which is not stored. Event-loop
 * thread only. See rule R19.
 */
final class PlannedReplacement {
  /** Covers stopping the successor and removing the current replica from the in-sync set. */
  private static final long PREPARATION_TIMEOUT_NANOS = 6_000_000_000L;

  /** How long commits wait for the former replica to stop before its session is killed anyway. */
  private static final long STOP_TIMEOUT_NANOS = 1_000_000_000L;

  private enum Stage {
    NONE,
    /** The successor is asked to stop its I/O thread. Commits are not affected. */
    PREPARING,
    /** The successor is ready, so the current replica may leave the in-sync set. */
    PREPARED,
    /** The former replica's assignment is withdrawn. Lasts until a replica has caught up. */
    SWITCHING
  }

  private final ServerDirectory directory;
  private final ServiceJournal journal;

  /** Delays only further planned replacements, so the replica can still replace a failed one. */
  private final Map<ServerAddress, SemiSyncBackoff> backoffs = new HashMap<>();

  /** The replicas that must not receive until they are assigned, in the order of assignment. */
  private final List<ServerAddress> stoppedReplicas = new ArrayList<>();

  private Stage stage = Stage.NONE;
  private long stopRequestedAtNanos = LeaseClock.NEVER;
  private @Nullable ServerAddress formerReplica;

  PlannedReplacement(ServerDirectory directory, ServiceJournal journal) {
    this.directory = directory;
    this.journal = journal;
  }

  boolean isInProgress() {
    return stage != Stage.NONE;
  }

  boolean isPrepared() {
    return stage == Stage.PREPARED;
  }

  boolean isSwitching() {
    return stage == Stage.SWITCHING;
  }

  List<ServerAddress> stoppedReplicas() {
    return List.copyOf(stoppedReplicas);
  }

  /** Returns whether the backoff after a failed preparation of this replica has passed. */
  boolean isAttemptDue(ServerAddress successor, long nowNanos) {
    SemiSyncBackoff backoff = backoffs.get(successor);
    return backoff == null || backoff.isRetryDue(nowNanos);
  }

  /** Asks the successor to stop its I/O thread. */
  void begin(ServerAddress successor, StepContext step) {
    stage = Stage.PREPARING;
    requestStop(successor, step);
    journal.append(
        step,
        JournalKind.IN_SYNC,
        successor,
        "PREPARING",
        "it is a better semi-sync replica; the current one sends ACKs until it is ready");
  }

  /**
   * Checks the successor's readiness and the timeouts of a replacement in progress.
   *
   * @param candidates the replicas that may be assigned
   */
  void update(List<ServerObservation> candidates, ServerFacts active, StepContext step) {
    long elapsedNanos = step.nowNanos() - stopRequestedAtNanos;
    if (stage == Stage.SWITCHING) {
      if (elapsedNanos >= SemiSyncPlanner.STRICT_WAIT_NANOS) {
        end();
      }
      return;
    }
    ServerObservation successor = findNextStopped(candidates).orElse(null);
    if (successor == null) {
      cancel("it is no longer a candidate", step);
    } else if (elapsedNanos >= PREPARATION_TIMEOUT_NANOS) {
      cancel(describeDelay(successor), step);
    } else if (hasStopped(successor) && canAcknowledgeWaitingCommits(successor, active, step)) {
      stage = Stage.PREPARED;
    }
  }

  private String describeDelay(ServerObservation successor) {
    if (stage == Stage.PREPARED) {
      return "the current replica did not leave the in-sync set in time";
    }
    return hasStopped(successor)
        ? "it has transactions that the ACTIVE server has not committed"
        : "its I/O thread did not stop in time";
  }

  /**
   * Returns whether the stopped replica has no errant transaction and lacks the newest waiting
   * commit, if there is one. The ACK of that commit also covers all earlier commits.
   */
  private boolean canAcknowledgeWaitingCommits(
      ServerObservation replica, ServerFacts active, StepContext step) {
    GtidSet transactions = replica.requireFacts().executedOrReceived();
    // A replica inherits the harmless GTIDs of a local intermediate source.
    for (ServerObservation server : directory.observationsAt(replica.site(), step)) {
      if (server.facts().isPresent()) {
        transactions = server.requireFacts().excludeHarmless(transactions);
      }
    }
    return active.executed().contains(transactions)
        && (active.semiSync().waitingSessions() == 0
            || !replica.requireFacts().hasReached(active.executed()));
  }

  /** Keeps the former replica in reserve, or ends a preparation that its failure has overtaken. */
  void onAssignmentDropped(ServerAddress replica, StepContext step) {
    if (stage == Stage.PREPARED) {
      stage = Stage.SWITCHING;
      formerReplica = replica;
      requestStop(replica, step);
    } else if (stage == Stage.PREPARING) {
      end();
    }
  }

  /**
   * Returns whether it is too early to kill the former replica's session. That replica would
   * reconnect and receive the waiting commits without acknowledging them.
   */
  boolean isFormerReplicaStopping(List<ServerObservation> candidates, long nowNanos) {
    return nowNanos - stopRequestedAtNanos < STOP_TIMEOUT_NANOS
        && candidates.stream()
            .anyMatch(replica -> replica.address().equals(formerReplica) && !hasStopped(replica));
  }

  /** Returns the successor, or the former replica if the successor was tried or is no candidate. */
  Optional<ServerObservation> findNextStopped(List<ServerObservation> candidates) {
    return stoppedReplicas.stream()
        .flatMap(address -> candidates.stream().filter(other -> other.address().equals(address)))
        .findFirst();
  }

  void onAssigned(ServerAddress replica) {
    stoppedReplicas.remove(replica);
  }

  /** Lets all stopped replicas receive again. */
  void end() {
    stage = Stage.NONE;
    stoppedReplicas.clear();
    formerReplica = null;
  }

  private void cancel(String reason, StepContext step) {
    ServerAddress successor = stoppedReplicas.getFirst();
    backoffs
        .computeIfAbsent(successor, _ -> new SemiSyncBackoff())
        .recordFailure(2, step.nowNanos());
    journal.append(
        step,
        JournalKind.IN_SYNC,
        successor,
        "POSTPONED",
        "it does not become the semi-sync replica yet: " + reason);
    end();
  }

  private void requestStop(ServerAddress replica, StepContext step) {
    stoppedReplicas.add(replica);
    stopRequestedAtNanos = step.nowNanos();
    step.emit(new SiteCommand.PublishSnapshot());
  }

  private boolean hasStopped(ServerObservation replica) {
    return !replica.isIoThreadStarted() && replica.polledAfterNanos() >= stopRequestedAtNanos;
  }
}
