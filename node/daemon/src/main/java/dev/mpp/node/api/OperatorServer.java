package dev.mpp.node.api;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import dev.mpp.node.api.control.NodeControl;
import dev.mpp.node.wire.Caller;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;

/** The operator API's gRPC server, with its own socket and virtual threads. */
public final class OperatorServer implements AutoCloseable {
  /** Generous, since the longest part of a request is its reason. */
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  private final ExecutorService executor =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("operator-", 0).factory());
  private final Server server;

  /**
   * Creates the server without starting it.
   *
   * @param builder the transport's builder for the listen address
   */
  public OperatorServer(
      ServerBuilder<?> builder,
      NodeControl control,
      LongSupplier nanoClock,
      LongSupplier wallMillis) {
    this(builder, new SocketUsers(), control, nanoClock, wallMillis);
  }

  /** Creates a server on a Unix socket, whose clients {@code socketUsers} identifies. */
  OperatorServer(
      ServerBuilder<?> builder,
      SocketUsers socketUsers,
      NodeControl control,
      LongSupplier nanoClock,
      LongSupplier wallMillis) {
    this.server =
        builder
            .executor(executor)
            .maxInboundMessageSize(MAX_REQUEST_BYTES)
            // Streaming clients send keepalives to detect a frozen node.
            .permitKeepAliveTime(5, TimeUnit.SECONDS)
            .intercept(new VerifiedUserInterceptor(socketUsers))
            .addService(new OperatorService(control, nanoClock, wallMillis, executor))
            .build();
  }

  /**
   * Starts listening.
   *
   * @throws IOException if the address cannot be bound
   */
  public void start() throws IOException {
    server.start();
  }

  public int port() {
    return server.getPort();
  }

  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination(2, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    executor.shutdown();
  }

  /**
   * Replaces each request's {@code user} with the operator named in the client certificate, if
   * there is one. On the local socket, the name is the client process's user with the prefix {@code
   * local:}, so that it cannot be mistaken for the name in a certificate.
   */
  private record VerifiedUserInterceptor(SocketUsers socketUsers) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      var operator = Caller.of(call.getAttributes()).identity();
      boolean local =
          call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR)
              instanceof UnixDomainSocketAddress;
      String socketUser =
          socketUsers
              .find(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
              .orElse("(unknown)");
      UnaryOperator<String> resolveUser =
          claimed ->
              operator
                  .map(identity -> identity.name())
                  .orElse(local ? "local:" + socketUser : claimed);
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        @Override
        public void onMessage(Q request) {
          super.onMessage(withUser(request, resolveUser));
        }
      };
    }

    /**
     * Returns a copy of the protobuf request with its {@code user} field set, or the request itself
     * if it has no such string field.
     */
    @SuppressWarnings("unchecked")
    private static <Q> Q withUser(Q request, UnaryOperator<String> resolveUser) {
      Message message = (Message) request;
      FieldDescriptor user = message.getDescriptorForType().findFieldByName("user");
      return user == null || user.getJavaType() != FieldDescriptor.JavaType.STRING
          ? request
          : (Q)
              message.toBuilder()
                  .setField(user, resolveUser.apply((String) message.getField(user)))
                  .build();
    }
  }
}
