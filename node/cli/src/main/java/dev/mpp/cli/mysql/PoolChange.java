package dev.mpp.cli.mysql;

import dev.mpp.cli.client.AuditOptions;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.OperatorRequests;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.PromotionPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.core.pool.PoolConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.ServiceConfig;
import dev.mpp.node.wire.ViewCodec;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.CompareConfigurationsRequest;
import dev.mpp.proto.v1.ConfigFinding;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.PoolsRequest;
import dev.mpp.proto.v1.ReadinessRequest;
import dev.mpp.proto.v1.ReloadReply;
import dev.mpp.proto.v1.ReloadRequest;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StoredServer;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The requests that {@code mpp server add} and {@code mpp server remove} send to the nodes. Methods
 * block, and throw {@link CliFailure} if a node refuses. Not thread-safe.
 */
final class PoolChange {
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(60);

  private final Cli cli;
  private final AuditOptions audit;
  private final MppConfig config;
  private final DeploymentNodes nodes;
  private final ServiceConfig service;
  private final ServerAddress address;
  private final String site;

  /** Whether failsafe mode was ready before this command reloaded the nodes. */
  private boolean wasFailsafeReady;

  private PoolChange(
      Cli cli,
      AuditOptions audit,
      MppConfig config,
      DeploymentNodes nodes,
      ServiceConfig service,
      ServerAddress address,
      String site) {
    this.cli = cli;
    this.audit = audit;
    this.config = config;
    this.nodes = nodes;
    this.service = service;
    this.address = address;
    this.site = site;
  }

  /** Contacts the nodes and checks that they would accept the file that adds the server. */
  static PoolChange ofAddition(Cli cli, AuditOptions audit, MppConfig config, Server server) {
    String site =
        server.service().sites().stream()
            .filter(pool -> pool.servers().contains(server.address()))
            .findFirst()
            .orElseThrow()
            .site()
            .name();
    var nodes = DeploymentNodes.contact(config, cli.quietClient(), _ -> false);
    var change =
        new PoolChange(cli, audit, config, nodes, server.service(), server.address(), site);
    change.requireManagedService();
    var _ = nodes.validateReload();
    nodes.configWarnings().forEach(warning -> cli.terminal().print("warning: " + warning + "\n"));
    return change;
  }

  /**
   * Contacts the nodes and checks their files. Returns empty if no node has a record of the server.
   */
  static Optional<PoolChange> ofRemoval(
      Cli cli, AuditOptions audit, MppConfig config, ServerAddress address) {
    var nodes = DeploymentNodes.contact(config, cli.quietClient(), _ -> false);
    for (DeploymentNodes.Node node : nodes.reachable()) {
      PoolsReply pools = listPools(node);
      Optional<ConfiguredPool> pool = findPool(pools, address);
      Optional<String> name =
          pool.map(ConfiguredPool::getService)
              .or(() -> findRecord(pools, address).map(StoredServer::getService));
      if (name.isPresent()) {
        String site = pool.map(ConfiguredPool::getSite).orElse(node.site());
        ServiceConfig service =
            config
                .service(new ServiceName(name.get()))
                .filter(found -> found.findSite(new SiteId(site)).isPresent())
                .orElseThrow(
                    () ->
                        CliFailure.usage(
                            "the server's whole pool is missing from mpp.yml: see docs/how-to/nodes-and-sites.md#remove-a-site-or-witness"));
        var change = new PoolChange(cli, audit, config, nodes, service, address, site);
        change.requireManagedService();
        change.requireMatchingFiles();
        return Optional.of(change);
      }
    }
    return Optional.empty();
  }

  static ServerAddress parseAddress(String text) {
    try {
      return ServerAddress.parse(text);
    } catch (IllegalArgumentException e) {
      throw CliFailure.usage(e.getMessage() + "; write HOST:PORT");
    }
  }

  /** Returns the service as the edited file defines it. */
  ServiceConfig service() {
    return service;
  }

