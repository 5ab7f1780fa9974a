package dev.mpp.node.config;

import dev.mpp.core.model.FailureThresholds;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.RemoteRejoinUser;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pacing.FailoverBudget;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import dev.mpp.core.settings.RpoBound;
import dev.mpp.core.settings.StallPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A service (global virtual server name) and its pools.
 *
 * @param bound the permitted data loss; present exactly if {@code rpo} is BOUNDED
 * @param holdDown how long a server must stay healthy before automatic recovery
 * @param lagLimit replication lag above this counts as a replication failure
 * @param semiSyncStrict suspend writes instead of falling back to asynchronous replication
 * @param loginBarrier the key as configured; see {@link #needsLoginBarrier}
 * @param failsafe keep the ACTIVE server writable on acknowledged heartbeats when MPP fails
 * @param failsafeTakeoverDelay how long a standby site postpones its claim while they arrive
 * @param siteFailback whether the role returns to the preferred site automatically
 * @param switchoverPause the maximum write pause of a switchover between sites
 * @param switchoverDrain how long a switchover waits for routers; zero disables the drain phase
 * @param failoverBudget the predicted failover time that MPP delays commits to stay within; empty
 *     if commits are never delayed
 * @param heartbeat MPP's heartbeat commits on the ACTIVE server
 * @param addressProbe how the nodes probe the load balancers at the sites' addresses
 * @param fence additional fencing measures
 * @param allowedUntestedSeries untested release series that the operator accepts, such as {@code
 *     12.3}
 * @param replication the account for managed replication; empty if an administrator configures
 *     replication and MPP leaves it unchanged
 * @param autoRejoin empty if only operators revert errant transactions
 * @param seedCommand MariaDB: the program and arguments of a physical copy; empty if there is none
 * @param outsideChannels the named replication channels that run only on the ACTIVE server
 * @param observe whether MPP leaves the servers unchanged until the sites agree to manage the
 *     service
 * @param sites the sites with a pool, in file order; at least one
 */
public record ServiceConfig(
    @ConfigKey("name") ServiceName name,
    @ConfigKey("rpo") Rpo rpo,
    @ConfigKey("rpo.bounded") Optional<RpoBound> bound,
    @ConfigKey("poll") Poll poll,
    @ConfigKey("recovery") Recovery recovery,
    @ConfigKey("hold-down") Duration holdDown,
    @ConfigKey("server-failback") RoleRule roles,
    @ConfigKey("failure-thresholds") FailureThresholds failureThresholds,
    @ConfigKey("fail-at") HealthLevel failAt,
    @ConfigKey("lag-limit") Duration lagLimit,
    @ConfigKey("require-reachability") Reach requireReachability,
    @ConfigKey("checkpoint-policy") CheckpointPolicy checkpointPolicy,
    @ConfigKey("mysql") MySqlConfig mysql,
    @ConfigKey("semi-sync") boolean semiSync,
    @ConfigKey("semi-sync-strict") boolean semiSyncStrict,
    @ConfigKey("login-barrier") boolean loginBarrier,
    @ConfigKey("failsafe") boolean failsafe,
    @ConfigKey("failsafe-takeover-delay") Duration failsafeTakeoverDelay,
    @ConfigKey("site-failback") SiteFailback siteFailback,
    @ConfigKey("switchover-pause") Duration switchoverPause,
    @ConfigKey("switchover-drain") Duration switchoverDrain,
    @ConfigKey("failover-budget") Optional<Duration> failoverBudget,
    @ConfigKey("heartbeat") Heartbeat heartbeat,
    @ConfigKey("address-probe") AddressProbe addressProbe,
    @ConfigKey("fence") FenceConfig fence,
    @ConfigKey("readiness") ReadinessConfig readiness,
    @ConfigKey("allow-untested-series") List<String> allowedUntestedSeries,
    @ConfigKey("replication-account") Optional<MySqlConfig.Replication> replication,
    @ConfigKey("auto-rejoin") Optional<AutoRejoin> autoRejoin,
    @ConfigKey("seed-command") List<String> seedCommand,
    @ConfigKey("outside-channels") List<String> outsideChannels,
    @ConfigKey("observe") boolean observe,
    @ConfigKey("sites") List<ServiceSite> sites) {
  /** Returns the service's settings at a site, or empty if it has no pool there. */
  public Optional<ServiceSite> findSite(SiteId id) {
    return sites.stream().filter(s -> s.site().equals(id)).findFirst();
  }

  /** Returns the sites that have a pool of this service. */
  public Set<SiteId> siteIds() {
    return sites.stream().map(ServiceSite::site).collect(Collectors.toSet());
  }

  /** Returns {@code failover-budget} together with the interval at which it is checked. */
  public Optional<FailoverBudget> findBudget() {
    return failoverBudget.map(limit -> new FailoverBudget(limit, poll.interval()));
  }

  /** Returns whether the service's MariaDB servers get the login barrier of rule R39. */
  public boolean needsLoginBarrier() {
    return loginBarrier && rpo == Rpo.ZERO && kind() == ServiceKind.FAILOVER;
  }

  public ServiceKind kind() {
    return roles.kind();
  }

  /** Returns the pool servers of all sites. */
  public List<ServerAddress> servers() {
    return sites.stream().flatMap(s -> s.servers().stream()).toList();
  }

  /** Returns the pool servers of one site; empty if it has no pool. */
  public List<ServerAddress> serversAt(SiteId id) {
    return findSite(id).map(ServiceSite::servers).orElse(List.of());
  }

  /**
   * Returns the site's addresses that do not lead directly to one of its servers. A load balancer
   * on a server's host is recognized by its {@code address-probe.write-port}.
   */
  public List<String> loadBalancerAddresses(ServiceSite site) {
    return site.addresses().stream()
        .filter(
            host ->
                site.servers().stream()
                    .noneMatch(
                        server ->
                            server.equals(
                                new ServerAddress(
                                    host, addressProbe.writePort().orElse(server.port())))))
        .toList();
  }

  /** Returns whether the nodes probe any load balancer of this service. */
  public boolean hasAddressProbes() {
    return !addressProbe.interval().isZero()
        && sites.stream().anyMatch(site -> !loadBalancerAddresses(site).isEmpty());
  }

  /** Returns the replicas outside the pools, across all sites. */
  public List<ServerAddress> externalReplicas() {
    return sites.stream().flatMap(s -> s.externalReplicas().stream()).toList();
  }

  /**
   * Administrative accounts and the accounts that a fence locks, as {@code user@host}, and the user
   * names of automatic rejoin.
   */
  public List<String> accountsAllowedToBypassReadOnly() {
    return Stream.of(
            readiness.adminAccounts().stream(), fence.blockAccounts().stream(), rejoinUsers())
        .flatMap(accounts -> accounts)
        .toList();
  }

  /** Returns the users that only MPP logs in with: its own, and those of automatic rejoin. */
  public List<String> nodeUsers() {
    return Stream.concat(Stream.of(mysql.user()), rejoinUsers()).toList();
  }

  private Stream<String> rejoinUsers() {
    return autoRejoin.stream()
        .flatMap(rejoin -> Stream.of(rejoin.user(), RemoteRejoinUser.nameFor(rejoin.user())));
  }

  /**
   * Exceptions to the readiness checks.
   *
   * @param adminAccounts {@code user@host}, as in CREATE USER without quotes
   * @param ignore names of findings, in any case
   */
  public record ReadinessConfig(
      @ConfigKey("admin-accounts") List<String> adminAccounts,
      @ConfigKey("ignore") List<String> ignore) {}

  /** The acceptable loss of acknowledged writes in a failover between sites. */
  public enum Rpo {
    /** None: a site without every acknowledged write is not promoted. */
    ZERO,
    /** Up to the {@link RpoBound}. A failover that would lose more requires an operator. */
    BOUNDED,
    /**
     * Any unreplicated writes. The most advanced candidate is promoted and the loss is reported.
     */
    AVAILABILITY
  }

  /**
   * Health polling settings.
   *
   * @param interval the time between polls of a healthy server
   * @param retryInterval the time between polls after a failure; at most {@code interval}
   * @param timeout the limit per poll including login; above {@code interval}, cycles may be
   *     skipped
   * @param fastCrashDetection whether evidence of a crash shortens {@code retryInterval}
   */
  public record Poll(
      @ConfigKey("interval") Duration interval,
      @ConfigKey("retry-interval") Duration retryInterval,
      @ConfigKey("timeout") Duration timeout,
      @ConfigKey("fast-crash-detection") boolean fastCrashDetection) {}

  /** The account with which MPP reverts errant transactions. */
  public record AutoRejoin(
      @ConfigKey("user") String user, @ConfigKey("password") Secret password) {}

  /**
   * The probes of the service addresses.
   *
   * @param interval the time between probes of a working address; zero disables the probes
   * @param writePort the load balancers' port for writes; empty to try the usual ports
   * @param readPort their port for reads; empty for the port after the write port
   */
  public record AddressProbe(
      @ConfigKey("interval") Duration interval,
      @ConfigKey("write-port") Optional<Integer> writePort,
      @ConfigKey("read-port") Optional<Integer> readPort) {}

  /** How a failed server returns to service. */
  public enum Recovery {
    PROVEN,
    MANUAL
  }

  /** How checkpoint results determine that a pool has failed. */
  public enum CheckpointPolicy {
    REACH,
    CLASSIC
  }

  /** Whether the role automatically returns to the preferred or highest-priority site. */
  public enum SiteFailback {
    /** Only through a switchover requested by an operator. */
    MANUAL,
    /** Through an automatic switchover, once that site has been ready for the hold-down period. */
    AUTO
  }

  /**
   * MPP's heartbeat commits on the ACTIVE server.
   *
   * @param interval the time between commits; zero disables them
   */
  public record Heartbeat(
      @ConfigKey("interval") Duration interval, @ConfigKey("on-stall") StallPolicy onStall) {}

  /**
   * A service's settings at one site.
   *
   * @param addresses the IP literals that DNS returns while the site is ACTIVE; empty to return the
   *     ACTIVE server's own address
   * @param externalReplicas external replicas that this site keeps pointed at the ACTIVE server
   */
  public record ServiceSite(
      @ConfigKey("site") SiteId site,
      @ConfigKey("addresses") List<String> addresses,
      @ConfigKey("pool") PoolConfig pool,
      @ConfigKey("external-replicas") List<ServerAddress> externalReplicas) {
    /** Returns the addresses of the pool's servers. */
    public List<ServerAddress> servers() {
      return pool.servers().stream().map(PoolConfig.Member::address).toList();
    }

    /** Whether clients connect to the servers' own addresses. */
    public boolean usesServerAddresses() {
      return addresses.isEmpty();
    }
  }
}
