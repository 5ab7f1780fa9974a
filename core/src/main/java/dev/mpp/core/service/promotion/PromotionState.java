package dev.mpp.core.service.promotion;

import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.service.state.PromotionProgress;
import org.jspecify.annotations.Nullable;

/**
 * Holds the promotion and the adoption that are in progress, at most one of each. Only this package
 * starts and ends them. Event-loop thread only.
 */
public final class PromotionState implements PromotionProgress {

  private @Nullable Promotion promotion;
  private @Nullable Promotion adoption;

  /** Returns the promotion in progress, or null. */
  @Nullable
  public Promotion currentPromotion() {
    return promotion;
  }

  @Override
  public boolean isPromoting(ServerAddress address) {
    return promotion != null && promotion.address().equals(address);
  }

  /**
   * Returns whether this already writable server is in the process of being taken over as the
   * ACTIVE server.
   */
  public boolean isAdopting(ServerAddress address) {
    return adoption != null && adoption.address().equals(address);
  }

  /** Returns the promotion or else the adoption in progress, or null. */
  public @Nullable Promotion currentPromotionOrAdoption() {
    return promotion != null ? promotion : adoption;
  }

  /**
   * Passes the lease store's answer to an in-sync set proposal to the promotion and adoption in
   * progress.
   */
  public void onInSyncSetResult(long sequence, LeaseCommandResult outcome) {
    if (promotion != null) {
      promotion.onInSyncSetResult(sequence, outcome);
    }
    if (adoption != null) {
      adoption.onInSyncSetResult(sequence, outcome);
    }
  }

  /** The adoption of an already writable server; null if none is in progress. */
  @Nullable Promotion adoption() {
    return adoption;
  }

  void startPromotion(Promotion started) {
    promotion = started;
  }

  void endPromotion() {
    if (promotion != null) {
      promotion.end();
    }
    promotion = null;
  }

  void startAdoption(Promotion started) {
    adoption = started;
  }

  void endAdoption() {
    if (adoption != null) {
      adoption.end();
    }
    adoption = null;
  }

  @Override
  public boolean hasPromotion() {
    return promotion != null;
  }

  @Override
  public boolean hasPromotionOrAdoption() {
    return currentPromotionOrAdoption() != null;
  }
}
