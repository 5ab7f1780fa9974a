package dev.mpp.cli.mysql;

import dev.mpp.cli.client.Cli;
import dev.mpp.cli.client.CliFailure;
import dev.mpp.cli.terminal.Terminal;
import dev.mpp.core.model.ConsistencyRisk;
import dev.mpp.core.model.ServerAddress;
import dev.mpp.core.model.ServiceName;
import dev.mpp.core.model.SiteView.ServerView;
import dev.mpp.node.admin.RepairRefusedException;
import dev.mpp.node.admin.RepairRefusedException.Reason;
import dev.mpp.node.admin.rejoin.Divergence;
import dev.mpp.node.admin.rejoin.RejoinOptions;
import dev.mpp.node.admin.rejoin.RejoinSupervisor;
import dev.mpp.node.admin.revert.RevertedRowComparison;
import dev.mpp.node.admin.server.ErrantTransactionCheck;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.config.HookConfig;
import dev.mpp.node.config.MppConfig;
import dev.mpp.node.hook.RoleHooks;
import dev.mpp.node.mysql.check.ServerSession;
import dev.mpp.node.mysql.statements.BinlogFailureReader;
import dev.mpp.node.wiring.ConfiguredServers.Server;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Supervises {@code mpp rejoin}: asks the operator for consent, and informs the server's node. */
final class TerminalRejoinSupervisor extends TerminalProgress implements RejoinSupervisor {
  private static final String NOTHING_DONE = "not confirmed; nothing was done";
  private static final String DATA_UNCHANGED = "not confirmed; the server's data is unchanged";

  /**
   * What the operator has agreed to on the command line.
   *
   * @param skipsPrompts whether {@code --yes} was given
   * @param allowsIncompleteExport whether {@code --allow-incomplete-export} was given
   */
  record Consent(boolean skipsPrompts, boolean allowsIncompleteExport) {}

  private final Cli cli;
  private final MppConfig config;
  private final Server server;
  private final RepairServers servers;
  private final ServerSession active;
  private final RejoinOptions options;
  private final Consent consent;

  /**
   * Creates the supervisor for one run of the command.
   *
   * @param active a session of MPP's account on the ACTIVE server
   */
  TerminalRejoinSupervisor(
      Cli cli,
      MppConfig config,
      Server server,
      RepairServers servers,
      ServerSession active,
      RejoinOptions options,
      Consent consent) {
    super(cli.terminal());
    this.cli = cli;
    this.config = config;
    this.server = server;
    this.servers = servers;
    this.active = active;
    this.options = options;
    this.consent = consent;
  }

  /** Shows the warning, and returns whether the operator confirmed it by typing the address. */
  static boolean confirmByAddress(Terminal terminal, ServerAddress server, String warning) {
    return terminal.confirm(warning + "Type the server's address to continue: ", server.toString());
  }

  @Override
  public boolean isInteractive() {
    return true;
  }

  @Override
  public void admit(Divergence divergence) throws IOException {
    if (hasUnloggedWrites()) {
      report(
          "the server accepted writes without its binary log: only its tables hold those rows, and"
              + " no export contains them");
      if (!isReseedRequested()) {
        throw new RepairRefusedException(
            Reason.NEEDS_RESEED,
            "refused: back up its tables, restart it if its binary log is still disabled, then"
                + " add --reseed");
      }
    }
  }

  /** Asks the server's node, which knows of an operator's declaration, or else the server. */
  private boolean hasUnloggedWrites() throws IOException {
    try {
      var facts =
          StatusLookup.findServerView(cli.quietClient().status(), server.address())
              .flatMap(ServerView::facts);
      if (facts.isPresent()) {
        return facts.get().integrity().hasUnloggedWrites();
      }
    } catch (CliFailure e) {
      // No node answered.
    }
    try (ServerSession session = servers.observerSessions(server.address()).open()) {
      return !session
          .query(connection -> BinlogFailureReader.read(connection, session.isMariaDb()))
          .orElse("")
          .isEmpty();
    }
  }

