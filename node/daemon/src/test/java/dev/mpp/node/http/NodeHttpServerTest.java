package dev.mpp.node.http;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.TextAssertions.assertStartsWith;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.core.diagnosis.NodeWarning;
import dev.mpp.core.model.FaultCode;
import dev.mpp.core.model.HealthLevel;
import dev.mpp.core.model.PollFailure;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.ServerType;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.http.RawHttp.RawResponse;
import dev.mpp.node.metrics.MetricSamples;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.SnapshotFixtures;
import dev.mpp.view.status.verdict.VerdictEvaluator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the node's HTTP server: load balancer checks, health, metrics and connection limits. */
final class NodeHttpServerTest {
  private static final Duration LEASE = Duration.ofSeconds(6);
  private static final FakeNodeControl CONTROL = new FakeNodeControl();
  private static final AtomicLong NOW_NANOS = new AtomicLong();
  private static final AtomicLong QUERIES = new AtomicLong();
  private static final AtomicReference<List<NodeWarning>> WARNINGS =
      new AtomicReference<>(List.of());
  private static final HealthSource HEALTH =
      new HealthSource(
          CONTROL::snapshot,
          NOW_NANOS::get,
          LEASE,
          CONTROL.outageHistory,
          StandbyReadiness.ProfileSource.NONE,
          WARNINGS::get);
  @AutoClose private static HttpClient client;
  @AutoClose private static NodeHttpServer httpServer;

  private static void collectQueryMetric(MetricSamples samples) {
    samples
        .withLabel("rcode", "NOERROR")
        .counter("mpp_dns_queries", "Queries answered", QUERIES.get());
  }

  @BeforeAll
  static void start() {
    client = HttpClient.newHttpClient();
    httpServer =
        NodeHttpServer.start(
            RawHttp.anyPort(),
            Optional.empty(),
            new LoadBalancerCheckSource(
                new LoadBalancerCheck(LEASE, () -> Duration.ofSeconds(10)),
                CONTROL::snapshot,
                NOW_NANOS::get),
            HEALTH,
            new NodeMetrics(
                CONTROL::snapshot,
                NOW_NANOS::get,
                List.of(NodeHttpServerTest::collectQueryMetric, HEALTH)));
  }

