package dev.mpp.cli.status;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.show.ReportedSiteView;
import dev.mpp.cli.show.StatusRows;
import dev.mpp.cli.show.StatusSummary;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.cli.terminal.TextPage;
import dev.mpp.cli.terminal.TextTable;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.HealthLevel;
import dev.mpp.proto.v1.LeaseStoreStatus;
import dev.mpp.proto.v1.PeerInstanceStatus;
import dev.mpp.proto.v1.PoolsReply;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServerView;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.SiteView;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.Verdict;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Implements {@code mpp status} in its compact, short, full and machine-readable forms. */
@Command(
    name = "status",
    description = "Show the health of each service, its servers and any action required.",
    footer =
        """

          OK         writable, and another site or server is ready to take over
          OBSERVING  MPP only observes the service and would not fail over
          DEGRADED   writable, but another failure may require manual intervention
          DOWN       not writable, as far as the queried node knows

        A service that is DEGRADED or DOWN shows a fault code and the path of its runbook.
        The codes of warnings, in brackets, are explained in docs/runbooks/node-warnings.md.
        SOURCE is the server's replication source, and LAG is its replication lag. \
        SEMI-SYNC shows which server waits for ACKs (source) and which sends them (replica). \
        A RECOVERING server is healthy again and waits for its hold-down to end. \
        Each site reports its own servers; ? marks unknown or outdated values. \
        With --all, REQ is the number of consecutive failed polls.

        Exit status: 0 OK, 1 OBSERVING or DEGRADED, 2 DOWN (the worst of all services), 3 no node is reachable. \
        With -o json or -o yaml, the exit status is 0 whenever a node responds.""")
public final class StatusCommand extends Subcommand.WithOutput {

  @Option(
      names = "--short",
      description = "Print only the headline and fault code of each service.")
  private boolean brief;

  @Option(
      names = {"-a", "--all"},
      description = "Also show pools, sites, checkpoints and the lease store.")
  private boolean all;

  @Option(names = "--wide", description = "Like --all, but do not wrap lines at 100 columns.")
  private boolean wide;

  @Override
  public Integer call() {
    StatusReply reply = client().statusOfAnyNode();
    if (output.isMachineReadable()) {
      show(reply, page -> {});
      return 0;
    }
    if (brief) {
      StatusSummary.verdictLines(reply).forEach(out()::println);
    } else if (all || wide) {
      String timestamp = terminal().formatDateTimeWithZone(reply.getWallMillis());
      terminal().print(new FullStatusScreen(reply, terminal(), wide).render(timestamp));
    } else {
      return CompactStatusScreen.print(reply, terminal());
    }
    return StatusSummary.exitStatus(reply);
  }

  /** Renders the complete status, limited to 100 columns unless {@code --wide} is set. */
  private static final class FullStatusScreen {
    private final StatusReply reply;
    private final int columns;
    private final TextPage page;
    private final List<ObjectNode> rows;

    FullStatusScreen(StatusReply reply, Terminal terminal, boolean wide) {
      this.reply = reply;
      this.columns = wide ? Integer.MAX_VALUE : TextPage.COLUMNS;
      this.page = new TextPage(terminal, columns);
      this.rows =
          new StatusRows(reply, PoolsReply.getDefaultInstance(), terminal).statusScreenRows();
    }

    /**
     * Renders the screen.
     *
     * @param timestamp the formatted time of the reply
     */
    String render(String timestamp) {
      appendVerdicts(StatusSummary.verdictBlocks(reply, columns));
      page.line("");
      appendHeader(timestamp);
      reply.getServicesList().forEach(this::appendService);
      appendTable(
          "kind",
          List.of("site", "witness"),
          "site kind state last_contact status version message");
      appendTable("kind", List.of("checkpoint"), "site name status req message");
      page.title("LEASE STORE")
          .paragraph(0, "  " + formatLeaseStore(reply.getLeaseStore()))
          .line("");
      appendVerdicts(StatusSummary.footerLines(reply, columns));
      return page.toString();
    }

    private void appendVerdicts(List<String> lines) {
      lines.forEach(line -> page.line(StatusSummary.colorLevel(line, page.paint)));
    }

