package dev.mpp.node.http;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mpp.access.AccessRole;
import dev.mpp.access.AccessToken;
import dev.mpp.access.OperatorCommand;
import dev.mpp.access.TokenFile;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.http.RawHttp.RawResponse;
import dev.mpp.proto.v1.MeasuredTiming;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests authorization and responses of operator commands sent over HTTP, using real sockets. */
final class CommandControllerTest {
  private static final FakeNodeControl CONTROL = new FakeNodeControl();
  private static final Map<AccessRole, String> SECRETS = new LinkedHashMap<>();
  private static final String EXPIRED_TOKEN = AccessToken.generateSecret();
  private static final String JSON_CONTENT_TYPE = "Content-Type: application/json\r\n";

  @TempDir static Path dir;
  @AutoClose private static NodeHttpServer httpServer;

  @BeforeAll
  static void start() throws IOException {
    TokenFile file = new TokenFile(dir.resolve("tokens"));
    List<AccessToken> tokens = new ArrayList<>();
    for (AccessRole role : AccessRole.values()) {
      String secret = AccessToken.generateSecret();
      SECRETS.put(role, secret);
      tokens.add(
          new AccessToken("a-" + role, role, Optional.empty(), AccessToken.hashSecret(secret)));
    }
    tokens.add(
        new AccessToken(
            "former",
            AccessRole.ADMIN,
            Optional.of(Instant.EPOCH),
            AccessToken.hashSecret(EXPIRED_TOKEN)));
    file.update(dir, before -> tokens);

    httpServer =
        NodeHttpServer.start(
            RawHttp.anyPort(),
            Optional.empty(),
            RawHttp.operatorGateway(CONTROL),
            ApiControllerTest.dashboardData(),
            RawHttp.accessPolicy(file, Optional.empty()));
  }

  @BeforeEach
  void resetNode() {
    CONTROL.snapshot = SnapshotFixtures.standard();
    CONTROL.submittedEvents.clear();
  }

  private static RawResponse request(String method, String path, String headers, String body)
      throws IOException {
    String headersAndBody = headers + "Content-Length: " + body.length() + "\r\n\r\n" + body;
    return RawHttp.exchange(
        RawHttp.connect(httpServer.port()),
        method + " /api/v1/" + path,
        "localhost:1",
        headersAndBody);
  }

  private static String bearer(AccessRole role) {
    return "Authorization: Bearer " + SECRETS.get(role) + "\r\n";
  }

  private static RawResponse postAsAdmin(String name, String body) throws IOException {
    return request("POST", "commands/" + name, JSON_CONTENT_TYPE + bearer(AccessRole.ADMIN), body);
  }

  /** Logs in and returns the session cookie header and the CSRF header, in that order. */
  private static String[] login(AccessRole role) throws IOException {
    RawResponse response =
        request("POST", "session", JSON_CONTENT_TYPE, "{\"token\":\"" + SECRETS.get(role) + "\"}");
    response.assertStatus(200);
    assertEquals("a-" + role, response.json().get("name").asText());
    assertEquals(role.toString(), response.json().get("role").asText());
    Matcher cookie =
        Pattern.compile("(?i)set-cookie: (mpp-session-1=[^;]+); (.*)").matcher(response.head());
    assertTrue(cookie.find(), response.head());
    assertContains(cookie.group(2), "HttpOnly; SameSite=Strict");
    return new String[] {
      "Cookie: " + cookie.group(1) + "\r\n",
      "X-CSRF-Token: " + response.json().get("csrf").asText() + "\r\n"
    };
  }

  static List<String> commandNames() {
    return CommandController.httpCommands().map(OperatorCommand::toString).toList();
  }

