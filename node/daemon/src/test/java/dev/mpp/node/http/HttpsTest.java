package dev.mpp.node.http;

import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.access.AccessRole;
import dev.mpp.access.AccessToken;
import dev.mpp.access.TokenFile;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.FreePorts;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.http.RawHttp.RawResponse;
import dev.mpp.node.http.connection.TlsListener;
import dev.mpp.node.http.login.HttpAuthenticator;
import dev.mpp.node.routing.RouterRegistry;
import dev.mpp.tls.CertificateIdentity;
import dev.mpp.tls.HttpsCertificate;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import dev.mpp.tls.TlsFiles;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the HTTPS port for remote users. It requires a login, and health checks remain on the plain
 * port.
 */
final class HttpsTest {
  private static final FakeNodeControl CONTROL = new FakeNodeControl();
  private static final String SECRET = AccessToken.generateSecret();
  private static final PeerAuthorizer ACCEPT_ANY_PEER = (presented, host, port) -> Optional.empty();

  @TempDir static Path dir;
  private static SiteTls site;
  private static SiteTls operator;
  private static SiteTls otherSite;
  private static TokenFile tokens;
  @AutoClose private static NodeHttpServer httpServer;
  private static int port;
  private static volatile Duration clockOffset = Duration.ZERO;

  @BeforeAll
  static void start() throws Exception {
    TestCertificates authority = new TestCertificates(dir.resolve("ca"), "demo");
    TlsFiles files = authority.issueSite("a");
    InstantSource clock = () -> Instant.now().plus(clockOffset);
    site = SiteTls.open(files, CertificateIdentity.site("demo", "a"), clock);
    otherSite =
        SiteTls.open(authority.issueSite("b"), CertificateIdentity.site("demo", "b"), clock);
    operator =
        SiteTls.open(
            authority.issueOperator("ann"), CertificateIdentity.operator("demo", "ann"), clock);
    tokens = new TokenFile(dir.resolve("tokens"));
    tokens.update(
        dir,
        before ->
            List.of(
                new AccessToken(
                    "eve", AccessRole.VIEWER, Optional.empty(), AccessToken.hashSecret(SECRET))));

    var routers =
        new RouterRegistry(
            new LoadBalancerCheck(Duration.ofSeconds(6), () -> Duration.ofSeconds(10)),
            System::nanoTime,
            _ -> {});
    routers.onSnapshot(CONTROL.snapshot());
    port = FreePorts.next();
    httpServer =
        NodeHttpServer.start(
            RawHttp.anyPort(),
            Optional.of(
                new TlsListener(
                    port,
                    HttpsCertificate.open(files.certificate(), files.key(), clock).keyManager(),
                    Optional.of(site))),
            new HealthSource(
                CONTROL::snapshot,
                () -> SnapshotFixtures.NOW_NANOS,
                Duration.ofSeconds(6),
                CONTROL.outageHistory,
                StandbyReadiness.ProfileSource.NONE,
                List::of),
            new RoutingWatchers(routers, System::nanoTime, List::of),
            RawHttp.operatorGateway(CONTROL),
            ApiControllerTest.dashboardData(),
            new HttpAccessPolicy(
                false, new HttpAuthenticator(tokens, Optional.empty(), System::nanoTime, clock)));
  }

  private static RawResponse exchange(Socket s, String request, String headers) throws IOException {
    return RawHttp.exchange(s, request, "db1.example.com", headers + "Content-Length: 2\r\n\r\n{}");
  }

  private static Socket connectPlain() throws IOException {
    return RawHttp.connect(httpServer.port());
  }

  /** Connects without a client certificate. */
  private static Socket connectAsBrowser() throws Exception {
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(
        null, new javax.net.ssl.TrustManager[] {operator.trustManager(ACCEPT_ANY_PEER)}, null);
    return context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
  }

  private static Socket connectWithCertificate(SiteTls credentials) throws IOException {
    return credentials
        .sslContext(ACCEPT_ANY_PEER)
        .getSocketFactory()
        .createSocket(InetAddress.getLoopbackAddress(), port);
  }

