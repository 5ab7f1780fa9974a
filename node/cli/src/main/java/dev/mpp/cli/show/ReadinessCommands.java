package dev.mpp.cli.show;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.plan.TimingReport;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.cli.terminal.FindingText;
import dev.mpp.cli.terminal.TextPage;
import dev.mpp.core.text.ElapsedTime;
import dev.mpp.proto.v1.CheckResult;
import dev.mpp.proto.v1.FailoverRole;
import dev.mpp.proto.v1.Finding;
import dev.mpp.proto.v1.PlanFailoverReply;
import dev.mpp.proto.v1.PlanFailoverRequest;
import dev.mpp.proto.v1.PlanStep;
import dev.mpp.proto.v1.PromotionBlocker;
import dev.mpp.proto.v1.PromotionBlockerKind;
import dev.mpp.proto.v1.PromotionBlockersReply;
import dev.mpp.proto.v1.PromotionBlockersRequest;
import dev.mpp.proto.v1.ReadinessReply;
import dev.mpp.proto.v1.ReadinessRequest;
import dev.mpp.proto.v1.ServerReadiness;
import dev.mpp.proto.v1.ServerState;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.Severity;
import dev.mpp.proto.v1.SiteForecast;
import dev.mpp.proto.v1.SiteReadiness;
import dev.mpp.proto.v1.Verdict;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp ready}, whose reports explain which sites can become ACTIVE, what blocks
 * them, and what a failure would cause.
 */
public final class ReadinessCommands {
  private ReadinessCommands() {}

  /** The output of {@code --blockers}. */
  private static final class BlockerReport {
    private BlockerReport() {}

    private static void print(TextPage page, PromotionBlockersReply reply) {
      boolean noBlockers = reply.getBlockersCount() == 0;
      String age =
          reply.hasAgeMillis()
              ? " (reported " + ElapsedTime.formatMillis(reply.getAgeMillis()) + " ago)"
              : "";
      String head =
          reply.getSite() + " for " + reply.getService() + ": " + describeRole(reply) + age;
      page.paragraph(
          0, noBlockers ? head : head + ":", noBlockers ? page.paint::good : page.paint::bold);
      printBlockers(page, reply.getBlockersList(), 2);
      if (!reply.getHint().isEmpty()) {
        page.paragraph(
            0,
            "After a takeover: %s (mpp ready %s)".formatted(reply.getHint(), reply.getService()));
      }
    }

    private static String describeRole(PromotionBlockersReply reply) {
      if (reply.getActive()) {
        return "ACTIVE in epoch %d, %s"
            .formatted(reply.getEpoch(), reply.getActiveConfirmed() ? "serving" : "not serving");
      }
      String other = "%s is ACTIVE in epoch %d".formatted(reply.getActiveSite(), reply.getEpoch());
      return (reply.getBlockersCount() == 0 ? "eligible for promotion; " : "not ACTIVE; ")
          + (reply.getActiveSite().isEmpty() ? "no site is ACTIVE" : other);
    }
  }

  @Command(
      name = "ready",
      description = {
        "Check whether a failover would succeed now and whether applications would"
            + " work afterwards. Shows each site's eligibility and how its servers differ"
            + " from the ACTIVE server.",
        "Any node can report on all sites. Servers are compared every 10 s. The"
            + " command is read-only.",
        "--blockers, --site-lost and --timing each select a different report.",
      },
      footer =
          """

          Findings, by severity:
            ERROR        Promotion, replication, durability or the application would break.
                         The service is DEGRADED, and a switchover requires --force.
            WARNING      The server has less capacity, or failover would take longer.
            NOTICE       Review whether the difference matters.
            NOT_CHECKED  Could not be checked, or is ignored. READY becomes READY, PARTLY CHECKED.
          Differences never block a failover. Blockers are listed under "could not take over".
          Notes name what would force a reseed after a failover, and the files that rejoins have \
          saved. They do not affect the exit status.

          Exit status: 0 ready, even if partly checked; 4 a failover would work, but the status is not OK, a server differs or was not \
          compared, one of the sites could not take over, or the topology cannot survive the loss \
          of a whole site; 1 a failover would not work, the node cannot tell, or \
          refused; 2 usage error; 3 \
          no node can be reached.

          --blockers shows the site's latest report and its age. The most important blocker comes \
          first, and each has a code for use in scripts. A healthy standby site has only LEASE_HELD.
          Exit status: 0 the site is serving or has no blockers, 1 blockers found.

          --site-lost treats a site as completely down or unreachable. The forecast uses the \
          current state, so a real failover may choose another site. Times are the configured \
          worst case, excluding round trips between sites and the time to apply the relay log.
          Exit status: 0 the service would have an ACTIVE site, 1 it would have none.

          --timing needs only mpp.yml and its password files. A reachable node adds the stages \
          that it has measured since it started: detection (first failed poll to FAILED), takeover \
          (FAILED to a new ACTIVE server at the same site), release (FAILED to lease released), \
          claim (lease free to acquired) and promotion (lease acquired to serving). The node does \
          not measure the time before the first failed poll, or how long clients cache an address.
          Exit status: 0 printed, 2 invalid configuration.

          Examples:
            mpp ready
            mpp ready --blockers db.example.com site2
            mpp ready --blockers db.example.com site2 --json | jq -r '.blockers[].kind'
            mpp ready db.example.com --site-lost site1 --site-lost witness
            mpp ready --timing --config /etc/mpp/mpp.yml --site site2""")
  public static final class Ready extends Subcommand.WithOutput {
    private static final int EXIT_HAS_FINDINGS = 4;

