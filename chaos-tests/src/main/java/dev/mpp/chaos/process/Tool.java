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

/** Programs of the system that do one thing and end. */
public final class Tool {
  private Tool() {}

  /**
   * What a program answered.
   *
   * @param status its exit status
   * @param text all that it printed
   */
  public record Answer(int status, String text) {
    /** Its text, or a {@link Trouble} with that when it failed. */
    public String orFail(String what) {
      if (status != 0) {
        throw new Trouble(what + " failed (exit " + status + "):\n" + text.strip());
      }
      return text;
    }

    /** What is no JSON is one text in it. */
    public JsonNode json() {
      try {
        return new ObjectMapper().readTree(text);
      } catch (IOException e) {
        return JsonNodeFactory.instance.textNode(text);
      }
    }
  }

  /** Runs it to its end, with more variables than this process has, and this input. */
  public static Answer answer(
      List<String> words, Map<String, String> environment, Path folder, String input) {
    ProcessBuilder builder = new ProcessBuilder(words).directory(folder.toFile());
    builder.redirectErrorStream(true).environment().putAll(environment);
    Process process = Io.get(builder::start);
    // When it ends before it has read all, its exit status and output say why.
    Io.aside(
        () -> {
          try (var in = process.outputWriter()) {
            in.write(input);
          }
        });
    String text =
        new String(Io.get(process.getInputStream()::readAllBytes), StandardCharsets.UTF_8);
    return new Answer(process.onExit().join().exitValue(), text);
  }

  /** Fails with what it said. */
  public static void run(List<String> words, String input) {
    String what = String.join(" ", words) + " " + input.replace("\n", "; ");
    answer(words, Map.of(), Path.of("/"), input).orFail(what.strip());
  }

  public static void run(String... words) {
    run(List.of(words), "");
  }

  /** Its output; empty when it failed. */
  public static Optional<String> ask(String... words) {
    return ask(Entrance.HERE, words);
  }

  /** The same in another network. */
  public static Optional<String> ask(Entrance where, String... words) {
    Answer answer = answer(where.before(List.of(words)), Map.of(), Path.of("/"), "");
    return answer.status == 0 ? Optional.of(answer.text) : Optional.empty();
  }

  /**
   * A program without which something cannot be done.
   *
   * @param named by the user; empty: {@code tool} where the system has it
   * @throws Trouble with the remedy when it is not there
   */
  public static Path needed(String tool, Optional<Path> named, String remedy) {
    String none = named.map(it -> it + " is no program").orElse(tool + " is not on the PATH");
    return named
        .or(() -> onPath(tool))
        .or(() -> Optional.of(Path.of("/usr/sbin", tool)))
        .filter(program -> Files.isExecutable(program) && !Files.isDirectory(program))
        .orElseThrow(() -> new Trouble(none, remedy))
        .toAbsolutePath();
  }

  /** Where a program of the system is. */
  public static Optional<Path> onPath(String tool) {
    return Stream.of(System.getenv().getOrDefault("PATH", "/usr/bin:/bin").split(":"))
        .filter(folder -> !folder.isBlank())
        .map(folder -> Path.of(folder, tool))
        .filter(Files::isExecutable)
        .findFirst();
  }
}
