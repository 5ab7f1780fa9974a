package dev.mpp.cli.init;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.admin.revert.ReseedForecast;
import dev.mpp.node.mysql.check.DiscoveredServer;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * The result of a read-only inspection of running servers: their topology and the changes needed
 * before MPP can manage them.
 *
 * @param prepared whether {@code mpp mysql prepare} has nothing left to do
 */
public record TopologySurvey(
    List<SurveyedTopology> topologies,
    SiteLayout sites,
    RoundTrips roundTrips,
    InitFindings findings,
    boolean prepared) {
  private static final CheckId SERVICES = new CheckId("SERVICES");
  private static final CheckId SITE = new CheckId("SITE");
  private static final CheckId SITES = new CheckId("SITES");

  /** Opens a session with the operator's account. */
  public interface Opener {
    ServerSession open(ServerAddress address) throws IOException;
  }

  /**
   * Discovers and inspects all servers connected to the seeds by replication. Blocks for several
   * seconds.
   *
   * @param siteAssignments of the form {@code NAME=HOST,HOST:PORT}
   * @param outsideChannels the named channels whose sources are not surveyed
   * @param allowsAutoRejoin false if the operator has turned automatic rejoin off
   * @throws IllegalArgumentException if a site assignment is malformed or the topology is
   *     unsupported
   * @throws IOException if no server could be inspected; the message gives each reason
   */
  public static TopologySurvey run(
      List<ServerAddress> seeds,
      List<String> siteAssignments,
      List<String> allowedUntestedSeries,
      List<String> outsideChannels,
      boolean allowsAutoRejoin,
      Opener opener)
      throws IOException, InterruptedException {
    List<SiteLayout.Assignment> assignments =
        siteAssignments.stream().map(SiteLayout.Assignment::parse).toList();
    InitFindings findings = new InitFindings();
    try (TopologyDiscovery discovery =
        new TopologyDiscovery(opener, findings, assignments, outsideChannels)) {
      discovery.discoverFrom(seeds);
      if (discovery.members().stream().allMatch(m -> m.details.isEmpty())) {
        throw new IOException(
            String.join("; ", discovery.members().stream().map(m -> m.problem).toList()));
      }
      discovery.members().forEach(TopologySurvey::rejectClusterMember);
      if (discovery.members().stream().anyMatch(m -> m.galera().isEnabled())) {
        TopologySurvey survey = new GaleraSurvey(discovery.members(), findings).run(assignments);
        warnAboutUnusedSites(assignments, survey.topologies(), findings);
        return survey;
      }
      List<SurveyedTopology> topologies = new ArrayList<>(SurveyedTopology.partition(discovery));

      topologies.removeIf(topology -> reportIfAllUninspected(topology, findings));
      warnAboutUnusedSites(assignments, topologies, findings);
      SiteLayout initialLayout = SiteLayout.of(topologies, assignments);
      topologies.replaceAll(topology -> topology.classifyReplicas(initialLayout));
      SiteLayout sites = SiteLayout.of(topologies, assignments);

      boolean prepared = true;
      for (SurveyedTopology topology : topologies) {
        prepared &=
            new SurveyedTopologyCheck(discovery, topology, sites, findings, allowedUntestedSeries)
                .run();
        topology.primary().adminAccounts = AdministratorSurvey.selectAccounts(topology, findings);
        if (allowsAutoRejoin && topology.supportsRpoZero(sites)) {
          topology.members().stream()
              .gather(
                  Gatherers.mapConcurrent(
                      SurveyedTopologyCheck.CONCURRENT_SERVERS,
                      member -> Map.entry(member, forecastReseeds(member))))
              .forEach(
                  notes -> notes.getValue().forEach(note -> findings.report(notes.getKey(), note)));
        }
      }
      if (topologies.size() > 1) {
        findings.report(
            topologies.stream().map(SurveyedTopology::primary).toList(),
            Finding.passed(
                SERVICES,
                "these servers do not replicate from one another, so the file has "
                    + topologies.size()
                    + " services; for a single service, set up replication and run mpp init again"));
      }
      if (sites.guessed() && topologies.stream().anyMatch(t -> !t.replicas().isEmpty())) {
        findings.report(
            List.of(),
            Finding.passed(
                SITES,
                "sites were guessed from network addresses ("
                    + String.join(", ", sites.names())
                    + "); assign them explicitly with --site NAME=HOST,HOST"));
      }
      return new TopologySurvey(topologies, sites, RoundTrips.measure(sites), findings, prepared);
    }
  }

  private static List<Finding> forecastReseeds(SurveyedServer member) {
    try {
      return member.session.isPresent()
          ? ReseedForecast.of(member.session.get()).notes()
          : List.of();
    } catch (IOException e) {
      return List.of(ReseedForecast.describeFailure(e));
    }
  }

  private static void rejectClusterMember(SurveyedServer m) {
    Optional<String> cluster = m.details.flatMap(DiscoveredServer::cluster);
    if (cluster.isPresent()) {
      throw new IllegalArgumentException(
          "%s is a member of %s; MPP supports ordinary replication and Galera"
              .formatted(m.name(), cluster.get()));
    }
  }

  /** Reports the topology's servers and returns true if none of them could be inspected. */
  private static boolean reportIfAllUninspected(SurveyedTopology topology, InitFindings findings) {
    if (topology.members().stream().anyMatch(m -> m.details.isPresent())) {
      return false;
    }
    for (SurveyedServer m : topology.members()) {
      findings.report(
          m,
          Finding.error(
              CheckId.UNREACHABLE,
              "the server was omitted because it cannot be inspected and has no replicas: "
                  + m.problem,
              "allow this account to connect and run mpp init again with --force; if the"
                  + " server no longer exists, run RESET SLAVE ALL (MySQL: RESET REPLICA ALL) on"
                  + " servers that still have it as their source"));
    }
    return true;
  }

  private static void warnAboutUnusedSites(
      List<SiteLayout.Assignment> assignments,
      List<SurveyedTopology> topologies,
      InitFindings findings) {
    for (SiteLayout.Assignment site : assignments) {
      if (topologies.stream().flatMap(t -> t.members().stream()).noneMatch(site::contains)) {
        findings.report(
            List.of(),
            Finding.warning(
                SITE,
                "--site " + site.name() + " names none of the servers that were found",
                "write the hosts as they are listed above"));
      }
    }
  }

  /** Adds the findings about the distances between the sites. */
  void reportDistances(Regions regions) {
    Map<String, List<String>> hostsBySite = new LinkedHashMap<>();
    sites
        .servers()
        .forEach(
            (site, servers) ->
                hostsBySite.put(
                    site,
                    servers.stream()
                        .filter(m -> topologies.stream().noneMatch(t -> t.readOnly().contains(m)))
                        .map(SurveyedServer::host)
                        .distinct()
                        .toList()));
    DistanceAdvice advice = new DistanceAdvice(roundTrips, regions, hostsBySite);
    for (SurveyedTopology topology : topologies) {
      if (topology.kind().usesFencing()) {
        String primarySite = sites.siteOf(topology.primary(), topology);
        List<String> standbySites =
            sites.names().stream()
                .filter(s -> !s.equals(primarySite) && !sites.serversAt(s, topology).isEmpty())
                .toList();
        advice.forService(primarySite, standbySites).forEach(f -> findings.report(List.of(), f));
      }
    }
  }

  /** Returns whether any server has MPP's account already. */
  public boolean hasMppAccount() {
    return accountsOf(UserAccounts.Role.MANAGER).stream().anyMatch(UserAccounts::exists);
  }

  /** Returns the accounts with this role on all inspected servers. */
  public List<UserAccounts> accountsOf(UserAccounts.Role role) {
    return topologies.stream().flatMap(topology -> accountsOf(topology, role).stream()).toList();
  }

  private static List<UserAccounts> accountsOf(SurveyedTopology topology, UserAccounts.Role role) {
    return topology.allServers().stream()
        .flatMap(m -> Stream.ofNullable(m.accounts.get(role)))
        .toList();
  }

  /**
   * The replication account of a service.
   *
   * @param passwordFile the password's path within a bundle
   * @param existing whether replicas use the account already
   * @param accounts its accounts on the service's inspected servers
   */
  public record ReplicationUser(
      String name, String passwordFile, boolean existing, List<UserAccounts> accounts) {}

  /** Returns the accounts of the services that have replicas, in the order of the services. */
  public List<ReplicationUser> replicationUsers() {
    return topologies.stream().flatMap(topology -> replicationUserOf(topology).stream()).toList();
  }

  Optional<ReplicationUser> replicationUserOf(SurveyedTopology topology) {
    int number = topologies.indexOf(topology) + 1;
    String file = "secrets/replication" + (number == 1 ? "" : "-" + number);
    return topology
        .replicationUser()
        .map(
            name ->
                new ReplicationUser(
                    name,
                    file,
                    topology.usesExistingReplicationAccount(),
                    accountsOf(topology, UserAccounts.Role.REPLICATION)));
  }

  /**
   * Maps each address in the generated file to the address under which the server was first found.
   */
  public Map<ServerAddress, ServerAddress> originalAddresses() {
    Map<ServerAddress, ServerAddress> result = new LinkedHashMap<>();
    topologies.forEach(
        t -> t.allServers().forEach(m -> result.put(m.address(), m.addresses.iterator().next())));
    return result;
  }

  /** Returns whether an operator must change something before MPP can manage the servers. */
  public boolean hasBlockers() {
    return findings.hasSeverity(Severity.ERROR);
  }

  /** Returns CLUSTER if any of the surveyed servers form a Galera cluster. */
  public ServiceKind kind() {
    return ServiceKind.fromReports(topologies.stream().map(SurveyedTopology::kind));
  }

  /** Returns the human-readable list of servers and required changes. */
  public List<String> reportLines() {
    List<String> lines = new ArrayList<>();
    for (SurveyedTopology topology : topologies) {
      for (SurveyedServer m : topology.allServers()) {
        String where = sites.siteOf(m, topology) + ": " + describeRole(m, topology);
        lines.add(CliText.sanitize(m.name() + "  " + describeVersion(m) + "  " + where));
      }
    }
    lines.add("");
    lines.addAll(findings.toLines());
    return lines;
  }

  private static String describeVersion(SurveyedServer m) {
    return m.details.map(p -> (p.mariaDb() ? "" : "MySQL ") + p.version()).orElse("not inspected");
  }

  private static String describeRole(SurveyedServer m, SurveyedTopology topology) {
    return switch (topology.kind()) {
      case FAILOVER -> describeReplicationRole(m, topology);
      case CLUSTER ->
          "Galera member" + (m.details.isPresent() ? ", " + m.galera().describeState() : "");
    };
  }

  private static String describeReplicationRole(SurveyedServer m, SurveyedTopology topology) {
    SurveyedServer source = topology.sources().get(m);
    if (m.equals(topology.primary())) {
      return m.problem.isEmpty()
          ? m.isWritable() ? "primary, writable" : "primary, read-only now"
          : "primary, according to its replicas";
    }
    return source == null ? "replica" : "replica of " + source.name();
  }

  /** Adds the servers and findings to a JSON object. */
  public void writeJson(ObjectNode root) {
    ArrayNode servers = root.putArray("servers");
    for (SurveyedTopology topology : topologies) {
      for (SurveyedServer m : topology.allServers()) {
        ObjectNode entry = servers.addObject().put("node", m.name());
        m.addresses.stream().map(Object::toString).forEach(entry.putArray("names")::add);
        entry
            .put("service", topologies.indexOf(topology) + 1)
            .put("site", sites.siteOf(m, topology));
        entry.put("version", m.details.map(DiscoveredServer::version).orElse(""));
        entry.put("primary", m.equals(topology.primary())).put("writable", m.isWritable());
        SurveyedServer source = topology.sources().get(m);
        entry
            .put("committed_writes", m.committedWrites)
            .put("source", source == null ? "" : source.name());
        entry.put("problem", m.problem);
      }
    }
    findings.writeJson(root.putArray("changes"));
    root.put("prepared", prepared);
  }
}
