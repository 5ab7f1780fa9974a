package dev.mpp.node;

import dev.mpp.checkpoints.CheckpointRunner;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.SiteSettings;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.site.CheckpointBoard;
import dev.mpp.core.site.SiteController;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.api.OperatorService;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.http.CounterSource;
import dev.mpp.node.http.FirstVisit;
import dev.mpp.node.http.connection.TlsListener;
import dev.mpp.node.ledger.Agreement;
import dev.mpp.node.loop.CommandExecutor;
import dev.mpp.node.loop.Effects;
import dev.mpp.node.loop.JournalKeeper;
import dev.mpp.node.loop.KeptOnDisk;
import dev.mpp.node.loop.NodeLoop;
import dev.mpp.node.loop.RoleTimes;
import dev.mpp.node.loop.StaleClients;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.operator.LeftRoles;
import dev.mpp.node.operator.OperatorDesk;
import dev.mpp.node.operator.Shutdown;
import dev.mpp.node.operator.SystemdNotice;
import dev.mpp.node.peers.PeerExchange;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.reload.ConfigReload;
import dev.mpp.node.reload.LiveSettings;
import dev.mpp.node.reload.LocalServers;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.snapshot.ServerHistory;
import dev.mpp.node.store.JournalEvent;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.store.StoreListener;
import dev.mpp.node.twin.TwinGroup;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.node.wiring.CertificateWatch;
import dev.mpp.node.wiring.CheckpointWiring;
import dev.mpp.node.wiring.FollowerWatch;
import dev.mpp.node.wiring.NotifyWiring;
import dev.mpp.node.wiring.PeerLook;
import dev.mpp.node.wiring.RejectedAttempts;
import dev.mpp.node.wiring.RunningCheckpoints;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.node.wiring.SiteCertificates;
import dev.mpp.node.wiring.TraitsBoard;
import dev.mpp.node.wiring.TraitsWatch;
import dev.mpp.tls.MutualTls;
import dev.mpp.tls.PeerRule;
import dev.mpp.tls.ServerCertificate;
import dev.mpp.tls.SiteTls;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One site's daemon, wired in one place: everything is made here, handed what it needs and closed
 * in reverse order. Adapters meet in the loop and in the snapshot, never each other.
 */
