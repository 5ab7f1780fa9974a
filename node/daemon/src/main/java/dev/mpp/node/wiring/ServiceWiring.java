package dev.mpp.node.wiring;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pair.PairConfig;
import dev.mpp.core.pair.PairTiming;
import dev.mpp.core.pair.PeerProbeTarget;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolMessage;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.reachability.CheckpointTiming;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.settings.SiteSettings.InstancePair;
import dev.mpp.node.config.CheckpointSpecResolver;
import dev.mpp.node.config.LeaseConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.MySqlConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.mysql.account.ChannelCertificates;
import dev.mpp.node.mysql.account.ConnectionSecurity;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Pure functions that convert the configuration and stored state into settings for the controller
 * and the pair-mode lease store.
 */
public final class ServiceWiring {
  private ServiceWiring() {}

  /**
   * Builds the site controller's settings.
   *
   * @param startsObserved selects the services that are only observed until the sites agree to
   *     manage them
   */
  public static SiteSettings siteSettings(
      MppConfig config,
      String incarnation,
      String version,
      Predicate<ServiceConfig> startsObserved) {
    List<SiteSettings.Service> services = new ArrayList<>();
    List<ServiceName> observed = new ArrayList<>();
    for (ServiceConfig s : config.services()) {
      s.findSite(config.site())
          .ifPresentOrElse(
              localSite ->
                  services.add(serviceSettings(s, localSite.pool(), config.sites().size())),
              () -> observed.add(s.name()));
    }

    return new SiteSettings(
        config.site(),
        incarnation,
        config.localSite().witness(),
        version,
        config.configHash(),
        leaseTiming(config),
        members(config),
        services,
        observed,
        config
            .peerInstance()
            .map(
                t -> new InstancePair(config.instance().orElseThrow(), t.name(), config.isVoter())),
        serviceNames(config, startsObserved));
  }

  private static Set<ServiceName> serviceNames(MppConfig config, Predicate<ServiceConfig> filter) {
    return config.services().stream()
        .filter(filter)
        .map(ServiceConfig::name)
        .collect(Collectors.toSet());
  }

  /** MPP's own account on the servers of a service. */
  public static Credentials mppCredentials(MySqlConfig mysql) {
    return new Credentials(mysql.user(), mysql.password(), connectionSecurity(mysql));
  }

  /** Returns the account with which a replica logs in to its source. */
  public static ReplicationAccount replicationAccount(MySqlConfig.Replication r) {
    return new ReplicationAccount(
        new Credentials(r.user(), r.password()),
        r.tls(),
        new ChannelCertificates(
            r.tlsCa().orElse(""),
            r.tlsVerifyIdentity(),
            r.tlsCert().orElse(""),
            r.tlsKey().orElse("")));
  }

  /**
   * Returns the TLS settings for all sessions on a service's servers, including administrator
   * sessions.
   */
  public static ConnectionSecurity connectionSecurity(MySqlConfig mysql) {
    return new ConnectionSecurity(
        ServerOptions.TlsMode.valueOf(mysql.tls().name()),
        mysql.serverKey().map(MySqlConfig.ConfiguredPath::path),
        mysql.insecureServerKey(),
        mysql.ca().map(MySqlConfig.ConfiguredPath::path),
        new KnownServersFile(mysql.knownServers().path()));
  }

  static LeaseTiming leaseTiming(MppConfig config) {
    LeaseConfig lease = config.lease();
    LeaseConfig.DeadMan deadMan = config.deadMan();
    return new LeaseTiming(
        lease.duration().toNanos(),
        lease.renew().toNanos(),
        lease.fenceBudget().toNanos(),
        lease.drift(),
        lease.stagger().toNanos(),
        deadMan.timeout().plus(deadMan.period()).plus(deadMan.killBudget()).toNanos());
  }

  private static Map<SiteId, SiteSettings.Member> members(MppConfig config) {
    Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>();
    for (SiteConfig s : config.sites()) {
      members.put(s.id(), new SiteSettings.Member(s.witness(), s.priority(), s.region()));
    }
    return members;
  }

  /** Returns the settings that determine a failover of the service between sites. */
  public static FailoverPlan.PlanSettings failoverSettings(MppConfig config, ServiceName name) {
    return failoverSettings(config, config.service(name).orElseThrow());
  }

  public static FailoverPlan.PlanSettings failoverSettings(
      MppConfig config, ServiceConfig service) {
    return new FailoverPlan.PlanSettings(
        service.name(),
        members(config),
        service.siteIds(),
        service.rpo() == ServiceConfig.Rpo.ZERO,
        leaseTiming(config),
        config.election().max().toNanos(),
        config.dns().stream().mapToLong(d -> d.ttl().toNanos()).findFirst(),
        service.bound(),
        config.mode() == MppConfig.Mode.PAIR
            ? config.sites().stream()
                .mapToLong(s -> pairTiming(config, s.id()).takeoverAfterNanos())
                .max()
            : OptionalLong.empty(),
        config.sites().stream()
            .filter(s -> config.mode() == MppConfig.Mode.PAIR && s.independentPaths().isEmpty())
            .map(SiteConfig::id)
            .collect(Collectors.toSet()),
        service.failsafe()
            ? OptionalLong.of(service.failsafeTakeoverDelay().toNanos())
            : OptionalLong.empty());
  }

