package dev.mpp.cli.mysql;

import dev.mpp.cli.client.AuditOptions;
import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.init.OptionFileFragment;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.copy.CopyCompleteness;
import dev.mpp.node.admin.copy.CopyMethod;
import dev.mpp.node.admin.copy.Reseed;
import dev.mpp.node.admin.copy.ServerReseeder;
import dev.mpp.node.admin.rejoin.Divergence;
import dev.mpp.node.admin.server.PoolMembership;
import dev.mpp.node.config.BundleLayout;
import dev.mpp.node.mysql.check.IncompleteCopyMarker;
import dev.mpp.node.mysql.check.OptionFileLine;
import dev.mpp.node.mysql.check.PreparationExecutor;
import dev.mpp.node.mysql.check.PreparationPlan;
import dev.mpp.node.mysql.check.SchemaDowngradeException;
import dev.mpp.node.mysql.check.ServerPreparation;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.proto.v1.ServerReadiness;
import dev.mpp.proto.v1.Severity;
import dev.mpp.proto.v1.StatusReply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp server add}. The server is held out of service from before it joins the
 * pool until it replicates. The hold also tells a later run where to resume.
 *
 * <p>A logical copy fails on DDL instead of blocking it, which would stall the application. A
 * physical copy's command comes from the command line, so that a configuration file cannot make
 * root run it.
 */
@Command(
    name = "add",
    description = {
      "Add a server to a pool: prepare it, reload all nodes, copy the data, start replication and wait until the server is ready.",
      "First add the server to mpp.yml on all hosts. A server that contains data is overwritten only after confirmation, and never while it is writable or has clients or replicas. If the command is interrupted, run it again.",
    },
    footer = {
      "",
      "The --admin account (default: root) must exist on all servers. The copy replaces the new server's accounts and deletes its binary logs. MySQL servers are copied with CLONE. MariaDB servers are copied with mariadb-dump, which runs on this host, or with --seed-command.",
      "",
      "Examples:",
      "  mpp server add 10.1.0.2:3306 --dry-run",
      "  mpp server add 10.1.0.2:3306 --admin root --donor 10.2.0.1:3306",
      "  mpp server add 10.1.0.2:3306 --admin root --seed-command mpp-seed-ssh",
      "",
      "Exit status: 0 ready, 1 refused or not ready yet, 2 usage error, 3 node or server unreachable.",
    })
public final class ServerAddCommand extends ReplicaCommand {
  @Parameters(paramLabel = "SERVER", description = "HOST:PORT as in mpp.yml.")
  private String serverAddress = "";

  @Option(names = "--dry-run", description = DRY_RUN_HELP)
  private boolean dryRun;

  @Option(
      names = {"--overwrite", "--reseed"},
      description = "Replace the server's existing data without asking.")
  private boolean overwrite;

  @Option(
      names = "--keep-data",
      description =
          "Copy nothing, because you have restored a complete backup of a pool member, including its GTID position. MPP does not compare rows.")
  private boolean keepData;

  @Option(
      names = "--accept-new",
      description =
          "Trust the new server's certificate without prompting. Use only on a trusted network.")
  private boolean acceptNew;

  @Mixin private AuditOptions audit = new AuditOptions();

  /**
   * The new server and its comparison with the ACTIVE server.
   *
   * @param session an administrator's session on the new server
   * @param active a session of MPP's account on the ACTIVE server
   */
  private record Addition(
      Server server, ServerSession session, ServerSession active, Divergence divergence) {
    ServerAddress address() {
      return server.address();
    }
  }

  @Override
  int run() throws InvalidSelectionException, IOException {
    replication.validate();
    Cli.requirePositive("--wait", replication.waitSeconds());
    if (keepData && (overwrite || copyOptions.hasSeedCommand())) {
      throw new InvalidSelectionException(
          "--keep-data cannot be combined with --overwrite or --seed-command");
    }
    if (!servers.loadAll().containsKey(PoolChange.parseAddress(serverAddress))) {
      throw new InvalidSelectionException(
          serverAddress + " is not in mpp.yml: first add it to a pool in the file on all hosts");
    }
    Server server = servers.selectPoolServer(serverAddress);
    Map<ServerAddress, Server> configured = servers.loadAll();
    PoolChange change = PoolChange.ofAddition(cli(), audit, servers.loadConfig(), server);
    Optional<ServerView> member = change.findServer();
    if (member.filter(ServerAddCommand::isEstablished).isPresent()) {
      printAndFlush(server.address() + " is already in the pool, so its data is kept");
      if (dryRun) {
        return 0;
      }
      change.reloadNodes();
      return awaitReady(server, change);
    }
    if (!replication.hasAccount(server)) {
      throw new InvalidSelectionException(
          "mpp.yml has no replication-account: give --replication-user and --replication-password-file");
    }
    administrator.credentials(terminal()); // Asks for the password before any other question.
    if (!dryRun && isStoppedByInterruptedCopy(server)) {
      int status = reseedStoppedServer(server, HoldPurpose.ADD_COPY);
      return status == 0 ? awaitReady(server, change) : status;
    }
    if (!dryRun) {
      new CertificateTrustPrompt(terminal(), servers.connectTimeout(), acceptNew)
          .requireTrust(server);
    }
    try (ServerSession session = openAsAdmin(server, server.address());
        ServerSession active =
            StatusLookup.connectToActive(cli(), server, servers.connectTimeout())) {
      return runOrReport(
          CliFailure.REFUSED,
          () ->
              add(
                  new Addition(server, session, active, Divergence.of(session, active)),
                  change,
                  member,
                  configured));
    }
  }

