package dev.mpp.node.notify;

import dev.mpp.core.explain.Fault;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.notify.Notice.Details;
import dev.mpp.node.notify.Notice.Phase;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.ServiceVerdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Works out what this site has to tell whom, from snapshots and from what was told already. Takes
 * the time as an argument, does nothing itself; not thread-safe.
 */
final class Desk {
  /** A failover takes less, beyond the lease. */
  private static final Duration DOWN = Duration.ofSeconds(10);

  /** A restart of MPP at the other site takes less. */
  private static final Duration ALONE = Duration.ofMinutes(2);

  private static final Duration SERVER = Duration.ofSeconds(10);

  private static final Duration QUORUM = Duration.ofSeconds(20);

  private static final Duration LOCAL = Duration.ofSeconds(10);

  private final Marks marks;
  private final List<SiteId> sites;
  private final Chronicle chronicle;
  private final Supplier<Optional<String>> certificate;
  private final Supplier<Optional<String>> disk;
  private Map<String, Seen> seen = new HashMap<>();
  private List<Condition> lasting = List.of();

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
    this.certificate = certificate;
    this.disk = disk;
  }

  /** Notices changes of roles; cheap enough for ten times a second. */
  void lookAtRoles(NodeSnapshot snapshot, long now, long wallMillis) {
    if (snapshot.local().passive()) {
      chronicle.forget(); // the other instance tells
    }
    chronicle.look(snapshot, now, wallMillis);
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

  private record Seen(boolean wrong, long since, long wallMillis) {}

  // ---- states -------------------------------------------------------------------------------

  /**
   * Judges the states that people are told of. One counts once it has lasted: what heals by itself
   * wakes nobody. What cannot be judged from here is left out.
   */
  void lookAtConditions(NodeSnapshot snapshot, long now, long wallMillis) {
    SiteId self = snapshot.local().site();
    Round round = new Round(self, now, wallMillis);
    boolean quorum = snapshot.hasQuorum(now);
    boolean served = snapshot.services().stream().anyMatch(s -> s.entry().epoch() > 0);
    // A new deployment starts site by site.
    Optional<String> lost =
        Optional.of(
                self
                    + " hears no majority of sites: unless the others do, no service takes writes; ask another site")
            .filter(text -> served && !quorum);
    round.own(
        "quorum",
        Event.NO_QUORUM,
        lost,
        self + " hears a majority of sites again",
        "mpp list site",
        QUORUM);
    if (quorum) {
      snapshot.services().stream()
          .filter(s -> s.entry().epoch() > 0 && !snapshot.observes(s))
          .forEach(s -> service(snapshot, s, round));
    }
    snapshot.present(now).forEach(v -> servers(v, released(snapshot), round));
    round.own(
        "certificate",
        Event.CERTIFICATE,
        certificate.get().map(what -> self + ": " + what),
        "the certificate of " + self + " is in order again",
        "mpp certs check /etc/mpp/tls",
        LOCAL);
    round.own(
        "disk",
        Event.DISK,
        disk.get().map(what -> self + ": " + what),
        "the disk with MPP's data at " + self + " has room again",
        "df -h",
        LOCAL);
    seen = round.next;
    lasting = round.lasting;
  }

  private void service(NodeSnapshot snapshot, NodeSnapshot.Service service, Round round) {
    ServiceName name = service.name();
    ServiceVerdict verdict = ServiceVerdict.of(snapshot, service, chronicle, round.now);
    boolean down = verdict.level() == ServiceVerdict.Level.DOWN;
    round.add(
        "down/" + name,
        Event.DOWN,
        Optional.of(name),
        sites,
        down ? Optional.of(name + " is DOWN: " + verdict.sentence()) : Optional.empty(),
        name + " is no longer DOWN: " + verdict.sentence(),
        "mpp why-not " + name,
        DOWN);
    Optional<SiteId> active = service.active(round.now);
    if (!down && active.isPresent()) {
      round.add(
          "no-failover-target/" + name,
          Event.NO_FAILOVER_TARGET,
          Optional.of(name),
          first(active.get()),
          snapshot
              .nobodyElse(service, round.now)
              .map(why -> name + " has no site to fail over to: " + verdict.sentence()),
          name + " has a site to fail over to again",
          "mpp ready " + name,
          ALONE);
    }
  }

  /** That one knows best. */
  private List<SiteId> first(SiteId site) {
    List<SiteId> all = new ArrayList<>(List.of(site));
    sites.stream().filter(s -> !s.equals(site)).forEach(all::add);
    return all;
  }

  /** Their servers refuse MPP, as they were left. */
  private static Set<ServiceName> released(NodeSnapshot snapshot) {
    return snapshot.services().stream()
        .filter(s -> snapshot.released(s).isPresent())
        .map(NodeSnapshot.Service::name)
        .collect(Collectors.toSet());
  }

  private void servers(SiteView view, Set<ServiceName> released, Round round) {
    List<SiteId> tellers = first(view.site());
    for (SiteView.PoolView pool : view.pools()) {
      for (NodeView server : pool.nodes()) {
        ServiceName name = pool.service();
        Optional<String> wrong =
            Fault.of(view.site(), pool, false).stream()
                .filter(f -> server.state().failed() && !released.contains(name))
                .filter(f -> f.server().equals(Optional.of(server.address())))
                .findFirst()
                .map(
                    f ->
                        name
                            + ": "
                            + f.text(chronicle.lasts(name, f, round.now))
                            + " -> "
                            + f.remedy());
        round.add(
            "server/" + name + "/" + server.address(),
            Event.SERVER_FAILED,
            Optional.of(name),
            tellers,
            wrong,
            "%s at %s is well again (%s)".formatted(server.address(), view.site(), pool.service()),
            "mpp status --all",
            SERVER);
      }
    }
  }

  /** One look at everything. */
  private final class Round {
    private final SiteId self;
    private final long now;
    private final long wallMillis;
    private final Map<String, Seen> next = new HashMap<>();
    private final List<Condition> lasting = new ArrayList<>();

    Round(SiteId self, long now, long wallMillis) {
      this.self = self;
      this.now = now;
      this.wallMillis = wallMillis;
    }

    /** What is this site's own affair. */
    void own(
        String what,
        Event event,
        Optional<String> wrong,
        String right,
        String look,
        Duration hold) {
      add(what + "/" + self, event, Optional.empty(), List.of(self), wrong, right, look, hold);
    }

    void add(
        String subject,
        Event event,
        Optional<ServiceName> service,
        List<SiteId> tellers,
        Optional<String> wrong,
        String right,
        String look,
        Duration hold) {
      Seen before = seen.get(subject);
      Seen is =
          before != null && before.wrong() == wrong.isPresent()
              ? before
              : new Seen(wrong.isPresent(), now, wallMillis);
      next.put(subject, is);
      if (now - is.since() >= hold.toNanos()) {
        lasting.add(
            new Condition(
                subject, event, service, tellers, wrong, right, look, is.since(), is.wallMillis()));
      }
    }
  }

  /**
   * A state that is wrong or right, as this site sees it. What a target was told last of it is odd
   * while that was its beginning: whoever tells next compares that with what is, whether or not it
   * saw the state change.
   *
   * @param wrong what is the matter, as a headline; empty when nothing is
   * @param right the headline once it is over
   * @param since monotonic nanoseconds of when it became so
   */
  private record Condition(
      String subject,
      Event event,
      Optional<ServiceName> service,
      List<SiteId> tellers,
      Optional<String> wrong,
      String right,
      String look,
      long since,
      long wallMillis) {

    /**
     * What to tell a target.
     *
     * @param told the number of the last event that it knows; 0 for none
     */
    Optional<Notice> after(long told) {
      boolean known = told % 2 == 1;
      return known == wrong.isPresent()
          ? Optional.empty()
          : Optional.of(
              new Notice(
                  subject,
                  told + 1,
                  event,
                  known ? Phase.ENDS : Phase.BEGINS,
                  service,
                  wrong.orElse(right),
                  Details.of(Optional.empty(), look),
                  tellers,
                  since,
                  wallMillis,
                  1));
    }
  }
}
