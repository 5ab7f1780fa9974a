package dev.mpp.core.event;

import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.RoleRule;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;

/**
 * What a site's controller needs to know of the configuration. Durations are nanoseconds.
 *
 * @param incarnation of this run of the process; never reused
 * @param services those with a pool at this site
 * @param observed those without one: their leases are followed for display
 * @param twin empty when the site has one instance
 * @param watched services that are only observed until their sites agree to manage them
 */
public record SiteSettings(
    SiteId self,
    String incarnation,
    boolean witness,
    String version,
    String configHash,
    LeaseTiming timing,
    Map<SiteId, Member> members,
    List<Service> services,
    List<ServiceName> observed,
    Optional<Twin> twin,
    Set<ServiceName> watched) {

  /** Settings of a site with one instance; what is not set is as in {@link Builder}. */
  public static Builder of(SiteId self, String incarnation, LeaseTiming timing) {
    return new Builder(self, incarnation, timing);
  }

  public SiteSettings {
    members = ordered(members);
    services = List.copyOf(services);
    observed = List.copyOf(observed);
    watched = Set.copyOf(watched);
  }

  /**
   * Whether a running site can go on with the other settings, without fencing and without starting
   * anything anew: sites and all timings of the lease are the same. There may be other services,
   * and other servers; a service that stays has its servers at the same sites.
   */
  public boolean canBecome(SiteSettings next) {
    return frame().equals(next.frame()) && names().stream().allMatch(n -> stays(n, next));
  }

  /** Of every service, those without a pool here included. */
  public Set<ServiceName> names() {
    Set<ServiceName> names = new LinkedHashSet<>();
    services.forEach(s -> names.add(s.name()));
    names.addAll(observed);
    return names;
  }

  private boolean stays(ServiceName name, SiteSettings next) {
    return !next.names().contains(name)
        || (find(name).map(Service::frame).equals(next.find(name).map(Service::frame))
            && watched.contains(name) == next.watched.contains(name));
  }

  /** What stays as it is while the process runs. */
  private SiteSettings frame() {
    Map<SiteId, Member> same = new LinkedHashMap<>();
    members.forEach((site, m) -> same.put(site, new Member(m.witness(), 0)));
    return of(self, incarnation, timing)
        .witness(witness)
        .version(version)
        .members(same)
        .twin(twin)
        .build();
  }

  /**
   * The settings of a service with a pool here.
   *
   * @throws NoSuchElementException if there is none
   */
  public Service service(ServiceName name) {
    return find(name).orElseThrow();
  }

  /** The same; empty if there is none. */
  public Optional<Service> find(ServiceName name) {
    return services.stream().filter(s -> s.name().equals(name)).findFirst();
  }

  /** In the order given: that of {@code Map.copyOf} changes with each start of a process. */
  private static <K, V> Map<K, V> ordered(Map<K, V> map) {
    return Collections.unmodifiableMap(new LinkedHashMap<>(map));
  }

  /**
   * The site has two instances, of which one acts.
   *
   * @param instance name of this one
   * @param other name of the other one
   * @param first this one is listed first: it votes, and acts first when nobody ever acted
   */
  public record Twin(String instance, String other, boolean first) {}

  /** A site or witness of the deployment, this one included. */
  public record Member(boolean witness, int priority) {}

  /** Of a site; 0 of one that is no member. */
  public int priority(SiteId site) {
    Member m = members.get(site);
    return m == null ? 0 : m.priority();
  }

  /**
   * A service at this site.
   *
   * @param rpoZero only sites that have every acknowledged write may take over
   * @param pools the nodes of every site that has the service, this one included
   * @param requireReach a site cut off from the majority with less reach than this fails the pool
   * @param classicPolicy the classic rule instead
   * @param lagLimit seconds of replication lag from which a poll counts as failed
   * @param holdDown uninterrupted health before a failed node returns by itself
   * @param pollInterval of a healthy node
   * @param retryInterval while a node has failed polls
   * @param siteFailback whether ACTIVE returns by itself, with a planned switchover, to the
   *     preferred site or the one of highest priority once that was ready for the whole hold-down
   * @param stallFails whether an ACTIVE node whose commits hang or are refused counts as failing;
   *     otherwise that is a warning
   * @param bound what a failover may lose at most without an operator's word; never with {@code
   *     rpoZero}
   * @param hooks whether operators' commands fence as well
   * @param managed whether MPP decides who follows whom; otherwise it starts and stops what an
   *     administrator configured
   */
  public record Service(
      ServiceName name,
      boolean rpoZero,
      boolean semiSync,
      PoolConfig pool,
      Map<SiteId, List<NodeAddress>> pools,
      Reach requireReach,
      boolean classicPolicy,
      long lagLimit,
      long holdDown,
      long pollInterval,
      long retryInterval,
      boolean siteFailback,
      boolean stallFails,
      Optional<RpoBound> bound,
      HookPolicy hooks,
      boolean managed) {
    public Service {
      pools = ordered(pools);
    }

    /**
     * Whether a server of another site can be relied on to have what is confirmed here: of the only
     * one, or of that which MPP has acknowledge.
     */
    public boolean acknowledged() {
      return semiSync
          && !(pool.roles() instanceof RoleRule.Cluster)
          && (pools.size() == 2 || (pools.size() > 2 && rpoZero && managed));
    }

    /** Whether it has more than two servers, over all sites. */
    public boolean several() {
      int servers = 0;
      for (List<NodeAddress> site : pools.values()) {
        servers += site.size();
      }
      return servers > 2;
    }

    /** What stays as it is while the process runs. */
    private List<Object> frame() {
      return List.of(name, pool.name(), pool.roles().getClass(), pools.keySet(), semiSync, managed);
    }

    /** What is not set is as {@code mpp.yml} has it by default. */
    public static ServiceBuilder of(
        ServiceName name, PoolConfig pool, Map<SiteId, List<NodeAddress>> pools) {
      return new ServiceBuilder(name, pool, pools);
    }
  }

  /** Sets what is otherwise nothing. Not thread-safe. */
  public static final class Builder {
    private final SiteId self;
    private final String incarnation;
    private final LeaseTiming timing;
    private boolean witness;
    private String version = "";
    private String configHash = "";
    private Map<SiteId, Member> members = Map.of();
    private List<Service> services = List.of();
    private List<ServiceName> observed = List.of();
    private Optional<Twin> twin = Optional.empty();
    private Set<ServiceName> watched = Set.of();

    private Builder(SiteId self, String incarnation, LeaseTiming timing) {
      this.self = self;
      this.incarnation = incarnation;
      this.timing = timing;
    }

    public Builder witness(boolean is) {
      witness = is;
      return this;
    }

    public Builder version(String text) {
      version = text;
      return this;
    }

    public Builder configHash(String hash) {
      configHash = hash;
      return this;
    }

    /** All of them, this site included. */
    public Builder members(Map<SiteId, Member> all) {
      members = all;
      return this;
    }

    public Builder services(List<Service> here) {
      services = here;
      return this;
    }

    public Builder observed(List<ServiceName> elsewhere) {
      observed = elsewhere;
      return this;
    }

    public Builder twin(Optional<Twin> other) {
      twin = other;
      return this;
    }

    public Builder watched(Set<ServiceName> only) {
      watched = only;
      return this;
    }

    public SiteSettings build() {
      return new SiteSettings(
          self,
          incarnation,
          witness,
          version,
          configHash,
          timing,
          members,
          services,
          observed,
          twin,
          watched);
    }
  }

  /**
   * Settings of a service, each with the default of {@code mpp.yml}; {@link SiteSettings.Service}
   * says what they mean. Not thread-safe.
   */
  public static final class ServiceBuilder {
    private final ServiceName name;
    private final PoolConfig pool;
    private final Map<SiteId, List<NodeAddress>> pools;
    private boolean rpoZero;
    private boolean semiSync;
    private Reach requireReach = Reach.GLOBAL;
    private boolean classicPolicy;
    private long lagLimit = 30;
    private long holdDown = 60_000_000_000L;
    private long pollInterval = 1_000_000_000L;
    private long retryInterval = 250_000_000L;
    private boolean siteFailback;
    private boolean stallFails;
    private Optional<RpoBound> bound = Optional.empty();
    private HookPolicy hooks = HookPolicy.NONE;
    private boolean managed;

    ServiceBuilder(ServiceName name, PoolConfig pool, Map<SiteId, List<NodeAddress>> pools) {
      this.name = name;
      this.pool = pool;
      this.pools = pools;
    }

    public ServiceBuilder rpoZero(boolean is) {
      rpoZero = is;
      return this;
    }

    public ServiceBuilder semiSync(boolean is) {
      semiSync = is;
      return this;
    }

    public ServiceBuilder requireReach(Reach least) {
      requireReach = least;
      return this;
    }

    public ServiceBuilder classicPolicy(boolean is) {
      classicPolicy = is;
      return this;
    }

    public ServiceBuilder lagLimit(long seconds) {
      lagLimit = seconds;
      return this;
    }

    public ServiceBuilder holdDown(long nanos) {
      holdDown = nanos;
      return this;
    }

    /**
     * @param interval of a healthy node, in nanoseconds
     * @param retry while a node has failed polls
     */
    public ServiceBuilder polls(long interval, long retry) {
      pollInterval = interval;
      retryInterval = retry;
      return this;
    }

    public ServiceBuilder siteFailback(boolean is) {
      siteFailback = is;
      return this;
    }

    public ServiceBuilder stallFails(boolean is) {
      stallFails = is;
      return this;
    }

    public ServiceBuilder bound(Optional<RpoBound> most) {
      bound = most;
      return this;
    }

    public ServiceBuilder hooks(HookPolicy policy) {
      hooks = policy;
      return this;
    }

    public ServiceBuilder managed(boolean is) {
      managed = is;
      return this;
    }

    public SiteSettings.Service build() {
      return new SiteSettings.Service(
          name,
          rpoZero,
          semiSync,
          pool,
          pools,
          requireReach,
          classicPolicy,
          lagLimit,
          holdDown,
          pollInterval,
          retryInterval,
          siteFailback,
          stallFails,
          bound,
          hooks,
          managed);
    }
  }
}
