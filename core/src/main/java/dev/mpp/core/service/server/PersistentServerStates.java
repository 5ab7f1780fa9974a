package dev.mpp.core.service.server;

import static dev.mpp.core.model.MppCommand.mpp;
import static java.util.stream.Collectors.joining;

import dev.mpp.core.event.OverrideRegistry;
import dev.mpp.core.event.SiteCommand;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.event.StepContext;
import dev.mpp.core.lease.LeaseClock;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.DataDeclaration;
import dev.mpp.core.model.GtidSet;
import dev.mpp.core.model.LossEvidence;
import dev.mpp.core.model.OperatorResult;
import dev.mpp.core.model.PersistentServerState;
import dev.mpp.core.model.Remedy;
import dev.mpp.core.model.ReplicationIntegrity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.pool.PoolState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds and persists the {@link PersistentServerState} of each local server of one service. The
 * same object is used whether this process manages the service, observes it or mirrors the site's
 * other instance. Event-loop thread only.
 */
public final class PersistentServerStates {
  /** A restored backup of a busy server lacks more than this much time. */
  private static final long POSITION_SAVE_INTERVAL_NANOS = 60_000_000_000L;

  /** Limits the accumulated causes when an administrator tries one setting after another. */
  private static final int MAX_CAUSE_LENGTH = 500;

  public final OverrideRegistry overrides = new OverrideRegistry();

  private final ServiceName service;
  private final Map<ServerAddress, PersistentServerState> states = new HashMap<>();
  private final Map<ServerAddress, PersistentServerState> persisted = new HashMap<>();

  /**
   * Servers on which this process has seen prepared XA transactions. Only this process can tell
   * when they end.
   */
  private final Set<ServerAddress> serversWithPreparedXa = new HashSet<>();

  /** The settings that caused a risk in each server's latest poll; empty text if none did. */
  private final Map<ServerAddress, String> riskySettings = new HashMap<>();

  private long positionSavedAtNanos = LeaseClock.NEVER;

  public PersistentServerStates(ServiceName service) {
    this.service = service;
  }

  /** Loads a state from disk, unless the site's other instance has already supplied a newer one. */
  public void restore(ServerAddress server, PersistentServerState stored) {
    persisted.put(server, stored);
    states.putIfAbsent(server, stored);
  }

  /** Returns the server's stored state, or the empty state if there is none. */
  public PersistentServerState get(ServerAddress server) {
    return states.getOrDefault(server, PersistentServerState.EMPTY);
  }

  // Consistency risks

  /**
   * Remembers the persistent findings of a poll and returns its facts with the earlier findings
   * added.
   *
   * @param replica whether the server must have another server's writes; for a managed service,
   *     whether it is read-only
   */
  public ServerFacts mergeWithPoll(ServerAddress server, ServerFacts poll, boolean replica) {
    riskySettings.put(
        server,
        poll.integrity().risks().entrySet().stream()
            .filter(risk -> risk.getKey().isCausedBySetting())
            .map(Map.Entry::getValue)
            .collect(joining(", ")));
    return merge(server, poll, replica);
  }

  private ServerFacts merge(ServerAddress server, ServerFacts poll, boolean replica) {
    ReplicationIntegrity polled = poll.integrity();
    PersistentServerState previous = get(server);
    if (polled.risks().isEmpty()
        && polled.harmlessGtids().isEmpty()
        && previous.risks().isEmpty()
        && previous.harmlessGtids().isEmpty()
        && previous.unnotifiedServers().equals(polled.unnotifiedServers())) {
      return poll; // The common case.
    }
    Map<ConsistencyRisk, String> persistentRisks =
        replica ? mergePersistentRisks(previous.risks(), poll) : previous.risks();
    if (polled.risks().containsKey(ConsistencyRisk.RECOVERED_XA)) {
      serversWithPreparedXa.add(server);
    } else if (replica && serversWithPreparedXa.remove(server)) {
      persistentRisks.remove(ConsistencyRisk.RECOVERED_XA);
    }
    String harmless = mergeHarmlessGtids(previous.harmlessGtids(), poll);
    states.put(server, previous.withRisks(persistentRisks, harmless));
    Map<ConsistencyRisk, String> risks = new TreeMap<>(polled.risks());
    if (replica) {
      persistentRisks.forEach(risks::putIfAbsent);
      if (risks.containsKey(ConsistencyRisk.FILTERING_CHANGES)) {
        risks.remove(ConsistencyRisk.SKIPPED_CHANGES); // The cause is still active.
      }
    }
    return poll.withIntegrity(
        polled
            .with()
            .risks(risks)
            .harmlessGtids(harmless)
            .unnotifiedServers(previous.unnotifiedServers())
            .build());
  }

