package dev.mpp.core.service.promotion;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.MariaDbGtidSet;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.consistency.ConsistencyRiskTracker;
import dev.mpp.core.service.replication.ReplicationReconciler;
import dev.mpp.core.service.replication.SemiSyncReplicaSelector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Before a promotion, fetches the transactions that the last ACTIVE server truncated when it
 * restarted.
 *
 * <p>With {@code init-rpl-role=SLAVE}, MariaDB's crash recovery removes the commits that were
 * waiting for a semi-sync ACK. Replicas may already have applied them, and would all become errant
 * if a server without them were promoted. No client saw these commits succeed, so the recovery is
 * best effort: after its timeout the promotion proceeds. Event-loop thread only. See rule R25.
 */
public final class TruncatedTailRecovery {
  /** How much later than the last ACTIVE server a replica may restart and still be considered. */
  private static final long REPLICA_RESTART_WAIT_NANOS = 5_000_000_000L;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;
  private final ConsistencyRiskTracker riskTracker;
  private final ReplicationReconciler replication;

  private boolean running;

  /** The position being fetched; null before the fetch starts. */
  private @Nullable GtidSet target;

  private long fetchDeadlineNanos = LeaseClock.NEVER;

  public TruncatedTailRecovery(
      ServiceContext context,
      ConsistencyRiskTracker riskTracker,
      ReplicationReconciler replication) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.riskTracker = riskTracker;
    this.replication = replication;
  }

  boolean isRunning() {
    return running;
  }

  /** Prepares for the next promotion. */
  void reset() {
    running = false;
    target = null;
  }

  /**
   * Starts or continues the recovery for a candidate that has every acknowledged commit.
   *
   * @return whether the promotion has to wait
   */
  boolean delayPromotion(LocalServerState candidate, StepContext step) {
    GtidSet fetching = target;
    running =
        fetching == null
            ? start(candidate, step)
            : candidate.replicationChanges.hasPendingCommand()
                || (step.nowNanos() < fetchDeadlineNanos
                    && !candidate.polls.requireFacts().executed().contains(fetching));
    return running;
  }

  /**
   * Starts fetching, from another replica, the transactions that the last ACTIVE MariaDB server
   * truncated during crash recovery.
   *
   * @return true if the promotion must wait for the fetch or for a replica to restart; false if
   *     there is nothing that can be fetched
   */
  private boolean start(LocalServerState candidate, StepContext step) {
    LocalServerState writer = lease.entry().writer().map(localPool::localServerOrNull).orElse(null);
    if (writer == null
        || !canChangeSource(candidate, writer, step.nowNanos())
        || !(candidate.polls.requireFacts().executed() instanceof MariaDbGtidSet executed)) {
      return false;
    }
    if (step.nowNanos() < writer.polls.lastSeenDownAtNanos() + REPLICA_RESTART_WAIT_NANOS
        && directory
            .findObservation(server -> server.pollFailure().isPresent(), step)
            .isPresent()) {
      return true;
    }
    ServerObservation donor = findDonor(candidate, executed, step).orElse(null);
    if (donor == null) {
      return false;
    }
    if (!candidate.replicationChanges.hasPendingCommand()) {
      fetch(candidate, donor, step);
    }
    return true;
  }

  /**
   * Returns whether the candidate can safely fetch from another replica. Changing the source
   * discards the relay log, so the candidate's eligibility must not depend on that log.
   */
  private boolean canChangeSource(
      LocalServerState candidate, LocalServerState writer, long nowNanos) {
    if (!ownership.hasEverHadActive()
        || !ownership.isLastWriterSite()
        || lossAcceptance.isLossAccepted(nowNanos)
        || writer.polls.pollFailure() != null
        || writer.polls.facts().isEmpty()
        || candidate.polls.facts().isEmpty()) {
      return false;
    }
    ServerFacts facts = candidate.polls.requireFacts();
    return writer.polls.requireFacts().isReadOnly()
        && !candidate.polls.isSemiSyncSourceEnabled()
        && riskTracker.consistencyRisks(writer).isEmpty()
        && facts.executed().contains(writer.polls.requireFacts().executed())
        && facts.executed().contains(facts.executedOrReceived())
        && !facts.integrity().relayLog().isContinuationOf(lease.entry().relayLog());
  }

  private Optional<ServerObservation> findDonor(
      LocalServerState candidate, MariaDbGtidSet executed, StepContext step) {
    return directory.allObservations(step).stream()
        .filter(server -> server.isReachable() && server.requireFacts().isReadOnly())
        .filter(
            server -> topology.managesReplication() || candidate.polls.hasSource(server.address()))
        .filter(
            server ->
                riskTracker.consistencyRisks(server).isEmpty()
                    && !server.requireFacts().integrity().isIncompleteSource())
        .filter(
            server ->
                expectedPosition(server) instanceof MariaDbGtidSet donorPosition
                    && donorPosition.extendsTailOf(executed))
        .max(Comparator.comparingLong(server -> expectedPosition(server).progress()));
  }

  /** Returns the GTIDs that the replica's binary log will contain if it receives nothing more. */
  private static GtidSet expectedPosition(ServerObservation replica) {
    ServerFacts facts = replica.requireFacts();
    return facts.replication().filter(ReplicationStatus::applierRunning).isPresent()
        ? facts.executedOrReceived()
        : facts.executed();
  }

  /**
   * Makes the candidate replicate the truncated transactions from the donor within a deadline, and
   * journals that action.
   */
  private void fetch(LocalServerState candidate, ServerObservation donor, StepContext step) {
    GtidSet position = expectedPosition(donor);
    long budgetNanos = SemiSyncReplicaSelector.connectBudgetNanos(donor.site(), step);
    target = position;
    fetchDeadlineNanos = step.nowNanos() + budgetNanos;
    replication.fetchFrom(
        candidate,
        donor.address(),
        position,
        budgetNanos,
        "before its promotion it fetches the transactions that the last ACTIVE server truncated at its restart: "
            + position.transactionsMissingFrom(candidate.polls.requireFacts().executed()),
        step);
  }
}
