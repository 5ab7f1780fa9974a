package dev.mpp.core.service;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteOrders;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LedgerBounds;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.lease.LedgerOutcome;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.lease.SwitchoverPhase;
import dev.mpp.core.model.Acknowledge;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.switchover.SwitchoverGate;
import dev.mpp.core.text.PlainText;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries out a planned switchover at the holder's site, from the ledger's order to the hand-over:
 *
 * <pre>
 * CATCH_UP  the gate again, and the target close behind       writes go on; bounded by the order
 * FENCE     every node here refuses writes, verified          the pause begins
 * POSITION  a poll after the fence: all that was executed
 * DRAIN     the target has executed all of it, by its view
 * HANDOVER  the ledger gives the role to the target           no way back from here on
 * </pre>
 *
 * Before HANDOVER is proposed any failure, an operator's word, or {@code switchover-pause} of
 * fenced time ends the move in the ledger, and the pool promotes its node again: the lease was held
 * all the time. After it only the ledger's answer counts; while there is none the node stays
 * fenced, for the hand-over may have been committed.
 */
public final class SwitchoverController {
  private static final long RETRY = 700_000_000L;

  /** Between two orders by policy: one that failed would interrupt the service again. */
  private static final long ORDER_RETRY = 60_000_000_000L;

  /** Before an isolated site repeats a proposal that the lease store has not committed. */
  private static final long PROPOSAL_RETRY_NANOS = 5_000_000_000L;

  private static final GtidSet NOTHING = GtidSet.parse("");
  private static final String POLICY = "mpp";
  private static final long BUDGET = 30_000_000_000L;
  private static final long QUICK_POLL = 20_000_000L;

  /** A longer pause than this is only for a target that is ready, and applies what it has. */
  private static final long STALLED = 3_000_000_000L;

  /** Transactions that the target may be behind when the fence begins. */
  private static final long CLOSE = 5_000;

  /**
   * In that time the target has to apply what it had received. In the second half of the order's
   * time it may take the whole pause that is allowed, less this much for the other phases.
   */
  private static final long APPLIES = 1_000_000_000L;

  private final ServiceController state;
  private String id = "";
  private long since = LeaseClock.NEVER;
  private long fencedSince = LeaseClock.NEVER;
  private long quietAt = LeaseClock.NEVER;

  /** How far the target had received, and when that was seen. */
  private long mark;

  /** What the server here had then: a count hides one domain that is late behind the others. */
  private GtidSet had = NOTHING;

  private long markedAt = LeaseClock.NEVER;
  private @Nullable NodeAddress source;
  private @Nullable GtidSet position;
  private long proposed;
  private long nextProposal = LeaseClock.NEVER;
  private String ended = "";
  private @Nullable GtidSet shown;

  /** Of those that policy orders. */
  private long nextOrder = LeaseClock.NEVER;

  private long readySince = LeaseClock.NEVER;
  private long settledSince = LeaseClock.NEVER;
  private int ordered;

  private long nextIsolationAttemptNanos = LeaseClock.NEVER;

  /** The latest switchover that began during the current isolation; empty if there is none. */
  private String isolationAttemptId = "";

  private String whyStillActive = "";

  public SwitchoverController(ServiceController state) {
    this.state = state;
  }

  /** Looks at the ledger's order and goes as far as it can at this instant. */
  public void pursue(StepContext turn) {
    Optional<SwitchoverEntry> move = state.entry().switchover();
    boolean target = move.filter(m -> m.target().equals(state.self())).isPresent();
    boolean holder = state.lease.holds(turn.now()) && !target;
    if (move.isPresent() && target) {
      takeOver(turn);
    } else if (move.isPresent() && holder && move.get().position().isEmpty()) {
      SwitchoverEntry m = move.get();
      if (!m.id().equals(id)) {
        begin(m, turn);
      }
      hold(m, turn);
    } else {
      move.filter(this::handedOver).ifPresent(m -> follow(m, turn));
      over(turn);
    }
  }

  private boolean handedOver(SwitchoverEntry m) {
    return state.switchover == SwitchoverPhase.HANDOVER
        && m.id().equals(id)
        && m.position().isPresent()
        && state.entry().holder().isEmpty();
  }

