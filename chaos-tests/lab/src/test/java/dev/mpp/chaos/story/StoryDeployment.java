package dev.mpp.chaos.story;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.NamespaceNetwork;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands.Result;
import dev.mpp.chaos.process.Template;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import dev.mpp.servers.ServerProfile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts of the {@link Story}: two sites with an untuned server each, and a witness. Gives
 * access to their servers, their network and their {@code mpp} command. Thread-safe.
 */
final class StoryDeployment implements AutoCloseable {
  /** Far above the duration of any step, also on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** Faster polls of the nodes' metrics would take the CPU time that the nodes need. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private static final Program CLI = Program.small();

  private final LabDirectory folder;
  private final Lab lab;
  private final NetworkContext clientNetwork;
  private final AtomicInteger startedCommands = new AtomicInteger();

  private StoryDeployment(
      Path directory,
      LabTopology topology,
      Optional<NamespaceNetwork> network,
      InstalledServer installed,
      Program node) {
    folder = new LabDirectory(directory);
    lab = new Lab(folder, new LabConsole(System.out), topology, network, installed, _ -> node);
    network.ifPresentOrElse(lab::closeWithLab, lab::useRelays);
    clientNetwork =
        network
            .<NetworkContext>map(links -> links.namespace(NamespaceNetwork.CLIENTS))
            .orElse(NetworkContext.CURRENT);
  }

  /** Uses loopback addresses, and TCP relays that stall the connections of a failed link. */
  static StoryDeployment onLoopback(Path directory, InstalledServer installed) {
    LabTopology topology =
        Stream.iterate(13_000, offset -> offset + 100)
            .map(offset -> LabTopology.demo(LabPorts.demo(offset)))
            .filter(candidate -> candidate.portsInUse().isEmpty())
            .findFirst()
            .orElseThrow();
    return new StoryDeployment(directory, topology, Optional.empty(), installed, Program.small());
  }

  /** Uses the standard ports, and a router that drops the packets of a failed link. Needs root. */
  static StoryDeployment inNamespaces(Path directory, InstalledServer installed) {
    LabTopology topology = LabTopology.ofSites(3);
    NamespaceNetwork.removeStale();
    var network =
        NamespaceNetwork.build(
            topology.sites().stream().collect(Collectors.toMap(LabSite::label, LabSite::address)));
    return new StoryDeployment(
        directory, topology, Optional.of(network), installed, Program.small().withHighPriority());
  }

  Lab lab() {
    return lab;
  }

  /** Returns the network of the applications and of the external checkpoints' targets. */
  NetworkContext clientNetwork() {
    return clientNetwork;
  }

  DatabaseServer server(LabSite site) {
    return lab.server(site);
  }

  /** Returns the {@code host:port} of the site's server. */
  String serverAddress(LabSite site) {
    return server(site).address() + ":" + lab.topology().ports().mysql();
  }

  /** Returns the directory that stands for both /etc/mpp and the operator's home on a host. */
  Path home(LabSite site) {
    return lab.hostOf(site).folder().resolve("home");
  }

  Path passwordFile(String account) {
    return folder.resolve("secrets/" + account);
  }

  /** Starts a primary at the first site and its replica at the second, with the application. */
  void startUnmanagedServers() {
    LabSite first = lab.dataSites().getFirst();
    DatabaseServer primary = server(first);
    DatabaseServer replica = server(lab.peer(first));
    lab.servers().forEach(server -> server.withProfile(ServerProfile.FACTORY));
    primary.initialize();
    primary.copyTo(replica);
    // MySQL generates a certificate if it finds none.
    LabDirectory.files(replica.dataDirectory()).stream()
        .filter(file -> file.toString().endsWith(".pem"))
        .forEach(LabDirectory::deleteRecursively);
    for (DatabaseServer server : lab.servers()) {
      server.writeOptionFile();
      // The hosts have no names, and on loopback they share the port of MySQL's X Protocol.
      server.appendOptions("skip-name-resolve", "loose-mysqlx=OFF");
      server.appendOptions(server == replica ? "read_only=1" : "");
      var _ = server.includeOptionDirectory();
    }
    lab.dataSites().parallelStream().forEach(site -> lab.start(ProcessKind.MYSQL, site));
    replica.configureSource(primary.address());
    replica.run(replica.flavor().translate("START SLAVE"));
    primary.run(
        "CREATE TABLE demo.probe (server VARCHAR(64) PRIMARY KEY, n BIGINT NOT NULL);\n"
            + Template.fill("/profiles/store.sql", Map.of()));
    awaitCatchUp(primary, replica);
  }

