package dev.mpp.node.hook;

import static dev.mpp.core.model.MppCommand.mpp;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.event.AppendJournalBuilder;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.SwitchoverEntry;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.text.PlainText;
import dev.mpp.node.config.HookConfig;
import dev.mpp.node.config.HookConfig.When;
import dev.mpp.node.config.yaml.Durations;
import dev.mpp.scheduling.PeriodicWorker;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.WriterEvidence;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the configured hooks when a service becomes or stops being ACTIVE at this site. They run
 * afterwards on separate threads, so neither failover nor fencing waits for them. Only
 * before-switchover hooks run in advance and can veto. Thread-safe once started.
 */
public final class RoleHooks extends PeriodicWorker {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  /** Without hooks, roles are still tracked in case a reload adds one. */
  private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(1);

  /** Bounds the cache of approved switchovers, which may be proposed again. */
  private static final int MAX_APPROVED_IDS = 100;

  /**
   * Longer than the default hook deadline. Limits both prompt approvals and the wait at shutdown.
   */
  private static final long HOOK_GRACE_NANOS = 15_000_000_000L;

  /** Longer than the one-minute interval at which a pending switchover is planned again. */
  private static final long LATE_APPROVAL_TTL_NANOS = 90_000_000_000L;

  /** The hooks' approval of a switchover to a site, with its monotonic time. */
  private record Approval(SiteId target, long approvedAtNanos) {}

  /** A service's local ACTIVE server; empty if it has none at this site. */
  private record LocalRole(long epoch, Optional<ServerAddress> server) {}

  private record HookRun(Thread thread, boolean demotes) {}

  private final SiteId localSite;
  private final Supplier<@Nullable NodeSnapshot> snapshot;
  private final Consumer<SiteCommand.AppendJournal> journal;

  /** Guarded by this. */
  private final Map<ServiceName, LocalRole> lastRoles = new HashMap<>();

  /** Services whose after-promotion hooks did not all run. */
  private final Set<ServiceName> incompletePromotions = ConcurrentHashMap.newKeySet();

  /** Servers that were ACTIVE when the previous process ended, until their state is known again. */
  private final Map<ServiceName, ServerAddress> previouslyActive = new HashMap<>();

  /** Switchover IDs, oldest first. Guarded by itself. */
  private final Set<String> approvedSwitchovers =
      Collections.synchronizedSet(new LinkedHashSet<>());

  /** The after-promotion and after-demotion hooks in progress. */
  private final Map<ServiceName, HookRun> running = new ConcurrentHashMap<>();

  /**
   * Limits how many services run hooks at once, leaving CPU for the servers during a site failover.
   */
  private final Semaphore concurrencyLimit = new Semaphore(8);

  /** Services whose before-switchover hooks are running for a switchover that this node planned. */
  private final Set<ServiceName> awaitingApproval = ConcurrentHashMap.newKeySet();

  /** Approvals that arrived too late for their own plan and apply to the next one. */
  private final Map<ServiceName, Approval> lateApprovals = new ConcurrentHashMap<>();

  /** Hook failures from each service's latest role change. */
  private final Map<ServiceName, NodeWarning> failureWarnings = new ConcurrentSkipListMap<>();

  private volatile List<HookConfig> hooks;

  public RoleHooks(
      SiteId localSite,
      List<HookConfig> hooks,
      Supplier<@Nullable NodeSnapshot> snapshot,
      Consumer<SiteCommand.AppendJournal> journal) {
    super(Thread.ofPlatform().daemon().name("hooks"));
    this.localSite = localSite;
    this.hooks = List.copyOf(hooks);
    this.snapshot = snapshot;
    this.journal = journal;
  }

  /** Records that a server was ACTIVE when the previous process ended. Call before starting. */
  public void markPreviouslyActive(ServiceName service, ServerAddress server) {
    previouslyActive.put(service, server);
  }

  /** Replaces the hooks and clears the failure warnings. */
  public void configure(List<HookConfig> newHooks) {
    hooks = List.copyOf(newHooks);
    failureWarnings.clear();
  }

  /** Returns one warning per service whose latest role change had a failed hook. */
  public List<NodeWarning> warnings() {
    return List.copyOf(failureWarnings.values());
  }

