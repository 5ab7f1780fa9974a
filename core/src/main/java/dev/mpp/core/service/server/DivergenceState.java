package dev.mpp.core.service.server;

import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.WriteLoss;
import java.util.Optional;

/**
 * Why a local server's transaction history prevents it from replicating: errant transactions, or a
 * position that its source rejects or has purged. Event-loop thread only.
 */
public final class DivergenceState {
  private boolean errant;
  private String errantGtids = "";
  private String journaledErrantGtids = "";
  private String divergenceError = "";
  private String purgedBinlogError = "";

  /** Records the errant transactions that a comparison with the ACTIVE server found, if any. */
  public void recordComparison(WriteLoss comparison) {
    errant = comparison instanceof WriteLoss.Known;
    errantGtids = comparison instanceof WriteLoss.Known exact ? exact.missing().gtids() : "";
  }

  /** Marks the server as errant because its source rejects its GTID position. */
  public void markErrant() {
    errant = true;
  }

  /** Whether the last comparison found transactions that the ACTIVE server lacks. */
  public boolean isErrant() {
    return errant;
  }

  /** The exact errant transactions; empty if there are none. */
  public String errantGtids() {
    return errantGtids;
  }

  /** Remembers the errant set last written to the journal, to avoid repeating the entry. */
  public void markErrantSetJournaled(String gtids) {
    journaledErrantGtids = gtids;
  }

  public String journaledErrantGtids() {
    return journaledErrantGtids;
  }

  /**
   * Keeps the source's error about an unknown GTID, which the server forgets when replication
   * restarts.
   */
  public void recordDivergenceError(String error) {
    divergenceError = error;
  }

  /** The source's error saying that this server has diverged; cleared once replication runs. */
  public String divergenceError() {
    return divergenceError;
  }

  /** Keeps the source's error about purged binary logs; an empty string clears it. */
  public void recordPurgedLogError(String error) {
    purgedBinlogError = error;
  }

  /**
   * The source's error saying that required binary logs were purged; cleared once replication runs.
   */
  public String purgedBinlogError() {
    return purgedBinlogError;
  }

  /** Forgets the errors about divergence and purged binary logs once replication runs. */
  public void clearSourceErrors() {
    divergenceError = "";
    purgedBinlogError = "";
  }

  /** Forgets the divergence, because the ACTIVE server's history is the reference. */
  void onPromoted() {
    errant = false;
    errantGtids = "";
    clearSourceErrors();
  }

  /** Returns the diagnosis if the server is errant. */
  Optional<HealthCause> errantCause() {
    if (!errant) {
      return Optional.empty();
    }
    return Optional.of(
        errantGtids.isEmpty()
            ? HealthCause.Kind.REJOIN_REQUIRED.withDetail(divergenceError)
            : HealthCause.Kind.ERRANT_TRANSACTIONS.withDetail(errantGtids));
  }
}
