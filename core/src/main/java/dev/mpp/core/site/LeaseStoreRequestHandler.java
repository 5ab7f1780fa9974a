package dev.mpp.core.site;

import dev.mpp.core.event.JournalDetail;
import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.RunningService;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteEvent.Attributed;
import dev.mpp.core.event.SiteMaintenanceRegistry;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseEntry;
import dev.mpp.core.lease.ManagementState;
import dev.mpp.core.lease.ManagementState.Mode;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.observe.ObservedService;
import dev.mpp.core.service.ServiceController;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Handles the operator commands that become lease store entries. Any member, including a witness,
 * may propose them. The reply reports the proposal, and the lease entry shows when it has taken
 * effect. Event-loop thread only.
 */
final class LeaseStoreRequestHandler {
  private static final String NOT_CAUGHT_UP_MESSAGE =
      "this node has not caught up with the lease store yet";

  private final ServiceRegistry services;
  private final PendingAdoptions adoptions = new PendingAdoptions();

  LeaseStoreRequestHandler(ServiceRegistry services) {
    this.services = services;
  }

  /** Handles a command. For a dry run, the caller must discard all commands except the reply. */
  void handle(SiteEvent.LeaseStoreRequest request, boolean dryRun, StepContext step) {
    switch (request) {
      case SiteEvent.OperatorPause command ->
          handleForService(
              command,
              command.service(),
              command.paused() ? "pause" : "resume",
              lease -> pause(command, lease, dryRun, step),
              step);
      case SiteEvent.OperatorSwitchover command ->
          handleForService(
              command,
              command.service(),
              "switchover to " + command.target(),
              lease -> startSwitchover(command, lease, step),
              step);
      case SiteEvent.OperatorCancelSwitchover command ->
          handleForService(
              command,
              command.service(),
              "end switchover",
              lease ->
                  cancelLocalSwitchover(command, dryRun, step)
                      .orElseGet(() -> cancelSwitchover(command, lease, step)),
              step);
      case SiteEvent.OperatorPrefer command ->
          handleForService(
              command,
              command.service(),
              "prefer",
              lease -> setPreferredSite(command, lease, step),
              step);
      case SiteEvent.OperatorSiteMaintenance command -> {
        String commandName =
            command.mode().map(mode -> mode.name().toLowerCase(Locale.ROOT)).orElse("return");
        replyForSite(command, command.site(), commandName, setSiteMaintenance(command, step), step);
      }
    }
  }

  /**
   * Runs the handler with the service's lease, journals the outcome and replies to the operator.
   * Refuses an unknown service.
   */
  private void handleForService(
      Attributed request,
      ServiceName name,
      String commandName,
      Function<LeaseClock, OperatorResult> handler,
      StepContext step) {
    LeaseClock lease = services.leases.get(name);
    OperatorResult result =
        lease == null ? OperatorResult.refused("unknown service " + name) : handler.apply(lease);
    if (lease != null) {
      step.emit(journalEntry(request, lease.entry(), commandName, List.of(result)));
    }
    step.emit(new SiteCommand.ReplyToOperator(result));
  }

  /** Journals and answers a command that concerns a whole site. */
  static void replyForSite(
      Attributed request,
      SiteId site,
      String commandName,
      OperatorResult result,
      StepContext step) {
    step.emit(journalEntry(request, "", 0, site.name(), commandName, List.of(result)));
    step.emit(new SiteCommand.ReplyToOperator(result));
  }

  private static AppendJournal journalEntry(
      Attributed request, LeaseEntry entry, String commandName, List<OperatorResult> results) {
    return journalEntry(
        request,
        entry.service().name(),
        entry.epoch(),
        entry.service().name(),
        commandName,
        results);
  }

  /** Creates the journal entry for an operator command, with its reason and outcome. */
  private static AppendJournal journalEntry(
      Attributed request,
      String service,
      long epoch,
      String subject,
      String commandName,
      List<OperatorResult> results) {
    var command = JournalDetail.Command.of(commandName, request.reason(), results);
    return AppendJournal.ofCommand(
        service, subject, epoch, command, OperatorResult.toLines(results), request.requestedBy());
  }

  /**
   * Proposes pausing or resuming the service, and returns the reply without waiting for the commit.
   */
  private static OperatorResult pause(
      SiteEvent.OperatorPause command, LeaseClock lease, boolean dryRun, StepContext step) {
    Optional<LeaseEntry.Paused> current = lease.entry().paused();
    if (command.paused() && current.isPresent()) {
      return OperatorResult.done(
          "%s is already paused by %s: %s"
              .formatted(command.service(), current.get().requestedBy(), current.get().reason()));
    }
    // Always propose a resume, because a pause may still be in flight.
    step.propose(
        origin ->
            new LeaseCommand.Pause(
                origin,
                command.service(),
                command.paused(),
                command.requestedBy(),
                command.reason()));
    ServiceName name = command.service();
    if (command.paused()) {
      return dryRun
          ? OperatorResult.started(
              name + " will not fail over until it is resumed, even if its ACTIVE server fails")
          : new OperatorResult.Proposed("pausing " + name, name + " is paused");
    }
    if (current.isEmpty()) {
      return OperatorResult.done(name + " is not paused");
    }
    return dryRun
        ? OperatorResult.started(
            name
                + " resumes automatic failover, and fails over immediately if its ACTIVE"
                + " server has failed")
        : new OperatorResult.Proposed("resuming " + name, name + " is resumed");
  }

