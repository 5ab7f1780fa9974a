package dev.mpp.node.loop;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.JournalThrottle;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.pool.PoolState;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.store.JournalEvent;
import dev.mpp.node.store.JournalRetention;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.ServerRecord;
import dev.mpp.node.store.StoreException;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.status.history.JournalSummaries;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches the event loop's output: journal entries, server states and overrides to the store,
 * commands to the executor, and snapshots to their readers. Never blocks the loop.
 */
public final class LoopOutputDispatcher implements NodeLoop.Output {
  private static final Logger JOURNAL = LoggerFactory.getLogger("mpp.journal");

  private final JournalThrottle throttle = new JournalThrottle();
  private final NodeStore store;
  private final CommandExecutor executor;
  private final RunningNode node;
  private final Consumer<SiteView> viewPublisher;
  private final Consumer<NodeSnapshot> snapshotListener;
  private final Consumer<InstanceHeartbeat> instancePublisher;
  private final Consumer<SiteCommand> shutdownListener;
  private final List<NodeControl.Watcher> watchers = new CopyOnWriteArrayList<>();
  private volatile Consumer<SiteCommand.AppendJournal> journalListener = entry -> {};
  private volatile BiConsumer<LeaseCommand.StartSwitchover, Runnable> switchoverGate =
      (planned, start) -> start.run();

  /**
   * @param viewPublisher receives the local view whenever it changes
   * @param snapshotListener receives every snapshot
   * @param instancePublisher receives heartbeats for the site's other instance
   * @param shutdownListener receives the controller's decision on a request to exit
   */
  public LoopOutputDispatcher(
      RunningNode node,
      NodeStore store,
      CommandExecutor executor,
      Consumer<SiteView> viewPublisher,
      Consumer<NodeSnapshot> snapshotListener,
      Consumer<InstanceHeartbeat> instancePublisher,
      Consumer<SiteCommand> shutdownListener) {
    this.store = store;
    this.executor = executor;
    this.node = node;
    this.viewPublisher = viewPublisher;
    this.snapshotListener = snapshotListener;
    this.instancePublisher = instancePublisher;
    this.shutdownListener = shutdownListener;
  }

  /** Sets a listener for all journal entries. It is called on any thread and must not block. */
  public void setJournalListener(Consumer<SiteCommand.AppendJournal> listener) {
    journalListener = listener;
  }

  /**
   * Sets a gate for switchovers that this node plans. A switchover starts only if the gate runs the
   * given action.
   */
  public void setSwitchoverGate(BiConsumer<LeaseCommand.StartSwitchover, Runnable> gate) {
    switchoverGate = gate;
  }

  // Called by the event loop.

  @Override
  public void perform(SiteCommand command) {
    if (command instanceof SiteCommand.ExitProcess
        || command instanceof SiteCommand.CancelRestart) {
      shutdownListener.accept(command);
    } else if (command instanceof SiteCommand.Propose propose
        && propose.command() instanceof LeaseCommand.StartSwitchover planned) {
      switchoverGate.accept(planned, () -> executor.perform(command));
    } else {
      executor.perform(command);
    }
  }

  /** Thread-safe. An entry that keeps repeating is only counted, and the count is written later. */
  @Override
  public void journal(SiteCommand.AppendJournal journalCommand) {
    journalListener.accept(journalCommand);
    synchronized (throttle) {
      if (!throttle.admit(journalCommand, node.nanos())) {
        JOURNAL.debug(
            "{} {} {} — {}",
            journalCommand.service(),
            journalCommand.kind(),
            journalCommand.subject(),
            journalCommand.reason());
        return;
      }
    }
    appendToJournal(journalCommand);
  }

  @Override
  public long lastJournalSequence() {
    return store.lastCommittedSequence();
  }

