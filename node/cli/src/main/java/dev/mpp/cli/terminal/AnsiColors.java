package dev.mpp.cli.terminal;

/** Applies ANSI colors if enabled. Callers must compute text widths before coloring. */
public record AnsiColors(boolean enabled) {
  public String bold(String text) {
    return withSgrCode(1, text);
  }

  /** Colors the text red. */
  public String bad(String text) {
    return withSgrCode(31, text);
  }

  /** Colors the text green. */
  public String good(String text) {
    return withSgrCode(32, text);
  }

  /** Colors the text yellow. */
  public String warning(String text) {
    return withSgrCode(33, text);
  }

  /** Colors text according to a state or health level. A stale ACTIVE is shown as a warning. */
  public String forStatus(String status, String text) {
    return switch (status) {
      case "ACTIVE", "SERVES" -> good(text);
      case "was ACTIVE", "STALLED", "RECOVERING", "OK_INFO", "OK_WARN", "OK_CRITICAL" ->
          warning(text);
      case "FAIL", "FAILED_ONLINE", "FAILED_OFFLINE", "UNREACHABLE" -> bad(text);
      default -> text;
    };
  }

  /**
   * Wraps text in an escape sequence.
   *
   * @param code an SGR parameter from ECMA-48, section 8.3.117
   */
  private String withSgrCode(int code, String text) {
    return enabled ? "\u001b[" + code + "m" + text + "\u001b[0m" : text;
  }
}
