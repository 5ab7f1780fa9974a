package dev.mpp.cli.mysql;

import dev.mpp.cli.client.AuditOptions;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.OperatorRequests;
import dev.mpp.cli.router.RouterAdvice;
import dev.mpp.core.model.HostName;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.DnsConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.config.SiteConfig;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.CompareConfigurationsRequest;
import dev.mpp.proto.v1.ConfigChange;
import dev.mpp.proto.v1.MembersRequest;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.PeerConfigComparison;
import dev.mpp.proto.v1.RaftVoter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Brings the running nodes, the database accounts and the Raft voters in line with one site's entry
 * in {@code mpp.yml}. Every step starts from the observed state, so an interrupted command can be
 * run again.
 *
 * <p>The accounts of the old address are dropped before the voters change, because the Raft
 * membership is the only record of that address.
 */
public abstract class NodeChangeCommand extends DirectSqlCommand {
  private static final String COMMON_HELP =
      "The command updates MPP's database accounts, reloads the other nodes, changes the"
          + " voting nodes and prints the records for the parent DNS zone. It needs a Raft"
          + " majority, restarts no node, and can be run again after an interruption.";
  private static final String EXIT_STATUS_HELP =
      "Exit status: 0 done, 1 refused or timed out, 2 usage error, 3 unreachable.";

  @Parameters(paramLabel = "SITE", description = "Name of the site or witness.")
  private String siteName = "";

  @Option(names = "--dry-run", description = DRY_RUN_HELP)
  private boolean dryRun;

