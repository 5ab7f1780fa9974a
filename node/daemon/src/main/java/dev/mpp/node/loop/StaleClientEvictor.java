package dev.mpp.node.loop;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.SessionKillResult;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.WriterEvidence;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Kills client sessions that remain on a former ACTIVE server. The fence kills them once, but
 * connection pools reconnect within milliseconds while DNS still points there. Such a connection
 * looks healthy, yet every write fails with error 1290. Once another server is ACTIVE, idle
 * sessions with write privileges are therefore killed in rounds:
 *
 * <pre>
 * Time                                           Targeted clients
 * all sites redirect, and the DNS TTL is over    pools that reconnected immediately
 * 30 s and 60 s later                            programs that cache addresses, such as Java
 * </pre>
 *
 * <p>The node at that server's site does this. If it is unreachable or cannot poll the server, the
 * ACTIVE site's node does. A down or frozen server is handled when it responds again. Pending
 * evictions are persisted, so a restart neither forgets one nor kills other sessions. Safety does
 * not depend on this class: the server is read-only, and a writable server evicts no sessions.
 *
 * <p>Clients may reach two sites that cannot reach each other. The former ACTIVE site then relies
 * on the lease store alone. If isolated from that too, it assumes a failover after two lease
 * durations and, not knowing when, keeps repeating the last round. State is confined to this task's
 * thread.
 *
 * <p>Safety does not depend on this class, because the server is already read-only. Locking the
 * accounts instead would also keep them from reading.
 */
public final class StaleClientEvictor extends PeriodicWorker {
  private static final Logger LOG = LoggerFactory.getLogger(StaleClientEvictor.class);

  /**
   * Offsets from the first round. Java caches an address for 30 s and is often configured for 60 s.
   * The last stale lookup happened {@link #CONNECT_ALLOWANCE_NANOS} before the first round.
   */
  private static final List<Duration> ROUND_OFFSETS =
      List.of(Duration.ZERO, Duration.ofMillis(29_700), Duration.ofSeconds(60));

  /** How long to wait for a site whose name server still points to the former ACTIVE server. */
  private static final long PEER_WAIT_NANOS = Duration.ofSeconds(3).toNanos();

  /** The time from a DNS answer to the client's new connection. */
  private static final long CONNECT_ALLOWANCE_NANOS = Duration.ofMillis(300).toNanos();

  /** Stands in for the ACTIVE server's address when this site does not know it. */
  private static final String UNKNOWN_WRITER = "the ACTIVE server";

  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration TICK = Duration.ofMillis(200);
  private static final long FAST_RETRY_NANOS = Duration.ofMillis(200).toNanos();
  private static final long SLOW_RETRY_NANOS = Duration.ofSeconds(5).toNanos();

  private final Supplier<MppConfig> config;
  private final Supplier<@Nullable NodeSnapshot> snapshot;
  private final LongSupplier clock;
  private final NodeStore store;

  /** Returns a handle for a server at any site. */
  private final BiFunction<ServiceName, ServerAddress, MySqlServer> serverLookup;

  private final Executor threads;
  private final long startedAtNanos;

  private final Map<NodeSnapshot.ServerKey, ServerEviction> evictions = new HashMap<>();

  public StaleClientEvictor(
      Supplier<MppConfig> config,
      Supplier<@Nullable NodeSnapshot> snapshot,
      LongSupplier clock,
      NodeStore store,
      BiFunction<ServiceName, ServerAddress, MySqlServer> serverLookup,
      Executor threads) {
    super(Thread.ofVirtual().name("stale-clients"));
    this.config = config;
    this.snapshot = snapshot;
    this.clock = clock;
    this.store = store;
    this.serverLookup = serverLookup;
    this.threads = threads;
    this.startedAtNanos = clock.getAsLong();
  }

  @Override
  protected Duration runOnce() {
    tick();
    return TICK;
  }

  /**
   * Advances the disconnection of clients that remain on former ACTIVE servers, for all managed
   * failover services.
   */
  void tick() {
    NodeSnapshot current = snapshot.get();
    if (current == null) {
      return;
    }
    long nowNanos = clock.getAsLong();

    long isolationThresholdNanos = 2 * config.get().lease().duration().toNanos();
    boolean isolated =
        nowNanos - Math.max(startedAtNanos, current.leaseStoreFreshAtNanos())
            > isolationThresholdNanos;
    for (ServiceConfig service : config.get().services()) {
      NodeSnapshot.Service serviceState = current.findService(service.name()).orElse(null);
      if (serviceState != null
          && service.roles() instanceof RoleRule.Failover
          && (isolated || serviceState.entry().serving())
          && !current.isObserveOnly(serviceState)
          && !WriterEvidence.seesWriterWithoutLease(current, serviceState, nowNanos)) {
        Optional<StandbyReadiness.ActiveServer> writer =
            serviceState
                .activeSite(nowNanos)
                .flatMap(site -> findActiveServer(current, site, service.name()));
        boolean activeElsewhere =
            serviceState
                .activeSite(nowNanos)
                .map(activeSite -> !activeSite.equals(current.localView().site()))
                .orElse(isolated);
        if (writer.isPresent() || activeElsewhere) {
          updateService(service, serviceState.entry().epoch(), writer, current, nowNanos);
        }
      }
    }
  }

