package dev.mpp.cli.status;

import dev.mpp.cli.show.ReportedSiteView;
import dev.mpp.cli.terminal.AnsiColors;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.TextTable;
import dev.mpp.core.text.ConnectFailureMessage;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.ReplicationStatus;
import dev.mpp.proto.v1.ServerFacts;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerType;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.StatusReply;
import java.util.ArrayList;
import java.util.List;

/** Renders the servers of one service for {@code mpp status} and {@code mpp watch}. */
record ServerTable(StatusReply reply, String service) {

  /** Returns the header and one row per server. */
  List<String> rows(AnsiColors paint) {
    if (ReportedSiteView.of(reply).stream()
        .flatMap(site -> site.view().getPoolsList().stream())
        .anyMatch(pool -> pool.getService().equals(service) && pool.hasCluster())) {
      return clusterRows(paint);
    }

    TextTable table = new TextTable("SITE", "SERVER", "STATE", "SOURCE", "SEMI-SYNC", "LAG");
    for (ReportedSiteView site : ReportedSiteView.of(reply)) {
      for (ServerView server : site.servers(service)) {
        // After a failed poll, the facts describe the server as it was before the failure.
        boolean current = !site.stale() && server.hasFacts() && server.getPollFailure().isEmpty();
        ReplicationStatus replication = server.getFacts().getReplication();
        String lag = replication.hasLagSeconds() ? replication.getLagSeconds() + " s" : "-";
        table.addRow(
            List.of(
                site.view().getSite(),
                ReportedSiteView.address(server),
                site.formatStateForDisplay(server),
                current ? source(server) : "?",
                current ? semiSyncRole(server.getFacts()) : "?",
                current ? lag : "?"));
      }
    }
    return table.render(Integer.MAX_VALUE, paint).lines().toList();
  }

  private List<String> clusterRows(AnsiColors paint) {
    TextTable table = new TextTable("SITE", "SERVER", "STATE", "GALERA", "MEMBERS");
    for (ReportedSiteView site : ReportedSiteView.of(reply)) {
      for (ServerView server : site.servers(service)) {
        boolean current = !site.stale() && server.hasFacts() && server.getPollFailure().isEmpty();
        var galera = server.getFacts().getGalera();
        table.addRow(
            List.of(
                site.view().getSite(),
                ReportedSiteView.address(server),
                site.formatStateForDisplay(server),
                current ? galera.getDescription() : "?",
                current ? Integer.toString(galera.getClusterSize()) : "?"));
      }
    }
    return table.render(Integer.MAX_VALUE, paint).lines().toList();
  }

  /** A promoted server keeps its stopped replication configuration, which is not shown. */
  private static String source(ServerView server) {
    ReplicationStatus replication = server.getFacts().getReplication();
    boolean active = server.getState() == ServerState.SERVER_STATE_ACTIVE;
    return active && !replication.getIoThreadRunning() ? "-" : replication.getSource();
  }

  private static String semiSyncRole(ServerFacts facts) {
    var semiSync = facts.getSemiSync();
    if (semiSync.getAcknowledging() && facts.getReplication().getIoThreadRunning()) {
      return "replica";
    }
    return !facts.getReadOnly() && semiSync.getSourceEnabled() && semiSync.getOperational()
        ? "source"
        : "-";
  }

  /** Returns the lines about each server that has something to report, with one fact per line. */
  List<String> notes(int width) {
    List<String> notes = new ArrayList<>();
    for (ReportedSiteView site : ReportedSiteView.of(reply)) {
      for (ServerView server : site.servers(service)) {
        List<String> facts = describe(site, server).stream().map(CliText::sanitize).toList();
        if (!facts.isEmpty()) {
          String address = CliText.sanitize(ReportedSiteView.address(server));
          notes.addAll(CliText.wrapWithHangingIndent(address + ": " + facts.getFirst(), width));
          facts.stream()
              .skip(1)
              .flatMap(fact -> CliText.wrapWithHangingIndent(fact, width - 2).stream())
              .forEach(line -> notes.add("  " + line));
        }
      }
    }
    return notes;
  }

  private List<String> describe(ReportedSiteView site, ServerView server) {
    if (server.getOverride().getSeeding()) {
      return List.of(site.withAgeIfStale(server.getOverride().getReason()));
    }
    List<String> parts = new ArrayList<>();
    if (server.getType() == ServerType.SERVER_TYPE_READ_ONLY) {
      parts.add("never promoted");
    }
    if (server.hasOverride()) {
      parts.add("override " + CliText.formatOverride(server.getOverride()));
    }
    if (!server.getFacts().getLoginBlock().isEmpty()) {
      parts.add("logins blocked: " + server.getFacts().getLoginBlock());
    }
    if (ReportedSiteView.isInHoldDown(server)) {
      parts.addFirst(site.withAgeIfStale(server.getCauseDetail()));
      return parts;
    }
    String message = ConnectFailureMessage.withoutHost(server.getMessage());
    if (!message.isEmpty()) {
      parts.add(site.withAgeIfStale(message));
    }
    if (!parts.isEmpty() && server.getSinceWallMillis() > 0 && !site.stale()) {
      parts.addFirst(
          site.formatState(server)
              + " for "
              + ElapsedTime.formatWholeUnits(reply.getWallMillis() - server.getSinceWallMillis()));
    }
    return parts;
  }
}
