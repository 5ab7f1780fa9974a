package dev.mpp.cli.mysql;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.copy.ReseedSupervisor;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.OperatorRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Supervises a reseed for a command: asks MPP's nodes, and prints the progress. */
final class TerminalReseedSupervisor extends TerminalProgress implements ReseedSupervisor {
  /** The command's own changes to a new copy; see {@link ReseedSupervisor#afterCopy}. */
  interface CopyAdaptation {
    void apply() throws IOException;
  }

  private final Cli cli;
  private final Server server;
  private final RepairServers servers;
  private final ReplicationStarter replication;
  private final CopyAdaptation adaptation;

  TerminalReseedSupervisor(
      Cli cli,
      Server server,
      RepairServers servers,
      ReplicationStarter replication,
      CopyAdaptation adaptation) {
    super(cli.terminal());
    this.cli = cli;
    this.server = server;
    this.servers = servers;
    this.replication = replication;
    this.adaptation = adaptation;
  }

  @Override
  public List<ServerView> readServerViews() {
    return StatusLookup.currentPoolViews(cli.quietClient().status())
        .flatMap(pool -> pool.servers().stream())
        .toList();
  }

  @Override
  public boolean isSuspendedActive(ServerAddress address) {
    return StatusLookup.isSuspendedActive(cli, server.service(), address);
  }

  @Override
  public ServerSession connectToActive() throws IOException {
    return StatusLookup.connectToActive(cli, server, servers.connectTimeout());
  }

  @Override
  public Optional<String> await(Duration timeout, Supplier<Optional<String>> findObstacle) {
    return cli.terminal().progress().await(timeout, findObstacle);
  }

  @Override
  public void checkReplicationSettings(ServerSession active, boolean hasSeedCommand)
      throws IOException {
    if (hasSeedCommand && !replication.hasAccount(server)) {
      throw CliFailure.usage(
          "a physical copy has no replication settings, and mpp.yml has no replication-account: give --replication-user and --replication-password-file");
    }
    replication.verifyPassword(server, servers.privilegedSessions(active.address()));
    if (hasSeedCommand && !active.isMariaDb()) {
      throw CliFailure.usage(
          "--seed-command is only for MariaDB; MySQL servers are copied with CLONE");
    }
  }

  @Override
  public void requireReachableNode() {
    var recover = OperatorRequest.Recover.newBuilder().setServer(server.address().toString());
    var _ =
        cli.client()
            .forServer(recover.getServer())
            .query(node -> node.preview(OperatorRequest.newBuilder().setRecover(recover).build()));
  }

  @Override
  public HoldRelease prepareRelease() {
    var restoreOverrides = ServerRequests.overrideRestoreRequest(cli, server.address());
    return () -> ServerRequests.returnToService(cli, server.address(), restoreOverrides);
  }

  @Override
  public String holdServer(HoldPurpose purpose, String reason) {
    String stored = ServerRequests.toReason(reason);
    ServerRequests.holdAsFailed(cli, server.address(), Optional.of(purpose), stored);
    return stored;
  }

  @Override
  public void afterCopy() throws IOException {
    adaptation.apply();
  }

  @Override
  public Optional<String> startReplication(ServerSession recipient, ServerSession active)
      throws IOException {
    return replication.start(cli, server, recipient, active, true);
  }
}
