package dev.mpp.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.mpp.chaos.lab.LabOptions;
import dev.mpp.chaos.process.LabDirectory;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code mpp compatibility} on the installed MariaDB. */
@Timeout(600)
class CompatibilityIT {
  @TempDir private Path directory;

  @Test
  void passesOnServerThatReportsUntestedSeries() throws Exception {
    JsonNode report = run("version=5.5.5-12.3.2-MariaDB", 0);
    assertEquals(Collections.nCopies(10, "PASS"), report.findValuesAsText("outcome"));
    assertEquals(List.of(), LabDirectory.files(directory));
  }

  @Test
  void failsAndKeepsLogsWhenDeadManSwitchCannotBeInstalled() throws Exception {
    JsonNode report = run("event_scheduler=DISABLED", 1);
    assertEquals(
        List.of("PASS", "PASS", "FAIL", "SKIP", "SKIP", "SKIP", "SKIP", "SKIP", "SKIP", "SKIP"),
        report.findValuesAsText("outcome"),
        report::toString);
    assertTrue(report.toString().contains("event_scheduler is DISABLED"), report::toString);
    assertFalse(LabDirectory.files(directory).isEmpty());
  }

  private JsonNode run(String serverOption, int expectedStatus) throws Exception {
    var output = new ByteArrayOutputStream();
    var command = new CompatibilityMain(new PrintStream(output, true, StandardCharsets.UTF_8));
    int status =
        LabOptions.commandLine(command, 2)
            .execute("--json", "--temp-dir=" + directory, "--option", serverOption);
    assertEquals(expectedStatus, status, output.toString(StandardCharsets.UTF_8));
    return new ObjectMapper().readTree(output.toByteArray());
  }
}
