package dev.mpp.node.publish;

import static dev.mpp.TextAssertions.assertContains;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.CloseableStack;
import dev.mpp.TestProcesses;
import dev.mpp.core.model.FaultCode;
import dev.mpp.node.publish.KeyValueServer.Software;
import dev.mpp.node.reconcile.Reconciler;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests publishing to real Consul, etcd and Valkey servers. */
final class KeyValuePublisherIT {
  private static final String FIRST = "192.0.2.1:3306";
  private static final String SECOND = "[2001:db8::2]:3307";

  @TempDir private Path directory;
  private final CloseableStack resources = new CloseableStack();
  private KeyValueServer server;
  private PublishingNode node;
  private String key;

  @AfterEach
  void stop() throws Exception {
    resources.close();
  }

  private void start(Software software) throws Exception {
    server = resources.add(new KeyValueServer(software, directory, false)).start();
    node = new PublishingNode(directory, "site1", server.configKeys());
    key = "mysql/master/" + node.config.service();
  }

  @Test
  void replacesOversizedOrMistypedRedisValue() throws Exception {
    start(Software.REDIS);
    String redisKey = key.replace('/', ':');
    server.runClient("setrange " + redisKey + " 300000000 x");
    server.runClient("lpush " + redisKey + ":port x");
    node.route(7, 1, FIRST).confirm();
    assertEquals(FIRST, server.get(key));
    assertEquals("3306", server.get(key + "/port"));
  }

  @ParameterizedTest
  @EnumSource
  void publishesOrchestratorKeysAndFollowsFailover(Software software) throws Exception {
    start(software);
    node.route(7, 50, FIRST).confirm();
    assertEquals(FIRST, server.get(key));
    assertEquals("192.0.2.1", server.get(key + "/ipv4"));

    node.route(8, 1, SECOND, FIRST).confirm();
    assertEquals(SECOND, server.get(key));
    assertEquals("2001:db8::2", server.get(key + "/hostname"));
    assertEquals("3307", server.get(key + "/port"));
    assertEquals("", server.get(key + "/ipv4"));
    assertEquals("2001:db8::2", server.get(key + "/ipv6"));
    assertEquals(SECOND + "," + FIRST, server.get(key + "/writers"));
    node.confirm();
    assertEquals(2, node.publisher.count(Reconciler.Result.ACCEPTED));
  }

  @ParameterizedTest
  @EnumSource
  void listsFitReadersAndKeepsThoseWithoutVerdict(Software software) throws Exception {
    start(software);
    node.route(7, 1, FIRST).checkReaders("c=UP", "b=UP", "a=UNKNOWN").confirm();
    assertEquals("b:3306,c:3306", server.get(key + "/readers"));
    node.checkReaders("c=DOWN", "b=UNKNOWN", "a=UNKNOWN").confirm();
    assertEquals("b:3306", server.get(key + "/readers"));

    var stale = new PublishingNode(directory, "site2", server.configKeys());
    stale.route(6, 1, SECOND).checkReaders("c=UP", "b=DOWN").run();
    assertEquals("b:3306", server.get(key + "/readers"), "older epoch");
    node.loseContact().checkReaders("c=DOWN", "b=DOWN").recheck();
    assertEquals("", server.get(key + "/readers"), "no writable server");
    node.route(7, 1, FIRST).checkReaders("c=UP", "b=DOWN").confirm();
    assertEquals("c:3306", server.get(key + "/readers"));
    assertEquals(FIRST, server.get(key));
  }

  @ParameterizedTest
  @EnumSource
  void reportsOutageAndRestoresKeysAfterRestartOrEdit(Software software) throws Exception {
    start(software);
    node.route(7, 1, FIRST).confirm();
    server.close();
    node.recheck();
    assertEquals(Optional.empty(), node.publisher.warning());
    node.advance(Duration.ofSeconds(6)).route(8, 1, SECOND).run();
    assertEquals(FaultCode.TARGET_OUT_OF_DATE, node.publisher.warning().orElseThrow().code());

    server.start();
    node.confirm();
    assertEquals(Optional.empty(), node.publisher.warning());
    assertEquals(SECOND, server.get(key));
    server.put(key, "edited");
    node.confirm();
    assertEquals(SECOND, server.get(key));
  }

