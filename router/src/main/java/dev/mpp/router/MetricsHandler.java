package dev.mpp.router;

import dev.mpp.router.session.Buffers;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Answers one HTTP request for {@code /metrics}, and closes the connection. */
final class MetricsHandler extends SimpleChannelInboundHandler<HttpRequest> {
  private static final long TIMEOUT_SECONDS = 5;

  private final Supplier<String> metrics;

  private MetricsHandler(Supplier<String> metrics) {
    this.metrics = metrics;
  }

  static void serve(Channel client, Supplier<String> metrics) {
    client.config().setAllocator(Buffers.ALLOCATOR);
    client.pipeline().addLast(new HttpServerCodec(), new MetricsHandler(metrics));
    Runnable close =
        () -> {
          var _ = client.close();
        };
    Future<?> timeout = client.eventLoop().schedule(close, TIMEOUT_SECONDS, TimeUnit.SECONDS);
    var _ = client.closeFuture().addListener(_ -> timeout.cancel(false));
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpRequest request) {
    boolean found = new QueryStringDecoder(request.uri()).rawPath().equals("/metrics");
    String body = found ? metrics.get() : "the metrics are at /metrics\n";
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            found ? HttpResponseStatus.OK : HttpResponseStatus.NOT_FOUND,
            Unpooled.wrappedBuffer(body.getBytes(StandardCharsets.UTF_8)));
    response
        .headers()
        .set(HttpHeaderNames.CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")
        .setInt(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes())
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    var _ = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var _ = context.close();
  }
}
