package dev.mpp.dns.zonefile;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a master file into entries (RFC 1035 section 5.1), so that each can be read, and be wrong,
 * by itself: comments are left out, and parentheses join lines. A character stands for an octet.
 */
final class MasterEntries {
  /**
   * One of: text to keep, a comment, an open quote with the rest of its line, a line's end, any
   * other octet.
   */
  private static final Pattern PIECE =
      Pattern.compile(
          "(?s)(?<text>[^\r\n;()\"\\\\\0]++|\"(?:[^\"\\\\\n]|\\\\.)*+\"|\\\\[^\r\n])"
              + "|[;\"][^\n]*+|\r\n|.");

  /**
   * One directive or record as a single line.
   *
   * @param line where it begins, from 1
   */
  record Entry(int line, String text) {
    /** Whether its owner is that of the entry before. */
    boolean startsBlank() {
      return text.startsWith(" ") || text.startsWith("\t");
    }
  }

  private MasterEntries() {}

  /**
   * @param problems gets the line and what is wrong there; the entry is left out then
   */
  static List<Entry> of(String text, BiConsumer<Integer, String> problems) {
    List<Entry> entries = new ArrayList<>();
    StringBuilder entry = new StringBuilder();
    int line = 1;
    int startedAt = 1;
    int openedAt = 0;
    boolean broken = false;
    for (Matcher piece = PIECE.matcher(text + "\n"); piece.find(); ) {
      String kept = piece.group("text");
      char first = piece.group().charAt(0);
      String wrong = kept == null ? wrong(first, openedAt > 0) : null;
      if (wrong != null) {
        problems.accept(line, wrong);
        broken = true;
      }
      entry.append(kept == null ? " " : kept);
      if (first == '(' && openedAt == 0) {
        openedAt = line;
      } else if (first == ')') {
        openedAt = 0;
      } else if (first == '\r' || first == '\n') {
        line++;
        if (openedAt == 0) {
          if (!broken && !entry.toString().isBlank()) {
            entries.add(new Entry(startedAt, entry.toString()));
          }
          entry.setLength(0);
          broken = false;
          startedAt = line;
        }
      }
    }
    if (openedAt > 0) {
      problems.accept(openedAt, "this \"(\" is never closed; add a \")\"");
    }
    return entries;
  }

  /** What is wrong with a piece that is no text, or null. */
  private static @Nullable String wrong(char first, boolean inParentheses) {
    return switch (first) {
      case '(' -> inParentheses ? "\"(\" within parentheses; remove one" : null;
      case ')' -> inParentheses ? null : "\")\" without \"(\"; remove it";
      case '"' -> "a quoted string does not end on its line; add the quote";
      case '\\' -> "the line ends in a backslash; remove it";
      case '\0' -> "an octet 0; this is no text file";
      default -> null;
    };
  }
}
