package dev.mpp.core.pair;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pair.PeerProbeTarget.Kind;
import dev.mpp.core.pair.PeerProbeTarget.Response;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides from probe results whether the peer site is provably down. Either of two proofs suffices,
 * and it must hold continuously for as long as an isolated holder needs to step down:
 *
 * <ul>
 *   <li>No address of the peer responds, including an independent path that responded while the
 *       peer was reachable.
 *   <li>This site has fenced and verified every server of the peer's pool.
 * </ul>
 *
 * <p>All other addresses may be routed over the inter-site link. Their responses prevent a
 * takeover, but their silence proves nothing (P11 in docs/safety.md).
 *
 * <p>A refused connection supports neither proof: the host is up, or a firewall responds in front
 * of a writable server. A writable server shows that the peer's node is alive, because its dead-man
 * switch would otherwise have fenced it.
 *
 * <p>Confined to the thread of its {@link PairLeaseProtocol}.
 */
final class PeerDownDetector {
  private static final long NEVER = LeaseClock.NEVER;

  /**
   * An independent path is broken after this many unanswered probes while the peer is reachable.
   * The probes span the wait before a takeover, so that a site whose router loses power before its
   * hosts do has time to switch over (P12).
   */
  static final int BROKEN_PATH_PROBES = 4;

  /** Whether the peer is proven down, with the proof or with what is missing for one. */
  record Verdict(boolean provenDown, String explanation) {}

  private static final class TargetState {
    private final PeerProbeTarget target;
    private @Nullable Response lastResult;
    private long silentSinceNanos = NEVER;
    private long fencedSinceNanos = NEVER;
    private long respondedAtNanos = NEVER;
    private int missesWhilePeerReachable;

    TargetState(PeerProbeTarget target) {
      this.target = target;
    }
  }

  private final List<TargetState> targetStates;
  private final List<TargetState> independentPaths;
  private final Set<String> verifiedTargets;
  private final long probeTimeoutNanos;
  private final long maxProbeAgeNanos;
  private long lastProbeAtNanos = NEVER;

  /**
   * Creates a detector.
   *
   * @param probeTimeoutNanos how long a probe of the peer waits for a response
   * @param maxProbeAgeNanos an older probe proves nothing, and a longer pause between probes
   *     restarts the proof
   */
  PeerDownDetector(
      List<PeerProbeTarget> targets,
      Set<String> previouslyVerified,
      long probeTimeoutNanos,
      long maxProbeAgeNanos) {
    this.targetStates = targets.stream().map(TargetState::new).toList();
    this.independentPaths =
        targetStates.stream()
            .filter(state -> state.target.kind() == Kind.INDEPENDENT_PATH)
            .toList();
    this.verifiedTargets = new HashSet<>(previouslyVerified);
    this.probeTimeoutNanos = probeTimeoutNanos;
    this.maxProbeAgeNanos = maxProbeAgeNanos;
  }

  /**
   * Returns the peer site's probe endpoints that have responded while the peer was reachable, and
   * are therefore known to work. Each is identified by its kind and address, separated by a space.
   */
  Set<String> verifiedTargets() {
    return Set.copyOf(verifiedTargets);
  }

  /**
   * Records one round of probes.
   *
   * @param peerReachable whether the peer is currently reachable; only targets that respond then
   *     can later count as silent
   * @return whether {@link #verifiedTargets} changed
   */
  boolean recordProbeResults(
      long startedAtNanos, Map<PeerProbeTarget, Response> results, boolean peerReachable) {
    // Earlier results say nothing about a period without probes.
    boolean probingInterrupted =
        lastProbeAtNanos == NEVER || startedAtNanos - lastProbeAtNanos > maxProbeAgeNanos;
    boolean changed = false;
    lastProbeAtNanos = Math.max(lastProbeAtNanos, startedAtNanos);
    for (TargetState state : targetStates) {
      Response result = results.get(state.target);
      if (probingInterrupted) {
        state.silentSinceNanos = NEVER;
        state.fencedSinceNanos = NEVER;
      }
      if (result != null) {
        state.lastResult = result;
        state.respondedAtNanos =
            result == Response.SILENT ? state.respondedAtNanos : startedAtNanos;
        state.silentSinceNanos =
            LeaseClock.trackTrueSince(
                result == Response.SILENT, state.silentSinceNanos, startedAtNanos);
        state.fencedSinceNanos =
            LeaseClock.trackTrueSince(
                result == Response.FENCED, state.fencedSinceNanos, startedAtNanos);
        if (peerReachable && result != Response.SILENT) {
          changed |= verifiedTargets.add(key(state.target));
          state.missesWhilePeerReachable = 0;
        } else if (peerReachable && state.target.kind() == Kind.INDEPENDENT_PATH) {
          state.missesWhilePeerReachable++;
          if (state.missesWhilePeerReachable >= BROKEN_PATH_PROBES) {
            changed |= verifiedTargets.remove(key(state.target));
          }
        }
      }
    }
    return changed;
  }

  /** Whether independent paths are configured and all of them are broken. */
  boolean areIndependentPathsDown() {
    return !independentPaths.isEmpty()
        && independentPaths.stream()
            .allMatch(state -> state.missesWhilePeerReachable >= BROKEN_PATH_PROBES);
  }

