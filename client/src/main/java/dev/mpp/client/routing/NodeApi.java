package dev.mpp.client.routing;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The requests of one watcher to one node's routing endpoint. Thread-safe; all methods block. */
final class NodeApi {
  /** A node answers a long poll after at most 10 seconds. */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(13);

  /** For an answer that the node gives at once. Includes the first TLS handshake of a new JVM. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(4);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(1);

  private final HttpClient http;
  private final URI node;
  private final String routingUrl;
  private final String watcherUrl;
  private final @Nullable Supplier<String> token;

  NodeApi(
      HttpClient http, URI node, String service, String watcher, @Nullable Supplier<String> token) {
    this.http = http;
    this.node = node;
    this.routingUrl = node + "/routing/" + service;
    this.watcherUrl = routingUrl + "/watchers/" + watcher;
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
    return RoutingReport.parse(
        knownVersion.isEmpty()
            ? send("PUT", watcherUrl, READ_TIMEOUT)
            : send("PUT", watcherUrl + "?version=" + knownVersion, POLL_TIMEOUT));
  }

  /** Returns the routing at once, without registering. */
  RoutingReport read() throws IOException, InterruptedException {
    return RoutingReport.parse(send("GET", routingUrl, READ_TIMEOUT));
  }

  void acknowledge(String holdId) throws IOException, InterruptedException {
    send("PUT", watcherUrl + "/drained/" + holdId, REQUEST_TIMEOUT);
  }

  void unregister() throws IOException, InterruptedException {
    send("DELETE", watcherUrl, REQUEST_TIMEOUT);
  }

  private String send(String method, String url, Duration timeout)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url)).method(method, HttpRequest.BodyPublishers.noBody());
    if (token != null) {
      try {
        request.header("Authorization", "Bearer " + token.get().strip());
      } catch (RuntimeException e) {
        // The exception's message may contain the token.
        throw new IOException("the token supplier gave no usable token: " + e.getClass().getName());
      }
    }
    Response response = exchange(request.build(), timeout);
    int status = response.statusCode();
    if (status / 100 != 2) {
      throw new RefusedException(status);
    }
    return response.body();
  }

  private record Response(int statusCode, String body) {}

  /**
   * Applies the timeout to the whole exchange. A request's own timeout ends with the headers.
   *
   * <p>The JDK completes the future of {@code sendAsync} in the common pool, which the application
   * may have filled with blocking tasks. The response is therefore taken from the body subscriber.
   */
  private Response exchange(HttpRequest request, Duration timeout)
      throws IOException, InterruptedException {
    var received = new CompletableFuture<Response>();
    CompletableFuture<?> response =
        http.sendAsync(
            request,
            headers ->
                HttpResponse.BodySubscribers.mapping(
                    new BoundedBody(),
                    body -> received.complete(new Response(headers.statusCode(), body))));
    var unused =
        response.whenComplete(
            (result, error) -> {
              if (error != null) {
                received.completeExceptionally(error);
              }
            });
    try {
      return received.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      // The JDK leaves the connection open after malformed or oversized headers. The failed future
      // can no longer be cancelled, but a future derived from it can.
      response.newIncompleteFuture().cancel(true);
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    } catch (TimeoutException e) {
      throw new IOException("no complete response within " + timeout.toSeconds() + " s", e);
    } finally {
      if (!received.isDone()) {
        response.cancel(true);
      }
    }
  }

  /** The node is reachable, but answered with an error status. */
  static final class RefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    private final int status;

    RefusedException(int status) {
      super(
          "HTTP status "
              + status
              + switch (status) {
                case 401, 403 -> "; check the token and the node's access settings";
                case 404 -> "; check that the node's mpp.yml has this service";
                case 429 -> "; the node has too many watchers, so use another node";
                case 503 -> "; the node is starting or overloaded";
                default -> "";
              });
      this.status = status;
    }

    boolean isPermanent() {
      return status / 100 == 4 && status != 429;
    }
  }
}
