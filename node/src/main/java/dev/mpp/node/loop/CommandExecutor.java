package dev.mpp.node.loop;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.NodeAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.node.config.FenceConfig;
import dev.mpp.node.ledger.Agreement;
import dev.mpp.node.mysql.MySqlServer;
import dev.mpp.node.mysql.MySqlServer.Done;
import dev.mpp.node.mysql.ServerCommand;
import dev.mpp.node.poll.NodePoller;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs what the controller commands, each on a virtual thread with the command's own bound, and
 * answers with an event. Decides nothing. A command never waits for another; the dead-man lock is
 * given and taken in the order of the commands because that never blocks.
 */
public final class CommandExecutor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CommandExecutor.class);
  private static final Duration CHANGE = Duration.ofSeconds(2);

  private final SiteId self;
  private final Agreement agreement;
  private final Map<NodeAddress, MySqlServer> local;
  private final Map<NodeAddress, NodePoller> pollers;
  private final BiFunction<ServiceName, NodeAddress, MySqlServer> remote;
  private final Function<ServiceName, List<FenceConfig.Hook>> commands;
  private final FenceHooks hooks;
  private final Map<NodeAddress, MySqlServer> remotes = new ConcurrentHashMap<>();
  private final KeptOnDisk kept;
  private final LongSupplier clock;
  private final Consumer<SiteEvent> events;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("command-", 0).factory());

  /**
   * @param local servers of this site; they may change, and so may {@code pollers}
   * @param remote opens another site's server for fence tier 2
   * @param commands of the operator, for fence tier 4; asked before each run
   * @param kept keeps what an ACTIVE server was told of the others
   * @param clock of the instants in commands
   */
  public CommandExecutor(
      SiteId self,
      Agreement agreement,
      Map<NodeAddress, MySqlServer> local,
      Map<NodeAddress, NodePoller> pollers,
      BiFunction<ServiceName, NodeAddress, MySqlServer> remote,
      Function<ServiceName, List<FenceConfig.Hook>> commands,
      KeptOnDisk kept,
      LongSupplier clock,
      Consumer<SiteEvent> events) {
    this.self = self;
    this.agreement = agreement;
    this.local = local;
    this.pollers = pollers;
    this.remote = remote;
    this.commands = commands;
    this.hooks = new FenceHooks(self);
    this.kept = kept;
    this.clock = clock;
    this.events = events;
  }

  /**
   * Performs any command but {@code Journal}, {@code KeepOverride}, {@code Remember} and {@code
   * Answer}, which are the loop's.
   */
  void perform(SiteCommand command) {
    switch (command) {
      case SiteCommand.Propose p ->
          agreement
              .propose(p.command())
              .whenComplete(
                  (outcome, failure) -> {
                    if (failure != null) {
                      LOG.debug("proposal {} not confirmed: {}", p.command(), failure.toString());
                    }
                  });
      case SiteCommand.FenceNode f -> {
        ServerCommand fence = new ServerCommand.Fence(f.reason(), false);
        answer(
            () -> server(f.node()).perform(fence, Duration.ofNanos(f.budget())),
            r -> fenced(f.service(), f.node(), f.commandId(), r));
      }
      case SiteCommand.FenceRemote f -> {
        ServerCommand fence = new ServerCommand.Fence(f.reason(), f.released());
        answer(
            () -> remote(f.service(), f.node()).perform(fence, Duration.ofNanos(f.budget())),
            r -> fenced(f.service(), f.node(), f.commandId(), r));
      }
      case SiteCommand.FenceHook f ->
          run(
              () -> hooks.run(f, commands.apply(f.service()), anywhere(f.service(), f.node())),
              why -> new SiteEvent.HookDone(f.service(), f.node(), f.commandId(), false, why));
      case SiteCommand.Prepare p -> {
        ServerCommand prepare = new ServerCommand.Prepare();
        answer(
            () -> server(p.node()).perform(prepare, Duration.ofNanos(p.budget())),
            r -> prepared(p, r));
      }
      case SiteCommand.MakeWritable w -> {
        ServerCommand open =
            new ServerCommand.Open(w.service().name(), w.epoch(), self.name(), w.first());
        answer(
            () -> server(w.node()).perform(open, Duration.ofNanos(w.budget())), r -> opened(w, r));
      }
      case SiteCommand.AdoptServer a -> {
        ServerCommand adopt = new ServerCommand.Adopt(a.service().name(), a.epoch(), self.name());
        change(a.service(), a.node(), a.commandId(), adopt, Duration.ofNanos(a.budget()));
      }
      case SiteCommand.SetReadOnly r ->
          change(r.service(), r.node(), r.commandId(), new ServerCommand.SetReadOnly(), CHANGE);
      case SiteCommand.ReleaseServer r ->
          change(r.service(), r.node(), r.commandId(), new ServerCommand.Release(), CHANGE);
      case SiteCommand.Manage m -> at(m.node(), s -> s.manage(m.act()));
      case SiteCommand.StartReplication r -> {
        ServerCommand start = new ServerCommand.StartReplication(r.acknowledges(), r.active());
        change(r.service(), r.node(), r.commandId(), start, Duration.ofNanos(r.budget()));
      }
      case SiteCommand.StopReplication r ->
          change(r.service(), r.node(), r.commandId(), new ServerCommand.StopReplication(), CHANGE);
      case SiteCommand.StopReceiver r ->
          change(r.service(), r.node(), r.commandId(), new ServerCommand.StopReceiver(), CHANGE);
      case SiteCommand.FollowSource r -> {
        ServerCommand start = new ServerCommand.Follow(r.source(), r.acknowledges(), r.active());
        change(r.service(), r.node(), r.commandId(), start, Duration.ofNanos(r.budget()));
      }
      case SiteCommand.LeaveOpen l ->
          change(l.service(), l.node(), l.commandId(), s -> leaveOpen(s, l));
      case SiteCommand.SemiSync c ->
          change(
              c.service(),
              c.node(),
              c.commandId(),
              new ServerCommand.Acknowledged(c.what()),
              CHANGE);
      case SiteCommand.HoldDeadMan h -> at(h.node(), s -> s.holdDeadManUntil(h.until()));
      case SiteCommand.TakeDeadMan t -> at(t.node(), s -> s.takeDeadManUntil(t.until()));
      case SiteCommand.DropDeadMan d -> at(d.node(), MySqlServer::dropDeadMan);
      case SiteCommand.Tolerate t ->
          change(
              t.service(),
              t.node(),
              t.commandId(),
              s -> {
                Duration left = Duration.ofNanos(Math.max(0, t.until() - clock.getAsLong()));
                return s.perform(new ServerCommand.Tolerate(left), CHANGE);
              });
      case SiteCommand.PollWithin p -> {
        NodePoller poller = pollers.get(p.node());
        if (poller != null) {
          poller.within(p.delay());
        }
      }
      case SiteCommand.PreferLeadership p -> agreement.preferLeadership();
      case SiteCommand.YieldLeadership y -> agreement.yieldLeadership(y.to());
      case SiteCommand.Reaches r -> agreement.reaches(r.seenAt());
      case SiteCommand.ForceTakeover f -> agreement.force(f.service(), f.by(), f.reason());
      case SiteCommand.End e -> throw new IllegalArgumentException("the process's: " + e);
      case SiteCommand.Stay s -> throw new IllegalArgumentException("the process's: " + s);
      case SiteCommand.Journal j -> throw new IllegalArgumentException("the loop's: " + j);
      case SiteCommand.KeepOverride k -> throw new IllegalArgumentException("the store's: " + k);
      case SiteCommand.Remember r -> throw new IllegalArgumentException("the store's: " + r);
      case SiteCommand.Show s -> throw new IllegalArgumentException("the loop's: " + s);
      case SiteCommand.Answered a -> throw new IllegalArgumentException("the loop's: " + a);
    }
  }

  /** Every command is answered, whatever breaks on the way. */
  private void run(Supplier<SiteEvent> work, Function<String, SiteEvent> broken) {
    threads.execute(
        () -> {
          SiteEvent answer;
          try {
            answer = work.get();
          } catch (RuntimeException e) {
            LOG.error("command failed", e);
            answer = broken.apply("internal error: " + e);
          }
          events.accept(answer);
        });
  }

  private void change(
      ServiceName service,
      NodeAddress node,
      long commandId,
      ServerCommand command,
      Duration budget) {
    change(service, node, commandId, s -> s.perform(command, budget));
  }

  private void change(
      ServiceName service, NodeAddress node, long commandId, Function<MySqlServer, Done> change) {
    answer(
        () -> change.apply(server(node)),
        r -> new SiteEvent.ChangeDone(service, node, commandId, r.ok(), r.detail()));
  }

  /** What broke on the way is answered as what a server did not do. */
  private void answer(Supplier<Done> work, Function<Done, SiteEvent> event) {
    run(() -> event.apply(work.get()), why -> event.apply(Done.of(false, why)));
  }

  /**
   * Called by the loop, which must not end for a server that a reload has just taken out: without
   * the dead-man's lock that one closes by itself.
   */
  private void at(NodeAddress node, Consumer<MySqlServer> act) {
    MySqlServer s = local.get(node);
    if (s == null) {
      LOG.error("{} is not controlled any more", node);
      return;
    }
    act.accept(s);
  }

  private MySqlServer server(NodeAddress node) {
    MySqlServer s = local.get(node);
    if (s == null) {
      throw new IllegalArgumentException(node + " is not a server of this site");
    }
    return s;
  }

  private Done leaveOpen(MySqlServer server, SiteCommand.LeaveOpen l) {
    kept.tries(l);
    Done told = server.perform(new ServerCommand.LeaveOpen(seen(l.followers())), CHANGE);
    if (told.ok()) {
      kept.told(l);
    }
    return told;
  }

  private MySqlServer remote(ServiceName service, NodeAddress node) {
    return remotes.computeIfAbsent(node, n -> remote.apply(service, n));
  }

  /** A server of this site or of another. */
  public MySqlServer anywhere(ServiceName service, NodeAddress node) {
    MySqlServer own = local.get(node);
    return own == null ? remote(service, node) : own;
  }

  private static SiteEvent fenced(ServiceName service, NodeAddress node, long commandId, Done r) {
    return new SiteEvent.FenceDone(
        service, node, commandId, r.ok(), r.outcome().name(), r.micros(), r.detail());
  }

  private static SiteEvent prepared(SiteCommand.Prepare p, Done r) {
    return new SiteEvent.PrepareDone(
        p.service(),
        p.node(),
        p.commandId(),
        r.ok(),
        r.executed(),
        r.detail(),
        r.ended(),
        r.applies());
  }

  private static SiteEvent opened(SiteCommand.MakeWritable w, Done r) {
    return new SiteEvent.WritableDone(
        w.service(), w.node(), w.commandId(), r.ok(), r.detail(), r.ended());
  }

  /** What becomes of the application's events when the role moves, in a sentence each. */
  List<String> events(List<NodeAddress> nodes) {
    return nodes.stream()
        .flatMap(n -> Optional.ofNullable(local.get(n)).stream())
        .flatMap(s -> s.events().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Gives every dead-man lock up: the servers fence themselves whatever happens to this process.
   */
  public void dropAllDeadMen() {
    local.values().forEach(MySqlServer::dropDeadMan);
  }

  @Override
  public void close() {
    threads.shutdownNow();
    local.values().forEach(MySqlServer::close);
    remotes.values().forEach(MySqlServer::close);
  }

  /**
   * As what servers show up at the one that they follow: {@code ACCOUNT@ADDRESS}, or the address
   * where the account is not known. Blocks while a host name is resolved; one that is not resolved
   * is left out, and then does not keep the server open.
   */
  private List<String> seen(List<NodeAddress> servers) {
    Set<String> all = new TreeSet<>();
    for (NodeAddress server : servers) {
      Set<String> logins = server(server).sourceAccounts(CHANGE);
      for (String address : addresses(server.host())) {
        if (logins.isEmpty()) {
          all.add(address);
        }
        logins.forEach(account -> all.add(account + "@" + address));
      }
    }
    return List.copyOf(all);
  }

  private static Set<String> addresses(String host) {
    Set<String> all = new TreeSet<>();
    try {
      for (InetAddress address : InetAddress.getAllByName(host)) {
        all.add(address.getHostAddress());
        if (address.isLoopbackAddress()) {
          // On one machine a connection to any loopback address comes from the first.
          all.add("127.0.0.1");
        }
      }
    } catch (UnknownHostException e) {
      return Set.of();
    }
    return all;
  }
}
