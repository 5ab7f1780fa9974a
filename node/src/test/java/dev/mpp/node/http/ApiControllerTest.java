package dev.mpp.node.http;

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
import dev.mpp.node.api.FakeControl;
import dev.mpp.node.api.OperatorService;
import dev.mpp.node.api.Snapshots;
import dev.mpp.node.http.login.Logins;
import dev.mpp.node.snapshot.ServerHistory;
import dev.mpp.proto.v1.NameAnswer;
import dev.mpp.proto.v1.NameServer;
import dev.mpp.proto.v1.NameServers;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The API and the dashboard, as a browser on the node's host gets them. */
final class ApiControllerTest {
  private static final FakeControl CONTROL = new FakeControl();
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final AtomicReference<OperatorService> SERVICE = new AtomicReference<>();
  private static final NameServers ANSWERS =
      NameServers.newBuilder()
          .addNameServers(
              NameServer.newBuilder()
                  .setName("ns1.eraser.com")
                  .setAddress("10.1.0.10:53")
                  .addAnswers(
                      NameAnswer.newBuilder()
                          .setService("mysql.eraser.com")
                          .addAddresses("10.1.0.1")
                          .setTtlSeconds(1)))
          .build();

  private static HttpEdge edge;

  private record Answer(int status, String head, String body) {
    JsonNode json() throws IOException {
      return JSON.readTree(body);
    }
  }

  @BeforeAll
  static void start() {
    SERVICE.set(
        new OperatorService(CONTROL, () -> Snapshots.NOW, () -> 1_700_000_000_000L, Runnable::run));
    edge = started();
  }

  private static HttpEdge started() {
    return HttpEdge.start(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
        Optional.empty(),
        new Operators(SERVICE::get),
        surroundings(),
        new Admission(
            true,
            new Logins(
                new TokenFile(Path.of("none")),
                Optional.empty(),
                System::nanoTime,
                InstantSource.system())));
  }

  static Surroundings surroundings() {
    ServerHistory history = new ServerHistory();
    history.on(CONTROL.snapshot());
    return new Surroundings(
        () -> history.read(Snapshots.NOW, Snapshots.WALL),
        () -> ANSWERS,
        Map.of("site2", "http://10.2.0.10:7480"),
        Map.of("site2", "https://10.2.0.10:7443"));
  }

  @AfterAll
  static void stop() {
    edge.close();
  }

  private static Socket connected() throws IOException {
    Socket s = new Socket(InetAddress.getLoopbackAddress(), edge.port());
    s.setSoTimeout(60_000);
    return s;
  }

  private static Answer get(String path, String host) throws IOException {
    try (Socket s = connected()) {
      String request =
          "GET " + path + " HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n";
      s.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      String all = new String(s.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      int end = all.indexOf("\r\n\r\n");
      return new Answer(
          Integer.parseInt(all.substring(9, 12)), all.substring(0, end), all.substring(end + 4));
    }
  }

  private static Answer get(String path) throws IOException {
    return get(path, "localhost");
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/status, /services/0/active, site1",
    "/api/v1/status, /local/pools/0/nodes/0/state, ACTIVE",
    "/api/v1/status, /peers/0/site, site2",
    "/api/v1/why-not?site=site2, /site, site2",
    "/api/v1/why-not?service=mysql.eraser.com&site=site1, /active, true",
    "/api/v1/plan?lost=site1&lost=site2, /sites/1/part, LOST",
    "'/api/v1/plan?lost=site1,site2', /sites/1/part, LOST",
    "/api/v1/ready, /services/0/service, mysql.eraser.com",
    "/api/v1/history, /servers/0/server, 10.1.0.1:3306",
    "/api/v1/dashboards, /dashboards/0/url, http://10.2.0.10:7480/",
    "/api/v1/name-servers, /name_servers/0/answers/0/addresses/0, 10.1.0.1",
  })
  void answersAreThoseOfTheOperatorApi(String path, String pointer, String value)
      throws IOException {
    Answer answer = get(path);
    assertEquals(200, answer.status(), answer.body());
    assertTrue(answer.head().contains("application/json"), answer.head());
    assertEquals(value, answer.json().at(pointer).asText(), answer.body());
  }

