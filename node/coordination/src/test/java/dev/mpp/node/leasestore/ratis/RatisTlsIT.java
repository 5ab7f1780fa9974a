package dev.mpp.node.leasestore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mpp.core.lease.CommandOrigin;
import dev.mpp.core.lease.LeaseCommand;
import dev.mpp.core.lease.LeaseCommandResult;
import dev.mpp.core.model.SiteId;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.MutualTls;
import dev.mpp.tls.RecordingRejectionListener;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests mutual TLS between Raft members. {@link RatisCluster} uses the deployment name {@code
 * test}.
 */
final class RatisTlsIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final SiteId SITE3 = new SiteId("site3");

  @TempDir private Path dir;
  private TestCertificates ca;
  private final RecordingRejectionListener rejections = new RecordingRejectionListener();
  private Map<SiteId, TlsFiles> files;
  @AutoClose private RatisCluster cluster;

  /**
   * Held in a field to keep its level. Silences the stack traces that gRPC logs for the rejections
   * these tests provoke.
   */
  private final Logger grpcLogger = Logger.getLogger("org.apache.ratis");

  @BeforeEach
  void createSecuredCluster() {
    grpcLogger.setLevel(Level.OFF);
    ca = new TestCertificates(dir.resolve("ca"), "test");
    cluster = new RatisCluster(dir.resolve("lease-store"), 3, 1000);
    files = cluster.enableTls(ca, rejections);
  }

  private void assertCommits(SiteId from) {
    assertInstanceOf(LeaseCommandResult.Accepted.class, cluster.commitNoOp(from));
  }

  @Test
  void membersWithCertificatesAgree() {
    cluster.startAll(true);
    cluster.sites().forEach(this::assertCommits);
    cluster.awaitConvergence();
    assertNoRejections();
  }

  /**
   * Asserts that the other two members commit while site3 learns nothing.
   *
   * @param site3Tls site3's credentials, or null for plaintext
   */
  private void assertSite3Excluded(MutualTls site3Tls, String expectedRejection) {
    if (site3Tls == null) {
      cluster.tls.remove(SITE3);
    } else {
      cluster.tls.put(SITE3, site3Tls);
    }
    cluster.startAll(true);
    assertCommits(new SiteId("site1"));
    assertCommits(new SiteId("site2"));
    Awaitility.await("a rejection with: " + expectedRejection)
        .atMost(TIMEOUT)
        .until(() -> rejections.contains(expectedRejection));
    assertEquals(0, cluster.member(SITE3).applied().size());
    assertEquals("", cluster.member(SITE3).leaseStore.health().leader());
    assertCommits(new SiteId("site1"));
  }

  @Test
  void rejectsAndReportsPlaintextMember() {
    assertSite3Excluded(null, "lease-store 127.0.0.1 the peer does not use TLS");
  }

  @Test
  void rejectsAndReportsMemberOfOtherCa() {
    TestCertificates other = new TestCertificates(dir.resolve("other"), "test");
    TlsFiles trustedFiles = ca.issueSite("site3");
    TlsFiles foreignFiles = other.issueSite("site3");
    // The certificate names the right site but comes from another CA.
    SiteTls untrusted =
        TestCertificates.open(foreignFiles, CertificateIdentity.site("test", "site3"));
    assertEquals(
        "site3", TestCertificates.open(trustedFiles, untrusted.identity()).identity().name());
    assertSite3Excluded(
        new MutualTls(untrusted, new RecordingRejectionListener()),
        "lease-store 127.0.0.1 the peer rejected the certificate");
  }

  @Test
  void rejectsOperatorCertificate() {
    assertSite3Excluded(
        new MutualTls(ca.operatorTls("eve"), new RecordingRejectionListener()),
        "the peer's certificate identifies operator eve of test");
  }

  @Test
  void siteCannotImpersonateVoter() {
    assertSite3Excluded(
        new MutualTls(ca.siteTls("site4"), new RecordingRejectionListener()),
        "the peer claims to be site site3, but its certificate identifies site site4");
  }

  @Test
  void excludesImpostorOverIpv6() throws Exception {
    assumeTrue(
        NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null,
        "the IPv6 loopback address is missing");
    cluster = new RatisCluster(dir.resolve("lease-store"), 0, 1000);
    List.of("::1", "0:0:0:0:0:0:0:1", "0::01").forEach(cluster::addSite);
    cluster.enableTls(ca, rejections);
    assertSite3Excluded(
        new MutualTls(ca.siteTls("site4"), new RecordingRejectionListener()),
        "the peer claims to be site site3, but its certificate identifies site site4");
  }

  @Test
  void rejectsProposalWithForgedOrigin() throws Exception {
    cluster.startAll(true);
    SiteId follower = cluster.follower();
    SiteId other =
        cluster.sites().stream().filter(s -> !s.equals(follower)).findFirst().orElseThrow();
    assertCommits(follower);
    var forged =
        cluster
            .member(follower)
            .leaseStore
            .propose(new LeaseCommand.NoOp(new CommandOrigin(other, "run-1", 999)));
    assertThrows(ExecutionException.class, () -> forged.get(10, TimeUnit.SECONDS));
    assertTrue(
        rejections.contains("the peer claims to be site " + other),
        () -> rejections.all().toString());
    assertCommits(follower);
    assertTrue(cluster.member(follower).applied().stream().noneMatch(line -> line.contains("999")));
  }

  @Test
  void certificatesAreReplacedWithoutARestart() throws Exception {
    cluster.startAll(true);
    cluster.sites().forEach(this::assertCommits);
    for (SiteId site : cluster.sites()) {
      CertificateIdentity identity = CertificateIdentity.site("test", site.name());
      TestCertificates.replace(
          files.get(site), ca.issue(identity, Duration.ofDays(90), Instant.now()));
    }
    Instant minExpiry = Instant.now().plus(Duration.ofDays(80));
    for (SiteId site : cluster.sites()) {
      SiteTls tls = cluster.tls.get(site).site();
      Awaitility.await("the new certificate of " + site)
          .atMost(TIMEOUT)
          .until(() -> tls.material().expiresAt().isAfter(minExpiry));
    }
    SiteId follower = cluster.follower();
    cluster.stop(follower);
    cluster.start(follower, false);
    cluster.sites().forEach(this::assertCommits);
    cluster.awaitConvergence();
    assertNoRejections();
  }

  /** Ignores aborted handshakes, which occur when a member stops or cancels a call. */
  private void assertNoRejections() {
    assertEquals(
        List.of(),
        rejections.all().stream().filter(t -> !t.contains("the peer disconnected")).toList());
  }
}
