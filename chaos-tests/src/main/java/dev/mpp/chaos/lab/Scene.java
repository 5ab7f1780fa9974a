package dev.mpp.chaos.lab;

import dev.mpp.chaos.lab.Part.Order;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Place;
import dev.mpp.chaos.process.Trouble;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A deployment that is whole, and the clients that use it, just before something is done to it: who
 * is who, and the simple things that can be done to them.
 *
 * @param active the site whose server takes writes
 * @param leader the site that leads the replication of the ledger
 * @param turn number of the run, from 0: some cases go through several variants
 * @param seed of every random choice
 */
public record Scene(Deployment lab, Load load, Site active, Site leader, int turn, long seed) {
  /** Of a start on a machine that has much else to do. */
  private static final Duration LIMIT = Duration.ofMinutes(5);

  private static final Duration SOON = Duration.ofSeconds(3);
  private static final Duration LOOK = Duration.ofMillis(250);
  private static final Duration ELECTED_WITHIN = Duration.ofSeconds(3);
  private static final double RENEWED_SECONDS = 0.6;

  /**
   * Waits until one server takes writes and DNS names it, the other one is in step, every writer is
   * content, and the nodes say that a failover would lose nothing.
   *
   * @throws Trouble when it does not come to that
   */
  static Scene begin(Deployment lab, Load load, int turn, long seed) {
    long start = System.nanoTime();
    BooleanSupplier ready = () -> content(lab, load, start) && lab.missing().isEmpty();
    boolean whole = Deadline.await(SOON, LOOK, ready);
    if (!whole) {
      load.ease(true); // on a small machine replicas that are behind would stay so
      whole = Deadline.await(LIMIT, LOOK, ready);
      load.ease(false);
    }

    // One probe may be late.
    Optional<Place> active = whole ? load.active().or(load::active) : Optional.empty();
    if (active.isEmpty()) {
      throw new Trouble(
          "the deployment did not become whole within %d s: %s; %s"
              .formatted(LIMIT.toSeconds(), load.complaint(), lab.missing().orElse("")),
          "the logs are in " + lab.folder());
    }
    Site site = lab.named(active.get().site());
    return new Scene(lab, load, site, lab.leader().orElse(site), turn, seed);
  }

  private static boolean content(Deployment lab, Load load, long start) {
    Optional<String> ended = lab.ended();
    if (ended.isPresent()) {
      throw new Trouble(ended.get());
    }
    long now = System.nanoTime();
    return now - start > 1_000_000_000L
        && load.inStep()
        && load.allAckedSince(now - 500_000_000L)
        && load.smoothSince(now - 1_000_000_000L);
  }

  /**
   * The same with another leader than the ACTIVE, which lasts a moment only, because the leadership
   * follows the ACTIVE. That one is cut off from the members until they have elected one of them,
   * well within its lease, and is healed; it has renewed then, and asks for the leadership about a
   * second later.
   */
  Scene withOtherLeader() {
    var _ = witness(0); // a pair has no leader
    Scene next = this;
    for (int i = 0; i < 10; i++) {
      Optional<Site> other = next.otherLeader();
      // On a busy machine the election may have cost the ACTIVE its lease: then once more.
      if (other.isPresent() && load.writable().equals(Optional.of(load.place(next.active)))) {
        return new Scene(lab, load, next.active, other.get(), turn, seed);
      }
      next = begin(lab, load, turn, seed);
    }
    throw new Trouble("no other member could be made the leader", lab.describe());
  }

  private Optional<Site> otherLeader() {
    others().forEach(site -> lab.sever(active, site));
    boolean elected = Deadline.await(ELECTED_WITHIN, () -> leaderOfOthers().isPresent());
    lab.heal();
    BooleanSupplier fresh = () -> lab.says(active, g -> g.ledgerAge() < RENEWED_SECONDS);
    boolean renewed = elected && Deadline.await(ELECTED_WITHIN, fresh);
    return renewed ? leaderOfOthers() : Optional.empty();
  }

  /** A leader that is not the ACTIVE, in the eyes of another member. */
  private Optional<Site> leaderOfOthers() {
    return others()
        .flatMap(site -> lab.gauges(site).flatMap(Gauges::leader).stream())
        .map(lab::named)
        .filter(leader -> !leader.equals(active))
        .findFirst();
  }

  private Stream<Site> others() {
    return lab.sites().stream().filter(site -> !site.equals(active));
  }

  /** The first one in the first run, the second one in the second, and so on round and round. */
  @SafeVarargs
  final <T> T inTurn(T... variants) {
    return variants[turn % variants.length];
  }

  /** The one that takes writes. */
  DatabaseServer server() {
    return own().server(active);
  }

  /** A planned one, to the standby. */
  public Injury switchover() {
    Runnable order =
        () -> {
          // It waits for a target that applies late, which on a small machine would stay so.
          var late = CompletableFuture.delayedExecutor(8, TimeUnit.SECONDS);
          var eases = CompletableFuture.runAsync(() -> load.ease(true), late);
          try {
            own().switchover(standby());
          } finally {
            eases.cancel(false);
            load.ease(false);
          }
        };
    return new Injury("switchover", order);
  }

  public Site standby() {
    return lab.peer(active);
  }

  /** One of them: in turn. */
  public Site witness(int turn) {
    List<Site> witnesses = lab.sites().stream().filter(Site::witness).toList();
    if (witnesses.isEmpty()) {
      throw new Trouble("this case needs a witness", "play it with --sites 3");
    }
    return witnesses.get(turn % witnesses.size());
  }

  /** For what can be done to processes of this machine only. */
  public Lab own() {
    if (lab instanceof Lab own) {
      return own;
    }
    throw new Trouble("this is done to processes of this machine only", "play it with ./mpp chaos");
  }

  public Injury isolate(Site site) {
    return new Injury("isolate " + site.label(), List.of(site), () -> lab.isolate(site));
  }

  /** From the other sites; clients still reach it. */
  Injury split(Site site) {
    return new Injury("split " + site.label(), List.of(site), () -> lab.split(site));
  }

  /** Both ways between two sites. */
  public Injury link(Site a, Site b) {
    return new Injury("cut " + a + " - " + b, List.of(a, b), () -> lab.sever(a, b));
  }

  /** What the first one sends vanishes, and it hears the other one. */
  public Injury deaf(Site from, Site to) {
    return new Injury("cut " + from + " -> " + to, List.of(from, to), () -> lab.cut(from, to));
  }

  /** SIGKILL, in this order. */
  public Injury kill(Site site, Part... parts) {
    String all = Stream.of(parts).map(Part::toString).collect(Collectors.joining(" and "));
    Runnable kill = () -> Stream.of(parts).forEach(part -> lab.order(Order.KILL, part, site));
    return new Injury("kill " + all + " of " + site, kill);
  }

  /** Of a lab in which each site has its own. */
  Injury hangDisk(Site site) {
    return new Injury("disk of " + site + " hangs", own().disk(site)::hang);
  }

  /** SIGSTOP. */
  public Injury freeze(Site site, Part part) {
    List<Site> severed = part == Part.NODE ? List.of(site) : List.of();
    return new Injury(
        "freeze " + part + " of " + site, severed, () -> lab.order(Order.FREEZE, part, site));
  }
}
