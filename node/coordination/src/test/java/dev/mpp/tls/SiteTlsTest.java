package dev.mpp.tls;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertThrowsWithMessage;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests site authentication and certificate reloading with real TLS handshakes over loopback. */
final class SiteTlsTest {
  private static final String DEPLOYMENT = "mysql.example.com";
  private static final PeerAuthorizer SITES = PeerAuthorizer.anySite(DEPLOYMENT);

  @TempDir private Path dir;
  private TestCertificates ca;

  @BeforeEach
  void makeAuthority() {
    ca = new TestCertificates(dir.resolve("ca"), DEPLOYMENT);
  }

  /**
   * The client identity or rejection reason seen by the server, and the certificate expiry seen by
   * the client.
   */
  private record HandshakeResult(
      Optional<CertificateIdentity> clientIdentity,
      String refusal,
      Instant serverCertificateExpiry) {}

  private static HandshakeResult handshake(SiteTls server, PeerAuthorizer rule, SSLContext client)
      throws Exception {
    try (var listening =
        (SSLServerSocket)
            server
                .sslContext(rule)
                .getServerSocketFactory()
                .createServerSocket(0, 5, InetAddress.getLoopbackAddress())) {
      listening.setNeedClientAuth(true);
      listening.setSoTimeout(10_000);
      CompletableFuture<HandshakeResult> result =
          CompletableFuture.supplyAsync(
              () -> {
                try (var in = (SSLSocket) listening.accept()) {
                  in.setSoTimeout(10_000);
                  in.startHandshake();
                  in.getOutputStream().write(1);
                  return new HandshakeResult(
                      Optional.of(SiteTls.peerIdentity(in.getSession())), "", Instant.MAX);
                } catch (IOException e) {
                  return new HandshakeResult(
                      Optional.empty(), String.valueOf(e.getMessage()), Instant.MAX);
                }
              },
              Thread::startVirtualThread);
      Instant serverCertificateExpiry = Instant.MIN;
      try (var out =
          (SSLSocket)
              client
                  .getSocketFactory()
                  .createSocket(InetAddress.getLoopbackAddress(), listening.getLocalPort())) {
        out.setSoTimeout(10_000);
        out.startHandshake();
        serverCertificateExpiry =
            ((java.security.cert.X509Certificate) out.getSession().getPeerCertificates()[0])
                .getNotAfter()
                .toInstant();
        var unused = out.getInputStream().read();
      } catch (IOException e) {
        // Only the server's result is evaluated.
      }
      HandshakeResult m = result.get(20, TimeUnit.SECONDS);
      return new HandshakeResult(m.clientIdentity(), m.refusal(), serverCertificateExpiry);
    }
  }

  @Test
  void sitesAuthenticateEachOther() throws Exception {
    HandshakeResult result =
        handshake(ca.siteTls("site1"), SITES, ca.siteTls("site2").sslContext(SITES));
    assertEquals(
        Optional.of(CertificateIdentity.site(DEPLOYMENT, "site2")), result.clientIdentity());
  }

  @Test
  void rejectsForeignCa() throws Exception {
    var other = new TestCertificates(dir.resolve("other"), DEPLOYMENT);
    SiteTls foreignClient = other.siteTls("site2");
    TlsFiles mixed = withOtherCa(other.issueSite("site2"), ca.issueSite("site2"));
    assertThrows(
        TlsConfigException.class,
        () -> SiteTls.open(mixed, foreignClient.identity(), InstantSource.system()));
    HandshakeResult result =
        handshake(
            ca.siteTls("site1"), SITES, foreignClient.sslContext((i, h, p) -> Optional.empty()));
    assertTrue(result.clientIdentity().isEmpty());
  }

  /** The foreign client trusts the site's CA, so it proceeds to present its own certificate. */
  @Test
  void aForeignCertificateIsNamedInTheRefusal() throws Exception {
    var other = new TestCertificates(dir.resolve("other"), DEPLOYMENT);
    SSLContext foreignClient = ca.trustingClient(other.siteTls("site2").keyManager());
    HandshakeResult result = handshake(ca.siteTls("site1"), SITES, foreignClient);
    assertTrue(result.clientIdentity().isEmpty());
    assertContains(
        result.refusal(), "site site2 of " + DEPLOYMENT, "is not signed by this deployment's CA");
  }

  @Test
  void siteAndOperatorCertificatesAreNotInterchangeable() throws Exception {
    SiteTls operator = ca.operatorTls("ann");
    HandshakeResult asSite = handshake(ca.siteTls("site1"), SITES, operator.sslContext(SITES));
    assertContains(
        asSite.refusal(), "the peer's certificate identifies operator ann of " + DEPLOYMENT);
    HandshakeResult asOperator =
        handshake(
            ca.siteTls("site1"),
            PeerAuthorizer.anyOperator(DEPLOYMENT),
            ca.siteTls("site2").sslContext(SITES));
    assertContains(asOperator.refusal(), "expected an operator");
  }

