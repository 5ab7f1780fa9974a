package dev.mpp.chaos.lab;

import dev.mpp.chaos.check.ClientHistory;
import java.nio.file.Path;

/** An additional observer of a run, such as real resolvers, operator alerts or applications. */
public interface TrialObserver extends AutoCloseable {
  /**
   * Called between injecting and healing the fault. May block until enough has been observed.
   *
   * @param injectedNanos the monotonic time just before the injection
   */
  default void onFaultInjected(Trial trial, long injectedNanos) {}

  /** Called after the fault was healed, while the writers are still running. */
  default void beforeWritersStop() {}

  /** Adds details, metrics and violations to the trial. */
  void evaluate(Trial trial, ClientHistory history);

  /** Saves additional evidence of a failed run. */
  default void saveEvidence(Path folder) {}

  @Override
  void close();
}