  private OperatorResult startSwitchover(
      SiteEvent.OperatorSwitchover command, LeaseClock lease, StepContext step) {
    LeaseEntry entry = lease.entry();
    Optional<String> obstacle =
        lease.isCaughtUp()
            ? SwitchoverPrecondition.describeFailures(
                SwitchoverPrecondition.evaluateAll(
                    switchoverContext(entry, step), command.target(), command.ignoreUnreachable()))
            : Optional.of(NOT_CAUGHT_UP_MESSAGE);
    if (obstacle.isPresent()) {
      return OperatorResult.refused(obstacle.get());
    }
    SwitchoverEntry switchover =
        new SwitchoverEntry(
            command.id(),
            command.target(),
            command.catchUpBudgetNanos(),
            command.requestedBy(),
            command.reason(),
            Optional.empty(),
            false,
            command.interruptsWork());
    step.propose(
        origin ->
            new LeaseCommand.StartSwitchover(origin, command.service(), entry.epoch(), switchover));
    return OperatorResult.started("moving " + command.service() + " to " + command.target());
  }

  private SwitchoverPrecondition.Context switchoverContext(LeaseEntry entry, StepContext step) {
    Map<SiteId, PoolView> pools = new HashMap<>();
    Set<SiteId> unreachable = new HashSet<>(services.peers.keySet());
    for (SiteId peer : services.peers.keySet()) {
      Optional<PeerState> peerState = step.reachablePeer(peer);
      peerState.ifPresent(value -> unreachable.remove(peer));
      peerState
          .flatMap(value -> value.pool(entry.service()))
          .ifPresent(value -> pools.put(peer, value));
    }
    RunningService service = services.running.get(entry.service());
    if (service != null && service.canHoldLease()) {
      pools.put(services.config.localSite(), service.view(step.nowNanos(), Map.of()));
    } else if (services.election != null) {
      var acting =
          services
              .election
              .actingHeartbeat()
              .flatMap(heartbeat -> heartbeat.view().pool(entry.service()));
      acting.ifPresent(value -> pools.put(services.config.localSite(), value));
    }
    return new SwitchoverPrecondition.Context(
        entry, pools, unreachable, services.siteMaintenance.all());
  }

  /**
   * Cancels a switchover within this site, which the lease store does not record. Returns empty if
   * none is draining.
   */
  private Optional<OperatorResult> cancelLocalSwitchover(
      SiteEvent.OperatorCancelSwitchover command, boolean dryRun, StepContext step) {
    ServiceController controller = services.managed.get(command.service());
    if (controller == null || !controller.localSwitchover().isDraining()) {
      return Optional.empty();
    }
    if (!dryRun) {
      controller.localSwitchover().cancel("cancelled by " + command.requestedBy(), step);
    }
    return Optional.of(OperatorResult.started("cancelling the switchover; the role does not move"));
  }

  private static OperatorResult cancelSwitchover(
      SiteEvent.OperatorCancelSwitchover command, LeaseClock lease, StepContext step) {
    SwitchoverEntry switchover = lease.entry().switchover().orElse(null);
    if (switchover == null) {
      return OperatorResult.refused("no switchover of " + command.service() + " is in progress");
    }
    if (switchover.position().isPresent()) {
      return OperatorResult.refused(
          "the role was already handed over to %s, so the switchover cannot be cancelled"
              .formatted(switchover.target()));
    }
    String reason = "%s: %s".formatted(command.requestedBy(), command.reason());
    step.propose(
        origin ->
            new LeaseCommand.CancelSwitchover(origin, command.service(), switchover.id(), reason));
    return OperatorResult.started(
        "cancelling the switchover to %s; the role does not move".formatted(switchover.target()));
  }

  private boolean isMember(SiteId site) {
    return services.config.members().containsKey(site);
  }

  private OperatorResult setPreferredSite(
      SiteEvent.OperatorPrefer command, LeaseClock lease, StepContext step) {
    if (command.site().filter(site -> !isMember(site)).isPresent()) {
      return OperatorResult.refused("unknown site " + command.site().get());
    }
    String message =
        command.service() + " prefers " + command.site().map(SiteId::name).orElse("no site");
    if (lease.entry().settings().preferredSite().equals(command.site())) {
      return OperatorResult.done(message);
    }
    step.propose(
        origin ->
            new LeaseCommand.SetPreferredSite(
                origin,
                command.service(),
                command.site(),
                command.requestedBy(),
                command.reason()));
    return OperatorResult.started(message);
  }

