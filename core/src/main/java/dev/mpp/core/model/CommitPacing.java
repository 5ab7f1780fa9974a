package dev.mpp.core.model;

import java.util.Locale;

/**
 * The delay that MPP adds to the ACTIVE server's commits because of {@code failover-budget}. It is
 * only displayed; no decision about fencing or promotion depends on it.
 *
 * @param delayMicros 0 if commits are not delayed
 * @param insufficient whether the budget has been exceeded for 10 s although commits are delayed;
 *     without a delay, MPP has ended the delay because it did not reduce the backlog
 * @param error why the delay could not be set, for operators; empty if there is no problem
 */
public record CommitPacing(long delayMicros, boolean insufficient, String error) {
  public static final CommitPacing NONE = new CommitPacing(0, false, "");

  public boolean isDelaying() {
    return delayMicros > 0;
  }

  /** Formats the delay, for example as {@code 2.5 ms}. */
  public String formatDelay() {
    return String.format(Locale.ROOT, "%.1f ms", Math.max(0.1, delayMicros / 1e3));
  }
}
