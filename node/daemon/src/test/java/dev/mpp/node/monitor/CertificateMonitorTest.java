package dev.mpp.node.monitor;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteCommand;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the warnings about an expiring site certificate. */
final class CertificateMonitorTest {
  @TempDir private Path dir;

  @Test
  void journalsOncePerThresholdAndKeepsStatusWarning() {
    TestCertificates ca = new TestCertificates(dir, "shop");
    Instant start = Instant.now();
    CertificateIdentity site1 = CertificateIdentity.site("shop", "site1");
    SiteTls tls = TestCertificates.open(ca.issue(site1, Duration.ofDays(100), start), site1);
    List<String> warnings = new ArrayList<>();
    Instant[] wallClock = {start};
    CertificateMonitor monitor =
        new CertificateMonitor(
            tls,
            () -> wallClock[0],
            (SiteCommand.AppendJournal j) -> warnings.add(j.reason()),
            () -> {});
    assertEquals(List.of(), CertificateMonitor.warnings(tls, () -> wallClock[0]));
    for (int day = 0; day < 102; day++) {
      wallClock[0] = start.plus(Duration.ofDays(day));
      monitor.checkCertificates();
      monitor.checkCertificates();
    }
    assertEquals(4, warnings.size(), warnings.toString());
    assertContains(warnings.get(0), "in 29 days");
    assertContains(warnings.get(1), "in 6 days");
    assertContains(warnings.get(2), "hours");
    assertContains(warnings.get(3), "expired on");
    assertContains(
        CertificateMonitor.warnings(tls, () -> wallClock[0]).getLast().message(), "expired on");
  }
}
