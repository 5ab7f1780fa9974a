package dev.mpp.core.service.promotion;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.replication.StrictSemiSync;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import org.jspecify.annotations.Nullable;

/**
 * Renews the dead-man lock of every local server that is, or may be, writable. The lock is never
 * renewed beyond what the lease allows. Event-loop thread only.
 */
public final class DeadManLockRenewer {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final PromotionState promotionState;
  private final StrictSemiSync strictMode;

  private long lockRenewedUntilNanos = LeaseClock.NEVER;

  public DeadManLockRenewer(
      ServiceContext context, PromotionState promotionState, StrictSemiSync strictMode) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.promotionState = promotionState;
    this.strictMode = strictMode;
  }

  /**
   * Extends the dead-man lock of every possibly writable server, never beyond what the lease allows
   * (R4).
   */
  public void renewDeadManLock(StepContext step) {
    long untilNanos = lease.deadManLockDeadlineNanos();
    if (!lease.canActAsHolder(step.nowNanos()) || untilNanos == lockRenewedUntilNanos) {
      return;
    }
    lockRenewedUntilNanos = untilNanos;
    for (LocalServerState server : localPool.localServers()) {
      boolean mayBeWritable =
          localPool.isActive(server.address)
              || mayHaveArmed(promotionState.currentPromotion(), server)
              || mayHaveArmed(promotionState.adoption(), server);
      boolean suspended =
          strictMode.isSuspended(server.address) && !server.writability.isMakeWritableInFlight();
      if (mayBeWritable && !suspended && !server.fence.isPending()) {
        step.emit(new SiteCommand.HoldDeadManLock(topology.name(), server.address, untilNanos));
      }
    }
  }

  /** Takes over the server's dead-man lock from another process. */
  public void takeOverDeadManLock(ServerAddress address, StepContext step) {
    markDeadManLockRenewed();
    long epoch = ownership.mustUnmanageServers() ? 0 : lease.entry().epoch();
    step.emit(
        new SiteCommand.TakeOverDeadManLock(
            topology.name(), address, lockRenewedUntilNanos, epoch));
  }

  /** Records that the lock has been extended as far as the current lease allows. */
  public void markDeadManLockRenewed() {
    lockRenewedUntilNanos = lease.deadManLockDeadlineNanos();
  }

  /**
   * Returns whether the promotion may already have armed the server's dead-man switch, which then
   * needs the lock.
   */
  private static boolean mayHaveArmed(@Nullable Promotion promotion, LocalServerState server) {
    return promotion != null
        && promotion.address().equals(server.address)
        && promotion.mayBeWritable();
  }
}
