package dev.mpp.core.service.consistency;

import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.pool.PoolState;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.LossAcceptance;
import dev.mpp.core.service.state.ServerDirectory;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Holds the current choice of the first ACTIVE server, for a service that has never had one. {@link
 * FirstActiveSelector} makes the choice, and is asked again when its inputs change. Event-loop
 * thread only.
 */
public final class InitialActiveElection {
  private final ServiceTopology topology;
  private final LeaseClock lease;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;
  private final ServerDirectory directory;
  private final LossAcceptance lossAcceptance;

  private final FirstActiveSelector selector;

  /** Empty once the service has had an ACTIVE server. */
  private Optional<FirstActiveSelector.Verdict> firstActiveVerdict = Optional.empty();

  /** The observations on which the verdict is based. */
  private List<ServerObservation> evaluatedServers = List.of();

  /** Whether an operator had accepted data loss when the verdict was computed. */
  private boolean lossAccepted;

  private Set<ServerAddress> incompleteServers = Set.of();

  public InitialActiveElection(ServiceContext context) {
    this.topology = context.topology();
    this.lease = context.lease();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.directory = context.directory();
    this.lossAcceptance = context.lossAcceptance();
    this.selector =
        new FirstActiveSelector(topology.name().name(), false, topology::settleTimeNanos);
  }

  /**
   * Returns which servers may become the first ACTIVE server, or empty once the service has had
   * one.
   */
  public Optional<FirstActiveSelector.Verdict> firstActiveVerdict() {
    return firstActiveVerdict;
  }

  /**
   * Re-evaluates the first ACTIVE server and, while the service has never had one, returns the pool
   * with incomplete servers marked as behind.
   */
  public PoolState poolWithFirstActiveRanking(StepContext step) {
    evaluateFirstActive(step);
    return firstActiveVerdict.isEmpty()
        ? localPool.pool()
        : localPool.pool().withBehind(incompleteServers);
  }

  private void evaluateFirstActive(StepContext step) {
    if (ownership.hasEverHadActive()) {
      evaluatedServers = List.of();
      firstActiveVerdict = Optional.empty();
      incompleteServers = Set.of();
      return;
    }
    List<ServerObservation> servers =
        new ArrayList<>(directory.observationsAt(topology.localSite(), step));
    topology.otherSites().forEach(site -> servers.addAll(directory.observationsAt(site, step)));
    lease
        .entry()
        .writer()
        .ifPresent(
            writer ->
                servers.replaceAll(
                    observation ->
                        observation.address().equals(writer)
                            ? withoutPreFenceFacts(observation)
                            : observation));
    boolean accepted = lossAcceptance.isLossAccepted(step.nowNanos());
    boolean unchanged =
        firstActiveVerdict.isPresent()
            && isIndependentOfTime(firstActiveVerdict.get())
            && accepted == lossAccepted
            && matchesEvaluatedServers(servers);
    evaluatedServers = servers;
    if (unchanged) {
      return;
    }
    lossAccepted = accepted;
    FirstActiveSelector.Verdict verdict = selector.evaluate(servers, accepted, step.nowNanos());
    firstActiveVerdict = Optional.of(verdict);
    Set<ServerAddress> localAddresses = new HashSet<>();
    localPool.localServers().forEach(server -> localAddresses.add(server.address));
    // If the servers differ, a forced takeover means the one that MPP may have promoted earlier.
    List<ServerAddress> lastWriters =
        localPool.promotionCandidates().stream()
            .map(server -> server.address)
            .filter(
                address ->
                    accepted
                        && localPool.isLastWriter(address)
                        && verdict.promotable().contains(address))
            .toList();
    incompleteServers =
        localAddresses.removeAll(lastWriters.isEmpty() ? verdict.promotable() : lastWriters)
            ? localAddresses
            : Set.of();
  }

  /**
   * Drops the facts of the recorded writer unless they were read after its fence. The server may
   * have been promoted unnoticed, so older facts prove nothing.
   */
  private ServerObservation withoutPreFenceFacts(ServerObservation observation) {
    LocalServerState server = localPool.localServerOrNull(observation.address());
    boolean polledAfterFence =
        observation.isReachable()
            && (server == null || server.polls.wasPolledSince(server.writability.fencedAtNanos()));
    return polledAfterFence
        ? observation
        : new ServerObservation(
            observation.site(),
            observation.address(),
            observation.siteReachable(),
            Optional.empty(),
            observation.pollFailure());
  }

  /** Returns whether the observations are unchanged, ignoring their poll times. */
  private boolean matchesEvaluatedServers(List<ServerObservation> servers) {
    boolean unchanged = servers.size() == evaluatedServers.size();
    for (int i = 0; unchanged && i < evaluatedServers.size(); i++) {
      unchanged = servers.get(i).hasSameContent(evaluatedServers.get(i));
    }
    return unchanged;
  }

  /**
   * Returns whether only new observations can change the verdict. While a writable server is being
   * compared with the others, time alone can change it.
   */
  private boolean isIndependentOfTime(FirstActiveSelector.Verdict verdict) {
    return verdict.blockers().isEmpty()
        || evaluatedServers.stream().noneMatch(ServerObservation::isWritable);
  }

  /**
   * Describes what a forced first promotion of the server may lose. Returns an empty string if
   * nothing is at risk.
   */
  String describeFirstActiveRisk(ServerAddress server) {
    return FirstActiveSelector.describeRisks(evaluatedServers, server);
  }

  /** Returns the writable local server to adopt as the service's first ACTIVE server. */
  public Optional<LocalServerState> findAdoptableWriter() {
    return firstActiveVerdict.flatMap(
        verdict ->
            verdict.toAdopt().stream()
                .filter(observation -> observation.site().equals(topology.localSite()))
                .flatMap(observation -> localPool.pool().findServer(observation.address()).stream())
                .filter(
                    poolServer ->
                        poolServer.state() != ServerState.ACTIVE && poolServer.allowsPromotion())
                .map(localPool::localServer)
                .findFirst());
  }

  /**
   * Returns the local servers that must be made read-only before the first ACTIVE server is chosen.
   */
  public List<LocalServerState> writableReplicas() {

    return firstActiveVerdict.stream()
        .flatMap(verdict -> verdict.toMakeReadOnly().stream())
        .filter(observation -> observation.site().equals(topology.localSite()))
        .map(observation -> localPool.localServer(observation.address()))
        .toList();
  }

  /** The local servers that rank behind a local server with complete data. */
  public Set<ServerAddress> incompleteServers() {
    return incompleteServers;
  }
}
