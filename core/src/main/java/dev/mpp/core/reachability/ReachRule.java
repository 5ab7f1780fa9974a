package dev.mpp.core.reachability;

import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.Reach;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Derives a site's reach from its checkpoints and decides when its pools become FAIL.
 *
 * <pre>
 * policy   disconnected  reach sufficient  server unreachable  all checkpoints FAIL  pool
 * -------  ------------  ----------------  ------------------  --------------------  ----
 * peers    no            any               any                 any                   OK
 * peers    yes           yes               any                 any                   OK
 * peers    yes           no                any                 any                   FAIL
 * classic  any           any               yes                 yes (at least one)    FAIL
 * classic  otherwise                                                                 OK
 * </pre>
 *
 * <p>This table decides about fencing. A site that reaches its peers but lacks reach hands the role
 * over by a switchover instead (R21).
 *
 * <p>In quorum mode and for a single site ({@code quorumDecides}), classes without checkpoints are
 * ignored in both the actual and the required reach. That is safe because a site without a quorum
 * loses its lease anyway, and it lets a site without checkpoints be ACTIVE. In pair mode
 * checkpoints are the only evidence, so no class is ignored and a site without checkpoints has no
 * reach.
 */
public record ReachRule(List<CheckpointStatus> checkpoints, boolean quorumDecides) {
  /** A configured checkpoint, and whether it is FAIL. */
  public record CheckpointStatus(CheckpointClass kind, boolean failed) {}

  /**
   * Returns why a pool is FAIL, or empty if it is OK.
   *
   * @param classicPolicy whether the original MPP's rule (2007) applies
   * @param configured the reach that the service requires
   * @param disconnected whether the site has no quorum or, in pair mode, no contact with its peer;
   *     false for a single site
   * @param serverUnreachable whether a server of the pool is FAILED_OFFLINE
   */
  public Optional<String> poolFailureReason(
      boolean classicPolicy, Reach configured, boolean disconnected, boolean serverUnreachable) {
    if (classicPolicy) {
      return serverUnreachable && reach() == Reach.NONE && !checkpoints.isEmpty()
          ? Optional.of("a server is unreachable and every checkpoint fails (classic policy)")
          : Optional.empty();
    }
    Reach required = requiredReach(configured);
    String failing =
        switch (required) {
          case GLOBAL -> "an external checkpoint";
          case WAN -> "an external or edge checkpoint";
          case LAN, NONE -> "any checkpoint";
        };
    return disconnected && !reach().isSufficientFor(required)
        ? Optional.of("it reaches neither the other sites nor " + failing)
        : Optional.empty();
  }

  /**
   * Returns the reach of the farthest checkpoint that is not FAIL, or NONE if all are FAIL. Without
   * checkpoints it is GLOBAL if a quorum decides and NONE otherwise.
   */
  public Reach reach() {
    if (checkpoints.isEmpty()) {
      return quorumDecides ? Reach.GLOBAL : Reach.NONE;
    }
    return checkpoints.stream()
        .filter(checkpoint -> !checkpoint.failed())
        .map(checkpoint -> provenBy(checkpoint.kind()))
        .min(Comparator.naturalOrder())
        .orElse(Reach.NONE);
  }

  /**
   * Returns the configured reach, lowered to what the checkpoints can prove if a quorum decides.
   */
  private Reach requiredReach(Reach configured) {
    return quorumDecides ? provableReach(configured) : configured;
  }

  /** Returns {@code configured}, lowered to the farthest class that has a checkpoint. */
  public Reach provableReach(Reach configured) {
    Reach possible =
        checkpoints.stream()
            .map(checkpoint -> provenBy(checkpoint.kind()))
            .min(Reach::compareTo)
            .orElse(configured);
    return configured.isSufficientFor(possible) ? possible : configured;
  }

  /** Returns the reach that a successful checkpoint of this class proves. */
  public static Reach provenBy(CheckpointClass kind) {
    return switch (kind) {
      case EXTERNAL -> Reach.GLOBAL;
      case EDGE -> Reach.WAN;
      case INTERNAL -> Reach.LAN;
    };
  }
}
