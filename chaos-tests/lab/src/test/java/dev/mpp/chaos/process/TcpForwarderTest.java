package dev.mpp.chaos.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests blocking of forwarded TCP connections and the lookup of a connection's client process. */
@Timeout(120)
class TcpForwarderTest {
  private final AtomicBoolean blocked = new AtomicBoolean();

  @Test
  void blockedConnectionHoldsDataAndCloseUntilHealed() throws IOException {
    try (ServerSocket backend = listen();
        ServerSocket frontend = listen();
        TcpForwarder _ = forward(frontend, backend);
        Socket client = connect(frontend);
        Socket server = backend.accept()) {
      blocked.set(true);
      client.getOutputStream().write(42);
      client.shutdownOutput();
      server.setSoTimeout(300);
      assertThrows(SocketTimeoutException.class, () -> server.getInputStream().read());

      blocked.set(false);
      server.setSoTimeout(60_000);
      assertEquals(42, server.getInputStream().read());
      assertEquals(-1, server.getInputStream().read());
    }
  }

  @Test
  void connectionOpenedWhileBlockedDoesNotReachServer() throws IOException {
    blocked.set(true);
    try (ServerSocket backend = listen();
        ServerSocket frontend = listen();
        TcpForwarder _ = forward(frontend, backend);
        Socket _ = connect(frontend)) {
      backend.setSoTimeout(300);
      assertThrows(SocketTimeoutException.class, backend::accept);
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void findsProcessThatOpenedConnection() throws IOException {
    long self = ProcessHandle.current().pid();
    long absent = Integer.MAX_VALUE;
    try (ServerSocket listener = listen();
        Socket _ = connect(listener);
        Socket accepted = listener.accept()) {
      assertEquals(Optional.of(self), SocketOwners.findClientPid(accepted, Set.of(absent, self)));
      assertEquals(Optional.empty(), SocketOwners.findClientPid(accepted, Set.of(absent)));
    }
  }

  private TcpForwarder forward(ServerSocket frontend, ServerSocket backend) {
    var target = Optional.of((InetSocketAddress) backend.getLocalSocketAddress());
    return new TcpForwarder(frontend, () -> target, Duration.ZERO, _ -> blocked::get);
  }

  private static ServerSocket listen() throws IOException {
    return LocalPorts.listen("127.0.0.1", 0, 5);
  }

  private static Socket connect(ServerSocket listener) throws IOException {
    return new Socket(listener.getInetAddress(), listener.getLocalPort());
  }
}