    @Parameters(
        index = "0",
        paramLabel = "SERVICE",
        arity = "0..1",
        description =
            "Service name (default: all services). Required with --blockers and --site-lost if"
                + " there are several services.")
    private String service = "";

    @Parameters(
        index = "1",
        paramLabel = "SITE",
        arity = "0..1",
        description =
            "With --blockers: the site to explain. The default is the contacted node's site, which the text output follows with the service's other sites.")
    private String blockedSite = "";

    @Option(
        names = "--blockers",
        description =
            "Explain why a site is not ACTIVE: list each promotion blocker and its remedy.")
    private boolean blockers;

    @Option(
        names = "--site-lost",
        paramLabel = "SITE",
        description =
            "Predict the effect of losing this site or witness now: the site that would take over,"
                + " the outage duration and possible data loss. May be repeated.")
    private List<String> lostSites = new ArrayList<>();

    @Option(
        names = "--region-lost",
        paramLabel = "REGION",
        description =
            "Like --site-lost for every site and witness of this region. May be repeated.")
    private List<String> lostRegions = new ArrayList<>();

    @Option(
        names = "--timing",
        description = "Calculate the worst-case outage for each kind of failure from mpp.yml.")
    private boolean timing;

    @Option(
        names = "--config",
        paramLabel = "FILE",
        description =
            "With --timing: path to mpp.yml (default: MPP_CONFIG, then /etc/mpp/mpp.yml).")
    private Optional<Path> configFile = Optional.empty();

    @Option(
        names = "--site",
        paramLabel = "NAME",
        description =
            "With --timing: the site to calculate for (default: the site key in mpp.yml).")
    private Optional<String> timingSite = Optional.empty();

    @Override
    public Integer call() {
      boolean forecastsLoss = !lostSites.isEmpty() || !lostRegions.isEmpty();
      if (Stream.of(blockers, forecastsLoss, timing).filter(given -> given).count() > 1) {
        throw usageError("use only one of --blockers, --site-lost and --timing");
      }
      if ((!blockedSite.isEmpty() && !blockers) || (timingSite.isPresent() && !timing)) {
        throw usageError("to select a site, use --blockers SERVICE SITE or --timing --site NAME");
      }
      if (blockers) {
        return showBlockers();
      }
      if (timing) {
        return showTiming();
      }
      return forecastsLoss ? showSiteLoss() : showReadiness();
    }

    private int showBlockers() {
      var request =
          PromotionBlockersRequest.newBuilder().setService(service).setSite(blockedSite).build();
      OperatorClient client = client().anyNode();
      PromotionBlockersReply reply = client.query(stub -> stub.listPromotionBlockers(request));
      show(
          reply,
          page -> {
            warnIfInsecure(page, reply.getInsecure());
            BlockerReport.print(page, reply);
            if (blockedSite.isEmpty()) {
              queryOtherSites(client.pinToLastResponder(), reply)
                  .forEach(other -> BlockerReport.print(page, other));
            }
          });
      return reply.getBlockersCount() == 0 ? 0 : CliFailure.REFUSED;
    }