  /**
   * The target counts on this site from its first commit on if the server here follows by then. The
   * relay log that the start throws away holds nothing yet that the target counts on: hence only
   * once, and only by the process that fenced the server.
   */
  private void follow(SwitchoverEntry m, StepContext turn) {
    NodeTrack t = state.trackOrNull(source);
    if (t == null || t.changing() || t.fence.isPending() || state.cluster()) {
      return;
    }
    // Its source is the node that the target shows as the first to be promoted.
    NodeAddress next = state.managed() ? successor(m, turn).orElse(null) : null;
    boolean waits =
        state.managed()
            ? next == null || t.receives || !t.channel.due(turn.now())
            : !t.stopped || state.service.pools().size() != 2; // it may have another source
    if (waits) {
      return;
    }
    if (t.waits) {
      state.replication.stopWaiting(t, turn);
    }
    // As if it had been called when it was fenced: nobody else is listed while that may be obeyed.
    Acknowledge acknowledges = Wanted.acknowledges(state.service, false);
    long budget = 0;
    if (acknowledges == Acknowledge.NEVER && turn.now() - fencedSince < Calls.VALID) {
      acknowledges = Acknowledge.ONCE;
      budget = Calls.budget(m.target(), turn);
    }
    if (next != null) {
      state.replication.follow(t, next, acknowledges, budget, "handed over to " + m.target(), turn);
    } else {
      String why = "handed over: replication from " + m.target() + " started";
      state.replication.start(t, acknowledges, budget, why, turn);
    }
  }

  private Optional<NodeAddress> successor(SwitchoverEntry m, StepContext turn) {
    return state.shown(m.target(), turn).stream()
        .flatMap(p -> p.nodes().stream())
        .filter(n -> n.state() == State.STANDBY && n.facts().isPresent())
        .map(NodeView::address)
        .min(Comparator.comparing(n -> !state.entry().relayLog().isOf(n)));
  }

  private void over(StepContext turn) {
    if (state.switchover.fences() && state.lease.holds(turn.now())) {
      // The node was fenced a moment ago: it is looked at again before it is judged.
      state.role.looksAgain(turn.now());
      state.pollAll(0, turn);
    }
    if (state.switchover != SwitchoverPhase.NONE) {
      state.switchover = SwitchoverPhase.NONE;
      turn.add(new SiteCommand.Show());
    }
    id = "";
  }

  // ---- at the target ------------------------------------------------------------------------

  /** Shows at once what it has executed, for the holder waits for it. */
  private void takeOver(StepContext turn) {
    if (state.switchover != SwitchoverPhase.TAKE_OVER) {
      state.switchover = SwitchoverPhase.TAKE_OVER;
      turn.add(new SiteCommand.Show());
    }
    NodeTrack s = state.candidates.next();
    if (s == null || state.openings.current() != null) {
      return;
    }
    state.pollWithin(s.address, QUICK_POLL, turn);
    if (!s.known().executed().equals(shown)) {
      shown = s.known().executed();
      turn.add(new SiteCommand.Show());
    }
  }

  // ---- at the holder ------------------------------------------------------------------------

  private void begin(SwitchoverEntry m, StepContext turn) {
    id = m.id();
    since = turn.now();
    markedAt = LeaseClock.NEVER;
    nextProposal = LeaseClock.NEVER;
    ended = "";
    if (state.isolation.isIsolated()) {
      isolationAttemptId = id;
      nextIsolationAttemptNanos = turn.now() + ORDER_RETRY;
    }
    if (!m.by().equals(POLICY)) {
      state.sync.calls.forgive();
    }
    enter(SwitchoverPhase.CATCH_UP, m, "ordered by %s: %s".formatted(m.by(), m.reason()), turn);
  }

  private void enter(SwitchoverPhase next, SwitchoverEntry m, String why, StepContext turn) {
    state.switchover = next;
    state.journal(turn, "switchover", m.target(), next.name(), why);
  }

  private void hold(SwitchoverEntry m, StepContext turn) {
    if (state.switchover == SwitchoverPhase.CATCH_UP) {
      catchUp(m, turn);
    }
    if (state.switchover == SwitchoverPhase.FENCE) {
      fence(m, turn);
    }
    if (state.switchover == SwitchoverPhase.POSITION) {
      position(m, turn);
    }
    if (state.switchover == SwitchoverPhase.DRAIN) {
      drain(m, turn);
    }
    if (state.switchover == SwitchoverPhase.HANDOVER) {
      handOver(turn);
    } else if (state.switchover.fences() && ended.isEmpty()) {
      long paused = turn.now() - fencedSince;
      boolean drains = state.switchover == SwitchoverPhase.DRAIN;
      if (!state.verdict.ok()) {
        end(m, state.verdict.reason(), turn);
      } else if (paused >= state.service.switchoverPause() || (paused >= STALLED && !drains)) {
        end(m, stalled(), turn);
      } else if (paused >= STALLED) {
        absent(m, turn).ifPresent(why -> end(m, why, turn));
      }
    }
    endAgain(m, turn);
  }

