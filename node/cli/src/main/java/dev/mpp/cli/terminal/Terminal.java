package dev.mpp.cli.terminal;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/**
 * The input and sanitized output streams of a command.
 *
 * @param in the operator's input
 * @param colour whether color escape sequences are allowed
 * @param zone the time zone for displayed times
 * @param interactive whether prompts and full-screen displays are possible
 * @param progress reports slow work on stderr
 */
public record Terminal(
    BufferedReader in,
    PrintWriter out,
    PrintWriter err,
    boolean colour,
    ZoneId zone,
    boolean interactive,
    ProgressPrinter progress) {
  private static final DateTimeFormatter DATE_TIME_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss");
  private static final DateTimeFormatter ZONED_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss z", Locale.ROOT);
  private static final DateTimeFormatter TIME_OF_DAY_FORMAT =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS");

  public Terminal {
    out = out instanceof SanitizingWriter ? out : new SanitizingWriter(out, colour);
    err = err instanceof SanitizingWriter ? err : new SanitizingWriter(err, colour);
  }

  /** Creates a terminal that reports only long steps as progress. */
  public Terminal(
      BufferedReader in,
      PrintWriter out,
      PrintWriter err,
      boolean colour,
      ZoneId zone,
      boolean interactive) {
    this(
        in, out, err, colour, zone, interactive, new ProgressPrinter(err, false, System::nanoTime));
  }

  /** Creates a non-interactive terminal for a file, pipe or test. */
  public Terminal(
      BufferedReader in, PrintWriter out, PrintWriter err, boolean colour, ZoneId zone) {
    this(in, out, err, colour, zone, false);
  }

  /** Uses the process's standard streams. Color requires a terminal and no {@code NO_COLOR}. */
  public static Terminal system() {
    Map<String, String> env = System.getenv();
    boolean tty = System.console() != null && System.console().isTerminal();
    boolean interactive = tty && !env.getOrDefault("TERM", "dumb").equals("dumb");
    boolean colour = interactive && env.getOrDefault("NO_COLOR", "").isEmpty();
    var progress = new ProgressPrinter(toWriter(System.err), isStderrTerminal(), System::nanoTime);
    var in = new InputStreamReader(System.in, StandardCharsets.UTF_8);
    return new Terminal(
        new BufferedReader(PausingStreams.wrap(in, progress)),
        toWriter(PausingStreams.wrap(System.out, progress)),
        toWriter(PausingStreams.wrap(System.err, progress)),
        colour,
        ZoneId.systemDefault(),
        interactive,
        progress);
  }

  private static PrintWriter toWriter(OutputStream stream) {
    return new PrintWriter(stream, true, StandardCharsets.UTF_8);
  }

  /** {@link System#console} describes only stdin and stdout. */
  private static boolean isStderrTerminal() {
    try {
      String device = Files.readSymbolicLink(Path.of("/proc/self/fd/2")).toString();
      return device.startsWith("/dev/pts/") || device.startsWith("/dev/tty");
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns a terminal that discards error output, except for progress reports. */
  public Terminal withoutDiagnostics() {
    var discard = new PrintWriter(Writer.nullWriter());
    return new Terminal(in, out, discard, colour, zone, interactive, progress);
  }

  /** Returns a text styler that emits ANSI codes only if color is enabled. */
  public AnsiColors paint() {
    return new AnsiColors(colour);
  }

  public String formatDateTimeWithZone(long wallMillis) {
    return ZONED_FORMAT.format(Instant.ofEpochMilli(wallMillis).atZone(zone));
  }

  /** Formats Unix milliseconds in the terminal's time zone, or returns an empty string for 0. */
  public String formatDateTime(long wallMillis) {
    return wallMillis == 0
        ? ""
        : DATE_TIME_FORMAT.format(Instant.ofEpochMilli(wallMillis).atZone(zone));
  }

  public String formatTimeOfDay(long wallMillis) {
    return TIME_OF_DAY_FORMAT.format(Instant.ofEpochMilli(wallMillis).atZone(zone));
  }

  /** Prints a prompt and returns whether the user typed the expected answer. */
  public boolean confirm(String question, String expectedAnswer) {
    print(question);
    try {
      return Objects.requireNonNullElse(in.readLine(), "").strip().equals(expectedAnswer);
    } catch (IOException e) {
      return false;
    }
  }

  public void print(String text) {
    out.print(text);
    out.flush();
  }
}
