package dev.mpp.node.http;

import static dev.mpp.node.metrics.MetricSamples.ABSENT;

import dev.mpp.core.model.ApplyBacklog;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NetworkAlert;
import dev.mpp.core.model.Reach;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.SiteView.PoolView;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.view.snapshot.FailsafeCondition;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.WriterEvidence;
import dev.mpp.view.status.failover.FailoverPrediction;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.ProcessMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Renders the snapshot as Prometheus metrics, reading all values at scrape time. {@code /metrics}
 * exists only if this bean is registered. Thread-safe.
 */
public final class NodeMetrics {
  private static final String HEALTH_LEVEL_HELP =
      "Health level: 0 OK, 1 OK_INFO, 2 OK_WARN, 3 OK_CRITICAL, 4 FAIL";

  private final PrometheusRegistry jvm = new PrometheusRegistry();
  private final Supplier<NodeSnapshot> snapshot;
  private final LongSupplier nanoClock;
  private final List<MetricSamples.Source> sources;

  private final AtomicLong scrapesStarted = new AtomicLong();

  // Guarded by this.
  private String lastScrape = "";

  /**
   * Creates the exporter.
   *
   * @param nanoClock the monotonic clock used by snapshots
   * @param sources metrics of other components
   */
  public NodeMetrics(
      Supplier<NodeSnapshot> snapshot, LongSupplier nanoClock, List<MetricSamples.Source> sources) {
    this.snapshot = snapshot;
    this.nanoClock = nanoClock;
    this.sources = List.copyOf(sources);
    JvmMemoryMetrics.builder().register(jvm);
    ProcessMetrics.builder().register(jvm);
  }

  /**
   * Returns the current metrics. Concurrent callers may share one result, whose collection started
   * after each of their calls.
   */
  public String scrape() {
    long startedBefore = scrapesStarted.get();
    synchronized (this) {
      if (scrapesStarted.get() == startedBefore || lastScrape.isEmpty()) {
        scrapesStarted.incrementAndGet();
        lastScrape =
            MetricSamples.render(
                this::collectMetrics, jvm.scrape().stream().toArray(MetricSnapshot[]::new));
      }
      return lastScrape;
    }
  }

  private void collectMetrics(MetricSamples unlabeled) {
    NodeSnapshot s = snapshot.get();
    long nowNanos = nanoClock.getAsLong();
    addProcessMetrics(unlabeled, s, nowNanos);
    s.services()
        .forEach(
            v ->
                addServiceMetrics(unlabeled.withLabel("service", v.name().name()), v, s, nowNanos));
    s.peers()
        .forEach(p -> addPeerMetrics(unlabeled.withLabel("peer", p.site().name()), p, s, nowNanos));
    s.localView()
        .pools()
        .forEach(p -> addPoolMetrics(unlabeled.withLabel("service", p.service().name()), p));
    sources.forEach(source -> source.collectMetrics(unlabeled));
  }

  private static void addProcessMetrics(MetricSamples samples, NodeSnapshot s, long nowNanos) {
    SiteView localView = s.localView();
    samples
        .withLabel("site", localView.site().name())
        .withLabel("version", localView.version())
        .withLabel("config", localView.configHash())
        .withLabel("witness", Boolean.toString(localView.witness()))
        .gauge("mpp_info", "Always 1; the labels identify this node", 1);
    samples.booleanGauge(
        "mpp_insecure", "1 when sites and operators are not authenticated", s.insecure());
    samples.gauge(
        "mpp_loop_age_seconds",
        "Time since the event loop last published its state; a value above the lease"
            + " duration means that the loop is stuck",
        ageSeconds(s.takenAtNanos(), nowNanos));
    samples.gauge(
        "mpp_lease_store_age_seconds",
        "Maximum staleness of the local lease state; absent until the first entry is applied",
        ageSeconds(s.leaseStoreFreshAtNanos(), nowNanos));
    // The library's thread collector would pause all threads to detect deadlocks.
    int threads = ManagementFactory.getThreadMXBean().getThreadCount();
    samples.gauge(
        "jvm_threads_current", "Number of platform threads, excluding virtual threads", threads);
    var leaseStore = s.leaseStoreHealth();
    samples.gauge("mpp_lease_store_term", "Current Raft term", leaseStore.term());
    samples.gauge(
        "mpp_lease_store_applied_index",
        "Index of the last applied lease store entry",
        leaseStore.appliedIndex());
    if (!leaseStore.leader().isEmpty()) {
      samples
          .withLabel("site", leaseStore.leader())
          .gauge("mpp_lease_store_leader", "1 for the Raft leader known to this node", 1);
    }
    for (Reach reach : Reach.values()) {
      samples
          .withLabel("level", reach.name())
          .booleanGauge(
              "mpp_reachability",
              "1 for this site's current reachability level",
              localView.reach() == reach);
    }
    for (SiteView.CheckpointView c : localView.checkpoints()) {
      MetricSamples checkpoint =
          samples.withLabel("checkpoint", c.spec()).withLabel("class", c.kind().name());
      checkpoint.gauge("mpp_checkpoint_status", HEALTH_LEVEL_HELP, levelValue(c.status()));
    }
  }

