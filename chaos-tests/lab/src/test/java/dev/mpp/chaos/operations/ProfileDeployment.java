package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.OperationsLab.Invocation;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.InstalledServer.Vendor;
import dev.mpp.servers.ServerProfile;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Two servers with a {@link ServerProfile}, their clients, and the MPP nodes that the commands of
 * the manual install. MPP's configuration is what {@code mpp init} writes. Not thread-safe.
 */
final class ProfileDeployment {
  /** A test that runs while the servers and their clients are up. */
  interface Scenario {
    void run(ProfileDeployment deployment) throws SQLException;
  }

  private static final Path DOCS = Path.of("../../docs");
  static final String INSTALL_GUIDE = "getting-started/install.md";
  private static final Host SITE1 = Host.SITE1;
  private static final Host SITE2 = Host.SITE2_SERVER;
  private static final List<Host> NODES = List.of(SITE1, SITE2, Host.WITNESS);
  static final String ADMIN_PASSWORD = " --admin-password-file /root/.mysql-root";
  private static final String RUNNING_TICKS =
      "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE DB = 'demo' AND USER = 'root'";
  private static final int STATUS_OK = 0;
  private static final int STATUS_OBSERVING = 3;

  private final OperationsLab lab;
  private final ServerProfile profile;
  private final ProfileServers servers;
  private final ProfileClients clients;
  private final Map<Host, Invocation> nodes = new EnumMap<>(Host.class);
  private LabNode.Program nodeProgram = LabNode.Program.small();

  private ProfileDeployment(
      OperationsLab lab, ServerProfile profile, ProfileServers servers, ProfileClients clients) {
    this.lab = lab;
    this.profile = profile;
    this.servers = servers;
    this.clients = clients;
  }

  /** Starts the servers and clients without MPP, runs the scenario, and stops all processes. */
  static void run(Path directory, Vendor vendor, ServerProfile profile, Scenario scenario)
      throws IOException, SQLException {
    assumeTrue(
        SystemCommands.tryRun("unshare", "--net", "--mount", "--uts", "true").isPresent(),
        "creating network namespaces requires root");
    InstalledServer installed = findServer(vendor);
    LabDirectory folder = new LabDirectory(directory.resolve("lab"));
    try (var lab = new OperationsLab(folder, installed, new LabConsole(System.out))) {
      ProfileServers servers = ProfileServers.start(lab, folder, installed, profile);
      try (var clients = new ProfileClients(lab, profile)) {
        var deployment = new ProfileDeployment(lab, profile, servers, clients);
        try {
          scenario.run(deployment);
        } catch (SQLException | RuntimeException | AssertionError e) {
          deployment.logDiagnostics();
          throw e;
        }
      }
    }
  }

  static InstalledServer findServer(Vendor vendor) throws IOException {
    String property = "mpp." + vendor.name().toLowerCase(Locale.ROOT) + ".base";
    String base = System.getProperty(property, "");
    return base.isEmpty()
        ? InstalledServer.find(vendor)
            .orElseGet(() -> ProfileServers.reportMissing(vendor + "; set -D" + property))
        : InstalledServer.fromDirectory(Path.of(base));
  }

  OperationsLab lab() {
    return lab;
  }

  ProfileServers servers() {
    return servers;
  }

  ProfileClients clients() {
    return clients;
  }

  /** Selects the program of the nodes that start from now on. */
  void setNodeProgram(LabNode.Program program) {
    nodeProgram = program;
  }

