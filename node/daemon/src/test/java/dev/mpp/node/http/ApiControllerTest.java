package dev.mpp.node.http;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.access.TokenFile;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.api.OperatorService;
import dev.mpp.node.history.HistoryRecorder;
import dev.mpp.node.http.RawHttp.RawResponse;
import dev.mpp.proto.v1.DnsLookupResult;
import dev.mpp.proto.v1.NameServer;
import dev.mpp.proto.v1.NameServers;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the HTTP API and the dashboard as a browser on the node's host sees them. */
final class ApiControllerTest {
  private static final FakeNodeControl CONTROL = new FakeNodeControl();
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final AtomicReference<OperatorService> SERVICE = new AtomicReference<>();
  private static final NameServers NAME_SERVERS =
      NameServers.newBuilder()
          .addNameServers(
              NameServer.newBuilder()
                  .setName("ns1.eraser.com")
                  .setAddress("10.1.0.10:53")
                  .addAnswers(
                      DnsLookupResult.newBuilder()
                          .setService("mysql.eraser.com")
                          .addAddresses("10.1.0.1")
                          .setTtlSeconds(1)))
          .build();

  @AutoClose private static NodeHttpServer httpServer;

  @BeforeAll
  static void start() {
    SERVICE.set(
        new OperatorService(
            CONTROL, () -> SnapshotFixtures.NOW_NANOS, () -> 1_700_000_000_000L, Runnable::run));
    httpServer = startServer();
  }

  private static NodeHttpServer startServer() {
    return NodeHttpServer.start(
        RawHttp.anyPort(),
        Optional.empty(),
        new OperatorGateway(SERVICE::get),
        dashboardData(),
        RawHttp.accessPolicy(new TokenFile(Path.of("none")), Optional.empty()));
  }

  static DashboardData dashboardData() {
    HistoryRecorder history = new HistoryRecorder();
    history.sample(CONTROL.snapshot(), SnapshotFixtures.NOW_NANOS);
    long laterNanos = SnapshotFixtures.NOW_NANOS + 1_000_000_000L;
    return new DashboardData(
        (service, seconds) ->
            history.read(service, seconds, laterNanos, SnapshotFixtures.WALL_MILLIS),
        () -> NAME_SERVERS,
        () -> Map.of("site2", "http://10.2.0.10:7480"),
        () -> Map.of("site2", "https://10.2.0.10:7443"));
  }

  private static RawResponse get(String path, String host) throws IOException {
    return RawHttp.exchange(RawHttp.connect(httpServer.port()), "GET " + path, host, "\r\n");
  }

