package dev.mpp.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Compares CLI output with golden files, so that wording changes show up in review. Regenerate the
 * files with {@code -Dmpp.record=true}.
 */
public final class GoldenScreens {
  private static final Path FOLDER = Path.of("src", "test", "resources", "screens");

  private GoldenScreens() {}

  public static void assertScreen(String name, String screen) throws IOException {
    Path file = FOLDER.resolve(name + ".txt");
    if (Boolean.getBoolean("mpp.record")) {
      Files.createDirectories(FOLDER);
      Files.writeString(file, screen);
    }
    assertEquals(Files.readString(file), screen, file + " (to record it again: -Dmpp.record=true)");
  }

  /** Asserts that the output fits a terminal of the given size, leaving one line for the prompt. */
  public static void assertFits(String screen, int columns, int lines) {
    assertTrue(screen.lines().allMatch(l -> l.length() <= columns), screen);
    assertTrue(screen.lines().count() < lines, screen);
  }
}
