package dev.mpp.node.peers;

import static dev.mpp.node.peers.PeerExchangeFixture.await;
import static dev.mpp.node.peers.PeerExchangeFixture.peer;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.node.FreePorts;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.KeyMaterial;
import dev.mpp.tls.RecordingRejectionListener;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests mutual TLS between peers over real sockets. Ports are reserved first because each peer
 * dials the others.
 */
final class ExchangeTlsTest {
  private static final String DEPLOYMENT = "shop";
  private static final long TIMEOUT_MILLIS = 30_000;

  @TempDir private Path dir;
  private TestCertificates ca;
  @AutoClose private final CloseableStack resources = new CloseableStack();
  private final RecordingRejectionListener rejections = new RecordingRejectionListener();
  private final int port1 = FreePorts.next();
  private final int port2 = FreePorts.next();

  @BeforeEach
  void createCa() {
    ca = new TestCertificates(dir.resolve("ca"), DEPLOYMENT);
  }

  private PeerExchangeFixture site(
      String name, int port, String peerName, int peerPort, GrpcTransport transport)
      throws IOException {
    InetSocketAddress address = PeerExchangeFixture.loopback(peerPort);
    return resources.add(
        new PeerExchangeFixture(
            name, DEPLOYMENT, port, List.of(peer(peerName, address)), resources.add(transport)));
  }

  private PeerExchangeFixture site1(SiteTls tls) throws IOException {
    return site("site1", port1, "site2", port2, GrpcTransport.secured(tls, rejections));
  }

  private PeerExchangeFixture site2(GrpcTransport transport) throws IOException {
    return site("site2", port2, "site1", port1, transport);
  }

  /**
   * Asserts that a peer claiming to be site2 over this transport is rejected for the given reasons.
   */
  private void assertRejected(GrpcTransport transport, String... reasons) throws IOException {
    PeerExchangeFixture site1 = site1(ca.siteTls("site1"));
    PeerExchangeFixture impostor = site2(transport);
    await(
        List.of(reasons).toString(),
        TIMEOUT_MILLIS,
        () -> Stream.of(reasons).allMatch(rejections::contains));
    assertFalse(site1.isConnectedTo("site2"), () -> site1.linkChanges.toString());
    assertFalse(impostor.isConnectedTo("site1"), () -> impostor.linkChanges.toString());
    assertTrue(site1.receivedViews.isEmpty());
  }

  private static GrpcTransport transportFor(SiteTls impostor) {
    return GrpcTransport.secured(impostor, new RecordingRejectionListener());
  }

  @Test
  void sitesWithValidCertificatesConnect() throws Exception {
    PeerExchangeFixture site1 = site1(ca.siteTls("site1"));
    PeerExchangeFixture site2 = site2(GrpcTransport.secured(ca.siteTls("site2"), rejections));
    site2.publishView("hello");
    await(
        "the view",
        TIMEOUT_MILLIS,
        () -> site1.hasViewFrom("site2", "hello") && site2.isConnectedTo("site1"));
    rejections.assertEmpty();
  }

  @Test
  void bothSitesNameWrongClockUntilItIsCorrected() throws Exception {
    Duration clockError = Duration.ofDays(2);
    CertificateIdentity identity = CertificateIdentity.site(DEPLOYMENT, "site2");
    // For site1, this is the same as a clock that is two days behind.
    TlsFiles files = ca.issue(identity, Duration.ofDays(60), Instant.now().plus(clockError));
    PeerExchangeFixture site1 = site1(ca.siteTls("site1"));
    PeerExchangeFixture site2 =
        site2(transportFor(SiteTls.open(files, identity, () -> Instant.now().plus(clockError))));
    awaitAdvice(
        site1, "TLS with site2 fails: .* is not valid before .* -> correct the clock at site1.*");
    awaitAdvice(
        site2,
        "TLS with site1 fails: site1 rejects the certificate of site2 -> check the clock at site1 .*");

    TestCertificates.replace(files, ca.issue(identity, Duration.ofDays(60), Instant.now()));
    awaitAdvice(site1, "");
    awaitAdvice(site2, "");
    await("the link", TIMEOUT_MILLIS, () -> site1.isConnectedTo("site2"));
  }

  @Test
  void namesPeerWithoutTls() throws Exception {
    site2(GrpcTransport.plaintext());
    awaitAdvice(site1(ca.siteTls("site1")), ".*site2 does not use TLS -> configure TLS .*");
  }

