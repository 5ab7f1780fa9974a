package dev.mpp.chaos.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Checks that cleanup kills leftover processes, but not an unrelated process that reuses a PID. */
@EnabledOnOs(OS.LINUX)
@Timeout(60)
class ProcessIdentityIT {
  @TempDir private Path folder;

  @Test
  void killsLeftoverProcess() throws IOException {
    ChildProcess child = startSleepProcess();
    assertEquals(
        List.of("sleeper (pid " + child.pid() + ")"),
        new ProcessLauncher(folder.resolve("records")).killLeftovers());
    assertEquals(Optional.empty(), ProcessIdentity.of(child.pid()));
    // Another thread of this JVM notices the exit slightly later.
    Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> !child.isAlive());
  }

  @Test
  void anotherProcessWithTheSamePidIsLeftAlone() throws IOException {
    ChildProcess child = startSleepProcess();
    Path record = folder.resolve("records/sleeper");
    ProcessIdentity real = ProcessIdentity.read(record).orElseThrow();
    Files.writeString(
        record, new ProcessIdentity(real.pid(), real.startTicks() - 1, real.bootId()).format());
    assertEquals(List.of(), new ProcessLauncher(folder.resolve("records")).killLeftovers());
    assertTrue(child.isAlive());
    child.kill();
    assertFalse(child.isAlive());
  }

  @Test
  void ignoresMalformedRecord() throws IOException {
    Path record = Files.writeString(folder.resolve("odd"), "12 what\n");
    assertEquals(Optional.empty(), ProcessIdentity.read(record));
  }

  private ChildProcess startSleepProcess() {
    return new ProcessLauncher(folder.resolve("records"))
        .start("sleeper", List.of("sleep", "50"), Map.of(), folder, folder.resolve("log"));
  }
}
