package dev.mpp.node.api;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.view.snapshot.NodeSnapshot;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A reachable server that a forced takeover could promote.
 *
 * @param isFailed whether the server needs {@code mpp recover} before it can be promoted
 */
record TakeoverTarget(SiteId site, ServerAddress address, ServerFacts facts, boolean isFailed) {

  /** Lists the servers of all reachable sites, those of the local site first. */
  static List<TakeoverTarget> findAll(NodeSnapshot snapshot, ServiceName service, long nowNanos) {
    List<SiteId> sites = new ArrayList<>(List.of(snapshot.localView().site()));
    snapshot.sites().stream().filter(site -> !sites.contains(site)).toList().forEach(sites::add);
    List<TakeoverTarget> targets = new ArrayList<>();
    for (SiteId site : sites) {
      snapshot
          .freshServers(site, service, nowNanos)
          .filter(server -> server.type() != ServerType.READ_ONLY)
          .filter(server -> server.pollFailure().isEmpty() && server.facts().isPresent())
          .map(
              server ->
                  new TakeoverTarget(
                      site,
                      server.address(),
                      server.facts().orElseThrow(),
                      server.state().isFailed() && !server.admitted()))
          .forEach(targets::add);
    }
    return targets;
  }

  /**
   * Returns the server that has received the most; of equal servers, the first. A server whose GTID
   * position may include rows that it lacks comes last.
   */
  static Optional<TakeoverTarget> findMostAdvanced(List<TakeoverTarget> targets) {
    return targets.stream().reduce((best, next) -> next.isAheadOf(best) ? next : best);
  }

  private boolean isAheadOf(TakeoverTarget other) {
    boolean isComplete = facts.integrity().missingRowCauses().isEmpty();
    if (isComplete != other.facts.integrity().missingRowCauses().isEmpty()) {
      return isComplete;
    }
    return hasTransactionsOf(other) && !other.hasTransactionsOf(this);
  }

  boolean hasTransactionsOf(TakeoverTarget other) {
    return facts.executedOrReceived().contains(other.facts.significantTransactions());
  }

  /** Counts this server's transactions that the other server lacks, as text. */
  String describeLeadOver(TakeoverTarget other) {
    return facts
        .significantTransactions()
        .transactionsMissingFrom(other.facts.executedOrReceived())
        .describeCount();
  }
}
