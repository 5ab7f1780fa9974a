package dev.mpp.dns;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;

/** Real programs of others, where they are installed. */
public final class Programs {
  private static final int PATIENCE_SECONDS = 60;

  private Programs() {}

  /** Its path; the test is skipped without it. */
  public static String need(String name) {
    Optional<Path> found =
        Arrays.stream((System.getenv("PATH") + ":/usr/sbin:/sbin").split(":"))
            .map(dir -> Path.of(dir, name))
            .filter(Files::isExecutable)
            .findFirst();
    Assumptions.assumeTrue(found.isPresent(), name + " is not installed");
    return found.orElseThrow().toString();
  }

  /** What it prints with these words, which have no blanks, and then these files as arguments. */
  public static String output(String name, String words, Path... files) throws Exception {
    List<String> command = new ArrayList<>(List.of(need(name)));
    command.addAll(List.of(words.split(" ")));
    Arrays.stream(files).map(Path::toString).forEach(command::add);
    return output(command);
  }

  /** Both streams; it must end. */
  private static String output(List<String> command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    try {
      String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (!process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
        throw new AssertionError(command + " does not end: " + said);
      }
      return said;
    } finally {
      process.destroyForcibly();
    }
  }
}
