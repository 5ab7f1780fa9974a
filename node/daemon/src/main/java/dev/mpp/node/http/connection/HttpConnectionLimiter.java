package dev.mpp.node.http.connection;

import dev.mpp.node.wire.ConnectionAdmissionHandler;
import io.micronaut.http.netty.channel.ChannelPipelineCustomizer;
import io.micronaut.http.server.netty.NettyServerCustomizer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLException;

/**
 * Limits the number of HTTP connections at accept time, and how much each may send. The newest
 * connection is always admitted, which favors short-lived health checks.
 */
public final class HttpConnectionLimiter implements NettyServerCustomizer {
  private static final long CLOSE_TIMEOUT_MILLIS = 1_000;
  private static final int MAX_EXEMPT_CONNECTIONS = 1_280;

  /**
   * Added to every response, including errors, to prevent caching, framing and content sniffing. A
   * route may override them. Strict-Transport-Security is omitted because it would affect every
   * port of this host.
   */
  private static final Map<String, String> SECURITY_HEADERS =
      Map.of(
          "Cache-Control", "no-store",
          "Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'",
          "Cross-Origin-Embedder-Policy", "require-corp",
          "Cross-Origin-Opener-Policy", "same-origin",
          "Cross-Origin-Resource-Policy", "same-origin",
          "Permissions-Policy", "camera=(), geolocation=(), microphone=()",
          "Referrer-Policy", "no-referrer",
          "X-Content-Type-Options", "nosniff",
          "X-Frame-Options", "DENY");

  private final List<Channel> listeners = new CopyOnWriteArrayList<>();
  private final List<Acceptor> acceptors = new CopyOnWriteArrayList<>();

