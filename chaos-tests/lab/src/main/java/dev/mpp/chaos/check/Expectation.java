package dev.mpp.chaos.check;

import java.util.Optional;
import java.util.OptionalInt;

/**
 * The pass criteria of a run. Empty values are not checked.
 *
 * @param requiresFailover whether the other server must become ACTIVE; otherwise any server may
 * @param fencedFromNanos the time from which the old ACTIVE server must refuse writes
 * @param activeMustStayWritable whether the ACTIVE server must never become read-only after the
 *     fault
 * @param checkReadOnlyFlags whether two servers without {@code read_only} are a violation; false if
 *     the old ACTIVE server is frozen or only appears to have crashed. Such a server keeps its flag
 *     for a while, so only its acknowledged commits are checked.
 */
public record Expectation(
    boolean requiresFailover,
    Optional<Long> fencedFromNanos,
    OptionalInt maxRoleChanges,
    boolean activeMustStayWritable,
    boolean checkReadOnlyFlags) {

  /**
   * Checks the read-only flags, but neither role changes nor whether the ACTIVE server stays
   * writable.
   */
  public Expectation(boolean requiresFailover, Optional<Long> fencedFromNanos) {

    this(requiresFailover, fencedFromNanos, OptionalInt.empty(), false, true);
  }
}
