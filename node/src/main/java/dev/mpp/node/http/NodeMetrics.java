package dev.mpp.node.http;

import dev.mpp.core.model.NodeOverride;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.NodeView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.State;
import dev.mpp.core.model.Status;
import dev.mpp.node.snapshot.NodeSnapshot;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The snapshot as Prometheus text. Everything is read at the scrape; nothing is counted here.
 * Handed to the HTTP edge as a bean; without it the edge has no {@code /metrics}.
 */
public final class NodeMetrics implements AutoCloseable {
  /** A value that is not known: there is no such sample then. */
  private static final double ABSENT = Double.NaN;

  private static final String LEVELS = "0 OK, 1 OK_INFO, 2 OK_WARN, 3 OK_CRITICAL, 4 FAIL";

  /** The gauges of one name, and what the scrape that is under way has found of them. */
  private record Family(MultiGauge meter, List<MultiGauge.Row<?>> rows) {}

  private record CounterKey(String name, Tags labels) {}

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final Supplier<NodeSnapshot> snapshot;
  private final LongSupplier nanos;
  private final List<CounterSource> sources;

  /** How many texts were begun. */
  private final AtomicLong begun = new AtomicLong();

  // Guarded by this.
  private final Map<String, Family> gauges = new HashMap<>();
  private final Map<CounterKey, AtomicLong> counters = new HashMap<>();
  private String newest = "";

  /**
   * @param nanos the monotonic clock of the snapshots
   * @param sources counters of other parts
   */
  public NodeMetrics(
      Supplier<NodeSnapshot> snapshot, LongSupplier nanos, List<CounterSource> sources) {
    this.snapshot = snapshot;
    this.nanos = nanos;
    this.sources = List.copyOf(sources);
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
  }

  /** For meters that other parts keep themselves. */
  public PrometheusMeterRegistry registry() {
    return registry;
  }

  /**
   * The present values in Prometheus' text format. Many who ask at once share one text, which was
   * begun after each of them had asked.
   */
  public String scrape() {
    long asked = begun.get();
    synchronized (this) {
      if (begun.get() == asked || newest.isEmpty()) {
        begun.incrementAndGet();
        newest = read();
      }
      return newest;
    }
  }

  private String read() {
    NodeSnapshot s = snapshot.get();
    long now = nanos.getAsLong();
    gauges.values().forEach(family -> family.rows().clear());
    Labels none = new Labels(Tags.empty());
    process(none, s, now);
    s.services().forEach(v -> service(none.and("service", v.name().name()), v, s, now));
    s.peers().forEach(p -> peer(none.and("peer", p.site().name()), p, s, now));
    s.local().pools().forEach(p -> pool(none.and("service", p.service().name()), p));
    gauges.values().forEach(family -> family.meter().register(family.rows(), true));
    for (CounterSource source : sources) {
      for (var count : source.counts().entrySet()) {
        var tags = count.getKey().entrySet().stream().map(e -> Tag.of(e.getKey(), e.getValue()));
        new Labels(Tags.of(tags.toList())).counter(source.name(), source.help(), count.getValue());
      }
    }
    return registry.scrape();
  }

  private static void process(Labels of, NodeSnapshot s, long now) {
    SiteView own = s.local();
    of.and("site", own.site().name())
        .and("version", own.version())
        .and("config", own.configHash())
        .and("witness", Boolean.toString(own.witness()))
        .gauge("mpp.info", "Always 1; who this is", 1);
    of.flag("mpp.insecure", "1 when sites and operators are not authenticated", s.insecure());
    of.gauge(
        "mpp.loop.age.seconds",
        "Age of the snapshot; more than the lease means a stuck loop",
        age(s.takenAt(), now));
    of.gauge(
        "mpp.ledger.age.seconds",
        "How far the ledger replica may be behind; absent before the first command",
        age(s.ledgerFreshAt(), now));
    var ledger = s.ledger();
    of.gauge("mpp.ledger.term", "Term of the replication", ledger.term());
    of.gauge(
        "mpp.ledger.applied.index",
        "Index of the last applied ledger entry",
        ledger.appliedIndex());
    if (!ledger.leader().isEmpty()) {
      of.and("site", ledger.leader())
          .gauge(
              "mpp.ledger.leader", "1 for the member that leads the replication, as seen here", 1);
    }
    for (Reach reach : Reach.values()) {
      of.and("reach", reach.name())
          .flag("mpp.reach", "1 for how far this site can see", own.reach() == reach);
    }
    for (SiteView.CheckpointView c : own.checkpoints()) {
      Labels checkpoint = of.and("checkpoint", c.spec()).and("class", c.kind().name());
      checkpoint.gauge("mpp.checkpoint.status", LEVELS, level(c.status()));
    }
  }

  private static void service(Labels of, NodeSnapshot.Service v, NodeSnapshot s, long now) {
    of.gauge("mpp.service.epoch", "Epoch of the agreed role", v.entry().epoch());
    for (SiteId site : s.sites()) {
      Labels at = of.and("site", site.name());
      at.flag(
          "mpp.service.active",
          "1 for the site that is ACTIVE by this site's evidence, 0 for the others; all 0 when"
              + " the lease has lapsed",
          v.active(now).equals(Optional.of(site)));
    }
    of.flag(
        "mpp.service.serving",
        "1 when the holder confirmed a writable server in this epoch",
        v.entry().serving());
    of.flag("mpp.service.holding", "1 when this process holds the lease", v.holding());
    long end = v.holding() ? v.validUntil() : v.leaseEnd();
    of.gauge(
        "mpp.service.lease.left.seconds",
        "What is left of the lease by this site's evidence; absent when the role is vacant",
        end == Long.MIN_VALUE ? ABSENT : (end - now) / 1e9);
    of.flag(
        "mpp.service.without.standby",
        "1 while nobody could take over from the ACTIVE site; of a single site, from its server",
        s.nobodyElse(v, now).isPresent());
    of.flag(
        "mpp.service.paused",
        "1 while an operator keeps the roles where they are",
        v.entry().paused().isPresent());
    of.flag(
        "mpp.service.observed",
        "1 while MPP only watches the service and changes nothing on its servers",
        s.observes(v));
  }

