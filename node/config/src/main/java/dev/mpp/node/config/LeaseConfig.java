package dev.mpp.node.config;

import dev.mpp.core.settings.LeaseProfile;
import java.time.Duration;

/**
 * Lease duration and renewal settings; see docs/architecture.md. The {@link LeaseProfile} supplies
 * the defaults, including those of {@link Election} and {@link DeadMan}.
 *
 * @param drift the tolerated relative difference of clock rates, 0 to 0.1 (0.001 is 0.1 %)
 * @param stagger the claim delay per rank; the k-th candidate waits k times this
 * @param restartGrace how long beyond the lease the role is kept during a planned restart; zero
 *     releases it
 */
public record LeaseConfig(
    @ConfigKey("profile") LeaseProfile profile,
    @ConfigKey("duration") Duration duration,
    @ConfigKey("renew") Duration renew,
    @ConfigKey("fence-budget") Duration fenceBudget,
    @ConfigKey("drift") double drift,
    @ConfigKey("stagger") Duration stagger,
    @ConfigKey("restart-grace") Duration restartGrace) {

  /** Bounds of the randomized Raft election timeout. */
  public record Election(@ConfigKey("min") Duration min, @ConfigKey("max") Duration max) {}

  /**
   * Timing of each server's dead-man switch.
   *
   * @param timeout how long MPP may be absent before the switch fires
   * @param period the check interval
   * @param killBudget the time needed to stop writes once it fires
   */
  public record DeadMan(
      @ConfigKey("timeout") Duration timeout,
      @ConfigKey("period") Duration period,
      @ConfigKey("kill-budget") Duration killBudget) {}
}
