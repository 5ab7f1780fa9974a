package dev.mpp.node.loop;

import dev.mpp.core.event.InstanceState;
import dev.mpp.core.event.RepeatedEntries;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.lease.LedgerCommand;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.Gap;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView;
import dev.mpp.core.pool.PoolState;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.ledger.Agreement;
import dev.mpp.node.poll.NodePoller;
import dev.mpp.node.poll.SystemTime;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.store.JournalEvent;
import dev.mpp.node.store.NodeRecord;
import dev.mpp.node.store.NodeStore;
import dev.mpp.proto.v1.JournalEntry;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the loop hands its results to: journal, states and overrides go to the store, commands to
 * the actuator, snapshots to whoever reads them. Nothing here blocks the loop.
 */
public final class Effects implements NodeLoop.Shell {
  private static final Logger JOURNAL = LoggerFactory.getLogger("mpp.journal");

  private final RepeatedEntries repeated = new RepeatedEntries();
  private final NodeStore store;
  private final KeptOnDisk kept;
  private final CommandExecutor actuator;
  private final Collection<NodePoller> pollers;
  private final Supplier<Agreement.Health> ledger;
  private final SystemTime time;
  private final Consumer<SiteView> peers;
  private final Consumer<NodeSnapshot> readers;
  private final Consumer<InstanceState> twin;
  private final Consumer<SiteCommand> ending;
  private final List<NodeControl.Watcher> watchers = new CopyOnWriteArrayList<>();
  private volatile Consumer<SiteCommand.Journal> entries = entry -> {};
  private volatile BiConsumer<LedgerCommand.StartSwitchover, Runnable> gate =
      (planned, begin) -> begin.run();
  private volatile @Nullable NodeLoop loop;

  /**
   * @param pollers of this site's servers; they may change
   * @param peers gets the view whenever it changed
   * @param readers gets every snapshot
   * @param twin gets what the site's other instance shall know
   * @param ending gets whether this process may end, after it was asked for that
   */
  public Effects(
      NodeStore store,
      CommandExecutor actuator,
      Collection<NodePoller> pollers,
      Supplier<Agreement.Health> ledger,
      SystemTime time,
      Consumer<SiteView> peers,
      Consumer<NodeSnapshot> readers,
      Consumer<InstanceState> twin,
      Consumer<SiteCommand> ending) {
    this.store = store;
    this.kept = new KeptOnDisk(store, time);
    this.actuator = actuator;
    this.pollers = pollers;
    this.ledger = ledger;
    this.time = time;
    this.peers = peers;
    this.readers = readers;
    this.twin = twin;
    this.ending = ending;
  }

  /** Tells the listener of every entry, on any thread; it must return at once. */
  public void onEntry(Consumer<SiteCommand.Journal> listener) {
    entries = listener;
  }

  /** Has every switchover that this node plans begin by the second argument, or never. */
  public void onSwitchover(BiConsumer<LedgerCommand.StartSwitchover, Runnable> asked) {
    gate = asked;
  }

  public void attach(NodeLoop started) {
    loop = started;
  }

  // ---- the loop's side ----------------------------------------------------------------------

  @Override
  public void perform(SiteCommand command) {
    if (command instanceof SiteCommand.KeepOverride k) {
      kept.keep(k);
    } else if (command instanceof SiteCommand.Remember r) {
      kept.keep(r);
    } else if (command instanceof SiteCommand.End || command instanceof SiteCommand.Stay) {
      ending.accept(command);
    } else if (command instanceof SiteCommand.Propose p
        && p.command() instanceof LedgerCommand.StartSwitchover planned) {
      gate.accept(planned, () -> actuator.perform(command));
    } else {
      actuator.perform(command);
    }
  }

  /** Thread-safe. An entry that repeats for long is counted, and the count is written later. */
  @Override
  public long journal(SiteCommand.Journal j) {
    entries.accept(j);
    synchronized (repeated) {
      if (!repeated.written(j, time.nanos())) {
        JOURNAL.debug("{} {} {} — {}", j.service(), j.kind(), j.subject(), j.reason());
        return store.lastSequence();
      }
    }
    return write(j);
  }

  /**
   * Writes the counts that are due.
   *
   * @param all those that are not due yet, too
   */
  void counts(boolean all) {
    List<SiteCommand.Journal> counts;
    synchronized (repeated) {
      counts = all ? repeated.rest(time.nanos()) : repeated.due(time.nanos());
    }
    counts.forEach(this::write);
  }

