package dev.mpp.cli.init;

import dev.mpp.cli.terminal.CliText;
import java.util.Set;

/** Formats untrusted text safely as YAML scalars and comments. */
public final class YamlQuoting {
  /** Words that some YAML parsers read as booleans or null. */
  private static final Set<String> RESERVED_WORDS =
      Set.of("true", "false", "yes", "no", "on", "off", "null", "y", "n");

  private YamlQuoting() {}

  /** Returns a single-line scalar, double-quoted unless the plain form is unambiguous. */
  public static String scalar(String text) {
    String sanitized = CliText.sanitize(text);
    boolean plain =
        sanitized.matches("<?[A-Za-z][A-Za-z0-9._/>-]*|[0-9]{1,3}(\\.[0-9]{1,3}){3}(:[0-9]+)?")
            && !RESERVED_WORDS.contains(sanitized.toLowerCase(java.util.Locale.ROOT));
    return plain ? sanitized : "\"" + sanitized.replace("\\", "\\\\").replace("\"", "\\\"") + "\"";
  }

  /** Returns the text as a sanitized, single-line YAML comment. */
  static String comment(String text) {
    return "# " + CliText.sanitize(text);
  }
}
