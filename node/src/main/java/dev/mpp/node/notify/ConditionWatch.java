package dev.mpp.node.notify;

import dev.mpp.core.explain.Fault;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.node.notify.Notice.Details;
import dev.mpp.node.notify.Notice.Phase;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.ServiceVerdict;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Judges the states that people are told of. One counts once it has lasted: what heals by itself
 * wakes nobody. What cannot be judged from here is left out. Not thread-safe.
 */
final class ConditionWatch {
  /** A failover takes less, beyond the lease. */
  private static final Duration DOWN = Duration.ofSeconds(10);

  /** A restart of MPP at the other site takes less. */
  private static final Duration ALONE = Duration.ofMinutes(2);

  private static final Duration SERVER = Duration.ofSeconds(10);
  private static final Duration QUORUM = Duration.ofSeconds(20);
  private static final Duration LOCAL = Duration.ofSeconds(10);

  private record Seen(boolean wrong, long since, long wallMillis) {}

  private final List<SiteId> sites;
  private final Chronicle chronicle;
  private final Supplier<Optional<String>> certificate;
  private final Supplier<Optional<String>> disk;
  private Map<String, Seen> seen = new HashMap<>();

  /**
   * @param sites all of them, in the order in which they tell what is no site's own
   * @param chronicle of this node
   * @param certificate what is the matter with this site's
   * @param disk what is the matter with the one that has this node's data
   */
  ConditionWatch(
      List<SiteId> sites,
      Chronicle chronicle,
      Supplier<Optional<String>> certificate,
      Supplier<Optional<String>> disk) {
    this.sites = sites;
    this.chronicle = chronicle;
    this.certificate = certificate;
    this.disk = disk;
  }

  /** Those that have lasted. */
  List<Condition> look(NodeSnapshot snapshot, long now, long wallMillis) {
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
    return round.lasting;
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
  record Condition(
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
