package dev.mpp.cli.order;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.Nodes;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.Order;
import dev.mpp.proto.v1.ServiceStatus;
import dev.mpp.proto.v1.StatusReply;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "restart",
    description = {
      "Ends the asked node's process so that its supervisor starts it again.",
      "A server that is ACTIVE there takes writes all the while, and the role stays where it is, if"
          + " the next process has started within lease.restart-grace. The command waits for it.",
    },
    footer = {
      "",
      "The process ends with status 10: a supervisor has to start it again (systemd:"
          + " Restart=on-failure or always). Refused when the restart would cost writes, with the"
          + " reason. Before a long stop: mpp site drain.",
      "Exit status: 0 restarted, and every role is where it was; 1 refused, or a role moved;"
          + " 2 wrong usage; 3 not reachable, or it did not come back.",
    })
public final class NodeRestartCommand extends Subcommand.Ordering {

  @Option(
      names = "--force",
      description = "Restart even if it costs writes: what cannot stay is given up.")
  private boolean force;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "How long the next process may need (default: 60).")
  private int wait = 60;

  @Option(names = "--dry-run", description = "Only say what would happen, or what is in the way.")
  private boolean dryRun;

  @Override
  public Integer call() {
    Nodes nodes = nodes().only("mpp node restart");
    Order.Builder order =
        Order.newBuilder().setRestartNode(Order.Forced.newBuilder().setForce(force));
    if (dryRun) {
      give(nodes, order, "mpp node restart", true);
      return 0;
    }
    StatusReply before = nodes.status();
    Nodes one = nodes.answered();
    give(one, order, "mpp node restart", false);
    long began = System.nanoTime();
    StatusReply after = await(one, before, began);
    String back =
        "%s is back after %.1f s"
            .formatted(after.getLocal().getSite(), (System.nanoTime() - began) / 1e9);
    Set<String> lost = new TreeSet<>(held(before));
    lost.removeAll(held(after));
    if (!lost.isEmpty()) {
      throw CliFailure.refused(
          "%s, and does not hold %s any more: mpp status".formatted(back, String.join(", ", lost)));
    }
    String roles = String.join(", ", held(after));
    String holds = roles.isEmpty() ? "" : " and holds " + roles + " as before";
    out().println("OK: " + Text.clean(back + holds));
    return 0;
  }

  /** The next process, when it has found out what it holds. */
  private StatusReply await(Nodes node, StatusReply before, long began) {
    @Nullable StatusReply last = null;
    while (System.nanoTime() - began < TimeUnit.SECONDS.toNanos(wait)) {
      try {
        StatusReply now = node.status();
        if (!now.getLocal().getIncarnation().equals(before.getLocal().getIncarnation())) {
          last = now;
          if (held(now).containsAll(held(before)) || takenElsewhere(now, held(before))) {
            return now;
          }
        }
      } catch (CliFailure e) {
        // It starts.
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(300));
    }
    if (last == null) {
      throw CliFailure.unreachable(
          "it did not come back within %d s: start it on its host (systemctl start). What it held is taken over by another site when lease.restart-grace is over"
              .formatted(wait));
    }
    return last;
  }

  /** While it still reads its ledger from the beginning, it sees roles of long ago. */
  private static boolean takenElsewhere(StatusReply reply, Set<String> services) {
    String here = reply.getLocal().getSite();
    return reply.getLedger().hasFreshAgeMillis()
        && reply.getServicesList().stream()
            .filter(s -> services.contains(s.getService()))
            .anyMatch(s -> !s.getHolder().isEmpty() && !s.getHolder().equals(here));
  }

  private static Set<String> held(StatusReply reply) {
    return reply.getServicesList().stream()
        .filter(ServiceStatus::getHolding)
        .map(ServiceStatus::getService)
        .collect(Collectors.toCollection(TreeSet::new));
  }
}
