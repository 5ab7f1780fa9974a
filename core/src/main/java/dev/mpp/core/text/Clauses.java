package dev.mpp.core.text;

import java.util.ArrayList;
import java.util.List;

/** Lays out a one-line message for screens that show one clause per line. */
public final class Clauses {
  private Clauses() {}

  /**
   * Splits the text at each semicolon that is followed by a space and is not inside parentheses.
   * Returns an empty list for an empty text.
   */
  public static List<String> split(String text) {
    List<String> clauses = new ArrayList<>();
    int start = 0;
    int depth = 0;
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == '(') {
        depth++;
      } else if (text.charAt(i) == ')') {
        depth = Math.max(0, depth - 1);
      } else if (depth == 0 && text.startsWith("; ", i)) {
        clauses.add(text.substring(start, i));
        start = i + 2;
      }
    }
    clauses.add(text.substring(start));
    return clauses.stream().filter(clause -> !clause.isBlank()).toList();
  }
}
