package dev.mpp.cli.router;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.cli.CliRunner.mpp;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.TestProcesses;
import dev.mpp.cli.Main;
import dev.mpp.node.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mpp router} as a process, in front of servers that echo what they receive. */
final class RouterCommandIT {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  @TempDir private Path folder;
  @AutoClose private final CloseableStack resources = new CloseableStack();

  private final int port = FreePorts.next();

  /** Returns the address of a server that first sends its one-letter name. */
  private String startServer(char name) throws IOException {
    ServerSocket listener = resources.add(new ServerSocket(0, 10, LOOPBACK));
    Thread.startVirtualThread(
        () -> {
          try {
            while (true) {
              Socket client = listener.accept();
              Thread.startVirtualThread(() -> echo(client, name));
            }
          } catch (IOException e) {
            // The test has ended.
          }
        });
    return "127.0.0.1:" + listener.getLocalPort();
  }

  private static void echo(Socket client, char name) {
    try (client) {
      client.getOutputStream().write(toPacket(name));
      client.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException e) {
      // The router has closed the connection.
    }
  }

  private Process startRouter(String arguments) throws IOException {
    String jvm =
        "-XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED"
            + " -Dio.netty.transport.noNative=true";
    Process router =
        TestProcesses.javaProcess(jvm, Main.class, ("router " + arguments).split(" "))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("log").toFile())
            .start();
    resources.add((AutoCloseable) () -> router.destroyForcibly().waitFor());
    return router;
  }

  private void awaitLog(String... parts) {
    await().untilAsserted(() -> assertContains(Files.readString(folder.resolve("log")), parts));
  }

  private Socket connect(int routerPort) throws IOException {
    Socket client = resources.add(new Socket(LOOPBACK, routerPort));
    client.setSoTimeout(30_000);
    return client;
  }

  private Socket connectTo(char server, int routerPort) throws IOException {
    Socket client = connect(routerPort);
    assertReceives(server, client);
    return client;
  }

  private static void assertWorks(Socket client) throws IOException {
    client.getOutputStream().write(toPacket('x'));
    assertReceives('x', client);
  }

  private static void assertReceives(char payload, Socket client) throws IOException {
    assertArrayEquals(toPacket(payload), client.getInputStream().readNBytes(5));
  }

  private static byte[] toPacket(char payload) {
    return new byte[] {1, 0, 0, 0, (byte) payload};
  }

  @Test
  void waitsForANodeAndPinsItsPool() throws Exception {
    int nodePort = FreePorts.next();
    String server = startServer('a');
    Process router =
        startRouter("--service db.example.com --nodes 127.0.0.1:" + nodePort + " --port " + port);
    awaitLog("waiting, because no node reports db.example.com");

    resources.add(new StubNode(nodePort, server));
    awaitLog("pinned the servers " + server, "writes at 127.0.0.1:" + port);
    assertWorks(connectTo('a', port));
    router.destroy();
    assertEquals(143, router.waitFor());
  }

  @Test
  void appliesAChangedFileWithoutClosingConnections() throws Exception {
    String first = startServer('a');
    StubNode node = resources.add(new StubNode(0, first));
    Path file = folder.resolve("router.yml");
    String install = "router install --config " + file + " --nodes " + node.address();
    mpp(install + " --service db.example.com --port " + port).assertExit(0);
    startRouter("--config " + file + " --data-dir " + folder.resolve("data"));
    awaitLog("writes at 127.0.0.1:" + port);
    Socket client = connectTo('a', port);

    int secondPort = FreePorts.next();
    mpp(install + " --service crm.example.com --port " + secondPort).assertExit(0);
    awaitLog("crm.example.com: writes at 127.0.0.1:" + secondPort);
    assertWorks(connectTo('a', secondPort));
    assertWorks(client);

    String valid = Files.readString(file);
    Files.writeString(file, valid.replace("allow:", "alow:"));
    awaitLog("the previous configuration stays in use", "router.yml:8:5: unknown key \"alow\"");
    await().until(() -> !readResult().orElseThrow().isAccepted());
    assertWorks(client);
    Files.writeString(file, valid);
    await().until(() -> readResult().orElseThrow().isAccepted());

    // A client that waits for an unpinned writer continues as soon as that server is pinned.
    String second = startServer('b');
    node.reportPool(second, first);
    awaitLog("db.example.com: the nodes report " + second);
    Socket waiting = connect(port);
    mpp("router install --config", file).assertExit(0);
    assertReceives('b', waiting);
  }

  @Test
  void retriesAFileWhosePortWasTaken() throws Exception {
    StubNode node = resources.add(new StubNode(0, startServer('a')));
    Path file = folder.resolve("router.yml");
    mpp(
            "router install --service db.example.com --config %s --nodes %s --port",
            file, node.address(), port)
        .assertExit(0);
    int newPort = FreePorts.next();
    try (var _ = new ServerSocket(port, 1, LOOPBACK)) {
      assertEquals(
          1, startRouter("--config " + file + " --data-dir " + folder.resolve("data")).waitFor());
      awaitLog("cannot listen on 127.0.0.1:" + port);
      assertFalse(readResult().orElseThrow().isAccepted());
    }

    startRouter("--config " + file + " --data-dir " + folder.resolve("data"));
    awaitLog("writes at 127.0.0.1:" + port);
    try (var _ = new ServerSocket(newPort, 1, LOOPBACK)) {
      Files.writeString(file, Files.readString(file).replace("port: " + port, "port: " + newPort));
      awaitLog("cannot listen on 127.0.0.1:" + newPort);
      assertWorks(connectTo('a', port));
    }
    awaitLog("writes at 127.0.0.1:" + newPort);
    assertWorks(connectTo('a', newPort));

    // This is how mpp router install asks for a reload of an unchanged file.
    Files.delete(ReloadResult.locate(folder.resolve("data")));
    await().until(() -> readResult().isPresent());
    assertTrue(readResult().orElseThrow().isAccepted());
  }

  private Optional<ReloadResult> readResult() throws IOException {
    return ReloadResult.read(folder.resolve("data"));
  }
}