  /**
   * Returns whether a pool member has been in use. Only {@code mpp rejoin} replaces such a server's
   * data, because it exports errant transactions first.
   */
  private static boolean isEstablished(ServerView member) {
    return !member.isSeeding()
        && (member.state() == ServerState.ACTIVE
            || member
                .facts()
                .map(facts -> facts.replication().isPresent() || facts.executed().progress() > 0)
                .orElse(member.pollFailure().isEmpty()));
  }

  private int add(
      Addition addition,
      PoolChange change,
      Optional<ServerView> member,
      Map<ServerAddress, Server> configured)
      throws IOException {
    Server server = addition.server();
    ServerSession session = addition.session();
    boolean resumesCopy =
        member.flatMap(ServerView::holdPurpose).filter(HoldPurpose::isCopying).isPresent();
    boolean incomplete = resumesCopy || IncompleteCopyMarker.isSet(session);
    Reseed.Copy copy = createReseed(server).selectDonor(addition.active());
    ServerReseeder reseeder = copy.reseeder();
    reseeder.acquireRejoinLock(session);
    List<Server> others = checkOtherServers(addition, configured);
    requireUnusedUnlessEmpty(addition, incomplete);
    checkDataSource(addition, copy, incomplete);
    if (!incomplete) {
      PreparationPlan plan = planNewServer(addition, session);
      if (!dryRun) {
        writeFragments(server, session.optionFileSection(), plan.optionFileLines());
      }
      requirePreparable(server, plan);
    }
    List<String> schemasAtRisk =
        resumesCopy || keepData ? List.of() : new PoolMembership(session).listSchemasWithData();
    if (!schemasAtRisk.isEmpty()) {
      printAndFlush(server.address() + " contains data in: " + String.join(", ", schemasAtRisk));
    }
    if (!keepData) {
      copy.reportConsequences();
    }
    boolean needsConfirmation = !schemasAtRisk.isEmpty() && !overwrite;
    if (dryRun) {
      printPlan(server, reseeder.donor(), needsConfirmation);
      return 0;
    }
    if (needsConfirmation
        && !TerminalRejoinSupervisor.confirmByAddress(
            terminal(), server.address(), "All data on this server will be deleted. ")) {
      return refuse(
          "not confirmed; nothing was changed. Add --overwrite to replace the data, or --keep-data if it is a backup of this service");
    }
    // A failover may have happened while the prompt was waiting.
    StatusLookup.requireActive(cli(), addition.active().address(), server.service().name().name());
    if (change.findServer().filter(ServerAddCommand::isEstablished).isPresent()) {
      return refuse("the state of the servers changed; run the command again");
    }
    requireUnusedUnlessEmpty(addition, incomplete);

    if (!resumesCopy) {
      change.holdBeforeAdding();
    }
    if (incomplete) {
      // Installing MPP's procedures would let the node start replication on the partial copy.
      printAndFlush("an earlier copy was interrupted and starts again");
      reseeder.stopAbandonedCopy(session);
      ServerReseeder.ensureReadOnly(session);
    } else {
      ServerReseeder.ensureReadOnly(session);
      prepareNewServer(addition, session);
    }
    for (Server other : others) {
      prepareExistingServer(other);
    }
    change.reloadNodes();
    change.requireHeld();
    session.close(); // The node's first fence may have killed this session.
    int status = keepData ? replicateBackup(addition) : seed(addition, copy);
    return status == 0 ? awaitReady(server, change) : status;
  }

  /** Protects an unrelated server whose address was given by mistake, even with --overwrite. */
  private void requireUnusedUnlessEmpty(Addition addition, boolean incomplete) throws IOException {
    var membership = new PoolMembership(addition.session());
    if (!keepData && !membership.listSchemasWithData().isEmpty()) {
      Server server = addition.server();
      membership.requireUnused(server.service().mysql().user(), server.otherServers(), incomplete);
    }
  }

