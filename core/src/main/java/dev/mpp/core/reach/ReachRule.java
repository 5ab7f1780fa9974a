package dev.mpp.core.reach;

import dev.mpp.core.model.CheckpointClass;
import dev.mpp.core.model.Reach;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * How far a site sees, how far it has to, and when the STATUS of its pools becomes FAIL. Pure.
 *
 * <pre>
 *   policy   cut off   reach sufficient   a node unreachable   every checkpoint FAIL   STATUS
 *   -------  --------  -----------------  -------------------  ----------------------  ------
 *   peers    no        any                any                  any                     OK
 *   peers    yes       yes                any                  any                     OK
 *   peers    yes       no                 any                  any                     FAIL
 *   classic  any       any                yes                  yes, and there are some FAIL
 *   classic  otherwise                                                                 OK
 * </pre>
 *
 * <p>This table decides about fencing. A site that reaches its peers but lacks reach hands the role
 * over by a switchover instead (ADR 29).
 *
 * <p>Classes without checkpoints are skipped, on both sides of the comparison. That is safe only
 * where votes decide ({@code votes}: quorum mode, or a single site): there a site that lost the
 * majority loses its lease whatever its checkpoints say, and a site without checkpoints must not be
 * shut out of the role for the lack of them. In pair mode checkpoints are the only evidence, and no
 * evidence is no reason to stay ACTIVE: nothing is skipped there, and a site without checkpoints
 * reaches nothing.
 */
public record ReachRule(List<Judged> checkpoints, boolean votes) {
  /** A configured checkpoint, and whether it is FAIL. */
  public record Judged(CheckpointClass kind, boolean failed) {}

  /**
   * Why a pool is FAIL; empty when it is OK.
   *
   * @param classic by the rule of 2007
   * @param configured the reach that its service demands
   * @param cutOff quorum mode: no majority; pair mode: the peer is silent on every path; false for
   *     a single site
   * @param unreachable whether a node of the pool is FAILED_OFFLINE
   */
  public Optional<String> failure(
      boolean classic, Reach configured, boolean cutOff, boolean unreachable) {
    if (classic) {
      return unreachable && reach() == Reach.NONE && !checkpoints.isEmpty()
          ? Optional.of("A server is unreachable and every checkpoint fails (classic policy).")
          : Optional.empty();
    }
    Reach required = required(configured);
    String sees =
        "reach is %s, required is %s".formatted(reach(), required).toLowerCase(Locale.ROOT);
    return cutOff && !reach().sufficientFor(required)
        ? Optional.of("Cut off from the peers and " + sees + ".")
        : Optional.empty();
  }

  /**
   * The farthest class with a checkpoint that is not FAIL; NONE when every checkpoint is. Without
   * any checkpoint: GLOBAL where votes decide, NONE otherwise.
   */
  public Reach reach() {
    if (checkpoints.isEmpty()) {
      return votes ? Reach.GLOBAL : Reach.NONE;
    }
    return checkpoints.stream()
        .filter(c -> !c.failed())
        .map(c -> of(c.kind()))
        .min(Comparator.naturalOrder())
        .orElse(Reach.NONE);
  }

  /**
   * The reach to demand. Where votes decide, {@code configured} is lowered to the farthest class
   * that has a checkpoint at all; otherwise it stands as configured.
   */
  private Reach required(Reach configured) {
    return votes ? provable(configured) : configured;
  }

  /** Returns {@code configured}, lowered to the farthest class that has a checkpoint. */
  public Reach provable(Reach configured) {
    Reach possible =
        checkpoints.stream().map(c -> of(c.kind())).min(Reach::compareTo).orElse(configured);
    return configured.sufficientFor(possible) ? possible : configured;
  }

  /** The reach that an answering checkpoint of this class proves. */
  public static Reach of(CheckpointClass kind) {
    return switch (kind) {
      case EXTERNAL -> Reach.GLOBAL;
      case EDGE -> Reach.WAN;
      case INTERNAL -> Reach.LAN;
    };
  }
}
