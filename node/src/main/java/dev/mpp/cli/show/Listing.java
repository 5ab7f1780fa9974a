package dev.mpp.cli.show;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.LinkView;
import dev.mpp.proto.v1.NodeView;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.Replication;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.State;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StoredNode;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A row for each site, pool, MySQL server and checkpoint: whoever prints some chooses rows and
 * columns. Fields that no row of a kind has are left out.
 *
 * @param configured what {@code mpp.yml} says of the pools; without it that, and former servers,
 *     are left out
 */
public record Listing(StatusReply reply, PoolsReply configured, Terminal terminal) {
  private static final Set<State> FAILED =
      Set.of(State.STATE_FAILED_ONLINE, State.STATE_FAILED_OFFLINE);

  /** All there are. */
  public Stream<ObjectNode> rows() {
    return Stream.of(
            SiteSection.of(reply).stream().flatMap(this::site),
            reply.getPeersList().stream().filter(p -> !p.hasView()).map(Listing::unheard),
            configured.getStoredList().stream().map(this::former))
        .flatMap(rows -> rows);
  }

  private Stream<ObjectNode> site(SiteSection site) {
    SiteView v = site.view();
    boolean asked = v.getSite().equals(reply.getLocal().getSite());
    String state = asked ? site.mark("ASKED") : site.stale() ? "SILENT" : "HEARD";
    String hears = v.getLinksList().stream().map(Listing::link).collect(Collectors.joining(", "));
    SiteView own = v.toBuilder().clearPools().clearCheckpoints().build();
    String kind = v.getWitness() ? "witness" : "site";
    ObjectNode row =
        row(site, kind, v.getSite(), state, Text.name(v.getReach()), hears, own)
            .put("heard", asked ? "" : Text.duration(site.ageMillis()) + " ago")
            .put("version", v.getVersion());
    return Stream.concat(
        Stream.of(row),
        Stream.concat(
            v.getPoolsList().stream().flatMap(p -> pool(site, p)),
            v.getCheckpointsList().stream().map(c -> checkpoint(site, c))));
  }

  private static String link(LinkView l) {
    if (l.getUp()) {
      String rtt = l.getRttMicros() < 0 ? "" : " in " + Text.rtt(l.getRttMicros());
      return "hears " + l.getPeer() + rtt;
    }
    String since = l.getAgeMillis() < 0 ? "" : " for " + Text.duration(l.getAgeMillis());
    return "does NOT hear " + l.getPeer() + since;
  }

  private Stream<ObjectNode> pool(SiteSection site, PoolView p) {
    boolean serves =
        reply.getServicesList().stream()
            .filter(s -> s.getService().equals(p.getService()))
            .anyMatch(s -> Verdicts.serves(s, site.view(), p));
    String state = serves ? "SERVES" : p.getEligible() ? "ELIGIBLE" : "NOT_ELIGIBLE";
    PoolView own = p.toBuilder().clearNodes().build();
    String status = Text.name(p.getStatus());
    ObjectNode row = row(site, "pool", p.getName(), site.mark(state), status, p.getReason(), own);
    configured.getPoolsList().stream()
        .filter(c -> c.getSite().equals(site.view().getSite()))
        .filter(c -> c.getService().equals(p.getService()))
        .forEach(c -> row.set("configured", configuration(c)));
    return Stream.concat(
            Stream.of(row), p.getNodesList().stream().map(n -> server(site, p.getService(), n)))
        .map(each -> each.put("service", p.getService()).put("pool", p.getName()));
  }

  private static ObjectNode configuration(ConfiguredPool c) {
    ObjectNode all = Json.object().put("logic", c.getLogic()).put("line", c.getLine());
    c.getPoliciesList().forEach(s -> all.put(s.getKey(), s.getValue()));
    return all;
  }

