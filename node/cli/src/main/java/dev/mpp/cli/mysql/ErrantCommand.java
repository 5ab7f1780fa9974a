package dev.mpp.cli.mysql;

import dev.mpp.cli.client.CliFailure;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.rejoin.Divergence;
import dev.mpp.node.admin.revert.ErrantTransactionExport;
import dev.mpp.node.admin.server.OutsideTransactions;
import dev.mpp.node.mysql.account.Credentials;
import dev.mpp.node.mysql.binlog.BinlogReader;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.wiring.ConfiguredServers.InvalidSelectionException;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Implements {@code mpp server errant}, which lists the transactions that a server has and the
 * ACTIVE server lacks.
 */
@Command(
    name = "errant",
    description = {
      "List errant transactions (those that a server has and the ACTIVE server"
          + " lacks) and their binary log positions. Use --out to export them.",
      "This read-only command compares the servers over SQL with MPP's account and"
          + " needs no running node. That account normally cannot read binary logs. To"
          + " see more than GTIDs, use --admin with an account that has BINLOG MONITOR"
          + " (MariaDB) or REPLICATION SLAVE (MySQL).",
    },
    footer = {
      "",
      "The writable server is treated as ACTIVE. The export contains the logged"
          + " statements and, with --admin, before and after row images. It may contain"
          + " data and passwords, so it is created with mode 0600. Existing files are"
          + " never overwritten. FILE.binlog contains the raw events for mysqlbinlog.",
      "",
      "Examples:",
      "  mpp server errant 10.1.0.1:3306",
      "  mpp server errant 10.1.0.1:3306 --out errant.sql --admin root",
      "  mpp server errant 10.1.0.1:3306 --out errant.sql --admin root --admin-password-file /root/.root",
      "",
      "Exit status: 0 no errant transactions, 1 errant transactions found or"
          + " unreadable, 2 usage error, 3 server unreachable.",
    })
public final class ErrantCommand extends DirectSqlCommand {

  @Parameters(paramLabel = "SERVER", description = "HOST:PORT as in mpp.yml.")
  private String serverAddress = "";

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description = "Export the errant transactions to this new file.")
  private @Nullable Path file;

  @Mixin private AdminAccountOptions administrator = new AdminAccountOptions();

  @Override
  int run() throws InvalidSelectionException, IOException {
    Server server = servers.selectPoolServer(serverAddress);
    Credentials account = administrator.credentialsOrMppAccount(server, terminal());
    try (ServerSession session = open(server.address(), account);
        ServerSession active =
            StatusLookup.connectToActive(cli(), server, servers.connectTimeout())) {
      return runOrReport(
          CliFailure.REFUSED, () -> reportErrantTransactions(server, session, active, account));
    }
  }

  /**
   * Prints the errant transactions and exports their statements if the account may read the binary
   * log.
   *
   * @return exit status 0 if none were executed or are in the relay log, otherwise {@code
   *     CliFailure.REFUSED}
   */
  private int reportErrantTransactions(
      Server server, ServerSession session, ServerSession active, Credentials account)
      throws IOException {
    Divergence divergence = Divergence.of(session, active);
    divergence.describe().forEach(out()::println);
    List<String> relayLog = divergence.comparison().errantIncludingRelayLog(session, active);
    if (!relayLog.isEmpty()) {
      out().println(divergence.describeRelayLog(relayLog));
    }
    if (divergence.errant().isEmpty()) {
      return relayLog.isEmpty() ? 0 : CliFailure.REFUSED;
    }
    Map<ServerAddress, AdminSessionFactory> others = new LinkedHashMap<>();
    for (ServerAddress other : server.otherServers()) {
      others.put(other, () -> open(other, server.mppCredentials()));
    }
    others.remove(active.address());
    OutsideTransactions outside =
        OutsideTransactions.find(divergence.errant(), session, active, others);
    if (!outside.isEmpty()) {
      out().println(outside.describe());
    }
    if (!administrator.isSpecified() && !BinlogReader.canReadBinlog(session)) {
      return refuse(
          "MPP's account cannot read the binary log; to export the statements, run: "
              + divergence.exportCommandLine(file));
    }
    new ErrantTransactionExport(divergence.errant(), active.address(), out())
        .export(() -> open(server.address(), account), Optional.empty(), file);
    return CliFailure.REFUSED;
  }
}
