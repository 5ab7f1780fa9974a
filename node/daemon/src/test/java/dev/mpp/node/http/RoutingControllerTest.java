package dev.mpp.node.http;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static dev.mpp.view.snapshot.SnapshotFixtures.SERVICE;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.core.event.SiteEvent;
import dev.mpp.core.model.RouterReport;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServerState;
import dev.mpp.core.model.SiteId;
import dev.mpp.core.model.TrafficHold;
import dev.mpp.core.model.TrafficView;
import dev.mpp.node.routing.RouterRegistry;
import dev.mpp.node.wire.ConnectionLimit;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the watch endpoint and the router registry behind it with the JDK's HTTP client. */
final class RoutingControllerTest {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int MAX_WATCHERS = 3;

  private final AtomicLong clock = new AtomicLong(SnapshotFixtures.NOW_NANOS);
  private volatile List<String> allowedNetworks = List.of();
  private volatile List<RouterReport> reports = List.of();
  private final RouterRegistry registry =
      new RouterRegistry(
          new LoadBalancerCheck(Duration.ofSeconds(6), () -> Duration.ofSeconds(10)),
          clock::get,
          event -> reports = ((SiteEvent.RoutersChanged) event).reports());
  private final RoutingWatchers.Limits limits =
      new RoutingWatchers.Limits(10, MAX_WATCHERS, Duration.ofMillis(200), Duration.ofMillis(100));
  private final NodeHttpServer server =
      NodeHttpServer.start(
          RawHttp.anyPort(),
          Optional.empty(),
          new RoutingWatchers(registry, clock::get, () -> allowedNetworks, limits));
  private final HttpClient client = HttpClient.newHttpClient();

  @AfterEach
  void stop() {
    server.close();
    client.shutdownNow();
    await()
        .until(
            () -> {
              clock.addAndGet(SECOND_NANOS);
              return reports.isEmpty();
            });
  }

  private void publish(ServerAddress active, long viewSequence, TrafficHold... holds) {
    NodeSnapshot base =
        SnapshotFixtures.snapshot(
            List.of(SnapshotFixtures.healthyServer(active, ServerState.ACTIVE)), true);
    var address = base.service(SERVICE).addresses().getFirst().withActiveServers(List.of(active));
    var view =
        base.localView()
            .withSequence(viewSequence)
            .withTraffic(new TrafficView(List.of(holds), List.of()));
    registry.onSnapshot(
        SnapshotFixtures.withServiceChanges(
                base, service -> service.withAddresses(List.of(address)))
            .withLocalView(view));
  }

  private void publishHold() {
    publish(
        SnapshotFixtures.SITE1_PRIMARY,
        2,
        new TrafficHold(
            SERVICE, "h1", new SiteId("site1"), 7, true, 3 * SECOND_NANOS, 11 * SECOND_NANOS));
  }

  private CompletableFuture<HttpResponse<String>> send(String method, String path) {
    URI uri = URI.create("http://127.0.0.1:" + server.port() + "/routing/" + SERVICE + path);
    return client.sendAsync(
        HttpRequest.newBuilder(uri)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(Duration.ofSeconds(30))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private int status(String method, String path) {
    return send(method, path).join().statusCode();
  }

  /** Registers a watcher with a request that stays open until the routing changes. */
  private CompletableFuture<String> startWatching() {
    publish(SnapshotFixtures.SITE1_PRIMARY, 1);
    String version = send("GET", "").join().body().lines().findFirst().orElseThrow();
    var response = send("PUT", "/watchers/shop?" + version);
    awaitReport("", "shop@127.0.0.1");
    // This request waits for the registration to finish, so the poll's deadline is set afterwards.
    assertEquals(204, status("PUT", "/watchers/shop/drained/none"));
    return response.thenApply(HttpResponse::body);
  }

  private void awaitReport(String holdId, String... pending) {
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    List.of(new RouterReport(SERVICE, 1, holdId, List.of(pending))), reports));
  }

