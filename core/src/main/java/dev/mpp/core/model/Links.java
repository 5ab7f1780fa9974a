package dev.mpp.core.model;

import dev.mpp.core.model.SiteView.LinkView;
import dev.mpp.core.model.SiteView.Replica;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Who could agree on something with whom, by the links that the members of the ledger show.
 *
 * @param views of those that are heard
 */
public record Links(Collection<SiteId> members, Function<SiteId, Optional<SiteView>> views) {
  /** Milliseconds; by then another leader has been tried. */
  public static final long BEHIND = 15_000;

  /**
   * The largest group of voters that a leader among them reaches.
   *
   * @param with it has to reach one of these, too
   */
  public Set<SiteId> together(Set<SiteId> lost, Collection<SiteId> with) {
    List<SiteId> left =
        members.stream().filter(m -> !lost.contains(m) && mute(m).isEmpty()).toList();
    Set<SiteId> best = Set.of();
    for (SiteId leader : left) {
      Set<SiteId> group = new HashSet<>(left);
      group.removeIf(other -> !linked(leader, other));
      boolean heard = views.apply(leader).isPresent();
      // A single site that is not heard is not known to be there.
      if ((heard ? group.size() >= best.size() : group.size() > Math.max(1, best.size()))
          && with.stream().anyMatch(s -> !lost.contains(s) && linked(leader, s))) {
        best = group;
      }
    }
    return best;
  }

  /** Why it could not vote; a site that came back without its ledger is heard, and does not. */
  public Optional<String> mute(SiteId member) {
    return replica(member)
        .map(r -> r.appliedIndex() < 0 ? "has no ledger yet" : r.mute())
        .filter(why -> !why.isEmpty())
        .or(() -> Optional.of("has no part in the ledger").filter(_ -> behind(member)));
  }

  /**
   * It has long been without what others have of the ledger, though it hears them all. Who only
   * misses the leader votes as soon as that one is lost.
   */
  public boolean behind(SiteId member) {
    if (replica(member).filter(r -> r.mute().isEmpty() && r.freshAgeMillis() > BEHIND).isEmpty()) {
      return false;
    }
    Predicate<Replica> fresh = r -> r.freshAgeMillis() >= 0 && r.freshAgeMillis() < BEHIND / 2;
    var ahead = members.stream().filter(m -> replica(m).filter(fresh).isPresent()).toList();
    return !ahead.isEmpty() && ahead.stream().allMatch(m -> linked(member, m));
  }

  private Optional<Replica> replica(SiteId member) {
    return views.apply(member).flatMap(SiteView::replica);
  }

  public boolean isMajority(Set<SiteId> group) {
    return group.size() > members.size() / 2;
  }

  /** Both say so, as far as they are heard. */
  private boolean linked(SiteId a, SiteId b) {
    Optional<Boolean> one = says(a, b);
    Optional<Boolean> two = says(b, a);
    return a.equals(b)
        || ((one.isPresent() || two.isPresent()) && one.orElse(true) && two.orElse(true));
  }

  private Optional<Boolean> says(SiteId who, SiteId about) {
    return views
        .apply(who)
        .flatMap(v -> v.links().stream().filter(l -> l.peer().equals(about)).findFirst())
        .map(LinkView::up);
  }
}
