package dev.mpp.node.notify;

import static dev.mpp.TextAssertions.assertContains;

import dev.mpp.TestProcesses;
import dev.mpp.core.readiness.StandbyReadiness;
import dev.mpp.node.config.ConfigFixtures;
import dev.mpp.node.config.MppConfig;
import dev.mpp.testsupport.FloodingServer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests notification targets that never stop sending. */
final class OversizedReplyIT {
  private static final String MAIL =
      "kind: email, host: 127.0.0.1, port: %d, encryption: none, from: a@example.com, to: [b@example.com]";
  private static final String WEBHOOK = "kind: webhook, url: 'http://127.0.0.1:%d/'";

  @Test
  void readsEndlessRepliesWithinShippedHeap(@TempDir Path directory) throws Exception {
    TestProcesses.runWithShippedHeap(OversizedReplyIT.class, directory.toString());
  }

  public static void main(String[] arguments) throws Exception {
    Path directory = Path.of(arguments[0]);
    assertContains(sendToFlood(directory, MAIL, "220 ", "x"), "sent more than");
    assertContains(sendToFlood(directory, MAIL, "", "220-x\r\n"), "sent more than");
    assertContains(sendToFlood(directory, WEBHOOK, FloodingServer.HTTP_BODY, "x"), "200 xxx");
    assertContains(sendToFlood(directory, WEBHOOK, "HTTP/1.1 200 OK\r\n", "a:b\r\n"), "too big");
    Path script =
        TestProcesses.writeScript(
            directory.resolve("flood"), "head -c 300000000 /dev/zero; echo done\n");
    assertContains(send(directory, "kind: command, command: [" + script + "]"), "done");
  }

  private static String sendToFlood(Path directory, String keys, String prefix, String repeated)
      throws Exception {
    try (var server = new FloodingServer(prefix, repeated)) {
      return send(directory, keys.formatted(server.port()));
    }
  }

  private static String send(Path directory, String keys) throws Exception {
    MppConfig config =
        ConfigFixtures.config(
            directory,
            ConfigFixtures.minimal() + "notify: [{name: a, deadline: 60s, " + keys + "}]\n");
    var dependencies =
        new Notifier.Dependencies(
            () -> null,
            System::nanoTime,
            System::currentTimeMillis,
            _ -> {},
            "",
            _ -> {},
            List::of,
            StandbyReadiness.ProfileSource.NONE);
    try (var notifier =
        new Notifier(
            config.deployment(),
            config.site(),
            () -> List.of(config.site()),
            config.messages(),
            dependencies)) {
      return notifier.sendTest("", "ann").toString();
    }
  }
}
