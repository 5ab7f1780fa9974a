package dev.mpp.cli.config;

import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.terminal.Table;
import dev.mpp.cli.terminal.Text;
import dev.mpp.proto.v1.CompareConfigurationsReply;
import dev.mpp.proto.v1.CompareConfigurationsRequest;
import dev.mpp.proto.v1.ConfigDifference;
import dev.mpp.proto.v1.OtherConfiguration;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code mpp config diff}. */
@Command(
    name = "diff",
    description = {
      "Says where the other sites run another configuration than the asked node: each key with both"
          + " values, defaults filled in.",
      "What each site has of its own (site, instance, data-dir, journal, tls, dashboard) is not"
          + " compared, and nothing secret is shown.",
    },
    footer = {
      "",
      "Exit status: 0 all the same, 1 one differs or did not answer, 2 wrong usage, 3 unreachable.",
    })
public final class ConfigDiffCommand extends Subcommand.Showing {

  @Override
  public Integer call() {
    CompareConfigurationsReply reply =
        nodes()
            .ask(
                stub ->
                    stub.compareConfigurations(CompareConfigurationsRequest.getDefaultInstance()));
    show(reply, () -> screen(reply));
    return reply.getOthersList().stream()
            .allMatch(o -> o.getConfigHash().equals(reply.getConfigHash()))
        ? 0
        : 1;
  }

  private static String screen(CompareConfigurationsReply reply) {
    String here = Text.clean(reply.getSite());
    StringBuilder out = new StringBuilder(here + " runs " + reply.getConfigHash() + "\n");
    for (OtherConfiguration o : reply.getOthersList()) {
      String there = Text.clean(o.getSite());
      out.append(there).append(' ').append(verdict(reply, o)).append('\n');
      if (o.getDifferencesCount() > 0) {
        Table table = new Table("  KEY", here, there);
        for (ConfigDifference d : o.getDifferencesList()) {
          table.row(List.of("  " + d.getKey(), d.getHere(), d.getThere()));
        }
        out.append(table.render());
      }
    }
    return out.toString();
  }

  private static String verdict(CompareConfigurationsReply reply, OtherConfiguration o) {
    if (!o.getProblem().isEmpty()) {
      return "is not compared: " + Text.clean(o.getProblem());
    }
    if (o.getConfigHash().equals(reply.getConfigHash())) {
      return "runs the same";
    }
    return "runs "
        + Text.clean(o.getConfigHash())
        + (o.getDifferencesCount() == 0
            ? ": it differs in what is not shown (words of commands), or in its version of MPP"
            : ":");
  }
}
