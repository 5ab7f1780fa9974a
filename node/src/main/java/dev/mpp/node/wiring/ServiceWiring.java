package dev.mpp.node.wiring;

import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.explain.FailoverPlan;
import dev.mpp.core.lease.LeaseTiming;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.core.pool.PoolState;
import dev.mpp.node.config.LeaseConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.MySqlConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.NodeLoop;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.account.Encryption;
import dev.mpp.node.mysql.account.KnownServersFile;
import dev.mpp.node.mysql.account.ReplicationAccount;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.store.NodeRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** From the configuration and the store to what the controller takes. Pure. */
public final class ServiceWiring {
  private ServiceWiring() {}

  /**
   * @param observe nothing is changed on servers before their sites agree to manage them, whatever
   *     the configuration says
   */
  public static SiteSettings settings(
      MppConfig config, String incarnation, String version, boolean observe) {
    List<SiteSettings.Service> services = new ArrayList<>();
    List<ServiceName> observed = new ArrayList<>();
    for (ServiceConfig s : config.services()) {
      s.at(config.site())
          .ifPresentOrElse(
              here -> services.add(service(s, here.pool())), () -> observed.add(s.name()));
    }
    return new SiteSettings(
        config.site(),
        incarnation,
        config.self().witness(),
        version,
        config.configHash(),
        timing(config),
        members(config),
        services,
        observed,
        config
            .twin()
            .map(
                other ->
                    new SiteSettings.Twin(
                        config.instance().orElseThrow(), other.name(), config.votes())),
        config.services().stream()
            .filter(s -> observe || s.observe())
            .map(ServiceConfig::name)
            .collect(Collectors.toSet()));
  }

  /** MPP's own account on the servers of a service. */
  public static Credentials manager(MySqlConfig mysql) {
    return new Credentials(mysql.user(), new KeptPassword(mysql.password()), encryption(mysql));
  }

  /** With which a server logs in at the one it follows. */
  public static ReplicationAccount replication(MySqlConfig.Replication r) {
    return new ReplicationAccount(
        new Credentials(r.user(), new KeptPassword(r.password())), r.tls());
  }

  /** Of every session on those servers, an administrator's too. */
  static Encryption encryption(MySqlConfig mysql) {
    return new Encryption(
        ServerOptions.Tls.valueOf(mysql.tls().name()),
        mysql.serverKey().map(MySqlConfig.KeyFile::path),
        mysql.insecureServerKey(),
        mysql.authority().map(MySqlConfig.KeyFile::path),
        new KnownServersFile(mysql.knownServers().path()));
  }

  static LeaseTiming timing(MppConfig config) {
    LeaseConfig l = config.lease();
    LeaseConfig.DeadMan d = config.deadMan();
    return new LeaseTiming(
        l.duration().toNanos(),
        l.renew().toNanos(),
        l.fenceBudget().toNanos(),
        l.drift(),
        l.stagger().toNanos(),
        d.timeout().plus(d.period()).plus(d.killBudget()).toNanos());
  }

  private static Map<SiteId, SiteSettings.Member> members(MppConfig config) {
    Map<SiteId, SiteSettings.Member> members = new LinkedHashMap<>();
    config
        .sites()
        .forEach(s -> members.put(s.id(), new SiteSettings.Member(s.witness(), s.priority())));
    return members;
  }

  /** What decides a failover of the service between the sites. */
  public static FailoverPlan.Setting failover(MppConfig config, ServiceName name) {
    ServiceConfig service = config.service(name).orElseThrow();
    return new FailoverPlan.Setting(
        name,
        members(config),
        service.siteIds(),
        service.rpo() == ServiceConfig.Rpo.ZERO,
        timing(config),
        config.election().max().toNanos(),
        config.dns().stream().mapToLong(d -> d.ttl().toNanos()).findFirst(),
        service.bound(),
        config.mode() == MppConfig.Mode.PAIR
            ? config.sites().stream()
                .mapToLong(s -> PairWiring.timing(config, s.id()).takeover())
                .max()
            : OptionalLong.empty());
  }

  private static SiteSettings.Service service(ServiceConfig s, PoolConfig pool) {
    Map<SiteId, List<NodeAddress>> pools = new LinkedHashMap<>();
    for (ServiceConfig.ServiceSite site : s.sites()) {
      pools.put(site.site(), site.servers());
    }
    return SiteSettings.Service.of(
        s.name(),
        pool,
        pools,
        draft -> {
          draft.rpoZero = s.rpo() == ServiceConfig.Rpo.ZERO;
          draft.semiSync = s.semiSync();
          draft.requireReach = s.requireReach();
          draft.classicPolicy = s.checkpointPolicy() == ServiceConfig.CheckpointPolicy.CLASSIC;
          draft.lagLimit = s.lagLimit().toSeconds();
          draft.holdDown = s.holdDown().toNanos();
          draft.siteFailback = s.siteFailback() == ServiceConfig.SiteFailback.AUTO;
          draft.stallFails = s.heartbeat().onStall() == ServiceConfig.OnStall.FAIL;
          draft.bound = s.bound();
          draft.hooks = s.fence().policy();
          draft.managed = s.replication().isPresent();
          draft.pollInterval = s.poll().interval().toNanos();
          draft.retryInterval = s.poll().retryInterval().toNanos();
        });
  }

  /** The pool states of before the restart, as far as the configured nodes are the same. */
  public static Map<ServiceName, PoolState> restored(
      List<SiteSettings.Service> services, List<NodeRecord> records) {
    Map<ServiceName, PoolState> pools = new HashMap<>();
    for (SiteSettings.Service s : services) {
      PoolState fresh = PoolState.initial(s.pool());
      List<PoolState.Node> nodes =
          fresh.nodes().stream().map(n -> restored(n, s.name(), records)).toList();
      pools.put(s.name(), PoolState.restarted(s.pool(), nodes));
    }
    return pools;
  }

  /** The node as it was kept; as it is given when it was not. */
  public static PoolState.Node restored(
      PoolState.Node fresh, ServiceName service, List<NodeRecord> records) {
    for (NodeRecord r : records) {
      if (r.service().equals(service) && r.address().equals(fresh.address())) {
        return PoolState.Node.at(
            r.address(), fresh.type(), r.req(), r.status(), r.floor(), r.state(), r.message());
      }
    }
    return fresh;
  }

  private static NodeSnapshot.SiteAddress address(ServiceConfig.ServiceSite p) {
    List<NodeAddress> pool = p.servers();
    return p.byServer()
        ? NodeSnapshot.SiteAddress.ofServers(p.site(), pool)
        : new NodeSnapshot.SiteAddress(p.site(), p.addresses(), pool);
  }

  public static List<NodeLoop.ServiceAddresses> addresses(MppConfig config) {
    return config.services().stream()
        .map(
            s ->
                new NodeLoop.ServiceAddresses(
                    s.name(), s.sites().stream().map(ServiceWiring::address).toList()))
        .toList();
  }
}
