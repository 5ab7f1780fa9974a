package dev.mpp.chaos.onboarding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.chaos.process.LabNode;
import dev.mpp.chaos.process.SystemCommands.Result;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restarts a managed standby so that it reports an untested series, as after a package upgrade. */
@Timeout(600)
class ServerUpgradeIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String REMEDY = "allow-untested-series: [12.3]";

  @TempDir private Path directory;

  @Test
  void keepsServingAndFencingButRefusesSwitchoverUntilSeriesIsAccepted() {
    try (var fixture =
        new OnboardingFixture(
            directory,
            "upgrade",
            HostRequirements.findServer(Optional.empty()),
            Duration.ZERO,
            new LabConsole(System.out))) {
      // The stand-in version starts with the handshake prefix 5.5.5, which looks like a downgrade.
      fixture.setConfigValue(
          "more", OnboardingFixture.QUICK_RECOVERY_SETTINGS + "    readiness: {ignore: [VERSION]}");
      fixture.primary().appendOptions(OnboardingFixture.LOG_UPDATES_OPTION);
      fixture.startUnmanagedPair();
      fixture.prepare(Host.SITE1);
      fixture.replica().appendOptions(fixture.prepare(Host.SITE2));
      fixture.startNodes(Host.values());
      fixture.lab.awaitReady();

      fixture.restartReplica("version=5.5.5-12.3.2-MariaDB");
      LabNode node = fixture.node(Host.SITE1);
      awaitStatus(node, 1, REMEDY);
      assertRefused(
          fixture.runMysqlCommand(Host.SITE1, "prepare", fixture.hostAndPort(Host.SITE2)));
      assertRefused(
          node.runCli(
              fixture.lab.topology().switchoverArguments(fixture.site(Host.SITE2), "test")));

      fixture.replica().run("SET GLOBAL read_only = 0");
      Awaitility.await("the fence").atMost(TIMEOUT).until(fixture.replica()::isReadOnly);

      for (Host host : Host.values()) {
        String configuration = fixture.node(host).configuration();
        fixture
            .node(host)
            .configure(configuration.replace("hold-down:", REMEDY + "\n    hold-down:"));
      }
      Result reload = node.runCli("reload", "--all");
      assertEquals(0, reload.exitCode(), reload.output());
      awaitStatus(node, 0, "untested server series: MariaDB 12.3");
      fixture.expectHealthy();
      assertEquals(List.of(), fixture.results.stream().filter(result -> !result.right()).toList());
    }
  }

  private static void awaitStatus(LabNode node, int exitCode, String text) {
    Result status =
        Awaitility.await(text)
            .atMost(TIMEOUT)
            .pollInterval(Duration.ofSeconds(1))
            .until(
                () -> node.runCli("status"),
                result -> result.exitCode() == exitCode && mentions(result, text));
    System.out.println(status.output());
  }

  private static void assertRefused(Result result) {
    assertTrue(result.exitCode() != 0 && mentions(result, REMEDY), result.output());
  }

  private static boolean mentions(Result result, String text) {
    return result.output().replaceAll("\\s+", " ").contains(text);
  }
}
