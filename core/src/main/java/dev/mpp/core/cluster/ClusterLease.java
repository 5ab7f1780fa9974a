package dev.mpp.core.cluster;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.RestartGrace;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Proposes the lease commands of a cluster service. The lease only makes the sites agree on the
 * routing, so it is released and handed over without a fence. Callers repeat a request until the
 * lease entry shows its effect; repetitions are throttled. Event-loop thread only.
 */
final class ClusterLease {
  private static final long RETRY_NANOS = 500_000_000L;
  private static final long SWITCHOVER_BUDGET_NANOS = 30_000_000_000L;

  private final LeaseClock lease;
  private final ServiceName service;

  /** Stands in for the real origin, so that repeated commands compare as equal. */
  private final CommandOrigin placeholder;

  private final Map<LeaseCommand, Long> retryAtNanos = new HashMap<>();
  private Optional<SiteEvent.OperatorRestart> restart = Optional.empty();

  ClusterLease(LeaseClock lease, SiteId localSite) {
    this.lease = lease;
    service = lease.entry().service();
    placeholder = new CommandOrigin(localSite, "placeholder", 0);
  }

  void claim(StepContext step) {
    LeaseEntry entry = lease.entry();
    if (entry.settings().hasMode(ManagementState.Mode.OBSERVED)) {
      // The service had logic: failover before, and an observed service cannot be claimed.
      var managed =
          new ManagementState(
              ManagementState.Mode.MANAGED, placeholder.site().name(), "logic: cluster");
      propose(origin -> new LeaseCommand.SetManagementMode(origin, service, managed), step);
    } else {
      propose(
          origin -> new LeaseCommand.Claim(origin, service, entry.epoch(), entry.renewalCount()),
          step);
    }
  }

  /** Records the main writer unless the lease store already names it. */
  void confirm(ServerAddress writer, StepContext step) {
    LeaseEntry entry = lease.entry();
    if (!entry.serving() || !entry.writer().equals(Optional.of(writer))) {
      propose(
          origin ->
              new LeaseCommand.ConfirmActive(origin, service, entry.epoch(), Optional.of(writer)),
          step);
    }
  }

  void release(StepContext step) {
    propose(origin -> new LeaseCommand.Release(origin, service, lease.entry().epoch()), step);
  }

  void startSwitchover(SiteId target, String reason, StepContext step) {
    propose(
        origin -> {
          String id = "%s-%s-%d".formatted(origin.site(), origin.incarnation(), origin.sequence());
          var switchover =
              new SwitchoverEntry(
                  id,
                  target,
                  SWITCHOVER_BUDGET_NANOS,
                  "mpp",
                  reason,
                  Optional.empty(),
                  true,
                  false);
          return new LeaseCommand.StartSwitchover(
              origin, service, lease.entry().epoch(), switchover);
        },
        step);
  }

  void handOver(SwitchoverEntry switchover, StepContext step) {
    propose(
        origin ->
            new LeaseCommand.Handover(
                origin, service, lease.entry().epoch(), switchover.id(), GtidSet.parse("")),
        step);
  }

  void cancel(SwitchoverEntry switchover, String reason, StepContext step) {
    propose(
        origin -> new LeaseCommand.CancelSwitchover(origin, service, switchover.id(), reason),
        step);
  }

  void setRestart(Optional<SiteEvent.OperatorRestart> request) {
    restart = request;
  }

  boolean isRestarting() {
    return restart.isPresent();
  }

  /** Starts the grace period before a planned restart, and ends it afterwards. */
  void reconcileRestartGrace(StepContext step) {
    if (restart.isPresent() != lease.entry().settings().restart().isPresent()) {
      propose(
          origin ->
              new LeaseCommand.ExtendForRestart(
                  origin,
                  service,
                  lease.entry().epoch(),
                  restart.map(
                      request ->
                          new RestartGrace(
                              request.graceNanos(),
                              origin.sequence(),
                              request.requestedBy(),
                              request.reason()))),
          step);
    }
  }

  private void propose(Function<CommandOrigin, LeaseCommand> command, StepContext step) {
    retryAtNanos.values().removeIf(dueNanos -> dueNanos <= step.nowNanos());
    if (retryAtNanos.putIfAbsent(command.apply(placeholder), step.nowNanos() + RETRY_NANOS)
        == null) {
      step.propose(command);
    }
  }
}
