package dev.mpp.cli.drill;

import dev.mpp.cli.terminal.Terminal;
import dev.mpp.json.JsonText;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * The steps and results of a drill. Times are milliseconds since the drill started. Public for JSON
 * serialization.
 *
 * @param home the site that was ACTIVE before the drill
 * @param beganWallMs the wall-clock start time, for display
 * @param wrote whether a write workload was requested
 * @param writes the workload's results; empty without a workload or if they could not be counted
 * @param restored whether the original state was restored
 */
public record DrillReport(
    String service,
    String home,
    String by,
    String reason,
    long beganWallMs,
    long tookMs,
    List<Step> steps,
    boolean wrote,
    Optional<WriteStats> writes,
    boolean restored) {
  public DrillReport {
    steps = List.copyOf(steps);
  }

  /**
   * One rehearsed failure.
   *
   * @param active the ACTIVE site at the end of the step
   * @param pauseMs the write pause measured by MPP; 0 if none
   * @param events the step's events in order
   */
  public record Step(
      String name,
      long atMs,
      long tookMs,
      boolean ok,
      String sentence,
      String active,
      long pauseMs,
      List<Event> events) {
    public Step {
      events = List.copyOf(events);
    }

    String outcomeText() {
      return pauseMs == 0
          ? sentence
          : "%s; writes paused for about %d ms".formatted(sentence, pauseMs);
    }
  }

  public record Event(long atMs, String text) {}

  /**
   * Results of two continuously writing clients. One reconnects after every error; the other keeps
   * its connection like a connection pool.
   *
   * @param failed the reconnecting client's unacknowledged attempts
   * @param newConnectionsMs the reconnecting client's longest interval between acknowledged commits
   * @param keptConnectionMs the same interval for the pooled client
   * @param lost acknowledged commits missing at the end (the observed RPO)
   * @param gaps the pooled client's intervals without a commit that lasted at least a second or
   *     included a failed write
   */
  public record WriteStats(
      long confirmed,
      long failed,
      long newConnectionsMs,
      long keptConnectionMs,
      long lost,
      List<WriteGap> gaps) {
    public WriteStats {
      gaps = List.copyOf(gaps);
    }

    String summary() {
      return ("%d writes acknowledged, %d failed, %d lost (RPO); longest write outage"
              + " (RTO): %d ms with a persistent connection, %d ms with new connections")
          .formatted(confirmed, failed, lost, keptConnectionMs, newConnectionsMs);
    }
  }

  public record WriteGap(long fromMs, long toMs) {}

  /**
   * Returns whether every step succeeded, no write was lost and the original state was restored.
   */
  boolean passed() {
    return restored
        && steps.stream().allMatch(Step::ok)
        && (!wrote || writes.filter(w -> w.lost() == 0 && w.confirmed() > 0).isPresent());
  }

  String toJson() {
    Map<String, Object> root = new LinkedHashMap<>();
    root.put("passed", passed());
    root.put("drill", reportToJson(this));
    return JsonText.of(root) + "\n";
  }

  private static Map<String, Object> reportToJson(DrillReport report) {
    Map<String, Object> toJson = new LinkedHashMap<>();
    toJson.put("service", report.service());
    toJson.put("initial_site", report.home());
    toJson.put("requested_by", report.by());
    toJson.put("reason", report.reason());
    toJson.put("started_wall_ms", report.beganWallMs());
    toJson.put("took_ms", report.tookMs());
    toJson.put("steps", report.steps().stream().map(DrillReport::stepToJson).toList());
    toJson.put("write_workload", report.wrote());
    toJson.put("writes", report.writes().map(DrillReport::writesToJson));
    toJson.put("restored", report.restored());
    return toJson;
  }

  private static Map<String, Object> stepToJson(Step step) {
    Map<String, Object> toJson = new LinkedHashMap<>();
    toJson.put("name", step.name());
    toJson.put("at_ms", step.atMs());
    toJson.put("took_ms", step.tookMs());
    toJson.put("ok", step.ok());
    toJson.put("summary", step.sentence());
    toJson.put("active", step.active());
    toJson.put("pause_ms", step.pauseMs());
    toJson.put("events", step.events().stream().map(DrillReport::eventToJson).toList());
    return toJson;
  }

  private static Map<String, Object> eventToJson(Event event) {
    Map<String, Object> toJson = new LinkedHashMap<>();
    toJson.put("at_ms", event.atMs());
    toJson.put("text", event.text());
    return toJson;
  }

  private static Map<String, Object> writesToJson(WriteStats writes) {
    Map<String, Object> toJson = new LinkedHashMap<>();
    toJson.put("acknowledged", writes.confirmed());
    toJson.put("failed", writes.failed());
    toJson.put("new_connections_ms", writes.newConnectionsMs());
    toJson.put("kept_connection_ms", writes.keptConnectionMs());
    toJson.put("lost", writes.lost());
    toJson.put("gaps", writes.gaps().stream().map(DrillReport::gapToJson).toList());
    return toJson;
  }

  private static Map<String, Object> gapToJson(WriteGap gap) {
    Map<String, Object> toJson = new LinkedHashMap<>();
    toJson.put("from_ms", gap.fromMs());
    toJson.put("to_ms", gap.toMs());
    return toJson;
  }

  private static final String STYLE =
      """
      body { font: 16px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
      .ok { color: #0a6b3d } .no { color: #b3261e }
      table { border-collapse: collapse; width: 100% } td { padding: .35rem .6rem; border-bottom: 1px solid #d7dce3; vertical-align: top }
      .line { position: relative; height: 1.2rem; margin: .3rem 0 } .line i { position: absolute; height: 100%; min-width: 2px }
      """;

  /** Renders a self-contained HTML page suitable for archiving, mailing and printing. */
  String toHtml(Terminal terminal) {
    String began = terminal.formatDateTimeWithZone(beganWallMs);
    String verdict =
        passed() ? "<span class=\"ok\">passed</span>" : "<span class=\"no\">failed</span>";
    String finalState =
        restored
            ? home + " is ACTIVE as before."
            : "The original state, with " + home + " ACTIVE, was not restored.";
    String overview =
        "%s, %s, by %s: %s. %s".formatted(began, formatSeconds(tookMs), by, reason, finalState);
    StringBuilder lines = new StringBuilder();
    if (writes.isPresent()) {
      StringBuilder bars = new StringBuilder(timelineBar(0, tookMs, "#9ec9b0"));
      writes.get().gaps().forEach(g -> bars.append(timelineBar(g.fromMs(), g.toMs(), "#b3261e")));
      lines.append(
          "<p>" + escapeHtml(writes.get().summary()) + "</p>writes" + timelineRow(bars.toString()));
    }
    StringBuilder rows = new StringBuilder();
    for (Step s : steps) {
      String colour = s.ok() ? "#9ec9b0" : "#e7a6a1";
      lines.append(
          escapeHtml(s.name()) + timelineRow(timelineBar(s.atMs(), s.atMs() + s.tookMs(), colour)));
      appendRow(rows, s.atMs(), "", s.name());
      s.events().forEach(m -> appendRow(rows, m.atMs(), "", m.text()));
      appendRow(rows, s.atMs() + s.tookMs(), s.ok() ? "ok" : "no", s.outcomeText());
    }
    return """
    <!DOCTYPE html>
    <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>Drill of %1$s</title><style>%2$s</style></head><body>
    <h1>Drill of %1$s: %3$s</h1>
    <p>%4$s</p>
    %5$s
    <table>
    %6$s</table></body></html>
    """
        .formatted(escapeHtml(service), STYLE, verdict, escapeHtml(overview), lines, rows);
  }

  /** Wraps the HTML of timeline bars in a row element. */
  private static String timelineRow(String bars) {
    return "<div class=\"line\">" + bars + "</div>\n";
  }

  /** Renders a time interval as a bar scaled to the drill's duration. */
  private String timelineBar(long fromMillis, long toMillis, String colour) {
    double millisPerPercent = Math.max(1, tookMs) / 100.0;
    String position =
        String.format(
            Locale.ROOT,
            "left: %.2f%%; width: %.2f%%",
            fromMillis / millisPerPercent,
            (toMillis - fromMillis) / millisPerPercent);
    return "<i style=\"%s; background: %s\" title=\"%s\"></i>"
        .formatted(position, colour, formatSeconds(fromMillis));
  }

  /**
   * Appends an HTML table row.
   *
   * @param atMillis the time since the drill began
   * @param style the CSS class of the description
   */
  private static void appendRow(
      StringBuilder rows, long atMillis, String style, String description) {
    rows.append(
        "<tr><td>%s</td><td class=\"%s\">%s</td></tr>\n"
            .formatted(formatSeconds(atMillis), style, escapeHtml(description)));
  }

  private static String formatSeconds(long millis) {
    return String.format(Locale.ROOT, "%.1f s", millis / 1e3);
  }

  private static String escapeHtml(String plain) {
    return plain
        .replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replace("\"", "&quot;");
  }
}
