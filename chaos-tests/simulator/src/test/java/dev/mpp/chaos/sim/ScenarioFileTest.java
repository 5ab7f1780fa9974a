package dev.mpp.chaos.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each file in {@code src/test/resources/scenarios}, and compares the output of its steps with
 * the output that the file has recorded. See docs/testing.md.
 */
class ScenarioFileTest {
  private static final Path DIRECTORY = Path.of("src", "test", "resources", "scenarios");
  private static final String OUTPUT_PREFIX = "  |";

  static List<String> listFiles() throws IOException {
    String glob = System.getProperty("mpp.scenario", "*") + ".txt";
    List<String> names = new ArrayList<>();
    try (var files = Files.newDirectoryStream(DIRECTORY, glob)) {
      files.forEach(file -> names.add(file.getFileName().toString()));
    }
    return names.stream().sorted().toList();
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("listFiles")
  void showsTheRecordedScreens(String name, @TempDir Path configDirectory) throws Exception {
    Path file = DIRECTORY.resolve(name);
    String actual = run(file, configDirectory);
    if (Boolean.getBoolean("mpp.record")) {
      Files.writeString(file, actual);
    }
    assertEquals(Files.readString(file), actual, file + " (to record it again: -Dmpp.record=true)");
  }

  /** Returns the text of the file, with each step followed by its present output. */
  private static String run(Path file, Path configDirectory) throws IOException {
    StringBuilder text = new StringBuilder();
    List<String> lines = Files.readAllLines(file);
    try (var steps = new ScenarioSteps(configDirectory)) {
      for (int i = 0; i < lines.size(); i++) {
        String line = lines.get(i);
        if (line.startsWith(OUTPUT_PREFIX)) {
          continue;
        }
        text.append(line).append('\n');
        try {
          String output = line.isBlank() || line.startsWith("#") ? "" : steps.run(line);
          output
              .lines()
              .forEach(row -> text.append((OUTPUT_PREFIX + " " + row).stripTrailing() + "\n"));
        } catch (Exception | AssertionError e) {
          throw new AssertionError("%s:%d: %s: %s".formatted(file, i + 1, line, e), e);
        }
      }
    }
    return text.toString();
  }
}
