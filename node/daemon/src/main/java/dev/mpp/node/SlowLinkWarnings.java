package dev.mpp.node;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.node.config.LeaseProfile;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.List;

/**
 * Warns about peers that are too distant for the configured timings. A node never adapts them,
 * because all sites must use the same (A3).
 */
final class SlowLinkWarnings {
  private SlowLinkWarnings() {}

  static List<NodeWarning> of(List<NodeSnapshot.Peer> peers, Duration electionMin, long nowNanos) {
    long limitMillis = LeaseProfile.maxRoundTrip(electionMin).toMillis();
    return peers.stream()
        .filter(peer -> peer.isFresh(nowNanos) && peer.rttMicros() / 1_000 > limitMillis)
        .map(
            peer ->
                new NodeWarning(
                    FaultCode.SLOW_LINK,
                    peer.site().name(),
                    ("the round trip to %s exceeds %d ms, the most that the lease timings are meant"
                            + " for; if that is normal, choose a slower lease.profile at all sites")
                        .formatted(peer.site(), limitMillis)))
        .toList();
  }
}
