package dev.mpp.chaos.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Checks one service from the position of a client outside all sites. It observes only the servers,
 * their acknowledged commits and the true state of the uplinks or load balancers, never a
 * controller.
 */
final class SimOutsideClient {
  private static final long SECOND_NANOS = 1_000 * SimWorld.MS;
  private static final long SAMPLE_NANOS = 250 * SimWorld.MS;

  private final SimWorld world;
  private final SimService service;
  private final IntPredicate isSiteReachable;
  private final long initialPromotions;
  private final List<String> violations = new ArrayList<>();
  private int writableSite;
  private int moves;

  /** The service must have a writable server. */
  SimOutsideClient(SimWorld world, SimService service, IntPredicate isSiteReachable) {
    this.isSiteReachable = isSiteReachable;
    this.world = world;
    this.service = service;
    this.writableSite = service.writer().orElseThrow().site;
    this.initialPromotions = world.checker.promotions();
  }

  List<String> violations() {
    return List.copyOf(violations);
  }

  /** Advances the simulation, and counts how often the writable server changes sites. */
  void observe(long nanos) {
    for (long end = world.time.now() + nanos; world.time.now() < end; ) {
      world.advance(Math.min(SAMPLE_NANOS, end - world.time.now()));
      int site = service.writer().map(server -> server.site).orElse(writableSite);
      moves += site == writableSite ? 0 : 1;
      writableSite = site;
    }
  }

  /** Requires an acknowledged commit at a reachable site within the time limit. */
  void expectCommit(int seconds, String situation) {
    for (int i = 0; i < seconds; i++) {
      service.catchUp();
      long start = world.time.now();
      observe(SECOND_NANOS);
      service.catchUp();
      if (service.writer().filter(server -> isSiteReachable.test(server.site)).isPresent()
          && world.checker.hasAcknowledgedSince(service, start)) {
        return;
      }
    }
    violations.add("an outside client could not commit for %d s %s".formatted(seconds, situation));
  }

  /**
   * Records a violation if the ACTIVE site has changed more than {@code limit} times since this
   * client started.
   *
   * @param situation the scenario's description, for the message
   */
  void expectMovesAtMost(int limit, String situation) {
    if (moves > limit) {
      violations.add("the role moved %d times (limit %d) %s".formatted(moves, limit, situation));
    }
  }

  /** Requires that no server was fenced or promoted since this client started. */
  void expectNoInterruption(String situation) {
    if (world.checker.promotions() != initialPromotions || service.writer().isEmpty()) {
      violations.add("writes were interrupted " + situation);
    }
  }
}
