package dev.mpp.cli.mysql;

import dev.mpp.cli.client.OutputOptions;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.compare.DifferingRowsFile;
import dev.mpp.node.admin.compare.StandbyComparison;
import dev.mpp.node.admin.compare.StandbyComparison.DifferingRow;
import dev.mpp.node.admin.compare.TableResult;
import dev.mpp.node.admin.compare.TableSelection;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code mpp compare}. {@link StandbyComparison} holds the procedure. */
@Command(
    name = "compare",
    description = {
      "Check that the standbys have the same tables and rows as the ACTIVE server.",
      "The servers compute hashes of their rows while applications keep writing. The command"
          + " writes nothing, takes no row locks, never stops replication, and pauses while the"
          + " standby lags. It also counts the rows through each index on a computed value."
          + " It needs no running node.",
    },
    footer = {
      "",
      "The --admin account needs SELECT ON *.* on all servers, and REPLICATION CLIENT (MySQL) or"
          + " SLAVE MONITOR (MariaDB) on the standbys. A PATTERN is SCHEMA or SCHEMA.TABLE, in which"
          + " * stands for any text.",
      "",
      "Examples:",
      "  mpp compare --admin root",
      "  mpp compare --admin root --table shop --exclude 'shop.cache_*'",
      "  mpp compare --admin root --server 10.2.0.1:3306 --table shop.orders --keys rows.sql",
      "",
      "Exit status: 0 no differences, 1 differences found, 2 usage error, 3 ACTIVE server"
          + " unreachable, 4 no differences found, but a table or standby was not compared.",
    })
public final class CompareCommand extends DirectSqlCommand {
  @Parameters(paramLabel = "SERVICE", arity = "0..1", description = SERVICE_HELP)
  private String service = "";

  @Option(
      names = "--server",
      paramLabel = "HOST:PORT",
      description =
          "Compare only this standby or external replica. Repeatable (default: all standbys).")
  private List<String> standbyAddresses = new ArrayList<>();

  @Option(
      names = "--table",
      paramLabel = "PATTERN",
      description = "Compare only these tables. Repeatable (default: all application tables).")
  private List<String> included = new ArrayList<>();

  @Option(
      names = "--exclude",
      paramLabel = "PATTERN",
      description = "Skip these tables. Repeatable.")
  private List<String> excluded = new ArrayList<>();

  @Option(
      names = "--keys",
      paramLabel = "FILE",
      description = "Write a SELECT with the key of each differing row to this new file.")
  private @Nullable Path keysFile;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "Give up on a standby that does not catch up in this time (default: 300).")
  private int waitSeconds = 300;

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();
  @Mixin private OutputOptions output = new OutputOptions();

  @Override
  int run() throws InvalidSelectionException, IOException {
    if (!administrator.isSpecified()) {
      throw new InvalidSelectionException(
          "specify --admin USER, because MPP's own account cannot read application tables");
    }
    if (waitSeconds < 1) {
      throw new InvalidSelectionException("--wait must be at least 1");
    }
    List<Server> named = standbyAddresses.isEmpty() ? List.of() : servers.select(standbyAddresses);
    Server member =
        selectServiceServers(
                service.isEmpty() && !named.isEmpty()
                    ? named.getFirst().service().name().name()
                    : service)
            .getFirst();
    ConfiguredServers.requireFailoverService(
        member.service(), "Its members do not replicate from one server");
    Credentials account = administrator.credentialsFor(member, terminal());
    ServerAddress active = findActive(member, account);
    List<ServerAddress> standbys = selectStandbys(member, named, active);
    var report =
        new CompareReport(active, output.isMachineReadable() ? _ -> {} : this::printAndFlush);
    try (DifferingRowsFile keys = createKeysFile()) {
      for (ServerAddress standby : standbys) {
        compare(active, standby, account, report, keys);
      }
    }
    output.print(terminal(), report::toJson, report::describeVerdict);
    return report.exitStatus();
  }

  private ServerAddress findActive(Server member, Credentials account) throws IOException {
    try (ServerSession session =
        StatusLookup.connectToActive(
            cli(), member, member.service().servers(), servers.connectTimeout())) {
      StatusLookup.requireActive(cli(), session.address(), member.service().name().name());
      open(session.address(), account).close(); // A wrong password is no problem of a standby.
      return session.address();
    }
  }

  private static List<ServerAddress> selectStandbys(
      Server member, List<Server> named, ServerAddress active) throws InvalidSelectionException {
    for (Server server : named) {
      if (!server.service().name().equals(member.service().name())) {
        throw new InvalidSelectionException(
            server.address() + " is not a server of " + member.service().name());
      }
      if (server.address().equals(active)) {
        throw new InvalidSelectionException(active + " is the ACTIVE server; name a standby");
      }
    }
    List<ServerAddress> standbys =
        named.isEmpty()
            ? member.service().servers().stream().filter(other -> !other.equals(active)).toList()
            : named.stream().map(Server::address).distinct().toList();
    if (standbys.isEmpty()) {
      throw new InvalidSelectionException(member.service().name() + " has no standby");
    }
    return standbys;
  }

  private @Nullable DifferingRowsFile createKeysFile() throws InvalidSelectionException {
    try {
      return keysFile == null ? null : new DifferingRowsFile(keysFile);
    } catch (FileAlreadyExistsException e) {
      throw new InvalidSelectionException(keysFile + " exists; name another file");
    } catch (IOException e) {
      throw new InvalidSelectionException("cannot create " + keysFile + ": " + e);
    }
  }

  private void compare(
      ServerAddress active,
      ServerAddress standby,
      Credentials account,
      CompareReport report,
      @Nullable DifferingRowsFile keys)
      throws InvalidSelectionException {
    var progress =
        new AtomicReference<Supplier<String>>(() -> "waiting for " + standby + " to catch up");
    boolean checksActiveIndexes = !report.hasFinishedStandby();
    CompareReport.Standby results = report.begin(standby);
    try (var _ =
            terminal().progress().startStep(() -> Objects.requireNonNull(progress.get()).get());
        ServerSession activeSession = open(active, account);
        ServerSession standbySession = open(standby, account)) {
      var comparison =
          new StandbyComparison(
              activeSession,
              standbySession,
              new TableSelection(included, excluded),
              Duration.ofSeconds(waitSeconds));
      List<String> unmatched = comparison.findUnmatchedPatterns();
      if (!unmatched.isEmpty()) {
        throw new InvalidSelectionException(
            "--table %s selects no table; write SCHEMA or SCHEMA.TABLE"
                .formatted(String.join(", ", unmatched)));
      }
      if (comparison.excludesAllTables()) {
        throw new InvalidSelectionException("--exclude leaves no table to compare");
      }
      progress.set(comparison::describeProgress);
      comparison.run(
          checksActiveIndexes,
          new StandbyComparison.Listener() {
            @Override
            public void onRow(DifferingRow row) throws IOException {
              if (keys != null) {
                keys.add(standby, row);
              }
            }

            @Override
            public void onTable(TableResult result) {
              results.add(result);
            }
          });
    } catch (IOException e) {
      results.abandon(String.valueOf(e.getMessage()));
    }
    results.printSummary();
  }
}
