package dev.mpp.core.service.consistency;

import dev.mpp.core.service.server.ServerObservation;
import java.util.List;
import java.util.Optional;

/**
 * Identifies the primary of a service that MPP does not manage from the state of its servers.
 *
 * <pre>
 * writable servers                                      primary
 * ----------------------------------------------------  -------------------------------------
 * one that does not replicate                           that one, despite writable replicas
 * several that do not replicate, only one has replicas  that one
 * several that do not replicate otherwise               unknown
 * one, replicating circularly with a read-only server   that one
 * only other replicas, or none                          none
 * </pre>
 *
 * @param all every server on which applications can write
 */
public record WritableServers(List<ServerObservation> all, Optional<ServerObservation> primary) {
  public WritableServers {
    all = List.copyOf(all);
  }

  /** Evaluates the servers of all sites. */
  public static WritableServers of(List<ServerObservation> servers) {
    List<ServerObservation> writers =
        servers.stream().filter(ServerObservation::isWritable).toList();
    List<ServerObservation> sources =
        writers.stream().filter(server -> !server.isIoThreadStarted()).toList();
    List<ServerObservation> withReplicas =
        (sources.isEmpty() ? writers : sources)
            .stream().filter(server -> hasReplica(server, servers)).toList();
    Optional<ServerObservation> primary =
        sources.size() == 1
            ? Optional.of(sources.getFirst())
            : withReplicas.size() == 1 ? Optional.of(withReplicas.getFirst()) : Optional.empty();
    return new WritableServers(writers, primary);
  }

  /** Returns whether any of the servers replicates from the source. */
  public static boolean hasReplica(ServerObservation source, List<ServerObservation> servers) {
    return servers.stream()
        .anyMatch(
            server ->
                server.facts().isPresent()
                    && server.isIoThreadStarted()
                    && server.hasSource(source));
  }

  /** Returns the writable servers that are neither the primary nor replicating. */
  public List<ServerObservation> independentWriters() {
    return all.stream()
        .filter(server -> !primary.equals(Optional.of(server)) && !server.isIoThreadStarted())
        .toList();
  }
}
