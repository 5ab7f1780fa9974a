package dev.mpp.chaos.sim.base;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.routing.Routing;
import dev.mpp.view.routing.RoutingResolver;
import dev.mpp.view.routing.ServiceAnswers;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.alert.FailsafeWarnings;
import dev.mpp.view.status.alert.SnapshotWarnings;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.failover.FailoverPrediction;
import dev.mpp.view.status.failover.FailoverTargets;
import dev.mpp.view.status.failover.QuorumWarnings;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.history.OutageText;
import dev.mpp.view.status.verdict.ServiceVerdict;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes down everything that one process tells clients and operators, for the {@code answers}
 * digest. Only texts, numbers and the positions of enum constants are written, so the output
 * depends neither on Java names nor on how records are grouped. Not thread-safe.
 */
final class AnswerRecorder {
  /** The costly answers are sampled at this interval of snapshots, and after each journal entry. */
  private static final int SAMPLE_INTERVAL = 5;

  /** One in this many snapshots is also asked later, as if the event loop had stalled. */
  private static final int STALL_INTERVAL = 40;

  private static final long STALL_NANOS = 3_500_000_000L;

  private final StringBuilder text = new StringBuilder();
  private final CanonicalTextEncoder encoder = new CanonicalTextEncoder(true, text);
  private final OutageHistory outageHistory = new OutageHistory(this::writeJournalEntry);
  private final FailsafeWarnings failsafeWarnings = new FailsafeWarnings();
  private final Map<ServiceName, RoutingResolver> routingResolvers = new HashMap<>();
  private long snapshotCount;
  private boolean hasNewJournalEntry;

  void onJournalEntry(SiteCommand.AppendJournal entry) {
    hasNewJournalEntry = true;
    outageHistory.onJournalEntry(entry);
  }

  /** Returns the text for the process's next snapshot. */
  String describe(NodeAnswers answers) {
    NodeSnapshot snapshot = answers.snapshot();
    long nowNanos = snapshot.takenAtNanos();
    text.setLength(0);
    write(snapshot.localView().site().name(), nowNanos);
    outageHistory.update(snapshot, nowNanos, nowNanos / 1_000_000);
    answers.selectDnsAnswers().forEach(this::writeDnsAnswers);
    snapshot.services().forEach(service -> writeRouting(answers, service, nowNanos));
    failsafeWarnings.update(snapshot, _ -> true, nowNanos).forEach(this::writeWarning);
    if (hasNewJournalEntry || snapshotCount % SAMPLE_INTERVAL == 0) {
      writeSample(answers, nowNanos);
    }
    if (snapshotCount % STALL_INTERVAL == 0) {
      writeSample(answers, nowNanos + STALL_NANOS);
    }
    snapshotCount++;
    hasNewJournalEntry = false;
    return text.toString();
  }

  private void writeSample(NodeAnswers answers, long nowNanos) {
    NodeSnapshot snapshot = answers.snapshot();
    for (NodeSnapshot.Service service : snapshot.services()) {
      writeLoadBalancerChecks(answers, service, nowNanos);
      writeVerdict(snapshot, service, nowNanos);
      writeOutlook(snapshot, service, nowNanos);
      writeFaults(snapshot, service, nowNanos);
    }
    SnapshotWarnings.of(snapshot, nowNanos).forEach(this::writeWarning);
    write(
        new FailoverTargets(snapshot).noTargetWarning(),
        QuorumWarnings.explainEffectsOfStop(snapshot, nowNanos),
        snapshot.isHandoverComplete());
  }

  private void writeDnsAnswers(ServiceAnswers answers) {
    ServiceAnswers.Content content = answers.content();
    write(content.name().name(), content.epoch(), content.activeConfirmed());
    for (SiteId site : content.writerSites()) {
      write(site.name(), content.addressAt(site).addresses(), content.addressAt(site).port());
    }
    content.readers().forEach(reader -> write(reader.site().name(), names(reader.servers())));
    for (var deadlines : List.of(answers.writerDeadlines(), answers.readerDeadlines())) {
      write(
          deadlines.map(ServiceAnswers.Deadlines::cacheUntilNanos),
          deadlines.map(ServiceAnswers.Deadlines::staleAfterNanos));
    }
  }

  private void writeLoadBalancerChecks(
      NodeAnswers answers, NodeSnapshot.Service service, long nowNanos) {
    for (NodeSnapshot.SiteAddress site : service.addresses()) {
      for (ServerAddress server : site.pool()) {
        for (LoadBalancerCheck.Kind kind : LoadBalancerCheck.Kind.values()) {
          LoadBalancerCheck.Verdict verdict = answers.check(kind, server, nowNanos);
          write(verdict.responseLine(), names(verdict.writers()));
        }
      }
    }
  }

  private void writeRouting(NodeAnswers answers, NodeSnapshot.Service service, long nowNanos) {
    Routing routing =
        routingResolvers
            .computeIfAbsent(service.name(), _ -> answers.newRoutingResolver())
            .resolve(answers.snapshot(), service, nowNanos);
    write(routing.epoch(), routing.sequence(), routing.site().map(SiteId::name));
    write(names(routing.servers()), names(routing.endpoints()));
    write(routing.writable(), routing.leaseHolder());
    routing
        .hold()
        .ifPresent(hold -> write(hold.id(), hold.drainDeadlineNanos(), hold.expiresAtNanos()));
  }

  private void writeVerdict(NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    ServiceVerdict verdict = VerdictEvaluator.evaluate(snapshot, service, outageHistory, nowNanos);
    write(
        verdict.failover().state(), verdict.failover().targets(), verdict.failover().description());
    write(verdict.level(), verdict.code().map(FaultCode::externalName), verdict.durationMillis());
    write(
        verdict.text().headline(),
        String.join("; ", verdict.text().details()),
        verdict.toSingleLine());
    write(String.join("; ", verdict.dataRisks()), verdict.remedy());
  }

  private void writeOutlook(NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    write(FailsafeCondition.of(snapshot, service, nowNanos));
    for (FailoverPrediction prediction :
        FailoverPrediction.ofEachSuccessor(snapshot, service, nowNanos)) {
      write(prediction.server().toString(), prediction.describe(), prediction.millis());
    }
  }

  private void writeFaults(NodeSnapshot snapshot, NodeSnapshot.Service service, long nowNanos) {
    for (Fault fault : ServiceFaults.find(snapshot, service, nowNanos)) {
      write(
          fault.code().externalName(),
          fault.describe(outageHistory.faultDurationMillis(service.name(), fault, nowNanos)));
    }
    write(
        outageHistory.outageDurationMillis(service.name(), nowNanos),
        outageHistory.lastOutage(service.name()).map(OutageText::describe));
  }

  private void writeWarning(NodeWarning warning) {
    write(warning.code().externalName(), warning.subject(), warning.message());
  }

  private void writeJournalEntry(SiteCommand.AppendJournal entry) {
    write(entry.service(), entry.type().storedName(), entry.subject(), entry.from(), entry.to());
    write(entry.epoch(), entry.message(), entry.requestedBy(), entry.durationNanos());
  }

  private static List<String> names(List<?> sitesOrServers) {
    return sitesOrServers.stream().map(Object::toString).toList();
  }

  private void write(Object... values) {
    encoder.add(List.of(values));
  }
}
