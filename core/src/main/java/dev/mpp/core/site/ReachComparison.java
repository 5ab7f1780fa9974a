package dev.mpp.core.site;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.CheckpointView;
import dev.mpp.core.reachability.ReachRule;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Distinguishes a failed local uplink from failed checkpoint targets (rule R22 in docs/safety.md).
 *
 * <p>Sites probe at different times and rates, so comparing checkpoint states is not enough: when
 * the targets fail or recover for all sites, one site always notices first. A peer counts as
 * connected only if a probe succeeded there <em>between</em> two local probes that failed, and the
 * peer's checkpoint has not failed since.
 *
 * <p>A local failure is known only a timeout after its probe started, so the peers' recent
 * successes are recorded at all times and compared afterwards. Event-loop thread only.
 */
final class ReachComparison {
  private record CheckpointId(String incarnation, String spec) {}

  /** A peer's successful probe, which ran entirely between these instants of the local clock. */
  private record Success(long notBeforeNanos, long notAfterNanos) {}

  /** The uninterrupted successes of one checkpoint at a peer. */
  private static final class Streak {
    private final Reach provenReach;
    private final List<Success> successes = new ArrayList<>();
    private final long knownSinceNanos;
    private long recordedCount;

    Streak(Reach provenReach, long knownSinceNanos) {
      this.provenReach = provenReach;
      this.knownSinceNanos = knownSinceNanos;
    }

    boolean hasSuccessBetween(long fromNanos, long toNanos) {
      return successes.stream()
          .anyMatch(
              success ->
                  success.notBeforeNanos() >= fromNanos && success.notAfterNanos() < toNanos);
    }

    /** Discards the successful probes that ended before the instant, except for the latest. */
    void forgetBefore(long instantNanos) {
      while (successes.size() > 1 && successes.get(1).notAfterNanos() < instantNanos) {
        successes.removeFirst();
      }
    }
  }

  private final Map<SiteId, Map<CheckpointId, Streak>> streaks = new HashMap<>();

  /**
   * Records the checkpoint results in a peer's newest view.
   *
   * @param viewTimeNanos the earliest local time at which the peer can have created the view (R17),
   *     or {@link LeaseClock#NEVER} if that is unknown
   * @param oldestLocalProbeNanos no later call of {@link #connectedSites} asks about a period that
   *     ends before this instant
   */
  void recordPeerView(
      SiteView view, long viewTimeNanos, long oldestLocalProbeNanos, long nowNanos) {
    Map<CheckpointId, Streak> previous = streaks.getOrDefault(view.site(), Map.of());
    Map<CheckpointId, Streak> current = new HashMap<>();
    for (CheckpointView checkpoint : view.checkpoints()) {
      if (checkpoint.successes() <= 0) {
        continue;
      }
      CheckpointId id = new CheckpointId(view.incarnation(), checkpoint.spec());
      Streak streak = previous.get(id);
      if (streak == null || checkpoint.successes() < streak.recordedCount) {
        streak = new Streak(ReachRule.provenBy(checkpoint.kind()), nowNanos);
      }
      if (checkpoint.successes() > streak.recordedCount
          && checkpoint.successAgeMillis() > 0
          && viewTimeNanos != LeaseClock.NEVER) {
        // An implausible age is capped, so that the subtraction cannot overflow.
        long ageNanos = Math.min(checkpoint.successAgeMillis(), Integer.MAX_VALUE) * 1_000_000L;
        streak.successes.add(new Success(viewTimeNanos - ageNanos, nowNanos));
        streak.recordedCount = checkpoint.successes();
      }
      streak.forgetBefore(oldestLocalProbeNanos);
      current.put(id, streak);
    }
    streaks.put(view.site(), current);
  }

  /**
   * Returns the peers at which a checkpoint of the required reach succeeded while the local
   * checkpoints failed.
   *
   * @param fromNanos every local checkpoint had stopped working by this instant
   * @param toNanos every local checkpoint has failed a probe that started at or after this instant
   */
  Set<SiteId> connectedSites(Reach required, long fromNanos, long toNanos) {
    return findSites(required, streak -> streak.hasSuccessBetween(fromNanos, toNanos));
  }

  /**
   * Returns the peers that are connected or will count as connected after further local failures.
   * The latter excludes a peer that failed too, and was only the first to see the targets return.
   */
  Set<SiteId> expectedConnectedSites(Reach required, long fromNanos, long toNanos) {
    return findSites(
        required,
        streak ->
            streak.hasSuccessBetween(
                fromNanos, streak.knownSinceNanos < fromNanos ? Long.MAX_VALUE : toNanos));
  }

  private Set<SiteId> findSites(Reach required, Predicate<Streak> condition) {
    return streaks.entrySet().stream()
        .filter(
            peer ->
                peer.getValue().values().stream()
                    .filter(streak -> streak.provenReach.isSufficientFor(required))
                    .anyMatch(condition))
        .map(Map.Entry::getKey)
        .collect(Collectors.toSet());
  }
}
