package dev.mpp.node;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.settings.LeaseProfile;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Warns about peers that are too distant for the configured timings. A node never adapts them,
 * because all sites must use the same (A3). Thread-safe.
 */
final class SlowLinkWarnings {
  /** A node that is starting or briefly overloaded also answers slowly. */
  private static final long MIN_DURATION_NANOS = Duration.ofMinutes(1).toNanos();

  private final Map<SiteId, Long> slowSinceNanos = new LinkedHashMap<>();

  synchronized List<NodeWarning> update(
      List<NodeSnapshot.Peer> peers, Duration electionMin, long nowNanos) {
    long limitMillis = LeaseProfile.maxRoundTrip(electionMin).toMillis();
    List<SiteId> slow =
        peers.stream()
            .filter(peer -> peer.isFresh(nowNanos) && peer.rttMicros() / 1_000 > limitMillis)
            .map(NodeSnapshot.Peer::site)
            .toList();
    slowSinceNanos.keySet().retainAll(slow);
    slow.forEach(site -> slowSinceNanos.putIfAbsent(site, nowNanos));
    return slowSinceNanos.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue() >= MIN_DURATION_NANOS)
        .map(Map.Entry::getKey)
        .map(
            site ->
                new NodeWarning(
                    FaultCode.SLOW_LINK,
                    site.name(),
                    ("the round trip to %s exceeds %d ms, the most that the lease timings are meant"
                            + " for; if that is normal, choose a slower lease.profile at all sites")
                        .formatted(site, limitMillis)))
        .toList();
  }
}
