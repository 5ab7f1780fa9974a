package dev.mpp.view.status.verdict;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.Fault;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.view.snapshot.GaleraClusters;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.evidence.ServiceFaults;
import dev.mpp.view.status.failover.FailoverStatus;
import dev.mpp.view.status.history.OutageHistory;
import dev.mpp.view.status.verdict.ServiceVerdict.Level;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** Summarizes the health of a Galera service for status output, the dashboard and alerts. */
record ClusterVerdict(
    NodeSnapshot snapshot,
    NodeSnapshot.Service service,
    OutageHistory history,
    FailoverStatus failover,
    long nowNanos) {
  ServiceVerdict evaluate() {
    Optional<SiteId> active = service.activeSite(nowNanos).filter(_ -> service.entry().serving());
    if (active.isEmpty() && !snapshot.hasQuorum(nowNanos)) {
      return down(
          FaultCode.QUORUM_LOST,
          VerdictText.of(
                  snapshot.localView().site() + " has lost MPP's quorum and routes no clients")
              .withDetail("the Galera cluster may still accept writes"),
          FaultCode.QUORUM_LOST.remedy());
    }
    List<Fault> faults =
        ServiceFaults.find(snapshot, service, nowNanos).stream()
            .filter(fault -> !fault.isHeadline())
            .toList();
    List<String> writers =
        pools()
            .flatMap(pool -> pool.servers().stream())
            .filter(server -> server.state() == ServerState.ACTIVE)
            .map(server -> server.address().toString())
            .toList();
    if (active.isPresent() && snapshot.freshView(active.get(), nowNanos).isEmpty()) {
      return evaluateRouted(
          "writes are routed to " + active.get() + " until its lease expires", faults);
    }
    if (members()
        .anyMatch(
            member ->
                member.state() == ServerState.ACTIVE && member.galeraAssessment().stalled())) {
      return evaluateStalled(faults);
    }
    return writers.isEmpty()
        ? evaluateWithoutWriter(faults)
        : evaluateRouted("Galera cluster, writes go to " + String.join(", ", writers), faults);
  }

  private Stream<PoolView> pools() {
    return snapshot.freshViews(nowNanos).stream()
        .flatMap(view -> view.pool(service.name()).stream());
  }

  private Stream<ServerView> members() {
    return pools().flatMap(pool -> pool.servers().stream());
  }

  private ServiceVerdict evaluateStalled(List<Fault> faults) {
    Optional<Fault> cause =
        faults.stream().filter(fault -> fault.code() == FaultCode.CLUSTER_STALLED).findFirst();
    VerdictText text =
        withFaults(
            VerdictText.of(
                "commits are stalled"
                    + cause.map(fault -> ": " + fault.summarize(OptionalLong.empty())).orElse("")),
            faults.stream().filter(fault -> !cause.equals(Optional.of(fault))).toList());
    Remedy remedy =
        cause
            .map(Fault::remedy)
            .orElse(
                Remedy.of(
                    "look for a schema change, a backup or a hung disk on each member (SHOW PROCESSLIST)"));
    return members()
            .anyMatch(
                member ->
                    member.state() == ServerState.ACTIVE && !member.galeraAssessment().stalled())
        ? ServiceVerdict.degraded(
            FaultCode.CLUSTER_STALLED, text.withDetail("another writer still commits"), remedy)
        : down(FaultCode.CLUSTER_STALLED, text, remedy);
  }

  private ServiceVerdict evaluateWithoutWriter(List<Fault> faults) {
    VerdictText text = withFaults(VerdictText.of("no Galera member receives writes"), faults);
    String bootstrap = GaleraClusters.findHistory(snapshot, service).describeBootstrap();
    Optional<ServerView> outdated =
        members().filter(member -> member.galeraAssessment().outdated()).findFirst();
    if (outdated.isPresent() && members().noneMatch(ServerView::isInService)) {
      return down(
          FaultCode.CLUSTER_OUTDATED,
          withFaults(
              VerdictText.of(
                  "routing is held because the cluster was started from an outdated member"),
              faults),
          Remedy.of("stop the running members, " + bootstrap)
              .then("or accept the loss:", mpp("recover", outdated.get().address(), "--force")));
    }
    if (members().findAny().isPresent() && members().allMatch(ClusterVerdict::mayHaveStopped)) {
      return down(
          FaultCode.CLUSTER_NO_WRITER,
          text,
          Remedy.of("if all members have stopped, " + bootstrap));
    }
    if (service.entry().paused().isPresent()) {
      return down(
          FaultCode.SERVICE_PAUSED,
          text.withDetail("the service is paused"),
          FaultCode.SERVICE_PAUSED.remedy());
    }
    if (pools().anyMatch(PoolView::eligible)) {
      return down(
          service.entry().switchover().isPresent()
              ? FaultCode.SWITCHOVER_IN_PROGRESS
              : FaultCode.FAILOVER_IN_PROGRESS,
          text.withDetail("MPP is choosing a writer"),
          Remedy.NONE);
    }
    return down(
        FaultCode.CLUSTER_NO_WRITER,
        text.withDetails(
            pools().map(PoolView::reason).distinct().filter(reason -> !reason.isEmpty()).toList()),
        faults.isEmpty() ? FaultCode.NO_ACTIVE_SITE.remedy() : faults.getFirst().remedy());
  }

  private ServiceVerdict evaluateRouted(String routing, List<Fault> faults) {
    if (service.entry().paused().isPresent()) {
      VerdictText text =
          VerdictText.of(
              "writer changes are paused by " + service.entry().paused().get().requestedBy());
      return ServiceVerdict.degraded(
          FaultCode.SERVICE_PAUSED,
          withFaults(text.withDetail(routing), faults),
          FaultCode.SERVICE_PAUSED.remedy());
    }

    if (!faults.isEmpty()) {
      Fault worst = faults.getFirst();
      OptionalLong durationMillis = history.faultDurationMillis(service.name(), worst, nowNanos);
      VerdictText text =
          VerdictText.of(worst, durationMillis)
              .withDetail(routing)
              .withDetail(failover.isUnprotected() ? failover.summary() : "");
      return ServiceVerdict.degraded(
              worst.code(), withFaults(text, faults.subList(1, faults.size())), worst.remedy())
          .withDurationMillis(durationMillis);
    }
    if (failover.isUnprotected()) {
      return ServiceVerdict.degraded(
          FaultCode.NO_FAILOVER_TARGET,
          VerdictText.of(failover.description()).withDetail(routing),
          failover.remedy().isEmpty() ? FaultCode.NO_FAILOVER_TARGET.remedy() : failover.remedy());
    }
    return ServiceVerdict.healthy(Level.OK, VerdictText.of(routing));
  }

  private VerdictText withFaults(VerdictText text, List<Fault> faults) {
    return text.withDetails(
        faults.stream()
            .map(
                fault ->
                    VerdictText.of(
                        fault, history.faultDurationMillis(service.name(), fault, nowNanos)))
            .flatMap(described -> described.clauses().stream())
            .toList());
  }

  private ServiceVerdict down(FaultCode code, VerdictText text, Remedy remedy) {
    return ServiceVerdict.down(
        code, text, history.outageDurationMillis(service.name(), nowNanos), remedy);
  }

  private static boolean mayHaveStopped(ServerView member) {
    return member
        .pollFailure()
        .filter(failure -> failure == PollFailure.SHUTTING_DOWN || !failure.provesServerAlive())
        .isPresent();
  }
}
