package dev.mpp.core.event;

import dev.mpp.core.Buildable;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.lease.SiteMaintenance;
import dev.mpp.core.model.ClusterHistory;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.ErrantInspection;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.Problem;
import dev.mpp.core.model.RestartPosition;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.OverrideView;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.core.pair.PairSnapshot;
import dev.mpp.core.reachability.AddressProbeResult;
import dev.mpp.core.reachability.CheckpointSpec;
import dev.mpp.core.settings.SiteSettings;
import io.soabase.recordbuilder.core.RecordBuilder.Initializer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** An input to a site's controller. Wall-clock times in events are for display only. */
public sealed interface SiteEvent {
  /** Returns whether the event cannot change which controller is responsible for a service. */
  default boolean isRoutine() {
    return this instanceof Tick || this instanceof AddressProbed || this instanceof ServiceEvent;
  }

  /** An event that affects only one service at this site. */
  sealed interface ServiceEvent extends SiteEvent {
    ServiceName service();
  }

  /** An operator command for one service at this site. It is answered immediately. */
  sealed interface ServiceRequest extends SiteEvent {
    ServiceName service();
  }

  /** An operator command that must be committed to the lease store. */
  sealed interface LeaseStoreRequest extends SiteEvent, Attributed {}

  /** An operator command that names its requester and reason. */
  interface Attributed {
    String requestedBy();

    String reason();
  }

  /**
   * Evaluates an operator command by its normal rules without executing, storing or journaling
   * anything.
   *
   * @param request any command that gets a reply, except {@link OperatorManage}, which has its own
   *     dry run
   */
  record DryRun(SiteEvent request) implements SiteEvent {}

  /**
   * Announces an operator command, and is answered only if routers are being warned of the
   * command's fence. The sender then waits for {@link #LEAD} before it sends the command itself.
   */
  record Announce(SiteEvent request) implements SiteEvent {
    /** Long enough for a warning to reach a router through another site's node. */
    public static final Duration LEAD = Duration.ofMillis(150);

    /** Returns whether the event is a planned command that can fence the ACTIVE server at once. */
    public static boolean appliesTo(SiteEvent event) {
      return event instanceof OperatorOverride
          || event instanceof OperatorClearOverride
          || event instanceof OperatorActivate
          || event instanceof OperatorRecover
          || event instanceof OperatorPrepareStop
          || event instanceof OperatorRestart
          || event instanceof ShutdownRequested;
    }
  }

  /** Signals that time has passed. */
  record Tick() implements SiteEvent {}

  /**
   * A committed lease command was applied at this node.
   *
   * @param sinceReceivedNanos the time since this node received the entry, which was after it was
   *     proposed; 0 if unknown
   */
  record LeaseCommandApplied(
      LeaseCommand command,
      LeaseCommandResult outcome,
      LeaseStoreState newState,
      long sinceReceivedNanos)
      implements SiteEvent {
    public LeaseCommandApplied(
        LeaseCommand command, LeaseCommandResult outcome, LeaseStoreState newState) {
      this(command, outcome, newState, 0);
    }
  }

  record LeaseStoreRestored(LeaseStoreState state) implements SiteEvent {}

  /**
   * A poll returned the server's state.
   *
   * @param startedAtNanos when the poll began, on the controller's clock; later changes may be
   *     missing from the facts
   */
  record PollSucceeded(
      ServiceName service,
      ServerAddress server,
      ServerFacts facts,
      long startedAtNanos,
      long wallMillis)
      implements ServiceEvent {}

  /**
   * A poll failed.
   *
   * @param error the message for operators, starting with the failure's description
   */
  record PollFailed(
      ServiceName service, ServerAddress server, PollFailure failure, String error, long wallMillis)
      implements ServiceEvent {

    /** Creates the event when it is only known whether the connection was refused. */
    public PollFailed(
        ServiceName service, ServerAddress server, String error, boolean refused, long wallMillis) {
      this(
          service,
          server,
          refused ? PollFailure.REFUSED : PollFailure.NO_ANSWER,
          error,
          wallMillis);
    }
  }

