package dev.mpp.node.operator;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.explain.FailoverPlan;
import dev.mpp.core.journal.JournalHead;
import dev.mpp.core.journal.JournalQuery;
import dev.mpp.core.journal.Testimony;
import dev.mpp.core.model.Answer;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.ready.Standby;
import dev.mpp.node.api.control.Checkpoints;
import dev.mpp.node.api.control.ConfigControl;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.api.control.NodeControl.MemberChange;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.loop.Effects;
import dev.mpp.node.loop.RoleTimes;
import dev.mpp.node.notify.Notifier;
import dev.mpp.node.snapshot.Chronicle;
import dev.mpp.node.snapshot.NodeSnapshot;
import dev.mpp.node.store.NodeStore;
import dev.mpp.node.store.StoreException;
import dev.mpp.node.wiring.ServiceWiring;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.LedgerVoter;
import dev.mpp.proto.v1.MeasuredReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The operators' side of a node: their orders go to the loop, their questions to the snapshot, the
 * store and the configuration. Nothing here decides.
 */
public final class OperatorDesk implements NodeControl {
  private static final long ON_DISK_SECONDS = 2;
  private static final Answer UNWRITTEN =
      Answer.begun("it is in force, but not on disk yet: a restart may forget it");

  private final Effects shell;
  private final NodeStore store;
  private final Supplier<MppConfig> config;
  private final Checkpoints checkpoints;
  private final RoleTimes times;
  private final Supplier<List<String>> alarms;
  private final Supplier<List<String>> outbound;
  private final Membership membership;
  private final Shutdown ending;
  private final Standby.Known traits;
  private final Supplier<ConfigControl> reloading;
  private final Notifier notifier;
  private final RoleHooks hooks;

  public OperatorDesk(
      Effects shell,
      NodeStore store,
      Supplier<MppConfig> config,
      Checkpoints checkpoints,
      RoleTimes times,
      Supplier<List<String>> alarms,
      Supplier<List<String>> outbound,
      Membership membership,
      Shutdown ending,
      Standby.Known traits,
      Supplier<ConfigControl> reloading,
      Notifier notifier,
      RoleHooks hooks) {
    this.shell = shell;
    this.store = store;
    this.config = config;
    this.checkpoints = checkpoints;
    this.times = times;
    this.alarms = alarms;
    this.outbound = outbound;
    this.membership = membership;
    this.ending = ending;
    this.traits = traits;
    this.reloading = reloading;
    this.notifier = notifier;
    this.hooks = hooks;
  }

  @Override
  public List<String> events(ServiceName service) {
    return shell.events(service);
  }

  @Override
  public NodeSnapshot snapshot() {
    return shell.snapshot();
  }

  @Override
  public CompletableFuture<List<Answer>> order(SiteEvent order) {
    if (order instanceof SiteEvent.DryRun dry) {
      return ending.outlook(dry.order()).orElseGet(() -> shell.ask(dry));
    }
    if (order instanceof SiteEvent.OperatorRestart restart) {
      return ending.order(restart);
    }
    if (order instanceof SiteEvent.StandDown) {
      return ending.stop();
    }
    CompletableFuture<List<Answer>> answer = shell.ask(order);
    boolean kept =
        order instanceof SiteEvent.OperatorOverride || order instanceof SiteEvent.OperatorLift;
    return kept ? answer.thenCompose(this::onDisk) : answer;
  }

  /** An operator who reads OK finds it in force after a crash, or is told that it may not be. */
  private CompletableFuture<List<Answer>> onDisk(List<Answer> answers) {
    if (Answer.noneAccepted(answers)) {
      return CompletableFuture.completedFuture(answers);
    }
    return store
        .written()
        .orTimeout(ON_DISK_SECONDS, TimeUnit.SECONDS)
        .handle(
            (done, failure) ->
                failure == null
                    ? answers
                    : Stream.concat(answers.stream(), Stream.of(UNWRITTEN)).toList());
  }

  @Override
  public List<JournalEntry> journal(JournalQuery query) {
    try {
      return store.journal(query).stream().map(Effects::entry).toList();
    } catch (StoreException e) {
      throw unreadable(e);
    }
  }

