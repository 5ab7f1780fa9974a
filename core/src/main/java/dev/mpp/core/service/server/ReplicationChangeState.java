package dev.mpp.core.service.server;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.GtidSet;
import java.util.Optional;

/**
 * The changes that MPP is making to a local server's replication: the pending command, the times of
 * the last commands, and a temporary bypass of the local relay. Times are monotonic. Event-loop
 * thread only.
 */
public final class ReplicationChangeState {
  private long pendingCommandId;
  private long lastCommandAtNanos = LeaseClock.NEVER;
  private long semiSyncCommandAtNanos = LeaseClock.NEVER;
  private long ackModeCorrectedAtNanos = LeaseClock.NEVER;
  private Optional<GtidSet> relayBypassTarget = Optional.empty();

  /** Records that a replication command was sent and awaits its result. */
  public void beginCommand(long commandId, long nowNanos) {
    pendingCommandId = commandId;
    lastCommandAtNanos = nowNanos;
  }

  /** Completes the pending replication command and restarts the retry delay. */
  public void endCommand(long nowNanos) {
    pendingCommandId = 0;
    lastCommandAtNanos = nowNanos;
  }

  /** Allows the next replication command to be sent immediately. */
  public void skipRetryDelay() {
    lastCommandAtNanos = LeaseClock.NEVER;
  }

  public boolean hasPendingCommand() {
    return pendingCommandId != 0;
  }

  /** Returns the ID of the unanswered replication command, or 0. */
  public long pendingCommandId() {
    return pendingCommandId;
  }

  /**
   * Returns when the last replication command was sent or answered, or {@link LeaseClock#NEVER}.
   */
  public long lastCommandAtNanos() {
    return lastCommandAtNanos;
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
