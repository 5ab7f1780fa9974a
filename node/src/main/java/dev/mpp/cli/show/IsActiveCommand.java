package dev.mpp.cli.show;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Nodes;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.NodeView;
import dev.mpp.proto.v1.PoolView;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.State;
import dev.mpp.proto.v1.StatusReply;
import dev.mpp.proto.v1.StatusRequest;
import io.grpc.Status;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "is-active",
    description = {
      "Says whether a MySQL server is ACTIVE now: yes only from its own site's MPP, while that"
          + " holds the lease.",
      "What is old is never a yes: a stuck loop, a lapsed lease and second-hand data count as no.",
    },
    footer = {
      "",
      "Ask a node of the server's site; of several --node the one that has it is found.",
      "",
      "Example, in a cron job on the database's host:",
      "  mpp is-active 10.1.0.1:3306 --quiet && run-the-backup",
      "",
      "Exit status: 0 yes, 1 no, 2 wrong usage, 3 no node can be reached.",
    })
public final class IsActiveCommand extends Subcommand {

  @Parameters(paramLabel = "HOST:PORT", description = "The server; the port 3306 may be left out.")
  private String node = "";

  @Option(
      names = {"-q", "--quiet"},
      description = "Print nothing; only the exit status.")
  private boolean quiet;

  @Override
  public Integer call() {
    String wanted = Nodes.Address.parse(node, 3306).toString();
    String no = nodes().ask(stub -> why(stub.status(StatusRequest.getDefaultInstance()), wanted));
    if (!quiet) {
      out()
          .println(
              Text.clean(no.isEmpty() ? wanted + " is ACTIVE" : wanted + " is not ACTIVE: " + no));
    }
    return no.isEmpty() ? 0 : CliFailure.REFUSED;
  }

  /** Why not; empty for yes. Another site's server is left to the next node that may be asked. */
  private static String why(StatusReply reply, String wanted) {
    for (PoolView pool : reply.getLocal().getPoolsList()) {
      for (NodeView n : pool.getNodesList()) {
        if (Text.hostPort(n.getHost(), n.getPort()).equals(wanted)) {
          return why(reply, pool, n);
        }
      }
    }

    throw Status.NOT_FOUND
        .withDescription(
            "%s is not a server of %s: ask a node of its own site (--node)"
                .formatted(wanted, reply.getLocal().getSite()))
        .asRuntimeException();
  }

  private static String why(StatusReply reply, PoolView pool, NodeView n) {
    if (SiteSection.local(reply).stale()) {
      return "the asked node decided nothing for " + Text.duration(reply.getAgeMillis());
    }
    if (n.getState() != State.STATE_ACTIVE) {
      return "it is " + Text.name(n.getState());
    }
    if (Verdicts.fails(pool)) {
      return "its pool is FAIL";
    }
    boolean holds =
        reply.getServicesList().stream()
            .filter(s -> s.getService().equals(pool.getService()))
            .anyMatch(IsActiveCommand::holds);
    return holds ? "" : reply.getLocal().getSite() + " does not hold the lease";
  }

  private static boolean holds(ServiceStatus s) {
    return s.getHolding() && s.hasOwnLeftMillis() && s.getOwnLeftMillis() > 0;
  }
}
