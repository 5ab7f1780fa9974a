package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.HoldPurpose;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.binlog.BinlogArchive;
import dev.mpp.node.admin.rejoin.Rejoin;
import dev.mpp.node.admin.rejoin.RejoinOptions;
import dev.mpp.node.admin.revert.ErrantTransactionExport;
import dev.mpp.node.admin.revert.RevertedRowComparison;
import dev.mpp.node.admin.server.EmptiedMemoryTables;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp rejoin}, which makes a former ACTIVE server, its replica or a rebuilt
 * server replicate from the current ACTIVE server. {@link Rejoin} holds the procedure. Methods that
 * return {@code int} return the exit status.
 */
@Command(
    name = "rejoin",
    description = {
      "Rejoin a read-only server as a replica of the ACTIVE server, after"
          + " comparing their transactions.",
      "If the server has no errant transactions, the command configures"
          + " replication as needed and waits for MPP to start it (in observe mode, the"
          + " command starts it). Errant transactions require --discard-errant, which"
          + " exports them and reverts their row changes. Run mpp rejoin for each affected"
          + " server, in any order. If rows still differ from the ACTIVE server, the"
          + " server is held out of service.",
      "Reverting and reseeding delete all binary logs of the server. Files that the ACTIVE"
          + " server's binary logs do not cover are archived first, for point-in-time recovery.",
      "If reverting is impossible (DDL, purged binary logs), or with --reseed, the"
          + " server is reseeded from a healthy standby or the ACTIVE server. The site's node"
          + " holds the server out of service meanwhile and journals the discarded GTIDs.",
    },
    footer = {
      "",
      "This command never makes a server writable or merges data. A server without"
          + " errant transactions normally rejoins automatically after the hold-down period.",
      "",
      "The --admin account must exist on all servers. Reseeding replaces the"
          + " server's data and accounts, and deletes its binary logs. MySQL uses CLONE, which needs the plugin on"
          + " both servers, CLONE_ADMIN and REPLICATION SLAVE on the recipient, and"
          + " BACKUP_ADMIN on the donor. Under systemd the server restarts"
          + " automatically; otherwise you are asked to start it. MariaDB needs"
          + " mariadb-dump and mariadb on this host. The dump is refused while there are"
          + " prepared XA transactions, and"
          + " fails on concurrent DDL or MyISAM writes; use --seed-command in those cases"
          + " and for large databases.",
      "",
      "Examples:",
      "  mpp rejoin 10.1.0.1:3306",
      "  mpp rejoin 10.1.0.1:3306 --discard-errant --out discarded.sql --admin root",
      "  mpp rejoin 10.1.0.1:3306 --reseed --admin root",
      "  mpp rejoin 10.1.0.1:3306 --reseed --admin root --seed-command mpp-seed-ssh",
      "  mpp rejoin 10.1.0.1:3306 --discard-errant --out discarded.sql --admin root"
          + " --admin-password-file /root/.root --donor 10.2.0.2:3306",
      "  mpp rejoin 10.1.0.1:3306 --replication-user repl --replication-password-file /root/.repl",
      "",
      "Exit status: 0 replicating, 1 not yet replicating or refused, 2 usage"
          + " error, 3 server unreachable.",
    })
public final class RejoinCommand extends ReplicaCommand {
  @Parameters(paramLabel = "SERVER", description = "HOST:PORT as in mpp.yml.")
  private String serverAddress = "";

  @Option(
      names = "--discard-errant",
      description =
          "Discard errant transactions after exporting them to --out and asking for"
              + " confirmation. Transactions that exist only in the relay log are discarded"
              + " without export, so save the relay log first.")
  private boolean discardErrant;

  @Option(
      names = "--reseed",
      description =
          "Reseed the server even without errant transactions, for example if required"
              + " binary logs were purged or rows are missing. Errant transactions are"
              + " discarded as with --discard-errant.")
  private boolean reseed;

  @Option(
      names = "--same-rows",
      description =
          "Declare that you compared the tables and found them identical to the ACTIVE"
              + " server's. This clears errant GTIDs that are no longer in the binary logs (for"
              + " example, after the"
              + " ACTIVE server was restored from a backup). No rows change. On MariaDB,"
              + " this deletes the server's binary logs. On MySQL, it commits empty"
              + " transactions on the ACTIVE server.")
  private boolean sameRows;

  @Option(names = "--yes", description = "Skip the confirmation prompt.")
  private boolean yes;