  /**
   * Connections with an endless event stream or a long poll. Once closed, the group also closes
   * later additions.
   */
  private final ChannelGroup eventStreams =
      new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true);

  private final Optional<TlsListener> tls;
  private final Executor handshakeExecutor;

  /**
   * Creates the limiter.
   *
   * @param tls the listener whose connections need a TLS handshake
   * @param handshakeExecutor runs handshake computations
   */
  public HttpConnectionLimiter(Optional<TlsListener> tls, Executor handshakeExecutor) {
    this.tls = tls;
    this.handshakeExecutor = handshakeExecutor;
  }

  /**
   * Closes the listeners and polls until their ports are free, because Netty releases a port only
   * on the next selector pass and without notification. Also closes event streams, so that the
   * remaining responses can be awaited.
   */
  public void stopListening() {
    for (Channel listener : listeners) {
      SocketAddress address = listener.localAddress();
      boolean unused = listener.close().awaitUninterruptibly(CLOSE_TIMEOUT_MILLIS);
      long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_TIMEOUT_MILLIS);
      while (!isPortFree(address) && System.nanoTime() - deadlineNanos < 0) {
        LockSupport.parkNanos(listener, TimeUnit.MILLISECONDS.toNanos(1));
      }
    }
    var unused = eventStreams.close();
  }

  private static boolean isPortFree(SocketAddress address) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.bind(address);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Exempts a long-polling connection from the connection limit, so that new connections cannot
   * evict it. At most {@value #MAX_EXEMPT_CONNECTIONS} connections are exempt. The connection is
   * closed shortly after the response, even if the client does not read it.
   */
  public static void exemptLongPoll(Channel connection, CompletableFuture<?> response) {
    Acceptor acceptor = connection.parent().pipeline().get(Acceptor.class);
    if (acceptor != null) {
      acceptor.exempt(connection);
    }
    Runnable close =
        () -> {
          var _ = connection.close();
        };
    var _ =
        response.whenComplete(
            (_, _) -> {
              var timer =
                  connection
                      .eventLoop()
                      .schedule(close, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
              var _ = connection.closeFuture().addListener(_ -> timer.cancel(false));
            });
  }

  public int openConnectionCount() {
    return acceptors.stream().mapToInt(ConnectionAdmissionHandler::countedConnections).sum();
  }

  @Override
  public NettyServerCustomizer specializeForChannel(Channel channel, ChannelRole role) {
    if (role == ChannelRole.LISTENER) {
      listeners.add(channel);
      Acceptor acceptor = new Acceptor();
      acceptors.add(acceptor);
      channel.pipeline().addFirst(acceptor);
    }
    return role == ChannelRole.CONNECTION
        ? new RequestPipelineCustomizer(channel, eventStreams)
        : this;
  }

  private record RequestPipelineCustomizer(Channel connection, ChannelGroup eventStreams)
      implements NettyServerCustomizer {
    @Override
    public void onStreamPipelineBuilt() {
      String codec = ChannelPipelineCustomizer.HANDLER_HTTP_SERVER_CODEC;
      var lines = new LineLimit();
      connection.pipeline().addBefore(codec, "line-limit", lines);
      connection
          .pipeline()
          .addAfter(codec, "request-limits", new RequestLimits(eventStreams, lines));
    }
  }

  /** One per listener, so that exhausting one port's limit does not affect the other. */
  private final class Acceptor extends ConnectionAdmissionHandler {
    void exempt(Channel connection) {
      // A watcher's earlier connections may still be closing, so count connections, not watchers.
      if (eventStreams.size() < MAX_EXEMPT_CONNECTIONS) {
        markAuthenticated(connection);
      }
      eventStreams.add(connection);
    }

    @Override
    protected void onAccepted(Channel listener, Channel connection) throws SSLException {
      int port = listener.localAddress() instanceof InetSocketAddress local ? local.getPort() : -1;
      if (tls.isPresent() && port == tls.get().port()) {
        var handler =
            tls.get()
                .newHandler(
                    connection.alloc(),
                    handshakeExecutor,
                    (session, site) ->
                        scheduleCertificateRecheck(connection, session, site, () -> {}));
        connection.pipeline().addFirst(handler);
      }
    }
  }

  /**
   * Closes a connection whose request has too many lines, before the HTTP decoder sees them. The
   * decoder limits only bytes, but needs about 100 bytes of heap for a header of 3 bytes.
   */
  private static final class LineLimit extends ChannelInboundHandlerAdapter {
    private static final int MAX_LINES = 128;

    private int lines;

    void reset() {
      lines = 0;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof ByteBuf bytes) {
        var _ = bytes.forEachByte(next -> next != '\n' || ++lines <= MAX_LINES);
      }
      if (lines <= MAX_LINES) {
        context.fireChannelRead(message);
      } else {
        ReferenceCountUtil.release(message);
        var _ = context.close();
      }
    }
  }

  /**
   * Closes a connection that sends an oversized body or too many parameters, cookies or header
   * elements, or pipelines requests, and adds the {@link #SECURITY_HEADERS} to its responses. The
   * server would otherwise read an endless body, or buffer thousands of responses for a client that
   * does not read them. One instance per connection.
   */
  private static final class RequestLimits extends ChannelDuplexHandler {
    /**
     * Well above {@code max-request-size}, so that the 413 response has time to reach the client.
     */
    private static final int MAX_BODY_BYTES = 1 << 20;

    /** Each part of a body keeps a network buffer allocated, however few bytes the part has. */
    private static final int MAX_BODY_PARTS = 128;

    private static final int MAX_PARAMETERS = 32;
    private static final int MAX_COOKIES = 128;

    /**
     * The commas and semicolons in all other headers. The server parses headers such as
     * Content-Type into objects of about 200 bytes per element, and keeps them with the request.
     */
    private static final int MAX_HEADER_SEPARATORS = 80;

    private final ChannelGroup eventStreams;
    private final LineLimit lines;
    private int bodyParts;
    private long bodyBytes;
    private boolean responsePending;
    private boolean closed;

    /**
     * Creates the handler.
     *
     * @param eventStreams receives this connection if its response is an event stream
     */
    RequestLimits(ChannelGroup eventStreams, LineLimit lines) {
      this.lines = lines;
      this.eventStreams = eventStreams;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      boolean refused =
          message instanceof HttpRequest request && (responsePending || hasTooManyFields(request));
      if (message instanceof HttpRequest) {
        bodyBytes = 0;
        bodyParts = 0;
        responsePending = true;
      }
      if (message instanceof HttpContent part) {
        bodyBytes += part.content().readableBytes();
        bodyParts++;
      }
      if (!closed && !refused && bodyBytes <= MAX_BODY_BYTES && bodyParts <= MAX_BODY_PARTS) {
        context.fireChannelRead(message);
        return;
      }
      ReferenceCountUtil.release(message);
      if (!closed) {
        closed = true;
        var unused = context.close();
      }
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      if (message instanceof HttpResponse response && !isInformational(response)) {
        addSecurityHeaders(response.headers());
        if (response.headers().contains("Content-Type", "text/event-stream", true)) {
          eventStreams.add(context.channel());
        }
      }
      ChannelPromise sent = promise.unvoid();
      if (message instanceof LastHttpContent && !isInformational(message)) {
        lines.reset();
        var unused = sent.addListener(done -> responsePending = false);
      }
      var unused = context.write(message, sent);
    }

    private static boolean hasTooManyFields(HttpRequest request) {
      String cookies = String.join(";", request.headers().getAll("Cookie"));
      long headerSeparators =
          request.headers().entries().stream()
              .filter(header -> !header.getKey().equalsIgnoreCase("Cookie"))
              .mapToLong(header -> countSeparators(header.getValue(), ",;"))
              .sum();
      return countSeparators(request.uri(), "&;") >= MAX_PARAMETERS
          || countSeparators(cookies, ";") >= MAX_COOKIES
          || headerSeparators > MAX_HEADER_SEPARATORS;
    }

    private static long countSeparators(String text, String separators) {
      return text.chars().filter(c -> separators.indexOf(c) >= 0).count();
    }

    private static void addSecurityHeaders(HttpHeaders headers) {
      if (String.valueOf(headers.get("Content-Type")).startsWith("image/")) {
        // Dashboards load an image to test whether another site is reachable.
        headers.set("Cross-Origin-Resource-Policy", "cross-origin");
      }
      for (var header : SECURITY_HEADERS.entrySet()) {
        if (!headers.contains(header.getKey())) {
          headers.set(header.getKey(), header.getValue());
        }
      }
    }

    /**
     * Returns whether the message is a 1xx response. {@code 100 Continue} is not the final
     * response, and is a shared constant that must not be modified.
     */
    private static boolean isInformational(Object message) {
      return message instanceof HttpResponse response
          && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    }
  }
}
