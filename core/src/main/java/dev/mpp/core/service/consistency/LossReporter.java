package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.LossReport.Verdict;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compares returning former ACTIVE servers with the local ACTIVE server, and decides whether
 * clients saw their errant transactions succeed.
 *
 * <pre>
 * first condition that applies                                        verdict
 * ------------------------------------------------------------------  --------------
 * the promotion was forced, or its server was not in sync             UNPROTECTED
 * the ACTIVE server lacks a commit that the audit calls unprotected   UNPROTECTED
 * the promotion was made here, and the audit verifies every commit    UNACKNOWLEDGED
 * otherwise                                                           UNKNOWN
 * </pre>
 *
 * <p>Event-loop thread only. See ADR 33.
 */
public final class LossReporter {

  /** How a former ACTIVE server was replaced. */
  private enum Replacement {
    IN_SYNC,
    NOT_IN_SYNC,
    /** Another MPP process made the promotion. */
    NOT_OBSERVED
  }

  private record FormerActive(Replacement replacement, ErrantTransactionDetector errantDetector) {}

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;

  private final Map<ServerAddress, FormerActive> formerActives = new LinkedHashMap<>();
  private final Map<ServerAddress, LossReport> reports = new LinkedHashMap<>();

  /** A position whose errant transactions are all unacknowledged, on whichever server they are. */
  private @Nullable GtidSet unacknowledgedUpTo;

  private String atRiskSummary = "";

  public LossReporter(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
  }

  /** Returns the commit audits and loss reports that this site publishes in its view. */
  public LossEvidence evidence() {
    return new LossEvidence(localAudits(), List.copyOf(reports.values()));
  }

  private List<CommitAudit> localAudits() {
    return localPool.localServers().stream()
        .filter(server -> !localPool.isActive(server.address))
        .flatMap(server -> server.auditor.audit().stream())
        .toList();
  }

  /**
   * Records a completed promotion.
   *
   * @param replaced the server that took the last writes before, if known
   * @param inSync whether the promoted server had every commit for which a replica sent an ACK
   */
  public void onPromotion(
      ServerAddress promoted, Optional<ServerAddress> replaced, boolean inSync) {
    Replacement replacement = inSync ? Replacement.IN_SYNC : Replacement.NOT_IN_SYNC;
    if (!inSync) {
      formerActives.replaceAll((_, _) -> formerActive(replacement));
      unacknowledgedUpTo = null;
      reports.values().removeIf(report -> !report.isPossibleLoss());
    }
    replaced.ifPresent(server -> formerActives.put(server, formerActive(replacement)));
    formerActives.remove(promoted);
    reports.remove(promoted);
  }

  private FormerActive formerActive(Replacement replacement) {
    return new FormerActive(replacement, new ErrantTransactionDetector(topology::settleTimeNanos));
  }

  /** Updates the reports; called after every event. */
  public void update(StepContext step) {
    if (ownership.isHeldByOtherSite()) {
      formerActives.clear();
      reports.clear();
      unacknowledgedUpTo = null;
      return;
    }
    LocalServerState active = localPool.activeServer();
    if (active == null
        || active.polls.pollFailure() != null
        || !active.polls.wasPolledSince(active.writability.promotedAtNanos())
        || !lease.canActAsHolder(step.nowNanos())
        || !lease.entry().serving()) {
      return;
    }
    reports
        .keySet()
        .removeIf(
            server -> directory.findObservation(s -> s.address().equals(server), step).isEmpty());
    for (ServerObservation server : directory.allObservations(step)) {
      if (server.isReachable()
          && server.requireFacts().isReadOnly()
          && !server.address().equals(active.address)) {
        evaluate(server, active, step);
      }
    }
  }