  @Option(
      names = "--skip-grants",
      description = "Leave the database accounts unchanged. No --admin account is needed.")
  private boolean skipGrants;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "How long to wait for the nodes (default: ${DEFAULT-VALUE}).")
  private int waitSeconds = 300;

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();
  @Mixin private AuditOptions audit = new AuditOptions();

  /** {@code mpp node add}. */
  @Command(
      name = "add",
      description = {
        "Add a site or witness.",
        "First add it to mpp.yml on every host. Start its node with --join on an empty data-dir.",
        COMMON_HELP
      },
      footer = {
        "",
        "Example:",
        "  mpp node add site4 --admin root --reason expansion",
        "",
        EXIT_STATUS_HELP
      })
  public static final class Add extends NodeChangeCommand {
    @Override
    OperatorRequest.Builder request(String site) {
      return OperatorRequest.newBuilder()
          .setAddMember(OperatorRequest.SiteTarget.newBuilder().setSite(site));
    }
  }

  /** {@code mpp node replace}. */
  @Command(
      name = "replace",
      description = {
        "Replace a node that lost its data directory or moves to another address.",
        "First stop the old node, and put any new address in mpp.yml on every host. Start the"
            + " new node with --join on an empty data-dir.",
        COMMON_HELP
      },
      footer = {
        "",
        "Example:",
        "  mpp node replace site2 --admin root --reason \"host lost\"",
        "",
        EXIT_STATUS_HELP
      })
  public static final class Replace extends NodeChangeCommand {
    @Override
    OperatorRequest.Builder request(String site) {
      return OperatorRequest.newBuilder()
          .setReplaceMember(OperatorRequest.SiteTarget.newBuilder().setSite(site));
    }
  }

  /** {@code mpp node remove}. */
  @Command(
      name = "remove",
      description = {
        "Remove a site or witness.",
        "First drain the site, stop its node, and delete it from mpp.yml on the other hosts.",
        COMMON_HELP
      },
      footer = {
        "",
        "Example:",
        "  mpp node remove site4 --admin root --reason decommissioned",
        "",
        EXIT_STATUS_HELP
      })
  public static final class Remove extends NodeChangeCommand {
    @Option(
        names = "--force",
        description =
            "Remove the node even if a service depends on its site. The other nodes still refuse to"
                + " reload mpp.yml while that dependency exists.")
    private boolean force;

    @Override
    OperatorRequest.Builder request(String site) {
      return OperatorRequest.newBuilder()
          .setRemoveMember(OperatorRequest.RemoveMember.newBuilder().setSite(site).setForce(force));
    }
  }

  /** Returns the request that changes the Raft voters. */
  abstract OperatorRequest.Builder request(String site);

  @Override
  final int run() throws InvalidSelectionException, IOException {
    if (waitSeconds < 1) {
      throw usageError("--wait must be at least 1");
    }
    OperatorRequest request =
        audit.withUserAndReason(request(siteName), spec().qualifiedName(), dryRun, terminal());
    MppConfig config = servers.loadConfig();
    if (config.mode() != MppConfig.Mode.QUORUM) {
      return refuse(
          "mpp.yml must list at least three sites; for pair and solo mode, see"
              + " docs/how-to/nodes-and-sites.md");
    }
    Optional<SiteConfig> site =
        config.sites().stream().filter(entry -> entry.id().name().equals(siteName)).findFirst();
    if (site.isPresent() == request.hasRemoveMember()) {
      return refuse(
          siteName
              + (site.isPresent()
                  ? " is still in mpp.yml: first delete it from the file on every host"
                  : " is not in mpp.yml: check the name, or add it to the file on every host"));
    }
    printAndFlush("Checking the nodes and servers");
    new Change(config, site, request).run();
    return 0;
  }

  /** One run of the command. */
  private final class Change {
    private final MppConfig config;

    /** Empty for a removal. */
    private final Optional<SiteConfig> site;

    private final OperatorRequest request;
    private final DeploymentNodes nodes;
    private final NodeAccounts accounts =
        new NodeAccounts(NodeChangeCommand.this, administrator, terminal());
    private final List<String> followUps = new ArrayList<>();
    private int attempts;

    Change(MppConfig config, Optional<SiteConfig> site, OperatorRequest request) {
      this.config = config;
      this.site = site;
      this.request = request;
      this.nodes = DeploymentNodes.contact(config, client(), id -> id.name().equals(siteName));
    }

    void run() throws InvalidSelectionException, IOException {
      List<RaftVoter> members = listMembers();
      Optional<String> oldHost =
          findVoter(members)
              .map(voter -> ServerAddress.parse(voter.getAddress()).host())
              .map(HostName::canonical)
              .filter(
                  host ->
                      site.stream()
                          .noneMatch(entry -> HostName.canonical(entry.address()).equals(host)));
      checkVoters(members);
      oldHost.ifPresent(this::checkOldHost);
      if (!request.getRemoveMember().getForce()) {
        checkFiles();
      }
      inspectServers();

      if (dryRun) {
        printAndFlush("Dry run. This would happen:");
      } else if (request.getRemoveMember().getForce() && !isComplete(members)) {
        OperatorRequests.confirmIfInteractive(
            terminal(),
            selectNode(members),
            request,
            List.of(
                "MPP has not checked whether "
                    + siteName
                    + " is ACTIVE or has the only copy of acknowledged commits"));
      }
      accounts.grant(dryRun);
      if (site.isPresent()) {
        reloadNodes();
      }
      if (isComplete(listMembers())) {
        printAndFlush(
            siteName
                + (site.isPresent()
                    ? " already votes with its current node"
                    : " is not a voting node"));
      } else {
        changeVoters(oldHost);
      }
      if (site.isEmpty()) {
        reloadNodes();
      }
      printFollowUps();
    }

    private List<RaftVoter> listMembers() {
      for (DeploymentNodes.Node node : nodes.reachable()) {
        List<RaftVoter> members =
            node.client()
                .query(stub -> stub.listMembers(MembersRequest.getDefaultInstance()))
                .getVotersList();
        // Skip a node that has not joined yet or cannot reach the leader.
        if (members.stream().anyMatch(RaftVoter::getLeader)) {
          return members;
        }
      }
      throw CliFailure.refused(
          "no node knows a Raft leader: check with mpp node list that a majority is running"
              + " in quorum mode, and try again");
    }

    private Optional<RaftVoter> findVoter(List<RaftVoter> members) {
      return members.stream()
          .filter(member -> member.getSite().equals(siteName) && !member.getId().isEmpty())
          .findFirst();
    }

    private boolean isComplete(List<RaftVoter> members) {
      Optional<RaftVoter> voter = findVoter(members);
      return site.isEmpty()
          ? voter.isEmpty()
          // Only storage that was created with --join has an ID other than the site name.
          : voter
              .filter(found -> !found.getId().equals(siteName) && isRunningAsConfigured(found))
              .isPresent();
    }

    private boolean isRunningAsConfigured(RaftVoter voter) {
      SiteConfig entry = site.orElseThrow();
      return voter.getConnected()
          && voter.getNote().isEmpty()
          && voter
              .getAddress()
              .equals(HostName.bracketed(entry.address()) + ":" + entry.ports().leaseStore())
          // A site with two instances is connected even while its voter is down.
          && (entry.instances().isEmpty() || config.insecure() || isNodeRunningAt(entry.address()));
    }

    private boolean isNodeRunningAt(String host) {
      SiteConfig entry = site.orElseThrow();
      return DeploymentNodes.respondsAs(
          client().pinTo(new OperatorClient.Address(host, entry.ports().operator())),
          siteName,
          entry.instances().isEmpty() ? "" : entry.instances().getFirst().name());
    }

    private void checkVoters(List<RaftVoter> members) {
      List<RaftVoter> voters =
          members.stream().filter(member -> !member.getId().isEmpty()).toList();

      if (2 * voters.stream().filter(RaftVoter::getConnected).count() <= voters.size()) {
        throw CliFailure.refused(
            "there is no Raft majority: start the other nodes and try again, or"
                + " see docs/runbooks/permanent-quorum-loss.md");
      }
      Optional<RaftVoter> voter = findVoter(members);
      // Validate the request now if reloading or starting the new node cannot change the result.
      boolean decidableNow =
          request.hasReplaceMember()
              ? voter.map(this::isRunningAsConfigured).orElse(true)
              : voter.isPresent();
      if (decidableNow && !isComplete(members)) {
        OperatorRequests.requireDryRunAccepted(selectNode(members), request);
      }
      for (RaftVoter other : voters) {
        if (!other.getSite().equals(siteName)
            && config.sites().stream()
                .noneMatch(entry -> entry.id().name().equals(other.getSite()))) {
          throw CliFailure.refused(
              other.getSite()
                  + " votes but is not in mpp.yml: check the name, and change one site at a time");
        }
      }
    }

    private void checkOldHost(String host) {
      if (site.isPresent() && isNodeRunningAt(host)) {
        throw CliFailure.refused(
            "the old node of %s is still running at %s: stop and disable it first"
                .formatted(siteName, host));
      }
      boolean stillUsed =
          config.sites().stream()
              .flatMap(entry -> entry.allAddresses().stream())
              .map(HostName::canonical)
              .anyMatch(host::equals);
      for (DnsConfig.NameServer nameServer :
          config.dns().map(DnsConfig::nameServers).orElse(List.of())) {
        if (!stillUsed && HostName.canonical(nameServer.address()).equals(host)) {
          throw CliFailure.refused(
              "dns.name-servers still lists %s at the old address %s: correct mpp.yml on every host"
                  .formatted(nameServer.name(), host));
        }
      }
    }

    private void checkFiles() {
      nodes
          .validateReload()
          .forEach(
              (node, changes) -> {
                List<String> pending =
                    changes.stream()
                        .filter(ConfigChange::getRequiresRestart)
                        .map(ConfigChange::getKey)
                        .toList();
                if (!node.site().equals(siteName) && pending.stream().anyMatch(this::isKeyOfSite)) {
                  throw CliFailure.refused(
                      "%s cannot apply these changes together without a restart: %s. Change only %s in mpp.yml"
                          .formatted(node.name(), String.join(", ", pending), siteName));
                }
                if (!pending.isEmpty()) {
                  followUps.add(
                      "Restart " + node.name() + " to apply " + String.join(", ", pending));
                }
              });
    }

    private boolean isKeyOfSite(String key) {
      return key.contains("sites[" + siteName + "]");
    }

    private void inspectServers() throws InvalidSelectionException, IOException {
      List<Server> existing = new ArrayList<>();
      for (Server server : servers.loadAll().values()) {
        if (request.hasAddMember()
            && server.service().serversAt(site.orElseThrow().id()).contains(server.address())) {
          followUps.add(NodeAccounts.describeSetupStep(server));
        } else {
          existing.add(server);
        }
      }
      if (!skipGrants && site.filter(SiteConfig::witness).isEmpty()) {
        accounts.inspect(existing);
      }
      followUps.addAll(accounts.followUps());
    }

    private void reloadNodes() {
      if (dryRun) {
        nodes.reachable().forEach(node -> printAndFlush(node.name() + ": reload mpp.yml"));
      } else {
        nodes.reload(audit, NodeChangeCommand.this::printAndFlush);
      }
      if (!nodes.unreachable().isEmpty()) {
        followUps.add(
            "Copy mpp.yml and run mpp reload on the nodes that could not be contacted: "
                + String.join(", ", nodes.unreachable()));
        if (!dryRun) {
          retryUntilTimeout(this::requirePeersReloaded);
        }
      }
    }

    /** Checks the running nodes that the operator cannot reach, through a node that can. */
    private void requirePeersReloaded() {
      var reply =
          nodes
              .reachable()
              .getFirst()
              .client()
              .query(
                  stub ->
                      stub.compareConfigurations(
                          CompareConfigurationsRequest.getDefaultInstance()));
      for (PeerConfigComparison peer : reply.getPeersList()) {
        if (nodes.unreachable().contains(peer.getSite())
            && !peer.getSite().startsWith(siteName + ".")
            && peer.getDifferencesList().stream()
                .anyMatch(difference -> isKeyOfSite(difference.getKey()))) {
          throw CliFailure.refused(
              "run mpp reload on the host of "
                  + peer.getSite()
                  + ", whose operator API is unreachable");
        }
      }
    }

    private void changeVoters(Optional<String> oldHost) throws IOException {
      if (!dryRun) {
        retryUntilTimeout(this::requireChangeAccepted);
      }
      // Once the voters have changed, a repeated command no longer knows the old address.
      if (oldHost.isPresent()) {
        accounts.revoke(oldHost.get(), dryRun);
      }
      printAndFlush("%s: %s the node in the lease store".formatted(siteName, spec().name()));
      if (!dryRun) {
        retryUntilTimeout(
            () -> {
              List<RaftVoter> members = listMembers();
              if (!isComplete(members)) {
                OperatorRequests.executeAndPrint(terminal(), selectNode(members), request, false);
              }
            });
      }
    }

    private void requireChangeAccepted() {
      List<RaftVoter> members = listMembers();
      if (site.isPresent()
          && members.stream()
              .noneMatch(member -> member.getSite().equals(siteName) && member.getConnected())) {
        throw CliFailure.refused(
            "start the node of %s at %s with --join, on an empty data-dir"
                .formatted(siteName, site.get().address()));
      }
      if (!isComplete(members)) {
        OperatorRequests.requireDryRunAccepted(selectNode(members), request);
      }
    }

    /**
     * Returns a client for the Raft leader. If the leader is not among the reachable nodes,
     * successive calls return each node in turn, because a lease holder can become the leader.
     */
    private OperatorClient selectNode(List<RaftVoter> members) {
      List<DeploymentNodes.Node> candidates = nodes.reachable();
      return candidates.stream()
          .filter(
              node ->
                  node.voter()
                      && members.stream()
                          .anyMatch(
                              member -> member.getLeader() && member.getSite().equals(node.site())))
          .findFirst()
          .orElseGet(() -> candidates.get(attempts++ % candidates.size()))
          .client();
    }

    private void printFollowUps() {
      config
          .dns()
          .ifPresent(
              dns -> {
                printAndFlush(
                    "The parent zone needs exactly these records (verify with mpp dns check):");
                DnsConfig.delegationRecords(dns.zone(), dns.nameServers())
                    .forEach(line -> printAndFlush("  " + line));
              });
      printAndFlush("If applications use the router, update its list of nodes on their hosts:");
      RouterAdvice.listInstallCommands(config).forEach(line -> printAndFlush("  " + line));
      followUps.forEach(line -> printAndFlush("ACTION NEEDED: " + line));
    }
  }

  /**
   * Repeats a step until it succeeds or {@code --wait} has passed, and prints each new obstacle.
   */
  private void retryUntilTimeout(Runnable step) {
    long deadlineNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(waitSeconds);
    Set<String> printed = new HashSet<>();
    while (true) {
      try {
        step.run();
        return;
      } catch (CliFailure e) {
        if (System.nanoTime() - deadlineNanos > 0) {
          throw CliFailure.refused(
              "not finished after %d s: %s. Run this command again to continue"
                  .formatted(waitSeconds, e.getMessage()));
        }
        String line = "Waiting: " + e.getMessage();
        if (printed.add(line)) {
          printAndFlush(line);
        }
        sleepBeforeRetry();
      }
    }
  }
}
