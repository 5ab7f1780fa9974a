package dev.mpp.cli;

import dev.mpp.node.Daemon;
import dev.mpp.node.ObserveModeTracker;
import dev.mpp.node.mysql.server.MySqlServers;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code mpp node}, which runs a site's node or a witness in the foreground. */
@Command(
    name = "node",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "[COMMAND]",
    description = {
      "Run an MPP node or witness in the foreground.",
      "Use a subcommand to control a running node, or to list or change the nodes of a deployment.",
    },
    footer = {
      "",
      "SIGHUP (systemctl reload) reloads the configuration, like mpp reload.",
      "SIGTERM (systemctl restart) exits for a restart: ACTIVE servers stay"
          + " writable for lease.restart-grace while the new process starts. Ctrl-C and"
          + " mpp node stop shut the node down: normally, its servers are fenced and another site"
          + " takes over. Galera members are never fenced.",
      "Exit status: 0 SIGTERM, 1 startup or fatal error, 2 invalid configuration,",
      "3 out of memory, 10 mpp node restart (start it again), 11 mpp node stop.",
      "",
      "Examples:",
      "  mpp node --config /etc/mpp/mpp.yml --site site1",
      "  mpp node --config /etc/mpp/mpp.yml --observe  # monitor only",
      "  mpp --at site1 node restart --reason \"upgrade\"",
    })
@NullMarked
final class NodeCommand implements Callable<Integer> {
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Path to mpp.yml, required to run a node. Validate the file with mpp config check."
              + " See docs/reference/configuration.md.")
  private @Nullable Path file;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Option(
      names = "--site",
      paramLabel = "NAME",
      description =
          "This node's site (default: the site key in mpp.yml, or the file named site next to it).")
  private Optional<String> site = Optional.empty();

  @Option(
      names = "--instance",
      paramLabel = "NAME",
      description =
          "This node's instance name, at a site with two instances (default: the"
              + " instance key in mpp.yml).%nSee docs/how-to/nodes-and-sites.md.")
  private Optional<String> instance = Optional.empty();

  @Option(
      names = "--listen-peer-address",
      paramLabel = "IP",
      description =
          "Listen address for ports.exchange and ports.lease-store, if a TCP proxy or"
              + " tunnel occupies these ports on the site address (default: the site address).")
  private Optional<String> listenPeerAddress = Optional.empty();

  @Option(
      names = "--bootstrap",
      description =
          "Initialize an empty data directory. Use only for the first start of a new"
              + " deployment. A node that lost its disk must use --join, because voting"
              + " without its Raft log is unsafe.")
  private boolean bootstrap;

  @Option(
      names = "--join",
      description =
          "Join an existing deployment with an empty data directory. The node votes"
              + " only after mpp node add or mpp node replace.")
  private boolean join;

  @Option(
      names = "--observe",
      description =
          "Monitor servers without changing them, and journal what MPP would have"
              + " done. A read-only account is sufficient. To start managing, run mpp"
              + " service manage. See docs/getting-started/install.md.")
  private boolean observe;

  @Option(
      names = "--manage",
      description =
          "With --bootstrap: manage the servers at once, even if mpp.yml has observe: true."
              + " See docs/runbooks/permanent-quorum-loss.md.")
  private boolean manage;

  private final MySqlServers.Factory servers;

  NodeCommand(MySqlServers.Factory servers) {
    this.servers = servers;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (file == null) {
      throw new ParameterException(
          spec.commandLine(),
          "Missing required option: '--config=FILE' (or a subcommand, such as restart)");
    }
    if (bootstrap && join) {
      throw new ParameterException(
          spec.commandLine(),
          "use either --bootstrap (new deployment) or --join (existing deployment), not both");
    }
    if (manage && (observe || !bootstrap)) {
      throw new ParameterException(
          spec.commandLine(),
          "--manage requires --bootstrap and excludes --observe; in a running deployment, use mpp service manage");
    }
    Daemon daemon =
        new Daemon(
            file,
            site,
            instance,
            listenPeerAddress,
            Daemon.startModeOf(bootstrap, join),
            manage
                ? ObserveModeTracker.Request.MANAGE
                : observe
                    ? ObserveModeTracker.Request.OBSERVE
                    : ObserveModeTracker.Request.AS_CONFIGURED);
    return daemon.run(servers);
  }
}
