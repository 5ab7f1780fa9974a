package dev.mpp.cli.order;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.client.SwitchoverCall;
import dev.mpp.cli.terminal.Json;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Order;
import dev.mpp.proto.v1.SwitchoverEnd;
import dev.mpp.proto.v1.SwitchoverEnd.Result;
import dev.mpp.proto.v1.SwitchoverEvent;
import dev.mpp.proto.v1.SwitchoverGate;
import dev.mpp.proto.v1.SwitchoverPhase;
import dev.mpp.proto.v1.SwitchoverRequest;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "switchover",
    description = {
      "Moves ACTIVE to another site, or to one server, as planned: no acknowledged write is lost,"
          + " and writes pause for well under a second.",
      "The source is fenced only when the target is ready and close behind. If anything fails"
          + " before the role is handed over, the source takes it back by itself.",
    },
    footer = {
      "",
      "Phases: CATCH_UP (writes go on), FENCE, POSITION, DRAIN (writes pause; the target executes"
          + " the rest), HANDOVER (the ledger gives the role away; no way back), TAKE_OVER (the"
          + " target opens), ACKNOWLEDGE (the DNS answers and checks of all sites follow).",
      "",
      "The switchover goes on if this command is interrupted or the asked node dies. The same"
          + " command again, at any node, joins it; --cancel ends it unless it was handed over.",
      "With --timeout the target may take so many seconds to catch up before anything is fenced"
          + " (default here: 30).",
      "",
      "Examples:",
      "  mpp switchover db.example.com --to site2 --dry-run   # check the preconditions only",
      "  mpp switchover db.example.com --to site2 --reason \"rack maintenance\"",
      "  mpp switchover --to 10.1.0.2:3306 --reason \"new disks\"   # a server of the same site",
      "  mpp switchover db.example.com --cancel --reason \"wrong site\"",
      "",
      "Exit status: 0 done (or nothing to do, or a dry run that could begin), 1 refused, rolled"
          + " back or unknown, 2 wrong usage, 3 unreachable.",
    })
public final class SwitchoverCommand extends Subcommand.Ordering {
  private static final int CATCH_UP_SECONDS = 30;
  private static final Set<Result> GOOD =
      Set.of(Result.DONE, Result.NOTHING_TO_DO, Result.POSSIBLE);

  @Parameters(
      paramLabel = "SERVICE",
      arity = "0..1",
      description = "Name of the service; may be left out when there is one only.")
  private String service = "";

  @Option(
      names = "--to",
      paramLabel = "SITE|HOST:PORT",
      description = "The site, or the server, that shall be ACTIVE.")
  private String target = "";

  @Option(names = "--dry-run", description = "Only judge whether it could begin (or end) now.")
  private boolean dryRun;

  @Option(
      names = "--ignore-silent",
      description = "Begin although members other than source and target do not answer.")
  private boolean ignoreSilent;

  @Option(
      names = "--force",
      description = "Also where the server that is ACTIVE now could not follow the new one.")
  private boolean force;

  @Option(names = "--cancel", description = "End the switchover that is under way.")
  private boolean cancel;

  @Option(names = "--json", description = "One JSON object for each gate, phase and the end.")
  private boolean json;

  @Override
  public Integer call() {
    if (cancel) {
      cancel();
      return 0;
    }
    if (target.isEmpty()) {
      throw CliFailure.usage("mpp switchover needs --to SITE or --to HOST:PORT");
    }
    int seconds =
        spec().commandLine().getParseResult().matchedOptionValue("--timeout", CATCH_UP_SECONDS);
    Cli.positive("--timeout", seconds);
    SwitchoverRequest request =
        SwitchoverRequest.newBuilder()
            .setWhat(
                Order.Switchover.newBuilder()
                    .setService(service)
                    .setSite(target)
                    .setIgnoreSilent(ignoreSilent)
                    .setForce(force)
                    .setTimeoutMillis(seconds * 1000L))
            .setDryRun(dryRun)
            .setReason(dryRun ? who.reason() : who.needReason("mpp switchover", terminal()))
            .setUser(who.user())
            .setId(UUID.randomUUID().toString())
            .build();
    SwitchoverEnd end = new SwitchoverCall(cli(), this::print).follow(request);
    switch (end.getResult()) {
      case DONE, NOTHING_TO_DO, POSSIBLE -> {}
      case REFUSED, ROLLED_BACK, UNKNOWN, RESULT_UNSPECIFIED, UNRECOGNIZED ->
          throw CliFailure.refused(word(end.getResult()) + ": " + end.getText());
    }
    return 0;
  }

  private void cancel() {
    Order.Builder what =
        Order.newBuilder().setCancelSwitchover(Order.OfService.newBuilder().setService(service));
    give(nodes(), what, "mpp switchover --cancel", dryRun);
  }

  private void print(SwitchoverEvent e) {
    String line = json ? Json.line(Json.of(e)) : text(e);
    if (!line.isEmpty()) {
      println(line);
    }
  }

  private static String text(SwitchoverEvent e) {
    SwitchoverGate gate = e.getGate();
    SwitchoverPhase phase = e.getPhase();
    SwitchoverEnd end = e.getEnd();
    String what =
        switch (e.getEventCase()) {
          case GATE ->
              "%-4s %-9s %s".formatted(gate.getOk() ? "ok" : "NO", gate.getName(), gate.getText());
          case PHASE ->
              "%-12s at %s: %s".formatted(phase.getName(), phase.getSite(), phase.getText());
          case END ->
              GOOD.contains(end.getResult())
                  ? word(end.getResult()) + ": " + end.getText() + pause(end)
                  : "";
          case EVENT_NOT_SET -> "";
        };
    return what.isEmpty() // a bad end is said on the way out
        ? ""
        : Text.clean(String.format(Locale.ROOT, "%8.3f s  %s", e.getElapsedMillis() / 1e3, what));
  }

  private static String pause(SwitchoverEnd end) {
    if (end.getPauseMillis() == 0) {
      return "";
    }
    return end.getResult() == Result.POSSIBLE
        ? "; the last one paused writes for " + end.getPauseMillis() + " ms"
        : "; writes paused for about " + end.getPauseMillis() + " ms";
  }

  private static String word(Result result) {
    return result.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