  /**
   * Adds the poll's persistent risks to the previous ones. Filtered rows stay missing after the
   * filter is removed.
   */
  private static Map<ConsistencyRisk, String> mergePersistentRisks(
      Map<ConsistencyRisk, String> previous, ServerFacts poll) {
    Map<ConsistencyRisk, String> next = new TreeMap<>(previous);
    poll.integrity()
        .risks()
        .forEach(
            (risk, cause) -> {
              ConsistencyRisk persistentForm =
                  risk == ConsistencyRisk.FILTERING_CHANGES
                      ? ConsistencyRisk.SKIPPED_CHANGES
                      : risk;
              if (persistentForm.isPersistent()) {
                next.merge(persistentForm, cause, PersistentServerStates::combineCauses);
              }
            });
    return next;
  }

  /**
   * Merges two cause descriptions, newest first, without repetition and within the length limit.
   */
  private static String combineCauses(String previous, String current) {
    String combined =
        previous.contains(current)
            ? previous
            : current.contains(previous) ? current : current + "; before: " + previous;
    return combined.length() <= MAX_CAUSE_LENGTH
        ? combined
        : combined.substring(0, MAX_CAUSE_LENGTH - 1) + "…";
  }

  /**
   * Returns the facts for a comparison with the ACTIVE server, with the harmless transactions of
   * all local servers, since their replicas have them too. Do not store the result: a reseeded
   * server reuses those GTIDs.
   */
  public ServerFacts withAllLocalHarmlessGtids(ServerFacts facts) {
    return facts.withHarmlessGtids(
        states.values().stream()
            .map(PersistentServerState::harmlessGtids)
            .filter(gtids -> !gtids.isEmpty())
            .collect(joining(",")));
  }

  /**
   * Returns the union of the stored and newly polled GTIDs of transactions that change no rows. The
   * stored GTIDs are dropped if the server was reseeded.
   */
  private static String mergeHarmlessGtids(String previous, ServerFacts poll) {
    String polled = poll.integrity().harmlessGtids();
    boolean sameData = previous.isEmpty() || poll.executed().contains(GtidSet.parse(previous));
    String retained = sameData ? previous : "";
    return polled.isEmpty() || polled.equals(retained)
        ? retained
        : GtidSet.parse(retained.isEmpty() ? polled : retained + "," + polled).toString();
  }

  /**
   * Changes the server's risks in memory without persisting them.
   *
   * @param change edits a map from each risk to its cause
   */
  private void updateRisks(ServerAddress server, Consumer<Map<ConsistencyRisk, String>> change) {
    Map<ConsistencyRisk, String> risks = new TreeMap<>(get(server).risks());
    change.accept(risks);
    states.put(server, get(server).withRisks(risks, get(server).harmlessGtids()));
  }

  /** Adds a risk in memory without persisting it. An existing risk keeps its original cause. */
  public void addRisk(ServerAddress server, ConsistencyRisk risk, String cause) {
    updateRisks(server, risks -> risks.putIfAbsent(risk, cause));
  }

  /**
   * Persists and publishes the servers whose sites must still learn that this server did not send
   * them all its writes.
   */
  public void setUnnotifiedServers(
      LocalServerState server, List<ServerAddress> servers, StepContext step) {
    states.put(server.address, get(server.address).withUnnotifiedServers(servers));
    boolean unused = persistIfChanged(server.address, step);
    refreshFacts(server);
  }

  /**
   * Merges the stored state into the server's last facts without a poll. The server may be down,
   * and the site's other instance knows only what is published.
   */
  public void refreshFacts(LocalServerState server) {
    server
        .polls
        .facts()
        .ifPresent(
            facts -> server.polls.replaceFacts(merge(server.address, facts, facts.isReadOnly())));
  }

