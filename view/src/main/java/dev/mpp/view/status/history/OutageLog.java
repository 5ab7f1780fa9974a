package dev.mpp.view.status.history;

import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HealthCause;
import dev.mpp.core.model.HeartbeatGtids;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.view.status.evidence.ServiceEvidence;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Keeps one service's outages of the last hour, and corrects their data loss as evidence about the
 * old ACTIVE servers arrives. Not thread-safe.
 */
final class OutageLog {
  private static final int MAX_OUTAGES = 100;
  private static final long RETENTION_NANOS = 3_600_000_000_000L;

  /** Oldest first. */
  private final List<Outage> outages = new ArrayList<>();

  /** The possible losses that the previous correction saw. */
  private List<LossReport> reportedLosses = List.of();

  /** The latest possible loss of each server, also after its report has ended. */
  private final Map<ServerAddress, LossReport> lastLosses = new HashMap<>();

  /** Returns the outages, oldest first. */
  List<Outage> list() {
    return List.copyOf(outages);
  }

  Optional<Outage> last() {
    return outages.isEmpty() ? Optional.empty() : Optional.of(outages.getLast());
  }

  void add(Outage outage) {
    outages.addLast(outage);
    outages.sort(Comparator.comparingLong(Outage::endedAtNanos));
    if (outages.size() > MAX_OUTAGES) {
      // Many interruptions must not displace a role change.
      outages.remove(
          outages.stream()
              .filter(old -> !old.hasServerChanged() && !old.equals(outage))
              .findFirst()
              .orElse(outages.getFirst()));
    }
  }

  /**
   * Adds the outages that this node has missed.
   *
   * @param inferred the outage that stood in for them; what is known about its data loss is kept
   */
  void addMissed(List<Outage> missed, Optional<Outage> inferred) {
    Optional<Outage> replaced =
        outages.stream()
            .filter(old -> old.source() == Outage.Source.INFERRED)
            .filter(old -> inferred.filter(i -> i.endedAtNanos() == old.endedAtNanos()).isPresent())
            .findFirst();
    replaced.ifPresent(outages::remove);
    for (Outage outage : missed) {
      Optional<WriteLoss> knownLoss =
          replaced
              .filter(old -> !old.isPlanned() && old.from().site().equals(outage.from().site()))
              .flatMap(Outage::writeLoss);
      add(outage.withWriteLoss(knownLoss.filter(_ -> !outage.isPlanned()).or(outage::writeLoss)));
    }
  }

  void expire(long nowNanos) {
    outages.removeIf(outage -> nowNanos - outage.endedAtNanos() > RETENTION_NANOS);
  }

  void clear() {
    outages.clear();
  }

  /** The latest failover was assessed on the false assumption that the other site was down. */
  void onSplitBrain() {
    last()
        .filter(last -> !last.isPlanned() && !last.isWithinSite())
        .ifPresent(
            last ->
                outages.set(
                    outages.size() - 1,
                    withLoss(last, new WriteLoss.Unknown("there was a split brain"))));
  }

  /**
   * Updates the outages with the state of their old ACTIVE servers and with the loss reports.
   *
   * @param lastWriter the server that was last writable, whose outage is not in the log yet
   * @return the reports of possible losses that are new since the previous call
   */
  List<LossReport> correctLosses(ServiceEvidence evidence, Optional<ServerAddress> lastWriter) {
    List<LossReport> reports = evidence.snapshot().lossReports(evidence.service());
    outages.replaceAll(outage -> checkOldServer(outage, evidence, reports));
    List<LossReport> newLosses = new ArrayList<>();
    for (LossReport report : reports) {
      boolean wasReportedAsLoss =
          reportedLosses.stream().anyMatch(r -> r.server().equals(report.server()));
      if (report.verdict() == LossReport.Verdict.UNCHECKED
          || (report.verdict() == LossReport.Verdict.UNACKNOWLEDGED && !wasReportedAsLoss)) {
        continue; // See checkOldServer.
      }
      if (!lastWriter.equals(Optional.of(report.server()))) {
        applyReport(report, wasReportedAsLoss);
      }
      if (report.isPossibleLoss()
          && reportedLosses.stream()
              .noneMatch(
                  r -> r.server().equals(report.server()) && r.verdict() == report.verdict())) {
        newLosses.add(report);
      }
    }
    reportedLosses = evidence.snapshot().possibleLosses(evidence.service());
    reportedLosses.forEach(report -> lastLosses.put(report.server(), report));
    for (LossReport loss : lastLosses.values()) {
      if (!reportedLosses.contains(loss) && isRepaired(loss, evidence)) {
        outages.replaceAll(
            outage ->
                outage.writeLoss().equals(Optional.of(loss.writeLoss()))
                    ? withLoss(outage, new WriteLoss.Unverified(WriteLoss.OldServer.REPLICATING))
                    : outage);
      }
    }
    return newLosses;
  }

