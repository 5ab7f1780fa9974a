package dev.mpp.node.publish;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand.AppendJournal;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerVersion;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.node.publish.PublishTarget.ProxyState;
import dev.mpp.node.publish.PublishTarget.State;
import dev.mpp.node.reconcile.Reconciler;
import dev.mpp.view.routing.ReaderVerdicts;
import dev.mpp.view.routing.Routing;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes one service's routing, readers and traffic holds to one target, on its own thread.
 *
 * <p>All nodes publish to the same target and coordinate only through the {@link RoutingMark} and
 * {@link HoldMark} stored there. Any node can therefore finish the work of a node that has died.
 * See docs/concepts/routing.md#publishers.
 */
final class RoutingPublisher extends Reconciler<RoutingMark> {
  private static final Logger LOG = LoggerFactory.getLogger(RoutingPublisher.class);

  /** Bounds how long a restarted target has no routing and how long an expired hold remains. */
  private static final Duration MAX_DELAY = Duration.ofSeconds(2);

  private static final Duration DRAIN_POLL_INTERVAL = Duration.ofMillis(25);

  /** ProxySQL rebuilds its table of all variables for each query of that table. */
  private static final Duration SETTINGS_CHECK_INTERVAL = Duration.ofSeconds(10);

  /**
   * The publisher's connection to its node. None of the functions may block.
   *
   * @param routing supplies the current routing; empty if it is unknown or the service is in
   *     observe mode
   * @param readers supplies the current verdicts; empty whenever the routing is
   * @param serverVersion supplies the version of the service's servers; empty if unknown
   * @param acknowledge tells the switchover not to wait for this publisher any longer, given the
   *     hold's ID
   */
  record NodeLink(
      SiteId site,
      Supplier<Optional<Routing>> routing,
      Supplier<Optional<ReaderVerdicts>> readers,
      Supplier<Optional<ServerVersion>> serverVersion,
      Consumer<String> acknowledge,
      LongSupplier nanoClock,
      Consumer<AppendJournal> journal) {}

  private final PublishConfig config;
  private final NodeLink node;
  private final TargetConnector connector;
  private final PublishTarget target;
  private final HoldTracker holds;
  private volatile boolean mayBeHeld;
  private volatile Optional<String> holdObstacle = Optional.empty();
  private volatile List<String> unsafeSettings = List.of();
  private long nextSettingsCheckNanos;
  private String drainedHoldId = "";

  /** Whether the next attempt follows quickly, to check a drain or to verify a release. */
  private boolean recheckSoon;

  RoutingPublisher(PublishConfig config, NodeLink node) {
    super("publish-" + config.name(), node.nanoClock());
    this.config = config;
    this.node = node;
    connector = new TargetConnector(config);
    target = createTarget(config.settings(), connector);
    holds = new HoldTracker(node.routing());
    nextSettingsCheckNanos = node.nanoClock().getAsLong();
  }

  static PublishTarget createTarget(PublishConfig.Settings settings, TargetConnector connector) {
    return switch (settings) {
      case PublishConfig.Haproxy haproxy -> new HaproxyTarget(haproxy, connector);
      case PublishConfig.ProxySql proxySql -> new ProxySqlTarget(proxySql, connector);
      case PublishConfig.Consul consul -> new ConsulTarget(consul, connector);
      case PublishConfig.Etcd etcd -> new EtcdTarget(etcd, connector);
      case PublishConfig.Redis redis -> new RedisTarget(redis, connector);
    };
  }

  /** Called on the event loop whenever the routing changes. Never blocks. */
  void onRoutingChanged() {
    acknowledgeIfUnreachable();
    requestAttempt();
  }

  /** Keeps an unreachable target from prolonging the hold at the other routers. */
  private void acknowledgeIfUnreachable() {
    holds
        .refresh()
        .hold()
        .filter(_ -> connector.isFailing())
        .ifPresent(hold -> node.acknowledge().accept(hold.id()));
  }

  @Override
  protected Optional<RoutingMark> currentDesired() {
    return desiredMark(holds.refresh());
  }

  private Optional<RoutingMark> desiredMark(HoldTracker.View view) {
    return view.routing()
        .filter(Routing::writable)
        .map(
            routing ->
                new RoutingMark(
                    routing.epoch(),
                    routing.sequence(),
                    node.site().name(),
                    config.routeTo() == PublishConfig.RouteTo.SERVERS
                        ? routing.servers()
                        : routing.endpoints()))
        .filter(mark -> !mark.writers().isEmpty());
  }

