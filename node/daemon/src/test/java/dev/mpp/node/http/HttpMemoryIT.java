package dev.mpp.node.http;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.TestProcesses;
import dev.mpp.core.event.SiteEvent;
import dev.mpp.node.config.OpenIdConfig;
import dev.mpp.node.http.login.HttpProblemException;
import dev.mpp.node.http.login.OpenIdProvider;
import dev.mpp.node.routing.RouterRegistry;
import dev.mpp.testsupport.FloodingServer;
import dev.mpp.view.routing.LoadBalancerCheck;
import dev.mpp.view.snapshot.NodeSnapshot;
import dev.mpp.view.snapshot.SnapshotFixtures;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the memory that HTTP clients and OpenID providers can make a node use. */
final class HttpMemoryIT {
  private static final int WATCHERS = 1024;

  /** Leaves most of the heap to the rest of the node. */
  private static final long MAX_HEAP_BYTES = 96 << 20;

  @ParameterizedTest
  @ValueSource(strings = {"clients", "provider"})
  void survivesFloodWithinShippedHeap(String source) throws Exception {
    TestProcesses.runWithShippedHeap(HttpMemoryIT.class, source);
  }

  @Test
  void limitsRequestsThatOutliveTheirConnections() throws Exception {
    var snapshot = new CompletableFuture<NodeSnapshot>();
    var metrics = new NodeMetrics(snapshot::join, () -> SnapshotFixtures.NOW_NANOS, List.of());
    try (var server = NodeHttpServer.start(RawHttp.anyPort(), Optional.empty(), metrics)) {
      int capacity = NodeHttpServer.MAX_RUNNING_REQUESTS + BacklogFilter.MAX_QUEUED_REQUESTS;
      for (int i = 0; i < capacity + 20; i++) {
        try (Socket socket = RawHttp.connect(server.port())) {
          RawHttp.send(socket, "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n");
          get(server, "/missing").assertStatus(404);
        }
      }
      get(server, "/metrics").assertStatus(503, "too many requests");
      snapshot.complete(SnapshotFixtures.standard());
      await().until(() -> get(server, "/metrics").status() == 200);
    }
  }

  private static RawHttp.RawResponse get(NodeHttpServer server, String path) throws IOException {
    return RawHttp.exchange(RawHttp.connect(server.port()), "GET " + path, "x", "\r\n");
  }

  public static void main(String[] arguments) throws Exception {
    if (arguments[0].equals("clients")) {
      var _ = floodWithRequests("a:b\r\n".repeat(2600), 1000);
      var _ = floodWithRequests(listHeader("Content-Type: a/b", ";%x=1", 1300), 30);
      String largest =
          listHeader("Content-Type: a/b", ";%x=1", 80)
              + listHeader("Cookie: a=1", "; %x=1", 126)
              + ("a:" + "b".repeat(50) + "\r\n").repeat(118);
      assertEquals(WATCHERS, floodWithRequests(largest, 30), "requests just within the limits");
    } else {
      assertProviderUnavailable(FloodingServer.HTTP_TRAILERS, "a:b\r\n");
      assertProviderUnavailable(FloodingServer.HTTP_BODY, "[");
      assertProviderUnavailable(FloodingServer.HTTP_BODY, "");
      assertProviderUnavailable(
          "HTTP/1.1 200 OK\r\nContent-Length: 50000\r\n\r\n" + "{\"a\":".repeat(10_000), "");
    }
  }

  /** Returns one header line with the given number of distinct elements. */
  private static String listHeader(String start, String elementFormat, int count) {
    return IntStream.range(0, count)
        .mapToObj(elementFormat::formatted)
        .collect(Collectors.joining("", start, "\r\n"));
  }

  /** Opens watch requests and unfinished requests, and returns the number of admitted watchers. */
  private static int floodWithRequests(String headerLines, int parameterCount) throws Exception {
    var admitted = new AtomicInteger();
    var registry =
        new RouterRegistry(
            new LoadBalancerCheck(Duration.ofSeconds(6), () -> Duration.ofSeconds(10)),
            () -> SnapshotFixtures.NOW_NANOS,
            event ->
                ((SiteEvent.RoutersChanged) event)
                    .reports()
                    .forEach(report -> admitted.set(report.count())));
    registry.onSnapshot(SnapshotFixtures.standard());
    var limits =
        new RoutingWatchers.Limits(WATCHERS, WATCHERS, Duration.ofHours(1), Duration.ofHours(1));
    var watchers =
        new RoutingWatchers(registry, () -> SnapshotFixtures.NOW_NANOS, List::of, limits);
    String path = "/routing/" + SnapshotFixtures.SERVICE;
    String query =
        watchers.read(SnapshotFixtures.SERVICE).lines().findFirst().orElseThrow()
            + IntStream.range(0, parameterCount)
                .mapToObj(i -> "&" + "p".repeat(3000 / parameterCount - 3) + Integer.toHexString(i))
                .collect(Collectors.joining());
    String headers = "Host: x\r\n" + headerLines;
    try (var server = NodeHttpServer.start(RawHttp.anyPort(), Optional.empty(), watchers);
        var sockets = new CloseableStack()) {
      for (int i = 0; i < WATCHERS + 250; i++) {
        String head = "PUT " + path + "/watchers/w" + i + "?" + query + " HTTP/1.1\r\n" + headers;
        RawHttp.send(
            sockets.add(RawHttp.connect(server.port())), i < WATCHERS ? head + "\r\n" : head);
        if (i % 10 == 0) {
          get(server, path).assertStatus(200);
        }
      }
      System.gc();
      long usedBytes = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
      assertTrue(usedBytes < MAX_HEAP_BYTES, () -> (usedBytes >> 20) + " MB are in use");
      return admitted.get();
    }
  }

  private static void assertProviderUnavailable(String prefix, String repeated) throws Exception {
    try (var server = new FloodingServer(prefix, repeated)) {
      URI issuer = URI.create("http://127.0.0.1:" + server.port());
      var config =
          new OpenIdConfig(
              issuer,
              "mpp",
              Optional.empty(),
              Optional.empty(),
              "name",
              "groups",
              List.of(),
              List.of(),
              List.of());
      var provider = new OpenIdProvider(config, System::nanoTime);
      var error =
          assertThrows(
              HttpProblemException.class, () -> provider.authorizationUri("secret", issuer));
      assertEquals(503, error.getStatus().getCode());
    }
  }
}
