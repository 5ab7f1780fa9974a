package dev.mpp.node.notify;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.config.NotifyConfig;
import dev.mpp.node.config.NotifyConfig.Event;
import dev.mpp.node.config.NotifyConfig.Target;
import dev.mpp.node.wire.DeliveryState;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.OutageHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notifies operators of events, once per deployment. Every site sees the same events in the lease
 * store and the site views. {@link NotificationPlanner} decides which site sends, and {@link
 * DeliveryWatermarks} records what was delivered. The notifier only reads snapshots, on its own
 * threads, and never delays the node.
 */
public final class Notifier extends PeriodicWorker {
  private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);
  private static final Duration ROUND_INTERVAL = Duration.ofMillis(100);

  /**
   * Roles are checked in every round with a new snapshot, and all other conditions once in this
   * many rounds.
   */
  private static final int ROUNDS_PER_FULL_CHECK = 20;

  /**
   * The inputs and callbacks that the node supplies to the notifier.
   *
   * @param snapshot supplies the latest snapshot, or null before the first
   * @param persistedWatermarks the last value that the previous process passed to {@code
   *     persistWatermarks}
   * @param diskWarnings checks this node's data disk
   * @param inspections the latest inspection of every server, for the readiness evaluation
   */
  public record Dependencies(
      Supplier<@Nullable NodeSnapshot> snapshot,
      LongSupplier nanos,
      LongSupplier wallMillis,
      Consumer<SiteCommand.AppendJournal> journal,
      String persistedWatermarks,
      Consumer<String> persistWatermarks,
      Supplier<List<NodeWarning>> diskWarnings,
      StandbyReadiness.ProfileSource inspections) {}

  private final String deployment;
  private final SiteId self;
  private final Dependencies dependencies;
  private final DeliveryWatermarks watermarks;
  private final OutageHistory outageHistory;
  private final NotificationPlanner planner;
  private volatile Senders senders;
  private final Map<SiteId, Set<String>> reachableTargets = new ConcurrentHashMap<>();

  /** The last error of each unreachable target. */
  private final Map<String, String> failuresByTarget = new ConcurrentSkipListMap<>();

  /** The data disk's warnings as of the last check. */
  private volatile List<NodeWarning> diskWarnings = List.of();

  private volatile Supplier<List<NodeWarning>> nodeWarnings = List::of;

  /** Confined to the notifier's thread. */
  private int rounds;

  /** The snapshot of the previous round. Confined to the notifier's thread. */
  private @Nullable NodeSnapshot lastSnapshot;

  private volatile Consumer<DeliveryState> peerPublisher = d -> {};

  /**
   * @param sites all sites of the deployment
   */
  public Notifier(
      String deployment,
      SiteId self,
      Supplier<List<SiteId>> sites,
      NotifyConfig config,
      Dependencies dependencies) {
    super(Thread.ofPlatform().daemon().name("notify"));
    this.deployment = deployment;
    this.self = self;
    this.dependencies = dependencies;
    this.watermarks = new DeliveryWatermarks(dependencies.persistedWatermarks());
    this.outageHistory = new OutageHistory(dependencies.journal());
    this.planner =
        new NotificationPlanner(
            watermarks, sites, outageHistory, () -> nodeWarnings.get(), dependencies.inspections());
    this.senders = createSenders(config);
  }

  /**
   * Starts sending notifications.
   *
   * @param publisher tells the other sites which events were delivered
   * @param allWarnings supplies the node's warnings, including {@link #warnings}; must not block
   */
  public Notifier start(
      Consumer<DeliveryState> publisher, Supplier<List<NodeWarning>> allWarnings) {
    nodeWarnings = allWarnings;
    peerPublisher = publisher;
    senders.start();
    publishDeliveries();
    start();
    return this;
  }

  /** Applies a new target configuration. Delivered events are not sent again. */
  public synchronized void configure(NotifyConfig config) {
    Senders before = senders;
    if (before.config().targets().toString().equals(config.targets().toString())) {
      return; // Do not interrupt deliveries in progress. Secrets reload automatically.
    }
    senders = createSenders(config);
    before.close();
    failuresByTarget.clear();
    senders.start();
    publishDeliveries();
  }

  private Senders createSenders(NotifyConfig config) {
    NotificationChannels channels = new NotificationChannels(dependencies.wallMillis());
    var all =
        config.targets().stream()
            .map(
                target ->
                    new NotificationSender(
                        target, channels.channelFor(target), this::toMessage, new Tracker()));
    return new Senders(config, channels, all.toList());
  }

  /** The senders of one configuration. */
  private record Senders(
      NotifyConfig config, NotificationChannels channels, List<NotificationSender> all) {
    void start() {
      all.forEach(NotificationSender::start);
    }

    /** Returns the names of the configured notification destinations. */
    List<String> targetNames() {
      return all.stream().map(sender -> sender.target().name()).toList();
    }

    void close() {
      all.forEach(NotificationSender::close);
      channels.close();
    }
  }

  /** Merges another site's delivery state. Thread-safe and non-blocking. */
  public void onPeerDeliveries(SiteId site, DeliveryState deliveries) {
    reachableTargets.put(site, deliveries.targets());
    if (watermarks.merge(deliveries.watermarks(), dependencies.nanos().getAsLong())) {
      persistAndPublish();
    }
  }

  /** Receives every entry of this node's journal. Thread-safe and non-blocking. */
  public void onJournalEntry(SiteCommand.AppendJournal entry) {
    outageHistory.onJournalEntry(entry);
  }

  /** Returns the outages that this node has observed. */
  public OutageHistory outageHistory() {
    return outageHistory;
  }

  /** Returns warnings about a full or stalled disk and about unreachable targets. */
  public List<NodeWarning> warnings() {
    List<String> targetNames = senders.targetNames();

    List<NodeWarning> warnings = new ArrayList<>(diskWarnings);
    for (var failure : failuresByTarget.entrySet()) {
      if (targetNames.contains(failure.getKey())) {
        warnings.add(
            new NodeWarning(
                FaultCode.NOTIFICATION_FAILING,
                failure.getKey(),
                ("notify: this node cannot deliver to %s (%s); fix the problem, then run: mpp"
                        + " config test-notify %1$s")
                    .formatted(failure.getKey(), failure.getValue())));
      }
    }
    return warnings;
  }

  /**
   * Sends a test message and waits for the responses.
   *
   * @param name the target's name, or empty for all targets
   */
  public List<OperatorResult> sendTest(String name, String user) {
    Senders current = senders;
    List<NotificationSender> selected =
        current.all().stream()
            .filter(sender -> name.isEmpty() || sender.target().name().equals(name))
            .toList();
    if (selected.isEmpty()) {
      return List.of(
          current.all().isEmpty()
              ? OperatorResult.refused(
                  "no notification targets are configured", "add notify: to mpp.yml")
              : OperatorResult.refused(
                  "there is no target " + name,
                  "name one of " + String.join(", ", current.targetNames())));
    }
    NotificationMessage message =
        toMessage(List.of(Notification.test(self, user, dependencies.wallMillis().getAsLong())));
    return selected.stream()
        .gather(Gatherers.mapConcurrent(selected.size(), sender -> sendOnce(sender, message)))
        .toList();
  }

  private OperatorResult sendOnce(NotificationSender sender, NotificationMessage sendOnce) {
    Target target = sender.target();
    try {
      String response = sender.send(sendOnce);
      markReachable(target);
      return OperatorResult.done(
          "delivered to " + target.name() + (response.isEmpty() ? "" : ": " + response));
    } catch (IOException e) {
      return OperatorResult.refused(target.name() + ": " + e.getMessage(), "");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return OperatorResult.refused(target.name() + ": this node is shutting down", "");
    }
  }

  /**
   * Announces the start or end of a drill to the targets that receive the service's switchovers.
   * Does not block or retry; the journal also records the drill.
   */
  public void announceDrill(ServiceName service, String headline, String reason) {
    NotificationMessage drill =
        toMessage(
            List.of(
                Notification.drill(
                    self, service, headline, reason, dependencies.wallMillis().getAsLong())));
    senders.all().stream()
        .filter(sender -> sender.target().subscribesTo(Event.SWITCHOVER, Optional.of(service)))
        .forEach(
            sender ->
                Thread.ofVirtual().name("notify-drill").start(() -> announceDrill(sender, drill)));
  }

  private void announceDrill(NotificationSender sender, NotificationMessage drill) {
    switch (sendOnce(sender, drill)) {
      case OperatorResult.Refused(String reason, Remedy remedy) ->
          journal(
              sender.target(),
              "NOT DELIVERED",
              reason + "; undelivered notification: " + drill.headline());
      default -> journal(sender.target(), "DELIVERED", drill.headline());
    }
  }

  private NotificationMessage toMessage(List<Notification> notifications) {
    return new NotificationMessage(deployment, self.name(), notifications);
  }

  @Override
  protected Duration runOnce() {
    NodeSnapshot snapshot = dependencies.snapshot().get();
    long startNanos = dependencies.nanos().getAsLong();
    boolean fullCheck = rounds++ % ROUNDS_PER_FULL_CHECK == 0;
    try {
      if (snapshot != null && (fullCheck || snapshot != lastSnapshot)) {
        lastSnapshot = snapshot;
        planNotifications(snapshot, fullCheck);
      }
    } catch (RuntimeException e) {
      LOG.error("cannot process notifications", e);
    }
    // Back off after slow rounds. With a thousand services they are slowest just when the event
    // loop needs the CPU.
    return ROUND_INTERVAL.plusNanos(
        Math.min(
            4 * (dependencies.nanos().getAsLong() - startNanos), 10 * ROUND_INTERVAL.toNanos()));
  }

  /**
   * Detects role changes and gives each sender the notifications that are due.
   *
   * @param fullCheck whether to also check the disk and ongoing alert conditions
   */
  private void planNotifications(NodeSnapshot snapshot, boolean fullCheck) {
    long nowNanos = dependencies.nanos().getAsLong();
    long wallMillis = dependencies.wallMillis().getAsLong();
    planner.observeRoles(snapshot, nowNanos, wallMillis);
    if (fullCheck) {
      checkDisk();
      if (planner.recordDeploymentStarted(snapshot, nowNanos)) {
        persistAndPublish();
      }
    }
    List<NotificationSender> all = senders.all();
    if (all.isEmpty()) {
      planner.forgetConditions();
      return;
    }
    if (fullCheck) {
      planner.observeConditions(snapshot, nowNanos, wallMillis);
    }
    List<List<Notification>> due =
        planner.dueNotifications(
            all.stream().map(NotificationSender::target).toList(),
            snapshot,
            reachableTargets,
            nowNanos);
    boolean waiting = isWaitingForPeers(snapshot, nowNanos);
    for (int i = 0; i < all.size(); i++) {
      all.get(i)
          .setPending(due.get(i).stream().filter(n -> !waiting || n.service().isEmpty()).toList());
    }
  }

  /**
   * Returns whether this node has just started, and does not know yet which peers are running and
   * what they have delivered. It would repeat their notifications about services.
   */
  private boolean isWaitingForPeers(NodeSnapshot snapshot, long nowNanos) {
    return snapshot.isStarting(nowNanos)
        && snapshot.peers().stream()
            .anyMatch(peer -> peer.view().isEmpty() || !reachableTargets.containsKey(peer.site()));
  }

  /** Updates the disk problem and journals changes, while there is still space to do so. */
  private void checkDisk() {
    List<FaultCode> before = diskWarnings.stream().map(NodeWarning::code).toList();
    diskWarnings = dependencies.diskWarnings().get();
    if (!diskWarnings.stream().map(NodeWarning::code).toList().equals(before)) {
      Optional<String> diskProblem =
          diskWarnings.stream()
              .map(NodeWarning::message)
              .reduce((first, next) -> first + "; " + next);
      String text = diskProblem.orElse("the data directory's disk problem is resolved");
      LOG.warn("{}", text);
      journal(JournalKind.DISK, self.name(), diskProblem.isPresent() ? "FAULT" : "OK", text);
    }
  }

  private void persistAndPublish() {
    dependencies.persistWatermarks().accept(watermarks.serialize());
    publishDeliveries();
  }

  private void publishDeliveries() {
    Set<String> localTargets =
        senders.targetNames().stream()
            .filter(target -> !failuresByTarget.containsKey(target))
            .collect(Collectors.toSet());
    reachableTargets.put(self, localTargets);
    peerPublisher.accept(new DeliveryState(watermarks.snapshot(), localTargets));
  }

  private void markReachable(Target target) {
    if (failuresByTarget.remove(target.name()) != null) {
      journal(target, "REACHED", "the target accepts notifications again");
      publishDeliveries();
    }
  }

  private void journal(Target target, String outcome, String text) {
    journal(JournalKind.NOTIFY, target.name(), outcome, text);
  }

  private void journal(JournalKind kind, String subject, String outcome, String text) {
    dependencies
        .journal()
        .accept(
            AppendJournalBuilder.builder()
                .service("")
                .type(kind)
                .subject(subject)
                .epoch(0)
                .message(text)
                .to(outcome)
                .build());
  }

  /** Records the senders' results in the watermarks and the journal. */
  private final class Tracker implements NotificationSender.DeliveryTracker {
    @Override
    public List<Notification> filterUndelivered(Target target, List<Notification> notifications) {
      return notifications.stream()
          .filter(
              notification ->
                  notification.number()
                      > watermarks.lastDelivered(target.name(), notification.subject()))
          .toList();
    }

    @Override
    public void onDelivered(Target target, List<Notification> notifications, String response) {
      Map<String, Long> delivered = new HashMap<>();
      notifications.forEach(
          notification -> delivered.put(notification.subject(), notification.number()));
      watermarks.recordDelivered(target.name(), delivered, dependencies.nanos().getAsLong());
      persistAndPublish();
      markReachable(target);
      journal(target, "DELIVERED", toMessage(notifications).headline());
    }

    @Override
    public void onFailed(
        Target target, List<Notification> notifications, String reason, boolean handOff) {
      LOG.debug("delivery to {} failed: {}", target.name(), reason);
      if (handOff && failuresByTarget.put(target.name(), reason) == null) {
        LOG.warn("notify: {} cannot be reached: {}", target.name(), reason);
        journal(
            target,
            "NOT DELIVERED",
            reason + "; undelivered notification: " + toMessage(notifications).headline());
        publishDeliveries();
      }
    }
  }

  @Override
  public void close() {
    super.close();
    senders.close();
  }
}
