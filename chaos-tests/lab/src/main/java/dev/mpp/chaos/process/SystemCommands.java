package dev.mpp.chaos.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Locates and runs short-lived system programs. */
public final class SystemCommands {
  private SystemCommands() {}

  /** The exit code of a program and its combined standard output and error. */
  public record Result(int exitCode, String output) {
    /**
     * Returns the output.
     *
     * @throws LabException with the output if the exit code is not 0
     */
    public String orFail(String description) {
      if (exitCode != 0) {
        throw new LabException(description + " failed (exit " + exitCode + "):\n" + output.strip());
      }
      return output;
    }

    /** Parses the output as JSON, or returns it as a text node if it is not JSON. */
    public JsonNode json() {
      try {
        return new ObjectMapper().readTree(output);
      } catch (IOException e) {
        return JsonNodeFactory.instance.textNode(output);
      }
    }
  }

  /**
   * Runs a program to completion with additional environment variables and the given standard
   * input.
   */
  public static Result execute(
      List<String> command, Map<String, String> environment, Path folder, String input) {
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.redirectErrorStream(true).environment().putAll(environment);
    Process process = UncheckedIo.get(builder::start);
    // If the process exits before reading its input, its status and output explain why.
    UncheckedIo.runInBackground(
        () -> {
          try (var in = process.outputWriter()) {
            in.write(input);
          }
        });
    String output =
        new String(UncheckedIo.get(process.getInputStream()::readAllBytes), StandardCharsets.UTF_8);
    return new Result(process.onExit().join().exitValue(), output);
  }

  /**
   * Runs a program.
   *
   * @throws LabException with its output if it fails
   */
  public static void run(List<String> command, String input) {
    String description = String.join(" ", command) + " " + input.replace("\n", "; ");
    execute(command, Map.of(), Path.of("/"), input).orFail(description.strip());
  }

  public static void run(String... command) {
    run(List.of(command), "");
  }

  /** Runs a program and returns its output, or empty if it fails. */
  public static Optional<String> tryRun(String... command) {
    return tryRun(NetworkContext.CURRENT, command);
  }

  /** Runs a program in the given network and returns its output, or empty if it fails. */
  public static Optional<String> tryRun(NetworkContext network, String... command) {
    Result result = execute(network.wrapCommand(List.of(command)), Map.of(), Path.of("/"), "");
    return result.exitCode == 0 ? Optional.of(result.output) : Optional.empty();
  }

  /**
   * Locates a required program.
   *
   * @param explicitPath the user's choice; empty to search the PATH and /usr/sbin
   * @throws LabException with the remedy if it is missing
   */
  public static Path require(String tool, Optional<Path> explicitPath, String remedy) {
    String message =
        explicitPath.map(path -> path + " is not executable").orElse(tool + " is not on the PATH");
    return explicitPath
        .or(() -> onPath(tool))
        .or(() -> Optional.of(Path.of("/usr/sbin", tool)))
        .filter(program -> Files.isExecutable(program) && !Files.isDirectory(program))
        .orElseThrow(() -> new LabException(message, remedy))
        .toAbsolutePath();
  }

  /** Searches the PATH for an executable. */
  public static Optional<Path> onPath(String tool) {
    return Stream.of(System.getenv().getOrDefault("PATH", "/usr/bin:/bin").split(":"))
        .filter(folder -> !folder.isBlank())
        .map(folder -> Path.of(folder, tool))
        .filter(Files::isExecutable)
        .findFirst();
  }
}