  /**
   * A PKI may issue certificates in advance, or the clock may lag. The file does not change again
   * when it becomes valid.
   */
  @Test
  void loadsCertificateOnceValidWithoutFileChange() throws Exception {
    CertificateIdentity self = CertificateIdentity.site(DEPLOYMENT, "site1");
    TlsFiles first = ca.issue(self, Duration.ofDays(10), Instant.now());
    AtomicReference<Instant> wallClock = new AtomicReference<>(Instant.now());
    SiteTls site = SiteTls.open(first, self, wallClock::get);
    Instant later = Instant.now().plus(Duration.ofHours(2));
    TlsFiles ahead = ca.issue(self, Duration.ofDays(20), later);
    Files.copy(ahead.key(), first.key(), StandardCopyOption.REPLACE_EXISTING);
    Files.copy(ahead.certificate(), first.certificate(), StandardCopyOption.REPLACE_EXISTING);
    Awaitility.await("it is refused")
        .atMost(Duration.ofSeconds(20))
        .until(() -> site.reloadProblem().orElse("").contains("not valid before"));
    wallClock.set(later.plusSeconds(60));
    Awaitility.await("it is in use")
        .atMost(Duration.ofSeconds(20))
        .until(() -> site.reloadProblem().isEmpty());
    assertTrue(
        site.expiresAt().isAfter(later.plus(Duration.ofDays(19))), site.expiresAt().toString());
  }

  @Test
  void clientRejectsUnexpectedSite() throws Exception {
    HandshakeResult result =
        handshake(
            ca.siteTls("site1"),
            SITES,
            ca.siteTls("site2").sslContext(PeerAuthorizer.site(DEPLOYMENT, "site3")));
    assertTrue(result.clientIdentity().isEmpty(), "the caller must not go on");
  }

  @Test
  void anExpiredCertificateIsRefusedWithItsDate() throws Exception {
    Instant then = Instant.now().minus(Duration.ofDays(10));
    TlsFiles old =
        ca.issue(CertificateIdentity.site(DEPLOYMENT, "site2"), Duration.ofDays(3), then);
    SiteTls expired =
        SiteTls.open(old, CertificateIdentity.site(DEPLOYMENT, "site2"), InstantSource.fixed(then));
    HandshakeResult result = handshake(ca.siteTls("site1"), SITES, expired.sslContext(SITES));
    assertContains(result.refusal(), "expired on");
  }

  @Test
  void rejectsClientWithoutCertificate() throws Exception {
    HandshakeResult result = handshake(ca.siteTls("site1"), SITES, ca.trustingClient());
    assertTrue(result.clientIdentity().isEmpty());
  }

  @Test
  void presentsReplacedCertificateToNewConnections() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    CertificateIdentity site1 = CertificateIdentity.site(DEPLOYMENT, "site1");
    SiteTls tls = TestCertificates.open(files, site1);
    SSLContext client = ca.siteTls("site2").sslContext(SITES);
    Instant first = handshake(tls, SITES, client).serverCertificateExpiry();
    TlsFiles next = ca.issue(site1, Duration.ofDays(60), Instant.now());
    TestCertificates.replace(files, next);
    Instant expected = KeyMaterial.load(next, Instant.now()).expiresAt();
    await(() -> tls.material().expiresAt().equals(expected));
    Instant second = handshake(tls, SITES, client).serverCertificateExpiry();
    assertTrue(second.isAfter(first), first + " then " + second);
    assertEquals(Optional.empty(), tls.reloadProblem());
  }

  @Test
  void reportsAndIgnoresPartialOrMismatchedKeyPair() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    CertificateIdentity site1 = CertificateIdentity.site(DEPLOYMENT, "site1");
    SiteTls tls = TestCertificates.open(files, site1);
    KeyMaterial before = tls.material();
    TlsFiles next = ca.issue(site1, Duration.ofDays(60), Instant.now());

    TestCertificates.replace(files.certificate(), next.certificate());
    await(() -> tls.reloadProblem().isPresent());
    assertContains(tls.reloadProblem().orElse(""), "does not match the certificate");

    byte[] keyBytes = Files.readAllBytes(next.key());
    Files.write(files.key(), java.util.Arrays.copyOf(keyBytes, keyBytes.length / 2));
    await(() -> tls.reloadProblem().orElse("").contains("no complete private key"));
    assertEquals(before, tls.material());

    Files.write(files.key(), keyBytes);
    await(() -> tls.reloadProblem().isEmpty());
    assertTrue(tls.material().expiresAt().isAfter(before.expiresAt()));
  }

  @Test
  void theCertificateOfAnotherSiteIsNotRotatedIn() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    SiteTls tls = TestCertificates.open(files, CertificateIdentity.site(DEPLOYMENT, "site1"));
    TestCertificates.replace(files, ca.issueSite("site3"));
    await(() -> tls.reloadProblem().orElse("").contains("identifies site site3"));
    assertEquals("site1", tls.material().identity().name());
  }

  @Test
  void privateKeyNeverAppearsInMessages() throws Exception {
    TlsFiles files = ca.issueSite("site1");
    String key = Files.readString(files.key());
    String middle = key.lines().skip(1).findFirst().orElseThrow();
    assertNotContains(KeyMaterial.load(files, Instant.now()).toString(), middle);
    Files.writeString(files.key(), key.replace("PRIVATE KEY", "OPENSSH PRIVATE KEY"));
    TlsConfigException refused =
        assertThrowsWithMessage(
            TlsConfigException.class,
            () -> KeyMaterial.load(files, Instant.now()),
            "openssl pkcs8");
    assertNotContains(refused.getMessage(), middle);
  }

  private static TlsFiles withOtherCa(TlsFiles own, TlsFiles authority) {
    return new TlsFiles(own.certificate(), own.key(), authority.ca());
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    Awaitility.await("the files are reloaded").atMost(Duration.ofSeconds(15)).until(condition);
  }
}