  /** Requires running nodes, a managed ACTIVE server, and no pause or switchover. */
  void requireManagedService() {
    StatusReply reply = siteClient().status();
    for (PeerStatus peer : reply.getPeersList()) {
      if (!peer.hasView() || peer.getStale()) {
        throw CliFailure.refused(
            "the node of " + peer.getSite() + " is unreachable: start it first (mpp status)");
      }
    }
    ServiceStatus status =
        reply.getServicesList().stream()
            .filter(found -> found.getService().equals(service.name().name()))
            .findFirst()
            .orElseThrow(
                () ->
                    CliFailure.refused(
                        service.name()
                            + " is a new service: run mpp mysql prepare and mpp reload instead"));
    if (status.getObserved()) {
      throw CliFailure.refused(
          service.name() + " is in observe mode: first run mpp service manage");
    }
    if (status.hasPaused()) {
      throw CliFailure.refused(
          service.name() + " is paused: first run mpp resume " + service.name());
    }
    if (status.hasSwitchover()
        || listServers().stream()
            .noneMatch(
                view -> view.state() == ServerState.ACTIVE && view.pollFailure().isEmpty())) {
      throw CliFailure.refused(
          service.name() + " has no stable ACTIVE server: try again when mpp status shows one");
    }
  }

  /**
   * Requires the same {@code mpp.yml} on all reachable nodes. Ignores other reasons to refuse the
   * reload, which clear once the server is drained.
   */
  private void requireMatchingFiles() {
    for (DeploymentNodes.Node node : nodes.reachable()) {
      if (!previewReload(node.client()).getFileConfigHash().equals(config.configHash())) {
        throw CliFailure.refused(
            node.name() + " has a different or invalid mpp.yml: copy the file to that host");
      }
    }
  }

  /** Returns why the server's node would refuse the reload now. */
  Optional<String> findReloadObstacle() {
    return previewReload(siteClient()).getProblemsList().stream()
        .map(ConfigFinding::getDescription)
        .findFirst();
  }

  /** Returns the service's servers at all sites. */
  List<ServerView> listServers() {
    return StatusLookup.currentPoolViews(siteClient().status())
        .filter(pool -> pool.service().equals(service.name()))
        .flatMap(pool -> pool.servers().stream())
        .toList();
  }

  /** Returns the server as its own node sees it; empty if it is not in the running pool. */
  Optional<ServerView> findServer() {
    return listServers().stream().filter(view -> view.address().equals(address)).findFirst();
  }

  /** Holds the server out of service, whether or not it is in the running pool. */
  void holdBeforeAdding() {
    var set =
        OperatorRequest.SetServer.newBuilder()
            .setServer(address.toString())
            .setPool(service.name().name())
            .setBeforeAdding(true);
    set.getOverrideBuilder()
        .setState(ViewCodec.encode(ServerState.FAILED_ONLINE))
        .setHoldPurpose(ViewCodec.encode(HoldPurpose.ADD));
    execute(
        siteClient(),
        OperatorRequest.newBuilder().setSetServer(set),
        HoldPurpose.ADD.toReason(audit.reason()));
  }

  /** Waits until the node that the CLI uses reports the server as held. */
  void requireHeld() {
    String problem = address + " is not shown as SEEDING in mpp status";
    if (cli.terminal()
        .progress()
        .await(
            SETTLE_TIMEOUT,
            () ->
                StatusLookup.findServerView(cli.quietClient().status(), address)
                        .filter(ServerView::isSeeding)
                        .isPresent()
                    ? Optional.empty()
                    : Optional.of(problem))
        .isPresent()) {
      throw CliFailure.refused(problem + "; run the command again");
    }
  }

  /** Reloads the nodes if necessary, and returns only if all of them run with the changed pool. */
  void reloadNodes() {
    if (!findOutdatedNodes().isEmpty()) {
      wasFailsafeReady = isFailsafeReady();
      if (wasFailsafeReady
          && service.servers().size() == 3
          && service.servers().contains(address)) {
        cli.terminal()
            .print(
                "Failsafe mode is off for a few seconds, while MPP assigns the semi-sync replica. Stop no MPP node meanwhile.\n");
      }
      nodes.reload(audit, line -> cli.terminal().print(line + "\n"));
    }
    List<String> outdated = findOutdatedNodes();
    if (!outdated.isEmpty()) {
      throw CliFailure.refused(
          "this change needs a restart of MPP at %s (docs/how-to/nodes-and-sites.md#restart-a-node); then run the command again"
              .formatted(String.join(", ", outdated)));
    }
    // Without TLS, only the local node accepts operators.
    if (!nodes.unreachable().isEmpty()) {
      var comparison =
          siteClient()
              .query(
                  stub ->
                      stub.compareConfigurations(
                          CompareConfigurationsRequest.getDefaultInstance()));
      if (comparison.getPeersList().stream()
          .anyMatch(peer -> !peer.getConfigHash().equals(comparison.getConfigHash()))) {
        throw CliFailure.refused(
            "cannot reload %s from this host: run mpp reload there, then run the command again"
                .formatted(String.join(", ", nodes.unreachable())));
      }
    }
  }