  void restartServer(LabSite site) {
    server(site).running().orElseThrow().stop(TIMEOUT);
    lab.start(ProcessKind.MYSQL, site);
  }

  /** Waits until the standby has applied what the other server has committed so far. */
  void awaitCatchUp(DatabaseServer active, DatabaseServer standby) {
    LabFlavor flavor = active.flavor();
    String wait = flavor.waitForPositionSql(active.queryValue(flavor.positionSql()).orElseThrow());
    await(standby.address() + " has caught up", () -> standby.queryReturns(wait, "0"));
  }

  /** Runs an {@code mpp} command on the site's host, and requires it to succeed. */
  String run(LabSite site, String... arguments) {
    return tryToRun(site, arguments).orFail("mpp " + String.join(" ", arguments));
  }

  /** Runs an {@code mpp} command on the site's host. */
  Result tryToRun(LabSite site, String... arguments) {
    String name = "%02d-%s".formatted(startedCommands.incrementAndGet(), arguments[0]);
    Path log = LabDirectory.write(home(site).resolveSibling(name + ".log"), "");
    List<String> command = new ArrayList<>(List.of("env", "-u", "MPP_NODE", "-u", "MPP_TLS"));
    command.addAll(CLI.command());
    command.addAll(List.of(arguments));
    Map<String, String> environment = new HashMap<>(CLI.environment());
    environment.put("HOME", home(site).toString());
    environment.put("MPP_CONFIG", home(site).resolve("mpp.yml").toString());
    lab.console().log(site + "$ mpp " + String.join(" ", arguments));
    ChildProcess process =
        folder
            .processLauncher()
            .start(
                name,
                lab.hostOf(site).network().wrapCommand(command),
                environment,
                lab.hostOf(site).folder(),
                log);
    boolean hasExited = process.awaitExit(TIMEOUT);
    String output = UncheckedIo.read(log);
    lab.console().log(output.stripTrailing());
    if (!hasExited) {
      process.kill();
    }
    assertTrue(hasExited, "mpp " + arguments[0] + " did not exit:\n" + output);
    return new Result(process.exitCode(), output);
  }

  /** Returns the arguments, followed by the login of the database administrator. */
  String[] asAdministrator(String... arguments) {
    return Stream.concat(
            Stream.of(arguments),
            Stream.of("--admin=root", "--admin-password-file=" + passwordFile("root")))
        .toArray(String[]::new);
  }

  /** Waits until every node reports OK, and returns the ACTIVE site. */
  LabSite awaitOk() {
    await("every node reports OK", () -> lab.sites().stream().allMatch(this::reportsOk));
    return Waits.awaitValue(TIMEOUT, POLL_INTERVAL, lab::activeSite).orElseThrow();
  }

  private boolean reportsOk(LabSite site) {
    return lab.metrics(site).flatMap(ScrapedMetrics::statusIsOk).orElse(false);
  }

  void await(String description, BooleanSupplier condition) {
    assertTrue(
        Waits.await(TIMEOUT, POLL_INTERVAL, condition), "timed out waiting until " + description);
    lab.console().log(description);
  }

  void assertNodesAreRunning() {
    assertEquals(
        List.of(),
        lab.sites().stream().filter(site -> lab.node(site).running().isEmpty()).toList(),
        "sites whose node has exited");
  }

  /** Prints the end of each log, and what the nodes report. */
  void printDiagnostics() {
    lab.logs().stream()
        .filter(file -> file.toString().endsWith(".log"))
        .forEach(log -> lab.console().print(log + "\n" + LabDirectory.tail(log, 40)));
    lab.dataSites().stream()
        .filter(site -> lab.node(site).running().isPresent())
        .forEach(site -> tryToRun(site, "status", "--all"));
  }

  @Override
  public void close() {
    lab.killAll();
    lab.close();
  }
}
