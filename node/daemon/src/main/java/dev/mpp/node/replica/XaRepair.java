package dev.mpp.node.replica;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossReport;
import dev.mpp.core.model.MySqlGtidSet;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.model.Transactions;
import dev.mpp.core.model.XaCompletion;
import dev.mpp.core.readiness.StandbyReadiness.ActiveServer;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.server.XaCompleter;
import dev.mpp.node.admin.server.XaCompletionFinder;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs the errant XA commits of one service, which MySQL accepts on a read-only server. The
 * rejoin account can read binary logs and write only at its node's own site, so two nodes share the
 * work: the errant server's node publishes the completions, and the ACTIVE server's node passes
 * them to {@link XaCompleter}. The loss report stands until the GTIDs agree. Rejoin thread only.
 */
final class XaRepair {
  private static final Logger LOG = LoggerFactory.getLogger(XaRepair.class);
  private static final long MIN_RETRY_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long MAX_RETRY_NANOS = Duration.ofMinutes(10).toNanos();

  /** How long a repair is published, so that every site can correct its outage history. */
  private static final long PUBLISH_NANOS = Duration.ofMinutes(10).toNanos();

  private record Search(RejoinTarget target, Transactions errant) {}

  private record Attempt(ServerAddress active, XaCompletion completion) {}

  /** A delay that doubles with each attempt. */
  private static final class Retry {
    private long lastNanos;
    private long delayNanos;
    private String lastMessage = "";

    boolean isDue(long nowNanos) {
      return delayNanos == 0 || nowNanos - lastNanos >= delayNanos;
    }

    void postpone(long nowNanos) {
      lastNanos = nowNanos;
      delayNanos = Math.clamp(2 * delayNanos, MIN_RETRY_NANOS, MAX_RETRY_NANOS);
    }
  }

  private final RunningNode node;
  private final ServiceConfig service;
  private final Map<Search, List<XaCompletion>> found = new HashMap<>();
  private final Map<Search, Retry> failedSearches = new HashMap<>();
  private final Map<Attempt, Retry> attempts = new HashMap<>();
  private final Map<XaCompletion, Long> repairedAtNanos = new LinkedHashMap<>();

  /** The service must have {@code auto-rejoin}. */
  XaRepair(RunningNode node, ServiceConfig service) {
    this.node = node;
    this.service = service;
  }

  /** Does the work that is due. Blocks while it reads binary logs. */
  void run() {
    NodeSnapshot snapshot = node.snapshot();
    if (snapshot != null && snapshot.findService(service.name()).isPresent()) {
      publishLocalCompletions(snapshot);
      completeOnActiveServer(node.requireSnapshot());
    }
  }

  private void publishLocalCompletions(NodeSnapshot snapshot) {
    List<Search> searches = new ArrayList<>();
    for (RejoinTarget target : RejoinJobs.findTargets(snapshot, service, node.nanos()).keySet()) {
      findReport(snapshot, target.server())
          .ifPresent(report -> searches.add(new Search(target, report.errant())));
    }
    found.keySet().retainAll(searches);
    failedSearches.keySet().retainAll(searches);
    repairedAtNanos.values().removeIf(nanos -> node.nanos() - nanos > PUBLISH_NANOS);
    List<XaCompletion> completions =
        Stream.concat(
                searches.stream().flatMap(s -> search(s).stream()),
                repairedAtNanos.keySet().stream())
            .toList();
    if (!completions.equals(findPublished(snapshot, snapshot.localView().site()).toList())) {
      var _ = node.submitRequest(new SiteEvent.RecordXaCompletions(service.name(), completions));
    }
  }

  private List<XaCompletion> search(Search search) {
    Retry retry = failedSearches.computeIfAbsent(search, _ -> new Retry());
    RejoinTarget target = search.target();
    if (!found.containsKey(search) && retry.isDue(node.nanos())) {
      try (ServerSession server = target.sessions(target.server()).open();
          ServerSession active = target.sessions(target.active()).open()) {
        found.put(search, XaCompletionFinder.find(server, active));
      } catch (IOException e) {
        LOG.warn("could not search {} for errant XA commits: {}", target.server(), e.getMessage());
        retry.postpone(node.nanos());
      }
    }
    return found.getOrDefault(search, List.of());
  }

  private void completeOnActiveServer(NodeSnapshot snapshot) {
    ServerAddress active = findLocalActiveServer(snapshot).orElse(null);
    if (active == null) {
      return;
    }
    List<Attempt> wanted =
        snapshot.sites().stream()
            .flatMap(site -> findPublished(snapshot, site))
            .filter(completion -> !completion.isRepaired())
            .filter(
                completion ->
                    findReport(snapshot, completion.server())
                        .filter(report -> contains(report.position(), completion))
                        .isPresent())
            .map(completion -> new Attempt(active, completion))
            .toList();
    attempts.keySet().retainAll(wanted);
    List<Attempt> due = wanted.stream().filter(a -> retryOf(a).isDue(node.nanos())).toList();
    if (!due.isEmpty()) {
      complete(active, due);
    }
  }

