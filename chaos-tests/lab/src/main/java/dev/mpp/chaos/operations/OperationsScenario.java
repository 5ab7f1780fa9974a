package dev.mpp.chaos.operations;

import static dev.mpp.chaos.operations.OperationsLab.await;

import dev.mpp.chaos.check.HistoryChecker;
import dev.mpp.chaos.check.SplitBrainDetector;
import dev.mpp.chaos.check.WritePause;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.NameServerClient;
import dev.mpp.chaos.client.RowWriter;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.lab.Workload;
import dev.mpp.chaos.operations.OperationsLab.Host;
import dev.mpp.chaos.operations.OperationsLab.Invocation;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.LabFlavor;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.chaos.process.UncheckedIo;
import dev.mpp.chaos.process.Waits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Performs routine operations while clients write. The {@code mpp} commands are read from the
 * documentation; the file edits and copies that it describes are made here.
 *
 * <p>Writes may fail only during a switchover. No acknowledged commit may be lost, and no two
 * servers may be writable at once. These checks query the servers, not MPP. Not thread-safe.
 */
final class OperationsScenario implements AutoCloseable {
  private static final String INSTALL_GUIDE = "getting-started/install.md";
  private static final String ADMIN_PASSWORD = " --admin-password-file /root/.mysql-root";
  private static final int STATUS_OK = 0;
  private static final int STATUS_DEGRADED = 1;
  private static final int STATUS_OBSERVING = 3;

  /** The highest exit status of {@code mpp ready}. */
  private static final int READY_WITH_WARNINGS = 4;

  private final OperationsLab lab;
  private final Path docs;
  private final Consumer<String> report;
  private final Workload load;

  /** The nodes that must be running. */
  private final Map<Host, ChildProcess> nodes = new EnumMap<>(Host.class);

  private final List<WritabilityProbe> probes = new ArrayList<>();
  private volatile boolean clientsUseDns;
  private int reportedFailures;

  /** Requires a started lab. {@code report} receives one line per completed step. */
  OperationsScenario(OperationsLab lab, Path docs, Consumer<String> report) {
    this.lab = lab;
    this.docs = docs;
    this.report = report;
    load = new Workload(lab.endpoints(), 0, new Workload.Clients(0, 0, false));
    lab.endpoints().servers().forEach(host -> probes.add(load.flagProbe(host)));
  }

  /** Runs all steps, and throws {@link LabException} at the first violation. */
  void run() {
    startWriters();
    runWithoutOutage("adopt", this::adopt);
    clientsUseDns = true;
    runWithoutOutage("add a server, interrupted once", this::addServer);
    runStep("switch over to the new server", () -> switchOver("10.1.0.2:3306", Host.NEW_SERVER));
    runWithoutOutage("remove the former primary", this::removeServer);
    runWithoutOutage("lose the standby site's node", this::killStandbyNode);
    runWithoutOutage("replace the node at a new address", this::replaceNode);
    runStep("switch over to the new node's site", () -> switchOver("site2", Host.SITE2_SERVER));
    verifyData();
  }

  private void startWriters() {
    ClientLogin login = lab.endpoints().login().withTimeouts(5_000, 20_000);
    Supplier<Optional<String>> address =
        () ->
            clientsUseDns
                ? lookUp(Host.SITE1, LabTopology.SERVICE)
                : Optional.of(Host.SITE1.address);
    lab.clientNetwork()
        .runInside(
            () -> {
              load.addApplicationWriters(4, address, login);
              return load;
            });
    awaitWrites();
  }

