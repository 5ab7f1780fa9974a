package dev.mpp.core.service.consistency;

import dev.mpp.core.event.PeerState;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.journal.JournalKind;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.PersistentServerStates;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceJournal;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Tracks why a server may lack rows despite a complete GTID position, and notifies other sites of
 * risks that their own polls cannot reveal (R18 in docs/safety.md). Event-loop thread only.
 *
 * <p>A poll reveals a skipped transaction or filter within seconds (A13). If the ACTIVE server is
 * lost earlier, those rows may be lost. Otherwise the server leaves the in-sync set, and it and its
 * replicas keep the risk until they are reseeded ({@code mpp rejoin --reseed}) or an operator has
 * compared the data ({@code mpp recover --data-complete}).
 */
public final class ConsistencyRiskTracker {
  private static final String UNSENT_WRITES_CAUSE =
      "the ACTIVE site reports that some writes were not sent to it";

  private static final String JOINED_CAUSE =
      "it joined the pool while other servers lacked writes that replication does not deliver";

  private final ServiceTopology topology;
  private final PersistentServerStates persistentStates;
  private final ServiceOwnership ownership;
  private final ServiceJournal journal;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final InSyncSetState inSyncSet;
  private final OlderCopyDetector olderCopies;

  /** Servers that lack writes, which their own sites may not know yet. */
  private final Set<ServerAddress> unnotifiedServers = new LinkedHashSet<>();

  /** Servers that a reload has added since the last evaluation. */
  private final Set<ServerAddress> joinedServers = new LinkedHashSet<>();

  /** For each remote server reported to lack rows, the incarnation that reported it. */
  private final Map<ServerAddress, String> riskReporters = new HashMap<>();

  public ConsistencyRiskTracker(
      ServiceContext context, InSyncSetState inSyncSet, OlderCopyDetector olderCopies) {
    this.topology = context.topology();
    this.persistentStates = context.persistentStates();
    this.ownership = context.ownership();
    this.journal = context.journal();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.inSyncSet = inSyncSet;
    this.olderCopies = olderCopies;
  }

  /**
   * Returns why the local server's rows may not match its position. For the last writer, only risks
   * that affect its own writes count.
   */
  public Map<ConsistencyRisk, String> consistencyRisks(LocalServerState server) {
    Map<ConsistencyRisk, String> risks = new TreeMap<>();
    server.polls.facts().ifPresent(serverFacts -> risks.putAll(serverFacts.integrity().risks()));
    risks.remove(ConsistencyRisk.OLDER_COPY); // Recomputed below from the current position.
    if (ownership.isLastWriterSite() && localPool.isLastWriter(server.address)) {
      risks.keySet().removeIf(risk -> !risk.affectsOwnWrites());
    }
    if (olderCopies.lostTransactionCount(server.address) > 0) {
      risks.put(
          ConsistencyRisk.OLDER_COPY,
          Long.toString(olderCopies.lostTransactionCount(server.address)));
    }
    return risks;
  }

  /**
   * Returns the risks that the server's site reports plus any it has not learned of yet. The
   * observation must have facts.
   */
  public Map<ConsistencyRisk, String> consistencyRisks(ServerObservation observation) {
    return observation
        .requireFacts()
        .integrity()
        .withRisk(
            ConsistencyRisk.GTID_REUSE,
            unnotifiedServers.contains(observation.address()) && !isRiskKnownAtItsSite(observation)
                ? UNSENT_WRITES_CAUSE
                : "")
        .risks();
  }

