package dev.mpp.core.service.health;

import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.ReplicationStatus;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.ServerView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds servers that replicate without errors from a chain of sources that does not lead to the
 * ACTIVE server. They look healthy but receive the wrong transactions or none.
 */
public final class ReplicationSourceWarnings {
  private ReplicationSourceWarnings() {}

  /**
   * Returns one warning per affected server, or none unless exactly one server is ACTIVE.
   *
   * @param servers the service's servers from all available views
   */
  public static List<NodeWarning> of(ServiceName service, List<ServerView> servers) {
    List<ServerView> active =
        servers.stream().filter(server -> server.state() == ServerState.ACTIVE).toList();
    if (active.size() != 1) {
      return List.of();
    }
    String activeAddress = active.getFirst().address().toString();
    Map<String, Optional<String>> sources = new HashMap<>();
    for (ServerView server : servers) {
      sources.put(
          server.address().toString(),
          connectedSource(server).map(source -> toConfiguredSpelling(source, servers)));
    }
    List<NodeWarning> warnings = new ArrayList<>();
    for (ServerView server : servers) {
      if (!server.address().toString().equals(activeAddress)
          && server.state() != ServerState.FAILED_OFFLINE) {
        checkSourceChain(server.address().toString(), activeAddress, sources)
            .ifPresent(
                warning ->
                    warnings.add(
                        new NodeWarning(
                            FaultCode.REPLICATION_SOURCE_WRONG,
                            server.address().toString(),
                            "%s: %s".formatted(service, warning))));
      }
    }
    return warnings;
  }

  /**
   * Returns the source only if the I/O thread is connected. The server's own poll reports other
   * problems.
   */
  private static Optional<String> connectedSource(ServerView server) {
    return server
        .facts()
        .flatMap(ServerFacts::replication)
        .filter(ReplicationStatus::ioThreadConnected)
        .map(ReplicationStatus::source);
  }

  /**
   * Follows the server's chain of replication sources and returns a warning if the chain loops or
   * reaches an unconfigured server, otherwise empty.
   *
   * @param sources each configured server's source, if any, by server address
   */
  private static Optional<String> checkSourceChain(
      String server, String activeAddress, Map<String, Optional<String>> sources) {
    Optional<String> directSource = sources.getOrDefault(server, Optional.empty());
    Optional<String> next = directSource;
    Set<String> visited = new HashSet<>(Set.of(server));
    while (next.isPresent() && !next.get().equals(activeAddress)) {
      if (!sources.containsKey(next.get())) {
        return Optional.of(
            ("%s replicates from %s, which is not in mpp.yml: MPP cannot tell whether"
                    + " that chain leads to ACTIVE %s")
                .formatted(
                    describePath(server, directSource.get(), next.get()),
                    next.get(),
                    activeAddress));
      }
      if (!visited.add(next.get())) {
        return Optional.of(
            "%s replicates from %s instead of ACTIVE %s"
                .formatted(server, directSource.get(), activeAddress));
      }
      next = sources.getOrDefault(next.get(), Optional.empty());
    }
    return Optional.empty();
  }

  /**
   * Returns the server's name, with its direct source added if the unknown source is further up the
   * replication chain.
   */
  private static String describePath(String server, String directSource, String unknownSource) {
    return directSource.equals(unknownSource) ? server : server + " (through " + directSource + ")";
  }

  private static String toConfiguredSpelling(String source, List<ServerView> servers) {
    return servers.stream()
        .filter(server -> server.address().matches(source))
        .map(server -> server.address().toString())
        .findFirst()
        .orElse(source);
  }
}