  /**
   * Compares another server's transactions with those of the ACTIVE server and updates its data
   * loss report. Waits while the check of its semi-sync counters is incomplete.
   */
  private void evaluate(ServerObservation server, LocalServerState active, StepContext step) {
    GtidSet activeExecuted = active.polls.requireFacts().executed();
    CommitAudit audit = findAudit(server, step);
    if (audit != null && !audit.complete()) {
      return;
    }
    if (audit != null && !activeExecuted.contains(server.requireFacts().executed())) {
      formerActives.computeIfAbsent(server.address(), _ -> formerActive(Replacement.NOT_OBSERVED));
    }
    FormerActive former = formerActives.get(server.address());
    if (former == null) {
      evaluateReplica(server, activeExecuted, step);
      return;
    }
    WriteLoss comparison =
        former
            .errantDetector()
            .compare(
                server.requireFacts(),
                ServerObservation.ofActive(
                    topology.localSite(), active.address, active.polls.requireFacts()),
                step.nowNanos());
    if (comparison instanceof WriteLoss.Known errant) {
      atRiskSummary = "";
      GtidSet position = server.requireFacts().executed();
      Verdict verdict = verdict(former.replacement(), audit, position, activeExecuted);
      if (verdict == Verdict.UNACKNOWLEDGED) {
        unacknowledgedUpTo = position;
      }
      publish(new LossReport(server.address(), position, errant.missing(), verdict), step);
    } else if (comparison instanceof WriteLoss.None) {
      atRiskSummary = "";
      formerActives.remove(server.address());
      // That is no proof that nothing was lost: the server may have come back with other data.
      if (reports.remove(server.address()) == null
          && former.replacement() != Replacement.NOT_OBSERVED) {
        journal.append(
            step,
            JournalKind.AT_RISK,
            server.address(),
            "none",
            "the former ACTIVE server is back, and all its transactions are present here");
      }
    }
  }

  /**
   * Reports a replica whose errant transactions are all known to be unacknowledged commits of the
   * former ACTIVE server. Otherwise removes the replica's report.
   */
  private void evaluateReplica(
      ServerObservation replica, GtidSet activeExecuted, StepContext step) {
    GtidSet position = replica.requireFacts().executed();
    if (unacknowledgedUpTo != null
        && unacknowledgedUpTo.contains(position)
        && !activeExecuted.contains(position)) {
      publish(
          new LossReport(
              replica.address(),
              position,
              position.transactionsMissingFrom(activeExecuted),
              Verdict.UNACKNOWLEDGED),
          step);
    } else {
      reports.remove(replica.address());
    }
  }

  /**
   * Classifies a former ACTIVE server's errant transactions as not protected by semi-sync, never
   * acknowledged to clients, or unknown.
   *
   * @param audit the evidence from that server's semi-sync counters, or null
   * @param position that server's executed GTIDs
   */
  private static Verdict verdict(
      Replacement replacement,
      @Nullable CommitAudit audit,
      GtidSet position,
      GtidSet activeExecuted) {
    if (replacement == Replacement.NOT_IN_SYNC
        || (audit != null && !activeExecuted.contains(audit.unprotected()))) {
      return Verdict.UNPROTECTED;
    }
    boolean verified =
        audit != null && audit.verifiedUpTo().filter(upTo -> upTo.contains(position)).isPresent();
    return verified && replacement == Replacement.IN_SYNC
        ? Verdict.UNACKNOWLEDGED
        : Verdict.UNKNOWN;
  }

  /**
   * Returns the evidence of whether the server acknowledged commits without a semi-sync ACK, from
   * local state or its site's view, or null if there is none.
   */
  private @Nullable CommitAudit findAudit(ServerObservation server, StepContext step) {
    if (server.site().equals(topology.localSite())) {
      return localPool.localServer(server.address()).auditor.audit().orElse(null);
    }
    for (CommitAudit audit :
        directory
            .peerPool(server.site(), step)
            .map(pool -> pool.losses().audits())
            .orElse(List.of())) {
      if (audit.server().equals(server.address())) {
        return audit;
      }
    }
    return null;
  }

  /**
   * Stores the report and journals a new verdict. An UNKNOWN verdict does not replace an earlier
   * report for the same position.
   */
  private void publish(LossReport report, StepContext step) {
    LossReport previous = reports.get(report.server());
    // An audit that disappears with a restart of its site's MPP does not undo what it showed.
    if (previous != null
        && previous.position().equals(report.position())
        && (report.verdict() == Verdict.UNKNOWN || report.verdict() == previous.verdict())) {
      return;
    }
    reports.put(report.server(), report);
    if (previous == null || previous.verdict() != report.verdict()) {
      journal.append(
          step,
          JournalKind.AT_RISK,
          report.server(),
          report.verdict(),
          "errant",
          report.describe());
    }
  }

  /**
   * What the last local promotion may have lost; cleared when the former ACTIVE server is seen
   * again.
   */
  public String atRiskSummary() {
    return atRiskSummary;
  }

  /** Records what the latest promotion may have lost; an empty summary means nothing. */
  public void recordDataAtRisk(String summary) {
    atRiskSummary = summary;
  }
}