  private void adopt() {
    String init =
        readCommand(INSTALL_GUIDE, "mpp init")
            .replace("dns:9.9.9.9", "icmp:192.0.2.1")
            .replace("dns:1.1.1.1", "icmp:192.0.2.10");
    init += " --lease-profile wan"; // All hosts share one machine, which may be busy.
    // Both commands exit with 1 while the servers still need changes.
    runCommand(init + " --node-address site2=10.2.0.10 --server-ca '" + lab.serverCa() + "'", 1);
    installConfig(Host.SITE1, bundle("hosts/site1"));
    installConfig(Host.SITE2_NODE, bundle("hosts/site2"));
    installConfig(Host.SITE2_SERVER, bundle("hosts/site2/" + fragmentsOf(Host.SITE2_SERVER)));
    installConfig(Host.WITNESS, bundle("hosts/witness"));
    runCommand(readCommand(INSTALL_GUIDE, "mpp mysql prepare"), 1);
    for (Host host : List.of(Host.SITE1, Host.SITE2_NODE, Host.WITNESS)) {
      nodes.put(host, lab.start(host, readCommand(INSTALL_GUIDE, "mpp node")).process());
    }
    awaitStatus(STATUS_OBSERVING);
    runCommand(readCommand(INSTALL_GUIDE, "mpp service manage"), 0);
    installConfig(Host.SITE1, "");
    installConfig(Host.SITE2_SERVER, "--managed");
    await("semi-sync is active", () -> load.areReplicasInSync(lab.databaseHost(Host.SITE1)));
    awaitStatus(STATUS_OK);
    runCommand("mpp status", 0); // No operator certificate has been installed yet.
    copyBundle("operator", lab.file(Host.SITE1, ".mpp"));
  }

  private void addServer() {
    DatabaseServer server = lab.server(Host.NEW_SERVER);
    copyFragments(Host.SITE1, Host.NEW_SERVER);
    server.start();
    server.runWithoutBinlog("DROP DATABASE demo;\nDROP USER app, repl;");
    WritabilityProbe probe = startProbe(server);
    editConfig(
        text -> text.replaceFirst("( +)primary: \"?10.1.0.1:.*", "$0\n$1secondary: [10.1.0.2]"));
    String add = readCommand("how-to/servers.md", "mpp server add") + ADMIN_PASSWORD;
    runCommand(add + " --dry-run", 0);
    interruptCopy(lab.start(Host.SITE1, add), server);
    require(runCommand("mpp status", 1).contains("SEEDING"), "mpp status does not show SEEDING");
    require(
        !runCommand("mpp ready", READY_WITH_WARNINGS).contains("DROP "),
        "mpp ready advises dropping something during the copy");

    await(
        "the abandoned copy has ended",
        () -> server.flavor() == LabFlavor.MARIADB || !isCopying(server));
    restartAfterClone(server);
    // The command refuses to erase a server with an application client, such as this probe.
    probe.close();
    Invocation resumed = lab.start(Host.SITE1, add);
    await(
        "mpp server add exits",
        () -> {
          restartAfterClone(server);
          require(!server.queryReturns("SELECT @@read_only", "0"), "the new server is writable");
          return !resumed.process().isAlive();
        });
    startProbe(server);
    lab.finish(resumed, 0);
    awaitStatus(STATUS_OK);
  }

  private WritabilityProbe startProbe(DatabaseServer server) {
    WritabilityProbe probe =
        lab.clientNetwork()
            .runInside(
                () -> WritabilityProbe.readOnlyFlag(server.address(), lab.endpoints().login()));
    probes.add(probe);
    return probe;
  }

  /** Sends SIGKILL to the command as soon as the server receives data. */
  private void interruptCopy(Invocation add, DatabaseServer server) {
    boolean copying = add.process().awaitWhileAlive(OperationsLab.TIMEOUT, () -> isCopying(server));
    add.process().kill();
    lab.finish(add, Integer.MAX_VALUE);
    require(copying, "mpp server add did not start to copy data");
    await(
        "the killed command's password files are deleted",
        () ->
            Stream.of(Objects.requireNonNull(lab.file(Host.SITE1, "").toFile().list()))
                .noneMatch(name -> name.startsWith("mpp-copy")));
  }

  private static boolean isCopying(DatabaseServer server) {
    return server
        .queryValue(
            server
                .flavor()
                .pick(
                    "SHOW TABLES FROM demo LIKE 'archive'",
                    "SELECT 1 FROM performance_schema.clone_status WHERE STATE = 'In Progress' AND DESTINATION = 'LOCAL INSTANCE'"))
        .isPresent();
  }

