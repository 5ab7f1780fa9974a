package dev.mpp.core.service.operator;

import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.promotion.Promotion;
import dev.mpp.core.service.promotion.PromotionState;
import dev.mpp.core.service.role.ServiceRole;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.switchover.TrafficDrain;
import java.util.List;
import java.util.Optional;

/** Derives the {@link FailoverPhase} that this site reports in its view. Event-loop thread only. */
public final class FailoverPhaseReporter {
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final PromotionState promotionState;
  private final TrafficDrain trafficDrain;

  public FailoverPhaseReporter(
      ServiceContext context, PromotionState promotionState, TrafficDrain trafficDrain) {
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.promotionState = promotionState;
    this.trafficDrain = trafficDrain;
  }

  /** Returns empty while the site serves normally or is a standby. */
  Optional<FailoverPhase> currentPhase(ServiceRole role, List<ServerView> servers, long nowNanos) {
    return switch (role) {
      case ServiceRole.Standby _, ServiceRole.Failsafe _, ServiceRole.Unmanaging _ ->
          Optional.empty();
      case ServiceRole.Active _ -> phaseWhileActive(servers, nowNanos);
      case ServiceRole.SteppingDown _ -> Optional.of(phaseWhileSteppingDown());
      case ServiceRole.SwitchingOver switching ->
          Optional.of(
              switch (switching.phase()) {
                case FENCE, POSITION -> FailoverPhase.FENCE;
                case HANDOVER -> FailoverPhase.LEASE_TRANSFER;
                default -> FailoverPhase.CATCH_UP;
              });
      case ServiceRole.Claiming _ -> Optional.of(FailoverPhase.LEASE_TRANSFER);
      case ServiceRole.Choosing _ -> Optional.of(FailoverPhase.CATCH_UP);
      case ServiceRole.Promoting _ ->
          Optional.ofNullable(promotionState.currentPromotionOrAdoption()).map(Promotion::phase);
    };
  }

  private Optional<FailoverPhase> phaseWhileActive(List<ServerView> servers, long nowNanos) {
    if (!lease.entry().serving()) {
      return Optional.of(FailoverPhase.PUBLICATION);
    }
    for (ServerView server : servers) {
      if (server.state() == ServerState.ACTIVE
          && server.pollFailure().isPresent()
          && !server.isServingUnpolled()) {
        return Optional.of(FailoverPhase.DETECTION);
      }
    }
    return trafficDrain
        .requestedHold(nowNanos)
        .filter(TrafficHold::draining)
        .map(_ -> FailoverPhase.DRAIN);
  }

  private FailoverPhase phaseWhileSteppingDown() {
    // After the dead-man timeout, a promotion proceeds while the fence is still being retried.
    if (localPool
        .pool()
        .findFirst(server -> server.pending() == PoolState.Pending.PROMOTING)
        .isPresent()) {
      return FailoverPhase.CATCH_UP;
    }
    return ownership.isReleasing() ? FailoverPhase.LEASE_TRANSFER : FailoverPhase.FENCE;
  }
}