  private String stalled() {
    return switch (state.switchover) {
      case FENCE -> "the fence could not be verified in time";
      case POSITION -> "its own server does not say in time what it has executed";
      case NONE, CATCH_UP, DRAIN, HANDOVER, TAKE_OVER ->
          "the target did not show within switchover-pause that it has executed everything";
    };
  }

  private void catchUp(SwitchoverEntry m, StepContext turn) {
    if (!ended.isEmpty()) {
      return;
    }
    Optional<String> obstacle = notReady(m, turn);
    PoolState.Node active = state.pool().active().orElse(null);
    if (obstacle.isEmpty() && active != null && state.openings.current() == null) {
      source = active.address();
      fencedSince = turn.now();
      enter(SwitchoverPhase.FENCE, m, "the target is close behind; writes pause here", turn);
    } else if (turn.now() - since >= m.budget()) {
      end(m, obstacle.orElse("no server here is ACTIVE"), turn);
    }
  }

  private Optional<String> absent(SwitchoverEntry m, StepContext turn) {
    Optional<PoolView> pool = state.shown(m.target(), turn);
    return pool.isEmpty()
        ? Optional.of(m.target() + " is not heard")
        : pool.filter(p -> !p.eligible()).map(p -> m.target() + " is not ready: " + p.reason());
  }

  /** What the target still lacks, by its own fresh view. */
  private Optional<String> notReady(SwitchoverEntry m, StepContext turn) {
    Optional<PoolView> pool = state.shown(m.target(), turn).filter(PoolView::eligible);
    if (pool.isEmpty()) {
      return absent(m, turn);
    }
    Optional<NetworkAlert> unreachable = pool.get().reachProblem();
    if (unreachable.isPresent()) {
      return Optional.of(SwitchoverGate.describe(m.target(), unreachable.get()));
    }
    if (state.fences.hookRunsElsewhere()) {
      return Optional.of("a fence hook still runs for a server of another site");
    }
    if (!state.largeWrite().isEmpty()) {
      return Optional.of(state.largeWrite());
    }
    NodeTrack active = state.active();
    GtidSet mine = active == null || active.facts().isEmpty() ? NOTHING : active.known().executed();
    long behind = mine.advance() - pool.get().advance();
    if (behind > CLOSE) {
      return Optional.of("%s is %d transactions behind".formatted(m.target(), behind));
    }
    // That counts what was only received, and writes pause for as long as it takes to apply it.
    long received = Math.max(pool.get().advance(), mine.advance()); // or is on its way
    long executed = pool.get().best().map(GtidSet::advance).orElse(received);
    boolean early = turn.now() - since < m.budget() / 2;
    long within = early ? APPLIES : state.service.switchoverPause() - APPLIES;
    boolean marked = markedAt != LeaseClock.NEVER;
    boolean applied = executed >= mark && pool.get().best().orElse(had).contains(had);
    if (executed >= received || (marked && applied && turn.now() - markedAt <= within)) {
      return Optional.empty();
    }
    if (!marked || applied) {
      mark = received;
      had = withoutGaps(mine);
      markedAt = turn.now();
    }
    return Optional.of(
        "%s has not applied %d transactions: try again when less is written, or raise switchover-pause in mpp.yml at every site, then mpp reload"
            .formatted(m.target(), received - executed));
  }

  private void fence(SwitchoverEntry m, StepContext turn) {
    if (state.fences.noWriterPossible(turn.now())) {
      quietAt = turn.now();
      enter(SwitchoverPhase.POSITION, m, "no server here takes writes", turn);
    }
  }

  private void position(SwitchoverEntry m, StepContext turn) {
    NodeTrack t = state.trackOrNull(source);
    if (t == null) {
      end(m, "its server is gone", turn);
      return;
    }
    if (!t.readAfter(quietAt)) { // one that was under way may have missed the last write
      state.pollWithin(t.address, 0, turn);
      return;
    }
    if (t.known().readOnly()) {
      position = withoutGaps(t.known().executed());
      enter(SwitchoverPhase.DRAIN, m, "everything up to " + position, turn);
    }
  }