  /** Whether an independent path has missed its latest probe but does not count as broken yet. */
  boolean hasSuspectPath() {
    for (TargetState path : independentPaths) {
      if (path.missesWhilePeerReachable > 0 && path.missesWhilePeerReachable < BROKEN_PATH_PROBES) {
        return true;
      }
    }
    return false;
  }

  static String key(PeerProbeTarget target) {
    return target.kind() + " " + target.address();
  }

  /**
   * Evaluates both proofs for a service.
   *
   * @param silentSinceNanos the later of the last contact with the peer and the last time this
   *     site's own reach was in doubt
   * @param reachConfirmedAtNanos the start of this site's latest successful checkpoint probe, as it
   *     was known {@code requiredNanos} ago. The first unanswered probes must have timed out before
   *     that probe, or the cause may have been this site's own uplink
   * @param requiredNanos how long a proof must hold
   */
  Verdict evaluate(
      ServiceName service,
      long silentSinceNanos,
      long reachConfirmedAtNanos,
      long requiredNanos,
      long nowNanos) {
    if (lastProbeAtNanos == NEVER
        || nowNanos - lastProbeAtNanos > maxProbeAgeNanos
        || lastProbeAtNanos - silentSinceNanos < 0) {
      return notProven("its addresses have not been probed since it became unreachable");
    }
    List<TargetState> serviceTargets =
        targetStates.stream()
            .filter(state -> state.target.service().orElse(service).equals(service))
            .toList();
    Verdict fenced =
        checkAllServersFenced(serviceTargets, silentSinceNanos, requiredNanos, nowNanos);
    if (fenced.provenDown()) {
      return fenced;
    }
    Verdict silence =
        checkAllAddressesSilent(
            serviceTargets, silentSinceNanos, reachConfirmedAtNanos, requiredNanos, nowNanos);
    return silence.provenDown() || fenced.explanation().isEmpty()
        ? silence
        : notProven(silence.explanation() + "; " + fenced.explanation());
  }

  private static Verdict checkAllServersFenced(
      List<TargetState> serviceTargets,
      long peerSilentSinceNanos,
      long requiredNanos,
      long nowNanos) {
    List<TargetState> servers =
        serviceTargets.stream().filter(state -> state.target.kind() == Kind.MYSQL).toList();
    long sinceNanos = peerSilentSinceNanos;
    for (TargetState state : servers) {
      if (state.lastResult == Response.WRITABLE) {
        return notProven(
            state.target.describe()
                + " is writable, so MPP is still running there and holds the dead-man lock");
      }
      if (state.fencedSinceNanos == NEVER) {
        return notProven("");
      }
      sinceNanos = Math.max(sinceNanos, state.fencedSinceNanos);
    }
    return servers.isEmpty()
        ? notProven("")
        : provenIfSustained(
            "every server of its pool is fenced", sinceNanos, requiredNanos, nowNanos);
  }

  private static Verdict notProven(String reason) {
    return new Verdict(false, reason);
  }

  private Verdict checkAllAddressesSilent(
      List<TargetState> serviceTargets,
      long peerSilentSinceNanos,
      long reachConfirmedAtNanos,
      long requiredNanos,
      long nowNanos) {
    long sinceNanos = peerSilentSinceNanos;
    boolean independentPathSilent = false;
    for (TargetState state : serviceTargets) {
      PeerProbeTarget target = state.target;
      if (state.lastResult != null && state.silentSinceNanos == NEVER) {
        return notProven(
            target.describe()
                + (state.lastResult == Response.REFUSED
                    ? " refuses connections (from the host or a firewall)"
                    : " responds"));
      }
      // Servers are probed only while the peer is unreachable. Their responses also show that the
      // site is up.
      boolean verified = verifiedTargets.contains(key(target));
      if (state.silentSinceNanos != NEVER
          && (verified || state.respondedAtNanos >= peerSilentSinceNanos)) {
        independentPathSilent |= verified && target.kind() == Kind.INDEPENDENT_PATH;
        sinceNanos = Math.max(sinceNanos, state.silentSinceNanos);
      }
    }
    boolean ownUplinkConfirmed = reachConfirmedAtNanos >= sinceNanos + probeTimeoutNanos;
    long evidenceSinceNanos = ownUplinkConfirmed ? sinceNanos : nowNanos;
    return independentPathSilent
        ? provenIfSustained(
            "none of its addresses responds", evidenceSinceNanos, requiredNanos, nowNanos)
        : notProven(
            independentPaths.isEmpty()
                ? "no independent path to it is configured, so only the inter-site link may have failed"
                : "its independent paths did not respond even while it was up, so they cannot"
                    + " show that it is down");
  }

  /**
   * Returns a verdict that the peer is down if the evidence has lasted for {@code requiredNanos},
   * otherwise a negative verdict that states the required duration.
   */
  private static Verdict provenIfSustained(
      String evidence, long sinceNanos, long requiredNanos, long nowNanos) {
    return nowNanos - sinceNanos >= requiredNanos
        ? new Verdict(true, evidence)
        : notProven(
            evidence
                + ", but this must persist for "
                + (requiredNanos + 999_999_999L) / 1_000_000_000L
                + " s");
  }
}
