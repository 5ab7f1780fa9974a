package dev.mpp.chaos.demo;

import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.ProcessLauncher;
import dev.mpp.servers.InstalledServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests that start individual servers and nodes on loopback addresses. All processes
 * are killed after each test.
 */
public abstract class LoopbackDeploymentTestBase {
  final LabPorts ports;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final Set<String> nodes = new TreeSet<>();
  private final Map<LabSite, ChildProcess> databases = new HashMap<>();

  @SuppressWarnings("NullAway.Init")
  @TempDir
  private Path folder;

  LoopbackDeploymentTestBase(int portOffset) {
    ports = LabPorts.demo(portOffset);
  }

  @AfterEach
  final void closeResources() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  final <T extends AutoCloseable> T closeAfterTest(T resource) {
    resources.add(resource);
    return resource;
  }

  /**
   * Prepares and starts the site's server. MPP does not promote a server whose replication source
   * is missing from mpp.yml.
   */
  final DatabaseServer startDatabase(LabSite site, LabSite source) {
    LabHost host =
        new LabHost(
            site.label(), folder.resolve(site.label()), site.address(), NetworkContext.CURRENT);
    InstalledServer binaries = HostRequirements.findServer(Optional.empty());
    DatabaseServer server =
        new DatabaseServer(
            new LabDirectory(folder),
            host,
            source.address(),
            ports.mysql(),
            site.serverId(),
            binaries);
    server.initialize();
    ChildProcess child = server.start();
    databases.put(site, child);
    resources.add(child::kill);
    return server;
  }

  final void killDatabase(LabSite site) {
    Objects.requireNonNull(databases.get(site)).kill();
  }

  final ClientLogin applicationLogin() {
    return ClientLogin.app(ports.mysql(), new LabDirectory(folder).secret("app"));
  }

  final WritabilityProbe startWriteProbe(LabSite site) {
    return closeAfterTest(WritabilityProbe.writes(site.address(), applicationLogin()));
  }

  /**
   * Starts a node, passing {@code --bootstrap} on its first start.
   *
   * @param name the name of the node's directory
   * @param config the content of mpp.yml without the data directory and ports
   */
  final ChildProcess startNode(String name, String config, String... options) throws IOException {
    Path home = Files.createDirectories(folder.resolve(name));
    new LabDirectory(folder).secret("mpp");
    new LabDirectory(folder).secret("repl");
    String localSettings =
        "data-dir: %s\nports: {exchange: %d, lease-store: %d, operator: %d, http: %d, dns: %d, instance: %d}\n"
            .formatted(
                home.resolve("data"),
                ports.exchange(),
                ports.leaseStore(),
                ports.operator(),
                ports.http(),
                ports.dns(),
                ports.leaseStore() + 2);
    Path file = Files.writeString(home.resolve("mpp.yml"), config + localSettings);

    List<String> jvmOptions = List.of("-XX:TieredStopAtLevel=1", "-Xmx192m");
    List<String> command =
        new ArrayList<>(LabNode.Program.of("dev.mpp.cli.Main", jvmOptions).command());
    command.addAll(List.of("node", "--config", file.toString()));
    command.addAll(List.of(options));
    if (!Files.exists(home.resolve("data"))) {
      command.add("--bootstrap");
    }
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(":"))
            .filter(entry -> !Files.exists(Path.of(entry, "logback-test.xml")))
            .map(entry -> Path.of(entry).toAbsolutePath().toString())
            .collect(Collectors.joining(":"));
    ProcessLauncher launcher = new ProcessLauncher(folder.resolve("processes"));
    ChildProcess child =
        launcher.start(name, command, Map.of("CLASSPATH", classPath), home, logFile(name));
    nodes.add(name);
    resources.add(child::kill);
    return child;
  }

  /**
   * Runs {@code mpp} with space-separated arguments against the node at {@code address}, and
   * returns its output.
   */
  final String runCli(String address, String arguments) throws IOException {
    Path outputFile = Files.createTempFile(folder, "answer", "");
    LabHost operatorHost = new LabHost("operator", folder, address, NetworkContext.CURRENT);
    ChildProcess child =
        new LabNode(
                operatorHost,
                "",
                LabNode.Program.small(),
                new ProcessLauncher(folder.resolve("processes")))
            .startCli(
                outputFile,
                ("--node " + address + ":" + ports.operator() + " " + arguments).split(" "));
    await("mpp " + arguments + " ends", 60, () -> !child.isAlive());
    return Files.readString(outputFile);
  }

  final Path logFile(String node) {
    return folder.resolve(node).resolve("node.log");
  }

  /** Returns the end of each node's log, for failure messages. */
  String diagnostics() {
    return nodes.stream()
        .map(name -> "--- " + name + "\n" + LabDirectory.tail(logFile(name), 60))
        .collect(Collectors.joining("\n"));
  }

  final void await(String description, long timeoutSeconds, BooleanSupplier condition) {
    try {
      Awaitility.await(description)
          .atMost(Duration.ofSeconds(timeoutSeconds))
          .until(condition::getAsBoolean);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + diagnostics(), e);
    }
  }

  /** Waits for a fixed time. Use only where the passage of time is itself under test. */
  final void awaitSecondsSince(long startNanos, long seconds) {
    await(seconds + " s", seconds + 240, () -> millisSince(startNanos) > seconds * 1000);
  }

  static long millisSince(long startNanos) {
    return (System.nanoTime() - startNanos) / 1_000_000;
  }

  /**
   * Returns the longest wait for an accepted write since {@code fromNanos}. Time after the last
   * accepted write is not counted.
   */
  public static long longestWritePauseMillis(WritabilityProbe probe, long fromNanos) {
    long lastWriteNanos = fromNanos;
    long longestNanos = 0;
    for (WriteAttempt attempt : probe.attempts()) {
      if (attempt.doneNanos() > fromNanos && attempt.outcome() == WriteAttempt.Outcome.ACCEPTED) {
        longestNanos = Math.max(longestNanos, attempt.doneNanos() - lastWriteNanos);
        lastWriteNanos = attempt.doneNanos();
      }
    }
    return longestNanos / 1_000_000;
  }
}