    /** Messages suggest this command at every node, and the cause is often at another site. */
    private static List<PromotionBlockersReply> queryOtherSites(
        OperatorClient client, PromotionBlockersReply local) {
      return client.status().getServicesList().stream()
          .filter(status -> status.getService().equals(local.getService()))
          .flatMap(status -> status.getAddressesList().stream())
          .map(address -> address.getSite())
          .filter(site -> !site.equals(local.getSite()))
          .map(
              site ->
                  PromotionBlockersRequest.newBuilder()
                      .setService(local.getService())
                      .setSite(site)
                      .build())
          .map(request -> client.query(stub -> stub.listPromotionBlockers(request)))
          .toList();
    }

    private int showSiteLoss() {
      var request =
          PlanFailoverRequest.newBuilder()
              .setService(service)
              .addAllLostSites(lostSites)
              .addAllLostRegions(lostRegions)
              .build();
      PlanFailoverReply reply = client().anyNode().query(stub -> stub.planFailover(request));
      if (!lostRegions.isEmpty()
          && reply.getSitesList().stream()
              .noneMatch(site -> site.getRole() == FailoverRole.FAILOVER_ROLE_LOST)) {
        throw usageError("this node's version does not know regions; use --site-lost");
      }
      List<String> lost =
          Stream.concat(lostRegions.stream().map(name -> "region " + name), lostSites.stream())
              .toList();
      show(reply, page -> SiteLossReport.print(page, reply, lost));
      return reply.getNextActiveSite().isEmpty() ? CliFailure.REFUSED : 0;
    }

    private int showTiming() {
      Optional<TimingReport> timings = TimingReport.load(cli(), configFile, timingSite, service);
      timings.ifPresent(report -> show(report::toJson, report::print));
      return timings.isPresent() ? 0 : CliFailure.USAGE;
    }

    private int showReadiness() {
      ReadinessRequest request = ReadinessRequest.newBuilder().setService(service).build();
      ReadinessReply reply = client().anyNode().query(stub -> stub.checkReadiness(request));
      show(reply, page -> print(page, reply));
      if (reply.getServicesList().stream().anyMatch(s -> !s.getFailoverPossible())) {
        return CliFailure.REFUSED;
      }
      return reply.getServicesList().stream().allMatch(ServiceReadiness::getReady)
          ? 0
          : EXIT_HAS_FINDINGS;
    }

    private static void print(TextPage page, ReadinessReply reply) {
      warnIfInsecure(page, reply.getInsecure());
      for (ServiceReadiness s : reply.getServicesList()) {
        page.title(s.getService() + ": " + formatResult(s));
        List<String> summary =
            s.getSummaryLinesCount() > 0 ? s.getSummaryLinesList() : List.of(s.getSummary());
        summary.forEach(line -> page.paragraph(2, line));
        s.getSitesList().stream()
            .filter(site -> site.getRole() != FailoverRole.FAILOVER_ROLE_WITNESS)
            .forEach(site -> printSite(page, s, site));
        List<Finding> notes = s.getActiveFindingsList().stream().filter(Ready::isNote).toList();
        if (!notes.isEmpty()) {
          page.paragraph(2, "Notes", page.paint::bold);
          printNotes(page, notes);
        }
      }
    }

    private static String formatResult(ServiceReadiness s) {
      if (s.getObserved()) {
        return "OBSERVING";
      }
      if (s.getReady() || s.getReadyForServerFailure()) {
        return (s.getReady() ? "READY" : "READY, EXCEPT FOR THE LOSS OF THE SITE")
            + (s.getSkippedChecksCount() == 0 ? "" : ", PARTLY CHECKED");
      }
      if (s.hasFailover() && s.getFailover().getState() == Verdict.Failover.State.UNKNOWN) {
        return "UNKNOWN";
      }
      return s.getFailoverPossible() ? "FAILOVER POSSIBLE, WITH WARNINGS" : "NOT READY";
    }