  /** Returns the server that the site last reported as ACTIVE. */
  private static Optional<StandbyReadiness.ActiveServer> findActiveServer(
      NodeSnapshot current, SiteId site, ServiceName service) {
    for (SiteView.ServerView server :
        current.lastKnownPool(site, service).map(SiteView.PoolView::servers).orElse(List.of())) {
      if (server.state() == ServerState.ACTIVE) {
        return Optional.of(new StandbyReadiness.ActiveServer(site, server.address()));
      }
    }
    return Optional.empty();
  }

  /**
   * Advances client eviction on every server of the service.
   *
   * @param epoch the current lease epoch
   * @param active the current ACTIVE server, or empty if it is unknown
   */
  private void updateService(
      ServiceConfig service,
      long epoch,
      Optional<StandbyReadiness.ActiveServer> active,
      NodeSnapshot current,
      long nowNanos) {
    for (ServiceConfig.ServiceSite site : service.sites()) {
      for (ServerAddress server : site.servers()) {
        evictions
            .computeIfAbsent(
                new NodeSnapshot.ServerKey(site.site(), service.name(), server),
                key -> new ServerEviction(key.service(), key.site(), key.address()))
            .update(active, epoch, current, nowNanos);
      }
    }
  }

  /** The eviction state of one server. */
  private final class ServerEviction {
    private final ServiceName service;
    private final SiteId site;
    private final ServerAddress server;
    private final String key;

    /** Whether the server is ACTIVE, or was and has not completed all rounds since. Persisted. */
    private boolean mayHaveClients;

    /** The ACTIVE server's address; empty while this server is ACTIVE. */
    private String currentWriter = "";

    private long writerChangedAtNanos;

    /** When clients stop being directed here; {@code Long.MIN_VALUE} until all sites redirect. */
    private long firstRoundNanos;

    private int round;

    /** The newest session that the current round covers; 0 before the round starts. */
    private long maxSessionId;

    private long roundStartNanos;
    private long nextAttemptNanos;
    private boolean warned;
    private @Nullable CompletableFuture<SessionKillResult> pendingKill;

    ServerEviction(ServiceName service, SiteId site, ServerAddress server) {
      this.service = service;
      this.site = site;
      this.server = server;
      this.key = "clients " + service + " " + server;
      try {
        mayHaveClients = store.get(key).filter(value -> !value.isEmpty()).isPresent();
      } catch (StoreException e) {
        LOG.warn("{}: cannot read the stored client eviction state: {}", server, e.getMessage());
      }
    }

    /** Persists whether this server may still have client sessions from when it was ACTIVE. */
    private void setMayHaveClients(boolean value) {
      if (mayHaveClients != value) {
        mayHaveClients = value;
        var unused = store.put(key, value ? "true" : "");
      }
    }

    /**
     * Notes that this server has clients while it is ACTIVE, and afterwards runs the rounds that
     * kill their sessions when due. A change of ACTIVE server restarts the rounds.
     *
     * @param epoch the current lease epoch
     */
    void update(
        Optional<StandbyReadiness.ActiveServer> active,
        long epoch,
        NodeSnapshot current,
        long nowNanos) {
      if (active.isPresent() && active.get().server().equals(server)) {
        setMayHaveClients(true);
        currentWriter = "";
      } else if (mayHaveClients) {
        String writer =
            active.map(activeServer -> activeServer.server().toString()).orElse(UNKNOWN_WRITER);
        if (!currentWriter.equals(writer)) {
          currentWriter = writer;
          writerChangedAtNanos = nowNanos;
          firstRoundNanos = Long.MIN_VALUE;
          round = 0;
          maxSessionId = 0;
          nextAttemptNanos = nowNanos;
          pendingKill = null;
        }
        if (nowNanos >= nextAttemptNanos
            && (firstRoundNanos != Long.MIN_VALUE
                || scheduleIfSitesRedirect(epoch, current, nowNanos))) {
          advanceRound(active, current, nowNanos);
        }
      }
    }

