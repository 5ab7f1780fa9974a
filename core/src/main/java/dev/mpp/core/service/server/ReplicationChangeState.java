package dev.mpp.core.service.server;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.service.command.CommandRouter;
import dev.mpp.core.service.command.CommandTracker;
import java.util.Optional;

/**
 * The changes that MPP is making to a local server's replication: the pending command, the times of
 * the last commands, and a temporary bypass of the local relay. Times are monotonic. Event-loop
 * thread only.
 */
public final class ReplicationChangeState {
  private final CommandTracker command = new CommandTracker();
  private long semiSyncCommandAtNanos = LeaseClock.NEVER;
  private long ackModeCorrectedAtNanos = LeaseClock.NEVER;
  private Optional<GtidSet> relayBypassTarget = Optional.empty();

  /** Starts to await a replication command, and returns the ID with which to emit it. */
  public long beginCommand(
      CommandRouter router, StepContext step, CommandRouter.ResultHandler handler) {
    return router.begin(
        command,
        step,
        (result, later) -> {
          command.scheduleWithBackoff(result.ok(), later.nowNanos());
          handler.onResult(result, later);
        });
  }

  /**
   * Returns whether the last command failed so recently that not even an urgent one may be
   * repeated. The delay doubles with each consecutive failure.
   */
  public boolean isBackingOff(long nowNanos) {
    return !command.isDue(nowNanos);
  }

  /** Allows the next command at once, unless one is pending or has just failed. */
  public void skipRetryDelay(long nowNanos) {
    if (!command.isPending() && !isBackingOff(nowNanos)) {
      command.reset();
    }
  }

  public boolean hasPendingCommand() {
    return command.isPending();
  }

  /**
   * Returns when the last replication command was sent or answered, or {@link LeaseClock#NEVER}.
   */
  public long lastCommandAtNanos() {
    return Math.max(command.sentAtNanos(), command.answeredAtNanos());
  }

  /** Records when source-side semi-sync was changed, unless a later change is already known. */
  public void recordSemiSyncCommand(long sentAtNanos) {
    semiSyncCommandAtNanos = Math.max(semiSyncCommandAtNanos, sentAtNanos);
  }

  /** When MPP last turned the server's waiting for ACKs on or off. */
  public long semiSyncCommandAtNanos() {
    return semiSyncCommandAtNanos;
  }

  /**
   * Records when the replica was told to start or stop sending ACKs; {@link LeaseClock#NEVER}
   * allows an immediate retry.
   */
  public void recordAckModeCommand(long sentAtNanos) {
    ackModeCorrectedAtNanos = sentAtNanos;
  }

  /** When MPP last corrected whether this replica sends ACKs. */
  public long ackModeCorrectedAtNanos() {
    return ackModeCorrectedAtNanos;
  }

  /**
   * Makes the replica use the ACTIVE server instead of the local relay until it has the target
   * position; empty ends the bypass.
   */
  public void bypassRelayUntil(Optional<GtidSet> target) {
    relayBypassTarget = target;
  }

  /** Ends the bypass of the local relay once the replica has executed the target position. */
  public void endRelayBypassIfReached(GtidSet executed) {
    relayBypassTarget = relayBypassTarget.filter(target -> !executed.contains(target));
  }

  /**
   * Until the server has this position, it replicates from the ACTIVE server instead of the local
   * intermediate source.
   */
  public Optional<GtidSet> relayBypassTarget() {
    return relayBypassTarget;
  }
}
