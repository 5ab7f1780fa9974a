package dev.mpp.core.service.lifecycle;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.promotion.PromotionState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.singlesite.SingleSiteContinuity;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import dev.mpp.core.service.writability.Writability;
import dev.mpp.core.settings.SiteSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a pool's servers can be changed by a reload. A new server needs no check, because
 * it is polled and fenced if writable. A removed server is left as it is, so it must be known to be
 * read-only, and under {@code rpo: zero} nothing may rely on its ACKs.
 */
public final class PoolReloadValidator {
  private static final String RETRY_REMEDY = "reload again when that has finished (mpp status)";

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final PromotionState promotionState;
  private final SingleSiteContinuity singleSite;
  private final WriterDiscovery discovery;

  public PoolReloadValidator(
      ServiceContext context,
      PromotionState promotionState,
      SingleSiteContinuity singleSite,
      WriterDiscovery discovery) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.promotionState = promotionState;
    this.singleSite = singleSite;
    this.discovery = discovery;
  }

  /**
   * Returns a refusal for each removed server that may be writable. Needs only the pool state.
   *
   * @param newPool empty if the whole service is removed
   */
  public static List<OperatorResult> findObstacles(PoolState pool, Optional<PoolConfig> newPool) {
    Set<ServerAddress> remaining = addresses(newPool);
    return pool.servers().stream()
        .filter(server -> !remaining.contains(server.address()))
        .flatMap(server -> checkRemoval(server, pool).stream())
        .toList();
  }

  private static Optional<OperatorResult> checkRemoval(PoolState.Server server, PoolState pool) {
    if (server.state() == ServerState.ACTIVE) {
      return Optional.of(
          OperatorResult.refused(
              server.address()
                  + " is ACTIVE and cannot be removed from pool "
                  + pool.config().name(),
              "give the role to another server first (mpp switchover, or mpp server set "
                  + server.address()
                  + " --state STANDBY), then reload again"));
    }
    return server.mayBeWritable()
        ? Optional.of(
            OperatorResult.refused(server.address() + " is being promoted or fenced", RETRY_REMEDY))
        : Optional.empty();
  }

  /**
   * Returns a refusal for removing the last writer or the semi-sync replica under {@code rpo:
   * zero}, because they may have the only copy of a commit. If the lease entry does not name them,
   * every server of the site is affected.
   *
   * @param removed the servers removed from a service that remains
   */
  public static List<OperatorResult> findIrreplaceableServers(
      SiteSettings.Service service,
      SiteId localSite,
      LeaseEntry entry,
      List<ServerAddress> removed) {
    boolean serverRecorded =
        entry.lastWriterSite().equals(Optional.of(localSite))
            ? entry.writer().isPresent()
            : !entry.relayLog().server().isEmpty();
    return service.rpoZero() && entry.inSyncSites().contains(localSite)
        ? removed.stream()
            .filter(
                server ->
                    !serverRecorded
                        || entry.writer().equals(Optional.of(server))
                        || entry.relayLog().belongsTo(server))
            .map(
                server ->
                    OperatorResult.refused(
                        "%s has acknowledged writes that another server of %s may lack (rpo: zero)"
                            .formatted(server, localSite),
                        Remedy.of(
                                "while another server is ACTIVE, run", mpp("server remove", server))
                            .then("to accept losing those writes, set rpo: availability first")))
            .toList()
        : List.of();
  }

  /** Returns all obstacles, including those that only the managing controller knows. */
  public List<OperatorResult> findObstacles(Optional<PoolConfig> newPool, long nowNanos) {
    Set<ServerAddress> remaining = addresses(newPool);
    if (remaining.equals(addresses(Optional.of(localPool.pool().config())))) {
      return List.of();
    }
    List<OperatorResult> obstacles = new ArrayList<>(findObstacles(localPool.pool(), newPool));
    if (!obstacles.isEmpty()) {
      return obstacles;
    }
    if (newPool.isEmpty() && lease.entry().holder().equals(Optional.of(topology.localSite()))) {
      return List.of(
          OperatorResult.refused(
              topology.localSite() + " holds the lease for " + topology.name(),
              "move the service (mpp switchover) or release it (mpp service release), then reload again"));
    }
    if (discovery.isDiscovering()) {
      return List.of(
          OperatorResult.refused(
              "MPP has just started and is still discovering the writable server of "
                  + topology.name(),
              RETRY_REMEDY));
    }
    for (LocalServerState server : localPool.localServers()) {
      boolean removed = !remaining.contains(server.address);
      Writability writability = localPool.assessWritability(server, nowNanos);
      // A reload that keeps the server may be the way to make it fenceable again.
      boolean mayBeWritable =
          removed
              ? writability.isFenceInProgress() || writability.restsOnPermit()
              : topology.isSingleSite()
                  && writability.isFenceInProgress()
                  && !writability.isSeenWritable();
      boolean adopting =
          (removed || topology.isSingleSite()) && promotionState.isAdopting(server.address);
      if (mayBeWritable || adopting) {
        obstacles.add(
            OperatorResult.refused(
                server.address
                    + " may be writable: "
                    + (mayBeWritable && server.fence.isPending()
                        ? server.fence.reason()
                        : "it is being promoted"),
                RETRY_REMEDY));
      } else if (removed && singleSite.mayStoredListBeStale()) {
        String reason =
            "after a restart, MPP would wait for %s to fence itself".formatted(server.address);
        obstacles.add(
            OperatorResult.refused(reason, "reload again once a server is ACTIVE (mpp status)"));
      } else if (removed) {
        Optional.ofNullable(checkInactiveRemoval(server, newPool.isPresent(), remaining))
            .ifPresent(obstacles::add);
      }
    }
    return obstacles;
  }

  /**
   * Returns why a server that is not ACTIVE cannot be removed, or null if it can.
   *
   * @param serviceRemains whether the new configuration still has the service
   * @param remaining the servers that stay configured
   */
  private @Nullable OperatorResult checkInactiveRemoval(
      LocalServerState server, boolean serviceRemains, Set<ServerAddress> remaining) {
    PoolState pool = localPool.pool();

    if (pool.paused()
        && !ownership.isHeldByOtherSite()
        && pool.stickyActive().contains(server.address)) {
      return OperatorResult.refused(
          server.address + " keeps the role while the service is paused",
          "mpp resume first, then reload again");
    }
    ServerFacts facts = server.polls.facts().orElse(null);
    if (facts != null && !facts.isReadOnly()) {
      return OperatorResult.refused(
          server.address + " is writable", "make it read-only, then reload again");
    }
    String noActiveReason =
        lease.isCaughtUp()
            ? "no server has been ACTIVE yet"
            : "this node has not read the lease store since it started (mpp status)";
    // Before the first ACTIVE server, an unobserved server may be the one that the application
    // uses.
    if (!ownership.hasEverHadActive() && (facts == null || server.polls.pollFailure() != null)) {
      return OperatorResult.refused(
          server.address + " is unreachable and may be writable, and " + noActiveReason,
          "start the server; if it is permanently lost, restart MPP without it");
    }
    // The server that the application used may already be read-only.
    boolean dataExistsElsewhere =
        localPool.localServers().stream()
            .filter(other -> facts != null && remaining.contains(other.address))
            .flatMap(other -> other.polls.facts().stream())
            .anyMatch(other -> other.executed().contains(Objects.requireNonNull(facts).executed()));
    if (serviceRemains && !ownership.hasEverHadActive() && !dataExistsElsewhere) {
      return OperatorResult.refused(
          server.address
              + " has transactions that no other server of its pool has, and "
              + noActiveReason,
          "reload again once a server is ACTIVE (mpp status); if you do not need those"
              + " transactions, restart MPP without the server");
    }
    // The ACTIVE server accepts an ACK from any replica.
    boolean acknowledges =
        !topology.hasMoreThanTwoServers()
            || server.replicationChanges.hasPendingCommand()
            || (facts != null && facts.semiSync().acknowledging());
    return serviceRemains
            && topology.service().rpoZero()
            && server.polls.pollFailure() == null
            && server.polls.isIoThreadStarted()
            && acknowledges
        ? OperatorResult.refused(
            server.address
                + " is still replicating and would send semi-sync ACKs for commits that no"
                + " standby in the pool has (rpo: zero)",
            Remedy.of("run", mpp("server remove", server.address)))
        : null;
  }

  private static Set<ServerAddress> addresses(Optional<PoolConfig> pool) {
    return pool.stream()
        .flatMap(p -> p.servers().stream())
        .map(PoolConfig.Member::address)
        .collect(Collectors.toSet());
  }
}
