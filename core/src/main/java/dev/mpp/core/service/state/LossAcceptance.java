package dev.mpp.core.service.state;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.service.server.LocalServerState;
import org.jspecify.annotations.Nullable;

/**
 * An operator's time-limited acceptance of data loss, given with {@code mpp takeover --force}.
 * Event-loop thread only.
 */
public final class LossAcceptance {

  public static final String FORCE_COMMAND = "takeover --force";

  private final ServiceTopology topology;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;

  private long lossAcceptedUntilNanos = LeaseClock.NEVER;

  /** The server that may have accepted writes since the takeover was forced, or null. */
  private @Nullable LocalServerState writableSinceForce;

  public LossAcceptance(
      ServiceTopology topology, ServiceOwnership ownership, ServiceJournal journal) {
    this.topology = topology;
    this.ownership = ownership;
    this.journal = journal;
  }

  /**
   * Returns whether a forced takeover is in effect, with which an operator has accepted data loss.
   */
  public boolean isLossAccepted(long nowNanos) {
    return nowNanos < lossAcceptedUntilNanos;
  }

  /** Records the server that may accept writes during the forced takeover; null means none. */
  public void onMakingWritable(@Nullable LocalServerState server) {
    writableSinceForce = server;
  }

  /**
   * Ends the loss acceptance if another server has been writable since it began. The operator did
   * not give up those new commits.
   */
  public void onPromotionStarting(LocalServerState server, StepContext step) {
    boolean protectsNewCommits = topology.service().rpoZero() || !ownership.hasEverHadActive();
    if (protectsNewCommits
        && isLossAccepted(step.nowNanos())
        && writableSinceForce != null
        && writableSinceForce != server) {
      endLossAcceptance(
          writableSinceForce.address + " may have accepted writes since the command", step);
    }
  }

  /** Ends the acceptance and journals the reason. */
  public void endLossAcceptance(String message, StepContext step) {
    lossAcceptedUntilNanos = LeaseClock.NEVER;
    journal.append(
        step,
        JournalKind.OPERATOR,
        topology.name(),
        FORCE_COMMAND,
        "",
        "the command no longer applies: " + message);
  }

  public long lossAcceptedUntilNanos() {
    return lossAcceptedUntilNanos;
  }

  /** Accepts data loss until the given instant of the monotonic clock. */
  public void acceptUntil(long deadlineNanos) {
    lossAcceptedUntilNanos = deadlineNanos;
  }

  /** Ends the acceptance without a journal entry. */
  public void revoke() {
    lossAcceptedUntilNanos = LeaseClock.NEVER;
  }
}
