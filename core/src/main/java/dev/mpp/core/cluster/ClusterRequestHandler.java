package dev.mpp.core.cluster;

import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.ObserverContext;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.service.network.SiteIsolation;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Executes the operator commands for a cluster's local members. Event-loop thread only. */
final class ClusterRequestHandler {
  /** Makes a local member the main writer, or explains why that is impossible. */
  interface WriterChange {
    OperatorResult activate(ServerAddress member, boolean dryRun);
  }

  private final ClusterPool pool;
  private final ClusterIdentity identity;
  private final BootstrapVerifier verifier;
  private final SiteIsolation isolation;
  private final WriterChange writerChange;

  ClusterRequestHandler(
      ClusterPool pool,
      ClusterIdentity identity,
      BootstrapVerifier verifier,
      SiteIsolation isolation,
      WriterChange writerChange) {
    this.pool = pool;
    this.identity = identity;
    this.verifier = verifier;
    this.isolation = isolation;
    this.writerChange = writerChange;
  }

  /** Returns the results. After a dry run, the caller must discard the commands in {@code step}. */
  List<OperatorResult> handle(
      SiteEvent.ServiceRequest request, boolean dryRun, long epoch, StepContext step) {
    var context = new ObserverContext(request.service(), epoch, step);
    return switch (request) {
      case SiteEvent.OperatorOverride command ->
          journal(
              "set " + command.override(),
              command.server(),
              command.requestedBy(),
              command.reason(),
              setOverride(command, dryRun, step),
              context);
      case SiteEvent.OperatorClearOverride command ->
          journal(
              "unset",
              command.server(),
              command.requestedBy(),
              command.reason(),
              clearOverride(command.server(), dryRun, context),
              context);
      case SiteEvent.OperatorActivate command -> {
        ServerAddress member =
            command.server().orElse(pool.state().config().addresses().getFirst());
        yield journal(
            "switchover",
            member,
            command.requestedBy(),
            command.reason(),
            writerChange.activate(member, dryRun),
            context);
      }
      case SiteEvent.OperatorRecover command ->
          journal(
              "recover",
              command.server().map(Object::toString).orElse("pool"),
              command.requestedBy(),
              command.reason(),
              recover(command, dryRun, context),
              context);
      case SiteEvent.OperatorTakeover _ ->
          List.of(
              OperatorResult.refused(
                  request.service()
                      + " is a Galera cluster, and MPP cannot override Galera's quorum",
                  "use mpp switchover, or see " + FaultCode.CLUSTER_NO_WRITER.runbook()));
      case SiteEvent.OperatorPrepareStop command ->
          List.of(
              OperatorResult.done(
                  command.server() + " is a Galera member, which needs no preparation"));
      case SiteEvent.OperatorFailover _ ->
          List.of(
              OperatorResult.refused(
                  request.service() + " is a Galera cluster", "use mpp switchover"));
      case SiteEvent.OperatorAllowAsync _,
          SiteEvent.RecordRevert _,
          SiteEvent.RecordInspection _,
          SiteEvent.RecordXaCompletions _ ->
          List.of(
              OperatorResult.refused(
                  request.service() + " is a Galera cluster and does not use semi-sync"));
      case SiteEvent.OperatorForget _ -> List.of();
    };
  }

  private static List<OperatorResult> journal(
      String command,
      Object subject,
      String requestedBy,
      String reason,
      OperatorResult result,
      ObserverContext context) {
    context.journalOperatorCommand(
        JournalDetail.Command.of(command, reason, List.of(result)),
        subject.toString(),
        result.toLine(),
        requestedBy);
    return List.of(result);
  }

  private OperatorResult setOverride(
      SiteEvent.OperatorOverride command, boolean dryRun, StepContext step) {
    if (command.override().type().isPresent()) {
      return OperatorResult.refused(
          "--type does not apply to a Galera member",
          "use --weight to prefer the member, or --state ACTIVE to pin it");
    }
    ServerOverride merged = pool.overrides().mergeWithCurrent(command.server(), command.override());
    if (!dryRun) {
      var view =
          new OverrideView(
              merged,
              command.untilWallMillis(),
              command.requestedBy(),
              command.reason(),
              command.holdPurpose());
      pool.overrides().put(command.server(), view, command.durationNanos(), step.nowNanos());
      step.emit(
          new SiteCommand.PersistOverride(command.service(), command.server(), Optional.of(view)));
    }
    return OperatorResult.started(
        "%s gets the override %s, which changes only the routing"
            .formatted(command.server(), merged));
  }

  private OperatorResult clearOverride(
      ServerAddress member, boolean dryRun, ObserverContext context) {
    if (pool.overrides().find(member).isEmpty()) {
      return OperatorResult.done(member + " has no override");
    }
    if (!dryRun) {
      var _ = pool.overrides().remove(member);
      context.deleteStoredOverride(member);
    }
    return OperatorResult.started("removing the override of " + member);
  }

  private OperatorResult recover(
      SiteEvent.OperatorRecover command, boolean dryRun, ObserverContext context) {
    PoolConfig config = pool.state().config();
    Optional<OperatorResult> siteResult =
        command.server().isEmpty() ? isolation.recover(config.name(), dryRun) : Optional.empty();
    if (siteResult.filter(result -> !result.isAccepted()).isPresent()) {
      return siteResult.get();
    }
    List<ServerAddress> members = command.server().map(List::of).orElse(config.addresses());
    OperatorResult result =
        verifier
            .acceptLoss(members, command.force(), dryRun)
            .or(() -> describeForeignMembers(members).filter(_ -> command.force()))
            .or(() -> siteResult)
            .orElse(
                OperatorResult.started(
                    "a failed member returns to service if its next poll shows it usable (mpp status)"));
    if (!dryRun && result.isAccepted()) {
      if (command.force()) {
        identity.acceptCurrentCluster(members);
      }
      for (ServerAddress member : members) {
        pool.findMember(member).ifPresent(LocalMember::recover);
        context.pollWithin(member, 0);
      }
    }
    return result;
  }

  /** Describes what a forced recovery gives up if one of the members is outside the cluster. */
  private Optional<OperatorResult> describeForeignMembers(List<ServerAddress> members) {
    return pool.views(Map.of()).stream()
        .filter(view -> members.contains(view.address()) && view.isOutsideCluster())
        .findFirst()
        .map(
            view ->
                OperatorResult.started(
                    "%s is outside the cluster (%s); unless the former cluster still responds, MPP accepts this member's data, and transactions that only the former cluster has are lost"
                        .formatted(view.address(), view.message())));
  }
}