    /**
     * Schedules the first round once the DNS and health checks of all reachable sites direct
     * clients elsewhere, or the wait has expired.
     *
     * @return whether the round was scheduled
     */
    private boolean scheduleIfSitesRedirect(long epoch, NodeSnapshot current, long nowNanos) {
      if (nowNanos - writerChangedAtNanos < PEER_WAIT_NANOS
          && current.peers().stream()
              .filter(peer -> !peer.witness() && peer.isFresh(nowNanos))
              .flatMap(peer -> peer.view().stream())
              .anyMatch(
                  view ->
                      view.roles().stream()
                          .noneMatch(
                              role -> role.service().equals(service) && role.epoch() >= epoch))) {
        return false;
      }
      long ttlNanos = config.get().dns().map(DnsConfig::ttl).orElse(Duration.ZERO).toNanos();
      firstRoundNanos = nowNanos + ttlNanos + CONNECT_ALLOWANCE_NANOS;
      return true;
    }

    /** Returns the monotonic time at which this zero-based eviction round is due. */
    private long roundDueNanos(int roundIndex) {
      return firstRoundNanos + ROUND_OFFSETS.get(roundIndex).toNanos();
    }

    private void advanceRound(
        Optional<StandbyReadiness.ActiveServer> active, NodeSnapshot current, long nowNanos) {
      if (pendingKill != null) {
        if (pendingKill.isDone()) {
          onKillResult(pendingKill.join(), nowNanos);
          pendingKill = null;
        }
      } else if (nowNanos >= roundDueNanos(round)) {
        if (!isResponsible(active, current, nowNanos)) {
          completeRoundsDueBy(nowNanos);
          return;
        }
        boolean restartRound =
            currentWriter.equals(UNKNOWN_WRITER)
                && nowNanos - roundStartNanos >= ROUND_OFFSETS.getLast().toNanos();
        while (round + 1 < ROUND_OFFSETS.size() && nowNanos >= roundDueNanos(round + 1)) {
          round++; // Busy sessions do not delay the next round.
          maxSessionId = 0;
        }
        if (maxSessionId == 0 || restartRound) {
          maxSessionId = 0;
          roundStartNanos = nowNanos;
        }
        long sessionLimit = maxSessionId;
        pendingKill =
            CompletableFuture.supplyAsync(
                    () ->
                        serverLookup
                            .apply(service, server)
                            .killIdleClientSessions(sessionLimit, KILL_TIMEOUT),
                    threads)
                .exceptionally(
                    e ->
                        new SessionKillResult(
                            false, sessionLimit, 0, 0, String.valueOf(e.getCause())));
      }
    }

    private void onKillResult(SessionKillResult result, long nowNanos) {
      if (result.killedCount() > 0) {
        LOG.info(
            "{}: killed {} idle client sessions so that they reconnect to {}",
            server,
            result.killedCount(),
            currentWriter);
      }
      maxSessionId = result.maxSessionId();
      if (result.ok() && result.busyCount() == 0) {
        completeRoundsDueBy(roundStartNanos);
        return;
      }
      if (!result.ok() && !warned) {
        LOG.warn("{}: cannot kill stale client sessions, will retry: {}", server, result.detail());
        warned = true;
      }
      // After the first minute, fast retries are no longer useful.
      nextAttemptNanos =
          nowNanos
              + (nowNanos > roundDueNanos(ROUND_OFFSETS.size() - 1)
                  ? SLOW_RETRY_NANOS
                  : result.ok() ? FAST_RETRY_NANOS : 2 * FAST_RETRY_NANOS);
    }

    /** Marks all rounds due by that time as done, whether this node or another was responsible. */
    private void completeRoundsDueBy(long atNanos) {
      maxSessionId = 0;
      while (round < ROUND_OFFSETS.size() && atNanos >= roundDueNanos(round)) {
        round++;
      }
      if (round == ROUND_OFFSETS.size() && currentWriter.equals(UNKNOWN_WRITER)) {
        // Repeat the last round in a minute, because DNS points here until a failover happens.
        firstRoundNanos = atNanos;
        round--;
      } else if (round == ROUND_OFFSETS.size()) {
        setMayHaveClients(false);
      }
    }

    /**
     * Returns whether this node performs the eviction: the server is local, or this site is ACTIVE
     * and the server's own site cannot poll it.
     */
    private boolean isResponsible(
        Optional<StandbyReadiness.ActiveServer> active, NodeSnapshot current, long nowNanos) {
      SiteId self = current.localView().site();
      boolean ownerCannotPoll =
          current.peers().stream()
              .filter(peer -> peer.site().equals(site) && peer.isFresh(nowNanos))
              .flatMap(peer -> peer.view().flatMap(view -> view.pool(service)).stream())
              .flatMap(pool -> pool.servers().stream())
              .noneMatch(
                  serverView ->
                      serverView.address().equals(server) && serverView.pollFailure().isEmpty());
      boolean activeHere =
          active.filter(activeServer -> activeServer.site().equals(self)).isPresent();
      return !current.localView().passive()
          && (site.equals(self) || (activeHere && ownerCannotPoll));
    }
  }
}
