package dev.mpp.cli.status;

import dev.mpp.cli.show.ReportedSiteView;
import dev.mpp.cli.show.StatusSummary;
import dev.mpp.cli.terminal.AnsiColors;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.LiveScreen.Size;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.json.NotableEvent;
import dev.mpp.proto.v1.JournalEntry;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Renders {@code mpp watch}: verdicts, sites and their servers, leases, and recent events, newest
 * first. Not thread-safe.
 */
final class WatchScreen {
  private static final int MAX_JOURNAL_ENTRIES = 1_000;

  private static final String OUTDATED_PREFIX = "WAS ";

  /** With more services, verdicts are shortened. */
  private static final int MAX_FULL_VERDICTS = 2;

  private final Terminal terminal;
  private final AnsiColors paint;
  private final List<JournalEntry> journal = new ArrayList<>();
  private final Set<Long> expandedSequences = new HashSet<>();
  private List<NotableEvent> events = List.of();
  private @Nullable StatusReply status;
  private String connectionError = "";

  /** The selected event's sequence number, or -1 to follow the newest event. */
  private long selectedSequence = -1;

  WatchScreen(Terminal terminal) {
    this.terminal = terminal;
    this.paint = terminal.paint();
  }

  /** Stores a node's status and appends its new journal entries. */
  void update(StatusReply reply, List<JournalEntry> entries) {
    if (status != null && !status.getLocal().getSite().equals(reply.getLocal().getSite())) {
      journal.clear(); // Journals are per node.
    }
    status = reply;
    connectionError = "";
    journal.addAll(entries);
    if (journal.size() > MAX_JOURNAL_ENTRIES) {
      journal.subList(0, journal.size() - MAX_JOURNAL_ENTRIES).clear();
    }
    events = NotableEvent.of(journal).reversed();
  }

  /** Keeps the last data on screen and marks it as outdated. */
  void markDisconnected(String error) {
    connectionError = error;
  }

  /**
   * Moves the selection by {@code step} events, with positive values moving down. At the top, the
   * selection stays on the first event as the list changes.
   */
  void moveSelection(int step) {
    if (!events.isEmpty()) {
      int next = Math.clamp(selectedIndex() + (long) step, 0, events.size() - 1);
      selectedSequence = next == 0 ? -1 : events.get(next).entry().getSequence();
    }
  }

  void toggleExpanded() {
    if (!events.isEmpty()) {
      long id = events.get(selectedIndex()).entry().getSequence();
      if (!expandedSequences.remove(id)) {
        expandedSequences.add(id);
      }
    }
  }

  /** Returns the selected event's index, or 0 if it is no longer listed. */
  private int selectedIndex() {
    List<Long> sequences = events.stream().map(event -> event.entry().getSequence()).toList();
    return Math.max(0, sequences.indexOf(selectedSequence));
  }

  List<String> render(Size size) {
    StatusReply reply = status;
    List<String> lines = new ArrayList<>();
    if (reply == null) {
      lines.addAll(
          CliText.wrap(
              connectionError.isEmpty() ? "Connecting…" : connectionError, size.columns()));
    } else {
      boolean showDetails = reply.getServicesCount() <= MAX_FULL_VERDICTS;
      int width = size.columns() - (connectionError.isEmpty() ? 0 : OUTDATED_PREFIX.length());
      List<String> verdicts =
          showDetails
              ? StatusSummary.verdictBlocks(reply, width)
              : StatusSummary.footerLines(reply, width);
      // A long command is not wrapped, but the screen counts its rows.
      verdicts.stream()
          .flatMap(line -> CliText.wrapWithHangingIndent(line, width).stream())
          .forEach(line -> lines.add(formatVerdict(line)));
      lines.add("");
      appendSites(reply, size.columns(), lines);
      lines.add("");
      appendEvents(size, lines);
    }
    List<String> footer = footer(reply, size.columns());
    int bodyLines = Math.max(0, size.lines() - footer.size());
    while (lines.size() < bodyLines) {
      lines.add("");
    }
    List<String> fitting = new ArrayList<>(lines.subList(0, bodyLines));
    fitting.addAll(footer);
    return fitting.subList(0, size.lines());
  }

