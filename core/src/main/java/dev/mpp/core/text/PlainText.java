package dev.mpp.core.text;

/**
 * What servers, sites, files and people call themselves and say, as it may be shown. Escape
 * sequences would steer a terminal, a line break would forge a line of a log, and characters that
 * change the direction of writing would show another name than the one that is meant.
 *
 * <p>For showing only: statements get names by {@code SqlText}, which keeps them as they are.
 */
public final class PlainText {
  private PlainText() {}

  /** In one line, with a space for each character that nobody can see. */
  public static String line(String text) {
    return plain(text, false);
  }

  /**
   * As {@link #line(String)}, and cut.
   *
   * @param most characters, more than 0; one that is left out makes it end in {@code …}
   */
  public static String line(String text, int most) {
    String line = line(text.substring(0, Math.min(text.length(), 2 * most))).strip();
    if (line.length() <= most) {
      return line;
    }
    int end = Character.isHighSurrogate(line.charAt(most - 1)) ? most - 1 : most;
    return line.substring(0, end) + "…";
  }

  /** With at most so many characters, of which the last is {@code …} when some are left out. */
  public static String cut(String text, int most) {
    return text.length() <= most ? text : text.substring(0, most - 1) + "…";
  }

  /** As {@link #line(String)}, but it keeps its lines. */
  public static String lines(String text) {
    return plain(text, true);
  }

  private static String plain(String text, boolean lines) {
    if (text.codePoints().noneMatch(c -> hidden(c, lines))) {
      return text;
    }
    StringBuilder plain = new StringBuilder(text.length());
    text.codePoints().forEach(c -> plain.appendCodePoint(hidden(c, lines) ? ' ' : c));
    return plain.toString();
  }

  private static boolean hidden(int c, boolean lines) {
    return !(lines && c == '\n') && hidden(c);
  }

  /** Whether it is a control or format character, ends a line, or is half a character. */
  public static boolean hidden(int codePoint) {
    if (codePoint >= ' ' && codePoint < 0x7f) {
      return false;
    }
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.SURROGATE ->
          true;
      default -> false;
    };
  }
}
