package dev.mpp.node.api;

import dev.mpp.access.OperatorSocket;
import dev.mpp.node.api.control.NodeControl;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the operator API on a Unix socket. File permissions admit root, the node's user and, if
 * the node runs in the group {@code mpp}, that group.
 */
public final class LocalOperatorServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalOperatorServer.class);

  /** Any other group, such as {@code users}, may have members who are not operators. */
  private static final String OPERATOR_GROUP = "mpp";

  private final EventLoopGroup eventLoop =
      new MultiThreadIoEventLoopGroup(
          1,
          Thread.ofPlatform().daemon().name("operator-socket").factory(),
          NioIoHandler.newFactory());
  private final Path dataDir;
  private final Path directory;
  private final Path socket;
  private final OperatorServer server;

  /** Creates the server without starting it. No other node may be using the data directory. */
  public LocalOperatorServer(
      Path dataDir, NodeControl control, LongSupplier nanoClock, LongSupplier wallMillis) {
    this.dataDir = dataDir;
    this.directory = OperatorSocket.directory(dataDir);
    this.socket = OperatorSocket.path(dataDir);
    SocketUsers users = new SocketUsers();
    var builder =
        NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
            .channelFactory(users::newServerChannel)
            .bossEventLoopGroup(eventLoop)
            .workerEventLoopGroup(eventLoop)
            // Removes a gRPC default that Unix sockets do not support.
            .withChildOption(ChannelOption.SO_KEEPALIVE, null);
    this.server = new OperatorServer(builder, users, control, nanoClock, wallMillis);
  }

  /** Starts listening. A failure is only logged, because failover does not depend on the socket. */
  public void start() {
    try {
      // A socket is created with the process's umask, so its directory is restricted first.
      Files.createDirectories(directory);
      String group = Files.readAttributes(directory, PosixFileAttributes.class).group().getName();
      Files.setPosixFilePermissions(
          directory,
          PosixFilePermissions.fromString(
              group.equals(OPERATOR_GROUP) ? "rwxr-x---" : "rwx------"));
      Files.deleteIfExists(socket); // A killed process leaves its socket behind.
      server.start();
      Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw----"));
      // Under the systemd unit's umask, the group cannot enter the data directory.
      var permissions = new HashSet<>(Files.getPosixFilePermissions(dataDir));
      if (group.equals(OPERATOR_GROUP) && permissions.add(PosixFilePermission.GROUP_EXECUTE)) {
        Files.setPosixFilePermissions(dataDir, permissions);
      }
    } catch (IOException e) {
      LOG.warn(
          "cannot listen on {}, so local commands must use the operator port: {}",
          socket,
          Objects.requireNonNullElse(e.getCause(), e).toString());
    }
  }

  @Override
  public void close() {
    server.close();
    var _ = eventLoop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2_000);
  }
}
