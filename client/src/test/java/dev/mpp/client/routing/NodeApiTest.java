package dev.mpp.client.routing;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a faulty node can neither exhaust the application's memory nor block a watcher. */
@Timeout(60)
class NodeApiTest {
  /** The node sends the head, in which a bar is a line break, and then repeats the filler. */
  @ParameterizedTest
  @CsvSource({
    "200 OK|Content-Length: 9000000000||, [, exceeds",
    "200 OK|Transfer-Encoding: chunked||fffffff|, {, exceeds",
    "503 Busy||, x, exceeds",
    "200 OK|Endless: , x, ''",
    "200 OK|Content-Length: 10||, '', no complete response"
  })
  void abandonsEndlessResponseAndClosesConnection(String head, String filler, String problem)
      throws Exception {
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var served =
          CompletableFuture.runAsync(
              () -> serveUntilClosed(listener, head, filler), task -> new Thread(task).start());
      NodeApi api = connectTo(listener);
      var error =
          assertThrows(IOException.class, filler.isEmpty() ? api::read : () -> api.poll(""));
      assertTrue(error.toString().contains(problem), error::toString);
      served.get();
    }
  }

  @Test
  void receivesResponseWhileTheApplicationOccupiesTheCommonPool() throws Exception {
    int workers = ForkJoinPool.getCommonPoolParallelism();
    var occupied = new CountDownLatch(workers);
    var release = new Semaphore(0);
    try (var listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      for (int i = 0; i < workers; i++) {
        ForkJoinPool.commonPool()
            .execute(
                () -> {
                  occupied.countDown();
                  release.acquireUninterruptibly();
                });
      }
      occupied.await();
      new Thread(
              () ->
                  serveUntilClosed(
                      listener, "404 Not Found|Connection: close|Content-Length: 2||no", ""))
          .start();
      assertThrows(NodeApi.RefusedException.class, () -> connectTo(listener).poll(""));
    } finally {
      release.release(workers);
    }
  }

  @Test
  void derivesValidWatcherNameFromAnyPoolName() {
    assertTrue(ServiceNodes.watcherName("Bücher / ".repeat(20)).matches("[A-Za-z0-9._-]{1,64}"));
  }

  private static NodeApi connectTo(ServerSocket listener) {
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    return new NodeApi(
        http, URI.create("http://127.0.0.1:" + listener.getLocalPort()), "db", "test", null);
  }

  private static void serveUntilClosed(ServerSocket listener, String head, String filler) {
    try (Socket client = listener.accept()) {
      client.getInputStream().readNBytes(1);
      client.getOutputStream().write(("HTTP/1.1 " + head.replace("|", "\r\n")).getBytes(US_ASCII));
      while (!filler.isEmpty() || client.getInputStream().read() >= 0) {
        client.getOutputStream().write(filler.repeat(4096).getBytes(US_ASCII));
      }
    } catch (IOException e) {
      // The client has closed the connection.
    }
  }
}