  /**
   * The result of one checkpoint probe.
   *
   * @param startedAtNanos when the probe began, on the controller's clock, so that a result delayed
   *     by a suspended process does not look recent
   */
  record CheckpointResult(
      String spec, boolean ok, String message, long startedAtNanos, long wallMillis)
      implements SiteEvent {}

  record PeerViewReceived(SiteView view) implements SiteEvent {}

  record PeerLinkChanged(SiteId peer, boolean up, long rttMicros) implements SiteEvent {}

  /** Says why a peer that answers cannot be connected; empty once that has ended. For display. */
  record PeerHandshakeChanged(SiteId peer, Optional<Problem> failure) implements SiteEvent {}

  /**
   * A running peer has rejected this node because its configuration does not include it.
   *
   * @param peerHasActive whether the peer has an ACTIVE server
   */
  record RejectedByPeer(SiteId peer, boolean peerHasActive) implements SiteEvent {}

  /**
   * The result of {@link SiteCommand.FenceServer} or {@link SiteCommand.FenceRemoteServer}.
   *
   * @param releasedBeforeFence the server's count of commits without an ACK, read after the fence
   *     killed the clients and before it ended their waiting commits; empty if it ended none
   */
  @Buildable
  record FenceDone(
      ServiceName service,
      ServerAddress server,
      long commandId,
      FenceOutcome outcome,
      long micros,
      String detail,
      @Initializer(source = OptionalLong.class, value = "empty") OptionalLong releasedBeforeFence)
      implements ServiceEvent {

    /** Returns whether the attempt showed that the server cannot commit. */
    public boolean safe() {
      return outcome.isSafe();
    }
  }

  /**
   * The result of {@link SiteCommand.CheckRemoteServer}.
   *
   * @param writable whether the server answered and is not read-only
   * @param finalPosition the server's executed GTIDs, if it answered and is read-only
   * @param hasUnloggedWrites whether the read-only server may hold commits that it accepted without
   *     its binary log (R37)
   */
  record RemoteServerChecked(
      ServiceName service,
      ServerAddress server,
      long commandId,
      boolean writable,
      Optional<GtidSet> finalPosition,
      boolean hasUnloggedWrites)
      implements ServiceEvent {}

  /**
   * The result of {@link SiteCommand.RunFenceHooks}.
   *
   * @param outcome FENCED if the server was found fenced after one of the hooks, DOWN if it only
   *     refused the connection, and otherwise FAILED
   * @param detail each hook's outcome and last output lines, for operators
   */
  record HookDone(
      ServiceName service,
      ServerAddress server,
      long commandId,
      FenceOutcome outcome,
      String detail)
      implements ServiceEvent {}

  /**
   * The result of {@link SiteCommand.PreparePromotion}.
   *
   * @param killedClients the clients that were killed because their locks blocked the command;
   *     empty if none
   * @param applierWork what the applier is still working on, in which case a retry may succeed;
   *     otherwise empty
   * @param restart present for a MariaDB server that was the last writer when it restarted, and has
   *     not been promoted since
   */
  @Buildable
  record PrepareDone(
      ServiceName service,
      ServerAddress server,
      long commandId,
      boolean ok,
      Optional<GtidSet> executed,
      String detail,
      @Initializer(source = Buildable.class, value = "EMPTY") String killedClients,
      @Initializer(source = Buildable.class, value = "EMPTY") String applierWork,
      Optional<RestartPosition> restart)
      implements ServiceEvent {}

  /**
   * The result of {@link SiteCommand.MakeWritable}.
   *
   * @param killedClients the clients that were killed because their locks blocked the command;
   *     empty if none
   */
  record MakeWritableDone(
      ServiceName service,
      ServerAddress server,
      long commandId,
      boolean ok,
      String detail,
      String killedClients)
      implements ServiceEvent {
    /** Creates the result of a command that was not blocked. */
    public MakeWritableDone(
        ServiceName service, ServerAddress server, long commandId, boolean ok, String detail) {
      this(service, server, commandId, ok, detail, "");
    }
  }

