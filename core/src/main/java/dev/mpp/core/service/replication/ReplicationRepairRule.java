package dev.mpp.core.service.replication;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.service.server.ServerObservation;
import java.util.Optional;

/**
 * Decides the next command that makes a read-only server replicate from the source chosen by {@link
 * DesiredReplication}.
 *
 * <pre>
 * I/O thread                source   action
 * ------------------------  -------  -------------------------------------------------------
 * never configured          any      change source, if safe
 * stopped with an error     any      change source, if safe; at most five attempts
 * the same, applier busy    correct  start, except on the last attempt: changing the source
 *                                    stops the applier, which can take minutes and lose work
 * stopped                   correct  start, if safe
 * stopped                   wrong    change source, if safe
 * connecting                wrong    change source, if safe
 * running                   wrong    stop, so that its position can be compared
 * connecting for 3 s        correct  change source at most twice, in case the account has
 *                                    changed; the server keeps retrying by itself
 * running, applier stopped  correct  start the applier; at most five times after errors
 * the same, manually        correct  the same, except on a backup server, where tools do this
 * running without GTIDs     correct  stop, then continue as above
 * running                   correct  none
 * </pre>
 *
 * <p>An action is safe if the ACTIVE server has everything that the replica executed or would
 * discard with its relay log. An intermediate source must also have what the replica executed,
 * because a MariaDB source refuses a replica that is ahead. A diverged server is therefore never
 * given a new source, and the only copy of a transaction is never discarded.
 *
 * <p>With unmanaged replication, stopped threads are only started with the configured source,
 * repeatedly for as long as an error persists.
 */
public final class ReplicationRepairRule {
  /** The attempts on a persistent error before an operator must intervene. */
  public static final int MAX_ATTEMPTS = 5;

  /**
   * How long a connection may be down, for example during a restart or role change, before MPP
   * acts.
   */
  static final long DISCONNECT_GRACE_NANOS = 3_000_000_000L;

  /**
   * How often the account of a replica that cannot connect is configured again. The remaining
   * attempts are kept for later errors.
   */
  private static final int MAX_CREDENTIAL_ATTEMPTS = 2;

  static final NoAction NO_ACTION = new NoAction();

  private ReplicationRepairRule() {}

  /**
   * The inputs of a decision.
   *
   * @param replica the facts from the replica's last poll
   * @param source the desired source
   * @param intermediateSource the facts of the desired source; empty if it is the ACTIVE server or
   *     unknown
   * @param managed whether MPP chooses the replication sources
   * @param forBackups whether the replica is never promoted
   * @param inSyncReplica whether the ACTIVE server relies on this replica's ACKs
   * @param attempts the repair attempts for the current problem
   * @param downtimeNanos how long the replica has not been replicating
   */
  record Situation(
      ServerFacts replica,
      ServerObservation active,
      ServerAddress source,
      Optional<ServerFacts> intermediateSource,
      boolean managed,
      boolean forBackups,
      boolean inSyncReplica,
      int attempts,
      long downtimeNanos) {

    /** Returns whether the desired replication source is a server other than the ACTIVE server. */
    private boolean hasIntermediateSource() {
      return !source.equals(active.address());
    }
  }

  /** The decision, which results in at most one command. */
  public sealed interface Action {}

  /** The server is replicating or trying to. */
  public record NoAction() implements Action {}

  /**
   * No command can be sent yet, or MPP has given up.
   *
   * @param reason a clause for operators
   * @param needsOperator false if the wait ends by itself
   */
  record Wait(String reason, boolean needsOperator) implements Action {
    Wait(String reason) {
      this(reason, false);
    }
  }

  /** Stops both replication threads. */
  record Stop(String reason) implements Action {}

  /** Starts the stopped threads with the configured source. */
  record Start(String reason) implements Action {}

  /** Configures the source and account and starts both threads. */
  record ChangeSource(String reason) implements Action {}

  /**
   * Chooses the next step to repair a replica's replication: start, stop, change source, wait or do
   * nothing.
   */
  static Action decide(Situation situation) {
    ReplicationStatus status = situation.replica().replication().orElse(null);
    if (status == null) {
      return situation.managed()
          ? waitUnlessSafe(situation, new ChangeSource("it had no replication source"))
          : NO_ACTION;
    }
    boolean correctSource = !situation.managed() || situation.source().matches(status.source());
    if (!status.ioThreadStarted()) {
      return decideForStoppedIoThread(situation, status, correctSource);
    }
    if (!correctSource) {
      return decideForWrongSource(situation, status);
    }
    if (!status.applierRunning()) {
      return decideForStoppedApplier(situation, status);
    }
    if (!situation.managed()) {
      return NO_ACTION;
    }
    if (!status.usesGtid()) {
      return new Stop(status.error());
    }
    return status.ioThreadConnected() ? NO_ACTION : decideForConnecting(situation, status);
  }

  /**
   * Restricts the action for a server that an override keeps failed to starting the configured
   * replication, which the operator is waiting for. Only the ACTIVE server is accepted in place of
   * the desired source: a clone inherits its donor's former source, which may have errant
   * transactions.
   */
  static Action restrictToStart(Action action, ServerFacts replica, ServerAddress active) {
    if (action instanceof ChangeSource
        && replica.hasSource(active)
        && !replica.isIoThreadStarted()) {
      return new Start("replication was stopped");
    }
    return action instanceof Start ? action : NO_ACTION;
  }