  /** Colors a verdict. While disconnected, every verdict is red and marked as outdated. */
  private String formatVerdict(String line) {
    return connectionError.isEmpty()
        ? StatusSummary.colorLevel(line, paint)
        : paint.bad(OUTDATED_PREFIX + line);
  }

  private List<String> footer(@Nullable StatusReply reply, int columns) {
    if (!connectionError.isEmpty()) {
      return CliText.wrap("NOT LIVE: " + CliText.sanitize(connectionError), columns).stream()
          .map(paint::bad)
          .toList();
    }
    String live = "";
    if (reply != null) {
      String when = terminal.formatDateTimeWithZone(reply.getWallMillis());
      live = "live from " + reply.getLocal().getSite() + ", " + when + "   ";
    }
    return List.of(CliText.truncate(live + "up/down select, Enter expand, q quit", columns));
  }

  // ---- Sites ----

  private void appendSites(StatusReply reply, int columns, List<String> lines) {
    // One table per service would leave no room for events.
    if (reply.getServicesCount() == 1) {
      new ServerTable(reply, reply.getServices(0).getService())
          .rows(new AnsiColors(false))
          .forEach(row -> lines.add(CliText.truncate(row, columns)));
    } else {
      for (ReportedSiteView site : ReportedSiteView.of(reply)) {
        String name = CliText.padRight(site.view().getSite(), 8) + " ";
        String servers = site.view().getWitness() ? "witness" : formatServers(site);
        lines.add(CliText.truncate(name + servers, columns));
      }
    }
    for (PeerStatus p : reply.getPeersList()) {
      if (!p.hasView() || p.getStale()) {
        lines.add(
            paint.warning(
                p.getSite() + (p.getConnecting() ? " is not connected yet" : " is unreachable")));
      }
    }
    reply.getServicesList().forEach(s -> lines.add(CliText.truncate(formatLease(s), columns)));
  }

  private static String formatServers(ReportedSiteView site) {
    return site.servers()
        .map(n -> n.getHost() + " " + site.formatStateForDisplay(n))
        .collect(Collectors.joining(", "));
  }

  /**
   * Formats the epoch, lease holder and remaining time. Uses whole seconds to avoid needless
   * redraws.
   */
  private static String formatLease(ServiceStatus s) {
    long remainingMillis =
        s.getHoldsLease() ? s.getOwnLeaseRemainingMillis() : s.getLeaseRemainingMillis();
    String prefix = s.getService() + " epoch " + s.getEpoch() + ": ";
    return s.getActiveSite().isEmpty()
        ? prefix + "no lease" + (StatusSummary.isInFailsafeMode(s) ? ", failsafe mode" : "")
        : prefix + "lease held by " + s.getActiveSite() + ", " + remainingMillis / 1000 + " s left";
  }

  // ---- Events ----

  private void appendEvents(Size size, List<String> lines) {
    int selected = selectedIndex();
    // Keep one event visible above the selection.
    int first = Math.max(0, selected - 1);
    for (int i = first; i < events.size() && lines.size() < size.lines(); i++) {
      NotableEvent event = events.get(i);
      String time = terminal.formatDateTime(event.entry().getWallMillis());
      String mark = i == selected ? "> " : "  ";
      String head = mark + time.substring(Math.max(0, time.length() - 8)) + " ";
      int width = size.columns() - head.length();
      List<String> text = new ArrayList<>(CliText.wrap(event.summary(), width));
      if (expandedSequences.contains(event.entry().getSequence())) {
        event.detailLines().forEach(entry -> text.addAll(CliText.wrap(entry, width)));
      }
      for (int j = 0; j < text.size(); j++) {
        String margin = j == 0 ? head : " ".repeat(head.length());
        String line = CliText.truncate(margin + text.get(j), size.columns());
        lines.add(i == selected && j == 0 ? paint.bold(line) : line);
      }
    }
  }
}
