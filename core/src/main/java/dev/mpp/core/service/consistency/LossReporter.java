package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.CommitAudit;
import dev.mpp.core.model.CommitAudit.Protection;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.ErrantInspection.Finding;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.LossEvidence.Basis;
import dev.mpp.core.model.LossEvidence.Replacement;
import dev.mpp.core.model.LossEvidence.Revert;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.LossReport.Verdict;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.model.XaCompletion;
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
import dev.mpp.core.settings.Regions;
import java.util.ArrayList;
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
 * the server has recorded that it wrote without its binary log        UNLOGGED
 * the promotion was forced, or its server was not in sync             UNPROTECTED
 * the ACTIVE server lacks a commit that the audit calls unprotected   UNPROTECTED
 * the audit verifies every transaction of the server                  UNACKNOWLEDGED
 * the binary log has not been inspected, or cannot be                 UNCHECKED, UNREADABLE
 * the inspection found only writes of events after a restart          STRAY_WRITES
 * the promotion was not made here, or a client wrote after a fence    UNKNOWN
 * the count of commits without an ACK rose, and no fence explains it  UNKNOWN
 * the audit verifies every commit of a client                         UNACKNOWLEDGED
 * the inspection found evidence of acknowledged commits               SHUTDOWN, SURVIVED_CRASH
 * the promotion was an automatic failover, or no client committed     UNVERIFIED
 * otherwise                                                           UNKNOWN
 * </pre>
 *
 * <p>Event-loop thread only. See docs/concepts/replication.md.
 */
public final class LossReporter {

  /** Limits the size of a view. The journal has every revert. */
  private static final int MAX_REVERTS_PER_SERVER = 3;

  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;

  private final PersistentServerStates persistentStates;
  private final Map<ServerAddress, ErrantTransactionDetector> formerActives = new LinkedHashMap<>();

  /** The replicas of a lost region that may have transactions which the ACTIVE server lacks. */
  private final Map<ServerAddress, ErrantTransactionDetector> abandonedReplicas =
      new LinkedHashMap<>();

  private final Map<ServerAddress, LossReport> reports = new LinkedHashMap<>();

  /** The position of each server's first report, which stands in for a missing audit. */
  private final Map<ServerAddress, GtidSet> firstReportedPositions = new LinkedHashMap<>();

  private final Map<ServerAddress, ErrantInspection> localInspections = new LinkedHashMap<>();
  private List<XaCompletion> localXaCompletions = List.of();

