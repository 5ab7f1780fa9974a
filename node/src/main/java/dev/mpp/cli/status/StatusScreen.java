package dev.mpp.cli.status;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.show.Listing;
import dev.mpp.cli.show.SiteSection;
import dev.mpp.cli.show.Verdicts;
import dev.mpp.cli.terminal.Paint;
import dev.mpp.cli.terminal.Table;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Health;
import dev.mpp.proto.v1.LedgerStatus;
import dev.mpp.proto.v1.NodeView;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.State;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.TwinStatus;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Everything there is, at most 100 columns wide unless asked to be wide. */
final class StatusScreen {
  private static final int COLUMNS = 100;

  private final StatusReply reply;
  private final Terminal terminal;
  private final Paint paint;
  private final int columns;
  private final List<ObjectNode> rows;
  private final StringBuilder out = new StringBuilder();

  private StatusScreen(StatusReply reply, Terminal terminal, boolean wide) {
    this.reply = reply;
    this.terminal = terminal;
    this.paint = new Paint(terminal.colour());
    this.columns = wide ? Integer.MAX_VALUE : COLUMNS;
    this.rows = new Listing(reply, PoolsReply.getDefaultInstance(), terminal).rows().toList();
  }

  static String render(StatusReply reply, Terminal terminal, boolean wide) {
    StatusScreen screen = new StatusScreen(reply, terminal, wide);
    screen.verdicts(Verdicts.lines(reply));
    screen.out.append('\n');
    screen.head();
    reply.getServicesList().forEach(screen::service);
    screen.table(
        row -> row.path("kind").asText().matches("site|witness"),
        "site kind state heard status version message");
    screen.table(
        row -> row.path("kind").asText().equals("checkpoint"), "site name status req message");
    screen.ledger(reply.getLedger());
    screen.out.append('\n');
    screen.verdicts(Verdicts.closing(reply, screen.columns));
    return screen.out.toString();
  }

  private void verdicts(List<String> lines) {
    for (String line : lines) {
      Text.hanging(line, columns)
          .forEach(each -> out.append(Verdicts.paint(each, paint)).append('\n'));
    }
  }

  private void head() {
    SiteView local = reply.getLocal();
    String instance = local.getInstance().isEmpty() ? "" : " instance " + local.getInstance();
    String who = local.getSite() + instance + (local.getWitness() ? " (witness)" : "");
    String when = terminal.timeAndZone(reply.getWallMillis());
    line("MPP %s at %s, %s%s".formatted(local.getVersion(), who, when, observing()));
    if (reply.hasTwin()) {
      twin(reply.getTwin());
    }
    Verdicts.troubles(reply).forEach(this::warn);
    reply.getOutboundDnsList().forEach(text -> line(Text.clean(text)));
  }

  private String observing() {
    List<String> observed =
        reply.getServicesList().stream()
            .filter(ServiceStatus::getObserved)
            .map(ServiceStatus::getService)
            .toList();
    return observed.isEmpty()
        ? ""
        : ", OBSERVING"
            + (observed.size() == reply.getServicesCount()
                ? ""
                : " " + String.join(", ", observed));
  }

  /** Both instances, and which of them acts. */
  private void twin(TwinStatus twin) {
    line("TWIN " + Text.clean(twin.getSentence()));
    if (twin.hasView()) {
      SiteView other = twin.getView();
      String acts = other.getPassive() ? "passive" : "acts";
      String age = Text.duration(twin.getHeardAgeMillis());
      line(
          "     %s: %s, version %s, heard %s ago"
              .formatted(other.getInstance(), acts, other.getVersion(), age));
    }
  }