    private static void printSite(TextPage page, ServiceReadiness s, SiteReadiness site) {
      String verdict =
          switch (site.getRole()) {
            case FAILOVER_ROLE_ACTIVE -> "is ACTIVE, on " + s.getActiveServer();
            case FAILOVER_ROLE_NEXT ->
                "would take over"
                    + (s.getSiteLossLimit().isEmpty() ? "" : " from a failed server")
                    + formatFindingCount(site);
            case FAILOVER_ROLE_STANDBY ->
                "could take over"
                    + (!s.getFailoverPossible()
                        ? ", but see above"
                        : site.getBlockersCount() == 0
                            ? ", too"
                            : " only after it has become the semi-sync replica")
                    + formatFindingCount(site);
            case FAILOVER_ROLE_INELIGIBLE -> "could not take over" + formatFindingCount(site);
            case FAILOVER_ROLE_UNREACHABLE ->
                "is unreachable; its last report follows" + formatFindingCount(site);
            case FAILOVER_ROLE_LOST,
                FAILOVER_ROLE_WITNESS,
                FAILOVER_ROLE_UNSPECIFIED,
                UNRECOGNIZED ->
                "?";
          };
      boolean bad =
          site.getRole() == FailoverRole.FAILOVER_ROLE_INELIGIBLE
              || site.getRole() == FailoverRole.FAILOVER_ROLE_UNREACHABLE;
      page.labeledItem(
          2,
          CliText.padRight(site.getSite(), 8),
          bad ? page.paint::bad : page.paint::bold,
          verdict);
      printBlockers(page, site.getBlockersList(), 6);
      if (site.getRole() == FailoverRole.FAILOVER_ROLE_ACTIVE) {
        printFindings(page, s.getActiveFindingsList().stream().filter(f -> !isNote(f)).toList());
      }
      site.getServersList().forEach(server -> printServer(page, server, s.getCluster()));
    }

    /**
     * Returns a message suffix with the number of readiness findings, or an empty string if there
     * are none.
     */
    private static String formatFindingCount(SiteReadiness site) {
      long count =
          site.getServersList().stream()
              .flatMap(server -> server.getFindingsList().stream())
              .filter(Ready::isCountedFinding)
              .count();
      return count == 0 ? "" : count == 1 ? "; 1 finding" : "; " + count + " findings";
    }

    /** Returns false for a finding that only reports that something could not be checked. */
    private static boolean isCountedFinding(Finding finding) {
      return finding.getResult() == CheckResult.CHECK_RESULT_FAILED;
    }

    private static boolean isNote(Finding finding) {
      return finding.getResult() == CheckResult.CHECK_RESULT_PASSED;
    }

    private static void printNotes(TextPage page, List<Finding> notes) {
      notes.stream()
          .collect(
              Collectors.groupingBy(Finding::getRemedy, LinkedHashMap::new, Collectors.toList()))
          .forEach(
              (remedy, group) -> {
                group.forEach(
                    note ->
                        page.labeledItem(
                            6, note.getCheck(), UnaryOperator.identity(), note.getDescription()));
                if (!remedy.isEmpty()) {
                  page.paragraph(8, "-> " + remedy);
                }
              });
    }

    private static void printServer(TextPage page, ServerReadiness s, boolean cluster) {
      if (cluster) {
        page.paragraph(
            6,
            (s.getServer() + " " + CliText.enumName(s.getState()) + " " + s.getMessage()).strip());
        return;
      }
      if (s.getSeeding()) {
        page.paragraph(6, s.getServer() + " SEEDING: will be checked when the copy is complete");
        return;
      }
      List<Finding> findings = s.getFindingsList();
      boolean isStandby = s.getState() == ServerState.SERVER_STATE_STANDBY;
      String detail = isStandby || s.getMessage().isEmpty() ? "" : " (" + s.getMessage() + ")";
      String compared =
          !s.getCompared()
              ? ": not compared with the ACTIVE server yet"
              : (isStandby ? "" : ", as of the last successful poll")
                  + summarizeComparison(findings);
      page.paragraph(6, s.getServer() + " " + CliText.enumName(s.getState()) + detail + compared);
      printFindings(page, findings);
    }

    private static String summarizeComparison(List<Finding> findings) {
      if (findings.isEmpty()) {
        return ": matches the ACTIVE server (rows are not compared)";
      }
      return findings.stream().anyMatch(Ready::isCountedFinding)
          ? ":"
          : ": no difference found, but some checks could not run:";
    }

