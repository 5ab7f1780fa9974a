package dev.mpp.chaos.routing;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabPorts;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.LabTopology;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.testsupport.RoutingPrograms;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Each site publishes the address of its own HAProxy, and clients connect by the service name. */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
class DeadLoadBalancerIT {
  private static final int PORT_OFFSET = 11_300;
  private static final LabPorts PORTS = LabPorts.demo(PORT_OFFSET);
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** Longer than the detection of a dead load balancer. */
  private static final Duration OBSERVATION = Duration.ofSeconds(15);

  @TempDir private Path folder;
  private final CloseableStack resources = new CloseableStack();
  private final Map<LabSite, ChildProcess> balancers = new HashMap<>();
  private Lab lab;
  private LabSite active;
  private TransactionLoad load;

  @BeforeEach
  void start() throws IOException {
    RoutingDeployment deployment = resources.add(new RoutingDeployment(folder, PORT_OFFSET, 1, ""));
    deployment.start();
    lab = deployment.lab();
    active = lab.awaitReady();
    for (LabSite site : lab.dataSites()) {
      startBalancer(site);
    }
    for (LabSite site : lab.sites()) {
      LabNode node = lab.node(site);
      String config = node.configuration();
      for (LabSite dataSite : lab.dataSites()) {
        config =
            config.replace(
                "addresses: [" + dataSite.address() + "], pool",
                "addresses: [" + addressOf(dataSite) + "], pool");
      }
      Files.writeString(node.configFile(), config);
      node.running().orElseThrow().sendSighup();
    }
    awaitAllProbesWorking();
    load =
        resources.add(
            new TransactionLoad(
                "by name",
                () ->
                    deployment.connect(
                        lab.endpoints().resolve().orElseThrow() + ":" + PORTS.mysql())));
    load.awaitCommits();
  }

  @AfterEach
  void closeResources() throws Exception {
    resources.close();
  }

  @Test
  void clientWritesByNameAgainAfterActiveBalancerDies() {
    LabSite standby = lab.peer(active);
    balancer(active).kill();
    load.awaitCommits();

    assertEquals(Optional.of(addressOf(standby)), lab.endpoints().resolve());
    assertEquals(Set.of(), load.findLostCommits(lab.server(standby)));
    awaitResponse(
        "/metrics",
        "mpp_site_address_failing{service=\"db.example.com\",site=\"" + active + "\"} 1");
    awaitResponse("/api/v1/status", "DEGRADED", "address-failing");
    assertEquals(
        Optional.of(addressOf(standby)),
        lab.endpoints()
            .nameServer(lab.hostOf(standby), 5_000)
            .lookUp("ro." + LabTopology.SERVICE)
            .ip());
  }

  @Test
  void roleStaysWhenBalancerRestartsOrBothDie() throws IOException {
    balancer(active).kill();
    startBalancer(active);
    assertRoleStays();
    load.awaitCommits();

    balancers.values().forEach(ChildProcess::kill);
    awaitResponse("/api/v1/status", "DOWN", "address-failing");
    assertRoleStays();
    startBalancer(active);
    load.awaitCommits();
    assertTrue(lab.server(active).isWritable());
  }

  private void assertRoleStays() {
    Awaitility.await()
        .during(OBSERVATION)
        .atMost(TIMEOUT)
        .failFast(() -> !lab.server(active).isWritable())
        .until(lab.server(active)::isWritable);
  }

  private void awaitAllProbesWorking() {
    Pattern working = Pattern.compile("WORKING\"");
    long expected = (long) lab.sites().size() * lab.dataSites().size();
    Awaitility.await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              String status = get("/api/v1/status");
              assertEquals(expected, working.matcher(status).results().count(), status);
            });
  }

  private void awaitResponse(String path, String... expected) {
    Awaitility.await().atMost(TIMEOUT).untilAsserted(() -> assertContains(get(path), expected));
  }

  private String get(String path) throws IOException, InterruptedException {
    URI uri = URI.create("http://" + active.address() + ":" + PORTS.http() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  private ChildProcess balancer(LabSite site) {
    return Objects.requireNonNull(balancers.get(site));
  }

  private static String addressOf(LabSite site) {
    return site.address().replaceFirst("\\d+$", "100");
  }

  private void startBalancer(LabSite site) throws IOException {
    String config =
        """
        global
            nbthread 1
            maxconn 200
        defaults
            mode tcp
            timeout connect 5s
            timeout client 1m
            timeout server 1m
            default-server check port %5$d inter 1s fall 3 rise 1
        listen writes
            bind %1$s:%3$d
            option httpchk GET /check/rw/%2$s:%3$d
            server local %2$s:%3$d
        listen reads
            bind %1$s:%4$d
            option httpchk GET /check/ro/%2$s:%3$d
            server local %2$s:%3$d
        """
            .formatted(
                addressOf(site), site.address(), PORTS.mysql(), PORTS.mysql() + 1, PORTS.http());
    String name = "haproxy-" + site;
    Path file = Files.writeString(folder.resolve(name + ".cfg"), config);
    ChildProcess process =
        new LabDirectory(folder)
            .processLauncher()
            .start(
                name,
                List.of(RoutingPrograms.haproxy3().toString(), "-db", "-f", file.toString()),
                Map.of(),
                folder,
                folder.resolve(name + ".log"));
    lab.<AutoCloseable>closeWithLab(process::kill);
    balancers.put(site, process);
  }
}
