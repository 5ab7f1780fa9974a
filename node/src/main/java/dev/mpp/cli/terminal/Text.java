package dev.mpp.cli.terminal;

import dev.mpp.core.text.Elapsed;
import dev.mpp.core.text.PlainText;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Words and widths. */
public final class Text {
  private Text() {}

  /** In one line that cannot steer the terminal, whoever wrote it. */
  public static String clean(String text) {
    return PlainText.line(text);
  }

  public static String left(String text, int width) {
    return text.length() >= width ? text : text + " ".repeat(width - text.length());
  }

  /** Broken between words so that no line is wider; a longer word is broken itself. */
  public static List<String> wrap(String text, int width) {
    List<String> lines = new ArrayList<>();
    String rest = text.stripTrailing();
    while (rest.length() > width) {
      int space = rest.lastIndexOf(' ', width);
      int end = space > 0 ? space : width;
      lines.add(rest.substring(0, end).stripTrailing());
      rest = rest.substring(end).stripLeading();
    }
    lines.add(rest);
    return lines;
  }

  /** As {@link #wrap}, with every line but the first one indented by two. */
  public static List<String> hanging(String text, int width) {
    String first = wrap(text, width).getFirst();
    List<String> lines = new ArrayList<>(List.of(first));
    String rest = text.substring(first.length()).strip();
    if (!rest.isEmpty()) {
      wrap(rest, width - 2).forEach(line -> lines.add("  " + line));
    }
    return lines;
  }

  /** At most so wide; what is missing is marked. */
  public static String cut(String text, int width) {
    return text.length() <= width ? text : text.substring(0, Math.max(0, width - 1)) + "…";
  }

  /** {@code 0.4 s}, {@code 12 s}, {@code 3 min}, {@code 5 h}. */
  public static String duration(long millis) {
    return Elapsed.text(millis);
  }

  public static String rtt(long micros) {
    return micros < 0 ? "-" : String.format(Locale.ROOT, "%.2f ms", micros / 1000.0);
  }

  public static String hostPort(String host, int port) {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  /** A constant of the wire without its type's prefix; one of a newer node is {@code ?}. */
  public static String name(Enum<?> constant) {
    String type = constant.getDeclaringClass().getSimpleName().replaceAll("(?<=.)([A-Z])", "_$1");
    String prefix = type.toUpperCase(Locale.ROOT) + "_";
    return constant.name().startsWith(prefix) ? constant.name().substring(prefix.length()) : "?";
  }
}
