package dev.mpp.node.wiring;

import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.ready.ServerTraits;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.http.Samples;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.snapshot.NodeSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** What the servers of every site are like, as this process heard last. Thread-safe. */
public final class TraitsBoard implements Standby.Known {
  private record Server(SiteId site, ServiceName service, NodeAddress address) {}

  private final RunningNode node;

  /** Servers that it does not have are gone. */
  private volatile MppConfig known;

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
  private void followConfiguration() {
    MppConfig now = node.config();
    if (known != now) {
      known = now;
      all.keySet().removeIf(server -> !isConfigured(server));
    }
  }

  /** Another number whenever something changed. */
  int news() {
    return news.get();
  }

  public void measure(NodeSnapshot shown, Samples to) {
    String help =
        "What servers of the site have otherwise than the ACTIVE one (mpp ready); absent while one was not compared";
    for (ServiceConfig service : node.config().services()) {
      List<Standby> all = shown.standbys(service.name(), node.nanos(), this);
      for (SiteId site : service.siteIds()) {
        List<Standby> there = all.stream().filter(s -> s.site().equals(site)).toList();
        if (there.stream().allMatch(Standby::compared)) {
          Samples of = to.and("service", service.name().name()).and("site", site.name());
          of.gauge("mpp_standby_differences", help, there.stream().mapToLong(Standby::count).sum());
        }
      }
    }
  }

  @Override
  public Optional<ServerTraits> of(SiteId site, ServiceName service, NodeAddress server) {
    return Optional.ofNullable(all.get(new Server(site, service, server)));
  }
}
