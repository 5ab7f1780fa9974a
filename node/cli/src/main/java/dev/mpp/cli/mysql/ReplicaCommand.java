package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.copy.Reseed;
import dev.mpp.node.admin.server.DivergedReplicaCheck;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.mysql.check.PreparationExecutor;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Mixin;

/**
 * Base class for commands that make a server replicate from the ACTIVE server, copying its data if
 * needed. Methods that return {@code int} return the exit status.
 */
abstract class ReplicaCommand extends DirectSqlCommand {
  @Mixin ReplicationStarter replication = new ReplicationStarter();
  @Mixin AdminAccountOptions administrator = new AdminAccountOptions();
  @Mixin CopyOptions copyOptions = new CopyOptions();

  /**
   * Called when the server has its new data, before replication is configured. Withdraws the write
   * privileges that the donor's site had through the account of automatic rejoin.
   */
  void afterCopy(Server server) throws IOException {
    if (server.rejoinLogin().isPresent()) {
      var _ =
          FenceRetry.runWithRetry(
              () -> open(server.address(), administrator.credentialsFor(server, terminal())),
              session ->
                  new PreparationExecutor(
                          session,
                          ServerPreparation.planRejoinAccount(session, server.rejoinLogin().get()))
                      .apply());
    }
  }

  /**
   * Returns the servers and accounts for a repair of the server.
   *
   * @param usesAdministrator false to work with MPP's account alone
   */
  final RepairServers repairServers(Server server, boolean usesAdministrator) {
    RepairServers.Account account = () -> administrator.credentialsFor(server, terminal());
    return new RepairServers(
        server.address(),
        List.copyOf(server.service().servers()),
        server.mppCredentials(),
        usesAdministrator ? Optional.of(account) : Optional.empty(),
        ServerSession::openProtected,
        servers.connectTimeout(),
        new DivergedReplicaCheck(
            server.service().externalReplicas(),
            server.mppCredentials(),
            servers.connectTimeout(),
            (replica, finding) -> {
              printAndFlush("WARNING: external replica " + replica + " " + finding);
              ServerRequests.recordDivergedReplica(cli(), server.address(), replica, finding);
            }));
  }

  final Reseed createReseed(Server server) {
    RepairServers repairServers = repairServers(server, true);
    return new Reseed(
        repairServers,
        copyOptions.toReseedOptions(server, replication.requiresTls(server)),
        new TerminalReseedSupervisor(
            cli(), server, repairServers, replication, () -> afterCopy(server)));
  }

  /**
   * Returns whether there is a seed command and an interrupted copy has left the server unusable.
   */
  final boolean isStoppedByInterruptedCopy(Server server) {
    return copyOptions.findSeedCommand(server).isPresent()
        && StatusLookup.findServerView(client().status(), server.address())
            .flatMap(ServerView::holdPurpose)
            .filter(HoldPurpose::isCopying)
            .isPresent()
        && !canMppLogIn(server);
  }

  /** Runs the seed command again. The operator gave up the server's data in the interrupted run. */
  final int reseedStoppedServer(Server server, HoldPurpose purpose) throws IOException {
    printAndFlush(
        "an earlier copy was interrupted and starts again; "
            + server.address()
            + " is not responding");
    try (ServerSession active =
        StatusLookup.connectToActive(cli(), server, servers.connectTimeout())) {
      return runOrReport(
          CliFailure.REFUSED,
          () -> {
            Reseed.Copy copy = createReseed(server).selectDonor(active);
            copy.reportConsequences();
            copy.restart(purpose);
            return 0;
          });
    }
  }

  /** Runs {@link ReplicationStarter#start} with MPP's account. */
  final int startReplication(Server server, ServerSession active, boolean reseeded)
      throws IOException {
    try (ServerSession session = open(server.address(), server.mppCredentials())) {
      return replication
          .start(cli(), server, session, active, reseeded)
          .map(this::refuse)
          .orElse(0);
    }
  }
}
