package dev.mpp.node;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.dns.socket.DnsBindException;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.loop.CommandExecutor;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.operator.ShutdownCoordinator;
import dev.mpp.node.reload.ConfigReloader;
import dev.mpp.node.store.StoreException;
import dev.mpp.proto.v1.ReloadRequest;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle of a node: its start, the signals that it receives, and its shutdown. {@link
 * NodeStartup} creates the components. {@link #close} may be called from any thread, even during
 * startup.
 */
final class NodeProcess implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeProcess.class);
  private static final Duration STAND_DOWN_TIMEOUT = Duration.ofSeconds(4);

  private final RunningNode node;
  private final Environment environment;
  private final ResourceStack resources = new ResourceStack();
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable ShutdownCoordinator shutdownCoordinator;
  private volatile @Nullable ConfigReloader configReloader;
  private volatile @Nullable CommandExecutor commandExecutor;

  /**
   * Creates a node without starting it.
   *
   * @param config the initial configuration
   * @param configSource read again on reload
   * @param serverOpener {@code MySqlServers::open} in production; consensus benchmarks use
   *     in-memory servers
   * @param onFatalError called on any thread if the process must exit immediately
   * @param exit called on a dedicated thread with the exit status when an operator stops or
   *     restarts the node
   * @param observe overrides the configured initial mode of all services
   */
  NodeProcess(
      MppConfig config,
      ConfigReloader.Source configSource,
      MySqlServers.Factory serverOpener,
      Consumer<String> onFatalError,
      IntConsumer exit,
      ObserveModeTracker.Request observe) {
    this.node = new RunningNode(config, configSource.file());
    this.environment = new Environment(configSource, serverOpener, onFatalError, exit, observe);
  }

  /** What the launcher provides to the components; see the constructor of {@link NodeProcess}. */
  record Environment(
      ConfigReloader.Source configSource,
      MySqlServers.Factory serverOpener,
      Consumer<String> onFatalError,
      IntConsumer exit,
      ObserveModeTracker.Request observe) {}

  /** How to treat an empty data directory. */
  enum StartMode {
    /** Assume a lost disk and refuse to start. */
    EXISTING_MEMBER,
    /** Bootstrap a new deployment. */
    BOOTSTRAP,
    /** Wait to be added by the existing members. */
    JOIN
  }

  /**
   * Starts all components in dependency order. No server is made writable before a fresh lease is
   * held.
   *
   * @param startMode how to treat an empty data directory
   * @param listenPeerAddress where to accept connections from other sites; empty for the site's
   *     address
   */
  void start(StartMode startMode, Optional<String> listenPeerAddress)
      throws IOException, StoreException, DnsBindException {
    String listenAddress = listenPeerAddress.orElse(node.config().localSite().address());
    new NodeStartup(node, environment, resources)
        .run(startMode, listenAddress, new StartupListener());
  }

  private final class StartupListener implements NodeStartup.Listener {
    @Override
    public void onEventLoopCreated(ShutdownCoordinator shutdown, CommandExecutor executor) {
      shutdownCoordinator = shutdown;
      commandExecutor = executor;
    }

    @Override
    public void onReloaderCreated(ConfigReloader reloader) {
      configReloader = reloader;
    }
  }

  /**
   * Reloads the configuration synchronously and records the outcome in the log and journal. Ignored
   * during startup.
   *
   * @param reason recorded in the journal
   */
  void reload(String reason) {
    ConfigReloader r = configReloader;
    if (r == null) {
      LOG.warn("{}: reload ignored because the node is still starting", reason);
      return;
    }
    var unused = r.reload(ReloadRequest.newBuilder().setReason(reason).build());
  }

  /**
   * Prepares for a restart by the supervisor, keeping the leases for the grace period if possible.
   * Blocks.
   */
  void onSigterm() {
    ShutdownCoordinator e = shutdownCoordinator;
    if (e != null && node.snapshot() != null) {
      e.onSigterm();
    }
  }

  /**
   * Asks the event loop to fence servers and release leases, except for servers that may stay
   * writable without MPP. Waits up to {@link #STAND_DOWN_TIMEOUT}.
   */
  private void standDown() {
    ShutdownCoordinator shutdown = shutdownCoordinator;
    if (node.snapshot() == null || (shutdown != null && shutdown.isReadyToExit())) {
      return;
    }
    var request = new SiteEvent.ShutdownRequested("the node is shutting down");
    node.announce(request);
    node.post(request);
    long deadlineNanos = node.nanos() + STAND_DOWN_TIMEOUT.toNanos();
    while (node.nanos() - deadlineNanos < 0) {
      NodeSnapshot snapshot = node.snapshot();
      if (snapshot == null
          || snapshot.isHandoverComplete()
          || (shutdown != null && shutdown.isReadyToExit())) {
        return;
      }
      try {
        Thread.sleep(20);
      } catch (InterruptedException e) {
        return;
      }
    }
    LOG.warn("the role was not handed over within {}", STAND_DOWN_TIMEOUT);
  }

  boolean isClosing() {
    return resources.isSealed();
  }

  /**
   * Fences servers, hands over leases and closes all components. Thread-safe, also during startup.
   */
  @Override
  public void close() {
    if (!resources.seal()) {
      awaitClosed();
      return;
    }
    try {
      standDown();
      releaseDeadManLocks();
      resources.closeAll();
    } finally {
      closed.countDown();
    }
  }

  /**
   * Waits, with a timeout, for the first caller of {@code close}, because a second caller may exit
   * the JVM next.
   */
  private void awaitClosed() {
    try {
      var unused = closed.await(STAND_DOWN_TIMEOUT.toMillis() * 7, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Releases the dead-man locks so that the servers fence themselves. */
  void releaseDeadManLocks() {
    Optional.ofNullable(commandExecutor).ifPresent(CommandExecutor::releaseAllDeadManLocks);
  }
}
