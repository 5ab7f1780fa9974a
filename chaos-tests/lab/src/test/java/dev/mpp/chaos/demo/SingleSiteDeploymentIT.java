package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.check.WriteAttempt;
import dev.mpp.chaos.client.WritabilityProbe;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.process.ChildProcess;
import dev.mpp.chaos.process.DatabaseServer;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Tests a single-site deployment with two real servers and a writer. Killing MPP must not affect
 * clients, and killing the ACTIVE server must cause a failover.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
@Tag("safety-deadline")
class SingleSiteDeploymentIT extends LoopbackDeploymentTestBase {
  private static final long TIMEOUT_SECONDS = 240;
  private static final String CONFIG =
      """
      deployment: alone
      site: site1
      sites:
        - {name: site1, address: 127.0.3.2}
      services:
        - name: db.example.com
          rpo: availability
          semi-sync: false
          replication: managed
          replication-account: {user: repl, password-file: ../secrets/repl, tls: false}
          mysql: {user: mpp, password-file: ../secrets/mpp}
          sites:
            - site: site1
              addresses: servers
              pool: "name:p;primary:127.0.1.1:%1$d;secondary:127.0.2.1:%1$d"
      """;

  SingleSiteDeploymentIT() {
    super(7_300);
  }

  @Test
  void staysWritableWithoutMppAndFailsOverLocally() throws Exception {
    DatabaseServer server1 = startDatabase(LabSite.SITE1, LabSite.SITE2);
    DatabaseServer server2 = startDatabase(LabSite.SITE2, LabSite.SITE2);
    String countQuery = "SELECT COUNT(*) FROM mpp.canary";
    BooleanSupplier replicaCaughtUp = () -> server2.run(countQuery).equals(server1.run(countQuery));
    ChildProcess node = startSiteNode();
    WritabilityProbe probe1 = startWriteProbe(LabSite.SITE1);
    WritabilityProbe probe2 = startWriteProbe(LabSite.SITE2);
    await("writes are accepted", TIMEOUT_SECONDS, probe1::isAccepting);
    awaitContinuityEnabled(1);
    await("the other one follows", TIMEOUT_SECONDS, replicaCaughtUp);

    long nodeKilledNanos = System.nanoTime();
    node.kill();
    // Long enough for several dead-man switch checks.
    awaitSecondsSince(System.nanoTime(), 25);
    assertTrue(probe1.isAccepting(), "it is writable without MPP");
    ChildProcess restartedNode = startSiteNode();
    awaitContinuityEnabled(2);
    assertAllWritesAccepted(probe1, nodeKilledNanos);

    await(
        "it has started",
        TIMEOUT_SECONDS,
        () ->
            readNodeLog().lastIndexOf(" runs, incarnation")
                > readNodeLog().lastIndexOf("unattended-writes"));
    // Gives the node time to become ready for signals.
    awaitSecondsSince(System.nanoTime(), 3);
    restartedNode.stop(Duration.ofSeconds(20));
    assertTrue(
        readNodeLog().contains("its server remains writable"),
        () -> "it ends in order\n" + diagnostics());
    awaitSecondsSince(System.nanoTime(), 12);
    ChildProcess unused = startSiteNode();
    awaitContinuityEnabled(3);
    assertAllWritesAccepted(probe1, nodeKilledNanos);
    System.out.println(
        "ALONE longest time between two writes: "
            + longestWritePauseMillis(probe1, nodeKilledNanos)
            + " ms");

    await("the other one follows", TIMEOUT_SECONDS, replicaCaughtUp);
    long serverKilledNanos = System.nanoTime();
    killDatabase(LabSite.SITE1);
    await("the other server takes over", TIMEOUT_SECONDS, probe2::isAccepting);
    System.out.println("ALONE failover inside: " + millisSince(serverKilledNanos) + " ms");
  }

  /**
   * MPP is killed and restarted with an mpp.yml that replaces its only server, which was left
   * writable, with another server.
   */
  @Test
  void blocksPromotionUntilOperatorForgetsServerLeftWritable() throws Exception {
    DatabaseServer server1 = startDatabase(LabSite.SITE1, LabSite.SITE1);
    DatabaseServer server2 = startDatabase(LabSite.SITE2, LabSite.SITE1);
    String singleServerConfig =
        CONFIG.formatted(ports.mysql()).replaceFirst(";secondary:[^\"]*", "");
    ChildProcess node = startNode("mpp", singleServerConfig);
    awaitContinuityEnabled(1);
    node.kill();

    ChildProcess unused = startNode("mpp", singleServerConfig.replace("127.0.1.1", "127.0.2.1"));
    String forget = "service forget 127.0.1.1:" + ports.mysql();
    await("it says what to do", TIMEOUT_SECONDS, () -> readNodeLog().contains("mpp " + forget));
    assertCliOutputContains("is not waiting for", "service forget 127.0.9.9:3306");
    assertCliOutputContains("causes split brain", forget + " --dry-run");
    // Longer than MPP waits for a server that fences itself.
    awaitSecondsSince(System.nanoTime(), 25);
    String readOnly = "SELECT @@read_only";
    assertNotEquals(server1.run(readOnly), server2.run(readOnly), "the one is open, the other not");

    killDatabase(LabSite.SITE1);
    assertCliOutputContains(
        "without verification: its unreplicated transactions are lost", forget + " --reason burnt");
    await("the other server is writable", 60, startWriteProbe(LabSite.SITE2)::isAccepting);
  }

  private void assertCliOutputContains(String expected, String arguments) throws IOException {
    String output = runCli("127.0.3.2", arguments);
    assertTrue(output.replaceAll("\\s+", " ").contains(expected), output);
  }

  private ChildProcess startSiteNode() throws IOException {
    return startNode("mpp", CONFIG.formatted(ports.mysql()));
  }

  /**
   * Waits until MPP has logged {@code times} times that it set up the ACTIVE server to stay
   * writable without MPP.
   */
  private void awaitContinuityEnabled(int times) {
    await(
        "told again",
        TIMEOUT_SECONDS,
        () ->
            readNodeLog().split("the server stays writable without MPP(?! for up to)", -1).length
                > times);
  }

  private static void assertAllWritesAccepted(WritabilityProbe probe, long sinceNanos) {
    var later = probe.attempts().stream().filter(a -> a.doneNanos() > sinceNanos);
    assertEquals(
        List.of(), later.filter(a -> a.outcome() != WriteAttempt.Outcome.ACCEPTED).toList());
  }

  private String readNodeLog() {
    try {
      return Files.readString(logFile("mpp"));
    } catch (IOException e) {
      return "";
    }
  }
}
