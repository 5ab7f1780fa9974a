package dev.mpp.core.service.state;

import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.event.PoolHealth;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerActivity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PlannedStop;
import dev.mpp.core.service.writability.Writability;
import dev.mpp.core.switchover.SwitchoverPrecondition;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The servers of one service at this site: the pool's state and the tracked state of each server.
 * Exactly the configured servers are tracked, in configuration order. Event-loop thread only.
 */
public final class LocalPoolState {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final OverrideRegistry overrides;

  private final Map<ServerAddress, LocalServerState> localServers = new LinkedHashMap<>();

  private PoolState pool;

  /**
   * Servers of the site's other instance that were missing from this instance's configuration when
   * it took over.
   */
  private Set<ServerAddress> unknownInheritedServers = Set.of();

  private PoolHealth poolHealth = PoolHealth.OK;

  public LocalPoolState(
      ServiceTopology topology, LeaseClock lease, OverrideRegistry overrides, PoolState restored) {
    this.topology = topology;
    this.lease = lease;
    this.overrides = overrides;
    this.pool = restored;
    syncServersWithPool();
  }

  public Collection<LocalServerState> localServers() {
    return localServers.values();
  }

  public PoolState pool() {
    return pool;
  }

  /** Returns why the pool is FAIL because of missing or unusable servers. */
  public Optional<String> poolFailureReason() {
    // The in-sync set names the site, but the commits may be on a server that this instance does
    // not know.
    return topology.service().rpoZero()
            && !localServers.keySet().containsAll(unknownInheritedServers)
        ? Optional.of(
            ("mpp.yml does not list %s, which may have the only copy of acknowledged"
                    + " commits: correct the file and reload")
                .formatted(unknownInheritedServers))
        : Optional.empty();
  }

  /** Returns the server's state, or null if the address is null or not a local server. */
  public @Nullable LocalServerState localServerOrNull(@Nullable ServerAddress address) {
    return localServers.get(address);
  }

  /** Returns the local ACTIVE server, or null. */
  public @Nullable LocalServerState activeServer() {
    return pool.active().map(this::localServer).orElse(null);
  }

  /**
   * Describes a stall, a large write or other running work on the ACTIVE server for which the fence
   * of a switchover must wait, or returns an empty string.
   *
   * @param interruptsWork whether to disregard work that does not delay the fence
   */
  public String describeFenceObstacle(boolean interruptsWork) {
    LocalServerState server = activeServer();
    if (server == null || server.polls.facts().isEmpty()) {
      return "";
    }
    String stall = describeStall();
    if (!stall.isEmpty()) {
      return stall;
    }
    ServerActivity activity = server.polls.requireFacts().vitals().activity();
    return !activity.largeWrite().isEmpty() || activity.runningWork().isEmpty() || interruptsWork
        ? activity.largeWrite()
        : SwitchoverPrecondition.describeRunningWork(activity.runningWork());
  }

  /**
   * Describes a stall of the ACTIVE server that would block a fence, or returns an empty string.
   */
  public String describeStall() {
    LocalServerState server = activeServer();
    return server != null
            && server.polls.facts().filter(facts -> facts.commitProbe().blocksFence()).isPresent()
        ? SwitchoverPrecondition.describeStall(server.address)
        : "";
  }

  /** Returns whether MPP is trying a switchover because a local server is about to stop. */
  public boolean isHandingOverForStop() {
    return localServers.values().stream()
        .anyMatch(server -> server.stop.phase() == PlannedStop.Phase.HANDING_OVER);
  }

  public boolean isActive(ServerAddress address) {
    return pool.findServer(address)
        .filter(poolServer -> poolServer.state() == ServerState.ACTIVE)
        .isPresent();
  }

  public boolean hasPendingCommand(ServerAddress address, PoolState.Pending command) {
    return pool.findServer(address)
        .filter(poolServer -> poolServer.pending() == command)
        .isPresent();
  }

  /** Requests a poll of the server after at most the given delay; 0 means immediately. */
  public void pollWithin(ServerAddress address, long delayNanos, StepContext step) {
    step.emit(new SiteCommand.PollWithin(topology.service().name(), address, delayNanos));
  }

  public void pollAll(long delayNanos, StepContext step) {
    localServers.keySet().forEach(address -> pollWithin(address, delayNanos, step));
  }

