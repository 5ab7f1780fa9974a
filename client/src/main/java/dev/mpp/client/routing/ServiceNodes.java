package dev.mpp.client.routing;

import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.URI;
import java.net.http.HttpClient;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** One watcher's access to the nodes of one service. Thread-safe. */
public final class ServiceNodes {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_NAME_PREFIX = 50;

  /** Restricts a node's report before it counts. */
  public interface ReportFilter {
    /** Returns the report to use, or throws to treat the node as unreachable. */
    RoutingReport apply(RoutingReport report) throws IOException;
  }

  private final List<NodeApi> apis;

  /**
   * Prepares the requests, but sends none.
   *
   * @param label the start of the watcher's name in {@code mpp status}
   * @throws IllegalArgumentException if the token would be sent over plain HTTP
   */
  public ServiceNodes(
      String service,
      List<URI> nodes,
      String label,
      @Nullable SSLContext sslContext,
      @Nullable Supplier<String> token) {
    if (token != null && nodes.stream().anyMatch(node -> node.getScheme().equals("http"))) {
      throw new IllegalArgumentException(
          "the token would be sent unencrypted; use https node URLs or remove the token");
    }
    HttpClient.Builder settings =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .connectTimeout(CONNECT_TIMEOUT);
    if (sslContext != null) {
      settings.sslContext(sslContext);
    }
    HttpClient http = settings.build();
    String name = watcherName(label);
    apis = nodes.stream().map(node -> new NodeApi(http, node, service, name, token)).toList();
  }

  /**
   * Returns a service's name in lower case.
   *
   * @throws IllegalArgumentException if the name is malformed
   */
  public static String parseServiceName(String service) {
    if (!service.matches("[\\w-]+(\\.[\\w-]+)*")) {
      throw new IllegalArgumentException(
          "the service must be a name from mpp.yml, such as db.example.com");
    }
    return service.toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the distinct nodes.
   *
   * @throws IllegalArgumentException if a URL is malformed; the message does not repeat the URL,
   *     which may contain a password
   */
  public static List<URI> parseUrls(List<String> urls) {
    List<URI> parsed = new ArrayList<>();
    for (String url : urls) {
      String base = url.strip().replaceFirst("/$", "");
      if (!base.matches("https?://[^/?#@\\s]+")
          || URI.create(base).getHost() == null
          || URI.create(base).getPort() > 65_535) {
        throw new IllegalArgumentException(
            "node URL "
                + (parsed.size() + 1)
                + " must look like http://10.1.0.10:7480, without a path or credentials");
      }
      parsed.add(URI.create(base));
    }
    return parsed.stream().distinct().toList();
  }

  /** Returns whether a request failed because of a wrong service, token, certificate or port. */
  public static boolean isMisconfiguration(@Nullable Throwable failure) {
    return failure instanceof ProtocolException
        || (failure instanceof SSLException && failure.getCause() instanceof CertificateException)
        || (failure instanceof NodeApi.RefusedException refusal && refusal.isPermanent());
  }

  /**
   * Words the failure of a request. The JDK's HTTP client gives a refused connection no message.
   */
  public static String describeFailure(@Nullable Throwable failure) {
    if (failure != null && failure.getCause() instanceof EOFException) {
      return "the connection was closed without an answer; the node has stopped, or its port needs https";
    }
    if (failure != null && failure.getCause() instanceof CertificateException cause) {
      return "the node's certificate is not accepted; check the CA and the node's address ("
          + cause.getMessage()
          + ")";
    }
    if (failure instanceof ProtocolException) {
      return "the answer is not HTTP; check that the address names the HTTP port of an MPP node";
    }
    return failure instanceof ConnectException && failure.getMessage() == null
        ? "cannot connect; check the address and the firewall, and that the node is running"
        : failure != null && failure.getMessage() != null
            ? failure.getMessage()
            : String.valueOf(failure);
  }

  public int count() {
    return apis.size();
  }

  static String watcherName(String label) {
    String name = label.replaceAll("[^\\w.-]", "-");
    return name.substring(0, Math.min(name.length(), MAX_NAME_PREFIX))
        + "-"
        + UUID.randomUUID().toString().substring(0, 8);
  }

  /**
   * Watches each node on a thread of the executor, until the executor is shut down.
   *
   * @param isDrained tells whether no work is left for the hold with the given ID
   */
  public void watch(
      RoutingState routing,
      ReportFilter filter,
      Predicate<String> isDrained,
      ExecutorService executor) {
    for (NodeApi api : apis) {
      executor.execute(new NodeWatcher(api, filter, routing, isDrained, executor));
    }
  }

  /**
   * Asks one of the nodes for the routing, without registering. Blocks for a few seconds at most.
   */
  public RoutingReport read(URI node) throws IOException, InterruptedException {
    return apis.stream().filter(api -> api.node().equals(node)).findAny().orElseThrow().read();
  }
}
