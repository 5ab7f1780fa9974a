package dev.mpp.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/**
 * Tests that a node exits cleanly and releases its ports. Uses a witness, which needs no database
 * server.
 */
class NodeShutdownIT extends LoopbackSitesTestBase {
  private final Map<String, Integer> witnessPorts = freePorts();

  private Path writeWitnessConfig() throws IOException {
    return writeConfig(
        commonYaml("quorum")
            + "sites:\n"
            + siteYaml("a", "127.0.1.1", "")
            + siteYaml("b", "127.0.2.1", "")
            + """
          - {name: w, address: 127.0.0.1, witness: true, ports: %s}
        services:
          - name: mysql.eraser.test
            rpo: availability
            mysql: {user: mpp, password-file: secret}
            sites:
              - {site: a, addresses: [127.0.1.1], pool: "name:pa;primary:127.0.1.1:%d"}
              - {site: b, addresses: [127.0.2.1], pool: "name:pb;primary:127.0.2.1:%d"}
        """
                .formatted(yaml(witnessPorts), FreePorts.next(), FreePorts.next())
            + checkpointsYaml("a", "b", "w"));
  }

  private Process startAndAwait(Path file, Callable<Boolean> condition) throws Exception {
    Process process = startNodeProcess("w", file);

    awaitCondition(
        Duration.ofSeconds(90), "it has begun", () -> !process.isAlive() || condition.call());
    assertTrue(process.isAlive(), readLog("w"));
    return process;
  }

  /**
   * Used on the operator port to detect the end of startup, because it is among the last to be
   * bound.
   */
  private static boolean isListening(int port) {
    try (Socket s = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return s.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  private void assertCleanExitOnSigterm(Process process) throws Exception {
    process.destroy();
    assertTrue(process.waitFor(60, TimeUnit.SECONDS), "it ended");
    assertEquals(0, process.exitValue(), readLog("w"));
  }

  @Test
  void sigtermExitsCleanlyDuringAndAfterStartup() throws Exception {
    Path file = writeWitnessConfig();
    assertCleanExitOnSigterm(startAndAwait(file, () -> Files.exists(dir.resolve("data/w"))));
    int operator = witnessPorts.get("operator");
    assertCleanExitOnSigterm(startAndAwait(file, () -> isListening(operator)));
    for (int port : witnessPorts.values()) {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
    }
  }

  /** The lease store rejects the empty data directory after the HTTP port is already bound. */
  @Test
  void failedStartReleasesAllPorts() throws Exception {
    Path file = writeWitnessConfig();
    Files.writeString(file, "site: w\n" + Files.readString(file));
    for (int i = 0; i < 3; i++) {
      assertThrows(Exception.class, () -> EmbeddedNode.start(file, reason -> {}).close());
      for (int port : witnessPorts.values()) {
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      }
    }
  }
}