  /**
   * Marks the server as lacking rows if it replicated from a source that lacks them, because they
   * are also missing from that source's binary log.
   *
   * @return whether the server receives from the source or did after {@code sinceNanos}
   */
  public boolean inheritMissingRows(
      ServerAddress source, LocalServerState server, long sinceNanos) {
    boolean received = server.polls.hasReceivedFrom(source, sinceNanos);
    if (received) {
      addRisk(
          server.address, ConsistencyRisk.SKIPPED_CHANGES, "inherited from its source " + source);
    }
    return received;
  }

  /** Refuses {@code --data-complete} if the next poll would bring the server's risk back. */
  public Optional<OperatorResult> checkDeclaration(
      LocalServerState server, SiteEvent.OperatorRecover request) {
    String settings = riskySettings.getOrDefault(server.address, "");
    if (request.declaration() != DataDeclaration.COMPLETE
        || request.force()
        || settings.isEmpty()
        || server.polls.pollFailure() != null
        || !hasClearableRisk(server.address)) {
      return Optional.empty();
    }
    return Optional.of(
        OperatorResult.refused(
            "the cause of the risk is still in effect on %s (%s)"
                .formatted(server.address, settings),
            Remedy.of(
                "remove the cause, compare the tables, then run",
                mpp("recover", server.address, "--data-complete"))));
  }

  /**
   * Clears the server's risks if the operator has declared its data complete. Polls report a
   * skipped transaction repeatedly, so the poller is also told to stop.
   */
  public void onOperatorRecover(
      LocalServerState server, DataDeclaration declaration, StepContext step) {
    if (declaration == DataDeclaration.NONE) {
      return;
    }
    boolean reseeded = declaration == DataDeclaration.RESEEDED;
    Set<ConsistencyRisk> risks = get(server.address).risks().keySet();
    boolean reportedByPolls =
        risks.contains(ConsistencyRisk.SKIPPED_CHANGES)
            || risks.contains(ConsistencyRisk.RECOVERED_XA)
            || risks.contains(ConsistencyRisk.UNLOGGED_WRITES);
    if ((reportedByPolls || reseeded) && server.polls.pollFailure() == null) {
      step.emit(new SiteCommand.MarkRepaired(service, server.address));
    }
    clearRisks(server.address);
  }

  /** Returns whether the server has a risk that {@link #clearRisks} removes. */
  public boolean hasClearableRisk(ServerAddress server) {
    return get(server).risks().keySet().stream()
        .anyMatch(risk -> risk != ConsistencyRisk.OLDER_COPY);
  }

  /**
   * Clears the server's risks because an operator has repaired its data or because it is ACTIVE and
   * now the reference.
   */
  public void clearRisks(ServerAddress server) {
    if (hasClearableRisk(server)) {
      // The older-copy risk ends only when the position shows it.
      updateRisks(server, risks -> risks.keySet().retainAll(Set.of(ConsistencyRisk.OLDER_COPY)));
    }
  }

  /**
   * Persists that the server lacks a position which it had while ACTIVE.
   *
   * @param formerPosition null clears the risk
   */
  public void setOlderCopy(
      ServerAddress server, @Nullable ActivePosition formerPosition, StepContext step) {
    updateRisks(server, risks -> risks.remove(ConsistencyRisk.OLDER_COPY));
    if (formerPosition != null) {
      updateRisks(server, risks -> risks.put(ConsistencyRisk.OLDER_COPY, "some"));
      states.put(
          server,
          get(server)
              .withLastActivePosition(
                  Optional.of(formerPosition.executed()), true, formerPosition.wallMillis()));
    }
    boolean unused = persistIfChanged(server, step);
  }

  /**
   * Replaces the server's risks with those that the site's acting instance publishes.
   *
   * @param replica whether the server is a replica; if not, its risks are cleared
   */
  public void mirrorActingInstance(ServerAddress server, ServerFacts facts, boolean replica) {
    Map<ConsistencyRisk, String> risks = replica ? mergePersistentRisks(Map.of(), facts) : Map.of();
    ReplicationIntegrity integrity = facts.integrity();
    states.put(
        server,
        get(server)
            .withRisks(risks, integrity.harmlessGtids())
            .withUnnotifiedServers(integrity.unnotifiedServers()));
  }

