package dev.mpp.cli.mysql;

import dev.mpp.cli.client.AuditOptions;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerFacts;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.copy.DonorRanking;
import dev.mpp.node.admin.copy.ServerReseeder;
import dev.mpp.node.admin.server.PoolMembership;
import dev.mpp.node.admin.server.ServerUninstaller;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp server remove}. The server keeps the transactions that it has acknowledged
 * until its node accepts the reload, which shows that no commit depends on the server. The node's
 * record of the server is deleted last, so that a later run can resume.
 */
@Command(
    name = "remove",
    description = {
      "Remove a server from its pool: select another semi-sync replica if needed, reload all nodes, stop replication and drop MPP's schema and accounts. The server keeps its data and stays read-only.",
      "First delete the server from mpp.yml on all hosts. To remove the ACTIVE server, run mpp switchover beforehand. If the command is interrupted, run it again.",
    },
    footer = {
      "",
      "Examples:",
      "  mpp server remove 10.1.0.2:3306 --dry-run",
      "  mpp server remove 10.1.0.2:3306 --admin root --reason \"old hardware\"",
      "",
      "Exit status: 0 removed, 1 refused or incomplete, 2 usage error, 3 node or server unreachable.",
    })
public final class ServerRemoveCommand extends DirectSqlCommand {
  /** MPP replaces a held semi-sync replica within this time if it has a more suitable one. */
  private static final Duration REASSIGNMENT_TIMEOUT = Duration.ofSeconds(6);

  @Parameters(paramLabel = "SERVER", description = "HOST:PORT as in mpp status.")
  private String serverAddress = "";

  @Option(names = "--dry-run", description = DRY_RUN_HELP)
  private boolean dryRun;

