package dev.mpp.core.model;

import dev.mpp.core.model.SiteView.LinkView;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Who could agree on something with whom, by the links that the members of the ledger show.
 *
 * @param views of those that are heard
 */
public record Links(Collection<SiteId> members, Function<SiteId, Optional<SiteView>> views) {

  /**
   * The largest group that a leader among them reaches; who cannot vote is in none.
   *
   * @param with only groups with one of these count
   */
  public Set<SiteId> together(Set<SiteId> lost, Collection<SiteId> with) {
    List<SiteId> left =
        members.stream()
            .filter(m -> !lost.contains(m) && views.apply(m).flatMap(SiteView::mute).isEmpty())
            .toList();
    Set<SiteId> best = Set.of();
    for (SiteId leader : left) {
      Set<SiteId> group = new HashSet<>(left);
      group.removeIf(other -> !other.equals(leader) && !linked(leader, other));
      boolean heard = views.apply(leader).isPresent();
      // A single site that is not heard is not known to be there.
      if ((heard ? group.size() >= best.size() : group.size() > Math.max(1, best.size()))
          && with.stream().anyMatch(group::contains)) {
        best = group;
      }
    }
    return best;
  }

  public boolean isMajority(Set<SiteId> group) {
    return group.size() > members.size() / 2;
  }

  /** Both say so, as far as they are heard. */
  private boolean linked(SiteId a, SiteId b) {
    Optional<Boolean> one = says(a, b);
    Optional<Boolean> two = says(b, a);
    return (one.isPresent() || two.isPresent()) && one.orElse(true) && two.orElse(true);
  }

  private Optional<Boolean> says(SiteId who, SiteId about) {
    return views
        .apply(who)
        .flatMap(v -> v.links().stream().filter(l -> l.peer().equals(about)).findFirst())
        .map(LinkView::up);
  }
}