  /** Checks the status code for each kind of malicious or malformed request. */
  @ParameterizedTest
  @MethodSource("commandNames")
  void rejectedRequestChangesAndLeaksNothing(String name) throws IOException {
    String validBody = "{\"service\":\"mysql.eraser.com\",\"reason\":\"x\"}";
    String[] sessionHeaders = login(AccessRole.ADMIN);
    String admin = JSON_CONTENT_TYPE + bearer(AccessRole.ADMIN);
    record Attack(String name, int status, String headers, String body) {}
    List<Attack> attacks =
        List.of(
            new Attack("no token", 401, JSON_CONTENT_TYPE, validBody),
            new Attack(
                "a wrong one",
                401,
                JSON_CONTENT_TYPE + "Authorization: Bearer mpp_guess\r\n",
                validBody),
            new Attack(
                "one that ended",
                401,
                JSON_CONTENT_TYPE + "Authorization: Bearer " + EXPIRED_TOKEN + "\r\n",
                validBody),
            new Attack(
                "another scheme",
                401,
                JSON_CONTENT_TYPE + "Authorization: Basic YTpi\r\n",
                validBody),
            new Attack("a viewer's", 403, JSON_CONTENT_TYPE + bearer(AccessRole.VIEWER), validBody),
            new Attack("another origin", 403, admin + "Origin: https://evil.test\r\n", validBody),
            new Attack("no origin", 403, admin + "Origin: null\r\n", validBody),
            new Attack(
                "another port's page", 403, admin + "Origin: http://localhost:2\r\n", validBody),
            new Attack("another site", 403, admin + "Sec-Fetch-Site: cross-site\r\n", validBody),
            new Attack("a cookie alone", 403, JSON_CONTENT_TYPE + sessionHeaders[0], validBody),
            new Attack(
                "a wrong CSRF token",
                403,
                JSON_CONTENT_TYPE + sessionHeaders[0] + "X-CSRF-Token: mpp_guess\r\n",
                validBody),
            new Attack(
                "a wrong cookie",
                401,
                JSON_CONTENT_TYPE + "Cookie: mpp-session-1=x\r\n",
                validBody),
            new Attack("too much", 413, admin, "{\"reason\":\"" + "x".repeat(9_000) + "\"}"),
            new Attack("far too much", 413, admin, "x".repeat(70_000)),
            new Attack("a form", 415, bearer(AccessRole.ADMIN), validBody),
            new Attack("half of it", 400, admin, validBody.substring(0, 20)),
            new Attack("nothing", 400, admin, ""),
            new Attack("a list", 400, admin, "[" + validBody + "]"),
            new Attack("two", 400, admin, validBody + validBody),
            new Attack("a key twice", 400, admin, "{\"reason\":\"a\",\"reason\":\"b\"}"),
            new Attack("deep", 400, admin, "{\"reason\":" + "[".repeat(5_000)),
            new Attack("an unknown argument", 400, admin, "{\"reason\":\"x\",\"frce\":true}"),
            new Attack("a number for a text", 400, admin, "{\"reason\":7}"));
    for (Attack attack : attacks) {
      RawResponse response = request("POST", "commands/" + name, attack.headers(), attack.body());
      // A client that presents many wrong tokens is rate-limited.
      int status = response.status() == 429 && attack.status() == 401 ? 401 : response.status();
      assertEquals(attack.status(), status, attack.name() + ": " + response.body());
      response.assertHeadContains("application/problem+json");
      String text = response.head() + response.body();
      SECRETS.values().forEach(secret -> assertFalse(text.contains(secret), attack.name()));
      assertFalse(text.matches("(?is).*(exception|mpp_guess|dev\\.mpp|" + dir + ").*"), text);
    }
    assertEquals(List.of(), CONTROL.submittedEvents, "nothing changed");
  }

  static List<Arguments> requestsAndEvents() {
    return List.of(
        Arguments.of("recover", "{'server':'10.1.0.2:3306'}", SiteEvent.OperatorRecover.class),
        Arguments.of("pause", "{'reason':'x'}", SiteEvent.OperatorPause.class),
        Arguments.of("prefer", "{'site':'site2'}", SiteEvent.OperatorPrefer.class),
        Arguments.of(
            "drain", "{'site':'site1','reason':'x'}", SiteEvent.OperatorSiteMaintenance.class),
        Arguments.of(
            "takeover",
            "{'service':'mysql.eraser.com','site':'site1','confirm':'mysql.eraser.com','reason':'x'}",
            SiteEvent.OperatorTakeover.class));
  }

