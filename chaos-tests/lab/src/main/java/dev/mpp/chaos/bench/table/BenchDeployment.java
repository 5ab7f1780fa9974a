package dev.mpp.chaos.bench.table;

import static dev.mpp.chaos.operations.OperationsLab.await;

import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.ScrapedMetrics;
import dev.mpp.chaos.operations.OperationsLab;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.OperationsLab.Invocation;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabNode.Program;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Two sites and a witness with TLS and DNS, installed with the commands of the installation guide.
 * Used by one thread, except for {@link #close}.
 */
final class BenchDeployment implements AutoCloseable {
  static final Host SITE1 = Host.SITE1;
  static final Host SITE2 = Host.SITE2_SERVER;
  static final List<Host> SITES = List.of(SITE1, SITE2);
  static final String ADMIN = " --admin root --admin-password-file /root/.mysql-root";
  private static final Map<Host, String> NAMES =
      Map.of(SITE1, "site1", SITE2, "site2", Host.WITNESS, "witness");
  private static final int PORT = LabPorts.DEFAULT.mysql();
  private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(15);

  final OperationsLab lab;
  final LabDirectory folder;
  final Build build;
  private final LabConsole log;
  private final Map<Host, List<DatabaseServer>> servers = new EnumMap<>(Host.class);
  private final Map<Host, ChildProcess> nodes = new EnumMap<>(Host.class);
  private int services;

  BenchDeployment(LabDirectory folder, Build build, InstalledServer installed, LabConsole log) {
    this.folder = folder;
    this.build = build;
    this.log = log;
    lab = new OperationsLab(folder, installed, log);
    Runtime.getRuntime().addShutdownHook(new Thread(lab::close));
    lab.createHosts();
  }

  /**
   * Starts a primary at site1 and a replica at site2 for each service, and installs an empty server
   * on {@link Host#NEW_SERVER} without starting it.
   */
  void startServers(InstalledServer installed, int serviceCount) {
    createStartupCache();
    services = serviceCount;
    DatabaseServer empty = defineServer(installed, Host.NEW_SERVER, 0);
    empty.initialize();
    configure(Host.NEW_SERVER, empty);
    for (Host host : SITES) {
      for (int index = 0; index < services; index++) {
        DatabaseServer server = defineServer(installed, host, index);
        empty.copyTo(server);
        configure(host, server);
      }
    }
    SITES.parallelStream().forEach(host -> serversAt(host).forEach(DatabaseServer::start));
    for (DatabaseServer replica : serversAt(SITE2)) {
      replica.configureSource(SITE1.address);
      replica.run(
          flavor()
              .translate(
                  "SET GLOBAL read_only = 1;\nCHANGE MASTER TO MASTER_SSL = 1;\nSTART SLAVE;"));
    }
    for (DatabaseServer primary : serversAt(SITE1)) {
      primary.run("CREATE TABLE demo.probe (server VARCHAR(64) PRIMARY KEY, n BIGINT NOT NULL)");
    }
    for (DatabaseServer replica : serversAt(SITE2)) {
      await("replication runs", () -> replica.queryReturns("SELECT COUNT(*) FROM demo.probe", "0"));
    }
  }

  private DatabaseServer defineServer(InstalledServer installed, Host host, int index) {
    LabHost shared = lab.databaseHost(host);
    var own =
        new LabHost(
            shared.label() + index,
            lab.file(host, "database" + index),
            host.address,
            shared.network());
    var server =
        new DatabaseServer(
            folder, own, "", PORT + index, 10 * index + host.ordinal() + 1, installed);
    servers.computeIfAbsent(host, _ -> new ArrayList<>()).add(server.withoutMppSetup());
    return server;
  }

  private void configure(Host host, DatabaseServer server) {
    server.writeOptionFile();
    // The lab's small buffers would make every copy wait for the disk.
    server.appendOptions(
        "innodb_buffer_pool_size=1G",
        server
            .flavor()
            .pick(
                "innodb_log_file_size=256M\nssl\nlog_slave_updates",
                "innodb_redo_log_capacity=256M\nplugin-load-add=mysql_clone.so"));
    lab.installCertificate(host, server);
    var _ = server.includeOptionDirectory();
  }

  /** Creates the node's start-up cache, as the installation of a package does. */
  private void createStartupCache() {
    if (LabDirectory.files(build.cache()).isEmpty()) {
      timeScript(SITE1, build.root() + "/lib/create-aot-cache.sh");
    }
  }

  /** Follows the installation guide until every service is OK. */
  void adopt() {
    run(initCommand(), 1);
    Path bundles = lab.file(SITE1, "mpp-bundles");
    installConfig(NAMES.keySet(), host -> "'%s/hosts/%s'".formatted(bundles, NAMES.get(host)));
    for (Host host : SITES) {
      SystemCommands.run("cp", "-aT", bundles + "/operator", lab.file(host, ".mpp").toString());
    }
    // The benchmarks' own sessions use root, so mpp init may not have listed that account.
    String exemption = flavor().pick("    readiness: {admin-accounts: [\"root@%\"]}\n", "");
    editConfig(
        text ->
            text.replaceAll(" +readiness: .*\n", "").replace("    rpo:", exemption + "    rpo:")
                + "dashboard: true\n");
    run("mpp mysql prepare --all" + ADMIN, 1);
    NAMES.keySet().forEach(host -> startNode(host, build.program(""), " --bootstrap"));
    await("the nodes observe", () -> hasStatus(3 * services));
    for (int index = 0; index < services; index++) {
      // The command is refused until the nodes have elected a leader.
      String manage = "mpp service manage %s --reason adopted".formatted(serviceName(index));
      await("the service is managed", () -> succeeds(SITE1, manage));
    }
    installConfig(SITES, _ -> "");
    awaitOk();
  }

  private void installConfig(Collection<Host> hosts, Function<Host, String> bundle) {
    String command = "mpp config install --user root ";
    hosts.stream()
        .map(host -> lab.start(host, command + bundle.apply(host), build.program("")))
        .toList()
        .forEach(install -> lab.finish(install, 0));
  }

  /** Returns a command that exits with 1 while the servers still need changes. */
  String initCommand() {
    return IntStream.range(0, services)
            .mapToObj(i -> " --from 10.1.0.1:%d --service %s".formatted(PORT + i, serviceName(i)))
            .collect(Collectors.joining("", "mpp init", " --zone example.com"))
        + " --site site1=10.1.0.1 --site site2=10.2.0.1 --witness 10.3.0.1 --out /root/mpp-bundles"
        + " --checkpoint external:icmp:192.0.2.1:default --checkpoint external:icmp:192.0.2.10:default"
        + " --replication-password-file /root/.mysql-repl".repeat(services)
        + " --server-ca '%s'".formatted(lab.serverCa())
        + ADMIN;
  }

  static String serviceName(int index) {
    return "db%d.example.com".formatted(index);
  }

  /**
   * Replaces the nodes with new ones that manage simulated copies of the first service.
   *
   * @return the program of the new nodes
   */
  Program simulateServices(int count) {
    nodes.values().forEach(ChildProcess::kill);
    servers.values().forEach(list -> list.forEach(DatabaseServer::kill));
    editConfig(
        text -> {
          String service = text.replaceFirst("(?ms).*^services:\\n(.*?\\n)\\S.*", "$1");
          // A simulated server has no accounts, and commits no failsafe heartbeats.
          String simple =
              service
                  .replaceAll(
                      "(?m)^    (observe|auto-rejoin|replication-account|replication):.*\\n(     .*\\n)*",
                      "")
                  .replace("    rpo:", "    failsafe: false\n    rpo:");
          StringBuilder copies = new StringBuilder();
          for (int i = 0; i < count; i++) {
            copies.append(
                simple
                    .replace(serviceName(0), serviceName(i))
                    .replace(":" + PORT, ":" + (PORT + i))
                    .replace("name: site", "name: pool" + i + "_site"));
          }
          // The stagger lets site1 claim every service.
          return text.replace(service, copies) + "lease: {stagger: 10s}\n";
        });
    String hosts = SITE1.address + "," + SITE2.address;
    Program simulated = build.withSimulatedServers(hosts, folder.resolve("positions"));
    for (Host host : NAMES.keySet()) {
      LabDirectory.deleteRecursively(lab.file(host, "data"));
      startNode(host, simulated, " --bootstrap");
    }
    awaitServing(SITE1, count);
    return simulated;
  }

  void awaitServing(Host host, int count) {
    await(
        "every service has an ACTIVE server",
        () -> readMetrics(host).filter(m -> m.sum("mpp_service_serving") >= count).isPresent());
  }

  void editConfig(UnaryOperator<String> edit) {
    for (Host host : NAMES.keySet()) {
      Path file = lab.file(host, "mpp.yml");
      LabDirectory.write(file, edit.apply(UncheckedIo.read(file)));
    }
  }

  ChildProcess startNode(Host host, Program program, String options) {
    nodes.put(
        host, lab.start(host, "mpp node --config /etc/mpp/mpp.yml" + options, program).process());
    return node(host);
  }

  ChildProcess node(Host host) {
    return Objects.requireNonNull(nodes.get(host));
  }

  List<DatabaseServer> serversAt(Host host) {
    return Objects.requireNonNull(servers.get(host));
  }

  DatabaseServer server(Host host) {
    return serversAt(host).getFirst();
  }

  LabFlavor flavor() {
    return server(SITE1).flavor();
  }

  ClientLogin login() {
    return ClientLogin.app(PORT, folder.secret("app")).withTimeouts(2_000, 10_000);
  }

  /** Returns the switchover command that makes this site ACTIVE. */
  static String switchoverCommand(Host to) {
    return "mpp switchover --to %s --reason benchmark".formatted(NAMES.get(to));
  }

  /** Runs an {@code mpp} command at site1, and returns its duration in seconds. */
  double run(String command, int maxExitCode) {
    return run(SITE1, command, maxExitCode);
  }

  double run(Host host, String command, int maxExitCode) {
    return run(host, command, maxExitCode, () -> {});
  }

  /** Also runs {@code meanwhile} every few milliseconds until the command exits. */
  double run(Host host, String command, int maxExitCode, Runnable meanwhile) {
    long startNanos = System.nanoTime();
    Invocation invocation = lab.start(host, command, build.program(""));
    var _ =
        invocation
            .process()
            .awaitWhileAlive(
                COMMAND_TIMEOUT,
                () -> {
                  meanwhile.run();
                  return false;
                });
    double seconds = Waits.secondsSince(startNanos);
    lab.finish(invocation, maxExitCode);
    return seconds;
  }

  private boolean succeeds(Host host, String command) {
    Invocation invocation = lab.start(host, command, build.program(""));
    lab.finish(invocation, Integer.MAX_VALUE);
    return invocation.process().exitCode() == 0;
  }

  /** Runs a Bash script that has root's database password, and returns its output. */
  String runScript(Host host, String script) {
    log.log("$ " + script);
    Map<String, String> environment = new HashMap<>(build.program("").environment());
    environment.put("MYSQL_PWD", folder.secret("root"));
    List<String> command =
        lab.databaseHost(host)
            .network()
            .wrapCommand(List.of("bash", "-eo", "pipefail", "-c", script));
    return SystemCommands.execute(command, environment, lab.file(host, ""), "").orFail(script);
  }

  /** Starts a Bash script at site1 that runs until {@link #close}. */
  void startScript(String name, String script) {
    List<String> command =
        lab.databaseHost(SITE1).network().wrapCommand(List.of("bash", "-c", script));
    Path home = lab.file(SITE1, "");
    folder
        .processLauncher()
        .start(name, command, build.program("").environment(), home, home.resolve(name + ".log"));
  }

  /** Like {@link #runScript}, but returns the duration in seconds. */
  double timeScript(Host host, String script) {
    long startNanos = System.nanoTime();
    runScript(host, script);
    return Waits.secondsSince(startNanos);
  }

  Optional<ScrapedMetrics> readMetrics(Host host) {
    return lab.clientNetwork()
        .runInside(() -> ScrapedMetrics.read(host.address, LabPorts.DEFAULT.http()));
  }

  boolean resolvesTo(Host nameServer, Host server) {
    var client =
        new NameServerClient(nameServer.address, LabPorts.DEFAULT.dns(), Duration.ofMillis(200));
    return lab.clientNetwork()
        .runInside(() -> client.lookUp(serviceName(0)).ip().equals(Optional.of(server.address)));
  }

  private boolean hasStatus(int sum) {
    return NAMES.keySet().stream().allMatch(host -> lab.hasServiceStatus(host, sum));
  }

  void awaitOk() {
    try {
      await("every service is OK", () -> hasStatus(0));
    } catch (RuntimeException e) {
      run("mpp status", Integer.MAX_VALUE);
      throw e;
    }
  }

  /** Waits until the server replicates and the service is OK, and skips any hold-down period. */
  void awaitStandby(Host host) {
    await(
        host.address + " is STANDBY",
        () -> {
          if (readMetrics(host)
              .filter(m -> m.hasServerInState(host.address, "STANDBY"))
              .isPresent()) {
            return true;
          }
          return server(host).replicaStatus("Slave_IO_Running").equals(Optional.of("Yes"))
              && succeeds(host, "mpp recover %s:%d".formatted(host.address, PORT));
        });
    awaitOk();
  }

  /** Stops all processes and deletes the databases, but keeps the logs. */
  @Override
  public void close() {
    lab.close();
    servers.values().stream()
        .flatMap(List::stream)
        .forEach(server -> LabDirectory.deleteRecursively(server.dataDirectory()));
  }
}
