package dev.mpp.cli.operator;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.client.OperatorClient;
import dev.mpp.cli.client.Subcommand;
import dev.mpp.cli.install.ListeningSockets;
import dev.mpp.cli.terminal.CliText;
import dev.mpp.proto.v1.OperatorRequest;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code mpp server prepare-stop}, which the database's systemd unit runs. */
@Command(
    name = "prepare-stop",
    description = {
      "Prepare a server for being stopped, and wait until it may stop.",
      "An ACTIVE server hands its role over in a switchover, which does not wait for running DDL or"
          + " backups. Without a ready successor, during a pause, or after 20 s, the server is only"
          + " fenced. MPP does not promote the server before it has stopped, or for two minutes if"
          + " it keeps running.",
    },
    footer =
        """

        The packages make the database's systemd unit run this command. Run it yourself only \
        under another supervisor, for example in a container's pre-stop hook.

        Example:
          mpp server prepare-stop 10.1.0.1:3306

        Exit status: 0 the server may stop, 1 refused or not ready in time, 2 usage error, 3 no \
        node can be reached.""")
public final class PrepareStopCommand extends Subcommand.WithAudit {
  @Parameters(
      paramLabel = "HOST:PORT",
      arity = "0..1",
      description = "The server, as mpp list prints it.")
  private String serverAddress = "";

  @Option(
      names = "--pid",
      paramLabel = "PID",
      description =
          "Select the server at whose address this local process listens, instead of HOST:PORT. Requires root.")
  private long pid;

  @Option(names = "--dry-run", description = DRY_RUN_HELP)
  private boolean dryRun;

  @Override
  public Integer call() {
    if (serverAddress.isEmpty() == (pid <= 0)) {
      throw CliFailure.usage("mpp server prepare-stop needs either HOST:PORT or --pid PID");
    }
    OperatorClient client = client();
    for (String server : pid > 0 ? findServersOfProcess(client) : List.of(serverAddress)) {
      OperatorRequest.Builder request = OperatorRequest.newBuilder();
      request.getPrepareStopBuilder().setServer(server);
      executeAndPrint(client, request, "mpp server prepare-stop", dryRun);
    }
    return 0;
  }

  private List<String> findServersOfProcess(OperatorClient client) {
    ListeningSockets sockets;
    try {
      sockets = ListeningSockets.ofProcess(pid);
    } catch (IOException e) {
      throw CliFailure.refused(
          "cannot read the sockets of process %d (%s): check the PID, and run the command as root"
              .formatted(pid, e));
    }
    List<String> servers =
        client.status().getLocal().getPoolsList().stream()
            .flatMap(pool -> pool.getServersList().stream())
            .filter(server -> sockets.accepts(server.getHost(), server.getPort()))
            .map(server -> CliText.hostPort(server.getHost(), server.getPort()))
            .distinct()
            .toList();
    if (servers.isEmpty()) {
      throw CliFailure.refused(
          "process %d listens at no address of this site's servers: if MPP manages it, name its HOST:PORT"
              .formatted(pid));
    }
    return servers;
  }
}
