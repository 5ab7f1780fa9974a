package dev.mpp.view.status.verdict;

import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.status.evidence.ServiceEvidence;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.failover.FailoverStatus.Kind;
import java.util.Optional;

/**
 * Computes the {@link FailoverStatus} of a service. The first matching row applies.
 *
 * <pre>
 *   Evidence                                                       Kind
 *   observe mode, or the writer is not adopted yet                 UNMANAGED
 *   the node has no quorum, or does not know the ACTIVE server     UNKNOWN
 *   a switchover is in progress                                    UNKNOWN
 *   a pause, a pinned server or a release is in effect             PREVENTED
 *   that server has no usable successor                            see {@code SuccessorEvaluator}
 *   the node does not know whether that server accepts writes      UNKNOWN
 *   no server is writable                                          NO_WRITER
 *   the writer's site has no lease or is unreachable               UNKNOWN
 *   that site cannot fence a server                                PREVENTED
 *   otherwise                                                      see {@code SuccessorEvaluator}
 * </pre>
 */
record FailoverStatusEvaluator(ServiceEvidence evidence, ServiceProblems problems) {
  FailoverStatus evaluate(ServiceCondition condition, WriteStatus writes) {
    if (!evidence.isNodeStalled() && evidence.snapshot().isObserveOnly(evidence.service())) {
      return create(Kind.UNMANAGED, "MPP only observes the service");
    }
    if (condition instanceof ServiceCondition.AdoptionPending) {
      return create(Kind.UNMANAGED, "MPP has not adopted the writable server yet");
    }
    boolean writerUnknown = writes.state() == WriteStatus.State.UNKNOWN;
    boolean hasQuorum = evidence.snapshot().hasQuorum(evidence.nowNanos());
    if (writerUnknown && !(hasQuorum && condition instanceof ServiceCondition.Writable)) {
      return unknown(writes);
    }
    if (!hasQuorum) {
      return unknown(evidence.localSite() + " has no quorum")
          .withEvidenceAgeMillis(evidence.leaseStoreAgeMillis());
    }
    Optional<Problem> hold = OperatorHold.find(evidence);
    if (hold.isPresent()) {
      String headline = hold.get().description();
      return hold.get().code() == FaultCode.SWITCHOVER_IN_PROGRESS
          ? unknown(headline)
          : create(Kind.PREVENTED, headline).withRemedy(hold.get().remedy());
    }
    // A missing target stays a problem while the ACTIVE server misses a poll or waits for an ACK.
    if (condition instanceof ServiceCondition.Writable(SiteId active)
        && evidence.pool(active).isPresent()
        && assessSuccessors(active).isUnprotected()) {
      return assessSuccessors(active);
    }
    if (writerUnknown) {
      return unknown(writes);
    }
    if (writes.site().isEmpty()) {
      return create(Kind.NO_WRITER, "writes must be restored first");
    }
    SiteId site = writes.site().get();
    if (evidence.pool(site).isEmpty()) {
      return unknown(evidence.localSite() + " cannot reach " + site);
    }
    if (!evidence.activeSite().equals(writes.site()) || !evidence.entry().serving()) {
      return unknown(site + " has no confirmed lease");
    }
    return condition instanceof ServiceCondition.FenceFailed
        ? create(Kind.PREVENTED, site + " cannot fence a server")
        : assessSuccessors(site);
  }

  private FailoverStatus assessSuccessors(SiteId site) {
    return problems.assessSuccessors(site).withEvidenceAgeMillis(evidence.oldestReportAgeMillis());
  }

  private static FailoverStatus unknown(WriteStatus writes) {
    return FailoverStatus.of(Kind.UNKNOWN, writes.description())
        .withEvidenceAgeMillis(writes.evidenceAgeMillis());
  }

  private FailoverStatus unknown(String reason) {
    return create(Kind.UNKNOWN, "unknown: " + reason);
  }

  private FailoverStatus create(Kind kind, String cause) {
    return FailoverStatus.of(kind, cause).withEvidenceAgeMillis(evidence.oldestReportAgeMillis());
  }
}
