package dev.mpp.testsupport;

import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the proxies and key-value stores that {@code ./mpp test --full} installs. A missing program
 * skips the calling test, or fails it if {@code CI=true}. Thread-safe.
 */
public final class RoutingPrograms {
  private RoutingPrograms() {}

  /**
   * Returns HAProxy 3.0 or later. Only Debian is sure to provide it, so its absence elsewhere skips
   * the test even in CI.
   */
  public static Path haproxy3() {
    return find("haproxy")
        .filter(program -> !isHaproxy2(program))
        .findFirst()
        .orElseGet(
            () -> isDebian() ? reportMissing("HAProxy 3") : abort("HAProxy 3 is not installed"));
  }

  private static boolean isDebian() {
    try {
      return Files.readAllLines(Path.of("/etc/os-release")).contains("ID=debian");
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns HAProxy 2.x, which only older distributions have. */
  public static Optional<Path> haproxy2() {
    return find("haproxy").filter(RoutingPrograms::isHaproxy2).findFirst();
  }

  /** Returns the first of the alternative programs that is installed. */
  public static Path require(String... names) {
    return Stream.of(names)
        .flatMap(RoutingPrograms::find)
        .findFirst()
        .orElseGet(() -> reportMissing(names[0]));
  }

  private static Stream<Path> find(String name) {
    String cache =
        System.getenv().getOrDefault("XDG_CACHE_HOME", System.getenv("HOME") + "/.cache") + "/mpp";
    List<String> directories =
        List.of(
            cache + "/haproxy-3/bin",
            cache + "/discovery/bin",
            System.getenv().getOrDefault("PATH", "/usr/bin"),
            "/usr/sbin");
    return directories.stream()
        .flatMap(list -> Stream.of(list.split(":", -1)))
        .map(directory -> Path.of(directory, name))
        .filter(Files::isExecutable);
  }

  private static boolean isHaproxy2(Path program) {
    try (var output = new ProcessBuilder(program.toString(), "-v").start().getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8).contains("Proxy version 2.");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path reportMissing(String name) {
    String message = name + " is not installed; run ./mpp test --full with micromamba on the PATH";
    assertNotEquals("true", System.getenv("CI"), message);
    return abort(message);
  }
}
