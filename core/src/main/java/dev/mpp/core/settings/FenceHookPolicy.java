package dev.mpp.core.settings;

/**
 * When the operator's fence hooks run (fence tier 4).
 *
 * @param onFailure whether there are hooks for fences that end as FAILED or QUIESCED
 * @param always whether there are hooks for every fence of a server that may have been writable
 */
public record FenceHookPolicy(boolean onFailure, boolean always) {
  public static final FenceHookPolicy NONE = new FenceHookPolicy(false, false);

  /** Returns whether the fence hook must run, given whether MPP's own fence failed. */
  public boolean shouldRun(boolean fenceFailed) {
    return always || (fenceFailed && onFailure);
  }
}
