package dev.mpp.node.leasestore;

import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.tls.MutualTls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The configuration of one Raft member. Values from {@code mpp.yml} have already been validated.
 *
 * @param deployment the name shared by all members; members of other deployments are rejected
 * @param localMember this member, one of {@code members}
 * @param listenAddress the address to bind; differs from the member's address behind a TCP proxy
 * @param members all voters and non-voters at startup; the same list on every member
 * @param storageDirectory used only by this member, on a disk that honors fsync
 * @param bootstrap allows empty storage, for a new deployment only; see {@link
 *     RaftStorageDirectory}
 * @param join allows empty storage for a member that votes only after the others have added it
 * @param snapshotEvery the number of commands between snapshots; older log entries are purged
 * @param tls empty for unencrypted connections, which are safe only on a private network
 * @param poolSitesByService the sites with a pool for each service in the current local
 *     configuration, or an empty map if unknown. Used only to validate proposals, never entries
 *     already in the log.
 */
public record LeaseStoreConfig(
    String deployment,
    LeaseStoreMember localMember,
    String listenAddress,
    List<LeaseStoreMember> members,
    Path storageDirectory,
    boolean bootstrap,
    boolean join,
    Timings timings,
    long snapshotEvery,
    Optional<MutualTls> tls,
    Supplier<Map<ServiceName, Set<SiteId>>> poolSitesByService) {

  /**
   * @param electionMin the minimum election timeout; also the interval for reconnecting to an
   *     unresponsive peer
   * @param electionMax the maximum election timeout
   * @param proposeTimeout the time after which a proposal's future fails; the command may still be
   *     applied later
   * @param leadershipRequestInterval the minimum time between requests for leadership
   * @param leaseDuration how long a renewal keeps other sites from claiming; zero if unknown
   */
  public record Timings(
      Duration electionMin,
      Duration electionMax,
      Duration proposeTimeout,
      Duration leadershipRequestInterval,
      Duration leaseDuration) {
    /**
     * The election timeouts of the default profile, a proposal timeout of 1 s and at most one
     * leadership request every 5 s.
     */
    public static final Timings DEFAULT =
        new Timings(
            LeaseProfile.DEFAULT.electionMin(),
            LeaseProfile.DEFAULT.electionMax(),
            Duration.ofSeconds(1),
            Duration.ofSeconds(5),
            Duration.ZERO);
  }

  public LeaseStoreConfig {
    members = List.copyOf(members);
  }

  /** Returns the site name, followed by the instance name for a non-voter. */
  public String localMemberName() {
    return localMember.id();
  }
}
