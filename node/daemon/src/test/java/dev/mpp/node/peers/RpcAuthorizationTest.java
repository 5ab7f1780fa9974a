package dev.mpp.node.peers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Message;
import dev.mpp.node.FreePorts;
import dev.mpp.node.api.FakeNodeControl;
import dev.mpp.node.api.OperatorServer;
import dev.mpp.node.wire.GrpcTransport;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.PeerExchangeGrpc;
import dev.mpp.tls.PeerAuthorizer;
import dev.mpp.tls.RecordingRejectionListener;
import dev.mpp.tls.SiteTls;
import dev.mpp.tls.TestCertificates;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests every RPC of the peer exchange and the operator API with each kind of certificate. */
final class RpcAuthorizationTest {
  private static final Path SECURITY_DOC = Path.of("../../docs/concepts/security.md");
  private static final String DEPLOYMENT = "shop";
  private static final ServiceDescriptor EXCHANGE = PeerExchangeGrpc.getServiceDescriptor();
  private static final ServiceDescriptor OPERATOR = OperatorGrpc.getServiceDescriptor();

  private static final Set<Status.Code> REFUSED =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.DEADLINE_EXCEEDED);

  @TempDir private Path dir;
  private final RecordingRejectionListener rejections = new RecordingRejectionListener();

  @Test
  void siteAndOperatorCertificatesAreLimitedToTheirApis() throws Exception {
    TestCertificates ca = new TestCertificates(dir.resolve("ca"), DEPLOYMENT);
    FakeNodeControl control = new FakeNodeControl();
    control.nextResults = FakeNodeControl.done("done");
    int port = FreePorts.next();
    try (GrpcTransport transport = GrpcTransport.secured(ca.siteTls("site1"), rejections);
        PeerExchangeFixture site =
            new PeerExchangeFixture(
                "site1",
                DEPLOYMENT,
                port,
                List.of(
                    PeerExchangeFixture.peer(
                        "site2", PeerExchangeFixture.loopback(FreePorts.next()))),
                transport);
        OperatorServer operators = control.startOperatorServer(transport, 0, DEPLOYMENT)) {
      assertAllCallsRefused(OPERATOR, operators.port(), ca.siteTls("site2"));
      assertEquals(List.of(), control.submittedEvents);
      assertAllCallsRefused(EXCHANGE, port, ca.operatorTls("eve"));
      assertEquals(List.of(), site.receivedViews);

      Map<String, Status.Code> allowed =
          callAllMethods(OPERATOR, operators.port(), ca.operatorTls("ann"));
      allowed.forEach(
          (call, code) -> assertTrue(code != Status.Code.UNAVAILABLE, () -> call + " " + allowed));
      // The status call comes last, after all the meaningless requests.
      assertEquals(Status.Code.OK, allowed.get("GetStatus"), allowed::toString);
    }
  }

  @Test
  void documentationListsEveryRpc() throws Exception {
    String table = Files.readString(SECURITY_DOC);
    for (ServiceDescriptor service : List.of(EXCHANGE, OPERATOR)) {
      for (MethodDescriptor<?, ?> method : service.getMethods()) {
        String name = "`" + method.getBareMethodName() + "`";
        assertTrue(table.contains(name), () -> SECURITY_DOC + " lacks " + name);
      }
    }
  }

  private void assertAllCallsRefused(ServiceDescriptor service, int port, SiteTls clientTls) {
    callAllMethods(service, port, clientTls)
        .forEach((call, code) -> assertTrue(REFUSED.contains(code), () -> call + " " + code));
    assertTrue(
        rejections.contains("the peer's certificate identifies " + clientTls.identity()),
        rejections.all()::toString);
  }

  /**
   * Sends an empty request to every method. A client rejected during the handshake gets
   * UNAVAILABLE.
   */
  private static Map<String, Status.Code> callAllMethods(
      ServiceDescriptor service, int port, SiteTls clientTls) {
    Map<String, Status.Code> answers = new TreeMap<>();
    try (GrpcTransport transport =
        GrpcTransport.secured(clientTls, new RecordingRejectionListener())) {
      ManagedChannel channel =
          transport.channelBuilder("127.0.0.1", port, PeerAuthorizer.anySite(DEPLOYMENT)).build();
      // The first handshake can take longer than the deadline of a call.
      Awaitility.await("the handshake ends")
          .until(
              () -> channel.getState(true),
              state ->
                  state == ConnectivityState.READY || state == ConnectivityState.TRANSIENT_FAILURE);
      List<MethodDescriptor<?, ?>> methods = new ArrayList<>(service.getMethods());
      methods.sort(Comparator.comparing(m -> "GetStatus".equals(m.getBareMethodName())));
      for (MethodDescriptor<?, ?> method : methods) {
        answers.put(
            String.valueOf(method.getBareMethodName()), callWithEmptyRequest(channel, method));
      }
      channel.shutdownNow();
    }
    return answers;
  }

  @SuppressWarnings("unchecked")
  private static Status.Code callWithEmptyRequest(
      ManagedChannel channel, MethodDescriptor<?, ?> method) {
    CompletableFuture<Status.Code> answer = new CompletableFuture<>();
    ClientCall<Message, Message> call =
        channel.newCall(
            (MethodDescriptor<Message, Message>) method,
            // Watch streams may send nothing, and some commands wait until their deadline.
            CallOptions.DEFAULT.withDeadlineAfter(1500, TimeUnit.MILLISECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(Message reply) {
            answer.complete(Status.Code.OK);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            answer.complete(status.getCode());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(
        (Message)
            ((MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller())
                .getMessagePrototype());
    call.halfClose();
    Status.Code code = answer.join();
    call.cancel("enough", null);
    return code;
  }
}