  /** Makes the tracked local servers match the pool and its order, keeping existing state. */
  private void syncServersWithPool() {
    Map<ServerAddress, LocalServerState> before = new HashMap<>(localServers);
    localServers.clear();

    for (PoolState.Server poolServer : pool.servers()) {
      LocalServerState server = before.get(poolServer.address());
      if (server == null) {
        server =
            new LocalServerState(
                topology.name(),
                poolServer.address(),
                topology.config().timing(),
                topology::settleTimeNanos);
      }
      server.deadMan.recordChecksReplicas(topology.isSingleSite() && pool.servers().size() > 1);
      localServers.put(poolServer.address(), server);
    }
    overrides.retainOnly(
        localServers.keySet()); // The override of a removed server remains on disk.
  }

  /** Returns the state of a server, which must belong to the local pool. */
  public LocalServerState localServer(ServerAddress address) {
    return Objects.requireNonNull(localServers.get(address));
  }

  public LocalServerState localServer(PoolState.Server poolServer) {
    return localServer(poolServer.address());
  }

  /** Whether the site may serve at all, including the hold-down. */
  public PoolHealth poolHealth() {
    return poolHealth;
  }

  /**
   * Returns whether any local server has a pending fence or an unanswered command that makes it
   * writable.
   */
  public boolean hasPendingFenceOrUnfence() {
    return findFirst(
            server -> server.fence.isPending() || server.writability.isMakeWritableInFlight())
        != null;
  }

  /** Returns until when the server, which must belong to the local pool, may accept writes. */
  public Writability assessWritability(LocalServerState server, long nowNanos) {
    return server.assessWritability(pool.findServer(server.address).orElseThrow(), nowNanos);
  }

  /** Returns whether {@linkplain Writability#isFenceInProgress a fence is in progress}. */
  public boolean hasPossiblyUnfencedServer(long nowNanos) {
    return findFirst(server -> assessWritability(server, nowNanos).isFenceInProgress()) != null;
  }

  /** Returns whether the pool waits for a fence that only an operator can confirm. */
  public boolean needsOperatorToConfirmFence(LocalServerState server, long nowNanos) {
    return assessWritability(server, nowNanos).reason() == Writability.Reason.NO_DEAD_MAN
        && hasPendingCommand(server.address, PoolState.Pending.FENCING);
  }

  /** Returns a server that is writable and cannot be fenced, or null. */
  public @Nullable LocalServerState findUnfenceableWriter(long nowNanos) {
    return findFirst(local -> assessWritability(local, nowNanos).isSeenWritable());
  }

  private @Nullable LocalServerState findFirst(Predicate<LocalServerState> condition) {
    for (LocalServerState server : localServers()) {
      if (condition.test(server)) {
        return server;
      }
    }
    return null;
  }

  /** Returns the servers that the pool may promote, by priority. */
  public List<LocalServerState> promotionCandidates() {
    return pool().byPriority().stream()
        .filter(PoolState.Server::isCandidate)
        .map(this::localServer)
        .toList();
  }

  /**
   * Returns whether the server is the recorded writer or, if none is recorded, the only local
   * server.
   */
  public boolean isLastWriter(ServerAddress address) {
    ServerAddress writer = lease.entry().writer().orElse(null);
    return writer == null ? localServers().size() == 1 : writer.equals(address);
  }

  /**
   * Replaces the pool state with the result of the pool rules. The set of servers must be
   * unchanged.
   */
  public void applyPoolState(PoolState next) {
    pool = next;
  }

  /** Records whether the pool may serve, after the hold-down has been applied. */
  public void recordPoolHealth(PoolHealth latest) {
    poolHealth = latest;
  }

  /**
   * Records the servers that the site's other instance managed and that are missing from the local
   * configuration.
   */
  public void recordUnconfiguredServers(Set<ServerAddress> servers) {
    unknownInheritedServers = servers;
  }

  /** Returns a snapshot of the server addresses, in configuration order. */
  public List<ServerAddress> addresses() {
    return List.copyOf(localServers.keySet());
  }

  /** Applies the reloaded pool configuration. Servers that remain keep their state. */
  public void reload() {
    List<PoolConfig.Member> members = pool.config().servers();
    List<ServerAddress> before = addresses();
    pool = pool.withConfig(topology.service().pool());
    if (!members.equals(pool.config().servers())) {
      syncServersWithPool();
    }
    if (!before.equals(addresses()) && localServers.keySet().containsAll(unknownInheritedServers)) {
      unknownInheritedServers = Set.of();
    }
  }
}
