package dev.mpp.cli.init;

import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.DiscoveredServer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Servers connected by replication, which become one service.
 *
 * <p>If exactly one server does not replicate, it is the primary, even if it could not be
 * inspected. If several do not (stopped I/O threads) or all do (a cycle), the preference is:
 * committing writes, writable, most replicas, given first.
 *
 * @param members the pool members, primary first
 * @param sources each server's configured source
 * @param readOnly members that must never become ACTIVE
 * @param externalReplicas replicas outside the pools, each mapped to a member of the site that will
 *     repoint it
 */
record SurveyedTopology(
    List<SurveyedServer> members,
    Map<SurveyedServer, SurveyedServer> sources,
    Set<SurveyedServer> readOnly,
    Map<SurveyedServer, SurveyedServer> externalReplicas) {

  /**
   * Used if no replication account is found. A dedicated name ensures that preparation changes no
   * existing password.
   */
  private static final String DEFAULT_REPLICATION_USER = "mpp_repl";

  /** The default of {@code lag-limit}. */
  private static final long DEFAULT_LAG_LIMIT_SECONDS = 30;

  SurveyedServer primary() {
    return members.getFirst();
  }

  /**
   * Returns the kind of service that the members form. In a cluster, the first member is the
   * initial writer.
   */
  ServiceKind kind() {
    return primary().galera().isEnabled() ? ServiceKind.CLUSTER : ServiceKind.FAILOVER;
  }

  /** Returns the pool members followed by the external replicas. */
  List<SurveyedServer> allServers() {
    return Stream.concat(members.stream(), externalReplicas.keySet().stream()).toList();
  }

  /** Returns the channels from outside sources that any member has. */
  List<String> outsideChannels() {
    return members.stream().flatMap(m -> m.outsideChannels.stream()).distinct().toList();
  }

  List<SurveyedServer> replicas() {
    return members.subList(1, members.size());
  }

  /** How a replica logs in at its source, preferring a replica that verifies the certificate. */
  Optional<DiscoveredServer.Source> existingReplicationLogin() {
    return replicas().stream() // The primary's settings would be leftovers.
        .flatMap(m -> m.sources().stream())
        .filter(s -> !s.account().isEmpty())
        .max(Comparator.comparing(s -> s.tls() && !s.certificates().caFile().isEmpty()));
  }

  /** Returns the replication account to configure, or empty for a single server. */
  Optional<String> replicationUser() {
    String account =
        existingReplicationLogin()
            .map(DiscoveredServer.Source::account)
            .filter(SurveyedTopology::isValidUserName)
            .orElse(DEFAULT_REPLICATION_USER);
    return replicas().isEmpty() || !kind().usesBinlogReplication()
        ? Optional.empty()
        : Optional.of(account);
  }

  /**
   * Returns whether {@link #replicationUser} is in use already, so that its password must be kept.
   */
  boolean usesExistingReplicationAccount() {
    return existingReplicationLogin()
        .filter(source -> isValidUserName(source.account()))
        .isPresent();
  }

  /** Returns whether both the configuration and {@link Credentials} accept the name. */
  private static boolean isValidUserName(String account) {
    return account.length() <= 32 && !account.matches(".*['\"`\\\\\\s].*");
  }

  /** Returns whether the primary currently waits for semi-sync ACKs. */
  boolean usesSemiSync() {
    return primary().details.filter(DiscoveredServer::semiSync).isPresent();
  }

  /** Returns whether a second site or a third server allows {@code rpo: zero}. */
  boolean supportsRpoZero(SiteLayout sites) {
    return isMultiSite(sites) || replicas().size() >= 2;
  }

  boolean isMultiSite(SiteLayout sites) {
    return sites.names().stream().filter(s -> !sites.serversAt(s, this).isEmpty()).count() >= 2;
  }

  /**
   * Returns a topology that reclassifies replicas not meant for promotion:
   *
   * <ul>
   *   <li>A replica stays a candidate if no promotable replica would remain or if it has replicas
   *       itself. The checks report what to change.
   *   <li>A slightly delayed replica at a site with a promotable server becomes a read-only pool
   *       member.
   *   <li>A replica that is filtered, writable or delayed beyond the lag limit becomes an external
   *       replica.
   * </ul>
   *
   * @param sites the layout of all servers
   */
  SurveyedTopology classifyReplicas(SiteLayout sites) {
    if (replicas().stream().noneMatch(m -> m.notPromotableReason().isEmpty())) {
      return this;
    }
    List<SurveyedServer> notPromotable =
        replicas().stream()
            .filter(m -> !m.notPromotableReason().isEmpty() && !sources.containsValue(m))
            .toList();
    Set<SurveyedServer> delayed = new HashSet<>();
    Map<SurveyedServer, SurveyedServer> external = new LinkedHashMap<>();
    for (SurveyedServer m : notPromotable) {
      Optional<SurveyedServer> promotableAtSite =
          sites.serversAt(sites.siteOf(m, this), this).stream()
              .filter(o -> !notPromotable.contains(o))
              .findFirst();
      boolean hasFullCopy = !m.isWritable() && m.defaultSource().orElseThrow().filters().isEmpty();
      if (hasFullCopy
          && m.delaySeconds() < DEFAULT_LAG_LIMIT_SECONDS
          && promotableAtSite.isPresent()) {
        delayed.add(m);
      } else {
        external.put(m, promotableAtSite.orElse(primary()));
      }
    }
    List<SurveyedServer> poolMembers =
        members.stream().filter(m -> !external.containsKey(m)).toList();
    return new SurveyedTopology(poolMembers, sources, delayed, external);
  }

  /** Groups the discovered servers into one topology per set connected by replication. */
  static List<SurveyedTopology> partition(TopologyDiscovery discovery) {
    Map<SurveyedServer, SurveyedServer> sources = new HashMap<>();
    Set<SurveyedServer> replicating = new HashSet<>();
    for (SurveyedServer m : discovery.members()) {
      DiscoveredServer.Source s = m.defaultSource().orElse(null);
      SurveyedServer source = s == null ? null : discovery.sourceOf(m, s).orElse(null);
      if (s == null || source == null || source.equals(m)) {
        continue;
      }
      if (s.ioThreadStarted() || !m.isWritable() || source.problem.isEmpty()) {
        sources.put(m, source);
      }
      if (s.ioThreadStarted()) {
        replicating.add(m);
      }
    }
    List<SurveyedTopology> topologies = new ArrayList<>();
    for (SurveyedServer m : discovery.members()) {
      if (topologies.stream().noneMatch(t -> t.members.contains(m))) {
        topologies.add(
            buildTopology(connectedServers(m, discovery.members(), sources), sources, replicating));
      }
    }
    return topologies;
  }

  /** Returns the servers connected to the given one, in discovery order. */
  private static List<SurveyedServer> connectedServers(
      SurveyedServer from, List<SurveyedServer> all, Map<SurveyedServer, SurveyedServer> sources) {
    // Each server has at most one source, so servers are connected exactly if their source chains
    // intersect.
    List<SurveyedServer> sourceChain = sourceChain(from, sources);
    return all.stream()
        .filter(m -> sourceChain(m, sources).stream().anyMatch(sourceChain::contains))
        .toList();
  }

  /** Returns the server and its transitive sources, stopping at a cycle. */
  private static List<SurveyedServer> sourceChain(
      SurveyedServer from, Map<SurveyedServer, SurveyedServer> sources) {
    List<SurveyedServer> sourceChain = new ArrayList<>();
    for (SurveyedServer current = from;
        current != null && !sourceChain.contains(current);
        current = sources.get(current)) {
      sourceChain.add(current);
    }
    return sourceChain;
  }

  private static SurveyedTopology buildTopology(
      List<SurveyedServer> connected,
      Map<SurveyedServer, SurveyedServer> sources,
      Set<SurveyedServer> replicating) {
    List<SurveyedServer> candidates =
        connected.stream().filter(m -> !replicating.contains(m)).toList();
    if (candidates.isEmpty()) {
      candidates = connected.stream().filter(m -> isInCycle(m, sources)).toList();
    }
    SurveyedServer primary =
        candidates.stream()
            .max(
                Comparator.comparing((SurveyedServer m) -> m.committedWrites)
                    .thenComparing(SurveyedServer::isWritable)
                    .thenComparingLong(m -> sources.values().stream().filter(m::equals).count())
                    .thenComparingInt(m -> -connected.indexOf(m)))
            .orElseThrow();
    Map<SurveyedServer, SurveyedServer> ownSources = new HashMap<>(sources);
    ownSources.keySet().retainAll(connected);
    List<SurveyedServer> members =
        connected.stream()
            .sorted(Comparator.comparingInt(m -> hopsFromPrimary(m, primary, ownSources)))
            .toList();
    return new SurveyedTopology(members, ownSources, Set.of(), Map.of());
  }

  /**
   * Returns the replication distance to the primary. Closer servers are listed, and therefore
   * promoted, first.
   */
  private static int hopsFromPrimary(
      SurveyedServer member, SurveyedServer primary, Map<SurveyedServer, SurveyedServer> sources) {
    int steps = sourceChain(member, sources).indexOf(primary);
    return steps < 0 ? Integer.MAX_VALUE : steps;
  }

  /**
   * Returns whether the server is part of a replication loop.
   *
   * @param sources each replica's source
   */
  private static boolean isInCycle(
      SurveyedServer member, Map<SurveyedServer, SurveyedServer> sources) {
    return member.equals(sources.get(sourceChain(member, sources).getLast()));
  }
}
