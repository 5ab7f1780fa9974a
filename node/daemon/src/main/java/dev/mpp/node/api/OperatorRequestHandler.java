package dev.mpp.node.api;

import static dev.mpp.node.api.TargetResolver.refuseIf;

import dev.mpp.access.OperatorCommand;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.api.control.NodeControl.MemberChange;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.OperatorResult.Outcome;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates one operator request, passes it to the class that executes its command, and builds the
 * reply. Blocks the calling thread for a bounded time. An unknown target causes an exception that
 * lists the valid targets.
 *
 * <p>Local commands return the controller's result. Commands that change the lease store return
 * once a snapshot shows the change. A dry run has the controller evaluate the same event and
 * describes the consequences for the services.
 */
final class OperatorRequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(OperatorRequestHandler.class);

  private final NodeControl control;
  private final OperatorRequest command;
  private final RequestContext request;
  private final ServerCommands servers;
  private final ServiceCommands services;
  private final SwitchoverCommands switchovers;
  private final FailoverCommands failovers;
  private final SiteCommands sites;
  private final OperatorReply.Builder reply = OperatorReply.newBuilder();

  /**
   * Creates a handler for the current snapshot.
   *
   * @param dryRun whether to only evaluate the request
   * @param nanoClock the monotonic clock used by snapshots
   * @param commitTimeoutNanos how long to wait for the lease store
   * @param clientDisconnected tells whether the client has gone or its deadline has passed
   */
  OperatorRequestHandler(
      NodeControl control,
      OperatorRequest command,
      boolean dryRun,
      LongSupplier nanoClock,
      long wallMillis,
      long commitTimeoutNanos,
      BooleanSupplier clientDisconnected) {
    this.control = control;
    this.command = command;
    this.request =
        new RequestContext(
            control.snapshot(),
            nanoClock.getAsLong(),
            wallMillis,
            dryRun,
            TargetResolver.sanitize(command.getUser()),
            TargetResolver.sanitize(command.getReason()));
    var submitter = new RequestSubmitter(control, request, nanoClock, commitTimeoutNanos);
    this.servers = new ServerCommands(control, request, submitter, reply::addWarnings);
    this.services = new ServiceCommands(control, request, submitter);
    this.switchovers =
        new SwitchoverCommands(
            control, request, submitter, reply::addWarnings, nanoClock, clientDisconnected);
    this.failovers = new FailoverCommands(control, request, submitter);
    this.sites = new SiteCommands(control, request, submitter, reply::addWarnings);
  }

  /**
   * Processes the request.
   *
   * @throws IllegalArgumentException if its target is unknown or a required reason is missing
   */
  OperatorReply handle() {
    OperatorCommand kind = OperatorCommand.of(command);
    refuseIf(request.dryRun() && !kind.supportsDryRun(), kind + " does not support a dry run");
    if (!request.dryRun()) {
      refuseIf(
          kind.requiresReason() && request.reason().isEmpty(),
          kind + " needs a reason, which is recorded in the journal");
      LOG.info(
          "{} requested by {}: {} [{}]",
          kind,
          request.user().isEmpty() ? "an unnamed user" : request.user(),
          request.reason().isEmpty() ? "no reason given" : request.reason(),
          TargetResolver.sanitize(command.getField(kind.requestField()).toString()));
    }
    dispatch().forEach(a -> reply.addResults(encode(a)));
    return reply.build();
  }

  /** Runs the handler for the request's command type and returns its results. */
  private List<OperatorResult> dispatch() {
    return switch (command.getCommandCase()) {
      case SWITCHOVER ->
          switchovers.runSwitchover(command.getSwitchover(), reply::setWritePauseMillis);
      case CANCEL_SWITCHOVER ->
          switchovers.cancelSwitchover(command.getCancelSwitchover().getService());
      case ACTIVATE_PRIMARY -> switchovers.activatePrimary(command.getActivatePrimary().getPool());
      case FAILOVER -> failovers.failOver(command.getFailover().getService());
      case TAKEOVER -> failovers.forceTakeover(command.getTakeover(), reply);
      case PAUSE -> services.setPaused(command.getPause(), true);
      case RESUME -> services.setPaused(command.getResume(), false);
      case ALLOW_ASYNC -> services.allowAsync(command.getAllowAsync().getService());
      case PREFER -> services.setPreferredSite(command.getPrefer());
      case MANAGE -> services.setManaged(command.getManage().getService(), true, false);
      case RELEASE ->
          services.setManaged(
              command.getRelease().getService(), false, command.getRelease().getForce());
      case ANNOUNCE_DRILL -> services.announceDrill(command.getAnnounceDrill());
      case RECOVER -> servers.recover(command.getRecover());
      case SET_SERVER -> servers.setOverride(command.getSetServer());
      case UNSET_SERVER -> servers.clearOverride(command.getUnsetServer());
      case PREPARE_STOP -> servers.prepareStop(command.getPrepareStop());
      case DELETE_POOL -> servers.forgetPoolOrServer(command.getDeletePool());
      case ANNOUNCE_REJOIN -> servers.announceRejoin(command.getAnnounceRejoin());
      case DRAIN -> sites.drainSite(command.getDrain());
      case MAINTENANCE ->
          sites.setSiteMaintenance(
              command.getMaintenance().getSite(), Optional.of(SiteMaintenance.Mode.MAINTENANCE));
      case RETURN -> sites.setSiteMaintenance(command.getReturn().getSite(), Optional.empty());
      case HAND_OVER -> sites.handOver();
      case RESTART_NODE -> sites.restartNode(command.getRestartNode().getForce());
      case STOP_NODE -> sites.stopNode();
      case ADD_MEMBER ->
          sites.changeMember(MemberChange.Kind.ADD, command.getAddMember().getSite(), false);
      case REMOVE_MEMBER ->
          sites.changeMember(
              MemberChange.Kind.REMOVE,
              command.getRemoveMember().getSite(),
              command.getRemoveMember().getForce());
      case REPLACE_MEMBER ->
          sites.changeMember(
              MemberChange.Kind.REPLACE, command.getReplaceMember().getSite(), false);
      case TEST_NOTIFY ->
          control.testNotify(
              TargetResolver.sanitize(command.getTestNotify().getTarget()), request.user());
      case COMMAND_NOT_SET -> throw new IllegalArgumentException("no command specified");
    };
  }

  private dev.mpp.proto.v1.OperatorResult encode(OperatorResult result) {
    dev.mpp.proto.v1.OperatorResult.Builder b = dev.mpp.proto.v1.OperatorResult.newBuilder();
    return switch (result) {
      case OperatorResult.Done a -> b.setOutcome(Outcome.DONE).setText(a.message()).build();
      case OperatorResult.Started a -> b.setOutcome(Outcome.STARTED).setText(a.message()).build();
      case OperatorResult.Proposed a ->
          b.setOutcome(Outcome.DONE).setText(a.confirmation()).build();
      case OperatorResult.Assumption a ->
          b.setOutcome(Outcome.STARTED).setText(a.describe()).setAssumption(a.fact()).build();
      case OperatorResult.Refused a ->
          b.setOutcome(Outcome.REFUSED)
              .setText(a.reason())
              .setRemedy(request.snapshot().commandContext().toLine(a.remedy()))
              .build();
    };
  }
}
