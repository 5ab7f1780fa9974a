package dev.mpp.node.wiring;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.ready.ServerTraits;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.snapshot.NodeSnapshot;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

/** What the servers of every site are like, as this process heard last. Thread-safe. */
public final class TraitsBoard implements Standby.Known {
  private record Server(SiteId site, ServiceName service, NodeAddress address) {}

  private static final NodeAddress ANY = new NodeAddress("any", NodeAddress.DEFAULT_PORT);

  private record Configured(MppConfig by, Set<Server> servers) {}

  private final Supplier<MppConfig> config;
  private volatile Configured configured;
  private volatile Runnable gauges = () -> {};
  private final Map<Server, ServerTraits> all = new ConcurrentHashMap<>();
  private final AtomicInteger news = new AtomicInteger();

  /**
   * @param config asked each time
   */
  public TraitsBoard(Supplier<MppConfig> config) {
    this.config = config;
    this.configured = new Configured(config.get(), servers(config.get()));
  }

  private static Set<Server> servers(MppConfig config) {
    Set<Server> configured = new HashSet<>();
    for (ServiceConfig service : config.services()) {
      for (ServiceConfig.ServiceSite site : service.sites()) {
        site.servers().forEach(a -> configured.add(new Server(site.site(), service.name(), a)));
      }
    }
    return configured;
  }

  private Set<Server> configured() {
    MppConfig now = config.get();
    Configured last = configured;
    if (last.by() != now) {
      last = new Configured(now, servers(now));
      configured = last;
      all.keySet().retainAll(last.servers());
      gauges.run();
    }
    return last.servers();
  }

  /** Takes what is told of a server; one that is not configured here is ignored. */
  public void put(SiteId site, ServerTraits traits) {
    Server server = new Server(site, traits.service(), traits.address());
    if (configured().contains(server) && !traits.equals(all.put(server, traits))) {
      news.incrementAndGet();
    }
  }

  /** Another number whenever something changed. */
  int news() {
    return news.get();
  }

  /** How many things each site's servers have otherwise than the ACTIVE one. */
  public void gauge(MeterRegistry registry, Supplier<NodeSnapshot> snapshot, LongSupplier nanos) {
    Map<Server, Gauge> shown = new HashMap<>();
    gauges = () -> gauge(shown, registry, s -> count(s, snapshot.get(), nanos));
    gauges.run();
  }

  /** Services come and go with the configuration. */
  private synchronized void gauge(
      Map<Server, Gauge> shown, MeterRegistry registry, ToDoubleFunction<Server> count) {
    Set<Server> sites = new HashSet<>();
    configured.servers().forEach(s -> sites.add(new Server(s.site(), s.service(), ANY)));
    shown.entrySet().stream()
        .filter(e -> !sites.contains(e.getKey()))
        .forEach(e -> registry.remove(e.getValue()));
    shown.keySet().retainAll(sites);
    for (Server site : sites) {
      shown.computeIfAbsent(
          site,
          s ->
              Gauge.builder("mpp.standby.differences", () -> count.applyAsDouble(s))
                  .description(
                      "What servers of the site have otherwise than the ACTIVE one (mpp ready);"
                          + " NaN while one was not compared")
                  .tags("service", s.service().name(), "site", s.site().name())
                  .register(registry));
    }
  }

  private double count(Server of, NodeSnapshot snapshot, LongSupplier nanos) {
    List<Standby> there =
        snapshot.standbys(of.service(), nanos.getAsLong(), this).stream()
            .filter(s -> s.site().equals(of.site()))
            .toList();
    return there.stream().allMatch(Standby::compared)
        ? there.stream().mapToLong(Standby::count).sum()
        : Double.NaN;
  }

  @Override
  public Optional<ServerTraits> of(SiteId site, ServiceName service, NodeAddress server) {
    return Optional.ofNullable(all.get(new Server(site, service, server)));
  }
}