  /**
   * Installs MPP, and waits until the service is OK.
   *
   * @param serviceSettings lines to add to the service in each {@code mpp.yml}
   * @return whether site1's server still needs a restart for settings of {@code mpp mysql prepare}
   */
  boolean adopt(String... serviceSettings) {
    long startNanos = clients.awaitWrites();
    // Keep the probes inside the lab, and answer what the command would ask on a terminal.
    String init =
        readCommand(INSTALL_GUIDE, "mpp init")
                .replace("dns:9.9.9.9", "icmp:192.0.2.1")
                .replace("dns:1.1.1.1", "icmp:192.0.2.10")
            + (profile.requiresTls() ? " --server-ca '" + lab.serverCa() + "'" : " --accept-new");
    runCommand(SITE1, init, 1);
    Map<Host, String> bundles = Map.of(SITE1, "site1", SITE2, "site2", Host.WITNESS, "witness");
    for (String site : bundles.values()) {
      Path config = bundle("hosts/" + site + "/mpp.yml");
      // A MEMORY table makes the service DEGRADED until the operator accepts the finding.
      String text = UncheckedIo.read(config);
      if (text.contains("readiness: {")) {
        LabDirectory.write(config, text.replace("readiness: {", "readiness: {ignore: [ENGINE], "));
      } else {
        addServiceSetting(config, "readiness: {ignore: [ENGINE]}");
      }
      Stream.of(serviceSettings).forEach(setting -> addServiceSetting(config, setting));
    }
    installConfig(NODES, host -> "'" + bundle("hosts/" + bundles.get(host)) + "'");
    for (Host host : List.of(SITE1, SITE2)) {
      SystemCommands.run(
          "cp", "-aT", bundle("operator").toString(), lab.file(host, ".mpp").toString());
    }
    Invocation prepare = lab.start(SITE1, readCommand(INSTALL_GUIDE, "mpp mysql prepare"));
    lab.finish(prepare, 1);
    boolean needsRestart = prepare.process().exitCode() == 1;
    NODES.forEach(host -> startNode(host, readCommand(INSTALL_GUIDE, "mpp node")));
    if (needsRestart) {
      restart(servers.site2());
    }
    awaitStatus(STATUS_OBSERVING);
    await("the service is managed", this::tryToManage);
    installConfig(List.of(SITE1, SITE2), _ -> "");
    awaitOk();
    awaitApplication(servers.site1());
    clients.assertNoFailedWritesSince(startNanos);
    clients.switchToDns();
    return needsRestart;
  }

  /** Like {@link #adopt}, but also restarts site1's server if necessary, and leaves it ACTIVE. */
  void adoptCompletely(String... serviceSettings) {
    if (adopt(serviceSettings)) {
      String switchover = readCommand(INSTALL_GUIDE, "mpp switchover");
      runCommand(SITE1, switchover, 0);
      restart(servers.site1());
      awaitStandby(SITE1, servers.site1());
      runCommand(SITE1, switchover.replace("--to site2", "--to site1"), 0);
      awaitStandby(SITE2, servers.site2());
    }
  }

  /** Runs an {@code mpp rejoin} command that replaces the server's data, and must succeed. */
  void runReseed(Host host, DatabaseServer recipient, String command) {
    Invocation copy = lab.start(host, command);
    await(
        "mpp rejoin exits",
        () -> {
          // Without a supervisor, MySQL shuts down after CLONE.
          if (recipient.flavor() == LabFlavor.MYSQL && recipient.running().isEmpty()) {
            recipient.start();
          }
          return !copy.process().isAlive();
        });
    lab.finish(copy, 0);
  }

  private void startNode(Host host, String command) {
    nodes.put(host, lab.start(host, command, nodeProgram));
  }

  ChildProcess nodeOf(Host host) {
    return nodes.get(host).process();
  }

  void killNode(Host host) {
    nodeOf(host).kill();
  }

  /** Starts a node that has run before. */
  void startNode(Host host) {
    startNode(host, nodes.get(host).command().replace(" --bootstrap", ""));
  }

  /** The nodes report OBSERVING before their first election, and refuse the command until then. */
  private boolean tryToManage() {
    Invocation manage = lab.start(SITE1, readCommand(INSTALL_GUIDE, "mpp service manage"));
    lab.finish(manage, 1);
    return manage.process().exitCode() == 0;
  }

  private static void addServiceSetting(Path config, String setting) {
    String service = "  - name: db.example.com\n";
    LabDirectory.write(
        config, UncheckedIo.read(config).replace(service, service + "    " + setting + "\n"));
  }

  /** Waits until the writers and the event commit on the server, which must have lost nothing. */
  void awaitApplication(DatabaseServer active) {
    clients.awaitWrites();
    String ticks = "SELECT COUNT(*) FROM demo.tick WHERE server_id = @@global.server_id";
    int before = Integer.parseInt(active.queryValue(ticks).orElseThrow());
    await(
        "the event runs on " + active.address(),
        () -> active.queryValue(ticks).map(Integer::parseInt).orElse(0) > before);
    clients.assertHasAcknowledgedWrites(active);
  }

  /** Waits until the server replicates, and skips any hold-down period as the manual describes. */
  void awaitStandby(Host host, DatabaseServer server) {
    await(server.address() + " replicates", () -> isReplicating(server));
    if (!hasState(host, "STANDBY")) {
      runCommand(host, "mpp recover " + server.address() + ":3306", 0);
    }
    await(server.address() + " is STANDBY", () -> hasState(host, "STANDBY"));
    awaitOk();
  }

