package dev.mpp.core.site;

import dev.mpp.core.event.PeerTrack;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.Journal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.Signed;
import dev.mpp.core.event.SiteOrders;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.Management;
import dev.mpp.core.lease.Management.Mode;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.observe.ObservedService;
import dev.mpp.core.service.ServiceController;
import dev.mpp.core.switchover.SwitchoverGate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Operators' orders that become entries of the ledger. Any member may propose them, a witness too;
 * the answer says what was proposed, the ledger's entry when it is in force.
 */
final class LedgerOrders {
  private static final String NOT_LEARNT = "this node has not caught up with the ledger yet";

  private final SiteServices services;

  LedgerOrders(SiteServices services) {
    this.services = services;
  }

  void order(SiteEvent.LedgerOrder order, StepContext turn) {
    switch (order) {
      case SiteEvent.OperatorPause e ->
          judge(e, e.service(), e.on() ? "pause" : "resume", l -> pause(e, l, turn), turn);
      case SiteEvent.OperatorSwitchover e ->
          judge(e, e.service(), "switchover to " + e.target(), l -> switchover(e, l, turn), turn);
      case SiteEvent.OperatorCancelSwitchover e ->
          judge(e, e.service(), "end switchover", l -> cancelSwitchover(e, l, turn), turn);
      case SiteEvent.OperatorPrefer e ->
          judge(e, e.service(), "prefer", l -> prefer(e, l, turn), turn);
      case SiteEvent.OperatorSite e -> {
        String what = e.mode().map(m -> m.name().toLowerCase(Locale.ROOT)).orElse("return");
        answer(e, e.site(), what, site(e, turn), turn);
      }
    }
  }

  private void judge(
      Signed order,
      ServiceName name,
      String what,
      Function<LeaseClock, Answer> judge,
      StepContext turn) {
    LeaseClock lease = services.leases.get(name);
    Answer answer = lease == null ? Answer.refused("no service " + name) : judge.apply(lease);
    if (lease != null) {
      turn.add(journal(order, lease.entry(), what, answer.line()));
    }
    turn.add(new SiteCommand.Answered(answer));
  }

  /** Of an order about a whole site. */
  static void answer(Signed order, SiteId site, String what, Answer answer, StepContext turn) {
    turn.add(journal(order, "", 0, site.name(), what, answer.line()));
    turn.add(new SiteCommand.Answered(answer));
  }

  private static Journal journal(Signed order, LeaseEntry of, String what, String came) {
    return journal(order, of.service().name(), of.epoch(), of.service().name(), what, came);
  }

  /** What an operator ordered, why, and what came of it. */
  static Journal journal(
      Signed order, String service, long epoch, String subject, String what, String came) {
    String why = order.reason().isEmpty() ? "" : order.reason() + " — ";
    return new Journal(service, "operator", subject, "", what, epoch, why + came, order.by());
  }

  private static Answer pause(SiteEvent.OperatorPause e, LeaseClock lease, StepContext turn) {
    Optional<LeaseEntry.Paused> now = lease.entry().paused();
    if (e.on() && now.isPresent()) {
      return Answer.done(
          "%s is paused already, by %s: %s"
              .formatted(e.service(), now.get().by(), now.get().reason()));
    }
    // Resuming is proposed in any case: a pause may be on its way.
    turn.propose(
        origin -> new LedgerCommand.Pause(origin, e.service(), e.on(), e.by(), e.reason()));
    return e.on()
        ? Answer.begun("pausing " + e.service())
        : now.isPresent()
            ? Answer.begun("resuming " + e.service())
            : Answer.done(e.service() + " is not paused");
  }

  private Answer switchover(SiteEvent.OperatorSwitchover e, LeaseClock lease, StepContext turn) {
    LeaseEntry g = lease.entry();
    Optional<String> obstacle =
        lease.learnt()
            ? SwitchoverGate.obstacle(
                SwitchoverGate.judge(sight(g, turn), e.target(), e.ignoreSilent()))
            : Optional.of(NOT_LEARNT);
    if (obstacle.isPresent()) {
      return Answer.refused(obstacle.get());
    }
    SwitchoverEntry move =
        new SwitchoverEntry(e.id(), e.target(), e.budget(), e.by(), e.reason(), Optional.empty());
    turn.propose(origin -> new LedgerCommand.StartSwitchover(origin, e.service(), g.epoch(), move));
    return Answer.begun("moving " + e.service() + " to " + e.target());
  }

  private SwitchoverGate.Sight sight(LeaseEntry g, StepContext turn) {
    Map<SiteId, PoolView> pools = new HashMap<>();
    Set<SiteId> silent = new HashSet<>(services.peers.keySet());
    for (SiteId peer : services.peers.keySet()) {
      Optional<PeerTrack> fresh = turn.fresh(peer);
      fresh.ifPresent(p -> silent.remove(peer));
      fresh.flatMap(p -> p.pool(g.service())).ifPresent(p -> pools.put(peer, p));
    }
    ServiceController mine = services.services.get(g.service());
    if (mine != null) {
      pools.put(services.config.self(), mine.view(turn.now(), Map.of()));
    } else if (services.election != null) {
      var acting = services.election.known().flatMap(k -> k.view().pool(g.service()));
      acting.ifPresent(p -> pools.put(services.config.self(), p));
    }
    return new SwitchoverGate.Sight(g, pools, silent, services.siteOrders.all());
  }

