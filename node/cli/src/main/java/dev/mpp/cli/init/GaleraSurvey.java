package dev.mpp.cli.init;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.diagnosis.GaleraQuorum;
import dev.mpp.core.model.GaleraStatus;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.mysql.check.RequirementsBuilder;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Turns discovered servers, at least one of which runs Galera, into one cluster service. */
record GaleraSurvey(List<SurveyedServer> discovered, InitFindings findings) {
  /** Returns the members that a server lists. A missing port defaults to that server's port. */
  static List<ServerAddress> announcedMembers(SurveyedServer server) {
    List<ServerAddress> members = new ArrayList<>();
    for (String announced : server.galera().memberAddresses()) {
      try {
        members.add(
            ServerAddress.parse(announced.replaceFirst(":0$", ":" + server.address().port())));
      } catch (IllegalArgumentException e) {
        // reportQuorum reports the members that were not found.
      }
    }
    return members;
  }

  /**
   * Checks the members and assigns them to sites.
   *
   * @throws IllegalArgumentException if there are several clusters or a member has a replication
   *     source
   * @throws IOException if a member stops responding
   */
  TopologySurvey run(List<SiteLayout.Assignment> assignments) throws IOException {
    List<SurveyedServer> members =
        new ArrayList<>(discovered.stream().filter(server -> server.galera().isEnabled()).toList());
    requireOneCluster(members);
    boolean prepared = true;
    for (SurveyedServer member : members) {
      prepared &= checkMember(member);
    }
    List<ServerAddress> announced = announcedMembers(members.getFirst());
    for (SurveyedServer server : discovered) {
      if (server.details.isEmpty()) {
        findings.report(
            server,
            Finding.error(
                CheckId.UNREACHABLE,
                "cannot inspect the server: " + server.problem,
                "fix the problem, then run mpp init again with --force"));
        if (members.size() < members.getFirst().galera().clusterSize()
            && !Collections.disjoint(announced, server.addresses)) {
          members.add(server);
        }
      } else if (!server.galera().isEnabled()) {
        findings.report(
            server,
            Finding.warning(
                CheckId.GALERA,
                "the server was omitted because it is not a cluster member; MPP will not"
                    + " change its replication source",
                ""));
      }
    }
    List<SurveyedTopology> topologies =
        List.of(new SurveyedTopology(members, Map.of(), Set.of(), Map.of()));
    SiteLayout sites = SiteLayout.of(topologies, assignments);
    reportQuorum(members, sites);
    return new TopologySurvey(topologies, sites, RoundTrips.measure(sites), findings, prepared);
  }

  private static void requireOneCluster(List<SurveyedServer> members) {
    for (SurveyedServer member : members) {
      if (!member.sources().isEmpty() || member.galera().asyncReplica()) {
        throw new IllegalArgumentException(
            member.name()
                + " is a Galera member with a replication source. MPP does not support asynchronous replication between clusters: remove the channel, and stretch one cluster over the sites (docs/how-to/galera.md)");
      }
    }
    for (SurveyedServer member : members) {
      if (member.galera().isSeparateFrom(members.getFirst().galera())) {
        throw new IllegalArgumentException(
            "%s and %s are in different Galera clusters: run mpp init for one cluster, and add the other to mpp.yml as a separate service"
                .formatted(members.getFirst().name(), member.name()));
      }
    }
  }

  /** Reports the member's problems, and returns whether MPP's account exists. */
  private boolean checkMember(SurveyedServer member) throws IOException {
    ServerSession session = member.session.orElseThrow();
    var requirements =
        RequirementsBuilder.builder()
            .managerUser("mpp")
            .semiSync(false)
            .rpoZero(false)
            .blocksAccounts(false)
            .kind(ServiceKind.CLUSTER)
            .servers(Set.of())
            .usage(ServerCheck.ServerUsage.CANDIDATE)
            .allowedUntestedSeries(List.of())
            .adminAccounts(List.of())
            .outsideChannels(List.of())
            .build();
    ServerCheck.run(session, requirements).findings().stream()
        .filter(finding -> !finding.hasPassed() && finding.fix() != Finding.Fix.PREPARE)
        .forEach(finding -> findings.add(List.of(member), finding, List.of()));
    return member.readAccounts(UserAccounts.Role.MANAGER, "mpp", List.of());
  }

  private void reportQuorum(List<SurveyedServer> members, SiteLayout sites) {
    GaleraStatus cluster = members.getFirst().galera();
    if (cluster.clusterSize() > members.size()) {
      findings.report(
          List.of(),
          Finding.warning(
              CheckId.GALERA,
              "found %s of the cluster's %s members"
                  .formatted(members.size(), cluster.clusterSize()),
              "unless the others are garbd arbitrators, add each with --from HOST:PORT"));
    }
    sites
        .servers()
        .forEach(
            (site, servers) -> {
              int weight = servers.stream().mapToInt(server -> server.galera().weight()).sum();
              if (sites.names().size() > 1 && 2 * weight >= cluster.clusterWeight()) {
                findings.report(
                    List.of(),
                    Finding.warning(
                        CheckId.GALERA_QUORUM,
                        "the cluster loses quorum if " + site + " fails",
                        GaleraQuorum.REMEDY));
              }
            });
  }
}
