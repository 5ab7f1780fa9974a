package dev.mpp.node.http;

import dev.mpp.json.JsonText;
import dev.mpp.node.http.connection.NewestConnections;
import dev.mpp.node.http.connection.TlsListener;
import dev.mpp.node.http.login.Refusal;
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
import io.micronaut.scheduling.TaskExecutors;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP server. It has the routes whose source beans it is given and no others; configuration
 * files, environment variables and system properties do not reach it.
 */
public final class HttpEdge implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HttpEdge.class);

  /** For somebody who does not read his answer. */
  private static final Duration LAST_ANSWERS = Duration.ofSeconds(2);

  private final ApplicationContext context;
  private final NettyEmbeddedServer server;
  private final NewestConnections connections;
  private final ExecutorService threads;
  private final Duration startup;

  private HttpEdge(
      ApplicationContext context,
      NettyEmbeddedServer server,
      NewestConnections connections,
      ExecutorService threads,
      Duration startup) {
    this.context = context;
    this.server = server;
    this.connections = connections;
    this.threads = threads;
    this.startup = startup;
  }

  /**
   * Starts to listen.
   *
   * @param bind a resolved address; port 0 takes any free one
   * @param beans what the routes answer from
   * @throws RuntimeException if the address cannot be bound
   */
  public static HttpEdge start(InetSocketAddress bind, Object... beans) {
    return start(bind, Optional.empty(), beans);
  }

  /**
   * As above.
   *
   * @param tls listens at the same address
   */
  public static HttpEdge start(InetSocketAddress bind, Optional<TlsListener> tls, Object... beans) {
    long begin = System.nanoTime();
    Map<String, Object> properties = new HashMap<>();
    properties.put("micronaut.application.name", "mpp");
    properties.put("micronaut.server.host", bind.getAddress().getHostAddress());
    properties.put("micronaut.server.port", bind.getPort() == 0 ? -1 : bind.getPort());
    properties.put("micronaut.server.max-request-size", "64KB");
    properties.put("micronaut.server.date-header", false);
    properties.put("micronaut.server.idle-timeout", "30s");
    properties.put("jackson.serialization-inclusion", "ALWAYS");
    properties.put("micronaut.netty.event-loops.default.num-threads", 2);
    ApplicationContext context =
        SmallContext.builder()
            .banner(false)
            .deduceEnvironment(false)
            .deduceCloudEnvironment(false)
            .bootstrapEnvironment(false)
            .enableDefaultPropertySources(false)
            .environmentPropertySource(false)
            .properties(properties)
            .singletons(beans)
            .singletons(new ProblemResponse())
            .build();
    ExecutorService threads =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory());
    context.registerSingleton(
        ExecutorService.class, threads, Qualifiers.byName(TaskExecutors.BLOCKING));
    try {
      context.start();
      tls.ifPresent(t -> listen(context, bind, t.port()));
      NettyEmbeddedServer server = context.getBean(NettyEmbeddedServer.class);
      NewestConnections connections = new NewestConnections(tls, threads);
      server.register(connections);
      server.start();
      Duration startup = Duration.ofNanos(System.nanoTime() - begin);
      LOG.info(
          "HTTP on {}:{} after {} ms", bind.getHostString(), server.getPort(), startup.toMillis());
      tls.ifPresent(t -> LOG.info("HTTPS on {}:{}", bind.getHostString(), t.port()));
      return new HttpEdge(context, server, connections, threads, startup);
    } catch (RuntimeException e) {
      context.close();
      threads.close();
      throw e;
    }
  }

  /** Both without TLS as Micronaut sees it: {@link NewestConnections} adds it to the second. */
  private static void listen(ApplicationContext context, InetSocketAddress bind, int second) {
    String host = bind.getAddress().getHostAddress();
    int first = bind.getPort() == 0 ? -1 : bind.getPort();
    context
        .getBean(NettyHttpServerConfiguration.class)
        .setListeners(
            List.of(
                NettyListenerConfiguration.createTcp(host, first, false, null, null),
                NettyListenerConfiguration.createTcp(host, second, false, null, null)));
  }

  public int port() {
    return server.getPort();
  }

  /** How long the start took. */
  public Duration startup() {
    return startup;
  }

  @Override
  public void close() {
    connections.stopListening();
    awaitAnswers();
    server.stop();
    context.close();
    threads.shutdownNow();
  }

  /**
   * A request that is under way needs the context, and would fill the log with errors without it.
   * Asked again and again, as a connection may just have been accepted.
   */
  private void awaitAnswers() {
    long end = System.nanoTime() + LAST_ANSWERS.toNanos();
    try {
      while (connections.open() > 0 && System.nanoTime() - end < 0) {
        var unused = server.shutdownGracefully();
        Thread.sleep(5);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whatever goes wrong is answered with problem details (RFC 9457). */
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
      if (context.getRootCause().orElse(null) instanceof Refusal refusal) {
        refusal.headers().forEach(response::header);
        return of(response, status, detail, refusal.remedy());
      }
      return of(response, status, detail, "");
    }

    /**
     * @param detail one sentence for whoever asked; may be empty
     * @param remedy what to do about it; may be empty
     */
    private static MutableHttpResponse<String> of(
        MutableHttpResponse<?> response, HttpStatus status, String detail, String remedy) {
      Map<String, Object> problem = new LinkedHashMap<>();
      problem.put("title", status.getReason());
      problem.put("status", status.getCode());
      if (!detail.isEmpty()) {
        problem.put("detail", detail);
      }
      if (!remedy.isEmpty()) {
        problem.put("remedy", remedy);
      }
      return response
          .status(status)
          .contentType(MediaType.APPLICATION_JSON_PROBLEM)
          .body(JsonText.of(problem));
    }
  }
}
