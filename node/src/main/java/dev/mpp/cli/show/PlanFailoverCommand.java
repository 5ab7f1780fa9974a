package dev.mpp.cli.show;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Page;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.PlanFailoverReply;
import dev.mpp.proto.v1.PlanFailoverRequest;
import dev.mpp.proto.v1.PlanStep;
import dev.mpp.proto.v1.SiteOutlook;
import dev.mpp.proto.v1.SitePart;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "failover",
    description = {
      "Says what would happen to a service if sites were lost at this instant: who would take over,"
          + " after how long, what could be missing, and who could not, and why.",
      "It asks a node for what it and its peers know now; nothing is changed.",
    },
    footer = {
      "",
      "Lost means: nothing of the site runs, or nothing reaches it. A forecast by the live views: who"
          + " takes over is decided when it happens. The times are the worst by the configuration,"
          + " commits between the sites and the applying of received transactions apart.",
      "",
      "Example:",
      "  mpp plan failover db.example.com --site-lost site1",
      "  mpp plan failover db.example.com --site-lost site1 --site-lost witness",
      "",
      "Exit status: 0 the service would have an ACTIVE site, 1 it would have none, or refused, 2 wrong"
          + " usage, 3 no node can be reached.",
    })
public final class PlanFailoverCommand extends Subcommand.Showing {

  @Parameters(
      paramLabel = "SERVICE",
      arity = "0..1",
      description = "Name of the service; may be left out when there is one only.")
  private String service = "";

  @Option(
      names = "--site-lost",
      paramLabel = "SITE",
      required = true,
      description = "A site or witness that is lost; may be given several times.")
  private List<String> lost = new ArrayList<>();

  @Override
  public Integer call() {
    PlanFailoverRequest request =
        PlanFailoverRequest.newBuilder().setService(service).addAllLost(lost).build();
    PlanFailoverReply reply = nodes().ask(stub -> stub.planFailover(request));
    show(reply, () -> text(reply));
    return reply.getNext().isEmpty() ? CliFailure.REFUSED : 0;
  }

  private String text(PlanFailoverReply r) {
    Page page = page(r.getInsecure());
    page.text(0, "If " + String.join(", ", lost) + " were lost now, " + r.getService() + ":");
    page.text(2, r.getSentence(), r.getNext().isEmpty() ? page.paint::bad : page.paint::good);
    if (r.getStepsCount() > 0) {
      page.title("HOW LONG, at worst");
      for (PlanStep s : r.getStepsList()) {
        String time =
            String.format(Locale.ROOT, "%-13s%6.1f s", s.getName(), s.getWorstMillis() / 1e3);
        page.item(2, time, UnaryOperator.identity(), s.getFormula());
      }
    }
    page.title("SITES");
    r.getSitesList().forEach(s -> site(page, s));
    page.title("VOTERS")
        .text(
            2,
            "%d of %d would be left that reach each other; %d must agree"
                .formatted(r.getLeft(), r.getVoters(), r.getMajority()));
    if (!r.getData().isEmpty()) {
      page.title("DATA").text(2, r.getData());
    }
    if (!r.getNames().isEmpty()) {
      page.title("NAMES").text(2, r.getNames());
    }
    r.getNotesList().forEach(n -> page.text(0, "! " + n, page.paint::warning));
    return page.toString();
  }

  private static void site(Page page, SiteOutlook s) {
    UnaryOperator<String> colour =
        switch (s.getPart()) {
          case SITE_PART_ACTIVE, SITE_PART_NEXT -> page.paint::good;
          case SITE_PART_LOST, SITE_PART_UNABLE -> page.paint::bad;
          case SITE_PART_SILENT -> page.paint::warning;
          case SITE_PART_WITNESS, SITE_PART_STANDBY, SITE_PART_UNSPECIFIED, UNRECOGNIZED ->
              UnaryOperator.identity();
        };
    String behind = s.hasBehind() ? s.getBehind() + " transactions behind" : "";
    String age =
        s.hasAgeMillis() && s.getPart() != SitePart.SITE_PART_LOST
            ? "  (said " + Text.duration(s.getAgeMillis()) + " ago)"
            : "";
    page.item(2, "%-12s %-8s".formatted(s.getSite(), Text.name(s.getPart())), colour, behind + age);
    WhyNotCommand.guards(page, s.getGuardsList(), 6);
  }
}