  /**
   * The result of a replication or semi-sync command, or of {@link SiteCommand.AdoptServer}. A
   * server remains writable even if its adoption fails.
   */
  record ChangeDone(
      ServiceName service, ServerAddress server, long commandId, Result result, String detail)
      implements ServiceEvent {
    /** How the command ended. */
    public enum Result {
      SUCCEEDED,
      FAILED,
      /** An adoption failed because another session holds the dead-man lock. */
      LOCK_CONFLICT
    }

    /** Creates the result of a command that cannot have a lock conflict. */
    public ChangeDone(
        ServiceName service, ServerAddress server, long commandId, boolean ok, String detail) {
      this(service, server, commandId, ok ? Result.SUCCEEDED : Result.FAILED, detail);
    }

    /** Returns whether the command succeeded. */
    public boolean ok() {
      return result == Result.SUCCEEDED;
    }
  }

  /**
   * Reports whether the site's other instance is a member of the LAN group. This is evidence and
   * grants no authority.
   */
  record InstanceLinkChanged(boolean up) implements SiteEvent {}

  /** The site's other instance has sent its state. */
  record InstanceHeartbeatReceived(InstanceHeartbeat state) implements SiteEvent {}

  /** An operator asks the site's other instance to become the acting one. */
  record OperatorInstanceHandover(String requestedBy, String reason)
      implements SiteEvent, Attributed {}

  /**
   * This process is asked to exit. It hands over to the site's other instance, or else fences its
   * servers and releases its leases, and it claims no more leases.
   */
  record ShutdownRequested(String reason) implements SiteEvent {}

  /**
   * This process is asked to exit for a successor while the site keeps its leases. The reply says
   * whether that is possible. {@link SiteCommand.ExitProcess} or {@link SiteCommand.CancelRestart}
   * follows.
   *
   * @param graceNanos how long beyond the lease no other site may claim
   * @param forceExit whether to exit regardless, fencing and releasing what cannot be kept
   */
  record OperatorRestart(long graceNanos, boolean forceExit, String requestedBy, String reason)
      implements SiteEvent, Attributed {}

  /**
   * An operator overrides a server's properties.
   *
   * @param override the properties to set; the others stay unchanged
   * @param durationNanos 0 if the override lasts until it is removed
   * @param untilWallMillis the wall-clock expiry, for display; 0 if there is none
   * @param holdPurpose present if one of MPP's commands holds the server in a failed state
   */
  @Buildable
  record OperatorOverride(
      ServiceName service,
      ServerAddress server,
      ServerOverride override,
      @Initializer(source = Buildable.class, value = "ZERO_LONG") long durationNanos,
      @Initializer(source = Buildable.class, value = "ZERO_LONG") long untilWallMillis,
      String requestedBy,
      String reason,
      Optional<HoldPurpose> holdPurpose)
      implements ServiceRequest {}

  /** An operator removes all overrides of a server. */
  record OperatorClearOverride(
      ServiceName service, ServerAddress server, String requestedBy, String reason)
      implements ServiceRequest {}

  /**
   * An operator confirms that a server which was left writable and has been removed from the pool
   * is permanently shut down.
   */
  record OperatorForget(
      ServiceName service, ServerAddress server, String requestedBy, String reason)
      implements ServiceRequest {}

  /**
   * Single-site mode: the previous process sent, or tried to send, {@link
   * SiteCommand.KeepWritableUnattended} with these replicas. A server can have several such
   * records, and any of them may be in force.
   */
  record UnattendedWriterRestored(
      ServiceName service, ServerAddress server, List<ServerAddress> replicas)
      implements ServiceEvent {
    public UnattendedWriterRestored {
      replicas = List.copyOf(replicas);
    }
  }

  /** The daemon has corrected something on a server that required no decision. */
  record ServerRepaired(ServiceName service, ServerAddress server, String description)
      implements ServiceEvent {}

