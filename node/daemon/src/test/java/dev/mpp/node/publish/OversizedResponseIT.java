package dev.mpp.node.publish;

import static dev.mpp.TextAssertions.assertContains;
import static dev.mpp.TextAssertions.assertNotContains;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mpp.TestProcesses;
import dev.mpp.node.config.PublishConfig;
import dev.mpp.testsupport.FloodingServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests publishers against targets whose responses would exhaust the heap or the stack. */
final class OversizedResponseIT {
  private static final String PROXYSQL =
      "proxysql, writer-hostgroup: 1, reader-hostgroup: 2, user: admin, password-env: PATH";
  private static final String HAPROXY = "haproxy, frontend: mysql, backend: mysql";
  private static final String TOO_LARGE = "the response is larger than";

  /** A MySQL greeting and the OK packet that ends the login. */
  private static final String MYSQL_LOGIN =
      packet(
              0,
              "\n8.0\0"
                  + "1234"
                  + "12345678\0"
                  + "\0\2!\0\0"
                  + "\0".repeat(13)
                  + "123456789012\0mysql_native_password\0")
          + packet(2, "\0\0\0\0\0\0\0");

  private record Attack(String kind, String prefix, String repeated, String error) {}

  private static final List<Attack> ATTACKS =
      List.of(
          new Attack("redis", "$300000000\r\n", "x", TOO_LARGE),
          new Attack("redis", "*2000000000\r\n", ":1\r\n", TOO_LARGE),
          new Attack("redis", "-", "x", TOO_LARGE),
          new Attack("redis", "", "*1\r\n", "nested"),
          new Attack(PROXYSQL, "\377\377\377\0", "x", TOO_LARGE),
          new Attack(
              PROXYSQL,
              MYSQL_LOGIN
                  + packet(1, "\1")
                  + packet(2, "\376")
                  + packet(3, "\1a\376\0\0\0\177\0\0\0\0")
                  + packet(4, "\376"),
              "",
              "declared length"),
          new Attack(HAPROXY, "", "a\n", TOO_LARGE),
          new Attack(HAPROXY, "", "a", TOO_LARGE),
          new Attack("consul", FloodingServer.HTTP_BODY + "[", "{},", TOO_LARGE),
          new Attack("consul", FloodingServer.HTTP_TRAILERS.replace("200", "500"), "a:b\r\n", ""),
          new Attack("etcd", "HTTP/1.1 200 OK\r\n", "a:b\r\n", ""),
          new Attack("etcd", httpResponse("[".repeat(500)), "", "nesting depth"),
          new Attack("etcd", httpResponse("[" + "{},".repeat(300_000) + "{}]"), "", "Token count"));

  @Test
  void rejectsResponsesOfManyTargetsWithinShippedHeap(@TempDir Path directory) throws Exception {
    TestProcesses.runWithShippedHeap(OversizedResponseIT.class, directory.toString());
  }

  public static void main(String[] arguments) throws Exception {
    for (Attack attack : ATTACKS) {
      try (var server = new FloodingServer(attack.prefix(), attack.repeated());
          var threads = Executors.newVirtualThreadPerTaskExecutor()) {
        String keys = "kind: %s, address: '127.0.0.1:%d'".formatted(attack.kind(), server.port());
        PublishConfig config = new PublishingNode(Path.of(arguments[0]), "site1", keys).config;
        Callable<String> read = () -> readError(config);
        for (var error : threads.invokeAll(Collections.nCopies(20, read))) {
          assertContains(error.get(), attack.error());
          assertNotContains(error.get(), "no response within");
        }
      }
    }
  }

  private static String readError(PublishConfig config) {
    var connector = new TargetConnector(config);
    PublishTarget target = RoutingPublisher.createTarget(config.settings(), connector);
    return assertThrows(IOException.class, () -> connector.call(target::read)).toString();
  }

  private static String packet(int sequence, String payload) {
    return (char) payload.length() + "\0\0" + (char) sequence + payload;
  }

  private static String httpResponse(String body) {
    return "HTTP/1.1 200 OK\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
  }
}