  private static SiteSettings.Service serviceSettings(
      ServiceConfig s, PoolConfig pool, int nodeCount) {
    Map<SiteId, List<ServerAddress>> pools = new LinkedHashMap<>();
    s.sites().forEach(site -> pools.put(site.site(), site.servers()));
    return SiteSettings.Service.of(
        s.name(),
        pool,
        pools,
        nodeCount,
        draft -> {
          draft.rpoZero = s.rpo() == ServiceConfig.Rpo.ZERO;
          draft.semiSync = s.semiSync();
          draft.semiSyncStrict = s.semiSyncStrict();
          draft.failsafe = s.failsafe();
          draft.failsafeTakeoverDelayNanos = s.failsafeTakeoverDelay().toNanos();
          draft.requireReachability = s.requireReachability();
          draft.classicPolicy = s.checkpointPolicy() == ServiceConfig.CheckpointPolicy.CLASSIC;
          draft.lagLimitSeconds = s.lagLimit().toSeconds();
          draft.holdDownNanos = s.holdDown().toNanos();
          draft.siteFailback = s.siteFailback() == ServiceConfig.SiteFailback.AUTO;
          draft.maxSwitchoverPauseNanos = s.switchoverPause().toNanos();
          draft.switchoverDrainNanos = s.switchoverDrain().toNanos();
          draft.stallPolicy = s.heartbeat().onStall();
          draft.rpoBound = s.bound();
          draft.hooks = s.fence().policy();
          draft.managedReplication = s.replication().isPresent();
          draft.pollIntervalNanos = s.poll().interval().toNanos();
          draft.fastCrashDetection = s.poll().fastCrashDetection();
          draft.retryIntervalNanos = s.poll().retryInterval().toNanos();
        });
  }

  /** Restores the pool states from before the restart, for servers that are still configured. */
  public static Map<ServiceName, PoolState> restorePools(
      List<SiteSettings.Service> services, List<ServerRecord> records) {
    Map<ServiceName, PoolState> pools = new HashMap<>();
    for (SiteSettings.Service s : services) {
      PoolState initial = PoolState.initial(s.pool());
      List<PoolState.Server> servers =
          initial.servers().stream().map(n -> restoreServer(n, s.name(), records)).toList();
      pools.put(s.name(), PoolState.afterRestart(s.pool(), servers));
    }
    return pools;
  }

  /** Returns the server's stored state, or {@code initial} if there is no record. */
  public static PoolState.Server restoreServer(
      PoolState.Server initial, ServiceName service, List<ServerRecord> records) {
    for (ServerRecord r : records) {
      if (r.service().equals(service) && r.address().equals(initial.address())) {
        return PoolState.Server.of(
            r.address(),
            initial.type(),
            r.consecutiveFailures(),
            r.status(),
            r.floor(),
            r.state(),
            PoolMessage.of(r.message()));
      }
    }
    return initial;
  }

  // Pair mode and single-site mode.

  /** Returns the other site, or this site in a single-site deployment. */
  public static SiteConfig pairPeer(MppConfig config) {
    return config.peers().stream().findFirst().orElse(config.localSite());
  }

  /**
   * Builds the two-site protocol's settings, with the highest-priority site as the initial owner.
   *
   * @param incarnation the ID of this MPP process
   * @param targets the endpoints probed to decide whether the peer is down
   */
  public static PairConfig pairConfig(
      MppConfig config, String incarnation, List<PeerProbeTarget> targets) {
    SiteId peer = pairPeer(config).id();
    Comparator<SiteConfig> preferred =
        Comparator.comparingInt(SiteConfig::priority).reversed().thenComparing(SiteConfig::id);
    return new PairConfig(
        config.site(),
        peer,
        incarnation,
        Collections.min(config.sites(), preferred).id(),
        serviceNames(config, _ -> true),
        serviceNames(config, s -> s.rpo() == ServiceConfig.Rpo.ZERO),
        targets,
        pairTiming(config, peer));
  }

  /** Returns the timing of the site that would take over from {@code failedSite}. */
  private static PairTiming pairTiming(MppConfig config, SiteId failedSite) {
    SiteId survivor = failedSite.equals(config.site()) ? pairPeer(config).id() : config.site();
    return PairTiming.of(
        leaseTiming(config),
        checkpointTiming(config, survivor),
        checkpointTiming(config, failedSite));
  }

  private static CheckpointTiming checkpointTiming(MppConfig config, SiteId site) {
    return CheckpointTiming.ofSite(
        CheckpointSpecResolver.resolveAll(config, site),
        config.services().stream().map(ServiceConfig::requireReachability).toList());
  }

  /** Returns each service's addresses at all sites, in configuration order. */
  public static Map<ServiceName, List<SiteAddress>> addresses(MppConfig config) {
    Map<ServiceName, List<SiteAddress>> addressesByService = new LinkedHashMap<>();
    for (ServiceConfig service : config.services()) {
      addressesByService.put(
          service.name(), service.sites().stream().map(ServiceWiring::address).toList());
    }
    return addressesByService;
  }

  private static SiteAddress address(ServiceConfig.ServiceSite site) {
    return site.usesServerAddresses()
        ? SiteAddress.ofServers(site.site(), site.servers())
        : new SiteAddress(site.site(), site.addresses(), site.servers());
  }
}
