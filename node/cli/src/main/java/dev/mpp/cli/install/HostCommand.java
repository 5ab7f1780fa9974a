package dev.mpp.cli.install;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The result of a program that ran on this host.
 *
 * @param output stdout and stderr, without surrounding whitespace
 */
public record HostCommand(boolean succeeded, String output) {
  private static final long TIMEOUT_SECONDS = 90;

  /** Runs a program without a shell, and kills it after 90 s. */
  public static HostCommand run(String... command) throws IOException {
    return run(new ProcessBuilder(command).redirectErrorStream(true));
  }

  private static HostCommand run(ProcessBuilder builder) throws IOException {
    Process process = builder.start();
    process.getOutputStream().close();
    var _ =
        process
            .onExit()
            .orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .exceptionally(_ -> process.destroyForcibly());
    try (InputStream stream = process.getInputStream()) {
      String output = new String(stream.readAllBytes(), StandardCharsets.UTF_8).strip();
      return new HostCommand(process.onExit().join().exitValue() == 0, output);
    }
  }

  /** Like {@link #run(String...)}, but discards stderr, which could split a line of stdout. */
  static HostCommand runForOutput(List<String> command) throws IOException {
    return run(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD));
  }

  /** Like {@link #run(String...)}, but throws with the program's output if the program fails. */
  public static void runOrThrow(String... command) throws IOException {
    HostCommand result = run(command);
    if (!result.succeeded()) {
      throw new IOException(String.join(" ", command) + " failed: " + result.output());
    }
  }
}