  /** Starts MySQL if it is shutting down, as it does after CLONE when it has no supervisor. */
  private static void restartAfterClone(DatabaseServer server) {
    await(
        "the new server answers or has exited",
        () -> server.running().isEmpty() || server.queryReturns("SELECT 1", "1"));
    if (server.flavor() == LabFlavor.MYSQL && server.running().isEmpty()) {
      server.start();
    }
  }

  private void switchOver(String target, Host server) {
    runCommand(readCommand("how-to/switchover.md", "mpp switchover").replace("site2", target), 0);
    require(lab.server(server).isWritable(), server.address + " is not writable");
    awaitStatus(STATUS_OK);
  }

  private void removeServer() {
    editConfig(
        text -> text.replaceFirst("primary: \"?10.1.0.1:.*\n.*secondary:.*", "primary: 10.1.0.2"));
    String remove =
        readCommand("how-to/servers.md", "mpp server remove")
                .replace("10.1.0.2", Host.SITE1.address)
            + ADMIN_PASSWORD;
    runCommand(remove, 0);
    runCommand(remove, 0); // Repeating a completed command must be harmless.
    DatabaseServer removed = lab.server(Host.SITE1);
    require(removed.isReadOnly(), "the removed server is not read-only");
    require(
        removed.replicaStatus("Slave_IO_Running").isEmpty(),
        "the removed server still has a replication source");
    awaitStatus(STATUS_OK);
  }

  private void killStandbyNode() {
    lab.disconnect(Host.SITE2_NODE);
    Objects.requireNonNull(nodes.remove(Host.SITE2_NODE)).kill();
    awaitStatus(STATUS_DEGRADED);
  }

  private void replaceNode() {
    installConfig(Host.NEW_NODE, bundle("hosts/site2") + " --force"); // It has the old address.
    String config =
        editConfig(text -> text.replace(Host.SITE2_NODE.address, Host.NEW_NODE.address));
    LabDirectory.write(lab.file(Host.NEW_NODE, "mpp.yml"), config);
    Invocation replace =
        lab.start(
            Host.SITE1,
            readCommand("how-to/nodes-and-sites.md", "mpp node replace") + ADMIN_PASSWORD);
    await(
        "site1 announces the new name server",
        () -> !replace.process().isAlive() || announcesNewNode(Host.SITE1));
    nodes.put(
        Host.NEW_NODE, lab.start(Host.NEW_NODE, "mpp node --config mpp.yml --join").process());
    lab.finish(replace, 0);
    awaitStatus(STATUS_OK);
    require(
        announcesNewNode(Host.SITE1) && announcesNewNode(Host.NEW_NODE),
        "ns2 does not have the new address");
    for (Host host : List.of(Host.NEW_SERVER, Host.SITE2_SERVER)) {
      require(
          lab.server(host)
              .queryReturns("SELECT COUNT(*) FROM mysql.user WHERE Host = '10.2.0.10'", "0"),
          "the dead host still has an account on " + host.address);
    }
    runCommand("mpp reload --all", 0); // Fails if a node is unreachable or has a different file.
  }

  private boolean announcesNewNode(Host nameServer) {
    return lookUp(nameServer, "ns2." + LabTopology.SERVICE)
        .equals(Optional.of(Host.NEW_NODE.address));
  }

  private Optional<String> lookUp(Host nameServer, String name) {
    return lab.clientNetwork()
        .runInside(
            () ->
                new NameServerClient(
                        nameServer.address, LabPorts.DEFAULT.dns(), Duration.ofSeconds(2))
                    .lookUp(name)
                    .ip());
  }

  private void verifyData() {
    load.stopWriters();
    String checksum = "CHECKSUM TABLE demo.archive";
    String original = lab.server(Host.SITE1).queryValue(checksum).orElseThrow();
    for (Host host : List.of(Host.SITE2_SERVER, Host.NEW_SERVER)) {
      await(
          host.address + " has every acknowledged commit",
          () ->
              HistoryChecker.findLostWrites(load.acks(), load.rows(lab.databaseHost(host)))
                  .isEmpty());
      require(
          lab.server(host).queryReturns(checksum, original),
          "the initial data differs on " + host.address);
    }
    long overlapMillis =
        SplitBrainDetector.measure(
                probes.stream().map(WritabilityProbe::attempts).toList(), List.of())
            .millis();
    require(overlapMillis == 0, "two servers were writable for " + overlapMillis + " ms");
    report.accept(
        "Both servers have all %d acknowledged commits. No two servers were writable at once."
            .formatted(load.acks().size()));
  }

