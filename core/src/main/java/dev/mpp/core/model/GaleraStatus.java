package dev.mpp.core.model;

import java.util.Collections;
import java.util.List;

/**
 * What a server reports about its membership in a Galera cluster.
 *
 * @param clusterUuid {@code wsrep_cluster_state_uuid}; empty if Galera is not enabled
 * @param primary whether the member is in a Primary component, which means that it has quorum
 * @param localState {@code wsrep_local_state}: 1 Joining, 2 Donor/Desynced, 3 Joined, 4 Synced
 * @param acceptsQueries whether the member is ready and no setting makes it reject queries
 * @param clusterSize the number of members in the component, including arbitrators
 * @param weight the member's quorum votes ({@code pc.weight})
 * @param clusterWeight the votes of the whole component
 * @param memberAddresses the client addresses that the component's members announce, as {@code
 *     host:port}; the port may be 0, and members without an address are omitted
 * @param asyncReplica whether the member applies asynchronous replication from another server
 */
public record GaleraStatus(
    String clusterUuid,
    boolean primary,
    int localState,
    boolean acceptsQueries,
    int clusterSize,
    int weight,
    int clusterWeight,
    List<String> memberAddresses,
    boolean asyncReplica) {
  public static final int DONOR = 2;
  public static final int SYNCED = 4;

  /** The status of a server that does not run Galera. */
  public static final GaleraStatus DISABLED =
      new GaleraStatus("", false, 0, false, 0, 0, 0, List.of(), false);

  public GaleraStatus {
    memberAddresses = List.copyOf(memberAddresses);
  }

  public boolean isEnabled() {
    return !clusterUuid.isEmpty();
  }

  /** Returns whether the member is desynced or sending a state transfer, and may therefore lag. */
  public boolean isDonor() {
    return localState == DONOR;
  }

  /** Returns whether the member can serve clients, if only as a last resort. */
  public boolean isUsable() {
    return primary && acceptsQueries && (localState == SYNCED || isDonor());
  }

  /**
   * Returns whether two members of Primary components do not replicate to each other. A member that
   * was bootstrapped by mistake keeps its UUID, so the member lists are compared too. Only disjoint
   * lists count as separate, because lists that were read before and after an ordinary membership
   * change still overlap.
   */
  public boolean isSeparateFrom(GaleraStatus other) {
    return primary
        && other.primary
        && (!clusterUuid.equals(other.clusterUuid)
            || (!memberAddresses.isEmpty()
                && !other.memberAddresses.isEmpty()
                && Collections.disjoint(memberAddresses, other.memberAddresses)));
  }

  /** Describes the member's state in Galera's terms, for example {@code Synced}. */
  public String describeState() {
    if (!isEnabled()) {
      return "Galera is not enabled";
    }
    if (!primary) {
      return "non-Primary";
    }
    String state =
        switch (localState) {
          case 1 -> "Joining";
          case DONOR -> "Donor/Desynced";
          case 3 -> "Joined";
          case SYNCED -> "Synced";
          default -> "Initialized";
        };
    return acceptsQueries ? state : state + ", rejecting queries";
  }
}
