package dev.mpp.core.cluster;

import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Recognizes members that do not belong to the service's cluster. Galera cannot protect against
 * them, because each separate cluster has a quorum of its own. Event-loop thread only.
 */
final class ClusterIdentity {
  private final BootstrapVerifier verifier;
  private String uuid = "";
  private final Map<ServerAddress, GaleraStatus> primaryMembers = new LinkedHashMap<>();
  private final Set<ServerAddress> inService = new HashSet<>();
  private Optional<GaleraStatus> lastWriter = Optional.empty();

  /**
   * Members seen in a second Primary component. They stay excluded even if the service's own
   * component fails, because their data may have diverged.
   */
  private final Set<ServerAddress> splitOff = new HashSet<>();

  ClusterIdentity(BootstrapVerifier verifier) {
    this.verifier = verifier;
  }

  /** Returns the cluster's UUID, or an empty string if it is not known yet. */
  String uuid() {
    return uuid;
  }

  /** Records the latest polls of all sites, and the main writer according to the lease store. */
  void observe(List<ServerView> members, Optional<ServerAddress> writer) {
    if (uuid.isEmpty()) {
      uuid = verifier.history().uuid();
    }
    primaryMembers.clear();
    inService.clear();
    for (ServerView member : members) {
      if (member.isInService()) {
        inService.add(member.address());
      }
      member
          .galera()
          .filter(status -> isContender(member.address(), status))
          .ifPresent(status -> primaryMembers.put(member.address(), status));
    }
    lastWriter = writer.map(primaryMembers::get);
  }

  /**
   * Learns the UUID from another site, from the agreement of all responding members, or from a
   * majority that includes the last writer. A known UUID changes only when every configured member
   * reports the same new UUID, so that failures cannot move clients to another cluster.
   */
  void learnUuid(Optional<String> peerUuid, int configuredMembers) {
    if (primaryMembers.size() >= configuredMembers) {
      uuid = findUnanimousUuid().orElse(uuid);
    }
    if (uuid.isEmpty()) {
      uuid =
          peerUuid
              .or(this::findUnanimousUuid)
              .or(
                  () ->
                      lastWriter
                          .map(GaleraStatus::clusterUuid)
                          .filter(
                              candidate -> 2 * membersOf(candidate).count() > configuredMembers))
              .orElse("");
    }
  }

  /**
   * Adopts the UUID of the responding members, provided that they agree with one another.
   *
   * @param accepted the members whose data the operator accepts even if they formed a second
   *     Primary component
   */
  void acceptCurrentCluster(List<ServerAddress> accepted) {
    uuid = findUnanimousUuid().orElse(uuid);
    accepted.forEach(splitOff::remove);
  }

  private Optional<String> findUnanimousUuid() {
    List<String> uuids =
        primaryMembers.values().stream().map(GaleraStatus::clusterUuid).distinct().toList();
    return uuids.size() == 1 ? Optional.of(uuids.getFirst()) : Optional.empty();
  }

  private Stream<GaleraStatus> membersOf(String clusterUuid) {
    return primaryMembers.values().stream()
        .filter(status -> status.clusterUuid().equals(clusterUuid));
  }

  /**
   * Records a member's latest status, and returns why the member does not belong to the service's
   * cluster. Returns empty if no conflict is known.
   */
  Optional<String> checkMember(ServerAddress address, GaleraStatus status) {
    if (!isContender(address, status)) {
      return Optional.empty();
    }
    primaryMembers.put(address, status);
    if (uuid.isEmpty() && findUnanimousUuid().isEmpty()) {
      return Optional.of(
          "the servers belong to different Galera clusters; this server is in "
              + status.clusterUuid());
    }
    if (!uuid.isEmpty() && !uuid.equals(status.clusterUuid())) {
      return Optional.of(
          "it belongs to Galera cluster %s, but the service uses %s"
              .formatted(status.clusterUuid(), uuid));
    }
    if (membersOf(status.clusterUuid())
        .anyMatch(other -> status.isSeparateFrom(other) && !outranks(status, other))) {
      splitOff.add(address);
    } else if (hasRejoined(status)) {
      splitOff.remove(address);
    }
    return splitOff.contains(address)
        ? Optional.of("it formed a second Primary component, so its data may have diverged")
        : Optional.empty();
  }

  /** Returns whether the member shares a component with a member that is in service. */
  private boolean hasRejoined(GaleraStatus status) {
    return primaryMembers.entrySet().stream()
        .anyMatch(
            other ->
                inService.contains(other.getKey()) && !status.isSeparateFrom(other.getValue()));
  }

  /**
   * Returns whether the component of {@code status} is larger than that of {@code other}, or has
   * the same size and contains the last main writer.
   */
  private boolean outranks(GaleraStatus status, GaleraStatus other) {
    return status.clusterSize() == other.clusterSize()
        ? lastWriter.filter(writer -> !writer.isSeparateFrom(status)).isPresent()
        : status.clusterSize() > other.clusterSize();
  }

  /** An outdated component gets no clients anyway, and must not outrank a correct bootstrap. */
  private boolean isContender(ServerAddress address, GaleraStatus status) {
    return status.primary() && !verifier.isOutdated(address, status);
  }
}