  private void runWithoutOutage(String name, Runnable step) {
    List<RowWriter.FailedWrite> failed = runStep(name, step);
    if (!failed.isEmpty()) {
      throw new LabException(name + ": a write failed: " + failed.getFirst().reason());
    }
  }

  /** Runs and reports a step, and returns the writes that have failed since the previous step. */
  private List<RowWriter.FailedWrite> runStep(String name, Runnable step) {
    long startNanos = System.nanoTime();
    step.run();
    awaitWrites();
    List<RowWriter.FailedWrite> failed =
        load.failedSince(Long.MIN_VALUE).stream().skip(reportedFailures).toList();
    reportedFailures += failed.size();
    report.accept(
        "%-36s %4.0f s, %3d failed writes, longest pause %d ms"
            .formatted(
                name,
                Waits.secondsSince(startNanos),
                failed.size(),
                WritePause.longestPerWriterNanos(load.acks(), startNanos) / 1_000_000));
    return failed;
  }

  private void awaitWrites() {
    long nowNanos = System.nanoTime();
    await("every client writes", () -> load.allAckedSince(nowNanos));
  }

  /** Waits until all nodes report the status, and logs {@code mpp status} if they do not. */
  private void awaitStatus(int status) {
    try {
      await(
          "mpp_service_status is " + status + " on all nodes",
          () -> {
            nodes.forEach(
                (host, node) ->
                    require(node.isAlive(), "the node on " + host.label() + " has exited"));
            return nodes.keySet().stream().allMatch(host -> lab.hasServiceStatus(host, status));
          });
    } catch (LabException e) {
      runCommand("mpp status --all", Integer.MAX_VALUE);
      throw e;
    }
  }

  private String runCommand(String command, int maxExitCode) {
    return lab.finish(lab.start(Host.SITE1, command), maxExitCode);
  }

  private String readCommand(String page, String prefix) {
    return OperationsLab.readCommand(docs.resolve(page), prefix);
  }

  /** Edits mpp.yml, copies it to the hosts of all running nodes, and returns the new text. */
  private String editConfig(UnaryOperator<String> edit) {
    String text = edit.apply(UncheckedIo.read(lab.file(Host.SITE1, "mpp.yml")));
    nodes.keySet().forEach(host -> LabDirectory.write(lab.file(host, "mpp.yml"), text));
    return text;
  }

  private void copyBundle(String name, Path target) {
    SystemCommands.run(
        "cp", "-aT", lab.file(Host.SITE1, "mpp-bundles/" + name).toString(), target.toString());
  }

  private String bundle(String name) {
    return "'" + lab.file(Host.SITE1, "mpp-bundles/" + name) + "'";
  }

  private static String fragmentsOf(Host server) {
    return "mysql/" + server.address + "_3306";
  }

  private void installConfig(Host host, String arguments) {
    var _ = lab.finish(lab.start(host, "mpp config install --user root " + arguments), 0);
  }

  /** Copies a server's installed fragments, without the setting that servers.md says to remove. */
  private void copyFragments(Host from, Host to) {
    for (Path fragment : LabDirectory.files(lab.file(from, "database/conf.d"))) {
      LabDirectory.write(
          lab.file(to, "database/conf.d/" + fragment.getFileName()),
          UncheckedIo.read(fragment).replaceAll(".*rpl_semi_sync_(slave|replica)_enabled.*", ""));
    }
  }

  private static void require(boolean condition, String violation) {
    if (!condition) {
      throw new LabException(violation);
    }
  }

  @Override
  public void close() {
    load.close();
    probes.forEach(WritabilityProbe::close);
  }
}