  @Test
  void announcesHoldAndReportsAcknowledgement() {
    var _ = registry.register(SERVICE, "consul", false, () -> {});
    var poll = startWatching();
    assertEquals(204, status("PUT", "/watchers/shop/drained/h1")); // Too early to count.
    publishHold();
    assertContains(
        poll.join(),
        "epoch=7\nsequence=1\nsite=site1\nservers=10.1.0.1:3306\n",
        "endpoints=192.0.2.1:3306\nwritable=true\nstate=serving\nstate-sequence=1\n",
        "readers=10.1.0.1:3306\npool=10.1.0.1:3306,10.1.0.2:3306\n",
        "observed=false\ngalera=false\n",
        "hold=h1\ndrain-millis=2900\nhold-millis=10900\n");
    awaitReport("h1", "shop@127.0.0.1");
    assertEquals(204, status("PUT", "/watchers/shop/drained/h1"));
    awaitReport("h1");
    assertEquals(204, status("DELETE", "/watchers/shop"));
    await().until(() -> reports.isEmpty());
  }

  @Test
  void expiresHoldAndDestinationWithoutNewSnapshots() {
    publishHold();
    assertContains(send("GET", "").join().body(), "hold=h1");
    clock.addAndGet(11 * SECOND_NANOS);
    String body = send("GET", "").join().body();
    assertContains(body, "servers=10.1.0.1:3306", "writable=false");
    assertNotContains(body, "hold");
  }

  @Test
  void forgetsWatcherThatStopsPolling() {
    var poll = startWatching();
    clock.addAndGet(limits.pollTimeout().toNanos());
    assertContains(poll.join(), "writable=true");
    clock.addAndGet(limits.lapseTimeout().toNanos());
    await().until(() -> reports.isEmpty());
    assertEquals(404, status("PUT", "/watchers/shop/drained/h1"));
  }

  @Test
  void keepsOneOpenRequestPerWatcher() {
    var poll = startWatching();
    assertEquals(200, status("PUT", "/watchers/shop"));
    assertContains(poll.join(), "writable=true");
  }

  @Test
  void announcesNewServerDespiteConnectionFlood() throws IOException {
    var poll = startWatching();
    List<Socket> flood = new ArrayList<>();
    try {
      for (int i = 0; i < ConnectionLimit.MAX_UNAUTHENTICATED + 10; i++) {
        flood.add(RawHttp.connect(server.port()));
      }
      assertEquals(-1, flood.getFirst().getInputStream().read());
      publish(SnapshotFixtures.SITE1_SECONDARY, 9);
      assertContains(poll.join(), "sequence=9", "servers=10.1.0.2:3306");
    } finally {
      for (Socket socket : flood) {
        socket.close();
      }
    }
  }

  @Test
  void servesOnlyAllowedNetworks() {
    publishHold();
    allowedNetworks = List.of("192.0.2.0/24", "2001:db8::/32");
    assertEquals(403, status("GET", ""));
    assertEquals(403, status("PUT", "/watchers/shop"));
    assertEquals(403, status("PUT", "/watchers/shop/drained/h1"));
    assertEquals(403, status("DELETE", "/watchers/shop"));
    allowedNetworks = List.of("192.0.2.0/24", "127.0.0.0/8");
    assertEquals(200, status("PUT", "/watchers/shop"));
  }

  @Test
  void refusesWatchRequestWithBody() throws IOException {
    publishHold();
    RawHttp.exchange(
            RawHttp.connect(server.port()),
            "PUT /routing/" + SERVICE + "/watchers/shop",
            "x",
            "Content-Length: 1\r\n\r\nx")
        .assertStatus(400, "without a body");
  }

  @Test
  void refusesInvalidAndExcessWatchers() {
    assertEquals(503, status("PUT", "/watchers/shop"));
    publishHold();
    assertEquals(404, status("PUT", ".unknown/watchers/shop"));
    assertEquals(400, status("PUT", "/watchers/two%0Alines"));
    for (int i = 0; i < MAX_WATCHERS; i++) {
      assertEquals(200, status("PUT", "/watchers/shop.eu-" + i));
    }
    assertEquals(429, status("PUT", "/watchers/shop"));
    assertEquals(200, status("PUT", "/watchers/shop.eu-0"));
  }
}