  @Test
  void listsMayBeEmpty() throws IOException {
    assertTrue(get("/api/v1/checkpoints").json().get("checkpoints").isArray());
    assertTrue(get("/api/v1/journal?after=0&max=5").json().get("entries").isArray());
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/why-not?service=other.test, 400, there is no service other.test",
    "/api/v1/journal?max=many, 400, max",
    "/api/v1/journal?last=7, 400, 'after, max, newest'",
    "/api/v1/nothing, 404, why-not",
    "/dashboard/..%2Findex.html, 404, Not Found",
  })
  void refusalsAreProblemsWithASentence(String path, int status, String said) throws IOException {
    Answer answer = get(path);
    assertEquals(status, answer.status(), answer.body());
    assertTrue(answer.head().contains("application/problem+json"), answer.head());
    assertEquals(status, answer.json().get("status").asInt());
    assertTrue(answer.body().contains(said), answer.body());
  }

  /** A page from elsewhere that has its own name lead to this host (DNS rebinding). */
  @ParameterizedTest
  @ValueSource(strings = {"/", "/api/v1/status", "/api/v1/events", "/dashboard/dashboard.js"})
  void otherNamesOfThisHostAreRefused(String path) throws IOException {
    assertEquals(403, get(path, "evil.test").status());
    assertEquals(403, get(path, "10.1.0.1.evil.test:7480").status());
  }

  /** It could not read the answers, and could have thousands of them made. */
  @ParameterizedTest
  @CsvSource({
    "/api/v1/status, cross-site, 403",
    "/api/v1/events, same-site, 403",
    "/api/v1/status, same-origin, 200",
    "/api/v1/status, none, 200",
    "/, cross-site, 200", // a link to the dashboard
  })
  void pagesFromElsewhereMayLinkAndNotAsk(String path, String from, int status) throws IOException {
    assertEquals(status, get(path, "localhost\r\nSec-Fetch-Site: " + from).status());
  }

  @Test
  void eventsBeginWithTheStatus() throws IOException {
    try (Socket s = connected()) {
      s.getOutputStream()
          .write(
              "GET /api/v1/events HTTP/1.1\r\nHost: [::1]:1\r\n\r\n"
                  .getBytes(StandardCharsets.US_ASCII));
      var lines =
          new BufferedReader(new InputStreamReader(s.getInputStream(), StandardCharsets.UTF_8));
      String line = lines.readLine();
      assertTrue(line.startsWith("HTTP/1.1 200 "), line);
      int statuses = 0;
      while (statuses < 2) { // the first, and one that came by itself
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
        "history",
        "name-servers",
        "dashboards"
      })
  void answersAreAsDescribed(String route) throws IOException {
    CONTROL.log("claim", "the lease of site2 has run out", "");
    JsonNode api = get("/api/v1/openapi.json").json();
    JsonNode schema =
        api.at(
            "/paths/~1api~1v1~1" + route + "/get/responses/200/content/application~1json/schema");
    assertTrue(schema.isObject(), api::toString);
    fits(api, schema, get("/api/v1/" + route).json(), route);
  }

  /** As much of JSON Schema as the description uses. */
  private static void fits(JsonNode api, JsonNode schema, JsonNode value, String where) {
    if (schema.has("$ref")) {
      JsonNode type = api.at(schema.get("$ref").asText().substring(1));
      value.fieldNames().forEachRemaining(f -> assertTrue(type.get("properties").has(f), f));
      type.get("required").forEach(f -> assertTrue(value.has(f.asText()), where + "/" + f));
      value
          .properties()
          .forEach(
              f ->
                  fits(
                      api,
                      type.get("properties").get(f.getKey()),
                      f.getValue(),
                      where + "/" + f.getKey()));
    } else if (schema.has("items")) {
      assertTrue(value.isArray(), where);
      value.forEach(v -> fits(api, schema.get("items"), v, where));
    } else {
      boolean right =
          switch (schema.get("type").asText()) {
            case "string" -> value.isTextual();
            case "boolean" -> value.isBoolean();
            default -> value.isIntegralNumber();
          };
      assertTrue(right, () -> where + " is " + value);
    }
  }

  @Test
  void aNodeThatStartsSaysSo() throws IOException {
    OperatorService service = SERVICE.getAndSet(null);
    try {
      Answer answer = get("/api/v1/status");
      assertEquals(503, answer.status());
      assertTrue(answer.body().contains("this node is starting"), answer.body());
    } finally {
      SERVICE.set(service);
    }
  }

  @Test
  void thePageIsSmallAndRunsNothingFromElsewhere() throws Exception {
    int size = 0;
    for (String path :
        new String[] {
          "/",
          "/dashboard/dashboard.js",
          "/dashboard/page.js",
          "/dashboard/views.js",
          "/dashboard/icon.svg"
        }) {
      Answer file = get(path);
      assertEquals(200, file.status(), path);
      assertFalse(file.body().matches("(?s).*(https?://(?!www.w3.org/2000/svg)|innerHTML|eval).*"));
      size += file.body().length();
    }
    assertTrue(size < 200_000, () -> "too much for a first look");
    Answer page = get("/");
    assertFalse(page.body().matches("(?s).*(<script>| style=| on\\w+=).*"));
    String style = page.body().replaceFirst("(?s).*<style>(.+)</style>.*", "$1");
    byte[] sum =
        MessageDigest.getInstance("SHA-256").digest(style.getBytes(StandardCharsets.UTF_8));
    String policy =
        "script-src 'self'; style-src 'sha256-" + Base64.getEncoder().encodeToString(sum) + "'";
    assertTrue(page.head().contains(policy), page.head());
  }

  /** Somebody follows events, and others open the page again and again. */
  @Test
  void whoAsksWhileItEndsCausesNoErrorInTheLog() throws Exception {
    ListAppender<ILoggingEvent> said = new ListAppender<>();
    said.start();
    Logger root = (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.addAppender(said);
    try {
      for (int i = 0; i < 5; i++) {
        HttpEdge ending = started();
        List<Thread> visitors = new ArrayList<>();
        List<String> paths = List.of("/api/v1/events", "/", "/", "/api/v1/status");
        CountDownLatch answered = new CountDownLatch(paths.size());
        for (String path : paths) {
          visitors.add(Thread.ofVirtual().start(() -> visit(ending.port(), path, answered)));
        }
        assertTrue(answered.await(30, TimeUnit.SECONDS), "each has an answer, or its beginning");
        ending.close();
        for (Thread visitor : visitors) {
          visitor.join();
        }
      }
    } finally {
      root.detachAppender(said);
    }
    assertEquals(
        List.of(),
        said.list.stream().filter(e -> e.getLevel().isGreaterOrEqual(Level.WARN)).toList());
  }

  /**
   * Until nobody listens any more.
   *
   * @param answered counted down when the first answer begins
   */
  private static void visit(int port, String path, CountDownLatch answered) {
    boolean first = true;
    try {
      while (true) {
        try (Socket s = new Socket(InetAddress.getLoopbackAddress(), port)) {
          String request =
              "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
          s.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
          if (s.getInputStream().read() >= 0 && first) {
            first = false;
            answered.countDown();
          }
          var unused = s.getInputStream().readAllBytes();
        }
      }
    } catch (IOException e) {
      // The end.
    }
  }
}
