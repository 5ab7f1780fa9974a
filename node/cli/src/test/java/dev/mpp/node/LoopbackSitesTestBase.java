package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.TestProcesses;
import dev.mpp.cli.CliRunner;
import dev.mpp.cli.Main;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.read.ConfigFile;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.reload.ConfigReloader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Base class for tests that run {@code mpp node} on loopback, with a listener that serves as the
 * external checkpoint. Stops everything after each test and fails if a node reported a violation.
 */
abstract class LoopbackSitesTestBase {
  /** Marks a line in a child node's log that must fail the test. */
  static final String VIOLATION_PREFIX = "violation: ";

  @TempDir Path dir;
  private final Map<String, String> operatorAddresses = new HashMap<>();
  final Map<String, String> httpAddresses = new HashMap<>();
  final Map<String, Integer> dnsPorts = new HashMap<>();
  final List<AutoCloseable> resources = new ArrayList<>();
  private final Map<Process, String> siteByProcess = new HashMap<>();
  final List<String> violations = new CopyOnWriteArrayList<>();
  private ServerSocket externalCheckpoint;

  @BeforeEach
  void setUpCheckpointAndSecrets() throws Exception {
    externalCheckpoint = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    resources.add(externalCheckpoint);
    Thread.startVirtualThread(
        () -> {
          try {
            while (true) {
              try (Socket accepted = externalCheckpoint.accept()) {
                accepted.setSoTimeout(1000);
              }
            }
          } catch (IOException closed) {
            // the test is over
          }
        });
    TestProcesses.writeSecret(dir.resolve("secret"), ServerProcess.MANAGER.password().get());
    TestProcesses.writeSecret(dir.resolve("repl"), "repl");
  }

  @AfterEach
  void closeAll() throws Exception {
    for (var node : siteByProcess.entrySet()) {
      node.getKey().destroyForcibly().waitFor();
      collectViolations(node.getValue());
    }
    for (AutoCloseable resource : resources) {
      resource.close();
    }
    assertEquals(List.of(), violations);
  }

  private void collectViolations(String site) throws IOException {
    readLog(site).lines().filter(line -> line.contains(VIOLATION_PREFIX)).forEach(violations::add);
  }

  /** Returns a free port for each of a node's listeners, keyed by name. */
  static Map<String, Integer> freePorts() {
    Map<String, Integer> ports = new LinkedHashMap<>();
    for (String name : List.of("exchange", "lease-store", "operator", "http", "dns")) {
      ports.put(name, FreePorts.next());
    }
    return ports;
  }

  static String yaml(Map<String, Integer> ports) {
    return ports.toString().replace("=", ": ");
  }

  /**
   * Returns a {@code sites:} entry with newly allocated ports, which {@link #cliAt} uses from now
   * on.
   *
   * @param extraKeys further YAML keys, each preceded by a comma
   */
  final String siteYaml(String name, String address, String extraKeys) {
    Map<String, Integer> ports = freePorts();
    operatorAddresses.put(name, address + ":" + ports.get("operator"));
    httpAddresses.put(name, address + ":" + ports.get("http"));
    dnsPorts.put(name, ports.get("dns"));
    return "  - {name: %s, address: %s, ports: %s%s}\n"
        .formatted(name, address, yaml(ports), extraKeys);
  }

  /** Returns the start of a pair-mode configuration for sites a and b. */
  final String pairYaml(int priorityA, int priorityB) {
    return commonYaml("pair")
        + "sites:\n"
        + siteYaml("a", "127.0.1.1", ", priority: " + priorityA + independentPath("127.0.1.254"))
        + siteYaml("b", "127.0.2.1", ", priority: " + priorityB + independentPath("127.0.2.254"));
  }

  private static String independentPath(String address) {
    return ", independent-paths: [\"simple:%s:7\"]".formatted(address);
  }

  /** Returns the configuration section that makes the sites probe the external checkpoint. */
  static String checkpointsYaml(String... sites) {
    return Stream.of(sites)
        .map("  - {site: %s, probes: [\"external:simple:127.0.0.1:quick\"]}\n"::formatted)
        .collect(Collectors.joining("", "checkpoints:\n", ""));
  }

  final Path writeConfig(String text) throws IOException {
    return ConfigFixtures.write(dir, text);
  }

  final CliRunner cliAt(String site) {
    return CliRunner.forNodes(operatorAddresses.get(site));
  }