  /**
   * Persists the server's risks, which no position reveals after a restart, and journals any
   * change.
   */
  public void persistAndJournalRisks(ServerAddress address, StepContext step) {
    if (persistentStates.persistIfChanged(address, step)) {
      Map<ConsistencyRisk, String> consistencyRisks = persistentStates.get(address).risks();
      String message =
          consistencyRisks.isEmpty()
              ? "its data is considered complete"
              : "it " + ConsistencyRisk.describe(consistencyRisks);
      journal.append(
          step,
          JournalKind.CONSISTENCY,
          address,
          consistencyRisks.isEmpty()
              ? "CONSISTENT"
              : consistencyRisks.containsKey(ConsistencyRisk.UNLOGGED_WRITES)
                  ? "UNLOGGED WRITES"
                  : "MAY LACK ROWS",
          message);
    }
  }

  /**
   * Marks all local servers except the ACTIVE server as affected by reused GTIDs. If the ACTIVE
   * server is local, also invalidates the in-sync set and records that other servers must be
   * notified.
   */
  void markReplicasInconsistent(ServerObservation active, String cause, StepContext step) {
    for (ServerObservation local : directory.observationsAt(topology.localSite(), step)) {
      if (!local.address().equals(active.address())) {
        markGtidsReused(local.address(), cause, step);
      }
    }
    if (active.site().equals(topology.localSite())) {
      inSyncSet.invalidate(cause);
      updateUnnotifiedServers(localPool.localServer(active.address()), _ -> true, step);
    }
  }

  /**
   * Marks the given servers of any site as affected by GTIDs that the local writer has reused. They
   * must not be in the in-sync set.
   */
  void markAffectedByReusedGtids(
      LocalServerState writer, Set<ServerAddress> servers, String cause, StepContext step) {
    localPool.addresses().stream()
        .filter(servers::contains)
        .forEach(address -> markGtidsReused(address, cause, step));
    List<ServerAddress> before = persistentStates.get(writer.address).unnotifiedServers();
    updateUnnotifiedServers(
        writer, address -> servers.contains(address) || before.contains(address), step);
    for (ServerAddress address : persistentStates.get(writer.address).unnotifiedServers()) {
      if (!before.contains(address)) {
        unnotifiedServers.add(address);
        String message = "it " + ConsistencyRisk.GTID_REUSE.describe(cause);
        journal.append(step, JournalKind.CONSISTENCY, address, "MAY LACK ROWS", message);
      }
    }
  }

  /**
   * Updates this site's outstanding risk notifications and applies those that other sites publish
   * for local servers.
   */
  public void exchangeRiskNotifications(StepContext step) {
    unnotifiedServers.clear();
    for (SiteId site : topology.service().pools().keySet()) {
      boolean isLocal = site.equals(topology.localSite());
      for (ServerObservation observation : directory.observationsAt(site, step)) {
        if (isLocal && !persistentStates.get(observation.address()).unnotifiedServers().isEmpty()) {
          updateUnnotifiedServers(
              localPool.localServer(observation.address()),
              persistentStates.get(observation.address()).unnotifiedServers()::contains,
              step);
          unnotifiedServers.addAll(persistentStates.get(observation.address()).unnotifiedServers());
        } else if (!isLocal && observation.facts().isPresent()) {
          unnotifiedServers.addAll(observation.requireFacts().integrity().unnotifiedServers());
          restoreForgottenRisk(observation, step);
        }
      }
    }
    for (ServerAddress address : unnotifiedServers) {
      if (localPool.localServerOrNull(address) != null && !localPool.isActive(address)) {
        markGtidsReused(address, UNSENT_WRITES_CAUSE, step);
      }
    }
    markJoinedServers(step);
  }

  /** Remembers the servers that a reload has added to the local pool. */
  public void onPoolChanged(List<ServerAddress> previousServers) {
    joinedServers.addAll(localPool.addresses());
    previousServers.forEach(joinedServers::remove);
  }

  /**
   * Extends the risk of reused GTIDs to new pool members, which may have replicated from the ACTIVE
   * server when it omitted the writes. The copy of {@code mpp server add} clears the risk.
   */
  private void markJoinedServers(StepContext step) {
    if (!joinedServers.isEmpty() && isAnyServerAffectedByReusedGtids(step)) {
      joinedServers.stream()
          .filter(localPool.addresses()::contains)
          .filter(address -> !localPool.isActive(address))
          .forEach(address -> markGtidsReused(address, JOINED_CAUSE, step));
    }
    joinedServers.clear();
  }