  /**
   * Journals how often throttled entries were repeated.
   *
   * @param includeNotDue whether to also write counts whose reporting interval has not ended
   */
  private void flushRepeatCounts(boolean includeNotDue) {
    List<SiteCommand.AppendJournal> counts;
    synchronized (throttle) {
      counts =
          includeNotDue
              ? throttle.flushSummaries(node.nanos())
              : throttle.takeDueSummaries(node.nanos());
    }
    counts.forEach(this::appendToJournal);
  }

  /** Periodically writes repeat counts and prunes old journal entries. */
  public final class JournalMaintainer extends PeriodicWorker {
    private static final Logger LOG = LoggerFactory.getLogger(JournalMaintainer.class);
    private static final Duration ROUND_INTERVAL = Duration.ofSeconds(10);

    /** The first prune is delayed by a minute to keep it out of the startup. */
    private static final int FIRST_PRUNE_ROUND = 6;

    private static final int ROUNDS_PER_PRUNE = 360;

    private int rounds;

    public JournalMaintainer() {
      super(Thread.ofVirtual().name("journal-keeper"));
    }

    @Override
    protected Duration runOnce() throws InterruptedException {
      flushRepeatCounts(false);
      boolean due = rounds++ % ROUNDS_PER_PRUNE == FIRST_PRUNE_ROUND;
      try {
        while (due && prune(node.config().journal())) {
          Thread.sleep(ROUND_INTERVAL); // Let other writers use the store.
        }
      } catch (StoreException e) {
        LOG.warn("cannot prune the journal: {}", e.getMessage());
      }
      return ROUND_INTERVAL;
    }

    /**
     * Deletes the oldest journal entries beyond the age and size limits.
     *
     * @return true if entries were deleted and another call may delete more
     */
    private boolean prune(MppConfig.Journal limits) throws StoreException {
      return store.prune(
          new JournalRetention(limits.keep(), limits.size()), node.time().wallMillis());
    }

    @Override
    public void close() {
      super.close();
      flushRepeatCounts(true);
    }
  }

  /** Queues a journal entry, logs it and notifies watchers, without waiting for the disk. */
  private void appendToJournal(SiteCommand.AppendJournal journalCommand) {
    JournalEvent event = toEvent(journalCommand, node.time().wallMillis());
    NodeStore.PendingAppend appended = store.append(event);
    String change = formatTransition(journalCommand.from(), journalCommand.to());
    JOURNAL.info(
        "{} {} {}{} — {}",
        journalCommand.service(),
        journalCommand.kind(),
        journalCommand.subject(),
        change,
        journalCommand.reason());
    var entry = toProto(new dev.mpp.node.store.JournalEntry(appended.sequence(), event));
    watchers.forEach(watcher -> watcher.onJournalEntry(entry));
    var unused =
        appended.durable().thenRun(() -> watchers.forEach(NodeControl.Watcher::onJournalCommitted));
  }

  /**
   * Formats a state change with a leading space, omitting an empty previous state. Returns an empty
   * string if both states are empty.
   */
  private static String formatTransition(String from, String to) {
    return from.isEmpty() && to.isEmpty() ? "" : " " + (from.isEmpty() ? "" : from + " -> ") + to;
  }

  @Override
  public void onPoolChanged(@Nullable PoolState before, PoolState after, SiteView.PoolView view) {
    for (int i = 0; i < after.servers().size(); i++) {
      PoolState.Server server = after.servers().get(i);
      PoolState.Server previous =
          before == null ? null : before.findServer(server.address()).orElse(null);
      if (previous == null
          || (!previous.equals(server)
              && !toRecord(server, i, view).equals(toRecord(previous, i, view)))) {
        var _ = store.save(toRecord(server, i, view));
      }
    }
  }

  /**
   * Builds the server's persistent record.
   *
   * @param index the server's position in the pool view
   */
  private static ServerRecord toRecord(PoolState.Server server, int index, SiteView.PoolView view) {
    return new ServerRecord(
        view.service(),
        view.name(),
        server.address(),
        server.consecutiveFailures(),
        server.measured(),
        server.floor(),
        server.state(),
        server.message(),
        view.servers().get(index).lastWallMillis());
  }

