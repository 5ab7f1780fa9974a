package dev.mpp.cli.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.mpp.TestProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs mpp-check with the arguments in keepalived.conf. keepalived itself would need IPVS. */
final class LvsCheckIT {
  @TempDir private Path directory;
  private ScriptedDeployment deployment;

  @BeforeEach
  void installCheck() throws IOException {
    deployment = new ScriptedDeployment();
    String script =
        deployment
            .readTemplate("mpp-check")
            .replace("/run/mpp-check", directory + "/state")
            .replace("-m 0.7", "-m 10");
    TestProcesses.write(directory.resolve("mpp-check"), script, "rwx------");
  }

  @AfterEach
  void stop() throws IOException {
    deployment.close();
  }

  /** Checks the first and then the second server, and returns results such as "UP, DOWN". */
  private String check(String kind) throws Exception {
    Matcher command =
        Pattern.compile("/mpp-check .* " + kind)
            .matcher(deployment.readTemplate("keepalived.conf"));
    List<String> results = new ArrayList<>();
    while (command.find()) {
      int status =
          new ProcessBuilder("sh", "-c", "." + command.group())
              .directory(directory.toFile())
              .start()
              .waitFor();
      results.add(status == 0 ? "UP" : "DOWN");
    }
    return String.join(", ", results);
  }

  @Test
  void keepsRoutingWithoutAnswersButDropsDeadServer() throws Exception {
    assertEquals("DOWN, DOWN", check("rw"));
    deployment.answer("DOWN", "UP");
    assertEquals("DOWN, UP", check("rw"));
    deployment.answer("UNKNOWN", "overloaded");
    assertEquals("DOWN, UP", check("rw"));
    deployment.stopNodes();
    assertEquals("DOWN, UP", check("rw"));
    deployment.stopServer(deployment.second);
    assertEquals("DOWN, DOWN", check("rw"));
    deployment.startServer(deployment.second);
    assertEquals("DOWN, UP", check("rw"));
  }

  @Test
  void newWriterReplacesRememberedWriterButNewReaderJoins() throws Exception {
    deployment.answer("UNKNOWN", "UP");
    assertEquals("DOWN, UP", check("rw"));
    assertEquals("DOWN, UP", check("ro"));
    deployment.answer("UP", "UNKNOWN");
    assertEquals("UP, DOWN", check("rw"));
    assertEquals("UP, UP", check("ro"));
  }

  @Test
  void remembersSeveralWritersUntilRefusedOrOutdated() throws Exception {
    deployment.answer("UP", "UP");
    assertEquals("UP, UP", check("rw"));
    deployment.answer("UNKNOWN", "DOWN");
    assertEquals("UP, DOWN", check("rw"));
    deployment.stopNodes();
    assertEquals("UP, DOWN", check("rw"));
    try (var files = Files.newDirectoryStream(directory.resolve("state"))) {
      for (Path file : files) {
        Files.setLastModifiedTime(file, FileTime.fromMillis(0));
      }
    }
    assertEquals("DOWN, DOWN", check("rw"));
  }
}
