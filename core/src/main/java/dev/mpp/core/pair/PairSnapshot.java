package dev.mpp.core.pair;

import dev.mpp.core.model.ServiceName;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The status of a pair as seen by one of its sites.
 *
 * @param peerReachable whether the peer was recently in contact on any channel
 * @param peerAcknowledging whether the peer acknowledged a recent message; otherwise this site
 *     continues alone where it may
 * @param disconnected whether the peer has been unreachable for so long that the site's reach
 *     decides
 * @param claimBlockers why this site could not claim each service now; absent if it could, or if it
 *     holds the lease
 * @param everSynced whether this store has synchronized with the peer's, or is about to because the
 *     peer is reachable; otherwise even a forced takeover is refused
 * @param possiblyBehind the services that the peer may have served alone, regardless of the local
 *     in-sync set
 * @param independentPathsDown whether the peer is reachable but all its independent paths are
 *     broken
 */
public record PairSnapshot(
    boolean peerReachable,
    boolean peerAcknowledging,
    boolean disconnected,
    Map<ServiceName, String> claimBlockers,
    boolean everSynced,
    Set<ServiceName> possiblyBehind,
    boolean independentPathsDown) {
  public PairSnapshot {
    claimBlockers = Map.copyOf(claimBlockers);
    possiblyBehind = Set.copyOf(possiblyBehind);
  }

  /** Creates the status of a pair that has synchronized before. */
  public PairSnapshot(
      boolean peerReachable,
      boolean peerAcknowledging,
      boolean disconnected,
      Map<ServiceName, String> claimBlockers) {
    this(peerReachable, peerAcknowledging, disconnected, claimBlockers, true, Set.of(), false);
  }

  /** Returns why this site could not claim the service now, or empty if it could. */
  public Optional<String> claimBlocker(ServiceName service) {
    return Optional.ofNullable(claimBlockers.get(service));
  }

  /** Returns "connected", "disconnected" or "not acknowledging" for display. */
  public String statusLabel() {
    return peerAcknowledging ? "connected" : disconnected ? "disconnected" : "not acknowledging";
  }
}
