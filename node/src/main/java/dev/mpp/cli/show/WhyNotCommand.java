package dev.mpp.cli.show;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Page;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Guard;
import dev.mpp.proto.v1.GuardKind;
import dev.mpp.proto.v1.WhyNotReply;
import dev.mpp.proto.v1.WhyNotRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "why-not",
    description = {
      "Says why a site is not ACTIVE for a service: every guard that keeps it from being so now,"
          + " each with its remedy.",
      "Any node answers for any site: what it says comes from the site itself, with the age of"
          + " that.",
    },
    footer = {
      "",
      "The weightiest guard comes first. The word before each is for scripts (docs/repair.md"
          + " lists them); a standby that is well has one, LEASE_HELD.",
      "",
      "Examples:",
      "  mpp why-not db.example.com site2",
      "  mpp why-not db.example.com site2 --json | jq -r '.guards[].kind'",
      "",
      "Exit status: 0 it is ACTIVE, or nothing keeps it from being so; 1 there are guards, or"
          + " refused; 2 wrong usage; 3 no node can be reached.",
    })
public final class WhyNotCommand extends Subcommand.Showing {

  @Parameters(
      index = "0",
      paramLabel = "SERVICE",
      arity = "0..1",
      description = "Name of the service; may be left out when there is one only.")
  private String service = "";

  @Parameters(
      index = "1",
      paramLabel = "SITE",
      arity = "0..1",
      description = "Name of the site; none: that of the node that answers.")
  private String site = "";

  @Override
  public Integer call() {
    WhyNotRequest request = WhyNotRequest.newBuilder().setService(service).setSite(site).build();
    WhyNotReply reply = nodes().ask(stub -> stub.whyNot(request));
    show(reply, () -> text(reply));
    return reply.getGuardsCount() == 0 ? 0 : CliFailure.REFUSED;
  }

  private String text(WhyNotReply r) {
    Page page = page(r.getInsecure());
    boolean free = r.getGuardsCount() == 0;
    String age = r.hasAgeMillis() ? " (said " + Text.duration(r.getAgeMillis()) + " ago)" : "";
    page.text(
        0,
        "%s for %s: %s%s%s"
            .formatted(r.getSite(), r.getService(), verdict(r), age, free ? "" : ":"),
        free ? page.paint::good : page.paint::bold);
    guards(page, r.getGuardsList(), 2);
    if (!r.getHint().isEmpty()) {
      page.text(0, "After a takeover: %s (mpp ready %s)".formatted(r.getHint(), r.getService()));
    }
    return page.toString();
  }

  private static String verdict(WhyNotReply r) {
    if (r.getActive()) {
      return "it is ACTIVE in epoch %d, %s"
          .formatted(r.getEpoch(), r.getServing() ? "serving" : "not serving yet");
    }
    return (r.getGuardsCount() == 0 ? "nothing keeps it from being ACTIVE; " : "not ACTIVE; ")
        + (r.getActiveSite().isEmpty()
            ? "nobody is ACTIVE"
            : "%s is, in epoch %d".formatted(r.getActiveSite(), r.getEpoch()));
  }

  /** What, and below it the remedy. */
  static void guards(Page page, List<Guard> guards, int indent) {
    for (Guard g : guards) {
      String kind = g.getKind() == GuardKind.UNRECOGNIZED ? "OTHER" : Text.name(g.getKind());
      page.item(indent, kind, page.paint::bad, g.getWhat());
      page.text(indent + 4, "-> " + g.getRemedy());
    }
  }
}