  /** As the ledger's text has it. */
  private static GtidSet withoutGaps(GtidSet executed) {
    return GtidSet.parse(executed.toString());
  }

  private void drain(SwitchoverEntry m, StepContext turn) {
    GtidSet wanted = Objects.requireNonNull(position);
    boolean has =
        state
            .shown(m.target(), turn)
            .filter(PoolView::eligible)
            .flatMap(PoolView::best)
            .filter(best -> best.contains(wanted))
            .isPresent();
    if (has && ended.isEmpty()) {
      enter(SwitchoverPhase.HANDOVER, m, "the target has executed all of it", turn);
    }
  }

  private void handOver(StepContext turn) {
    if (turn.now() < nextProposal) {
      return;
    }
    nextProposal = turn.now() + RETRY;
    long epoch = state.entry().epoch();
    String move = id;
    GtidSet at = Objects.requireNonNull(position);
    proposed =
        turn.propose(origin -> new LedgerCommand.Handover(origin, state.name(), epoch, move, at));
  }

  /** The ledger refused the newest proposal: the role stays here after all. */
  public void handoverOutcome(long sequence, LedgerOutcome outcome, StepContext turn) {
    if (state.switchover == SwitchoverPhase.HANDOVER
        && sequence == proposed
        && outcome instanceof LedgerOutcome.Refused r) {
      state.journal(turn, "switchover", "", "HANDOVER", "REFUSED", r.reason());
      over(turn);
    }
  }

  /** The move is given up: the ledger says so first, then the node is taken back into service. */
  private void end(SwitchoverEntry m, String why, StepContext turn) {
    if (ended.isEmpty()) {
      ended = why;
      nextProposal = LeaseClock.NEVER;
      state.journal(turn, "switchover", m.target(), state.switchover, "ROLL BACK", why);
    }
  }

  private void endAgain(SwitchoverEntry m, StepContext turn) {
    if (ended.isEmpty() || turn.now() < nextProposal) {
      return;
    }
    nextProposal = turn.now() + RETRY;
    String why = PlainText.line(ended, LedgerBounds.TEXT - 1); // it may name transactions
    turn.propose(o -> new LedgerCommand.CancelSwitchover(o, state.name(), m.id(), why));
  }

  // ---- ordered by policy --------------------------------------------------------------------

  /*
   * Orders the switchovers that policy wants, at the holder's site: away from a drained or isolated site,
   * and, where the configuration says so, back to the preferred site or the one of highest priority.
   *
   * <pre>
   *   drained          to the best site that is ready, at once; first to one that this site can follow
   *   isolated         likewise, but only to a site whose checkpoints have kept succeeding (R21, R22)
   *   site-failback    once that site was ready, and the role here, for the whole hold-down; never to
   *                    one that this site could not follow
   *   otherwise        nothing: ACTIVE stays where it is
   * </pre>
   */

  /**
   * @param settled whether the role has been served here for a while
   */
  public void consider(boolean settled, StepContext turn) {
    LeaseEntry g = state.entry();
    whyStillActive = settled && g.paused().isPresent() ? "the service is paused" : "";
    if (state.heldByAnother() && g.serving()) {
      // The role has moved, so there is no failed attempt to back off from.
      nextIsolationAttemptNanos = LeaseClock.NEVER;
    }
    if (!state.isolation.isIsolated()) {
      isolationAttemptId = "";
    }
    if (!settled || g.switchover().isPresent() || g.paused().isPresent()) {
      readySince = LeaseClock.NEVER;
      settledSince = settled ? settledSince : LeaseClock.NEVER;
      return;
    }
    settledSince = LeaseClock.since(true, settledSince, turn.now());
    Optional<SiteOrder> drained = state.siteOrder().filter(o -> o.mode() == SiteOrder.Mode.DRAIN);
    if (drained.isPresent()) {
      bestOther(site -> ready(site, turn), turn)
          .ifPresent(t -> order(t, SiteOrders.text(state.self(), drained.get()), turn));
    } else if (state.isolation.isIsolated()) {
      readySince = LeaseClock.NEVER;
      whyStillActive = leaveIsolatedSite(turn);
    } else if (state.service.siteFailback()) {
      failback(g, turn);
    }
  }

