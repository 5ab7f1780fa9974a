package dev.mpp.node.publish;

import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.node.config.Secret;
import dev.mpp.tls.ClientSslContexts;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.Socket;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Provides an adapter with its address, credentials and TLS settings, and enforces the deadline and
 * the {@link ResponseBudget} of each call. After a failure it moves to the next address and
 * re-reads the secret and the certificates, which may have been rotated. Thread-safe.
 */
final class TargetConnector {

  private final PublishConfig config;
  private final AtomicInteger failures = new AtomicInteger();
  private volatile String secret = "";
  private volatile @Nullable SSLContext tlsContext;
  private volatile boolean failing;

  TargetConnector(PublishConfig config) {
    this.config = config;
  }

  /** An update without a result. */
  @FunctionalInterface
  interface Update {
    void run() throws IOException;
  }

  void run(Update update) throws IOException {
    call(
        () -> {
          update.run();
          return true;
        });
  }

  /**
   * Runs an adapter's call on a virtual thread. Interrupting that thread closes its socket, which
   * also ends a call to a target that responds one byte at a time.
   *
   * @throws IOException if the call fails or misses the deadline
   */
  <T> T call(Callable<T> operation) throws IOException {
    FutureTask<T> task = new FutureTask<>(() -> ResponseBudget.call(operation));
    try {
      loadCredentials();
      Thread.ofVirtual().name("publish-call").start(task);
      T result = task.get(timeoutMillis(), TimeUnit.MILLISECONDS);
      failing = false;
      return result;
    } catch (TimeoutException e) {
      throw recordFailure("no response within " + timeoutMillis() + " ms");
    } catch (ExecutionException e) {
      throw recordFailure(explain(Objects.requireNonNullElse(e.getCause(), e)));
    } catch (IOException e) {
      throw recordFailure(explain(e));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the publisher is stopping");
    } finally {
      task.cancel(true);
    }
  }

  private void loadCredentials() throws IOException {
    if (config.secret().isPresent()) {
      Secret source = config.secret().get();
      if (failing) {
        var _ = source.refreshAfterRejection(secret);
      }
      secret = source.reveal();
    }
    if (config.tls().isPresent() && (tlsContext == null || failing)) {
      PublishConfig.Tls tls = config.tls().get();
      tlsContext =
          tls.certificate().isPresent()
              ? ClientSslContexts.presenting(
                  tls.certificate().get(), tls.key().orElseThrow(), tls.ca())
              : ClientSslContexts.trusting(tls.ca());
    }
  }

  private static String explain(Throwable failure) {
    String message = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    return switch (failure) {
      case UnknownHostException _ -> "the host name cannot be resolved";
      case SSLException _ -> "TLS failed; check the tls block: " + message;
      case IOException _ -> message;
      default -> "unexpected response; check the kind and address keys in mpp.yml: " + failure;
    };
  }

  private IOException recordFailure(String reason) {
    String location = config.addresses().isEmpty() ? "the Unix socket" : address().toString();
    failing = true;
    failures.incrementAndGet();
    return new IOException(location + ": " + reason);
  }

  /** Returns whether the last call failed. */
  boolean isFailing() {
    return failing;
  }

  ServerAddress address() {
    return config.addresses().get(Math.floorMod(failures.get(), config.addresses().size()));
  }

  Optional<String> user() {
    return config.user();
  }

  /** Returns the password or token, if one is configured. Valid inside {@link #call}. */
  Optional<String> secret() {
    return config.secret().map(_ -> secret);
  }

  /** Returns empty for plaintext. Valid inside {@link #call}. */
  Optional<SSLContext> tlsContext() {
    return Optional.ofNullable(tlsContext);
  }

  int timeoutMillis() {
    return (int) config.deadline().toMillis();
  }

  /** Opens a TCP connection without TLS. */
  Socket connect() throws IOException {
    ServerAddress address = address();
    Socket socket = new Socket(address.host(), address.port());
    socket.setTcpNoDelay(true);
    return socket;
  }

  /** Completes the TLS handshake, or returns the socket itself if TLS is not configured. */
  Socket secure(Socket socket) throws IOException {
    if (config.tls().isEmpty()) {
      return socket;
    }
    SSLSocket secured = wrapInTls(socket);
    secured.startHandshake();
    return secured;
  }

  /**
   * Returns a TLS socket that will verify the target's host name. Requires TLS to be configured.
   */
  SSLSocket wrapInTls(Socket socket) throws IOException {
    SSLSocketFactory factory = tlsContext().orElseThrow().getSocketFactory();
    SSLSocket secured =
        (SSLSocket) factory.createSocket(socket, address().host(), socket.getPort(), true);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secured.setSSLParameters(parameters);
    return secured;
  }
}
