package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.LabSite;
import dev.mpp.chaos.lab.ProcessKind;
import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks on two real sites that lost connections alone are not taken for a crash. */
@Tag("safety-deadline")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
class CrashDetectionIT {
  private static final int PORT_OFFSET = 8_540;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String FAILOVER_COUNT =
      "mpp_role_change_duration_seconds_count{kind=\"failover\"}";

  @TempDir private Path folder;

  @Test
  void failsOverWhenServerIsKilledButNotWhenSessionsAreKilled() {
    try (Lab demo =
        Demo.prepare(
            new LabDirectory(folder),
            PORT_OFFSET,
            1,
            Optional.empty(),
            new LabConsole(System.out))) {
      demo.startAll();
      LabSite site = demo.awaitReady();
      DatabaseServer server = demo.server(site);

      for (int round = 0; round < 6; round++) {
        if (round >= 3) {
          assertTrue(server.killSessionsOf("repl") > 0);
        }
        assertTrue(server.killSessionsOf("mpp") > 0);
        awaitNextHeartbeat(server);
        assertEquals(site, demo.awaitReady());
      }
      String states = readJournal(demo, site, "state");
      assertTrue(states.contains("-> ACTIVE"), states);
      assertFalse(states.contains("ACTIVE -> "), states);
      assertTrue(server.isWritable());

      demo.control(ProcessKind.Action.KILL, ProcessKind.MYSQL, site);
      for (LabSite observer : demo.sites()) {
        Awaitility.await("the failover's timeline at " + observer)
            .atMost(TIMEOUT)
            .untilAsserted(
                () ->
                    assertEquals(
                        Optional.of(1.0),
                        demo.metrics(observer)
                            .map(metrics -> metrics.samples().get(FAILOVER_COUNT))));
      }
      String timings = readJournal(demo, site, "timing");
      assertTrue(timings.contains("failover phases"), timings);
      assertTrue(demo.server(demo.peer(site)).isWritable());
    }
  }

  /** Waits until MPP has reconnected and committed again. */
  private static void awaitNextHeartbeat(DatabaseServer server) {
    String query = "SELECT REGEXP_SUBSTR(@@gtid_binlog_pos, '17[0-9]{8}-[0-9-]+')";
    Optional<String> before = server.queryValue(query);
    Awaitility.await("a heartbeat")
        .atMost(TIMEOUT)
        .until(() -> !server.queryValue(query).equals(before));
  }

  private static String readJournal(Lab demo, LabSite site, String kind) {
    return demo.node(site).runCli("journal", "--kind", kind).orFail("mpp journal");
  }
}
