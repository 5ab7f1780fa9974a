package dev.mpp.core.pair;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.reachability.CheckpointTiming;

/**
 * The timeouts of pair mode at one site, derived from the lease timing and both sites' checkpoints,
 * and measured on monotonic clocks. See "Waits in pair mode" in docs/safety.md.
 *
 * @param leaseNanos the lease duration
 * @param heartbeatNanos the interval between messages when there are no changes
 * @param continueAloneAfterNanos how long the owner waits for an acknowledgement before it
 *     continues alone
 * @param disconnectedAfterNanos the time without contact after which the site counts as
 *     disconnected
 * @param takeoverAfterNanos how long the peer must appear to be down before a unilateral claim
 *     (P5). A shorter wait could overlap with a holder that became isolated at the same instant
 * @param relyOnInSyncNanos how long after the last contact this site may rely on being in the
 *     in-sync set (P7)
 * @param dropPeerAfterNanos how long after the last contact a lone holder may remove the peer from
 *     the in-sync set under {@code rpo: zero}; longer than the peer's {@code relyOnInSyncNanos}
 * @param reachMaxAgeNanos how long after the start of a successful probe a holder may renew alone
 *     (P6). The peer's {@code takeoverAfterNanos} relies on this limit
 * @param probeMaxAgeNanos the longest interval between successful probes of the fastest checkpoint.
 *     If the last success is older, this site may itself be isolated and the peer's silence is no
 *     evidence
 */
public record PairTiming(
    long leaseNanos,
    long heartbeatNanos,
    long continueAloneAfterNanos,
    long disconnectedAfterNanos,
    long takeoverAfterNanos,
    long relyOnInSyncNanos,
    long dropPeerAfterNanos,
    long reachMaxAgeNanos,
    long probeMaxAgeNanos) {

  /** The time between rounds of probes of an unreachable peer, and the timeout of such a probe. */
  static final long PEER_PROBE_ROUND_NANOS = PairLeaseProtocol.SECOND_NANOS;

  /** Derives the timeouts from the lease timing and the checkpoints of this site and its peer. */
  public static PairTiming of(LeaseTiming lease, CheckpointTiming local, CheckpointTiming peer) {
    long peerReliesNanos = relyOnInSyncNanos(lease, peer, local);
    return new PairTiming(
        lease.durationNanos(),
        heartbeatNanos(lease),
        continueAloneAfterNanos(lease),
        disconnectedAfterNanos(lease),
        takeoverAfterNanos(lease, peer),
        relyOnInSyncNanos(lease, local, peer),
        addDrift(lease, peerReliesNanos) + lease.durationNanos() / 6,
        local.detectionNanos(),
        local.successGapNanos());
  }

  private static long heartbeatNanos(LeaseTiming lease) {
    return Math.min(lease.renewIntervalNanos(), lease.durationNanos() / 12);
  }

  private static long continueAloneAfterNanos(LeaseTiming lease) {
    return lease.durationNanos() / 4;
  }

  private static long disconnectedAfterNanos(LeaseTiming lease) {
    return lease.durationNanos() / 2;
  }

  private static long takeoverAfterNanos(LeaseTiming lease, CheckpointTiming holder) {
    return addDrift(lease, holder.detectionNanos() + lease.durationNanos())
        + PEER_PROBE_ROUND_NANOS;
  }

  /**
   * Returns the time that a standby needs to take over from a holder that failed at the last
   * contact. Safety does not depend on this value, only on the holder waiting longer.
   */
  private static long relyOnInSyncNanos(
      LeaseTiming lease, CheckpointTiming standby, CheckpointTiming holder) {
    long serversFencedNanos =
        Math.max(lease.deadManWorstCaseNanos(), disconnectedAfterNanos(lease));
    long silenceConfirmedNanos =
        continueAloneAfterNanos(lease) + PEER_PROBE_ROUND_NANOS + standby.probeGapNanos();
    return heartbeatNanos(lease)
        + Math.max(serversFencedNanos, silenceConfirmedNanos)
        + 2 * PEER_PROBE_ROUND_NANOS
        + takeoverAfterNanos(lease, holder)
        + lease.claimStaggerNanos();
  }

  private static long addDrift(LeaseTiming lease, long nanos) {
    return nanos + (long) Math.ceil(nanos * lease.drift());
  }
}