  /** Records that a site's node now runs on another loopback address, with the same ports. */
  final void moveNode(String site, String address) {
    operatorAddresses.compute(site, (_, old) -> address + old.substring(old.indexOf(':')));
  }

  final String readLog(String site) throws IOException {
    return Files.readString(dir.resolve(site + ".log"));
  }

  /**
   * Registers a server to be closed after the test and to have its log shown when a wait times out.
   */
  final <S extends ServerProcess> S register(S server) {
    resources.add(server);
    return server;
  }

  static boolean isWritable(ServerProcess server) {
    return queryReturns(server, "SELECT " + server.readOnlyExpression(), "0");
  }

  static boolean queryReturns(ServerProcess server, String query, String expected) {
    try {
      return server.queryValue(query).equals(expected);
    } catch (SQLException killed) {
      return false; // fencing kills every session except MPP's
    }
  }

  final String commonYaml(String mode) {
    return """
    deployment: demo
    mode: %s
    lease: {profile: wan}
    profiles: {quick: {port: %d, timeout: 2s, interval: 2s}}
    """
        .formatted(mode, externalCheckpointPort());
  }

  final int externalCheckpointPort() {
    return externalCheckpoint.getLocalPort();
  }

  /**
   * Bootstraps a node in this JVM, which is much cheaper than a child process.
   *
   * @param violations notified if the node stops on its own
   */
  static NodeProcess startInProcess(
      Path file, Optional<String> site, MySqlServers.Factory servers, Consumer<String> violations)
      throws Exception {
    return startInProcess(file, site, servers, violations, NodeProcess.StartMode.BOOTSTRAP);
  }

  static NodeProcess startInProcess(
      Path file,
      Optional<String> site,
      MySqlServers.Factory servers,
      Consumer<String> violations,
      NodeProcess.StartMode mode)
      throws Exception {
    ConfigReloader.Source source = () -> ConfigFile.load(file, site);
    IntConsumer exit = status -> violations.accept("it ended with " + status);
    var node =
        new NodeProcess(
            source.read().config(),
            source,
            servers,
            violations,
            exit,
            ObserveModeTracker.Request.AS_CONFIGURED);
    try {
      node.start(mode, Optional.empty());
      return node;
    } catch (Exception e) {
      node.close();
      throw e;
    }
  }

  final Process startNodeProcess(String site, Path file) throws IOException {
    return startNodeProcess(Main.class, site, file);
  }

  /**
   * Starts a node in a child JVM.
   *
   * @param main the class to run instead of MPP's main class
   */
  final Process startNodeProcess(Class<?> main, String site, Path file) throws IOException {
    return startNodeProcess(main, site, file, List.of("--bootstrap"));
  }

  final Process startNodeProcess(Class<?> main, String site, Path file, List<String> startOptions)
      throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("node", "--config", file.toString(), "--site", site));
    arguments.addAll(startOptions);
    if (siteByProcess.containsValue(site)) {
      collectViolations(site); // the log is about to be overwritten
    }
    String options =
        "--enable-native-access=ALL-UNNAMED -Xmx192m -XX:+UseSerialGC -XX:TieredStopAtLevel=1";
    Process process =
        TestProcesses.javaProcess(options, main, arguments.toArray(String[]::new))
            .redirectErrorStream(true)
            .redirectOutput(dir.resolve(site + ".log").toFile())
            .start();
    siteByProcess.put(process, site);
    return process;
  }

  /**
   * Waits for the condition. On timeout, fails with the logs of the nodes and registered servers.
   */
  final void awaitCondition(Duration timeout, String description, Callable<Boolean> condition)
      throws Exception {
    try {
      Awaitility.await(description).atMost(timeout).until(condition);
    } catch (AssertionError | ConditionTimeoutException e) {
      StringBuilder logs = new StringBuilder(String.valueOf(e.getMessage()));
      violations.forEach(violation -> logs.append("\n--- ").append(violation));
      for (String site : List.of("a", "b", "w")) {
        Path log = dir.resolve(site + ".log");
        if (Files.exists(log)) {
          logs.append("\n--- ").append(site).append('\n').append(Files.readString(log));
        }
      }
      for (AutoCloseable resource : resources) {
        if (resource instanceof ServerProcess server) {
          logs.append("\n--- ").append(server.address()).append(' ').append(server.log());
        }
      }
      throw new AssertionError(logs.toString(), e);
    }
  }
}
