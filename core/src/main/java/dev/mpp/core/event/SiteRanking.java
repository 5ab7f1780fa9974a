package dev.mpp.core.event;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.SiteId;
import java.util.Comparator;
import java.util.List;

/**
 * Decides which site claims a vacant lease first. Sites are ranked by replication progress, then
 * reachability for clients, a clear difference in catch-up time, operator preference, priority and
 * finally name.
 */
public final class SiteRanking {
  private static final Comparator<Candidate> BY_DATA_AND_REACH =
      Comparator.comparingLong(Candidate::progress).thenComparing(Candidate::reachable);

  private SiteRanking() {}

  /** A site that is eligible for the lease. */
  public record Candidate(
      SiteId site,
      long progress,
      boolean reachable,
      ApplyBacklog backlog,
      boolean preferred,
      int priority) {}

  public static List<SiteId> bestFirst(List<Candidate> candidates) {
    Comparator<Candidate> bestFirst =
        BY_DATA_AND_REACH
            .thenComparing(candidate -> !hasFasterEqual(candidate, candidates))
            .thenComparing(Candidate::preferred)
            .thenComparingInt(Candidate::priority)
            .reversed()
            .thenComparing(Candidate::site);
    return candidates.stream().sorted(bestFirst).map(Candidate::site).toList();
  }

  private static boolean hasFasterEqual(Candidate candidate, List<Candidate> candidates) {
    return candidates.stream()
        .filter(other -> BY_DATA_AND_REACH.compare(candidate, other) == 0)
        .anyMatch(other -> candidate.backlog().isClearlySlowerThan(other.backlog()));
  }
}
