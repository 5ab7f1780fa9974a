package dev.mpp.core.cluster;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.pool.RoleRule;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Chooses a cluster's writers. Sites with the same information make the same choice. */
final class WriterSelector {
  private WriterSelector() {}

  /**
   * A member that can accept writes.
   *
   * @param sitePriority higher values are preferred
   * @param siteAvoided whether the site is drained or isolated from its clients
   * @param writer whether the member already receives writes
   */
  record Candidate(
      SiteId site, int sitePriority, boolean siteAvoided, boolean writer, ServerView server) {
    ServerAddress address() {
      return server.address();
    }

    /** A brief desync, such as that of a backup, does not count against a writer. */
    boolean isDonor() {
      return server
          .facts()
          .flatMap(ServerFacts::galera)
          .filter(status -> status.isDonor() && !(writer && status.assessment().brieflyDesynced()))
          .isPresent();
    }

    ServerOverride override() {
      return server.override().map(OverrideView::settings).orElse(ServerOverride.NONE);
    }
  }

  /**
   * Ranks by the only criteria that justify replacing a working writer. In order of importance: the
   * member is not a donor, its site is not avoided, and an operator has pinned it.
   */
  private static final Comparator<Candidate> BY_FITNESS =
      Comparator.comparing(Candidate::isDonor)
          .thenComparing(Candidate::siteAvoided)
          .thenComparing(candidate -> !candidate.override().pinsActive());

  /** Returns whether the member is usable, and neither read-only nor excluded by an operator. */
  static boolean canWrite(ServerView member) {
    return member.isInService()
        && member.isPromotable()
        && member.facts().filter(facts -> !facts.isReadOnly()).isPresent();
  }

  /**
   * Returns up to {@code range.max()} writers, with the main writer first. Donors and members at
   * avoided sites are used only to reach {@code range.min()}.
   *
   * @param candidates in configured order within each site
   * @param current the previous choice, which is kept where possible
   * @param homeSite the site that gets the main writer unless a member at another site ranks higher
   *     in {@link #BY_FITNESS}
   */
  static List<ServerAddress> select(
      List<Candidate> candidates,
      List<ServerAddress> current,
      Optional<SiteId> homeSite,
      RoleRule.Cluster range) {
    Comparator<Candidate> byPreference =
        Comparator.<Candidate>comparingInt(
                candidate ->
                    current.contains(candidate.address())
                        ? current.indexOf(candidate.address())
                        : current.size())
            .thenComparing(candidate -> candidate.server().pollFailure().isPresent())
            .thenComparing(candidate -> candidate.server().galeraAssessment().bottleneck())
            .thenComparing(Candidate::sitePriority, Comparator.reverseOrder())
            .thenComparing(Candidate::site)
            .thenComparing(
                candidate -> candidate.override().effectiveWeight(), Comparator.reverseOrder());
    List<Candidate> ranked =
        candidates.stream().sorted(BY_FITNESS.thenComparing(byPreference)).toList();
    Set<ServerAddress> writers = new LinkedHashSet<>();
    ranked.stream()
        .filter(
            candidate ->
                homeSite.equals(Optional.of(candidate.site()))
                    && BY_FITNESS.compare(candidate, ranked.getFirst()) == 0)
        .findFirst()
        .ifPresent(main -> writers.add(main.address()));
    for (Candidate candidate : ranked) {
      int limit = candidate.isDonor() || candidate.siteAvoided() ? range.min() : range.max();
      if (writers.size() < limit) {
        writers.add(candidate.address());
      }
    }
    return List.copyOf(writers);
  }
}
