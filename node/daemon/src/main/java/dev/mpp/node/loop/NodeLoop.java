package dev.mpp.node.loop;

import dev.mpp.core.diagnosis.FailoverPlan;
import dev.mpp.core.event.InstanceHeartbeat;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseStoreHealth;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.NodeFault;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.site.SiteController;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.NodeSnapshot.SiteAddress;
import dev.mpp.view.snapshot.SnapshotAssembler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The event loop: the single thread that owns all decision state. It takes events from a bounded
 * mailbox, passes each to the controller with the current monotonic time, dispatches the resulting
 * commands and publishes the snapshot that all readers use. It performs no I/O.
 */
public final class NodeLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeLoop.class);
  private static final int MAILBOX_CAPACITY = 16_384;
  private static final long MIN_TICK_NANOS = 50_000_000L;

  /** The longest interval between ticks while the loop is idle. */
  private static final long MAX_TICK_NANOS = 250_000_000L;

  /** After handling events for this long, the loop checks whether a tick or snapshot is due. */
  private static final long MIN_BATCH_NANOS = 5_000_000L;

  /** Bounds how long a backlog of events delays a tick. */
  private static final long MAX_BATCH_NANOS = 500_000_000L;

  private static final long LEADER_CHECK_NANOS = 200_000_000L;

  /**
   * Peers receive the view about every half second, with every second snapshot of an idle loop, and
   * use its age to detect a stalled loop. Position and time changes alone are not sent sooner.
   */
  private static final long VIEW_INTERVAL_NANOS = 450_000_000L;

  /**
   * An event in the mailbox.
   *
   * @param taken if not null, is counted down when the loop takes the event
   */
  private record QueuedEvent(
      SiteEvent event,
      @Nullable CompletableFuture<List<OperatorResult>> reply,
      @Nullable CountDownLatch taken) {}

  /** Receives the event loop's output. */
  interface Output {
    void perform(SiteCommand command);

    /** Appends an entry to the journal. Must not block. */
    void journal(SiteCommand.AppendJournal entry);

    /**
     * Returns the sequence number of the newest entry that readers of the journal can see,
     * whichever thread wrote it. Must not block.
     */
    long lastJournalSequence();

    /**
     * Called when the state of a pool's servers has changed. Must not block.
     *
     * @param before null on the first call for the pool
     */
    void onPoolChanged(@Nullable PoolState before, PoolState after, SiteView.PoolView view);

    /**
     * Publishes a new snapshot.
     *
     * @param viewChanged whether to send the view to the peers now
     */
    void publishSnapshot(NodeSnapshot snapshot, boolean viewChanged);

    /** Sends this instance's state to the site's other instance. Must not block. */
    void publishInstanceHeartbeat(InstanceHeartbeat state);

    /** Returns the number of skipped poll cycles for each server that has any. */
    Map<ServerAddress, Long> skippedPolls();

    /** Returns whether the server's dead-man lock is lost or about to time out. Must not block. */
    default boolean isDeadManLockOverdue(ServerAddress server) {
      return false;
    }

    LeaseStoreHealth leaseStoreHealth();

    /** Returns the problems to report in this node's view. Must not block. */
    List<NodeFault> nodeProblems();

    /** See {@link SiteView#configFile}. */
    default String configFile() {
      return "";
    }

    /** Returns whether the configuration turns on automatic rejoin for the service. */
    boolean hasAutoRejoin(ServiceName service);

    /** Returns the settings for failover forecasts, or empty if the service is not configured. */
    Optional<FailoverPlan.PlanSettings> findFailoverSettings(ServiceName service);
  }

  private final SiteController controller;
  private final Output output;
  private final SystemTime time;
  private final Supplier<Map<ServiceName, List<SiteAddress>>> services;
  private final SnapshotAssembler assembler;
  private final Supplier<List<SiteConfig>> peers;
  private final boolean insecure;
  private final Consumer<Throwable> onFatal;
  private final Mailbox<QueuedEvent> mailbox = new Mailbox<>(MAILBOX_CAPACITY);
  private final SnapshotScheduler snapshotScheduler = new SnapshotScheduler();
  private final ClaimPacer claimPacer;
  private final List<Runnable> pendingReplies = new ArrayList<>();
  private final Thread thread = Thread.ofPlatform().name("loop").unstarted(this::run);
  private final Map<ServiceName, PoolState> lastPoolStates = new HashMap<>();

  /**
   * The newest queued view from each peer. Views are coalesced because every service processes each
   * one.
   */
  private final Map<String, SiteView> latestPeerViews = new ConcurrentHashMap<>();

  private volatile boolean closed;
  private @Nullable SiteView publishedView;
  private @Nullable InstanceHeartbeat lastInstanceHeartbeat;
  private Map<ServerAddress, Long> skippedPolls = Map.of();
  private long publishedAtNanos;
  private long lastTickAtNanos;
  private long leaderCheckedAtNanos = LeaseClock.NEVER;

  /**
   * @param services each service's addresses at all sites, read for every snapshot; services
   *     unknown to the controller are omitted
   * @param onFatal called if the controller throws; the process must fence and exit
   */
  public NodeLoop(
      SiteController controller,
      Output output,
      SystemTime time,
      Supplier<Map<ServiceName, List<SiteAddress>>> services,
      Supplier<List<SiteConfig>> peers,
      boolean insecure,
      Consumer<Throwable> onFatal) {
    this.controller = controller;
    this.assembler = new SnapshotAssembler(controller, output::isDeadManLockOverdue);
    this.output = output;
    this.claimPacer = new ClaimPacer(output::perform);
    this.time = time;
    this.services = services;
    this.peers = peers;
    this.insecure = insecure;
    this.onFatal = onFatal;
  }

  public void start() {
    thread.start();
  }

  /** Queues an event, blocking only while the mailbox is full. */
  public void post(SiteEvent event) {
    if (event instanceof SiteEvent.PeerViewReceived(SiteView view)) {
      latestPeerViews.put(senderKey(view), view);
    }
    enqueue(new QueuedEvent(event, null, null));
  }

  /**
   * Queues an event of a polling thread. If other poll results are waiting, blocks until the loop
   * takes this event or is closed. Polls thus slow down to the pace of the loop. Otherwise a
   * backlog could grow until no result is recent enough for a promotion.
   */
  public void postFromPoller(SiteEvent event) {
    if (!mailbox.hasWaitingPolls()) {
      post(event);
      return;
    }
    CountDownLatch taken = new CountDownLatch(1);
    enqueue(new QueuedEvent(event, null, taken));
    try {
      while (!closed && !taken.await(1, TimeUnit.SECONDS)) {
        LOG.debug("a poll result is still waiting for the event loop");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns a key that identifies the sending site and whether its acting or standby instance sent
   * the view.
   */
  private static String senderKey(SiteView view) {
    return view.site() + " " + view.passive();
  }

  /** Queues an operator command. The future completes with the results after the next snapshot. */
  public CompletableFuture<List<OperatorResult>> submitRequest(SiteEvent event) {
    CompletableFuture<List<OperatorResult>> reply = new CompletableFuture<>();
    enqueue(new QueuedEvent(event, reply, null));
    return reply;
  }

  /**
   * Adds the event to the mailbox, blocking while it is full. Poll results use a separate queue; an
   * interrupt drops the event.
   */
  private void enqueue(QueuedEvent queued) {
    try {
      if (polledService(queued.event()) != null) {
        mailbox.putPoll(queued);
      } else {
        mailbox.put(queued);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the service of a poll result, or null for other events. */
  private static @Nullable ServiceName polledService(SiteEvent event) {
    return switch (event) {
      case SiteEvent.PollSucceeded a -> a.service();
      case SiteEvent.PollFailed u -> u.service();
      default -> null;
    };
  }

  /**
   * Returns whether the event is periodic and changes only a lease's expiry or the age of a peer's
   * or checkpoint's data.
   */
  private boolean isRoutineHeartbeat(SiteEvent event) {
    return switch (event) {
      case SiteEvent.LeaseCommandApplied a ->
          a.command() instanceof LeaseCommand.Renew || a.command() instanceof LeaseCommand.NoOp;
      case SiteEvent.PeerViewReceived p ->
          controller
              .peer(p.view().site())
              .view()
              .filter(v -> !ViewChangeDetector.isSignificant(v, p.view()))
              .isPresent();
      case SiteEvent.PeerLinkChanged l -> l.up() == controller.peer(l.peer()).isLinkUp();
      // The controller requests a snapshot if the result changes anything.
      case SiteEvent.AddressProbed _ -> true;
      case SiteEvent.CheckpointResult c -> c.ok() && isPublishedAsReachable(c.spec());
      default -> false;
    };
  }

  /**
   * Returns whether the last published view shows the checkpoint as OK with no failures.
   *
   * @param checkpoint the checkpoint's full definition
   */
  private boolean isPublishedAsReachable(String checkpoint) {
    SiteView view = publishedView;
    return view != null
        && view.checkpoints().stream()
            .anyMatch(
                c ->
                    c.spec().equals(checkpoint)
                        && c.status() == HealthLevel.OK
                        && c.consecutiveFailures() == 0);
  }

  /**
   * Processes events in bounded batches, runs controller ticks and publishes snapshots until
   * closed. An unexpected exception is fatal.
   */
  private void run() {
    try {
      long nextTickNanos = time.nanos();
      while (!closed) {
        long nowNanos = time.nanos();
        QueuedEvent queued =
            mailbox.take(
                Math.min(nextTickNanos, snapshotScheduler.dueAtNanos(nowNanos)) - nowNanos);
        long wokenAtNanos = time.nanos();
        long batchStartNanos = wokenAtNanos;
        if (batchStartNanos - nextTickNanos >= 0) {
          lastTickAtNanos = wokenAtNanos;
          dispatch(new SiteEvent.Tick());
          // Events get their full batch time, however long the tick took.
          batchStartNanos = time.nanos();
          // The passage of time changes nothing before the controller's next deadline.
          nextTickNanos =
              Math.max(
                  batchStartNanos + MIN_TICK_NANOS,
                  Math.min(controller.nextDeadlineNanos(), batchStartNanos + MAX_TICK_NANOS));
        }
        long tickNanos = batchStartNanos - wokenAtNanos;
        boolean significant = false;
        for (; queued != null; queued = mailbox.take(0)) {
          significant |= handle(queued);
          if (isBatchOver(batchStartNanos, tickNanos)) {
            break;
          }
        }
        claimPacer.sendDelayedClaims(queued != null, time.nanos());
        nextTickNanos =
            Math.min(
                nextTickNanos,
                significant
                    ? batchStartNanos + MIN_TICK_NANOS
                    : Math.max(batchStartNanos + MIN_TICK_NANOS, controller.nextDeadlineNanos()));
        if (snapshotScheduler.isDue(time.nanos())) {
          takeSnapshot();
          pendingReplies.forEach(Runnable::run);
          pendingReplies.clear();
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("loop interrupted");
    } catch (RuntimeException | Error e) {
      onFatal.accept(e);
    }
  }

  /**
   * Returns whether to interrupt the handling of queued events. Ticks and snapshots cover all
   * services, and would crowd out the events when many services fail over at once. A batch
   * therefore lasts twice as long as the preceding tick and snapshot together, unless a fence has
   * become due since the last tick (R3).
   *
   * @param tickNanos the duration of the tick that preceded the batch, or 0
   */
  private boolean isBatchOver(long startNanos, long tickNanos) {
    long nowNanos = time.nanos();
    long elapsedNanos = nowNanos - startNanos;
    long overheadNanos = tickNanos + snapshotScheduler.lastDurationNanos();
    return elapsedNanos >= MIN_BATCH_NANOS
        && (elapsedNanos >= Math.min(2 * overheadNanos, MAX_BATCH_NANOS)
            || controller.hasFenceBecomeDue(lastTickAtNanos, nowNanos));
  }

  /**
   * Handles a queued event and returns whether it may be significant. Routine heartbeats need no
   * early tick.
   */
  private boolean handle(QueuedEvent queued) {
    Optional.ofNullable(queued.taken()).ifPresent(CountDownLatch::countDown);
    ServiceName polledService = polledService(queued.event());
    if (polledService != null) {
      handlePoll(polledService, queued.event());
      return true;
    }
    SiteEvent event = queued.event();
    if (event instanceof SiteEvent.PeerViewReceived(SiteView view)) {
      SiteView newest = latestPeerViews.remove(senderKey(view));
      if (newest == null) {
        // This view was already handled in place of an older one, which counts as lost.
        return false;
      }
      event = new SiteEvent.PeerViewReceived(newest);
    }
    if (event instanceof SiteEvent.LeaseCommandApplied applied) {
      claimPacer.onApplied(applied.command(), applied.outcome());
    }
    boolean significant = !isRoutineHeartbeat(event);
    if (significant) {
      snapshotScheduler.markUrgent();
    }
    List<OperatorResult> results = dispatch(event);
    CompletableFuture<List<OperatorResult>> reply = queued.reply();
    if (reply != null) {
      // Publish the snapshot before replying, because the caller may read it next.
      snapshotScheduler.markReplyPending();
      pendingReplies.add(() -> reply.complete(results));
    }
    return significant;
  }

  /** Handles a poll result. Most only advance positions and need no urgent snapshot. */
  private void handlePoll(ServiceName service, SiteEvent event) {
    if (!controller.hasService(service)) {
      return; // The service was removed from the configuration during the poll.
    }
    PoolState before = controller.pool(service);
    List<OperatorResult> unused = dispatch(event);
    if (!sameRoles(before, controller.pool(service))
        || hasLeftPublishedPhase(service)
        || assembler.hasWriterChanged(service, time.nanos())) {
      snapshotScheduler.markUrgent();
    } else if (!snapshotScheduler.isChangePending() && !matchesPublishedView(service)) {
      snapshotScheduler.markProgress();
    }
  }

  /** Returns whether the last published view shows a failover phase that has now ended. */
  private boolean hasLeftPublishedPhase(ServiceName service) {
    var published =
        Optional.ofNullable(publishedView)
            .flatMap(view -> view.pool(service))
            .flatMap(SiteView.PoolView::failoverPhase);
    return published.isPresent()
        && !published.equals(
            controller
                .managedPoolView(service, time.nanos(), skippedPolls)
                .flatMap(SiteView.PoolView::failoverPhase));
  }

  /**
   * Returns whether the service's pool is known to have no significant change since the last
   * published view.
   */
  private boolean matchesPublishedView(ServiceName service) {
    SiteView.PoolView published =
        publishedView == null ? null : publishedView.pool(service).orElse(null);
    return published != null
        && controller
            .managedPoolView(service, time.nanos(), skippedPolls)
            .filter(current -> ViewChangeDetector.samePool(published, current))
            .isPresent();
  }

  /**
   * Returns whether all servers have the same state, health level and pending command in both
   * pools.
   */
  private static boolean sameRoles(PoolState a, PoolState b) {
    return a == b || ViewChangeDetector.equivalent(a.servers(), b.servers(), NodeLoop::sameRole);
  }

  /** Returns whether the state, health level and pending command are equal. */
  private static boolean sameRole(PoolState.Server a, PoolState.Server b) {
    return a.state() == b.state() && a.status() == b.status() && a.pending() == b.pending();
  }

  /**
   * Passes the event to the controller, dispatches its commands and returns any results for the
   * operator.
   */
  private List<OperatorResult> dispatch(SiteEvent event) {
    List<OperatorResult> results = List.of();
    for (SiteCommand command : controller.handle(event, time.nanos())) {
      if (!isRoutine(command)) {
        snapshotScheduler.markUrgent();
      }
      switch (command) {
        case SiteCommand.AppendJournal j -> output.journal(j);
        case SiteCommand.ReplyToOperator a -> results = a.results();
        // This command is not routine, so a snapshot follows.
        case SiteCommand.PublishSnapshot _ -> publishedView = null;
        case SiteCommand.Propose proposal -> claimPacer.propose(proposal, time.nanos());
        default -> output.perform(command);
      }
    }
    return results;
  }

  /** Returns whether the command changes nothing that snapshot readers see. */
  private static boolean isRoutine(SiteCommand command) {
    return command instanceof SiteCommand.PollWithin
        || command instanceof SiteCommand.HoldDeadManLock
        || command instanceof SiteCommand.Propose;
  }

  private void takeSnapshot() {
    long nowNanos = time.nanos();
    LeaseStoreHealth leaseStoreHealth = output.leaseStoreHealth();
    skippedPolls = output.skippedPolls();
    NodeSnapshot next =
        assembler.assemble(
            controller.view(nowNanos, skippedPolls).withConfigFile(output.configFile()),
            new SnapshotAssembler.Configuration(
                peers.get().stream()
                    .map(site -> new SnapshotAssembler.PeerSite(site.id(), site.witness()))
                    .toList(),
                services.get(),
                output::hasAutoRejoin,
                output::findFailoverSettings,
                insecure),
            new SnapshotAssembler.ProcessStatus(
                leaseStoreHealth, output.nodeProblems(), output.lastJournalSequence()),
            nowNanos);
    SiteView view = next.localView();
    reportLeader(leaseStoreHealth, nowNanos);
    boolean changed =
        publishedView == null
            || nowNanos - publishedAtNanos >= VIEW_INTERVAL_NANOS
            || ViewChangeDetector.isSignificant(publishedView, view);
    if (changed) {
      publishedView = view;
      publishedAtNanos = nowNanos;
    }
    output.publishSnapshot(next, changed);
    controller
        .instanceHeartbeat(view, nowNanos, time.wallMillis())
        .ifPresent(t -> publishHeartbeatIfChanged(t, changed));
    for (SiteView.PoolView poolView : view.pools()) {
      PoolState pool = controller.pool(poolView.service());
      PoolState before = lastPoolStates.put(poolView.service(), pool);
      if (before == null || before != pool && !before.servers().equals(pool.servers())) {
        output.onPoolChanged(before, pool, poolView);
      }
    }
    snapshotScheduler.recordSnapshot(nowNanos, time.nanos());
    if (claimPacer.isBusy()) {
      snapshotScheduler.extendPause();
    }
  }

  /**
   * Sends the heartbeat to the site's other instance if it is the first one or its takeover-related
   * fields have changed.
   *
   * @param changed true to send it regardless
   */
  private void publishHeartbeatIfChanged(InstanceHeartbeat state, boolean changed) {
    InstanceHeartbeat last = lastInstanceHeartbeat;
    if (changed
        || last == null
        || last.acting() != state.acting()
        || last.handingOver() != state.handingOver()
        || last.ready() != state.ready()
        || last.term() != state.term()
        || !last.busyServices().equals(state.busyServices())) {
      lastInstanceHeartbeat = state;
      output.publishInstanceHeartbeat(state);
    }
  }

  private void reportLeader(LeaseStoreHealth leaseStoreHealth, long nowNanos) {
    if (leaderCheckedAtNanos != LeaseClock.NEVER
        && nowNanos - leaderCheckedAtNanos < LEADER_CHECK_NANOS) {
      return;
    }
    leaderCheckedAtNanos = nowNanos;
    Optional<SiteId> leader =
        Optional.of(leaseStoreHealth.leader()).filter(l -> !l.isEmpty()).map(SiteId::new);
    controller.adjustLeadership(leader, nowNanos).ifPresent(output::perform);
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
    try {
      thread.join(1000);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