  /** Persists {@link PersistentServerState#splitBrain()}. */
  public void setSplitBrain(ServerAddress server, Optional<String> period, StepContext step) {
    states.put(server, get(server).withSplitBrain(period));
    boolean unused = persistIfChanged(server, step);
  }

  /**
   * Persists whether an unreachable server still needs to be fenced, so that the fence continues
   * after an MPP restart.
   */
  public void setFencePending(ServerAddress server, boolean pending, StepContext step) {
    if (get(server).fencePending() != pending) {
      states.put(server, get(server).withFencePending(pending));
      boolean unused = persistIfChanged(server, step);
    }
  }

  // Loss evidence

  /** Returns the stored evidence of the pool's servers. */
  public LossEvidence lossEvidence(PoolState pool) {
    LossEvidence evidence = LossEvidence.NONE;
    for (PoolState.Server server : pool.servers()) {
      evidence = evidence.plus(get(server.address()).losses());
    }
    return evidence;
  }

  /** Persists the part of the evidence that belongs to the server. */
  public void saveLossEvidence(ServerAddress server, LossEvidence evidence, StepContext step) {
    LossEvidence own = evidence.storedWith(server);
    if (!own.equals(get(server).losses())) {
      states.put(server, get(server).withLosses(own));
      boolean unused = persistIfChanged(server, step);
    }
  }

  // Last ACTIVE position

  /**
   * Returns the position that a local server had while ACTIVE as stored on disk, without monotonic
   * times, or null.
   */
  public @Nullable ActivePosition storedActivePosition(ServerObservation observation) {
    PersistentServerState stored = get(observation.address());
    long never = LeaseClock.NEVER;
    return stored
        .lastActivePosition()
        .map(
            formerPosition ->
                new ActivePosition(
                    observation.site(),
                    observation.address(),
                    formerPosition,
                    never,
                    never,
                    stored.positionWallMillis(),
                    false,
                    never))
        .orElse(null);
  }

  /**
   * Persists the local ACTIVE server's position, normally at most once a minute.
   *
   * @param durable whether the position is certainly on the server's disk
   */
  public void saveActivePosition(ActivePosition position, boolean durable, StepContext step) {
    clearActivePositions(Optional.of(position.server()), step);
    PersistentServerState last = get(position.server());
    GtidSet formerPosition = last.lastActivePosition().orElse(null);
    if (formerPosition != null
        && positionSavedAtNanos != LeaseClock.NEVER
        && (formerPosition.equals(position.executed())
            || step.nowNanos() - positionSavedAtNanos < POSITION_SAVE_INTERVAL_NANOS
                && position.executed().contains(formerPosition))) {
      // A reset binary log is saved immediately, so that it is not mistaken for an older copy.
      return;
    }
    positionSavedAtNanos = step.nowNanos();
    states.put(
        position.server(),
        last.withLastActivePosition(
            Optional.of(position.executed()), durable, position.wallMillis()));
    boolean unused = persistIfChanged(position.server(), step);
  }

  /**
   * Deletes the stored positions and older-copy risks of servers that another ACTIVE server has
   * succeeded.
   *
   * @param newActive the local server to exempt; empty if the ACTIVE server is at another site
   */
  public void clearActivePositions(Optional<ServerAddress> newActive, StepContext step) {
    for (ServerAddress server :
        states.isEmpty() ? List.<ServerAddress>of() : List.copyOf(states.keySet())) {
      if (get(server).lastActivePosition().isPresent() && !newActive.equals(Optional.of(server))) {
        updateRisks(server, risks -> risks.remove(ConsistencyRisk.OLDER_COPY));
        states.put(server, get(server).withLastActivePosition(Optional.empty(), false, 0));
        positionSavedAtNanos = LeaseClock.NEVER;
        boolean unused = persistIfChanged(server, step);
      }
    }
  }

  /**
   * Emits a command to store the server's state if it has changed.
   *
   * @return whether its consistency risks changed
   */
  public boolean persistIfChanged(ServerAddress server, StepContext step) {
    PersistentServerState current = get(server);
    PersistentServerState previous = persisted.getOrDefault(server, PersistentServerState.EMPTY);
    if (current.equals(previous)) {
      return false;
    }
    persisted.put(server, current);
    step.emit(new SiteCommand.PersistServerState(service, server, current));
    return !current.risks().equals(previous.risks());
  }
}
