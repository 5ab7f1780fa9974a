package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.server.MySqlServers;
import dev.mpp.node.mysql.sql.ServerProcess;
import dev.mpp.node.publish.KeyValueServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests publishing from three nodes with two MariaDB servers to Consul, etcd, Valkey and a proxy
 * that never responds.
 */
@Tag("safety-deadline")
class PublishSitesIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String KEY = "mysql/master/db.example.com";
  private static final List<String> SITES = List.of("a", "b", "w");

  private final List<KeyValueServer> stores = new ArrayList<>();

  @Test
  void publishesOnlyAfterObserveModeAndFollowsFailoverDespiteHangingTarget() throws Exception {
    ServerProcess primary = register(MariaDbProcess.start(71, "--ssl"));
    ServerProcess replica = register(MariaDbProcess.start(72, "--ssl"));
    primary.execute("SET GLOBAL read_only = 0");
    replica.configureSource(primary);
    replica.execute("START SLAVE");
    String config = deploymentYaml(primary, replica) + startStores();
    Path file = writeConfig(config);
    for (String site : SITES) {
      resources.addFirst(
          startInProcess(file, Optional.of(site), MySqlServers::open, violations::add));
    }

    awaitStatus(primary.address() + " of a is the primary");
    awaitCondition(
        TIMEOUT,
        "observe mode can end",
        () -> cliAt("a").run("service manage --dry-run").exitCode() == 0);
    // The warning takes 5 seconds, in which the other publishers check their targets repeatedly.
    reload(config + entryYaml("dead", "kind: etcd, address: 127.0.0.1:" + FreePorts.next()));
    awaitStatus("target-out-of-date");
    assertContains(
        readMetrics(), "mpp_publish_out_of_date{service=\"db.example.com\",target=\"dead\"} 1");
    assertEquals("", stores.getLast().get(KEY), "observe mode must not publish");

    var hanging = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    resources.add(hanging);
    reload(
        config
            + entryYaml(
                "hanging",
                "kind: haproxy, deadline: 1m, address: 127.0.0.1:" + hanging.getLocalPort()));
    assertFalse(readMetrics().contains("target=\"dead\""));
    cliAt("a").run("--timeout 60 service manage db.example.com --reason test").assertExit(0);
    awaitPublished(primary);
    awaitStatus(primary.address() + ", confirmed");

    primary.kill();
    awaitPublished(replica);
    assertTrue(isWritable(replica));
    awaitStatus(replica.address() + ", confirmed");
  }

  private String deploymentYaml(ServerProcess a, ServerProcess b) {
    return commonYaml("quorum")
        + "sites:\n"
        + siteYaml("a", "127.0.1.1", "")
        + siteYaml("b", "127.0.2.1", "")
        + siteYaml("w", "127.0.23.1", ", witness: true")
        + """
        services:
          - name: db.example.com
            observe: true
            rpo: availability
            semi-sync: false
            poll: {interval: 500ms, timeout: 3s}
            hold-down: 1s
            mysql: {user: mpp, password-file: secret}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
        """
            .formatted(a.address(), b.address())
        + checkpointsYaml("a", "b");
  }

  /** Returns the {@code publish} list for the started stores. */
  private String startStores() throws Exception {
    StringBuilder yaml = new StringBuilder("publish:\n");
    for (var software : KeyValueServer.Software.values()) {
      var store = new KeyValueServer(software, dir, false);
      resources.add(store);
      stores.add(store.start());
      yaml.append(entryYaml("store" + stores.size(), store.configKeys()));
    }
    return yaml.toString();
  }

  private static String entryYaml(String name, String keys) {
    return "  - {name: %s, service: db.example.com, %s}\n".formatted(name, keys);
  }

  private void reload(String config) throws IOException {
    writeConfig(config);
    SITES.forEach(site -> cliAt(site).run("--timeout 60 reload").assertExit(0));
  }

  private String readMetrics() throws IOException {
    try (InputStream in =
        URI.create("http://" + httpAddresses.get("b") + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private void awaitStatus(String text) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> cliAt("b").run("status --all").unwrapped().assertOutContains(text));
  }

  private void awaitPublished(ServerProcess server) {
    for (KeyValueServer store : stores.reversed()) {
      await()
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .untilAsserted(() -> assertEquals(server.address().toString(), store.get(KEY)));
    }
  }
}