  private static Answer cancelSwitchover(
      SiteEvent.OperatorCancelSwitchover e, LeaseClock lease, StepContext turn) {
    SwitchoverEntry move = lease.entry().switchover().orElse(null);
    if (move == null) {
      return Answer.refused("no switchover of " + e.service() + " is under way");
    }
    if (move.position().isPresent()) {
      return Answer.refused(
          "the role was handed over to %s already: it cannot be ended".formatted(move.target()));
    }
    String why = "%s: %s".formatted(e.by(), e.reason());
    turn.propose(origin -> new LedgerCommand.CancelSwitchover(origin, e.service(), move.id(), why));
    return Answer.begun("the switchover to %s ends, and the role stays".formatted(move.target()));
  }

  private boolean member(SiteId site) {
    return services.config.members().containsKey(site);
  }

  private Answer prefer(SiteEvent.OperatorPrefer e, LeaseClock lease, StepContext turn) {
    if (e.site().filter(s -> !member(s)).isPresent()) {
      return Answer.refused("no site " + e.site().get());
    }
    if (!lease.entry().settings().preferred().equals(e.site())) {
      turn.propose(
          origin -> new LedgerCommand.Prefer(origin, e.service(), e.site(), e.by(), e.reason()));
    }
    return Answer.done(e.service() + " prefers " + e.site().map(SiteId::name).orElse("no site"));
  }

  private Answer site(SiteEvent.OperatorSite e, StepContext turn) {
    Optional<SiteOrder> now = services.siteOrders.of(e.site());
    if (!member(e.site()) && e.mode().isPresent()) { // an order outlasts its site
      return Answer.refused("no site " + e.site());
    }
    if (now.map(SiteOrder::mode).equals(e.mode())) {
      return Answer.done(
          now.map(o -> SiteOrders.text(e.site(), o) + " already")
              .orElse(e.site() + " has no order"));
    }
    Optional<SiteOrder> order = e.mode().map(m -> new SiteOrder(m, e.by(), e.reason()));
    turn.propose(
        origin -> new LedgerCommand.OrderSite(origin, e.site(), order, e.by(), e.reason()));
    return Answer.begun(
        e.mode().isPresent()
            ? "%s takes no role until mpp site return %s".formatted(e.site(), e.site())
            : e.site() + " may take roles again");
  }

  // ---- managed or observed ---------------------------------------------------------------------

  /** The answer has everything that is in the way, so that all can be repaired in one go. */
  void manage(SiteEvent.OperatorManage e, StepContext turn) {
    LeaseClock lease = services.leases.get(e.service());
    if (lease == null) {
      turn.add(new SiteCommand.Answered(Answer.refused("no service " + e.service())));
      return;
    }
    LeaseEntry g = lease.entry();
    List<Answer> answers = manage(e, lease);
    if (!e.dryRun()) {
      boolean begins = answers.getFirst() instanceof Answer.Begun;
      boolean releasing = g.settings().is(Mode.RELEASING);
      if (begins && !releasing) {
        Mode mode =
            e.act() ? Mode.MANAGED : g.servedBy().isPresent() ? Mode.RELEASING : Mode.OBSERVED;
        Management next = new Management(mode, e.by(), e.reason());
        turn.propose(origin -> new LedgerCommand.Manage(origin, e.service(), next));
      } else if (begins && e.force()) {
        turn.propose(origin -> new LedgerCommand.LetGo(origin, e.service(), g.epoch(), true));
      } // otherwise it goes on by itself
      turn.add(journal(e, g, e.act() ? "observe end" : "release", Answer.lines(answers)));
    }
    turn.add(new SiteCommand.Answered(answers));
  }

  private List<Answer> manage(SiteEvent.OperatorManage e, LeaseClock lease) {
    ServiceName name = e.service();
    LeaseEntry g = lease.entry();
    boolean releasing = g.settings().is(Mode.RELEASING);
    boolean managed = !releasing && !services.observes(name);
    ObservedService seen = services.watched.get(name);
    Answer answer;
    if (!lease.learnt()) {
      answer = Answer.refused(NOT_LEARNT);
    } else if (e.act() ? managed : g.settings().is(Mode.OBSERVED)) {
      answer = Answer.done("%s is %s already".formatted(name, e.act() ? "managed" : "observed"));
    } else if (e.act() && releasing) {
      answer = Answer.refused(name + " is being released: wait for its end (mpp status)");
    } else if (e.act() && seen == null) {
      answer =
          services.passive.containsKey(name)
              ? services.nobodyDecides(name)
              : Answer.refused(
                  services.config.self() + " has no servers of it: ask a site that has (--node)");
    } else if (e.act() && seen != null && !seen.missing().isEmpty()) {
      return seen.missing().stream()
          .map(m -> Answer.refused(m.what() + " — " + m.remedy()))
          .toList();
    } else if (!e.act() && !releasing && g.changesHands()) {
      answer = Answer.refused(name + " is changing hands: wait for its end (mpp status)");
    } else if (!e.act() && !e.force() && !releasing && services.peerAway) {
      answer =
          Answer.refused(
              "the other site would not learn of it, and could open its server beside this one",
              "repair the way to it; if it is gone for good, add --force");
    } else if (e.dryRun()) {
      answer =
          Answer.begun(
              name + (e.act() ? " is managed" : " is released") + "; nothing is in the way");
    } else {
      answer = Answer.begun((e.act() ? "managing " : "releasing ") + name);
    }
    return List.of(answer);
  }
}
