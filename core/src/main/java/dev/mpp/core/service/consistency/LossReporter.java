package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitAudit.Protection;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossEvidence.Basis;
import dev.mpp.core.model.LossEvidence.Replacement;
import dev.mpp.core.model.LossEvidence.UnverifiedRevert;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.LossReport.Verdict;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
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
 * the promotion was not made here, or the server wrote after a fence  UNKNOWN
 * the audit verifies every commit                                     UNACKNOWLEDGED
 * the promotion was an automatic failover                             UNVERIFIED
 * otherwise                                                           UNKNOWN
 * </pre>
 *
 * <p>Event-loop thread only. See ADR 33.
 */
public final class LossReporter {

  /** Limits the size of a view. The journal has every revert. */
  private static final int MAX_UNREVIEWED_PER_SERVER = 20;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;

  private final PersistentServerStates persistentStates;
  private final Map<ServerAddress, ErrantTransactionDetector> formerActives = new LinkedHashMap<>();
  private final Map<ServerAddress, LossReport> reports = new LinkedHashMap<>();

  /**
   * The latest report without a suspected loss. It also covers replicas with the same transactions.
   */
  private @Nullable LossReport reportForReplicas;

  private String atRiskSummary = "";

  public LossReporter(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.persistentStates = context.persistentStates();
  }

  /** Returns the evidence that this site publishes in its view. */
  public LossEvidence evidence() {
    return stored().withReports(List.copyOf(reports.values()));
  }

  private LossEvidence stored() {
    return persistentStates.lossEvidence(localPool.pool());
  }

  private void saveReplacements(List<Replacement> replacements, StepContext step) {
    if (!replacements.equals(stored().replacements())) {
      LossEvidence evidence = stored().withReplacements(replacements);
      localPool
          .localServers()
          .forEach(server -> persistentStates.saveLossEvidence(server.address, evidence, step));
    }
  }

  private void forgetFormerActive(ServerAddress server, StepContext step) {
    formerActives.remove(server);
    saveReplacements(
        stored().replacements().stream().filter(item -> !item.former().equals(server)).toList(),
        step);
  }

  /**
   * Records a completed promotion.
   *
   * @param replaced the server that took the last writes before, if known
   */
  public void onPromotion(
      ServerAddress promoted, Optional<ServerAddress> replaced, Basis basis, StepContext step) {
    Map<ServerAddress, Basis> bases = new LinkedHashMap<>();
    stored().replacements().forEach(item -> bases.put(item.former(), item.basis()));
    if (basis == Basis.NOT_IN_SYNC) {
      formerActives.keySet().forEach(server -> bases.put(server, basis));
      formerActives.clear();
      bases.replaceAll((_, _) -> basis);
      reportForReplicas = null;
      reports.values().removeIf(report -> !report.isLossSuspected());
    }
    replaced.ifPresent(server -> bases.put(server, basis));
    replaced.ifPresent(formerActives::remove);
    bases.remove(promoted);
    formerActives.remove(promoted);
    reports.remove(promoted);
    saveReplacements(
        bases.entrySet().stream()
            .map(entry -> new Replacement(entry.getKey(), promoted, entry.getValue()))
            .toList(),
        step);
  }

