package dev.mpp.node.http;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import dev.mpp.access.AccessRole;
import dev.mpp.access.AccessToken;
import dev.mpp.access.TokenFile;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.config.OpenIdConfig;
import dev.mpp.node.config.Secret;
import dev.mpp.node.http.login.OpenIdProvider;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests browser and bearer-token logins with a local OpenID provider. */
final class OpenIdTest {
  private static final String LOGIN_PATH = "/api/v1/session/openid";
  private static final String PAUSE_PATH = "/api/v1/commands/pause";

  private final FakeNodeControl control = new FakeNodeControl();
  private final String token = AccessToken.generateSecret();
  private volatile String secret = FakeOpenIdServer.CLIENT_SECRET;
  @TempDir private Path dir;
  @AutoClose private FakeOpenIdServer server;
  @AutoClose private NodeHttpServer httpServer;

  @BeforeEach
  void start() throws Exception {
    server = new FakeOpenIdServer();
    OpenIdConfig client =
        new OpenIdConfig(
            URI.create(server.issuer()),
            FakeOpenIdServer.CLIENT_ID,
            Optional.of(new Secret("the test", () -> secret)),
            Optional.empty(),
            "preferred_username",
            "groups",
            List.of(),
            List.of("dba"),
            List.of("staff"));
    OpenIdProvider provider = new OpenIdProvider(client, System::nanoTime);
    TokenFile tokens = new TokenFile(dir.resolve("tokens"));
    tokens.update(
        dir,
        before ->
            List.of(
                new AccessToken(
                    "eve", AccessRole.VIEWER, Optional.empty(), AccessToken.hashSecret(token))));

    httpServer =
        NodeHttpServer.start(
            RawHttp.anyPort(),
            Optional.empty(),
            RawHttp.operatorGateway(control),
            ApiControllerTest.dashboardData(),
            provider,
            RawHttp.accessPolicy(tokens, Optional.of(provider)));
  }

  private record BrowserResponse(int status, String location, List<String> cookies, String body) {
    String cookie(String name) {
      return cookies.stream()
          .filter(c -> c.matches(name + "-\\d+=.*"))
          .map(c -> c.replaceFirst(";.*", ""))
          .findFirst()
          .orElseThrow();
    }
  }

