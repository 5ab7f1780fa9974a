package dev.mpp.core.service.promotion;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.pool.PoolEvent;
import dev.mpp.core.service.eligibility.EligibilityRule;
import dev.mpp.core.service.eligibility.PromotionGate;
import dev.mpp.core.service.server.FenceReason;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.PromotionProgress;
import dev.mpp.core.service.state.ServiceContext;
import java.util.Optional;

/**
 * Tells the pool rules whether this site may have a writable server. The permission is withdrawn
 * for every reason to fence, and granted only when a candidate is ready. Event-loop thread only.
 */
public final class WritePermissionController {
  private final LeaseClock lease;
  private final LocalPoolState localPool;
  private final PromotionProgress promotionProgress;
  private final EligibilityRule eligibility;
  private final PromotionGate promotionGate;
  private final PromotionQueue promotionQueue;
  private final PoolDriver poolDriver;

  public WritePermissionController(
      ServiceContext context,
      PromotionProgress promotionProgress,
      EligibilityRule eligibility,
      PromotionGate promotionGate,
      PromotionQueue promotionQueue,
      PoolDriver poolDriver) {
    this.lease = context.lease();
    this.localPool = context.localPool();
    this.promotionProgress = promotionProgress;
    this.eligibility = eligibility;
    this.promotionGate = promotionGate;
    this.promotionQueue = promotionQueue;
    this.poolDriver = poolDriver;
  }

  /**
   * Grants or withdraws the pool's write permission if it has changed.
   *
   * @param fenceReason why all local servers must be read-only now, if they must
   */
  public void update(Optional<FenceReason> fenceReason, StepContext step) {
    boolean hasWriter =
        localPool.pool().active().isPresent()
            || promotionProgress.hasPromotion()
            || promotionQueue.isWaitingForTransactions();
    boolean allowed =
        fenceReason.isEmpty() && (hasWriter || promotionGate.isReadyToPromote(step.nowNanos()));
    if (allowed == localPool.pool().writesAllowed()) {
      return;
    }
    String reason =
        allowed
            ? "lease of epoch " + lease.entry().epoch()
            : fenceReason
                .map(FenceReason::message)
                .orElseGet(() -> eligibility.evaluate(step.nowNanos()).reason());
    poolDriver.applyPoolEvent(new PoolEvent.WritePermission(allowed, reason), step);
  }
}
