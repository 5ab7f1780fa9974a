package dev.mpp.cli.status;

import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.show.Verdicts;
import dev.mpp.proto.v1.StatusReply;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "status",
    description = "Says whether the services are all right, what needs attention, and who serves.",
    footer = {
      "",
      "  OK        writable, and another site or server is ready to take over",
      "  DEGRADED  writable, and the next failure may need a person",
      "  DOWN      not writable, by what the asked node knows",
      "What is shown of another site is what it last said of itself; what is old is marked with ?.",
      "With --all, T: P primary, S secondary. REQ: consecutive failed polls. LAG: replication lag.",
      "",
      "Exit status: 0 OK, 1 DEGRADED, 2 DOWN (the worst of all services; 0 with -o json or yaml),"
          + " 3 no node can be reached.",
    })
public final class StatusCommand extends Subcommand.Showing {

  @Option(names = "--short", description = "Only the verdict, one line a service.")
  private boolean brief;

  @Option(
      names = {"-a", "--all"},
      description = "Everything: pools, servers, sites, checkpoints and the ledger.")
  private boolean all;

  @Option(names = "--wide", description = "Everything, without cutting lines at 100 columns.")
  private boolean wide;

  @Override
  public Integer call() {
    StatusReply reply = nodes().status();
    if (output.data()) {
      show(reply, () -> "");
      return 0;
    }
    if (!brief && !all && !wide) {
      return StatusBrief.print(reply, terminal());
    }
    terminal()
        .print(
            brief
                ? String.join("\n", Verdicts.lines(reply)) + "\n"
                : StatusScreen.render(reply, terminal(), wide));
    return Verdicts.exit(reply);
  }
}
