package dev.mpp.client.routing;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/** Reads one response body, and closes the connection as soon as the body exceeds its limit. */
final class BoundedBody implements HttpResponse.BodySubscriber<String> {
  private static final int MAX_BYTES = 16 * 1024;

  private final ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
  private final CompletableFuture<String> body = new CompletableFuture<>();
  private Flow.@Nullable Subscription subscription;

  @Override
  public CompletionStage<String> getBody() {
    return body;
  }

  @Override
  public void onSubscribe(Flow.Subscription newSubscription) {
    subscription = newSubscription;
    newSubscription.request(Long.MAX_VALUE);
  }

  @Override
  public void onNext(List<ByteBuffer> buffers) {
    if (buffers.stream().mapToLong(ByteBuffer::remaining).sum() <= bytes.remaining()) {
      buffers.forEach(bytes::put);
      return;
    }
    onError(
        new IOException(
            "the response exceeds "
                + MAX_BYTES
                + " bytes; check that the URL names the HTTP port of an MPP node"));
    if (subscription != null) {
      subscription.cancel();
    }
  }

  @Override
  public void onError(Throwable error) {
    body.completeExceptionally(error);
  }

  @Override
  public void onComplete() {
    body.complete(StandardCharsets.UTF_8.decode(bytes.flip()).toString());
  }
}