  /**
   * Returns whether the loss consisted of XA commits that the ACTIVE server now has. The ACTIVE
   * server's GTIDs cannot show that, because a rejoin also reserves the GTIDs that it discards.
   */
  private static boolean isRepaired(LossReport loss, ServiceEvidence evidence) {
    String repaired =
        evidence.entry().lastActiveSite().stream()
            .flatMap(
                site -> evidence.snapshot().lastKnownPool(site, evidence.service().name()).stream())
            .flatMap(pool -> pool.losses().xaCompletions().stream())
            .filter(XaCompletion::isRepaired)
            .map(XaCompletion::gtid)
            .collect(Collectors.joining(","));
    if (repaired.isEmpty() || loss.verdict() == LossReport.Verdict.UNLOGGED) {
      return false;
    }
    GtidSet errant = GtidSet.parse(loss.errant().gtids());
    GtidSet present = GtidSet.parse(repaired);
    return present.contains(errant) || !HeartbeatGtids.findIfOnlyMissing(errant, present).isEmpty();
  }

  /** Updates the last outage in which the report's server stopped being ACTIVE. */
  private void applyReport(LossReport report, boolean wasReportedAsLoss) {
    outages.reversed().stream()
        .filter(
            o ->
                o.hasServerChanged() && o.from().server().map(report.server()::equals).orElse(true))
        .findFirst()
        .filter(
            o ->
                report.isPossibleLoss()
                    || wasReportedAsLoss
                    || o.writeLoss().stream().allMatch(WriteLoss.Unverified.class::isInstance))
        .ifPresent(o -> outages.set(outages.indexOf(o), withLoss(o, report.writeLoss())));
  }

  /** Updates an unverified failover with the state of its old ACTIVE server. */
  private static Outage checkOldServer(
      Outage outage, ServiceEvidence evidence, List<LossReport> reports) {
    if (!(outage.writeLoss().orElse(null)
            instanceof WriteLoss.Unverified(WriteLoss.OldServer startSeen))
        || (startSeen != WriteLoss.OldServer.UNCHECKED
            && startSeen != WriteLoss.OldServer.ERRANT
            && outage.to().epoch() != evidence.entry().epoch())) {
      return outage;
    }
    ServerView old = evidence.findServer(outage.from()).orElse(null);
    if (old == null) {
      return outage;
    }
    if (outage.to().epoch() == evidence.entry().epoch()
        && reports.stream()
            .anyMatch(
                r ->
                    r.server().equals(old.address())
                        && r.verdict() == LossReport.Verdict.UNACKNOWLEDGED)) {
      return withLoss(outage, new WriteLoss.None());
    }
    if (startSeen == WriteLoss.OldServer.INSPECTED
        || startSeen == WriteLoss.OldServer.STRAY_WRITES
        || startSeen == WriteLoss.OldServer.REJOINED) {
      return outage;
    }
    if (old.cause().kind() == HealthCause.Kind.ERRANT_TRANSACTIONS) {
      return withLoss(outage, new WriteLoss.Unverified(WriteLoss.OldServer.ERRANT));
    }
    boolean replicates =
        (old.state() == ServerState.STANDBY || startSeen == WriteLoss.OldServer.ERRANT)
            && old.consecutiveFailures() == 0
            && old.facts().filter(facts -> facts.isReadOnly() && facts.isReplicating()).isPresent();
    // A rejoin removes errant transactions, but does not show that they were unacknowledged.
    WriteLoss.OldServer state =
        startSeen == WriteLoss.OldServer.ERRANT
            ? WriteLoss.OldServer.REJOINED
            : WriteLoss.OldServer.REPLICATING;
    return replicates ? withLoss(outage, new WriteLoss.Unverified(state)) : outage;
  }

  private static Outage withLoss(Outage outage, WriteLoss loss) {
    return outage.withWriteLoss(Optional.of(loss));
  }
}