  private List<String> findOutdatedNodes() {
    boolean wanted = service.servers().contains(address);
    return nodes.reachable().stream()
        .filter(node -> findPool(listPools(node), address).isPresent() != wanted)
        .map(DeploymentNodes.Node::name)
        .toList();
  }

  /** Deletes the removed server's stored state and hold. */
  void forgetServer() {
    var delete =
        OperatorRequest.DeletePool.newBuilder()
            .setPool(service.name().name())
            .setServer(address.toString());
    for (DeploymentNodes.Node node : nodes.reachable()) {
      if (findRecord(listPools(node), address).isPresent()) {
        execute(node.client(), OperatorRequest.newBuilder().setDeletePool(delete), audit.reason());
      }
    }
  }

  ServiceReadiness checkReadiness() {
    var request = ReadinessRequest.newBuilder().setService(service.name().name()).build();
    return siteClient().query(stub -> stub.checkReadiness(request)).getServices(0);
  }

  /**
   * Waits for a replica to be in sync after the change, and for failsafe mode after an addition.
   * Warns if either remains unavailable.
   */
  void awaitFailoverTarget() {
    if (listServers().stream()
        .anyMatch(other -> other.blockersFor(PromotionPurpose.SWITCHOVER).isEmpty())) {
      PrintWriter out = cli.terminal().out();
      cli.terminal()
          .progress()
          .await(
              SETTLE_TIMEOUT,
              () ->
                  Optional.of(checkReadiness())
                      .filter(readiness -> !readiness.getFailoverPossible())
                      .map(ServiceReadiness::getSummary))
          .ifPresent(summary -> out.println("WARNING: " + summary));
      if (wasFailsafeReady && service.servers().contains(address)) {
        String problem = "failsafe mode is not ready again";
        out.println(
            cli.terminal()
                .progress()
                .await(SETTLE_TIMEOUT, () -> Optional.of(problem).filter(_ -> !isFailsafeReady()))
                .map(
                    _ ->
                        "WARNING: " + problem + "; see " + FaultCode.FAILSAFE_UNAVAILABLE.runbook())
                .orElse("failsafe mode is ready"));
      }
    }
  }

  private boolean isFailsafeReady() {
    return listServers().stream()
        .filter(view -> view.state() == ServerState.ACTIVE)
        .flatMap(view -> view.facts().stream())
        .anyMatch(facts -> facts.failsafe().permitValid());
  }

  /** Returns a client for the acting node of the server's site. */
  private OperatorClient siteClient() {
    return nodes.reachable().stream()
        .filter(node -> node.site().equals(site))
        .map(DeploymentNodes.Node::client)
        .filter(client -> !client.status().getLocal().getPassive())
        .findFirst()
        .orElseThrow(
            () ->
                CliFailure.unreachable(
                    "cannot reach the node of " + site + ": run the command on its host"));
  }

  private void execute(OperatorClient client, OperatorRequest.Builder request, String reason) {
    OperatorRequests.execute(client, request.setReason(reason).setUser(audit.user()).build());
  }

  private static ReloadReply previewReload(OperatorClient client) {
    return client.query(stub -> stub.reload(ReloadRequest.newBuilder().setDryRun(true).build()));
  }

  private static PoolsReply listPools(DeploymentNodes.Node node) {
    return node.client().query(stub -> stub.listPools(PoolsRequest.getDefaultInstance()));
  }

  private static Optional<ConfiguredPool> findPool(PoolsReply pools, ServerAddress address) {
    return pools.getPoolsList().stream()
        .filter(pool -> PoolConfig.parse(pool.getSpec()).addresses().contains(address))
        .findFirst();
  }

  private static Optional<StoredServer> findRecord(PoolsReply pools, ServerAddress address) {
    return pools.getRemovedServersList().stream()
        .filter(stored -> address.matches(stored.getServer()))
        .findFirst();
  }
}
