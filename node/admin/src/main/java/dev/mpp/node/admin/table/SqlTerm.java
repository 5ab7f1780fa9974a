package dev.mpp.node.admin.table;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A part of an expression as a server prints it in {@code information_schema}. Only parentheses and
 * {@code CASE} nest; operators have no precedence.
 *
 * @param text in lower case unless it is a name or a string; a string keeps its escapes
 * @param terms the contents of a {@link Type#CALL}, including its commas
 */
record SqlTerm(Type type, String text, List<SqlTerm> terms) {
  private static final int MAX_DEPTH = 100;

  private static final Pattern TOKEN =
      Pattern.compile(
          """
          '(?<string>(?:[^'\\\\]++|\\\\.|'')*+)' | `(?<name>(?:[^`]++|``)*+)` | "(?<ansi>(?:[^"]++|"")*+)"
          | (?<call>[\\w$]*+)\\( | (?<number>\\d++(?:\\.\\d*+)?+(?:e[+-]?\\d++)?+(?![\\w$]))
          | [\\w$\\P{ASCII}]++ | \\S""",
          Pattern.COMMENTS | Pattern.DOTALL);

  enum Type {
    STRING,
    NUMBER,
    /** A quoted identifier. */
    NAME,
    /** A keyword, an unquoted identifier, or one character of an operator. */
    WORD,
    /** A function call, {@code CASE}, or with an empty text, parentheses. */
    CALL
  }

  /** Returns empty if the expression is unbalanced or nested too deeply. */
  static Optional<List<SqlTerm>> parse(String expression, boolean isMariaDb) {
    // MySQL escapes the whole expression like a string.
    String sql = isMariaDb ? expression : expression.replaceAll("\\\\([\\\\'])", "$1");
    Deque<List<SqlTerm>> open = new ArrayDeque<>();
    open.push(new ArrayList<>());
    for (Matcher token = TOKEN.matcher(sql); token.find(); ) {
      SqlTerm term = of(token);
      if (term.isAnyOf(Set.of(")", "end"))) {
        open.pop();
      } else {
        open.element().add(term);
        if (term.type == Type.CALL) {
          open.push(term.terms);
        }
      }
      if (open.isEmpty() || open.size() > MAX_DEPTH) {
        return Optional.empty();
      }
    }
    return open.size() == 1 ? Optional.of(open.pop()) : Optional.empty();
  }

  private static SqlTerm of(Matcher token) {
    String lowerCase = token.group().toLowerCase(Locale.ROOT);
    if (token.group("string") != null) {
      return new SqlTerm(Type.STRING, token.group("string"), List.of());
    } else if (token.group("name") != null) {
      return new SqlTerm(Type.NAME, token.group("name").replace("``", "`"), List.of());
    } else if (token.group("ansi") != null) {
      return new SqlTerm(Type.NAME, token.group("ansi").replace("\"\"", "\""), List.of());
    } else if (token.group("call") != null || lowerCase.equals("case")) {
      return new SqlTerm(Type.CALL, lowerCase.replace("(", ""), new ArrayList<>());
    }
    return new SqlTerm(
        token.group("number") == null ? Type.WORD : Type.NUMBER, lowerCase, List.of());
  }

  /** Splits terms at the given words, which are dropped. The result has at least one part. */
  static List<List<SqlTerm>> split(List<SqlTerm> terms, Set<String> separators) {
    List<List<SqlTerm>> parts = new ArrayList<>(List.of(new ArrayList<>()));
    for (SqlTerm term : terms) {
      if (term.isAnyOf(separators)) {
        parts.add(new ArrayList<>());
      } else {
        parts.getLast().add(term);
      }
    }
    return parts;
  }

  boolean is(String word) {
    return type == Type.WORD && text.equals(word);
  }

  boolean isAnyOf(Set<String> words) {
    return type == Type.WORD && words.contains(text);
  }

  List<List<SqlTerm>> arguments() {
    return split(terms, Set.of(","));
  }
}
