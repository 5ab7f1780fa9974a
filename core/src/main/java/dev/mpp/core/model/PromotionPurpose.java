package dev.mpp.core.model;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.model.PromotionBlocker.Kind;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The occasion for asking whether a site or server could be promoted. Each purpose tolerates some
 * of the blockers that a site publishes. See {@link PoolView#blockersFor} and {@link
 * ServerView#blockersFor}.
 */
public enum PromotionPurpose {
  /** Replacing a failed ACTIVE server now. Tolerates the hold-down of an admitted server. */
  OUTAGE,
  /**
   * Telling operators about a future outage. Like {@link #OUTAGE}, but also tolerates the one poll
   * that a recovered server needs to become STANDBY.
   */
  FORECAST,
  /** A planned move. Tolerates that a server must first become the semi-sync replica. */
  SWITCHOVER,
  /**
   * Ranking the sites for a vacant lease. Tolerates a lost quorum, which views still report just
   * after the quorum returns.
   */
  LEASE_RANKING,
  /** Returning an unused lease to the last ACTIVE site, which rejoins the in-sync set with it. */
  GIVE_BACK,
  /** Choosing the semi-sync replica. Requires only a healthy pool and a quorum. */
  SEMI_SYNC_REPLICA;

  /** Blockers that apply only while another site has the ACTIVE role, or MPP only observes. */
  private static final Set<Kind> TRANSIENT =
      EnumSet.of(Kind.LEASE_HELD, Kind.OUTRANKED, Kind.AWAITING_PEER_VIEWS, Kind.OBSERVED);

  /** Blockers that end when a recovered server without blockers becomes STANDBY. */
  private static final Set<Kind> ENDED_BY_RECOVERY =
      EnumSet.of(Kind.NO_CANDIDATE, Kind.SERVER_INELIGIBLE, Kind.RELAY_LOG_AT_RISK);

  private static final Set<Kind> ENDED_BY_GIVE_BACK =
      EnumSet.of(Kind.SWITCHOVER_IN_PROGRESS, Kind.NOT_IN_SYNC, Kind.RELAY_LOG_AT_RISK);

  List<PromotionBlocker> findBlockers(PoolView pool) {
    if (accepts(pool)) {
      return List.of();
    }
    List<PromotionBlocker> lasting =
        pool.blockers().stream().filter(blocker -> !TRANSIENT.contains(blocker.kind())).toList();
    return lasting.isEmpty()
        ? List.of(new PromotionBlocker(Kind.OTHER, pool.reason(), Remedy.of(mpp("status"))))
        : lasting;
  }

  private boolean accepts(PoolView pool) {
    return switch (this) {
      case OUTAGE -> pool.eligible() || pool.findHeldDownSuccessor().isPresent();
      case FORECAST ->
          OUTAGE.accepts(pool)
              || (ENDED_BY_RECOVERY.containsAll(listKinds(pool))
                  && pool.servers().stream()
                      .anyMatch(server -> server.blockers().filter(List::isEmpty).isPresent()));
      case SWITCHOVER ->
          pool.eligible() || listKinds(pool).equals(List.of(Kind.NOT_SEMI_SYNC_REPLICA));
      case LEASE_RANKING -> pool.eligible() || (pool.progress() >= 0 && pool.hasLostQuorum());
      case GIVE_BACK -> ENDED_BY_GIVE_BACK.containsAll(listKinds(pool));
      case SEMI_SYNC_REPLICA -> pool.status() == HealthLevel.OK && !pool.hasLostQuorum();
    };
  }

  /** Returns the kinds of the pool's blockers, without {@code LEASE_HELD}. */
  private static List<Kind> listKinds(PoolView pool) {
    return pool.blockers().stream()
        .map(PromotionBlocker::kind)
        .filter(kind -> kind != Kind.LEASE_HELD)
        .toList();
  }

  List<PromotionBlocker> findBlockers(ServerView server) {
    if (this == FORECAST && server.blockers().isPresent()) {
      return server.blockers().get();
    }
    return findProblem(server).stream()
        .map(
            problem ->
                new PromotionBlocker(
                    Kind.SERVER_INELIGIBLE,
                    server.address() + " " + problem,
                    Remedy.of(mpp("status")),
                    Optional.of(server.address())))
        .toList();
  }

  /** Returns what the server's state and last poll show, without its site's conclusion. */
  private Optional<String> findProblem(ServerView server) {
    if (!server.isPromotable()) {
      return Optional.of("is excluded from promotion");
    }
    if (this == SEMI_SYNC_REPLICA) {
      return Optional.empty();
    }
    if (server.state() != ServerState.STANDBY
        && !(server.admitted() && (this == OUTAGE || this == FORECAST))) {
      return Optional.of("is not a standby");
    }
    return server
        .facts()
        .map(
            facts -> {
              if (!facts.vitals().unwritableReason().isEmpty()) {
                return "would be unable to accept writes: " + facts.vitals().unwritableReason();
              }
              return facts.galera().isPresent() && facts.isReadOnly()
                  ? "is read-only"
                  : ConsistencyRisk.describe(facts.integrity().risks());
            })
        .filter(problem -> !problem.isEmpty());
  }
}