  private static void addServiceMetrics(
      MetricSamples samples, NodeSnapshot.Service v, NodeSnapshot s, long nowNanos) {
    samples.gauge("mpp_service_epoch", "Current lease epoch", v.entry().epoch());
    for (SiteId site : s.sites()) {
      MetricSamples siteSamples = samples.withLabel("site", site.name());
      siteSamples.booleanGauge(
          "mpp_service_active",
          "1 for the site that this node considers ACTIVE; 0 for all sites when the"
              + " lease has expired, except in failsafe mode",
          WriterEvidence.findWriterSite(s, v, nowNanos).equals(Optional.of(site)));
      s.freshPool(site, v.name(), nowNanos)
          .ifPresent(
              pool ->
                  siteSamples.booleanGauge(
                      "mpp_site_isolated",
                      "1 while the site's reachability is below require-reachability; absent while"
                          + " the site is unreachable",
                      pool.hasAlert(NetworkAlert.Kind.ISOLATED)));
      s.freshPool(site, v.name(), nowNanos)
          .filter(pool -> !pool.hasAlert(NetworkAlert.Kind.ADDRESS_NOT_CHECKED))
          .ifPresent(
              pool ->
                  siteSamples.booleanGauge(
                      "mpp_site_address_failing",
                      "1 while probes of the site's load balancer fail; absent while its address is"
                          + " not checked or the site is unreachable",
                      pool.hasAlert(NetworkAlert.Kind.ADDRESS_FAILING)
                          || pool.hasAlert(NetworkAlert.Kind.ADDRESS_PARTLY_FAILING)));
    }
    samples.booleanGauge(
        "mpp_service_split_brain",
        "1 from the detection of a split brain until the data is reconciled",
        s.sites().stream()
            .flatMap(site -> s.lastKnownPool(site, v.name()).stream())
            .anyMatch(pool -> pool.hasAlert(NetworkAlert.Kind.SPLIT_BRAIN)));
    samples.booleanGauge(
        "mpp_service_serving",
        "1 when the lease holder has confirmed a writable server in this epoch",
        v.entry().serving());
    samples.booleanGauge("mpp_service_holding", "1 when this node holds the lease", v.holdsLease());
    long leaseEndNanos = v.holdsLease() ? v.validUntilNanos() : v.leaseEndNanos();
    samples.gauge(
        "mpp_service_lease_left_seconds",
        "Remaining lease time as seen by this node; absent when no site holds the lease",
        leaseEndNanos == Long.MIN_VALUE ? ABSENT : (leaseEndNanos - nowNanos) / 1e9);
    FailoverPrediction.of(s, v, nowNanos).stream()
        .flatMapToLong(prediction -> prediction.millis().stream())
        .forEach(
            millis ->
                samples.gauge(
                    "mpp_service_predicted_failover_seconds",
                    "Predicted write outage if the ACTIVE server crashed now; absent when unknown",
                    millis / 1e3));
    samples.gauge(
        "mpp_service_commit_delay_seconds",
        "The delay that MPP adds to commits to stay within failover-budget",
        FailoverPrediction.findPacing(s, v, nowNanos).delayMicros() / 1e6);
    samples.gauge(
        "mpp_service_failsafe",
        "Failsafe mode: 0 off or not ready, 1 ready, 2 running, 3 unknown to this node",
        switch (FailsafeCondition.of(s, v, nowNanos)) {
          case NOT_READY -> 0;
          case READY -> 1;
          case RUNNING -> 2;
          case UNKNOWN -> 3;
        });
    samples.booleanGauge(
        "mpp_service_paused",
        "1 while an operator has paused automatic failover",
        v.entry().paused().isPresent());
    samples.booleanGauge(
        "mpp_service_observed", "1 while the service is in observe mode", s.isObserveOnly(v));
  }

  private static void addPeerMetrics(
      MetricSamples samples, NodeSnapshot.Peer p, NodeSnapshot s, long nowNanos) {
    samples.booleanGauge(
        "mpp_peer_up", "1 when the peer is connected in at least one direction", p.connected());
    if (p.view().isPresent()) {
      samples.booleanGauge(
          "mpp_peer_configuration_differs",
          "1 when the peer's configuration differs from this node's; absent before the"
              + " first contact",
          !p.view().get().configHash().equals(s.localView().configHash()));
    }
    samples.gauge(
        "mpp_peer_rtt_seconds",
        "Round-trip time of the last heartbeat; absent when unknown",
        p.rttMicros() < 0 ? ABSENT : p.rttMicros() / 1e6);
    samples.gauge(
        "mpp_peer_last_contact_age_seconds",
        "Time since the last message from the peer; absent before the first contact",
        ageSeconds(p.lastContactNanos(), nowNanos));
  }

