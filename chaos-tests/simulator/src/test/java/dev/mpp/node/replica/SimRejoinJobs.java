package dev.mpp.node.replica;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.List;

/** Gives the simulator the decisions and messages of automatic rejoin. */
public final class SimRejoinJobs {
  private SimRejoinJobs() {}

  /** Returns the reports on local servers that ask for an inspection or allow a revert. */
  public static List<LossReport> findReports(
      NodeSnapshot snapshot, ServiceConfig service, long nowNanos) {
    return RejoinJobs.find(snapshot, service, nowNanos).stream()
        .flatMap(job -> job.report().stream())
        .toList();
  }

  /** Returns the warning about transactions that only a reseed can remove. */
  public static NodeWarning describeRefusal(SiteId site, ServerAddress server, String reason) {
    var refusal = new RepairRefusedException(RepairRefusedException.Reason.NEEDS_RESEED, reason);
    return RejoinProblem.of(site, server, ReseedAdvice.NONE, refusal, false).warning();
  }
}
