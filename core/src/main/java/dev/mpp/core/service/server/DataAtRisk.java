package dev.mpp.core.service.server;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.text.ElapsedTime;
import java.time.Instant;
import java.util.Optional;

/**
 * What promoting a server may lose: the transactions that the former ACTIVE server was last seen to
 * have and this server lacks.
 *
 * @param formerActive the last observation of the former ACTIVE server, if any
 * @param missing exactly the transactions of that observation which are missing
 * @param windowNanos an upper bound on the period in which all possibly missing transactions were
 *     committed; 0 if none can be missing, {@link #UNKNOWN} if it extends beyond the observations
 * @param observationAgeNanos the age of the observation when the former ACTIVE server stopped being
 *     writable; {@link #UNKNOWN} if it is not known when that was or will be
 */
public record DataAtRisk(
    Basis kind,
    Optional<ActivePosition> formerActive,
    Transactions missing,
    long windowNanos,
    long observationAgeNanos,
    String detail) {
  public static final long UNKNOWN = Long.MAX_VALUE;

  public enum Basis {
    /** The service has never had an ACTIVE server. */
    FIRST_ACTIVE,
    /** The same server was ACTIVE last. */
    SAME_SERVER,
    /**
     * A switchover: the former ACTIVE server was fenced first, and this server has its position.
     */
    HANDED_OVER,
    /** The former ACTIVE server's position was observed. */
    OBSERVED,
    /** The former ACTIVE server has not been observed since this process started. */
    NOT_OBSERVED,
    /** The other site of a pair may have accepted writes alone. */
    PEER_SERVED_ALONE,
    /** Another server's promotion began, but that server was never seen ACTIVE. */
    UNCONFIRMED_PROMOTION
  }

  /**
   * Creates an assessment without an observed position of the former ACTIVE server. The loss window
   * is zero or unknown, depending on the kind.
   */
  public static DataAtRisk withoutObservation(Basis kind, String detail) {
    long windowNanos = kind.compareTo(Basis.NOT_OBSERVED) >= 0 ? UNKNOWN : 0;
    return new DataAtRisk(kind, Optional.empty(), Transactions.NONE, windowNanos, 0, detail);
  }

  /**
   * Returns the risk of a service's first promotion.
   *
   * @param risks describes what other servers have or may have from writes before MPP managed them;
   *     may be empty
   */
  public static DataAtRisk forFirstActive(String risks) {
    long windowNanos = risks.isEmpty() ? 0 : UNKNOWN;
    return new DataAtRisk(
        Basis.FIRST_ACTIVE, Optional.empty(), Transactions.NONE, windowNanos, 0, risks);
  }

  /**
   * Returns the no-loss assessment for a planned switchover, in which the old ACTIVE server was
   * fenced first and the new server has all its transactions.
   *
   * @param position the old ACTIVE server's executed GTIDs after the fence
   */
  public static DataAtRisk handedOver(GtidSet position) {
    return withoutObservation(Basis.HANDED_OVER, position.toString());
  }

  /** Returns this assessment for a former ACTIVE server that may still be accepting writes. */
  public DataAtRisk withUnknownEndOfWrites() {
    return new DataAtRisk(kind, formerActive, missing, windowNanos, UNKNOWN, detail);
  }

  /** Whether it is certain that nothing is lost. */
  public boolean isLossless() {
    return windowNanos == 0 && missing.isEmpty();
  }

  /** Returns the commits that the promoted server lacks. */
  public WriteLoss writeLoss() {
    return !missing.isEmpty()
        ? new WriteLoss.Known(missing)
        : isLossless() ? new WriteLoss.None() : new WriteLoss.Unknown(explain());
  }

  /** Summarizes the loss in a few words. */
  public String summary() {
    return !missing.isEmpty()
        ? missing.describeCount()
        : windowNanos == UNKNOWN && formerActive.isEmpty()
            ? "unknown"
            : isLossless() ? "none" : "none known";
  }

  /** Describes the loss for operators, including the exact GTIDs. */
  public String describe() {
    String lost =
        formerActive
            .map(
                position ->
                    missing.isEmpty() && !position.fenced() ? "none known" : missing.toString())
            .orElseGet(this::summary);
    return lost + ": " + explain();
  }

  /** Describes the evidence on which this data loss assessment is based. */
  private String explain() {
    return switch (kind) {
      case FIRST_ACTIVE ->
          "the lease store records no earlier ACTIVE server, and only servers in"
              + " mpp.yml are considered"
              + (isLossless() ? "" : "; " + detail);
      case SAME_SERVER -> "this server was also the last ACTIVE server";
      case HANDED_OVER ->
          "it has all transactions up to " + detail + ", where the former ACTIVE server was fenced";
      case NOT_OBSERVED ->
          "this node has not seen the GTID position of the ACTIVE server at "
              + detail
              + " since it started";
      case PEER_SERVED_ALONE ->
          detail + " may have acknowledged commits since the sites were last in contact";
      case UNCONFIRMED_PROMOTION ->
          detail + " was being promoted and may have acknowledged commits";
      case OBSERVED -> explainObservation(formerActive.orElseThrow());
    };
  }

  private String explainObservation(ActivePosition position) {
    String serverText = "ACTIVE " + position.server() + " of " + position.site();
    if (position.fenced()) {
      return missing.isEmpty()
          ? serverText + " was confirmed fenced, and all its transactions are present here"
          : serverText + " had these transactions when it was fenced" + describeWindow();
    }
    String ageText =
        observationAgeNanos == UNKNOWN
            ? ""
            : ", "
                + ElapsedTime.formatNanosAsSeconds(observationAgeNanos)
                + " before it could no longer accept writes";
    String lastSeenText =
        "(last seen at %s by its site's clock%s); any later commits are unknown"
            .formatted(Instant.ofEpochMilli(position.wallMillis()), ageText);
    return missing.isEmpty()
        ? "all transactions seen on " + serverText + " are present here " + lastSeenText
        : serverText + " had these transactions " + lastSeenText + describeWindow();
  }

  /**
   * Returns a message suffix with the length of the period in which the missing transactions were
   * committed.
   */
  private String describeWindow() {
    return windowNanos == UNKNOWN
        ? "; they predate the recorded position history"
        : "; committed within " + ElapsedTime.formatNanosAsSeconds(windowNanos);
  }

  /**
   * Returns why the risk exceeds the {@code rpo: bounded} limit, or empty if it does not.
   *
   * @param staleAfterNanos an older observation says nothing about the number of missing
   *     transactions
   */
  public Optional<String> findBoundViolation(RpoBound bound, long staleAfterNanos) {
    boolean exceedsTime =
        bound.maxWindowNanos().isPresent() && windowNanos > bound.maxWindowNanos().getAsLong();
    boolean exceedsCount =
        bound.maxTransactions().isPresent()
            && (formerActive.isEmpty() && kind != Basis.FIRST_ACTIVE
                || observationAgeNanos > staleAfterNanos
                || missing.count() > bound.maxTransactions().getAsLong());
    return !isLossless() && (exceedsTime || exceedsCount)
        ? Optional.of(
            "the possible data loss exceeds the RPO bound of %s (%s): %s"
                .formatted(bound, describeFigures(), describe()))
        : Optional.empty();
  }

  /**
   * Describes the number of missing transactions and the period in which they were committed, as
   * far as known.
   */
  private String describeFigures() {
    return formerActive.isEmpty() && kind != Basis.FIRST_ACTIVE
        ? "unknown"
        : missing.describeCount()
            + " seen, committed "
            + (windowNanos == UNKNOWN
                ? "at an unknown time"
                : "within " + ElapsedTime.formatNanosAsSeconds(windowNanos));
  }
}
