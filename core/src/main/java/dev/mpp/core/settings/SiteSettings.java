package dev.mpp.core.settings;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The part of the configuration that a site's controller needs.
 *
 * @param incarnation identifies this run of the process; never reused
 * @param services the services with a pool at this site
 * @param servicesWithoutPool the other services, whose leases are tracked for display
 * @param instancePair empty if the site has a single instance
 * @param initiallyObserved services that are only observed until the lease store records them as
 *     managed
 */
public record SiteSettings(
    SiteId localSite,
    String incarnation,
    boolean witness,
    String version,
    String configHash,
    LeaseTiming timing,
    Map<SiteId, Member> members,
    List<Service> services,
    List<ServiceName> servicesWithoutPool,
    Optional<InstancePair> instancePair,
    Set<ServiceName> initiallyObserved) {

  /**
   * Creates settings for a single-instance site that has a pool for every service and manages all
   * of them.
   */
  public static SiteSettings of(
      SiteId localSite,
      String incarnation,
      String version,
      LeaseTiming timing,
      Map<SiteId, Member> members,
      List<Service> services) {
    return new SiteSettings(
        localSite,
        incarnation,
        false,
        version,
        "",
        timing,
        members,
        services,
        List.of(),
        Optional.empty(),
        Set.of());
  }

  public SiteSettings {
    members = orderedCopy(members);
    services = List.copyOf(services);
    servicesWithoutPool = List.copyOf(servicesWithoutPool);
    initiallyObserved = Set.copyOf(initiallyObserved);
  }

  /**
   * Returns whether a running site can switch to the new settings without fencing or restarting.
   * The lease timings must be unchanged, and a remaining service must keep its local pool. Other
   * sites and their pools may be added or removed only in quorum mode.
   */
  public boolean canReloadTo(SiteSettings next) {
    return fixedSettings().equals(next.fixedSettings())
        && areSitesReloadable(next)
        && serviceNames().stream().allMatch(name -> isServiceReloadable(name, next));
  }

  /** Returns the names of all services, including those without a local pool. */
  public Set<ServiceName> serviceNames() {
    Set<ServiceName> serviceNames = new LinkedHashSet<>();
    services.forEach(service -> serviceNames.add(service.name()));
    serviceNames.addAll(servicesWithoutPool);
    return serviceNames;
  }

  /** Returns whether no witness setting changes, and the sites change only in quorum mode. */
  private boolean areSitesReloadable(SiteSettings next) {
    for (var member : members.entrySet()) {
      Member updated = next.members.get(member.getKey());
      if (updated != null && updated.witness() != member.getValue().witness()) {
        return false;
      }
    }
    boolean quorumMode = members.size() >= 3 && next.members.size() >= 3;
    return quorumMode
        || (members.keySet().equals(next.members.keySet())
            && services.stream()
                .allMatch(
                    service ->
                        service
                            .pools()
                            .keySet()
                            .equals(
                                next.findService(service.name())
                                    .orElse(service)
                                    .pools()
                                    .keySet())));
  }

  /**
   * Returns whether the new settings can be applied to the service without a restart: they either
   * remove the service or keep its fixed settings and initial observe mode.
   */
  private boolean isServiceReloadable(ServiceName name, SiteSettings next) {
    return !next.serviceNames().contains(name)
        || (findService(name)
                .map(Service::fixedSettings)
                .equals(next.findService(name).map(Service::fixedSettings))
            && initiallyObserved.contains(name) == next.initiallyObserved.contains(name));
  }

  /** Returns the values that cannot change while the process runs. */
  private List<Object> fixedSettings() {
    return List.of(localSite, incarnation, witness, version, timing, instancePair);
  }

  /**
   * Returns the settings of a service with a local pool.
   *
   * @throws NoSuchElementException if there is no such service
   */
  public Service service(ServiceName name) {
    return findService(name).orElseThrow();
  }

  /** Returns the settings of a service, or empty if it has no local pool. */
  public Optional<Service> findService(ServiceName name) {
    return services.stream().filter(service -> service.name().equals(name)).findFirst();
  }

  /**
   * Copies the map in its iteration order. The order of {@code Map.copyOf} differs between JVM
   * runs.
   */
  private static <K, V> Map<K, V> orderedCopy(Map<K, V> map) {
    return Collections.unmodifiableMap(new LinkedHashMap<>(map));
  }

  /**
   * The two instances of a site, of which one acts at a time.
   *
   * @param instance this instance's name
   * @param first whether this instance is listed first; that instance votes and is the first to act
   */
  public record InstancePair(String instance, String otherInstance, boolean first) {}

  /** A site or witness of the deployment, including this site. */
  public record Member(boolean witness, int priority, Optional<String> region) {
    /** Creates a member that belongs to no region. */
    public Member(boolean witness, int priority) {
      this(witness, priority, Optional.empty());
    }
  }

  public Regions regions() {
    return new Regions(members);
  }

  /** Returns the site's priority, or 0 if it is not a member. */
  public int priority(SiteId site) {
    Member member = members.get(site);
    return member == null ? 0 : member.priority();
  }

  /**
   * The settings of a service at this site.
   *
   * @param rpoZero whether only sites with every acknowledged commit may take over
   * @param semiSyncStrict whether the ACTIVE server is read-only while no semi-sync replica is in
   *     sync; requires {@code rpoZero}
   * @param pools the servers of every site that has the service, including this site
   * @param requireReachability the pool fails if the site has no quorum and less reach than this
   * @param classicPolicy whether the original MPP's checkpoint rule applies instead
   * @param lagLimitSeconds the replication lag from which a poll counts as failed
   * @param holdDownNanos how long a failed server must be continuously healthy to recover
   *     automatically
   * @param pollIntervalNanos the poll interval of a healthy server
   * @param retryIntervalNanos the poll interval while polls fail
   * @param fastCrashDetection whether evidence of a crash shortens the retry interval (R25)
   * @param siteFailback whether the ACTIVE role switches over automatically to the preferred or
   *     highest-priority site once that site has been ready for the whole hold-down
   * @param maxSwitchoverPauseNanos how long this site stays fenced for a switchover before it takes
   *     the role back
   * @param switchoverDrainNanos how long a switchover waits for routers; 0 disables the drain phase
   * @param stallPolicy the effect of blocked or rejected commits on the ACTIVE server
   * @param rpoBound the most that a failover may lose without an operator's approval; never set
   *     with {@code rpoZero}
   * @param hooks when the operator's fence hooks run
   * @param managedReplication whether MPP chooses each server's source; otherwise it only starts
   *     and stops what an administrator configured
   * @param failsafe whether the ACTIVE server stays writable without MPP while a replica at another
   *     site acknowledges its heartbeats (R28)
   * @param failsafeTakeoverDelayNanos how long another site postpones its claim while those
   *     heartbeats arrive
   */
  public record Service(
      ServiceName name,
      boolean rpoZero,
      boolean semiSync,
      boolean semiSyncStrict,
      PoolConfig pool,
      Map<SiteId, List<ServerAddress>> pools,
      Reach requireReachability,
      boolean classicPolicy,
      long lagLimitSeconds,
      long holdDownNanos,
      long pollIntervalNanos,
      long retryIntervalNanos,
      boolean fastCrashDetection,
      boolean siteFailback,
      long maxSwitchoverPauseNanos,
      long switchoverDrainNanos,
      StallPolicy stallPolicy,
      Optional<RpoBound> rpoBound,
      FenceHookPolicy hooks,
      boolean managedReplication,
      boolean failsafe,
      long failsafeTakeoverDelayNanos) {
    public Service {
      pools = orderedCopy(pools);
    }

    /**
     * Returns whether one known replica can be relied on to have every acknowledged commit: either
     * the only other server or the replica that MPP assigns.
     */
    public boolean usesSemiSyncReplica() {
      return semiSync
          && (pools.size() == 2
              || (rpoZero && (pools.size() == 1 ? pool.servers().size() > 1 : managedReplication)));
    }

    public ServiceKind kind() {
      return pool.roles().kind();
    }

    /** Returns whether the service has more than two servers across all sites. */
    public boolean hasMoreThanTwoServers() {
      int servers = 0;
      for (List<ServerAddress> siteServers : pools.values()) {
        servers += siteServers.size();
      }
      return servers > 2;
    }

    /** Returns the values that cannot change while the process runs. */
    private List<Object> fixedSettings() {
      return List.of(name, pool.name(), pool.roles().getClass(), semiSync, managedReplication);
    }

    /**
     * Creates the settings of a service as {@code mpp init} writes it, with a replication account
     * and the defaults of {@code mpp.yml}, except for what the customizer changes.
     *
     * @param nodeCount the number of sites in the deployment, including witnesses
     */
    public static Service of(
        ServiceName name,
        PoolConfig pool,
        Map<SiteId, List<ServerAddress>> pools,
        int nodeCount,
        Consumer<ServiceOptions> customizer) {
      ServiceOptions options = new ServiceOptions();
      customizer.accept(options);
      int serverCount = pools.values().stream().mapToInt(List::size).sum();
      var defaults = new ServiceDefaults(pool.roles().kind(), nodeCount, pools.size(), serverCount);
      boolean semiSync = Objects.requireNonNullElse(options.semiSync, defaults.usesSemiSync());
      boolean managed =
          Objects.requireNonNullElse(options.managedReplication, defaults.managesReplication(true));
      boolean rpoZero =
          Objects.requireNonNullElse(
              options.rpoZero,
              options.rpoBound.isEmpty() && defaults.hasRpoZero(semiSync, managed));
      Duration retryInterval =
          ServiceDefaults.retryInterval(Duration.ofNanos(options.pollIntervalNanos));
      return new Service(
          name,
          rpoZero,
          semiSync,
          options.semiSyncStrict,
          pool,
          pools,
          options.requireReachability,
          options.classicPolicy,
          options.lagLimitSeconds,
          options.holdDownNanos,
          options.pollIntervalNanos,
          Objects.requireNonNullElse(options.retryIntervalNanos, retryInterval.toNanos()),
          options.fastCrashDetection,
          options.siteFailback,
          options.maxSwitchoverPauseNanos,
          options.switchoverDrainNanos,
          options.stallPolicy,
          options.rpoBound,
          options.hooks,
          managed,
          Objects.requireNonNullElse(options.failsafe, defaults.usesFailsafe(rpoZero, semiSync)),
          options.failsafeTakeoverDelayNanos);
    }
  }

  /**
   * The optional settings of a {@link Service}, initialized from {@link ServiceDefaults}. A field
   * that stays null gets the default for the topology and the other fields, like an omitted key.
   */
  public static final class ServiceOptions {
    public @Nullable Boolean rpoZero;
    public @Nullable Boolean semiSync;
    public boolean semiSyncStrict = ServiceDefaults.SEMI_SYNC_STRICT;
    public Reach requireReachability = ServiceDefaults.REQUIRED_REACH;
    public boolean classicPolicy = ServiceDefaults.CLASSIC_CHECKPOINT_POLICY;
    public long lagLimitSeconds = ServiceDefaults.LAG_LIMIT.toSeconds();
    public long holdDownNanos = ServiceDefaults.HOLD_DOWN.toNanos();
    public long pollIntervalNanos = ServiceDefaults.POLL_INTERVAL.toNanos();
    public @Nullable Long retryIntervalNanos;
    public boolean fastCrashDetection = ServiceDefaults.FAST_CRASH_DETECTION;
    public boolean siteFailback = ServiceDefaults.SITE_FAILBACK;
    public long maxSwitchoverPauseNanos = ServiceDefaults.SWITCHOVER_PAUSE.toNanos();
    public long switchoverDrainNanos = ServiceDefaults.SWITCHOVER_DRAIN.toNanos();
    public StallPolicy stallPolicy = ServiceDefaults.STALL_POLICY;
    public Optional<RpoBound> rpoBound = Optional.empty();
    public FenceHookPolicy hooks = FenceHookPolicy.NONE;
    public @Nullable Boolean managedReplication;
    public @Nullable Boolean failsafe;
    public long failsafeTakeoverDelayNanos = ServiceDefaults.FAILSAFE_TAKEOVER_DELAY.toNanos();
  }
}
