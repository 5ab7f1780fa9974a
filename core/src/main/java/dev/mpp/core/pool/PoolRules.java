package dev.mpp.core.pool;

import dev.mpp.core.model.Answer;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.NodeType;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.core.pool.PoolState.LastPoll;
import dev.mpp.core.pool.PoolState.Node;
import dev.mpp.core.pool.PoolState.Pending;
import dev.mpp.core.text.NoConnection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides the states of the nodes of one pool: what one event makes of them, and what it asks for.
 * Deterministic: the same state and event give the same step. Lives as long as one event.
 *
 * <p>Two invariants hold in every state it returns, whatever the order of events: no more nodes
 * {@linkplain Node#mayWrite() may write} than the rule allows (one in a failover pool), and a node
 * is shown ACTIVE only between its {@code Promoted} and the answer to its next fence. An answer
 * that comes late, twice or unasked is ignored; in a failover pool an answer that never comes keeps
 * every other node from being promoted.
 */
final class PoolRules {
  /*
   * On its own poll a node makes at most one of these moves ("healthy" = this poll was healthy;
   * a promotion or a fence that is under way suspends the moves marked *):
   *
   *   state     poll                      and                                   then
   *   --------  ------------------------  ------------------------------------  -----------------------
   *   any       failing, below the limit                                        kept, req + 1
   *   ACTIVE    any failing               paused, or made ACTIVE by override *  kept, floor OK_WARN
   *   any       connect, at the limit                                           FAILED_OFFLINE, fence if it may write
   *   UNKNOWN   connect, any count        it never answered since the start     kept, FAIL from the limit on
   *   any       replication, at the limit                                       FAILED_ONLINE, fence if it may write
   *   UNKNOWN   healthy *                                                       STANDBY
   *   FAILED_*  healthy                                                         kept, M6/M7
   *
   * of a failover pool besides, and before those above:
   *
   *   ACTIVE    replication, any count    (or being promoted)                   kept, floor OK_WARN
   *   ACTIVE    connect, any count        a replica shows that it serves *      kept, floor OK_WARN
   *   STANDBY   healthy *, PRIMARY        nobody may write                      promote, M1
   *   STANDBY   healthy *, PRIMARY        a SECONDARY is ACTIVE, failback auto  kept, floor, M5
   *   STANDBY   healthy *, PRIMARY        a SECONDARY is ACTIVE, fb. hostile    fence it, then promote, M11
   *   ACTIVE    healthy *, SECONDARY      PRIMARY eligible, failback auto       req + 1, M3
   *   ACTIVE    healthy *, SECONDARY      the same, M3 already said             fence, M4
   *   ACTIVE    healthy *, SECONDARY      PRIMARY eligible, failback hostile    fence, M4
   *   ACTIVE    healthy *, SECONDARY      PRIMARY ACTIVE                        fence, M4
   *
   * A healthy poll with a warning holds the status of a node in STANDBY or ACTIVE at OK_WARN.
   *
   * With failback manual the rows M3, M4, M5 and M11 are left out, and for a node that an operator's
   * switchover made ACTIVE; so are they while the pool is paused, and for a node that an override
   * makes ACTIVE. A node that an override holds in a state counts its polls and makes no move.
   * Overrides act in any step: a held node is fenced first, the others are fenced before a node
   * becomes ACTIVE by override.
   *
   * A SECONDARY in STANDBY whose last poll was healthy is promoted (M2) in any step that finds
   * nobody who may write and every node above it FAILED or in STANDBY with a failing last poll.
   * An UNKNOWN node above it blocks it: it is judged within `limit` polls, or is FAIL by then. Of
   * several candidates those that are `behind` another one, the PRIMARY too, are passed over
   * (replication: managed). Takeovers outside a poll: Permission(allowed), PromotionFailed of another
   * node and Fenced decide M1 and M2 at once. The exception is the fence of a relinquish (M4): the
   * PRIMARY waits for its own next poll, unless it asked for the role (M9, M11).
   *
   * In a cluster every healthy node is promoted by priority while fewer than the maximum may write;
   * with more, as that was lowered, the last one is fenced. A node of higher priority that comes
   * back takes no role away: the members are equals, and every change of a writable node interrupts
   * somebody.
   */
  private final PoolConfig config;

  /** Null in a failover pool. */
  private final RoleRule.@Nullable Cluster cluster;

  private final List<Row> configured = new ArrayList<>();

  /** In order of evaluation: the PRIMARY, then by falling weight, then as configured. */
  private List<Row> rows;

  private boolean allowed;
  private String permissionReason;
  private boolean paused;
  private Set<NodeAddress> keepers;

  /** Candidates that lack what another one has. */
  private final Set<NodeAddress> behind;

  private final List<PoolCommand> commands = new ArrayList<>(2);
  private final List<PoolStep.Transition> transitions = new ArrayList<>(2);
  private List<Answer> answers = List.of();

  private PoolRules(PoolState state) {
    config = state.config();
    cluster = config.roles() instanceof RoleRule.Cluster c ? c : null;
    allowed = state.allowed();
    permissionReason = state.permissionReason();
    paused = state.paused();
    keepers = state.keepers();
    behind = state.behind();
    boolean plain = true;
    for (Node node : state.nodes()) {
      configured.add(new Row(node));
      plain &= node.override().isNone();
    }
    rows = plain ? configured : ordered();
  }

  static PoolStep step(PoolState state, PoolEvent event) {
    PoolRules rules = new PoolRules(state);
    rules.on(event);
    if (rules.cluster != null && !Answer.noneAccepted(rules.answers)) {
      rules.fill(rules.cluster.max());
    }
    return rules.done();
  }

  /** Settles anew who counts as PRIMARY. */
  static PoolState reordered(PoolState state) {
    PoolRules rules = new PoolRules(state);
    rules.reorder();
    return rules.done().state();
  }

  private PoolStep done() {
    List<Node> nodes = new ArrayList<>(configured.size());
    configured.forEach(r -> nodes.add(r.freeze()));
    return new PoolStep(
        new PoolState(config, allowed, permissionReason, paused, keepers, nodes, behind),
        commands,
        transitions,
        answers);
  }

  private void on(PoolEvent event) {
    switch (event) {
      case PoolEvent.Polled e -> cycle(e.results());
      case PoolEvent.Permission e -> permission(e);
      case PoolEvent.Promoted e -> answered(e.node(), Pending.PROMOTING, this::promoted);
      case PoolEvent.PromotionFailed e ->
          answered(e.node(), Pending.PROMOTING, (n, why) -> promotionFailed(n, e.error()));
      case PoolEvent.Fenced e -> answered(e.node(), Pending.FENCING, this::fenced);
      case PoolEvent.Adopted e -> with(e.node(), this::adopted);
      case PoolEvent.ProvenClean e -> with(e.node(), n -> provenClean(n, e.proof()));
      case PoolEvent.Returned e -> returned(e.proof());
      case PoolEvent.Paused e -> paused(e.paused());
      case PoolEvent.Recover e -> order(e.node(), this::recover);
      case PoolEvent.RecoverPool _ -> recoverPool();
      case PoolEvent.Activate e -> activate(e.node());
      case PoolEvent.SetOverride e -> {
        order(e.node(), n -> override(n, e.override()));
        if (!Answer.noneAccepted(answers)) {
          choose(true);
        }
      }
    }
  }

  private void with(NodeAddress address, Consumer<Row> action) {
    Row node = row(address);
    if (node != null) {
      action.accept(node);
    }
  }

  /** An answer that was overtaken by another command counts for nothing. */
  private void answered(NodeAddress address, Pending command, BiConsumer<Row, String> action) {
    Row node = row(address);
    if (node != null && node.pending == command) {
      String reason = node.pendingReason;
      node.pending = Pending.NONE;
      node.pendingReason = "";
      action.accept(node, reason);
    }
  }

  private void order(NodeAddress address, Function<Row, Answer> order) {
    Row node = row(address);
    answers = List.of(node == null ? unknown(address) : order.apply(node));
  }

  // ---- polls ---------------------------------------------------------------------------------

  private void cycle(Map<NodeAddress, PollResult> results) {
    for (Row node : rows) {
      PollResult result = results.get(node.address);
      boolean wasUnknown = node.state == State.UNKNOWN;
      boolean recovering = result instanceof PollResult.Healthy && node.req >= 1;
      switch (result) {
        case null -> {}
        case PollResult.Healthy h -> healthy(node, h.warning());
        case PollResult.ConnectFailure f ->
            failing(
                node,
                LastPoll.CONNECT_FAILURE,
                NoConnection.text(node.address, f.error()),
                f.vouched());
        case PollResult.Unanswered f ->
            unanswered(node, NoConnection.text(node.address, f.error()));
        case PollResult.ReplicationFailure f ->
            failing(node, LastPoll.REPLICATION_FAILURE, f.error(), "");
      }
      if (node.type == NodeType.SECONDARY && !(wasUnknown && result != null)) {
        take(node, Messages.recovering(recovering, Messages.TAKEOVER), false);
      }
    }
    pin();
  }

  private static void countFailure(Row node, LastPoll kind, String error) {
    if (node.lastPoll == LastPoll.UNANSWERED && kind != LastPoll.UNANSWERED) {
      node.req = 0; // its first answer: what was before it says nothing of the server
      node.floor = Status.OK;
    }
    node.req = Math.max(node.req, 0) + 1;
    node.lastPoll = kind;
    node.message = error;
  }

  /**
   * A node that has not answered yet: from the limit on it is shown FAIL and stands in nobody's
   * way, and its first answer counts as that of any other.
   */
  private void unanswered(Row node, String error) {
    if (node.state != State.UNKNOWN || node.pending != Pending.NONE || node.held()) {
      failing(node, LastPoll.CONNECT_FAILURE, error, "");
      return;
    }
    countFailure(node, LastPoll.UNANSWERED, error);
    node.floor = node.req >= config.limit() ? Status.FAIL : node.floor;
  }

  private void failing(Row node, LastPoll kind, String error, String vouched) {
    countFailure(node, kind, error);
    node.dropPromise();
    if (node.held()) {
      return;
    }
    boolean offline = kind == LastPoll.CONNECT_FAILURE;
    boolean active = node.state == State.ACTIVE && node.pending == Pending.NONE;
    boolean serves = cluster == null && active && !vouched.isEmpty();
    if (serves && node.req >= config.limit()) {
      node.message = error + "; kept ACTIVE: " + vouched;
    }
    boolean holder = node.state == State.ACTIVE || node.pending == Pending.PROMOTING;
    if (serves
        || (active && (paused || node.override.pins()))
        || (cluster == null && holder && !offline)) {
      node.floor = node.floor.worse(Status.OK_WARN);
      return;
    }
    // A pin asks for no more than an answer. But a node that has failed and is not fenced yet
    // cannot be stood by for it: it is shown as what it is.
    boolean writes = node.mayWrite();
    boolean waits = node.override.pins() && !(writes && (cluster != null || node.state.failed()));
    if (node.req < config.limit() || (waits && !offline)) {
      return;
    }
    node.floor = Status.FAIL;
    become(node, offline ? State.FAILED_OFFLINE : State.FAILED_ONLINE, error);
    if (writes) {
      fence(node, error);
    }
  }

  /**
   * @param warning what an operator has to look at while the node is well; what its role says comes
   *     first
   */
  private void healthy(Row node, String warning) {
    boolean recovering = node.req >= 1;
    String before = node.message;
    boolean idle = node.pending == Pending.NONE;
    node.req = 0;
    node.lastPoll = LastPoll.HEALTHY;
    node.message = recovering ? Messages.recoveringOnce(before) : "";
    node.floor = node.state == State.UNKNOWN && !idle ? node.floor : Status.OK;
    if (node.held()) {
      return;
    }
    boolean primary = node.type == NodeType.PRIMARY;
    switch (node.state) {
      case UNKNOWN -> {
        node.message = Messages.recovering(recovering, before);
        if (idle) {
          become(node, State.STANDBY, "healthy poll");
        }
      }
      case FAILED_ONLINE, FAILED_OFFLINE -> {
        node.floor = primary && cluster == null ? Status.OK_WARN : Status.OK;
        node.message =
            Messages.recovering(
                recovering, Messages.answersAgain(node.type, config.provenRecovery()));
      }
      case STANDBY -> {
        if (idle && primary && cluster == null) {
          primaryInStandby(node, recovering);
        }
      }
      case ACTIVE -> {
        if (idle && node.type == NodeType.SECONDARY && cluster == null) {
          secondaryInActive(node, recovering, Messages.says(before, Messages.READY));
        }
      }
    }
    if (!warning.isEmpty() && (node.state == State.STANDBY || node.state == State.ACTIVE)) {
      node.floor = node.floor.worse(Status.OK_WARN);
      node.message = node.message.isEmpty() ? warning : node.message;
    }
  }

  private void primaryInStandby(Row primary, boolean recovering) {
    Row other = otherThatMayWrite(primary);
    if (other == null) {
      take(primary, Messages.recovering(recovering, Messages.INSTATED), false);
    } else if (other.state == State.ACTIVE && !stays(other) && returns()) {
      // Otherwise it is being promoted, or failed and not fenced yet: its answer decides.
      if (failback() == Failback.AUTO) {
        primary.floor = Status.OK_WARN;
        primary.message = Messages.recovering(recovering, Messages.WAITING);
      } else if (failback() == Failback.HOSTILE && allowed) {
        promise(primary, other, Messages.recovering(recovering, Messages.HOSTILE));
      }
    }
  }

  private void secondaryInActive(Row node, boolean recovering, boolean saidReady) {
    Row primary = rows.getFirst();
    if (!(primary.state == State.ACTIVE || returns()) || stays(node)) {
      return;
    }
    if (primary.state == State.STANDBY && failback() == Failback.MANUAL) {
      return;
    }
    if (primary.state == State.STANDBY && failback() == Failback.AUTO) {
      if (!saidReady) {
        node.req++;
        node.message = Messages.recovering(recovering, Messages.READY);
        return;
      }
      node.floor = Status.OK_WARN;
    }
    fence(node, Messages.recovering(recovering, Messages.RELINQUISH));
  }

  private Failback failback() {
    return ((RoleRule.Failover) config.roles()).failback();
  }

  /** The PRIMARY could have the role back, and has what was written meanwhile. */
  private boolean returns() {
    return rows.getFirst().candidate() && !behind.contains(rows.getFirst().address);
  }

  /** No rule takes the role from this node now. */
  private boolean stays(Row node) {
    return paused || node.override.pins() || keepers.contains(node.address);
  }

  // ---- the site's word, and answers to commands ----------------------------------------------

  private void permission(PoolEvent.Permission event) {
    allowed = event.allowed();
    permissionReason = event.reason();
    if (allowed) {
      // A promise is redeemed by the fence it waits for, not by a renewed permission.
      if (otherThatMayWrite(null) == null) {
        choose(true);
      }
      return;
    }
    for (Row node : rows) {
      node.dropPromise();
      if (node.mayWrite() && node.pending != Pending.FENCING) {
        fence(node, event.reason());
      }
    }
  }

  /**
   * While paused the roles go back to where they were, and nowhere else. Who has one now keeps it;
   * if nobody has, that stays as it was.
   */
  private void paused(boolean now) {
    if (now == paused) {
      return;
    }
    paused = now;
    if (!now) {
      keepers = Set.of();
      choose(true);
      return;
    }
    Set<NodeAddress> holders =
        configured.stream()
            .filter(r -> r.state == State.ACTIVE || r.pending == Pending.PROMOTING)
            .map(r -> r.address)
            .collect(Collectors.toSet());
    keepers = holders.isEmpty() ? keepers : holders;
  }

  /**
   * It keeps the role whatever the order says, until it loses it or an operator gives it to the
   * PRIMARY: whoever uses it shall not notice that MPP came.
   */
  private void adopted(Row node) {
    boolean free = cluster != null ? node.pending == Pending.NONE : otherThatMayWrite(null) == null;
    if (node.state == State.STANDBY && !node.held() && free) {
      allowed = true;
      permissionReason = Messages.ADOPTED;
      keepers = cluster != null ? keepers : Set.of(node.address);
      node.message = Messages.ADOPTED;
      become(node, State.ACTIVE, Messages.ADOPTED);
    }
  }

  private void promoted(Row node, String message) {
    boolean switched = Messages.says(message, Messages.SWITCHED);
    if (!switched && !Messages.says(message, Messages.REINSTATED)) {
      node.req++;
    }
    node.floor = Status.OK;
    node.message = message;
    Set<NodeAddress> keeps = new HashSet<>(cluster != null ? keepers : Set.of());
    keeps.add(node.address);
    keepers = paused || switched ? keeps : Set.of();
    become(node, State.ACTIVE, message);
  }

  /**
   * In a failover pool the next candidate is tried at once, and then this node has failed: given
   * back the role at every healthy poll, it would interrupt the service again and again. Without
   * another candidate it stays in STANDBY and is tried again after its next healthy poll.
   */
  private void promotionFailed(Row node, String error) {
    countFailure(node, LastPoll.NONE, "Promotion failed: " + error);
    choose(true);
    if (cluster != null ? node.req >= config.limit() : otherThatMayWrite(node) != null) {
      node.floor = Status.FAIL;
      become(node, State.FAILED_ONLINE, node.message);
    }
  }

  private void fenced(Row node, String message) {
    boolean relinquished = Messages.says(message, Messages.RELINQUISH);
    if (node.held()) {
      hold(node);
    } else if (message.equals(Messages.RECOVERED) || message.equals(Messages.LIFTED)) {
      reset(node, message); // the fence was the beginning of a new judgement
    } else if (node.state == State.ACTIVE || node.state == State.STANDBY) {
      if (relinquished && node.state == State.ACTIVE) {
        node.req++;
      }
      node.message = message;
      // Of equals nobody has a role before it was polled again.
      node.lastPoll = cluster != null ? LastPoll.NONE : node.lastPoll;
      become(node, State.STANDBY, message);
    }
    choose(!relinquished);
  }

  /** Judged anew from here on. */
  private void reset(Row node, String message) {
    node.req = 0;
    node.floor = Status.OK_WARN;
    node.message = message;
    node.lastPoll = LastPoll.NONE;
    node.dropPromise();
    become(node, State.UNKNOWN, message);
  }

  private void provenClean(Row node, String proof) {
    if (config.provenRecovery()
        && node.state.failed()
        && node.healthy()
        && !node.held()
        && node.pending == Pending.NONE) {
      reset(node, Messages.provenClean(proof));
    }
  }

  private void returned(String proof) {
    for (Row node : rows) {
      if (node.state == State.STANDBY && node.pending == Pending.NONE && !node.held()) {
        reset(node, Messages.provenClean(proof));
      }
    }
  }

  // ---- who of a failover pool gets the role when nobody may write -------------------------------

  /** Whoever was promised the role goes before the order. */
  private void choose(boolean primaryToo) {
    if (cluster != null) {
      return; // see fill()
    }
    pin();
    for (boolean promised : new boolean[] {true, false}) {
      for (Row node : rows) {
        if (node.pending != Pending.NONE
            || node.pendingReason.isEmpty() == promised
            || otherThatMayWrite(null) != null) {
          continue;
        }
        boolean primary = node.type == NodeType.PRIMARY;
        String message = primary ? Messages.INSTATED : Messages.TAKEOVER;
        message = promised ? node.pendingReason : message;
        node.pendingReason = "";
        if (promised || primaryToo || node.type == NodeType.SECONDARY) {
          take(node, message, promised);
        }
      }
    }
  }

  private void take(Row node, String message, boolean promised) {
    if (cluster == null
        && allowed
        && (promised ? node.standsBy() && !node.barred() : node.candidate())
        && otherThatMayWrite(node) == null
        && pinned() == null
        && (promised || (paused ? keeps(node) : firstInLine(node)))) {
      promote(node, message);
    }
  }

  /** Nobody before it in the order is in the race, but for those whose data lack something. */
  private boolean firstInLine(Row node) {
    return !passedOver(node)
        && rows.stream().takeWhile(r -> r != node).allMatch(r -> r.outOfTheRace() || passedOver(r));
  }

  /** Another candidate has what this one has, and more. */
  private boolean passedOver(Row node) {
    return !behind.isEmpty()
        && node.candidate()
        && behind.contains(node.address)
        && rows.stream().anyMatch(o -> o.candidate() && !behind.contains(o.address));
  }

  /** Works towards an override that makes a node ACTIVE: the others are fenced first. */
  private void pin() {
    Row node = pinned();
    if (cluster == null && node != null && !node.mayWrite() && node.answers()) {
      standBy(node);
      if (allowed) {
        promise(node, otherThatMayWrite(node), Messages.PINNED);
      }
    }
  }

  /**
   * The node gets the role as soon as {@code other} is fenced, whoever was promised it before; at
   * once when there is no other.
   */
  private void promise(Row node, @Nullable Row other, String message) {
    if (other == null) {
      promote(node, message);
      return;
    }
    boolean home = node.type == NodeType.PRIMARY && !node.override.pins();
    if (other.pending != Pending.FENCING) {
      fence(other, home ? Messages.RELINQUISH : Messages.YIELDED);
    }
    rows.forEach(Row::dropPromise);
    node.pendingReason = message;
  }

  // ---- who of a cluster has a role -----------------------------------------------------------

  /** Promotes whoever may be, by priority, while there is room. */
  private void fill(int max) {
    int room = max - (int) configured.stream().filter(Row::mayWrite).count();
    for (Row node : rows) {
      if (node.override.pins() && !node.mayWrite() && node.answers()) {
        standBy(node);
        if (allowed && room > 0) {
          promote(node, Messages.PINNED);
          room--;
        } else if (allowed) {
          makeRoom(Messages.YIELDED);
        }
      }
    }
    if (room < 0 && !paused) {
      standDown();
    }
    for (Row node : rows) {
      if (allowed
          && room > 0
          && node.candidate()
          && (!paused || keeps(node))
          && node.before.state() == State.STANDBY) {
        promote(node, Messages.JOINING);
        room--;
      }
    }
  }

  /** More may write than the maximum: one that is only being opened has no clients yet. */
  private void standDown() {
    for (Row node : rows) {
      if (node.pending == Pending.PROMOTING && !node.override.pins()) {
        fence(node, Messages.TOO_MANY);
        return;
      }
    }
    makeRoom(Messages.TOO_MANY);
  }

  /** Fences the last of the ACTIVE nodes that no override keeps, one at a time. */
  private void makeRoom(String why) {
    if (rows.stream().noneMatch(r -> r.pending == Pending.FENCING)) {
      rows.stream()
          .filter(r -> r.mayWrite() && !r.override.pins())
          .reduce((a, b) -> b)
          .ifPresent(last -> fence(last, why));
    }
  }

  // ---- the operator's orders -----------------------------------------------------------------

  /** A node that may be writable is fenced before it is shown as anything but what it was. */
  private Answer recover(Row node) {
    if (node.override.state().isPresent()) {
      return Answer.refused(
          "the state of %s is set to %s by an override"
              .formatted(node.address, node.override.state().get()),
          lift(node));
    }
    String prior = node.shown();
    boolean judged = node.state == State.ACTIVE || node.state == State.STANDBY;
    if (judged && node.mayWrite()) {
      fence(node, Messages.RECOVERED);
    } else {
      reset(node, Messages.RECOVERED);
    }
    return Answer.done(
        "Cached level reset from " + prior + " to OK_WARN/0 (UNKNOWN) for " + node.address);
  }

  /** One for each node; those with an override are refused, and the others recover. */
  private void recoverPool() {
    answers = rows.stream().filter(r -> r.state.failed()).map(this::recover).toList();
    if (answers.isEmpty()) {
      answers = List.of(Answer.done("no server of pool " + config.name() + " is FAILED"));
    }
  }

  /** {@code mpp switchover --to HOST:PORT}; without one {@code mpp activate-primary}. */
  private void activate(Optional<NodeAddress> address) {
    if (cluster != null) {
      String why =
          "pool %s is a cluster: its healthy servers are ACTIVE up to %d"
              .formatted(config.name(), cluster.max());
      answers = List.of(Answer.refused(why, "to choose one: mpp server set HOST --state ACTIVE"));
    } else {
      order(address.orElse(rows.getFirst().address), this::activate);
    }
  }

  private Answer activate(Row node) {
    if (node.type == NodeType.READ_ONLY) {
      return readOnly(node);
    }
    Row pinned = pinned();
    boolean primary = node.type == NodeType.PRIMARY;
    String name = (primary ? "PRIMARY " : "") + node.address;
    if (node.state == State.ACTIVE && node.pending == Pending.NONE) {
      return Answer.done(name + " is ACTIVE already");
    }
    if (node.pending == Pending.PROMOTING) {
      return Answer.begun(name + " is being made ACTIVE already");
    }
    if (!allowed) {
      return Answer.refused("this site may not be ACTIVE: " + permissionReason);
    }
    if (pinned != null && pinned != node) {
      return Answer.refused(pinned.address + " is ACTIVE by an override", lift(pinned));
    }
    if (node.barred()) {
      return Answer.refused(
          "the status of %s is set to FAIL by an override".formatted(name), lift(node));
    }
    if (!node.standsBy()) {
      String message = Messages.plain(node.message).replaceFirst("\\.$", "");
      String is = node.shown() + (message.isEmpty() ? "" : " " + message);
      return Answer.refused(
          name + " is not a healthy STANDBY: " + is,
          node.held()
              ? "it is held by an override; " + lift(node)
              : node.state.failed()
                  ? "recover it first: mpp recover " + node.address
                  : node.pending == Pending.FENCING
                      ? "it is being fenced; try again when that is done"
                      : "its next healthy poll makes it one; try again then");
    }
    promise(node, otherThatMayWrite(node), primary ? Messages.REINSTATED : Messages.SWITCHED);
    return Answer.begun(name + " is being made ACTIVE");
  }

  /** What an operator does first about an override. */
  private static String lift(Row node) {
    return "lift it first: mpp server unset " + node.address;
  }

  /**
   * Puts the override in force as far as the node itself goes; who takes which role after it is the
   * pool's rule to say.
   */
  private Answer override(Row node, NodeOverride override) {
    Answer refused = refusal(node, override);
    if (refused != null) {
      return refused;
    }
    NodeOverride before = node.override;
    node.override = override;
    if (!before.type().equals(override.type()) || !before.weight().equals(override.weight())) {
      reorder();
    }
    if (!before.state().equals(override.state())) {
      stateSet(node, before);
    }
    return Answer.done(
        override.isNone()
            ? "no override of " + node.address
            : node.address + " " + override + waiting(node));
  }

  private void stateSet(Row node, NodeOverride before) {
    if (before.pins()) {
      node.dropPromise();
    }
    if (node.held() && node.mayWrite()) {
      fence(node, Messages.HELD);
    } else if (node.held()) {
      hold(node);
    } else if (before.held().isPresent() && (node.pending == Pending.NONE || node.state.failed())) {
      reset(node, Messages.LIFTED);
    } else if (before.held().isPresent()) {
      node.pendingReason = Messages.LIFTED; // its fence is under way; judged anew after it
    }
  }

  /** Shows a fenced node in the state it is held in. */
  private void hold(Row node) {
    State held = node.override.held().orElseThrow();
    node.floor = Status.OK;
    node.message = Messages.HELD;
    node.pendingReason = "";
    if (node.state.failed() && !held.failed()) {
      become(node, State.UNKNOWN, Messages.HELD);
    }
    become(node, held, Messages.HELD);
  }

  /** A node that is to be ACTIVE by an override and answers stands by for it, failed or not. */
  private void standBy(Row node) {
    if (node.state != State.STANDBY) {
      become(node, State.UNKNOWN, Messages.PINNED);
      node.floor = Status.OK;
      become(node, State.STANDBY, Messages.PINNED);
    }
  }

  private @Nullable Answer refusal(Row node, NodeOverride override) {
    if (node.type == NodeType.READ_ONLY && (override.pins() || override.type().isPresent())) {
      return readOnly(node);
    }
    List<Row> others = rows.stream().filter(r -> r != node).toList();
    for (Row other : others) {
      if (asks(override, NodeType.PRIMARY) && asks(other.override, NodeType.PRIMARY)) {
        return Answer.refused(other.address + " is PRIMARY by an override", lift(other));
      }
    }
    List<Row> pinned = others.stream().filter(r -> r.override.pins()).toList();
    int most = cluster == null ? 1 : cluster.max();
    if (override.pins() && pinned.size() >= most) {
      return Answer.refused(
          "%s is ACTIVE by an override, and no more than %d may be"
              .formatted(pinned.getLast().address, most),
          lift(pinned.getLast()));
    }
    if (asks(override, NodeType.SECONDARY)
        && others.stream()
            .allMatch(r -> r.type == NodeType.READ_ONLY || asks(r.override, NodeType.SECONDARY))) {
      return rows.size() == 1
          ? Answer.refused(node.address + " is the only server of the pool and has to be PRIMARY")
          : Answer.refused(
              "every other server is SECONDARY by an override, and one has to be PRIMARY",
              "lift one first: mpp server unset HOST");
    }
    if (override.pins() && !node.override.pins() && !node.answers() && node.state != State.ACTIVE) {
      return Answer.refused(
          "%s cannot be made ACTIVE: it did not answer its last poll (%s)"
              .formatted(node.address, node.message.isEmpty() ? "not polled yet" : node.message));
    }
    return null;
  }

  private static Answer readOnly(Row node) {
    return Answer.refused(
        node.address + " is never made ACTIVE: mpp.yml has it as read-only",
        "list it as secondary at every site, then mpp reload");
  }

  private static boolean asks(NodeOverride override, NodeType type) {
    return override.type().isPresent() && override.type().get() == type;
  }

  private String waiting(Row node) {
    if (!node.override.pins() || node.state == State.ACTIVE) {
      return node.held() && node.mayWrite() ? "; being fenced first" : "";
    }
    // A site that never had the lease was never told why it may not serve.
    return allowed
        ? "; being made ACTIVE"
        : "; made ACTIVE as soon as this site may be"
            + (permissionReason.isEmpty() ? "" : ": " + permissionReason);
  }

  private Answer unknown(NodeAddress address) {
    List<String> all = config.addresses().stream().map(NodeAddress::toString).toList();
    String why = "no server %s in pool %s".formatted(address, config.name());
    return Answer.refused(why, "its servers: " + String.join(", ", all));
  }

  // ---- the nodes -----------------------------------------------------------------------------

  private List<Row> ordered() {
    return configured.stream()
        .sorted(
            Comparator.comparing((Row r) -> r.type)
                .thenComparing(r -> r.override.effectiveWeight(), Comparator.reverseOrder()))
        .toList();
  }

  /** Settles anew who counts as PRIMARY and in which order the nodes are evaluated. */
  private void reorder() {
    for (int i = 0; i < configured.size(); i++) {
      boolean never = config.nodes().get(i).type() == NodeType.READ_ONLY;
      configured.get(i).type = never ? NodeType.READ_ONLY : NodeType.SECONDARY;
    }
    Row primary = configured.getFirst();
    if (asks(primary.override, NodeType.SECONDARY)) {
      primary =
          ordered().stream()
              .filter(r -> r.type == NodeType.SECONDARY && !asks(r.override, NodeType.SECONDARY))
              .findFirst()
              .orElse(primary);
    }
    for (Row row : configured) {
      primary = asks(row.override, NodeType.PRIMARY) ? row : primary;
    }
    primary.type = NodeType.PRIMARY;
    rows = ordered();
  }

  private @Nullable Row row(NodeAddress address) {
    return first(r -> r.address.equals(address));
  }

  /** A node that holds, or is about to hold, the role, other than {@code self}. */
  private @Nullable Row otherThatMayWrite(@Nullable Row self) {
    return first(r -> r != self && r.mayWrite());
  }

  /** The node an operator pinned the role to. */
  private @Nullable Row pinned() {
    return first(r -> r.override.pins());
  }

  private @Nullable Row first(Predicate<Row> which) {
    for (Row row : configured) {
      if (which.test(row)) {
        return row;
      }
    }
    return null;
  }

  /** While paused; if nobody had a role, the PRIMARY may take it. */
  private boolean keeps(Row row) {
    return keepers.isEmpty() ? row == rows.getFirst() : keepers.contains(row.address);
  }

  /** The one way to change a state, so that no change escapes the journal. */
  private void become(Row row, State to, String reason) {
    State from = row.state;
    row.state = to;
    if (from != to) {
      transitions.add(
          new PoolStep.Transition(
              row.address, from, to, row.status(), row.req, Messages.plain(reason)));
    }
  }

  /** Commands the promotion; the message and the state change wait for {@code Promoted}. */
  private void promote(Row row, String message) {
    row.pending = Pending.PROMOTING;
    row.pendingReason = message;
    commands.add(new PoolCommand.Promote(row.address, Messages.plain(message)));
  }

  /**
   * Commands the fence once per need: a node whose fence is not answered yet only gets the new
   * message.
   */
  private void fence(Row row, String message) {
    if (row.pending != Pending.FENCING) {
      commands.add(new PoolCommand.Fence(row.address, Messages.plain(message)));
    }
    row.pending = Pending.FENCING;
    row.pendingReason = message;
  }

  /** A node as this event leaves it. */
  private final class Row {
    final Node before;
    final NodeAddress address;
    NodeType type;
    int req;
    Status floor;
    State state;
    String message;
    LastPoll lastPoll;
    Pending pending;
    String pendingReason;
    NodeOverride override;

    Row(Node node) {
      before = node;
      address = node.address();
      type = node.type();
      req = node.req();
      floor = node.floor();
      state = node.state();
      message = node.message();
      lastPoll = node.lastPoll();
      pending = node.pending();
      pendingReason = node.pendingReason();
      override = node.override();
    }

    /** The role that it waited for is not promised any more. */
    void dropPromise() {
      pendingReason = pending == Pending.NONE ? "" : pendingReason;
    }

    Status status() {
      return override.status().orElseGet(this::measured);
    }

    /** FAIL is for nodes out of service: an ACTIVE one that fails its polls is capped below it. */
    private Status measured() {
      Status status = config.ladder().status(req).worse(floor);
      return state.failed() || missing() || held() ? status : status.better(Status.OK_CRITICAL);
    }

    /** {@code OK_WARN/2 (STANDBY)}. */
    String shown() {
      return status() + "/" + Math.max(req, 0) + " (" + state + ")";
    }

    boolean mayWrite() {
      return state == State.ACTIVE || pending != Pending.NONE;
    }

    boolean held() {
      return override.state().isPresent() && !override.pins();
    }

    boolean healthy() {
      return lastPoll == LastPoll.HEALTHY;
    }

    /** Whether it answered its last poll, healthy or not. */
    boolean answers() {
      return healthy() || lastPoll == LastPoll.REPLICATION_FAILURE;
    }

    /** Healthy, fenced and free: could be promoted if it is this node's turn. */
    boolean standsBy() {
      return state == State.STANDBY && healthy() && pending == Pending.NONE && !held();
    }

    /** Shown FAIL by an override: not even an operator's order makes it ACTIVE, only a pin does. */
    boolean barred() {
      return override.status().isPresent() && override.status().get() == Status.FAIL;
    }

    /** Stands by, and the rules may promote it on their own. */
    boolean candidate() {
      return standsBy() && allowsPromotion();
    }

    /** It never answered, and is not waited for any more. */
    private boolean missing() {
      return state == State.UNKNOWN && floor == Status.FAIL;
    }

    /** Does not stand between a node below it and the role. */
    boolean outOfTheRace() {
      return state.failed()
          || missing()
          || (state == State.STANDBY && !healthy())
          || !allowsPromotion();
    }

    private boolean allowsPromotion() {
      return type != NodeType.READ_ONLY && override.allowsPromotion();
    }

    Node freeze() {
      boolean same =
          type == before.type()
              && req == before.req()
              && floor == before.floor()
              && state == before.state()
              && lastPoll == before.lastPoll()
              && pending == before.pending()
              && message.equals(before.message())
              && pendingReason.equals(before.pendingReason())
              && override.equals(before.override());
      return same
          ? before
          : new Node(
              address,
              type,
              req,
              status(),
              measured(),
              floor,
              state,
              message,
              lastPoll,
              pending,
              pendingReason,
              override);
    }
  }
}