  /**
   * Chooses whether to restart replication, change its source or wait when the I/O thread is
   * stopped.
   *
   * @param correctSource whether the configured source is already the desired one
   */
  private static Action decideForStoppedIoThread(
      Situation situation, ReplicationStatus status, boolean correctSource) {
    if (situation.inSyncReplica()) {
      return new Wait("the ACTIVE site still relies on its relay log");
    }
    if (!correctSource) {
      return waitUnlessSafe(situation, new ChangeSource("its source was " + status.source()));
    }
    boolean applierBusy =
        status.applierRunning() && !hasExecuted(situation.replica(), status.received());
    if (status.error().isEmpty()
        || !situation.managed()
        || (applierBusy && situation.attempts() < MAX_ATTEMPTS - 1)) {
      return waitUnlessSafe(
          situation,
          new Start(
              status.error().isEmpty()
                  ? "replication was stopped"
                  : "its replication had stopped: " + status.error()));
    }
    return situation.attempts() >= MAX_ATTEMPTS
        ? waitForOperator()
        : waitUnlessSafe(
            situation, new ChangeSource("its replication had stopped: " + status.error()));
  }

  private static Action decideForWrongSource(Situation situation, ReplicationStatus status) {
    if (situation.inSyncReplica()) {
      return new Wait("the ACTIVE site still relies on its relay log");
    }
    if (!status.ioThreadConnected()) {
      return waitUnlessSafe(situation, new ChangeSource("its source was " + status.source()));
    }
    return situation.hasIntermediateSource()
            && situation.intermediateSource().filter(ServerFacts::isReplicating).isEmpty()
        ? new Wait(situation.source() + " is not replicating yet")
        : new Stop(
            "it replicates from %s instead of %s; GTIDs must be compared first"
                .formatted(status.source(), situation.source()));
  }

  private static Action decideForStoppedApplier(Situation situation, ReplicationStatus status) {
    if (!hasExecuted(
        situation.active().requireFacts(), situation.replica().significantExecuted())) {
      return waitForActivePosition(situation);
    }
    // If the I/O thread is disconnected, the error is its own.
    boolean stoppedManually = status.error().isEmpty() || !status.ioThreadConnected();
    boolean inSyncReplica = !situation.managed() && situation.inSyncReplica();
    if (stoppedManually
        && (inSyncReplica
            || (situation.forBackups() && !situation.replica().semiSync().acknowledging()))) {
      return new Wait(
          "a backup may have stopped the SQL thread; if no backup is running, run"
              + " START REPLICA SQL_THREAD on that server",
          true);
    }
    if (inSyncReplica) {
      return new Wait("the ACTIVE site still relies on its relay log");
    }
    if (status.error().isEmpty()) {
      return new Start("its SQL thread was stopped");
    }
    if (!situation.managed()) {
      return NO_ACTION;
    }
    return situation.attempts() >= MAX_ATTEMPTS
        ? waitForOperator()
        : new Start("its SQL thread had stopped: " + status.error());
  }

  private static Action decideForConnecting(Situation situation, ReplicationStatus status) {
    boolean reconfigure =
        situation.attempts() < MAX_CREDENTIAL_ATTEMPTS
            && situation.downtimeNanos() >= DISCONNECT_GRACE_NANOS
            && !status.error().isEmpty()
            && !situation.inSyncReplica();
    return reconfigure
        ? waitUnlessSafe(
            situation, new ChangeSource("it cannot reach its source: " + status.error()))
        : NO_ACTION;
  }

  /**
   * Returns the action if the ACTIVE server and the source have all of the replica's transactions,
   * and otherwise a {@link Wait}.
   */
  private static Action waitUnlessSafe(Situation situation, Action action) {
    GtidSet replicaExecuted = situation.replica().significantExecuted();
    ServerFacts activeFacts = situation.active().requireFacts();
    if (!replicaExecuted.isComparableTo(activeFacts.executed())) {
      return new Wait("the ACTIVE server is a different flavor (MySQL or MariaDB)", true);
    }
    if (!hasExecuted(activeFacts, replicaExecuted)) {
      return waitForActivePosition(situation);
    }
    Optional<GtidSet> received =
        situation
            .replica()
            .replication()
            .map(value -> situation.replica().excludeHarmless(value.received()))
            .filter(value -> !hasExecuted(activeFacts, value));
    if (received.isPresent()) {
      return new Wait(describeUnappliedErrant(situation.active(), received.get()), true);
    }
    boolean sourceReady =
        !situation.hasIntermediateSource()
            || situation
                .intermediateSource()
                .filter(intermediateSource -> hasExecuted(intermediateSource, replicaExecuted))
                .isPresent();
    return sourceReady
        ? action
        : new Wait(situation.source() + " has not caught up with this server yet");
  }

  static String describeUnappliedErrant(ServerObservation active, GtidSet received) {
    return "its relay log has unapplied transactions that ACTIVE "
        + active.address()
        + " lacks: "
        + received.formatMissingFrom(active.requireFacts().executed());
  }

  private static boolean hasExecuted(ServerFacts facts, GtidSet transactions) {
    return facts.executed().contains(transactions);
  }

  private static Action waitForActivePosition(Situation situation) {
    return new Wait(
        "ACTIVE %s has not yet reported all of this server's transactions"
            .formatted(situation.active().address()));
  }

  private static Action waitForOperator() {
    return new Wait(
        "gave up after %d attempts; to retry, run mpp recover for it".formatted(MAX_ATTEMPTS),
        true);
  }
}
