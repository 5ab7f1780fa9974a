package dev.mpp.core.settings;

import dev.mpp.core.lease.LeaseTiming;
import java.time.Duration;

/**
 * The presets of {@code lease.profile}: the defaults of the {@code lease}, {@code election} and
 * {@code dead-man} keys. Each preset satisfies all inequalities of the configuration check.
 */
public enum LeaseProfile {
  /** For most deployments. */
  DEFAULT,
  /** For sites in one city: faster failover, but less tolerance for pauses. */
  FAST,
  /** For intercontinental links or links with long stalls. */
  WAN;

  /** The largest relative difference between two clock rates, in all profiles. */
  public static final double DRIFT = 0.001;

  public static final Duration DEAD_MAN_PERIOD = Duration.ofSeconds(1);
  public static final Duration DEAD_MAN_KILL_BUDGET = Duration.ofSeconds(1);

  public Duration leaseDuration() {
    return selectMillis(6000, 4500, 12_000);
  }

  public Duration renewInterval() {
    return selectMillis(500, 400, 1000);
  }

  public Duration fenceBudget() {
    return selectMillis(1500, 1000, 3000);
  }

  public Duration claimStagger() {
    return selectMillis(300, 200, 600);
  }

  public Duration electionMin() {
    return selectMillis(1000, 500, 2000);
  }

  public Duration electionMax() {
    return selectMillis(2000, 1000, 4000);
  }

  public Duration deadManTimeout() {
    return selectMillis(2000, 2000, 4000);
  }

  private Duration selectMillis(long standard, long fast, long wan) {
    return Duration.ofMillis(
        switch (this) {
          case DEFAULT -> standard;
          case FAST -> fast;
          case WAN -> wan;
        });
  }

  /** Returns the timing of a deployment that overrides none of the profile's keys. */
  public LeaseTiming timing() {
    return new LeaseTiming(
        leaseDuration().toNanos(),
        renewInterval().toNanos(),
        fenceBudget().toNanos(),
        DRIFT,
        claimStagger().toNanos(),
        deadManTimeout().plus(DEAD_MAN_PERIOD).plus(DEAD_MAN_KILL_BUDGET).toNanos());
  }

  /** Returns the longest round trip between sites that this profile is meant for. */
  public Duration maxRoundTrip() {
    return maxRoundTrip(electionMin());
  }

  /**
   * Returns the longest round trip for an election timeout. The pre-vote, the vote and the first
   * heartbeat take one each, and a fourth is the margin.
   */
  public static Duration maxRoundTrip(Duration electionMin) {
    return electionMin.dividedBy(4);
  }
}