  @Override
  public void publishSnapshot(NodeSnapshot snapshot, boolean viewChanged) {
    node.publishSnapshot(snapshot);
    snapshotListener.accept(snapshot);
    if (viewChanged) {
      viewPublisher.accept(snapshot.localView());
      watchers.forEach(watcher -> watcher.onSnapshot(snapshot));
    }
  }

  @Override
  public void publishInstanceHeartbeat(InstanceHeartbeat state) {
    instancePublisher.accept(state);
  }

  @Override
  public Map<ServerAddress, Long> skippedPolls() {
    return executor.skippedPolls();
  }

  @Override
  public boolean isDeadManLockOverdue(ServerAddress server) {
    return executor.isDeadManLockOverdue(server);
  }

  @Override
  public LeaseStoreHealth leaseStoreHealth() {
    return executor.leaseStoreHealth();
  }

  @Override
  public List<NodeFault> nodeProblems() {
    return node.problems();
  }

  @Override
  public String configFile() {
    return node.configFile;
  }

  @Override
  public boolean hasAutoRejoin(ServiceName service) {
    ServiceConfig config = node.settings().services().get(service);
    return config != null && config.autoRejoin().isPresent();
  }

  @Override
  public Optional<FailoverPlan.PlanSettings> findFailoverSettings(ServiceName service) {
    return Optional.ofNullable(node.settings().failoverSettings().get(service));
  }

  // Called for operator requests.

  /** Returns sentences that describe what a failover does to the application's scheduled events. */
  public List<String> describeEventsAfterFailover(ServiceName service) {
    return executor.describeEventsAfterFailover(
        node.requireSnapshot().localView().pool(service).stream()
            .flatMap(pool -> pool.servers().stream())
            .map(SiteView.ServerView::address)
            .toList());
  }

  /** Returns the stored form of an entry that is journaled at the given Unix time. */
  public static JournalEvent toEvent(SiteCommand.AppendJournal journalCommand, long nowWallMillis) {
    long wallMillis = nowWallMillis - journalCommand.detail().ageNanos() / 1_000_000;
    return new JournalEvent(
        wallMillis,
        journalCommand.service(),
        journalCommand.kind(),
        journalCommand.subject(),
        journalCommand.from(),
        journalCommand.to(),
        journalCommand.epoch(),
        journalCommand.reason(),
        journalCommand.requestedBy(),
        journalCommand.durationNanos() == 0
            ? 0
            : wallMillis - journalCommand.durationNanos() / 1_000_000,
        journalCommand.writeLoss().map(WriteLoss::describe).orElse(""),
        journalCommand.detail().summarize(journalCommand.message()).orElse(""));
  }

  public static JournalEntry toProto(dev.mpp.node.store.JournalEntry stored) {
    JournalEvent event = stored.event();
    boolean repeats = event.reason().startsWith(event.to() + ": ");
    String reason = repeats ? event.reason().substring(event.to().length()) : " " + event.reason();
    String text =
        JournalSummaries.isSummaryKind(event.kind())
            ? event.reason()
            : (formatTransition(event.from(), event.to()) + reason).strip();
    JournalEntry.Builder entry =
        JournalEntry.newBuilder()
            .setSequence(stored.sequence())
            .setWallMillis(event.wallMillis())
            .setService(event.service())
            .setKind(event.kind())
            .setSubject(event.subject())
            .setEpoch(event.epoch())
            .setText(text)
            .setUser(event.requestedBy())
            .setSinceWallMillis(event.sinceMillis())
            .setNotable(JournalSummaries.isNotable(event.kind(), event.requestedBy()))
            .setDataLoss(event.dataLoss());
    if (!event.summary().isEmpty()) {
      entry.setSummary(event.summary());
    }
    return entry.build();
  }

  public NodeControl.Subscription subscribe(NodeControl.Watcher watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }
}
