package dev.mpp.node.config.yaml;

import dev.mpp.node.config.yaml.YamlNode.Position;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds characters that look like a space or like nothing, as in text copied from a web page. YAML
 * reads them as letters, so the resulting errors appear elsewhere or quote a text that looks right.
 */
public final class InvisibleCharacters {
  private static final String INVISIBLE = "[\\p{Zs}\\u200B\\u2060&&[^ ]]";

  /** Matches such a character in the indentation or a key, after punctuation, or at the end. */
  private static final Pattern MISPLACED =
      Pattern.compile(
          "^[^:\"']*?(%1$s)|[:,\\[{] *+(%1$s)|(%1$s) *+(?:[,\\]}#]|$)".formatted(INVISIBLE));

  private InvisibleCharacters() {}

  /** Records an error for each line that has such a character where YAML expects a space. */
  public static void report(String text, ConfigProblemCollector findings) {
    List<String> lines = text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      Matcher found = MISPLACED.matcher(lines.get(i).split("(^| )#", 2)[0]);
      if (found.find()) {
        int index = Math.max(found.start(1), Math.max(found.start(2), found.start(3)));
        int character = lines.get(i).charAt(index);
        findings.addError(
            new Position(i + 1, index + 1),
            "this line has a %s (U+%04X), which YAML does not treat as a space"
                .formatted(Character.getName(character).toLowerCase(Locale.ROOT), character),
            "replace it with an ordinary space, or delete it");
      }
    }
  }
}
