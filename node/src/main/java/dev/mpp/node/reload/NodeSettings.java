package dev.mpp.node.reload;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.node.config.ConfigKeys;
import dev.mpp.node.config.FenceConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.dns.DnsTables;
import dev.mpp.node.loop.NodeLoop;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.peers.ExchangeConfig;
import dev.mpp.node.store.Retention;
import dev.mpp.node.wiring.ServiceWiring;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a node goes by at one moment: the configuration, and what is made of it for those who ask
 * often.
 *
 * @param hash {@link MppConfig#configHash}
 * @param servers of every service, at all sites
 * @param addresses of every service, as DNS answers
 * @param zone empty where this process answers no DNS
 * @param shared what other sites are told of it
 */
public record NodeSettings(
    MppConfig config,
    String hash,
    Map<ServiceName, ServiceConfig> services,
    Map<ServiceName, Set<NodeAddress>> servers,
    List<NodeLoop.ServiceAddresses> addresses,
    Optional<DnsTables> zone,
    ExchangeConfig.Configuration shared) {

  /** Made when another site asks first: of thousands of services it takes a moment. */
  private static final class Keys implements Supplier<Map<String, String>> {
    private final MppConfig config;
    private volatile @Nullable Map<String, String> made;

    Keys(MppConfig config) {
      this.config = config;
    }

    @Override
    public Map<String, String> get() {
      Map<String, String> keys = made;
      if (keys == null) {
        keys = ConfigKeys.shared(config);
        made = keys;
      }
      return keys;
    }
  }

  static NodeSettings of(MppConfig config, Optional<DnsTables> zone) {
    String hash = config.configHash();
    return new NodeSettings(
        config,
        hash,
        config.services().stream()
            .collect(Collectors.toUnmodifiableMap(ServiceConfig::name, Function.identity())),
        config.services().stream()
            .collect(
                Collectors.toUnmodifiableMap(ServiceConfig::name, s -> Set.copyOf(s.servers()))),
        ServiceWiring.addresses(config),
        zone,
        new ExchangeConfig.Configuration(hash, new Keys(config)));
  }

  /** Every server of the service; none once the configuration lacks it. */
  public Set<NodeAddress> serversOf(ServiceName name) {
    return servers.getOrDefault(name, Set.of());
  }

  /** As it is configured now; as given where it is not, or not yet. */
  private ServiceConfig now(ServiceConfig service) {
    return services.getOrDefault(service.name(), service);
  }

  /** How a server of another site is asked. */
  public ServerOptions.Pace pace(ServiceConfig service) {
    return new ServerOptions.Pace(now(service).poll().timeout(), Duration.ZERO);
  }

  /** How a server of this site is asked. */
  public ServerOptions.Pace ownPace(ServiceConfig service) {
    ServiceConfig s = now(service);
    return new ServerOptions.Pace(s.poll().timeout(), s.heartbeat().interval());
  }

  /** The operator's commands that fence a server of the service. */
  public List<FenceConfig.Hook> hooks(ServiceName name) {
    ServiceConfig service = services.get(name);
    return service == null ? List.of() : service.fence().hooks();
  }

  /** How much of the journal is kept. */
  public Retention retention() {
    return new Retention(config.journal().keep(), config.journal().size());
  }
}