  @Override
  public JournalHead journalHead() {
    return store.head();
  }

  @Override
  public Verified verifyJournal(List<JournalHead> known) {
    List<Testimony> seen = new ArrayList<>();
    NodeSnapshot snapshot = snapshot();
    for (NodeSnapshot.Peer p : snapshot.peers()) {
      p.view().stream()
          .flatMap(v -> v.links().stream())
          .filter(l -> l.peer().equals(snapshot.local().site()))
          .flatMap(l -> l.journal().stream())
          .forEach(head -> seen.add(new Testimony(p.site() + " heard", head)));
    }
    List<Testimony> all = new ArrayList<>(seen);
    known.forEach(head -> all.add(new Testimony("was kept elsewhere", head)));
    try {
      return new Verified(store.verify(all), seen);
    } catch (StoreException e) {
      throw unreadable(e);
    }
  }

  private static IllegalStateException unreadable(StoreException e) {
    return new IllegalStateException("the journal cannot be read: " + e.getMessage(), e);
  }

  @Override
  public FailoverPlan.Setting failover(ServiceName service) {
    return ServiceWiring.failover(config.get(), service);
  }

  @Override
  public List<String> unready(ServiceName service) {
    return config.get().services().stream()
        .filter(s -> s.name().equals(service))
        .findFirst()
        .map(Readiness::obstacles)
        .orElse(List.of());
  }

  @Override
  public Chronicle chronicle() {
    return notifier.chronicle();
  }

  @Override
  public Standby.Known traits() {
    return traits;
  }

  @Override
  public Subscription subscribe(Watcher watcher) {
    return shell.subscribe(watcher);
  }

  @Override
  public List<ConfiguredPool> pools() {
    return PoolTexts.of(config.get());
  }

  @Override
  public List<Stored> stored() {
    try {
      return new OrphanedNodes(config.get()).of(store.nodes(), store.overrides());
    } catch (StoreException e) {
      throw new IllegalStateException("the store cannot be read: " + e.getMessage(), e);
    }
  }

  @Override
  public void forget(List<Stored> nodes, String user, String reason) {
    for (Stored s : nodes) {
      var record = store.forgetNode(s.service(), s.pool(), s.node());
      if (!s.override().isEmpty()) {
        var override = store.forgetOverride(s.service(), s.node());
      }
      long entry =
          shell.journal(
              new SiteCommand.Journal(
                  s.service().name(),
                  "operator",
                  s.node().toString(),
                  "",
                  "pool delete",
                  0,
                  (reason.isEmpty() ? "" : reason + " — ") + "forgotten: pool " + s.pool(),
                  user));
    }
    try {
      store.written().orTimeout(ON_DISK_SECONDS, TimeUnit.SECONDS).join();
    } catch (CompletionException e) {
      throw new IllegalStateException("not written: " + e.getCause(), e);
    }
  }

  @Override
  public Checkpoints checkpoints() {
    return checkpoints;
  }

  @Override
  public MeasuredReply times() {
    return times.measured();
  }

  @Override
  public List<String> alarms() {
    return Stream.concat(membership.alarms().stream(), alarms.get().stream()).toList();
  }

  @Override
  public List<String> outbound() {
    return outbound.get();
  }

  @Override
  public ConfigControl configuration() {
    return reloading.get();
  }

  @Override
  public Optional<String> veto(SiteEvent.OperatorSwitchover planned) {
    return hooks.veto(
        planned.service(), planned.id(), planned.target(), planned.by(), planned.reason());
  }

  @Override
  public List<Answer> testNotify(String target, String user) {
    return notifier.test(target, user);
  }

  @Override
  public void announceDrill(ServiceName service, String what, String reason, String user) {
    long unused =
        shell.journal(
            new SiteCommand.Journal(service.name(), "drill", "", "", what, 0, reason, user));
    notifier.announce(service, what, "ordered by " + user + ": " + reason);
  }

  @Override
  public List<LedgerVoter> voters() {
    return membership.voters();
  }

  @Override
  public Answer changeMember(MemberChange change) {
    return membership.change(change);
  }
}
