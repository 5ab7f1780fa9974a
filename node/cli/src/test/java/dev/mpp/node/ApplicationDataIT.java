package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.mpp.node.mysql.MariaDbProcess;
import dev.mpp.node.mysql.MySqlProcess;
import dev.mpp.node.mysql.sql.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Stops replication at a duplicate key, and searches for the row's value in everything that two
 * sites and a witness show, send and store.
 */
final class ApplicationDataIT extends LoopbackSitesTestBase {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String MARKER = "alice.private@example.org";
  private static final String SERVICE = "db.example.com";
  private static final List<String> SITES = List.of("a", "b", "w");

  private final List<String> notifications = new CopyOnWriteArrayList<>();

  @Test
  void noNodeRevealsRowThatStoppedMariaDbReplication() throws Exception {
    assertNoNodeRevealsRow(true);
  }

  @Test
  void noNodeRevealsRowThatStoppedMySqlReplication() throws Exception {
    assertNoNodeRevealsRow(false);
  }

  private void assertNoNodeRevealsRow(boolean mariaDb) throws Exception {
    ServerProcess first = startServer(mariaDb, 61);
    ServerProcess second = startServer(mariaDb, 62);
    Path file = writeConfig(first, second);
    for (String site : SITES) {
      startNodeProcess(site, file);
    }
    awaitCondition(
        TIMEOUT,
        "a standby replicates",
        () ->
            (isWritable(first) && !second.runningSource().isEmpty())
                || (isWritable(second) && !first.runningSource().isEmpty()));
    ServerProcess active = isWritable(first) ? first : second;
    ServerProcess standby = active.equals(first) ? second : first;

    String insert = "INSERT INTO app.customer VALUES ('" + MARKER + "')";
    standby.executeLocally(insert);
    active.execute(insert);

    for (String site : SITES) {
      awaitCondition(
          TIMEOUT,
          site + " names the table",
          () -> cliAt(site).run("status --all").combinedOutput().contains("on table app.customer"));
    }
    awaitCondition(
        TIMEOUT,
        "a notification reports the standby",
        () -> notifications.stream().anyMatch(text -> text.contains("not been replicating")));
    assertTrue(standby.log().contains(MARKER), "the server's error log has the value");
    Map<String, String> outputs = collectOutputs(standby);
    outputs.values().removeIf(text -> !text.contains(MARKER));
    assertEquals(List.of(), List.copyOf(outputs.keySet()));
    String expected = "error 1062 (duplicate key) on table app.customer";
    awaitCondition(
        TIMEOUT,
        "the witness shows the number and the table",
        () -> cliAt("w").run("status --all").combinedOutput().contains(expected));
  }

  private ServerProcess startServer(boolean mariaDb, int id) throws Exception {
    ServerProcess server =
        register(mariaDb ? MariaDbProcess.start(id, "--ssl") : MySqlProcess.start(id));
    server.executeLocally("CREATE TABLE app.customer (email VARCHAR(80) PRIMARY KEY)");
    return server;
  }

  private Path writeConfig(ServerProcess first, ServerProcess second) throws IOException {
    ServerProcess.trustServers(dir, List.of(first.address(), second.address()));
    return writeConfig(
        commonYaml("quorum")
            + "sites:\n"
            + siteYaml("a", "127.0.1.1", "")
            + siteYaml("b", "127.0.2.1", "")
            + siteYaml("w", "127.0.23.1", ", witness: true")
            + """
            services:
              - name: %s
                rpo: availability
                poll: {interval: 500ms, timeout: 2s}
                mysql: {user: mpp, password-file: secret}
                replication: managed
                replication-account: {user: repl, password-file: repl}
                sites:
                  - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:%s"}
                  - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:%s"}
            notify:
              - {name: hook, kind: webhook, url: "http://127.0.0.1:%d/"}
            """
                .formatted(SERVICE, first.address(), second.address(), startWebhookReceiver())
            + checkpointsYaml("a", "b"));
  }

  private int startWebhookReceiver() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          notifications.add(
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.sendResponseHeaders(204, -1);
          exchange.close();
        });
    server.start();
    resources.add(() -> server.stop(0));
    return server.getAddress().getPort();
  }

  /** Returns every output by name. The files include the nodes' logs, journals and lease stores. */
  private Map<String, String> collectOutputs(ServerProcess standby) throws Exception {
    Map<String, String> outputs = new TreeMap<>();
    outputs.put("notifications", notifications.toString());
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (String site : SITES) {
        for (String command : List.of("status --all", "status --json", "ready", "journal")) {
          outputs.put(site + ": mpp " + command, cliAt(site).run(command).combinedOutput());
        }
        for (String path :
            List.of(
                "/health",
                "/metrics",
                "/check/ro/" + standby.address(),
                "/check/throttle/" + SERVICE,
                "/x/" + SERVICE + "?list",
                "/api/v1/status",
                "/api/v1/timeline")) {
          var request =
              HttpRequest.newBuilder(URI.create("http://" + httpAddresses.get(site) + path));
          outputs.put(
              site + ": " + path,
              http.send(request.build(), HttpResponse.BodyHandlers.ofString()).body());
        }
      }
    }
    for (String site : SITES) {
      outputs.put(site + ": log", readLog(site));
    }
    try (Stream<Path> files = Files.walk(dir.resolve("data"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        try {
          outputs.put(file.toString(), Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException e) {
          // The node has just replaced a temporary file.
        }
      }
    }
    return outputs;
  }
}