  private static void addPoolMetrics(MetricSamples service, PoolView pool) {
    MetricSamples samples = service.withLabel("pool", pool.name());
    samples.booleanGauge("mpp_pool_ok", "0 when the pool is FAIL", pool.status() == HealthLevel.OK);
    samples.booleanGauge(
        "mpp_pool_eligible",
        "1 when this site is eligible to become ACTIVE; may be 0 at the ACTIVE site",
        pool.eligible());
    for (ServerView n : pool.servers()) {
      String address = n.address().toString();
      addServerMetrics(samples.withLabel("server", address), n);
      n.facts().ifPresent(f -> addPolledMetrics(samples.withLabel("server", address), f));
      String help = "Polls skipped because the previous poll was still running";
      service
          .withLabel("server", address)
          .counter("mpp_server_polls_skipped", help, n.skippedPolls());
    }
  }

  private static void addServerMetrics(MetricSamples samples, ServerView n) {
    for (ServerState state : ServerState.values()) {
      samples
          .withLabel("state", state.name())
          .booleanGauge("mpp_server_state", "1 for the server's current state", n.state() == state);
    }
    samples.booleanGauge(
        "mpp_server_seeding", "1 while the server is being added or reseeded", n.isSeeding());
    samples.gauge("mpp_server_status", HEALTH_LEVEL_HELP, levelValue(n.status()));
    samples.gauge(
        "mpp_server_consecutive_failures",
        "Consecutive failed polls; -1 before the first poll",
        n.consecutiveFailures());
    samples.gauge(
        "mpp_server_backlog_transactions",
        "Transactions that a standby has received but not applied; absent when unknown",
        n.backlog().state() == ApplyBacklog.State.UNREPORTED
            ? ABSENT
            : (double) n.backlog().transactions());
    samples.gauge(
        "mpp_server_catch_up_seconds",
        "Predicted time for a standby to apply its backlog; absent when unknown",
        n.backlog().isEstimated() ? n.backlog().catchUpMillis() / 1e3 : ABSENT);
    ServerOverride override =
        n.override().map(SiteView.OverrideView::settings).orElse(ServerOverride.NONE);
    String help = "1 for each server attribute that an operator has overridden";
    samples
        .withLabel("part", "state")
        .booleanGauge("mpp_server_override", help, override.state().isPresent());
    samples
        .withLabel("part", "status")
        .booleanGauge("mpp_server_override", help, override.status().isPresent());
    samples
        .withLabel("part", "type")
        .booleanGauge("mpp_server_override", help, override.type().isPresent());
    samples
        .withLabel("part", "weight")
        .booleanGauge("mpp_server_override", help, override.weight().isPresent());
  }

  /** Adds the values from the last successful poll. */
  private static void addPolledMetrics(MetricSamples samples, ServerFacts f) {
    samples.booleanGauge(
        "mpp_server_read_only",
        "1 when the last successful poll found the server read-only",
        f.isReadOnly());
    if (f.galera().isPresent()) {
      return; // A Galera member has no dead-man switch, probes or replication channel.
    }
    samples.booleanGauge(
        "mpp_server_dead_man", "1 when the server's dead-man switch is armed", f.deadManWorking());
    samples.booleanGauge(
        "mpp_server_login",
        "1 when a new login with the configured password succeeds; at 0, MPP cannot"
            + " replace its existing connections",
        f.vitals().login().problem().isEmpty());
    samples.booleanGauge(
        "mpp_server_write_probe_ok",
        "0 when a standby failed its write probe, which runs once a minute, for"
            + " example because of its disk or a lock",
        f.vitals().unwritableReason().isEmpty());
    String help = "Replication lag; absent when the server does not report it";
    f.replication()
        .ifPresent(
            r ->
                r.lagSeconds()
                    .ifPresent(lag -> samples.gauge("mpp_server_lag_seconds", help, lag)));
  }

  private static double ageSeconds(long timeNanos, long nowNanos) {
    return timeNanos == Long.MIN_VALUE ? ABSENT : (nowNanos - timeNanos) / 1e9;
  }

  /**
   * Maps levels explicitly so that adding an enum constant does not change the published numbers.
   */
  private static double levelValue(HealthLevel status) {
    return switch (status) {
      case OK -> 0;
      case OK_INFO -> 1;
      case OK_WARN -> 2;
      case OK_CRITICAL -> 3;
      case FAIL -> 4;
    };
  }
}
