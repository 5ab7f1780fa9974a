package dev.mpp.cli.init;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.node.mysql.sql.CheckFinding;
import dev.mpp.node.mysql.sql.CheckFinding.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the required and recommended server changes that {@code mpp init} finds. Not
 * thread-safe.
 */
final class InitFindings {
  /** Most important first. Unlisted checks follow in discovery order. */
  private static final List<String> CHECKS_BY_PRIORITY =
      List.of(
          """
          UNREACHABLE FAMILY TWO_WRITERS SERVER_ID SERVER_UUID NAME GTID SOURCE WRITABLE_REPLICA
          LOG_BIN LOG_SLAVE_UPDATES LOG_REPLICA_UPDATES BINLOG_FILTER REPLICATION_FILTER DELAY\
          """
              .split("\\s", -1));

  private static final Comparator<Change> ORDER =
      Comparator.comparing((Change c) -> c.finding().level()).thenComparingInt(Change::priority);

  /**
   * One finding. Level OK is informational and needs no change.
   *
   * @param steps ordered instructions, if a one-line remedy is not enough
   */
  record Change(CheckFinding finding, List<String> steps) {
    /**
     * Returns the finding's sort position. Lower is more important, and unlisted checks come last.
     */
    private int priority() {
      int priority = CHECKS_BY_PRIORITY.indexOf(finding.check());
      return priority < 0 ? CHECKS_BY_PRIORITY.size() : priority;
    }
  }

  /** Groups identical findings so that each is reported once for all its servers. */
  private final Map<Change, Set<String>> serversByChange = new LinkedHashMap<>();

  /** Adds a finding for one server, in the template syntax of {@link CheckFinding#of}. */
  void report(SurveyedServer server, String template, Object... values) {
    report(List.of(server), template, values);
  }

  /**
   * Records a finding for the servers.
   *
   * @param template a finding in the format of {@code CheckFinding.of}
   */
  void report(List<SurveyedServer> affected, String template, Object... values) {
    add(affected, CheckFinding.of(template, values), List.of());
  }

  /** Records a finding and its repair steps, grouping servers that have identical ones. */
  void add(List<SurveyedServer> affected, CheckFinding finding, List<String> steps) {
    Set<String> names =
        serversByChange.computeIfAbsent(new Change(finding, steps), c -> new LinkedHashSet<>());
    affected.forEach(m -> names.add(m.name()));
  }

  boolean hasLevel(Level level) {
    return serversByChange.keySet().stream().anyMatch(c -> c.finding().level() == level);
  }

  /**
   * Renders the findings by level and priority. Text from servers is sanitized for the terminal.
   */
  List<String> toLines() {
    List<String> lines = new ArrayList<>();
    for (Level level : Level.values()) {
      if (hasLevel(level)) {
        lines.add(heading(level));
        sorted().stream()
            .filter(c -> c.getKey().finding().level() == level)
            .forEach(c -> appendChange(c.getKey(), c.getValue(), lines));
        lines.add("");
      }
    }
    return lines;
  }

  private static String heading(Level level) {
    return switch (level) {
      case ERROR -> "Required changes (most important first):";
      case WARNING -> "Recommended changes:";
      case UNSEEN -> "Check manually:";
      case OK -> "Notes:";
    };
  }

  private void appendChange(Change c, Set<String> affected, List<String> lines) {
    CheckFinding f = c.finding();
    String where = affected.isEmpty() ? "" : String.join(", ", affected) + ": ";
    lines.add(CliText.sanitize("  " + f.check() + "  " + where + f.description()));
    if (!f.remedy().isEmpty()) {
      lines.add(CliText.sanitize("    -> " + f.remedy()));
    }
    c.steps().forEach(s -> lines.add(CliText.sanitize("       " + s)));
  }

  void writeJson(ArrayNode array) {
    for (Map.Entry<Change, Set<String>> change : sorted()) {
      CheckFinding f = change.getKey().finding();
      ObjectNode entry =
          array.addObject().put("level", f.level().externalName()).put("check", f.check());
      change.getValue().forEach(entry.putArray("servers")::add);
      entry.put("what", f.description()).put("remedy", f.remedy());
      change.getKey().steps().forEach(entry.putArray("steps")::add);
    }
  }

  /** Returns the findings in report order, each with the names of the affected servers. */
  private List<Map.Entry<Change, Set<String>>> sorted() {
    return serversByChange.entrySet().stream().sorted(Map.Entry.comparingByKey(ORDER)).toList();
  }
}
