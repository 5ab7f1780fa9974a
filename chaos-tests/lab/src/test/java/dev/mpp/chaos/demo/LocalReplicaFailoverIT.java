package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.SystemCommands;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs two sites with two real servers each. An operator switches over to the local replica, which
 * is then killed. The original server must become ACTIVE again, without a change of site or lost
 * rows.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
@Tag("safety-deadline")
class LocalReplicaFailoverIT {
  private static final int PORT_OFFSET = 9_700;
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  @TempDir private Path folder;

  @Test
  void switchesOverAndFailsOverWithinSite() {
    LabConsole console = new LabConsole(System.out);
    try (Lab demo =
        Demo.prepare(new LabDirectory(folder), PORT_OFFSET, 2, Optional.empty(), console)) {
      demo.startAll();
      LabSite site = demo.awaitReady();
      String originalActive = demo.server(site).address();
      String localReplica = demo.serverHosts(site).getLast().address();
      insertRow(demo, site);

      // The replica is eligible only after MPP has seen it with the transactions that the ACTIVE
      // server had a few polls earlier.
      String target = localReplica + ":" + demo.topology().ports().mysql();
      Awaitility.await()
          .atMost(TIMEOUT)
          .until(() -> switchover(demo, site, target, "--dry-run").exitCode() == 0);
      SystemCommands.Result result = switchover(demo, site, target, "--reason", "new disks");
      assertEquals(
          0, result.exitCode(), () -> result.output() + demo.node(site).runCli("journal").output());
      assertEquals(localReplica, demo.server(site).address());
      insertRow(demo, site);

      // Right after the switchover, no other server has the acknowledged commits yet.
      LabSite unused = demo.awaitReady();
      demo.control(ProcessKind.Action.KILL, ProcessKind.MYSQL, site);
      Awaitility.await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertTrue(
                      demo.server(site).address().equals(originalActive)
                          && !demo.server(site).isReadOnly(),
                      demo::describe));
      insertRow(demo, site);
      assertEquals(
          Optional.of("3"), demo.server(site).queryValue("SELECT COUNT(*) FROM demo.notes"));
      assertEquals(
          Optional.of(site),
          Awaitility.await().atMost(TIMEOUT).until(demo::activeSite, Optional::isPresent));
    }
  }

  private static SystemCommands.Result switchover(
      Lab demo, LabSite site, String target, String... extraArguments) {
    String[] command = {"switchover", "--to", target};
    return demo.node(site)
        .runCli(
            Stream.concat(Arrays.stream(command), Arrays.stream(extraArguments))
                .toArray(String[]::new));
  }

  private static void insertRow(Lab demo, LabSite site) {
    String unused = demo.server(site).run("INSERT INTO demo.notes (note) VALUES ('kept')");
  }
}
