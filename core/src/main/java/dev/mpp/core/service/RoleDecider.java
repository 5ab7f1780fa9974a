package dev.mpp.core.service;

import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.Ranking;
import dev.mpp.core.event.Ranking.Candidate;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.Decision.Ask;
import dev.mpp.core.service.Decision.Turn;
import dev.mpp.core.service.Decision.Words;
import dev.mpp.core.service.ServiceView.Server;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a service does in its role: one method for each, and each way out of it has its sentence.
 *
 * <pre>
 * role           asks the ledger
 * -------------  ---------------------------------------------------------------------------------
 * Standby        for the role, when it is free and this site's turn
 * Claiming       the same again, until it is answered
 * Choosing       to let another site have the role, when no server here can take it
 * Promoting      nothing
 * Active         to know that the server takes writes
 * SwitchingOver  to let another site have the role, when this one cannot go on
 * SteppingDown   the same, as soon as nothing here can be writable; or as Standby, without a lease
 * LettingGo      nothing
 * </pre>
 *
 * <p>Deciding changes nothing: what is asked for is proposed, and remembered, by {@link #pursue}.
 * Fences and the permission to write belong to no role: they have to hold in each of them.
 *
 * <p>Sites that could claim a free role are ranked by how far their data has advanced, then the
 * preferred site, then priority, then name; the best claims at once, the k-th waits k staggers. A
 * wrong view costs time, never safety: the ledger grants one claim.
 */
public final class RoleDecider {
  private static final long READY_WITHIN = 2_000_000_000L;

  /** A server that answers polls does so in milliseconds; a takeover waits no longer for it. */
  private static final long POSITIONS_WITHIN = 500_000_000L;

  /** Longer than the start of a replication may take. */
  private static final long BUSY_AT_MOST = 4_000_000_000L;

  private static final long START_GRACE = 3_000_000_000L;

  /** A role that was handed over to another site is left to it that long. */
  private static final long MEANT_FOR_ANOTHER = 1_500_000_000L;

  private final ServiceController state;
  private final EligibilityRule eligibility;
  private Decision last;

  /** The epoch whose release the journal has. */
  private long released;

  RoleDecider(ServiceController state) {
    this.state = state;
    this.eligibility = state.eligibility;
    this.last =
        new Decision(
            state.view(LeaseClock.NEVER),
            v -> "has just begun",
            Decision.NOTHING,
            Optional.empty());
  }

  /** What was decided last. */
  Decision last() {
    return last;
  }

  /**
   * Has the role decide until it is stable: what was asked for may already change it.
   *
   * @param mayRelease whether a role that was found may be given up again
   */
  void pursue(boolean mayRelease, StepContext turn) {
    while (true) {
      ServiceView v = state.view(turn.now());
      if (v.claims().asked() && !v.free()) {
        state.claims = v.claims().over();
        v = state.view(turn.now());
      }
      last = decide(v, turn);
      state.claims = state.claims.weighing(last.claim().since());
      Ask ask = last.ask().orElse(null);
      if (ask == null || (ask instanceof Ask.Release && !mayRelease)) {
        return;
      }
      ask(ask, v, turn);
    }
  }

  private void ask(Ask ask, ServiceView v, StepContext turn) {
    ServiceName service = state.service.name();
    String self = state.config.self().name();
    LeaseEntry g = v.lease().entry();
    switch (ask) {
      case Ask.Claim c -> {
        state.claims = state.claims.asked(turn.now());
        turn.propose(o -> new LedgerCommand.Claim(o, service, g.epoch(), g.renewal()));
        if (!v.claims().asked()) {
          state.journal(turn, "claim", self, "", c.why());
        }
      }
      case Ask.Confirm c -> {
        state.tenure = state.tenure.confirming(turn.now());
        turn.propose(o -> new LedgerCommand.ConfirmActive(o, service, g.epoch(), v.writer()));
      }
      case Ask.Release r -> {
        state.tenure = state.tenure.releasing(g.epoch(), r.why(), turn.now());
        if (released != g.epoch()) {
          released = g.epoch();
          state.journal(turn, "release", self, "", r.why());
        }
        turn.propose(o -> new LedgerCommand.Release(o, service, g.epoch()));
      }
    }
  }

  /**
   * What followed from the decision may have changed the role again; what that one asks for has
   * time until the next event.
   */
  void settle(StepContext turn) {
    ServiceView v = state.view(turn.now());
    if (!last.view().equals(v)) {
      last = decide(v, turn);
    }
  }

  private Decision decide(ServiceView view, StepContext turn) {
    long now = turn.now();
    return switch (Role.of(view)) {
      case Role.Standby _ -> without(view, false, turn);
      case Role.Claiming _ -> without(view, false, turn);
      case Role.Choosing _ -> {
        Words does = v -> "holds epoch " + epoch(v) + " and looks which server takes it";
        yield new Decision(view, does, v -> ": " + own(v, now), release(view, now));
      }
      case Role.Promoting r -> {
        String next = r.opening().node() + " " + r.opening().step();
        Words why =
            v ->
                v.open()
                    .map(s -> ", once " + s.node() + " takes no writes: it cannot be fenced")
                    .orElse(".");
        Words does = v -> "holds epoch %d and promotes %s".formatted(epoch(v), next);
        yield new Decision(view, does, why, Optional.empty());
      }
      case Role.Active r -> {
        Words does = v -> "is ACTIVE in epoch " + epoch(v) + " with " + r.node();
        boolean confirms =
            (!view.lease().entry().serving() || view.lease().entry().writer().isEmpty())
                && now >= view.tenure().nextConfirm()
                && view.adoptable().isEmpty(); // the other nodes of a cluster first
        Optional<Ask> ask = confirms ? Optional.of(new Ask.Confirm()) : Optional.empty();
        yield new Decision(view, does, RoleDecider::complete, ask);
      }
      case Role.SwitchingOver r -> {
        Words does = v -> "hands epoch %d over (%s)".formatted(epoch(v), r.phase());
        yield new Decision(view, does, Decision.NOTHING, release(view, now));
      }
      case Role.SteppingDown _ ->
          view.lease().holds()
              ? new Decision(view, RoleDecider::stops, Decision.NOTHING, release(view, now))
              : without(view, true, turn);
      case Role.LettingGo _ -> {
        Words does = v -> "lets the servers of " + v.service().name() + " go, as they are";
        yield new Decision(view, does, Decision.NOTHING, Optional.empty());
      }
    };
  }

  // ---- with the lease -----------------------------------------------------------------------

  /** Who could take over without loss, and what the last takeover may have lost. */
  private static String complete(ServiceView v) {
    LeaseEntry g = v.lease().entry();
    String others =
        g.inSync().size() > 1
            ? "; in sync: " + g.inSync()
            : "; no other site has every acknowledged write";
    return others
        + v.atRisk()
            .map(lost -> "; at risk since its promotion: " + lost + " (mpp journal)")
            .orElse("");
  }

  private static String stops(ServiceView v) {
    for (Server s : v.servers()) {
      if (s.fencing()) {
        return "fences " + s.node() + ": " + s.reason() + resists(s);
      }
    }
    if (v.lease().lapsed()) {
      return "lost epoch " + epoch(v) + ": its lease has ended without a renewal";
    }
    if (v.releasing()) {
      String why = v.tenure().why();
      return "gives epoch " + epoch(v) + " up" + (why.isEmpty() ? "" : ": " + why);
    }
    String stopped = v.pool().permissionReason();
    return "stands down in epoch "
        + epoch(v)
        + ": "
        + (stopped.isEmpty() ? "its lease is about to end without a renewal" : stopped);
  }

  /** Why the fence does not end by itself. */
  private static String resists(Server s) {
    return s.open()
        ? "; that fails (" + s.lastFailure() + "), and it takes writes"
        : s.unsure() ? "; it does not answer, and its dead-man was off" : "";
  }

  /**
   * The role is given up as soon as no server here can be writable and none can become ACTIVE.
   * Under a pause too: nobody but this site can claim it then, and its next process at once.
   */
  private Optional<Ask> release(ServiceView v, long now) {
    boolean due =
        now >= v.tenure().nextRelease()
            && v.noWriterPossible()
            && (v.releasing() || cannotServe(v, now));
    return due ? Optional.of(new Ask.Release(whyReleased(v, now))) : Optional.empty();
  }

  private String whyReleased(ServiceView v, long now) {
    ServiceView.Failure failure = v.failure();
    if (v.verdict().ok() && failure.pauses(now) && !failure.error().isEmpty()) {
      return failure.error();
    }
    Eligibility own = eligibility.judge(v, now);
    boolean nobody = v.verdict().ok() && v.candidate().isEmpty();
    return own.ok() || nobody ? NodeGuards.text(v) : own.reason();
  }

  private boolean cannotServe(ServiceView v, long now) {
    if (!v.verdict().ok() || v.failure().pauses(now)) {
      return true;
    }
    if (v.goesOn().isPresent()) {
      return false;
    }
    long from = v.tenure().pollsFrom();
    boolean anybody =
        v.pool().nodes().stream()
            .anyMatch(n -> n.candidate() || (n.override().pins() && !n.state().failed()));
    return !anybody
        || (!v.switchover().fences() // it fenced the server: that it is not ready is meant
            && from != LeaseClock.NEVER
            && now - from > READY_WITHIN
            && !ready(v, now)
            && candidates(v)
                .noneMatch(s -> s.changing() && now - s.changingSince() < BUSY_AT_MOST));
  }

  private static Stream<Server> candidates(ServiceView v) {
    return v.pool().nodes().stream()
        .filter(PoolState.Node::candidate)
        .map(n -> v.server(n.address()));
  }

  /** Whether a server may be opened now, by polls that are younger than the grant. */
  public boolean ready(ServiceView v, long now) {
    long from = v.tenure().pollsFrom();
    return from != LeaseClock.NEVER
        && v.goesOn().isEmpty()
        && v.candidate().filter(s -> s.factsAt() > from).isPresent()
        && (now - from > POSITIONS_WITHIN
            || !v.service().managed()
            || v.cluster()
            // Every candidate has said since then what it has; the most advanced one is opened.
            || candidates(v).allMatch(s -> s.factsAt() > from))
        && eligibility.judge(v, now).ok();
  }

  /** Why this site, which has the role, could not take it now. */
  public String unready(ServiceView v, long now) {
    return eligibility.judge(v, now).reason();
  }

  // ---- without ------------------------------------------------------------------------------

  /**
   * @param stops its servers are fenced still, or its lease has ended and may be renewed after all
   */
  private Decision without(ServiceView view, boolean stops, StepContext turn) {
    Turn own = judge(view, turn);
    long now = turn.now();
    Optional<Ask> ask =
        own.due() && now >= view.claims().next()
            ? Optional.of(new Ask.Claim(own.reason()))
            : Optional.empty();
    return stops
        ? new Decision(
            view,
            RoleDecider::stops,
            v -> v.fencing() || !v.lease().lapsed() ? "" : "; " + standsBy(v, own, now),
            ask,
            own)
        : new Decision(view, Decision.NOTHING, v -> standsBy(v, own, now), ask, own);
  }

  private Turn judge(ServiceView v, StepContext turn) {
    if (!v.free() || v.claimBlocker().isPresent()) {
      return Turn.NONE;
    }
    Eligibility own = eligibility.toClaim(v, turn.now());
    if (!own.ok()) {
      return Turn.NONE;
    }
    // The process before this one had the lease, and there is no other site.
    return v.found().isPresent()
        ? new Turn(true, LeaseClock.NEVER, own.reason(), Optional.empty())
        : ownTurn(v, own, turn);
  }

  private String standsBy(ServiceView v, Turn claim, long now) {
    LeaseEntry g = v.lease().entry();
    Optional<String> withheld = v.claimBlocker();
    if (withheld.isPresent()) {
      return "%s held epoch %d as far as is known here; %s does not take over: %s"
          .formatted(
              g.holder().map(SiteId::name).orElse("nobody"), g.epoch(), v.self(), withheld.get());
    }
    String own = v.self() + " " + own(v, now);
    return g.holder().isPresent() && !v.lease().claimable()
        ? g.holder().get() + " holds epoch " + g.epoch() + "; " + own
        : "nobody holds the lease (epoch " + g.epoch() + "); " + own + waits(v, claim);
  }

  /** Why it claims, or does not yet; a server that was left open goes on without a turn. */
  private static String waits(ServiceView v, Turn claim) {
    return claim.reason().isEmpty() || v.found().isPresent() ? "" : "; " + claim.reason();
  }

  private String own(ServiceView v, long now) {
    Eligibility e = eligibility.toClaim(v, now);
    return e.ok() ? e.reason() : "not eligible: " + e.reason();
  }

  private static long epoch(ServiceView v) {
    return v.lease().entry().epoch();
  }

  // ---- whose turn it is -----------------------------------------------------------------------

  /**
   * @param own of this site, which is eligible
   */
  private Turn ownTurn(ServiceView v, Eligibility own, StepContext turn) {
    LeaseEntry entry = v.lease().entry();
    long since = v.claims().since();
    Optional<SiteId> meant =
        entry
            .switchover()
            .filter(m -> entry.holder().isEmpty() && m.position().isPresent())
            .map(SwitchoverEntry::target);
    if (meant.equals(Optional.of(state.config.self()))) {
      return new Turn(true, since, "the role was handed over to this site", Optional.empty());
    }
    if (meant.isPresent() && turn.now() - v.lease().claimableSince() < MEANT_FOR_ANOTHER) {
      String reason = "the role was handed over to " + meant.get();
      return waits(since, reason, Guard.Kind.MOVING, reason, "wait: a switchover is under way");
    }
    if (!everyPeerHeard(turn) && turn.now() - v.lease().learntAt() < START_GRACE) {
      return waits(
          since,
          "waiting for the other sites' views after the start",
          Guard.Kind.VIEWS,
          "it has just started and waits for the other sites' views, 3 s at most",
          "wait");
    }
    boolean starting = turn.now() - v.lease().learntAt() < 10 * START_GRACE;
    return ranked(since == LeaseClock.NEVER ? turn.now() : since, entry, own, starting, turn);
  }

  private static Turn waits(long since, String reason, Guard.Kind kind, String what, String how) {
    return new Turn(false, since, reason, Optional.of(new Guard(kind, what, how)));
  }

  private Turn ranked(
      long since, LeaseEntry entry, Eligibility own, boolean starting, StepContext turn) {
    // The first epoch of all decides nothing but where the service starts: no hurry, and a better
    // site that is still starting gets its time.
    boolean first = entry.epoch() == 0;
    List<Candidate> eligible = new ArrayList<>();
    eligible.add(candidate(state.config.self(), own.advance(), entry));
    for (SiteId peer : state.service.pools().keySet()) {
      if (!peer.equals(state.config.self())) {
        state
            .shown(peer, turn)
            .filter(p -> p.eligible() || (first && starting))
            .map(p -> p.eligible() ? p.advance() : own.advance()) // it does not say yet
            .ifPresent(advance -> eligible.add(candidate(peer, advance, entry)));
      }
    }
    List<SiteId> ranked = Ranking.order(eligible);
    int rank = ranked.indexOf(state.config.self());
    if (rank == 0) {
      String reason = "best of " + ranked.size() + " eligible sites";
      return new Turn(true, since, reason, Optional.empty());
    }
    String reason =
        ranked.getFirst() + " is ahead; claiming in its place after " + rank + " staggers";
    long stagger = state.config.timing().stagger() * (first ? 10 : 1);
    Guard waits = new Guard(Guard.Kind.RANK, reason, "wait: whoever claims first gets the role");
    return new Turn(turn.now() - since >= rank * stagger, since, reason, Optional.of(waits));
  }

  private boolean everyPeerHeard(StepContext turn) {
    return state.service.pools().keySet().stream()
        .allMatch(s -> s.equals(state.config.self()) || turn.fresh(s).isPresent());
  }

  private Candidate candidate(SiteId site, long advance, LeaseEntry entry) {
    boolean preferred = entry.settings().preferred().equals(Optional.of(site));
    return new Candidate(site, advance, preferred, state.config.priority(site));
  }
}
