package dev.mpp.chaos.firstday;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.chaos.firstday.Day.Host;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Machine;
import dev.mpp.servers.InstalledServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * The one thing that every user does first, as {@code ./mpp chaos first-day} has it: a pair in
 * production gets under MPP, and its application does not notice. Times are for the command.
 */
@Tag("nightly")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(600)
class AdoptionSliceIT {
  @TempDir private Path folder;

  @Test
  void aPrimaryInProductionIsAdoptedWithoutAFailedWrite() {
    Console console = new Console(System.out);
    InstalledServer server = Machine.server(Optional.empty());
    try (Day day = new Day(folder, "case", server, Duration.ZERO, console)) {
      day.production("read_only=1", "log_slave_updates=ON");
      day.prepare(Host.SITE1, Host.SITE2);
      day.start(Host.values());
      day.becomesActive(Host.SITE1, Duration.ofMinutes(1));
      day.noWriteFailed();
      day.inStep(Host.SITE1, Host.SITE2);
      day.oneWriter();
      assertEquals(List.of(), day.figures.stream().filter(f -> !f.right()).toList());
    }
  }
}