  @Override
  protected Outcome reconcile(Optional<RoutingMark> desired) throws IOException {
    recheckSoon = false;
    try {
      State state = connector.call(target::read);
      HoldTracker.View view = holds.refresh();
      if (!desiredMark(view).equals(desired)) {
        return Outcome.OVERTAKEN;
      }
      Outcome outcome =
          state instanceof ProxyState proxy
              ? reconcileProxy(proxy, view)
              : reconcileRouting(state, view);
      // Writes come first. The rest also needs a state that this attempt has not changed.
      if (outcome.result() == Result.ACCEPTED
          || outcome.result() == Result.OVERTAKEN
          || recheckSoon
          || view.hold().isPresent()) {
        return outcome;
      }
      Optional<Outcome> readerUpdate = reconcileReaders(state);
      if (readerUpdate.isEmpty() && desired.isPresent()) {
        checkSettingsIfDue();
      }
      return readerUpdate.orElse(outcome);
    } finally {
      acknowledgeIfUnreachable();
    }
  }

  /** Updates the routing before releasing a hold, so that waiting clients reach the new server. */
  private Outcome reconcileProxy(ProxyState proxy, HoldTracker.View view) throws IOException {
    holdObstacle = proxy.findHoldObstacle().filter(_ -> config.settings().drain());
    Optional<HoldMark> active = proxy.lastHold().filter(HoldMark::active);
    mayBeHeld = active.isPresent();
    Optional<HoldMark> finished =
        active.filter(hold -> holds.isOver(hold, view, node.nanoClock().getAsLong()));
    Outcome outcome;
    try {
      outcome = reconcileRouting(proxy, view);
    } catch (IOException e) {
      release(proxy, finished); // An update that keeps failing must not hold traffic forever.
      throw e;
    }
    if (outcome.result() == Result.OVERTAKEN) {
      return outcome;
    }
    release(proxy, finished);
    if (finished.isEmpty() && outcome.result() != Result.ACCEPTED && view.hold().isPresent()) {
      drain(proxy, view.hold().get(), view.routing().orElseThrow().epoch());
    }
    return outcome;
  }

  private Outcome reconcileRouting(State state, HoldTracker.View view) throws IOException {
    RoutingMark desired = desiredMark(view).orElse(null);
    if (desired == null) {
      return Outcome.NOTHING_TO_PUBLISH;
    }
    Optional<RoutingMark> stored = RoutingMark.parse(state.mark());
    if (stored.isEmpty() && !state.mark().isEmpty()) {
      return new Outcome(
          Result.BLOCKED, "the target's routing mark was not written by MPP; delete the mark");
    }
    boolean leaseHolder = view.routing().filter(Routing::leaseHolder).isPresent();
    RoutingMark next =
        stored.isEmpty() ? desired : desired.resolveAgainst(stored.get(), leaseHolder).orElse(null);
    if (next == null) {
      return new Outcome(
          Result.BLOCKED,
          ("the target has the routing mark %s, which supersedes this node's %s;"
                  + " if the mark is from a former deployment, delete it")
              .formatted(state.mark(), desired.text()));
    }
    // During a switchover, a proxy's own checks may find the new server first. Do not undo that.
    boolean switchingOver = state instanceof ProxyState && view.hold().isPresent();
    if (!stored.equals(Optional.of(next))
        || (!switchingOver && state.needsUpdate(next.writers()))) {
      return connector.call(() -> state.route(next)) ? Outcome.ACCEPTED : Outcome.OVERTAKEN;
    }
    return state
        .findProblem(next.writers())
        .map(problem -> new Outcome(Result.BLOCKED, problem))
        .orElseGet(() -> new Outcome(Result.CONFIRMED, next.text()));
  }

  /**
   * Publishes the readers, also while no server is writable. Returns empty if no update was sent.
   */
  private Optional<Outcome> reconcileReaders(State state) throws IOException {
    ReaderVerdicts verdicts = node.readers().get().orElse(null);
    if (verdicts == null
        || verdicts.isUndecided()
        || RoutingMark.parse(state.mark()).filter(m -> m.epoch() <= verdicts.epoch()).isEmpty()
        || !state.needsReaderUpdate(verdicts)) {
      return Optional.empty();
    }
    if (!connector.call(() -> state.routeReads(verdicts))) {
      return Optional.of(Outcome.OVERTAKEN);
    }
    journal(verdicts.epoch(), "", "updated the readers; " + verdicts.describe());
    return Optional.of(Outcome.ACCEPTED);
  }

