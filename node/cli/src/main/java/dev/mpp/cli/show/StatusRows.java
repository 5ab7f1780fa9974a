package dev.mpp.cli.show;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.CheckpointView;
import dev.mpp.proto.v1.ConfiguredPool;
import dev.mpp.proto.v1.LinkView;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.ReplicationStatus;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StoredServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Converts a status reply into one row per site, pool, server and checkpoint, from which callers
 * select rows and columns. Fields that do not apply to a kind of row are omitted.
 *
 * @param configured the pool configuration; if empty, pool settings and removed servers are omitted
 */
public record StatusRows(StatusReply reply, PoolsReply configured, Terminal terminal) {
  private static final Set<ServerState> FAILED_STATES =
      Set.of(ServerState.SERVER_STATE_FAILED_ONLINE, ServerState.SERVER_STATE_FAILED_OFFLINE);

  /**
   * Returns a table row for each site, pool, server and checkpoint, including unreachable peers and
   * removed servers.
   */
  public List<ObjectNode> rows() {
    return buildRows(false);
  }

  /** Like {@link #rows}, but shows a server in its hold-down as RECOVERING. */
  public List<ObjectNode> statusScreenRows() {
    return buildRows(true);
  }

  private List<ObjectNode> buildRows(boolean showHoldDown) {
    List<ObjectNode> rows = new ArrayList<>();
    for (ReportedSiteView site : ReportedSiteView.of(reply)) {
      rows.add(siteRow(site));
      for (PoolView p : site.view().getPoolsList()) {
        List<ObjectNode> poolRows = new ArrayList<>(List.of(poolRow(site, p)));
        for (ServerView server : p.getServersList()) {
          ObjectNode row = serverRow(site, p.getService(), server);
          if (showHoldDown && ReportedSiteView.isInHoldDown(server)) {
            row.put("state", site.formatStateForDisplay(server))
                .put("message", site.withAgeIfStale(server.getCauseDetail()));
          }
          poolRows.add(row);
        }
        poolRows.forEach(
            row -> rows.add(row.put("service", p.getService()).put("pool", p.getName())));
      }
      site.view().getCheckpointsList().forEach(c -> rows.add(checkpointRow(site, c)));
    }
    reply.getPeersList().stream()
        .filter(p -> !p.hasView())
        .forEach(p -> rows.add(unreachablePeerRow(p)));
    configured.getRemovedServersList().forEach(s -> rows.add(removedServerRow(s)));
    return rows;
  }

  private ObjectNode siteRow(ReportedSiteView site) {
    SiteView v = site.view();
    boolean isLocal = v.getSite().equals(reply.getLocal().getSite());
    String state =
        isLocal
            ? (site.stale() ? "STALLED" : "LOCAL")
            : (site.stale() ? "UNREACHABLE" : "CONNECTED");
    String links =
        v.getLinksList().stream().map(StatusRows::describeLink).collect(Collectors.joining(", "));
    SiteView facts = v.toBuilder().clearPools().clearCheckpoints().build();
    String kind = v.getWitness() ? "witness" : "site";
    return row(site, kind, v.getSite(), state, CliText.enumName(v.getReach()), links, facts)
        .put("last_contact", isLocal ? "" : ElapsedTime.formatMillis(site.ageMillis()) + " ago")
        .put("version", v.getVersion());
  }

  private static String describeLink(LinkView l) {
    if (l.getUp()) {
      String rtt = String.format(Locale.ROOT, " (%.2f ms)", l.getRttMicros() / 1000.0);
      return "connected to " + l.getPeer() + (l.getRttMicros() < 0 ? "" : rtt);
    }
    String since = l.getAgeMillis() < 0 ? "" : " for " + ElapsedTime.formatMillis(l.getAgeMillis());
    String cause = l.getHandshakeProblem().isEmpty() ? "" : " (" + l.getHandshakeProblem() + ")";
    return "NO contact with " + l.getPeer() + since + cause;
  }

  private ObjectNode poolRow(ReportedSiteView site, PoolView pool) {
    boolean serves =
        reply.getServicesList().stream()
            .anyMatch(
                s ->
                    s.getService().equals(pool.getService())
                        && StatusSummary.isServing(s, site.view(), pool));
    String state = serves ? "SERVES" : pool.getEligible() ? "ELIGIBLE" : "NOT_ELIGIBLE";
    PoolView facts = pool.toBuilder().clearServers().build();
    String status = CliText.enumName(pool.getStatus());
    ObjectNode row =
        row(
            site,
            "pool",
            pool.getName(),
            site.stale() ? "UNKNOWN" : state,
            status,
            pool.getReason(),
            facts);
    for (ConfiguredPool c : configured.getPoolsList()) {
      if (c.getSite().equals(site.view().getSite()) && c.getService().equals(pool.getService())) {
        var settings =
            row.putObject("configured").put("logic", c.getLogic()).put("line", c.getSpec());
        c.getPoliciesList().forEach(s -> settings.put(s.getKey(), s.getValue()));
      }
    }
    return row;
  }