  private boolean isAnyServerAffectedByReusedGtids(StepContext step) {
    return !unnotifiedServers.isEmpty()
        || Stream.concat(
                localPool.addresses().stream()
                    .map(address -> persistentStates.get(address).risks()),
                directory.allObservations(step).stream()
                    .flatMap(observation -> observation.facts().stream())
                    .map(facts -> facts.integrity().risks()))
            .anyMatch(risks -> risks.containsKey(ConsistencyRisk.GTID_REUSE));
  }

  /**
   * Persists and journals the risk that the server's GTIDs were reused for different transactions,
   * unless that risk is already recorded.
   */
  private void markGtidsReused(ServerAddress localServer, String cause, StepContext step) {
    if (!persistentStates.get(localServer).risks().containsKey(ConsistencyRisk.GTID_REUSE)) {
      persistentStates.addRisk(localServer, ConsistencyRisk.GTID_REUSE, cause);
      persistAndJournalRisks(localServer, step);
      persistentStates.refreshFacts(localPool.localServer(localServer));
      directory.invalidateLocalObservations();
    }
  }

  /**
   * Persists which affected remote servers do not show their risk yet (R18). Later polls do not
   * reveal the risk and a site may be unreachable, so this site publishes the list until each
   * server is seen with the risk or as ACTIVE.
   */
  private void updateUnnotifiedServers(
      LocalServerState writer, Predicate<ServerAddress> isAffected, StepContext step) {
    List<ServerAddress> stillUnnotified =
        directory.allObservations(step).stream()
            .filter(
                observation ->
                    !observation.site().equals(topology.localSite())
                        && isAffected.test(observation.address()))
            .filter(
                observation -> observation.facts().isEmpty() || !isRiskKnownAtItsSite(observation))
            .map(ServerObservation::address)
            .toList();
    if (!stillUnnotified.equals(persistentStates.get(writer.address).unnotifiedServers())) {
      persistentStates.setUnnotifiedServers(writer, stillUnnotified, step);
      directory.invalidateLocalObservations();
    }
  }

  /**
   * Returns whether the server needs no further notice of reused GTIDs, because its site already
   * reports that risk or the server is now ACTIVE and writable.
   */
  private static boolean isRiskKnownAtItsSite(ServerObservation observation) {
    return observation.requireFacts().integrity().risks().containsKey(ConsistencyRisk.GTID_REUSE)
        || (observation.state() == ServerState.ACTIVE && !observation.requireFacts().isReadOnly());
  }

  /**
   * Notifies a site again if a risk disappeared with a restart of its node. That indicates a lost
   * disk, not a repair.
   */
  private void restoreForgottenRisk(ServerObservation observation, StepContext step) {
    boolean reportsRisk = !observation.requireFacts().integrity().missingRowCauses().isEmpty();
    if (!ownership.isLastWriterSite()) {
      riskReporters.clear();
    } else if (reportsRisk || riskReporters.containsKey(observation.address())) {
      String incarnation =
          step.reachablePeer(observation.site())
              .flatMap(PeerState::view)
              .orElseThrow()
              .incarnation();
      LocalServerState active = localPool.activeServer();
      if (reportsRisk) {
        riskReporters.put(observation.address(), incarnation);
      } else if (!riskReporters.remove(observation.address(), incarnation) && active != null) {
        riskReporters.remove(observation.address());
        List<ServerAddress> alreadyUnnotified =
            persistentStates.get(active.address).unnotifiedServers();
        updateUnnotifiedServers(
            active,
            address -> address.equals(observation.address()) || alreadyUnnotified.contains(address),
            step);
        unnotifiedServers.add(observation.address());
      }
    }
  }
}
