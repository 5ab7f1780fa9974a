package dev.mpp.core.model;

import dev.mpp.core.Buildable;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Evidence on whether a replica that acknowledged a transaction also has its rows. GTID positions
 * cannot show this, because filtered transactions count as executed.
 *
 * @param relayLog identifies the relay log that holds the unapplied transactions
 * @param risks the reasons why rows may be missing, each with its cause
 * @param binlogProblem what keeps commits from reaching replicas, if anything
 * @param nonDurableSettings the settings under which a host crash loses commits; empty if none
 * @param harmlessGtids transactions that the server wrote while read-only and that change no rows;
 *     empty if none
 * @param unnotifiedServers servers of other sites that were not sent everything this server wrote
 *     while ACTIVE, and whose sites do not report that risk yet
 * @param namedChannelSources for a read-only server, the {@code host:port} source of each named
 *     channel and whether it is connected
 */
@Buildable
public record ReplicationIntegrity(
    RelayLogId relayLog,
    Map<ConsistencyRisk, String> risks,
    Optional<BinlogProblem> binlogProblem,
    String nonDurableSettings,
    String harmlessGtids,
    List<ServerAddress> unnotifiedServers,
    Map<String, Boolean> namedChannelSources)
    implements ReplicationIntegrityBuilder.With {
  public static final ReplicationIntegrity INTACT =
      new ReplicationIntegrity(
          RelayLogId.UNKNOWN, Map.of(), Optional.empty(), "", "", List.of(), Map.of());

  public ReplicationIntegrity {
    risks = Collections.unmodifiableMap(new TreeMap<>(risks));
    unnotifiedServers = List.copyOf(unnotifiedServers);
    namedChannelSources = Collections.unmodifiableMap(new TreeMap<>(namedChannelSources));
  }

  /**
   * Creates the evidence from a single poll.
   *
   * @param filterCause why received transactions are omitted or applied differently: settings as
   *     {@code name=value}; empty if there is no cause
   * @param delaySeconds the configured replication delay
   */
  public static ReplicationIntegrity ofPoll(
      RelayLogId relayLog,
      String filterCause,
      long delaySeconds,
      Optional<BinlogProblem> binlogProblem,
      String nonDurableSettings) {
    return INTACT
        .with()
        .relayLog(relayLog)
        .binlogProblem(binlogProblem)
        .nonDurableSettings(nonDurableSettings)
        .build()
        .withRisk(ConsistencyRisk.FILTERING_CHANGES, filterCause)
        .withRisk(
            ConsistencyRisk.REPLICATION_DELAY, delaySeconds > 0 ? Long.toString(delaySeconds) : "");
  }

  /**
   * Returns a copy with an additional risk.
   *
   * @param cause what caused the risk; if empty, no risk is added
   */
  public ReplicationIntegrity withRisk(ConsistencyRisk risk, String cause) {
    if (cause.isEmpty()) {
      return this;
    }
    Map<ConsistencyRisk, String> newRisks = new TreeMap<>(risks);
    newRisks.put(risk, cause);
    return withRisks(newRisks);
  }

  /** Returns whether none of the server's commits can be replicated. */
  public boolean isBinlogOff() {
    return binlogProblem.filter(BinlogProblem::affectsAllCommits).isPresent();
  }

  /** Returns whether the server's tables may hold commits that no binary log contains. */
  public boolean hasUnloggedWrites() {
    return risks.containsKey(ConsistencyRisk.UNLOGGED_WRITES);
  }

  /**
   * Returns whether the server has reverted rows that are not known to match the ACTIVE server's.
   */
  public boolean hasDoubtfulRevert() {
    return risks.keySet().stream().anyMatch(ConsistencyRisk::followsRevert);
  }

  public ReplicationIntegrity withBinlogOff() {
    return withBinlogProblem(
        Optional.of(BinlogProblem.of(BinlogProblem.Kind.DISABLED_AFTER_ERROR)));
  }

  /** Returns a copy whose relay log identity names the server. */
  public ReplicationIntegrity withServer(ServerAddress server) {
    return relayLog.isKnown() ? withRelayLog(relayLog.withServer(server)) : this;
  }

  /** Returns whether this replica may pass on less to its own replicas than it received. */
  public boolean isIncompleteSource() {
    return binlogProblem.isPresent()
        || risks.containsKey(ConsistencyRisk.BINLOG_GAP)
        || risks.containsKey(ConsistencyRisk.FILTERING_CHANGES)
        || risks.containsKey(ConsistencyRisk.SKIPPED_CHANGES);
  }

  /** Returns the cause of the risk, or an empty string if the server does not have it. */
  public String causeOf(ConsistencyRisk risk) {
    return risks.getOrDefault(risk, "");
  }

  /**
   * Lists the causes for which the server's rows may differ from the ACTIVE server's even after it
   * has applied everything. Returns an empty string if there are none.
   */
  public String missingRowCauses() {
    return risks.entrySet().stream()
        .filter(
            entry ->
                entry.getKey() != ConsistencyRisk.REPLICATION_DELAY
                    && entry.getKey() != ConsistencyRisk.OLDER_COPY)
        .filter(entry -> entry.getKey() != ConsistencyRisk.BINLOG_GAP)
        .filter(entry -> entry.getKey() != ConsistencyRisk.UNLOGGED_WRITES)
        .filter(entry -> entry.getKey() != ConsistencyRisk.UNVERIFIED_REVERT)
        .map(Map.Entry::getValue)
        .collect(Collectors.joining(", "));
  }
}
