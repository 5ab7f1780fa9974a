package dev.mpp.node.admin.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.mpp.TestProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** In the commands, DIR stands for a directory with the script and variants of it. */
final class SeedCommandTest {
  private static final Path SCRIPT = Path.of("../../deploy/dist/mpp-seed-ssh").toAbsolutePath();

  @TempDir private Path dir;

  @BeforeEach
  void createPrograms() throws IOException {
    String script = Files.readString(SCRIPT);
    Files.createSymbolicLink(dir.resolve("mpp-seed-ssh"), SCRIPT);
    TestProcesses.write(dir.resolve("renamed copy"), script, "rwx------");
    TestProcesses.write(
        dir.resolve("edited"),
        script.replace("\nusage()", "\ntouch " + dir + "/ran\nusage()"),
        "rwx------");
    TestProcesses.write(dir.resolve("older"), script.replace("--check)", "--other)"), "rwx------");
    TestProcesses.writeScript(
        dir.resolve("wrapper/mpp-seed-ssh"), "touch %s/ran; exec %s \"$@\"".formatted(dir, SCRIPT));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DIR/mpp-seed-ssh",
        " DIR/mpp-seed-ssh --sudo\n",
        "'DIR/renamed copy' --ssh-config ~/.ssh/config",
        "PATH=DIR:$PATH mpp-seed-ssh --ssh-config \"${HOME}/a b\"",
        "DIR/mpp-seed-ssh --stop 'kill $(cat pid); touch DIR/ran' \\\n --start \"a && b\"",
      })
  void checksOwnScriptWithItsArguments(String text) throws Exception {
    var command = new SeedCommand(text.replace("DIR", dir.toString()).stripTrailing() + " -x\n");
    assertTrue(command.hasCheckMode());
    try (var programs = new CopyPrograms(Duration.ofMinutes(1))) {
      assertEquals(
          "mpp-seed-ssh: unknown option -x; see --help\n",
          TestProcesses.runForOutput(1, command.createCheckProcess(programs).orElseThrow()));
    }
    assertFalse(Files.exists(dir.resolve("ran")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "DIR",
        "DIR/missing",
        "DIR/edited",
        "DIR/older",
        "DIR/wrapper/mpp-seed-ssh",
        "PATH=DIR/wrapper:DIR mpp-seed-ssh",
        "touch DIR/ran DIR/mpp-seed-ssh",
        "DIR/mpp-seed-ssh; touch DIR/ran",
        "DIR/mpp-seed-ssh && touch DIR/ran",
        "DIR/mpp-seed-ssh | tee DIR/ran",
        "DIR/mpp-seed-ssh >DIR/ran",
        "DIR/mpp-seed-ssh\ntouch DIR/ran",
        "DIR/mpp-seed-ssh # it's\ntouch DIR/ran #'",
        "DIR/mpp-seed-ssh --stop $(touch DIR/ran)",
        "DIR/mpp-seed-ssh --stop \"$(touch DIR/ran)\"",
        "DIR/mpp-seed-ssh --stop \"`touch DIR/ran`\"",
        "A=$(touch DIR/ran) DIR/mpp-seed-ssh",
        "$(touch DIR/ran)DIR/mpp-seed-ssh",
      })
  void runsNothingOfAnyOtherCommand(String text) throws IOException {
    var command = new SeedCommand(text.replace("DIR", dir.toString()));
    assertFalse(command.hasCheckMode());
    try (var programs = new CopyPrograms(Duration.ofMinutes(1))) {
      assertTrue(command.createCheckProcess(programs).isEmpty());
    }
    assertFalse(Files.exists(dir.resolve("ran")));
  }
}
