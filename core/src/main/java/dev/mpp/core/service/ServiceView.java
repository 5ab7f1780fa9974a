package dev.mpp.core.service;

import dev.mpp.core.event.PoolVerdict;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.LeaseView;
import dev.mpp.core.lease.SiteOrder;
import dev.mpp.core.lease.SwitchoverPhase;
import dev.mpp.core.model.Doubt;
import dev.mpp.core.model.Gap;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.RelayLog;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.State;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.pool.RoleRule;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Everything that decides what a service does at this site, at one instant. It does not change with
 * what happens next: then there is another one.
 *
 * @param verdict whether the site may serve at all, hold-down included
 * @param servers in configured order, as the nodes of {@code pool}
 * @param opening the server that is on its way to ACTIVE, by promotion or as it is
 * @param switchover how far a planned one is here
 * @param pair pair mode: what is known of the peer
 * @param order of an operator, about this site as a whole
 * @param first while nobody was ever ACTIVE: who may become it
 * @param found a site that is alone: the server that was left open, and goes on as ACTIVE
 * @param accepted whether an operator accepts whatever loss there is
 * @param failure of the last promotion here
 * @param atRisk what the last promotion here may have lost, until the former ACTIVE was seen again
 * @param letsGo whether MPP leaves the servers to themselves, as they are
 */
