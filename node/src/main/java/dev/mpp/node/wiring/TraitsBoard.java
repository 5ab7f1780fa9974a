package dev.mpp.node.wiring;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.ready.ServerTraits;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** What the servers of every site are like, as this process heard last. Thread-safe. */
public final class TraitsBoard implements Standby.Known {
  private record Server(SiteId site, ServiceName service, NodeAddress address) {}

  private final RunningNode node;

  /** Servers and gauges that it does not have are gone. */
  private volatile MppConfig known;

  private @Nullable MultiGauge gauges;
  private final Map<Server, ServerTraits> all = new ConcurrentHashMap<>();
  private final AtomicInteger news = new AtomicInteger();

  public TraitsBoard(RunningNode node) {
    this.node = node;
    this.known = node.config();
  }

  private boolean isConfigured(Server server) {
    ServiceConfig service = node.settings().services().get(server.service());
    return service != null && service.serversAt(server.site()).contains(server.address());
  }

  /** Takes what is told of a server; one that is not configured here is ignored. */
  public void put(SiteId site, ServerTraits traits) {
    followConfiguration();
    Server server = new Server(site, traits.service(), traits.address());
    if (isConfigured(server) && !traits.equals(all.put(server, traits))) {
      news.incrementAndGet();
    }
  }

  /** Forgets what a reload has taken out. */
  void followConfiguration() {
    MppConfig now = node.config();
    if (known != now) {
      known = now;
      all.keySet().removeIf(server -> !isConfigured(server));
      show();
    }
  }

  /** Another number whenever something changed. */
  int news() {
    return news.get();
  }

  /** How many things each site's servers have otherwise than the ACTIVE one. */
  public synchronized void gauge(MeterRegistry registry) {
    gauges =
        MultiGauge.builder("mpp.standby.differences")
            .description(
                "What servers of the site have otherwise than the ACTIVE one (mpp ready);"
                    + " NaN while one was not compared")
            .register(registry);
    show();
  }

  /** Services come and go with the configuration. */
  private synchronized void show() {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (ServiceConfig service : known.services()) {
      for (SiteId site : service.siteIds()) {
        Tags tags = Tags.of("service", service.name().name(), "site", site.name());
        rows.add(MultiGauge.Row.of(tags, () -> count(service.name(), site)));
      }
    }
    if (gauges != null) {
      gauges.register(rows);
    }
  }

  private double count(ServiceName service, SiteId site) {
    List<Standby> there =
        node.shown().standbys(service, node.nanos(), this).stream()
            .filter(s -> s.site().equals(site))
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
