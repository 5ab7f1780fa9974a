package dev.mpp.core.service;

import static dev.mpp.core.service.Decision.NOTHING;

import dev.mpp.core.event.Eligibility;
import dev.mpp.core.event.Ranking;
import dev.mpp.core.event.Ranking.Candidate;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.Guard;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.Decision.Ask;
import dev.mpp.core.service.Decision.Turn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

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
 * <p>Sites that could claim a free role are ranked by how far their data has advanced, then whether
 * clients can reach them, then the preferred site, then priority, then name; the best claims at
 * once, the k-th waits k staggers. A wrong view costs time, never safety: the ledger grants one
 * claim.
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

  /** Between two proposals of the same. */
  private static final long RETRY = 700_000_000L;

  private final ServiceController state;
  private Decision last =
      new Decision(new Role.Standby(), () -> "has just begun", NOTHING, Optional.empty());

  /** This site has asked for the role since it had it last, and may still get it. */
  private boolean claims;

  /** When it began to weigh whether it is its turn; NEVER while it does not. */
  private long weighsSince = LeaseClock.NEVER;

  /**
   * A server is opened by polls that are younger than that: what made this site eligible may have
   * changed since it proposed its claim, or gave its server up for a switchover.
   */
  private long pollsFrom = LeaseClock.NEVER;

  /** The epoch that is being given up, which is final, and why. */
  private long released = -1;

  private String releasedFor = "";

  /** The epoch whose release the journal has. */
  private long told;

  private long nextClaim = LeaseClock.NEVER;
  private long nextConfirm = LeaseClock.NEVER;
  private long nextRelease = LeaseClock.NEVER;

  RoleDecider(ServiceController state) {
    this.state = state;
  }

  /** What was decided last. */
  Decision last() {
    return last;
  }

  boolean claims() {
    return claims;
  }

  /** Whether time alone may let it claim a free role in a moment. */
  boolean hopes(long now) {
    return last.claim() != Turn.NONE
        || state.openings.pauses(now)
        || (state.hadActive() && state.peer.claimBlocker().isPresent());
  }

  boolean releases() {
    return released == state.lease.tenure();
  }

  /** No server is opened by what was polled until now. */
  void looksAgain(long now) {
    pollsFrom = now;
  }

  /**
   * The epoch is given up as soon as nothing here can be writable.
   *
   * @param notBefore until then another process may act on a lease that it had
   */
  void givesUp(String why, long notBefore) {
    released = state.lease.tenure();
    releasedFor = why;
    nextRelease = notBefore;
  }

  /** Whether this site could ask for the role, if only the lease counts. */
  private boolean free(long now) {
    return !state.lease.holds(now)
        && (state.lease.claimable(now) || state.leftOpen.found().isPresent());
  }

  /**
   * Has the role decide until it is stable: what was asked for may already change it.
   *
   * @param mayRelease whether a role that was found may be given up again
   */
  void pursue(boolean mayRelease, StepContext turn) {
    if (pollsFrom == LeaseClock.NEVER && state.lease.holds(turn.now())) {
      looksAgain(turn.now()); // of the process before this one, and too late to go on as that did
    }
    while (true) {
      claims &= free(turn.now());
      settle(turn);
      weighsSince = last.claim().since();
      Ask ask = last.ask().orElse(null);
      if (ask == null || (ask instanceof Ask.Release && !mayRelease)) {
        return;
      }
      ask(ask, turn);
    }
  }

  private void ask(Ask ask, StepContext turn) {
    ServiceName service = state.name();
    LeaseEntry g = state.entry();
    switch (ask) {
      case Ask.Claim c -> {
        nextClaim = turn.now() + RETRY;
        turn.propose(o -> new LedgerCommand.Claim(o, service, g.epoch(), g.renewal()));
        if (!claims) {
          claims = true;
          state.journal(turn, "claim", state.self(), "", c.why());
        }
      }
      case Ask.Confirm c -> {
        nextConfirm = turn.now() + RETRY;
        Optional<NodeAddress> writer = Optional.of(c.writer());
        turn.propose(o -> new LedgerCommand.ConfirmActive(o, service, g.epoch(), writer));
      }
      case Ask.Release r -> {
        givesUp(releases() ? releasedFor : r.why(), turn.now() + RETRY);
        if (told != g.epoch()) {
          told = g.epoch();
          state.journal(turn, "release", state.self(), "", r.why());
        }
        if (!state.fences.hookRunsElsewhere()) { // it opens nothing meanwhile, so none follows
          turn.propose(o -> new LedgerCommand.Release(o, service, g.epoch()));
        }
      }
    }
  }

  /**
   * What followed from the decision may have changed the role again; what that one asks for has
   * time until the next event.
   */
  void settle(StepContext turn) {
    last = decide(Role.of(state, turn.now()), turn);
  }

  private Decision decide(Role role, StepContext turn) {
    long now = turn.now();
    return switch (role) {
      case Role.Standby _, Role.Claiming _ -> without(role, turn);
      case Role.Choosing _ -> {
        Supplier<String> does = () -> "holds epoch " + epoch() + " and looks which server takes it";
        yield new Decision(role, does, () -> ": " + own(now), release(now));
      }
      case Role.Promoting r -> {
        NodeTrack open = state.fences.open();
        String why =
            open == null ? "." : ", once " + open.address + " takes no writes: it cannot be fenced";
        Supplier<String> does =
            () -> "holds epoch " + epoch() + " and promotes " + r.node() + " " + r.step();
        yield new Decision(role, does, () -> why, Optional.empty());
      }
      case Role.Active r -> {
        Supplier<String> does = () -> "is ACTIVE in epoch " + epoch() + " with " + r.node();
        boolean confirms =
            (!state.entry().serving() || state.entry().writer().isEmpty())
                && now >= nextConfirm
                && state.candidates.adoptable().isEmpty(); // the other nodes of a cluster first
        Optional<Ask> ask = confirms ? Optional.of(new Ask.Confirm(r.node())) : Optional.empty();
        yield new Decision(role, does, this::complete, ask);
      }
      case Role.SwitchingOver r -> {
        Supplier<String> does = () -> "hands epoch %d over (%s)".formatted(epoch(), r.phase());
        yield new Decision(role, does, NOTHING, release(now));
      }
      case Role.SteppingDown _ ->
          state.lease.holds(now)
              ? new Decision(role, () -> stops(now), NOTHING, release(now))
              : without(role, turn);
      case Role.LettingGo _ -> {
        Supplier<String> does = () -> "lets the servers of " + state.name() + " go, as they are";
        yield new Decision(role, does, NOTHING, Optional.empty());
      }
    };
  }

  // ---- with the lease -----------------------------------------------------------------------

  /** Who could take over without loss, and what the last takeover may have lost. */
  private String complete() {
    Set<SiteId> inSync = state.entry().inSync();
    String lost = state.losses.atRisk;
    return (inSync.size() > 1
            ? "; in sync: " + inSync
            : state.service.pools().size() == 1 && state.entry().relayLog().known()
                ? "; in sync: " + state.entry().relayLog().server()
                : "; no other site has every acknowledged write")
        + (lost.isEmpty() ? "" : "; at risk since its promotion: " + lost + " (mpp journal)");
  }

  private String stops(long now) {
    for (NodeTrack t : state.tracks()) {
      if (t.fence.isPending()) {
        return "fences " + t.address + ": " + t.fence.reason() + resists(t, now);
      }
    }
    if (state.lease.lapsed(now)) {
      return "lost epoch " + epoch() + ": its lease has ended without a renewal";
    }
    if (releases()) {
      return "gives epoch " + epoch() + " up" + (releasedFor.isEmpty() ? "" : ": " + releasedFor);
    }
    String stopped = state.pool().permissionReason();
    String why = stopped.isEmpty() ? "its lease is about to end without a renewal" : stopped;
    return "stands down in epoch " + epoch() + ": " + why;
  }

  /** Why the fence does not end by itself. */
  private String resists(NodeTrack t, long now) {
    return t.staysOpen()
        ? "; that fails (" + t.fence.lastFailure() + "), and it takes writes"
        : t.unsure(now) && state.pending(t.address, PoolState.Pending.FENCING)
            ? "; it does not answer, and its dead-man was not seen to work"
            : "";
  }

  /**
   * The role is given up as soon as no server here can be writable and none can become ACTIVE.
   * Under a pause too: nobody but this site can claim it then, and its next process at once.
   */
  private Optional<Ask> release(long now) {
    boolean due =
        now >= nextRelease
            && state.fences.noWriterPossible(now)
            && !state.sync.listIsUntrue()
            && !state.openings.owesList(now)
            && (releases() || cannotServe(now));
    return due ? Optional.of(new Ask.Release(whyReleased(now))) : Optional.empty();
  }

  private String whyReleased(long now) {
    if (state.verdict.ok() && state.openings.pauses(now) && !state.openings.failure().isEmpty()) {
      return state.openings.failure();
    }
    Eligibility own = state.eligibility.judge(now);
    boolean nobody = state.verdict.ok() && state.candidates.next() == null;
    return own.ok() || nobody ? NodeGuards.text(state) : own.reason();
  }

  private boolean cannotServe(long now) {
    if (!state.verdict.ok() || state.openings.pauses(now)) {
      return true;
    }
    if (state.candidates.goesOn().isPresent()) {
      return false;
    }
    boolean anybody =
        state.pool().nodes().stream()
            .anyMatch(n -> n.candidate() || (n.override().pins() && !n.state().failed()));
    return !anybody
        || (!state.switchover.fences() // it fenced the server: that it is not ready is meant
            && pollsFrom != LeaseClock.NEVER
            && now - pollsFrom > READY_WITHIN
            && !ready(now)
            && state.candidates.all().stream()
                .noneMatch(t -> t.changing() && now - t.followCommandAt < BUSY_AT_MOST));
  }

  /** Whether a server may be opened now, by polls that are younger than the grant. */
  boolean ready(long now) {
    NodeTrack next = state.candidates.next();
    return pollsFrom != LeaseClock.NEVER
        && state.candidates.goesOn().isEmpty()
        && next != null
        && polledSince(next)
        && (now - pollsFrom > POSITIONS_WITHIN
            || !state.managed()
            // Every candidate has said since then what it has; the most advanced one is opened.
            || state.candidates.all().stream().allMatch(this::polledSince))
        && state.eligibility.judge(now).ok();
  }

  /** A poll that was only handled since then may have waited for the loop. */
  private boolean polledSince(NodeTrack t) {
    return t.factsAt > pollsFrom && t.readAfter(pollsFrom);
  }

  // ---- without ------------------------------------------------------------------------------

  /** Stepping down, its servers are fenced still, or its lease may be renewed after all. */
  private Decision without(Role role, StepContext turn) {
    Turn own = judge(turn);
    long now = turn.now();
    Optional<Ask> ask =
        own.due() && now >= nextClaim ? Optional.of(new Ask.Claim(own.reason())) : Optional.empty();
    if (role instanceof Role.SteppingDown) {
      boolean lapsed = !state.fences.any() && state.lease.lapsed(now);
      Supplier<String> why = lapsed ? () -> "; " + standsBy(own, now) : NOTHING;
      return new Decision(role, () -> stops(now), why, ask, own);
    }
    return new Decision(role, NOTHING, () -> standsBy(own, now), ask, own);
  }

  private Turn judge(StepContext turn) {
    if (!free(turn.now()) || state.peer.claimBlocker().isPresent()) {
      return Turn.NONE;
    }
    Eligibility own = state.eligibility.toClaim(turn.now());
    if (!own.ok()) {
      return Turn.NONE;
    }
    // The process before this one had the lease, and there is no other site.
    boolean found = state.leftOpen.found().isPresent();
    return found ? Turn.now(LeaseClock.NEVER, own.reason()) : ownTurn(own, turn);
  }

  private String standsBy(Turn claim, long now) {
    LeaseEntry g = state.entry();
    Optional<String> withheld = state.peer.claimBlocker();
    if (withheld.isPresent()) {
      String holder = g.holder().map(SiteId::name).orElse("nobody");
      return "%s held epoch %d as far as is known here; %s does not take over: %s"
          .formatted(holder, g.epoch(), state.self(), withheld.get());
    }
    String own = state.self() + " " + own(now);
    // Why it claims, or does not yet; a server that was left open goes on without a turn.
    boolean turns = !claim.reason().isEmpty() && state.leftOpen.found().isEmpty();
    return g.holder().isPresent() && !state.lease.claimable(now)
        ? g.holder().get() + " holds epoch " + g.epoch() + "; " + own
        : "nobody holds the lease (epoch "
            + g.epoch()
            + "); "
            + own
            + (turns ? "; " + claim.reason() : "");
  }

  private String own(long now) {
    Eligibility e = state.ready(now);
    return e.ok() ? e.reason() : "not eligible: " + e.reason();
  }

  private long epoch() {
    return state.entry().epoch();
  }

  // ---- whose turn it is -----------------------------------------------------------------------

  /**
   * @param own of this site, which is eligible
   */
  private Turn ownTurn(Eligibility own, StepContext turn) {
    LeaseEntry entry = state.entry();
    long since = weighsSince;
    Optional<SiteId> meant =
        entry
            .switchover()
            .filter(m -> entry.holder().isEmpty() && m.position().isPresent())
            .map(SwitchoverEntry::target);
    if (meant.equals(Optional.of(state.self()))) {
      return Turn.now(since, "the role was handed over to this site");
    }
    if (meant.isPresent() && turn.now() - state.lease.claimableSince() < MEANT_FOR_ANOTHER) {
      String reason = "the role was handed over to " + meant.get();
      return waits(since, reason, Guard.Kind.MOVING, reason, "wait: a switchover is under way");
    }
    if (state.others().anyMatch(s -> turn.fresh(s).isEmpty())
        && turn.now() - state.lease.learntAt() < START_GRACE) {
      return waits(
          since,
          "waiting for the other sites' views after the start",
          Guard.Kind.VIEWS,
          "it has just started and waits for the other sites' views, 3 s at most",
          "wait");
    }
    boolean starting = turn.now() - state.lease.learntAt() < 10 * START_GRACE;
    return ranked(LeaseClock.since(true, since, turn.now()), entry, own, starting, turn);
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
    eligible.add(candidate(state.self(), own.advance(), !state.isolation.affectsClients(), entry));
    for (SiteId peer : state.others().toList()) {
      state
          .shown(peer, turn)
          .filter(p -> p.ranks() || (first && starting))
          .ifPresent(
              p -> {
                long advance = p.ranks() ? p.advance() : own.advance(); // it does not say yet
                eligible.add(candidate(peer, advance, p.reachProblem().isEmpty(), entry));
              });
    }
    List<SiteId> ranked = Ranking.order(eligible);
    int rank = ranked.indexOf(state.self());
    if (rank == 0) {
      return Turn.now(since, "best of " + ranked.size() + " eligible sites");
    }
    String reason =
        ranked.getFirst() + " is ahead; claiming in its place after " + rank + " staggers";
    long stagger = state.config.timing().stagger() * (first ? 10 : 1);
    Guard waits = new Guard(Guard.Kind.RANK, reason, "wait: whoever claims first gets the role");
    return new Turn(turn.now() - since >= rank * stagger, since, reason, Optional.of(waits));
  }

  private Candidate candidate(SiteId site, long advance, boolean reachable, LeaseEntry entry) {
    boolean preferred = entry.settings().preferred().equals(Optional.of(site));
    return new Candidate(site, advance, reachable, preferred, state.config.priority(site));
  }
}
