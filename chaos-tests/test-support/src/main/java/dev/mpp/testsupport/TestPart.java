package dev.mpp.testsupport;

import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;

/**
 * A named set of tests, as a file in {@code chaos-tests/parts} defines it. docs/testing.md
 * describes the keys.
 *
 * @param minutes the duration on two cores; a leading {@code ~} marks an estimate
 * @param covers packages without the prefix {@code dev.mpp}, and paths that contain a slash; each
 *     includes everything below it
 * @param classes the simple names of its test classes
 * @param tag a JUnit tag that also selects test methods of other parts' classes, or empty
 * @param needs what {@code scripts/test.sh} must install first
 * @param options additional Maven options
 * @param command a shell command that runs after the classes, or empty
 */
record TestPart(
    String name,
    String subject,
    Schedule schedule,
    String minutes,
    List<String> covers,
    List<String> classes,
    String tag,
    List<String> needs,
    List<String> options,
    String command) {
  static final String EXTENSION = ".properties";

  private static final Set<String> KEYS =
      Set.of(
          "subject", "schedule", "minutes", "covers", "classes", "tag", "needs", "options", "run");

  /** When a part runs. */
  enum Schedule {
    /** In {@code .ci/run}. */
    CI,
    /** In a job of its own, on each push. */
    PUSH,
    NIGHTLY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * Reads a part, whose name is that of the file.
   *
   * @throws IllegalArgumentException if a key or the schedule is unknown
   */
  static TestPart read(Path file) throws IOException {
    var values = new Properties();
    try (Reader reader = Files.newBufferedReader(file)) {
      values.load(reader);
    }
    for (String key : values.stringPropertyNames()) {
      if (!KEYS.contains(key)) {
        throw new IllegalArgumentException(file + " has the unknown key " + key);
      }
    }
    String schedule = values.getProperty("schedule", "push");
    return new TestPart(
        file.toFile().getName().replace(EXTENSION, ""),
        values.getProperty("subject", ""),
        Arrays.stream(Schedule.values())
            .filter(known -> known.toString().equals(schedule))
            .findFirst()
            .orElseThrow(
                () -> new IllegalArgumentException(file + " has the unknown schedule " + schedule)),
        values.getProperty("minutes", ""),
        readWords(values, "covers"),
        readWords(values, "classes"),
        values.getProperty("tag", ""),
        readWords(values, "needs"),
        readWords(values, "options"),
        values.getProperty("run", ""));
  }

  private static List<String> readWords(Properties values, String key) {
    return Arrays.stream(values.getProperty(key, "").split("\\s+"))
        .filter(word -> !word.isEmpty())
        .toList();
  }

  /** Returns whether {@link #covers} includes a file, given by its path in the checkout. */
  boolean isCovering(String file) {
    return covers.stream().anyMatch(entry -> includes(entry, file));
  }

  /** Returns whether an entry of {@link #covers} includes the file. */
  static boolean includes(String entry, String file) {
    return entry.contains("/")
        ? file.startsWith(entry)
        : file.matches(".*/src/main/[a-z]+/dev/mpp/" + entry.replace('.', '/') + "/.*");
  }
}
