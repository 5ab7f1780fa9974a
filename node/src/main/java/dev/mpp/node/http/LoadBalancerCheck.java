package dev.mpp.node.http;

import dev.mpp.core.lease.Management;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.NodeSnapshot.SiteAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Whether a load balancer may send clients to a server, of whichever site: every node answers for
 * all, so that a balancer goes on while any of them is there.
 *
 * <pre>
 * check  UP iff, never polled excepted          and
 * rw     ACTIVE  × OK OK_INFO OK_WARN (OK_CRITICAL)   the site is the one that the name server hands
 *                                                     out ({@link NodeSnapshot#serving}), pool OK
 * ro     STANDBY × OK                                 pool OK
 *        ACTIVE  as rw                                no STANDBY of the pool is OK
 * local  UNKNOWN STANDBY ACTIVE × all but FAIL        pool OK
 * all                                                 snapshot younger than the lease
 * </pre>
 *
 * What another site says of its server counts for {@code ro} and {@code local} while it is the
 * present. For {@code rw} the ledger is enough where the site is silent and has one server only;
 * its newest word may contradict it, if it was said since the ledger confirmed the role.
 *
 * @param criticalIsUp whether an ACTIVE node at OK_CRITICAL still takes writes
 * @param lease a snapshot older than that says nothing, and neither does a ledger
 */
public record LoadBalancerCheck(boolean criticalIsUp, Duration lease) {

  private static final Set<State> NOT_FAILED =
      EnumSet.of(State.UNKNOWN, State.STANDBY, State.ACTIVE);

  /** What a check asks. */
  public enum Kind {
    RW,
    RO,
    LOCAL
  }

  /** The answer of a check. */
  public enum Answer {
    UP,
    DOWN,
    /** This node cannot say, for example because it was just started; others may. */
    UNKNOWN,
    /** No site has such a server. */
    NO_SUCH_NODE
  }

  /** An answer and one line that says why. */
  public record Verdict(Answer answer, String reason) {
    /** The line for the response body, for example {@code DOWN 10.0.0.1:3306 STANDBY/OK}. */
    public String line() {
      return switch (answer) {
        case UP -> "UP " + reason;
        case UNKNOWN -> "UNKNOWN " + reason;
        case DOWN, NO_SUCH_NODE -> "DOWN " + reason;
      };
    }
  }

  /**
   * A server in the pool that a service has at a site.
   *
   * @param pool as the site showed it last; empty before that
   * @param silent for how long the site has not been heard, if too long for that to be the present
   */
  private record Place(
      NodeAddress server,
      NodeSnapshot.Service service,
      SiteAddress at,
      Optional<PoolView> pool,
      Optional<String> silent) {

    Optional<NodeView> view() {
      return pool.stream()
          .flatMap(p -> p.nodes().stream())
          .filter(n -> n.address().equals(server))
          .findFirst();
    }

    boolean exists() {
      return at.pool().contains(server) || view().isPresent();
    }

    String what() {
      return view()
          .map(
              n ->
                  server
                      + " "
                      + n.state()
                      + "/"
                      + n.status()
                      + n.override().map(o -> " (override: " + o.what() + ")").orElse(""))
          .orElse(server.toString());
    }
  }

  /**
   * Judges a server. One that is in several pools is UP only if it is in each.
   *
   * @param service restricts the question to the pools of one service
   * @param now of the clock that the snapshot's instants come from
   */
  public Verdict judge(
      Kind kind, NodeAddress node, Optional<ServiceName> service, NodeSnapshot s, long now) {
    List<Place> places = new ArrayList<>();
    for (NodeSnapshot.Service v : s.services()) {
      if (service.isEmpty() || v.name().equals(service.get())) {
        v.addresses().stream()
            .map(at -> place(node, v, at, s, now))
            .filter(Place::exists)
            .forEach(places::add);
      }
    }
    if (places.isEmpty()) {
      return new Verdict(
          Answer.NO_SUCH_NODE,
          node + " is not a server of any site" + service.map(n -> " for " + n).orElse(""));
    }
    long age = now - s.takenAt();
    if (age > lease.toNanos()) {
      return unknown(
          node + ": nothing was decided here for " + age / 1_000_000 + " ms, the loop is stuck");
    }
    Verdict verdict = down("");
    for (Place place : places) {
      verdict = kind == Kind.RW ? readWrite(place, s, now) : reads(kind, place);
      if (verdict.answer() != Answer.UP) {
        return verdict;
      }
    }
    return verdict;
  }

  private static Place place(
      NodeAddress node, NodeSnapshot.Service v, SiteAddress at, NodeSnapshot s, long now) {
    if (at.site().equals(s.local().site())) {
      return new Place(node, v, at, s.local().pool(v.name()), Optional.empty());
    }
    Optional<NodeSnapshot.Peer> peer = s.peer(at.site());
    boolean kept = v.restarting() && v.entry().named().equals(Optional.of(at.site()));
    Optional<String> silent =
        kept || peer.filter(p -> p.fresh(now)).isPresent()
            ? Optional.empty()
            : Optional.of(
                peer.filter(p -> p.heardAt() != Long.MIN_VALUE)
                    .map(p -> "not heard for " + (now - p.heardAt()) / 1_000_000 + " ms")
                    .orElse("not heard yet"));
    Optional<PoolView> pool = peer.flatMap(p -> p.view()).flatMap(view -> view.pool(v.name()));
    return new Place(node, v, at, pool, silent);
  }

  private Verdict readWrite(Place p, NodeSnapshot s, long now) {
    NodeSnapshot.Service v = p.service();
    boolean own = p.at().site().equals(s.local().site());
    if (s.ledgerFreshAt() == Long.MIN_VALUE) {
      return unknown(p.server() + ": this node was just started and does not know yet who writes");
    }
    if (now - s.ledgerFreshAt() > lease.toNanos()) {
      return unknown(
          p.server() + ": this node does not reach the others and cannot know who writes");
    }
    boolean told = own || p.at().told();
    Optional<Verdict> contradicts = told ? contradicts(p) : Optional.empty();
    if (contradicts.isPresent()) {
      return contradicts.get();
    }
    if (own && p.view().filter(n -> n.req() < 0).isPresent()) {
      return unknown(p.what() + ", not polled yet");
    }
    boolean observed = v.entry().settings().is(Management.Mode.OBSERVED);
    if (!v.entry().named().equals(Optional.of(p.at().site()))) {
      return down(
          p.what()
              + (observed
                  ? ", observed, and the sites do not agree that this one takes writes"
                  : ", but " + p.at().site() + " does not hold the lease"));
    }
    if (own && !observed && !v.holding()) {
      return v.restarting()
          ? unknown(p.what() + ": this node was just started and does not hold the lease yet")
          : down(p.what() + ", but this site does not hold the lease");
    }
    Optional<NodeSnapshot.Serving> serving = s.serving(v, lease.toNanos());
    if (serving.isEmpty() || !confirmed(p, serving.get(), own)) {
      return unknown(
          p.server() + ": " + p.at().site() + " has not said lately which server is ACTIVE");
    }
    long end = serving.get().leaseEnd();
    if ((own && !observed && v.validUntil() - now <= 0) || end - now <= 0) {
      return down(
          p.what()
              + (serving.get().agreed() || observed
                  ? ", but the lease has run out"
                  : ", but the sites have not agreed yet that it takes writes"));
    }
    return up(
        (told ? p.what() : p.server() + " by the ledger")
            + (observed ? ", observed" : ", epoch " + v.entry().epoch()));
  }

  /** What the site itself says of a server that cannot be the one that takes writes. */
  private Optional<Verdict> contradicts(Place p) {
    if (p.pool().filter(pool -> pool.status() == Status.FAIL).isPresent()) {
      return Optional.of(down(p.what() + ", pool " + p.pool().get().name() + " is FAIL"));
    }
    if (p.pool().isPresent() && p.view().isEmpty()) {
      return Optional.of(down(p.server() + ", " + p.at().site() + " does not have it in its pool"));
    }
    return p.view().filter(n -> n.req() >= 0 && !activeAndFit(n)).map(n -> down(p.what()));
  }

  /** Whether it is this one of the site's servers: only the site itself can tell, and lately. */
  private static boolean confirmed(Place p, NodeSnapshot.Serving serving, boolean own) {
    boolean one = p.at().pool().size() == 1 && p.at().pool().contains(p.server());
    return one
        || own
        || (!serving.unheard()
            && p.silent().isEmpty()
            && p.at().told()
            && p.at().active().contains(p.server()));
  }

  private Verdict reads(Kind kind, Place p) {
    if (p.silent().isPresent()) {
      return down(p.server() + ", " + p.at().site() + " is " + p.silent().get());
    }
    if (p.view().isEmpty()) {
      return down(p.server() + ", " + p.at().site() + " does not have it in its pool");
    }
    NodeView node = p.view().get();
    PoolView pool = p.pool().orElseThrow();
    if (node.req() < 0) {
      return down(p.what() + ", not polled yet");
    }
    if (pool.status() == Status.FAIL) {
      return down(p.what() + ", pool " + pool.name() + " is FAIL");
    }
    if (kind == Kind.LOCAL) {
      boolean well = NOT_FAILED.contains(node.state()) && takesTraffic(node.status());
      return well ? up(p.what()) : down(p.what());
    }
    if (standbyAndOk(node)) {
      return up(p.what());
    }
    if (!activeAndFit(node)) {
      return down(p.what());
    }
    return pool.nodes().stream().anyMatch(LoadBalancerCheck::standbyAndOk)
        ? down(p.what() + ", a STANDBY takes the reads")
        : up(p.what() + ", no STANDBY is OK");
  }

  private boolean activeAndFit(NodeView node) {
    return node.state() == State.ACTIVE
        && switch (node.status()) {
          case OK, OK_INFO, OK_WARN -> true;
          case OK_CRITICAL -> criticalIsUp;
          case FAIL -> false;
        };
  }

  private static boolean standbyAndOk(NodeView node) {
    return node.state() == State.STANDBY && node.status() == Status.OK && node.req() >= 0;
  }

  private static boolean takesTraffic(Status status) {
    return switch (status) {
      case OK, OK_INFO, OK_WARN, OK_CRITICAL -> true;
      case FAIL -> false;
    };
  }

  private static Verdict up(String reason) {
    return new Verdict(Answer.UP, reason);
  }

  private static Verdict down(String reason) {
    return new Verdict(Answer.DOWN, reason);
  }

  private static Verdict unknown(String reason) {
    return new Verdict(Answer.UNKNOWN, reason);
  }
}
