package dev.mpp.node.loop;

import dev.mpp.checkpoints.HostResolver;
import dev.mpp.core.event.FenceOutcome;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.leasestore.LeaseStoreCodec;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.CommandResult;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.poll.ServerPollTask;
import dev.mpp.node.upgrade.FeatureGate;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the controller's commands and posts each result as an event. It makes no decisions.
 * Blocking commands run on their own virtual threads with their own timeouts, and never wait for
 * each other. Dead-man lock commands do not block and run inline, which preserves their order.
 */
public final class CommandExecutor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CommandExecutor.class);
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(2);

  private final RunningNode runningNode;
  private final SiteId self;
  private final LeaseStore leaseStore;
  private final FeatureGate gate;
  private final Map<ServerAddress, MySqlServer> localServers;
  private final Map<ServerAddress, ServerPollTask> pollers;
  private final BiFunction<ServiceName, ServerAddress, MySqlServer> remoteServerFactory;
  private final Map<Map.Entry<ServiceName, ServerAddress>, MySqlServer> remoteServers =
      new ConcurrentHashMap<>();
  private final ServerStatePersistence persistence;
  private final RiskStorageGate riskStorage = new RiskStorageGate();
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("command-", 0).factory());

  /**
   * @param localServers this site's servers; this map and {@code pollers} may change
   * @param remoteServerFactory opens another site's server for fence tier 2
   * @param persistence stores per-server state, such as the failover candidates sent to an ACTIVE
   *     server
   */
  public CommandExecutor(
      RunningNode runningNode,
      LeaseStore leaseStore,
      FeatureGate gate,
      Map<ServerAddress, MySqlServer> localServers,
      Map<ServerAddress, ServerPollTask> pollers,
      BiFunction<ServiceName, ServerAddress, MySqlServer> remoteServerFactory,
      ServerStatePersistence persistence) {
    this.runningNode = runningNode;
    this.self = runningNode.config().site();
    this.leaseStore = leaseStore;
    this.gate = gate;
    this.localServers = localServers;
    this.pollers = pollers;
    this.remoteServerFactory = remoteServerFactory;
    this.persistence = persistence;
  }

  /**
   * Executes a command. Commands handled by the event loop or the process lifecycle are rejected.
   */
  void perform(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose request -> propose(request.command());
      case SiteCommand.FenceServer request ->
          executeAndPost(
              sequenceCommand(
                  request.server(),
                  new ServerCommand.Fence(request.reason(), false),
                  request.budgetNanos()),
              result ->
                  toFenceEvent(request.service(), request.server(), request.commandId(), result));
      case SiteCommand.FenceRemoteServer request -> {
        ServerCommand fence = new ServerCommand.Fence(request.reason(), request.leaseReleased());
        executeAndPost(
            () ->
                remoteServer(request.service(), request.server())
                    .execute(fence, Duration.ofNanos(request.budgetNanos())),
            result ->
                toFenceEvent(request.service(), request.server(), request.commandId(), result));
      }
      case SiteCommand.CheckRemoteServer request ->
          executeAndPost(
              () ->
                  remoteServer(request.service(), request.server())
                      .execute(
                          new ServerCommand.ReadFinalPosition(),
                          Duration.ofNanos(request.budgetNanos())),
              result ->
                  new SiteEvent.RemoteServerChecked(
                      request.service(),
                      request.server(),
                      request.commandId(),
                      result.isOk() && result.executed().isEmpty(),
                      result.executed(),
                      result.hasUnloggedWrites()));
      case SiteCommand.RunFenceHooks request ->
          runAsync(
              () -> runHooks(request),
              reason ->
                  new SiteEvent.HookDone(
                      request.service(),
                      request.server(),
                      request.commandId(),
                      FenceOutcome.FAILED,
                      reason));
      case SiteCommand.PreparePromotion request ->
          executeAndPost(
              sequenceCommand(
                  request.server(), new ServerCommand.PreparePromotion(), request.budgetNanos()),
              result -> toPrepareEvent(request, result));
      case SiteCommand.MakeWritable request -> {
        var makeWritable =
            new ServerCommand.MakeWritable(
                request.service().name(),
                request.epoch(),
                self.name(),
                request.firstActive(),
                request.requiresSemiSync());
        executeAndPost(
            riskStorage.guard(
                request.service(),
                request.budgetNanos(),
                sequenceCommand(request.server(), makeWritable, request.budgetNanos())),
            result -> toWritableEvent(request, result));
      }
      case SiteCommand.AdoptServer request -> {
        ServerCommand adopt =
            new ServerCommand.Adopt(request.service().name(), request.epoch(), self.name());
        executeChange(
            request.service(),
            request.server(),
            request.commandId(),
            adopt,
            Duration.ofNanos(request.budgetNanos()));
      }
      case SiteCommand.SetReadOnly request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              new ServerCommand.SetReadOnly(),
              CHANGE_TIMEOUT);
      case SiteCommand.ReleaseServer request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              new ServerCommand.Release(),
              CHANGE_TIMEOUT);
      case SiteCommand.SetManaged request ->
          ifLocalServer(request.server(), server -> server.setManaged(request.managed()));
      case SiteCommand.StartReplication request -> {
        ServerCommand start =
            new ServerCommand.StartReplication(request.ackMode(), request.activePosition());
        executeChange(
            request.service(),
            request.server(),
            request.commandId(),
            start,
            Duration.ofNanos(request.budgetNanos()));
      }
      case SiteCommand.StopReplication request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              new ServerCommand.StopReplication(),
              CHANGE_TIMEOUT);
      case SiteCommand.StopIoThread request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              new ServerCommand.StopIoThread(),
              CHANGE_TIMEOUT);
      case SiteCommand.ChangeSource request -> {
        ServerCommand start =
            new ServerCommand.ReplicateFrom(
                request.source(), request.ackMode(), request.activePosition());
        executeChange(
            request.service(),
            request.server(),
            request.commandId(),
            start,
            Duration.ofNanos(request.budgetNanos()));
      }
      case SiteCommand.KeepWritableUnattended request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              server -> allowUnmanagedWrites(server, request));
      case SiteCommand.PrepareFailsafe request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              server -> server.execute(new ServerCommand.PrepareFailsafe(), CHANGE_TIMEOUT));
      case SiteCommand.SetFailsafe request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              server ->
                  server.execute(new ServerCommand.SetFailsafe(request.enabled()), CHANGE_TIMEOUT));
      case SiteCommand.RepeatHeartbeats request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              server ->
                  server.execute(
                      new ServerCommand.RepeatHeartbeats(request.gtids()), CHANGE_TIMEOUT));
      case SiteCommand.SetSemiSync request -> {
        ServerCommand setSemiSync =
            new ServerCommand.SetSemiSyncSource(request.action(), request.replicaPosition());
        Supplier<CommandResult> work =
            sequenceCommand(request.server(), setSemiSync, CHANGE_TIMEOUT.toNanos());
        executeChange(
            request.service(),
            request.server(),
            request.commandId(),
            _ -> {
              CommandResult result = work.get();
              if (result.isOk() && request.action() == SiteCommand.SetSemiSync.Action.ON) {
                // A switchover keeps writes paused until a poll shows the new setting.
                pollWithin(request.server(), 0);
              }
              return result;
            });
      }
      case SiteCommand.HoldDeadManLock request ->
          ifLocalServer(request.server(), server -> server.holdDeadManUntil(request.untilNanos()));
      case SiteCommand.TakeOverDeadManLock request -> {
        var adoption =
            new ServerCommand.Adopt(request.service().name(), request.epoch(), self.name());
        ifLocalServer(
            request.server(), server -> server.takeDeadManUntil(request.untilNanos(), adoption));
      }
      case SiteCommand.ReleaseDeadManLock request ->
          ifLocalServer(request.server(), MySqlServer::releaseDeadManLock);
      case SiteCommand.MarkRepaired request ->
          ifLocalServer(
              request.server(),
              server -> server.execute(new ServerCommand.MarkRepaired(), CHANGE_TIMEOUT));
      case SiteCommand.SetDeadManGrace request ->
          executeChange(
              request.service(),
              request.server(),
              request.commandId(),
              server -> tolerateMissingLock(server, request));
      case SiteCommand.PollWithin request -> pollWithin(request.server(), request.delayNanos());
      case SiteCommand.PreferLeadership request -> leaseStore.preferLeadership();
      case SiteCommand.YieldLeadership request -> leaseStore.yieldLeadership(request.member());
      case SiteCommand.ReportReach request ->
          leaseStore.updateReachability(request.confirmedAtNanos());
      case SiteCommand.ForceTakeover request ->
          leaseStore.forceTakeover(request.service(), request.requestedBy(), request.reason());
      case SiteCommand.PersistOverride request -> persistence.saveOverride(request);
      case SiteCommand.PersistServerState request ->
          riskStorage.onWrite(request, persistence.saveServerState(request));
      case SiteCommand.PersistClusterHistory request -> persistence.saveClusterHistory(request);
      case SiteCommand.ExitProcess _, SiteCommand.CancelRestart _ ->
          throw new IllegalArgumentException("command must be handled by the process: " + command);
      case SiteCommand.AppendJournal _,
          SiteCommand.PublishSnapshot _,
          SiteCommand.ReplyToOperator _ ->
          throw new IllegalArgumentException(
              "command must be handled by the event loop: " + command);
    }
  }

  private void pollWithin(ServerAddress server, long delayNanos) {
    Optional.ofNullable(pollers.get(server)).ifPresent(poller -> poller.pollWithin(delayNanos));
  }

  /**
   * Submits the command to the lease store without waiting, unless a node might be unable to read
   * it. A failure is only logged.
   */
  private void propose(LeaseCommand command) {
    Optional<String> blocker = gate.findBlocker(LeaseStoreCodec.requiredLevel(command));
    if (blocker.isPresent()) {
      LOG.warn("{} was not proposed: {}", command, blocker.get());
      return;
    }
    var unused =
        leaseStore
            .propose(command)
            .whenComplete(
                (_, failure) -> {
                  if (failure != null) {
                    LOG.debug("proposal {} not confirmed: {}", command, failure.toString());
                  }
                });
  }

  /** Runs fence tier 4 with the currently configured hooks. */
  private SiteEvent runHooks(SiteCommand.RunFenceHooks request) {
    var hooks = runningNode.settings().fenceHooks(request.service());
    return new FenceHookRunner(self)
        .run(request, hooks, localOrRemoteServer(request.service(), request.server()));
  }

  private CommandResult tolerateMissingLock(
      MySqlServer server, SiteCommand.SetDeadManGrace request) {
    Duration remaining = Duration.ofNanos(Math.max(0, request.untilNanos() - runningNode.nanos()));
    return server.execute(new ServerCommand.TolerateMissingLock(remaining), CHANGE_TIMEOUT);
  }

  /** Runs the work on a virtual thread and always posts an event, even if the work throws. */
  private void runAsync(Supplier<SiteEvent> work, Function<String, SiteEvent> failureEvent) {
    threads.execute(
        () -> {
          SiteEvent resultEvent;
          try {
            resultEvent = work.get();
          } catch (RuntimeException e) {
            LOG.error("command failed", e);
            resultEvent = failureEvent.apply("internal error: " + e);
          }
          runningNode.post(resultEvent);
        });
  }

  private Supplier<CommandResult> sequenceCommand(
      ServerAddress address, ServerCommand command, long timeoutNanos) {
    Duration timeout = Duration.ofNanos(timeoutNanos);
    MySqlServer server = localServers.get(address);
    // The event loop must not fail because a reload has just removed the server.
    return server == null
        ? () -> requireLocalServer(address).execute(command, timeout)
        : server.sequenceCommand(command, timeout);
  }

  /**
   * Runs a command on a local server and posts its outcome to the event loop as a {@code
   * ChangeDone} event with this ID.
   */
  private void executeChange(
      ServiceName service,
      ServerAddress address,
      long commandId,
      ServerCommand command,
      Duration timeout) {
    Supplier<CommandResult> work = sequenceCommand(address, command, timeout.toNanos());
    executeChange(service, address, commandId, _ -> work.get());
  }

  /**
   * Applies the change to a local server and posts its outcome to the event loop as a {@code
   * ChangeDone} event with this ID.
   */
  private void executeChange(
      ServiceName service,
      ServerAddress address,
      long commandId,
      Function<MySqlServer, CommandResult> change) {
    executeAndPost(
        () -> change.apply(requireLocalServer(address)),
        result ->
            new SiteEvent.ChangeDone(
                service, address, commandId, result.changeResult(), result.detail()));
  }

  /**
   * Executes a server command asynchronously. An unexpected exception is posted as a failed result.
   */
  private void executeAndPost(
      Supplier<CommandResult> work, Function<CommandResult, SiteEvent> toEvent) {
    runAsync(
        () -> toEvent.apply(work.get()), reason -> toEvent.apply(CommandResult.of(false, reason)));
  }

  /**
   * Runs a non-blocking action on the event-loop thread. A server that a reload has just removed is
   * skipped; without the dead-man lock it fences itself.
   */
  private void ifLocalServer(ServerAddress address, Consumer<MySqlServer> action) {
    MySqlServer server = localServers.get(address);
    if (server == null) {
      LOG.error("{} is no longer managed by this node", address);
      return;
    }
    action.accept(server);
  }

  private MySqlServer requireLocalServer(ServerAddress address) {
    MySqlServer server = localServers.get(address);
    if (server == null) {
      throw new IllegalArgumentException(address + " is not a server of this site");
    }
    return server;
  }

  private CommandResult allowUnmanagedWrites(
      MySqlServer server, SiteCommand.KeepWritableUnattended request) {
    persistence.recordUnmanagedWritesIntent(request);
    CommandResult result =
        server.execute(
            new ServerCommand.StayWritableUnmanaged(replicaIdentities(request.replicas())),
            CHANGE_TIMEOUT);
    if (result.isOk()) {
      persistence.confirmUnmanagedWrites(request);
    }
    return result;
  }

  private MySqlServer remoteServer(ServiceName service, ServerAddress address) {
    return remoteServers.computeIfAbsent(
        Map.entry(service, address), _ -> remoteServerFactory.apply(service, address));
  }

  public MySqlServer localOrRemoteServer(ServiceName service, ServerAddress address) {
    MySqlServer local = localServers.get(address);
    return local == null ? remoteServer(service, address) : local;
  }

  private static SiteEvent toFenceEvent(
      ServiceName service, ServerAddress address, long commandId, CommandResult result) {
    return new SiteEvent.FenceDone(
        service,
        address,
        commandId,
        result.fenceOutcome(),
        result.elapsedMicros(),
        result.detail(),
        result.releasedBeforeFence());
  }

  private static SiteEvent toPrepareEvent(
      SiteCommand.PreparePromotion request, CommandResult result) {
    long commandId = request.commandId();
    return new SiteEvent.PrepareDone(
        request.service(),
        request.server(),
        commandId,
        result.isOk(),
        result.executed(),
        result.detail(),
        result.killedBlockers(),
        result.applierActivity(),
        result.restart());
  }

  private static SiteEvent toWritableEvent(SiteCommand.MakeWritable request, CommandResult result) {
    return new SiteEvent.MakeWritableDone(
        request.service(),
        request.server(),
        request.commandId(),
        result.isOk(),
        result.detail(),
        result.killedBlockers());
  }

  /** Returns the number of skipped poll cycles for each server that has any. */
  Map<ServerAddress, Long> skippedPolls() {
    return pollers.values().stream()
        .filter(poller -> poller.skippedCycles() > 0)
        .collect(
            Collectors.toMap(ServerPollTask::address, ServerPollTask::skippedCycles, Math::max));
  }

  boolean isDeadManLockOverdue(ServerAddress address) {
    MySqlServer server = localServers.get(address);
    return server != null && server.isDeadManLockOverdue();
  }

  LeaseStoreHealth leaseStoreHealth() {
    return leaseStore.health();
  }

  /** Returns sentences that describe what a failover does to the application's scheduled events. */
  List<String> describeEventsAfterFailover(List<ServerAddress> servers) {
    return servers.stream()
        .flatMap(address -> Optional.ofNullable(localServers.get(address)).stream())
        .flatMap(server -> server.describeEventsAfterFailover().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Releases all dead-man locks, so that the servers fence themselves whatever happens to this
   * process.
   */
  public void releaseAllDeadManLocks() {
    localServers.values().forEach(MySqlServer::releaseDeadManLock);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    localServers.values().forEach(MySqlServer::close);
    remoteServers.values().forEach(MySqlServer::close);
  }

  /**
   * Returns how the replicas appear to their source: {@code ACCOUNT@ADDRESS}, or only the address
   * if the account is unknown. Blocks on name resolution. An unresolvable replica is omitted and so
   * cannot keep the source writable.
   */
  private List<String> replicaIdentities(List<ServerAddress> servers) {
    Set<String> identities = new TreeSet<>();
    for (ServerAddress server : servers) {
      Set<String> users = requireLocalServer(server).sourceAccounts(CHANGE_TIMEOUT);
      for (String address : clientAddresses(server.host())) {
        if (users.isEmpty()) {
          identities.add(address);
        }
        users.forEach(account -> identities.add(account + "@" + address));
      }
    }
    return List.copyOf(identities);
  }

  /**
   * Returns the IP addresses from which connections of this host may originate, or an empty list if
   * it cannot be resolved.
   */
  private static List<String> clientAddresses(String host) {
    try {
      // Local connections to any IPv4 loopback address originate from 127.0.0.1.
      return HostResolver.SERVERS.resolveOrLastKnown(host).stream()
          .map(resolved -> HostName.canonical(resolved.getHostAddress()))
          .flatMap(
              resolved ->
                  resolved.startsWith("127.")
                      ? Stream.of(resolved, "127.0.0.1")
                      : Stream.of(resolved))
          .toList();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }
}
