package dev.mpp.cli.init;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.core.check.CheckId;
import dev.mpp.core.check.Finding;
import dev.mpp.core.check.Severity;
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
  private static final List<CheckId> CHECKS_BY_PRIORITY =
      List.of(
          CheckId.UNREACHABLE,
          CheckId.FAMILY,
          CheckId.TWO_WRITERS,
          CheckId.SERVER_ID,
          CheckId.SERVER_UUID,
          CheckId.NAME,
          CheckId.GTID,
          CheckId.SOURCE,
          CheckId.WRITABLE_REPLICA,
          CheckId.LOG_BIN,
          CheckId.LOG_SLAVE_UPDATES,
          CheckId.LOG_REPLICA_UPDATES,
          CheckId.BINLOG_FILTER,
          CheckId.REPLICATION_FILTER,
          CheckId.DELAY);

  private static final Comparator<Change> ORDER =
      Comparator.comparing((Change c) -> c.finding().severity()).thenComparingInt(Change::priority);

  /**
   * One finding. A finding that passed is informational and needs no change.
   *
   * @param steps ordered instructions, if a one-line remedy is not enough
   */
  record Change(Finding finding, List<String> steps) {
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

  void report(SurveyedServer server, Finding finding) {
    report(List.of(server), finding);
  }

  void report(List<SurveyedServer> affected, Finding finding) {
    add(affected, finding, List.of());
  }

  /** Records a finding and its repair steps, grouping servers that have identical ones. */
  void add(List<SurveyedServer> affected, Finding finding, List<String> steps) {
    Set<String> names =
        serversByChange.computeIfAbsent(new Change(finding, steps), c -> new LinkedHashSet<>());
    affected.forEach(m -> names.add(m.name()));
  }

  boolean hasSeverity(Severity severity) {
    return serversByChange.keySet().stream().anyMatch(c -> c.finding().severity() == severity);
  }

  /**
   * Renders the findings by severity and priority. Text from servers is sanitized for the terminal.
   */
  List<String> toLines() {
    List<String> lines = new ArrayList<>();
    for (Severity severity : Severity.values()) {
      if (hasSeverity(severity)) {
        lines.add(heading(severity));
        sorted().stream()
            .filter(c -> c.getKey().finding().severity() == severity)
            .forEach(c -> appendChange(c.getKey(), c.getValue(), lines));
        lines.add("");
      }
    }
    return lines;
  }

  private static String heading(Severity severity) {
    return switch (severity) {
      case ERROR -> "Required changes (most important first):";
      case WARNING -> "Recommended changes:";
      case NOTICE -> "Differences to review:";
      case NOT_CHECKED -> "Not checked (check manually):";
      case PASSED -> "Notes:";
    };
  }

  private void appendChange(Change c, Set<String> affected, List<String> lines) {
    Finding f = c.finding();
    String where = affected.isEmpty() ? "" : String.join(", ", affected) + ": ";
    lines.add(CliText.sanitize("  " + f.check() + "  " + where + f.description()));
    if (!f.remedy().isEmpty()) {
      lines.add(CliText.sanitize("    -> " + f.remedy()));
    }
    c.steps().forEach(s -> lines.add(CliText.sanitize("       " + s)));
  }

  void writeJson(ArrayNode array) {
    for (Map.Entry<Change, Set<String>> change : sorted()) {
      Finding f = change.getKey().finding();
      ObjectNode entry = FindingJson.write(f, array.addObject());
      change.getValue().forEach(entry.putArray("servers")::add);

      change.getKey().steps().forEach(entry.putArray("steps")::add);
    }
  }

  /** Returns the findings in report order, each with the names of the affected servers. */
  private List<Map.Entry<Change, Set<String>>> sorted() {
    return serversByChange.entrySet().stream().sorted(Map.Entry.comparingByKey(ORDER)).toList();
  }
}