  /**
   * Checks the administrator's login, the server IDs and the schema versions, and returns the other
   * servers that are running.
   */
  private List<Server> checkOtherServers(Addition addition, Map<ServerAddress, Server> configured)
      throws IOException {
    Server server = addition.server();
    StatusReply status = client().status();
    List<Server> running = new ArrayList<>();
    for (ServerAddress address : server.otherServers()) {
      boolean available =
          address.equals(addition.active().address())
              || StatusLookup.findServerView(status, address)
                  .filter(view -> view.pollFailure().isEmpty() && !view.isSeeding())
                  .isPresent();
      if (available) {
        try (ServerSession other = openAsAdmin(server, address)) {
          new PoolMembership(addition.session()).requireDistinctFrom(other);
          SchemaDowngradeException.throwIfNewer(other, server.checkRequirements());
        }
        running.add(configured.get(address));
      } else {
        printLine(
            "WARNING: %s is unavailable; when it is back, run mpp mysql prepare %1$s", address);
      }
    }
    return running;
  }

  private void checkDataSource(Addition addition, Reseed.Copy copy, boolean incomplete)
      throws IOException {
    if (!keepData) {
      copy.requireConsistentDonor();
      if (addition.session().isMariaDb()) {
        copy.checkPreconditions(addition.session());
      } else {
        // MySQL's other checks need the plugin that is installed later.
        new CopyCompleteness(copy.reseeder(), CopyMethod.CLONE).checkBeforeErase();
      }
    } else if (incomplete) {
      throw new IOException(
          "an interrupted copy has replaced the server's data: omit --keep-data, or see "
              + FaultCode.SERVER_SEEDING.runbook());
    } else if (!new PoolMembership(addition.session()).hasRestoredBackup()) {
      throw new IOException(
          "--keep-data needs a backup that includes the mpp schema and the GTID position (MariaDB: gtid_slave_pos)");
    } else if (!addition.divergence().errant().isEmpty()) {
      addition.divergence().describe().forEach(out()::println);
      throw new IOException(
          "the server's data cannot be kept because it has errant transactions: restore the backup again, or use --overwrite");
    }
  }

  private void printPlan(Server server, ServerAddress donor, boolean needsConfirmation) {
    printLine("Dry run. This would happen%s:", needsConfirmation ? " after confirmation" : "");
    printLine(
        "  make %s read-only, and prepare all servers (SQL: mpp mysql prepare --all --dry-run)",
        server.address());
    printLine("  reload mpp.yml on all nodes");
    if (!keepData) {
      printLine("  replace the server's data and accounts with a copy of %s", donor);
    }
    printLine("  start replication and wait until the server is ready");
  }

  private static void requirePreparable(Server server, PreparationPlan plan) throws IOException {
    List<String> missing =
        plan.optionFileLines().stream()
            .filter(line -> line.urgency() == OptionFileLine.Urgency.RESTART_REQUIRED)
            .map(OptionFileLine::text)
            .toList();
    if (!missing.isEmpty()) {
      throw new IOException(
          "add these lines to the my.cnf of %s and restart it: %s"
              .formatted(server.address(), String.join(", ", missing)));
    }
    if (!plan.pendingDecision().isEmpty()) {
      throw new IOException(
          "first run mpp mysql prepare %s: %s".formatted(server.address(), plan.pendingDecision()));
    }
  }

  /** Plans accounts for the same hosts as on the ACTIVE server, where all nodes can log in. */
  private PreparationPlan planNewServer(Addition addition, ServerSession session)
      throws IOException {
    Server server = addition.server();
    try (ServerSession active = openAsAdmin(server, addition.active().address())) {
      List<String> hosts =
          new PoolMembership(active).listAccountHosts(server.service().mysql().user());
      return planPreparation(server, session, hosts, canMppLogIn(server));
    }
  }

  private void prepareNewServer(Addition addition, ServerSession session) throws IOException {
    printAndFlush("preparing " + addition.address());
    var _ = new PreparationExecutor(session, planNewServer(addition, session)).apply();
  }

  /** Saves the new server's my.cnf fragments next to mpp.yml, or prints them if that fails. */
  private void writeFragments(Server server, String section, List<OptionFileLine> lines) {
    Path directory = servers.resolveSibling(BundleLayout.directoryOf(server.address()));
    try {
      Files.createDirectories(directory);
      for (OptionFileFragment fragment : OptionFileFragment.values()) {
        Path file = directory.resolve(fragment.fileName());
        String previous = Files.exists(file) ? Files.readString(file) : "";
        Files.writeString(file, fragment.render(server.address(), section, lines, previous));
      }
      printLine(
          "To make %s start read-only, copy %s to its host and run: mpp config install COPY --managed"
              + " (omit --managed if that host runs a node)",
          server.address(), directory);
    } catch (IOException e) {
      printLine(
          "Cannot write %s. Make sure that section %s of the new server's my.cnf contains:",
          directory, section);
      lines.forEach(line -> printAndFlush("  " + line.text()));
    }
  }

