package dev.mpp.node.mysql.sql;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One of the packaged SQL files, as one flavor sees it. The header of {@code prepare.sql} describes
 * the notation. Thread-safe.
 *
 * @param path the file's path below the resource directory {@code mysql}
 */
record PackagedScript(String path, boolean mariaDb) {
  private static final Pattern INCLUDE = Pattern.compile("(?m)^( *)SOURCE (\\S+); *$");
  private static final Map<PackagedScript, List<String>> STATEMENT_CACHE =
      new ConcurrentHashMap<>();

  /** The expression in {@code read-only.sql}, as one line. */
  static final String READ_ONLY_EXPRESSION =
      new PackagedScript("read-only.sql", true)
          .readForFlavor()
          .lines()
          .collect(Collectors.joining(" "));

  /**
   * Returns the statements of this file and of the files that it includes, without delimiters. The
   * only placeholder that is replaced is {@code read-only}.
   */
  List<String> statements() {
    return STATEMENT_CACHE.computeIfAbsent(
        this, _ -> splitStatements(assemble().replace("${read-only}", READ_ONLY_EXPRESSION)));
  }

  /** Returns the paths of the files that this file includes directly, in order. */
  List<String> includedPaths() {
    return INCLUDE.matcher(readForFlavor()).results().map(this::resolvePath).toList();
  }

  /** Replaces each {@code SOURCE} line with its file, at the line's indentation. */
  String assemble() {
    return INCLUDE
        .matcher(readForFlavor())
        .replaceAll(
            include -> {
              String included = new PackagedScript(resolvePath(include), mariaDb).assemble();
              return Matcher.quoteReplacement(
                  included.indent(include.group(1).length()).stripTrailing());
            });
  }

  private String resolvePath(MatchResult include) {
    return path.substring(0, path.lastIndexOf('/') + 1) + include.group(2);
  }

  /**
   * Reads the file without its unindented comments and the other flavor's SQL, and unwraps this
   * flavor's SQL.
   */
  private String readForFlavor() {
    String otherFlavor = "/\\*" + (mariaDb ? "!80000" : "M!") + "(?>.*?\\*/)";
    return read()
        .replaceAll("(?ms)^ *" + otherFlavor + "\n", "")
        .replaceAll("(?s)" + otherFlavor, "")
        .replaceAll("(?ms)^( *)/\\*(?:M!|!80000) (.*?) ?\\*/", "$1$2")
        .replaceAll("(?s)/\\*(?:M!|!80000)(.*?)\\*/", "$1")
        .replaceAll("(?m)^--.*\n", "");
  }

  private String read() {
    String resource = "/mysql/" + path;
    try (InputStream in = PackagedScript.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new IllegalStateException("resource " + resource + " is missing from mpp-mysql");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Splits a script into statements without delimiters, honoring {@code DELIMITER} commands. */
  private static List<String> splitStatements(String text) {
    List<String> statements = new ArrayList<>();
    StringBuilder current = new StringBuilder();
    String delimiter = ";";
    for (String line : text.lines().map(String::stripTrailing).toList()) {
      if (line.startsWith("DELIMITER ")) {
        delimiter = line.substring("DELIMITER ".length()).strip();
      } else {
        current.append(line).append('\n');
        if (line.endsWith(delimiter)) {
          statements.add(current.substring(0, current.length() - 1 - delimiter.length()).strip());
          current.setLength(0);
        }
      }
    }
    statements.removeIf(String::isEmpty); // These were statements for the other flavor.
    return List.copyOf(statements);
  }
}
