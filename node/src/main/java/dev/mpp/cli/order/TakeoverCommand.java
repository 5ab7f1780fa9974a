package dev.mpp.cli.order;

import dev.mpp.cli.client.Answers;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Nodes;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Guard;
import dev.mpp.proto.v1.GuardKind;
import dev.mpp.proto.v1.Order;
import dev.mpp.proto.v1.PeerStatus;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "takeover",
    description = {
      "Makes the asked site take a service over where MPP leaves that to an operator: you say that"
          + " the former server is gone for good, and that what only it has is given up.",
      "Pair mode: the other site is silent, and nothing proves that it is gone. If it still serves,"
          + " two sites become writable and their data diverges: make sure first, by other means"
          + " (call there, cut its power, unplug it).",
      "rpo: zero and rpo: bounded: the role is free, and no site may take it because more could be"
          + " lost than the policy allows (mpp why-not SERVICE SITE).",
      "Before the first ACTIVE: a server of another site was not seen, or has transactions that"
          + " this site's lack.",
    },
    footer = {
      "",
      "It shows what is known, with the transactions that would be lost, and asks you to type the"
          + " service's name. It is refused while a site that is heard holds the role, and when"
          + " this site cannot serve. The order is over after 60 s, or when a lost site is back"
          + " before this one took the role: its data may be there, too.",
      "",
      "Example:",
      "  mpp --node 10.2.0.10 takeover db.example.com --force --reason \"site1 burnt down\"",
      "",
      "Exit status: 0 begun (mpp watch shows the rest), 1 refused, 2 wrong usage, 3 unreachable.",
    })
public final class TakeoverCommand extends Subcommand.Ordering {
  /** What an operator who forces a takeover decides about. */
  private static final Set<GuardKind> TELLING =
      Set.of(
          GuardKind.GUARD_KIND_PAUSED,
          GuardKind.GUARD_KIND_RPO_BOUND,
          GuardKind.GUARD_KIND_NOT_IN_SYNC,
          GuardKind.GUARD_KIND_RECEIVER,
          GuardKind.GUARD_KIND_INCOMPLETE,
          GuardKind.GUARD_KIND_PEER_NOT_PROVEN_DOWN,
          GuardKind.GUARD_KIND_FIRST_ACTIVE);

  @Parameters(paramLabel = "SERVICE", description = "Name of the service.")
  private String service = "";

  @Option(names = "--force", required = true, description = "Required: there is no other way.")
  private boolean force;

  @Option(names = "--dry-run", description = "Show what is known, judge it, and take nothing over.")
  private boolean dryRun;

  @Override
  public Integer call() {
    String reason = dryRun ? who.reason() : who.needReason("mpp takeover", terminal());
    Nodes nodes = nodes();
    StatusReply status = nodes.status();
    Nodes shown = nodes.answered();
    ServiceStatus known =
        status.getServicesList().stream()
            .filter(s -> s.getService().equals(service))
            .findFirst()
            .orElseThrow(() -> CliFailure.refused("no service " + Text.clean(service) + " there"));
    show(status, known);
    Order.Builder order = Order.newBuilder().setReason(reason).setUser(who.user());
    order.getTakeoverBuilder().setService(service).setSite(status.getLocal().getSite());
    if (!dryRun) {
      if (!terminal().confirms("Type the service's name to go on: ", service)) {
        throw CliFailure.refused("not confirmed; nothing was done");
      }
      order.getTakeoverBuilder().setConfirm(service);
    }
    Answers.give(terminal(), shown, order.build(), dryRun);
    return 0;
  }

  private void show(StatusReply status, ServiceStatus s) {
    String here = status.getLocal().getSite();
    line("%s would take %s over. What %s knows:", here, s.getService(), here);
    String holder = s.getHolder().isEmpty() ? "nobody" : s.getHolder();
    line(
        "  epoch %d, held by %s%s",
        s.getEpoch(), holder, s.getServing() ? ", which was serving" : "");
    for (PeerStatus p : status.getPeersList()) {
      if (p.hasHeardAgeMillis()) {
        line("  %s was heard %s ago", p.getSite(), Text.duration(p.getHeardAgeMillis()));
      } else {
        line("  %s was never heard since this node started", p.getSite());
      }
    }
    line("  %s", s.getSentence());
    line(
        s.getInSyncList().contains(here)
            ? "  %s had every acknowledged write when it was stated last"
            : "  acknowledged writes that did not reach %s are lost to clients",
        here);
    List<Guard> guards =
        status.getLocal().getPoolsList().stream()
            .filter(p -> p.getService().equals(s.getService()))
            .flatMap(p -> p.getGuardsList().stream())
            .toList();
    guards.stream()
        .filter(g -> TELLING.contains(g.getKind()))
        .forEach(g -> line("  %s", g.getWhat()));
    if (!s.getActive().isEmpty()) {
      line("%s holds the role now: a takeover is refused meanwhile.", s.getActive());
      return;
    }
    boolean alone =
        status.getPeersCount() == 1
            && status.getPeersList().stream().noneMatch(PeerStatus::getConnected);
    boolean agreed =
        !alone && guards.stream().noneMatch(g -> g.getKind() == GuardKind.GUARD_KIND_FIRST_ACTIVE);
    line(
        agreed
            ? "No other site holds the role. What is named here is lost to clients, unless you take it from the former server later."
            : "If the other site still serves, both accept writes and their data diverges.");
  }

  private void line(String format, Object... arguments) {
    out().println(Text.clean(format.formatted(arguments)));
  }
}
