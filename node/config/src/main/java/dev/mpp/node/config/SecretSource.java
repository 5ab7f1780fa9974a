package dev.mpp.node.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Reads secrets from files, environment variables and commands. Error messages never contain the
 * secret.
 */
public final class SecretSource {
  /** The part of the source's text that contains the secret. */
  public enum Shape {
    /** The first line, as used for passwords. */
    FIRST_LINE,
    /** The whole text, as used for named keys in the format of other name servers. */
    WHOLE
  }

  /** The character stays in the secret, because a server's account may have been given it. */
  public static final String STRAY_CHARACTER_REMEDY =
      "if mpp mysql prepare has set this password, replace it with mpp mysql rotate-password; otherwise, remove the character";

  private static final long COMMAND_TIMEOUT_SECONDS = 5;
  private static final int MAX_FILE_BYTES = 1 << 20;
  private static final int BYTE_ORDER_MARK = 0xFEFF;

  /** A file whose changes are detected from its attributes. */
  public record FileSource(Path path, Shape shape) implements Secret.Source {
    @Override
    public String read() throws IOException {
      return readFile(path, shape);
    }

    @Override
    public Object version() throws IOException {
      BasicFileAttributes a = Files.readAttributes(path, BasicFileAttributes.class);
      return List.of(a.lastModifiedTime(), a.size(), String.valueOf(a.fileKey()));
    }
  }

  /**
   * The stdout of a command run without a shell. Stderr is discarded because it may contain the
   * secret.
   */
  public record CommandSource(List<String> commandLine, Path directory, Shape shape)
      implements Secret.Source {
    @Override
    public String read() throws IOException {
      Process process =
          new ProcessBuilder(commandLine)
              .directory(directory.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      process.getOutputStream().close();
      try (InputStream out = process.getInputStream()) {
        if (!process.waitFor(COMMAND_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
          throw new IOException(
              commandLine.getFirst() + " timed out after " + COMMAND_TIMEOUT_SECONDS + " s");
        }
        if (process.exitValue() != 0) {
          throw new IOException(
              commandLine.getFirst() + " exited with status " + process.exitValue());
        }
        // All output is in the pipe by now. Read only what is available, so that a grandchild
        // holding the pipe open cannot block this call.
        return extractSecret(out.readNBytes(out.available()), commandLine.getFirst(), shape);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted while waiting for " + commandLine.getFirst(), e);
      } finally {
        // Empty once the process has exited.
        List<ProcessHandle> children = process.descendants().toList();
        process.destroyForcibly();
        children.forEach(ProcessHandle::destroyForcibly);
      }
    }

    /** The configuration's check runs no command, so it has not seen the output. */
    @Override
    public Optional<String> findWarning(String value) {
      return findStrayCharacter(value)
          .filter(_ -> shape == Shape.FIRST_LINE)
          .map(
              character ->
                  "the output of %s has %s that counts as part of the secret (%s)"
                      .formatted(commandLine.getFirst(), character, STRAY_CHARACTER_REMEDY));
    }

    @Override
    public boolean runsCommand() {
      return true;
    }
  }

  private SecretSource() {}

  /**
   * Returns the file's first line or whole text, according to the shape. Throws if that is empty.
   */
  public static String readFile(Path path, Shape shape) throws IOException {
    return extractSecret(readBytes(path), path.toString(), shape);
  }

  /**
   * Returns the first line of a file that a command-line option names; empty for an empty file.
   *
   * @param option the option's name, for error messages
   */
  public static String readPassword(String option, Path file) throws IOException {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new IOException(option + ": " + file + " is missing or unreadable");
    }
    return decodeFirstLine(readBytes(file), option + ": " + file);
  }

  /**
   * Like {@link #readPassword}, but refuses a byte order mark or a control character, which would
   * otherwise become an invisible part of a password.
   */
  public static String readPlainPassword(String option, Path file) throws IOException {
    return requirePlain(readPassword(option, file), option + ": " + file);
  }

  /**
   * Returns the secret, or throws if it has a byte order mark or a control character.
   *
   * @param origin the source's name, for the error message
   */
  public static String requirePlain(String secret, String origin) throws IOException {
    Optional<String> stray = findStrayCharacter(secret);
    if (stray.isPresent()) {
      throw new IOException(
          "%s has %s; it must be UTF-8 text without such characters"
              .formatted(origin, stray.get()));
    }
    return secret;
  }

  /** Describes a character that an editor or an encoding probably added to a secret. */
  public static Optional<String> findStrayCharacter(String secret) {
    if (secret.indexOf(BYTE_ORDER_MARK) >= 0) {
      return Optional.of("a byte order mark (BOM)");
    }
    if (secret.indexOf(0) >= 0) {
      return Optional.of("a control character (NUL, as in UTF-16)");
    }
    return secret.chars().anyMatch(Character::isISOControl)
        ? Optional.of("a control character")
        : Optional.empty();
  }

  private static byte[] readBytes(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw new IOException(file + " is larger than 1 MiB, the limit for a file with a secret");
      }
      return bytes;
    }
  }

  private static String decodeFirstLine(byte[] bytes, String origin) throws IOException {
    int end = 0;
    while (end < bytes.length && bytes[end] != '\n' && bytes[end] != '\r') {
      end++;
    }
    return Utf8Text.decode(Arrays.copyOf(bytes, end), origin);
  }

  /** Returns the environment variable's value, and throws if it is not set. */
  public static String readEnvironment(String variable) throws IOException {
    String value = System.getenv(variable);
    if (value == null) {
      throw new IOException("environment variable " + variable + " is not set");
    }
    return value;
  }

  /**
   * Returns the first line or all of the UTF-8 text, according to the shape. Throws if that is
   * empty.
   *
   * @param origin the source's name, for error messages
   */
  private static String extractSecret(byte[] bytes, String origin, Shape shape) throws IOException {
    return switch (shape) {
      case FIRST_LINE -> {
        String line = decodeFirstLine(bytes, origin);
        if (line.isEmpty()) {
          throw new IOException("the first line of " + origin + " is empty");
        }
        yield line;
      }
      case WHOLE -> {
        String text = Utf8Text.decode(bytes, origin);
        if (text.isBlank()) {
          throw new IOException(origin + " is empty");
        }
        yield text;
      }
    };
  }
}