  private void service(ServiceStatus s) {
    String role = Verdicts.role(s);
    String painted =
        s.getObserved()
            ? paint.warning(role)
            : Verdicts.nobody(s)
                ? paint.bad(role)
                : s.getServing() ? paint.good(role) : paint.warning(role);
    String name = paint.bold("SERVICE " + s.getService());
    out.append("\n" + name + "   " + painted + "   epoch " + s.getEpoch() + lease(s) + "\n");
    if (Verdicts.lapsed(s) && cutOff()) {
      warn("this node has lost quorum: another site may be ACTIVE; ask one there.");
    }
    if (s.hasPaused()) {
      warn(
          "PAUSED by %s: %s — the roles stay where they are, whatever fails, until mpp resume %s"
              .formatted(s.getPaused().getBy(), s.getPaused().getReason(), s.getService()));
    }
    if (!s.getReleasing().isEmpty()) {
      warn("BEING RELEASED: " + s.getReleasing() + " disarms its server; nobody fails over.");
    }
    if (s.hasMoving()) {
      var move = s.getMoving();
      String to = move.getTarget() + (move.getHandedOver() ? " (handed over)" : "");
      warn("SWITCHOVER to %s, by %s: %s".formatted(to, move.getBy(), move.getReason()));
    }
    failing(s);
    text(2, s.getSentence());
    if (!s.getPreferred().isEmpty()) {
      text(2, "preferred site: " + s.getPreferred());
    }
    if (s.getInSyncCount() > 0) {
      text(2, "in sync: " + String.join(", ", s.getInSyncList()));
    }
    if (!s.getDiffers().isEmpty()) {
      warn(s.getDiffers() + " (mpp ready " + s.getService() + ")");
    }
    if (s.getAddressesCount() > 0) {
      text(
          2,
          s.getAddressesList().stream()
              .map(a -> a.getSite() + " " + String.join(" ", a.getAddressesList()))
              .collect(Collectors.joining(", ", "addresses: ", "")));
    }
    table(
        row -> row.path("service").asText().equals(s.getService()),
        "site kind name state status req lag message");
  }

  /**
   * @param columns with spaces between them
   */
  private void table(Predicate<ObjectNode> wanted, String columns) {
    List<ObjectNode> some = rows.stream().filter(wanted).toList();
    if (!some.isEmpty()) {
      out.append('\n').append(Table.of(some, List.of(columns.split(" ")), this.columns, paint));
    }
  }

  /** A pause or an override keeps a node ACTIVE whatever its polls say. */
  private void failing(ServiceStatus s) {
    for (SiteSection site : SiteSection.of(reply)) {
      for (NodeView n : site.servers(s.getService())) {
        boolean critical =
            n.getMeasured() == Health.HEALTH_OK_CRITICAL || n.getMeasured() == Health.HEALTH_FAIL;
        if (n.getState() == State.STATE_ACTIVE && critical) {
          String why = s.hasPaused() ? "the service is paused" : "an override pins it";
          String stays = s.hasPaused() || n.hasOverride() ? ", and nobody takes over: " + why : "";
          String server = Text.hostPort(n.getHost(), n.getPort());
          warn("ACTIVE %s failed its last %s polls%s".formatted(server, n.getReq(), stays));
        }
      }
    }
  }

  /** The lease's evidence comes through the ledger: with that one stale it says nothing. */
  private boolean cutOff() {
    LedgerStatus ledger = reply.getLedger();
    return !ledger.hasFreshAgeMillis() || ledger.getFreshAgeMillis() > SiteSection.SILENT_MILLIS;
  }

  private static String lease(ServiceStatus s) {
    if (s.getHolding() && s.hasOwnLeftMillis()) {
      return "   own lease " + Text.duration(s.getOwnLeftMillis());
    }
    if (!s.hasLeaseLeftMillis()) {
      return "";
    }
    return s.getLeaseLeftMillis() > 0
        ? "   lease " + Text.duration(s.getLeaseLeftMillis())
        : "   lease lapsed " + Text.duration(-s.getLeaseLeftMillis()) + " ago";
  }

  private void ledger(LedgerStatus ledger) {
    out.append('\n').append(paint.bold("LEDGER")).append('\n');
    boolean fresh = ledger.hasFreshAgeMillis();
    String ago = Text.duration(ledger.getFreshAgeMillis()) + " ago";
    String role = ledger.getRole();
    if (role.startsWith("pair") || role.equals("solo")) {
      line("  " + role + (fresh ? ", agreed " + ago : ", nothing agreed since the start"));
      return;
    }
    String leader = ledger.getLeader().isEmpty() ? "unknown" : ledger.getLeader();
    String age = fresh ? "fresh " + ago : "nothing applied since the start";
    line(
        "  leader %s, this node %s, term %s, applied %s, %s"
            .formatted(leader, role, ledger.getTerm(), ledger.getAppliedIndex(), age));
  }

  private void warn(String text) {
    Text.wrap("! " + Text.clean(text), columns)
        .forEach(line -> out.append(paint.warning(line)).append('\n'));
  }

  private void line(String text) {
    text(0, text);
  }

  /** Wrapped; every line is indented. */
  private void text(int indent, String text) {
    Text.wrap(Text.clean(text), columns - indent)
        .forEach(line -> out.append((" ".repeat(indent) + line).stripTrailing()).append('\n'));
  }
}