  /** All connections come from one address and send nothing. */
  @Test
  void idleConnectionsDoNotBlockNewClients() throws Exception {
    try (CloseableStack held = new CloseableStack()) {
      Socket oldest = held.add(RawHttp.connect(httpServer.port()));
      for (int i = 1; i < 300; i++) {
        held.add(RawHttp.connect(httpServer.port()));
      }
      HttpRequest health =
          HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + httpServer.port() + "/health"))
              .timeout(Duration.ofSeconds(10))
              .build();
      try (HttpClient newClient = HttpClient.newHttpClient()) {
        assertEquals(200, newClient.send(health, BodyHandlers.ofString()).statusCode());
      }
      oldest.setSoTimeout(10_000);
      assertEquals(-1, oldest.getInputStream().read(), "the oldest made room");
    }
  }

  /** Between two checks, 200 connections from many addresses each send a partial request. */
  @Test
  void answersChecksDuringSlowRequestFlood() throws Exception {
    byte[] partialRequest = "GET /health HTTP/1.1\r\nX: ".getBytes(StandardCharsets.US_ASCII);
    List<Socket> held = new ArrayList<>();
    try {
      for (int i = 0; i < 6_000; i++) {
        Socket s = new Socket();
        held.add(s);
        s.bind(new InetSocketAddress("127.0.%d.%d".formatted(100 + i % 40, 1 + i % 7), 0));
        s.connect(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), httpServer.port()), 10_000);
        try {
          s.getOutputStream().write(partialRequest);
        } catch (IOException e) {
          // The server has already evicted this connection.
        }
        if (i % 200 == 0) {
          assertEquals(200, sendRaw("GET /health").status(), "after " + i);
        }
        if (held.size() > 500) {
          held.removeFirst().close();
        }
      }
    } finally {
      for (Socket s : held) {
        s.close();
      }
    }
  }

  @BeforeEach
  void resetState() {
    WARNINGS.set(List.of());
    QUERIES.set(41);
    NOW_NANOS.set(SnapshotFixtures.NOW_NANOS);
    CONTROL.snapshot = SnapshotFixtures.standard();
  }

  private static HttpResponse<String> get(String path) throws Exception {
    return get(httpServer, path);
  }

  private static HttpResponse<String> get(NodeHttpServer server, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + server.port() + path);
    return client.send(
        HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(10)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Asserts the status and body parts of {@code /health}, and returns the body. */
  private static String assertHealth(int status, String... parts) throws Exception {
    HttpResponse<String> response = get("/health");
    assertEquals(status, response.statusCode(), response.body());
    assertContains(response.body(), parts);
    return response.body();
  }

  private static void assertResponse(int status, String body, String path) throws Exception {
    HttpResponse<String> response = get(path);
    assertEquals(status + " " + body + "\n", response.statusCode() + " " + response.body(), path);
  }

  @Test
  void answersLoadBalancerChecks() throws Exception {
    assertResponse(200, "UP 10.1.0.1:3306 ACTIVE/OK, epoch 7", "/check/rw/10.1.0.1:3306");
    assertResponse(
        200, "UP 10.1.0.1:3306 ACTIVE/OK, epoch 7", "/check/rw/mysql.eraser.com/10.1.0.1:3306");
    assertResponse(200, "UP 10.1.0.1:3306 ACTIVE/OK, no STANDBY is OK", "/check/ro/10.1.0.1");
    assertResponse(200, "UP 10.1.0.1:3306 ACTIVE/OK", "/check/local/10.1.0.1:3306");
    assertResponse(503, "DOWN 10.1.0.2:3306 FAILED_OFFLINE/FAIL", "/check/rw/10.1.0.2:3306");
    assertResponse(
        404, "DOWN 10.9.9.9:3306 is not a server of any site", "/check/rw/10.9.9.9:3306");
    assertResponse(
        404,
        "DOWN [2001:db8::1]:3306 is not a server of any site",
        "/check/rw/%5B2001:db8::1%5D:3306");
    assertResponse(
        404,
        "DOWN [2001:db8::1]:3306 is not a server of any site",
        "/check/rw/2001:db8::1:3306"); // HAProxy's notation
    assertResponse(
        404, "DOWN unknown check \"write\": use rw, ro or local", "/check/write/10.1.0.1:3306");
    assertEquals(404, get("/check/rw/other.eraser.com/10.1.0.1:3306").statusCode());
    assertEquals(404, get("/check/rw/10.1.0.1:notaport").statusCode());
    assertStartsWith(
        get("/check/rw/10.1.0.1:3306").headers().firstValue("content-type").orElse(""),
        "text/plain");
    NOW_NANOS.set(SnapshotFixtures.NOW_NANOS + LEASE.toNanos());
    HttpResponse<String> stuck = get("/check/local/10.1.0.1:3306");
    assertEquals(504, stuck.statusCode());
    assertContains(stuck.body(), "event loop has been stalled");
  }

  @Test
  void legacyWebServiceKeepsOriginalMessages() throws Exception {
    String message = "Promoted as the pool's preferred server.";
    CONTROL.snapshot =
        SnapshotFixtures.snapshot(
            List.of(
                SnapshotFixtures.server(
                    SnapshotFixtures.SITE1_PRIMARY,
                    ServerType.PRIMARY,
                    0,
                    HealthLevel.OK,
                    ServerState.ACTIVE,
                    message)),
            true);
    for (String query : List.of("report=10.1.0.1", "list")) {
      assertContains(get("/default/mysql.eraser.com?" + query).body(), "PRIMARY instatement");
    }
  }

  /**
   * Scripts and load balancers written for the 2007 MPP depend on these exact paths and responses.
   */
  @Test
  void supportsLegacyWebService() throws Exception {
    String pool = "/default/mysql.eraser.com_pool?";
    assertEquals("OK\n", get(pool + "is-active=10.1.0.1:3306").body());
    assertEquals("NO\n", get(pool + "is-active=10.1.0.2:3306").body());
    assertStartsWith(get(pool + "report=10.1.0.1:3306").body(), "OK/0: (OK/ACTIVE) ");
    assertStartsWith(
        get("/default/mysql.eraser.com?report=10.1.0.2").body(), "FAIL/45: (FAIL/FAILED_OFFLINE) ");
    String list = get(pool + "list").body();
    assertStartsWith(list, "T Server Name  ");
    assertContains(list, "\nP 10.1.0.1:3306                   0    ");
    for (String path :
        List.of(
            "/default/other?list", pool + "is-active=10.9.9.9", pool + "recover=10.1.0.2:3306")) {
      assertEquals(404, get(path).statusCode(), path);
    }
    NOW_NANOS.set(SnapshotFixtures.NOW_NANOS + LEASE.toNanos());
    assertEquals(
        "NO\n", get(pool + "is-active=10.1.0.1:3306").body(), "the state is no longer known");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/",
        "/nothing",
        "/check",
        "/check/rw",
        "/check/a/b/c/d",
        "/healthy",
        "/metrics/x",
        "/%zz"
      })
  void unknownPathReturnsProblemJson(String path) throws Exception {
    int status = path.equals("/%zz") ? 400 : 404;
    sendRaw("GET " + path)
        .assertStatus(status, "\"status\":" + status + ",")
        .assertHeadContains("\r\nContent-Type: application/problem+json\r\n");
  }

  @Test
  void otherMethodsAreRefused() throws Exception {
    assertContains(
        sendRaw("POST /health").assertStatus(405).head().toLowerCase(Locale.ROOT), "\r\nallow: ");
  }

  @Test
  @SuppressWarnings("NullAway") // the null provokes the failure under test
  void internalErrorLeaksNoDetails() throws Exception {
    CONTROL.snapshot = null;

    assertEquals(
        "{\"title\":\"Internal Server Error\",\"status\":500,\"detail\":\"see the log of this"
            + " node\"}",
        assertHealth(500));
  }

  @Test
  void incompleteRequestDoesNotBlockOthers() throws Exception {
    try (Socket slow = RawHttp.connect(httpServer.port())) {
      RawHttp.send(slow, "GET /health HTT");
      assertEquals(200, get("/health").statusCode());
    }
  }

  @Test
  void disconnectsOnEndlessBody() throws Exception {
    byte[] part = ("2000\r\n" + "a".repeat(8192) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    try (Socket s = RawHttp.connect(httpServer.port())) {
      RawHttp.send(s, "GET /health HTTP/1.1\r\nHost: mpp\r\nTransfer-Encoding: chunked\r\n\r\n");
      assertThrows(
          IOException.class,
          () -> {
            for (int sent = 0; sent < 100_000_000; sent += part.length) {
              s.getOutputStream().write(part);
            }
          });
    }
  }

  private static RawResponse sendRaw(String request) throws IOException {
    return RawHttp.exchange(RawHttp.connect(httpServer.port()), request, "mpp", "\r\n");
  }

  /**
   * One packet can hold thousands of requests, whose responses would pile up in memory if the
   * client never reads.
   */
  @Test
  void disconnectsOnPipelinedRequests() throws Exception {
    try (Socket s = RawHttp.connect(httpServer.port())) {

      String many = "GET /metrics HTTP/1.1\r\nHost: mpp\r\n\r\n".repeat(40);
      RawHttp.send(s, many);
      String response = RawHttp.readToEnd(s);
      assertTrue(response.split("HTTP/1.1 200", -1).length <= 2, response);
    }
  }

  @Test
  void disconnectsOnTooManyHeaderElements() throws Exception {
    String atLimit =
        "Content-Type: a/b" + ";x=1".repeat(40) + "\r\nAccept: */*" + ",*/*".repeat(40);
    assertTrue(checkWithHeaders(atLimit).startsWith("HTTP/1.1 200"));
    assertEquals("", checkWithHeaders(atLimit + ",*/*"));
  }

  private String checkWithHeaders(String headers) throws IOException {
    try (Socket socket = RawHttp.connect(httpServer.port())) {
      RawHttp.send(
          socket,
          "GET /check/rw/10.1.0.1:3306 HTTP/1.1\r\nHost: mpp\r\nConnection: close\r\n"
              + headers
              + "\r\n\r\n");
      return RawHttp.readToEnd(socket);
    }
  }

  @Test
  void supportsHeadRequests() throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + httpServer.port() + "/check/rw/10.1.0.1:3306");
    HttpRequest head = HttpRequest.newBuilder(uri).HEAD().build();
    assertEquals(200, client.send(head, HttpResponse.BodyHandlers.discarding()).statusCode());
  }

  @Test
  void healthReportsWarningsAndStuckLoop() throws Exception {
    assertHealth(
        200,
        "{\"status\":\"UP\",\"site\":\"site1\",\"problems\":[],\"warnings\":[\"mysql.eraser.com: 10.1.0.2:3306 at site1 is down",
        "no site to fail over to",
        "\"loop_age_ms\":100,\"lease_store_age_ms\":250,\"insecure\":true,\"services\":[{\"service\":\"mysql.eraser.com\",\"epoch\":7,\"active\":\"site1\",\"lease_expired\":false,\"serving\":true,\"holds_lease\":true,\"summary\":\"site1 holds the lease and 10.1.0.1:3306 is writable.\",\"fault_code\":\"server-down\",\"runbook\":\"docs/runbooks/servers.md#server-down\"}]}");
    var snapshot = CONTROL.snapshot;
    String status =
        VerdictEvaluator.evaluate(
                snapshot, snapshot.services().getFirst(), CONTROL.outageHistory, NOW_NANOS.get())
            .toSingleLine();
    assertHealth(200, "\"warnings\":[\"mysql.eraser.com: " + status + "\"],\"warning_codes\":[]");
    NOW_NANOS.set(SnapshotFixtures.NOW_NANOS + LEASE.toNanos());
    assertHealth(
        503,
        "the event loop has been stalled for 6100 ms",
        "the lease store was last updated 6250 ms ago");
  }

  @Test
  void healthReportsInstanceAndActingState() throws Exception {
    CONTROL.snapshot = SnapshotFixtures.withTwoInstances(true, true);
    String passive =
        // a passive instance is healthy
        assertHealth(200, "\"site\":\"site1\",\"instance\":\"b\",\"acting\":false,");
    assertNotContains(passive, "other instance is unreachable");
    CONTROL.snapshot = SnapshotFixtures.withTwoInstances(false, false);
    assertHealth(
        200, "\"instance\":\"b\",\"acting\":true,", "the site's other instance is unreachable");
  }

  @Test
  void expiredLeaseIsUnhealthyWithNoActiveSite() throws Exception {
    CONTROL.snapshot =
        SnapshotFixtures.withLeaseEnd(
            SnapshotFixtures.withLocalServersFenced(SnapshotFixtures.standard()),
            SnapshotFixtures.NOW_NANOS - 1);
    assertHealth(503, "\"problems\":[\"mysql.eraser.com: not writable", "\"lease_expired\":true");
    assertContains(
        get("/metrics").body(),
        "\nmpp_service_active{service=\"mysql.eraser.com\",site=\"site1\"} 0.0\n");
  }

  @Test
  void lostRedundancyIsAWarningAndStillUp() throws Exception {
    CONTROL.snapshot = SnapshotFixtures.withoutEligibleStandby(SnapshotFixtures.standard());
    assertHealth(200, "\"problems\":[]", "only site1 has the latest commits");
  }

  @Test
  void failingActiveServerIsUnhealthyWhilePaused() throws Exception {
    var failing =
        SnapshotFixtures.server(
            SnapshotFixtures.SITE1_PRIMARY,
            ServerType.PRIMARY,
            52,
            HealthLevel.OK_CRITICAL,
            ServerState.ACTIVE,
            "Connection refused");
    var refusing = failing.withPollFailure(Optional.of(PollFailure.REFUSED));
    CONTROL.snapshot = SnapshotFixtures.paused(SnapshotFixtures.snapshot(List.of(refusing), true));
    assertHealth(503, "not writable", "paused by ann");
    assertContains(get("/metrics").body(), "mpp_service_status{service=\"mysql.eraser.com\"} 2.0");
    assertContains(get("/metrics").body(), "mpp_service_writes{service=\"mysql.eraser.com\"} 2.0");
    assertContains(
        get("/metrics").body(), "mpp_service_failover{service=\"mysql.eraser.com\"} 3.0");
  }

  @Test
  void exposesWarningsInHealthAndMetrics() throws Exception {
    WARNINGS.set(
        List.of(
            new NodeWarning(FaultCode.CONFIGURATION_DIFFERS, "site2", "withheld"),
            new NodeWarning(FaultCode.CONFIGURATION_DIFFERS, "site3", "withheld"),
            new NodeWarning(FaultCode.DISK_FAILING, "withheld")));
    assertHealth(200, "\"warning_codes\":[\"configuration-differs\",\"disk-failing\"]");
    assertHealth(200, "\"warnings\":[\"there are active warnings");
    assertContains(
        get("/metrics").body(),
        "mpp_node_warnings{code=\"configuration-differs\",subject=\"site2\"} 1.0",
        "mpp_node_warnings{code=\"configuration-differs\",subject=\"site3\"} 1.0",
        "mpp_node_warnings{code=\"disk-failing\",subject=\"\"} 1.0",
        "mpp_node_warnings{code=\"hook-failed\",subject=\"\"} 0.0");
    assertFalse((get("/metrics").body() + get("/health").body()).contains("withheld"));
  }

  @Test
  void exposesPauseAndOverrideMetrics() throws Exception {
    CONTROL.snapshot =
        SnapshotFixtures.overridden(SnapshotFixtures.paused(SnapshotFixtures.standard()));
    assertHealth(200, "automatic failover is paused by ann; reason: firmware");
    String text = get("/metrics").body();
    assertContains(text, "\nmpp_service_paused{service=\"mysql.eraser.com\"} 1.0\n");
    for (String part : List.of("state.* 0", "weight.* 1")) {
      String line = "mpp_server_override\\{part=\"" + part + "\\.0";
      assertTrue(text.lines().anyMatch(l -> l.matches(line)), text);
    }
    assertStartsWith(get("/check/rw/10.1.0.1:3306").body(), "UP");
  }

  @Test
  void exposesPrometheusMetrics() throws Exception {
    String text = get("/metrics").body();
    String lines =
        """
        mpp_server_state{pool="mysql.eraser.com_pool",server="10.1.0.1:3306",service="mysql.eraser.com",state="ACTIVE"} 1.0
        mpp_server_consecutive_failures{pool="mysql.eraser.com_pool",server="10.1.0.2:3306",service="mysql.eraser.com"} 45.0
        mpp_service_predicted_failover_seconds{service="mysql.eraser.com"} 1.0
        mpp_server_lag_seconds{pool="mysql.eraser.com_pool",server="10.1.0.2:3306",service="mysql.eraser.com"} 1.0
        mpp_service_lease_left_seconds{service="mysql.eraser.com"} 4.9
        mpp_service_epoch{service="mysql.eraser.com"} 7.0
        mpp_service_active{service="mysql.eraser.com",site="site1"} 1.0
        mpp_service_active{service="mysql.eraser.com",site="site2"} 0.0
        mpp_service_paused{service="mysql.eraser.com"} 0.0
        mpp_service_without_standby{service="mysql.eraser.com"} 1.0
        mpp_server_override{part="weight",pool="mysql.eraser.com_pool",server="10.1.0.2:3306",service="mysql.eraser.com"} 0.0
        mpp_site_isolated{service="mysql.eraser.com",site="site2"} 0.0
        mpp_service_split_brain{service="mysql.eraser.com"} 0.0
        mpp_peer_up{peer="site3"} 0.0
        mpp_peer_rtt_seconds{peer="site2"} 2.1E-4
        mpp_checkpoint_status{checkpoint="edge:simple:router.site1.eraser.com:default",class="EDGE"} 2.0
        mpp_server_polls_skipped_total{server="10.1.0.1:3306",service="mysql.eraser.com"} 2.0
        mpp_dns_queries_total{rcode="NOERROR"} 41.0
        mpp_loop_age_seconds 0.1
        mpp_insecure 1.0
        """;
    for (String line : lines.split("\n")) {
      assertContains(text, "\n" + line + "\n");
    }
    assertContains(text, "\nmpp_info{config=");
    assertContains(text, "\njvm_memory_used_bytes{area=\"heap\"} ");
    QUERIES.incrementAndGet();
    assertContains(get("/metrics").body(), "mpp_dns_queries_total{rcode=\"NOERROR\"} 42.0");
  }

  @Test
  void omitsRoutesWithoutDataSource() throws Exception {
    try (NodeHttpServer bare = NodeHttpServer.start(RawHttp.anyPort(), Optional.empty(), HEALTH)) {
      assertEquals(200, get(bare, "/health").statusCode());
      assertEquals(404, get(bare, "/metrics").statusCode());
      assertEquals(404, get(bare, "/check/rw/10.1.0.1:3306").statusCode());
    }
  }

  @Test
  void reportsPortInUse() {
    var taken = new InetSocketAddress(InetAddress.getLoopbackAddress(), httpServer.port());
    var failure =
        assertThrows(RuntimeException.class, () -> NodeHttpServer.start(taken, Optional.empty()));
    assertFalse(String.valueOf(failure.getMessage()).isEmpty());
  }
}
