package dev.mpp.node.resolve;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.dns.dnssec.DnssecAlgorithm;
import dev.mpp.dns.dnssec.KeyDirectory;
import dev.mpp.dns.dnssec.SigningPolicy;
import dev.mpp.dns.dnssec.ZoneSigner;
import dev.mpp.dns.record.DnsName;
import dev.mpp.node.metrics.MetricSamples;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests warnings for expiring DNSSEC keys, a wrong clock and keys that differ between name servers.
 */
final class DnssecKeyMonitorTest {
  private static final DnsName ZONE = DnsName.of("example.org.");

  @TempDir private Path dir;
  private Instant now = Instant.now();
  private final List<String> journal = new ArrayList<>();
  private final Map<String, Set<Integer>> keyTagsByNameServer = new HashMap<>();

  private long epochSeconds() {
    return now.getEpochSecond();
  }

  /**
   * Generates one CSK and {@code zskCount} ZSKs that become active 90 days apart, the first in a
   * week.
   */
  private DnssecKeyMonitor createMonitor(int zskCount) throws Exception {
    KeyDirectory keys = new KeyDirectory(dir);
    for (int i = 0; i <= zskCount; i++) {
      keys.generateNextKey(
          ZONE, i == 0, DnssecAlgorithm.ECDSAP256SHA256, epochSeconds(), OptionalLong.empty(), 90);
    }
    ZoneSigner signer = ZoneSigner.open(keys, ZONE, SigningPolicy.DEFAULT, this::epochSeconds);
    keyTagsByNameServer.put("ns1", signer.publishedTags());
    return new DnssecKeyMonitor(
        signer, () -> now, () -> keyTagsByNameServer, j -> journal.add(j.reason()));
  }

  private void advanceDays(int days) {
    now = now.plus(Duration.ofDays(days));
  }

  @Test
  void journalsEndingZskSeriesOnceAndKeepsWarning() throws Exception {
    DnssecKeyMonitor monitor = createMonitor(3);
    double end = epochSeconds() + Duration.ofDays(7 + 3 * 90).toSeconds();
    assertEquals(
        "mpp_dns_zsk_series_end_timestamp_seconds " + end,
        MetricSamples.render(monitor::collectMetrics).lines().toList().getLast());
    for (int day = 0; day < 7 + 3 * 90 - 30; day++) {
      monitor.reportNewWarnings();
      assertEquals(List.of(), monitor.warnings(), "day " + day);
      advanceDays(1);
    }
    for (int day = 0; day < 40; day++) {
      monitor.reportNewWarnings();
      assertEquals(1, monitor.warnings().size());
      advanceDays(1);
    }
    assertEquals(2, journal.size(), journal.toString());
    assertContains(journal.getFirst(), "ZSK rollover schedule of example.org. ends on");
    assertContains(journal.getLast(), "ended on");
  }

  @Test
  void singleCskRaisesNoExpiryWarning() throws Exception {
    DnssecKeyMonitor monitor = createMonitor(0);
    advanceDays(5000);
    assertEquals(List.of(), monitor.warnings());
  }

  @Test
  void journalsWrongClockOnce() throws Exception {
    DnssecKeyMonitor monitor = createMonitor(0);
    now = Instant.EPOCH;
    monitor.reportNewWarnings();
    advanceDays(1);
    monitor.reportNewWarnings();
    assertEquals(1, journal.size(), journal.toString());
    assertContains(monitor.warnings().getFirst().message(), "system clock");
  }

  /** A brief mismatch is normal while key files are copied between sites. */
  @Test
  void warnsOnlyOnPersistentKeyMismatch() throws Exception {
    DnssecKeyMonitor monitor = createMonitor(0);
    Set<Integer> same = keyTagsByNameServer.get("ns1");
    keyTagsByNameServer.put("ns2", Set.of(1));
    monitor.compareKeys();
    assertEquals(List.of(), monitor.warnings());
    keyTagsByNameServer.put("ns2", same);
    monitor.compareKeys();
    keyTagsByNameServer.put("ns2", Set.of(1));
    monitor.compareKeys();
    assertEquals(List.of(), monitor.warnings());
    monitor.compareKeys();
    assertStartsWith(monitor.warnings().getFirst().message(), "ns2 publishes the DNSSEC keys [1]");
    keyTagsByNameServer.put("ns3", Set.of(2));
    monitor.clearResolvedMismatches();
    assertEquals(1, monitor.warnings().size(), "ns3 may be about to get its files");
    keyTagsByNameServer.put("ns2", same);
    monitor.clearResolvedMismatches();
    assertEquals(List.of(), monitor.warnings(), "repaired");
    keyTagsByNameServer.remove("ns3");
    monitor.compareKeys();
    assertEquals(List.of(), monitor.warnings());
  }
}
