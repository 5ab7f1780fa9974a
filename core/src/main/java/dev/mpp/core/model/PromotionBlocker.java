package dev.mpp.core.model;

import java.util.Optional;

/**
 * A condition that currently prevents a site from becoming ACTIVE.
 *
 * @param problem the condition, and what an operator can do or a note that it clears by itself
 * @param server the ineligible server of a {@link Kind#SERVER_INELIGIBLE} blocker, otherwise empty
 */
public record PromotionBlocker(Kind kind, Problem problem, Optional<ServerAddress> server) {
  /**
   * The remedy for a site that receives its peers' views but does not participate in the lease
   * store.
   */
  public static final String LEASE_STORE_PORT_REMEDY =
      "check that ports.lease-store (7401) is open between all sites";

  /** The remedy for a site that cannot reach a quorum. */
  public static final Remedy REPAIR_LINKS =
      Remedy.of("repair the links between the sites:", MppCommand.LIST_SITES);

  public PromotionBlocker {
    problem = problem.truncated();
  }

  public PromotionBlocker(
      Kind kind, String description, Remedy remedy, Optional<ServerAddress> server) {
    this(kind, new Problem(kind.code(), description, remedy), server);
  }

  /** Creates a blocker that is not tied to one server. */
  public PromotionBlocker(Kind kind, String description, Remedy remedy) {
    this(kind, description, remedy, Optional.empty());
  }

  /** Creates a blocker whose remedy is one step without a command. */
  public PromotionBlocker(Kind kind, String description, String remedy) {
    this(kind, description, Remedy.of(remedy));
  }

  /** Returns the condition and its details in one line. */
  public String description() {
    return problem.describe();
  }

  public Remedy remedy() {
    return problem.remedy();
  }

  public PromotionBlocker withRemedy(Remedy remedy) {
    return new PromotionBlocker(kind, problem.withRemedy(remedy), server);
  }

  /** The type of blocker. Operators and scripts see these names. */
  public enum Kind {
    /** Reported by a newer version of MPP. */
    OTHER,
    /** The site has not sent a view recently, so its known state is stale. */
    UNREACHABLE,
    /** The site has no pool for the service. */
    NO_POOL,
    /** The site's node is shutting down. */
    STOPPING,
    /** The pool is FAIL because of the state of its servers. */
    POOL_FAIL,
    /** The pool is FAIL because the site's checkpoints show insufficient reach. */
    ISOLATED,
    /** The pool was FAIL or the named server had failed, and its hold-down has not ended. */
    HOLD_DOWN,
    /** The site has no quorum, so none of its proposals are committed. */
    NO_QUORUM,
    /** The node has not caught up with the lease store since it started. */
    LEASE_STORE_NOT_CAUGHT_UP,
    /**
     * The service has never had an ACTIVE server, and a server is not known well enough to choose
     * the first one.
     */
    FIRST_ACTIVE,
    /** MPP only observes the service. */
    OBSERVED,
    /** An operator has paused the service. */
    PAUSED,
    /** A promotion at the site failed recently. */
    PROMOTION_FAILED,
    /**
     * No server of the site can be promoted. A {@link #SERVER_INELIGIBLE} blocker gives the reason
     * for each.
     */
    NO_CANDIDATE,
    /** A particular server cannot be promoted. */
    SERVER_INELIGIBLE,
    /** The promotion candidate is not verified read-only. */
    NOT_FENCED,
    /** The promotion candidate has no working dead-man switch. */
    NO_DEAD_MAN,
    /** The site may lack acknowledged commits. */
    NOT_IN_SYNC,
    /** The site replicates normally, but the semi-sync replica is at a third site. */
    NOT_SEMI_SYNC_REPLICA,
    /** The site may have lost acknowledged commits that were in its relay log. */
    RELAY_LOG_AT_RISK,
    /** The site's server filters, changes or delays the transactions that it acknowledges. */
    INCOMPLETE_DATA,
    /** A failover could lose more than {@code rpo: bounded} allows. */
    RPO_BOUND,
    /** Another process holds the lease. */
    LEASE_HELD,
    /** The node has just started and is waiting for the other sites' views. */
    AWAITING_PEER_VIEWS,
    /** Another site ranks higher and claims first. */
    OUTRANKED,
    /** Pair mode: the peer is unreachable but not proven to be down. */
    PEER_NOT_PROVEN_DOWN,
    /** The site is in maintenance or drained. */
    SITE_MAINTENANCE,
    /** A switchover is passing the ACTIVE role to another site. */
    SWITCHOVER_IN_PROGRESS,
    /** The site holds the lease and is releasing it. */
    RELEASING,
    /**
     * The site cannot release the lease because a server may be writable and only an operator can
     * fence it.
     */
    FENCE_FAILED,
    /**
     * The site is ACTIVE, and strict mode keeps its server read-only until a replica is in sync.
     */
    WRITES_SUSPENDED,
    /** The site holds the lease and is promoting its server. */
    PROMOTING;

    /** Returns the code under which status reports a blocker of this kind. */
    public FaultCode code() {
      return this == HOLD_DOWN ? FaultCode.RECOVERING : FaultCode.SITE_NOT_ELIGIBLE;
    }
  }
}