  @Option(
      names = "--unreachable",
      description =
          "Remove a server that is permanently lost, without connecting to it. It must never replicate from the service again.")
  private boolean unreachable;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "Time to wait until nothing depends on the server (default: ${DEFAULT-VALUE}).")
  private int waitSeconds = 90;

  @Mixin private AuditOptions audit = new AuditOptions();
  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  @Override
  int run() throws InvalidSelectionException, IOException {
    Cli.requirePositive("--wait", waitSeconds);
    ServerAddress address = PoolChange.parseAddress(serverAddress);
    requireNotActive(address);
    if (servers.loadAll().containsKey(address)) {
      throw new InvalidSelectionException(
          address + " is still in mpp.yml: first delete it from the file on all hosts");
    }
    PoolChange change =
        PoolChange.ofRemoval(cli(), audit, servers.loadConfig(), address).orElse(null);
    if (change == null) {
      printAndFlush(
          "nothing to do: no node knows "
              + address
              + ". It has already been removed, or its address differs from the one in mpp status");
      return 0;
    }
    ConfiguredServers.requireFailoverService(
        change.service(), "Run mpp reload --all, then shut the member down");
    var server = new Server(address, change.service());
    requireAnotherStandby(server, change);
    if (!unreachable) {
      checkServer(server);
    } else if (change.findServer().filter(view -> view.pollFailure().isEmpty()).isPresent()) {
      return refuse(address + " answers MPP's polls: omit --unreachable");
    }
    if (dryRun) {
      printLine("Dry run. This would happen:");
      printLine(
          "  take %s out of service, repoint its replicas, and select another semi-sync replica if needed",
          address);
      printLine("  reload mpp.yml on all nodes");
      if (!unreachable) {
        printLine(
            "  stop its replication and drop MPP's schema and accounts, leaving it read-only");
      }
      return 0;
    }
    String reason = audit.requireReason("mpp server remove", terminal());
    return runOrReport(CliFailure.REFUSED, () -> remove(server, change, reason));
  }

  private void requireNotActive(ServerAddress address) {
    if (StatusLookup.findServerView(client().status(), address)
        .filter(view -> view.state() == ServerState.ACTIVE)
        .isPresent()) {
      throw CliFailure.refused(
          address + " is ACTIVE: first move the role to another server with mpp switchover");
    }
  }

  /**
   * Refuses to remove the only working standby while the standbys that should remain are broken.
   */
  private static void requireAnotherStandby(Server server, PoolChange change) {
    List<ServerView> standbys =
        change.listServers().stream()
            .filter(
                view ->
                    server.otherServers().contains(view.address())
                        && view.state() != ServerState.ACTIVE
                        && view.type() != ServerType.READ_ONLY)
            .toList();
    if (change.findServer().filter(ServerRemoveCommand::isWorkingStandby).isPresent()
        && (!standbys.isEmpty() || server.service().semiSyncStrict())
        && standbys.stream().noneMatch(ServerRemoveCommand::isWorkingStandby)) {
      throw CliFailure.refused(
          server.address()
              + " is the only working standby: first repair or add another one (mpp status)");
    }
  }

  private static boolean isWorkingStandby(ServerView view) {
    return view.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty()
        && view.pollFailure().isEmpty()
        && view.facts().filter(ServerFacts::isReplicating).isPresent();
  }

  private void checkServer(Server server) throws IOException {
    Credentials account = administrator.credentialsFor(server, terminal());
    ServerSession session;
    try {
      session = open(server.address(), account);
    } catch (IOException e) {
      throw ServerSession.isRejectedByServer(e)
          ? e
          : new IOException(
              e.getMessage() + "; if the server is permanently lost, add --unreachable", e);
    }
    try (session) {
      requireReadOnly(session);
      var _ =
          ServerUninstaller.plan(session, server.service().nodeUsers()); // Tests the privileges.
      // mpp.yml may list the same server under another address.
      for (ServerAddress address : server.otherServers()) {
        if (canMppLogIn(new Server(address, server.service()))) {
          try (ServerSession other = open(address, server.mppCredentials())) {
            new PoolMembership(session).requireDistinctFrom(other);
          }
        }
      }
    }
  }

  private static void requireReadOnly(ServerSession session) throws IOException {
    if (session.isWritable()) {
      throw CliFailure.refused(
          session.address()
              + " is writable and may be in use: make it read-only, then run the command again");
    }
  }

  private int remove(Server server, PoolChange change, String reason) throws IOException {
    Optional<ServerView> member = change.findServer();
    if (member.isPresent()) {
      // A prompt may have been waiting, and the hold would fence an ACTIVE server.
      change.requireManagedService();
      requireNotActive(server.address());
      printAndFlush("taking " + server.address() + " out of service");
      if (!member.get().isForcedFailed()) {
        ServerRequests.holdAsFailed(
            cli(),
            server.address(),
            Optional.of(HoldPurpose.REMOVE),
            HoldPurpose.REMOVE.toReason(reason));
      }
      drain(server, change);
    }
    change.reloadNodes();
    if (!unreachable) {
      cleanUp(server);
    }
    change.forgetServer();
    change.awaitFailoverTarget();
    printAndFlush(
        server.address()
            + (unreachable
                ? " was removed but not cleaned up. If it ever starts again, do not let it replicate or accept clients"
                : " was removed and is read-only. Keep the read-only setting in its my.cnf, because MPP no longer fences it"));
    return 0;
  }

  /** Returns when no replica and no commit depends on the held server. */
  private void drain(Server server, PoolChange change) throws IOException {
    if (!unreachable && server.otherServers().size() == 1) {
      // MPP would keep reconnecting the only replica with ACKs enabled.
      try (ServerSession session = openAsAdmin(server)) {
        new PoolMembership(session).applyRelayLogAndDetach();
      }
    } else if (!unreachable && findSemiSyncObstacle(change).isPresent()) {
      printAndFlush("selecting another semi-sync replica");
      if (terminal()
          .progress()
          .await(REASSIGNMENT_TIMEOUT, () -> findSemiSyncObstacle(change))
          .isPresent()) {
        change.requireManagedService();
        try (ServerSession session = openAsAdmin(server)) {
          new PoolMembership(session).stopReceiving();
        }
      }
    }
    Optional<String> obstacle =
        terminal()
            .progress()
            .await(
                Duration.ofSeconds(waitSeconds),
                () ->
                    findSemiSyncObstacle(change)
                        .filter(_ -> server.service().rpo() == ServiceConfig.Rpo.ZERO)
                        .or(() -> findDependentReplica(server, change))
                        .or(change::findReloadObstacle));
    if (obstacle.isPresent()) {
      throw new IOException(
          "%s is out of service but still in the pool: %s. Run the command again, or undo it with mpp server unset %1$s"
              .formatted(server.address(), obstacle.get()));
    }
  }

  private static Optional<String> findSemiSyncObstacle(PoolChange change) {
    return change
        .findServer()
        .filter(DonorRanking::isSendingAcks)
        .map(_ -> "it still sends semi-sync ACKs");
  }

  private static Optional<String> findDependentReplica(Server server, PoolChange change) {
    return change.listServers().stream()
        .filter(view -> view.state() == ServerState.STANDBY)
        .filter(view -> view.facts().filter(facts -> facts.hasSource(server.address())).isPresent())
        .map(view -> view.address() + " still replicates from it")
        .findFirst();
  }

  private void cleanUp(Server server) throws IOException {
    printAndFlush("stopping replication and dropping MPP's schema and accounts");
    try (ServerSession session = openAsAdmin(server)) {
      requireReadOnly(session);
      new PoolMembership(session).detach();
      ServerUninstaller.plan(session, server.service().nodeUsers()).apply();
      ServerReseeder.ensureReadOnly(session);
    }
  }

  private ServerSession openAsAdmin(Server server) throws IOException {
    return open(server.address(), administrator.credentialsFor(server, terminal()));
  }
}
