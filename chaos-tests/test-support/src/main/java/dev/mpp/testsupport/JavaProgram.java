package dev.mpp.testsupport;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs the demo or the chaos lab in another JVM, with the class path of the calling test. */
public final class JavaProgram {
  private static final Duration TIMEOUT = Duration.ofMinutes(8);
  private static final Duration CLEANUP_TIMEOUT = Duration.ofSeconds(30);

  private JavaProgram() {}

  /** The exit status, standard output and standard error of a program that has exited. */
  public record Result(int status, String output, String errors) {}

  /**
   * Runs a main class and blocks until the program exits.
   *
   * @param home an existing directory for the deployment's data and the program's output
   * @throws AssertionError if the program is still running after eight minutes
   */
  public static Result run(Path home, Class<?> main, String... arguments)
      throws IOException, InterruptedException {
    Path output = home.resolve("stdout.log");
    Path errors = home.resolve("stderr.log");
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--enable-native-access=ALL-UNNAMED",
            "-XX:TieredStopAtLevel=1",
            "-Dmpp.home=" + home,
            "-cp",
            System.getProperty("java.class.path"),
            main.getName());
    builder.command().addAll(List.of(arguments));
    Process process =
        builder.redirectOutput(output.toFile()).redirectError(errors.toFile()).start();
    try {
      if (!process.waitFor(TIMEOUT)) {
        throw new AssertionError(
            main.getSimpleName() + " did not exit:\n" + Files.readString(errors));
      }
      return new Result(process.exitValue(), Files.readString(output), Files.readString(errors));
    } finally {
      // On SIGTERM the program stops its servers and removes its network namespaces.
      process.destroy();
      process.waitFor(CLEANUP_TIMEOUT);
    }
  }
}
