package dev.mpp.chaos.demo;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.chaos.lab.Lab;
import dev.mpp.chaos.lab.Part;
import dev.mpp.chaos.lab.Site;
import dev.mpp.chaos.process.Console;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Tool;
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
 * Two sites with two real servers each: an operator moves ACTIVE to the neighbour, which dies
 * later, and the role comes back; the site keeps it all the time, and no row is missing.
 */
@Tag("nightly")
@EnabledOnOs(value = OS.LINUX, architectures = "amd64")
@Timeout(900)
class NeighbourIT {
  private static final int SHIFT = 9_700;
  private static final Duration GENEROUS = Duration.ofMinutes(4);

  @TempDir private Path folder;

  @Test
  void theRoleMovesInsideASite() {
    Console console = new Console(System.out);
    try (Lab demo = Demo.prepare(new Folder(folder), SHIFT, 2, Optional.empty(), console)) {
      demo.up();
      Site site = demo.ready();
      String first = demo.server(site).address();
      String neighbour = demo.places(site).getLast().address();
      note(demo, site);

      // It has to have been seen with what the ACTIVE one had some polls ago.
      String to = neighbour + ":" + demo.production().ports().mysql();
      Awaitility.await()
          .atMost(GENEROUS)
          .until(() -> switchover(demo, site, to, "--dry-run").status() == 0);
      Tool.Answer said = switchover(demo, site, to, "--reason", "new disks");
      assertEquals(0, said.status(), () -> said.text() + demo.node(site).order("journal").text());
      assertEquals(neighbour, demo.server(site).address());
      note(demo, site);

      Site unused = demo.ready(); // at first nobody else has what it confirms
      demo.order(Part.Order.KILL, Part.MYSQL, site);
      Awaitility.await()
          .atMost(GENEROUS)
          .untilAsserted(
              () ->
                  assertTrue(
                      demo.server(site).address().equals(first) && !demo.server(site).readOnly(),
                      demo::describe));
      note(demo, site);
      assertEquals(Optional.of("3"), demo.server(site).ask("SELECT COUNT(*) FROM demo.notes"));
      assertEquals(
          Optional.of(site),
          Awaitility.await().atMost(GENEROUS).until(demo::active, Optional::isPresent));
    }
  }

  private static Tool.Answer switchover(Lab demo, Site site, String to, String... more) {
    String[] order = {"switchover", "--to", to};
    return demo.node(site)
        .order(Stream.concat(Arrays.stream(order), Arrays.stream(more)).toArray(String[]::new));
  }

  private static void note(Lab demo, Site site) {
    String unused = demo.server(site).run("INSERT INTO demo.notes (note) VALUES ('kept')");
  }
}
