package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.certs.CertificateAuthority;
import dev.mpp.chaos.client.ClientLogin;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.demo.LoopbackDeploymentTestBase;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabHost;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.ProcessLauncher;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests network partitions between a site's two instances, with their server on a third host, two
 * witnesses and TLS. Runs real processes in network namespaces and requires root.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
@Tag("safety-deadline")
class InstancePartitionIT {
  private static final Map<String, String> HOSTS = hosts();
  private static final Duration TIMEOUT = Duration.ofSeconds(150);

  private static final String CONFIG =
      """
      deployment: split
      site: %s
      data-dir: %s
      tls: {certificate: "%s", key: "%s", ca: "%s"}
      sites:
        - {name: site1, instances: [{name: a, address: 198.51.100.1}, {name: b, address: 198.51.100.2}]}
        - {name: w1, address: 198.51.100.3, witness: true}
        - {name: w2, address: 198.51.100.4, witness: true}
      services:
        - name: db.example.com
          poll: {interval: 500ms}
          mysql: {user: mpp, password-file: %s}
          sites:
            - {site: site1, addresses: [198.51.100.5], pool: "name:p;primary:198.51.100.5:3306"}
      """;

  private final LabConsole console = new LabConsole(System.out);
  private final List<AutoCloseable> resources = new ArrayList<>();

  @SuppressWarnings("NullAway.Init")
  @TempDir
  private Path root;

  @SuppressWarnings("NullAway.Init")
  private LabDirectory folder;

  @SuppressWarnings("NullAway.Init")
  private NamespaceNetwork network;

  @SuppressWarnings("NullAway.Init")
  private ProcessLauncher launcher;

  @SuppressWarnings("NullAway.Init")
  private CertificateAuthority authority;

  private static Map<String, String> hosts() {
    Map<String, String> hosts = new LinkedHashMap<>();
    List.of("nodea", "nodeb", "w1", "w2", "db")
        .forEach(label -> hosts.put(label, "198.51.100." + (hosts.size() + 1)));
    return hosts;
  }

