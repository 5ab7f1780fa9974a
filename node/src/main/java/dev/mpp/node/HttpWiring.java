package dev.mpp.node;

import dev.mpp.access.Role;
import dev.mpp.access.TokenFile;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.node.api.OperatorService;
import dev.mpp.node.config.HttpsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.OpenIdConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.http.Admission;
import dev.mpp.node.http.CheckAnswers;
import dev.mpp.node.http.CounterSource;
import dev.mpp.node.http.HealthSource;
import dev.mpp.node.http.HttpEdge;
import dev.mpp.node.http.LoadBalancerCheck;
import dev.mpp.node.http.NodeMetrics;
import dev.mpp.node.http.Operators;
import dev.mpp.node.http.Surroundings;
import dev.mpp.node.http.connection.TlsListener;
import dev.mpp.node.http.login.Logins;
import dev.mpp.node.http.login.OpenIdClient;
import dev.mpp.node.http.login.OpenIdProvider;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.reload.LiveSettings;
import dev.mpp.node.resolve.ServiceAnswers;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.ServerHistory;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * All that is asked by HTTP: checks of load balancers, health, metrics, and the API with the
 * dashboard where they are on.
 *
 * @param snapshots has one from the beginning
 * @param questions null until operators are answered
 */
record HttpWiring(
    MppConfig config,
    LiveSettings live,
    SystemTime time,
    Supplier<NodeSnapshot> snapshots,
    ServerHistory history,
    Supplier<@Nullable OperatorService> questions) {
  /**
   * Begins to listen. Costs most of a second, and waits for nothing else.
   *
   * @param gauges adds what others measure
   */
  AutoCloseable start(
      Optional<TlsListener> https, List<CounterSource> counters, Consumer<MeterRegistry> gauges) {
    Duration lease = config.lease().duration();
    NodeMetrics metrics = new NodeMetrics(snapshots, time::nanos, counters);
    gauges.accept(metrics.registry());

    List<Object> sources =
        new ArrayList<>(
            List.of(
                new CheckAnswers(new LoadBalancerCheck(true, lease), snapshots, time::nanos),
                new HealthSource(snapshots, time::nanos, lease),
                metrics));
    if (config.dashboard() || config.https().isPresent()) {
      sources.add(new Operators(questions::get));
      Optional<OpenIdProvider> provider =
          config
              .https()
              .flatMap(HttpsConfig::openid)
              .map(c -> new OpenIdProvider(client(c), time::nanos));
      provider.ifPresent(sources::add);
      Logins logins = new Logins(new TokenFile(config.tokens()), provider, time::nanos, time);
      sources.add(new Admission(config.dashboard(), logins));
      sources.add(
          new Surroundings(
              () -> history.read(time.nanos(), time.wallMillis()),
              new ServiceAnswers(live::config),
              dashboards("http", s -> s.ports().http()),
              config.https().map(own -> dashboards("https", s -> own.port())).orElseGet(Map::of)));
    }
    return HttpEdge.start(
        config.self().socket(config.self().ports().http()), https, sources.toArray());
  }

  private static OpenIdClient client(OpenIdConfig c) {
    return new OpenIdClient(
        c.issuer(),
        c.clientId(),
        c.clientSecret().map(secret -> secret::reveal),
        c.authority(),
        c.nameClaim(),
        c.roleClaim(),
        Map.of(Role.ADMIN, c.admin(), Role.OPERATOR, c.operator(), Role.VIEWER, c.viewer()));
  }

  /** Where the page goes on when this node is gone. */
  private Map<String, String> dashboards(String scheme, ToIntFunction<SiteConfig> port) {
    Map<String, String> all = new LinkedHashMap<>();
    for (SiteConfig s : config.peers()) {
      all.put(s.id().name(), scheme + "://" + new NodeAddress(s.address(), port.applyAsInt(s)));
    }
    return all;
  }
}
