package dev.mpp.core.service.singlesite;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.WriteLoss;
import dev.mpp.core.service.continuity.WriterDiscovery;
import dev.mpp.core.service.continuity.WriterSearch;
import dev.mpp.core.service.server.ErrantTransactionDetector;
import dev.mpp.core.service.server.LocalServerState;
import dev.mpp.core.service.server.ServerObservation;
import dev.mpp.core.service.state.LocalPoolState;
import dev.mpp.core.service.state.ServiceContext;
import dev.mpp.core.service.state.ServiceOwnership;
import dev.mpp.core.service.state.ServiceTopology;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Looks for the server that the previous process of a single site left writable.
 *
 * <pre>
 * writable servers in the pool            result
 * --------------------------------------  ------------------------------------------
 * one, previously ACTIVE or complete      becomes ACTIVE unchanged in the next epoch
 * none yet, a server has not answered     wait briefly
 * one other that lacks transactions       fence all servers first
 * none, or several                        fence all servers first
 * </pre>
 *
 * <p>No promotion can be in progress while a server is writable: the previous process promoted only
 * after fencing all others, and this one promotes none during discovery. No other site could hold
 * the lease, so there is no need to wait for the previous lease to expire. Event-loop thread only.
 */
public final class SingleSiteWriterSearch implements WriterSearch {
  /** Enough for two polls of each server, which an errant-transaction check needs. */
  private static final long COMPARE_TIMEOUT_NANOS = 10_000_000_000L;

  /** A condition that blocks the role for this long would also block it with an ACTIVE server. */
  private static final long RESUME_TIMEOUT_NANOS = 20_000_000_000L;

  private final ServiceTopology topology;
  private final ServiceOwnership ownership;
  private final LocalPoolState localPool;

  /** The servers that were ACTIVE in the state stored by the previous process. */
  private final Set<ServerAddress> previouslyActive;

  private final Map<ServerAddress, ErrantTransactionDetector> errantDetectors = new HashMap<>();

  public SingleSiteWriterSearch(ServiceContext context, Set<ServerAddress> previouslyActive) {
    this.topology = context.topology();
    this.ownership = context.ownership();
    this.localPool = context.localPool();
    this.previouslyActive = previouslyActive;
  }

  @Override
  public boolean mayFindWriter() {
    return true;
  }

  @Override
  public boolean mayStayWritable(LocalServerState server, @Nullable LocalServerState found) {
    return found == null || found == server;
  }

  @Override
  public Result search(boolean hasFound, long elapsedNanos, long nowNanos) {
    if (ownership.localMaintenance().isPresent()) {
      return new Result.Failed("an operator has taken this site out of service");
    }
    List<LocalServerState> writers =
        localPool.localServers().stream().filter(local -> local.polls.isWritable()).toList();
    if (writers.size() > 1) {
      return new Result.Failed("several servers are writable: " + formatAddresses(writers));
    }
    if (writers.isEmpty()) {
      return WriterDiscovery.awaitFirstPolls(localPool, elapsedNanos);
    }
    LocalServerState writer = writers.getFirst();
    Optional<String> problem =
        WriterDiscovery.findReasonAgainstResume(topology, localPool, writer)
            .or(() -> findMissingTransactions(writer, nowNanos));
    if (problem.isPresent()) {
      return new Result.Failed(problem.get());
    }
    if (elapsedNanos > RESUME_TIMEOUT_NANOS) {
      return new Result.Failed(writer.address + " could not be made ACTIVE in time");
    }
    if (hasFound || isComparisonComplete(writer)) {
      return new Result.Found(writer, "it stayed writable while MPP was down and remains ACTIVE");
    }
    return elapsedNanos > COMPARE_TIMEOUT_NANOS
        ? new Result.Failed(
            "the GTIDs of %s could not be compared with the other servers"
                .formatted(writer.address))
        : new Result.Undecided();
  }

  /** Describes the first server that has transactions which the writer lacks. */
  private Optional<String> findMissingTransactions(LocalServerState writer, long nowNanos) {
    if (previouslyActive.contains(writer.address)) {
      return Optional.empty(); // Transactions that only other servers have were already errant.
    }
    for (LocalServerState other : localPool.localServers()) {
      String missing = other == writer ? "" : transactionsMissingOnWriter(other, writer, nowNanos);
      if (!missing.isEmpty()) {
        return Optional.of(
            "%s is writable but is missing transactions that %s has: %s"
                .formatted(writer.address, other.address, missing));
      }
    }
    return Optional.empty();
  }

  /**
   * Formats the transactions that {@code other} has and the writer certainly lacks, or returns an
   * empty string.
   */
  private String transactionsMissingOnWriter(
      LocalServerState other, LocalServerState writer, long nowNanos) {
    if (other.polls.facts().isEmpty()) {
      return "";
    }
    ServerFacts writerFacts = writer.polls.requireFacts();
    if (!writerFacts.executed().isComparableTo(other.polls.facts().get().executed())) {
      return "transactions of a different flavor (MySQL or MariaDB)";
    }
    WriteLoss errant =
        errantDetectors
            .computeIfAbsent(
                other.address, address -> new ErrantTransactionDetector(topology::settleTimeNanos))
            .compare(
                other.polls.facts().get(),
                ServerObservation.ofActive(topology.localSite(), writer.address, writerFacts),
                nowNanos);
    return errant instanceof WriteLoss.Known known ? known.missing().gtids() : "";
  }

  /**
   * Returns whether the writer was previously ACTIVE or has all transactions of every reachable
   * server.
   */
  private boolean isComparisonComplete(LocalServerState writer) {
    if (previouslyActive.contains(writer.address)) {
      return true;
    }
    return localPool.localServers().stream()
        // This includes servers that have not been polled yet.
        .filter(other -> other != writer && other.polls.pollFailure() == null)
        .map(other -> errantDetectors.get(other.address))
        .allMatch(detector -> detector != null && detector.isClean());
  }

  private static String formatAddresses(List<LocalServerState> servers) {
    return String.join(", ", servers.stream().map(server -> server.address.toString()).toList());
  }
}
