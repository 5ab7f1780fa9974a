package dev.mpp.view.status.alert;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.ServerDiagnosis;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.Service;
import dev.mpp.view.status.evidence.WorkInProgress;
import dev.mpp.view.status.history.OutageHistory;
import java.time.Duration;

/** Tells the servers that return to service by themselves from those that need an operator. */
public final class ServerRecovery {
  /** A repair that takes longer may be stuck, and must not keep an alert from firing. */
  private static final Duration MAX_REPAIR_TIME = Duration.ofMinutes(15);

  private ServerRecovery() {}

  /**
   * Returns whether the server has a fault that needs no operator: it is in its hold-down, or MPP
   * is checking it, starting its replication or rejoining it.
   */
  public static boolean isUnderWay(
      NodeSnapshot snapshot,
      Service service,
      SiteId site,
      ServerView server,
      OutageHistory history,
      long nowNanos) {
    Fault fault = ServerDiagnosis.findFault(site, server).orElse(null);
    if (fault == null) {
      return false;
    }
    HealthCause.Kind cause = server.cause().kind();
    if (fault.code() == FaultCode.RECOVERING && cause == HealthCause.Kind.HOLD_DOWN) {
      return true;
    }
    boolean automatic =
        switch (fault.code()) {
          // A failed Galera member has this code only with recovery: manual.
          case RECOVERING -> cause != HealthCause.Kind.MANUAL_RECOVERY && server.galera().isEmpty();
          case REPLICATION_STOPPED -> cause == HealthCause.Kind.REPLICATION_PENDING;
          case ERRANT_TRANSACTIONS ->
              WorkInProgress.describePendingRejoin(snapshot, service, site, server.address())
                  .isPresent();
          default -> false;
        };
    return automatic
        && history.faultDurationMillis(service.name(), fault, nowNanos).orElse(0)
            < MAX_REPAIR_TIME.toMillis();
  }
}
