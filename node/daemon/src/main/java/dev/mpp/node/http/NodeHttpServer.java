package dev.mpp.node.http;

import dev.mpp.core.model.HostName;
import dev.mpp.json.JsonText;
import dev.mpp.node.http.connection.HttpConnectionLimiter;
import dev.mpp.node.http.connection.TlsListener;
import dev.mpp.node.http.login.HttpProblemException;
import io.micronaut.context.ApplicationContext;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MediaType;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.server.exceptions.response.Error;
import io.micronaut.http.server.exceptions.response.ErrorContext;
import io.micronaut.http.server.exceptions.response.ErrorResponseProcessor;
import io.micronaut.http.server.netty.NettyEmbeddedServer;
import io.micronaut.http.server.netty.configuration.NettyHttpServerConfiguration;
import io.micronaut.http.server.netty.configuration.NettyHttpServerConfiguration.NettyListenerConfiguration;
import io.micronaut.inject.qualifiers.Qualifiers;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The embedded Micronaut server. Only routes whose source beans are supplied are enabled. It
 * ignores configuration files, environment variables and system properties.
 */
public final class NodeHttpServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeHttpServer.class);

  /** Bounds shutdown if a client does not read its response. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  /** The name of the executor for routes that may block. Load balancer checks do not use it. */
  static final String BLOCKING_ROUTES = "blocking-routes";

  static final int MAX_RUNNING_REQUESTS = 32;

  /** {@link BacklogFilter} limits the queue. */
  private final ThreadPoolExecutor blockingRoutes =
      new ThreadPoolExecutor(
          MAX_RUNNING_REQUESTS,
          MAX_RUNNING_REQUESTS,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofVirtual().name("http-request-", 0).factory());

  private final ApplicationContext context;
  private final NettyEmbeddedServer server;
  private final HttpConnectionLimiter connections;
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory());

  /**
   * Starts listening.
   *
   * @param bind a resolved address; port 0 selects a free port
   * @param tls an optional HTTPS listener at the same address
   * @param beans the data sources for the routes
   * @throws RuntimeException if the address cannot be bound
   */
  public static NodeHttpServer start(
      InetSocketAddress bind, Optional<TlsListener> tls, Object... beans) {
    return new NodeHttpServer(bind, tls, beans);
  }

  private NodeHttpServer(InetSocketAddress bind, Optional<TlsListener> tls, Object... beans) {
    long startNanos = System.nanoTime();
    String host = bind.getAddress().getHostAddress();
    int port = bind.getPort() == 0 ? -1 : bind.getPort();
    Map<String, Object> properties = new HashMap<>();
    properties.put("micronaut.application.name", "mpp");
    properties.put("micronaut.server.host", host);
    properties.put("micronaut.server.port", port);
    properties.put("micronaut.server.max-request-size", "64KB");
    // The size limit applies before decompression, so a compression bomb could occupy both event
    // loops.
    properties.put("micronaut.server.netty.request-decompression-enabled", false);
    // HttpAccessPolicy checks Host and Origin itself. Micronaut's check for loopback addresses
    // would reject requests from a local reverse proxy. CORS stays disabled.
    properties.put("micronaut.server.cors.localhost-pass-through", true);
    properties.put("micronaut.server.date-header", false);
    properties.put("micronaut.server.idle-timeout", "30s");
    properties.put("micronaut.netty.event-loops.default.num-threads", 2);
    context =
        ApplicationContext.builder()
            .banner(false)
            .deduceEnvironment(false)
            .deduceCloudEnvironment(false)
            .bootstrapEnvironment(false)
            .enableDefaultPropertySources(false)
            .environmentPropertySource(false)
            .properties(properties)
            .singletons(beans)
            .singletons(
                new ProblemResponse(), new BacklogFilter.Backlog(blockingRoutes.getQueue()::size))
            .build();
    try {
      context.registerSingleton(
          ExecutorService.class, blockingRoutes, Qualifiers.byName(BLOCKING_ROUTES));
      context.start();
      if (tls.isPresent()) {
        // Micronaut sees two plaintext listeners. HttpConnectionLimiter adds TLS to the second.
        var plain = NettyListenerConfiguration.createTcp(host, port, false, null, null);
        var secure =
            NettyListenerConfiguration.createTcp(host, tls.get().port(), false, null, null);
        context.getBean(NettyHttpServerConfiguration.class).setListeners(List.of(plain, secure));
      }
      server = context.getBean(NettyEmbeddedServer.class);
      connections = new HttpConnectionLimiter(tls, threads);
      server.register(connections);
      server.start();
      long millis = (System.nanoTime() - startNanos) / 1_000_000;
      String displayHost = HostName.bracketed(bind.getHostString());
      LOG.info("HTTP on {}:{} after {} ms", displayHost, server.getPort(), millis);
      tls.ifPresent(t -> LOG.info("HTTPS on {}:{}", displayHost, t.port()));

    } catch (RuntimeException e) {
      context.close();
      threads.close();
      throw e;
    }
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    connections.stopListening();
    awaitInFlightRequests();
    server.stop();
    context.close();
    threads.shutdownNow();
    blockingRoutes.shutdownNow();
  }

  /**
   * Lets running requests finish, since they would log errors without the application context.
   * Repeats the graceful shutdown because a connection may just have been accepted.
   */
  private void awaitInFlightRequests() {
    long deadlineNanos = System.nanoTime() + DRAIN_TIMEOUT.toNanos();
    try {
      while (connections.openConnectionCount() > 0 && System.nanoTime() - deadlineNanos < 0) {
        var unused = server.shutdownGracefully();
        Thread.sleep(5);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Renders every error as problem details (RFC 9457). */
  private static final class ProblemResponse implements ErrorResponseProcessor<String> {

    @Override
    public MutableHttpResponse<String> processResponse(
        ErrorContext context, MutableHttpResponse<?> response) {
      HttpStatus status = response.status();
      String detail =
          status == HttpStatus.INTERNAL_SERVER_ERROR
              ? "see the log of this node"
              : context.getErrors().stream()
                  .map(Error::getMessage)
                  .collect(Collectors.joining("; "));
      Map<String, Object> problem = new LinkedHashMap<>();
      problem.put("title", status.getReason());
      problem.put("status", status.getCode());
      if (!detail.isEmpty()) {
        problem.put("detail", detail);
      }
      if (context.getRootCause().orElse(null) instanceof HttpProblemException refusal) {
        refusal.headers().forEach(response::header);
        problem.put("remedy", Optional.of(refusal.remedy()).filter(r -> !r.isEmpty()));
      }
      return response
          .status(status)
          .contentType(MediaType.APPLICATION_JSON_PROBLEM)
          .body(JsonText.of(problem));
    }
  }
}