  private OperatorResult setSiteMaintenance(
      SiteEvent.OperatorSiteMaintenance command, StepContext step) {
    Optional<SiteMaintenance> current = services.siteMaintenance.find(command.site());
    // The maintenance record of a removed site can still be ended.
    if (!isMember(command.site()) && command.mode().isPresent()) {
      return OperatorResult.refused("unknown site " + command.site());
    }
    if (current.map(SiteMaintenance::mode).equals(command.mode())) {
      return OperatorResult.done(
          current
              .map(
                  existing ->
                      "no change: " + SiteMaintenanceRegistry.describe(command.site(), existing))
              .orElse(command.site() + " is not drained or in maintenance"));
    }
    Optional<SiteMaintenance> maintenance =
        command
            .mode()
            .map(mode -> new SiteMaintenance(mode, command.requestedBy(), command.reason()));
    step.propose(
        origin ->
            new LeaseCommand.SetSiteMaintenance(
                origin, command.site(), maintenance, command.requestedBy(), command.reason()));
    return OperatorResult.started(
        command.mode().isPresent()
            ? "%s will not be promoted until you run mpp site return %s"
                .formatted(command.site(), command.site())
            : command.site() + " can be promoted again");
  }

  // Managed or observed

  /**
   * Starts managing or releasing a service. A refusal lists all obstacles, so that they can be
   * fixed together.
   */
  void changeManagement(SiteEvent.OperatorManage command, StepContext step) {
    LeaseClock lease = services.leases.get(command.service());
    if (lease == null) {
      step.emit(
          new SiteCommand.ReplyToOperator(
              OperatorResult.refused("unknown service " + command.service())));
      return;
    }
    LeaseEntry entry = lease.entry();
    List<OperatorResult> results = checkManagementChange(command, lease);
    if (!command.dryRun()) {
      boolean started = results.getFirst() instanceof OperatorResult.Started;
      boolean releasing = entry.settings().hasMode(Mode.RELEASING);
      if (!command.manage()) {
        adoptions.cancel(command.service());
      }
      if (started && command.manage()) {
        adoptions.start(
            lease,
            new ManagementState(Mode.MANAGED, command.requestedBy(), command.reason()),
            step);
      } else if (started && !releasing) {
        Mode mode = entry.lastActiveSite().isPresent() ? Mode.RELEASING : Mode.OBSERVED;
        ManagementState next = new ManagementState(mode, command.requestedBy(), command.reason());
        step.propose(origin -> new LeaseCommand.SetManagementMode(origin, command.service(), next));
      } else if (started && command.force()) {
        step.propose(
            origin ->
                new LeaseCommand.CompleteUnmanage(origin, command.service(), entry.epoch(), true));
      } // Otherwise a release in progress continues by itself.
      step.emit(
          journalEntry(command, entry, command.manage() ? "service manage" : "release", results));
    }
    step.emit(new SiteCommand.ReplyToOperator(results));
  }

  /** Repeats each recent request to manage a service that was lost or overwritten. */
  void repeatLostAdoptions(StepContext step) {
    adoptions.advance(step);
  }

  private List<OperatorResult> checkManagementChange(
      SiteEvent.OperatorManage command, LeaseClock lease) {
    ServiceName name = command.service();
    LeaseEntry entry = lease.entry();
    boolean releasing = entry.settings().hasMode(Mode.RELEASING);
    boolean managed = !releasing && !services.isObserved(name);
    ObservedService observed = services.findObserver(name);
    OperatorResult result;
    if (!lease.isCaughtUp()) {
      result = OperatorResult.refused(NOT_CAUGHT_UP_MESSAGE);
    } else if (command.manage() ? managed : entry.settings().hasMode(Mode.OBSERVED)) {
      result =
          OperatorResult.done(
              "%s is already %s".formatted(name, command.manage() ? "managed" : "observed"));
    } else if (command.manage() && releasing) {
      result =
          OperatorResult.refused(name + " is being released: wait for that to finish (mpp status)");
    } else if (command.manage() && observed == null) {
      result =
          services.passivePools.containsKey(name)
              ? services.refuseUnmanaged(name)
              : OperatorResult.refused(
                  services.config.localSite()
                      + " has no servers for this service: use --node to select a site that does");
    } else if (command.manage() && observed != null && !observed.managementBlockers().isEmpty()) {
      return observed.managementBlockers().stream()
          .map(blocker -> OperatorResult.refused(blocker.description() + " — " + blocker.remedy()))
          .toList();
    } else if (!command.manage() && !releasing && entry.isChangingHolder()) {
      result =
          OperatorResult.refused(
              "a failover or switchover of "
                  + name
                  + " is in progress: wait for it to finish (mpp status)");
    } else if (!command.manage()
        && !command.force()
        && !releasing
        && services.peerNotAcknowledging) {
      result =
          OperatorResult.refused(
              "the other site cannot be notified and could promote its own server, causing"
                  + " split brain",
              "restore connectivity to that site; if it is permanently lost, add --force");
    } else if (command.dryRun()) {
      result =
          OperatorResult.started(
              name
                  + (command.manage() ? " would be managed" : " would be released")
                  + "; all preconditions are met");
    } else {
      result = OperatorResult.started((command.manage() ? "managing " : "releasing ") + name);
    }
    return List.of(result);
  }
}
