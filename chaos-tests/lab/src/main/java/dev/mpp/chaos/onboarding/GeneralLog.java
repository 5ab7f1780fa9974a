package dev.mpp.chaos.onboarding;

import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.LabDirectory;
import dev.mpp.chaos.process.LabException;
import dev.mpp.chaos.process.SqlScripts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the changes that one account made on a server, from its general query log. Each entry has a
 * session ID, a command and an argument, and may span several lines. The log omits statements
 * inside procedures, so a {@code CALL} is evaluated from the procedure's definition.
 */
final class GeneralLog {
  private static final String FILE = "general.log";

  /** The time, which MariaDB leaves out within a second; the session, command and argument. */
  private static final Pattern ENTRY =
      Pattern.compile(
          "(?:\\d{6} +[\\d:]+|\\d{4}-\\d\\d-\\d\\dT\\S+|\\t)\\t *(\\d+) ([A-Z][\\w ]*)\\t(.*)",
          Pattern.DOTALL);

  private static final Set<String> READ_ONLY_COMMANDS =
      Set.of(
          "Connect", "Init DB", "Quit", "Ping", "Statistics", "Reset stmt", "Close stmt", "Sleep");

  /** Statements that affect only their own session. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "(?:SELECT|SHOW|SIGNAL|SET"
              + " (?:SESSION|NAMES|AUTOCOMMIT|CHARACTER_SET_RESULTS|SQL_MODE|@@SESSION\\.)|SET"
              + " LOCK_WAIT_TIMEOUT|DO 1|ROLLBACK|COMMIT|START TRANSACTION READ ONLY)\\b.*",
          Pattern.DOTALL);

  private static final Pattern HARMFUL =
      Pattern.compile(
          "GET_LOCK|RELEASE_LOCK|INTO (?:OUT|DUMP)FILE|FOR UPDATE|\\bGLOBAL\\s+\\w+\\s*=|PERSIST");

  private static final Pattern CALL = Pattern.compile("CALL (\\w+\\.\\w+) ?\\([ ,]*\\)");

  /** Compound-statement keywords that have no effect of their own. */
  private static final Pattern CONTROL_FLOW_PREFIX =
      Pattern.compile(
          "^(?:(?:SET STATEMENT .*? FOR|BEGIN(?!$)|END CASE|END|CASE \\w+|WHEN THEN|ELSE|DECLARE \\w+ TEXT DEFAULT$"
              + "|DECLARE CONTINUE HANDLER FOR SQLEXCEPTION, NOT FOUND)(?: |$))+");

  /**
   * Matches string literals and comments. For executable comments it matches only the delimiters.
   */
  private static final Pattern LITERALS_AND_COMMENTS =
      Pattern.compile(
          "'(?:[^'\\\\]|\\\\.)*+'|/\\*M?!\\d*|/\\*.*?\\*/|\\*/|-- [^\\n]*", Pattern.DOTALL);

  /** Ends the first line that a server logs at startup. */
  private static final String STARTUP_MARKER = " started with:";

  /**
   * An account's activity.
   *
   * @param statements the number of statements sent
   * @param changes the statements that may have changed something
   */
  record Result(int statements, List<String> changes) {}

  private GeneralLog() {}

  /** Enables the general log from the server's next start. */
  static void enable(DatabaseServer server) {
    server.appendOptions("general_log=ON", "general_log_file=" + FILE, "log_output=FILE");
  }

  /** Starts an empty log. Sessions that are already open are no longer attributed to an account. */
  static void truncate(DatabaseServer server) {
    LabDirectory.deleteRecursively(server.dataDirectory().resolve(FILE));
    server.run("FLUSH LOCAL GENERAL LOGS");
  }

  /** Analyzes the log of a running server. */
  static Result read(DatabaseServer server, String user) {
    String query =
        "SELECT UPPER(CONCAT(ROUTINE_SCHEMA, '.', ROUTINE_NAME)), ROUTINE_DEFINITION"
            + " FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'PROCEDURE'";
    try (Connection root = server.connectAsRoot()) {
      Map<String, String> procedures =
          SqlScripts.rows(root, query).stream()
              .collect(Collectors.toMap(List::getFirst, List::getLast));
      return read(server.dataDirectory().resolve(FILE), user, procedures);
    } catch (SQLException e) {
      throw new LabException("the procedures of " + server.address() + " cannot be read: " + e);
    }
  }

  /**
   * Analyzes a log file.
   *
   * @param procedures the server's procedure definitions by {@code SCHEMA.NAME}
   */
  static Result read(Path log, String user, Map<String, String> procedures) {
    Set<String> sessions = new HashSet<>();
    List<String> changes = new ArrayList<>();
    int statements = 0;
    try (BufferedReader lines = Files.newBufferedReader(log, StandardCharsets.ISO_8859_1)) {
      String next = lines.readLine();
      while (next != null) {
        String first = next;
        StringBuilder entry = new StringBuilder(first);
        for (next = lines.readLine(); next != null && !startsEntry(next); next = lines.readLine()) {
          entry.append('\n').append(next);
        }
        if (first.endsWith(STARTUP_MARKER)) {
          // Session IDs restart, and replication sessions log no Connect entry.
          sessions.clear();
          continue;
        }
        Matcher found = ENTRY.matcher(entry);
        if (!found.matches()) {
          continue;
        }
        String session = found.group(1);
        String command = found.group(2);
        String argument = found.group(3).strip();
        if (command.equals("Connect")) {
          sessions.remove(session);
          if (argument.startsWith(user + "@")) {
            sessions.add(session);
          }
        } else if (sessions.contains(session)) {
          statements++;
          if (!READ_ONLY_COMMANDS.contains(command)) {
            splitStatements(normalize(argument))
                .flatMap(sql -> expandCall(sql, procedures))
                .filter(sql -> !HARMLESS.matcher(sql).matches() || HARMFUL.matcher(sql).find())
                .forEach(sql -> changes.add(command + " " + sql));
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Result(statements, changes);
  }

  /** Returns false for a continuation line. */
  private static boolean startsEntry(String line) {
    return line.endsWith(STARTUP_MARKER) || ENTRY.matcher(line).matches();
  }

  /** Splits normalized SQL into statements and strips control-flow keywords. */
  private static Stream<String> splitStatements(String text) {
    return Stream.of(text.split(";"))
        .map(statement -> CONTROL_FLOW_PREFIX.matcher(statement.strip()).replaceFirst(""))
        .filter(statement -> !statement.isEmpty());
  }

  /** Replaces a CALL by the statements of its procedure, and returns other statements unchanged. */
  private static Stream<String> expandCall(String sql, Map<String, String> procedures) {
    Matcher call = CALL.matcher(sql);
    return call.matches()
        ? splitStatements(normalize(procedures.getOrDefault(call.group(1), "")))
        : Stream.of(sql);
  }

  /**
   * Returns the SQL in upper case, without literals and comments, and with whitespace collapsed.
   */
  private static String normalize(String sql) {
    String bare = LITERALS_AND_COMMENTS.matcher(sql).replaceAll(" ");
    return bare.strip().toUpperCase(Locale.ROOT).replaceAll("\\s+", " ");
  }
}
