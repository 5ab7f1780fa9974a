package dev.mpp.node.admin.copy;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The shell command of a {@link PhysicalCopy}. Methods block.
 *
 * <p>Only this release's {@code mpp-seed-ssh} has a check mode. Any other program could ignore the
 * option and erase the server, including a wrapper, an edited copy or another program of that name.
 * The script is therefore recognized by its content, and a check runs the copy that is in this jar.
 */
record SeedCommand(String text) {
  private static final String SCRIPT = "mpp-seed-ssh";
  private static final Pattern PLAIN_PROGRAM = Pattern.compile("^[\\w./-]+(?= |$)");

  private static final String VARIABLE = "\\$(?:\\w++|\\{\\w++})";

  /** A shell word whose expansion runs nothing. It has no operator, redirection or comment. */
  private static final String WORD =
      "(?:[^\\s'\"\\\\$`;&|<>()#]|\\\\.|%s|'[^']*+'|\"(?:[^\"\\\\$`]|\\\\.|%1$s|\\$(?![({\\[\\\\]))*+\")++"
          .formatted(VARIABLE);

  private static final Pattern SIMPLE_COMMAND =
      Pattern.compile(
          "\\s*+(?<assignments>(?:\\w++=%s[ \\t]++)*+)(?<program>%1$s)(?<arguments>(?:[ \\t]++%1$s)*+)\\s*+"
              .formatted(WORD),
          Pattern.DOTALL);

  /** Throws an {@link IOException} if the command starts with a program that does not exist. */
  void requireInstalled() throws IOException {
    Matcher program = PLAIN_PROGRAM.matcher(text);
    if (program.find() && !CopyPrograms.isInstalled(program.group())) {
      throw new IOException(
          "--seed-command: " + program.group() + " is not an executable program on this host");
    }
  }

  ProcessBuilder createCopyProcess() {
    return new ProcessBuilder("/bin/sh", "-c", text);
  }

  /** Returns the process that checks the command's prerequisites; empty without a check mode. */
  Optional<ProcessBuilder> createCheckProcess(CopyPrograms programs) throws IOException {
    Matcher command = SIMPLE_COMMAND.matcher(text);
    if (!command.matches() || !runsOwnScript(command)) {
      return Optional.empty();
    }
    Path script = programs.writeFile(SCRIPT, new String(readOwnScript(), StandardCharsets.UTF_8));
    String check =
        command.group("assignments") + "bash \"$0\" --check" + command.group("arguments");
    return Optional.of(new ProcessBuilder("/bin/sh", "-c", check, script.toString()));
  }

  boolean hasCheckMode() throws IOException {
    Matcher command = SIMPLE_COMMAND.matcher(text);
    return command.matches() && runsOwnScript(command);
  }

  private static boolean runsOwnScript(Matcher command) throws IOException {
    String lookup = command.group("assignments") + "command -v -- " + command.group("program");
    Process shell =
        new ProcessBuilder("/bin/sh", "-c", lookup)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    Path program;
    try (InputStream output = shell.getInputStream()) {
      program = Path.of(new String(output.readAllBytes(), StandardCharsets.UTF_8).strip());
    }
    byte[] own = readOwnScript();
    return Files.isRegularFile(program)
        && Files.isReadable(program)
        && Files.size(program) == own.length
        && Arrays.equals(Files.readAllBytes(program), own);
  }

  private static byte[] readOwnScript() throws IOException {
    return Resources.toByteArray(Resources.getResource(SeedCommand.class, SCRIPT));
  }
}
