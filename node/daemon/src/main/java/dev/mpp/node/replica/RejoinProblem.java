package dev.mpp.node.replica;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReseedAdvice;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import java.util.Set;

/**
 * Why an attempt of automatic rejoin has not repaired a server. Immutable.
 *
 * @param warning what {@code mpp status} shows
 * @param isFinal whether no retry could end differently
 */
record RejoinProblem(NodeWarning warning, boolean isFinal) {
  /**
   * Classifies the exception that has ended an attempt. Transactions of an outside source usually
   * reach the ACTIVE server soon. If they have not by the next attempt, an operator is needed, but
   * a later attempt can still succeed. An incomplete export is tried once more, because a stopping
   * server also ends its binary log early.
   *
   * @param isRepeated whether an earlier attempt has failed too
   */
  static RejoinProblem of(
      SiteId site,
      ServerAddress server,
      ReseedAdvice advice,
      Exception failure,
      boolean isRepeated) {
    if (failure instanceof RepairRefusedException refusal) {
      boolean isFinal =
          refusal.isPermanent() || (isRepeated && refusal.reason() == Reason.EXPORT_INCOMPLETE);
      if (isFinal || (isRepeated && refusal.reason() == Reason.OUTSIDE_TRANSACTIONS)) {
        FaultCode code = FaultCode.AUTO_REJOIN_REFUSED;
        String message =
            "%s cannot rejoin automatically: %s".formatted(server, failure.getMessage());
        // The description of outside transactions has its own remedies.
        Remedy remedy = isFinal ? advice.complete(code.remedyFor(site, server)) : Remedy.NONE;
        return new RejoinProblem(
            new NodeWarning(code, server.toString(), message, remedy), isFinal);
      }
    }
    return retried(
        server,
        "automatic rejoin of %s failed: %s; MPP retries".formatted(server, failure.getMessage()),
        advice.complete(FaultCode.AUTO_REJOIN_FAILED.remedyFor(site, server)));
  }

  /** The server's rows are reverted, but other servers keep it from replicating. */
  static RejoinProblem waitingFor(ServerAddress server, Set<ServerAddress> others) {
    return retried(
        server,
        "automatic rejoin of %s waits for %s, which may have the same errant transactions"
            .formatted(server, others),
        Remedy.NONE);
  }

  private static RejoinProblem retried(ServerAddress server, String message, Remedy remedy) {
    return new RejoinProblem(
        new NodeWarning(FaultCode.AUTO_REJOIN_FAILED, server.toString(), message, remedy), false);
  }

  boolean needsOperator() {
    return warning.code() == FaultCode.AUTO_REJOIN_REFUSED;
  }
}
