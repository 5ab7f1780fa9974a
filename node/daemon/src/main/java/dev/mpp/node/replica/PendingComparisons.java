package dev.mpp.node.replica;

import dev.mpp.core.event.OperatorOverrideBuilder;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerOverride;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.rejoin.RejoinStep;
import dev.mpp.node.admin.revert.RevertedRowComparison;
import dev.mpp.node.admin.server.EmptiedMemoryTables;
import dev.mpp.node.loop.RunningNode;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the comparisons with the ACTIVE server that rejoins have left on this site's servers,
 * whichever process made the rejoin. The servers hold the state, so a comparison resumes after any
 * interruption. Each comparison has its own thread, because it may wait for replication.
 * Thread-safe.
 */
final class PendingComparisons {
  private static final Logger LOG = LoggerFactory.getLogger(PendingComparisons.class);
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);

  private final RunningNode node;
  private final Set<ServerAddress> running = ConcurrentHashMap.newKeySet();
  private final Set<ServerAddress> failing = ConcurrentHashMap.newKeySet();
  private final Map<ServerAddress, Long> endedAtNanos = new ConcurrentHashMap<>();

  PendingComparisons(RunningNode node) {
    this.node = node;
  }

  /** Starts the comparisons of a replicating server if its last poll suggests any. */
  void resumeIfDue(RejoinTarget target, ServerView server) {
    Long ended = endedAtNanos.get(target.server());
    if (!server.isForcedFailed()
        && server.pollFailure().isEmpty()
        && server.facts().filter(PendingComparisons::mayAwaitComparison).isPresent()
        && (ended == null || node.nanos() - ended >= RETRY_DELAY.toNanos())) {
      start(target);
    }
  }

  /** Polls report emptied MEMORY tables among the problems that need attention. */
  private static boolean mayAwaitComparison(ServerFacts facts) {
    return facts.isReplicating()
        && (facts.integrity().risks().containsKey(ConsistencyRisk.UNVERIFIED_REVERT)
            || !facts.vitals().login().problem().isEmpty());
  }

  /** Starts the server's comparisons, unless they are running. */
  void start(RejoinTarget target) {
    if (running.add(target.server())) {
      Thread.ofVirtual().name("auto-rejoin-verify").start(() -> run(target));
    }
  }

  private void run(RejoinTarget target) {
    try {
      compare(target);
      failing.remove(target.server());
    } catch (RevertedRowComparison.RowMismatchException e) {
      holdServer(target); // The message would name a row's key.
    } catch (IOException e) {
      if (failing.add(target.server())) {
        target.journal(
            node, "UNVERIFIED", "MPP will retry the comparison of its rows: " + e.getMessage());
      }
    } finally {
      endedAtNanos.put(target.server(), node.nanos());
      running.remove(target.server());
    }
  }

  private void compare(RejoinTarget target) throws IOException {
    var comparison = RevertedRowComparison.load(target.sessions(target.server()));
    try (ServerSession active = target.sessions(target.active()).open()) {
      if (comparison.isPending()) {
        LOG.info("automatic rejoin of {}: step {}", target.server(), RejoinStep.VERIFY);
        int rows = comparison.run(active, CATCH_UP_TIMEOUT);
        target.journal(node, "VERIFIED", rows + " reverted rows match the ACTIVE server");
      }
      try (ServerSession server = target.sessions(target.server()).open()) {
        EmptiedMemoryTables.recheck(server, active);
      }
    }
  }

  /** The hold also protects a server whose older schema cannot record the mismatch. */
  private void holdServer(RejoinTarget target) {
    node.post(
        OperatorOverrideBuilder.builder()
            .service(target.service().name())
            .server(target.server())
            .override(ServerOverride.parse("state", "FAILED_ONLINE"))
            .requestedBy("MPP")
            .reason(
                "its rows differ after a rejoin: "
                    + ConsistencyRisk.REVERT_MISMATCH.remedy().forServer(target.server()))
            .build());
  }
}