  private static RawResponse get(String path) throws IOException {
    return get(path, "localhost");
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/status, /services/0/activeSite, site1",
    "/api/v1/status, /local/pools/0/servers/0/state, SERVER_STATE_ACTIVE",
    "/api/v1/status, /peers/0/site, site2",
    "/api/v1/why-not?site=site2, /site, site2",
    "/api/v1/why-not?service=mysql.eraser.com&site=site1, /active, true",
    "/api/v1/plan?lostSites=site1&lostSites=site2, /sites/1/role, FAILOVER_ROLE_LOST",
    "'/api/v1/plan?lost_sites=site1,site2', /sites/1/role, FAILOVER_ROLE_LOST",
    "/api/v1/ready, /services/0/service, mysql.eraser.com",
    "/api/v1/timeline?max=5, /site, site1",
    "/api/v1/history, /service, mysql.eraser.com",
    "/api/v1/history?service=mysql.eraser.com&seconds=60, /predictedFailoverMillis/0, 1000",
    "/api/v1/dashboards, /dashboards/0/url, http://10.2.0.10:7480/",
    "/api/v1/name-servers, /nameServers/0/answers/0/addresses/0, 10.1.0.1",
  })
  void mirrorsOperatorApi(String path, String pointer, String value) throws IOException {
    RawResponse response = get(path);
    response.assertStatus(200).assertHeadContains("application/json");
    assertEquals(value, response.json().at(pointer).asText(), response.body());
  }

  @Test
  void listsMayBeEmpty() throws IOException {
    assertTrue(get("/api/v1/checkpoints").json().get("checkpoints").isArray());
    assertTrue(get("/api/v1/journal?after=0&max=5").json().get("entries").isArray());
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/why-not?service=other.test, 400, there is no service other.test",
    "/api/v1/history?service=other.test, 400, there is no service other.test",
    "/api/v1/journal?max=many, 400, max",
    "/api/v1/journal?max=1e999999999, 400, max must be a 32-bit integer",
    "/api/v1/journal?newest=yes, 400, newest must be true or false",
    "/api/v1/journal?last=7, 400, 'after, max, newest'",
    "/api/v1/nothing, 404, why-not",
    "/dashboard/..%2Findex.html, 404, Not Found",
    "/dashboard/manual?page=docs/../index.html, 404, Not Found",
  })
  void returnsProblemJsonWithDetail(String path, int status, String expectedDetail)
      throws IOException {
    RawResponse response = get(path);
    response.assertStatus(status).assertHeadContains("application/problem+json");
    assertEquals(status, response.json().get("status").asInt());
    assertContains(response.body(), expectedDetail);
  }

  /** Guards against DNS rebinding, where an attacker's host name resolves to this host. */
  @ParameterizedTest
  @ValueSource(strings = {"/", "/api/v1/status", "/api/v1/events", "/dashboard/dashboard.js"})
  void rejectsUnknownHostHeader(String path) throws IOException {
    get(path, "evil.test").assertStatus(403);
    get(path, "10.1.0.1.evil.test:7480").assertStatus(403);
  }

  /**
   * A foreign page could not read the responses, but it could make the node produce thousands of
   * them.
   */
  @ParameterizedTest
  @CsvSource({
    "/api/v1/status, cross-site, 403",
    "/api/v1/events, same-site, 403",
    "/api/v1/status, same-origin, 200",
    "/api/v1/status, none, 200",
  })
  void rejectsCrossOriginRequests(String path, String fetchSite, int status) throws IOException {
    get(path, "localhost\r\nSec-Fetch-Site: " + fetchSite).assertStatus(status);
  }

  @ParameterizedTest
  @ValueSource(strings = {"cross-site", "same-site"})
  void crossOriginLinkTriggersReload(String fetchSite) throws IOException {
    get("/", "localhost\r\nSec-Fetch-Site: " + fetchSite).assertStatus(200, "dashboard/reload.js");
  }

  @Test
  void eventStreamStartsWithStatus() throws IOException {
    try (Socket s = RawHttp.connect(httpServer.port())) {
      RawHttp.send(s, "GET /api/v1/events HTTP/1.1\r\nHost: [::1]:1\r\n\r\n");
      var lines =
          new BufferedReader(new InputStreamReader(s.getInputStream(), StandardCharsets.UTF_8));
      String line = lines.readLine();
      assertStartsWith(line, "HTTP/1.1 200 ");
      int statuses = 0;
      while (statuses < 2) { // the initial status and one pushed later
        line = lines.readLine();
        statuses += line.equals("event: status") ? 1 : 0;
      }
      line = lines.readLine();
      assertEquals(
          "site1", JSON.readTree(line.substring("data: ".length())).at("/local/site").asText());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "checkpoints",
        "journal",
        "why-not",
        "plan",
        "ready",
        "timeline",
        "timings",
        "history",
        "name-servers",
        "dashboards"
      })
  void responsesMatchOpenApiSchema(String route) throws IOException {
    CONTROL.appendJournalEntry("claim", "the lease of site2 has run out", "");
    JsonNode api = get("/api/v1/openapi.json").json();
    JsonNode schema =
        api.at(
            "/paths/~1api~1v1~1" + route + "/get/responses/200/content/application~1json/schema");
    assertTrue(schema.isObject(), api::toString);
    assertMatchesSchema(api, schema, get("/api/v1/" + route).json(), route);
  }

  /** Validates a value against the subset of JSON Schema that the OpenAPI document uses. */
  private static void assertMatchesSchema(
      JsonNode api, JsonNode schema, JsonNode value, String path) {
    if (schema.has("$ref")) {
      JsonNode type = api.at(schema.get("$ref").asText().substring(1));
      value.fieldNames().forEachRemaining(f -> assertTrue(type.get("properties").has(f), f));
      type.get("required").forEach(f -> assertTrue(value.has(f.asText()), path + "/" + f));
      for (var field : value.properties()) {
        String name = field.getKey();
        assertMatchesSchema(
            api, type.get("properties").get(name), field.getValue(), path + "/" + name);
      }
    } else if (schema.has("additionalProperties")) {
      assertTrue(value.isObject(), path);
      value.forEach(v -> assertMatchesSchema(api, schema.get("additionalProperties"), v, path));
    } else if (schema.has("enum")) {
      assertTrue(schema.get("enum").valueStream().anyMatch(value::equals), path);
    } else if (schema.has("items")) {
      assertTrue(value.isArray(), path);
      value.forEach(v -> assertMatchesSchema(api, schema.get("items"), v, path));
    } else {
      boolean typeMatches =
          switch (schema.get("type").asText()) {
            case "string" -> value.isTextual();
            case "boolean" -> value.isBoolean();
            default -> value.isIntegralNumber();
          };
      assertTrue(typeMatches, () -> path + " is " + value);
    }
  }

  @Test
  void returns503WhileStarting() throws IOException {
    OperatorService service = SERVICE.getAndSet(null);
    try {
      get("/api/v1/status").assertStatus(503, "this node is starting");
    } finally {
      SERVICE.set(service);
    }
  }

  @Test
  void dashboardIsSmallAndSelfContained() throws Exception {
    int size = 0;
    for (String name :
        List.of(
            "",
            "dashboard.js",
            "api.js",
            "dom.js",
            "model.js",
            "commands.js",
            "dialog.js",
            "session.js",
            "fallback.js",
            "reload.js",
            "views.js",
            "topology.js",
            "charts.js",
            "copy.js",
            "manual.js",
            "icon.svg")) {
      String path = name.isEmpty() ? "/" : "/dashboard/" + name;
      RawResponse file = get(path);
      assertEquals(200, file.status(), path);
      assertFalse(file.body().matches("(?s).*(https?://(?!www.w3.org/2000/svg)|innerHTML|eval).*"));
      size += file.body().length();
    }
    RawResponse chartLibrary = get("/dashboard/uplot.js");
    chartLibrary.assertStatus(200, "var uPlot=").assertHeadContains("text/javascript");
    assertTrue(size + chartLibrary.body().length() < 200_000, () -> "too much for a first look");
    RawResponse page = get("/");
    assertFalse(page.body().matches("(?s).*(<script>| style=| on\\w+=).*"));
    String style = page.body().replaceFirst("(?s).*<style>(.+)</style>.*", "$1");
    byte[] digest =
        MessageDigest.getInstance("SHA-256").digest(style.getBytes(StandardCharsets.UTF_8));
    String policy =
        "script-src 'self'; style-src 'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
    page.assertHeadContains(policy);
  }

  /** One client streams events while others send requests repeatedly. */
  @Test
  void requestsDuringShutdownLogNoWarnings() throws Exception {
    ListAppender<ILoggingEvent> logEvents = new ListAppender<>();
    logEvents.start();
    Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.addAppender(logEvents);
    try {
      for (int i = 0; i < 5; i++) {
        NodeHttpServer closingServer = startServer();
        List<Thread> visitors = new ArrayList<>();
        List<String> paths = List.of("/api/v1/events", "/", "/", "/api/v1/status");
        CountDownLatch answered = new CountDownLatch(paths.size());
        for (String path : paths) {
          visitors.add(
              Thread.ofVirtual()
                  .start(() -> requestUntilClosed(closingServer.port(), path, answered)));
        }
        assertTrue(answered.await(30, TimeUnit.SECONDS), "each has an answer, or its beginning");
        closingServer.close();
        for (Thread visitor : visitors) {
          visitor.join();
        }
      }
    } finally {
      root.detachAppender(logEvents);
    }
    assertEquals(
        List.of(),
        logEvents.list.stream().filter(e -> e.getLevel().isGreaterOrEqual(Level.WARN)).toList());
  }

  /**
   * Repeats a request until the server stops listening.
   *
   * @param answered counted down when the first response begins
   */
  private static void requestUntilClosed(int port, String path, CountDownLatch answered) {
    boolean first = true;
    try {
      while (true) {
        try (Socket s = RawHttp.connect(port)) {
          String request =
              "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
          RawHttp.send(s, request);
          if (s.getInputStream().read() >= 0 && first) {
            first = false;
            answered.countDown();
          }
          var unused = s.getInputStream().readAllBytes();
        }
      }
    } catch (IOException e) {
      // The server has shut down.
    }
  }
}
