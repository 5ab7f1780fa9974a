package dev.mpp.cli.status;

import dev.mpp.cli.show.OverrideText;
import dev.mpp.cli.show.SiteSection;
import dev.mpp.cli.show.Verdicts;
import dev.mpp.cli.terminal.Paint;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.cli.terminal.Text;
import dev.mpp.core.text.Elapsed;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.Health;
import dev.mpp.proto.v1.NodeType;
import dev.mpp.proto.v1.NodeView;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.State;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.Verdict;
import java.util.ArrayList;
import java.util.List;

/**
 * The verdict, what needs attention and who serves, on a terminal of 80 columns and 24 lines. What
 * is well takes one line; what finds no room is counted ({@code mpp status --all} has it).
 */
public final class StatusBrief {
  static final int COLUMNS = 80;

  /** The prompt takes the last one. */
  private static final int LINES = 23;

  /** So many services have their whole verdict. */
  private static final int TOLD = 3;

  /** So many services have a line each. */
  private static final int FEW = 10;

  private final StatusReply reply;
  private final Terminal terminal;
  private final Paint paint;

  private StatusBrief(StatusReply reply, Terminal terminal) {
    this.reply = reply;
    this.terminal = terminal;
    this.paint = new Paint(terminal.colour());
  }

  /** Prints it, and returns the exit status. */
  public static int print(StatusReply reply, Terminal terminal) {
    terminal.print(render(reply, terminal));
    return Verdicts.exit(reply);
  }

  static String render(StatusReply reply, Terminal terminal) {
    return String.join("\n", new StatusBrief(reply, terminal).lines()) + "\n";
  }

  private List<String> lines() {
    List<String> verdicts = verdicts();
    List<String> end = new ArrayList<>(List.of(""));
    end.add(well());
    Verdicts.closing(reply, COLUMNS).forEach(v -> end.add(Verdicts.paint(v, paint)));
    int room = LINES - verdicts.size() - end.size();
    List<String> servers = servers(room - 3);
    List<String> troubles = troubles(room - servers.size() - 1);
    List<String> all = new ArrayList<>(verdicts);
    if (!troubles.isEmpty()) {
      all.add("");
      all.addAll(troubles);
    }
    all.addAll(servers);
    all.addAll(end);
    return all;
  }

  /** A line for each service; of very many those that are not well. */
  private List<String> verdicts() {
    List<String> lines = Verdicts.lines(reply);
    List<String> all = new ArrayList<>();
    if (lines.size() > FEW) {
      lines.stream()
          .limit(FEW)
          .forEach(line -> all.add(Verdicts.paint(Text.cut(line, COLUMNS), paint)));
      all.add("and " + (lines.size() - FEW) + " more, none worse: mpp status --short");
      return all;
    }
    for (String line : lines) {
      List<String> whole =
          lines.size() > TOLD ? List.of(Text.cut(line, COLUMNS)) : Text.hanging(line, COLUMNS);
      whole.forEach(each -> all.add(Verdicts.paint(each, paint)));
    }
    return all;
  }

  // ---- what needs attention -----------------------------------------------------------------

  private List<String> troubles(int room) {
    List<String> all = new ArrayList<>(Verdicts.troubles(reply));
    for (ServiceStatus s : Verdicts.worstFirst(reply)) {
      orders(s, all);
      if (s.getVerdict().getLevel() == Verdict.Level.DOWN) {
        all.add(s.getSentence());
      }
      if (!s.getDiffers().isEmpty()) {
        all.add(s.getDiffers() + " (mpp ready " + s.getService() + ")");
      }
    }
    for (SiteSection site : SiteSection.of(reply)) {
      for (CheckpointView c : site.view().getCheckpointsList()) {
        if (!site.stale() && c.getStatus() != Health.HEALTH_OK) {
          all.add(site.view().getSite() + " checkpoint " + c.getSpec() + ": " + c.getMessage());
        }
      }
    }
    List<String> lines = new ArrayList<>();
    for (String t : all) {
      Text.hanging("! " + Text.clean(t), COLUMNS).forEach(each -> lines.add(paint.warning(each)));
    }
    if (lines.size() <= room) {
      return lines;
    }
    lines.clear();
    int shown = all.size() <= room ? all.size() : Math.max(0, room - 1);
    all.stream()
        .limit(shown)
        .forEach(t -> lines.add(paint.warning(Text.cut("! " + Text.clean(t), COLUMNS))));
    if (shown < all.size()) {
      lines.add(paint.warning("! and " + (all.size() - shown) + " more: mpp status --all"));
    }
    return lines;
  }