    private static void printFindings(TextPage page, List<Finding> findings) {
      for (int i = 0; i < findings.size(); i++) {
        Finding finding = findings.get(i);
        boolean error = finding.getSeverity() == Severity.SEVERITY_ERROR;
        UnaryOperator<String> colour = error ? page.paint::bad : text -> text;
        page.labeledItem(
            8,
            CliText.padRight(CliText.enumName(finding.getSeverity()), FindingText.SEVERITY_WIDTH),
            colour,
            finding.getCheck() + "  " + finding.getDescription());
        boolean last =
            i + 1 == findings.size()
                || !findings.get(i + 1).getRemedy().equals(finding.getRemedy());
        if (last && !finding.getRemedy().isEmpty()) { // Print a shared remedy only once.
          page.paragraph(10 + FindingText.SEVERITY_WIDTH, "-> " + finding.getRemedy());
        }
      }
    }
  }

  /** The output of {@code --site-lost}. */
  private static final class SiteLossReport {
    private SiteLossReport() {}

    private static void print(TextPage page, PlanFailoverReply reply, List<String> lostSites) {
      warnIfInsecure(page, reply.getInsecure());
      page.paragraph(
          0, "If " + String.join(", ", lostSites) + " were lost now, " + reply.getService() + ":");
      page.paragraph(
          2,
          reply.getSummary(),
          reply.getNextActiveSite().isEmpty() ? page.paint::bad : page.paint::good);
      if (reply.getStepsCount() > 0) {
        page.title("WORST-CASE DURATION");
        for (PlanStep s : reply.getStepsList()) {
          String time =
              String.format(Locale.ROOT, "%-13s%6.1f s", s.getName(), s.getWorstCaseMillis() / 1e3);
          page.labeledItem(2, time, UnaryOperator.identity(), s.getFormula());
        }
      }
      page.title("SITES");
      reply.getSitesList().forEach(s -> printSite(page, s));
      String remainingVoters =
          reply.getRemainingVoters() + " of " + reply.getVoters() + " nodes would remain connected";
      page.title("QUORUM").paragraph(2, remainingVoters + "; quorum requires " + reply.getQuorum());
      if (!reply.getDataLoss().isEmpty()) {
        page.title("DATA").paragraph(2, reply.getDataLoss());
      }
      if (!reply.getDnsImpact().isEmpty()) {
        page.title("DNS").paragraph(2, reply.getDnsImpact());
      }
      reply.getNotesList().forEach(page::warning);
    }

    private static void printSite(TextPage page, SiteForecast s) {
      UnaryOperator<String> colour =
          switch (s.getRole()) {
            case FAILOVER_ROLE_ACTIVE, FAILOVER_ROLE_NEXT -> page.paint::good;
            case FAILOVER_ROLE_LOST, FAILOVER_ROLE_INELIGIBLE -> page.paint::bad;
            case FAILOVER_ROLE_UNREACHABLE -> page.paint::warning;
            case FAILOVER_ROLE_WITNESS,
                FAILOVER_ROLE_STANDBY,
                FAILOVER_ROLE_UNSPECIFIED,
                UNRECOGNIZED ->
                UnaryOperator.identity();
          };
      String behind =
          s.hasMissingTransactions() ? s.getMissingTransactions() + " transactions behind" : "";
      boolean showAge = s.hasAgeMillis() && s.getRole() != FailoverRole.FAILOVER_ROLE_LOST;
      String age =
          showAge ? "  (reported " + ElapsedTime.formatMillis(s.getAgeMillis()) + " ago)" : "";
      page.labeledItem(
          2,
          "%-12s %-11s".formatted(s.getSite(), CliText.enumName(s.getRole())),
          colour,
          behind + age);
      printBlockers(page, s.getBlockersList(), 6);
    }
  }

  /** Prints each promotion blocker followed by its remedy. */
  private static void printBlockers(TextPage page, List<PromotionBlocker> blockers, int indent) {
    for (PromotionBlocker blocker : blockers) {
      String kind =
          blocker.getKind() == PromotionBlockerKind.UNRECOGNIZED
              ? "OTHER"
              : CliText.enumName(blocker.getKind());
      page.labeledItem(indent, kind, page.paint::bad, blocker.getDescription());
      page.paragraph(indent + 4, "-> " + blocker.getRemedy());
    }
  }

  private static void warnIfInsecure(TextPage page, boolean insecure) {
    if (insecure) {
      page.warning(Cli.INSECURE_WARNING);
    }
  }
}