final class NodeProcess implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeProcess.class);
  private static final Duration STAND_DOWN = Duration.ofSeconds(4);

  /** With which it started: for what stays until a restart. {@link #live} has the rest. */
  private final MppConfig config;

  /** Whether every service is only observed until its sites agree to manage it. */
  private final boolean observe;

  private final SystemTime time = new SystemTime();

  private final SplittableRandom chance = new SplittableRandom(new SecureRandom().nextLong());

  /** What was opened, the newest first. Guarded by itself: the process may end while it starts. */
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();

  private final AtomicBoolean ended = new AtomicBoolean();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicReference<@Nullable NodeSnapshot> snapshot = new AtomicReference<>();
  private final Consumer<String> fatal;
  private final IntConsumer exit;
  private volatile @Nullable Shutdown ending;
  private final MySqlServers.Opener mysql;
  private final LiveSettings live;
  private final ConfigReload.Source source;
  private volatile @Nullable ConfigReload reload;
  private @Nullable NodeLoop loop;
  private @Nullable CommandExecutor actuator;
  private volatile @Nullable Effects journalled;

  /** What the port of {@code https} shows. */
  private volatile Optional<ServerCertificate> web = Optional.empty();

  /** What the HTTP API and the dashboard ask. */
  private volatile @Nullable OperatorService questions;

  /**
   * @param config what the source says now
   * @param source read again when an operator wants that
   * @param mysql {@code MySqlServers::open} wherever data is at stake; a benchmark of agreement has
   *     servers in memory
   * @param fatal told, on any thread, when the process must end at once
   * @param exit told, on a thread of its own, to end the process with a status, as an operator
   *     wants
   * @param observe every service is only observed until its sites agree to manage it
   */
  NodeProcess(
      MppConfig config,
      ConfigReload.Source source,
      MySqlServers.Opener mysql,
      Consumer<String> fatal,
      IntConsumer exit,
      boolean observe) {
    this.exit = exit;
    this.observe = observe;
    this.config = config;
    this.source = source;
    this.live = new LiveSettings(config);
    this.mysql = mysql;
    this.fatal = fatal;
  }

  /** What an empty data directory means. */
  enum Start {
    /** A lost disk: the start is refused. */
    KNOWN,
    /** A founder of a new deployment. */
    BOOTSTRAP,
    /** A member that the others will add. */
    JOIN
  }

  /**
   * Takes the duty to close a part.
   *
   * @throws IllegalStateException if the process is ending already; the part is closed then
   */
  private <T extends AutoCloseable> T open(T part) {
    synchronized (parts) {
      if (!ended.get()) {
        parts.push(part);
        return part;
      }
    }
    close(part);
    throw new IllegalStateException("it was ended before it had started");
  }

  /**
   * Starts everything, as one list: what is opened later needs what stands before it, and is closed
   * first. Nothing is writable before a fresh lease.
   *
   * @param how what an empty data directory means
   */
  void start(Start how) throws IOException, StoreException, DnsBindException {
    LOG.info("site {} of deployment {} is starting", config.site(), config.deployment());
    NodeStore store = open(NodeStore.open(config.dataDir(), new StoreAlarm()));
    store.tampering().ifPresent(what -> suspicious(store, what));
    String incarnation =
        store.increment("incarnation")
            + "-"
            + HexFormat.of().toHexDigits(new SecureRandom().nextInt());
    SiteSettings settings = settings(config, incarnation);

    boolean witness = config.self().witness();
    Consumer<SiteEvent> post = e -> loop().post(e);
    LocalServers servers =
        open(new LocalServers(live, mysql, observe, time::nanos, chance.split(), post));
    var unused = servers.open(config);

    CheckpointWiring probes = new CheckpointWiring(config);
    Shutdown end = ending(store); // before the controller takes what the last process left
    ending = end;
    SiteController controller = controller(store, settings, probes);

    RejectedAttempts rejected = new RejectedAttempts(this::journal, time::nanos);
    Optional<SiteTls> tls = SiteCertificates.of(config);
    web = SiteCertificates.web(config);
    Optional<TlsListener> https = SiteCertificates.https(config, web, tls);
    GrpcTransport transport =
        open(
            tls.map(site -> GrpcTransport.secured(site, rejected))
                .orElseGet(GrpcTransport::plaintext));
    PeerWiring peers =
        new PeerWiring(
            live,
            time,
            incarnation,
            tls.map(site -> new MutualTls(site, rejected)),
            post,
            this::journal);
    Agreement agreement =
        switch (config.mode()) {
          case QUORUM -> peers.quorum(how, fatal);
          case SOLO -> peers.pair(how, transport, List.of(), fence -> Map.of(), fatal);
          case PAIR -> {
            PeerLook look = open(new PeerLook(config, servers::looked));
            yield peers.pair(how, transport, look.targets(), look, fatal);
          }
        };
    TraitsBoard traits = new TraitsBoard(live::config);
    Notifier notifier =
        open(NotifyWiring.notifier(config, store, time, tls, snapshot::get, this::journal));
    PeerExchange exchange = peers.exchange(transport, agreement, traits, notifier);
    TraitsWatch watch =
        open(
            new TraitsWatch(
                live::config, snapshot::get, time::nanos, traits, exchange::publish, post));
    // A witness answers no DNS, and needs no keys.
    NodeDns dns =
        config.dns().isPresent() && !witness
            ? new NodeDns(config, live, time, snapshot::get, this::journal)
            : null;
    KeptOnDisk kept = new KeptOnDisk(store, time);
    CommandExecutor acting =
        open(
            new CommandExecutor(
                config.site(),
                agreement,
                servers.servers(),
                servers.pollers(),
                servers::remote,
                service -> live.now().hooks(service),
                kept,
                time::nanos,
                post));
    actuator = acting;
    RoleTimes times = new RoleTimes(time::wallMillis);
    ServerHistory history = new ServerHistory();
    TwinGroup twins = config.twin().map(peers::twins).orElse(null);
    Effects shell =
        new Effects(
            store,
            acting,
            servers.pollers().values(),
            agreement::health,
            time,
            exchange::publish,
            next -> {
              times.on(next);
              history.on(next);
              NodeSnapshot before = snapshot.getAndSet(next);
              if (dns != null) {
                dns.snapshot(before, next);
              }
            },
            state -> {
              if (twins != null) {
                twins.tell(state);
              }
            },
            end::told);
    shell.onEntry(notifier::journalled);
    RoleHooks hooks =
        open(new RoleHooks(config.site(), config.messages().hooks(), snapshot::get, this::journal));
    shell.onSwitchover(hooks::before);
    hooks.start();
    journalled = shell;
    open(new JournalKeeper(shell, store, () -> live.now().retention(), time)).start();
    NodeLoop running = open(loop(controller, shell));
    loop = running;
    running.start();
    kept.restore(config, post);
    servers.keep(config);
    shell.attach(running);
    tls.ifPresent(
        site -> open(new CertificateWatch(site, time, this::journal, rejected::tick)).start());
    List<CounterSource> counters = new ArrayList<>(List.of(rejected));
    if (dns != null) {
      counters.addAll(dns.counters());
    }
    HttpWiring asked =
        new HttpWiring(config, live, time, shell::snapshot, history, () -> questions);
    Consumer<MeterRegistry> gauges =
        registry -> {
          tls.ifPresent(site -> SiteCertificates.gauge(registry, site));
          if (dns != null) {
            dns.gauge(registry);
          }
          traits.gauge(registry, shell::snapshot, time::nanos);
        };
    StartedApart http =
        open(new StartedApart("http-start", () -> asked.start(https, counters, gauges)));
    open(agreement).start();
    open(exchange).start();
    if (twins != null) {
      open(twins).start();
    }
    RunningCheckpoints checkpoints =
        open(new RunningCheckpoints(probes, chance.split(), r -> post.accept(probed(r))));
    checkpoints.start();
    awaitSnapshot();
    if (!witness) {
      open(new StaleClients(
              live::config,
              snapshot::get,
              time::nanos,
              store,
              acting::anywhere,
              Thread::startVirtualThread))
          .start();
    }
    FollowerWatch followers =
        open(new FollowerWatch(live::config, snapshot::get, time::nanos, this::journal));
    followers.start();
    if (dns != null) {
      open(dns).start();
    }

    ConfigReload reloading =
        new ConfigReload(
            source,
            live,
            new LiveSettings.Parts(
                next -> settings(next, incarnation),
                running,
                servers,
                (next, added) -> kept.restore(next, added, post),
                checkpoints,
                Optional.ofNullable(dns).map(NodeDns::responder),
                notifier,
                hooks),
            this::journal,
            exchange::configurations);
    reload = reloading;
    OperatorDesk desk =
        new OperatorDesk(
            shell,
            store,
            live::config,
            checkpoints,
            times,
            () -> alarms(agreement, tls, dns, reloading, notifier, followers),
            () -> dns == null ? List.of() : dns.lines(),
            peers.membership(agreement, shell::snapshot),
            end,
            traits,
            () -> reloading,
            notifier,
            hooks);
    open(operators(desk, transport)).start();
    questions = new OperatorService(desk, time::nanos, time::wallMillis, Runnable::run);
    if (!witness) {
      watch.start();
    }
    notifier.start(exchange::publish);
    http.join("HTTP");
    open(http); // Closed first: load balancers are to notice before anything else ends.
    if (config.dashboard()) {
      open(new FirstVisit(config.self().socket(config.self().ports().http())));
    }
    if (witness) {
      open(new HeapTrim()).start();
    }
    open(SystemdNotice.of(System.getenv()).ready(snapshot::get, time::nanos));
    LOG.info(
        "site {} of deployment {} runs, incarnation {}, configuration {}",
        config.site(),
        config.deployment(),
        incarnation,
        config.configHash());
  }

  private Shutdown ending(NodeStore store) throws StoreException {
    // A site with two instances has somebody who goes on at once.
    Duration grace = config.twin().isPresent() ? Duration.ZERO : config.lease().restartGrace();
    return new Shutdown(
        grace,
        config.mode() == MppConfig.Mode.SOLO,
        store,
        LeftRoles.read(store),
        e -> loop().ask(e),
        this::active,
        exit);
  }

  private SiteController controller(NodeStore store, SiteSettings settings, CheckpointWiring probes)
      throws StoreException {
    return new SiteController(
        settings,
        new CheckpointBoard(probes.board(), config.mode() != MppConfig.Mode.PAIR),
        ServiceWiring.restored(settings.services(), store.nodes()),
        LeftRoles.take(store, settings.services()),
        time.nanos());
  }

  private NodeLoop loop(SiteController controller, Effects shell) {
    return new NodeLoop(
        controller,
        shell,
        time,
        () -> live.now().addresses(),
        config.peers().stream().map(p -> new NodeLoop.Member(p.id(), p.witness())).toList(),
        config.insecure(),
        e -> {
          LOG.error("the loop failed", e);
          fatal.accept("the loop failed: " + e);
        });
  }

  private SiteSettings settings(MppConfig of, String incarnation) {
    return ServiceWiring.settings(of, incarnation, version(), observe);
  }

  private SiteEvent.CheckpointResult probed(CheckpointRunner.Result r) {
    return new SiteEvent.CheckpointResult(
        r.spec().toString(),
        r.verdict().ok(),
        r.verdict().message(),
        r.startedAt(),
        time.wallMillis());
  }

  /**
   * Reads the configuration anew; the log and the journal have what came of it. Blocks.
   *
   * @param why for the journal
   */
  void reload(String why) {
    ConfigReload r = reload;
    if (r == null) {
      LOG.warn("{}: the configuration is not read anew while this process starts", why);
      return;
    }
    var unused = r.reload(false, "", why);
  }

  private void suspicious(NodeStore store, String what) {
    LOG.error("{}: somebody changed {}; see mpp journal verify", what, config.dataDir());
    var unused =
        store.append(
            new JournalEvent(
                time.wallMillis(),
                "",
                "guard",
                config.site().name(),
                "",
                "",
                0,
                what + ": the file was changed while MPP was down",
                ""));
  }

  private OperatorServer operators(OperatorDesk desk, GrpcTransport transport) {
    InetSocketAddress own = config.self().socket(config.self().ports().operator());
    // Without certificates everybody is an operator who can reach it: nobody from outside may.
    InetSocketAddress at =
        transport.secure() || own.getAddress().isLoopbackAddress()
            ? own
            : new InetSocketAddress(InetAddress.getLoopbackAddress(), own.getPort());
    return new OperatorServer(
        transport.server(at, "operator", PeerRule.anyOperator(config.deployment())),
        desk,
        time::nanos,
        time::wallMillis);
  }

  private static String version() {
    String v = NodeProcess.class.getPackage().getImplementationVersion();
    return v == null ? "development" : v;
  }

  private List<String> alarms(
      Agreement agreement,
      Optional<SiteTls> tls,
      @Nullable NodeDns dns,
      ConfigReload reloading,
      Notifier notifier,
      FollowerWatch followers) {
    List<String> all = new ArrayList<>(agreement.alarms());
    all.addAll(followers.alarms());
    all.addAll(notifier.alarms());
    reloading.alarm().ifPresent(all::add);
    if (dns != null) {
      all.addAll(dns.alarms());
    }
    tls.flatMap(site -> CertificateWatch.warning(site, time)).ifPresent(all::add);
    web.flatMap(ServerCertificate::warning).ifPresent(all::add);
    NodeSnapshot now = snapshot.get();
    if (now != null) {
      all.addAll(SnapshotAlarms.of(now, time.nanos()));
    }
    return all;
  }

  /** Of what is not of the loop; from any thread. */
  private void journal(SiteCommand.Journal entry) {
    Effects shell = journalled;
    if (shell != null) {
      var sequence = shell.journal(entry);
    }
  }

  private NodeLoop loop() {
    NodeLoop l = loop;
    if (l == null) {
      throw new IllegalStateException("the loop is not running yet");
    }
    return l;
  }

  private void awaitSnapshot() {
    long end = time.nanos() + Duration.ofSeconds(10).toNanos();
    while (snapshot.get() == null) {
      if (time.nanos() - end > 0) {
        throw new IllegalStateException("the loop did not start within 10 s");
      }
      Thread.onSpinWait();
    }
  }

  private List<NodeAddress> active(ServiceName service) {
    NodeSnapshot now = snapshot.get();
    return now == null ? List.of() : now.ownActive(service);
  }

  /** A supervisor wants this process to end: the role stays here for a while if it can. Blocks. */
  void signalled() {
    Shutdown e = ending;
    if (e != null && snapshot.get() != null) {
      e.signalled();
    }
  }

  /**
   * Asks the loop to fence and release, or to leave open what needs no manager, and waits for it,
   * bounded.
   */
  private void standDown() {
    NodeLoop l = loop;
    Shutdown asked = ending;
    if (l == null || snapshot.get() == null || (asked != null && asked.ready())) {
      return;
    }
    l.post(new SiteEvent.StandDown("this process is ending"));
    long end = time.nanos() + STAND_DOWN.toNanos();
    while (time.nanos() - end < 0) {
      NodeSnapshot now = snapshot.get();
      if (now == null || now.handedOver() || (asked != null && asked.ready())) {
        return;
      }
      try {
        Thread.sleep(20);
      } catch (InterruptedException e) {
        return;
      }
    }
    LOG.warn("the role was not handed over within {}", STAND_DOWN);
  }

  /** Whether somebody has begun to close it. */
  boolean closing() {
    return ended.get();
  }

  /** Fences, hands the role over, then closes everything. Thread-safe, also during the start. */
  @Override
  public void close() {
    if (!ended.compareAndSet(false, true)) {
      awaitClosed();
      return;
    }
    try {
      standDown();
      abandon();
      for (AutoCloseable part = newest(); part != null; part = newest()) {
        close(part);
      }
    } finally {
      closed.countDown();
    }
  }

  private static void close(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      LOG.warn("closing {}: {}", part.getClass().getSimpleName(), e.toString());
    }
  }

  private @Nullable AutoCloseable newest() {
    synchronized (parts) {
      return parts.poll();
    }
  }

  /** Whoever comes second may end the JVM next. */
  private void awaitClosed() {
    try {
      var unused = closed.await(STAND_DOWN.toMillis() * 3, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Gives the dead-man locks up, so that the servers fence themselves. */
  void abandon() {
    CommandExecutor a = actuator;
    if (a != null) {
      a.dropAllDeadMen();
    }
  }

  /** A part that starts on a thread of its own. It is closed also when nobody waited for it. */
  private static final class StartedApart implements AutoCloseable {
    private final CompletableFuture<AutoCloseable> part;
    private final AtomicBoolean closed = new AtomicBoolean();

    StartedApart(String thread, Supplier<AutoCloseable> start) {
      part = CompletableFuture.supplyAsync(start, r -> Thread.ofPlatform().name(thread).start(r));
    }

    /**
     * Blocks until it runs.
     *
     * @param what for the message
     */
    void join(String what) throws IOException {
      try {
        var unused = part.join();
      } catch (CompletionException e) {
        throw new IOException(what + " cannot start: " + e.getMessage(), e);
      }
    }

    /** Once; blocks for a start that has not ended. */
    @Override
    public void close() throws Exception {
      if (closed.compareAndSet(false, true)) {
        AutoCloseable started;
        try {
          started = part.join();
        } catch (CompletionException e) {
          return; // There is nothing to close.
        }
        started.close();
      }
    }
  }

  private static final class StoreAlarm implements StoreListener {
    @Override
    public void failed(StoreException failure, int attempts) {
      LOG.error("the journal cannot be written (attempt {}): {}", attempts, failure.getMessage());
    }

    @Override
    public void recovered() {
      LOG.info("the journal is written again");
    }
  }
}