  /** Lets the new server replicate and clone from an existing one. Never changes a password. */
  private void prepareExistingServer(Server other) throws IOException {
    try (ServerSession session = openAsAdmin(other, other.address())) {
      PreparationPlan plan = planPreparation(other, session, List.of(), true);
      if (!plan.steps().isEmpty()) {
        printAndFlush("preparing " + other.address());
        var _ = new PreparationExecutor(session, plan).apply();
      }
    }
  }

  private static PreparationPlan planPreparation(
      Server server, ServerSession session, List<String> managerHosts, boolean keepPassword)
      throws IOException {
    // Optional privileges come with the copied accounts; the operator may have declined them.
    var choices =
        new ServerPreparation.Choices(
            managerHosts, server.nodeHosts(), false, Optional.of(false), false, false, false);
    return ServerPreparation.plan(
        session,
        server.mppCredentials(),
        server.checkRequirements(server.replicaHosts()),
        keepPassword,
        choices);
  }

  private int seed(Addition addition, Reseed.Copy copy) throws IOException {
    try (ServerSession recipient = openAsAdmin(addition.server(), addition.address())) {
      copy.checkPreconditions(recipient);
      copy.run(recipient, addition.divergence().errant(), HoldPurpose.ADD_COPY);
      return 0;
    }
  }

  /** Also restores the dynamic settings, which MySQL loses in the restart after a clone. */
  @Override
  void afterCopy(Server server) throws IOException {
    try (ServerSession session = openAsAdmin(server, server.address())) {
      var _ =
          new PreparationExecutor(session, planPreparation(server, session, List.of(), true))
              .apply();
    }
  }

  private int replicateBackup(Addition addition) throws IOException {
    int status = startReplication(addition.server(), addition.active(), true);
    if (status == 0) {
      var restoreOverrides = ServerRequests.overrideRestoreRequest(cli(), addition.address());
      var unset =
          OperatorRequest.ServerTarget.newBuilder().setServer(addition.address().toString());
      cli()
          .executeRequest(
              OperatorRequest.newBuilder().setUnsetServer(unset), "the restored server replicates");
      ServerRequests.returnToService(cli(), addition.address(), restoreOverrides);
    }
    return status;
  }

  private int awaitReady(Server server, PoolChange change) {
    printAndFlush(
        "Routers connect only to pinned servers. On every host with a router, run: mpp router install");
    printAndFlush(
        "waiting up to %d s until %s is ready"
            .formatted(replication.waitSeconds(), server.address()));
    Optional<String> obstacle =
        terminal()
            .progress()
            .await(
                Duration.ofSeconds(replication.waitSeconds()), () -> findReadinessObstacle(change));
    if (obstacle.isPresent()) {
      return refuse(
          "%s is in the pool but not ready: %s. See mpp status; running this command again continues to wait"
              .formatted(server.address(), obstacle.get()));
    }
    change.awaitFailoverTarget();
    if (server.service().servers().size() == 3) {
      printLine(
          "With three servers, MPP chooses the semi-sync replica. Make sure that no server's my.cnf enables rpl_semi_sync_slave_enabled (MySQL: rpl_semi_sync_replica_enabled); on a host with a node, mpp config install removes it from zz-mpp.cnf. No restart is needed.");
    }
    printAndFlush(server.address() + " is ready");
    return 0;
  }

  private static Optional<String> findReadinessObstacle(PoolChange change) {
    ServerView view = change.findServer().orElse(null);
    if (view == null) {
      return Optional.of("its site does not report it");
    }
    if (view.state() == ServerState.ACTIVE) {
      return Optional.empty();
    }
    if (view.state() != ServerState.STANDBY
        || view.measured() != HealthLevel.OK
        || view.facts()
            .filter(facts -> facts.isReplicating() && facts.integrity().risks().isEmpty())
            .isEmpty()) {
      return Optional.of(
          view.message().isEmpty() ? "it is not a healthy replica yet" : view.message());
    }
    Optional<ServerReadiness> readiness =
        change.checkReadiness().getSitesList().stream()
            .flatMap(site -> site.getServersList().stream())
            .filter(
                server ->
                    server.getServer().equals(view.address().toString()) && server.getCompared())
            .findFirst();
    if (readiness.isEmpty()) {
      return Optional.of("it has not been compared with the ACTIVE server yet");
    }
    return readiness.get().getFindingsList().stream()
        .filter(finding -> view.isPromotable() && finding.getSeverity() == Severity.SEVERITY_ERROR)
        .map(finding -> finding.getDescription() + " (mpp ready)")
        .findFirst();
  }

  private ServerSession openAsAdmin(Server server, ServerAddress address) throws IOException {
    return open(address, administrator.credentialsFor(server, terminal()));
  }
}
