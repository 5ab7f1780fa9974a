package dev.mpp.view.status.verdict;

import dev.mpp.core.model.SiteId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The part that one region plays in a service. {@link RegionEvaluator} computes it. Immutable.
 *
 * @param sites the region's sites that have a pool for the service, in configured order
 * @param preferred whether the preferred site is in this region
 * @param sendsAcks whether the in-sync semi-sync replica is in this region
 * @param lag that of the region's most advanced server; empty if unknown or the region is ACTIVE
 */
public record RegionStatus(
    String name,
    List<SiteId> sites,
    Role role,
    boolean preferred,
    boolean sendsAcks,
    Optional<Lag> lag) {
  public RegionStatus {
    sites = List.copyOf(sites);
  }

  /** How the region would get the ACTIVE role. */
  public enum Role {
    /** The ACTIVE site is in this region. */
    ACTIVE,
    /** One of its sites is eligible for an automatic failover. */
    AUTOMATIC,
    /** None of its sites is eligible, so only a switchover or a forced takeover promotes one. */
    ON_COMMAND,
    /** The queried node cannot tell, for example because the region is unreachable. */
    UNKNOWN
  }

  /**
   * How far a replica is behind the ACTIVE server. Sites poll at different instants, so both values
   * may be wrong by one poll interval of writes.
   *
   * @param seconds the replication lag; empty if the replica does not report one
   * @param transactions those that the replica has not received
   * @param beyondLimit whether the lag exceeds {@code lag-limit}
   */
  public record Lag(OptionalLong seconds, long transactions, boolean beyondLimit) {
    String describe() {
      String count = transactions + (transactions == 1 ? " transaction" : " transactions");
      return (seconds.isPresent() ? seconds.getAsLong() + " s and " : "") + count + " behind";
    }
  }

  /** Returns one clause for display. */
  public String describe() {
    String subject = "region " + name + lag.map(l -> " is " + l.describe() + ", and").orElse("");
    return switch (role) {
      case ACTIVE -> subject + " is ACTIVE";
      // Different poll times show a lag even for a replica that acknowledges every commit.
      case AUTOMATIC ->
          (sendsAcks ? "region " + name + " sends the ACKs, and" : subject)
              + " is eligible for automatic failover";
      case ON_COMMAND -> subject + " takes over only on command";
      case UNKNOWN -> "the state of region " + name + " is unknown";
    };
  }
}
