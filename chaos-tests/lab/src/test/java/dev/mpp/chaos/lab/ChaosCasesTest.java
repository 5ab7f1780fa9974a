package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.SwitchoverFaults.Phase;
import dev.mpp.chaos.process.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the parts of the chaos lab that need no network: case selection, configuration, metrics and
 * log parsing.
 */
class ChaosCasesTest {
  private static final List<LabSite> FIVE_SITES = LabSite.forNetwork(5, 2);

  @Test
  void casesAreChosenByName() {
    List<String> labels = ChaosCases.all().stream().map(ChaosCase::label).toList();
    assertEquals(labels.size(), new HashSet<>(labels).size(), "one list, one name each");
    assertEquals(ChaosCases.SERVER_FAULTS, ChaosCases.named(List.of("failures")));
    assertEquals(
        Stream.concat(ChaosCases.SERVER_FAULTS.stream(), ChaosCases.FIREWALL_FAULTS.stream())
            .toList(),
        ChaosCases.named(List.of("failures", "firewalls")));
    assertEquals(9, ChaosCases.named(List.of("switchover-faults")).size());
    assertEquals(
        List.of("disk-full", "killed"),
        ChaosCases.named(List.of("disk-full", "killed")).stream().map(ChaosCase::label).toList());
    LabException unknown =
        assertThrows(LabException.class, () -> ChaosCases.named(List.of("burnt")));
    assertTrue(String.valueOf(unknown.getMessage()).contains("too-many-connections"));
  }

  @Test
  void casesDeclareExpectedOutcome() {
    assertTrue(
        ChaosCases.named(ChaosCases.SITE_FAULTS, "freeze-active-node")
            .expectedOutcome()
            .contains("4000 ms"));
    assertEquals(
        List.of(
            "isolate-active",
            "split-active",
            "kill-active",
            "kill-active-node",
            "freeze-active-node"),
        ChaosCases.SITE_FAULTS.stream()
            .filter(ChaosCase::causesLeaseExpiry)
            .map(ChaosCase::label)
            .toList());
  }

  @Test
  void eachFailureExpectsSpecificDiagnosis() {
    String frozen = "handshake timed out: the server is frozen";
    assertTrue(matchesExpectedDiagnosis("frozen", frozen));
    assertFalse(matchesExpectedDiagnosis("killed", frozen));
    assertFalse(matchesExpectedDiagnosis("authentication", frozen));
    assertTrue(
        matchesExpectedDiagnosis(
            "stalled", "commits have been stalled for 4.2 s: Waiting for backup lock"));
  }

  private static boolean matchesExpectedDiagnosis(String label, String line) {
    return ChaosCases.named(ChaosCases.SERVER_FAULTS, label)
        .expectedAlert
        .orElseThrow()
        .matcher(line)
        .find();
  }

  @Test
  void parsesScrapedMetrics() {
    ScrapedMetrics metrics =
        ScrapedMetrics.parse(
            """
            # HELP mpp_lease_store_age_seconds How far behind
            mpp_lease_store_age_seconds 0.25
            mpp_lease_store_leader{site="site2"} 1.0
            mpp_peer_up{peer="site1"} 1.0
            mpp_peer_up{peer="witness1"} 1.0
            mpp_peer_last_contact_age_seconds{peer="site1"} 0.2
            mpp_peer_last_contact_age_seconds{peer="witness1"} 9.7
            """);
    assertEquals(0.25, metrics.leaseStoreAgeSeconds());
    assertEquals(Optional.of("site2"), metrics.leader());
    assertEquals(1, metrics.connectedPeers());
    assertTrue(ScrapedMetrics.parse("").leaseStoreAgeSeconds() > 3_600, "unknown is not fresh");
  }

  @Test
  void theConfigurationNamesEverySiteAndService() {
    LabTopology topology = LabTopology.ofSites(5);
    String text = topology.renderConfig(FIVE_SITES.get(3));
    assertTrue(text.contains("site: witness2\n"), text);
    assertTrue(text.contains("{name: witness3, address: 198.51.100.5, witness: true}"), text);
    assertTrue(text.contains("primary:198.51.100.2:3306"), text);
    assertTrue(text.contains("lag-limit: 30s"), text);
    assertTrue(
        topology
            .withDisksFor(ChaosCases.SERVER_FAULTS)
            .renderConfig(FIVE_SITES.get(0))
            .contains("lag-limit: 10s"));
    String multiServiceConfig = topology.withServices(3).renderConfig(FIVE_SITES.get(0));
    assertTrue(multiServiceConfig.contains("- name: service2.example.com"), multiServiceConfig);
    assertTrue(multiServiceConfig.contains("primary:198.51.100.1:20002"), multiServiceConfig);
    String withoutCheckpoints =
        topology.withSetting("checkpoints", " []").renderConfig(FIVE_SITES.get(0));
    assertTrue(withoutCheckpoints.contains("\ncheckpoints: []\ndns:"), withoutCheckpoints);
  }

  @Test
  void aResolverKnowsTheNameServersOfTheZone() {
    String text = ResolverObserver.renderConfig(LabTopology.ofSites(3));
    assertTrue(text.contains("  name: \"example.com\"\n"), text);
    assertTrue(text.contains("  stub-addr: 198.51.100.2@53\n"), text);
  }

  @Test
  void thePhasesAreReadFromTheJournals() {
    assertEquals(
        List.of(Phase.CATCH_UP),
        phasesStartedBy("switchover site2 CATCH_UP — requested by root: campaign"));
    assertEquals(
        List.of(Phase.DRAIN_TRAFFIC),
        phasesStartedBy("switchover site2 DRAIN_TRAFFIC — holding new work"));
    assertEquals(
        List.of(Phase.HANDOVER),
        phasesStartedBy("switchover site2 HANDOVER — the target has applied all transactions"));
    assertEquals(
        List.of(Phase.TAKE_OVER),
        phasesStartedBy("claim site2 — the role was handed over to this site"));
    assertEquals(
        List.of(Phase.ACKNOWLEDGE),
        phasesStartedBy(
            "lease-store site2 ConfirmActive — epoch 2, holder site2, in sync [site2]"));
    assertEquals(List.of(), phasesStartedBy("claim site2 — best of 2 eligible sites"));
    assertEquals(List.of(), phasesStartedBy("lease-store site2 Claim — epoch 2, in sync []"));
  }

  private static List<Phase> phasesStartedBy(String entry) {
    String line = "19:03:27.550 INFO  mpp.journal - db.example.com " + entry;
    return Arrays.stream(Phase.values()).filter(phase -> phase.isStartedBy(line)).toList();
  }

  @Test
  void tailsOnlyNewCompleteLines(@TempDir Path folder) throws IOException {
    Path log = Files.writeString(folder.resolve("log"), "before\n");
    long startNanos = System.nanoTime();
    Duration timeout = Duration.ofSeconds(10);
    try (LogTailer tailer = new LogTailer(List.of(LabSite.SITE1), _ -> log)) {
      Files.writeString(log, "one — 1\ntw", StandardOpenOption.APPEND);
      assertTrue(
          tailer.await(timeout, startNanos, line -> line.text().equals("one — 1")).isPresent());
      Files.writeString(log, "o\n", StandardOpenOption.APPEND);
      assertTrue(tailer.await(timeout, startNanos, line -> line.text().equals("two")).isPresent());
      assertEquals(2, tailer.linesSince(startNanos).size());
    }
  }
}