    private void appendHeader(String timestamp) {
      SiteView local = reply.getLocal();
      String instance = local.getInstance().isEmpty() ? "" : " instance " + local.getInstance();
      String nodeName = local.getSite() + instance + (local.getWitness() ? " (witness)" : "");
      page.paragraph(
          0,
          "MPP %s at %s, %s%s"
              .formatted(local.getVersion(), nodeName, timestamp, observeModeSuffix()));
      if (reply.hasPeerInstance()) {
        appendPeerInstance(reply.getPeerInstance());
      }
      StatusSummary.deploymentWarnings(reply).forEach(page::warning);
      reply.getPublishersList().forEach(text -> page.paragraph(0, text));
    }

    /**
     * Returns a header suffix that shows which services are in observe mode, or an empty string if
     * none is.
     */
    private String observeModeSuffix() {
      List<String> observed =
          reply.getServicesList().stream()
              .filter(ServiceStatus::getObserved)
              .map(ServiceStatus::getService)
              .toList();
      boolean all = observed.size() == reply.getServicesCount();
      return observed.isEmpty()
          ? ""
          : ", OBSERVING" + (all ? "" : " " + String.join(", ", observed));
    }

    /** Describes the site's two instances and which of them is acting. */
    private void appendPeerInstance(PeerInstanceStatus peerInstance) {
      page.paragraph(0, "INSTANCES " + peerInstance.getSummary());
      if (peerInstance.hasView()) {
        SiteView other = peerInstance.getView();
        String acts = other.getInstance() + ": " + (other.getPassive() ? "passive" : "acting");
        String age = ElapsedTime.formatMillis(peerInstance.getLastContactAgeMillis());
        page.paragraph(
            0,
            "          %s, version %s, last contact %s ago"
                .formatted(acts, other.getVersion(), age));
      }
    }

    private void appendService(ServiceStatus s) {
      String name = page.paint.bold("SERVICE " + s.getService());
      page.line("")
          .line(name + "   " + formatRole(s) + "   epoch " + s.getEpoch() + formatLease(s));
      // A holder is recorded, but its lease has expired.
      if (!s.getHolder().isEmpty()
          && s.getActiveSite().isEmpty()
          && !StatusSummary.isInFailsafeMode(s)
          && StatusSummary.hasLostQuorum(reply)) {
        page.warning(
            "This node has lost quorum. Another site may be ACTIVE; run mpp status there.");
      }
      if (s.hasPaused()) {
        page.warning(
            "PAUSED by %s: %s. Automatic failover is disabled until you run mpp resume %s"
                .formatted(
                    s.getPaused().getRequestedBy(), s.getPaused().getReason(), s.getService()));
      }
      if (!s.getReleasingSite().isEmpty()) {
        page.warning(
            "RELEASE IN PROGRESS: "
                + s.getReleasingSite()
                + " is disarming its dead-man switch; automatic failover is disabled.");
      }
      if (s.hasSwitchover()) {
        var switchover = s.getSwitchover();
        String to = switchover.getTarget() + (switchover.getHandedOver() ? " (handed over)" : "");
        page.warning(
            "SWITCHOVER to %s, by %s: %s"
                .formatted(to, switchover.getRequestedBy(), switchover.getReason()));
      }
      ReportedSiteView.of(reply)
          .forEach(site -> site.servers(s.getService()).forEach(n -> warnIfActiveIsFailing(s, n)));
      page.paragraph(2, StatusSummary.qualifyIfNoQuorum(reply, s.getLastDecision()));
      if (!s.getPreferredSite().isEmpty()) {
        page.paragraph(2, "preferred site: " + s.getPreferredSite());
      }
      if (s.getInSyncSitesCount() > 0) {
        page.paragraph(
            2, StatusSummary.qualifyIfNoQuorum(reply, StatusSummary.describeInSyncSites(reply, s)));
      }
      if (!s.getFailoverPrediction().isEmpty()) {
        page.paragraph(2, s.getFailoverPrediction());
      }
      if (!s.getDriftSummary().isEmpty()) {
        page.warning(s.getDriftSummary() + " (mpp ready " + s.getService() + ")");
      }
      ReportedSiteView.of(reply)
          .forEach(
              site ->
                  site.describeRouters(s.getService()).ifPresent(text -> page.paragraph(2, text)));
      if (s.getAddressesCount() > 0) {
        StringJoiner all = new StringJoiner(", ", "addresses: ", "");
        for (var a : s.getAddressesList()) {
          all.add(a.getSite() + " " + String.join(" ", a.getAddressesList()));
        }
        page.paragraph(2, all.toString());
      }
      appendTable(
          "service", List.of(s.getService()), "site kind name state status req lag message");
    }

