package dev.mpp.node.loop;

import dev.mpp.cli.CliResult;
import dev.mpp.cli.CliRunner;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.lease.LeaseStoreState;
import dev.mpp.core.model.FailoverPhase;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.core.settings.SiteSettings;
import dev.mpp.core.site.CheckpointTracker;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.InMemoryLeaseStore;
import dev.mpp.node.InMemoryServer;
import dev.mpp.node.PreviouslyActiveState;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.leasestore.LeaseStore;
import dev.mpp.node.monitor.PeerConfigTracker;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.account.ServerOptions;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.operator.LocalNodeControl;
import dev.mpp.node.operator.RaftMembershipManager;
import dev.mpp.node.operator.ShutdownCoordinator;
import dev.mpp.node.poll.PollClock;
import dev.mpp.node.poll.ServerPollTask;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.probe.RunningCheckpoints;
import dev.mpp.node.replica.DivergedReplicaWarnings;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.store.StoreFixtures;
import dev.mpp.node.upgrade.FeatureGate;
import dev.mpp.node.upgrade.FeatureGateStorage;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.node.wiring.CheckpointWiring;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.OperatorReply;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.TestLoginsReply;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.view.snapshot.NodeSnapshot;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A test site with the production controller, event loop, pollers, store, operator API and CLI. The
 * lease store is in memory, and by default so are the servers.
 */
public final class InProcessSite implements AutoCloseable {
  public static final ServerAddress PRIMARY = ServerAddress.parse("127.0.1.1:13306");
  public static final ServerAddress SECONDARY = ServerAddress.parse("127.0.1.1:13307");

  private static final String CONFIG =
      """
      deployment: test
      site: site1
      data-dir: data
      lease: {profile: fast}
      sites:
        - {name: site1, address: 127.0.1.1}
        - {name: site2, address: 127.0.2.1}
        - {name: witness, address: 127.0.3.1, witness: true}
      services:
        - name: mysql.eraser.test
          rpo: availability
          semi-sync: false
          poll: {interval: 200ms, retry-interval: 40ms}
          mysql: {user: mpp, password-env: PATH}
          MORE
          sites:
            - {site: site1, addresses: servers, pool: "name:eraser;POOL"}
      """;

  public final MppConfig config;
  public final NodeStore store;
  public final InMemoryLeaseStore leaseStore;
  public final Map<ServerAddress, InMemoryServer> servers = new LinkedHashMap<>();
  public final List<String> violations = new CopyOnWriteArrayList<>();
  private final Map<ServerAddress, MySqlServer> managedServers = new LinkedHashMap<>();
  private final List<ServerPollTask> pollers = new ArrayList<>();
  private final SystemTime time = new SystemTime();
  private final CommandExecutor executor;
  private final RunningNode node;
  private final NodeLoop loop;
  private final OperatorServer api;

  public InProcessSite(Path dir) throws Exception {
    this(dir, List.of(PRIMARY, SECONDARY), "", Optional.empty());
  }

  /** Starts a site with real servers, of which the first is the PRIMARY. */
  public static InProcessSite of(Path dir, Duration pollTimeout, ServerProcess... pool)
      throws Exception {
    Function<ServerAddress, MySqlServer> serverFactory =
        address ->
            MySqlServers.open(
                ServerOptions.of(address, "orders", ServerProcess.MANAGER, pollTimeout));
    return new InProcessSite(
        dir, Stream.of(pool).map(ServerProcess::address).toList(), "", Optional.of(serverFactory));
  }