  /** Updates the reports; called after every event. */
  public void update(StepContext step) {
    if (ownership.isHeldByOtherSite()) {
      formerActives.clear();
      reports.clear();
      reportForReplicas = null;
      if (lease.isCaughtUp()) { // After a restart, the lease store first replays earlier holders.
        saveReplacements(List.of(), step);
      }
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
    if (audit != null && audit.conclusion().isEmpty()) {
      return;
    }
    Basis basis =
        stored().replacements().stream()
            .filter(item -> item.former().equals(server.address()))
            .map(Replacement::basis)
            .findFirst()
            .orElse(null);
    boolean wasActive =
        basis != null
            || formerActives.containsKey(server.address())
            || (audit != null && !activeExecuted.contains(server.requireFacts().executed()));
    if (!wasActive) {
      evaluateReplica(server, activeExecuted, step);
      return;
    }
    WriteLoss comparison =
        formerActives
            .computeIfAbsent(
                server.address(), _ -> new ErrantTransactionDetector(topology::settleTimeNanos))
            .compare(
                server.requireFacts(),
                ServerObservation.ofActive(
                    topology.localSite(), active.address, active.polls.requireFacts()),
                step.nowNanos());
    if (comparison instanceof WriteLoss.Known errant) {
      atRiskSummary = "";
      GtidSet position = server.requireFacts().executed();
      Verdict verdict = verdict(basis, audit, position, activeExecuted);
      LossReport report =
          publish(new LossReport(server.address(), position, errant.missing(), verdict), step);
      if (!report.isLossSuspected()) {
        reportForReplicas = report;
      } else if (reportForReplicas != null && reportForReplicas.isPossibleLoss()) {
        reportForReplicas = null;
      }
    } else if (comparison instanceof WriteLoss.None) {
      atRiskSummary = "";
      forgetFormerActive(server.address(), step);
      // That is no proof that nothing was lost: the server may have come back with other data.
      if (reports.remove(server.address()) == null && basis != null) {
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
   * Reports a replica whose errant transactions are all covered by the report on the former ACTIVE
   * server. Otherwise removes the replica's report.
   */
  private void evaluateReplica(
      ServerObservation replica, GtidSet activeExecuted, StepContext step) {
    GtidSet position = replica.requireFacts().executed();
    if (reportForReplicas != null
        && reportForReplicas.position().contains(position)
        && !activeExecuted.contains(position)) {
      var _ =
          publish(
              new LossReport(
                  replica.address(),
                  position,
                  position.transactionsMissingFrom(activeExecuted),
                  reportForReplicas.verdict()),
              step);
    } else {
      reports.remove(replica.address());
    }
  }

  /**
   * Classifies a former ACTIVE server's errant transactions as not protected by semi-sync, never
   * acknowledged to clients, or unknown.
   *
   * @param basis how that server was replaced, or null if this site has no record
   * @param audit the evidence from that server's semi-sync counters, or null
   * @param position that server's executed GTIDs
   */
  static Verdict verdict(
      @Nullable Basis basis,
      @Nullable CommitAudit audit,
      GtidSet position,
      GtidSet activeExecuted) {
    CommitAudit.Conclusion end =
        audit == null
            ? new CommitAudit.Conclusion(position, Protection.UNVERIFIED)
            : audit.conclusion().orElseThrow();
    if (basis == Basis.NOT_IN_SYNC
        || (audit != null && !activeExecuted.contains(audit.unprotected()))
        || (end.protection() == Protection.BROKEN && !activeExecuted.contains(end.position()))) {
      return Verdict.UNPROTECTED;
    }
    if (basis == null || !end.position().contains(position)) {
      return Verdict.UNKNOWN;
    }
    if (end.protection() == Protection.VERIFIED) {
      return Verdict.UNACKNOWLEDGED;
    }
    return basis == Basis.IN_SYNC ? Verdict.UNVERIFIED : Verdict.UNKNOWN;
  }

  /**
   * Returns the evidence of whether the server acknowledged commits without a semi-sync ACK, from
   * local state or its site's view, or null if there is none.
   */
  private @Nullable CommitAudit findAudit(ServerObservation server, StepContext step) {
    Optional<LossEvidence> evidence =
        server.site().equals(topology.localSite())
            ? Optional.of(stored())
            : directory.peerPool(server.site(), step).map(pool -> pool.losses());
    return evidence.flatMap(losses -> losses.findAudit(server.address())).orElse(null);
  }

  /** Stores the report and journals a new verdict. Returns the report that is now in force. */
  private LossReport publish(LossReport report, StepContext step) {
    LossReport previous = reports.get(report.server());
    if (previous != null && previous.position().equals(report.position())) {
      // An audit that disappears with its node's data directory does not undo what it showed.
      boolean lostEvidence =
          report.verdict() == Verdict.UNVERIFIED
              || (report.verdict() == Verdict.UNKNOWN && previous.verdict() != Verdict.UNVERIFIED);
      if (lostEvidence || report.verdict() == previous.verdict()) {
        return previous;
      }
    } else if (previous != null
        && report.verdict() == Verdict.UNVERIFIED
        && formerActives.containsKey(report.server())
        && !previous.position().contains(report.position())) {
      // The server has written since the last report, which only an audit would show otherwise.
      return publish(
          new LossReport(report.server(), report.position(), report.errant(), Verdict.UNKNOWN),
          step);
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
    return report;
  }

  /** Stores the revert, which every site then reports until {@link #acknowledgeLoss}. */
  public OperatorResult recordRevert(UnverifiedRevert revert, boolean dryRun, StepContext step) {
    LossEvidence own = persistentStates.get(revert.server()).losses();
    List<UnverifiedRevert> reverts = new ArrayList<>(own.unreviewed());
    reverts.removeIf(earlierAttempt -> earlierAttempt.errant().equals(revert.errant()));
    reverts.add(revert);
    if (reverts.size() > MAX_UNREVIEWED_PER_SERVER) {
      reverts.removeFirst();
    }
    if (!dryRun) {
      persistentStates.saveLossEvidence(revert.server(), own.withUnreviewed(reverts), step);
    }
    return OperatorResult.done("recorded");
  }

  /** Handles {@code mpp recover --acknowledge-loss} for a local server. */
  public OperatorResult acknowledgeLoss(ServerAddress server, boolean dryRun, StepContext step) {
    LossEvidence own = persistentStates.get(server).losses();
    if (own.unreviewed().isEmpty()) {
      return OperatorResult.refused(
          server + " has no automatically reverted transactions to acknowledge");
    }
    if (!dryRun) {
      persistentStates.saveLossEvidence(server, own.withUnreviewed(List.of()), step);
    }
    return OperatorResult.done(
        (dryRun ? "would acknowledge" : "acknowledged")
            + " the possible loss of "
            + own.unreviewed().stream()
                .map(revert -> revert.errant() + ", saved in " + revert.file())
                .collect(Collectors.joining("; ")));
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
