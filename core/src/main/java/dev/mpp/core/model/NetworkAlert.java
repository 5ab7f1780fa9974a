package dev.mpp.core.model;

import java.util.List;

/**
 * A network problem that a site reports for one service. Unlike a {@link PromotionBlocker}, an
 * alert never prevents a failover to the site, and the ACTIVE site reports alerts too.
 *
 * @param problem what the site has observed, and what the operator should do
 */
public record NetworkAlert(Kind kind, Problem problem) {
  public NetworkAlert {
    problem = problem.truncated();
  }

  public NetworkAlert(Kind kind, String description, Remedy remedy, String... details) {
    this(kind, new Problem(kind.code(), description, List.of(details), remedy));
  }

  /** The type of problem. The API shows these names. */
  public enum Kind {
    /** Reported by a newer version of MPP. */
    OTHER,
    /** No checkpoint passed its latest probe at the required reach, but not all are FAIL yet. */
    CHECKPOINTS_FAILING,
    /** The site's reach is below {@code require-reachability}. */
    ISOLATED,
    /** The site was isolated, and its pool has not returned to service yet. */
    ISOLATION_HOLD_DOWN,
    /** Pair mode: the peer is reachable, but none of its independent paths answers. */
    INDEPENDENT_PATH_DOWN,
    /** Pair mode: the peer became ACTIVE while this site was ACTIVE. */
    SPLIT_BRAIN,
    /** The site's service address fails for every node that has reached it before. */
    ADDRESS_FAILING,
    /** The service address answers again, but not yet for the whole hold-down. */
    ADDRESS_HOLD_DOWN,
    /** Only some of the site's service addresses fail, or they fail only for some nodes. */
    ADDRESS_PARTLY_FAILING,
    /** No probe shows whether the service address works. This is not a fault. */
    ADDRESS_NOT_CHECKED,
    /** A server that this site replaced is still writable, and its own site does not poll it. */
    FORMER_WRITER_WRITABLE;

    /** Returns the code under which status reports an alert of this kind. */
    public FaultCode code() {
      return switch (this) {
        case CHECKPOINTS_FAILING, ISOLATED -> FaultCode.SITE_ISOLATED;
        case ISOLATION_HOLD_DOWN, ADDRESS_HOLD_DOWN -> FaultCode.RECOVERING;
        case INDEPENDENT_PATH_DOWN -> FaultCode.INDEPENDENT_PATH_DOWN;
        case SPLIT_BRAIN -> FaultCode.SPLIT_BRAIN;
        case ADDRESS_FAILING, ADDRESS_PARTLY_FAILING -> FaultCode.ADDRESS_FAILING;
        case FORMER_WRITER_WRITABLE -> FaultCode.FENCE_FAILED;
        case OTHER, ADDRESS_NOT_CHECKED -> FaultCode.NEEDS_ATTENTION;
      };
    }

    /** Whether clients may be unable to reach a site that reports this alert. */
    public boolean affectsClients() {
      return this == CHECKPOINTS_FAILING
          || this == ISOLATED
          || this == ISOLATION_HOLD_DOWN
          || this == ADDRESS_FAILING
          || this == ADDRESS_HOLD_DOWN;
    }
  }
}