  /**
   * Starts a site with a custom pool.
   *
   * @param pool the server addresses, the PRIMARY first
   * @param extraServiceYaml additional service settings, or an empty string
   * @param serverFactory connects to each server; if empty, in-memory servers are used
   */
  public InProcessSite(
      Path dir,
      List<ServerAddress> pool,
      String extraServiceYaml,
      Optional<Function<ServerAddress, MySqlServer>> serverFactory)
      throws Exception {
    String poolSpec =
        pool.stream()
            .map(address -> (address.equals(pool.getFirst()) ? "primary:" : "secondary:") + address)
            .collect(Collectors.joining(";"));
    String text = CONFIG.replace("POOL", poolSpec).replace("MORE", extraServiceYaml);
    config =
        ConfigFile.load(Files.writeString(dir.resolve("mpp.yml"), text), Optional.empty()).config();
    store = NodeStore.open(config.dataDir(), new StoreFixtures.RecordingStoreListener());
    node = new RunningNode(config, Optional.empty());
    Consumer<SiteEvent> post = node::post;
    List<InMemoryServer> allServers = new ArrayList<>();
    Map<ServerAddress, ServerPollTask> byAddress = new HashMap<>();
    for (ServerAddress address : pool) {
      MySqlServer server;
      if (serverFactory.isPresent()) {
        server = serverFactory.get().apply(address);
      } else {
        InMemoryServer inMemory = new InMemoryServer(address, allServers, violations::add);
        allServers.add(inMemory);
        servers.put(address, inMemory);
        server = inMemory;
      }
      managedServers.put(address, server);
      ServiceConfig s = config.services().getFirst();
      byAddress.put(
          address,
          new ServerPollTask(
              s.name(),
              server,
              s.poll().interval(),
              Duration.ZERO,
              PollClock.system(),
              new Random(7),
              post));
    }
    pollers.addAll(byAddress.values());
    SiteSettings settings =
        ServiceWiring.siteSettings(
            config, "run-" + store.increment("incarnation"), "test", ServiceConfig::observe);
    SiteController controller =
        new SiteController(
            settings,
            new CheckpointTracker(List.of(), true),
            ServiceWiring.restorePools(settings.services(), store.readServers()),
            Map.of(),
            time.nanos());
    leaseStore =
        new InMemoryLeaseStore(
            new LeaseEventForwarder(post),
            PreviouslyActiveState.lastActiveAt(config.services().getFirst().name(), config.site()));
    FeatureGate gate = FeatureGateStorage.open(store, 1, TreeSet::new, time::nanos);
    executor =
        new CommandExecutor(
            node,
            leaseStore,
            gate,
            Map.copyOf(managedServers),
            byAddress,
            (service, server) -> {
              throw new IllegalStateException("no other site has servers");
            },
            new ServerStatePersistence(store, time));
    FailoverTimingRecorder times = new FailoverTimingRecorder(time::wallMillis, _ -> {});
    LoopOutputDispatcher dispatcher =
        new LoopOutputDispatcher(
            node, store, executor, view -> {}, times::onSnapshot, heartbeat -> {}, end -> {});
    loop =
        new NodeLoop(
            controller,
            dispatcher,
            time,
            () -> node.settings().addresses(),
            config::peers,
            true,
            e -> violations.add("the loop failed: " + e));
    node.attach(dispatcher, loop);
    loop.start();
    new ServerStatePersistence(store, time).restore(config, post);

    pollers.forEach(ServerPollTask::start);

    leaseStore.start();
    Awaitility.await("the first snapshot").until(() -> node.snapshot() != null);
    LocalNodeControl control =
        new LocalNodeControl(
            node,
            dispatcher,
            store,
            new RunningCheckpoints(new CheckpointWiring(config), new SplittableRandom(7), r -> {}),
            times,
            List::of,
            new DivergedReplicaWarnings(node, store),
            List::of,
            new RaftMembershipManager(
                config.site(),
                leaseStore,
                new PeerConfigTracker(config::configHash, j -> {}),
                Map::of,
                node::requireSnapshot,
                j -> {}),
            gate,
            new ShutdownCoordinator(
                Duration.ZERO,
                false,
                store,
                List.of(),
                loop::submitRequest,
                node::snapshot,
                Optional::empty,
                status -> {}),
            StandbyReadiness.ProfileSource.NONE,
            (_, _) -> true,
            _ -> TestLoginsReply.getDefaultInstance(),
            () -> {
              throw new IllegalStateException("not started from a file");
            },
            new Notifier(
                "test",
                config.site(),
                () -> List.of(config.site()),
                config.messages(),
                new Notifier.Dependencies(
                    () -> null,
                    time::nanos,
                    time::wallMillis,
                    j -> {},
                    "",
                    kept -> {},
                    List::of,
                    StandbyReadiness.ProfileSource.NONE)),
            new RoleHooks(config.site(), List.of(), () -> null, j -> {}));
    api =
        new OperatorServer(
            GrpcTransport.plaintext()
                .serverBuilder(
                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                    "operator",
                    PeerAuthorizer.anyOperator("test")),
            control,
            time::nanos,
            time::wallMillis);
    api.start();
  }

