package dev.mpp.node.config;

import dev.mpp.node.config.yaml.Durations;
import java.time.Duration;
import java.util.Locale;

/**
 * A preset of timings that satisfies all inequalities in {@code read.ConfigValidator}. {@link
 * ConfigSchema} holds the values. Individual keys may be overridden, and the result is validated.
 */
public enum LeaseProfile {
  /** For most deployments. */
  DEFAULT,
  /** For sites in one city: faster failover, but less tolerance for pauses. */
  FAST,
  /** For intercontinental links or links with long stalls. */
  WAN;

  /** Returns the longest round trip between sites that this profile is meant for. */
  public Duration maxRoundTrip() {
    var preset = (DefaultValue.Literal) ConfigSchema.find("election.min").getFirst().defaultSpec();
    return maxRoundTrip(Durations.parse(preset.forProfile(name().toLowerCase(Locale.ROOT))));
  }

  /**
   * Returns the longest round trip for an election timeout. The pre-vote, the vote and the first
   * heartbeat take one each, and a fourth is the margin.
   */
  public static Duration maxRoundTrip(Duration electionMin) {
    return electionMin.dividedBy(4);
  }
}
