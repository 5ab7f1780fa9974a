package dev.mpp.chaos.firstday;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What one account did at a server, by that server's general query log: a line for each command,
 * with the session's number, the command and its argument; statements may go on in further lines.
 */
final class GeneralLog {
  private static final Pattern LINE =
      Pattern.compile(
          "^(?:\\d{6}\\s+[\\d:]+|\\d{4}-\\d\\d-\\d\\dT\\S+)?\\s*(\\d+)\\s(Connect|Query|Prepare|Execute|Init"
              + " DB|Quit|Ping|Statistics|Field List|Kill|Reset stmt|Close stmt|Reset"
              + " Connection|Change user|Binlog Dump\\S*|Register Slave|Register"
              + " Replica|Shutdown|Refresh|Debug|Sleep|Bulk_execute)(?:\\s(.*))?$");

  private static final Set<String> READS =
      Set.of(
          "Connect", "Init DB", "Quit", "Ping", "Statistics", "Reset stmt", "Close stmt", "Sleep");

  /** Of its own session only; nothing that another one or the server would notice. */
  private static final Pattern HARMLESS =
      Pattern.compile(
          "(?:SELECT|SHOW|SET"
              + " (?:SESSION|NAMES|AUTOCOMMIT|CHARACTER_SET_RESULTS|SQL_MODE|STATEMENT|@@SESSION\\.)|SET"
              + " LOCK_WAIT_TIMEOUT|DO 1|ROLLBACK|COMMIT|START TRANSACTION READ ONLY)\\b.*",
          Pattern.DOTALL);

  private static final Pattern HARMFUL =
      Pattern.compile(
          "GET_LOCK|RELEASE_LOCK|INTO (?:OUT|DUMP)FILE|FOR UPDATE|\\bGLOBAL\\s+\\w+\\s*=|PERSIST");

  /** In the first line of a server that starts. */
  private static final String STARTED = " started with:";

  /**
   * @param statements how many the account sent
   * @param changes those that may have changed something
   */
  record Result(int statements, List<String> changes) {}

  private GeneralLog() {}

  static Result read(Path log, String user) {
    Set<String> sessions = new HashSet<>();
    List<String> changes = new ArrayList<>();
    int statements = 0;
    try (BufferedReader lines = Files.newBufferedReader(log, StandardCharsets.ISO_8859_1)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (line.contains(STARTED)) {
          // It counts its sessions anew, those of replication without a line for their beginning.
          sessions.clear();
          continue;
        }
        Matcher found = LINE.matcher(line);
        if (!found.matches()) {
          continue;
        }
        String session = found.group(1);
        String command = found.group(2);
        String argument = found.group(3) == null ? "" : found.group(3).strip();
        if (command.equals("Connect")) {
          sessions.remove(session);
          if (argument.startsWith(user + "@")) {
            sessions.add(session);
          }
        } else if (sessions.contains(session)) {
          statements++;
          if (!READS.contains(command) && !harmless(argument)) {
            changes.add(command + " " + argument);
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Result(statements, changes);
  }

  private static boolean harmless(String sql) {
    String text =
        sql.replaceAll("/\\*.*?\\*/", " ").strip().toUpperCase(Locale.ROOT).replaceAll("\\s+", " ");
    return HARMLESS.matcher(text).matches() && !HARMFUL.matcher(text).find();
  }
}
