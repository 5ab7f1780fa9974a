package dev.mpp.node.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import dev.mpp.proto.v1.Heartbeat;
import dev.mpp.proto.v1.PeerExchangeGrpc;
import dev.mpp.proto.v1.PeerMessage;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.tls.PeerAuthorizer;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests the rejection of protobuf messages that would need too much heap once parsed. */
class MessageMemoryLimiterTest {
  private static final long UNLIMITED_BYTES = 1L << 40;

  private static long estimatedHeapBytes(Message message) throws Exception {
    CodedInputStream in = CodedInputStream.newInstance(message.toByteArray());
    return UNLIMITED_BYTES
        - MessageMemoryLimiter.remainingBudget(
            in, message.getDescriptorForType(), 0, UNLIMITED_BYTES);
  }

  private static PeerMessage messageWithEmptyPools(int count) {
    return PeerMessage.newBuilder()
        .setView(
            SiteView.newBuilder()
                .addAllPools(Collections.nCopies(count, PoolView.getDefaultInstance())))
        .build();
  }

  @Test
  void countsEmptySubmessagesAndUnknownFields() throws Exception {
    assertTrue(
        estimatedHeapBytes(messageWithEmptyPools(1_000_000)) > 150_000_000,
        "two bytes each on the wire");
    PeerMessage text =
        PeerMessage.newBuilder()
            .setView(SiteView.newBuilder().setVersion("r".repeat(1_000_000)))
            .build();
    assertTrue(
        estimatedHeapBytes(text) < 1_100_000, "a long text is not much more than its length");
    PeerMessage unknownFields =
        PeerMessage.newBuilder()
            .setUnknownFields(
                UnknownFieldSet.newBuilder()
                    .addField(
                        1_000,
                        UnknownFieldSet.Field.newBuilder()
                            .addLengthDelimited(ByteString.copyFrom(new byte[100]))
                            .build())
                    .build())
            .build();
    assertTrue(estimatedHeapBytes(unknownFields) > 100);
    RandomRecords records = new RandomRecords();
    for (int i = 0; i < 50; i++) {
      Message view = ViewCodec.encode(records.next(dev.mpp.core.model.SiteView.class));
      assertTrue(
          estimatedHeapBytes(view) < 100L * view.getSerializedSize() + 2_000, "an honest one");
    }
  }

  @Test
  void rejectsHeapExhaustingMessageAndKeepsServing() throws Exception {
    List<PeerMessage> received = new CopyOnWriteArrayList<>();
    try (GrpcTransport transport = GrpcTransport.plaintext()) {
      Server server =
          transport
              .serverBuilder(
                  new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                  "exchange",
                  PeerAuthorizer.anySite("test"))
              .addService(transport.wrapService("exchange", new Echo(received)))
              .build()
              .start();
      ManagedChannel channel =
          transport
              .channelBuilder("127.0.0.1", server.getPort(), PeerAuthorizer.anySite("test"))
              .build();
      try {
        // Just below the maximum serialized message size.
        int maxPools = (4 << 20) / 2 - 100;
        if (estimatedHeapBytes(messageWithEmptyPools(maxPools))
            > Runtime.getRuntime().maxMemory() / 8) {
          Throwable refused =
              assertThrows(
                      ExecutionException.class,
                      () -> sendAndReceive(channel, messageWithEmptyPools(maxPools)))
                  .getCause();
          assertEquals(
              Status.Code.RESOURCE_EXHAUSTED,
              ((StatusRuntimeException) refused).getStatus().getCode());
          assertEquals(List.of(), received);
        }
        replyOversized = true;
        if (estimatedHeapBytes(messageWithEmptyPools(maxPools))
            > Runtime.getRuntime().maxMemory() / 8) {
          assertThrows(
              ExecutionException.class, () -> sendAndReceive(channel, messageWithEmptyPools(1)));
        }
        replyOversized = false;
        received.clear();
        PeerMessage honest =
            PeerMessage.newBuilder().setHeartbeat(Heartbeat.newBuilder().setStamp(7)).build();
        assertEquals(honest, sendAndReceive(channel, honest));
      } finally {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination();
      }
    }
  }

  /** Whether the echo service replies with two million empty submessages. */
  private static volatile boolean replyOversized;

  private static PeerMessage sendAndReceive(ManagedChannel channel, PeerMessage message)
      throws Exception {
    CompletableFuture<PeerMessage> answer = new CompletableFuture<>();
    StreamObserver<PeerMessage> out =
        PeerExchangeGrpc.newStub(channel)
            .exchange(
                new StreamObserver<>() {
                  @Override
                  public void onNext(PeerMessage m) {
                    answer.complete(m);
                  }

                  @Override
                  public void onError(Throwable t) {
                    answer.completeExceptionally(t);
                  }

                  @Override
                  public void onCompleted() {}
                });
    out.onNext(message);
    return answer.get(60, TimeUnit.SECONDS);
  }

  private static final class Echo extends PeerExchangeGrpc.PeerExchangeImplBase {
    private final List<PeerMessage> received;

    Echo(List<PeerMessage> received) {
      this.received = received;
    }

    @Override
    public StreamObserver<PeerMessage> exchange(StreamObserver<PeerMessage> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(PeerMessage m) {
          received.add(m);
          responses.onNext(replyOversized ? messageWithEmptyPools((4 << 20) / 2 - 100) : m);
        }

        @Override
        public void onError(Throwable t) {}

        @Override
        public void onCompleted() {
          responses.onCompleted();
        }
      };
    }
  }
}
