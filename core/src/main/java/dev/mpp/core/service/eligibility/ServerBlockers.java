package dev.mpp.core.service.eligibility;

import static dev.mpp.core.text.ConnectFailureMessage.withoutHost;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.PromotionBlocker;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * Explains for each local server why it cannot be promoted. The status line, {@code mpp ready
 * --blockers} and the journal use these texts.
 */
public final class ServerBlockers {
  private ServerBlockers() {}

  /** Returns one blocker per server, in promotion order. */
  public static List<PromotionBlocker> of(ServiceTopology topology, LocalPoolState localPool) {
    return localPool.pool().byPriority().stream()
        .map(poolServer -> of(topology, localPool, poolServer))
        .toList();
  }

  static PromotionBlocker of(
      ServiceTopology topology, LocalPoolState localPool, PoolState.Server poolServer) {
    return blockerFor(
        topology.localSite(),
        poolServer,
        localPool.localServer(poolServer),
        localPool.pool().hasPinnedServer());
  }

  /** Returns the reasons why local servers cannot be promoted, separated by semicolons. */
  public static String describeAll(ServiceTopology topology, LocalPoolState localPool) {
    return of(topology, localPool).stream()
        .map(PromotionBlocker::description)
        .collect(Collectors.joining("; "));
  }

  /**
   * Returns the first condition of {@code PromotionCandidates.bestCandidate} that the server fails.
   *
   * @param onlyPinned whether only a server that an override forces to be ACTIVE may be promoted
   */
  private static PromotionBlocker blockerFor(
      SiteId site, PoolState.Server poolServer, LocalServerState localState, boolean onlyPinned) {

    String messageSuffix = poolServer.message().isEmpty() ? "" : ": " + poolServer.message();
    if (localState.fence.isPending()) {
      String lastFailure = localState.fence.lastFailure();
      return new PromotionBlocker(
          PromotionBlocker.Kind.NOT_FENCED,
          "%s is not verified read-only (%s%s)"
              .formatted(
                  poolServer.address(),
                  localState.fence.reason(),
                  lastFailure.isEmpty() ? "" : "; last attempt: " + lastFailure),
          "MPP keeps retrying the fence; if this persists, check that server");
    }
    if (poolServer.override().state().filter(ServerState::isFailed).isPresent()) {
      return blocker(
          poolServer.address(),
          "an override keeps " + poolServer.address() + " in " + poolServer.state() + messageSuffix,
          FaultCode.SERVER_OVERRIDE.remedyFor(site, poolServer.address()));
    }
    if (poolServer.state().isFailed()) {
      Fault fault =
          ServerDiagnosis.findFault(
                  site,
                  localState.toView(poolServer, 0, Optional.empty()),
                  poolServer.address().toString())
              .orElse(null);
      return fault == null
          ? blocker(poolServer.address(), poolServer.address() + " has failed" + messageSuffix, "")
          : blocker(poolServer.address(), fault.describe(OptionalLong.empty()), fault.remedy());
    }
    if (poolServer.isGivenUpAsUnreachable()) {
      return blocker(
          poolServer.address(),
          poolServer.address() + " has not responded since this node started" + messageSuffix,
          "start the server or restore connectivity; MPP uses it as soon as it responds");
    }
    return blockerForUnfailed(site, poolServer, localState, onlyPinned);
  }

  /** Returns the blocker of a server that has not failed. */
  private static PromotionBlocker blockerForUnfailed(
      SiteId site, PoolState.Server poolServer, LocalServerState localState, boolean onlyPinned) {
    if (poolServer.pending() != PoolState.Pending.NONE) {
      String action = poolServer.pending() == PoolState.Pending.FENCING ? "fenced" : "promoted";
      return blocker(
          poolServer.address(),
          poolServer.address() + " is being " + action,
          "wait for the operation to finish");
    }
    if (poolServer.type() == ServerType.READ_ONLY) {
      return blocker(
          poolServer.address(),
          poolServer.address() + " cannot be promoted: it is listed as read-only in mpp.yml",
          "");
    }
    if (!poolServer.override().allowsPromotion()) {
      return blocker(
          poolServer.address(),
          "an override keeps "
              + poolServer.address()
              + " from being promoted: "
              + poolServer.override(),
          FaultCode.SERVER_OVERRIDE.remedyFor(site, poolServer.address()));
    }
    if (onlyPinned && !poolServer.override().pinsActive()) {
      return blocker(
          poolServer.address(),
          "the role is pinned to a server other than " + poolServer.address(),
          "remove the override of the pinned server");
    }
    if (localState.replicationChanges.hasPendingCommand()) {
      return blocker(
          poolServer.address(),
          "replication is starting on " + poolServer.address(),
          "wait for the operation to finish");
    }
    boolean pollFailed =
        !poolServer.isLastPollHealthy() && poolServer.lastPoll() != PoolState.LastPoll.NONE;
    return blocker(
        poolServer.address(),
        pollFailed
            ? "the last poll of %s failed: %s"
                .formatted(poolServer.address(), withoutHost(poolServer.message()))
            : "MPP is still checking " + poolServer.address(),
        "wait for the next polls");
  }

  private static PromotionBlocker blocker(ServerAddress server, String description, String remedy) {
    return blocker(server, description, Remedy.of(remedy));
  }

  private static PromotionBlocker blocker(ServerAddress server, String description, Remedy remedy) {
    return new PromotionBlocker(
        PromotionBlocker.Kind.SERVER_INELIGIBLE, description, remedy, Optional.of(server));
  }
}