  private static BrowserResponse request(String url, String body, String... headers)
      throws IOException {
    HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    connection.setInstanceFollowRedirects(false);
    connection.setReadTimeout(60_000);
    for (int i = 0; i < headers.length; i += 2) {
      connection.setRequestProperty(headers[i], headers[i + 1]);
    }
    if (!body.isEmpty()) {
      connection.setDoOutput(true);
      connection.setRequestProperty("Content-Type", "application/json");
      connection.getOutputStream().write(body.getBytes(StandardCharsets.UTF_8));
    }
    int status = connection.getResponseCode();
    try (var in = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
      return new BrowserResponse(
          status,
          String.valueOf(connection.getHeaderField("Location")),
          connection.getHeaderFields().getOrDefault("Set-Cookie", List.of()),
          new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  private BrowserResponse pause(String body, String token) throws IOException {
    return request(nodeUrl(PAUSE_PATH), body, "Authorization", "Bearer " + token);
  }

  private String nodeUrl(String path) {
    return "http://127.0.0.1:" + httpServer.port() + path;
  }

  /** Follows the redirects to the provider and back, and returns the callback's response. */
  private BrowserResponse logIn() throws IOException {
    BrowserResponse loginRedirect = request(nodeUrl(LOGIN_PATH), "");
    assertEquals(303, loginRedirect.status(), loginRedirect.body());
    assertTrue(
        loginRedirect.cookies().getFirst().endsWith("HttpOnly; SameSite=Lax"),
        loginRedirect.toString());
    String callback = request(loginRedirect.location(), "").location();
    assertStartsWith(callback, nodeUrl(LOGIN_PATH + "/back?"));
    return request(
        callback, "", "Cookie", loginRedirect.cookie("mpp-login"), "Sec-Fetch-Site", "cross-site");
  }

  @Test
  void browserLogsInThroughProvider() throws Exception {
    BrowserResponse callback = logIn();
    assertEquals("303 /", callback.status() + " " + callback.location(), callback.body());
    String cookie = callback.cookie("mpp-session");
    BrowserResponse session = request(nodeUrl("/api/v1/session"), "", "Cookie", cookie);
    assertContains(session.body(), "\"openid:ann\"");
    String csrf = session.body().replaceFirst(".*\"csrf\":\"([^\"]+)\".*", "$1");
    control.nextResults = FakeNodeControl.done("done");
    String body = "{\"reason\":\"x\"}";
    assertEquals(403, request(nodeUrl(PAUSE_PATH), body, "Cookie", cookie).status());
    BrowserResponse paused =
        request(nodeUrl(PAUSE_PATH), body, "Cookie", cookie, "X-CSRF-Token", csrf);
    assertEquals(200, paused.status(), paused.body());
    assertEquals(
        "openid:ann", ((SiteEvent.OperatorPause) control.submittedEvents.getFirst()).requestedBy());
  }

  @Test
  void requestsGroupsScopeIfProviderListsIt() throws Exception {
    server.listedScopes = List.of("openid", "profile", "email", "groups");
    server.allowedScopes = server.listedScopes;
    assertEquals("/", logIn().location());
    assertEquals(server.listedScopes, server.requestedScopes);
  }

  @Test
  void retriesOnceWithoutGroupsScopeIfProviderRejectsIt() throws Exception {
    server.listedScopes = List.of("openid", "profile", "email", "groups");
    assertEquals("/", followRetry(logIn()).location());
    server.allowedScopes = List.of("openid");
    assertEquals(403, followRetry(logIn()).status());
  }

  private static BrowserResponse followRetry(BrowserResponse redirect) throws IOException {
    String callback = request(redirect.location(), "").location();
    return request(callback, "", "Cookie", redirect.cookie("mpp-login"));
  }

  @Test
  void refusalNamesGroupOverage() throws Exception {
    server.claimsCustomizer =
        c -> c.claim("groups", null).claim("_claim_names", Map.of("groups", "src1"));
    assertContains(logIn().body(), "group overage", "app roles");
    server.claimsCustomizer = c -> c.claim("groups", null).claim("hasgroups", true);
    assertContains(logIn().body(), "group overage");
  }

  @Test
  void rejectsCallbackThatDoesNotMatchLogin() throws Exception {
    BrowserResponse loginRedirect = request(nodeUrl(LOGIN_PATH), "");
    String callback = request(loginRedirect.location(), "").location();
    String cookie = loginRedirect.cookie("mpp-login");
    assertEquals(403, request(callback, "").status(), "in another browser");
    assertEquals(
        403, request(callback.replaceFirst("state=.", "state=x"), "", "Cookie", cookie).status());
    // An attacker starts a login with the values that MPP might derive from a missing cookie
    // secret.
    for (String secret : List.of("", "null", " ")) {
      String foreign =
          loginRedirect
              .location()
              .replaceFirst("state=[^&]+", "state=" + AccessToken.hashSecret("state " + secret))
              .replaceFirst("nonce=[^&]+", "nonce=" + AccessToken.hashSecret("nonce " + secret))
              .replaceFirst("code_challenge=[^&]+", "code_challenge=" + challenge(secret));
      String link = request(foreign, "").location();
      assertEquals(403, request(link, "").status(), "no cookie, and not '" + secret + "'");
      assertEquals(
          403,
          request(link, "", "Cookie", cookie.replaceFirst("=.*", "=")).status(),
          "a cookie without a value");
    }
    assertEquals(303, request(callback, "", "Cookie", cookie).status());
    assertEquals(502, request(callback, "", "Cookie", cookie).status(), "a code counts once");
    assertEquals(403, request(nodeUrl(LOGIN_PATH + "/back?error=access_denied"), "").status());
    server.claimsCustomizer = c -> c.claim("nonce", "of another login");
    assertEquals(502, logIn().status());
    server.claimsCustomizer = c -> c.claim("groups", List.of("sales"));
    BrowserResponse withoutRole = logIn();
    assertEquals(403, withoutRole.status());
    assertContains(withoutRole.body(), "none of the values configured under https.openid");
  }

  @Test
  void rejectsLoginWithInvalidIdToken() throws Exception {
    Map<String, UnaryOperator<JWTClaimsSet.Builder>> invalid =
        Map.of(
            "other audience",
            c -> c.audience("shop"),
            "other issuer",
            c -> c.issuer("http://127.0.0.1:1"),
            "expired",
            c -> c.expirationTime(Date.from(Instant.now().minusSeconds(600))),
            "not yet valid",
            c -> c.notBeforeTime(Date.from(Instant.now().plusSeconds(600))),
            "no issue time",
            c -> c.issueTime(null),
            "no nonce",
            c -> c.claim("nonce", null),
            "empty subject",
            c -> c.subject(""),
            "oversized response",
            c -> c.claim("padding", "x".repeat(300_000)));
    for (var entry : invalid.entrySet()) {
      server.claimsCustomizer = entry.getValue();
      assertEquals(502, logIn().status(), entry.getKey());
    }
  }

  @Test
  void rejectsCallbackWithoutCode() throws Exception {
    BrowserResponse redirect = request(nodeUrl(LOGIN_PATH), "");
    String callback = request(redirect.location(), "").location().replaceFirst("code=[^&]+&", "");
    assertEquals(502, request(callback, "", "Cookie", redirect.cookie("mpp-login")).status());
  }

  @Test
  void rereadsRejectedClientSecret() throws Exception {
    secret = "the former one";
    assertContains(logIn().body(), "invalid_client");
    secret = FakeOpenIdServer.CLIENT_SECRET;
    logIn();
    assertEquals(303, logIn().status());
  }

  private static String challenge(String secret) throws Exception {
    byte[] verifier =
        AccessToken.hashSecret("verifier " + secret).getBytes(StandardCharsets.US_ASCII);
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(MessageDigest.getInstance("SHA-256").digest(verifier));
  }

  @Test
  void rejectsWrongTokenType() throws Exception {
    server.tokenType = new JOSEObjectType("logout+jwt");
    assertEquals(401, pause("{\"dry_run\":true}", server.signToken(server.key, "any")).status());
  }

  @Test
  void acceptsOnlyValidProviderSignedBearerTokens() throws Exception {
    String dryRun = "{\"dry_run\":true}";
    String good = server.signToken(server.key, "any");
    assertEquals(200, pause(dryRun, good).status());
    server.tokenType = new JOSEObjectType("at+jwt");
    assertEquals(200, pause(dryRun, server.signToken(server.key, "any")).status());
    Map<String, UnaryOperator<JWTClaimsSet.Builder>> invalidClaims = new LinkedHashMap<>();
    invalidClaims.put("of another client", c -> c.audience("shop"));
    invalidClaims.put("of another issuer", c -> c.issuer("http://127.0.0.1:1"));
    invalidClaims.put("over", c -> c.expirationTime(Date.from(Instant.now().minusSeconds(90))));
    invalidClaims.put("without an end", c -> c.expirationTime(null));
    invalidClaims.put("whose end is null", c -> c.expirationTime(null).serializeNullClaims(true));
    invalidClaims.put("of null", c -> c.subject(null).serializeNullClaims(true));
    invalidClaims.put("of nobody", c -> c.subject(""));
    for (var claims : invalidClaims.entrySet()) {
      server.claimsCustomizer = claims.getValue();
      String bad = server.signToken(server.key, "any");
      BrowserResponse response = pause(dryRun, bad);
      assertEquals(401, response.status(), claims.getKey());
      assertNotContains(response.body(), bad);
    }
    server.claimsCustomizer = c -> c;
    var untrustedKey = new ECKeyGenerator(Curve.P_256).keyID("first").generate();
    String forged = server.signToken(untrustedKey, "any");
    String unsigned =
        new PlainJWT(com.nimbusds.jwt.SignedJWT.parse(good).getJWTClaimsSet()).serialize();
    for (String bad : List.of(forged, unsigned, "eyJ.eyJ.x")) {
      assertEquals(401, pause(dryRun, bad).status());
    }

    server.close();
    assertEquals(200, pause(dryRun, good).status(), "its keys are known");
  }

  @Test
  void localTokensWorkWhileProviderIsDown() throws Exception {
    server.close();
    BrowserResponse loginRedirect = request(nodeUrl(LOGIN_PATH), "");
    assertEquals(503, loginRedirect.status(), loginRedirect.body());
    assertContains(loginRedirect.body(), "mpp token");
    String login = "{\"token\":\"" + token + "\"}";
    assertEquals(200, request(nodeUrl("/api/v1/session"), login).status());
    assertEquals(403, pause("{}", token).status(), "a viewer");
  }
}
