package dev.mpp.checkpoints;

import static dev.mpp.checkpoints.HostileServer.repeats;
import static dev.mpp.checkpoints.HostileServer.sends;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.checkpoints.HostileServer.Behaviour;
import dev.mpp.core.reachability.CheckpointProbeResult;
import dev.mpp.core.reachability.CheckpointProfile;
import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the gRPC health probe against real gRPC servers and misbehaving TCP servers. */
@ExtendWith(ProbeLeakDetector.class)
class GrpcProbeTest {

  private static CheckpointProbeResult probeGrpcServer(
      Optional<BindableService> service, String serviceName) throws Exception {
    return probeGrpcServer(ProbeTestSupport.LONG_TIMEOUT, service, serviceName);
  }

  private static CheckpointProbeResult probeGrpcServer(
      Duration timeout, Optional<BindableService> service, String serviceName) throws Exception {
    NioEventLoopGroup loop = new NioEventLoopGroup(1);
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .bossEventLoopGroup(loop)
            .workerEventLoopGroup(loop)
            .channelType(NioServerSocketChannel.class)
            .directExecutor();
    service.ifPresent(builder::addService);
    Server server = builder.build().start();
    try {
      return runProbe(timeout, server.getPort(), serviceName, false);
    } finally {
      server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).await(5, TimeUnit.SECONDS);
    }
  }

  private static CheckpointProbeResult runProbe(
      Duration timeout, int port, String service, boolean tls) throws Exception {
    return ProbeTestSupport.runProbe(
        timeout, "grpc", port, p -> p.withGrpc(new CheckpointProfile.Grpc(service, tls)));
  }

  private static CheckpointProbeResult probeHostileServer(
      Duration timeout, Behaviour behaviour, boolean tls) throws Exception {
    try (HostileServer server = new HostileServer(behaviour)) {
      return runProbe(timeout, server.port(), "", tls);
    }
  }

  private static Optional<BindableService> healthService(String service, ServingStatus status) {
    HealthStatusManager manager = new HealthStatusManager();
    manager.setStatus(service, status);
    return Optional.of(manager.getHealthService());
  }

  @Test
  void succeedsWhenStatusIsServing() throws Exception {
    CheckpointProbeResult result = probeGrpcServer(healthService("", ServingStatus.SERVING), "");
    assertTrue(result.ok(), result.message());
    assertEquals("the server is SERVING", result.message());
    assertEquals(
        "service \"orders\" is SERVING",
        probeGrpcServer(healthService("orders", ServingStatus.SERVING), "orders").message());
  }

  @ParameterizedTest
  @EnumSource(names = {"NOT_SERVING", "UNKNOWN", "SERVICE_UNKNOWN"})
  void failsOnAnyOtherStatus(ServingStatus status) throws Exception {
    CheckpointProbeResult result = probeGrpcServer(healthService("", status), "");
    assertFalse(result.ok());
    assertEquals("the server is " + status, result.message());
  }

  @Test
  void distinguishesMissingHealthServiceFromUnknownServiceName() throws Exception {
    assertEquals(
        "the server has no health service (grpc.health.v1.Health)",
        probeGrpcServer(Optional.empty(), "").message());
    assertEquals(
        "the server has no health status for service \"other\"",
        probeGrpcServer(healthService("", ServingStatus.SERVING), "other").message());
  }

  @Test
  void timesOutWhenCallIsNeverAnswered() throws Exception {
    BindableService unresponsiveService =
        new HealthGrpc.HealthImplBase() {
          @Override
          public void check(
              HealthCheckRequest request, StreamObserver<HealthCheckResponse> responseObserver) {
            // Deliberately never responds.
          }
        };
    ProbeTestSupport.assertTimedOut(
        probeGrpcServer(ProbeTestSupport.SHORT_TIMEOUT, Optional.of(unresponsiveService), "")
            .message());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failsInTimeWithoutHttp2Settings(boolean tls) throws Exception {
    // Run the probe with the long timeout first: loading the TLS classes takes longer than the
    // short timeout.
    assertFalse(probeHostileServer(ProbeTestSupport.LONG_TIMEOUT, Socket::close, tls).ok());

    assertFalse(
        probeHostileServer(ProbeTestSupport.SHORT_TIMEOUT, repeats(1000, (byte) 0), tls).ok());
    ProbeTestSupport.assertTimedOut(
        probeHostileServer(ProbeTestSupport.SHORT_TIMEOUT, HostileServer.neverResponds(), tls)
            .message());
  }

  @ParameterizedTest
  @ValueSource(strings = {"text", "pours", "hangs up", "endless settings"})
  void failsInTimeOnProtocolViolation(String scenario) throws Exception {
    Behaviour behaviour =
        switch (scenario) {
          case "text" -> sends("HTTP/1.1 400 Bad\r\n\r\n");
          case "pours" -> repeats(0, new byte[65_536]);
          case "endless settings" -> repeats(0, new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});
          default -> Socket::close;
        };
    assertFalse(probeHostileServer(ProbeTestSupport.SHORT_TIMEOUT, behaviour, false).ok());
  }

  @Test
  void reportsClosedPortAsRefused() throws Exception {
    CheckpointProbeResult result =
        runProbe(ProbeTestSupport.LONG_TIMEOUT, ProbeTestSupport.closedTcpPort(), "", false);
    assertTrue(result.message().contains("refused"), result.message());
  }

  @Test
  void failsOnPlaintextWhenTlsIsRequired() throws Exception {
    Behaviour plain = sends("hello, no TLS here\n".repeat(9));
    assertFalse(probeHostileServer(ProbeTestSupport.LONG_TIMEOUT, plain, true).ok());
  }
}