  /**
   * Runs the before-switchover hooks unless this ID was already approved. Blocks for at most the
   * sum of their deadlines.
   *
   * @return the reason for a veto; empty if the switchover may start
   */
  public Optional<String> runBeforeSwitchover(
      ServiceName service, String id, SiteId target, String user, String reason) {
    List<HookConfig> commands = hooksFor(When.BEFORE_SWITCHOVER, service);
    if (commands.isEmpty() || approvedSwitchovers.contains(id)) {
      return Optional.empty();
    }
    var env = Map.of("MPP_TO", target.name(), "MPP_BY", user, "MPP_REASON", reason);
    for (HookConfig hook : commands) {
      Optional<String> failure = runHook(hook, service, env);
      if (failure.isPresent()) {
        return failure;
      }
    }
    synchronized (approvedSwitchovers) {
      approvedSwitchovers.add(id);
      if (approvedSwitchovers.size() > MAX_APPROVED_IDS) {
        approvedSwitchovers.remove(approvedSwitchovers.iterator().next());
      }
    }
    return Optional.empty();
  }

  /**
   * Starts a switchover planned by this node unless a hook vetoes it; hooks run asynchronously.
   * Pending switchovers are planned again every minute, so a plan is ignored while hooks are
   * running. A slow approval applies to the next plan, because the original may have been
   * withdrawn.
   */
  public void startIfApproved(LeaseCommand.StartSwitchover planned, Runnable startSwitchover) {
    startIfApproved(planned, startSwitchover, HOOK_GRACE_NANOS);
  }

  /**
   * Like the two-argument overload, with an explicit time limit.
   *
   * @param freshApprovalNanos how soon an approval must arrive to apply to this plan
   */
  void startIfApproved(
      LeaseCommand.StartSwitchover planned, Runnable startSwitchover, long freshApprovalNanos) {
    ServiceName service = planned.service();
    SwitchoverEntry switchover = planned.switchover();
    long startNanos = System.nanoTime();
    if (hooksFor(When.BEFORE_SWITCHOVER, service).isEmpty()
        || approvedSwitchovers.contains(switchover.id())) {
      startSwitchover.run();
      return;
    }
    if (!awaitingApproval.add(service)) {
      return;
    }
    Approval approval = lateApprovals.remove(service);
    if (approval != null
        && approval.target().equals(switchover.target())
        && startNanos - approval.approvedAtNanos() < LATE_APPROVAL_TTL_NANOS) {
      awaitingApproval.remove(service);
      startSwitchover.run();
      return;
    }
    Thread.startVirtualThread(
        () -> {
          try {
            if (runBeforeSwitchover(
                    service,
                    switchover.id(),
                    switchover.target(),
                    switchover.requestedBy(),
                    switchover.reason())
                .isPresent()) {
              return;
            }
            if (System.nanoTime() - startNanos < freshApprovalNanos) {
              startSwitchover.run();
            } else {
              lateApprovals.put(service, new Approval(switchover.target(), System.nanoTime()));
            }
          } finally {
            awaitingApproval.remove(service);
          }
        });
  }

  /**
   * Runs the archive-binary-logs hooks. Blocks for at most the sum of their deadlines.
   *
   * @param files the server's closed binary logs, oldest first; at least one
   * @return false if no such hook applies
   * @throws IOException if a hook fails; the message omits the hook's output
   */
  public boolean archiveBinaryLogs(ServiceName service, ServerAddress server, List<String> files)
      throws IOException {
    var env =
        Map.of(
            "MPP_SERVER",
            server.toString(),
            "MPP_HOST",
            server.host(),
            "MPP_PORT",
            Integer.toString(server.port()),
            "MPP_FIRST_LOG",
            files.getFirst(),
            "MPP_LAST_LOG",
            files.getLast());
    List<HookConfig> commands = hooksFor(When.ARCHIVE_BINARY_LOGS, service);
    for (HookConfig hook : commands) {
      if (runHook(hook, service, env).isPresent()) {
        throw new IOException(
            "the hook %s could not archive its binary logs (for a hook that the node ran, see mpp journal --kind hook)"
                .formatted(hook.command().getFirst()));
      }
    }
    return !commands.isEmpty();
  }

