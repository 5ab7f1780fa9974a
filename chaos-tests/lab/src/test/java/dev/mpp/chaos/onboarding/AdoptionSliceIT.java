package dev.mpp.chaos.onboarding;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.onboarding.OnboardingFixture.Host;
import dev.mpp.chaos.process.HostRequirements;
import dev.mpp.chaos.process.LabConsole;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the basic onboarding scenario of {@code ./mpp chaos onboarding}: MPP adopts a production
 * primary and replica without affecting the application. Timing checks are left to that command.
 */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
class AdoptionSliceIT {
  @TempDir private Path folder;

  @Test
  void aPrimaryInProductionIsAdoptedWithoutAFailedWrite() {
    LabConsole console = new LabConsole(System.out);
    InstalledServer server = HostRequirements.findServer(Optional.empty());
    try (OnboardingFixture onboarding =
        new OnboardingFixture(folder, "case", server, Duration.ZERO, console)) {
      onboarding.startUnmanagedPair("read_only=1", "log_slave_updates=ON");
      onboarding.prepare(Host.SITE1, Host.SITE2);
      onboarding.startNodes(Host.values());
      onboarding.expectActive(Host.SITE1, Duration.ofMinutes(1));
      onboarding.expectNoFailedWrites();
      onboarding.expectReplicaCaughtUp(Host.SITE1, Host.SITE2);
      onboarding.expectNoSplitBrain();
      assertEquals(List.of(), onboarding.results.stream().filter(f -> !f.right()).toList());
    }
  }
}