  /** A failure ends the session. The next run continues with the remaining completions. */
  private void complete(ServerAddress active, List<Attempt> due) {
    var local = new RejoinTarget(service, active, active);
    List<XaCompletion> completions = due.stream().map(Attempt::completion).toList();
    List<Attempt> current = due;
    try (ServerSession session = local.sessions(active).open()) {
      var completer = new XaCompleter(session, completions);
      for (Attempt attempt : due) {
        current = List.of(attempt);
        NodeSnapshot snapshot = node.requireSnapshot();
        if (!findLocalActiveServer(snapshot).equals(Optional.of(active))) {
          return;
        }
        XaCompletion completion = attempt.completion();
        XaCompleter.Result result =
            completer.complete(completion, findHolders(snapshot, local, completion));
        if (result == XaCompleter.Result.COMMITTED || result == XaCompleter.Result.SAME_OUTCOME) {
          repairedAtNanos.put(completion.asRepaired(), node.nanos());
        }
        journalResult(attempt, result);
        retryOf(attempt).postpone(node.nanos());
      }
    } catch (IOException e) {
      for (Attempt attempt : current) {
        journal(attempt, "FAILED", "could not be repaired: " + e.getMessage());
        retryOf(attempt).postpone(node.nanos());
      }
    }
  }

  /** Returns a login for each server that has the errant GTID. */
  private List<AdminSessionFactory> findHolders(
      NodeSnapshot snapshot, RejoinTarget local, XaCompletion completion) {
    List<AdminSessionFactory> holders = new ArrayList<>();
    for (SiteId site : snapshot.sites()) {
      for (ServerView server : snapshot.lastKnownServers(site, service.name()).toList()) {
        if (server.address().equals(completion.server())
            || server.facts().filter(facts -> contains(facts.executed(), completion)).isPresent()) {
          boolean isHeld = server.isForcedFailed() || snapshot.siteRestrictions().containsKey(site);
          holders.add(
              () -> {
                if (isHeld) {
                  throw new IOException(server.address() + " is held or in maintenance");
                }
                return local.sessions(server.address()).open();
              });
        }
      }
    }
    return holders;
  }

  private void journalResult(Attempt attempt, XaCompleter.Result result) {
    ServerAddress active = attempt.active();
    switch (result) {
      case COMMITTED -> journal(attempt, "HEALED", "is now committed on " + active + " too");
      case SAME_OUTCOME -> journal(attempt, "HEALED", "had also been run on " + active);
      case ALREADY_PRESENT -> {}
      case STILL_PREPARED ->
          journal(attempt, "REFUSED", "is left to the transaction manager to repeat on " + active);
      case OTHER_OUTCOME -> journal(attempt, "REFUSED", "contradicts the outcome on " + active);
      case NOT_FOUND ->
          journal(attempt, "REFUSED", "has no XA PREPARE in the binary log of " + active);
    }
  }

  /** Journals an outcome, unless the last attempt had the same. */
  private void journal(Attempt attempt, String outcome, String predicate) {
    XaCompletion completion = attempt.completion();
    String message =
        "the errant XA %s %s of %s %s"
            .formatted(
                completion.isCommit() ? "COMMIT" : "ROLLBACK",
                completion.gtid(),
                completion.server(),
                predicate);
    Retry retry = retryOf(attempt);
    if (!message.equals(retry.lastMessage)) {
      retry.lastMessage = message;
      new RejoinTarget(service, completion.server(), attempt.active())
          .journal(node, outcome, message);
    }
  }

  private Retry retryOf(Attempt attempt) {
    return attempts.computeIfAbsent(attempt, _ -> new Retry());
  }

  private Optional<ServerAddress> findLocalActiveServer(NodeSnapshot snapshot) {
    return RejoinJobs.findActiveServer(snapshot, service, node.nanos())
        .filter(active -> active.site().equals(snapshot.localView().site()))
        .filter(_ -> snapshot.service(service.name()).entry().paused().isEmpty())
        .map(ActiveServer::server);
  }

  /** The binary log of a server with unlogged writes does not show what the server prepared. */
  private Optional<LossReport> findReport(NodeSnapshot snapshot, ServerAddress server) {
    return snapshot.lossReports(snapshot.service(service.name())).stream()
        .filter(report -> report.server().equals(server))
        .filter(report -> report.position() instanceof MySqlGtidSet)
        .filter(report -> report.verdict() != LossReport.Verdict.UNLOGGED)
        .findFirst();
  }

  private Stream<XaCompletion> findPublished(NodeSnapshot snapshot, SiteId site) {
    return snapshot.freshPool(site, service.name(), node.nanos()).stream()
        .flatMap(pool -> pool.losses().xaCompletions().stream());
  }

  private static boolean contains(GtidSet executed, XaCompletion completion) {
    return executed.contains(GtidSet.parse(completion.gtid()));
  }
}