  private ObjectNode server(SiteSection site, String service, NodeView n) {
    Replication replication = n.getFacts().getReplication();
    StringBuilder message = new StringBuilder();
    if (n.hasOverride()) {
      String measured =
          n.getMeasured() == n.getStatus() ? "" : "; measured " + Text.name(n.getMeasured());
      message
          .append("[override ")
          .append(OverrideText.of(n.getOverride()))
          .append(measured)
          .append("] ");
    }
    if (n.getSkipped() > 0) {
      message.append("[skipped ").append(n.getSkipped()).append(" polls] ");
    }
    if (!n.getFacts().getLoginsClosed().isEmpty()) {
      message.append("[logins closed: ").append(n.getFacts().getLoginsClosed()).append("] ");
    }
    if (astray(service, n, replication.getSource())) {
      message.append("[follows ").append(replication.getSource()).append("] ");
    }
    String kind = Text.name(n.getType()).toLowerCase(Locale.ROOT).replace('_', '-');
    String name = Text.hostPort(n.getHost(), n.getPort());
    String state = site.state(n.getState());
    String status = Text.name(n.getStatus());
    ObjectNode row = row(site, kind, name, state, status, message + n.getMessage(), n);
    // That of the last good poll says nothing once the server has failed.
    if (replication.hasLagSeconds() && n.getReq() >= 0 && !FAILED.contains(n.getState())) {
      row.put("lag", replication.getLagSeconds() + "s");
    }
    return polled(row, n.getReq(), n.getLastWallMillis());
  }

  /** Whether it has its changes from another server than the ACTIVE one. */
  private boolean astray(String service, NodeView n, String source) {
    List<String> active =
        SiteSection.of(reply).stream()
            .flatMap(site -> site.servers(service).stream())
            .filter(each -> each.getState() == State.STATE_ACTIVE)
            .map(each -> Text.hostPort(each.getHost(), each.getPort()))
            .toList();
    return !source.isEmpty()
        && !active.isEmpty()
        && !active.contains(source)
        && n.getState() != State.STATE_ACTIVE
        && n.getState() != State.STATE_FAILED_OFFLINE;
  }

  private ObjectNode checkpoint(SiteSection site, CheckpointView c) {
    String status = Text.name(c.getStatus());
    ObjectNode row = row(site, "checkpoint", c.getSpec(), "", status, c.getMessage(), c);
    return polled(row, c.getReq(), c.getLastWallMillis());
  }

  private ObjectNode polled(ObjectNode row, int req, long lastWallMillis) {
    return row.put("req", req < 0 ? "" : Integer.toString(req))
        .put("last", terminal.time(lastWallMillis).replace(' ', 'T'));
  }

  private static ObjectNode unheard(PeerStatus p) {
    SiteSection nobody =
        new SiteSection(SiteView.newBuilder().setSite(p.getSite()).build(), true, -1);
    String kind = p.getWitness() ? "witness" : "site";
    String message =
        p.hasHeardAgeMillis()
            ? "last heard " + Text.duration(p.getHeardAgeMillis()) + " ago"
            : "never heard since the asked node started";
    return row(nobody, kind, p.getSite(), "SILENT", "", "", p).put("message", message);
  }

  private ObjectNode former(StoredNode s) {
    String message = "not in mpp.yml any more: mpp forget " + s.getPool();
    String state = Text.name(s.getState());
    String status = Text.name(s.getStatus());
    return row(SiteSection.local(reply), "former", s.getNode(), state, status, message, s)
        .put("service", s.getService())
        .put("pool", s.getPool());
  }

  private static ObjectNode row(
      SiteSection site,
      String kind,
      String name,
      String state,
      String status,
      String message,
      Message facts) {
    ObjectNode row =
        Json.object()
            .put("site", site.view().getSite())
            .put("kind", kind)
            .put("name", name)
            .put("state", state)
            .put("status", status)
            .put("stale", site.stale())
            .put("message", site.message(message));
    row.set("facts", Json.of(facts));
    return row;
  }
}