public record ServiceView(
    SiteId self,
    SiteSettings.Service service,
    LeaseView lease,
    PoolVerdict verdict,
    PoolState pool,
    List<Server> servers,
    Optional<Opening> opening,
    SwitchoverPhase switchover,
    Claims claims,
    Tenure tenure,
    Optional<PairSnapshot> pair,
    Optional<SiteOrder> order,
    Optional<FirstEpoch.Verdict> first,
    Optional<NodeAddress> found,
    AcceptedLoss accepted,
    Failure failure,
    Optional<String> atRisk,
    boolean letsGo) {
  public ServiceView {
    servers = List.copyOf(servers);
  }

  /**
   * One server here.
   *
   * @param fencing it must not be writable, and that is not verified yet
   * @param closed though that is not verified, its dead-man must have acted by now
   * @param reason of the fence
   * @param lastFailure why the last attempt of the fence did not succeed; empty when none failed
   * @param open it still takes writes, by its last poll, though its dead-man should have acted
   * @param inFlight it was told to be writable, and has not answered
   * @param changingSince when its replication was told something that it has not answered yet;
   *     {@link LeaseClock#NEVER} when there is no such command
   * @param facts of its last answered poll
   * @param factsAt when that was
   * @param differs it has transactions that the ACTIVE lacks, or left rows out: nobody shall follow
   *     it
   * @param gone how many transactions that it had as ACTIVE are not in its data any more
   * @param wrote it took the last writes that this site took, or nobody knows which one here did
   * @param lacks of the writes that clients were told are saved by another server here
   */
  public record Server(
      NodeAddress node,
      boolean fencing,
      boolean closed,
      String reason,
      String lastFailure,
      boolean open,
      boolean inFlight,
      long changingSince,
      Optional<ServerFacts> facts,
      long factsAt,
      boolean differs,
      long gone,
      boolean wrote,
      Gap lacks) {
    /** Whether it has been told something about its replication and has not answered. */
    boolean changing() {
      return changingSince != LeaseClock.NEVER;
    }

    /** Whether nothing but an operator can say that it takes no writes any more. */
    public boolean unsure() {
      return fencing && closed && !open && facts.filter(f -> !f.deadMan()).isPresent();
    }
  }

  /**
   * @param step of the promotion; ADOPT for a server that takes writes already
   */
  public record Opening(NodeAddress node, String step) {}

  /**
   * An operator's word that whatever is lost is lost.
   *
   * @param until it ends, {@link LeaseClock#NEVER} for none
   * @param silent sites with servers of the service that were not heard when it was given: it is
   *     about what only they have
   */
  public record AcceptedLoss(long until, Set<SiteId> silent) {
    public static final AcceptedLoss NONE = new AcceptedLoss(LeaseClock.NEVER, Set.of());

    public AcceptedLoss {
      silent = Set.copyOf(silent);
    }

    public boolean inForce(long now) {
      return until != LeaseClock.NEVER && now < until;
    }
  }

  /**
   * A promotion that failed.
   *
   * @param error empty when the last one did not
   * @param until no other one begins before that
   */
  public record Failure(String error, long until) {
    public static final Failure NONE = new Failure("", LeaseClock.NEVER);
    private static final long PAUSE = 3_000_000_000L;

    public static Failure of(String error, long now) {
      return new Failure(error, now + PAUSE);
    }

    /** One has succeeded since. */
    public Failure over() {
      return new Failure("", until);
    }

    public boolean pauses(long now) {
      return now < until;
    }
  }

  // ---- the role -----------------------------------------------------------------------------

  /** Whether this site could ask for the role, if only the lease counts. */
  public boolean free() {
    return !lease.holds() && (lease.claimable() || found.isPresent());
  }

  /** Whether the present epoch is being given up: that is final. */
  public boolean releasing() {
    return tenure.released() == lease.entry().epoch();
  }

  /** Pair mode: why the agreement would not grant this site the role now. */
  public Optional<String> claimBlocker() {
    return pair.flatMap(p -> p.claimBlocker(service.name()));
  }

  /**
   * Whether the service ever had an ACTIVE, as far as the ledger is known here. Before that its
   * servers are not MPP's: none is fenced because it takes writes.
   */
  boolean hadActive() {
    return lease.entry().servedBy().isPresent();
  }

  boolean lossAccepted(long now) {
    return accepted.inForce(now);
  }

  // ---- the servers --------------------------------------------------------------------------

  public boolean cluster() {
    return service.pool().roles() instanceof RoleRule.Cluster;
  }

  public Server server(NodeAddress node) {
    return any(s -> s.node().equals(node)).orElseThrow();
  }

  private Optional<Server> any(Predicate<Server> is) {
    for (int i = 0; i < servers.size(); i++) {
      if (is.test(servers.get(i))) {
        return Optional.of(servers.get(i));
      }
    }
    return Optional.empty();
  }

  /** Whether something here may be writable that must not be, as far as is known. */
  public boolean fencing() {
    return any(s -> s.fencing() || s.inFlight()).isPresent();
  }

  /** Whether a server here must be fenced and may be writable: not one that has had its time. */
  boolean mayWrite() {
    return any(s -> (s.fencing() && !s.closed()) || s.open() || s.inFlight()).isPresent();
  }

  /** A server that takes writes, must not, and cannot be fenced. */
  public Optional<Server> open() {
    return any(s -> s.open() && !cluster());
  }

  /** The server that takes writes as it may; of a cluster, the first one. */
  public Optional<NodeAddress> writer() {
    return pool.first(n -> n.state() == State.ACTIVE && n.pending() == PoolState.Pending.NONE)
        .filter(n -> pool.allowed())
        .map(PoolState.Node::address);
  }

  /** No server here can be writable, by everything that was commanded and answered. */
  public boolean noWriterPossible() {
    return opening.isEmpty()
        && pool.nodes().stream()
            .noneMatch(
                n ->
                    n.pending() != PoolState.Pending.NONE
                        || n.state() == State.ACTIVE
                        || mayWrite(n));
  }

  /** A duty that is neither verified nor covered by the server's dead-man. */
  private boolean mayWrite(PoolState.Node n) {
    Server s = server(n.address());
    return s.inFlight()
        || s.open()
        || (s.fencing()
            && (n.state() == State.STANDBY || (n.state() == State.UNKNOWN && !s.closed())));
  }

  /** The server that would be opened first now, by its own last poll. */
  public Optional<Server> candidate() {
    boolean onlyPinned = !cluster() && pool.pinned();
    Server behind = null;
    for (PoolState.Node n : pool.byPriority()) {
      Server s = server(n.address());
      if ((pinned(n) || (!onlyPinned && n.candidate()))
          && !s.fencing()
          && s.facts().isPresent()
          && !s.changing()) {
        if (pinned(n) || !pool.behind().contains(n.address())) {
          return Optional.of(s);
        }
        behind = behind == null ? s : behind;
      }
    }
    return Optional.ofNullable(behind);
  }

  private static boolean pinned(PoolState.Node n) {
    return n.override().pins() && n.state() == State.STANDBY && n.answers();
  }

  /** A server here that takes writes and becomes ACTIVE without being opened. */
  public Optional<Server> goesOn() {
    Optional<Server> first = adoptable();
    return first.isPresent() ? first : found.map(this::server);
  }

  /** One that takes writes though nobody was ever ACTIVE: it shall go on as the first. */
  public Optional<Server> adoptable() {
    return first.isEmpty()
        ? Optional.empty()
        : first.get().adopt().stream()
            .filter(s -> s.site().equals(self))
            .flatMap(s -> pool.node(s.node()).stream())
            .filter(n -> n.state() != State.ACTIVE && n.allowsPromotion())
            .map(n -> server(n.address()))
            .findFirst();
  }

  // ---- what they have -----------------------------------------------------------------------

  /**
   * Whether this site had every acknowledged write when who served last said so. In pair mode a
   * holder that is alone may have gone on without saying so, unless {@code rpo: zero} forbids it.
   */
  private boolean inSync() {
    boolean said = service.rpoZero() || (service.semiSync() && pair.isEmpty());
    return said && lease.entry().inSync().contains(self);
  }

  /** Whether nothing that was confirmed to a client is missing in what this server has. */
  public boolean everything(Server s) {
    return inSync()
        && (service.rpoZero() || pool.nodes().size() == 1)
        && doubts(s).isEmpty()
        && s.lacks() instanceof Gap.Nothing
        && s.facts().filter(this::received).isPresent();
  }

  /** Why its rows may not be what its position says; those that it wrote itself mostly are. */
  Map<Doubt, String> doubts(Server s) {
    Map<Doubt, String> said = s.facts().map(f -> f.copying().doubts()).orElse(Map.of());
    if (said.isEmpty() && s.gone() == 0) {
      return said; // nearly always
    }
    Map<Doubt, String> all = new TreeMap<>(said);
    all.remove(Doubt.OLDER_COPY); // as it is now
    if (wroteLast() && s.wrote()) {
      all.keySet().removeIf(d -> !d.ofAll());
    }
    if (s.gone() > 0) {
      all.put(Doubt.OLDER_COPY, Long.toString(s.gone()));
    }
    return all;
  }

  /**
   * What it acknowledged is in its data, or in the relay log that it had when its site was listed
   * as in sync. That its threads run now proves nothing: whoever started them may have thrown that
   * relay log away.
   */
  boolean received(ServerFacts f) {
    LeaseEntry g = lease.entry();
    RelayLog now = f.copying().relayLog();
    return wroteLast()
        || (g.relayLog().known()
            ? now.continues(g.relayLog())
            : f.receives() || f.replication().filter(r -> r.applierRunning()).isPresent());
  }

  boolean wroteLast() {
    return lease.entry().wroteLast(self);
  }
}
