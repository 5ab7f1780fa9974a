package dev.mpp.node.admin.rejoin;

import dev.mpp.node.admin.AdminSessionFactory;
import dev.mpp.node.admin.FenceRetry;
import dev.mpp.node.admin.binlog.BinlogHistory;
import dev.mpp.node.admin.rejoin.RejoinSupervisor.BinaryLogs;
import dev.mpp.node.admin.rejoin.RejoinSupervisor.Change;
import dev.mpp.node.admin.rejoin.RejoinSupervisor.Discard;
import dev.mpp.node.admin.revert.ErrantTransactionExport;
import dev.mpp.node.admin.revert.ErrantTransactionReverter;
import dev.mpp.node.admin.server.RepairServers;
import dev.mpp.node.mysql.binlog.BinlogReader.Transaction;
import dev.mpp.node.mysql.check.ServerSession;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Saves what a {@link Rejoin} is about to discard, obtains the supervisor's consent, and journals
 * the discard. If a method returns, the caller may make the change. If it throws, the server's data
 * is unchanged. Methods block. Confined to one thread.
 */
final class DiscardSafeguards {
  private final RepairServers servers;
  private final RejoinOptions options;
  private final RejoinSupervisor supervisor;
  private final Divergence divergence;
  private final AdminSessionFactory sessions;

  /** Whether the export is kept, so that a reseed after a refused revert needs no second one. */
  private boolean isExported;

  /** A rotation deletes expired binary logs, after which the export may be the only copy. */
  private boolean hasRotatedLogs;

  DiscardSafeguards(
      RepairServers servers,
      RejoinOptions options,
      RejoinSupervisor supervisor,
      Divergence divergence) {
    this.servers = servers;
    this.options = options;
    this.supervisor = supervisor;
    this.divergence = divergence;
    this.sessions = servers.privilegedSessions(servers.server());
  }

  /** Prepares a change that keeps both the rows and the binary logs. */
  void beforeChange(Change change) throws IOException {
    supervisor.confirm(change, divergence);
    supervisor.requireUnchanged(divergence);
  }

  /** Prepares a change that deletes the binary logs, but keeps the rows. */
  void beforeDeletingLogs(Change change) throws IOException {
    supervisor.journal(confirmAndArchive(change, Optional.empty()));
  }

  void beforeRevert(ErrantTransactionReverter plan) throws IOException {
    if (!plan.deletesBinaryLogs()) {
      supervisor.requireUnchanged(divergence);
    } else if (plan.isAlreadyReverted()) {
      beforeDeletingLogs(Change.DELETE_BINARY_LOGS);
    } else {
      beforeDiscardingRows(Change.REVERT, plan.firstTransaction(), plan.changesApplicationRows());
    }
  }

  void beforeReseed() throws IOException {
    if (divergence.errant().isEmpty() || isExported) {
      beforeDeletingLogs(Change.RESEED);
    } else {
      beforeDiscardingRows(Change.RESEED, Optional.empty(), false);
    }
  }

  /** Deletes the export if the change is called off while the binary logs are untouched. */
  private void beforeDiscardingRows(
      Change change, Optional<Transaction> first, boolean revertsApplicationRows)
      throws IOException {
    supervisor.beginStep(RejoinStep.EXPORT);
    Path file = options.exportFile().orElseThrow();
    boolean isFromEarlierAttempt = supervisor.prepareExport(file);
    boolean isComplete =
        isFromEarlierAttempt
            || new ErrantTransactionExport(
                    divergence.errant(), divergence.active(), supervisor.output())
                .export(sessions, first, file);
    Discard discard;
    try {
      if (!isComplete) {
        supervisor.confirm(Change.DISCARD_UNEXPORTED, divergence);
      }
      discard = confirmAndArchive(change, Optional.of(file).filter(_ -> revertsApplicationRows));
    } catch (IOException e) {
      if (!hasRotatedLogs && !isFromEarlierAttempt) {
        ErrantTransactionExport.delete(file);
      }
      throw e;
    }
    isExported = true;
    supervisor.journal(discard);
  }

  private Discard confirmAndArchive(Change change, Optional<Path> revertedRows) throws IOException {
    supervisor.beginStep(RejoinStep.ARCHIVE);
    BinaryLogs logs = prepareBinaryLogs();
    Optional<BinlogHistory> history = inspectBinaryLogs();
    supervisor.confirm(change, divergence);
    String note =
        history
            .map(BinlogHistory::describeDeletion)
            .orElse("deleting the binary logs without an archive: take a new backup");
    boolean isArchived = false;
    if (history.isPresent() && options.archive().isPresent()) {
      supervisor.runArchiveHooks(logs);
      try (var _ = supervisor.startActivity(() -> "archiving binary logs")) {
        // A reseed must also be possible if the logs are damaged.
        boolean skipsDamage = change == Change.RESEED;
        note = history.get().preserve(options.archive().get(), skipsDamage, Instant.now());
      }
      isArchived = history.get().needsArchive();
    }
    supervisor.beginStep(RejoinStep.JOURNAL);
    supervisor.requireUnchanged(divergence);
    return new Discard(note, isArchived, revertedRows);
  }

  /**
   * Closing the binary logs also deletes expired files, so it best precedes their inspection. An
   * operator must see the inspection before anything changes, so then it is left to the hooks.
   */
  private BinaryLogs prepareBinaryLogs() throws IOException {
    BinaryLogs logs =
        () -> {
          hasRotatedLogs = true;
          return FenceRetry.runWithRetry(sessions, BinlogHistory::closeBinaryLogs);
        };
    if (supervisor.isInteractive()) {
      return logs;
    }
    List<String> closed = logs.close();
    return () -> closed;
  }

  /** Reports what will be deleted and archived. Returns empty if that is unknown and waived. */
  private Optional<BinlogHistory> inspectBinaryLogs() throws IOException {
    boolean isWaived = options.archive().isEmpty();
    try (ServerSession active = servers.privilegedSessions(divergence.active()).open()) {
      BinlogHistory history = BinlogHistory.inspect(sessions, active, divergence.errant());
      supervisor.report(history.describePlan() + (isWaived ? " MPP archives nothing." : ""));
      return Optional.of(history);
    } catch (IOException e) {
      if (!isWaived) {
        throw new IOException(
            "the binary logs cannot be checked before they are deleted: %s; fix that, or add --no-archive"
                .formatted(e.getMessage()),
            e);
      }
      supervisor.report("All binary logs of " + servers.server() + " will be deleted unchecked.");
      return Optional.empty();
    }
  }
}
