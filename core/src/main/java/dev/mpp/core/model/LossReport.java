package dev.mpp.core.model;

import static dev.mpp.core.model.MppCommand.mpp;

/**
 * The ACTIVE site's verdict on the errant transactions that a failover left on a server.
 *
 * @param position what the server had executed; the verdict covers no later transaction
 * @param errant the transactions of that position which the ACTIVE server lacks
 */
public record LossReport(
    ServerAddress server, GtidSet position, Transactions errant, Verdict verdict) {
  /** Whether clients saw the errant transactions succeed. */
  public enum Verdict {
    /** It is proven that no client saw them succeed. */
    UNACKNOWLEDGED,
    /** Scheduled events wrote them after a restart, so no client committed them. */
    STRAY_WRITES,
    /** There is no proof, and the server's site has not inspected its binary log yet. */
    UNCHECKED,
    /**
     * No loss is expected: the failover was automatic, its server was in sync, and the inspection
     * found no evidence of a loss. The proof is missing, for example because the old server
     * crashed.
     */
    UNVERIFIED,
    /** There is no proof, and the binary log cannot be inspected. */
    UNREADABLE,
    /** The server was shut down without a verified fence. */
    SHUTDOWN,
    /** They survived MariaDB's crash recovery, and no fence explains why they had completed. */
    SURVIVED_CRASH,
    /** The failover does not explain the transactions, or this site has no record of it. */
    UNKNOWN,
    /**
     * The server was acknowledging commits without a semi-sync ACK, or the promoted server was not
     * in sync.
     */
    UNPROTECTED,
    /**
     * The server accepted writes after an error had disabled its binary log. They have no GTIDs, so
     * the report may name no errant transaction.
     */
    UNLOGGED
  }

  /**
   * Whether acknowledged commits may be lost, so that an operator has to review the transactions.
   */
  public boolean isPossibleLoss() {
    return !isRevertible() && verdict != Verdict.UNCHECKED;
  }

  /** Whether automatic rejoin may revert the errant transactions. */
  public boolean isRevertible() {
    return verdict == Verdict.UNACKNOWLEDGED
        || verdict == Verdict.STRAY_WRITES
        || verdict == Verdict.UNVERIFIED;
  }

  /** Whether an {@link ErrantInspection} is still missing. */
  public boolean needsInspection() {
    return verdict == Verdict.UNCHECKED || verdict == Verdict.UNREADABLE;
  }

  /** What is known about the loss of acknowledged commits. */
  public WriteLoss writeLoss() {
    return switch (verdict) {
      case UNACKNOWLEDGED -> new WriteLoss.None();
      case STRAY_WRITES -> new WriteLoss.Unverified(WriteLoss.OldServer.STRAY_WRITES);
      case UNCHECKED -> new WriteLoss.Unverified(WriteLoss.OldServer.ERRANT);
      case UNVERIFIED -> new WriteLoss.Unverified(WriteLoss.OldServer.INSPECTED);
      case UNREADABLE -> unknown("MPP cannot read the binary log of %s to check %s");
      case SHUTDOWN -> unknown("%s was shut down without a fence, which may have acknowledged %s");
      case SURVIVED_CRASH ->
          unknown("%s completed %s before it crashed, and has no record of a fence");
      case UNKNOWN -> unknown("MPP could not observe whether %s acknowledged %s");
      case UNPROTECTED -> new WriteLoss.Known(errant);
      case UNLOGGED ->
          new WriteLoss.Unknown("commits that %s did not log may be lost".formatted(server));
    };
  }

  private WriteLoss unknown(String format) {
    return new WriteLoss.Unknown(format.formatted(server, errant));
  }

  /** Returns the operator's first step after a {@linkplain #isPossibleLoss possible loss}. */
  public Remedy remedy() {
    return verdict == Verdict.UNLOGGED
        ? Remedy.of("back up the tables of %s before you reseed it".formatted(server))
        : Remedy.of(mpp("server errant", server, "--out", "errant.sql", "--admin", "root"));
  }

  /** The verdict as a clause for operators. */
  public String describe() {
    return switch (verdict) {
      case UNACKNOWLEDGED ->
          "no client saw the errant transactions of %s succeed: %s".formatted(server, errant);
      case STRAY_WRITES ->
          "scheduled events made stray writes on %s after its restart: %s"
              .formatted(server, errant);
      case UNCHECKED ->
          "the errant transactions of %s have not been checked yet: %s".formatted(server, errant);
      case UNVERIFIED ->
          "no data loss is expected: nothing indicates that a client saw the errant transactions of %s succeed: %s"
              .formatted(server, errant);
      case UNREADABLE, SHUTDOWN, SURVIVED_CRASH, UNKNOWN -> writeLoss().describe();
      case UNLOGGED ->
          "acknowledged commits may be lost: %s accepted writes after an error had disabled its binary log, so only its tables hold those rows"
              .formatted(server);
      case UNPROTECTED ->
          "acknowledged commits may be lost: %s has transactions that clients may have seen succeed and the ACTIVE server lacks: %s"
              .formatted(server, errant);
    };
  }
}