  private List<HookConfig> hooksFor(When when, ServiceName service) {
    return hooks.stream().filter(h -> h.appliesTo(when, service)).toList();
  }

  @Override
  protected Duration runOnce() {
    NodeSnapshot latest = snapshot.get();
    if (latest != null) {
      detectRoleChanges(latest);
    }
    return hooks.isEmpty() ? IDLE_POLL_INTERVAL : POLL_INTERVAL;
  }

  /** Starts the hooks for role changes since the previous snapshot. */
  synchronized void detectRoleChanges(NodeSnapshot latest) {
    latest.services().stream()
        .filter(s -> !latest.localView().passive() || hasBeenDemoted(latest, s))
        .forEach(s -> detectRoleChanges(latest, s));
  }

  /**
   * Returns whether this instance no longer holds the lease and its previous ACTIVE server is known
   * to be read-only. This detects demotion on an isolated instance, which becomes the standby
   * instance as soon as it has fenced its server.
   */
  private boolean hasBeenDemoted(NodeSnapshot latest, NodeSnapshot.Service service) {
    var previousServer =
        Optional.ofNullable(lastRoles.get(service.name())).flatMap(LocalRole::server);
    return !service.holdsLease()
        && latest
            .lastKnownServers(localSite, service.name())
            .filter(n -> previousServer.equals(Optional.of(n.address())))
            .anyMatch(n -> n.facts().filter(ServerFacts::isReadOnly).isPresent());
  }

  private void detectRoleChanges(NodeSnapshot latest, NodeSnapshot.Service service) {
    ServiceName name = service.name();
    if (running.containsKey(name)) {
      return; // Later changes are detected after the running hooks finish.
    }
    Optional<ServerAddress> server = localActiveServer(latest, service);
    if (server.isEmpty()
        && latest.otherInstance().isPresent()
        && !latest.localActiveServers(name).isEmpty()) {
      return; // Not fenced; the site's other instance may have taken the server over.
    }
    LocalRole current = new LocalRole(service.entry().epoch(), server);
    LocalRole before = lastRoles.put(name, current);
    if (latest.isObserveOnly(service)) {
      // A released server stays writable, and an operator may demote it before MPP manages it
      // again.
      Optional.ofNullable(before)
          .flatMap(LocalRole::server)
          .ifPresent(s -> previouslyActive.put(name, s));
      return;
    }
    Optional<ServerAddress> previousServer = Optional.ofNullable(previouslyActive.get(name));
    boolean fenced =
        previousServer.isPresent()
            && service.entry().lastActiveSite().isPresent()
            && latest
                .freshServers(localSite, name, latest.takenAtNanos())
                .filter(n -> n.address().equals(previousServer.get()))
                .anyMatch(n -> n.facts().map(ServerFacts::isReadOnly).orElse(n.state().isFailed()));
    if ((fenced || server.isPresent())
        && previouslyActive.remove(name) != null
        && !server.equals(previousServer)) {
      before = new LocalRole(current.epoch(), previousServer);
    }
    boolean rerun = incompletePromotions.remove(name);
    if (before != null
        && before.server().equals(server)
        && (rerun || before.epoch() != current.epoch())) {
      // The role may have been elsewhere meanwhile.
      before = new LocalRole(before.epoch(), Optional.empty());
    }
    if (before != null && !before.server().equals(server)) {
      LocalRole from = before;
      Thread commands =
          Thread.ofVirtual()
              .name("hooks-" + name)
              .unstarted(() -> runTransitionHooks(name, from, current));
      running.put(name, new HookRun(commands, from.server().isPresent()));
      commands.start();
    }
  }

  static Optional<ServerAddress> localActiveServer(
      NodeSnapshot latest, NodeSnapshot.Service service) {
    return latest.localActiveServers(service.name()).stream()
        .findFirst()
        .filter(_ -> WriterEvidence.isServingLocally(latest, service));
  }

  private boolean isStillActive(ServiceName name, ServerAddress server) {
    NodeSnapshot latest = snapshot.get();
    return latest != null
        && latest.services().stream()
            .anyMatch(
                s ->
                    s.name().equals(name)
                        && localActiveServer(latest, s).equals(Optional.of(server)));
  }