  private static void awaitAdvice(PeerExchangeFixture site, String pattern) {
    Awaitility.await()
        .atMost(Duration.ofMillis(TIMEOUT_MILLIS))
        .untilAsserted(
            () ->
                assertTrue(
                    site.handshakeAdvice.matches(pattern),
                    site.site + ": " + site.handshakeAdvice));
  }

  @Test
  void rejectsAndReportsPlaintext() throws Exception {
    assertRejected(GrpcTransport.plaintext(), "exchange 127.0.0.1 the peer does not use TLS");
  }

  @Test
  void rejectsAndReportsForeignCa() throws Exception {
    TestCertificates other = new TestCertificates(dir.resolve("other"), DEPLOYMENT);
    assertRejected(transportFor(other.siteTls("site2")), "is not signed by this deployment's CA");
  }

  @Test
  void rejectsOperatorCertificate() throws Exception {
    assertRejected(
        transportFor(ca.operatorTls("eve")),
        "exchange 127.0.0.1 the peer's certificate identifies operator eve of shop");
  }

  /** A valid site of the deployment dials and answers under another site's name. */
  @Test
  void rejectsSiteImpersonation() throws Exception {
    assertRejected(
        transportFor(ca.siteTls("site3")),
        "the peer claims to be site \"site2\", but its certificate identifies site site3",
        "outbound connection: the peer's certificate identifies site site3 of shop,"
            + " expected site");
  }

  @Test
  void certificateRotationKeepsStreamAndAllowsNewOnes() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    CertificateIdentity identity = CertificateIdentity.site(DEPLOYMENT, "site1");
    SiteTls tls = TestCertificates.open(files, identity);
    PeerExchangeFixture site1 = site1(tls);
    PeerExchangeFixture site2 = site2(GrpcTransport.secured(ca.siteTls("site2"), rejections));
    // In a cold JVM, the first TLS handshakes can outlast the stream timeout, and the peers
    // reconnect.
    await(
        "a heartbeat round trip from each site",
        TIMEOUT_MILLIS,
        () ->
            site1.rttMicrosByPeer.getOrDefault(site2.site, -1L) >= 0
                && site2.rttMicrosByPeer.getOrDefault(site1.site, -1L) >= 0);
    site2.linkChanges.clear();
    TlsFiles next = ca.issue(identity, Duration.ofDays(60), Instant.now());
    TestCertificates.replace(files, next);
    Instant expected = KeyMaterial.load(next, Instant.now()).expiresAt();
    await("the new certificate", TIMEOUT_MILLIS, () -> tls.material().expiresAt().equals(expected));
    long sequence = site1.publishView("still here");
    await(
        "the view on the old stream",
        TIMEOUT_MILLIS,
        () -> site2.hasViewFrom("site1", "still here"));
    assertTrue(
        sequence > 0 && !site2.linkChanges.contains("site1 down"),
        () -> site2.linkChanges.toString());

    resources.remove(site2);
    site2.close();
    PeerExchangeFixture again = site2(GrpcTransport.secured(ca.siteTls("site2"), rejections));
    await("a new stream", TIMEOUT_MILLIS, () -> again.isConnectedTo("site1"));
    rejections.assertEmpty();
  }

  /** After a key theft, replacing the CA must invalidate the old certificates without a restart. */
  @Test
  void disconnectsPeerWhenItsCaIsRemoved() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    PeerExchangeFixture site1 =
        site1(TestCertificates.open(files, CertificateIdentity.site(DEPLOYMENT, "site1")));
    PeerExchangeFixture site2 =
        site2(GrpcTransport.secured(ca.siteTls("site2"), new RecordingRejectionListener()));
    await(
        "the peer",
        TIMEOUT_MILLIS,
        () -> site1.isConnectedTo("site2") && site2.isConnectedTo("site1"));
    TlsFiles next = new TestCertificates(dir.resolve("next"), DEPLOYMENT).issueSite("site1");
    TestCertificates.replace(files.ca(), next.ca());
    TestCertificates.replace(files, next);
    await(
        "the end",
        3 * TIMEOUT_MILLIS,
        () ->
            !site1.isConnectedTo("site2") && rejections.contains(SiteTls.NO_LONGER_TRUSTED_REASON));
    long sequence = site2.publishView("from a thief");
    await(
        "a refusal",
        TIMEOUT_MILLIS,
        () -> rejections.contains("is not signed by this deployment's CA"));
    assertTrue(sequence > 0 && !site1.hasViewFrom("site2", "from a thief"));
  }
}
