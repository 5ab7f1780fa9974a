package dev.mpp.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * A rerun could hide a lost commit or a split brain, so only reviewed classes may ask for reruns.
 */
class RerunPolicyTest {
  /** Add a class only if none of its tests checks for lost commits or split brain. */
  private static final Set<String> MAY_BE_RERUN =
      Set.of("PeerExchangeIT", "NewLeaderIT", "SlowPollIT");

  @Test
  void onlyReviewedClassesAreTaggedTimingSensitive() throws IOException {
    Set<String> tagged = new TreeSet<>();
    try (Stream<Path> modules = Files.walk(Path.of("../.."), 2)) {
      for (Path sources :
          modules
              .map(module -> module.resolve("src/test/java"))
              .filter(Files::isDirectory)
              .toList()) {
        try (Stream<Path> files = Files.walk(sources)) {
          for (Path file : files.filter(Files::isRegularFile).toList()) {
            if (Files.readString(file).contains("@Tag(\"timing-sensitive\")")) {
              tagged.add(file.getFileName().toString().replace(".java", ""));
            }
          }
        }
      }
    }
    assertEquals(MAY_BE_RERUN, tagged);
  }
}