  @ParameterizedTest
  @MethodSource("requestsAndEvents")
  void submitsCommandAsAuthenticatedUser(String name, String body, Class<?> event)
      throws IOException {
    CONTROL.nextResults = FakeNodeControl.refused("not now", "wait");
    RawResponse response = postAsAdmin(name, body.replace('\'', '"'));
    response.assertStatus(409);
    assertContains(response.json().get("detail").asText(), "not now");
    assertEquals("wait", response.json().get("remedy").asText());
    assertEquals(1, CONTROL.submittedEvents.size());
    SiteEvent submitted = CONTROL.submittedEvents.getFirst();
    assertEquals(event, submitted.getClass());
    assertContains(submitted.toString(), "=a-admin");
  }

  @Test
  void reportsCommandOutcome() throws IOException {
    CONTROL.nextResults = FakeNodeControl.done("checked again");
    RawResponse done = postAsAdmin("recover", "{\"server\":\"10.1.0.2:3306\"}");
    assertEquals(
        "{\"results\":[{\"outcome\":\"DONE\",\"text\":\"checked again\",\"remedy\":\"\","
            + "\"assumption\":\"\"}],\"warnings\":[],\"mostAdvancedSite\":\"\"}",
        done.body());
    CONTROL.nextResults = FakeNodeControl.started("on its way");
    assertEquals(
        "STARTED", postAsAdmin("activate-primary", "{}").json().at("/results/0/outcome").asText());
    assertEquals(
        new SiteEvent.OperatorActivate(SnapshotFixtures.SERVICE, Optional.empty(), "a-admin", ""),
        CONTROL.submittedEvents.getLast());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "switchover | {'site':'site2'} | site3] is unreachable",
        "cancel-switchover | {} | request accepted",
        "recover | {'server':'10.1.0.2:3306'} | request accepted",
        "pause | {} | request accepted",
        "resume | {} | request accepted",
        "drain | {'site':'site1'} | mysql.eraser.com",
        "maintenance | {'site':'site2'} | no site to fail over to",
        "return | {'site':'site1'} | request accepted",
        "prefer | {'site':'site2'} | request accepted",
        "activate-primary | {} | request accepted",
        "takeover | {'site':'site1'} | writes that did not reach site1 are lost",
      })
  void dryRunPreviewsWithoutExecuting(String name, String body, String expectedText)
      throws IOException {
    String dryRunBody =
        body.replace('\'', '"').replaceFirst("\\{", "{\"dry_run\":true,").replace(",}", "}");
    CONTROL.nextResults = FakeNodeControl.started("request accepted");
    postAsAdmin(name, dryRunBody).assertStatus(200, expectedText);
    if (!name.equals("switchover")) {
      CONTROL.nextResults = FakeNodeControl.refused("not now", "wait");
      RawResponse refused = postAsAdmin(name, dryRunBody);
      assertEquals(
          "[{\"outcome\":\"REFUSED\",\"text\":\"not now\",\"remedy\":\"wait\",\"assumption\":\"\"}]",
          refused.json().get("results").toString());
    }
    for (SiteEvent submitted : CONTROL.submittedEvents) {
      assertInstanceOf(SiteEvent.DryRun.class, submitted);
    }
  }

  @Test
  void rejectsMalformedDryRunFlag() throws IOException {
    String server = "\"server\":\"10.1.0.2:3306\"";
    for (String dryRun : List.of("\"true\"", "1", "\"\"")) {
      postAsAdmin("recover", "{%s,\"dry_run\":%s}".formatted(server, dryRun)).assertStatus(400);
    }
    postAsAdmin("recover", "{%s,\"dryRun\":true,\"dry_run\":false}".formatted(server))
        .assertStatus(400);
    postAsAdmin("recover?dry_run=true", "{" + server + "}").assertStatus(400);
    assertEquals(List.of(), CONTROL.submittedEvents);
  }

  @Test
  void commandBodyEndsAt8192Characters() throws IOException {
    CONTROL.nextResults = FakeNodeControl.done("checked again");
    String largest = "%-8192s".formatted("{\"server\":\"10.1.0.2:3306\"}");
    postAsAdmin("recover", largest).assertStatus(200);
    postAsAdmin("recover", largest + " ").assertStatus(413, "limited to 8192 characters");
  }

  @Test
  void loginEndsSessionWhoseCookieItReplaces() throws IOException {
    String cookie = login(AccessRole.OPERATOR)[0];
    request("POST", "session", JSON_CONTENT_TYPE + cookie, "{\"token\":\"mistyped\"}");
    request("GET", "session", cookie, "").assertStatus(200);

    String body = "{\"token\":\"" + SECRETS.get(AccessRole.VIEWER) + "\"}";
    request("POST", "session", JSON_CONTENT_TYPE + cookie, body).assertStatus(200);
    request("GET", "session", cookie, "").assertStatus(401);
  }

  @Test
  void sessionLastsUntilLogoutOrTokenRemoval() throws IOException {
    String[] sessionHeaders = login(AccessRole.OPERATOR);
    RawResponse session = request("GET", "session", sessionHeaders[0], "");
    session.assertStatus(200);
    assertTrue(
        sessionHeaders[1].contains(session.json().get("csrf").asText()), "the same after a reload");
    JsonNode described =
        request("GET", "openapi.json", "", "").json().at("/components/schemas/Session");
    described.get("required").forEach(name -> assertContains(session.body(), name.toString()));
    CONTROL.nextResults = FakeNodeControl.done("checked again");
    String recover = "{\"server\":\"10.1.0.2:3306\"}";
    String headers =
        JSON_CONTENT_TYPE
            + sessionHeaders[0]
            + sessionHeaders[1]
            + "Origin: http://LOCALHOST:1\r\n";
    request("POST", "commands/recover", headers, recover).assertStatus(200);
    assertInstanceOf(SiteEvent.OperatorRecover.class, CONTROL.submittedEvents.getFirst());
    request("DELETE", "session", sessionHeaders[0], "").assertStatus(403);
    request("DELETE", "session", sessionHeaders[0] + sessionHeaders[1], "")
        .assertStatus(204)
        .assertHeadContains("Max-Age=0");
    request("GET", "session", sessionHeaders[0], "").assertStatus(401);

    String[] other = login(AccessRole.VIEWER);
    Path file = dir.resolve("tokens");
    String text = Files.readString(file);
    Files.writeString(file, text.replaceAll("a-viewer .*\n", ""));
    assertEquals(401, request("GET", "session", other[0], "").status(), "removed by hand");
    Files.writeString(file, "a-viewer viewer -\n");
    RawResponse broken = request("GET", "session", other[0], "");
    assertEquals(503, broken.status(), "an unreadable file denies all access");
    assertNotContains(broken.body(), "viewer");
    Files.writeString(file, text);
    request("GET", "session", other[0], "").assertStatus(200);
  }

  @Test
  void switchoverDryRunReportsLastWritePause() throws IOException {
    CONTROL.measuredTimings.add(
        MeasuredTiming.newBuilder()
            .setService(SnapshotFixtures.SERVICE.name())
            .setStage("switchover")
            .setMillis(420)
            .setWallMillis(SnapshotFixtures.WALL_MILLIS)
            .build());
    try {
      RawResponse response =
          postAsAdmin(
              "switchover",
              "{\"site\":\"site2\",\"ignoreUnreachable\":true,\"timeoutMillis\":\"5000\",\"dryRun\":true}");
      assertEquals("STARTED", response.json().at("/results/0/outcome").asText(), response.body());
      assertEquals(420, response.json().get("writePauseMillis").asInt());
    } finally {
      CONTROL.measuredTimings.clear();
    }
  }

  /** For a long body, curl waits for the interim response before sending it. */
  @Test
  void supportsExpectContinue() throws IOException {
    try (Socket s = RawHttp.connect(httpServer.port())) {

      String head =
          "POST /api/v1/commands/resume HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
              + JSON_CONTENT_TYPE
              + bearer(AccessRole.ADMIN)
              + "Expect: 100-continue\r\nContent-Length: 16\r\n\r\n";
      RawHttp.send(s, head);
      String interim = new String(s.getInputStream().readNBytes(21), StandardCharsets.US_ASCII);
      assertEquals("HTTP/1.1 100 Continue", interim);
      RawHttp.send(s, "{\"dry_run\":true}");
      assertContains(RawHttp.readToEnd(s), "HTTP/1.1 200 OK");
    }
  }

  @Test
  void openApiDescribesEveryCommand() throws IOException {
    JsonNode api = request("GET", "openapi.json", "", "").json();
    JsonNode answers = api.at("/components/schemas/OperatorReply/properties");
    for (OperatorCommand command : CommandController.httpCommands().toList()) {
      JsonNode post = api.at("/paths/~1api~1v1~1commands~1" + command + "/post");
      JsonNode body = post.at("/requestBody/content/application~1json/schema/properties");
      assertEquals(
          command.requestField().getMessageType().getFields().size() + 2,
          body.size(),
          post::toString);
      assertEquals("string", body.at("/reason/type").asText());
    }
    JsonNode response = postAsAdmin("prefer", "{\"site\":\"site2\",\"dry_run\":true}").json();
    response.fieldNames().forEachRemaining(name -> assertTrue(answers.has(name), name));
  }

  /**
   * docs/reference/http-api.md must list every command with its arguments and role, and its
   * examples must work.
   */
  @Test
  void documentationMatchesCommands() throws IOException {
    String document = Files.readString(Path.of("../../docs/reference/http-api.md"));
    for (OperatorCommand command : CommandController.httpCommands().toList()) {
      String arguments =
          command.requestField().getMessageType().getFields().stream()
              .map(field -> "`" + field.getJsonName() + "`")
              .collect(Collectors.joining(" "));
      String row =
          "| `%s` | %s | %s |"
              .formatted(command, arguments, command.requiredHttpRole().orElseThrow());
      assertContains(document, row);
    }
    CONTROL.nextResults = FakeNodeControl.refused("seen", "");
    Matcher example =
        Pattern.compile("curl .*--json '(.*)' http\\S+/api/v1/commands/(\\S+)").matcher(document);
    int examples = 0;
    while (example.find()) {
      examples++;
      RawResponse response = postAsAdmin(example.group(2), example.group(1));
      boolean understood = response.status() == 200 || response.status() == 409;
      assertTrue(understood, () -> example.group() + ": " + response.body());
    }
    assertEquals(2, examples);
  }

  @Test
  void everyResponseHasSecurityHeaders() throws IOException {
    for (RawResponse response :
        List.of(
            request("GET", "status", "", ""),
            request("GET", "nothing", "", ""),
            request("POST", "commands/pause", "", ""),
            request("TRACE", "status", "", ""))) {
      assertContains(
          response.head().toLowerCase(Locale.ROOT),
          "x-content-type-options: nosniff",
          "frame-ancestors 'none'",
          "cache-control: no-store",
          "cross-origin-embedder-policy: require-corp",
          "permissions-policy: camera=()",
          "referrer-policy: no-referrer");
    }
  }

  /** A compressed megabyte could expand to a gigabyte on the threads that answer load balancers. */
  @Test
  void doesNotDecompressRequestBodies() throws IOException {
    var compressed = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(compressed)) {
      gzip.write(("{\"token\":\"" + SECRETS.get(AccessRole.ADMIN) + "\"}").getBytes(UTF_8));
    }
    try (Socket s = RawHttp.connect(httpServer.port())) {
      String head = "POST /api/v1/session HTTP/1.1\r\nHost: localhost:1\r\nConnection: close\r\n";
      RawHttp.send(s, head + JSON_CONTENT_TYPE + "Content-Encoding: gzip\r\n");
      RawHttp.send(s, "Content-Length: " + compressed.size() + "\r\n\r\n");
      compressed.writeTo(s.getOutputStream());
      assertEquals("HTTP/1.1 400", RawHttp.readToEnd(s).substring(0, 12));
    }
  }
}
