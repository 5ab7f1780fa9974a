package dev.mpp.core.model;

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
    /**
     * No loss is expected, because the failover was automatic and its server was in sync. The proof
     * is missing, for example because the old server crashed.
     */
    UNVERIFIED,
    /** The failover does not explain the transactions, or this site has no record of it. */
    UNKNOWN,
    /**
     * The server was acknowledging commits without a semi-sync ACK, or the promoted server was not
     * in sync.
     */
    UNPROTECTED
  }

  /** Whether acknowledged commits may be among the errant transactions. */
  public boolean isPossibleLoss() {
    return verdict != Verdict.UNACKNOWLEDGED;
  }

  /** Whether only an operator may revert the errant transactions, under every policy. */
  public boolean isLossSuspected() {
    return verdict != Verdict.UNACKNOWLEDGED && verdict != Verdict.UNVERIFIED;
  }

  /** The loss of acknowledged commits: none, unknown, or the transactions concerned. */
  public WriteLoss writeLoss() {
    return switch (verdict) {
      case UNACKNOWLEDGED -> new WriteLoss.None();
      case UNVERIFIED, UNKNOWN ->
          new WriteLoss.Unknown(
              "MPP could not observe whether %s acknowledged %s".formatted(server, errant));
      case UNPROTECTED -> new WriteLoss.Known(errant);
    };
  }

  /** The verdict as a clause for operators. */
  public String describe() {
    return switch (verdict) {
      case UNACKNOWLEDGED ->
          "no client saw the errant transactions of %s succeed: %s".formatted(server, errant);
      case UNVERIFIED, UNKNOWN -> writeLoss().describe();
      case UNPROTECTED ->
          "acknowledged commits may be lost: %s has transactions that semi-sync did not protect and the ACTIVE server lacks: %s"
              .formatted(server, errant);
    };
  }
}