  @ParameterizedTest
  @EnumSource
  void staleNodeDoesNotOverwriteNewerRouting(Software software) throws Exception {
    start(software);
    node.route(8, 20, SECOND).confirm();
    var stale = new PublishingNode(directory, "site2", server.configKeys());
    String status = stale.route(7, 900, FIRST).run();
    assertEquals(SECOND, server.get(key), "older epoch");
    assertContains(status, "supersedes");
    stale.route(8, 19, FIRST).run();
    assertEquals(SECOND, server.get(key), "older sequence");
    stale.route(9, 1, FIRST).loseContact().run();
    assertEquals(SECOND, server.get(key), "isolated node");
    stale.route(8, 15, SECOND).confirm();
    assertEquals("8/20/site1/" + SECOND, server.get(key + "/mpp"));
  }

  @ParameterizedTest
  @EnumSource
  void targetRejectsDelayedUpdate(Software software) throws Exception {
    start(software);
    var basedOnNoMark = node.prepareDelayedUpdate(6, "192.0.2.66");
    node.route(6, 1, FIRST).confirm();
    var basedOnOldMark = node.prepareDelayedUpdate(7, "192.0.2.66");
    node.route(8, 1, SECOND).confirm();
    List<Boolean> accepted = List.of(basedOnNoMark.call(), basedOnOldMark.call());
    assertEquals(SECOND, server.get(key));
    assertEquals(List.of(false, false), accepted);
  }

  @ParameterizedTest
  @EnumSource
  void authenticatesOverTlsAndPicksUpRotatedSecret(Software software) throws Exception {
    TargetCertificates.create(directory);
    server = resources.add(new KeyValueServer(software, directory, true)).start();
    Path secret = TestProcesses.writeSecret(directory.resolve("secret"), "outdated-secret");
    String login =
        software == Software.CONSUL ? "token-file: secret" : "user: mpp, password-file: secret";
    String keys = String.join(", ", server.configKeys(), login, TargetCertificates.TLS);
    node = new PublishingNode(directory, "site1", keys);
    String status = node.route(7, 1, FIRST).run();
    assertContains(
        status,
        switch (software) {
          case CONSUL -> "ACL not found";
          case ETCD -> "authentication failed";
          case REDIS -> "WRONGPASS";
        });
    assertFalse(status.contains("outdated-secret"), status);

    TestProcesses.writeSecret(secret, KeyValueServer.SECRET);
    node.confirm();
    assertEquals(FIRST, server.get("mysql/master/" + node.config.service()));
    TargetCertificates.assertWrongSettingsFail(directory, keys);
  }

  @ParameterizedTest
  @EnumSource
  void movesToNextAddressWhenFirstHangs(Software software) throws Exception {
    start(software);
    var hanging = resources.add(new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    String keys = server.configKeys().replace("[", "['127.0.0.1:" + hanging.getLocalPort() + "', ");
    node = new PublishingNode(directory, "site1", keys + ", deadline: 1s");
    assertContains(node.route(7, 1, FIRST).run(), "no response within 1000 ms");
    await().untilAsserted(node::confirm);
    assertEquals(FIRST, server.get(key));
    try (Socket abandoned = hanging.accept()) {
      abandoned.setSoTimeout(30_000);
      assertDoesNotThrow(
          () -> abandoned.getInputStream().readAllBytes(), "the publisher closes the connection");
    }
  }

  @Test
  void announcesEachNewWriterOnceOnRedisChannel() throws Exception {
    start(Software.REDIS);
    Socket subscriber = resources.add(new Socket("127.0.0.1", server.port()));
    subscriber.setSoTimeout(30_000);
    subscriber
        .getOutputStream()
        .write(("SUBSCRIBE " + key.replace('/', ':') + "\r\n").getBytes(UTF_8));
    var replies = new BufferedReader(new InputStreamReader(subscriber.getInputStream(), UTF_8));
    assertTrue(replies.lines().anyMatch(":1"::equals));
    node.route(7, 1, FIRST).confirm();
    node.route(8, 1, FIRST).confirm();
    node.route(9, 1, SECOND).confirm();
    assertEquals(
        List.of(FIRST, SECOND),
        replies.lines().filter(line -> line.contains(":330")).limit(2).toList());
  }
}