  private void runTransitionHooks(ServiceName service, LocalRole before, LocalRole current) {
    try {
      concurrencyLimit.acquire();
      try {
        failureWarnings.remove(service);
        before
            .server()
            .ifPresent(s -> runAfterHooks(When.AFTER_DEMOTION, service, s, before.epoch()));
        current
            .server()
            .ifPresent(s -> runAfterHooks(When.AFTER_PROMOTION, service, s, current.epoch()));
      } finally {
        concurrencyLimit.release();
      }
    } catch (InterruptedException e) {
      // The node is shutting down.
    } finally {
      running.remove(service);
    }
  }

  /**
   * Runs the hooks that follow a promotion or demotion, and raises a warning if one fails.
   * Remaining promotion hooks are skipped once the server is no longer ACTIVE.
   */
  private void runAfterHooks(When when, ServiceName service, ServerAddress server, long epoch) {
    Map<String, String> env = new HashMap<>();
    env.put("MPP_SERVER", server.toString());
    env.put("MPP_HOST", server.host());
    env.put("MPP_PORT", Integer.toString(server.port()));
    env.put("MPP_EPOCH", Long.toString(epoch));
    for (HookConfig hook : hooksFor(when, service)) {
      if (when == When.AFTER_PROMOTION && !isStillActive(service, server)) {
        incompletePromotions.add(service);
        // The hook could take back a resource that the next site's hook has just moved.
        return;
      }
      // Omit the hook's output, because anyone who can read the status sees this warning.
      if (runHook(hook, service, env).isPresent()) {
        failureWarnings.put(
            service,
            new NodeWarning(
                FaultCode.HOOK_FAILED,
                service.name(),
                "%s: the hook %s failed at %s"
                    .formatted(service, hook.command().getFirst(), localSite),
                Remedy.of("read its output:", mpp("journal --kind hook").at(localSite))
                    .then(
                        "run it manually, then clear this warning:",
                        mpp("reload").onHostOf(localSite))));
      }
    }
  }

  /** Runs and journals one hook. Returns a failure description, or empty on success. */
  private Optional<String> runHook(
      HookConfig hook, ServiceName service, Map<String, String> extraEnvironment) {
    String when = hook.when().name().toLowerCase(Locale.ROOT).replace('_', '-');
    Map<String, String> env = new TreeMap<>(extraEnvironment);
    env.putAll(
        Map.of("MPP_HOOK", when, "MPP_SERVICE", service.name(), "MPP_SITE", localSite.name()));
    env.replaceAll((key, value) -> PlainText.sanitizeLine(value));
    String text = hook.command().getFirst();
    boolean ok = false;
    try {
      HookProcess.Result r = HookProcess.run(hook.command(), env, hook.deadline());
      ok = r.exitCode().orElse(1) == 0;
      text +=
          r.exitCode().isEmpty()
              ? " ran longer than " + Durations.format(hook.deadline()) + " and was killed"
              : " exited with status " + r.exitCode().getAsInt();
      text += r.output().isEmpty() ? "" : ": " + r.output();
    } catch (IOException e) {
      text += " could not be started: " + e.getMessage();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      text += " was interrupted";
    }
    String result = ok ? "DONE" : "FAILED";
    journal.accept(
        AppendJournalBuilder.builder()
            .service(service.name())
            .type(JournalKind.HOOK)
            .subject(when)
            .epoch(0)
            .message(text)
            .to(result)
            .build());
    return ok ? Optional.empty() : Optional.of(text);
  }

  /** Treats shutdown as a demotion and gives its hooks up to 15 seconds. */
  @Override
  public void close() {
    super.close();
    long startNanos = System.nanoTime();
    boolean idle = false;
    while (!idle
        && System.nanoTime() - startNanos < HOOK_GRACE_NANOS
        && !Thread.currentThread().isInterrupted()) {
      running.values().stream().filter(r -> !r.demotes()).forEach(r -> r.thread().interrupt());
      idle = running.isEmpty();
      Duration unused = runOnce();
      idle &= running.isEmpty();
      LockSupport.parkNanos(idle ? 0 : POLL_INTERVAL.toNanos());
    }
    running.values().forEach(r -> r.thread().interrupt());
  }
}
