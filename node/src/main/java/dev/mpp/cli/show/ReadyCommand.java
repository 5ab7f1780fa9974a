package dev.mpp.cli.show;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Page;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Difference;
import dev.mpp.proto.v1.ReadyReply;
import dev.mpp.proto.v1.ReadyRequest;
import dev.mpp.proto.v1.ServerReadiness;
import dev.mpp.proto.v1.ServiceReadiness;
import dev.mpp.proto.v1.SitePart;
import dev.mpp.proto.v1.SiteReadiness;
import dev.mpp.proto.v1.State;
import java.util.List;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "ready",
    description = {
      "Says whether a failover would work now, and whether the application would work after it: a"
          + " verdict for each site, then what its servers have otherwise than the ACTIVE one.",
      "Any node answers for all sites. The servers are compared every minute; nothing is changed.",
    },
    footer = {
      "",
      "The weightiest comes first. BREAKS: the application, or a part of it, fails or gets other"
          + " results. SLOWS: less room, or a takeover takes longer. DIFFERS: look whether it"
          + " matters. UNSEEN: not compared, with what to do about it; it does not count.",
      "A difference never keeps MPP from a failover. What does is under \"could not take over\".",
      "",
      "Exit status: 0 ready; 4 a failover would work, but a server differs, was not compared, or a"
          + " site could not take over; 1 a failover would not work, or refused; 2 wrong usage; 3 no"
          + " node can be reached.",
    })
public final class ReadyCommand extends Subcommand.Showing {
  private static final int DIFFERS = 4;

  @Parameters(
      paramLabel = "SERVICE",
      arity = "0..1",
      description = "Name of the service; none: every one.")
  private String service = "";

  @Override
  public Integer call() {
    ReadyRequest request = ReadyRequest.newBuilder().setService(service).build();
    ReadyReply reply = nodes().ask(stub -> stub.ready(request));
    show(reply, () -> text(reply));
    if (reply.getServicesList().stream().anyMatch(s -> !s.getWorks())) {
      return CliFailure.REFUSED;
    }
    return reply.getServicesList().stream().allMatch(ServiceReadiness::getReady) ? 0 : DIFFERS;
  }

  private String text(ReadyReply reply) {
    Page page = page(reply.getInsecure());
    for (ServiceReadiness s : reply.getServicesList()) {
      page.title(
          s.getService()
              + (s.getReady()
                  ? ": READY"
                  : s.getWorks() ? ": A FAILOVER WOULD WORK, BUT LOOK BELOW" : ": NOT READY"));
      page.text(2, s.getSentence());
      s.getSitesList().stream()
          .filter(site -> site.getPart() != SitePart.SITE_PART_WITNESS)
          .forEach(site -> site(page, s, site));
    }
    return page.toString();
  }

  private static void site(Page page, ServiceReadiness s, SiteReadiness site) {
    String verdict =
        switch (site.getPart()) {
          case SITE_PART_ACTIVE -> "is ACTIVE, on " + s.getActiveServer();
          case SITE_PART_NEXT -> "would take over" + count(site);
          case SITE_PART_STANDBY ->
              "could take over, " + (s.getWorks() ? "too" : "but see above") + count(site);
          case SITE_PART_UNABLE -> "could not take over" + count(site);
          case SITE_PART_SILENT -> "is not heard" + count(site);
          case SITE_PART_LOST, SITE_PART_WITNESS, SITE_PART_UNSPECIFIED, UNRECOGNIZED -> "?";
        };
    boolean bad =
        site.getPart() == SitePart.SITE_PART_UNABLE || site.getPart() == SitePart.SITE_PART_SILENT;
    page.item(2, Text.left(site.getSite(), 8), bad ? page.paint::bad : page.paint::bold, verdict);
    WhyNotCommand.guards(page, site.getGuardsList(), 6);
    site.getServersList().forEach(server -> server(page, server));
  }

  private static String count(SiteReadiness site) {
    long count =
        site.getServersList().stream()
            .flatMap(server -> server.getDifferencesList().stream())
            .filter(ReadyCommand::counts)
            .count();
    return count == 0 ? "" : count == 1 ? "; 1 difference" : "; " + count + " differences";
  }

  private static boolean counts(Difference d) {
    return !d.getWeight().equals("UNSEEN");
  }

  private static void server(Page page, ServerReadiness s) {
    List<Difference> all = s.getDifferencesList();
    boolean well = s.getState() == State.STATE_STANDBY;
    String why = well || s.getMessage().isEmpty() ? "" : " (" + s.getMessage() + ")";
    String compared =
        !s.getCompared()
            ? ": not compared with the ACTIVE server yet"
            : (well ? "" : ", when it last answered")
                + (all.stream().anyMatch(ReadyCommand::counts) ? ":" : ": like the ACTIVE server");
    page.text(6, s.getServer() + " " + Text.name(s.getState()) + why + compared);
    for (int i = 0; i < all.size(); i++) {
      Difference d = all.get(i);
      UnaryOperator<String> colour =
          d.getWeight().equals("BREAKS") ? page.paint::bad : UnaryOperator.identity();
      page.item(8, Text.left(d.getWeight(), 7), colour, d.getName() + "  " + d.getWhat());
      boolean last = i + 1 == all.size() || !all.get(i + 1).getRemedy().equals(d.getRemedy());
      if (last && !d.getRemedy().isEmpty()) { // several with one remedy have it below the last
        page.text(17, "-> " + d.getRemedy());
      }
    }
  }
}
