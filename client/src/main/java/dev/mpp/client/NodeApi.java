package dev.mpp.client;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The requests of one watcher to one node's routing endpoint. Thread-safe; all methods block. */
final class NodeApi {
  /** A node answers a long poll after at most 10 seconds. */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(13);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

  private final HttpClient http;
  private final URI node;
  private final String watcherUrl;
  private final @Nullable Supplier<String> token;

  NodeApi(
      HttpClient http, URI node, String service, String watcher, @Nullable Supplier<String> token) {
    this.http = http;
    this.node = node;
    this.watcherUrl = node + "/routing/" + service + "/watchers/" + watcher;
    this.token = token;
  }

  URI node() {
    return node;
  }

  /**
   * Registers the watcher and waits for a change of the routing.
   *
   * @param knownVersion the version of the last report, or an empty string for an immediate answer
   */
  RoutingReport poll(String knownVersion) throws IOException, InterruptedException {
    String query = knownVersion.isEmpty() ? "" : "?version=" + knownVersion;
    return RoutingReport.parse(send("PUT", query, POLL_TIMEOUT));
  }

  void acknowledge(String holdId) throws IOException, InterruptedException {
    send("PUT", "/drained/" + holdId, REQUEST_TIMEOUT);
  }

  void unregister() throws IOException, InterruptedException {
    send("DELETE", "", REQUEST_TIMEOUT);
  }

  private String send(String method, String suffix, Duration timeout)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(watcherUrl + suffix))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(timeout);
    if (token != null) {
      try {
        request.header("Authorization", "Bearer " + token.get().strip());
      } catch (RuntimeException e) {
        // The exception's message may contain the token.
        throw new IOException("the token supplier gave no usable token: " + e.getClass().getName());
      }
    }
    HttpResponse<String> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    int status = response.statusCode();
    if (status / 100 != 2) {
      throw new IOException(
          "HTTP status "
              + status
              + switch (status) {
                case 401, 403 -> "; check the token and the node's access settings";
                case 404 -> "; check that the node's mpp.yml has this service";
                case 429 -> "; the node has too many watchers, so use another node";
                default -> "";
              });
    }
    return response.body();
  }
}
