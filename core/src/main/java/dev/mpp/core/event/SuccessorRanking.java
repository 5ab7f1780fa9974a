package dev.mpp.core.event;

import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.settings.Regions;
import dev.mpp.core.settings.SiteSettings.Member;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Chooses the successor of an ACTIVE server among the eligible sites and servers. The controller,
 * {@code mpp ready}, {@code mpp status} and observe mode all use these pure functions, so that a
 * forecast names the successor that the controller would choose.
 */
public final class SuccessorRanking {
  private static final Comparator<Standing> BY_DATA_AND_REACH =
      Comparator.comparingLong(Standing::progress).thenComparing(Standing::reachable);

  private static final Member NON_MEMBER = new Member(false, 0);

  private SuccessorRanking() {}

  /**
   * The state of a site that competes for the lease.
   *
   * @param progress the {@link ServerFacts#progress} of the site's candidate
   * @param reachable whether checkpoints and address probes show that clients can reach the site
   */
  public record Standing(long progress, boolean reachable, ApplyBacklog backlog) {
    /** Returns the standing that a site reports in its view. */
    public static Standing of(PoolView pool) {
      return new Standing(pool.progress(), pool.reachProblem().isEmpty(), pool.candidateBacklog());
    }

    public Standing withProgress(long assumedProgress) {
      return new Standing(assumedProgress, reachable, backlog);
    }
  }

  /**
   * The arguments against promoting a server, most serious first. A drawback that all candidates
   * share has no effect.
   *
   * @param hasConsistencyRisk whether its rows may not match its GTID position
   * @param behind whether it lacks transactions of another candidate
   * @param unwritable whether checks show that it could not accept writes
   */
  public record Drawbacks(
      boolean mayLackAcknowledgedWrites,
      boolean exceedsRpoBound,
      boolean hasConsistencyRisk,
      boolean behind,
      boolean unwritable) {
    private static final Drawbacks NONE = new Drawbacks(false, false, false, false, false);

    private static final Comparator<Drawbacks> BEST_FIRST =
        Comparator.comparing(Drawbacks::mayLackAcknowledgedWrites)
            .thenComparing(Drawbacks::exceedsRpoBound)
            .thenComparing(Drawbacks::hasConsistencyRisk)
            .thenComparing(Drawbacks::behind)
            .thenComparing(Drawbacks::unwritable);
  }

  /** Returns the site for which a switchover's handover has reserved the vacant lease. */
  public static Optional<SiteId> findHandoverTarget(LeaseEntry entry) {
    return entry
        .switchover()
        .filter(switchover -> entry.holder().isEmpty() && switchover.position().isPresent())
        .map(SwitchoverEntry::target);
  }

  /**
   * Returns the sites in the order in which they would claim the lease, according to their views.
   * The target of a handover goes first.
   *
   * @param eligible the pools of the sites that could take over
   */
  public static List<SiteId> forecastSites(
      Map<SiteId, PoolView> eligible, LeaseEntry entry, Map<SiteId, Member> members) {
    Optional<SiteId> target = findHandoverTarget(entry);
    Map<SiteId, Standing> standings = new HashMap<>();
    eligible.forEach((site, pool) -> standings.put(site, Standing.of(pool)));
    return rankSites(standings, entry, members).stream()
        .sorted(Comparator.comparing(site -> !target.equals(Optional.of(site))))
        .toList();
  }

  /**
   * Returns the sites in the order in which they claim a lease that no handover has reserved: by
   * replication progress, then reachability for clients, the last writer's region, a clear
   * difference in catch-up time, operator preference, priority (highest first) and finally name.
   *
   * @param members the configured sites; an absent site has no region and the priority 0
   */
  public static List<SiteId> rankSites(
      Map<SiteId, Standing> standings, LeaseEntry entry, Map<SiteId, Member> members) {
    Regions regions = new Regions(members);
    Predicate<SiteId> inRegion =
        site ->
            entry.lastWriterSite().filter(last -> regions.areInSameRegion(last, site)).isPresent();
    Optional<SiteId> preferred = entry.settings().preferredSite();
    Comparator<Map.Entry<SiteId, Standing>> bestFirst =
        Map.Entry.<SiteId, Standing>comparingByValue(BY_DATA_AND_REACH)
            .thenComparing(site -> inRegion.test(site.getKey()))
            .thenComparing(site -> !hasFasterEqual(site.getKey(), standings, inRegion))
            .thenComparing(site -> preferred.equals(Optional.of(site.getKey())))
            .thenComparingInt(site -> members.getOrDefault(site.getKey(), NON_MEMBER).priority())
            .reversed()
            .thenComparing(Map.Entry.comparingByKey());
    return standings.entrySet().stream().sorted(bestFirst).map(Map.Entry::getKey).toList();
  }

  private static boolean hasFasterEqual(
      SiteId site, Map<SiteId, Standing> all, Predicate<SiteId> inRegion) {
    Standing standing = Objects.requireNonNull(all.get(site));
    return all.entrySet().stream()
        .filter(other -> inRegion.test(other.getKey()) == inRegion.test(site))
        .map(Map.Entry::getValue)
        .filter(other -> BY_DATA_AND_REACH.compare(standing, other) == 0)
        .anyMatch(other -> standing.backlog().isClearlySlowerThan(other.backlog()));
  }

  /**
   * Returns the best servers of one pool, starting with the server to promote. These are the
   * servers with the least serious drawbacks. If they have none, those that precede a faster
   * substitute are omitted.
   *
   * @param candidates the promotable servers in order of pool priority; may be empty
   * @param isFasterSubstitute whether its first argument is as safe as the second, and clearly
   *     faster to promote
   */
  public static <T> List<T> selectServers(
      SequencedMap<T, Drawbacks> candidates, BiPredicate<T, T> isFasterSubstitute) {
    if (candidates.isEmpty()) {
      return List.of();
    }
    Drawbacks least = Collections.min(candidates.values(), Drawbacks.BEST_FIRST);
    List<T> best =
        candidates.keySet().stream()
            .filter(server -> least.equals(candidates.get(server)))
            .toList();
    int first = 0;
    for (int i = 1; i < best.size() && least.equals(Drawbacks.NONE); i++) {
      if (isFasterSubstitute.test(best.get(i), best.get(first))) {
        first = i;
      }
    }
    return best.subList(first, best.size());
  }
}