  @AfterEach
  void closeResources() throws Exception {
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  /** Prefixes the instance names a and b, which ip(8) does not accept as link names. */
  private static String namespaceLabel(String host) {
    return host.length() == 1 ? "node" + host : host;
  }

  private static String address(String host) {
    return HOSTS.getOrDefault(namespaceLabel(host), "");
  }

  private LabHost labHost(String host) {
    return new LabHost(
        host, root.resolve(host), address(host), network.namespace(namespaceLabel(host)));
  }

  @Test
  void keepsSingleActingInstanceAcrossPartitions() throws Exception {
    assumeTrue(
        LabSliceIT.canCreateNamespaces(),
        "no partitions are tested here: this process cannot make network namespaces");
    WritabilityProbe probe = startDeployment();
    await("writes are accepted", probe::isAccepting);
    String first = awaitActingInstance();

    // Partition only the two instances from each other. The acting instance continues, unless the
    // other instance was the lease store's leader or machine load delays a renewal.
    long splitAtNanos = System.nanoTime();
    network.cutBothWays(address("a"), address("b"));
    await("they lose each other", () -> hasLostPeerInstance("a") && hasLostPeerInstance("b"));
    assertNoLastingDualActing("split between the instances", first);
    network.heal();
    first = awaitActingInstance();
    assertWritePauseBelow("split between the instances", probe, splitAtNanos, 5_000);

    // Isolating the standby instance must have no effect.
    String isolatedStandby = otherInstance(first);
    network.cutBothWays(address(isolatedStandby), NamespaceNetwork.ALL);
    String actingInstance = first;
    await("it is alone", () -> hasLostPeerInstance(actingInstance));
    assertNoLastingDualActing("the passive one isolated", first);
    assertTrue(isActing(first), this::logs);
    network.heal();
    assertEquals(first, awaitActingInstance());
    String second = otherInstance(first);

    // The acting instance can reach only the server. It must step down by itself, and the standby
    // instance takes over.
    String isolatedActing = first;
    long isolatedAtNanos = System.nanoTime();
    List.of(second, "w1", "w2")
        .forEach(o -> network.cutBothWays(address(isolatedActing), address(o)));
    await(second + " acts", () -> isActing(second));
    long takeoverMillis = (System.nanoTime() - isolatedAtNanos) / 1_000_000;
    System.out.println("INSTANCE cut off: " + second + " acts after " + takeoverMillis + " ms");
    assertTrue(takeoverMillis < 12_000, takeoverMillis + " ms\n" + logs());
    await("writes are accepted again", probe::isAccepting);
    network.heal();
    assertEquals(second, awaitActingInstance());
    assertWritePauseBelow("cut off with the server in reach", probe, isolatedAtNanos, 15_000);

    // Hand the role back manually.
    assertTrue(
        requestHandover(isolatedActing).contains(second),
        () -> "the passive one refuses and says who acts");
    assertTrue(isActing(second), this::logs);
    long handoverNanos = System.nanoTime();
    String answer = requestHandover(second);
    await(isolatedActing + " acts: " + answer, () -> isActing(isolatedActing) && !isActing(second));
    assertEquals(isolatedActing, awaitActingInstance());
    assertWritePauseBelow("handover", probe, handoverNanos, 2_000);
    assertEquals(0, rejectedConnectionCount("a"), "no client was rejected");
    assertEquals(0, rejectedConnectionCount("b"), "no client was rejected");
  }

  private static String otherInstance(String instance) {
    return instance.equals("a") ? "b" : "a";
  }

  /**
   * Asserts, over ten seconds, that both instances never claim to be acting for three seconds in a
   * row. A superseded instance learns of a takeover with a delay, but its stale status enables no
   * writes (R32).
   */
  private void assertNoLastingDualActing(String description, String first) {
    long longestOverlapNanos = 0;
    long overlapStartNanos = 0;
    boolean moved = false;
    long deadlineNanos = System.nanoTime() + 10_000_000_000L;
    for (long nowNanos = System.nanoTime();
        nowNanos < deadlineNanos;
        nowNanos = System.nanoTime()) {
      boolean firstIsActing = isActing(first);
      boolean secondIsActing = isActing(otherInstance(first));
      overlapStartNanos =
          !(firstIsActing && secondIsActing)
              ? 0
              : overlapStartNanos == 0 ? nowNanos : overlapStartNanos;
      longestOverlapNanos =
          Math.max(
              longestOverlapNanos,
              overlapStartNanos == 0 ? 0 : System.nanoTime() - overlapStartNanos);
      moved |= secondIsActing;
    }
    System.out.printf(
        "INSTANCE %s: %s, both said so for %d ms at most%n",
        description,
        moved ? "the other one adopted" : "nothing moved",
        longestOverlapNanos / 1_000_000);
    assertTrue(longestOverlapNanos < 3_000_000_000L, () -> description + ": two act\n" + logs());
  }

  private WritabilityProbe startDeployment() throws Exception {
    NamespaceNetwork.removeStale();
    network = NamespaceNetwork.build(HOSTS);
    resources.add(network);
    folder = new LabDirectory(root);
    launcher = new ProcessLauncher(root.resolve("processes"));
    List.of("app", "repl", "root", "mpp").forEach(folder::secret);
    authority =
        CertificateAuthority.create(root.resolve("ca"), "split", Duration.ofDays(2), Instant.now());
    issueCertificate(CertificateIdentity.operator("split", "ann"), root.resolve("operator"));
    DatabaseServer mysql =
        new DatabaseServer(
            folder,
            labHost("db"),
            address("db"),
            3306,
            1,
            HostRequirements.findServer(Optional.empty()));
    mysql.initialize();
    killAfterTest(mysql.start());
    for (String host : List.of("w1", "w2", "a", "b")) {
      startNode(host);
    }
    ClientLogin login = ClientLogin.app(3306, folder.secret("app"));
    WritabilityProbe probe =
        network
            .namespace(NamespaceNetwork.CLIENTS)
            .runInside(() -> WritabilityProbe.writes(address("db"), login));
    resources.add(probe);
    return probe;
  }

  private void killAfterTest(ChildProcess child) {
    resources.add(child::kill);
  }

  private TlsFiles issueCertificate(CertificateIdentity identity, Path directory) throws Exception {
    return authority.issue(identity, List.of(), Duration.ofDays(1), Instant.now(), directory);
  }

  private void startNode(String host) throws Exception {
    boolean isSiteInstance = host.length() == 1;
    String site = isSiteInstance ? "site1" : host;
    Path home = Files.createDirectories(root.resolve(host));
    TlsFiles tls = issueCertificate(CertificateIdentity.site("split", site), home.resolve("tls"));
    Files.writeString(
        home.resolve("mpp.yml"),
        CONFIG.formatted(
            site,
            home.resolve("data"),
            tls.certificate(),
            tls.key(),
            tls.ca(),
            root.resolve("secrets/mpp")));
    List<String> command = new ArrayList<>(labHost(host).network().wrapCommand(List.of()));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Xmx192m",
            "dev.mpp.cli.Main",
            "node",
            "--bootstrap",
            "--config",
            home.resolve("mpp.yml").toString()));
    if (isSiteInstance) {
      command.addAll(List.of("--instance", host));
    }
    killAfterTest(launcher.start("node-" + host, command, classPath(), home, logFile(host)));
  }

  private static Map<String, String> classPath() {
    return Map.of(
        "CLASSPATH",
        Stream.of(System.getProperty("java.class.path").split(":"))
            .map(entry -> Path.of(entry).toAbsolutePath().toString())
            .collect(Collectors.joining(":")));
  }

  private Path logFile(String host) {
    return root.resolve(host).resolve("node.log");
  }

  /**
   * Returns the instance's {@code /health} JSON, or a missing JSON node if the instance does not
   * respond.
   */
  private JsonNode health(String host) {
    try {
      return new ObjectMapper().readTree(httpGet(host, "health"));
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the response body, or an empty string if the node does not respond. */
  private String httpGet(String host, String path) {
    return network
        .namespace(namespaceLabel(host))
        .runInside(
            () -> {
              try {
                URI uri = URI.create("http://" + address(host) + ":7480/" + path);
                HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection();
                http.setConnectTimeout(1_000);
                http.setReadTimeout(2_000);
                try (var body =
                    http.getResponseCode() == 200 ? http.getInputStream() : http.getErrorStream()) {
                  return new String(body.readAllBytes(), StandardCharsets.UTF_8);
                }
              } catch (IOException e) {
                return "";
              }
            });
  }

  private boolean isActing(String host) {
    return health(host).path("acting").asBoolean(false);
  }

  private boolean hasLostPeerInstance(String host) {
    return health(host).path("warnings").toString().contains("other instance is unreachable");
  }

  /**
   * Waits until both instances are healthy, exactly one is acting and the other is ready to take
   * over. Returns the acting instance's name.
   */
  private String awaitActingInstance() {
    String[] acting = {""};
    await(
        "one acts and the other is ready",
        () -> {
          JsonNode a = health("a");
          JsonNode b = health("b");
          boolean healthy =
              a.path("status").asText().equals("UP") && b.path("status").asText().equals("UP");
          if (healthy && a.path("acting").asBoolean() != b.path("acting").asBoolean()) {
            acting[0] = a.path("acting").asBoolean() ? "a" : "b";
          }
          return !acting[0].isEmpty()
              && runCli(acting[0].equals("a") ? "b" : "a", "status", "--all")
                  .contains("; ready to take over");
        });
    return acting[0];
  }

  private String requestHandover(String host) {
    return runCli(host, "node", "handover", "--user", "ann", "--reason", "test");
  }

  /** Runs {@code mpp} with the operator's certificate and returns its output. */
  private String runCli(String host, String... arguments) {
    Path outputFile = root.resolve("answer-" + System.nanoTime());
    List<String> command = new ArrayList<>(List.of("--tls", root.resolve("operator").toString()));
    command.addAll(List.of("--node", address(host) + ":7402"));
    command.addAll(List.of(arguments));
    ChildProcess child =
        new LabNode(labHost(host), "", LabNode.Program.small(), launcher)
            .startCli(outputFile, command.toArray(String[]::new));
    Awaitility.await()
        .atMost(Duration.ofSeconds(40))
        .untilAsserted(() -> assertTrue(!child.isAlive(), "it did not end"));
    try {
      return Files.readString(outputFile);
    } catch (IOException e) {
      return e.toString();
    }
  }

  /**
   * Returns the number of connections rejected at the instance group endpoint, or -1 if the metric
   * is unavailable.
   */
  private double rejectedConnectionCount(String host) {
    return httpGet(host, "metrics")
        .lines()
        .filter(line -> line.startsWith("mpp_rejected_attempts_total{endpoint=\"instance\"}"))
        .mapToDouble(line -> Double.parseDouble(line.split(" ")[1]))
        .findFirst()
        .orElse(-1);
  }

  private void assertWritePauseBelow(
      String description, WritabilityProbe probe, long startNanos, long limitMillis) {
    long millis = LoopbackDeploymentTestBase.longestWritePauseMillis(probe, startNanos);
    System.out.println(
        "INSTANCE " + description + ": longest time without a write " + millis + " ms");
    assertTrue(millis < limitMillis, () -> description + ": " + millis + " ms\n" + logs());
  }

  private void await(String description, java.util.function.BooleanSupplier condition) {
    try {
      Awaitility.await(description).atMost(TIMEOUT).until(condition::getAsBoolean);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(e.getMessage() + "\n" + logs(), e);
    }
  }

  private String logs() {
    return Stream.of("a", "b", "w1", "w2")
        .map(
            host ->
                "--- " + host + " " + health(host) + "\n" + LabDirectory.tail(logFile(host), 40))
        .collect(Collectors.joining("\n"));
  }
}