  /** Why the role stays at this site, if the site is isolated and ACTIVE; may be empty. */
  String whyStillActive() {
    return whyStillActive;
  }

  /** Starts a switchover to a connected site. Returns why that is not possible, or "". */
  private String leaveIsolatedSite(StepContext turn) {
    if (state.pool().active().filter(server -> server.override().pins()).isPresent()) {
      return "an operator has pinned its ACTIVE server";
    }
    // Clients already have an outage, so a site whose last promotion failed is tried too.
    Predicate<SiteId> connected =
        site -> state.isolation.isConnected(site) && isEligibleTarget(site, turn);
    Optional<SiteId> target =
        bestOther(connected.and(site -> !hasFailedPromotion(site, turn)), turn)
            .or(() -> bestOther(connected, turn));
    if (target.isEmpty()) {
      return "no site with working checkpoints is ready to take over";
    }
    if (turn.now() < nextIsolationAttemptNanos) {
      return state
          .entry()
          .settings()
          .lastSwitchover()
          .filter(last -> !last.done() && last.id().equals(isolationAttemptId))
          .map(last -> "the switchover was rolled back and will be retried (" + last.reason() + ")")
          .orElse("");
    }
    nextIsolationAttemptNanos = turn.now() + PROPOSAL_RETRY_NANOS;
    proposeSwitchover(target.get(), state.isolation.describe(), turn);
    return "";
  }

  private void failback(LeaseEntry g, StepContext turn) {
    // Where the role belongs: the preferred site, or the first of the highest priority.
    SiteId self = state.self();
    int own = state.config.priority(self);
    Optional<SiteId> highest =
        state
            .others()
            .filter(s -> state.config.priority(s) > own)
            .max(Comparator.comparingInt(state.config::priority));
    Optional<SiteId> home =
        g.settings()
            .preferred()
            .or(() -> highest)
            .filter(s -> !s.equals(self) && ready(s, turn) && !state.strands.containsKey(s));
    readySince = LeaseClock.since(home.isPresent(), readySince, turn.now());
    if (home.isPresent()
        && turn.now() - Math.max(readySince, settledSince) >= state.service.holdDown()) {
      order(home.get(), "site-failback: it was ready for the whole hold-down", turn);
    }
  }

  private boolean ready(SiteId site, StepContext turn) {
    return isEligibleTarget(site, turn) && !hasFailedPromotion(site, turn);
  }

  private boolean hasFailedPromotion(SiteId site, StepContext turn) {
    return state.shown(site, turn).stream()
        .flatMap(pool -> pool.nodes().stream())
        .anyMatch(NodeView::notOpened);
  }

  private boolean isEligibleTarget(SiteId site, StepContext turn) {
    return state.siteOrders.of(site).isEmpty()
        && state
            .shown(site, turn)
            .filter(p -> p.reachProblem().isEmpty())
            .filter(p -> p.eligible() || (p.readyIfCalled() && state.sync.calls.would(site, turn)))
            .isPresent();
  }

  private Optional<SiteId> bestOther(Predicate<SiteId> allowed, StepContext turn) {
    return state
        .others()
        .filter(allowed)
        .max(
            Comparator.<SiteId, Boolean>comparing(s -> !state.strands.containsKey(s))
                .thenComparing(s -> state.shown(s, turn).orElseThrow().eligible())
                .thenComparingLong(s -> state.shown(s, turn).orElseThrow().advance())
                .thenComparingInt(state.config::priority)
                .thenComparing(Comparator.reverseOrder()));
  }

  private void order(SiteId target, String why, StepContext turn) {
    if (turn.now() < nextOrder) {
      return;
    }
    nextOrder = turn.now() + ORDER_RETRY;
    proposeSwitchover(target, why, turn);
  }

  private void proposeSwitchover(SiteId target, String why, StepContext turn) {
    String name = "%s-%s-%d".formatted(state.self(), state.config.incarnation(), ++ordered);
    SwitchoverEntry move = new SwitchoverEntry(name, target, BUDGET, POLICY, why, Optional.empty());
    long epoch = state.entry().epoch();
    state.journal(turn, "switchover", target.name(), "ORDERED", why);
    turn.propose(o -> new LedgerCommand.StartSwitchover(o, state.name(), epoch, move));
  }
}