  private long write(SiteCommand.Journal j) {
    long wall = time.wallMillis();
    JournalEvent event =
        new JournalEvent(
            wall,
            j.service(),
            j.kind(),
            j.subject(),
            j.from(),
            j.to(),
            j.epoch(),
            j.reason(),
            j.by(),
            j.lasted() == 0 ? 0 : wall - j.lasted() / 1_000_000,
            j.lost().map(Gap::words).orElse(""));
    NodeStore.Appended appended = store.append(event);
    JOURNAL.info(
        "{} {} {}{} — {}",
        j.service(),
        j.kind(),
        j.subject(),
        change(j.from(), j.to()),
        j.reason());
    var entry = entry(new dev.mpp.node.store.JournalEntry(appended.sequence(), event));
    watchers.forEach(w -> w.entry(entry));
    var unused = appended.durable().thenRun(() -> watchers.forEach(NodeControl.Watcher::committed));
    return appended.sequence();
  }

  private static String change(String from, String to) {
    return from.isEmpty() && to.isEmpty() ? "" : " " + (from.isEmpty() ? "" : from + " -> ") + to;
  }

  @Override
  public void changed(@Nullable PoolState before, PoolState after, SiteView.PoolView view) {
    for (int i = 0; i < after.nodes().size(); i++) {
      PoolState.Node n = after.nodes().get(i);
      Optional<PoolState.Node> was = before == null ? Optional.empty() : before.node(n.address());
      if (was.isPresent() && was.get().equals(n)) {
        continue;
      }
      NodeRecord record = record(n, i, view);
      if (was.isEmpty() || !record.equals(record(was.get(), i, view))) {
        var unused = store.save(record);
      }
    }
  }

  private static NodeRecord record(PoolState.Node n, int index, SiteView.PoolView view) {
    return new NodeRecord(
        view.service(),
        view.name(),
        n.address(),
        n.req(),
        n.measured(),
        n.floor(),
        n.state(),
        n.message(),
        view.nodes().get(index).lastWallMillis());
  }

  @Override
  public void snapshot(NodeSnapshot snapshot, boolean viewChanged) {
    readers.accept(snapshot);
    if (viewChanged) {
      peers.accept(snapshot.local());
      watchers.forEach(w -> w.snapshot(snapshot));
    }
  }

  @Override
  public void twin(InstanceState state) {
    twin.accept(state);
  }

  @Override
  public Map<NodeAddress, Long> skippedPolls() {
    Map<NodeAddress, Long> skipped = new HashMap<>();
    for (NodePoller p : pollers) {
      long count = p.skipped();
      if (count > 0) {
        skipped.put(p.address(), count);
      }
    }
    return skipped;
  }

  @Override
  public Agreement.Health ledger() {
    return ledger.get();
  }

  @Override
  public JournalHead journalHead() {
    return store.head();
  }

  // ---- the operators' side ------------------------------------------------------------------

  private NodeLoop running() {
    NodeLoop l = loop;
    if (l == null) {
      throw new IllegalStateException("this node is still starting");
    }
    return l;
  }

  public NodeSnapshot snapshot() {
    return running()
        .snapshot()
        .orElseThrow(() -> new IllegalStateException("this node is still starting"));
  }

  /** What becomes of the application's events when the role moves, in a sentence each. */
  public List<String> events(ServiceName service) {
    return actuator.events(
        snapshot().local().pool(service).stream()
            .flatMap(p -> p.nodes().stream())
            .map(SiteView.NodeView::address)
            .toList());
  }

  /** Hands an operator's order to the loop; completes with its answer. */
  public CompletableFuture<List<Answer>> ask(SiteEvent order) {
    return running().ask(order);
  }

  public static JournalEntry entry(dev.mpp.node.store.JournalEntry e) {
    JournalEvent j = e.event();
    return JournalEntry.newBuilder()
        .setSequence(e.sequence())
        .setWallMillis(j.wallMillis())
        .setService(j.service())
        .setKind(j.kind())
        .setSubject(j.subject())
        .setEpoch(j.epoch())
        .setText(
            Chronicle.tells(j.kind())
                ? j.reason()
                : (change(j.from(), j.to()) + " " + j.reason()).strip())
        .setUser(j.by())
        .setHash(e.hash())
        .setSinceWallMillis(j.sinceMillis())
        .setNews(Chronicle.news(j.kind(), j.by()))
        .setLost(j.lost())
        .build();
  }

  public NodeControl.Subscription subscribe(NodeControl.Watcher watcher) {
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }
}
