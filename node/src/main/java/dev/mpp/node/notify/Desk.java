package dev.mpp.node.notify;

import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Works out what this site has to tell whom, from snapshots and from what was told already. Takes
 * the time as an argument, does nothing itself; not thread-safe.
 */
final class Desk {
  private final Marks marks;
  private final List<SiteId> sites;
  private final Chronicle chronicle;
  private final ConditionWatch conditions;
  private List<ConditionWatch.Condition> lasting = List.of();

  /**
   * @param sites all of them
   * @param chronicle of this node
   * @param certificate what is the matter with this site's
   * @param disk what is the matter with the one that has this node's data
   */
  Desk(
      Marks marks,
      List<SiteId> sites,
      Chronicle chronicle,
      Supplier<Optional<String>> certificate,
      Supplier<Optional<String>> disk) {
    this.marks = marks;
    this.sites = sites;
    this.chronicle = chronicle;
    this.conditions = new ConditionWatch(sites, chronicle, certificate, disk);
  }

  /** Notices changes of roles; cheap enough for ten times a second. */
  void lookAtRoles(NodeSnapshot snapshot, long now, long wallMillis) {
    if (snapshot.local().passive()) {
      chronicle.forget(); // the other instance tells
    }
    chronicle.look(snapshot, now, wallMillis);
  }

  /** Judges everything else. */
  void lookAtConditions(NodeSnapshot snapshot, long now, long wallMillis) {
    lasting = conditions.look(snapshot, now, wallMillis);
  }

  /**
   * What is due now, by target in the order given.
   *
   * @param reachable by site the targets that it can deliver to
   */
  List<List<Notice>> due(
      List<Target> targets, NodeSnapshot snapshot, Map<SiteId, Set<String>> reachable, long now) {
    if (snapshot.local().passive()) {
      return targets.stream().map(t -> List.<Notice>of()).toList(); // the other instance tells
    }
    SiteId self = snapshot.local().site();
    List<List<Notice>> changes = new ArrayList<>();
    for (List<Chronicle.Outage> outages : chronicle.outages()) {
      // What happens within a site is its own affair: no other one tells it.
      for (boolean within : new boolean[] {false, true}) {
        changes.add(
            outages.stream()
                .filter(o -> o.moved() && o.within() == within)
                .filter(o -> !within || o.to().site().equals(self))
                .map(o -> Notice.of(o, sites))
                .toList());
      }
    }
    Turns turns = Turns.of(snapshot, reachable, now);
    return targets.stream().map(t -> due(t, changes, turns, now)).toList();
  }

  private List<Notice> due(Target target, List<List<Notice>> changes, Turns turns, long now) {
    String name = target.name();
    Stream<Notice> moved =
        changes.stream()
            .map(c -> c.stream().filter(n -> target.wants(n.event(), n.service())).toList())
            .filter(c -> !c.isEmpty())
            .flatMap(c -> Notice.since(marks.of(name, c.getFirst().subject()), c).stream());
    Stream<Notice> states =
        lasting.stream()
            .filter(c -> target.wants(c.event(), c.service()))
            .flatMap(c -> c.after(marks.of(name, c.subject())).stream());
    return Stream.concat(moved, states)
        .filter(n -> turns.mine(n, name, now) && marks.room(name, n.subject(), now))
        .toList();
  }

  /**
   * Which site tells an event, by what this one knows now.
   *
   * <pre>
   *   the event's sites in order, of those that live
   *   the first that can reach the target                     tells it
   *   nobody can                                              the first goes on trying
   *   a change of a role is not told after a minute for
   *   each site before this one                               this one tells it, too
   * </pre>
   *
   * A site lives while it is heard, while somebody who is heard hears it, and while the ledger
   * shows a lease of it: one that is only cut off from here tells its events itself.
   *
   * @param reachable by site the targets that it can deliver to, as it said last
   */
  private record Turns(
      NodeSnapshot snapshot, Map<SiteId, Set<String>> reachable, Set<SiteId> alive) {
    private static final long LATE = 60_000_000_000L;

    /** So long the next one waits, so that it hears of what was told already. */
    private static final long NEXT = 1_000_000_000L;

    static Turns of(NodeSnapshot snapshot, Map<SiteId, Set<String>> reachable, long now) {
      Set<SiteId> alive = new HashSet<>();
      alive.add(snapshot.local().site());
      for (NodeSnapshot.Peer peer : snapshot.peers()) {
        if (peer.fresh(now)) {
          alive.add(peer.site());
          peer.view().stream()
              .flatMap(v -> v.links().stream())
              .filter(SiteView.LinkView::up)
              .forEach(link -> alive.add(link.peer()));
        }
      }
      snapshot.services().forEach(s -> s.active(now).ifPresent(alive::add));
      return new Turns(snapshot, reachable, alive);
    }

    boolean mine(Notice notice, String target, long now) {
      SiteId self = snapshot.local().site();
      List<SiteId> living = notice.tellers().stream().filter(alive::contains).toList();
      SiteId teller =
          living.stream()
              .filter(s -> reachable.getOrDefault(s, Set.of()).contains(target))
              .findFirst()
              .orElse(living.isEmpty() ? self : living.getFirst());
      int rank = notice.tellers().indexOf(self);
      long age = now - notice.since();
      return teller.equals(self)
          ? age >= NEXT * rank
          : notice.phase() == Notice.Phase.NEWS && age > LATE * (1 + rank);
    }
  }
}