  private void checkSettingsIfDue() throws IOException {
    long nowNanos = node.nanoClock().getAsLong();
    if (nowNanos - nextSettingsCheckNanos >= 0) {
      List<ServerAddress> servers =
          node.readers()
              .get()
              .filter(_ -> config.routeTo() == PublishConfig.RouteTo.SERVERS)
              .map(verdicts -> List.copyOf(verdicts.answers().keySet()))
              .orElse(List.of());
      unsafeSettings =
          connector.call(() -> target.findUnsafeSettings(node.serverVersion().get(), servers));
      nextSettingsCheckNanos = nowNanos + SETTINGS_CHECK_INTERVAL.toNanos();
    }
  }

  /** Places the hold, and acknowledges it once the proxy is idle or waiting would be useless. */
  private void drain(ProxyState proxy, Routing.Hold hold, long epoch) throws IOException {
    long nowNanos = node.nanoClock().getAsLong();
    if (!config.settings().drain()
        || hold.id().equals(drainedHoldId)
        || nowNanos - hold.drainDeadlineNanos() >= 0) {
      return;
    }
    boolean superseded =
        proxy.lastHold().filter(last -> !last.active() && last.id().equals(hold.id())).isPresent()
            || RoutingMark.parse(proxy.mark()).filter(mark -> mark.epoch() > epoch).isPresent();
    if (superseded || holdObstacle.isPresent() || (proxy.isHolding() && proxy.isIdle())) {
      drainedHoldId = hold.id();
      node.acknowledge().accept(hold.id());
      return;
    }
    if (!proxy.isHolding()) {
      long remainingMillis = TimeUnit.NANOSECONDS.toMillis(hold.expiresAtNanos() - nowNanos);
      mayBeHeld = true;
      connector.run(() -> proxy.hold(new HoldMark(true, hold.id(), epoch, remainingMillis)));
      journal(epoch, "", "holding new work for a switchover");
    }
    recheckSoon = true;
  }

  private void release(ProxyState proxy, Optional<HoldMark> hold) throws IOException {
    if (hold.isPresent()) {
      connector.run(() -> proxy.release(hold.get()));
      mayBeHeld = false;
      recheckSoon = true; // Verify the release soon; the next hold may already be due.
      journal(hold.get().epoch(), "", "released the held work");
    }
  }

  /**
   * Releases a hold after {@link #close}, because no other node may be left to do so. Blocks for up
   * to twice the target's {@code deadline}.
   */
  void releaseRemainingHold() {
    try {
      if (mayBeHeld && connector.call(target::read) instanceof ProxyState proxy) {
        release(proxy, proxy.lastHold().filter(HoldMark::active));
      }
    } catch (IOException e) {
      LOG.warn(
          "{} may still be holding traffic: {}",
          config.name(),
          FaultCode.TARGET_OUT_OF_DATE.appendTo(String.valueOf(e.getMessage())));
    }
  }

  /** Returns a warning if the proxy is configured to hold traffic but cannot. Thread-safe. */
  Optional<NodeWarning> drainWarning() {
    return holdObstacle.map(
        reason ->
            new NodeWarning(
                FaultCode.TARGET_CANNOT_HOLD,
                warningSubject(),
                config.name() + " cannot hold traffic during a switchover: " + reason));
  }

  /** Returns a warning if the target's own settings endanger writes. Thread-safe. */
  Optional<NodeWarning> settingsWarning() {
    List<String> found = unsafeSettings;
    return found.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new NodeWarning(
                FaultCode.TARGET_UNSAFE_SETTINGS,
                warningSubject(),
                config.name() + " has unsafe settings: " + String.join("; ", found)));
  }

  @Override
  protected Duration maxDelay() {
    return recheckSoon ? DRAIN_POLL_INTERVAL : MAX_DELAY;
  }

  @Override
  protected String describeIdleReason() {
    return "nothing to publish, because MPP only observes the service or knows no writable server";
  }

  @Override
  protected String warningSubject() {
    return config.name();
  }

  @Override
  protected String description() {
    return "Routing of " + config.service() + " at " + config.name();
  }

  @Override
  protected String describe(RoutingMark desired) {
    return "epoch " + desired.epoch() + ", " + desired.joinWriters(", ");
  }

  @Override
  protected void writeJournal(RoutingMark desired, String version, String text) {
    journal(desired.epoch(), version, text);
  }

  private void journal(long epoch, String version, String text) {
    node.journal()
        .accept(
            AppendJournalBuilder.builder()
                .service(config.service().name())
                .type(JournalKind.PUBLISH)
                .subject(config.name())
                .epoch(epoch)
                .message(text)
                .to(version)
                .build());
  }

  void collectMetrics(MetricSamples samples) {
    MetricSamples labeled =
        samples.withLabel("service", config.service().name()).withLabel("target", config.name());
    collectResultCounts(
        "mpp_publish_attempts", "Attempts to reconcile a target by result", labeled);
    collectOutOfDateGauge(labeled);
  }
}
