package dev.mpp.cli.terminal;

import dev.mpp.core.text.PlainText;
import dev.mpp.proto.v1.HealthLevel;
import dev.mpp.proto.v1.ServerOverride;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerType;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Text formatting helpers for terminal output. */
public final class CliText {
  private static final Pattern FINAL_COMMAND =
      Pattern.compile(
          "(?<!\\S)mpp(?: [a-z][a-z-]*){1,2}(?: --[a-z-]+(?: [^-\\s][^\\s,;]*)?| [^\\s,;()]*[\\d.:][^\\s,;()]*)++$");

  private CliText() {}

  /** Converts untrusted text to a single line without control characters. */
  public static String sanitize(String text) {
    return PlainText.sanitizeLine(text);
  }

  public static String padRight(String text, int width) {
    return text.length() >= width ? text : text + " ".repeat(width - text.length());
  }

  /**
   * Wraps at spaces, splitting only words that are longer than the width. An absolute path is never
   * split, so that it can be copied.
   */
  public static List<String> wrap(String text, int width) {
    List<String> lines = new ArrayList<>();
    String rest = text.stripTrailing();
    while (rest.length() > width) {
      int space = rest.lastIndexOf(' ', width);
      int end = space > 0 ? space : rest.startsWith("/") ? rest.indexOf(' ') : width;
      if (end < 0) {
        break;
      }
      lines.add(rest.substring(0, end).stripTrailing());
      rest = rest.substring(end).stripLeading();
    }
    lines.add(rest);
    return lines;
  }

  /** Like {@link #wrap}, but indents continuation lines by two spaces. */
  public static List<String> wrapWithHangingIndent(String text, int width) {
    String first = wrap(text, width).getFirst();
    List<String> lines = new ArrayList<>(List.of(first));
    String rest = text.substring(first.length()).strip();
    if (!rest.isEmpty()) {
      wrap(rest, width - 2).forEach(line -> lines.add("  " + line));
    }
    return lines;
  }

  /**
   * Like {@link #wrapWithHangingIndent}, but keeps an {@code mpp} command with options at the end
   * of the text on one line, however long, so that it can be copied.
   */
  public static List<String> wrapKeepingCommand(String text, int width) {
    Matcher command = FINAL_COMMAND.matcher(text);
    if (text.length() <= width || !command.find()) {
      return wrapWithHangingIndent(text, width);
    }
    if (command.start() == 0) {
      return List.of(text);
    }
    var lines = new ArrayList<>(wrapWithHangingIndent(text.substring(0, command.start()), width));
    lines.add("  " + command.group());
    return lines;
  }

  /** Limits text to the width, ending with an ellipsis if it was shortened. */
  public static String truncate(String text, int width) {
    return text.length() <= width ? text : text.substring(0, Math.max(0, width - 1)) + "…";
  }

  public static String hostPort(String host, int port) {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  /**
   * Returns a protobuf enum constant without its type prefix, or {@code ?} for a value from a newer
   * node.
   */
  public static String enumName(Enum<?> constant) {
    String type = constant.getDeclaringClass().getSimpleName().replaceAll("(?<=.)([A-Z])", "_$1");
    String prefix = type.toUpperCase(Locale.ROOT) + "_";
    return constant.name().startsWith(prefix) ? constant.name().substring(prefix.length()) : "?";
  }

  /**
   * Formats an override as in {@code state=STANDBY weight=0 until 2026-11-21T10:00:00Z by ann:
   * reason}.
   */
  public static String formatOverride(ServerOverride o) {
    StringJoiner text = new StringJoiner(" ");
    if (o.getState() != ServerState.SERVER_STATE_UNSPECIFIED) {
      text.add("state=" + enumName(o.getState()));
    }
    if (o.getStatus() != HealthLevel.HEALTH_LEVEL_UNSPECIFIED) {
      text.add("status=" + enumName(o.getStatus()));
    }
    if (o.getType() != ServerType.SERVER_TYPE_UNSPECIFIED) {
      text.add("type=" + enumName(o.getType()));
    }
    if (o.hasWeight()) {
      text.add("weight=" + o.getWeight());
    }
    if (o.getUntilWallMillis() != 0) {
      text.add("until " + Instant.ofEpochMilli(o.getUntilWallMillis()));
    }
    String reasonSuffix = o.getReason().isEmpty() ? "" : ": " + o.getReason();
    return text.add("by " + o.getRequestedBy()) + reasonSuffix;
  }
}