  /** The latest revertible report. It also covers replicas with the same transactions. */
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
    return stored()
        .withReports(List.copyOf(reports.values()))
        .withInspections(List.copyOf(localInspections.values()))
        .withXaCompletions(localXaCompletions);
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
      reports.values().removeIf(report -> !report.isPossibleLoss());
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
    localInspections.values().removeIf(this::isOutdated);
    if (ownership.isHeldByOtherSite()) {
      formerActives.clear();
      abandonedReplicas.clear();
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

  private boolean isOutdated(ErrantInspection inspection) {
    return localPool.localServers().stream()
        .filter(server -> server.address.equals(inspection.server()))
        .flatMap(server -> server.polls.facts().stream())
        .noneMatch(facts -> inspection.appliesTo(facts.executed()));
  }

  /**
   * Compares another server's transactions with those of the ACTIVE server and updates its data
   * loss report. Waits while the check of its semi-sync counters is incomplete.
   */
  private void evaluate(ServerObservation server, LocalServerState active, StepContext step) {
    GtidSet activeExecuted = active.polls.requireFacts().executed();
    if (server.requireFacts().integrity().hasUnloggedWrites()) {
      atRiskSummary = "";
      GtidSet position = server.requireFacts().executed();
      Transactions errant = position.transactionsMissingFrom(activeExecuted);
      var _ = publish(new LossReport(server.address(), position, errant, Verdict.UNLOGGED), step);
      return;
    }
    LossEvidence evidence = findEvidence(server, step);
    CommitAudit audit = evidence.findAudit(server.address()).orElse(null);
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
    if (!wasActive && isInAbandonedRegion(server, step)) {
      evaluateAbandonedReplica(server, active, step);
      return;
    }
    if (!wasActive) {
      evaluateReplica(server, activeExecuted, step);
      return;
    }
    ErrantTransactionDetector detector =
        formerActives.computeIfAbsent(
            server.address(), _ -> new ErrantTransactionDetector(topology::settleTimeNanos));
    WriteLoss comparison =
        detector.compare(
            server.requireFacts(),
            ServerObservation.ofActive(
                topology.localSite(), active.address, active.polls.requireFacts()),
            step.nowNanos());
    if (!detector.errantHeartbeats().isEmpty()) {
      return; // Heartbeats hold no data, and HeartbeatRepair removes the difference.
    }
    if (comparison instanceof WriteLoss.Known errant) {
      atRiskSummary = "";
      GtidSet position = server.requireFacts().executed();
      if (!reports.containsKey(server.address())) {
        firstReportedPositions.put(server.address(), position);
      }
      Verdict verdict =
          verdict(
              basis,
              audit != null
                  ? audit
                  : CommitAudit.unobserved(
                      server.address(),
                      firstReportedPositions.getOrDefault(server.address(), position),
                      server.requireFacts()),
              evidence.findInspection(server.address(), position).orElse(null),
              position,
              activeExecuted);
      LossReport report =
          publish(new LossReport(server.address(), position, errant.missing(), verdict), step);
      if (report.isRevertible()) {
        reportForReplicas = report;
      } else if (reportForReplicas != null
          && reportForReplicas.verdict() != Verdict.UNACKNOWLEDGED) {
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

  /** Returns whether this site took over from the server's region without being in sync. */
  private boolean isInAbandonedRegion(ServerObservation server, StepContext step) {
    Regions regions = topology.config().regions();
    if (abandonedReplicas.containsKey(server.address())) {
      return true;
    }
    return !regions.areInSameRegion(server.site(), topology.localSite())
        && stored().replacements().stream()
            .filter(item -> item.basis() == Basis.NOT_IN_SYNC)
            .flatMap(
                item ->
                    directory
                        .findObservation(s -> s.address().equals(item.former()), step)
                        .stream())
            .anyMatch(former -> regions.areInSameRegion(former.site(), server.site()));
  }

  /**
   * Reports what a replica of a lost region has received beyond the ACTIVE server. The former
   * ACTIVE server may never return, and this replica then has the only copy of acknowledged
   * commits.
   */
  private void evaluateAbandonedReplica(
      ServerObservation replica, LocalServerState active, StepContext step) {
    ErrantTransactionDetector detector =
        abandonedReplicas.computeIfAbsent(
            replica.address(), _ -> new ErrantTransactionDetector(topology::settleTimeNanos));
    WriteLoss comparison =
        detector.compare(
            replica.requireFacts(),
            ServerObservation.ofActive(
                topology.localSite(), active.address, active.polls.requireFacts()),
            step.nowNanos());
    if (comparison instanceof WriteLoss.Known errant && detector.errantHeartbeats().isEmpty()) {
      GtidSet position = replica.requireFacts().executed();
      var _ =
          publish(
              new LossReport(replica.address(), position, errant.missing(), Verdict.UNPROTECTED),
              step);
    } else if (comparison instanceof WriteLoss.None) {
      abandonedReplicas.remove(replica.address());
      reports.remove(replica.address());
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
   * Classifies a former ACTIVE server's errant transactions by the table of this class.
   *
   * @param basis how that server was replaced, or null if this site has no record
   * @param audit the concluded evidence from that server's semi-sync counters
   * @param inspection the evidence from its binary log at this position, or null
   * @param position that server's executed GTIDs
   */
  static Verdict verdict(
      @Nullable Basis basis,
      CommitAudit audit,
      @Nullable ErrantInspection inspection,
      GtidSet position,
      GtidSet activeExecuted) {
    CommitAudit.Conclusion end = audit.conclusion().orElseThrow();
    if (basis == Basis.NOT_IN_SYNC
        || !activeExecuted.contains(audit.unprotected())
        || (end.protection() == Protection.BROKEN && !activeExecuted.contains(end.position()))) {
      return Verdict.UNPROTECTED;
    }
    boolean verified = basis != null && end.protection() == Protection.VERIFIED;
    if (verified && end.position().contains(position)) {
      return Verdict.UNACKNOWLEDGED;
    }
    if (inspection == null) {
      return Verdict.UNCHECKED;
    }
    Finding finding = inspection.finding();
    if (finding == Finding.UNREADABLE) {
      return Verdict.UNREADABLE;
    }
    if (finding == Finding.STRAY_WRITES) {
      return Verdict.STRAY_WRITES;
    }
    if (basis == null
        || finding == Finding.WROTE_AFTER_RESTART
        || !end.position().contains(inspection.commits())) {
      return Verdict.UNKNOWN;
    }
    if (verified) {
      return Verdict.UNACKNOWLEDGED;
    }
    if (finding != Finding.NO_EVIDENCE) {
      return finding == Finding.SHUTDOWN ? Verdict.SHUTDOWN : Verdict.SURVIVED_CRASH;
    }
    return basis == Basis.IN_SYNC || activeExecuted.contains(inspection.commits())
        ? Verdict.UNVERIFIED
        : Verdict.UNKNOWN;
  }

  /** Returns the evidence of the server's site, from local state or that site's view. */
  private LossEvidence findEvidence(ServerObservation server, StepContext step) {
    return server.site().equals(topology.localSite())
        ? evidence()
        : directory
            .peerPool(server.site(), step)
            .map(pool -> pool.losses())
            .orElse(LossEvidence.NONE);
  }

  /** Stores the report and journals a new verdict. Returns the report that is now in force. */
  private LossReport publish(LossReport report, StepContext step) {
    LossReport previous = reports.get(report.server());
    if (previous != null && previous.position().equals(report.position())) {
      // Evidence that disappears with a node or its data directory does not undo what it showed.
      boolean lostEvidence =
          report.verdict() == Verdict.UNCHECKED
              || (!previous.needsInspection()
                  && report.verdict() != Verdict.UNACKNOWLEDGED
                  && report.verdict() != Verdict.UNPROTECTED
                  && report.verdict() != Verdict.UNLOGGED
                  && (!previous.isRevertible()
                      || previous.verdict() == Verdict.UNACKNOWLEDGED
                      || report.needsInspection()));
      if (lostEvidence || report.verdict() == previous.verdict()) {
        if (previous.isPossibleLoss()
            && localXaCompletions.stream()
                .anyMatch(item -> item.isRepaired() && item.server().equals(report.server()))) {
          // The ACTIVE server now has some of the transactions, which are therefore not lost.
          previous =
              new LossReport(
                  report.server(), report.position(), report.errant(), previous.verdict());
          reports.put(report.server(), previous);
        }
        return previous;
      }
    } else if (previous != null
        && previous.isPossibleLoss()
        && report.verdict() == Verdict.UNCHECKED) {
      // Further writes do not clear a suspicion.
      return publish(
          new LossReport(report.server(), report.position(), report.errant(), previous.verdict()),
          step);
    }
    reports.put(report.server(), report);
    if (report.verdict() != Verdict.UNCHECKED
        && (previous == null || previous.verdict() != report.verdict())) {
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

  /** Publishes the inspection of a local server for as long as the server keeps its position. */
  public OperatorResult recordInspection(ErrantInspection inspection, boolean dryRun) {
    if (!dryRun) {
      localInspections.put(inspection.server(), inspection);
    }
    return OperatorResult.done("recorded");
  }

  /**
   * Publishes the XA completions that this site has found or repaired, in place of the previous
   * ones.
   */
  public OperatorResult recordXaCompletions(List<XaCompletion> completions, boolean dryRun) {
    if (!dryRun) {
      localXaCompletions = completions;
    }
    return OperatorResult.done("recorded");
  }

  /** Stores the revert for status and notifications. A repeated attempt keeps the first record. */
  public OperatorResult recordRevert(Revert revert, boolean dryRun, StepContext step) {
    LossEvidence own = persistentStates.get(revert.server()).losses();
    List<Revert> reverts = new ArrayList<>(own.reverts());
    if (!dryRun
        && reverts.stream().noneMatch(earlier -> earlier.errant().equals(revert.errant()))) {
      reverts.add(revert);
      if (reverts.size() > MAX_REVERTS_PER_SERVER) {
        reverts.removeFirst();
      }
      persistentStates.saveLossEvidence(revert.server(), own.withReverts(reverts), step);
    }
    return OperatorResult.done("recorded");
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