  /** Stops the clients and the event, and checks their history and their rows on both servers. */
  void stopAndCheckClients(DatabaseServer active, DatabaseServer standby) throws SQLException {
    clients.close();
    clients.assertNoSplitBrain();
    active.run("ALTER EVENT demo.ticker DISABLE");
    await("the event has ended", () -> active.queryReturns(RUNNING_TICKS, "0"));
    awaitCatchUp(active, standby);
    servers.both().forEach(clients::assertHasAcknowledgedWrites);
    assertEquals(SchemaSnapshot.read(active, "demo"), SchemaSnapshot.read(standby, "demo"));
  }

  /** Waits until the standby has applied what the ACTIVE server has committed so far. */
  static void awaitCatchUp(DatabaseServer active, DatabaseServer standby) {
    LabFlavor flavor = active.flavor();
    String wait = flavor.waitForPositionSql(active.queryValue(flavor.positionSql()).orElseThrow());
    await("the standby has applied everything", () -> standby.queryReturns(wait, "0"));
  }

  static boolean isReplicating(DatabaseServer server) {
    return Stream.of("Slave_IO_Running", "Slave_SQL_Running")
        .allMatch(thread -> server.replicaStatus(thread).equals(Optional.of("Yes")));
  }

  /** Returns whether the host's node reports this state for the host's server. */
  boolean hasState(Host host, String state) {
    return lab.clientNetwork()
        .runInside(() -> ScrapedMetrics.read(host.address, LabPorts.DEFAULT.http()))
        .filter(metrics -> metrics.hasServerInState(host.address, state))
        .isPresent();
  }

  /** Returns whether the host's node reports that a standby could take over. */
  boolean hasFailoverTarget(Host host) {
    return lab.clientNetwork()
        .runInside(() -> ScrapedMetrics.read(host.address, LabPorts.DEFAULT.http()))
        .filter(metrics -> metrics.isActive() && metrics.sum("mpp_service_without_standby") == 0)
        .isPresent();
  }

  static void restart(DatabaseServer server) {
    server.running().orElseThrow().stop(OperationsLab.TIMEOUT);
    server.start();
  }

  void awaitOk() {
    awaitStatus(STATUS_OK);
  }

  private void awaitStatus(int status) {
    await("mpp_service_status is " + status + " on all nodes", () -> hasStatus(status));
  }

  private boolean hasStatus(int status) {
    nodes
        .values()
        .forEach(node -> assertTrue(node.process().isAlive(), "a node has exited: " + node.log()));
    return NODES.stream().allMatch(host -> lab.hasServiceStatus(host, status));
  }

  private void installConfig(List<Host> hosts, Function<Host, String> bundle) {
    hosts.stream()
        .map(
            host ->
                lab.start(
                    host,
                    "mpp config install --user root "
                        + bundle.apply(host)
                        + optionDirectoryOf(host)))
        .toList()
        .forEach(install -> lab.finish(install, 0));
  }

  /**
   * The matrix starts another Debian release's server through that release's dynamic loader. Like a
   * server in a container, such a process is not recognized, and needs {@code --option-dir}.
   */
  private String optionDirectoryOf(Host host) {
    long pid = servers.site1().running().orElseThrow().pid();
    String program = ProcessHandle.of(pid).flatMap(process -> process.info().command()).orElse("");
    return host != Host.WITNESS && program.contains("/ld-linux")
        ? " --option-dir '" + lab.file(host, "database/conf.d") + "'"
        : "";
  }

  private Path bundle(String name) {
    return lab.file(SITE1, "mpp-bundles/" + name);
  }

  String runCommand(Host host, String command, int maxExitCode) {
    return lab.finish(lab.start(host, command), maxExitCode);
  }

  static String readCommand(String page, String prefix) {
    return OperationsLab.readCommand(DOCS.resolve(page), prefix);
  }

  private void logDiagnostics() {
    nodes
        .values()
        .forEach(node -> System.out.println(node.log() + "\n" + LabDirectory.tail(node.log(), 40)));
    servers
        .both()
        .forEach(s -> System.out.println(s.log() + "\n" + LabDirectory.tail(s.log(), 15)));
    if (!nodes.isEmpty()) {
      runCommand(SITE1, "mpp status --all", Integer.MAX_VALUE);
      runCommand(SITE1, "mpp ready", Integer.MAX_VALUE);
    }
  }
}