  /** Why, and how to end it: that it is so is in the verdict. */
  private static void orders(ServiceStatus s, List<String> all) {
    if (s.hasPaused()) {
      all.add(
          "paused for: " + s.getPaused().getReason() + "; to end it: mpp resume " + s.getService());
    }
    if (s.hasMoving()) {
      all.add("switchover by " + s.getMoving().getBy() + " for: " + s.getMoving().getReason());
    }
  }

  // ---- who serves ---------------------------------------------------------------------------

  /** Of every service, or of those that are not well, or of none: as many as there is room for. */
  private List<String> servers(int room) {
    List<String> every = new ArrayList<>();
    List<String> unwell = new ArrayList<>();
    for (ServiceStatus s : Verdicts.worstFirst(reply)) {
      List<String> rows = servers(s);
      every.addAll(rows);
      if (s.getVerdict().getLevel() != Verdict.Level.OK) {
        unwell.addAll(rows);
      }
    }
    return every.size() <= room ? every : unwell.size() <= room ? unwell : List.of();
  }

  private List<String> servers(ServiceStatus s) {
    List<String> rows = new ArrayList<>();
    rows.add("");
    if (reply.getServicesCount() > 1) {
      rows.add(paint.bold(s.getService()));
    }
    for (SiteSection site : SiteSection.of(reply)) {
      String name = site.view().getSite();
      for (NodeView node : site.servers(s.getService())) {
        rows.add(row(name, site, node));
        name = "";
      }
    }
    if (s.getInSyncCount() > 0) {
      rows.add(Text.cut(Text.clean(inSync(s)), COLUMNS));
    }
    return rows;
  }

  /** Who has every acknowledged write, and with which server a site would take over. */
  private String inSync(ServiceStatus s) {
    List<String> facts = new ArrayList<>();
    facts.add("in sync: " + String.join(", ", s.getInSyncList()));
    for (SiteSection site : SiteSection.of(reply)) {
      site.pool(s.getService())
          .filter(p -> p.getEligible() && !site.stale() && !Verdicts.serves(s, site.view(), p))
          .filter(p -> p.getNodesList().stream().noneMatch(n -> n.getState() == State.STATE_ACTIVE))
          .ifPresent(p -> facts.add(site.view().getSite() + " " + p.getReason()));
    }
    return String.join("; ", facts);
  }

  private String row(String name, SiteSection site, NodeView node) {
    String head =
        Text.left(Text.clean(name), 8)
            + " "
            + Text.left(Text.clean(Text.hostPort(node.getHost(), node.getPort())), 21)
            + " ";
    String state = Text.left(site.told(node.getState()), 14);
    String rest =
        Text.cut(" " + Text.clean(notes(site, node)), COLUMNS - head.length() - state.length());
    return (head + paint.state(node.getState(), state, site.stale()) + rest).stripTrailing();
  }

  /** Since when it is so, how far it is behind, and what is unusual. */
  private String notes(SiteSection site, NodeView node) {
    List<String> notes = new ArrayList<>();
    if (node.getType() == NodeType.NODE_TYPE_READ_ONLY) {
      notes.add("never ACTIVE");
    }
    if (node.hasOverride()) {
      notes.add("override " + OverrideText.of(node.getOverride()));
    }
    if (node.getSinceWallMillis() > 0 && !site.stale()) {
      notes.add("for " + Elapsed.whole(reply.getWallMillis() - node.getSinceWallMillis()));
    }
    if (node.getFacts().getReplication().hasLagSeconds()
        && node.getState() == State.STATE_STANDBY) {
      notes.add(node.getFacts().getReplication().getLagSeconds() + " s behind");
    }
    if (!node.getFacts().getLoginsClosed().isEmpty()) {
      notes.add("logins closed: " + node.getFacts().getLoginsClosed());
    }
    String message =
        site.message(node.getMessage()).replaceAll("Could not connect to mysql host \\S+: ", "");
    if (!message.isEmpty()) {
      notes.add(message);
    }
    return String.join("; ", notes);
  }

  // ---- what is well -------------------------------------------------------------------------

  private String well() {
    List<String> facts = new ArrayList<>();
    facts.add(
        terminal.timeAndZone(reply.getWallMillis()) + ", asked " + reply.getLocal().getSite());
    int sites = 1 + reply.getPeersCount();
    if (sites > 1 && reply.getPeersList().stream().allMatch(PeerStatus::getConnected)) {
      facts.add("all " + sites + " sites heard");
    }
    List<Health> checkpoints =
        SiteSection.of(reply).stream()
            .flatMap(site -> site.view().getCheckpointsList().stream())
            .map(CheckpointView::getStatus)
            .toList();
    if (!checkpoints.isEmpty() && checkpoints.stream().allMatch(h -> h == Health.HEALTH_OK)) {
      facts.add(checkpoints.size() + " checkpoints OK");
    }
    return Text.cut(Text.clean(String.join(", ", facts)), COLUMNS);
  }
}
