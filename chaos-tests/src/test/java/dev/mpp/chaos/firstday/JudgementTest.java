package dev.mpp.chaos.firstday;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.firstday.Day.Host;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Deadline;
import dev.mpp.chaos.process.Machine;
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

/** Real servers, and somebody who does by hand what MPP must never do: the judge has to see it. */
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(300)
class JudgementTest {
  @TempDir private Path folder;

  @Test
  void aSecondWritableServerAndALostRowAreSeen() {
    Console console = new Console(System.out);
    InstalledServer server = Machine.server(Optional.empty());
    try (Day day = new Day(folder, "case", server, Duration.ZERO, console)) {
      day.production("read_only=1");
      day.oneWriter();
      day.noWriteFailed();
      assertEquals(List.of(), wrong(day), "a pair in production is as it should be");

      day.replica().run("SET GLOBAL read_only = 0");
      long opened = System.nanoTime();
      assertTrue(
          Deadline.await(Duration.ofSeconds(30), () -> day.looks(Host.SITE2, opened).size() > 10));
      day.replica().run("SET GLOBAL read_only = 1");
      day.primary().run("DELETE FROM demo.ledger WHERE writer = 3 AND seq = 1");
      day.oneWriter();
      day.nothingLost();
      assertEquals(List.of("two writable servers", "lost rows"), wrong(day));
    }
  }

  private static List<String> wrong(Day day) {
    return day.figures.stream().filter(figure -> !figure.right()).map(Day.Figure::name).toList();
  }
}