  private ObjectNode serverRow(ReportedSiteView site, String service, ServerView server) {
    ReplicationStatus replication = server.getFacts().getReplication();
    String message = "";
    if (server.hasOverride()) {
      String measured =
          server.getMeasuredStatus() == server.getStatus()
              ? ""
              : "; measured " + CliText.enumName(server.getMeasuredStatus());
      message += "[override " + CliText.formatOverride(server.getOverride()) + measured + "] ";
    }
    if (server.getSkippedPolls() > 0) {
      message += "[skipped " + server.getSkippedPolls() + " polls] ";
    }
    if (!server.getFacts().getLoginBlock().isEmpty()) {
      message += "[logins blocked: " + server.getFacts().getLoginBlock() + "] ";
    }
    if (replicatesFromNonActive(service, server, replication.getSource())) {
      message += "[replicates from " + replication.getSource() + "] ";
    }
    String kind = CliText.enumName(server.getType()).toLowerCase(Locale.ROOT).replace('_', '-');
    String name = ReportedSiteView.address(server);
    String state = site.formatState(server);
    String status = CliText.enumName(server.getStatus());
    ObjectNode row = row(site, kind, name, state, status, message + server.getMessage(), server);
    // The last measured lag is meaningless once the server has failed.
    if (replication.hasLagSeconds()
        && server.getConsecutiveFailures() >= 0
        && !FAILED_STATES.contains(server.getState())) {
      row.put("lag", replication.getLagSeconds() + "s");
    }
    return withPollColumns(row, server.getConsecutiveFailures(), server.getLastWallMillis());
  }

  /** Returns whether a reachable replica's source differs from the known ACTIVE servers. */
  private boolean replicatesFromNonActive(String service, ServerView server, String source) {
    List<String> active =
        ReportedSiteView.of(reply).stream()
            .flatMap(site -> site.servers(service).stream())
            .filter(each -> each.getState() == ServerState.SERVER_STATE_ACTIVE)
            .map(ReportedSiteView::address)
            .toList();
    return !source.isEmpty()
        && !active.isEmpty()
        && !active.contains(source)
        && server.getState() != ServerState.SERVER_STATE_ACTIVE
        && server.getState() != ServerState.SERVER_STATE_FAILED_OFFLINE;
  }

  private ObjectNode checkpointRow(ReportedSiteView site, CheckpointView c) {
    String status = CliText.enumName(c.getStatus());
    ObjectNode row = row(site, "checkpoint", c.getSpec(), "", status, c.getMessage(), c);
    if (site.stale()) {
      // A site that is cut off last reported working checkpoints.
      row.put("status", "UNKNOWN").put("message", site.withAgeIfStale("was " + status));
    }
    return withPollColumns(row, c.getConsecutiveFailures(), c.getLastWallMillis());
  }

  /**
   * Adds the failure count and last poll time to the row, and returns that row. A negative count is
   * shown as blank.
   */
  private ObjectNode withPollColumns(ObjectNode row, int consecutiveFailures, long lastWallMillis) {
    return row.put("req", consecutiveFailures < 0 ? "" : Integer.toString(consecutiveFailures))
        .put("last", terminal.formatDateTime(lastWallMillis).replace(' ', 'T'));
  }

  private static ObjectNode unreachablePeerRow(PeerStatus p) {
    var emptySection =
        new ReportedSiteView(SiteView.newBuilder().setSite(p.getSite()).build(), true, -1);
    String kind = p.getWitness() ? "witness" : "site";
    String message =
        p.hasLastContactAgeMillis()
            ? "last contact " + ElapsedTime.formatMillis(p.getLastContactAgeMillis()) + " ago"
            : "no contact since this node started";
    return row(
            emptySection,
            kind,
            p.getSite(),
            p.getConnecting() ? "CONNECTING" : "UNREACHABLE",
            "",
            "",
            p)
        .put("message", message);
  }

  private ObjectNode removedServerRow(StoredServer s) {
    String message = "not in mpp.yml any more: mpp service forget " + s.getPool();
    String state = CliText.enumName(s.getState());
    String status = CliText.enumName(s.getStatus());
    return row(ReportedSiteView.local(reply), "former", s.getServer(), state, status, message, s)
        .put("service", s.getService())
        .put("pool", s.getPool());
  }

  private static ObjectNode row(
      ReportedSiteView site,
      String kind,
      String name,
      String state,
      String status,
      String message,
      Message facts) {
    return Json.object()
        .put("site", site.view().getSite())
        .put("kind", kind)
        .put("name", name)
        .put("state", state)
        .put("status", status)
        .put("stale", site.stale())
        .put("message", site.withAgeIfStale(message))
        .set("facts", Json.of(facts));
  }
}
