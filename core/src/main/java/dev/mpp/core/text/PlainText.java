package dev.mpp.core.text;

/**
 * Sanitizes untrusted names and messages for display. Escape sequences could control a terminal, a
 * line break could forge a log line, and bidirectional control characters could disguise a name.
 *
 * <p>For display only. SQL statements quote names with {@code SqlQuoting}, which preserves them.
 */
public final class PlainText {
  private PlainText() {}

  /** Replaces every unprintable character, including line breaks, with a space. */
  public static String sanitizeLine(String text) {
    return sanitize(text, false);
  }

  /**
   * Like {@link #sanitizeLine(String)}, but also strips and truncates the text.
   *
   * @param maxLength the number of characters to keep, at least 1; {@code …} is appended if any are
   *     dropped
   */
  public static String sanitizeLine(String text, int maxLength) {
    String line = sanitizeLine(text.substring(0, Math.min(text.length(), 2 * maxLength))).strip();
    if (line.length() <= maxLength) {
      return line;
    }
    int end = Character.isHighSurrogate(line.charAt(maxLength - 1)) ? maxLength - 1 : maxLength;
    return line.substring(0, end) + "…";
  }

  /**
   * Limits the text to {@code maxLength} characters by replacing its middle with an ellipsis. Error
   * messages usually start with what failed and end with the cause, so both ends are kept.
   */
  public static String truncate(String text, int maxLength) {
    if (text.length() <= maxLength) {
      return text;
    }
    int tailLength = (maxLength - 1) / 2;
    return text.substring(0, maxLength - 1 - tailLength)
        + "…"
        + text.substring(text.length() - tailLength);
  }

  /** Like {@link #sanitizeLine(String)}, but keeps newlines. */
  public static String sanitizeLines(String text) {
    return sanitize(text, true);
  }

  private static String sanitize(String text, boolean keepNewlines) {
    if (isPrintableAscii(text)
        || text.codePoints().noneMatch(codePoint -> isUnprintable(codePoint, keepNewlines))) {
      return text;
    }
    StringBuilder result = new StringBuilder(text.length());
    text.codePoints()
        .forEach(
            codePoint ->
                result.appendCodePoint(isUnprintable(codePoint, keepNewlines) ? ' ' : codePoint));
    return result.toString();
  }

  private static boolean isPrintableAscii(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
        return false;
      }
    }
    return true;
  }

  private static boolean isUnprintable(int codePoint, boolean keepNewlines) {
    return !(keepNewlines && codePoint == '\n') && isUnprintable(codePoint);
  }

  /**
   * Returns whether the code point is a control or format character, a line separator or an
   * unpaired surrogate.
   */
  public static boolean isUnprintable(int codePoint) {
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
