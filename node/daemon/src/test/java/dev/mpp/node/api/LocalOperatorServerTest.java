package dev.mpp.node.api;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.access.OperatorSocket;
import dev.mpp.core.event.SiteEvent.OperatorAllowAsync;
import dev.mpp.proto.v1.OperatorGrpc;
import dev.mpp.proto.v1.OperatorRequest;
import dev.mpp.view.snapshot.SnapshotFixtures;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the operator API on a real Unix socket. */
final class LocalOperatorServerTest {
  @Test
  void takesOperatorNameFromSocketAndNotFromRequest(@TempDir Path dataDir) throws Exception {
    FakeNodeControl control = new FakeNodeControl();
    EventLoopGroup eventLoop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    try (var server =
        new LocalOperatorServer(dataDir, control, () -> SnapshotFixtures.NOW_NANOS, () -> 0)) {
      server.start();
      for (String claimedName : List.of("somebody-else", "")) {
        ManagedChannel channel = connect(dataDir, eventLoop);
        var request = OperatorRequest.newBuilder().setUser(claimedName).setReason("test");
        request.getAllowAsyncBuilder();
        var _ = OperatorGrpc.newBlockingStub(channel).execute(request.build());
        channel.shutdownNow();
      }
    } finally {
      var _ = eventLoop.shutdownGracefully();
    }

    String expected = "local:" + Files.getOwner(dataDir).getName();
    assertEquals(
        List.of(expected, expected),
        control.submittedEvents.stream()
            .map(event -> ((OperatorAllowAsync) event).requestedBy())
            .toList());
  }

  private static ManagedChannel connect(Path dataDir, EventLoopGroup eventLoop) {
    return NettyChannelBuilder.forAddress(
            UnixDomainSocketAddress.of(OperatorSocket.path(dataDir)),
            InsecureChannelCredentials.create())
        .channelType(NioDomainSocketChannel.class, UnixDomainSocketAddress.class)
        .eventLoopGroup(eventLoop)
        .overrideAuthority("localhost")
        .withOption(ChannelOption.SO_KEEPALIVE, null)
        .build();
  }
}