  @Override
  public void confirm(Change change, Divergence divergence) throws IOException {
    String loss =
        options
            .exportFile()
            .filter(_ -> !divergence.errant().isEmpty())
            .map(file -> "These transactions will be discarded; review " + file + " first. ")
            .orElse("");
    switch (change) {
      case UNREQUESTED_RESEED -> {
        if (consent.skipsPrompts()) {
          throw new RepairRefusedException(
              Reason.OPTION_MISSING,
              "refused: with --yes, replacing the server's data requires --reseed");
        }
      }
      case DISCARD_UNEXPORTED -> confirmIncompleteExport();
      case DELETE_RELAY_LOG ->
          prompt("The relay log will be deleted without an export. ", NOTHING_DONE);
      case ASSUME_SAME_ROWS ->
          prompt(
              "MPP cannot verify that the tables are identical. Any differences will remain"
                  + " undetected. ",
              NOTHING_DONE);
      case DELETE_BINARY_LOGS -> prompt("", NOTHING_DONE);
      case REVERT -> prompt(loss, DATA_UNCHANGED);
      case RESEED ->
          prompt(loss + "Reseeding will replace all data on this server. ", DATA_UNCHANGED);
    }
  }

  private void confirmIncompleteExport() throws RepairRefusedException {
    if (consent.allowsIncompleteExport()) {
      return;
    }
    if (consent.skipsPrompts()) {
      throw new RepairRefusedException(
          Reason.EXPORT_INCOMPLETE,
          "refused: the export is incomplete, so this server has the only copy of some transactions."
              + " Back it up if you may need them, then add --allow-incomplete-export");
    }
    prompt(
        "The export is INCOMPLETE: the transactions that it lacks will be lost, unless you back up this server first. ",
        DATA_UNCHANGED);
  }

  private void prompt(String warning, String refusal) throws RepairRefusedException {
    if (!consent.skipsPrompts() && !confirmByAddress(cli.terminal(), server.address(), warning)) {
      throw new RepairRefusedException(Reason.NOT_CONFIRMED, refusal);
    }
  }

  private boolean isReseedRequested() {
    return options.repair() == RejoinOptions.Repair.RESEED;
  }

  /** Runs the hooks in this process. */
  @Override
  public void runArchiveHooks(BinaryLogs logs) throws IOException {
    ServiceName service = server.service().name();
    List<HookConfig> hooks = config.messages().hooks();
    if (hooks.stream().noneMatch(h -> h.appliesTo(HookConfig.When.ARCHIVE_BINARY_LOGS, service))) {
      return;
    }
    try {
      new RoleHooks(config.site(), hooks, () -> null, entry -> report(entry.reason()))
          .archiveBinaryLogs(service, server.address(), logs.close());
    } catch (IOException e) {
      throw new IOException(
          "the archive-binary-logs hook did not succeed; fix it, or add --no-archive: "
              + e.getMessage(),
          e);
    }
  }

  @Override
  public void requireUnchanged(Divergence divergence) throws IOException {
    StatusLookup.requireActive(cli, active.address(), server.service().name().name());
    ErrantTransactionCheck current;
    try (ServerSession session = servers.observerSessions(server.address()).open()) {
      current = ErrantTransactionCheck.of(session, active);
    }
    if (!current.readOnly()
        || !(active.isWritable()
            || StatusLookup.isSuspendedActive(cli, server.service(), active.address()))
        || !current.errant().rangeStrings().equals(divergence.errant().rangeStrings())) {
      throw new RepairRefusedException(
          Reason.STATE_CHANGED, "the state of the servers changed; run the command again");
    }
  }

  /** Continues without the journal if no node answers, because a revert must work without MPP. */
  @Override
  public void journal(Discard discard) {
    String note =
        discard.binlogNote()
            + (discard.isArchived() ? "; the archive is on the host where mpp rejoin ran" : "");
    report(note);
    try {
      ServerRequests.announceDeletion(cli, server.address(), note);
    } catch (CliFailure e) {
      report("the deletion could not be recorded in the journal: " + e.getMessage());
    }
  }

  /**
   * Holds the server out of service after a mismatch. The hold also protects a server whose older
   * node or schema does not report the recorded mismatch.
   */
  void holdServer(RevertedRowComparison.RowMismatchException mismatch) throws IOException {
    try {
      ServerRequests.holdAsFailed(
          cli,
          server.address(),
          Optional.empty(),
          "rows differ from the ACTIVE server: "
              + ConsistencyRisk.REVERT_MISMATCH.remedy().forServer(server.address()));
    } catch (CliFailure notHeld) {
      throw new IOException(
          ("%s. The server could NOT be held out of service (%s) and may become ACTIVE. At its"
                  + " site, immediately run mpp server set %s --state FAILED_ONLINE --reason"
                  + " 'rows differ'")
              .formatted(mismatch.getMessage(), notHeld.getMessage(), server.address()),
          notHeld);
    }
  }
}
