package dev.mpp.chaos.lab;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.NetworkContext;
import dev.mpp.chaos.process.SystemCommands;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks the alert rules and the Grafana dashboard in deploy/monitoring with Prometheus. */
class MonitoringIT {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Path RULES = ROOT.resolve("deploy/monitoring/mpp-alerts.yml");
  private static final Path RULE_TESTS = RULES.resolveSibling("mpp-alerts.test.yml");
  private static final Path DASHBOARD = RULES.resolveSibling("mpp-dashboard.json");
  private static final ObjectMapper JSON = new ObjectMapper();

  private final int prometheusPort = FreePorts.next();
  @TempDir private Path folder;

  @Test
  void rulesPassTheirPromtoolTests() {
    assumeInstalled("promtool");
    SystemCommands.run("promtool", "test", "rules", RULE_TESTS.toString());
  }

  @Test
  void everyAlertHasATestAndARunbook() throws IOException {
    String rules = Files.readString(RULES);
    Set<String> alerts = findAll("alert: (\\w+)", rules);
    assertEquals(alerts, findAll("alertname: (\\w+)", Files.readString(RULE_TESTS)));
    assertEquals(
        alerts,
        findAll("\\| `(Mpp\\w+)`", Files.readString(ROOT.resolve("docs/runbooks/index.md"))));
    assertEquals(
        alerts.size(), rules.lines().filter(line -> line.contains("runbook_url:")).count());
    for (String runbook : findAll("(runbooks/.+\\.md)", rules)) {
      assertTrue(Files.exists(ROOT.resolve("docs").resolve(runbook)), runbook);
    }
  }

  /** The reference is generated from the code, so this test notices a renamed metric. */
  @Test
  void rulesAndDashboardUseOnlyExportedMetrics() throws IOException {
    String reference =
        Files.readString(ROOT.resolve("docs/reference/metrics.md"))
            + Files.readString(ROOT.resolve("docs/reference/router.md"));
    for (String metric :
        findAll("(mpp_(?!docs)\\w+)", Files.readString(RULES) + Files.readString(DASHBOARD))) {
      assertTrue(reference.contains("| `" + metric + "` |"), metric);
    }
  }

  @Test
  @Timeout(900)
  void dashboardAndAlertsFollowARealDeployment() {
    assumeInstalled("prometheus");
    try (Lab lab =
        new Lab(
            new LabDirectory(folder),
            new LabConsole(System.out),
            LabTopology.demo(LabPorts.demo(8_300)),
            Optional.empty(),
            HostRequirements.findServer(Optional.empty()),
            _ -> LabNode.Program.small())) {
      lab.startAll();
      LabSite active = lab.awaitReady();
      startPrometheus(lab);
      eventually(this::assertEveryDashboardQueryHasData);
      awaitState("0", Set.of());

      lab.server(lab.peer(active)).kill();
      awaitState(
          "1",
          Set.of("MppServerFailed", "MppNoFailoverTarget", "MppServiceDegraded", "MppSingleCopy"));

      lab.server(active).kill();
      lab.node(LabSite.WITNESS).kill();
      awaitState("2", Set.of("MppServerFailed", "MppServiceDown", "MppNodeDown"));
    }
  }

  private void startPrometheus(Lab lab) {
    List<String> targets =
        lab.sites().stream()
            .map(site -> "'" + site.address() + ":" + lab.topology().ports().http() + "'")
            .toList();
    LabDirectory.write(
        folder.resolve("prometheus.yml"),
        """
        rule_files: ['%s']
        scrape_configs:
          - {job_name: mpp, scrape_interval: 2s, static_configs: [{targets: %s}]}
        """
            .formatted(RULES, targets));
    List<String> command =
        List.of(
            "prometheus",
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=tsdb",
            "--web.listen-address=127.0.0.1:" + prometheusPort);
    lab.startAuxiliaryServer(
        "prometheus", NetworkContext.CURRENT, command, folder, "127.0.0.1", prometheusPort);
  }

  private void assertEveryDashboardQueryHasData() throws Exception {
    JsonNode dashboard = JSON.readTree(DASHBOARD.toFile());
    for (JsonNode target : dashboard.findParents("expr")) {
      assertHasSeries(
          target.path("expr").asText(),
          findAll("\\{\\{(\\w+)}}", target.path("legendFormat").asText()));
    }
    for (String variable : dashboard.path("templating").findValuesAsText("query")) {
      for (String selector : findAll("label_values\\((.+),", variable)) {
        assertHasSeries(selector, findAll("(\\w+)\\)$", variable));
      }
    }
  }

  private void assertHasSeries(String expression, Set<String> labels) throws Exception {
    JsonNode result = query(expression);
    assertFalse(result.isEmpty(), "no data: " + expression);
    for (JsonNode series : result) {
      assertTrue(
          labels.stream().allMatch(series.path("metric")::has), expression + " lacks " + labels);
    }
  }

  /**
   * Waits for the value of the first panel, Status, and for exactly these pending or firing alerts.
   */
  private void awaitState(String status, Set<String> alerts) {
    eventually(
        () -> {
          String statusQuery = JSON.readTree(DASHBOARD.toFile()).findPath("expr").asText();
          assertEquals(status, query(statusQuery).at("/0/value/1").asText());
          JsonNode rules = get("rules");
          assertEquals(Set.of("ok"), Set.copyOf(rules.findValuesAsText("health")));
          assertEquals(
              alerts,
              Set.copyOf(rules.findValuesAsText("alertname")),
              "codes: " + rules.findValuesAsText("code"));
        });
  }

  /** Fills in the dashboard's variables as Grafana does, and returns the resulting series. */
  private JsonNode query(String expression) throws Exception {
    String promQl =
        expression
            .replace("$job", "mpp")
            .replace("$service", LabTopology.SERVICE)
            .replace("$__rate_interval", "1m");
    return get("query?query=" + URLEncoder.encode(promQl, UTF_8)).path("result");
  }

  private JsonNode get(String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + prometheusPort + "/api/v1/" + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      var response = client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
      assertEquals(200, response.statusCode(), path + ": " + response.body());
      return JSON.readTree(response.body()).path("data");
    }
  }

  private static void eventually(ThrowingRunnable assertion) {
    await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(assertion);
  }

  /** Returns the first group of every match. */
  private static Set<String> findAll(String regex, String text) {
    return Pattern.compile(regex)
        .matcher(text)
        .results()
        .map(match -> match.group(1))
        .collect(Collectors.toSet());
  }

  private static void assumeInstalled(String program) {
    assumeTrue(SystemCommands.onPath(program).isPresent(), program + " is not installed");
  }
}