  @Test
  void requiresLoginForApi() throws Exception {
    for (String path :
        List.of("/api/v1/status", "/api/v1/events", "/api/v1/dashboards", "/api/v1/openapi.json")) {
      exchange(connectAsBrowser(), "GET " + path, "")
          .assertStatus(401)
          .assertHeadContains("WWW-Authenticate: Bearer");
    }
    RawResponse page =
        exchange(connectAsBrowser(), "GET /", "").assertStatus(200); // the login page
    // must not reveal another site's address
    assertNotContains(page.head() + page.body(), "10.2.0.10");
    String eve = "Authorization: Bearer " + SECRET + "\r\n";
    // After login, the content security policy lets the page probe the other site.
    exchange(connectAsBrowser(), "GET /", eve)
        .assertHeadContains("img-src 'self' https://10.2.0.10:7443\r\n");
    exchange(connectAsBrowser(), "GET /api/v1/dashboards", eve)
        .assertStatus(200, "https://10.2.0.10:7443/");
    exchange(connectAsBrowser(), "GET /api/v1/status", eve).assertStatus(200);
    String json = "Content-Type: application/json\r\n";
    exchange(connectAsBrowser(), "POST /api/v1/commands/resume", eve + json).assertStatus(403);
  }

  @Test
  void requiresViewerRoleToWatchRouting() throws Exception {
    String request = "PUT /routing/" + SnapshotFixtures.SERVICE + "/watchers/shop";
    exchange(connectAsBrowser(), request, "").assertStatus(401);
    exchange(connectAsBrowser(), request + "/drained/h1", "").assertStatus(401);
    RawHttp.exchange(
            connectAsBrowser(),
            request,
            "db1.example.com",
            "Authorization: Bearer " + SECRET + "\r\n\r\n")
        .assertStatus(200, "version=");
  }

  @Test
  void revokingTokenClosesEventStream() throws Exception {
    String secret = AccessToken.generateSecret();
    AccessToken kept = tokens.read().getFirst();
    AccessToken revoked =
        new AccessToken("ted", AccessRole.VIEWER, Optional.empty(), AccessToken.hashSecret(secret));
    tokens.update(dir, before -> List.of(kept, revoked));
    try (Socket s = connectAsBrowser()) {
      s.setSoTimeout(60_000);
      String request =
          "GET /api/v1/events HTTP/1.1\r\nHost: db1\r\nConnection: close\r\n"
              + "Authorization: Bearer %s\r\n\r\n".formatted(secret);
      RawHttp.send(s, request);
      assertEquals('H', s.getInputStream().read());
      tokens.update(dir, before -> List.of(kept));
      String rest = RawHttp.readToEnd(s);
      assertStartsWith(rest, "TTP/1.1 200 ");
    }
  }

  @Test
  void acceptsOperatorCertificateButNotSiteCertificate() throws Exception {
    exchange(connectWithCertificate(operator), "GET /api/v1/status", "").assertStatus(200);
    assertThrows(
        IOException.class,
        () -> exchange(connectWithCertificate(otherSite), "GET /api/v1/status", ""));
  }

  /** An open connection must not retain the privileges of an expired certificate. */
  @Test
  void disconnectsWhenOperatorCertificateExpires() throws Exception {
    byte[] request =
        "GET /api/v1/status HTTP/1.1\r\nHost: db1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    try (Socket operatorSocket = connectWithCertificate(operator);
        Socket browser = connectAsBrowser()) {
      operatorSocket.getOutputStream().write(request);
      assertEquals('H', operatorSocket.getInputStream().read());
      browser.getOutputStream().write(request);
      assertEquals('H', browser.getInputStream().read());
      clockOffset = Duration.ofDays(31);
      Awaitility.await("it is hung up on")
          .atMost(Duration.ofSeconds(20))
          .until(
              () -> {
                try {
                  operatorSocket.getOutputStream().write(request);
                  return operatorSocket.getInputStream().read(new byte[65_536]) < 0;
                } catch (IOException hungUp) {
                  return true;
                }
              });
      browser.getOutputStream().write(request);
      assertTrue(browser.getInputStream().read() > 0, "it never showed one");
    } finally {
      clockOffset = Duration.ZERO;
    }
  }

  @Test
  void plainPortServesOnlyChecks() throws Exception {
    exchange(connectPlain(), "GET /health", "").assertStatus(200);
    exchange(connectPlain(), "GET /", "").assertStatus(404);
    exchange(connectPlain(), "GET /api/v1/status", "").assertStatus(404);
    // health checks are for the site's network only
    exchange(connectAsBrowser(), "GET /health", "").assertStatus(404);
  }
}