  /**
   * A readiness evaluation has updated the targets to which a planned switchover is unsafe.
   *
   * @param reasonsBySite the sites from which the current ACTIVE server could not replicate
   *     afterwards, each with the reason
   * @param servers the standbys to which a readiness finding blocks a planned switchover
   */
  record SwitchoverHazardsChanged(
      ServiceName service, Map<SiteId, String> reasonsBySite, Set<ServerAddress> servers)
      implements ServiceEvent {
    public SwitchoverHazardsChanged {
      reasonsBySite = Map.copyOf(reasonsBySite);
      servers = Set.copyOf(servers);
    }
  }

  /** Restores what {@link SiteCommand.PersistServerState} stored before a restart. */
  record ServerStateRestored(ServiceName service, ServerAddress server, PersistentServerState state)
      implements ServiceEvent {}

  /** Restores what {@link SiteCommand.PersistClusterHistory} stored, before the first poll. */
  record ClusterHistoryRestored(ServiceName service, ClusterHistory history)
      implements ServiceEvent {}

  /** Restores a stored override after a restart, before the first poll. */
  record OverrideRestored(
      ServiceName service, ServerAddress server, OverrideView override, long durationNanos)
      implements ServiceEvent {}

  /**
   * An operator pauses or resumes a service. The reply reports the proposal, which takes effect
   * once it is committed.
   */
  record OperatorPause(ServiceName service, boolean paused, String requestedBy, String reason)
      implements LeaseStoreRequest {}

  /**
   * An operator asks MPP to manage a service, or to release its servers and only observe it. The
   * command is either refused with all obstacles or proposed, and takes effect once it is
   * committed.
   *
   * @param force whether to give up on the site that must disarm its servers
   * @param dryRun whether to only report the obstacles
   */
  record OperatorManage(
      ServiceName service,
      boolean manage,
      boolean force,
      boolean dryRun,
      String requestedBy,
      String reason)
      implements SiteEvent, Attributed {}

  /**
   * The configuration was reloaded. The change is refused as a whole unless the site {@linkplain
   * SiteSettings#canReloadTo can apply it while running} and no removed server may be writable.
   *
   * @param checkpoints this site's checkpoints; existing ones keep their state
   * @param dryRun whether to only report the obstacles
   */
  record SettingsChanged(SiteSettings settings, List<CheckpointSpec> checkpoints, boolean dryRun)
      implements SiteEvent {}

  /** Pair mode: the known state of the peer has changed. */
  record PairChanged(PairSnapshot snapshot) implements SiteEvent {}

  /**
   * Pair mode: after reconnecting, this site learns that the peer took the ACTIVE role while this
   * site held it.
   *
   * @param window the period in which both held the role, by this site's clocks, for display
   * @param forcedBy the operator and reason of a forced takeover; empty if the peer claimed with
   *     evidence
   */
  record SplitBrainDetected(
      ServiceName service, long ownEpoch, long peerEpoch, String window, String forcedBy)
      implements ServiceEvent {}

  /**
   * An operator runs {@code mpp takeover --force}, confirming that the peer is not serving and will
   * not serve.
   *
   * @param refusesAssumptions whether the operator has confirmed no {@code
   *     OperatorResult.Assumption}, so that a takeover that needs one is refused
   */
  record OperatorTakeover(
      ServiceName service, String requestedBy, String reason, boolean refusesAssumptions)
      implements ServiceRequest {

    public OperatorTakeover(ServiceName service, String requestedBy, String reason) {
      this(service, requestedBy, reason, false);
    }
  }

  /**
   * Operator: resume the writes that strict mode has suspended, until a replica is in sync again.
   */
  record OperatorAllowAsync(ServiceName service, String requestedBy, String reason)
      implements ServiceRequest {}

  /** An operator moves the role away from a failed or stalled server, if that loses nothing. */
  record OperatorFailover(ServiceName service, String requestedBy, String reason)
      implements ServiceRequest {}

  /** A local server is about to be stopped, normally by systemd. */
  record OperatorPrepareStop(
      ServiceName service, ServerAddress server, String requestedBy, String reason)
      implements ServiceRequest {}

