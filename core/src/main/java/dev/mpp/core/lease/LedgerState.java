package dev.mpp.core.lease;

import dev.mpp.core.lease.Management.Mode;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The replicated state: what every voter computes from the same commands in the same order.
 * Deterministic: same state, same command, same result; it knows no time.
 */
public record LedgerState(
    Map<ServiceName, LeaseEntry> entries,
    Map<SiteId, SiteOrder> sites,
    Map<SiteId, Acting> acting) {
  public static final LedgerState EMPTY = new LedgerState(Map.of(), Map.of(), Map.of());

  public LedgerState {
    entries = sorted(entries);
    sites = sorted(sites);
    acting = sorted(acting);
  }

  private static <K extends Comparable<K>, V> Map<K, V> sorted(Map<K, V> map) {
    return Collections.unmodifiableSortedMap(new TreeMap<>(map));
  }

  /** The next state and what the command did. */
  public record Applied(LedgerState state, LedgerOutcome outcome) {}

  public LeaseEntry entry(ServiceName service) {
    LeaseEntry g = entries.get(service);
    return g == null ? LeaseEntry.none(service) : g;
  }

  /** What operators ordered about the site. */
  public Optional<SiteOrder> order(SiteId site) {
    return Optional.ofNullable(sites.get(site));
  }

  /** Which instance acts for the site, where it has two. */
  public Acting acting(SiteId site) {
    return acting.getOrDefault(site, Acting.NOBODY);
  }

  public Applied apply(LedgerCommand command) {
    return LedgerBounds.refusal(this, command).map(this::refused).orElseGet(() -> judge(command));
  }

  private Applied judge(LedgerCommand command) {
    return switch (command) {
      case LedgerCommand.Claim c -> claim(c);
      case LedgerCommand.Renew r -> renew(r);
      case LedgerCommand.Release r ->
          asHolder(
              r,
              r.epoch(),
              g -> vacant(g, g.settings().over(false, r.origin().site() + " gave the role up")));
      case LedgerCommand.ConfirmActive s -> asHolder(s, s.epoch(), g -> served(g, s));
      case LedgerCommand.SetInSyncSites i -> inSync(i);
      case LedgerCommand.Pause p -> pause(p);
      case LedgerCommand.TakeOverInstance a -> adopt(a);
      case LedgerCommand.Extend e -> extend(e);
      case LedgerCommand.Follow f -> follow(f);
      case LedgerCommand.StartSwitchover m -> startSwitchover(m);
      case LedgerCommand.CancelSwitchover m -> cancelSwitchover(m);
      case LedgerCommand.Handover h -> handover(h);
      case LedgerCommand.Prefer p -> prefer(p);
      case LedgerCommand.OrderSite o -> orderSite(o);
      case LedgerCommand.Manage m -> manage(m);
      case LedgerCommand.LetGo l -> letGo(l);
      case LedgerCommand.NoOp b -> new Applied(this, new LedgerOutcome.Accepted(List.of()));
    };
  }

  private Applied pause(LedgerCommand.Pause p) {
    LeaseEntry g = entry(p.service());
    if (p.on() == g.paused().isPresent()) {
      String is =
          g.paused()
              .map(now -> " is paused already, by " + now.by() + ": " + now.reason())
              .orElse(" is not paused");
      return refused(p.service() + is);
    }
    Optional<LeaseEntry.Paused> pause = Optional.of(new LeaseEntry.Paused(p.by(), p.reason()));
    OperatorSettings next = g.settings().pausing(pause.filter(x -> p.on()));
    // It ends a switchover that can still be ended.
    boolean ends = p.on() && !next.handedOver();
    return accepted(ends ? next.over(false, "paused by " + p.by() + ": " + p.reason()) : next, g);
  }

  private Applied startSwitchover(LedgerCommand.StartSwitchover m) {
    LeaseEntry g = entry(m.service());
    SiteId target = m.switchover().target();
    ServiceName name = m.service();
    if (g.holder().isEmpty()) {
      return refused("nobody holds " + name);
    } else if (g.heldAt(target)) {
      return refused(target + " holds " + name + " already");
    } else if (g.epoch() != m.epoch()) {
      return refused(
          "%s is in epoch %d now, the order saw epoch %d".formatted(name, g.epoch(), m.epoch()));
    } else if (g.paused().isPresent()) {
      return refused(pausedBy(g));
    } else if (g.settings().is(Mode.RELEASING)) {
      return refused(name + " is being released");
    } else if (g.switchover().isPresent()) {
      return refused(name + " is moving to " + g.switchover().get().target() + " already");
    } else if (order(target).isPresent()) {
      return refused(standsAside(target, order(target).get()));
    }
    return accepted(g.settings().moving(Optional.of(m.switchover())), g);
  }

  private Applied cancelSwitchover(LedgerCommand.CancelSwitchover m) {
    LeaseEntry g = entry(m.service());
    Optional<SwitchoverEntry> open = g.switchover().filter(o -> o.id().equals(m.id()));
    if (open.isEmpty()) {
      return refused(m.service() + " has no such switchover");
    }
    return open.get().position().isPresent()
        ? refused("the role was handed over to " + open.get().target() + " already")
        : accepted(g.settings().over(false, m.reason()), g);
  }

  /**
   * A holder that takes its own server back into service states who is in sync before it does: a
   * hand-over from before that statement comes too late.
   */
  private Applied handover(LedgerCommand.Handover h) {
    LeaseEntry now = entry(h.service());
    if (now.heldBy(h.origin(), h.epoch()) && now.stated() >= h.origin().sequence()) {
      return refused("the holder made its server writable again after this hand-over");
    }
    Optional<SwitchoverEntry> handed =
        now.switchover().filter(m -> m.id().equals(h.id())).map(m -> m.handedOver(h.position()));
    return handed.isPresent()
        ? asHolder(h, h.epoch(), g -> vacant(g, g.settings().moving(handed)))
        : refused(h.service() + " has no such switchover");
  }

  private static LeaseEntry.Change vacant(LeaseEntry g, OperatorSettings next) {
    return g.change().vacant().settings(next.restarting(Optional.empty()));
  }

  private static LeaseEntry.Change served(LeaseEntry g, LedgerCommand.ConfirmActive s) {
    // One that comes late may name the server before the one that was stated since.
    boolean late = g.stated() > s.origin().sequence();
    OperatorSettings now = g.settings();
    return g.change()
        .writer(late ? g.writer() : s.writer().or(g::writer))
        .serving(true)
        .servedBy(g.holder())
        .openedBy(Optional.empty())
        .settings(now.handedOver() ? now.over(true, "") : now);
  }

  private Applied prefer(LedgerCommand.Prefer p) {
    LeaseEntry g = entry(p.service());
    return g.settings().preferred().equals(p.site())
        ? refused(
            p.site()
                .map(s -> s + " is the preferred site of " + p.service() + " already")
                .orElse(p.service() + " has no preferred site"))
        : accepted(g.settings().preferring(p.site()), g);
  }

  private Applied manage(LedgerCommand.Manage m) {
    LeaseEntry g = entry(m.service());
    String obstacle = obstacle(g, m.next());
    if (!obstacle.isEmpty()) {
      return refused(obstacle);
    }
    LeaseEntry next = g.with(g.settings().managing(m.next()));
    // Names that lead elsewhere from now on are told by the epoch.
    return accepted(
        next.named().equals(g.named())
            ? next.change()
            : next.change().nextEpoch().relayLog(RelayLog.UNKNOWN));
  }

  private Applied letGo(LedgerCommand.LetGo l) {
    LeaseEntry g = entry(l.service());
    boolean served = g.servedBy().equals(Optional.of(l.origin().site()));
    if (!g.settings().is(Mode.RELEASING) || g.epoch() != l.epoch()) {
      return refused(l.service() + " is not being released in epoch " + l.epoch());
    }
    if (!l.forced() && (!served || superseded(l.origin()))) {
      return refused(l.origin().site() + " did not serve " + l.service() + " last");
    }
    // Its servers are nobody's: the entry of a service that nobody ever served, and observed.
    OperatorSettings s = g.settings();
    Management was = s.management().orElseThrow();
    Optional<Management> observed =
        Optional.of(new Management(Mode.OBSERVED, g.servedBy(), was.by(), was.reason()));
    OperatorSettings left =
        new OperatorSettings(
            Optional.empty(),
            s.preferred(),
            Optional.empty(),
            s.lastSwitchover(),
            observed,
            Optional.empty());
    LeaseEntry.Change none = LeaseEntry.none(g.service()).change();
    return accepted(none.epoch(g.epoch() + 1).renewal(g.renewal() + 1).settings(left));
  }

  private Applied orderSite(LedgerCommand.OrderSite o) {
    if (order(o.site()).map(SiteOrder::mode).equals(o.order().map(SiteOrder::mode))) {
      return refused(
          order(o.site())
              .map(now -> standsAside(o.site(), now) + " already")
              .orElse(o.site() + " has no order"));
    }
    return new Applied(with(o.site(), o.order()), new LedgerOutcome.Accepted(List.of()));
  }

  /** With that order about the site; empty for none. */
  public LedgerState with(SiteId site, Optional<SiteOrder> order) {
    Map<SiteId, SiteOrder> next = new TreeMap<>(sites);
    order.ifPresentOrElse(o -> next.put(site, o), () -> next.remove(site));
    return new LedgerState(entries, next, acting);
  }

  private static String standsAside(SiteId site, SiteOrder order) {
    return "%s is in %s, by %s: %s"
        .formatted(site, order.mode().name().toLowerCase(Locale.ROOT), order.by(), order.reason());
  }

  private static String pausedBy(LeaseEntry g) {
    LeaseEntry.Paused p = g.paused().orElseThrow();
    return "%s is paused by %s: %s".formatted(g.service(), p.by(), p.reason());
  }

  /** Only ever within the holder's site. */
  private Applied adopt(LedgerCommand.TakeOverInstance a) {
    SiteId site = a.origin().site();
    String incarnation = a.origin().incarnation();
    Acting now = acting(site);
    if (now.term() != a.expectedTerm() || now.incarnation().equals(incarnation)) {
      return refused(
          "%s of %s acts in term %d, the adoption expected term %d"
              .formatted(now.incarnation(), site, now.term(), a.expectedTerm()));
    }
    Map<SiteId, Acting> next = new TreeMap<>(acting);
    next.put(site, new Acting(incarnation, now.term() + 1));
    List<LeaseEntry> adopted =
        entries.values().stream()
            .filter(g -> g.heldAt(site) && !g.incarnation().equals(incarnation))
            .map(g -> adopted(g, a.origin()).build())
            .toList();
    return new LedgerState(entries, sites, next).accepted(adopted);
  }

  /** Another process of the holder's site goes on in its place; nothing changes for clients. */
  private static LeaseEntry.Change adopted(LeaseEntry g, Origin by) {
    return g.change()
        .nextEpoch()
        .holder(g.holder(), by.incarnation())
        .stated(0)
        .settings(g.settings().restarting(g.settings().restart().map(Restart::followed)));
  }

  /**
   * Words of one incarnation only move forward: that it is back must not be applied after it asked
   * for the next restart, whose grace its server counts on.
   */
  private Applied extend(LedgerCommand.Extend e) {
    LeaseEntry g = entry(e.service());
    Optional<Restart> now = g.settings().restart();
    return g.heldBy(e.origin(), e.epoch())
            && now.filter(r -> r.sequence() >= e.origin().sequence()).isPresent()
        ? refused("a later restart was announced before")
        : asHolder(
            e, e.epoch(), h -> h.change().renewed().settings(h.settings().restarting(e.restart())));
  }

  private Applied follow(LedgerCommand.Follow f) {
    LeaseEntry g = entry(f.service());
    return g.epoch() == f.epoch()
            && g.heldAt(f.origin().site())
            && !g.incarnation().equals(f.origin().incarnation())
            && g.settings().restart().isPresent()
        ? accepted(adopted(g, f.origin()))
        : refused(
            "epoch %d of %s is not kept for a restarted process of %s"
                .formatted(f.epoch(), f.service(), f.origin().site()));
  }

  private boolean superseded(Origin origin) {
    Acting now = acting(origin.site());
    return now.term() > 0 && !now.incarnation().equals(origin.incarnation());
  }

  /**
   * Statements of one epoch only move forward: one that was overtaken by a later one changes
   * nothing.
   */
  private Applied inSync(LedgerCommand.SetInSyncSites i) {
    LeaseEntry now = entry(i.service());
    boolean back =
        i.writer().isPresent() && now.servedBy().map(Set::of).equals(Optional.of(i.sites()));
    if (!back && !i.sites().contains(i.origin().site())) {
      return refused("the in-sync sites must contain the holder");
    }
    return now.stated() >= i.origin().sequence() && now.heldBy(i.origin(), i.epoch())
        ? refused("a later statement of the in-sync sites was applied before")
        : asHolder(i, i.epoch(), g -> stated(g, i));
  }

  /** It counts as a change for claims that looked before it. */
  private static LeaseEntry.Change stated(LeaseEntry g, LedgerCommand.SetInSyncSites i) {
    // Before it is opened: with others on the list clients are served without another entry.
    boolean opens = !g.serving() && !g.holder().equals(g.servedBy());
    boolean alone = i.sites().size() < 2;
    return g.change()
        .renewed()
        .inSync(i.sites())
        .stated(i.origin().sequence())
        .openedBy(alone ? Optional.empty() : opens ? g.holder() : g.openedBy())
        .relayLog(i.relayLog())
        .writer(i.writer().or(g::writer));
  }

  private Applied claim(LedgerCommand.Claim c) {
    LeaseEntry g = entry(c.service());
    if (g.epoch() != c.expectedEpoch() || g.renewal() != c.expectedRenewal()) {
      return refused(
          "%s changed meanwhile: epoch %d renewal %d, the claim expected %d and %d"
              .formatted(
                  g.service(), g.epoch(), g.renewal(), c.expectedEpoch(), c.expectedRenewal()));
    }
    SiteId site = c.origin().site();
    boolean served = g.servedBy().equals(Optional.of(site));
    OperatorSettings s = g.settings();
    if (g.paused().isPresent() && !served) {
      return refused(pausedBy(g));
    }
    // Nobody claims a service that is only observed, and only its last site one that it lets go.
    if (s.is(Mode.OBSERVED) || (s.is(Mode.RELEASING) && !served)) {
      return refused(g.service() + " is " + g.settings().management().orElseThrow().text());
    }
    if (superseded(c.origin())) {
      return refused("another instance of " + site + " acts");
    }
    Optional<SiteOrder> ordered = order(site).filter(o -> o.bars(site, g));
    if (ordered.isPresent()) {
      return refused(standsAside(site, ordered.get()));
    }
    // One that is not the target's, after a hand-over, overtakes a switchover.
    boolean asMeant = s.handedOver() && s.switchover().orElseThrow().target().equals(site);
    OperatorSettings next = asMeant ? s : s.over(false, site + " took the role over first");
    return accepted(vacant(g, next).nextEpoch().holder(site, c.origin().incarnation()).stated(0));
  }

  private Applied renew(LedgerCommand.Renew r) {
    List<LeaseEntry> next = new ArrayList<>();
    for (LedgerCommand.Held h : r.held()) {
      LeaseEntry g = entry(h.service());
      if (g.heldBy(r.origin(), h.epoch())) {
        next.add(g.change().renewed().build());
      }
    }
    return next.isEmpty()
        ? refused(r.origin().site() + " holds none of the services it renews")
        : accepted(next);
  }

  private Applied asHolder(
      LedgerCommand.OfService by, long epoch, Function<LeaseEntry, LeaseEntry.Change> change) {
    LeaseEntry g = entry(by.service());
    String holder = g.holder().map(Object::toString).orElse("none");
    return g.heldBy(by.origin(), epoch)
        ? accepted(change.apply(g))
        : refused(
            "%s does not hold %s in epoch %d (holder %s, epoch %d)"
                .formatted(by.origin().site(), g.service(), epoch, holder, g.epoch()));
  }

  private Applied accepted(OperatorSettings next, LeaseEntry of) {
    return accepted(of.change().settings(next));
  }

  private Applied accepted(LeaseEntry.Change changed) {
    return accepted(List.of(changed.build()));
  }

  private Applied accepted(List<LeaseEntry> changed) {
    return new Applied(
        with(changed),
        new LedgerOutcome.Accepted(changed.stream().map(LeaseEntry::service).toList()));
  }

  /** With these entries in place of those it has. */
  public LedgerState with(List<LeaseEntry> changed) {
    if (changed.isEmpty()) {
      return this;
    }
    Map<ServiceName, LeaseEntry> next = new TreeMap<>(entries);
    changed.forEach(g -> next.put(g.service(), g));
    return new LedgerState(next, sites, acting);
  }

  private Applied refused(String reason) {
    return new Applied(this, new LedgerOutcome.Refused(reason));
  }

  /**
   * Why a service may not change between managed and observed; empty when it may.
   *
   * <pre>
   * now           ordered     refused when
   * ------------  ----------  ---------------------------------------------------------------
   * none MANAGED  OBSERVED    it has, or had, an ACTIVE: its servers have to be released first
   * OBSERVED      OBSERVED    the same site takes writes as before
   * none MANAGED  RELEASING   nobody is, or was, ACTIVE; the role is changing hands
   * none OBSERVED MANAGED
   * RELEASING     any         always: its servers may be disarmed already. It ends with LetGo
   * </pre>
   */
  private static String obstacle(LeaseEntry g, Management next) {
    Optional<Management> now = g.settings().management();
    boolean served = g.holder().isPresent() || g.servedBy().isPresent();
    if (g.settings().is(Mode.RELEASING)) {
      return g.service() + " is " + now.orElseThrow().text();
    }
    if (g.settings().is(next.mode()) && now.orElseThrow().primary().equals(next.primary())) {
      return g.service() + " is " + now.orElseThrow().text() + " already";
    }
    return switch (next.mode()) {
      case OBSERVED ->
          served ? g.service() + " has an ACTIVE server: release it first (mpp release)" : "";
      case RELEASING ->
          !served
              ? g.service() + " has no ACTIVE server that could be released"
              : g.changesHands() ? g.service() + " is changing hands: wait for its end" : "";
      case MANAGED -> "";
    };
  }
}