  @Option(
      names = "--allow-incomplete-export",
      description =
          "Discard errant transactions that cannot be exported, because their binary log is"
              + " purged or damaged. Without this option, the command asks first, and refuses with"
              + " --yes.")
  private boolean allowIncompleteExport;

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description =
          "Export file for the errant transactions; required with --discard-errant."
              + " Also keep the accompanying FILE.binlog. If the file exists, a number is added to the name.")
  private @Nullable Path exportFile;

  @Option(
      names = "--archive-dir",
      paramLabel = "DIRECTORY",
      description =
          "Where to archive the binary logs that the ACTIVE server's do not cover (default:"
              + " binlog-archive in the data directory of this host's node). Only the default"
              + " directory is cleaned up automatically.")
  private @Nullable Path archiveDirectory;

  @Option(
      names = "--no-archive",
      description =
          "Delete the binary logs without an archive or hook. Older backups may then not be"
              + " recoverable to the present.")
  private boolean noArchive;

  @Override
  int run() throws InvalidSelectionException, IOException {
    Server server = servers.selectPoolServer(serverAddress);
    if (discardErrant && exportFile == null) {
      throw new InvalidSelectionException(
          "--discard-errant needs --out FILE, to export the transactions before discarding them");
    }
    if (sameRows
        && (discardErrant || reseed || exportFile != null || !administrator.isSpecified())) {
      throw new InvalidSelectionException(
          "--same-rows needs --admin USER and cannot be combined with"
              + " --discard-errant, --out or --reseed");
    }
    if (exportFile != null && Files.isDirectory(exportFile)) {
      throw new InvalidSelectionException(
          "--out needs a file, but " + exportFile + " is a directory");
    }
    if (noArchive && archiveDirectory != null) {
      throw new InvalidSelectionException("--no-archive cannot be combined with --archive-dir");
    }
    replication.validate();
    if (isStoppedByInterruptedCopy(server)) {
      return reseedStoppedServer(server, HoldPurpose.RESEED);
    }
    // An unreachable server has its own exit status.
    open(server.address(), server.mppCredentials()).close();
    try (ServerSession active =
        StatusLookup.connectToActive(cli(), server, servers.connectTimeout())) {
      return runOrReport(CliFailure.REFUSED, () -> rejoin(server, active));
    }
  }

  private int rejoin(Server server, ServerSession active)
      throws InvalidSelectionException, IOException {
    MppConfig config = servers.loadConfig();
    RepairServers repairServers = repairServers(server, administrator.isSpecified());
    RejoinOptions options = rejoinOptions(config);
    var consent = new TerminalRejoinSupervisor.Consent(yes, allowIncompleteExport);
    var supervisor =
        new TerminalRejoinSupervisor(
            cli(), config, server, repairServers, active, options, consent);
    var rejoin = new Rejoin(repairServers, options, supervisor, Optional.of(createReseed(server)));
    return switch (rejoin.run(active)) {
      case Rejoin.Outcome.Consistent() ->
          administrator.isSpecified()
              ? replicateAndCompare(server, active, repairServers, supervisor)
              : startReplication(server, active, false);
      case Rejoin.Outcome.Reverted reverted -> {
        if (!reverted.awaited().isEmpty()) {
          yield refuseToReplicate(server, reverted);
        }
        int status = replicateAndCompare(server, active, repairServers, supervisor);
        if (status == 0 && !active.isMariaDb()) {
          compareReleasedServers(active, repairServers);
        }
        yield status;
      }
      case Rejoin.Outcome.Reseeded() -> {
        printAndFlush("rejoin complete");
        yield 0;
      }
    };
  }

  private RejoinOptions rejoinOptions(MppConfig config) {
    RejoinOptions.Repair repair = RejoinOptions.Repair.ANY;
    if (reseed) {
      repair = RejoinOptions.Repair.RESEED;
    } else if (sameRows) {
      repair = RejoinOptions.Repair.SAME_ROWS;
    }
    BinlogArchive archive =
        archiveDirectory == null
            ? BinlogArchive.inDataDirectory(config.dataDir())
            : new BinlogArchive(archiveDirectory.toAbsolutePath());
    return new RejoinOptions(
        repair,
        Optional.ofNullable(exportFile)
            .filter(_ -> discardErrant)
            .map(ErrantTransactionExport::findUnusedName),
        noArchive ? Optional.empty() : Optional.of(archive));
  }

  private int refuseToReplicate(Server server, Rejoin.Outcome.Reverted reverted) {
    reverted.awaited().forEach((other, reason) -> printAndFlush(other + " " + reason));
    return refuse(
        server.address()
            + " cannot replicate until the errant transactions are reverted on all"
            + " servers. Run mpp rejoin for each server listed above, then again for this"
            + " server if needed. Remove permanently lost servers from mpp.yml. If you"
            + " force one of these servers to become ACTIVE first, reseed the others,"
            + " because their data will differ undetected");
  }

  /** Also resumes the comparisons that an earlier rejoin has left. */
  private int replicateAndCompare(
      Server server, ServerSession active, RepairServers all, TerminalRejoinSupervisor supervisor)
      throws IOException {
    // Loaded first, because the node may finish the comparison once the server replicates.
    var comparison = RevertedRowComparison.load(all.privilegedSessions(server.address()));
    int status = startReplication(server, active, false);
    if (status != 0) {
      return status;
    }
    try (ServerSession reader = all.privilegedSessions(active.address()).open()) {
      if (comparison.isPending()) {
        int rows = comparison.run(reader, Duration.ofSeconds(replication.waitSeconds()));
        printLine("compared with %s: all %d checked rows match", active.address(), rows);
      }
      try (ServerSession session = all.privilegedSessions(server.address()).open()) {
        EmptiedMemoryTables.recheck(session, reader);
      }
    } catch (RevertedRowComparison.RowMismatchException e) {
      supervisor.holdServer(e);
      throw e;
    }
    return 0;
  }

  /** MySQL servers that were reverted earlier could not replicate until this revert. */
  private void compareReleasedServers(ServerSession active, RepairServers all) {
    for (ServerAddress other : all.all()) {
      if (!other.equals(all.server()) && !other.equals(active.address())) {
        try (ServerSession reader = all.privilegedSessions(active.address()).open()) {
          var _ =
              RevertedRowComparison.load(all.privilegedSessions(other))
                  .run(reader, Duration.ofSeconds(replication.waitSeconds()));
        } catch (IOException e) {
          printAndFlush("the reverted rows of " + other + " were not confirmed: " + e.getMessage());
        }
      }
    }
  }
}
