package dev.mpp.cli.mysql;

import dev.mpp.cli.client.AuditOptions;
import dev.mpp.cli.client.OperatorRequests;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.OperatorRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp service release}, which returns a managed service to plain replication
 * without MPP.
 */
@Command(
    name = "release",
    description = {
      "Stop managing a service and remove MPP's objects from its servers, leaving"
          + " an ordinary primary with replicas. Writes continue throughout.",
      "First, all sites disarm the dead-man switches and stop failover and"
          + " fencing; this persists across restarts. The command then uses the"
          + " administrator account to drop MPP's event, procedures, schema and accounts"
          + " on each server, without binary logging. Finally, it prints the changes to"
          + " make in my.cnf.",
    },
    footer = {
      "",
      "The command is refused if a replica is stopped and behind its source. If it"
          + " is interrupted, run it again. MPP nodes may keep running, but can monitor"
          + " the servers only with --keep-accounts; otherwise mpp status shows the last"
          + " known primary. To manage the service again, run mpp mysql prepare --all,"
          + " then mpp service manage.",
      "",
      "Examples:",
      "  mpp service release --dry-run --admin root --admin-password-file /root/.mysql-root",
      "  mpp service release db.example.com --reason \"moving to another datacentre\" --admin root",
      "",
      "Exit status: 0 done, 1 refused or cleanup incomplete, 2 usage error, 3 node"
          + " or server unreachable.",
    })
public final class ReleaseCommand extends DirectSqlCommand {
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

  @Parameters(paramLabel = "SERVICE", arity = "0..1", description = SERVICE_HELP)
  private String service = "";

  @Option(names = "--dry-run", description = "Print what would be done, and change nothing.")
  private boolean dryRun;

  @Option(
      names = "--keep-accounts",
      description = "Keep MPP's accounts and objects on the servers, so that monitoring continues.")
  private boolean keepAccounts;

  @Option(
      names = "--force",
      description =
          "Proceed without an unreachable site. Use only if that site is permanently"
              + " lost: if it is still running, its server may make itself read-only or, in"
              + " pair mode, be"
              + " promoted and cause split brain.")
  private boolean force;

  @Mixin private AuditOptions audit = new AuditOptions();

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  @Override
  int run() throws InvalidSelectionException, IOException {
    String reason =
        dryRun ? audit.reason() : audit.requireReason("mpp service release", terminal());
    Map<ServerAddress, ServerSession> sessions = new LinkedHashMap<>();
    try {
      List<Server> serviceServers = selectServiceServers(service);
      ConfiguredServers.requireFailoverService(
          serviceServers.getFirst().service(),
          "Remove the service from mpp.yml and drop MPP's account");
      // Connect to every server first, to avoid starting a release that cannot finish.
      if (!keepAccounts) {
        for (Server s : serviceServers) {
          sessions.put(s.address(), open(s.address(), administrator.credentialsFor(s, terminal())));
        }
      }
      Map<String, String> positions = readGtidPositions(sessions);
      for (ServerSession s : sessions.values()) {
        if (ServerUninstaller.isStoppedBehindSource(s, positions)) {
          return refuse(
              s.address()
                  + " is behind and does not replicate; nothing was done. Repair that first (mpp status; without MPP: START REPLICA), or add --keep-accounts");
        }
      }
      String name = serviceServers.getFirst().service().name().name();
      OperatorRequest.Release.Builder release =
          OperatorRequest.Release.newBuilder().setService(name).setForce(force);
      OperatorRequest request =
          OperatorRequest.newBuilder()
              .setRelease(release)
              .setReason(reason)
              .setUser(audit.user())
              .build();
      for (ServerSession s : sessions.values()) { // The release erases this saved state.
        String savedSemiSync = ServerUninstaller.savedSemiSyncSettings(s).orElse("");
        if (savedSemiSync.startsWith("ON ") && !s.isWritable()) {
          printLine(
              "Semi-sync will be off. Before MPP, it was enabled on %s (timeout %s ms)."
                  + " Re-enable it on the primary once a semi-sync replica is connected.",
              s.address(), savedSemiSync.split(" ", -1)[1]);
        }
      }
      if (force && !dryRun) {
        OperatorRequests.confirmIfInteractive(
            terminal(),
            client(),
            request,
            List.of(
                "if an unreachable site is still running, its server may make itself read-only or, in pair mode, be promoted and cause split brain"));
      }
      OperatorRequests.executeAndPrint(terminal(), client(), request, dryRun);
      printAndFlush(
          "Point applications and load balancers directly at the primary. The name "
              + name
              + " and the health checks stop working when MPP stops.");
      printAndFlush(
          "While the nodes are still running, run mpp config install on every database host (with"
              + " --no-managed if it has no node), so that the primary no longer starts read-only.");
      if (keepAccounts) {
        printAndFlush(
            "If you used semi-sync before MPP, check that it is enabled on the primary"
                + " and its replicas.");
      }
      return keepAccounts ? 0 : uninstallFromAll(serviceServers, sessions);
    } finally {
      sessions.values().forEach(ServerSession::close);
    }
  }

