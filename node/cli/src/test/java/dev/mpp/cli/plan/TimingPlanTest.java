package dev.mpp.cli.plan;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.cli.CliRunner;
import dev.mpp.node.config.read.ConfigFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the worst-case failover times calculated by {@code mpp ready --timing}. */
class TimingPlanTest {
  @TempDir Path dir;

  private Path writeConfig(String serviceYaml, String pool) throws Exception {
    return Files.writeString(
        dir.resolve("mpp.yml"),
        """
        deployment: test
        site: site1
        sites:
          - {name: site1, address: 127.0.1.1}
          - {name: site2, address: 127.0.2.1}
          - {name: site3, address: 127.0.3.1}
        services:
          - name: mysql.eraser.test
            replication: circular
            rpo: availability
        %s
            mysql: {user: mpp, password-env: PATH}
            sites:
              - {site: site1, addresses: servers, pool: "%s"}
              - {site: site2, addresses: [127.0.2.1], pool: "name:two;primary:127.0.2.1:13306"}
              - {site: site3, addresses: [127.0.3.1], pool: "name:three;primary:127.0.3.1:13306"}
        dns:
          zone: eraser.test
          name-servers: [{name: ns1.eraser.test, address: 127.0.1.1}]
        """
            .formatted(serviceYaml, pool));
  }

  private List<TimingPlan> plans(String serviceYaml, String pool) throws Exception {
    return TimingPlan.of(
        ConfigFile.load(writeConfig(serviceYaml, pool), Optional.empty()).config());
  }

  private static TimingPlan planFor(List<TimingPlan> plans, String failure) {
    return plans.stream().filter(p -> p.failure().startsWith(failure)).findFirst().orElseThrow();
  }

  private static Duration worstCaseOfTerm(TimingPlan plan, String name) {
    return plan.terms().stream()
        .filter(t -> t.name().equals(name))
        .findFirst()
        .orElseThrow()
        .worstCase();
  }

  @Test
  void detectionTimeDependsOnThresholdsAndFailAt() throws Exception {
    String singleServerPool = "name:one;primary:127.0.1.1:13306";
    String poll = "    poll: {interval: 1s, retry-interval: 200ms, timeout: 500ms}";
    TimingPlan crashPlan = planFor(plans(poll, singleServerPool), "the ACTIVE server crashes");
    assertEquals(Duration.ofMillis(1_600), worstCaseOfTerm(crashPlan, "detection"));
    assertEquals(
        Duration.ofMillis(1_200),
        worstCaseOfTerm(
            planFor(
                plans(poll + "\n    fail-at: OK_WARN", singleServerPool),
                "the ACTIVE server crashes"),
            "detection"));
    assertEquals(
        Duration.ofMillis(2_800),
        worstCaseOfTerm(
            planFor(
                plans(poll + "\n    failure-thresholds: \"1,2,3,10\"", singleServerPool),
                "the ACTIVE server crashes"),
            "detection"));
    TimingPlan hostLossPlan =
        planFor(plans(poll, singleServerPool), "the ACTIVE server's host becomes unreachable");
    assertEquals(Duration.ofMillis(1_600 + 4 * 500), worstCaseOfTerm(hostLossPlan, "detection"));
    assertEquals(Duration.ofSeconds(4), worstCaseOfTerm(hostLossPlan, "dead-man"));
  }

  @Test
  void worstCaseIsSumOfTerms() throws Exception {
    List<TimingPlan> plans =
        plans(
            "    poll: {interval: 1s, retry-interval: 200ms}",
            "name:one;primary:127.0.1.1:13306;secondary:127.0.1.1:13307");
    TimingPlan killed = planFor(plans, "MPP killed");
    // election 2 s, lease 6 s x 1.001, one stagger of 300 ms, tier 2 500 ms, TTL 1 s
    assertEquals(Duration.ofMillis(2_000 + 6_006 + 300 + 500 + 1_000), killed.worstCase());
    assertEquals(
        Duration.ofMillis(1_600), planFor(plans, "the ACTIVE server crashes, another").worstCase());
    assertTrue(planFor(plans, "planned").worstCase().compareTo(killed.worstCase()) < 0);
    assertEquals(7, plans.size());
    for (TimingPlan p : plans) {
      assertEquals(
          p.terms().stream().mapToLong(t -> t.worstCase().toNanos()).sum(),
          p.worstCase().toNanos());
    }
  }

  @Test
  void printsPlanWithoutRunningNode() throws Exception {
    Path file = writeConfig("    poll: {interval: 1s}", "name:one;primary:127.0.1.1:13306");
    CliRunner offlineCli = CliRunner.forNodes("127.0.0.1:1");
    assertContains(
        offlineCli.run("ready --timing --config %s", file).assertExit(0).combinedOutput(),
        "poll.interval + 3 x poll.retry-interval = 1s + 3 x 250ms",
        "measured: not measured yet",
        "no node is reachable");

    var root =
        new ObjectMapper()
            .readTree(offlineCli.run("ready --timing --json --config %s", file).combinedOutput());
    assertEquals(1_750, root.at("/plans/0/terms/0/worst_ms").asInt());
    assertTrue(root.at("/plans/0/terms/0/measured_ms").isNull());
    offlineCli
        .run("ready --timing other.example.com --config %s", file)
        .assertExit(2)
        .assertErrContains("has no pool of");
  }
}
