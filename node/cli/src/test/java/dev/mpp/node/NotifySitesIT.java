package dev.mpp.node;

import static dev.mpp.TextAssertions.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests notifications with two sites and a witness when the ACTIVE site, which would normally send
 * them, is killed.
 */
class NotifySitesIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final Pattern APPLIED = Pattern.compile("applied index (\\d+)");

  private record ReceivedEvent(JsonNode event, long receivedAtNanos) {
    boolean hasKind(String kind) {
      return event.get("event").asText().equals(kind);
    }
  }

  private final List<ReceivedEvent> received = new CopyOnWriteArrayList<>();

  private int startWebhookReceiver() throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          long nowNanos = System.nanoTime();
          new ObjectMapper()
              .readTree(exchange.getRequestBody())
              .get("events")
              .forEach(e -> received.add(new ReceivedEvent(e, nowNanos)));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
    resources.add(() -> server.stop(0));
    return server.getAddress().getPort();
  }

  private Path writeConfig() throws Exception {
    String sites =
        "sites:\n"
            + siteYaml("a", "127.0.1.1", "")
            + siteYaml("b", "127.0.2.1", "")
            + siteYaml("w", "127.0.23.1", ", witness: true");
    return writeConfig(
        commonYaml("quorum")
            + sites
            + """
            services:
              - name: mysql.eraser.test
                rpo: availability
                semi-sync: false
                mysql: {user: mpp, password-file: secret}
                sites:
                  - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:127.0.1.1:1"}
                  - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:127.0.2.1:1"}
            notify:
              - {name: hook, kind: webhook, url: "http://127.0.0.1:%d/", deadline: 30s}
            """
                .formatted(startWebhookReceiver())
            + checkpointsYaml("a", "b"));
  }

  @Test
  void survivorNotifiesOfFailoverExactlyOnce() throws Exception {
    Path file = writeConfig();
    Process a = startNodeProcess(InMemoryServersNode.class, "a", file);
    AtomicLong promotedAtNanos = new AtomicLong();
    resources.add(InMemoryServersNode.start(file, "w", violations::add, () -> {}));
    awaitCondition(TIMEOUT, "a runs", () -> readLog("a").contains("demo runs"));
    resources.add(
        InMemoryServersNode.start(
            file, "b", violations::add, () -> promotedAtNanos.set(System.nanoTime())));
    awaitCondition(TIMEOUT, "a is ACTIVE", () -> readLog("a").contains("writable"));
    // A site must have seen site a ACTIVE to report the outage duration. Wait for two renewals:
    // they arrive every second, and the notifier polls ten times as often.
    Pattern active = Pattern.compile("127\\.0\\.1\\.1:1 +ACTIVE");
    for (String site : List.of("w", "b")) {
      awaitCondition(
          TIMEOUT,
          site + " sees it",
          () -> active.matcher(cliAt(site).run("status --all").combinedOutput()).find());
      long appliedBefore = appliedEntryCount(site);
      awaitCondition(
          TIMEOUT,
          site + " hears its renewals",
          () -> appliedEntryCount(site) >= appliedBefore + 2);
    }
    assertEquals(List.of(), received, "who is ACTIVE first is no news");

    a.destroyForcibly().waitFor();
    awaitCondition(
        TIMEOUT,
        "a notification is sent",
        () -> received.stream().anyMatch(h -> h.hasKind("failover")));
    // Any duplicate notification would have been sent before these test notifications arrive.
    for (String site : List.of("b", "w")) {
      assertContains(
          cliAt(site).run("config test-notify").combinedOutput(), "OK: delivered to hook: 204");
    }
    List<ReceivedEvent> notifications = received.stream().filter(h -> !h.hasKind("test")).toList();
    assertEquals(1, notifications.size(), notifications::toString);
    JsonNode event = notifications.getFirst().event();
    assertContains(event.get("headline").asText(), "b took over from a");
    assertTrue(event.get("interruption_ms").asLong() > 1_000, event::toString);
    System.out.printf(
        "%s%ntold %d ms after the server was opened%n",
        event, (notifications.getFirst().receivedAtNanos() - promotedAtNanos.get()) / 1_000_000);
  }

  /** Returns the number of lease store entries that the site has applied. */
  private long appliedEntryCount(String site) {
    String status = cliAt(site).run("status --all").combinedOutput();
    Matcher entries = APPLIED.matcher(status);
    assertTrue(entries.find(), status);
    return Long.parseLong(entries.group(1));
  }
}
