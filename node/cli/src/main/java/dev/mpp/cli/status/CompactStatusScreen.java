package dev.mpp.cli.status;

import dev.mpp.cli.show.ReportedSiteView;
import dev.mpp.cli.show.StatusSummary;
import dev.mpp.cli.terminal.AnsiColors;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.HealthLevel;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.Verdict;
import java.util.ArrayList;
import java.util.List;

/**
 * Renders the default {@code mpp status} screen: verdicts, server tables and warnings. Long
 * messages are wrapped, never truncated.
 */
public record CompactStatusScreen(StatusReply reply, Terminal terminal, AnsiColors paint) {
  static final int COLUMNS = 80;

  /** Leaves the last line for the shell prompt. */
  private static final int MAX_LINES = 23;

  /** With more services, only those that are not OK get a server table. */
  private static final int MAX_HEALTHY_TABLES = 3;

  /** Prints the screen and returns the exit status. */
  public static int print(StatusReply reply, Terminal terminal) {
    terminal.print(
        String.join("\n", new CompactStatusScreen(reply, terminal, terminal.paint()).render())
            + "\n");
    return StatusSummary.exitStatus(reply);
  }

  private List<String> render() {
    List<String> output = new ArrayList<>();
    StatusSummary.verdictBlocks(reply, COLUMNS)
        .forEach(line -> output.add(StatusSummary.colorLevel(line, paint)));
    for (ServiceStatus service : StatusSummary.worstFirst(reply)) {
      if (reply.getServicesCount() <= MAX_HEALTHY_TABLES
          || !service.getVerdict().getFaultCode().isEmpty()) {
        output.addAll(serverLines(service));
      }
    }
    List<String> warnings = warningLines();
    if (!warnings.isEmpty()) {
      output.add("");
      output.addAll(warnings);
    }
    output.add("");
    output.addAll(wrap(summaryLine()));
    // Repeat the verdict if it has scrolled off a standard terminal.
    if (output.size() > MAX_LINES) {
      StatusSummary.footerLines(reply, COLUMNS)
          .forEach(line -> output.add(StatusSummary.colorLevel(line, paint)));
    }
    return output;
  }

  private static List<String> wrap(String text) {
    return CliText.wrapWithHangingIndent(text, COLUMNS);
  }

  private List<String> warningLines() {
    List<String> warnings = new ArrayList<>(StatusSummary.deploymentWarnings(reply));
    for (ServiceStatus s : StatusSummary.worstFirst(reply)) {
      if (s.hasPaused() && !s.getVerdict().getFaultCode().equals("service-paused")) {
        String reason = s.getPaused().getReason();
        warnings.add("Paused: " + reason + " (undo with mpp resume " + s.getService() + ")");
      }
      if (s.hasSwitchover()) {
        warnings.add(
            "Switchover requested by "
                + s.getSwitchover().getRequestedBy()
                + ": "
                + s.getSwitchover().getReason());
      }
      if (s.getVerdict().getLevel() == Verdict.Level.DOWN) {
        warnings.add(StatusSummary.qualifyIfNoQuorum(reply, s.getLastDecision()));
      }
      if (!s.getDriftSummary().isEmpty()) {
        warnings.add(s.getDriftSummary() + " (mpp ready " + s.getService() + ")");
      }
    }
    return warnings.stream()
        .flatMap(text -> wrap("! " + text).stream())
        .map(paint::warning)
        .toList();
  }

  private List<String> serverLines(ServiceStatus service) {
    List<String> lines = new ArrayList<>(List.of(""));
    if (reply.getServicesCount() > 1) {
      lines.add(paint.bold(service.getService()));
    }
    ServerTable table = new ServerTable(reply, service.getService());
    lines.addAll(table.rows(paint));
    List<String> notes = new ArrayList<>(table.notes(COLUMNS));
    if (service.getInSyncSitesCount() > 0) {
      notes.addAll(
          wrap(
              StatusSummary.qualifyIfNoQuorum(
                  reply, StatusSummary.describeInSyncSites(reply, service))));
    }
    if (!service.getFailoverPrediction().isEmpty()) {
      notes.addAll(wrap(service.getFailoverPrediction()));
    }
    if (!notes.isEmpty()) {
      lines.add("");
    }
    lines.addAll(notes);
    return lines;
  }

  /**
   * Returns the footer with the time and responding site, and a note if all peers and checkpoints
   * are healthy.
   */
  private String summaryLine() {
    List<String> facts = new ArrayList<>();
    facts.add(
        terminal.formatDateTimeWithZone(reply.getWallMillis())
            + ", from "
            + reply.getLocal().getSite());
    int sites = 1 + reply.getPeersCount();
    if (sites > 1 && reply.getPeersList().stream().allMatch(PeerStatus::getConnected)) {
      facts.add("all " + sites + " sites reachable");
    }
    List<HealthLevel> checkpoints =
        ReportedSiteView.of(reply).stream()
            .flatMap(site -> site.view().getCheckpointsList().stream())
            .map(CheckpointView::getStatus)
            .toList();
    if (!checkpoints.isEmpty()
        && checkpoints.stream().allMatch(h -> h == HealthLevel.HEALTH_LEVEL_OK)) {
      facts.add(
          checkpoints.size() + (checkpoints.size() == 1 ? " checkpoint OK" : " checkpoints OK"));
    }
    return String.join(", ", facts);
  }
}
