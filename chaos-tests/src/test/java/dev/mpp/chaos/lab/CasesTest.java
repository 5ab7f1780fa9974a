package dev.mpp.chaos.lab;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Switchover.Phase;
import dev.mpp.chaos.process.Trouble;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the lab knows without a network. */
class CasesTest {
  private static final List<Site> FIVE = Site.network(5, 2);

  @Test
  void casesAreChosenByName() {
    List<String> labels = Cases.all().stream().map(Case::label).toList();
    assertEquals(labels.size(), new HashSet<>(labels).size(), "one list, one name each");
    assertEquals(Cases.FAILURES, Cases.named(List.of("failures")));
    assertEquals(9, Cases.named(List.of("switchover-faults")).size());
    assertEquals(
        List.of("disk-full", "killed"),
        Cases.named(List.of("failures", "disk-full", "killed")).stream().map(Case::label).toList());
    Trouble unknown = assertThrows(Trouble.class, () -> Cases.named(List.of("burnt")));
    assertTrue(String.valueOf(unknown.getMessage()).contains("too-many-connections"));
  }

  @Test
  void aCaseSaysWhatMustComeOfIt() {
    assertTrue(Cases.named(Cases.SITES, "freeze-active-node").expects().contains("4000 ms"));
    assertEquals(
        List.of(
            "isolate-active",
            "split-active",
            "kill-active",
            "kill-active-node",
            "freeze-active-node"),
        Cases.SITES.stream().filter(Case::endsLease).map(Case::label).toList());
  }

  @Test
  void aFailureMustBeToldInItsOwnWords() {
    String frozen = "connected but not greeted in time: the server is frozen";
    assertTrue(told("frozen", frozen));
    assertFalse(told("killed", frozen));
    assertFalse(told("authentication", frozen));
    assertTrue(told("stalled", "commits have hung for 4.2 s: Waiting for backup lock"));
  }

  private static boolean told(String label, String line) {
    return Cases.named(Cases.FAILURES, label).told.orElseThrow().matcher(line).find();
  }

  @Test
  void gaugesAreReadFromTheirText() {
    Gauges gauges =
        Gauges.parse(
            """
            # HELP mpp_ledger_age_seconds How far behind
            mpp_ledger_age_seconds 0.25
            mpp_ledger_leader{site="site2"} 1.0
            mpp_peer_up{peer="site1"} 1.0
            mpp_peer_up{peer="witness1"} 1.0
            mpp_peer_heard_age_seconds{peer="site1"} 0.2
            mpp_peer_heard_age_seconds{peer="witness1"} 9.7
            """);
    assertEquals(0.25, gauges.ledgerAge());
    assertEquals(Optional.of("site2"), gauges.leader());
    assertEquals(1, gauges.peersHeard());
    assertTrue(Gauges.parse("").ledgerAge() > 3_600, "unknown is not fresh");
  }

  @Test
  void theConfigurationNamesEverySiteAndService() {
    Production one = Production.network(5);
    String text = one.text(FIVE.get(3));
    assertTrue(text.contains("site: witness2\n"), text);
    assertTrue(text.contains("{name: witness3, address: 198.51.100.5, witness: true}"), text);
    assertTrue(text.contains("primary:198.51.100.2:3306"), text);
    assertTrue(text.contains("lag-limit: 30s"), text);
    assertTrue(one.withDisksFor(Cases.FAILURES).text(FIVE.get(0)).contains("lag-limit: 10s"));
    String many = one.withServices(3).text(FIVE.get(0));
    assertTrue(many.contains("- name: service2.example.com"), many);
    assertTrue(many.contains("primary:198.51.100.1:20002"), many);
    String alone = one.with("checkpoints", " []").text(FIVE.get(0));
    assertTrue(alone.contains("\ncheckpoints: []\ndns:"), alone);
  }

  @Test
  void aResolverKnowsTheNameServersOfTheZone() {
    String text = Resolvers.text(Production.network(3));
    assertTrue(text.contains("  name: \"example.com\"\n"), text);
    assertTrue(text.contains("  stub-addr: 198.51.100.2@53\n"), text);
  }

  @Test
  void thePhasesAreReadFromTheJournals() {
    assertEquals(
        List.of(Phase.CATCH_UP), begins("switchover site2 CATCH_UP — ordered by root: campaign"));
    assertEquals(
        List.of(Phase.HANDOVER), begins("switchover site2 HANDOVER — the target has all of it"));
    assertEquals(
        List.of(Phase.TAKE_OVER), begins("claim site2 — the role was handed over to this site"));
    assertEquals(
        List.of(Phase.ACKNOWLEDGE),
        begins("ledger site2 ConfirmActive — epoch 2, holder site2, in sync [site2]"));
    assertEquals(List.of(), begins("claim site2 — best of 2 eligible sites"));
    assertEquals(List.of(), begins("ledger site2 Claim — epoch 2, in sync []"));
  }

  private static List<Phase> begins(String entry) {
    String line = "19:03:27.550 INFO  mpp.journal - db.example.com " + entry;
    return Arrays.stream(Phase.values()).filter(phase -> phase.begins(line)).toList();
  }

  @Test
  void aLogIsReadInCompleteLinesFromNowOn(@TempDir Path folder) throws IOException {
    Path log = Files.writeString(folder.resolve("log"), "before\n");
    long now = System.nanoTime();
    Duration soon = Duration.ofSeconds(10);
    try (LogWatch watch = new LogWatch(List.of(Site.SITE1), _ -> log)) {
      Files.writeString(log, "one — 1\ntw", StandardOpenOption.APPEND);
      assertTrue(watch.await(soon, now, line -> line.text().equals("one — 1")).isPresent());
      Files.writeString(log, "o\n", StandardOpenOption.APPEND);
      assertTrue(watch.await(soon, now, line -> line.text().equals("two")).isPresent());
      assertEquals(2, watch.since(now).size());
    }
  }
}
