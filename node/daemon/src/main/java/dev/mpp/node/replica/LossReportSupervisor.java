package dev.mpp.node.replica;

import dev.mpp.core.model.LossReport;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.admin.rejoin.Divergence;
import dev.mpp.node.admin.rejoin.RejoinSupervisor;
import java.util.Optional;

/**
 * Answers a rejoin's questions without an operator. Agrees only to revert transactions that are
 * saved completely, and that a {@link LossReport} covers without suspecting a loss. Without a
 * report, it agrees only to clear the GTIDs of transactions that change no rows.
 */
public abstract class LossReportSupervisor implements RejoinSupervisor {
  private static final String NOT_COVERED =
      "it has transactions that the loss report does not cover";

  private final Optional<LossReport> report;

  protected LossReportSupervisor(Optional<LossReport> report) {
    this.report = report;
  }

  @Override
  public final boolean isInteractive() {
    return false;
  }

  @Override
  public final void admit(Divergence divergence) throws RepairRefusedException {
    if (report.isEmpty()) {
      return;
    }
    if (!report.get().isRevertible()) {
      throw new RepairRefusedException(
          Reason.NOT_CONFIRMED, "its errant transactions may have been acknowledged");
    }
    if (!divergence.errant().isEmpty()
        && !report.get().position().contains(divergence.comparison().executed())) {
      throw new RepairRefusedException(Reason.STATE_CHANGED, NOT_COVERED);
    }
  }

  @Override
  public final void confirm(Change change, Divergence divergence) throws RepairRefusedException {
    switch (change) {
      case DELETE_BINARY_LOGS -> {}
      case REVERT -> {
        if (report.isEmpty()) {
          throw new RepairRefusedException(Reason.NOT_CONFIRMED, NOT_COVERED);
        }
      }
      case DISCARD_UNEXPORTED ->
          throw new RepairRefusedException(
              Reason.EXPORT_INCOMPLETE, "its errant transactions could not be saved completely");
      case DELETE_RELAY_LOG -> throw new RepairRefusedException(Reason.NOT_CONFIRMED, NOT_COVERED);
      case ASSUME_SAME_ROWS, UNREQUESTED_RESEED, RESEED ->
          throw new RepairRefusedException(Reason.NOT_CONFIRMED, "the repair needs an operator");
    }
  }
}