  /** Sends a request that no CLI option can express. */
  public OperatorReply execute(OperatorRequest request) {
    var channel =
        Grpc.newChannelBuilderForAddress(
                "127.0.0.1", api.port(), InsecureChannelCredentials.create())
            .build();
    try {
      return OperatorGrpc.newBlockingStub(channel).execute(request);
    } finally {
      channel.shutdownNow();
    }
  }

  /** Runs a CLI command against this site. */
  public CliResult mpp(String line, Object... values) {
    return CliRunner.forNodes("127.0.0.1:" + api.port()).run(line, values);
  }

  /**
   * Waits for the condition, ignoring SQL errors. A timeout's message includes the site's status.
   */
  public void awaitCondition(String description, Callable<Boolean> condition) throws Exception {
    try {
      Awaitility.await(description)
          .atMost(Duration.ofSeconds(90))
          .until(
              () -> {
                try {
                  return condition.call();
                } catch (SQLException slow) {
                  return false; // on a loaded machine, a login can exceed its 2 s timeout
                }
              });
    } catch (AssertionError | ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + mpp("status --wide").out() + violations, e);
    }
  }

  /** Waits until a snapshot shows the phase. */
  public void awaitPhase(FailoverPhase phase) {
    Awaitility.await("the phase " + phase)
        .until(
            () -> node.requireSnapshot().localView().pools().getFirst().failoverPhase(),
            Optional.of(phase)::equals);
  }

  public ServerView serverView(ServerAddress address) {
    return awaitServer("a snapshot", n -> true, address);
  }

  /** Waits until the server's view matches the predicate, and returns that view. */
  public ServerView awaitServer(
      String description, Predicate<ServerView> predicate, ServerAddress address) {
    return Awaitility.await(address + " is " + description)
        .until(
            () ->
                Stream.ofNullable(node.snapshot())
                    .flatMap(s -> s.localView().pools().stream())
                    .flatMap(p -> p.servers().stream())
                    .filter(n -> n.address().equals(address))
                    .findFirst(),
            view -> view.filter(predicate).isPresent())
        .orElseThrow();
  }

  public ServerView awaitServer(ServerState state, ServerAddress address) {
    return awaitServer(state.name(), n -> n.state() == state, address);
  }

  @Override
  public void close() throws StoreException {
    api.close();
    pollers.forEach(ServerPollTask::close);
    loop.close();
    executor.close();
    leaseStore.close();
    store.close();
  }

  private record LeaseEventForwarder(Consumer<SiteEvent> post) implements LeaseStore.Listener {
    @Override
    public void onApplied(
        LeaseCommand command,
        LeaseCommandResult outcome,
        LeaseStoreState after,
        long applyDelayNanos) {
      post.accept(new SiteEvent.LeaseCommandApplied(command, outcome, after));
    }

    @Override
    public void onRestored(LeaseStoreState state) {
      post.accept(new SiteEvent.LeaseStoreRestored(state));
    }
  }

  /** Writes to the journal as the workers beside the event loop do. */
  public void journal(SiteCommand.AppendJournal entry) {
    node.journal(entry);
  }

  public NodeSnapshot snapshot() {
    return node.requireSnapshot();
  }
}