  private static void peer(Labels of, NodeSnapshot.Peer p, NodeSnapshot s, long now) {
    of.flag("mpp.peer.up", "1 when a stream to or from the peer is alive", p.connected());
    if (p.view().isPresent()) {
      of.flag(
          "mpp.peer.configuration.differs",
          "1 when the peer runs another configuration of the deployment; absent when never heard",
          !p.view().get().configHash().equals(s.local().configHash()));
    }
    of.gauge(
        "mpp.peer.rtt.seconds",
        "Round trip of the last heartbeat; absent when unknown",
        p.rttMicros() < 0 ? ABSENT : p.rttMicros() / 1e6);
    of.gauge(
        "mpp.peer.heard.age.seconds",
        "Since the peer was last heard; absent when never",
        age(p.heardAt(), now));
  }

  private static void pool(Labels service, PoolView pool) {
    Labels of = service.and("pool", pool.name());
    of.flag("mpp.pool.ok", "0 when the pool is FAIL", pool.status() == Status.OK);
    of.flag(
        "mpp.pool.eligible",
        "1 when this site could take the ACTIVE role now; may be 0 at the site that holds it",
        pool.eligible());
    for (NodeView n : pool.nodes()) {
      String address = n.address().toString();
      server(of.and("node", address), n);
      n.facts().ifPresent(f -> facts(of.and("node", address), f));
      String help = "Poll cycles skipped because the poll before outlasted them";
      service.and("node", address).counter("mpp.node.polls.skipped", help, n.skipped());
    }
  }

  private static void server(Labels of, NodeView n) {
    for (State state : State.values()) {
      of.and("state", state.name())
          .flag("mpp.node.state", "1 for the state the server is in", n.state() == state);
    }
    of.gauge("mpp.node.status", LEVELS, level(n.status()));
    of.gauge("mpp.node.req", "Consecutive errored requests; -1 before the first poll", n.req());
    NodeOverride set = n.override().map(SiteView.OverrideView::what).orElse(NodeOverride.NONE);
    String help = "1 for each part that an operator overrides";
    of.and("part", "state").flag("mpp.node.override", help, set.state().isPresent());
    of.and("part", "status").flag("mpp.node.override", help, set.status().isPresent());
    of.and("part", "type").flag("mpp.node.override", help, set.type().isPresent());
    of.and("part", "weight").flag("mpp.node.override", help, set.weight().isPresent());
  }

  /** Of the last poll that was answered. */
  private static void facts(Labels of, ServerFacts f) {
    of.flag(
        "mpp.node.read.only",
        "1 when the last answered poll found the server read-only",
        f.readOnly());
    of.flag("mpp.node.dead.man", "1 when the dead-man is armed in the server", f.deadMan());
    of.flag(
        "mpp.node.login",
        "1 when MPP could log in to the server anew with the password of its configuration; 0"
            + " warns before the open sessions are lost",
        f.vitals().login().problem().isEmpty());
    of.flag(
        "mpp.node.able",
        "0 when a standby could not take writes, as tried once a minute: its disk, its locks",
        f.vitals().unable().isEmpty());
    String help = "Replication lag; absent when the server cannot say";
    f.replication()
        .ifPresent(
            r -> r.lagSeconds().ifPresent(lag -> of.gauge("mpp.node.lag.seconds", help, lag)));
  }

  private static double age(long instant, long now) {
    return instant == Long.MIN_VALUE ? ABSENT : (now - instant) / 1e9;
  }

  /** The published numbers do not change when a level is added to the enum. */
  private static double level(Status status) {
    return switch (status) {
      case OK -> 0;
      case OK_INFO -> 1;
      case OK_WARN -> 2;
      case OK_CRITICAL -> 3;
      case FAIL -> 4;
    };
  }

  @Override
  public void close() {
    registry.close();
  }

  /** Takes the samples that have these labels. */
  private final class Labels {
    private final Tags tags;

    Labels(Tags tags) {
      this.tags = tags;
    }

    Labels and(String label, String value) {
      return new Labels(tags.and(label, value));
    }

    void flag(String name, String help, boolean value) {
      gauge(name, help, value ? 1 : 0);
    }

    void gauge(String name, String help, Number value) {
      Family family = gauges.get(name);
      if (family == null) {
        var meter = MultiGauge.builder(name).description(help).register(registry);
        family = new Family(meter, new ArrayList<>());
        gauges.put(name, family);
      }
      if (!Double.isNaN(value.doubleValue())) {
        family.rows().add(MultiGauge.Row.of(tags, value));
      }
    }

    void counter(String name, String help, long count) {
      AtomicLong value = new AtomicLong(count);
      AtomicLong known = counters.putIfAbsent(new CounterKey(name, tags), value);
      if (known == null) {
        FunctionCounter.builder(name, value, AtomicLong::get)
            .description(help)
            .tags(tags)
            .register(registry);
      } else {
        known.set(count);
      }
    }
  }
}
