package dev.mpp.node.admin.rejoin;

import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.admin.RevertRefusedException;
import dev.mpp.node.admin.rejoin.RejoinOptions.Repair;
import java.util.Optional;

/**
 * The repair that a {@link Rejoin} makes. {@link #of} chooses the least destructive repair that the
 * options allow, and performs no I/O.
 */
sealed interface RepairChoice {
  /** The server needs no repair. */
  record None() implements RepairChoice {}

  /** Clears the errant GTIDs on the operator's assurance. */
  record AssumeSameRows() implements RepairChoice {}

  /** Clears the GTIDs of transactions that change no rows. */
  record ClearHarmless(String description) implements RepairChoice {}

  record Revert() implements RepairChoice {}

  /**
   * Replaces the server's data.
   *
   * @param reason empty if the operator asked for the reseed
   * @param isUnrequested whether the operator must first agree to a reseed
   */
  record Reseed(Optional<String> reason, boolean isUnrequested) implements RepairChoice {}

  /** Errant transactions must be discarded, which needs an export file and an administrator. */
  record OptionMissing() implements RepairChoice {}

  record Refuse(Reason reason, String message) implements RepairChoice {}

  /** The result of planning a revert. */
  record Plan(boolean changesRows, boolean isAlreadyReverted, Optional<String> blocker) {}

  /**
   * The known facts about the server.
   *
   * @param obstacle why the server could not replicate even without errant transactions
   * @param plan empty if the options do not allow a revert
   * @param harmless describes the errant transactions if they change no rows
   * @param outside describes the errant transactions that came from a source outside the service
   * @param needsNewRelayLog whether clearing the errant GTIDs would also delete the relay log
   */
  record Findings(
      boolean hasErrant,
      Optional<String> obstacle,
      Optional<Plan> plan,
      Optional<String> harmless,
      Optional<String> outside,
      boolean needsNewRelayLog) {}

  static RepairChoice of(Repair allowed, Findings found) {
    boolean revertsOnly = allowed == Repair.REVERT;
    if (allowed == Repair.RESEED) {
      return new Reseed(Optional.empty(), false);
    }
    if (allowed == Repair.SAME_ROWS && found.hasErrant()) {
      return new AssumeSameRows();
    }
    if (revertsOnly && !found.hasErrant()) {
      return new None();
    }
    if (found.obstacle().isPresent()) {
      return revertsOnly ? needsReseed(found.obstacle().get()) : new Reseed(found.obstacle(), true);
    }
    if (!found.hasErrant()) {
      return new None();
    }
    boolean isAlreadyReverted = found.plan().filter(Plan::isAlreadyReverted).isPresent();
    boolean isSafeUnattended =
        !isAlreadyReverted && !found.needsNewRelayLog() && found.outside().isEmpty();
    if (found.harmless().isPresent()
        && found.plan().filter(Plan::changesRows).isEmpty()
        && (!revertsOnly || isSafeUnattended)) {
      return new ClearHarmless(found.harmless().get());
    }
    if (found.plan().isEmpty()) {
      return new OptionMissing();
    }
    Optional<String> blocker = found.plan().get().blocker();
    if (blocker.isPresent() && !revertsOnly) {
      return new Reseed(blocker, false);
    }
    if (found.outside().isPresent() && !isAlreadyReverted) {
      return new Refuse(Reason.OUTSIDE_TRANSACTIONS, "refused: " + found.outside().get());
    }
    return blocker.isPresent() ? needsReseed(blocker.get()) : new Revert();
  }

  /** Chooses again after a revert has proved impossible and has been rolled back. */
  static RepairChoice afterRollback(Repair allowed, RevertRefusedException rollback) {
    return allowed == Repair.REVERT
        ? new Refuse(
            Reason.NEEDS_RESEED, rollback.getMessage() + "; it has to be reseeded (--reseed)")
        : new Reseed(Optional.of(rollback.refusal().reason()), true);
  }

  private static Refuse needsReseed(String reason) {
    return new Refuse(Reason.NEEDS_RESEED, "it has to be reseeded, because " + reason);
  }
}