  /**
   * Removes MPP's objects from all servers of a service and prints option file advice.
   *
   * @return exit status 0, or {@code CliFailure.REFUSED} if removal is incomplete
   */
  private int uninstallFromAll(
      List<Server> serviceServers, Map<ServerAddress, ServerSession> sessions) throws IOException {
    Map<String, String> positions = readGtidPositions(sessions);
    List<Server> poolServers = serviceServers.stream().filter(s -> !s.isExternalReplica()).toList();
    Optional<Primary> primary = Optional.empty();
    List<Server> writers = new ArrayList<>();
    for (Server server : poolServers) {
      ServerSession s = Objects.requireNonNull(sessions.get(server.address()));
      if (s.isWritable()) {
        // Its failsafe heartbeats would break a replica that no longer has the mpp schema.
        if (!dryRun && ServerUninstaller.savedSemiSyncSettings(s).isPresent()) {
          return refuse(
              server.address()
                  + ": the dead-man switch is still armed, so nothing was removed. Start MPP at"
                  + " that site, or run CALL mpp.disarm() on the server. Then run the command"
                  + " again");
        }
        writers.add(server);
      }
      if (poolServers.size() > 2 && server.service().replication().isPresent() && s.isWritable()) {
        primary =
            Optional.of(
                new Primary(
                    ServerUninstaller.readGtidPosition(s),
                    ServerUninstaller.isSemiSyncSourceEnabled(s)));
      }
    }

    List<String> problems = new ArrayList<>();
    for (Server server : serviceServers) {
      ServerSession session = Objects.requireNonNull(sessions.get(server.address()));
      printAndFlush(server.address() + " (" + session.version() + ")");
      String problem =
          uninstallFrom(server, session, positions, primary, writers.equals(List.of(server)));
      if (!problem.isEmpty()) {
        problems.add(server.address() + ": " + problem);
      }
      if (!server.isExternalReplica()) {
        printAndFlush("  in my.cnf, section " + session.optionFileSection() + ":");
        ServerUninstaller.optionFileAdvice(session).forEach(l -> printAndFlush("    " + l));
      }
    }
    out().flush();
    return problems.isEmpty() ? 0 : refuse(String.join("; ", problems) + ". Run the command again");
  }

  /** Returns each server's GTID position, keyed by {@code host:port}. */
  private static Map<String, String> readGtidPositions(Map<ServerAddress, ServerSession> sessions)
      throws IOException {
    Map<String, String> positions = new LinkedHashMap<>();
    for (ServerSession s : sessions.values()) {
      positions.put(s.address().toString(), ServerUninstaller.readGtidPosition(s));
    }
    return positions;
  }

  /** The writable server's state in a managed topology of more than two servers. */
  private record Primary(String position, boolean waitsForAcks) {}

  /**
   * Removes MPP's objects from one server.
   *
   * @param positions each server's GTID position, keyed by {@code host:port}
   * @param onlyWriter whether this is the service's only writable server
   * @return why the objects could not be removed, or an empty string on success
   */
  private String uninstallFrom(
      Server server,
      ServerSession session,
      Map<String, String> positions,
      Optional<Primary> primary,
      boolean onlyWriter)
      throws IOException {

    ServerUninstaller uninstaller = ServerUninstaller.plan(session, server.service().nodeUsers());
    if (uninstaller.statements().isEmpty()) {
      printAndFlush("  no MPP objects found");
      return "";
    }
    if (onlyWriter && server.service().replication().isPresent()) {
      uninstaller = uninstaller.withStaleSourceReset(server.otherServers());
    }
    if (server.service().fence().offlineMode()
        && !session.isMariaDb()
        && !server.isExternalReplica()) {
      uninstaller = uninstaller.withOfflineModeDisabled();
    }
    boolean waitsForAcks = primary.filter(Primary::waitsForAcks).isPresent();
    boolean hadManagedSemiSync =
        primary.isPresent()
            && !server.isExternalReplica()
            && server.service().semiSync()
            && !session.isWritable();
    String setting =
        "rpl_semi_sync_%s_enabled=%d"
            .formatted(session.isMariaDb() ? "slave" : "replica", waitsForAcks ? 1 : 0);
    if (hadManagedSemiSync && ServerUninstaller.runningSource(session).isEmpty()) {
      printAndFlush("  replication is not running: set " + setting + " and start replication");
    } else if (hadManagedSemiSync && dryRun) {
      printAndFlush("  semi-sync would be set to match the primary; the replica may reconnect");
    }
    if (dryRun) {

      uninstaller.statements().forEach(sql -> printAndFlush("  " + sql + ";"));
      return "";
    }

    String sourcePosition =
        ServerUninstaller.runningSource(session)
            .map(s -> primary.map(Primary::position).orElse(positions.getOrDefault(s, "")))
            .orElse("");
    if (!uninstaller.awaitApplied(sourcePosition, CATCH_UP_TIMEOUT)) {
      return "the replica has not caught up, and removing the mpp schema now would break"
          + " replication";
    }
    if (hadManagedSemiSync && uninstaller.setSemiSyncReplica(waitsForAcks)) {
      printAndFlush("  done: " + setting + " to match the primary; also set this in my.cnf");
    }
    uninstaller.apply();
    uninstaller.statements().forEach(sql -> printAndFlush("  done: " + sql));
    return "";
  }
}