  /**
   * An operator requests a planned switchover. It is refused with all reasons if a precondition
   * fails. Otherwise it is proposed and then tracked in the lease entry.
   *
   * @param id the unique ID of the request
   * @param catchUpBudgetNanos how long the target may take to catch up before anything is fenced
   * @param ignoreUnreachable whether to proceed although members are unreachable
   * @param interruptsWork whether to proceed although DDL, a bulk load or a backup is running
   */
  @Buildable
  record OperatorSwitchover(
      ServiceName service,
      String id,
      SiteId target,
      long catchUpBudgetNanos,
      boolean ignoreUnreachable,
      @Initializer(source = Buildable.class, value = "FALSE") boolean interruptsWork,
      String requestedBy,
      String reason)
      implements LeaseStoreRequest {}

  /** An operator cancels the current switchover, if that is still possible. */
  record OperatorCancelSwitchover(ServiceName service, String requestedBy, String reason)
      implements LeaseStoreRequest {}

  /**
   * An operator sets the site that wins among equally up-to-date sites. An empty site clears the
   * preference.
   */
  record OperatorPrefer(
      ServiceName service, Optional<SiteId> site, String requestedBy, String reason)
      implements LeaseStoreRequest {}

  /** An operator starts the maintenance or drain of a site. An empty mode ends it. */
  record OperatorSiteMaintenance(
      SiteId site, Optional<SiteMaintenance.Mode> mode, String requestedBy, String reason)
      implements LeaseStoreRequest {}

  /** An operator makes a local server ACTIVE, by default the pool's PRIMARY. */
  record OperatorActivate(
      ServiceName service,
      Optional<ServerAddress> server,
      boolean interruptsWork,
      String requestedBy,
      String reason)
      implements ServiceRequest {
    /** Creates a request that is refused while DDL, a bulk load or a backup is running. */
    public OperatorActivate(
        ServiceName service, Optional<ServerAddress> server, String requestedBy, String reason) {
      this(service, server, false, requestedBy, reason);
    }
  }

  /** The node has inspected the errant transactions of a local server. */
  record RecordInspection(ServiceName service, ErrantInspection inspection)
      implements ServiceRequest {}

  /** The XA completions that this site has found or repaired have changed. */
  record RecordXaCompletions(ServiceName service, List<XaCompletion> completions)
      implements ServiceRequest {
    public RecordXaCompletions {
      completions = List.copyOf(completions);
    }
  }

  /** Automatic rejoin has saved errant transactions and is about to revert their rows. */
  record RecordRevert(ServiceName service, LossEvidence.Revert revert) implements ServiceRequest {}

  /**
   * An operator runs {@code mpp recover} for one server or, if none is given, for the whole pool.
   *
   * @param force whether an ACTIVE server is fenced as well
   * @param declaration what the operator states about the server's data; NONE for a whole pool
   */
  record OperatorRecover(
      ServiceName service,
      Optional<ServerAddress> server,
      boolean force,
      DataDeclaration declaration,
      String requestedBy,
      String reason)
      implements ServiceRequest {}

  /**
   * A router at this node has registered, left or acknowledged a hold.
   *
   * @param reports one report for each service that has routers; replaces all earlier reports
   */
  record RoutersChanged(List<RouterReport> reports) implements SiteEvent {}

  /**
   * The probed addresses of a service, or their ports, were configured. Discards earlier results.
   *
   * @param hosts the IP literals of each site that has any; empty if the service is no longer
   *     probed
   * @param suspension why this node does not run the probes at present
   */
  record AddressProbesConfigured(
      ServiceName service, Map<SiteId, List<String>> hosts, Optional<Problem> suspension)
      implements SiteEvent {
    public AddressProbesConfigured(ServiceName service, Map<SiteId, List<String>> hosts) {
      this(service, hosts, Optional.empty());
    }
  }

  /** A probe of a service address has finished. Nodes without a pool of the service probe too. */
  record AddressProbed(ServiceName service, AddressProbeResult result) implements SiteEvent {}
}
