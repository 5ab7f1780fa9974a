package dev.mpp.cli.config;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorOptions;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.ConfigChange;
import dev.mpp.proto.v1.ConfigFinding;
import dev.mpp.proto.v1.ReloadReply;
import dev.mpp.proto.v1.ReloadRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code mpp reload}. */
@Command(
    name = "reload",
    description = {
      "Has the asked node read its mpp.yml anew and go on with it: nothing is fenced, no poll is"
          + " lost, no role changes.",
      "Services and servers may be added and removed, but not what is ACTIVE.",
      "A file with a problem changes nothing. What cannot change while MPP runs waits for a restart"
          + " and is listed; docs/configuration.md has a table of all keys.",
      "The other sites have files of their own: reload each of them (mpp config diff).",
    },
    footer = {
      "",
      "Example:",
      "  mpp reload --dry-run      # what would change, and what needs a restart",
      "  mpp reload --reason \"shorter hold-down\"",
      "",
      "Exit status: 0 done, 1 the file was not used, 2 wrong usage, 3 unreachable.",
    })
public final class ReloadCommand extends Subcommand.Showing {

  @Option(names = "--dry-run", description = "Only say what would change.")
  private boolean dryRun;

  @Mixin private OperatorOptions who = new OperatorOptions();

  @Override
  public Integer call() {
    ReloadRequest request =
        ReloadRequest.newBuilder()
            .setDryRun(dryRun)
            .setReason(who.reason())
            .setUser(who.user())
            .build();
    ReloadReply reply = nodes().only("mpp reload").ask(stub -> stub.reload(request));
    show(reply, () -> screen(reply));
    if (reply.getProblemsCount() > 0) {
      out().flush();
      throw CliFailure.refused("the file was not used, and nothing has changed");
    }
    return 0;
  }

  private String screen(ReloadReply reply) {
    StringBuilder out = new StringBuilder();
    reply.getProblemsList().forEach(p -> finding("error", p, out));
    reply.getWarningsList().forEach(w -> finding("warning", w, out));
    if (reply.getProblemsCount() > 0) {
      return out.toString();
    }
    changes(dryRun ? "Would change at once:" : "Changed:", reply, false, out);
    changes("Needs a restart of MPP:", reply, true, out);
    if (reply.getChangesCount() == 0) {
      out.append("The file says what the node runs with.\n");
    } else if (dryRun) {
      out.append("Nothing was changed.\n");
    }
    return out.toString();
  }

  private static void changes(String title, ReloadReply reply, boolean restart, StringBuilder out) {
    List<ConfigChange> these =
        reply.getChangesList().stream().filter(c -> c.getRestart() == restart).toList();
    if (!these.isEmpty()) {
      out.append(title).append('\n');
      these.forEach(
          c -> out.append("  " + c.getKey() + ": " + c.getBefore() + " -> " + c.getAfter() + "\n"));
    }
  }

  private static void finding(String severity, ConfigFinding f, StringBuilder out) {
    String place = f.getPlace().isEmpty() ? "" : Text.clean(f.getPlace()) + ": ";
    out.append(place).append(severity).append(": ").append(Text.clean(f.getWhat())).append('\n');
    if (!f.getRemedy().isEmpty()) {
      out.append("    ").append(Text.clean(f.getRemedy())).append('\n');
    }
  }
}
