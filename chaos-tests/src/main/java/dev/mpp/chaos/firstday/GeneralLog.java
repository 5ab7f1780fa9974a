package dev.mpp.chaos.firstday;

import dev.mpp.chaos.process.DatabaseServer;
import dev.mpp.chaos.process.Folder;
import dev.mpp.chaos.process.Sql;
import dev.mpp.chaos.process.Trouble;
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
 * What one account did at a server, by that server's general query log: a line for each command,
 * with the session's number, the command and its argument; statements may go on in further lines.
 * The log does not show what a procedure does, so a {@code CALL} is judged by the procedure's text,
 * as the server has it.
 */
final class GeneralLog {
  private static final String FILE = "general.log";

  /** The time, which MariaDB leaves out within a second; the session, command and argument. */
  private static final Pattern ENTRY =
      Pattern.compile(
          "(?:\\d{6} +[\\d:]+|\\d{4}-\\d\\d-\\d\\dT\\S+|\\t)\\t *(\\d+) ([A-Z][\\w ]*)\\t(.*)",
          Pattern.DOTALL);

  private static final Set<String> READS =
      Set.of(
          "Connect", "Init DB", "Quit", "Ping", "Statistics", "Reset stmt", "Close stmt", "Sleep");

  /** Of its own session only; nothing that another one or the server would notice. */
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

  /** Words before a statement, or between two, that do nothing by themselves. */
  private static final Pattern FRAME =
      Pattern.compile(
          "^(?:(?:SET STATEMENT .*? FOR|BEGIN(?!$)|END CASE|END|CASE \\w+|WHEN THEN|ELSE|DECLARE \\w+ TEXT DEFAULT$"
              + "|DECLARE CONTINUE HANDLER FOR SQLEXCEPTION, NOT FOUND)(?: |$))+");

  /** Quoted text, and comments; of one that some server runs only its beginning and its end. */
  private static final Pattern NO_SQL =
      Pattern.compile(
          "'(?:[^'\\\\]|\\\\.)*+'|/\\*M?!\\d*|/\\*.*?\\*/|\\*/|-- [^\\n]*", Pattern.DOTALL);

  /** In the first line of a server that starts. */
  private static final String STARTED = " started with:";

  /**
   * @param statements how many the account sent
   * @param changes those that may have changed something
   */
  record Result(int statements, List<String> changes) {}

  private GeneralLog() {}

  /** From its next start on the server writes one. */
  static void switchOn(DatabaseServer server) {
    server.settings("general_log=ON", "general_log_file=" + FILE, "log_output=FILE");
  }

  /** Sessions that are open do not count any more. */
  static void beginAnew(DatabaseServer server) {
    Folder.wipe(server.data().resolve(FILE));
    server.run("FLUSH LOCAL GENERAL LOGS");
  }

  /** Of a server that runs. */
  static Result read(DatabaseServer server, String user) {
    String query =
        "SELECT UPPER(CONCAT(ROUTINE_SCHEMA, '.', ROUTINE_NAME)), ROUTINE_DEFINITION"
            + " FROM information_schema.ROUTINES WHERE ROUTINE_TYPE = 'PROCEDURE'";
    try (Connection root = server.root()) {
      Map<String, String> procedures =
          Sql.rows(root, query).stream().collect(Collectors.toMap(List::getFirst, List::getLast));
      return read(server.data().resolve(FILE), user, procedures);
    } catch (SQLException e) {
      throw new Trouble("the procedures of " + server.address() + " cannot be read: " + e);
    }
  }

  /**
   * @param procedures the text of each one that the server has, by {@code SCHEMA.NAME}
   */
  static Result read(Path log, String user, Map<String, String> procedures) {
    Set<String> sessions = new HashSet<>();
    List<String> changes = new ArrayList<>();
    int statements = 0;
    try (BufferedReader lines = Files.newBufferedReader(log, StandardCharsets.ISO_8859_1)) {
      String next = lines.readLine();
      while (next != null) {
        String first = next;
        StringBuilder whole = new StringBuilder(first);
        for (next = lines.readLine(); next != null && !begins(next); next = lines.readLine()) {
          whole.append('\n').append(next);
        }
        if (first.endsWith(STARTED)) {
          // It counts its sessions anew, those of replication without a line for their beginning.
          sessions.clear();
          continue;
        }
        Matcher found = ENTRY.matcher(whole);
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
          if (!READS.contains(command)) {
            statements(plain(argument))
                .flatMap(sql -> run(sql, procedures))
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

  /** Any other line goes on with the one before it. */
  private static boolean begins(String line) {
    return line.endsWith(STARTED) || ENTRY.matcher(line).matches();
  }

  /** The statements of a text that is {@link #plain}, without what only orders them. */
  private static Stream<String> statements(String text) {
    return Stream.of(text.split(";"))
        .map(one -> FRAME.matcher(one.strip()).replaceFirst(""))
        .filter(one -> !one.isEmpty());
  }

  /** What a statement has the server run: itself, or what its procedure has, if there is one. */
  private static Stream<String> run(String sql, Map<String, String> procedures) {
    Matcher call = CALL.matcher(sql);
    return call.matches()
        ? statements(plain(procedures.getOrDefault(call.group(1), "")))
        : Stream.of(sql);
  }

  private static String plain(String sql) {
    String bare = NO_SQL.matcher(sql).replaceAll(" ");
    return bare.strip().toUpperCase(Locale.ROOT).replaceAll("\\s+", " ");
  }
}
