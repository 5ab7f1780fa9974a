package dev.mpp.chaos.check;

import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Everything that clients observed during one run.
 *
 * @param faultAtNanos taken just before the fault was injected
 * @param oldActive the address of the ACTIVE server before the fault
 * @param failoverTarget the address of the server that takes over, or would
 * @param acks writes of the clients that follow DNS
 * @param localAcks writes of the clients next to each server, which partitions do not affect
 * @param finalRows all rows on the ACTIVE server at the end
 */
public record ClientHistory(
    long faultAtNanos,
    String oldActive,
    String failoverTarget,
    List<AcknowledgedWrite> acks,
    List<AcknowledgedWrite> localAcks,
    List<ServerProbeHistory> servers,
    List<DnsObservation> dnsAnswers,
    Set<RowKey> finalRows) {

  public ClientHistory {
    acks = List.copyOf(acks);
    localAcks = List.copyOf(localAcks);
    servers = List.copyOf(servers);
    dnsAnswers = List.copyOf(dnsAnswers);
    // Row keys have clustered hash codes, for which Set.copyOf is slow.
    finalRows = Collections.unmodifiableSet(new HashSet<>(finalRows));
  }

  public List<AcknowledgedWrite> allAcks() {
    return Stream.concat(acks.stream(), localAcks.stream()).toList();
  }

  private List<WriteAttempt> attemptsAt(
      String server, Function<ServerProbeHistory, List<WriteAttempt>> selector) {
    return servers.stream()
        .filter(history -> history.server().equals(server))
        .findFirst()
        .map(selector)
        .orElse(List.of());
  }

  List<WriteAttempt> oldActiveProbes() {
    return attemptsAt(oldActive, ServerProbeHistory::probes);
  }

  List<WriteAttempt> oldActiveFlags() {
    return attemptsAt(oldActive, ServerProbeHistory::flags);
  }

  /** Returns the write probes of all servers. */
  public List<WriteAttempt> probes() {
    return servers.stream().flatMap(history -> history.probes().stream()).toList();
  }
}
