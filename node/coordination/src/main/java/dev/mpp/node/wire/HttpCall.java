package dev.mpp.node.wire;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/**
 * One HTTP request to an untrusted endpoint, on its own connection. Thread-safe.
 *
 * <p>With HTTP/1.1, the JDK's {@link HttpClient} limits the response's headers and reads the body
 * only on demand. Its HTTP/2 support buffers megabytes, and {@code HttpURLConnection} collects
 * trailer fields without limit.
 */
public final class HttpCall {
  private HttpCall() {}

  /** Reads a response on the caller's thread, and must limit how much of the body it keeps. */
  @FunctionalInterface
  public interface ResponseReader<T> {
    T read(int status, InputStream body) throws IOException;
  }

  /**
   * Sends the request and blocks until the reader returns.
   *
   * @param settings the TLS, proxy and redirect settings; modified by this call
   * @param timeout the limit for the whole exchange, including the body
   * @throws IOException if the exchange fails or times out, or if the thread is interrupted
   */
  public static <T> T send(
      HttpClient.Builder settings, HttpRequest request, Duration timeout, ResponseReader<T> reader)
      throws IOException {
    HttpClient client =
        settings.version(HttpClient.Version.HTTP_1_1).executor(Thread::startVirtualThread).build();
    var finished = new CompletableFuture<Boolean>();
    var _ =
        finished
            .completeOnTimeout(false, timeout.toNanos(), TimeUnit.NANOSECONDS)
            .thenRun(client::shutdownNow);
    try {
      var response = client.send(request, HttpResponse.BodyHandlers.ofInputStream());
      try (InputStream body = response.body()) {
        return reader.read(response.statusCode(), body);
      }
    } catch (IOException e) {
      throw finished.isDone()
          ? new IOException("no response within " + timeout.toMillis() + " ms", e)
          : explain(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the request was interrupted");
    } finally {
      finished.complete(true);
    }
  }

  /** Finds the reason, which the client wraps in exceptions that often have no message. */
  private static IOException explain(IOException failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof SSLException tls) {
        return tls;
      }
      if (cause instanceof UnresolvedAddressException) {
        return new UnknownHostException("the host name cannot be resolved");
      }
    }
    return failure instanceof ConnectException && failure.getMessage() == null
        ? new ConnectException("Connection refused or host unreachable")
        : failure;
  }
}
