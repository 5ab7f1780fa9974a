package dev.mpp.cli.init;

import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceKind;
import dev.mpp.node.config.yaml.AddressSyntax;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.DiscoveredServer;
import dev.mpp.node.mysql.check.OptionFilePlanner;
import dev.mpp.node.mysql.check.RequirementsBuilder;
import dev.mpp.node.mysql.check.ServerCheck;
import dev.mpp.node.mysql.check.ServerCheck.ReplicationLogin;
import dev.mpp.node.mysql.check.ServerCheck.ServerUsage;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.check.UserAccounts.Role;
import dev.mpp.node.mysql.sql.ReadCache;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Finds the changes that one service needs. Checks its writers, replication topology and GTID use,
 * and applies the rules of {@code mpp mysql check} to each server.
 */
record SurveyedTopologyCheck(
    TopologyDiscovery discovery,
    SurveyedTopology topology,
    SiteLayout sites,
    InitFindings changes,
    List<String> allowedUntestedSeries) {
  static final int CONCURRENT_SERVERS = 8;

  private static final CheckId CHAIN = new CheckId("CHAIN");
  private static final CheckId CIRCULAR = new CheckId("CIRCULAR");
  private static final CheckId NEVER_ACTIVE = new CheckId("NEVER_ACTIVE");
  private static final CheckId NO_WRITER = new CheckId("NO_WRITER");

  /** Checks that the GTID migration steps fully resolve. */
  private static final Set<CheckId> GTID_MIGRATION_CHECKS =
      Set.of(CheckId.GTID_MODE, CheckId.ENFORCE_GTID_CONSISTENCY);

  /** Records all findings and returns whether {@code mpp mysql prepare} has nothing left to do. */
  boolean run() {
    for (SurveyedServer m : topology.members()) {
      if (!m.problem.isEmpty()) {
        changes.report(
            m,
            Finding.error(
                CheckId.UNREACHABLE,
                "cannot inspect the server: "
                    + m.problem
                    + "; its entry in the file is based on what other servers report",
                m.unsupported
                    ? "upgrade or omit this unsupported server"
                    : "allow this account to connect with the privileges listed in mpp init"
                        + " --help, then run mpp init again with --force"));
      }
      m.sources().forEach(source -> checkSourceName(m, source));
    }
    checkLoopbackAddresses();
    checkSingleFlavor();
    checkWriters();
    reportCycleOrChains();
    topology.members().stream()
        .filter(topology.readOnly()::contains)
        .forEach(m -> reportNeverActive(m, "read-only"));
    topology.externalReplicas().keySet().forEach(m -> reportNeverActive(m, "external-replicas"));
    return checkEachServer(GtidMigrationPlan.reportIfNeeded(topology, changes));
  }

  /**
   * Reports that the server will be configured as a replica that is never promoted.
   *
   * @param key the mpp.yml key under which it is listed
   */
  private void reportNeverActive(SurveyedServer m, String key) {
    changes.report(
        m,
        Finding.passed(
            NEVER_ACTIVE,
            ("%s, so it is listed under %s: it replicates from the ACTIVE server and is"
                    + " never promoted. To make it promotable, change that setting and run mpp init"
                    + " again")
                .formatted(m.notPromotableReason(), key)));
  }

  /**
   * Reports a source address that leads to different servers from the replica and from this host.
   */
  private void checkSourceName(SurveyedServer m, DiscoveredServer.Source source) {
    Optional<SurveyedServer> byAddress = discovery.findByAddress(source.address());
    Optional<SurveyedServer> actualSource = discovery.sourceOf(m, source);
    if (byAddress.isPresent() && !actualSource.equals(byAddress)) {
      String remedy =
          actualSource.isPresent()
              ? "change the replication source to " + actualSource.get().name()
              : "add the actual source: --from HOST:PORT";
      changes.report(
          m,
          Finding.error(
              CheckId.NAME,
              ("the replication source %s resolves to server_id %s on the replica, but to a"
                      + " different server, %s, on this host, so MPP would confuse the two")
                  .formatted(source.address(), source.serverId(), byAddress.get().name()),
              remedy));
    }
  }

  /** Reports loopback addresses mixed with remote ones, since other hosts cannot use them. */
  private void checkLoopbackAddresses() {
    List<SurveyedServer> loopbackServers =
        topology.members().stream().filter(m -> AddressSyntax.isLoopback(m.host())).toList();
    if (!loopbackServers.isEmpty() && loopbackServers.size() < topology.members().size()) {
      changes.report(
          loopbackServers,
          Finding.error(
              CheckId.NAME,
              "servers on other hosts cannot reach this loopback address",
              "use a routable address in the file or in --from"));
    }
  }

  private void checkSingleFlavor() {
    var flavors =
        topology.members().stream().flatMap(m -> m.details.stream()).map(DiscoveredServer::mariaDb);
    if (flavors.distinct().count() > 1) {
      changes.report(
          topology.members(),
          Finding.error(
              CheckId.FAMILY,
              "the topology mixes MariaDB and MySQL, whose GTIDs are incompatible",
              "keep only one flavor in the file"));
    }
  }

  private void checkWriters() {
    SurveyedServer primary = topology.primary();
    List<SurveyedServer> writers =
        topology.members().stream().filter(m -> m.committedWrites).toList();
    if (writers.size() > 1) {
      changes.report(
          writers,
          Finding.error(
              CheckId.TWO_WRITERS,
              "these servers are all receiving writes; MPP keeps only one writable, so"
                  + " writes to the others will fail",
              "send all writes to " + primary.name() + ", or choose another primary in the file"));
    } else if (topology.members().stream().noneMatch(SurveyedServer::isWritable)
        && primary.problem.isEmpty()) {
      changes.report(
          primary,
          Finding.warning(
              NO_WRITER,
              "no server is writable; "
                  + primary.name()
                  + " is assumed to be the primary because the others replicate from it",
              "verify that this is the primary"));
    }
    for (SurveyedServer m :
        topology.replicas().stream().filter(SurveyedServer::isWritable).toList()) {
      changes.report(
          m,
          Finding.error(
              CheckId.WRITABLE_REPLICA,
              "the replica is writable, which allows errant transactions; MPP will make it"
                  + " read-only",
              "SET GLOBAL %1$s = 1, and add %1$s=1 to my.cnf; first move any writers to %2$s"
                  .formatted(
                      m.session.orElseThrow().dialect().readOnlyVariable(), primary.name())));
    }
  }

  private void reportCycleOrChains() {
    SurveyedServer primarySource = topology.sources().get(topology.primary());
    if (primarySource != null) {
      changes.report(
          topology.primary(),
          Finding.passed(
              CIRCULAR,
              "the primary replicates from "
                  + primarySource.name()
                  + "; MPP will stop its I/O thread and set a source when the roles change"));
      return;
    }
    for (SurveyedServer m : topology.replicas()) {
      SurveyedServer source = topology.sources().get(m);
      if (source != null && !source.equals(topology.primary())) {
        changes.report(
            m,
            Finding.passed(
                CHAIN,
                "the server replicates from the replica "
                    + source.name()
                    + "; MPP will repoint it to the primary or to its own site's acting server"));
      }
    }
  }

  /**
   * Applies the rules of {@code mpp mysql check} to every inspected server.
   *
   * @param migrationReported whether GTID migration steps were already reported
   * @return whether all servers are prepared
   */
  private boolean checkEachServer(boolean migrationReported) {
    Map<SurveyedServer, List<Finding>> findings = new LinkedHashMap<>();
    Map<ServerAddress, ServerCheck.Identity> identities = new LinkedHashMap<>();
    for (Inspection inspection :
        topology.allServers().stream()
            .filter(m -> m.session.isPresent())
            .gather(Gatherers.mapConcurrent(CONCURRENT_SERVERS, this::inspect))
            .toList()) {
      SurveyedServer m = inspection.server();
      if (inspection.report().isPresent()) {
        findings.put(m, new ArrayList<>(inspection.report().get().findings()));
        identities.put(m.address(), inspection.report().get().identity());
      } else {
        changes.report(
            m,
            Finding.error(
                CheckId.UNREACHABLE,
                "cannot check the server's settings: " + inspection.problem(),
                "run mpp init again"));
      }
    }
    List<ServerAddress> externalReplicas =
        topology.externalReplicas().keySet().stream().map(SurveyedServer::address).toList();
    boolean prepared = true;
    for (Map.Entry<SurveyedServer, List<Finding>> entry : findings.entrySet()) {
      SurveyedServer m = entry.getKey();
      List<Finding> serverFindings = entry.getValue();
      serverFindings.addAll(
          ServerCheck.checkIdentityConflicts(m.address(), identities, externalReplicas));
      // The primary is not expected to replicate, even if it has a source configured.
      boolean primary = m.equals(topology.primary()) && m.isWritable();
      serverFindings.removeIf(
          f -> f.hasPassed() || (primary && f.check().equals(CheckId.REPLICATION)));
      prepared &= !serverFindings.removeIf(f -> f.fix() == Finding.Fix.PREPARE);
      serverFindings.removeIf(f -> migrationReported && isCoveredByGtidMigration(f));
      serverFindings.forEach(f -> changes.add(List.of(m), f, List.of()));
    }
    return prepared;
  }

  private record Inspection(
      SurveyedServer server, Optional<ServerCheck.Report> report, String problem) {}

  /** Changes only this server's entry, so several servers can be inspected at once. */
  private Inspection inspect(SurveyedServer m) {
    ServerSession session = m.session.orElseThrow();
    try {
      return session.inspect(
          _ -> {
            session.inspectTogether(listAccountReads(m));
            ServerCheck.Report report = ServerCheck.run(session, requirementsFor(m));
            m.optionFileLines = OptionFilePlanner.readMissingLines(session, requirementsFor(m));
            return new Inspection(m, Optional.of(report), "");
          });
    } catch (IOException e) {
      return new Inspection(m, Optional.empty(), String.valueOf(e.getMessage()));
    }
  }

  private List<ReadCache.Task> listAccountReads(SurveyedServer m) {
    List<ReadCache.Task> reads = new ArrayList<>();
    reads.add(() -> m.readAccounts(Role.MANAGER, "mpp", List.of()));
    if (topology.members().contains(m)) {
      reads.add(() -> m.readAccounts(Role.REJOIN, HostBundles.REJOIN_USER, List.of()));
      reads.add(
          () -> m.readAccounts(Role.REMOTE_REJOIN, HostBundles.REMOTE_REJOIN_USER, List.of()));
      List<ServerAddress> peers =
          topology.members().stream()
              .filter(other -> !other.equals(m))
              .map(SurveyedServer::address)
              .toList();
      topology
          .replicationUser()
          .ifPresent(user -> reads.add(() -> m.readAccounts(Role.REPLICATION, user, peers)));
    }
    return reads;
  }

  private static boolean isCoveredByGtidMigration(Finding finding) {
    return GTID_MIGRATION_CHECKS.contains(finding.check())
        || finding.fix() == Finding.Fix.ENABLE_GTID;
  }

  /** Returns what {@code mpp mysql check} would require under the generated configuration. */
  private ServerCheck.Requirements requirementsFor(SurveyedServer m) {
    var login =
        topology
            .replicationUser()
            .map(a -> new ReplicationLogin(new Credentials(a, () -> ""), List.of("%")));
    Set<ServerAddress> servers =
        topology.members().stream().map(SurveyedServer::address).collect(Collectors.toSet());
    ServerUsage inPool =
        topology.readOnly().contains(m) ? ServerUsage.READ_ONLY : ServerUsage.CANDIDATE;
    ServerUsage use =
        topology.externalReplicas().containsKey(m) ? ServerUsage.EXTERNAL_REPLICA : inPool;
    boolean rpoZero = topology.supportsRpoZero(sites);
    return RequirementsBuilder.builder()
        .managerUser("mpp")
        .semiSync(rpoZero || topology.usesSemiSync())
        .rpoZero(rpoZero)
        .blocksAccounts(false)
        .kind(ServiceKind.FAILOVER)
        .servers(servers)
        .usage(use)
        .allowedUntestedSeries(allowedUntestedSeries)
        .adminAccounts(List.of())
        .outsideChannels(topology.outsideChannels())
        .replication(login)
        .build();
  }
}