    /**
     * Returns a colored label that shows which site is ACTIVE and whether it is serving, or that
     * the service is observed or has no ACTIVE site.
     */
    private String formatRole(ServiceStatus s) {
      if (s.getObserved()) {
        return page.paint.warning("OBSERVING: MPP makes no changes");
      }
      if (StatusSummary.isInFailsafeMode(s)) {
        return page.paint.warning("ACTIVE at " + s.getHolder() + ", in failsafe mode");
      }
      if (StatusSummary.mayBeWritableWithoutLease(s)) {
        return page.paint.warning("NO CONFIRMED LEASE (last: " + s.getHolder() + ")");
      }
      if (s.getActiveSite().isEmpty()) {
        String last = s.getHolder().isEmpty() ? s.getLastActiveSite() : s.getHolder();
        String role = StatusSummary.hasUnknownWrites(s) ? "ACTIVE SITE UNKNOWN" : "NO ACTIVE SITE";
        return page.paint.bad(role + (last.isEmpty() ? "" : " (last: " + last + ")"));
      }
      String at = "ACTIVE at " + s.getHolder();
      if (StatusSummary.hasUnknownWrites(s)) {
        return page.paint.warning(at + ", writes unknown");
      }
      return s.getVerdict().getWrites().getState() == Verdict.Writes.State.WRITABLE
          ? page.paint.good(at + ", serving")
          : page.paint.warning(
              at + (s.getActiveConfirmed() ? ", not serving" : ", not serving yet"));
    }

    /**
     * Appends a table of the rows whose field has one of the given values.
     *
     * @param columnNames space-separated column names
     */
    private void appendTable(String field, List<String> values, String columnNames) {
      var matching =
          rows.stream().filter(row -> values.contains(row.path(field).asText())).toList();
      if (!matching.isEmpty()) {
        page.line("")
            .appendRaw(
                TextTable.of(matching, List.of(columnNames.split(" ")), columns, page.paint));
      }
    }

    /**
     * Warns about an ACTIVE server with failing polls, which a pause or an override can keep
     * ACTIVE.
     */
    private void warnIfActiveIsFailing(ServiceStatus s, ServerView n) {
      boolean critical =
          n.getMeasuredStatus() == HealthLevel.HEALTH_LEVEL_OK_CRITICAL
              || n.getMeasuredStatus() == HealthLevel.HEALTH_LEVEL_FAIL;
      if (n.getState() == ServerState.SERVER_STATE_ACTIVE && critical) {
        String reason = s.hasPaused() ? "the service is paused" : "an override pins it";
        String stays =
            s.hasPaused() || n.hasOverride()
                ? ", but MPP will not fail over because " + reason
                : "";
        String server = ReportedSiteView.address(n);
        page.warning(
            "ACTIVE %s failed its last %s polls%s"
                .formatted(server, n.getConsecutiveFailures(), stays));
      }
    }

    /**
     * Returns a suffix with the lease's remaining time or time since expiry, or an empty string if
     * unknown.
     */
    private static String formatLease(ServiceStatus s) {
      if (s.getHoldsLease() && s.hasOwnLeaseRemainingMillis()) {
        return "   local lease " + ElapsedTime.formatMillis(s.getOwnLeaseRemainingMillis());
      }
      if (!s.hasLeaseRemainingMillis()) {
        return "";
      }
      return s.getLeaseRemainingMillis() > 0
          ? "   lease " + ElapsedTime.formatMillis(s.getLeaseRemainingMillis())
          : "   lease expired " + ElapsedTime.formatMillis(-s.getLeaseRemainingMillis()) + " ago";
    }

    private static String formatLeaseStore(LeaseStoreStatus leaseStore) {
      boolean fresh = leaseStore.hasStalenessMillis();
      String ago = ElapsedTime.formatMillis(leaseStore.getStalenessMillis()) + " ago";
      String role = leaseStore.getRole();
      if (leaseStore.getWithoutRaft()) {
        return role + (fresh ? ", last updated " + ago : ", no updates since startup");
      }
      String leader = leaseStore.getLeader().isEmpty() ? "unknown" : leaseStore.getLeader();
      String age = fresh ? "last updated " + ago : "no updates since startup";
      return "leader %s, local role %s, term %s, applied index %s, %s"
          .formatted(leader, role, leaseStore.getTerm(), leaseStore.getAppliedIndex(), age);
    }
  }
}
