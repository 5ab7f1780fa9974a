package dev.mpp.core.event;

import dev.mpp.core.model.SiteId;
import java.util.Comparator;
import java.util.List;

/**
 * Who claims first: the furthest data, then a site that clients can reach, then the preferred site,
 * then the higher priority, then the name.
 */
public final class Ranking {
  private static final Comparator<Candidate> BEST_FIRST =
      Comparator.comparingLong(Candidate::advance)
          .thenComparing(Candidate::reachable)
          .thenComparing(Candidate::preferred)
          .thenComparingInt(Candidate::priority)
          .reversed()
          .thenComparing(Candidate::site);

  private Ranking() {}

  /** A site that could take the role. */
  public record Candidate(
      SiteId site, long advance, boolean reachable, boolean preferred, int priority) {}

  public static List<SiteId> order(List<Candidate> candidates) {
    return candidates.stream().sorted(BEST_FIRST).map(Candidate::site).toList();
  }
}
